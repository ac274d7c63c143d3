//! `DescribeProducersRequest`: key 61, version 0.

// Written by `cargo xtask codegen` from the specification.

use crate::messages::describe_producers_response::DescribeProducersResponse;
use crate::{Reader, Writer, message, request};

message!(DescribeProducersRequest, "DescribeProducersRequest", 61, 0..=0, 0);
request!(DescribeProducersRequest, DescribeProducers, DescribeProducersResponse);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct DescribeProducersRequest {
    pub topics: Vec<TopicRequest>,
}

impl DescribeProducersRequest {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self { topics: r.array(true, 3, v, TopicRequest::get) };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.array(true, &self.topics, v, TopicRequest::put);
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopicRequest {
    pub name: String,
    pub partition_indexes: Vec<i32>,
}

impl TopicRequest {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m =
            Self { name: r.string(true), partition_indexes: r.array(true, 4, v, |r, _| r.i32()) };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.string(true, &self.name);
        w.array(true, &self.partition_indexes, v, |x, w, _| w.i32(*x));
        w.no_tags();
    }
}
