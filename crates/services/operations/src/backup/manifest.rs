//! The manifest, which lists a backup's contents. These types define backup format 2; format 1
//! lacks the fields that have default values.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use headwater_base::key_versions;
use headwater_client::Uuid;
use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType,
    CommittedOffset, PatternType, ResourcePattern,
};
use headwater_key_marks::KeyHash;
use serde::{Deserialize, Serialize};

use super::Losses;
use crate::groups::Group;
use crate::share_state::Deliveries;

pub(crate) const FORMAT: u32 = 2;

pub(crate) type Settings = BTreeMap<String, String>;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Manifest {
    pub cluster_id: String,
    /// When the backup run began, in milliseconds since 1970.
    pub time_ms: i64,
    /// The backed-up topics, oldest first. A name can occur more than once if the topic was deleted
    /// and recreated, or the backup has several versions of it.
    pub topics: Vec<Topic>,
    pub acls: Vec<Acl>,
    #[serde(default)]
    pub quotas: Vec<Quota>,
    /// Group settings, by group id.
    #[serde(default)]
    pub group_settings: BTreeMap<String, Settings>,
    /// The data that the last backup run could not copy or verify, and what earlier runs could not
    /// copy of the topics that it left out.
    #[serde(default)]
    pub failures: Losses,
    /// Data loss messages that a later backup run could not detect again. The manifest keeps them
    /// until a run completes and reports them.
    #[serde(default)]
    pub unreported: Losses,
    /// Messages about what the user of the last full run was not allowed to read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omissions: Vec<String>,
    /// The runs that found a changed state, oldest first.
    #[serde(default)]
    pub runs: Vec<SavedRun>,
}

/// A completed run, with the checksums of the files that have its [state](super::history).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedRun {
    pub start_ms: i64,
    /// When the run had read the group offsets and the end offsets.
    #[serde(rename = "cut_ms")]
    pub point_ms: i64,
    pub cluster: String,
    pub topics: String,
}

impl SavedRun {
    pub(crate) fn files(&self) -> [&str; 2] {
        [&self.cluster, &self.topics]
    }
}

impl Manifest {
    /// Whether sums and differences of the offsets, sizes and record counts cannot overflow.
    pub(crate) fn has_numbers_in_range(&self) -> bool {
        const MAX: u64 = i64::MAX as u64 / 2;

        let files = self.topics.iter().flat_map(Topic::files);
        let total = files.flat_map(|file| [file.bytes, file.records]).fold(0, u64::saturating_add);
        let partitions = self.topics.iter().flat_map(|topic| &topic.partitions);
        let mut offsets = partitions.flat_map(Partition::log_offsets);
        total <= MAX && offsets.all(|offset| offset.unsigned_abs() <= MAX)
    }

    /// Upgrades a manifest of backup format 1 by filling in the missing fields.
    pub(crate) fn upgrade(&mut self) {
        for stored in self.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            stored.end_offset = stored.next_offset.unwrap_or(0);
            // Schedule a check for missed tombstones: backups of format 1 did not detect tombstones
            // that expired before they were copied.
            let offset =
                stored.files.get(1).map_or(stored.end_offset, |_| stored.files[0].first_offset + 1);
            stored.verified = stored.next_offset.map(|_| Verified {
                offset,
                time_ms: 0,
                tombstone_lifetime_ms: None,
            });
        }
    }

    /// Schedules a check for missed tombstones in the partitions whose first copy the last run
    /// did not check, because it was interrupted.
    pub(crate) fn schedule_tombstone_checks(&mut self) {
        let time_ms = self.time_ms;
        for topic in &mut self.topics {
            let tombstone_lifetime_ms = topic.tombstone_lifetime_ms();
            for stored in topic.partitions.iter_mut().filter(|it| it.verified.is_none()) {
                stored.verified = (stored.next_offset.filter(|_| !stored.files.is_empty()))
                    .map(|offset| Verified { offset, time_ms, tombstone_lifetime_ms });
            }
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Quota {
    /// Names by entity type; `None` is the default entity.
    pub entity: BTreeMap<String, Option<String>>,
    pub values: BTreeMap<String, f64>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Topic {
    pub name: String,
    pub id: String,
    /// The version of this topic's data in the backup. It increases when backed-up records are
    /// replaced, for example after a log truncation.
    #[serde(default)]
    pub version: u32,
    pub replication_factor: usize,
    /// The settings that are set on the topic itself.
    pub settings: Settings,
    /// The broker defaults that the topic inherited, for the settings that determine which records
    /// it accepts and retains.
    #[serde(default)]
    pub inherited_settings: Settings,
    /// The time of the last backup run that found the topic.
    #[serde(default)]
    pub last_seen_ms: i64,
    /// The time of the first backup run that did not find the topic, or that began its next
    /// version.
    pub missing_since_ms: Option<i64>,
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Partition {
    /// The offset from which the next backup run copies this partition; `None` before the first
    /// run.
    pub next_offset: Option<i64>,
    /// The backup files that hold this partition's committed records below `next_offset`.
    pub files: Vec<RecordFile>,
    /// Provisional backup files with the committed records from `next_offset`, where a transaction
    /// is still open, to `end_offset`. The next backup run replaces these files.
    #[serde(default)]
    pub tail: Vec<RecordFile>,
    /// The partition's log start offset at the last backup run.
    #[serde(default)]
    pub start_offset: i64,
    /// The high watermark at the last backup's consistency point.
    #[serde(default)]
    pub end_offset: i64,
    /// The end offset and the leader epoch of the last record.
    pub last_record: Option<(i64, i32)>,
    /// A counter that distinguishes the partition's new backup files from older ones. It is
    /// incremented before any offset is copied again, so that no file is overwritten.
    #[serde(default)]
    pub generation: u32,
    pub verified: Option<Verified>,
    /// Whether the backup may have missed tombstones, so that the partition must be copied again.
    #[serde(default)]
    pub may_lack_tombstones: bool,
    /// For a repartition topic, the end offset of the last range of records that was purged before
    /// the backup could copy it.
    #[serde(default)]
    pub purged_before: i64,
    /// The offset ranges (end exclusive) that were deleted or lost before they were copied.
    pub gaps: Vec<(i64, i64)>,
    /// Committed offsets, by group id.
    pub commits: BTreeMap<String, Commit>,
    /// The start offsets of share groups.
    #[serde(default)]
    pub share_starts: BTreeMap<String, Commit>,
    /// The state of the records after the start offsets of share groups with a backlog.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub share_deliveries: BTreeMap<String, Vec<Deliveries>>,
}

impl Partition {
    pub(crate) fn groups(&self) -> impl Iterator<Item = (Group, &Commit)> {
        let kinds = [(false, &self.commits), (true, &self.share_starts)].into_iter();
        kinds.flat_map(|(is_share, commits)| {
            commits.iter().map(move |(id, commit)| (Group { id: id.clone(), is_share }, commit))
        })
    }

    pub(crate) fn set_offset(&mut self, group: &Group, committed: &CommittedOffset) {
        let commits = if group.is_share { &mut self.share_starts } else { &mut self.commits };
        commits.insert(
            group.id.clone(),
            Commit { offset: committed.offset, metadata: committed.metadata.clone() },
        );
    }

    pub(crate) fn retain_groups(&mut self, ids: &BTreeSet<&String>) {
        self.commits.retain(|id, _| ids.contains(id));
        self.share_starts.retain(|id, _| ids.contains(id));
    }

    pub(crate) fn all_files(&self) -> impl Iterator<Item = &RecordFile> {
        self.files.iter().chain(&self.tail)
    }

    /// The offsets that come from the log. Those of groups are omitted, because a client can commit
    /// any number.
    fn log_offsets(&self) -> impl Iterator<Item = i64> {
        [self.start_offset, self.end_offset, self.purged_before]
            .into_iter()
            .chain(self.next_offset)
            .chain(self.last_record.map(|(end, _)| end))
            .chain(self.verified.map(|verified| verified.offset))
            .chain(self.gaps.iter().flat_map(|(from, end)| [*from, *end]))
            .chain(self.all_files().map(|file| file.first_offset))
            .chain(self.all_files().filter_map(|file| file.end_offset))
    }

    /// The log start offset of the restored partition. It may precede the saved one, because a
    /// backup keeps records that retention has since deleted.
    pub(crate) fn first_offset(&self) -> i64 {
        self.all_files().map(|file| file.first_offset).fold(self.start_offset, i64::min)
    }
}

/// The offset and time up to which a partition's backup has been checked for the effects of
/// compaction.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Verified {
    pub offset: i64,
    /// The earliest time at which the cluster can have compacted away a record at or after
    /// `offset`.
    pub time_ms: i64,
    /// The topic's tombstone retention at the time of the verification.
    pub tombstone_lifetime_ms: Option<i64>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RecordFile {
    /// The base offset of the backup file's first batch. The file is named after this offset.
    pub first_offset: i64,
    #[serde(default)]
    pub generation: u32,
    /// If set, the backup file's records at or after this offset are ignored: they are not part of
    /// the backed-up partition.
    pub end_offset: Option<i64>,
    /// Whether this backup file keeps compressed batches in their original codec and merges only
    /// uncompressed ones into zstd batches. False for older files, which merged all batches.
    #[serde(default)]
    pub keeps_codecs: bool,
    pub first_timestamp: i64,
    pub records: u64,
    pub bytes: u64,
    pub sha256: String,
    /// The CRC-32C of each block of the file, set when this process has read bytes that match
    /// `sha256`.
    #[serde(skip)]
    pub verified_crcs: OnceLock<Vec<u32>>,
    /// Set by a restore: for each erased key, the offset before which its records are ignored.
    #[serde(skip)]
    pub erased_before: Option<Arc<BTreeMap<KeyHash, i64>>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Commit {
    pub offset: i64,
    pub metadata: String,
}

impl Topic {
    /// The topic id, or zero if it is invalid. An invalid id is rejected when the topic's directory
    /// is resolved.
    pub(crate) fn uuid(&self) -> Uuid {
        self.id.parse().unwrap_or(Uuid::ZERO)
    }

    pub(crate) fn files(&self) -> impl Iterator<Item = &RecordFile> {
        self.partitions.iter().flat_map(Partition::all_files)
    }

    pub(crate) fn records(&self) -> u64 {
        self.files().map(|file| file.records).sum()
    }

    /// Returns the `--topic` value that selects exactly this backed-up topic: `NAME@ID` or
    /// `NAME@ID.VERSION`.
    pub(crate) fn selector(&self) -> String {
        match self.version {
            0 => format!("{}@{}", self.name, self.id),
            version => format!("{}@{}.{version}", self.name, self.id),
        }
    }

    pub(crate) fn setting(&self, name: &str) -> Option<&str> {
        self.settings.get(name).or(self.inherited_settings.get(name)).map(String::as_str)
    }

    /// `delete.retention.ms` of a compacted topic.
    pub(crate) fn tombstone_lifetime_ms(&self) -> Option<i64> {
        self.setting("cleanup.policy").filter(|policy| policy.contains("compact"))?;
        self.setting("delete.retention.ms")?.parse().ok()
    }

    /// Whether compaction or an erasure can remove records from the middle of the topic's logs.
    pub(crate) fn may_have_gaps(&self) -> bool {
        self.tombstone_lifetime_ms().is_some()
            || key_versions::is_enabled(self.setting(key_versions::SETTING))
    }

    /// `retention.ms`, if the topic deletes records by their age.
    pub(crate) fn retention_ms(&self) -> Option<i64> {
        self.retention_ms_with(&Settings::new())
    }

    /// The same in a cluster with these defaults, which apply if the backup lacks the setting.
    pub(crate) fn retention_ms_with(&self, defaults: &Settings) -> Option<i64> {
        let setting = |name| self.setting(name).or(defaults.get(name).map(String::as_str));
        setting("cleanup.policy").is_none_or(|it| it.contains("delete")).then_some(())?;
        setting("retention.ms")?.parse().ok().filter(|ms| *ms >= 0)
    }

    /// The size of a partition from which retention deletes its first segment.
    pub(crate) fn size_limit_with(&self, defaults: &Settings) -> Option<u64> {
        let setting = |name| self.setting(name).or(defaults.get(name).map(String::as_str));
        setting("cleanup.policy").is_none_or(|it| it.contains("delete")).then_some(())?;
        let size = |name| setting(name)?.parse::<u64>().ok();
        Some(size("retention.bytes")?.saturating_add(size("segment.bytes").unwrap_or(1 << 30)))
    }

    pub(crate) fn gaps(&self) -> impl Iterator<Item = String> {
        self.partitions.iter().enumerate().flat_map(move |(index, stored)| {
            stored.gaps.iter().map(move |(from, end)| {
                format!("{}-{index} lacks offsets {from} to {}.", self.name, end - 1)
            })
        })
    }
}

/// An ACL, with the protocol's numeric codes for types and operations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Acl {
    resource_type: i8,
    name: String,
    pattern_type: i8,
    principal: String,
    host: String,
    operation: i8,
    permission_type: i8,
}

impl From<AclBinding> for Acl {
    fn from(AclBinding { pattern, entry }: AclBinding) -> Self {
        Self {
            resource_type: pattern.resource_type.code(),
            name: pattern.name,
            pattern_type: pattern.pattern_type.code(),
            principal: entry.principal,
            host: entry.host,
            operation: entry.operation.code(),
            permission_type: entry.permission_type.code(),
        }
    }
}

impl From<Acl> for AclBinding {
    fn from(acl: Acl) -> Self {
        let pattern = ResourcePattern {
            resource_type: AclResourceType::of(acl.resource_type),
            name: acl.name,
            pattern_type: PatternType::of(acl.pattern_type),
        };
        let entry = AccessControlEntry {
            principal: acl.principal,
            host: acl.host,
            operation: AclOperation::of(acl.operation),
            permission_type: AclPermissionType::of(acl.permission_type),
        };
        Self { pattern, entry }
    }
}
