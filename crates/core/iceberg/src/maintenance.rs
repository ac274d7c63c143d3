//! Chooses the files to merge, the manifests to merge, and the snapshots to expire.

use std::collections::{BTreeMap, BTreeSet};

use crate::change::LiveFile;
use crate::datum::Datum;
use crate::manifest::ManifestFile;
use crate::metadata::{MAIN, Metadata};
use crate::request::{Request, Requirement, Update};

pub const TARGET_FILE_SIZE: &str = "write.target-file-size-bytes";
pub const MAX_SNAPSHOT_AGE: &str = "history.expire.max-snapshot-age-ms";
/// The most entries of a manifest that the sink writes.
pub const MAX_MANIFEST_ENTRIES: usize = 2000;

/// A file is written in memory, so a larger target has no effect.
const MAX_FILE_BYTES: i64 = 128 << 20;
/// The number of similar files that is worth a merge.
const MIN_MERGED_FILES: usize = 10;
/// Files below this size count as similar.
const TINY_FILE_BYTES: i64 = 256 << 10;
/// A file is rewritten once this share of its rows is deleted.
const MAX_DELETED_PERCENT: i64 = 30;
/// The most files that one plan considers, and that it rewrites.
const MAX_CANDIDATES: usize = 20_000;
const MAX_PLANNED_FILES: usize = 500;
/// Iceberg's default, which is five days.
const DEFAULT_SNAPSHOT_AGE_MS: i64 = 432_000_000;

pub fn target_file_bytes(table: &Metadata) -> i64 {
    table.property(TARGET_FILE_SIZE, MAX_FILE_BYTES).clamp(1, MAX_FILE_BYTES)
}

/// Plans one compaction, which rewrites about one file of the target size.
///
/// Only files of similar sizes are merged, so a row is rewritten a few times and not at each merge.
pub struct Compaction {
    target_bytes: i64,
    /// The small files, by spec, partition and size class.
    small: BTreeMap<(i32, Vec<Datum>, u32), Vec<LiveFile>>,
    candidates: usize,
    groups: Vec<Vec<LiveFile>>,
    planned_bytes: i64,
    planned_files: usize,
}

impl Compaction {
    pub fn new(table: &Metadata) -> Self {
        Self {
            target_bytes: target_file_bytes(table),
            small: BTreeMap::new(),
            candidates: 0,
            groups: Vec::new(),
            planned_bytes: 0,
            planned_files: 0,
        }
    }

    pub fn consider(&mut self, live: LiveFile, deleted_rows: i64) {
        let file = &live.file;
        if deleted_rows > 0 && deleted_rows * 100 >= file.record_count * MAX_DELETED_PERCENT {
            return self.plan(vec![live]);
        }
        if file.size >= self.target_bytes / 2 {
            return;
        }

        // Old partitions keep a few small files, which must not crowd out a busy partition.
        if self.candidates >= MAX_CANDIDATES {
            self.plan_merges();
        }
        let class = (file.size / TINY_FILE_BYTES).checked_ilog10().map_or(0, |it| it + 1);
        self.small.entry((file.spec_id, file.partition.clone(), class)).or_default().push(live);
        self.candidates += 1;
    }

    /// The groups of files to rewrite. All files of a group have the same partition.
    pub fn finish(mut self) -> Vec<Vec<LiveFile>> {
        self.plan_merges();
        self.groups
    }

    fn plan_merges(&mut self) {
        self.candidates = 0;
        for mut files in std::mem::take(&mut self.small).into_values() {
            let mut bytes = 0;
            let full = files.iter().position(|live| {
                bytes += live.file.size;
                bytes >= self.target_bytes
            });
            if full.is_some() || files.len() >= MIN_MERGED_FILES {
                files.truncate(full.map_or(files.len(), |last| last + 1).min(MAX_PLANNED_FILES));
                self.plan(files);
            }
        }
    }

    fn plan(&mut self, group: Vec<LiveFile>) {
        if self.planned_bytes < self.target_bytes && self.planned_files < MAX_PLANNED_FILES {
            self.planned_bytes += group.iter().map(|live| live.file.size).sum::<i64>();
            self.planned_files += group.len();
            self.groups.push(group);
        }
    }
}

/// Whether the next snapshot merges the manifests that are [small](is_small_manifest).
pub fn merges_manifests(table: &Metadata, manifests: &[ManifestFile]) -> bool {
    let count = manifests.iter().filter(|manifest| is_small_manifest(manifest)).count();
    table.property("commit.manifest-merge.enabled", true)
        && count > table.property("commit.manifest.min-count-to-merge", 100)
}

pub fn is_small_manifest(manifest: &ManifestFile) -> bool {
    manifest.live_files() < MAX_MANIFEST_ENTRIES as i64 / 2
}

/// The snapshots that `history.expire.*` no longer keeps. A tag keeps its snapshot, and a branch
/// its recent ones.
pub fn expired_snapshots(table: &Metadata, now_ms: i64) -> Vec<i64> {
    if !table.property("gc.enabled", true) {
        return Vec::new();
    }
    let max_age_ms = table.property(MAX_SNAPSHOT_AGE, DEFAULT_SNAPSHOT_AGE_MS);
    let min_count = table.property("history.expire.min-snapshots-to-keep", 1);

    let mut kept = BTreeSet::from_iter(table.current_snapshot_id);
    let mut of_branches = BTreeSet::new();
    for reference in table.refs.values() {
        kept.insert(reference.snapshot_id);
        if reference.kind != "branch" {
            continue;
        }

        let oldest_ms = now_ms.saturating_sub(reference.max_snapshot_age_ms.unwrap_or(max_age_ms));
        let min_count = reference.min_snapshots_to_keep.unwrap_or(min_count);
        for (index, snapshot) in table.ancestors(Some(reference.snapshot_id)).enumerate() {
            of_branches.insert(snapshot.snapshot_id);
            if index < min_count || snapshot.timestamp_ms >= oldest_ms {
                kept.insert(snapshot.snapshot_id);
            }
        }
    }

    let expired = table.snapshots.iter().filter(|snapshot| {
        let is_old = snapshot.timestamp_ms < now_ms.saturating_sub(max_age_ms);
        !kept.contains(&snapshot.snapshot_id)
            && (is_old || of_branches.contains(&snapshot.snapshot_id))
    });
    expired.map(|snapshot| snapshot.snapshot_id).collect()
}

/// The request that removes snapshots, unless a branch or a tag has moved.
pub fn expiry_request(table: &Metadata, snapshot_ids: &[i64]) -> Request {
    let mut request = Request::on(table);
    for (name, reference) in table.refs.iter().filter(|(name, _)| *name != MAIN) {
        let snapshot_id = Some(reference.snapshot_id);
        request.requirements.push(Requirement::Reference { r#ref: name.clone(), snapshot_id });
    }

    // Some catalogs accept only one id in each update.
    let update = |id: &i64| Update::RemoveSnapshots { snapshot_ids: vec![*id] };
    request.updates.extend(snapshot_ids.iter().map(update));
    request
}
