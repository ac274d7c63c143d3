//! `UnregisterControllerRequest`: key 94, version 0.

// Written by `cargo xtask codegen` from the specification.

use crate::messages::unregister_controller_response::UnregisterControllerResponse;
use crate::{Reader, Writer, message, request};

message!(UnregisterControllerRequest, "UnregisterControllerRequest", 94, 0..=0, 0);
request!(UnregisterControllerRequest, UnregisterController, UnregisterControllerResponse);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct UnregisterControllerRequest {
    pub controller_id: i32,
}

impl UnregisterControllerRequest {
    pub(crate) fn get(r: &mut Reader<'_>, _v: i16) -> Self {
        let m = Self { controller_id: r.i32() };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, _v: i16) {
        w.i32(self.controller_id);
        w.no_tags();
    }
}
