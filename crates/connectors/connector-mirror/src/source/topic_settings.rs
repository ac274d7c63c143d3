//! Selects the topic settings to mirror, and keeps them in sync from the source cluster to the
//! target.

use std::collections::BTreeMap;

use headwater_base::key_versions;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult as Entry;
use headwater_client::shared::SharedAdmin;
use headwater_client::{Error, ErrorCode};
use headwater_connector_api::Result;

use super::limits::{COMPRESSION, RAISED};
use super::topics::Admins;
use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::settings::{Patterns, SourceConfig};

/// The number of topics whose settings are requested at once, which bounds the memory used.
pub(crate) const TOPICS_PER_REQUEST: usize = 200;
// Values of `config_source` in a DescribeConfigs response.
pub(crate) const FROM_TOPIC: i8 = 1;
const FROM_BROKER_FILE: i8 = 4;
const FROM_DEFAULT: i8 = 5;
const DEFAULT_RETENTION_MS: i64 = 7 * 24 * 3_600_000;

pub(super) struct SettingRules {
    excluded: Patterns,
    source_defaults: Patterns,
    copies_all_defaults: bool,
    /// Whether a new topic gets the defaults with which the source keeps more than is usual.
    copies_longer_retention: bool,
    is_migration: bool,
}

impl SettingRules {
    pub(super) fn new(flow: &Flow, config: &SourceConfig) -> Self {
        Self {
            excluded: config.excluded_settings.clone(),
            source_defaults: config.source_defaults.clone(),
            copies_all_defaults: config.defaults_from.value == Cluster::Source,
            copies_longer_retention: !config.defaults_from.is_set,
            is_migration: flow.is_migration(),
        }
    }

    /// The value that a source topic's setting should have on the target topic. `Some(None)` means
    /// the target's default, and `None` that the setting is not synchronized.
    fn wanted<'a>(&self, entry: &'a Entry) -> Option<Option<&'a str>> {
        if entry.read_only || entry.is_sensitive || self.excluded.matches(&entry.name) {
            return None;
        }
        // A target that checks key versions would refuse a repeated record, and the first one after
        // a compacted gap.
        if entry.name == key_versions::SETTING {
            return None;
        }
        // Also match the timestamp limits under their `log.` prefixed names, which Kafka's default
        // exclude list uses. Skip this in migration mode, which copies these limits and raises them
        // only if a record needs it.
        if !self.is_migration
            && entry.name.starts_with("message.timestamp.")
            && self.excluded.matches(&format!("log.{}", entry.name))
        {
            return None;
        }
        match entry.config_source {
            _ if self.source_defaults.matches(&entry.name) => Some(entry.value.as_deref()),
            FROM_BROKER_FILE => None,
            FROM_DEFAULT if !self.copies_all_defaults => Some(None),
            _ => Some(entry.value.as_deref()),
        }
    }

    pub(super) fn of_new_topic(&self, source: &[Entry]) -> Vec<(String, Option<String>)> {
        let value = |entry: &Entry| match self.is_kept_longer(entry) {
            true => entry.value.clone(),
            false => Some(self.wanted(entry)??.to_owned()),
        };
        source.iter().filter_map(|entry| Some((entry.name.clone(), Some(value(entry)?)))).collect()
    }

    /// Whether a copy with Kafka's default in place of this inherited value would lose records that
    /// the source still has. An existing copy is not changed, because it may be an archive.
    fn is_kept_longer(&self, entry: &Entry) -> bool {
        let keeps_more = match (entry.name.as_str(), entry.value.as_deref()) {
            ("cleanup.policy", Some(policy)) => !policy.contains("delete"),
            ("retention.ms", Some(ms)) => {
                ms.parse().is_ok_and(|ms: i64| !(0..=DEFAULT_RETENTION_MS).contains(&ms))
            }
            _ => false,
        };
        keeps_more
            && self.copies_longer_retention
            && [FROM_BROKER_FILE, FROM_DEFAULT].contains(&entry.config_source)
            && !self.source_defaults.matches(&entry.name)
            && !self.excluded.matches(&entry.name)
    }

    /// Returns the setting changes needed to bring the target topic in line with the source topic.
    /// Settings that the target cluster does not know are skipped.
    fn changes<'a>(
        &self,
        source: &'a [Entry],
        target: &[Entry],
    ) -> Vec<(&'a str, Option<&'a str>)> {
        let change = |entry: &'a Entry| {
            let wanted = self.wanted(entry).filter(|_| !self.is_kept_longer(entry))?;
            let current = target.iter().find(|it| it.name == entry.name)?;
            let own = current.value.as_deref().filter(|_| current.config_source == FROM_TOPIC);
            let is_kept = self.is_migration && is_needed_by_records(entry, current);
            (own != wanted && !is_kept).then_some((entry.name.as_str(), wanted))
        };
        source.iter().filter_map(change).collect()
    }
}

/// Whether the target topic must keep its own value of a setting, because the source's value would
/// lower a size or timestamp limit or remove the compression codec.
fn is_needed_by_records(source: &Entry, target: &Entry) -> bool {
    let number = |entry: &Entry| entry.value.as_ref()?.parse::<i64>().ok();
    match source.name.as_str() {
        COMPRESSION => source.value.as_deref() == Some("producer"),
        name => {
            RAISED.contains(&name)
                && (source.config_source == FROM_DEFAULT || number(source) <= number(target))
        }
    }
}

pub(crate) async fn describe(
    flow: &Flow,
    (cluster, admin): (Cluster, &SharedAdmin),
    topics: Vec<String>,
) -> Result<BTreeMap<String, Vec<Entry>>> {
    let mut settings = BTreeMap::new();
    if topics.is_empty() {
        return Ok(settings);
    }
    let resources =
        topics.iter().map(|name| (ConfigResource::new(ResourceType::Topic, name), None)).collect();
    let described =
        admin.run(async move |admin| admin.describe_configs(resources, false, false).await).await;
    for (resource, outcome) in described.map_err(|error| cluster.error(error))? {
        let entries = flow.tolerate(
            cluster,
            &format!("Cannot read the settings of topic {}", resource.name),
            outcome,
        )?;
        settings.extend(entries.map(|entries| (resource.name, entries)));
    }
    Ok(settings)
}

/// Copies the settings of the given source topics to their target topics.
pub(super) async fn sync(
    flow: &Flow,
    rules: &SettingRules,
    admins: &Admins,
    topics: &[String],
) -> Result<()> {
    for topics in topics.chunks(TOPICS_PER_REQUEST) {
        let remotes = topics.iter().map(|topic| flow.naming.remote(topic)).collect();
        let of_target = describe(flow, admins.of(Cluster::Target), remotes).await?;
        for (topic, source) in describe(flow, admins.of(Cluster::Source), topics.to_vec()).await? {
            let remote = flow.naming.remote(&topic);
            let changes = of_target
                .get(&remote)
                .map(|target| rules.changes(&source, target))
                .unwrap_or_default();
            if !changes.is_empty() {
                let outcome = alter(flow, &admins.target, &remote, &changes).await;
                flow.tolerate(
                    Cluster::Target,
                    &format!("Cannot change the settings of topic {remote}"),
                    outcome,
                )?;
            }
        }
    }
    Ok(())
}

/// Alters a target topic's settings. If the changes are rejected together, they are retried one by
/// one.
async fn alter(
    flow: &Flow,
    admin: &SharedAdmin,
    topic: &str,
    changes: &[(&str, Option<&str>)],
) -> Result<(), Error> {
    match set(admin, topic, changes).await {
        Err(error) if is_refusal(&error) => {}
        outcome => return outcome,
    }
    for change in changes {
        match set(admin, topic, &[*change]).await {
            Err(error) if is_refusal(&error) => warn_refused(flow, change.0, &error),
            outcome => outcome?,
        }
    }
    Ok(())
}

/// Changes settings of a target topic. `None` restores a setting's default.
pub(super) async fn set(
    admin: &SharedAdmin,
    topic: &str,
    changes: &[(&str, Option<&str>)],
) -> Result<(), Error> {
    admin.set_topic_config(topic, changes).await?;
    for (setting, value) in changes {
        tracing::info!(topic, setting, value, "changed a topic setting in the target");
    }
    Ok(())
}

pub(super) fn is_refusal(error: &Error) -> bool {
    error.is(ErrorCode::InvalidConfig) || error.is(ErrorCode::PolicyViolation)
}

pub(super) fn warn_refused(flow: &Flow, setting: &str, error: &Error) {
    flow.context.warn(format!(
        "The topic setting {setting} is not copied, because the target refuses it: {error}"
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(name: &str, value: &str, config_source: i8) -> Entry {
        let (name, value) = (name.to_owned(), Some(value.to_owned()));
        Entry { name, value, config_source, ..Entry::default() }
    }

    #[test]
    fn only_a_new_topic_gets_the_inherited_settings_that_keep_more_records() {
        let rules = SettingRules {
            excluded: Patterns::default(),
            source_defaults: Patterns::default(),
            copies_all_defaults: false,
            copies_longer_retention: true,
            is_migration: false,
        };
        for (name, value, is_copied) in [
            ("retention.ms", "-1", true),
            ("retention.ms", "2592000000", true),
            ("retention.ms", "604800000", false),
            ("retention.ms", "1000", false),
            ("cleanup.policy", "compact", true),
            ("cleanup.policy", "compact,delete", false),
        ] {
            for origin in [FROM_BROKER_FILE, FROM_DEFAULT] {
                let source = [entry(name, value, origin)];
                let copied = is_copied.then(|| (name.to_owned(), Some(value.to_owned())));
                assert_eq!(rules.of_new_topic(&source), Vec::from_iter(copied), "{value}");

                let target = entry(name, value, if is_copied { FROM_TOPIC } else { FROM_DEFAULT });
                assert_eq!(rules.changes(&source, &[target]), []);
                assert_eq!(rules.changes(&source, &[entry(name, "1", FROM_DEFAULT)]), []);
            }
        }
    }
}
