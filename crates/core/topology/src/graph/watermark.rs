//! Finds the subtopologies that need watermarks, and the topics from which their records come.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Flow, Formats, Graph, Role, TopicKind};
use crate::dataflow::{PlannedTopic, Subtopology, WatermarkKind, WatermarkSpec};
use crate::id::NodeId;
use crate::operator::{Align, AlignSide};
use crate::record::TopicId;
use crate::store::{Layout, Materialized};

impl Graph {
    /// Enables event-time watermarks: a record's lateness is judged in its source partition, and a
    /// window after a repartition closes only when all source partitions have passed its end.
    /// Repartition topics then use a format that Kafka Streams cannot read.
    pub fn use_watermarks(&mut self) {
        self.uses_watermarks = true;
    }

    /// Adds operators that deliver the two inputs of a join in the event-time order of their source
    /// partitions; on a tie, the first input goes first. `first_is_table` means that the first
    /// input updates a table and the second only looks up its rows.
    ///
    /// The streams are returned unchanged if watermarks are disabled, or if neither stream was
    /// repartitioned.
    pub fn align(
        &mut self,
        streams: [&Flow; 2],
        first_is_table: bool,
        store: Materialized,
    ) -> [Flow; 2] {
        let is_direct = streams.map(|it| {
            self.upstream_topics([it.node]).iter().all(|topic| self.is_user_topic(*topic))
        });
        if !self.uses_watermarks || is_direct == [true; 2] {
            return streams.map(Flow::clone);
        }

        let formats = streams.map(|it| self.formats(it, &format!("The store \"{}\"", store.name)));
        let store = self.add_internal_store(store.internal(""), Layout::KeyValue, Formats::raw());
        let nodes = [0, 1].map(|side| NodeId(self.next_node().0 + side));
        let align = Arc::new(Align {
            store,
            nodes,
            formats,
            first_is_direct_table: first_is_table && is_direct[0],
        });

        self.copartitioned.push((streams[0].node, streams[1].node));
        [0, 1].map(|side: u8| {
            let stream = streams[usize::from(side)];
            let node =
                self.add("align", Role::Stream, &[stream.node], AlignSide(align.clone(), side));
            self.nodes[node.0].other_stores.push(store);
            stream.at(node)
        })
    }

    fn is_user_topic(&self, topic: TopicId) -> bool {
        self.topics[topic.0 as usize].kind == TopicKind::User
    }

    /// Returns the topics whose records can reach `nodes`, ordered by id. A repartition topic comes
    /// after the topics that feed it.
    fn upstream_topics(&self, nodes: impl IntoIterator<Item = NodeId>) -> BTreeSet<TopicId> {
        let mut reached: BTreeSet<NodeId> = nodes.into_iter().collect();
        let mut topics = BTreeSet::new();
        // One reverse pass finds all upstream nodes, because a node precedes its children and the
        // readers of the repartition topic that it writes.
        for node in self.nodes.iter().rev() {
            let feeds = node
                .writes
                .is_some_and(|topic| !self.is_user_topic(topic) && topics.contains(&topic));
            if feeds || node.children.iter().chain([&node.id]).any(|it| reached.contains(it)) {
                reached.insert(node.id);
                topics
                    .extend(self.sources.iter().filter(|it| it.node == node.id).map(|it| it.topic));
            }
        }
        topics
    }

    pub(super) fn resolve_watermarks(
        &mut self,
        parts: &[Subtopology],
        topics: &[PlannedTopic],
    ) -> Vec<WatermarkSpec> {
        let mut specs = Vec::new();
        if !self.uses_watermarks {
            return specs;
        }

        let names =
            |ids: Vec<TopicId>| ids.into_iter().map(|id| topics[id.0 as usize].name.clone());
        for (subtopology, part) in parts.iter().enumerate() {
            for kind in [WatermarkKind::Windows, WatermarkKind::Alignment] {
                let nodes = part
                    .nodes
                    .iter()
                    .filter(|node| self.nodes[node.0].operator.watermark_kind() == Some(kind));
                let (sources, internal): (Vec<_>, Vec<_>) = self
                    .upstream_topics(nodes.copied())
                    .into_iter()
                    .partition(|topic| self.is_user_topic(*topic));
                if internal.is_empty() {
                    continue;
                }

                for store in &part.stores {
                    let spec = &mut self.stores[*store].spec;
                    spec.follows_watermarks |=
                        kind == WatermarkKind::Windows && spec.layout != Layout::KeyValue;
                }
                let intermediate_topics =
                    names(internal).filter(|name| !part.inputs.contains(name)).collect();
                specs.push(WatermarkSpec {
                    subtopology,
                    kind,
                    source_topics: names(sources).collect(),
                    intermediate_topics,
                });
            }
        }

        specs
    }
}
