//! A validated topology, and what a runtime needs to know about it.

use std::fmt;
use std::sync::Arc;

use crate::format::Formats;
use crate::operator::{Node, NodeId, Source};
use crate::record::TopicId;
use crate::store::StoreSpec;
use crate::task::WatermarkSpec;

/// An immutable graph of operators and stores. Cheap to clone. `Display` describes it.
#[derive(Clone)]
pub struct Topology(pub(crate) Arc<Plan>);

pub(crate) struct Plan {
    pub application_id: String,
    pub nodes: Vec<Node>,
    pub sources: Vec<Source>,
    pub topics: Vec<PlannedTopic>,
    pub written_topics: Vec<String>,
    pub stores: Vec<StoreSpec>,
    pub global_stores: Vec<StoreSpec>,
    pub subtopologies: Vec<Subtopology>,
    pub uses_watermarks: bool,
    pub watermarks: Vec<WatermarkSpec>,
}

pub(crate) struct PlannedTopic {
    pub name: String,
    /// The index in [`Plan::written_topics`].
    pub written: Option<usize>,
    /// The topic's formats, for the test driver; `None` unless a user named the topic or it repartitions a stream.
    pub formats: Option<Formats>,
}

impl Plan {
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
    /// All topics that the subtopology reads. The `input` of a task's methods is an index into this.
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
    /// The subtopology's stores, as indexes into [`Topology::stores`].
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

impl Topology {
    /// The id of the application: its group id, and the prefix of its internal topics.
    pub fn application_id(&self) -> &str {
        &self.0.application_id
    }

    /// The subtopologies. The index of each is its id.
    pub fn subtopologies(&self) -> &[Subtopology] {
        &self.0.subtopologies
    }

    /// The watermarks that a runtime has to supply.
    pub fn watermarks(&self) -> &[WatermarkSpec] {
        &self.0.watermarks
    }

    /// The stores of all subtopologies.
    pub fn stores(&self) -> &[StoreSpec] {
        &self.0.stores
    }

    /// The stores of global tables. Each is restored from all partitions of the topic that is its `changelog`.
    pub fn global_stores(&self) -> &[StoreSpec] {
        &self.0.global_stores
    }

    /// The store of this name, global or not.
    pub fn store(&self, name: &str) -> Option<&StoreSpec> {
        self.stores().iter().chain(self.global_stores()).find(|store| store.name == name)
    }

    /// Sinks, repartition topics and changelogs, except topics that are chosen for each record.
    pub fn written_topics(&self) -> &[String] {
        &self.0.written_topics
    }
}

impl fmt::Debug for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Topology").field(&self.application_id()).finish()
    }
}

impl fmt::Display for Topology {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plan = &*self.0;
        for (id, subtopology) in plan.subtopologies.iter().enumerate() {
            writeln!(f, "Subtopology {id}")?;
            for node in subtopology.nodes.iter().map(|id| plan.node(*id)) {
                write!(f, "  {}: {}", node.id.0, node.label)?;
                let read = plan.sources.iter().find(|source| source.node == node.id);
                for topic in read.map(|source| source.topic).iter().chain(&node.writes) {
                    write!(f, " {}", plan.topic(*topic))?;
                }
                for store in node.store.iter().chain(&node.other_stores) {
                    write!(f, " [{}]", plan.stores[store.0].name)?;
                }
                for (index, child) in node.children.iter().enumerate() {
                    write!(f, "{}{}", if index == 0 { " -> " } else { ", " }, child.0)?;
                }
                writeln!(f)?;
            }
        }
        for store in &plan.global_stores {
            writeln!(f, "Global table {} [{}]", store.topic, store.name)?;
        }
        Ok(())
    }
}
