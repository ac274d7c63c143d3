//! Validates an operator graph, and resolves the properties that depend on the whole graph: names,
//! sending old values, and keeping null keys.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Graph, Role, TopicKind};
use crate::dataflow::{Carrier, Plan, PlannedTopic};
use crate::error::BuildError;
use crate::id::NodeId;
use crate::topology::Topology;

const MAX_TOPIC_LENGTH: usize = 249;

impl Graph {
    /// Builds the topology, or returns all errors in it.
    pub fn build(mut self) -> Result<Topology, BuildError> {
        if self.sources.is_empty() && self.global_stores.is_empty() {
            self.mistake("The topology reads no topic.".to_owned());
        }

        let (topics, written_topics) = self.resolve_names();
        self.check_names(&topics);
        self.resolve_tables();
        self.resolve_join_links();
        let carrier = self.resolve_carrier();
        self.resolve_repartition_sinks(carrier);
        let subtopologies = self.subtopologies(&topics);
        let watermarks = self.resolve_watermarks(&subtopologies, &topics);

        for index in 0..self.stores.len() {
            let spec = &self.stores[index].spec;
            if spec.subtopology.is_none() {
                self.mistake(format!(
                    "The store \"{}\" is not used. Pass it to process().",
                    spec.name
                ));
            }
        }
        if !self.mistakes.is_empty() {
            return Err(BuildError { mistakes: self.mistakes });
        }

        let repartition_topics = (topics.iter().zip(&self.topics))
            .filter(|(_, draft)| matches!(draft.kind, TopicKind::Repartition { .. }))
            .map(|(topic, _)| topic.name.clone())
            .collect();

        Ok(Topology(Arc::new(Plan {
            application_id: self.application_id,
            nodes: self.nodes,
            sources: self.sources,
            topics,
            written_topics,
            repartition_topics,
            stores: self.stores.into_iter().map(|store| store.spec).collect(),
            global_stores: self.global_stores,
            uses_watermarks: self.uses_watermarks,
            requires_keys: self.requires_keys,
            watermarks,
            subtopologies,
            planted: Vec::new(),
        })))
    }

    /// Determines the final names of the topology's state stores and internal topics: applies the
    /// user's renames, and prefixes the topics with the application id. Returns all topics except
    /// changelogs, and the names of all topics that the topology writes to.
    fn resolve_names(&mut self) -> (Vec<PlannedTopic>, Vec<String>) {
        let mut unused: BTreeSet<&String> = self.renames.keys().collect();
        let mut renamed = |name: &String| {
            unused.remove(name);
            self.renames.get(name).unwrap_or(name).clone()
        };

        let mut topics = Vec::<PlannedTopic>::new();
        let mut written = Vec::new();
        for (index, topic) in self.topics.iter().enumerate() {
            let name = match topic.kind {
                TopicKind::User => topic.name.clone(),
                TopicKind::Repartition { .. } => {
                    format!("{}-{}", self.application_id, renamed(&topic.name))
                }
                TopicKind::Subject(of) => format!("{}{}", topics[of.0 as usize].name, topic.name),
            };
            let is_written =
                self.nodes.iter().any(|node| node.writes.is_some_and(|id| id.0 as usize == index));
            written.extend(is_written.then(|| name.clone()));
            topics.push(PlannedTopic {
                name,
                written: is_written.then(|| written.len() - 1),
                formats: topic.formats.clone(),
            });
        }

        for store in &mut self.stores {
            let spec = &mut store.spec;
            spec.name = renamed(&spec.name);
            spec.topic = format!("{}-{}-changelog", self.application_id, spec.name);
            if store.options.logged {
                (spec.changelog, spec.changelog_id) =
                    (Some(spec.topic.clone()), Some(written.len()));
                written.push(spec.topic.clone());
            }
        }
        self.global_stores.iter_mut().for_each(|spec| spec.name = renamed(&spec.name));

        let unused = unused
            .iter()
            .map(|name| format!("There is no store or repartition topic \"{name}\" to rename."));
        self.mistakes.extend(unused);
        (topics, written)
    }

    fn check_names(&mut self, topics: &[PlannedTopic]) {
        const RULE: &str = "Use 1 to 249 letters, digits, '.', '_' and '-'.";
        let mut mistakes = Vec::new();

        let mut store_names = BTreeSet::new();
        for spec in self.stores.iter().map(|store| &store.spec).chain(&self.global_stores) {
            if !is_legal(&spec.name) {
                mistakes.push(format!("\"{}\" is not a valid store name. {RULE}", spec.name));
            } else if !store_names.insert(&spec.name) {
                mistakes.push(format!("Two stores have the name \"{}\".", spec.name));
            }
        }
        if !is_legal(&self.application_id) {
            mistakes
                .push(format!("\"{}\" is not a valid application id. {RULE}", self.application_id));
        }

        // Validate topic names only if there are no errors yet. Otherwise an invalid name would be
        // reported again for each topic name derived from it.
        let real = topics
            .iter()
            .zip(&self.topics)
            .filter(|(_, draft)| !matches!(draft.kind, TopicKind::Subject(_)));
        let changelogs = self.stores.iter().filter_map(|store| store.spec.changelog.as_ref());
        let names: Vec<_> = real
            .map(|(topic, _)| &topic.name)
            .chain(changelogs)
            .filter(|_| mistakes.is_empty())
            .collect();
        let mut topic_names = BTreeSet::new();
        for name in names {
            if !is_legal(name) {
                mistakes.push(format!("\"{name}\" is not a valid topic name. {RULE}"));
            } else if !topic_names.insert(name) {
                mistakes.push(format!(
                    "The internal topic \"{name}\" is used twice. Give each repartitioning and \
                     join its own name."
                ));
            }
        }

        let mut read: BTreeSet<_> =
            self.sources.iter().map(|source| &topics[source.topic.0 as usize].name).collect();
        for spec in self.global_stores.iter().filter(|spec| !read.insert(&spec.topic)) {
            mistakes.push(format!(
                "The topic \"{}\" of the global table \"{}\" is read twice.",
                spec.topic, spec.name
            ));
        }

        mistakes.into_iter().for_each(|sentence| self.mistake(sentence));
    }

    fn resolve_tables(&mut self) {
        let mut histories: Vec<Option<i64>> = Vec::new();
        for (node, role) in self.nodes.iter_mut().zip(&self.roles) {
            histories.push(match (node.store, role) {
                (Some(store), _) => self.stores[store.0].options.history_ms,
                (None, Role::Mapped(parent)) => histories[parent.0],
                (None, _) => None,
            });
            node.versioned = histories[node.id.0].is_some();
        }

        for (table, needed_ms, sentence) in std::mem::take(&mut self.versioning) {
            if histories[table.0] < needed_ms || histories[table.0].is_some() && needed_ms.is_none()
            {
                self.mistake(sentence);
            }
        }

        for table in self.need_old.clone() {
            self.send_old(table, true);
        }
        for table in self.want_old.clone() {
            self.send_old(table, false);
        }

        let mut waiting: Vec<NodeId> = self.lookups.iter().map(|(_, table)| *table).collect();
        let mut seen = BTreeSet::new();
        while let Some(table) = waiting.pop() {
            match self.roles[table.0] {
                _ if self.nodes[table.0].store.is_some() || !seen.insert(table) => {}
                Role::Mapped(parent) | Role::Suppressed(parent) => waiting.push(parent),
                Role::Joined(left, right) => waiting.extend([left, right]),
                Role::Root | Role::Stream => self.report_missing_store(table),
            }
        }
    }

    /// Makes a table's updates include the old value. Returns false if the table cannot supply it.
    fn send_old(&mut self, table: NodeId, required: bool) -> bool {
        let node = &self.nodes[table.0];
        let possible = node.send_old
            || match self.roles[table.0] {
                Role::Joined(left, right) => self.send_old(left, true) & self.send_old(right, true),
                _ if node.store.is_some() => true,
                Role::Mapped(parent) | Role::Suppressed(parent) => self.send_old(parent, required),
                Role::Root | Role::Stream => {
                    if required {
                        self.report_missing_store(table);
                    }
                    false
                }
            };
        self.nodes[table.0].send_old = possible;
        possible
    }

    fn report_missing_store(&mut self, table: NodeId) {
        let sentence = match self.roles[table.0] {
            Role::Root => {
                "A later operator needs the rows of a foreign-key join. Call materialize() on the \
                 join's result."
            }
            _ => "A stream is used as a table. Call to_table() on it.",
        };
        self.mistake(sentence.to_owned());
    }

    /// Configures each repartition sink to write its provenance to `carrier`, and to drop records
    /// with a null key if the topology allows that and no left or outer join is downstream.
    fn resolve_repartition_sinks(&mut self, carrier: Carrier) {
        let mut reaches = vec![false; self.nodes.len()];
        self.need_null_keys.iter().for_each(|join| reaches[join.0] = true);
        for node in self.nodes.iter().rev() {
            let internal =
                node.writes.filter(|topic| self.topics[topic.0 as usize].kind != TopicKind::User);
            let reader = self
                .sources
                .iter()
                .find(|source| Some(source.topic) == internal)
                .map(|source| &source.node);
            reaches[node.id.0] |= node.children.iter().chain(reader).any(|next| reaches[next.0]);
        }
        for (node, mut sink) in std::mem::take(&mut self.repartition_sinks) {
            sink.drop_null_keys = !self.requires_keys && !reaches[node.0];
            sink.carrier = carrier;
            for source in
                self.sources.iter_mut().filter(|it| Some(it.topic) == self.nodes[node.0].writes)
            {
                source.carrier = carrier;
            }
            self.nodes[node.0].operator = Box::new(sink);
        }
    }
}

fn is_legal(name: &str) -> bool {
    let legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=MAX_TOPIC_LENGTH).contains(&name.len())
        && name.bytes().all(legal)
        && name != "."
        && name != ".."
}
