//! Creates the topic of a captured table with a key so that it keeps every row. With the brokers'
//! retention, a later consumer would get only the rows that have changed recently.
//!
//! Such a topic is compacted, and its compaction lag is the retention that it would have had. So it
//! has each record that it would have had anyway, and also each key's last one.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, NewTopic, ResourceType,
};
use headwater_client::config::properties;
use headwater_client::shared::SharedAdmin;
use headwater_connect_data::{Properties, Result};
use headwater_connector_api::{Context, SourceConnector};
use tokio::time::Instant;

use super::Attempt;
use super::table_topics::{CLEANUP_POLICY, has_had_records, topic_settings};
use super::topic_creation::planned_settings;
use crate::capture::{Capture, TOMBSTONE_RETENTION_MS, has_truncate_events};
use crate::clients::{connect_error, ensure_topic};

const RETENTION_MS: &str = "retention.ms";
const MAX_LAG_MS: &str = "max.compaction.lag.ms";
/// With any of these in `topic.creation.*`, the user has chosen which records the topic keeps.
const CHOICES: [&str; 3] = [CLEANUP_POLICY, RETENTION_MS, "retention.bytes"];
/// The source of a topic's own settings in a DescribeConfigs response.
const DYNAMIC_TOPIC_CONFIG: i8 = 1;
/// How long the task relies on a topic's cleanup policy.
const POLICY_LIFETIME: Duration = Duration::from_secs(10);

pub(super) struct RowTopics {
    admin: SharedAdmin,
    context: Context,
    /// The topics that exist, or whose creation is left to `topic.creation.*` or the brokers.
    decided: HashSet<Arc<str>>,
    /// Whether each topic is compacted, with the time at which that was true.
    policies: HashMap<String, (bool, Instant)>,
    /// Whether a repair would write the rows of skipped changes.
    pub can_repair: bool,
}

impl RowTopics {
    /// `None` unless the task writes whole rows, may create topics, and writes no truncate events,
    /// which a compacted topic cannot hold.
    pub(super) fn new(attempt: &Attempt<'_>, source: &dyn SourceConnector) -> Result<Option<Self>> {
        let (worker, connector) = (&attempt.task.worker, attempt.connector);
        if !source.writes_whole_rows(connector.properties())
            || !worker.config.settings.boolean("topic.creation.enable")
            || has_truncate_events(connector.properties())
        {
            return Ok(None);
        }

        // Without `topic.creation.*`, the producer's first request would create the topic.
        let admin = match connector.source.topic_groups.is_empty() {
            true => attempt.topic_admin()?,
            false => worker.connector_admin(connector)?,
        };
        let context = attempt.task.status.context.clone();
        let can_repair = !Capture::of(&worker.config, connector).omits_existing_rows;
        let (decided, policies) = (HashSet::new(), HashMap::new());
        Ok(Some(Self { admin, context, decided, policies, can_repair }))
    }

    /// Whether the task has yet to decide about this topic.
    pub(super) fn is_undecided(&self, topic: &str) -> bool {
        !self.decided.contains(topic)
    }

    /// Leaves the creation of a topic to `topic.creation.*` or the brokers.
    pub(super) fn skip(&mut self, topic: &str) {
        self.decided.insert(topic.into());
    }

    /// Creates a topic, or configures an unused one. `plain` has the settings from `topic.creation.*`.
    pub(super) async fn create(&mut self, plain: NewTopic) -> Result<()> {
        let name = plain.name.clone();
        match self.prepare(plain).await {
            Err(error) if error.is_retriable() => return Err(error),
            Err(error) => self.context.warn(format!(
                "The topic {name} will keep rows only for the brokers' retention: {error}"
            )),
            Ok(()) => {}
        }
        self.skip(&name);
        Ok(())
    }

    async fn prepare(&mut self, mut topic: NewTopic) -> Result<()> {
        let exists = match self.admin.describe_topic(&topic.name).await {
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => false,
            outcome => outcome.map(|_| true).map_err(connect_error)?,
        };
        if !exists && has_chosen_retention(&topic) {
            return Ok(());
        }

        let planned = match exists {
            true => None,
            false => planned_settings(&self.admin, topic.clone()).await?,
        };
        let Some(inherited) = planned else { return self.adopt(topic).await };
        if inherited.is_empty() {
            self.context.warn(format!(
                "The topic {} keeps all records for ever, because the connector lacks \
                 DESCRIBE_CONFIGS, which it needs for a compacted topic.",
                topic.name
            ));
        }

        let Some(is_compacted) = add_settings(&mut topic, &inherited) else { return Ok(()) };
        let name = topic.name.clone();
        ensure_topic(&self.admin, topic).await?;

        // Other brokers may not know the topic yet.
        self.policies.insert(name, (is_compacted, Instant::now()));
        Ok(())
    }

    /// Gives an existing topic the settings of a new one, if it has never had a record and no
    /// setting of its own says what it keeps. A consumer that subscribes before the source writes creates such a
    /// topic.
    async fn adopt(&mut self, mut topic: NewTopic) -> Result<()> {
        let name = topic.name.clone();
        let resource = ConfigResource::new(ResourceType::Topic, &name);
        let wanted = vec![(resource.clone(), None)];
        let described = self.admin.run(async |it| it.describe_configs(wanted, false, false).await);
        let entries = match described.await.and_then(|mut results| results.swap_remove(0).1) {
            Err(error) if error.retriable() => return Err(connect_error(error)),
            entries => entries.unwrap_or_default(),
        };
        let is_own = |setting: &str| {
            entries.iter().any(|it| it.name == setting && it.config_source == DYNAMIC_TOPIC_CONFIG)
        };
        if entries.is_empty()
            || CHOICES.into_iter().any(is_own)
            || has_had_records(&self.admin, &name).await?
        {
            return Ok(());
        }

        if !has_chosen_retention(&topic) {
            let inherited =
                entries.iter().filter_map(|it| Some((it.name.clone(), it.value.clone()?)));
            if let Some(is_compacted) = add_settings(&mut topic, &inherited.collect()) {
                self.policies.insert(name.clone(), (is_compacted, Instant::now()));
            }
        }

        let settings = topic.configs.into_iter().filter(|(setting, _)| !is_own(setting));
        let set = |(name, value)| AlterConfig { name, operation: AlterOperation::Set, value };
        let changes = Vec::from_iter(settings.map(set));
        if changes.is_empty() {
            return Ok(());
        }

        tracing::info!(topic = name, "giving an empty topic the settings of a table's topic");
        let changes = vec![(resource, changes)];
        let results = self.admin.run(async |it| it.incremental_alter_configs(changes, false).await);
        let outcome = results.await.and_then(|mut results| results.swap_remove(0).1);
        outcome.inspect_err(|_| _ = self.policies.remove(&name)).map_err(connect_error)
    }

    /// A recent result of [`Self::read_policy`].
    pub(super) fn known_policy(&self, topic: &str) -> Option<bool> {
        let (is_compacted, read) = self.policies.get(topic)?;
        (read.elapsed() < POLICY_LIFETIME).then_some(*is_compacted)
    }

    /// Whether the topic is compacted although its settings from `topic.creation.*`, which are in
    /// `plain`, do not ask for that.
    pub(super) async fn read_policy(&mut self, plain: NewTopic) -> Result<bool> {
        let is_compacted = !has_chosen_retention(&plain)
            && is_compacted(&topic_settings(&self.admin, &plain.name).await?);
        self.policies.insert(plain.name, (is_compacted, Instant::now()));
        Ok(is_compacted)
    }
}

fn has_chosen_retention(topic: &NewTopic) -> bool {
    topic.configs.iter().any(|(name, _)| CHOICES.contains(&name.as_str()))
}

fn is_compacted(settings: &Properties) -> bool {
    settings.get(CLEANUP_POLICY).is_some_and(|policy| policy.contains("compact"))
}

/// Adds the [`settings_that_keep_rows`]. If there are any, returns whether they compact the topic.
fn add_settings(topic: &mut NewTopic, inherited: &Properties) -> Option<bool> {
    let settings = settings_that_keep_rows(inherited);
    let is_compacted = (!settings.is_empty()).then(|| settings.contains_key(CLEANUP_POLICY));
    for (setting, value) in settings {
        if topic.configs.iter().all(|(given, _)| *given != setting) {
            topic.configs.push((setting, Some(value)));
        }
    }
    is_compacted
}

/// What a topic needs beside the settings that it has `inherited` from the brokers. Those are empty
/// if the connector may not see them.
fn settings_that_keep_rows(inherited: &Properties) -> Properties {
    let millis = |name: &str| inherited.get(name)?.parse::<i64>().ok();
    let Some(retention_ms) = millis(RETENTION_MS) else {
        return properties([(RETENTION_MS, "-1")]);
    };
    if retention_ms < 0 || is_compacted(inherited) {
        return Properties::new();
    }

    let lag = retention_ms.to_string();
    let mut settings = properties([
        (CLEANUP_POLICY, "compact"),
        ("min.compaction.lag.ms", &lag),
        ("delete.retention.ms", TOMBSTONE_RETENTION_MS),
    ]);

    // The brokers refuse a least lag above the greatest.
    if millis(MAX_LAG_MS).is_some_and(|max_ms| max_ms < retention_ms) {
        settings.insert(MAX_LAG_MS.to_owned(), lag);
    }
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compaction_removes_nothing_that_the_retention_would_have_kept() {
        let compacted = "cleanup.policy=compact delete.retention.ms=3153600000000";
        for (inherited, expected) in [
            (
                "retention.ms=500 max.compaction.lag.ms=900",
                format!("{compacted} min.compaction.lag.ms=500"),
            ),
            (
                "retention.ms=500 max.compaction.lag.ms=100",
                format!("{compacted} max.compaction.lag.ms=500 min.compaction.lag.ms=500"),
            ),
            ("retention.ms=-1", String::new()),
            ("retention.ms=500 cleanup.policy=compact", String::new()),
            ("", "retention.ms=-1".to_owned()),
        ] {
            let parse = |text: &str| {
                let pairs = text.split_whitespace().filter_map(|it| it.split_once('='));
                Properties::from_iter(pairs.map(|(name, value)| (name.into(), value.into())))
            };
            assert_eq!(settings_that_keep_rows(&parse(inherited)), parse(&expected), "{inherited}");
        }
    }
}
