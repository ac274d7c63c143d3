//! Kafka's names for the files and directories in a log directory.

use headwater_base::{Offset, PartitionIndex, TopicPartition};
use headwater_records::crc32c;

/// The kind of data in a file that preserves bytes removed from a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AsideKind {
    /// The file holds data that was removed from the log and was not known to be committed, such as
    /// a tail truncated during recovery.
    Uncommitted,
    /// The file preserves committed records: those that a follower truncated below its high
    /// watermark.
    Committed,
}

impl AsideKind {
    fn prefix(self) -> &'static str {
        match self {
            AsideKind::Uncommitted => SET_ASIDE,
            AsideKind::Committed => TRUNCATED,
        }
    }
}

/// The kinds of files that carry a segment's base offset (or, for snapshots, the offset of the
/// state) in their name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileKind {
    /// The `.log` file, which holds the record batches.
    Log,
    /// Offset index.
    Index,
    /// A segment's time index file (`.timeindex`).
    TimeIndex,
    /// Index of aborted transactions.
    TransactionIndex,
    /// A producer state snapshot, which covers the log up to the offset in the file name.
    Snapshot,
}

impl FileKind {
    /// All kinds of segment files.
    pub const ALL: [FileKind; 5] = [
        FileKind::Log,
        FileKind::Index,
        FileKind::TimeIndex,
        FileKind::TransactionIndex,
        FileKind::Snapshot,
    ];

    /// The file name extension, including the dot.
    #[must_use]
    pub fn suffix(self) -> &'static str {
        match self {
            FileKind::Log => ".log",
            FileKind::Index => ".index",
            FileKind::TimeIndex => ".timeindex",
            FileKind::TransactionIndex => ".txnindex",
            FileKind::Snapshot => ".snapshot",
        }
    }
}

/// A file's lifecycle stage, which determines an extra suffix of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// The file is in use and has no extra suffix.
    Final,
    /// Written by compaction, not yet complete.
    Cleaned,
    /// Written completely by compaction, about to replace the source segments.
    Swap,
    /// The file is about to be deleted.
    Deleted,
}

impl Stage {
    /// All lifecycle stages of a segment file.
    pub const ALL: [Stage; 4] = [Stage::Final, Stage::Cleaned, Stage::Swap, Stage::Deleted];
}

const STAGES: [(Stage, &str); 3] =
    [(Stage::Cleaned, ".cleaned"), (Stage::Swap, ".swap"), (Stage::Deleted, ".deleted")];

/// Returns the suffix, such as `.swap`, that a segment's files have at a stage of their replacement
/// or deletion. Empty for files in normal use.
#[must_use]
pub fn stage_suffix(stage: Stage) -> &'static str {
    STAGES.iter().find(|(of, _)| *of == stage).map_or("", |(_, suffix)| suffix)
}

/// The name of the leader epoch checkpoint file in a partition directory.
pub const LEADER_EPOCH_CHECKPOINT: &str = "leader-epoch-checkpoint";
/// The file in a partition directory with the offset below which compaction may have left gaps.
/// Kafka has no such file and ignores it.
pub const COMPACTED: &str = "headwater-compacted";
/// The file in a partition directory with the offset after the last tombstone or transaction marker
/// that has expired. Apache Kafka ignores it.
pub const EXPIRED: &str = "headwater-expired";
/// The file in a partition directory with the end of the marks whose erasures have been carried out
/// there. Apache Kafka ignores it.
pub const ERASED: &str = "headwater-erased";
/// The name of the manifest file, which lists a log's segments. The `.cleaned` suffix makes Apache
/// Kafka delete it when it opens the log, so it cannot become stale. Recovery discards `.swap`
/// files from a `.cleaned` file's offset on, so the name uses the maximum offset.
pub const MANIFEST: &str = "09223372036854775807.snapshot.cleaned";
/// The name prefix of set-aside files, which preserve data that recovery removed from a log. The
/// names have no suffix that Headwater or Kafka loads at startup, and no dot, because Kafka parses
/// digits before a dot as a segment's base offset.
const SET_ASIDE: &str = "headwater-aside-";
/// The name prefix of the files that preserve committed records which a follower truncated from its
/// log.
const TRUNCATED: &str = "headwater-truncated-";
/// File with the topic's id in a partition's directory.
pub const PARTITION_METADATA: &str = "partition.metadata";
/// Offsets up to which logs were flushed, per log directory.
pub const RECOVERY_POINT_CHECKPOINT: &str = "recovery-point-offset-checkpoint";
/// The file in each log directory that stores log start offsets, for logs that start after their
/// first segment's base offset.
pub const LOG_START_OFFSET_CHECKPOINT: &str = "log-start-offset-checkpoint";
/// High watermarks, per log directory.
pub const HIGH_WATERMARK_CHECKPOINT: &str = "replication-offset-checkpoint";
/// The offsets at which compaction resumes, per log directory.
pub const CLEANER_OFFSET_CHECKPOINT: &str = "cleaner-offset-checkpoint";
/// The clean shutdown marker, per log directory.
pub const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";
/// The name of the file that identifies a log directory's cluster and node.
pub const META_PROPERTIES: &str = "meta.properties";
/// The file whose lock says that a process uses the directory.
pub const LOCK: &str = ".lock";
/// Suffix of partition directories that are being deleted.
pub const DELETE_FOLDER_SUFFIX: &str = "-delete";
/// Suffix of partition directories that are being moved between log directories.
pub const FUTURE_FOLDER_SUFFIX: &str = "-future";
/// The name suffix of stray partition directories, whose partition is not assigned to this broker.
pub const STRAY_FOLDER_SUFFIX: &str = "-stray";

/// The name of a segment file, such as `00000000000000000042.log`.
#[must_use]
pub fn file_name(offset: Offset, kind: FileKind) -> String {
    format!("{:020}{}", offset.0, kind.suffix())
}

/// Parses a name from [`file_name`], with an optional stage suffix. `None` for all other names.
#[must_use]
pub fn parse_file_name(name: &str) -> Option<(Offset, FileKind, Stage)> {
    let found =
        STAGES.iter().find_map(|&(stage, suffix)| Some((name.strip_suffix(suffix)?, stage)));
    let (name, stage) = found.unwrap_or((name, Stage::Final));
    let (digits, suffix) = name.split_at_checked(20)?;
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let kind = FileKind::ALL.into_iter().find(|kind| kind.suffix() == suffix)?;
    Some((Offset(digits.parse().ok()?), kind, stage))
}

/// The name of a file that preserves batches removed from a log, with their first offset and the
/// removal time in milliseconds: `headwater-aside-00000000000000000042-1766337600000`.
#[must_use]
pub fn set_aside_name(kind: AsideKind, offset: Offset, at_ms: i64) -> String {
    format!("{}{:020}-{at_ms}", kind.prefix(), offset.0)
}

/// Parses a name from [`set_aside_name`]. `None` for all other names.
#[must_use]
pub fn parse_set_aside_name(name: &str) -> Option<(AsideKind, Offset, i64)> {
    [AsideKind::Uncommitted, AsideKind::Committed].into_iter().find_map(|kind| {
        let (offset, at_ms) = name.strip_prefix(kind.prefix())?.split_once('-')?;
        Some((kind, Offset(offset.parse().ok()?), at_ms.parse().ok()?))
    })
}

/// The kind of a subdirectory of a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Folder {
    /// A partition directory: `topic-0`.
    Partition(TopicPartition),
    /// A partition that is being deleted: `topic-0.<uuid>-delete`.
    Deleting(TopicPartition),
    /// A future replica: `topic-0.<uuid>-future`.
    Future(TopicPartition),
    /// A stray partition: `topic-0.<uuid>-stray`.
    Stray(TopicPartition),
    /// A name that matches none of Kafka's patterns.
    Other,
}

/// Classifies a directory by its name.
#[must_use]
pub fn parse_folder_name(name: &str) -> Folder {
    type Make = fn(TopicPartition) -> Folder;
    let marked: [(&str, Make); 3] = [
        (DELETE_FOLDER_SUFFIX, Folder::Deleting),
        (FUTURE_FOLDER_SUFFIX, Folder::Future),
        (STRAY_FOLDER_SUFFIX, Folder::Stray),
    ];
    for (suffix, make) in marked {
        if let Some((partition, id)) =
            name.strip_suffix(suffix).and_then(|rest| rest.rsplit_once('.'))
            && id.len() == 32
            && id.bytes().all(|byte| byte.is_ascii_hexdigit())
        {
            return parse_topic_partition(partition).map_or(Folder::Other, make);
        }
    }
    parse_topic_partition(name).map_or(Folder::Other, Folder::Partition)
}

fn parse_topic_partition(name: &str) -> Option<TopicPartition> {
    let (topic, partition) = name.rsplit_once('-')?;
    if topic.is_empty()
        || partition.is_empty()
        || !partition.bytes().all(|byte| byte.is_ascii_digit())
    {
        return None;
    }
    Some(TopicPartition {
        topic: topic.to_owned(),
        partition: PartitionIndex(partition.parse().ok()?),
    })
}

/// The name that a partition's directory gets before it is deleted. `unique` is the random part, 32
/// hexadecimal digits on disk; a long topic name is shortened so that the directory's name stays
/// within 255 bytes.
#[must_use]
pub fn delete_folder_name(partition: &TopicPartition, unique: u128) -> String {
    marked_folder_name(partition, unique, DELETE_FOLDER_SUFFIX)
}

/// The new name for the directory of a partition that is not in the metadata, which frees the
/// original name. Built like [`delete_folder_name`], but the directory is never deleted
/// automatically.
#[must_use]
pub fn stray_folder_name(partition: &TopicPartition, unique: u128) -> String {
    marked_folder_name(partition, unique, STRAY_FOLDER_SUFFIX)
}

/// The name of a partition's old directory while [its log is replaced](crate::Log::replace_with).
/// It is a stray's name, so Apache Kafka keeps the directory. The checksum distinguishes long topic
/// names with the same beginning.
pub(crate) fn replaced_folder_name(partition: &TopicPartition) -> String {
    const PREFIX: u128 = u128::from_be_bytes(*b"replaced log\0\0\0\0");
    stray_folder_name(partition, PREFIX | u128::from(crc32c(partition.topic.as_bytes())))
}

/// The directory name of a future replica; built like [`delete_folder_name`]. `None` if it is too
/// long for a file system: it is parsed after a restart, so it cannot be shortened.
#[must_use]
pub fn future_folder_name(partition: &TopicPartition, unique: u128) -> Option<String> {
    let name = format!("{partition}.{unique:032x}{FUTURE_FOLDER_SUFFIX}");
    (name.len() <= 255).then_some(name)
}

fn marked_folder_name(partition: &TopicPartition, unique: u128, mark: &str) -> String {
    let suffix = format!("-{}.{unique:032x}{mark}", partition.partition);
    let room = 255usize.saturating_sub(suffix.len());
    let topic = partition.topic.get(..room.min(partition.topic.len())).unwrap_or(&partition.topic);
    format!("{topic}{suffix}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partition(topic: &str, index: i32) -> TopicPartition {
        TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
    }

    #[test]
    fn file_names_are_formatted_and_parsed() {
        assert_eq!(file_name(Offset(42), FileKind::TimeIndex), "00000000000000000042.timeindex");
        let parse = parse_file_name;
        assert_eq!(
            parse("00000000000000000042.log.swap"),
            Some((Offset(42), FileKind::Log, Stage::Swap))
        );
        assert_eq!(
            parse("09223372036854775807.snapshot.deleted"),
            Some((Offset(i64::MAX), FileKind::Snapshot, Stage::Deleted))
        );
        for other in
            ["x", "0.log", "00000000000000000042.tmp", "00000000000000000042-0000000001.checkpoint"]
        {
            assert_eq!(parse(other), None, "{other}");
        }
        assert_eq!(parse("99999999999999999999.log"), None, "beyond 63 bits");
        let aside = set_aside_name(AsideKind::Committed, Offset(42), 1_000);
        assert_eq!(parse_set_aside_name(&aside), Some((AsideKind::Committed, Offset(42), 1_000)));
        assert_eq!((parse(&aside), parse_set_aside_name("00000000000000000042.log")), (None, None));
    }

    #[test]
    fn directory_names_are_formatted_and_parsed() {
        assert_eq!(parse_folder_name("a-b.c-12"), Folder::Partition(partition("a-b.c", 12)));
        let name = delete_folder_name(&partition("flights", 3), 0xabc);
        assert_eq!(name, "flights-3.00000000000000000000000000000abc-delete");
        assert_eq!(parse_folder_name(&name), Folder::Deleting(partition("flights", 3)));
        assert_eq!(parse_folder_name("t-0.x-delete"), Folder::Other);
        for other in ["t", "-1", "t-", "t-x", "cluster.id", "t-99999999999"] {
            assert_eq!(parse_folder_name(other), Folder::Other, "{other}");
        }
        let long = partition(&"x".repeat(249), 1234);
        assert_eq!(delete_folder_name(&long, 0).len(), 255);
    }
}
