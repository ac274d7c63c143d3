//! `DeleteGroupsResponse`: key 42, versions 0 to 3.

// Written by `cargo xtask codegen` from the specification.

use crate::{Reader, Writer, message};

message!(DeleteGroupsResponse, "DeleteGroupsResponse", 42, 0..=3, 2, error_codes);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeleteGroupsResponse {
    pub throttle_time_ms: i32,
    pub results: Vec<DeletableGroupResult>,
}

impl DeleteGroupsResponse {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let flex = v >= 2;
        let m = Self {
            throttle_time_ms: r.i32(),
            results: r.array(flex, 4, v, DeletableGroupResult::get),
        };
        if flex {
            r.skip_tags();
        }
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        let flex = v >= 2;
        w.throttle_time(self.throttle_time_ms);
        w.array(flex, &self.results, v, DeletableGroupResult::put);
        if flex {
            w.no_tags();
        }
    }
}

impl DeleteGroupsResponse {
    pub(crate) fn error_codes(&self, visit: &mut dyn FnMut(i16)) {
        for each in &self.results {
            each.error_codes(visit);
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeletableGroupResult {
    pub group_id: String,
    pub error_code: i16,
    pub error_message: Option<String>,
}

impl DeletableGroupResult {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let flex = v >= 2;
        let m = Self {
            group_id: r.string(flex),
            error_code: r.i16(),
            error_message: if v >= 3 { r.nullable_string(flex, true) } else { None },
        };
        if flex {
            r.skip_tags();
        }
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        let flex = v >= 2;
        w.string(flex, &self.group_id);
        w.i16(self.error_code);
        if v >= 3 {
            w.nullable_string(flex, true, self.error_message.as_deref());
        }
        if flex {
            w.no_tags();
        }
    }
}

impl DeletableGroupResult {
    pub(crate) fn error_codes(&self, visit: &mut dyn FnMut(i16)) {
        visit(self.error_code);
    }
}
