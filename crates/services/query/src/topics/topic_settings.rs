//! The settings of a topic that a query reads or writes.

use std::collections::BTreeMap;

use headwater_base::config::delete_protection;
use headwater_client::ErrorCode;

use crate::failure::{Failure, Result};
use crate::server::Server;

#[derive(Default)]
pub(crate) struct TopicSettings(BTreeMap<String, String>);

impl TopicSettings {
    /// `None` if the topic does not exist, or the service may not describe its settings.
    pub(crate) async fn read(server: &Server, topic: &str) -> Result<Option<TopicSettings>> {
        match server.context.clients().admin()?.topic_config(topic).await {
            Err(error)
                if error.is(ErrorCode::TopicAuthorizationFailed)
                    || error.is(ErrorCode::UnknownTopicOrPartition) =>
            {
                Ok(None)
            }
            entries => {
                let values = entries?.into_iter().filter_map(|it| Some((it.name, it.value?)));
                Ok(Some(TopicSettings(values.collect())))
            }
        }
    }

    /// A setting's value, which is empty if it is unknown.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    pub(crate) fn has_policy(&self, policy: &str) -> bool {
        self.get("cleanup.policy").contains(policy)
    }

    /// The age at which the topic deletes a record, if it does.
    pub(crate) fn retention_ms(&self) -> Option<i64> {
        self.limit("retention.ms")
    }

    /// Whether retention deletes records, by their age or by the size of the log.
    pub(crate) fn expires_records(&self) -> bool {
        self.retention_ms().or(self.limit("retention.bytes")).is_some()
    }

    /// Whether the topic keeps the last record of each key, and only that.
    pub(crate) fn keeps_rows(&self) -> bool {
        self.has_policy("compact") && !self.expires_records()
    }

    /// How long compaction keeps a tombstone; `None` if the topic is not compacted.
    pub(crate) fn tombstone_retention_ms(&self) -> Option<i64> {
        self.get("delete.retention.ms").parse().ok().filter(|_| self.has_policy("compact"))
    }

    /// The age at which compaction or retention can remove the last tombstone of a segment.
    pub(crate) fn tombstone_life_ms(&self) -> i64 {
        let ms = |name| self.get(name).parse::<i64>().unwrap_or(0);
        let compacted = self.tombstone_retention_ms();
        let compacted = compacted.map(|it| it.saturating_add(ms("min.compaction.lag.ms")));

        // A topic that limits only its size has no such age, and neither has one without a limit.
        let age = compacted.into_iter().chain(self.retention_ms()).min().unwrap_or(i64::MAX);
        age.saturating_add(ms("segment.ms"))
    }

    fn limit(&self, name: &str) -> Option<i64> {
        self.get(name).parse().ok().filter(|limit| *limit >= 0 && self.has_policy("delete"))
    }
}

/// Refuses a statement that would delete a protected topic, before it drops what owns the topic.
pub(crate) async fn require_deletable(server: &Server, topic: &str) -> Result<()> {
    let settings = TopicSettings::read(server, topic).await?.unwrap_or_default();
    match delete_protection::is_enabled(Some(settings.get(delete_protection::SETTING))) {
        true => Err(Failure::statement(delete_protection::refusal(topic))),
        false => Ok(()),
    }
}
