//! The immutable result of building a topology, which all tasks share.

use super::{Node, Source};
use crate::format::Formats;
use crate::id::NodeId;
use crate::planted::KafkaStreamsBug;
use crate::record::TopicId;
use crate::store::StoreSpec;

pub(crate) struct Plan {
    pub application_id: String,
    pub nodes: Vec<Node>,
    pub sources: Vec<Source>,
    pub topics: Vec<PlannedTopic>,
    pub written_topics: Vec<String>,
    /// The repartition topics, each after those that feed it.
    pub repartition_topics: Vec<String>,
    pub stores: Vec<StoreSpec>,
    pub global_stores: Vec<StoreSpec>,
    pub subtopologies: Vec<Subtopology>,
    pub uses_watermarks: bool,
    pub requires_keys: bool,
    pub watermarks: Vec<WatermarkSpec>,
    pub planted: Vec<KafkaStreamsBug>,
}

pub(crate) struct PlannedTopic {
    pub name: String,
    /// The topic's index in [`Plan::written_topics`], if the topology writes to it.
    pub written: Option<usize>,
    /// The topic's key and value formats, for the topology test driver. Set only for topics that
    /// the user named and for streams' repartition topics.
    pub formats: Option<Formats>,
}

impl Plan {
    pub fn has_planted(&self, bug: KafkaStreamsBug) -> bool {
        cfg!(debug_assertions) && self.planted.contains(&bug)
    }

    pub fn node(&self, id: NodeId) -> &Node {
        &self.nodes[id.0]
    }

    pub fn topic(&self, id: TopicId) -> &str {
        &self.topics[id.0 as usize].name
    }

    pub fn topic_id(&self, name: &str) -> Option<TopicId> {
        self.topics.iter().position(|topic| topic.name == name).map(|index| TopicId(index as u32))
    }
}

/// A connected part of a topology. One task runs it for each partition of its inputs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subtopology {
    /// All topics that the subtopology reads. The `input` of a task's methods is an index into
    /// this.
    pub inputs: Vec<String>,
    /// The input topics that are not internal to the application.
    pub source_topics: Vec<String>,
    /// The repartition topics that the subtopology reads.
    pub repartition_source_topics: Vec<InternalTopic>,
    /// The repartition topics that the subtopology writes.
    pub repartition_sink_topics: Vec<String>,
    /// The changelog topics of the subtopology's stores.
    pub changelog_topics: Vec<InternalTopic>,
    /// Disjoint sets of inputs that must have the same number of partitions.
    pub copartition_groups: Vec<Vec<String>>,
    /// The subtopology's stores, as indexes into [`Topology::stores`](crate::Topology::stores).
    pub stores: Vec<usize>,
    pub(crate) nodes: Vec<NodeId>,
}

/// A repartition or changelog topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InternalTopic {
    /// The topic name, which starts with the application id.
    pub name: String,
    /// The number of partitions, if the topology fixes it.
    pub partitions: Option<i32>,
    /// The topic configuration, sorted by name.
    pub configs: Vec<(String, String)>,
}

/// The purpose of an event-time watermark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WatermarkKind {
    /// A watermark for closing windows and removing them from stores.
    Windows,
    /// A watermark that releases the records that [`Graph::align`](crate::graph::Graph::align) has
    /// buffered to order them by timestamp.
    Alignment,
}

/// A subtopology that needs watermarks, and where its records come from.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WatermarkSpec {
    /// The index of the subtopology that needs the watermarks.
    pub subtopology: usize,
    /// Whether the subtopology uses its watermarks to close windows or to release records that are
    /// buffered for reordering.
    pub kind: WatermarkKind,
    /// The source topics whose timestamps determine the watermark.
    pub source_topics: Vec<String>,
    /// Those of the source topics that other applications write; see
    /// [`Graph::follow_writers`](crate::graph::Graph::follow_writers).
    pub followed_topics: Vec<String>,
    /// The repartition topics on the path from the source topics to this subtopology that other
    /// subtopologies consume, in topological order.
    pub intermediate_topics: Vec<String>,
}
