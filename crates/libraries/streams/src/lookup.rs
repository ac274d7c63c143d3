//! Looks up the topic metadata and offsets that stream tasks and global tables need before they
//! start.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use headwater_client::admin::{CommittedOffset, IsolationLevel, OffsetSpec};
use headwater_client::{Admin, PartitionIndex, Runtime, TopicPartition, Uuid};

use crate::error::{Error, ErrorKind, Result};

const RETRY_BACKOFF: Duration = Duration::from_millis(100);
/// One in this many failed lookup attempts is logged as a warning.
const WARN_EVERY: u32 = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TopicInfo {
    pub(crate) id: Uuid,
    pub(crate) partitions: i32,
}

pub(crate) type Topics = BTreeMap<String, TopicInfo>;
/// Each partition's offsets, from the log start offset to the high watermark.
pub(crate) type LogRanges = BTreeMap<TopicPartition, Range<i64>>;

pub(crate) fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// Repeats `attempt` until it succeeds or fails with an error that is not temporary.
pub(crate) async fn retry<T>(
    runtime: &Runtime,
    what: &str,
    mut attempt: impl AsyncFnMut() -> Result<T>,
) -> Result<T> {
    let mut failures = 0_u32;
    loop {
        match attempt().await {
            Err(error) if error.is_temporary() => {
                failures += 1;
                if failures.is_multiple_of(WARN_EVERY) {
                    tracing::warn!(%error, "cannot {what}; still trying");
                }
                runtime.sleep(RETRY_BACKOFF).await;
            }
            outcome => {
                return outcome.map_err(|error| error.context(format_args!("cannot {what}")));
            }
        }
    }
}

pub(crate) async fn topics(admin: &Admin, mut names: Vec<String>) -> Result<Topics> {
    names.sort();
    names.dedup();
    let mut topics = Topics::new();
    if names.is_empty() {
        return Ok(topics);
    }
    for (name, described) in admin.describe_topics(&names).await? {
        let described =
            described.map_err(|error| Error::from(error).context(format_args!("topic {name}")))?;
        let partitions = i32::try_from(described.partitions.len()).unwrap_or(i32::MAX);
        topics.insert(name, TopicInfo { id: described.id, partitions });
    }
    Ok(topics)
}

/// Lists each partition's offset range. It ends at the high watermark instead of the last stable
/// offset, because an open transaction of the task's previous owner may still commit.
pub(crate) async fn log_ranges(admin: &Admin, partitions: &[TopicPartition]) -> Result<LogRanges> {
    let mut ranges = LogRanges::new();
    for spec in [OffsetSpec::Earliest, OffsetSpec::Latest] {
        let requested = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
        for (partition, listed) in
            admin.list_offsets(requested, IsolationLevel::ReadUncommitted).await
        {
            let offset = listed.map_err(|error| Error::from(error).context(&partition))?.offset;
            ranges.entry(partition).or_insert(offset..offset).end = offset;
        }
    }
    match partitions.iter().find(|partition| !ranges.contains_key(partition)) {
        Some(missing) => {
            Err(Error::new(ErrorKind::Unavailable, format!("no offsets of {missing} were listed")))
        }
        None => Ok(ranges),
    }
}

/// Fetches a group's committed offsets. With `require_stable`, it fails with a temporary error
/// while an open transaction includes one of them.
pub(crate) async fn committed_offsets(
    admin: &Admin,
    group: &str,
    partitions: &[TopicPartition],
    require_stable: bool,
) -> Result<BTreeMap<TopicPartition, CommittedOffset>> {
    let mut offsets = BTreeMap::new();
    if partitions.is_empty() {
        return Ok(offsets);
    }
    for (partition, committed) in
        admin.list_group_offsets(group, Some(partitions), require_stable).await?
    {
        if let Some(committed) =
            committed.map_err(|error| Error::from(error).context(&partition))?
        {
            offsets.insert(partition, committed);
        }
    }
    Ok(offsets)
}
