//! The cluster's topics as they will be when a statement runs.

use std::collections::BTreeMap;

use headwater_host::platform::definition::TopicSize;
use headwater_sql::{Error, KeyPlacement, NewTopic, TopicInfo, Topics};
use headwater_streams::topology::RawRecord;

use crate::server::Call;

pub(in crate::statements) struct PlannedTopics<'a> {
    call: &'a Call,
    /// The topics that earlier changes create or widen.
    planned: BTreeMap<String, TopicInfo>,
}

impl<'a> PlannedTopics<'a> {
    pub fn new(call: &'a Call) -> PlannedTopics<'a> {
        PlannedTopics { call, planned: BTreeMap::new() }
    }

    pub fn declare(&mut self, topics: &BTreeMap<String, TopicSize>) {
        for (name, &TopicSize { partitions, replicas }) in topics {
            self.planned.insert(name.clone(), TopicInfo { partitions, replicas });
        }
    }

    pub fn create(&mut self, topic: &NewTopic) {
        let info =
            TopicInfo { partitions: topic.partitions, replicas: topic.replicas.unwrap_or(1) };
        self.planned.insert(topic.name.clone(), info);
    }

    fn is_new(&self, topic: &str) -> Result<bool, Error> {
        Ok(self.planned.contains_key(topic) && self.call.describe(topic)?.is_none())
    }
}

impl Topics for PlannedTopics<'_> {
    fn describe(&self, topic: &str) -> Result<Option<TopicInfo>, Error> {
        match self.planned.get(topic) {
            Some(info) => Ok(Some(*info)),
            None => self.call.describe(topic),
        }
    }

    fn id(&self, topic: &str) -> Option<String> {
        self.call.id(topic)
    }

    fn names(&self) -> Result<Vec<String>, Error> {
        let mut names = self.call.names()?;
        names.extend(self.planned.keys().cloned());
        names.sort();
        names.dedup();
        Ok(names)
    }

    fn sample(&self, topic: &str, count: usize) -> Result<Vec<RawRecord>, Error> {
        if self.is_new(topic)? { Ok(Vec::new()) } else { self.call.sample(topic, count) }
    }

    fn key_placement(&self, topic: &str) -> Result<KeyPlacement, Error> {
        if self.is_new(topic)? { Ok(KeyPlacement::Unknown) } else { self.call.key_placement(topic) }
    }

    fn processing_log(&self) -> &str {
        self.call.processing_log()
    }
}
