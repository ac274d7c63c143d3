//! Saves and restores the settings of topics.

use headwater_base::config::delete_protection;
use headwater_base::key_versions;
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, NewTopic, ResourceType,
};
use headwater_client::{Admin, ErrorCode};

use super::manifest::{Settings, Topic};
use crate::error::{Error, Result};
use crate::exact::{MARK, is_copy_setting};
use crate::inventory::{Inventory, REMOTE_STORAGE, TopicSettings};

/// The temporary topic settings during a restore, under which a broker does not modify, reject or
/// delete records.
pub(crate) const WHILE_FILLED: [(&str, &str); 7] = [
    ("cleanup.policy", "delete"),
    ("retention.ms", "-1"),
    ("retention.bytes", "-1"),
    ("max.message.bytes", "104857600"),
    ("message.timestamp.type", "CreateTime"),
    ("message.timestamp.before.max.ms", "9223372036854775807"),
    ("message.timestamp.after.max.ms", "9223372036854775807"),
];

/// The topic settings that a backup saves even if the topic inherits them from the brokers, in
/// addition to those in [`WHILE_FILLED`].
const INHERITED: [&str; 5] = [
    "delete.retention.ms",
    "min.compaction.lag.ms",
    "max.compaction.lag.ms",
    "compression.type",
    SEGMENT_MS,
];
const SEGMENT_MS: &str = "segment.ms";
const SEGMENT_BYTES: &str = "segment.bytes";
const DEFAULT_SEGMENT_BYTES: u64 = 1 << 30;
/// The room that a lowered segment has besides the topic's largest batch, since an append has more.
const SEGMENT_MARGIN_BYTES: u64 = 2 << 20;
/// The part of the fullest log directory's free space that the active segments of tiered topics
/// may take.
const ACTIVE_SPACE_DIVISOR: u64 = 4;
/// Each limit of a tiered topic's disks, with the limit that applies if it is -2.
const LOCAL_RETENTION: [(&str, &str); 2] =
    [("local.retention.ms", "retention.ms"), ("local.retention.bytes", "retention.bytes")];
/// The most segments per partition into which a restore splits records by their age.
const MAX_PERIODS: i64 = 1_000;

pub(crate) fn save(settings: &TopicSettings, topic: &mut Topic) {
    let TopicSettings { values, overridden } = settings;
    (topic.settings, topic.inherited_settings) =
        values.clone().into_iter().partition(|(name, _)| overridden.contains(name));
    topic
        .settings
        .retain(|name, _| name != MARK && !name.ends_with(".replication.throttled.replicas"));
    topic.inherited_settings.retain(|name, _| {
        INHERITED.contains(&name.as_str())
            || WHILE_FILLED.iter().any(|(it, _)| it == name)
            || (settings.is_tiered() && LOCAL_RETENTION.iter().any(|(it, _)| it == name))
    });
}

/// Restores each topic's saved overrides, and also sets inherited values for which this cluster has
/// different defaults. Returns messages about settings that were not restored.
pub(crate) async fn restore(admin: &Admin, topics: &[Topic]) -> Result<Vec<String>> {
    let defaults = defaults(admin).await?;
    let mut omissions = Vec::new();
    for topic in topics {
        let inherited = topic
            .inherited_settings
            .iter()
            .filter(|(name, value)| defaults.get(*name) != Some(value));
        let saved = topic
            .settings
            .iter()
            .filter(|(name, _)| !is_copy_setting(name))
            .chain(inherited)
            .map(|(name, value)| (name.as_str(), value.as_str()));

        if replace(admin, &topic.name, saved.clone()).await.is_ok() {
            continue;
        }

        // Validate each setting separately to find the rejected ones. For example, Apache Kafka
        // rejects Headwater-specific settings.
        let mut accepted = Vec::new();
        for (name, value) in saved {
            let trial = vec![(
                ConfigResource::new(ResourceType::Topic, &topic.name),
                vec![set(name, value)],
            )];
            match admin
                .incremental_alter_configs(trial, true)
                .await
                .pop()
                .map(|(_, outcome)| outcome)
            {
                Some(Err(error)) if !error.retriable() => omissions
                    .push(format!("{}: {name}={value} was not restored: {error}", topic.name)),
                _ => accepted.push((name, value)),
            }
        }
        replace(admin, &topic.name, accepted).await?;
    }

    Ok(omissions)
}

/// Finds the default topic settings with a validate-only CreateTopics request. The result is empty
/// if the user may not create the topic that the request names.
pub(super) async fn defaults(admin: &Admin) -> Result<Settings> {
    let validated = admin
        .create_topics(vec![trial_topic()], true)
        .await?
        .into_iter()
        .filter_map(|(_, outcome)| outcome.ok()?.configs);
    Ok(validated.flatten().filter_map(|it| Some((it.name, it.value?))).collect())
}

/// A topic for validate-only requests.
fn trial_topic() -> NewTopic {
    NewTopic {
        partitions: Some(1),
        replication_factor: Some(1),
        ..NewTopic::new("headwater-restore-defaults")
    }
}

/// Enables tiered storage, if the backed-up topic had it, before the topic's records are restored,
/// because they may not fit on the local disks. If the cluster rejects the setting, [`restore`]
/// reports that later.
pub(super) async fn enable_tiering(admin: &Admin, topic: &Topic) -> Result<()> {
    if !is_tiered(topic) {
        return Ok(());
    }

    // The topic has no total retention while it is filled, so its disks need their own limits.
    let limits = LOCAL_RETENTION.iter().filter_map(|(local, total)| {
        Some(set(local, topic.setting(local).filter(|it| *it != "-2").or(topic.setting(total))?))
    });
    set_if_accepted(admin, topic, limits.chain([set(REMOTE_STORAGE, "true")]).collect()).await
}

fn is_tiered(topic: &Topic) -> bool {
    topic.settings.get(REMOTE_STORAGE).is_some_and(|it| it.eq_ignore_ascii_case("true"))
}

/// Lowers `segment.bytes` of the tiered topics if their active segments, which are never uploaded,
/// could fill a disk. [`restore`] resets it.
pub(super) async fn limit_segments<'t>(
    admin: &Admin,
    topics: impl Iterator<Item = &'t Topic>,
) -> Result<()> {
    let tiered = Vec::from_iter(topics.filter(|it| is_tiered(it)));
    if tiered.is_empty() {
        return Ok(());
    }

    // The user may lack the right to read the free space.
    let directories = Inventory::of(admin).await.unwrap_or_default().directories;
    let free = directories.values().flatten().filter_map(|it| it.usable_bytes).min();
    let Some(room) = free.map(|it| it / ACTIVE_SPACE_DIVISOR) else { return Ok(()) };

    let partitions: u64 = tiered.iter().map(|it| it.partitions.len() as u64).sum();
    let defaults = defaults(admin).await?;
    for topic in tiered {
        let number = |name: &str| {
            topic.setting(name).or(defaults.get(name).map(String::as_str))?.parse::<u64>().ok()
        };
        let smallest = number("max.message.bytes").unwrap_or(0) + SEGMENT_MARGIN_BYTES;
        let limit = (room / partitions).max(smallest);
        if limit < number(SEGMENT_BYTES).unwrap_or(DEFAULT_SEGMENT_BYTES) {
            set_if_accepted(admin, topic, vec![set(SEGMENT_BYTES, &limit.to_string())]).await?;
        }
    }
    Ok(())
}

/// The period of record timestamps that one restored segment covers, if the topic deletes records
/// by their age. Retention deletes only whole segments, so old records must not share one with new
/// ones.
pub(super) fn segment_period_ms(topic: &Topic) -> Option<i64> {
    let retention_ms = topic.retention_ms()?;
    let segment_ms = topic.setting(SEGMENT_MS).and_then(|it| it.parse().ok());
    let oldest_ms = topic.files().map(|file| file.first_timestamp).filter(|it| *it >= 0).min()?;

    let shortest_ms = (topic.last_seen_ms.saturating_sub(oldest_ms) / MAX_PERIODS).max(1);
    Some(segment_ms.map_or(retention_ms, |ms: i64| ms.min(retention_ms)).max(shortest_ms))
}

/// Makes a topic's segments roll and free their space as the source's did, before its records are restored.
pub(super) async fn set_segments(admin: &Admin, topic: &Topic) -> Result<()> {
    let own = [SEGMENT_BYTES, "file.delete.delay.ms"].into_iter();
    let own = own.filter_map(|name| Some(set(name, topic.settings.get(name)?)));
    let period = segment_period_ms(topic).map(|ms| set(SEGMENT_MS, &ms.to_string()));
    for change in own.chain(period) {
        set_if_accepted(admin, topic, vec![change]).await?;
    }
    Ok(())
}

/// Returns a message for each of the user's topic settings that the cluster rejects.
pub(super) async fn refusals(admin: &Admin, settings: &Settings) -> Result<Vec<String>> {
    let mut refusals = Vec::new();
    for (name, value) in settings {
        let trial =
            NewTopic { configs: vec![(name.clone(), Some(value.clone()))], ..trial_topic() };
        if is_copy_setting(name) {
            refusals.push(format!("--set cannot change {name}, which the restore sets."));
        } else if let Some((_, Err(error))) = admin.create_topics(vec![trial], true).await?.pop()
            && error.is(ErrorCode::InvalidConfig)
        {
            refusals.push(format!("--set {name}={value}: {error}"));
        }
    }
    Ok(refusals)
}

async fn set_if_accepted(admin: &Admin, topic: &Topic, changes: Vec<AlterConfig>) -> Result<()> {
    let resource = ConfigResource::new(ResourceType::Topic, &topic.name);
    match admin.incremental_alter_configs(vec![(resource, changes)], false).await.pop() {
        Some((_, Err(error))) if error.retriable() => {
            Err(Error::about(format!("the settings of {}", topic.name), &error))
        }
        _ => Ok(()),
    }
}

/// Replaces the topic's configuration overrides with `settings`, but keeps those that mark the
/// topic as a copy or protect it against deletion. Tiered storage stays enabled, because disabling
/// it deletes the remote records.
pub(crate) async fn replace<'s>(
    admin: &Admin,
    topic: &str,
    settings: impl IntoIterator<Item = (&'s str, &'s str)>,
) -> Result<()> {
    let mut changes: Vec<_> = settings.into_iter().map(|(name, value)| set(name, value)).collect();
    let present = TopicSettings::of(admin, &[topic.to_owned()], None)
        .await?
        .remove(topic)
        .unwrap_or_default();

    let enables_tiering = |it: &AlterConfig| {
        it.name == REMOTE_STORAGE
            && it.value.as_ref().is_some_and(|it| it.eq_ignore_ascii_case("true"))
    };
    let is_protected = is_protected(&present.values);
    let keeps_tiering = present.is_tiered() && !changes.iter().any(enables_tiering);

    // Also delete the temporary restore settings that the broker did not report, because its
    // metadata may be stale.
    let temporary = WHILE_FILLED.iter().map(|(name, _)| *name).chain([SEGMENT_MS, SEGMENT_BYTES]);
    let local = LOCAL_RETENTION.iter().map(|(name, _)| *name).filter(|_| present.is_tiered());
    let temporary = Vec::from_iter(temporary.chain(local).map(str::to_owned));
    for name in present.overridden.into_iter().chain(temporary) {
        let stays = is_copy_setting(&name) || is_protected && name == delete_protection::SETTING;
        if !stays && changes.iter().all(|change| change.name != name) {
            changes.push(reset(name));
        }
    }
    if keeps_tiering {
        changes.retain(|it| !is_tiering_setting(&it.name));
    }

    let resource = ConfigResource::new(ResourceType::Topic, topic);
    match admin.incremental_alter_configs(vec![(resource, changes)], false).await.pop() {
        Some((_, Err(error))) => Err(Error::about(format!("the settings of {topic}"), &error)),
        _ => Ok(()),
    }
}

pub(crate) fn is_protected(settings: &Settings) -> bool {
    delete_protection::is_enabled(settings.get(delete_protection::SETTING).map(String::as_str))
}

/// The topic as an unfinished copy has it. A copy follows the log start offset of its source with
/// DeleteRecords, so it gets the deletion protection only at its promotion.
pub(crate) fn while_mirrored(topic: &Topic) -> Topic {
    let mut topic = topic.clone();
    topic.settings.remove(delete_protection::SETTING);
    topic
}

pub(super) fn is_tiering_setting(name: &str) -> bool {
    name.starts_with("remote.") || name.starts_with("local.retention.")
}

/// The change that returns a setting to its default. Key versions end only with the value `false`.
pub(crate) fn reset(name: String) -> AlterConfig {
    match name == key_versions::SETTING {
        true => set(&name, "false"),
        false => AlterConfig { name, operation: AlterOperation::Delete, value: None },
    }
}

pub(crate) fn set(name: &str, value: &str) -> AlterConfig {
    AlterConfig {
        name: name.to_owned(),
        operation: AlterOperation::Set,
        value: Some(value.to_owned()),
    }
}
