//! `StreamsGroupTopologyDescriptionUpdateRequest`: key 93, version 0.

// Written by `cargo xtask codegen` from the specification.

use crate::messages::streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse;
use crate::{Reader, Writer, message, request};

message!(
    StreamsGroupTopologyDescriptionUpdateRequest,
    "StreamsGroupTopologyDescriptionUpdateRequest",
    93,
    0..=0,
    0
);
request!(
    StreamsGroupTopologyDescriptionUpdateRequest,
    StreamsGroupTopologyDescriptionUpdate,
    StreamsGroupTopologyDescriptionUpdateResponse
);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct StreamsGroupTopologyDescriptionUpdateRequest {
    pub group_id: String,
    pub member_id: String,
    pub topology_epoch: i32,
    pub topology_description: TopologyDescription,
}

impl StreamsGroupTopologyDescriptionUpdateRequest {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            group_id: r.string(true),
            member_id: r.string(true),
            topology_epoch: r.i32(),
            topology_description: TopologyDescription::get(r, v),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.string(true, &self.group_id);
        w.string(true, &self.member_id);
        w.i32(self.topology_epoch);
        self.topology_description.put(w, v);
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopologyDescription {
    pub subtopologies: Vec<TopologyDescriptionSubtopology>,
    pub global_stores: Vec<TopologyDescriptionGlobalStore>,
}

impl TopologyDescription {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            subtopologies: r.array(true, 3, v, TopologyDescriptionSubtopology::get),
            global_stores: r.array(true, 15, v, TopologyDescriptionGlobalStore::get),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.array(true, &self.subtopologies, v, TopologyDescriptionSubtopology::put);
        w.array(true, &self.global_stores, v, TopologyDescriptionGlobalStore::put);
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopologyDescriptionSubtopology {
    pub subtopology_id: String,
    pub nodes: Vec<TopologyDescriptionNode>,
}

impl TopologyDescriptionSubtopology {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            subtopology_id: r.string(true),
            nodes: r.array(true, 7, v, TopologyDescriptionNode::get),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.string(true, &self.subtopology_id);
        w.array(true, &self.nodes, v, TopologyDescriptionNode::put);
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopologyDescriptionNode {
    pub name: String,
    pub node_type: i8,
    pub source_topics: Vec<String>,
    pub sink_topic: Option<String>,
    pub stores: Vec<String>,
    pub successors: Vec<String>,
}

impl TopologyDescriptionNode {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            name: r.string(true),
            node_type: r.i8(),
            source_topics: r.array(true, 1, v, |r, _| r.string(true)),
            sink_topic: r.nullable_string(true, true),
            stores: r.array(true, 1, v, |r, _| r.string(true)),
            successors: r.array(true, 1, v, |r, _| r.string(true)),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        w.string(true, &self.name);
        w.i8(self.node_type);
        w.array(true, &self.source_topics, v, |x, w, _| w.string(true, x));
        w.nullable_string(true, true, self.sink_topic.as_deref());
        w.array(true, &self.stores, v, |x, w, _| w.string(true, x));
        w.array(true, &self.successors, v, |x, w, _| w.string(true, x));
        w.no_tags();
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TopologyDescriptionGlobalStore {
    pub source: TopologyDescriptionNode,
    pub processor: TopologyDescriptionNode,
}

impl TopologyDescriptionGlobalStore {
    pub(crate) fn get(r: &mut Reader<'_>, v: i16) -> Self {
        let m = Self {
            source: TopologyDescriptionNode::get(r, v),
            processor: TopologyDescriptionNode::get(r, v),
        };
        r.skip_tags();
        m
    }

    pub(crate) fn put(&self, w: &mut Writer, v: i16) {
        self.source.put(w, v);
        self.processor.put(w, v);
        w.no_tags();
    }
}
