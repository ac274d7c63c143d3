//! Finds the subtopologies that need watermarks, and the topics from which their records come.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Flow, Formats, Graph, Regrouped, Role, TopicKind};
use crate::dataflow::{Carrier, PlannedTopic, Subtopology, WatermarkKind, WatermarkSpec};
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

    /// Makes all windows follow watermarks, also those whose records were not repartitioned. A
    /// partition without new records then no longer keeps its windows open, but its next records
    /// can be late. Implies [`Graph::use_watermarks`].
    pub fn always_use_watermarks(&mut self) {
        self.uses_watermarks = true;
        self.always_uses_watermarks = true;
    }

    /// Declares that other applications write a topic that the graph already reads. Its records are
    /// then treated like repartitioned ones: only a watermark makes them late, and joins reorder
    /// them. The runtime derives that watermark from the progress of those applications.
    ///
    /// Call it before adding the operators that use the topic, and after
    /// [`Graph::use_watermarks`].
    pub fn follow_writers(&mut self, topic: &str) {
        let topics = &self.topics;
        match self.sources.iter_mut().find(|it| topics[it.topic.0 as usize].name == topic) {
            Some(source) if self.uses_watermarks => source.is_followed = true,
            _ => self.mistake(format!(
                "The writers of \"{topic}\" can be followed only if it is read with watermarks."
            )),
        }
    }

    /// Whether a stream's records arrive in the order of their source partitions, because none was
    /// repartitioned or written by a followed application.
    pub fn is_in_source_order(&self, stream: &Flow) -> bool {
        let (_, topics) = self.upstream([stream.node]);
        topics.iter().all(|topic| self.is_user_topic(*topic) && !self.is_followed(*topic))
    }

    /// Adds operators that deliver the two inputs of a join in the event-time order of their source
    /// partitions; on a tie, the first input goes first. `first_is_table` means that the first
    /// input updates a table and the second only looks up its rows.
    ///
    /// The streams are returned unchanged if watermarks are disabled, or if both are
    /// [in source order](Graph::is_in_source_order).
    pub fn align(
        &mut self,
        streams: [&Flow; 2],
        first_is_table: bool,
        store: Materialized,
    ) -> [Flow; 2] {
        if !self.uses_watermarks || streams.iter().all(|it| self.is_in_source_order(it)) {
            return streams.map(Flow::clone);
        }
        self.always_align(streams, first_is_table, store)
    }

    /// Whether an alignment can buffer a stream's records, while its task goes on with other inputs.
    pub fn is_buffered(&self, stream: &Flow) -> bool {
        self.has_alignment(&self.upstream([stream.node]).0)
    }

    /// Like [`Graph::align`], also for streams in source order. A join needs that if one of them
    /// [is buffered](Graph::is_buffered). The graph must use watermarks.
    pub fn always_align(
        &mut self,
        streams: [&Flow; 2],
        first_is_table: bool,
        store: Materialized,
    ) -> [Flow; 2] {
        let (_, first_topics) = self.upstream([streams[0].node]);
        let first_is_followed = first_topics.iter().any(|topic| self.is_followed(*topic));
        let align = Arc::new(Align {
            first_is_direct_table: first_is_table && self.is_in_source_order(streams[0]),
            first_is_followed_table: first_is_table && first_is_followed,
            ..self.new_alignment(&streams, &store)
        });

        self.copartitioned.push((streams[0].node, streams[1].node));
        [0, 1].map(|side| self.add_aligned(&align, side, streams[usize::from(side)]))
    }

    /// Like [`Graph::align`] for one stream. Unless `is_enabled` is set, records pass at once, and
    /// only the store is added. A later start of the application can then enable the operator
    /// without changing its topics.
    pub fn restore_order(&mut self, stream: &Flow, is_enabled: bool, store: Materialized) -> Flow {
        if !self.uses_watermarks || self.is_in_source_order(stream) {
            return stream.clone();
        }

        let align = Arc::new(Align { is_enabled, ..self.new_alignment(&[stream], &store) });
        self.add_aligned(&align, 0, stream)
    }

    /// Like [`Graph::restore_order`] for the updates of a table, also if they are in source order.
    /// A task releases all such inputs in one time order, so that a join of the tables has every
    /// version of its rows. One of its inputs must be repartitioned or followed.
    pub fn interleave(&mut self, updates: &Flow, is_enabled: bool, store: Materialized) -> Flow {
        let (_, topics) = self.upstream([updates.node]);
        let align = Align {
            is_enabled,
            is_interleaved: true,
            first_is_followed_table: topics.iter().any(|topic| self.is_followed(*topic)),
            ..self.new_alignment(&[updates], &store)
        };
        self.add_aligned(&Arc::new(align), 0, updates)
    }

    /// Like [`Graph::restore_order`] for the result of [`Graph::regroup_with_times`], so that its
    /// aggregation has every version of its rows.
    pub fn restore_order_of_changes(
        &mut self,
        Regrouped(changes): &Regrouped,
        is_enabled: bool,
        store: Materialized,
    ) -> Regrouped {
        let align = Align {
            is_enabled,
            is_interleaved: true,
            has_old_rows: true,
            ..self.new_alignment(&[changes], &store)
        };
        Regrouped(self.add_aligned(&Arc::new(align), 0, changes))
    }

    /// Adds the store of an alignment. The nodes of `streams` must be added next, in their order.
    fn new_alignment(&mut self, streams: &[&Flow], store: &Materialized) -> Align {
        let user = format!("The store \"{}\"", store.name);
        Align {
            formats: streams.iter().map(|it| self.formats(it, &user)).collect(),
            store: self.add_internal_store(store.internal(""), Layout::KeyValue, Formats::raw()),
            nodes: (0..streams.len()).map(|side| NodeId(self.next_node().0 + side)).collect(),
            is_enabled: true,
            is_interleaved: false,
            has_old_rows: false,
            first_is_direct_table: false,
            first_is_followed_table: false,
        }
    }

    fn add_aligned(&mut self, align: &Arc<Align>, side: u8, stream: &Flow) -> Flow {
        let node = self.add("align", Role::Stream, &[stream.node], AlignSide(align.clone(), side));
        self.nodes[node.0].other_stores.push(align.store);
        stream.at(node)
    }

    fn has_alignment(&self, nodes: &BTreeSet<NodeId>) -> bool {
        let kind = |id: &NodeId| self.nodes[id.0].operator.watermark_kind();
        nodes.iter().any(|id| kind(id) == Some(WatermarkKind::Alignment))
    }

    fn is_user_topic(&self, topic: TopicId) -> bool {
        self.topics[topic.0 as usize].kind == TopicKind::User
    }

    fn is_followed(&self, topic: TopicId) -> bool {
        self.sources.iter().any(|source| source.topic == topic && source.is_followed)
    }

    /// Returns the nodes and topics whose records can reach `nodes`, including `nodes`. A
    /// repartition topic comes after the topics that feed it.
    fn upstream(
        &self,
        nodes: impl IntoIterator<Item = NodeId>,
    ) -> (BTreeSet<NodeId>, BTreeSet<TopicId>) {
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
        (reached, topics)
    }

    /// Whether a subtopology delays records that later pass through a window. Only watermarks can
    /// hold that window's time back, and release the records of a partition that has become idle.
    fn delays_windowed_records(&self, part: &Subtopology) -> bool {
        let delays = |id: &NodeId| self.nodes[id.0].operator.delays_records();
        let mut windows = (self.nodes.iter())
            .filter(|node| node.operator.watermark_kind() == Some(WatermarkKind::Windows));

        part.nodes.iter().any(delays)
            && windows.any(|window| {
                let (nodes, _) = self.upstream([window.id]);
                nodes.iter().any(|id| *id != window.id && delays(id) && part.nodes.contains(id))
            })
    }

    /// Enables inferred watermarks, and returns how repartition topics carry their records' times.
    pub(super) fn resolve_carrier(&mut self) -> Carrier {
        if self.uses_watermarks {
            return Carrier::Prefix;
        }

        let windows = (self.nodes.iter())
            .filter(|node| node.operator.watermark_kind() == Some(WatermarkKind::Windows));
        let (_, topics) = self.upstream(windows.map(|node| node.id));
        self.uses_watermarks =
            self.infers_watermarks && topics.iter().any(|topic| !self.is_user_topic(*topic));
        if self.uses_watermarks { Carrier::Header } else { Carrier::None }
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
                let (feeding, upstream) = self.upstream(nodes.copied());
                let (sources, internal): (Vec<_>, Vec<_>) =
                    upstream.into_iter().partition(|topic| self.is_user_topic(*topic));
                let followed: Vec<_> =
                    sources.iter().copied().filter(|topic| self.is_followed(*topic)).collect();

                let is_mixed = !internal.is_empty() || !followed.is_empty();
                // One stream must not close the windows of another whose records are buffered.
                let is_overtaken = sources.len() > 1 && self.has_alignment(&feeding);
                let is_required = kind == WatermarkKind::Windows
                    && !sources.is_empty()
                    && (self.always_uses_watermarks
                        || is_overtaken
                        || self.delays_windowed_records(part));
                if !is_mixed && !is_required {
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
                    followed_topics: names(followed).collect(),
                    intermediate_topics,
                });
            }
        }

        specs
    }
}
