//! `UnregisterControllerRecord`: key 29, version 0.

// Written by `cargo xtask codegen` from the specification.

use crate::{Reader, Writer, message};

message!(UnregisterControllerRecord, "UnregisterControllerRecord", 29, 0..=0, 0);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct UnregisterControllerRecord {
    pub controller_id: i32,
}

impl UnregisterControllerRecord {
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
