//! `StreamsGroupDescribeRequest`: key 89, versions 0 to 1.

// Written by `cargo xtask codegen` from the specification.

use crate::messages::streams_group_describe_response::StreamsGroupDescribeResponse;
use crate::{Reader, Writer, message, request};

message!(StreamsGroupDescribeRequest, "StreamsGroupDescribeRequest", 89, 0..=1, 0);
request!(StreamsGroupDescribeRequest, StreamsGroupDescribe, StreamsGroupDescribeResponse);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct StreamsGroupDescribeRequest {
    pub group_ids: Vec<String>,
    pub include_authorized_operations: bool,
    pub include_topology_description: bool,
}

impl StreamsGroupDescribeRequest {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            group_ids: r.array(true, 1, v, |r, _| r.string(true)),
            include_authorized_operations: r.bool(),
            include_topology_description: if v >= 1 { r.bool() } else { false },
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.array(true, &self.group_ids, v, |x, w, _| w.string(true, x));
        w.bool(self.include_authorized_operations);
        if v >= 1 {
            w.bool(self.include_topology_description);
        }
        w.require(v >= 1 || !self.include_topology_description, "IncludeTopologyDescription");
        w.no_tags();
    }
}
