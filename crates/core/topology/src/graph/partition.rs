//! Splits a graph into subtopologies, and finds the topics that must be co-partitioned.

use std::collections::BTreeMap;

use super::{Graph, TopicKind};
use crate::dataflow::{InternalTopic, PlannedTopic, Subtopology};
use crate::id::NodeId;
use crate::store::{CHANGELOG_MARGIN_MS, Layout};

/// Disjoint sets of numbers. The smallest member represents a set.
struct Sets(Vec<usize>);

impl Sets {
    fn new(count: usize) -> Sets {
        Sets((0..count).collect())
    }

    fn find(&mut self, mut member: usize) -> usize {
        while self.0[member] != member {
            self.0[member] = self.0[self.0[member]];
            member = self.0[member];
        }
        member
    }

    fn unite(&mut self, a: usize, b: usize) {
        let (a, b) = (self.find(a), self.find(b));
        self.0[a.max(b)] = a.min(b);
    }

    /// Lists the members of each disjoint set of this union-find structure. Sets and members are in
    /// ascending order.
    fn groups(mut self) -> Vec<Vec<usize>> {
        let mut groups = BTreeMap::<usize, Vec<usize>>::new();
        (0..self.0.len())
            .for_each(|member| groups.entry(self.find(member)).or_default().push(member));
        groups.into_values().collect()
    }
}

impl Graph {
    /// Splits the graph into subtopologies. Nodes are in the same subtopology if records pass
    /// between them or they share a store.
    pub(super) fn subtopologies(&mut self, topics: &[PlannedTopic]) -> Vec<Subtopology> {
        let mut connected = Sets::new(self.nodes.len());
        let mut users = BTreeMap::new();
        for node in &self.nodes {
            node.children.iter().for_each(|child| connected.unite(node.id.0, child.0));
            for store in node.store.iter().chain(&node.other_stores) {
                connected.unite(node.id.0, *users.entry(store.0).or_insert(node.id.0));
            }
        }
        self.lookups.iter().for_each(|(reader, table)| connected.unite(reader.0, table.0));
        let copartitioned = self.copartitioned_sources(topics);

        let mut subtopologies = Vec::new();
        for (id, nodes) in connected.groups().into_iter().enumerate() {
            let has = |node: usize| nodes.binary_search(&node).is_ok();
            let mut part = Subtopology {
                nodes: nodes.iter().copied().map(NodeId).collect(),
                ..Subtopology::default()
            };
            for source in self.sources.iter().filter(|source| has(source.node.0)) {
                let name = topics[source.topic.0 as usize].name.clone();
                part.inputs.push(name.clone());
                match self.topics[source.topic.0 as usize].kind {
                    TopicKind::Repartition { partitions } => {
                        part.repartition_source_topics.push(repartition_topic(name, partitions))
                    }
                    _ => part.source_topics.push(name),
                }
            }
            for topic in nodes
                .iter()
                .filter_map(|node| self.nodes[*node].writes)
                .map(|topic| topic.0 as usize)
            {
                if self.topics[topic].kind != TopicKind::User
                    && !part.repartition_sink_topics.contains(&topics[topic].name)
                {
                    part.repartition_sink_topics.push(topics[topic].name.clone());
                }
            }
            for (store, _) in users.iter().filter(|(_, node)| has(**node)) {
                part.stores.push(*store);
                let draft = &mut self.stores[*store];
                draft.spec.subtopology = Some(id);
                draft.spec.may_purge_changelog = self.may_purge_changelogs
                    && matches!(draft.spec.layout, Layout::Segmented(_))
                    && draft.options.has_default_expiry();
                part.changelog_topics.extend(self.changelog_topic(*store));
            }
            part.copartition_groups = copartitioned
                .iter()
                .filter(|group| part.inputs.contains(&group[0]))
                .cloned()
                .collect();
            for topic in &mut part.repartition_source_topics {
                let mut joined = part
                    .copartition_groups
                    .iter()
                    .filter(|group| group.contains(&topic.name))
                    .flatten();
                if !joined.any(|name| part.source_topics.contains(name)) {
                    topic.partitions = topic.partitions.or(self.default_partitions);
                }
            }
            subtopologies.push(part);
        }
        subtopologies
    }

    /// Returns the groups of source topics that must be co-partitioned because they feed the two
    /// sides of a join. Groups that share a topic are merged.
    fn copartitioned_sources(&mut self, topics: &[PlannedTopic]) -> Vec<Vec<String>> {
        // Collect each node's upstream sources in one pass, which works because parents precede
        // their children.
        let mut upstream = vec![Vec::new(); self.nodes.len()];
        self.sources
            .iter()
            .enumerate()
            .for_each(|(index, source)| upstream[source.node.0].push(index));
        for node in &self.nodes {
            upstream[node.id.0].sort_unstable();
            upstream[node.id.0].dedup();
            let sources = upstream[node.id.0].clone();
            node.children.iter().for_each(|child| upstream[child.0].extend(&sources));
        }

        let mut sets = Sets::new(self.sources.len());
        for (a, b) in &self.copartitioned {
            let sources: Vec<usize> =
                [a, b].iter().flat_map(|node| upstream[node.0].clone()).collect();
            sources.iter().for_each(|source| sets.unite(sources[0], *source));
        }

        let mut groups = Vec::new();
        for group in sets.groups().into_iter().filter(|group| group.len() > 1) {
            let group: Vec<usize> =
                group.iter().map(|source| self.sources[*source].topic.0 as usize).collect();
            let fixed = group.iter().filter_map(|topic| match self.topics[*topic].kind {
                TopicKind::Repartition { partitions } => Some((&topics[*topic].name, partitions?)),
                _ => None,
            });
            let fixed: Vec<_> = fixed.collect();
            if let Some([(a, a_count), (b, b_count)]) =
                fixed.windows(2).find(|pair| pair[0].1 != pair[1].1)
            {
                self.mistake(format!(
                    "The topics \"{a}\" and \"{b}\" are joined, but have {a_count} and {b_count} \
                     partitions."
                ));
            }
            groups.push(group.iter().map(|topic| topics[*topic].name.clone()).collect());
        }

        groups
    }

    fn changelog_topic(&self, store: usize) -> Option<InternalTopic> {
        let store = &self.stores[store];
        let longer = |ms: i64| (ms + CHANGELOG_MARGIN_MS).to_string();
        let defaults = match store.spec.layout {
            Layout::KeyValue => vec![("cleanup.policy", "compact".to_owned())],
            Layout::Versioned { history_ms } => {
                vec![
                    ("cleanup.policy", "compact".to_owned()),
                    ("min.compaction.lag.ms", longer(history_ms)),
                ]
            }
            Layout::Segmented(_) if store.spec.purges_changelog => vec![
                ("cleanup.policy", "compact,delete".to_owned()),
                ("retention.ms", "-1".to_owned()),
            ],
            Layout::Segmented(layout) => vec![
                ("cleanup.policy", "compact,delete".to_owned()),
                ("retention.ms", longer(layout.original_retention_ms)),
            ],
        };
        Some(internal_topic(
            store.spec.changelog.clone()?,
            None,
            defaults,
            &store.options.changelog_configs,
        ))
    }
}

/// Builds the definition of a repartition topic. It has unlimited retention, because the
/// application deletes the records itself once it has committed their offsets.
fn repartition_topic(name: String, partitions: Option<i32>) -> InternalTopic {
    let defaults =
        [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("segment.bytes", "52428800")];
    internal_topic(
        name,
        partitions,
        defaults.map(|(name, value)| (name, value.to_owned())).into(),
        &BTreeMap::new(),
    )
}

fn internal_topic(
    name: String,
    partitions: Option<i32>,
    defaults: Vec<(&str, String)>,
    overrides: &BTreeMap<String, String>,
) -> InternalTopic {
    let mut configs =
        BTreeMap::from([("message.timestamp.type".to_owned(), "CreateTime".to_owned())]);
    configs.extend(defaults.into_iter().map(|(name, value)| (name.to_owned(), value)));
    configs.extend(overrides.clone());
    InternalTopic { name, partitions, configs: configs.into_iter().collect() }
}
