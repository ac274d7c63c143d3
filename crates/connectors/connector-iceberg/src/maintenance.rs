//! Merges small files, expires snapshots, and deletes the sink's files that no snapshot reaches.
//!
//! The task takes one step between two batches, so maintenance never races with its own commits. A
//! step that meets another writer's commit is given up, and tried again later. Each of the three jobs
//! fails alone, and the table is still written if all of them do.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::{Duration, Instant};

use headwater_connect_data::Result;
use headwater_connector_api::now_ms;
use headwater_iceberg::change::{Change, LiveFile};
use headwater_iceberg::commit::Batch;
use headwater_iceberg::maintenance::{Compaction, expired_snapshots, expiry_request};
use headwater_iceberg::manifest::{Content, Status};
use headwater_iceberg::metadata::Snapshot;

use crate::settings::Maintained;
use crate::table::{Deletes, LiveRows, Output, Table};

/// How often an idle table is checked.
const IDLE_INTERVAL: Duration = Duration::from_secs(600);
/// An expiry reads every manifest list, so it waits until this share of the snapshots has expired.
const MIN_EXPIRED_PERCENT: usize = 10;
const MAX_EXPIRED_SNAPSHOTS: usize = 1000;
/// The most paths that one step keeps in memory.
const MAX_PATHS: usize = 100_000;

#[derive(Clone, Copy)]
enum Job {
    Compaction,
    Expiry,
    Sweep,
}

impl Job {
    fn description(self) -> &'static str {
        match self {
            Self::Compaction => "merges the files",
            Self::Expiry => "expires the snapshots",
            Self::Sweep => "deletes the orphan files",
        }
    }
}

pub(crate) struct Maintenance {
    /// The jobs that can be done for this table, each with the earliest time of its next run.
    jobs: Vec<(Job, Instant)>,
    next_check: Instant,
}

impl Maintenance {
    pub(crate) fn new(table: &Table) -> Self {
        let settings = &table.catalog.settings;
        let is_enabled = match settings.maintained() {
            Maintained::Owned => table.is_owned(),
            other => other == Maintained::All,
        };

        let now = Instant::now();
        let first = now + IDLE_INTERVAL.min(settings.config.orphan_age / 3);
        let jobs = [(Job::Compaction, now), (Job::Expiry, now), (Job::Sweep, first)];
        Self { jobs: if is_enabled { jobs.to_vec() } else { Vec::new() }, next_check: first }
    }

    pub(crate) fn note_commit(&mut self) {
        self.next_check = Instant::now();
    }

    pub(crate) fn is_due(&self) -> bool {
        !self.jobs.is_empty() && Instant::now() >= self.next_check
    }

    pub(crate) async fn step(&mut self, table: &mut Table) -> Result<()> {
        let interval = table.catalog.settings.config.orphan_age / 3;
        let pause = IDLE_INTERVAL.min(interval);
        let (mut remaining, mut has_committed) = (Vec::new(), false);

        table.refresh().await?;
        for &(job, next_run) in &self.jobs {
            let outcome = match job {
                _ if Instant::now() < next_run => {
                    remaining.push((job, next_run));
                    continue;
                }
                Job::Compaction => compact(table, interval).await.map(|it| (it, Duration::ZERO)),
                Job::Expiry => expire(table).await.map(|it| (it, Duration::ZERO)),
                Job::Sweep => delete_orphans(table).await.map(|()| (false, interval)),
            };

            let error = match outcome {
                Ok((is_committed, wait)) => {
                    has_committed |= is_committed;
                    remaining.push((job, Instant::now() + wait));
                    continue;
                }
                Err(error) => error,
            };
            let what = format!("{} of {}", job.description(), table.name);
            if error.is_retriable() {
                tracing::warn!("The sink {what} later. {error}");
                remaining.push((job, Instant::now() + pause));
            } else {
                table.catalog.context.warn(format!("The sink no longer {what}. {error}"));
            }
            // The failed job may have committed.
            table.refresh().await?;
        }

        self.jobs = remaining;
        if !has_committed {
            self.next_check = Instant::now() + pause;
        }
        Ok(())
    }
}

/// Returns whether it has committed.
async fn compact(table: &mut Table, max_time: Duration) -> Result<bool> {
    let began = Instant::now();
    let mut change = Change { is_compaction: true, ..Change::default() };
    let (groups, dangling) = plan(table).await?;
    if groups.is_empty() && dangling.is_empty() {
        return Ok(false);
    }

    let schema = table.metadata().schema().clone();
    let deletes = Deletes::of(table, &change, &groups.concat()).await?;
    dangling.iter().for_each(|live| change.remove(live));
    for group in &groups {
        let mut output = Output::new(table, &schema.fields, &group[0].file);
        for live in group {
            let [_, deleted] = deletes.positions(table, &live.file).await?;
            let rows = LiveRows::open(table, &live.file, &schema.fields, deleted).await?;
            output.copy(rows, &mut change).await?;
            deletes.remove_with(live, &mut change);
        }
        output.close(&mut change).await?;
    }

    let batch = Batch::begin(table.metadata(), table.writer()).map_err(|it| table.explain(it))?;
    let last_column_id = table.metadata().last_column_id;
    let is_committed = began.elapsed() <= max_time
        && table.commit(&change, &batch, (&schema, last_column_id)).await?;
    table.catalog.context.add_to_gauge("compactions", is_committed.into());
    Ok(is_committed)
}

/// The groups of files to merge, and the delete files whose data file another writer has removed.
async fn plan(table: &Table) -> Result<(Vec<Vec<LiveFile>>, Vec<LiveFile>)> {
    let mut deletes = HashMap::<String, Vec<LiveFile>>::new();
    let collect = |live: LiveFile| {
        let is_wanted =
            live.file.content == Content::PositionDeletes && deletes.len() < MAX_PATHS / 10;
        if let Some(target) = live.file.target().filter(|_| is_wanted) {
            deletes.entry(target.to_owned()).or_default().push(live);
        }
    };
    table.visit(&Change::default(), true, collect).await?;

    let mut compaction = Compaction::new(table.metadata());
    let consider = |live: LiveFile| {
        let own = deletes.remove(&live.file.path).into_iter().flatten();
        compaction.consider(live, own.map(|it| it.file.record_count).sum());
    };
    table.visit(&Change::default(), false, consider).await?;
    Ok((compaction.finish(), deletes.into_values().flatten().collect()))
}

/// Returns whether it has committed.
async fn expire(table: &mut Table) -> Result<bool> {
    let mut ids = expired_snapshots(table.metadata(), now_ms());
    if ids.is_empty() || ids.len() * 100 < table.metadata().snapshots.len() * MIN_EXPIRED_PERCENT {
        return Ok(false);
    }

    ids.truncate(MAX_EXPIRED_SNAPSHOTS);
    let expired =
        Vec::from_iter(ids.iter().filter_map(|id| table.metadata().snapshot(*id).cloned()));
    if !table.send(expiry_request(table.metadata(), &ids)).await? {
        return Ok(false);
    }

    // The files beyond the limit, and all of them after a crash, are deleted as orphans.
    let mut candidates = BTreeSet::new();
    for snapshot in &expired {
        if candidates.len() < MAX_PATHS {
            add_files(table, snapshot, &mut candidates).await?;
        }
    }
    delete_unreached(table, candidates).await.map(|()| true)
}

/// Adds an expired snapshot's manifests, and the files that it has removed from the table.
async fn add_files(table: &Table, snapshot: &Snapshot, paths: &mut BTreeSet<String>) -> Result<()> {
    paths.insert(snapshot.manifest_list.clone());
    for manifest in table.manifests_of(snapshot).await? {
        let [.., deleted_files] = manifest.file_counts;
        if paths.insert(manifest.path.to_string()) && deleted_files > 0 {
            let entries = table.entries(&manifest).await?;
            let deleted = entries.iter().filter(|entry| entry.status == Status::Deleted);
            paths.extend(deleted.map(|entry| entry.file.path.clone()));
        }
    }
    Ok(())
}

/// Deletes those of the files that are the sink's own, and that the table no longer needs.
async fn delete_unreached(table: &Table, mut paths: BTreeSet<String>) -> Result<()> {
    let metadata = table.metadata();
    paths.retain(|path| table.claim.has_written(metadata, path));

    // Another writer may spell the same location differently, but the sink's names are unique.
    let name = |path: &str| path.rsplit('/').next().unwrap_or_default().to_owned();
    let mut unreached = HashMap::<_, _>::from_iter(paths.into_iter().map(|it| (name(&it), it)));
    let logged = metadata.metadata_log.iter().map(|entry| &entry.metadata_file);
    for path in logged.chain(table.loaded.pointer.as_ref().map(|pointer| &pointer.file)) {
        unreached.remove(&name(path));
    }

    let mut visited = HashSet::new();
    for snapshot in &metadata.snapshots {
        if unreached.is_empty() {
            return Ok(());
        }

        unreached.remove(&name(&snapshot.manifest_list));
        for manifest in table.manifests_of(snapshot).await? {
            unreached.remove(&name(&manifest.path));
            if visited.insert(manifest.path.clone()) {
                for live in table.live_files(&manifest).await? {
                    unreached.remove(&name(&live.file.path));
                }
            }
        }
    }

    for path in unreached.values() {
        table.loaded.storage.delete(path).await?;
    }
    Ok(())
}

/// Deletes the files of failed attempts. A younger file may belong to a commit that is under way.
async fn delete_orphans(table: &mut Table) -> Result<()> {
    if !table.metadata().property("gc.enabled", true) {
        return Ok(());
    }

    // Each old file that is ever committed is part of metadata that is loaded after this time.
    let before_ms = now_ms() - table.catalog.settings.config.orphan_age.as_millis() as i64;
    table.refresh().await?;

    let mut candidates = BTreeSet::new();
    for directory in ["data", "metadata"] {
        let location = table.metadata().location.trim_end_matches('/');
        let mut listing = table.loaded.storage.list(&format!("{location}/{directory}"))?;
        while let Some(page) = listing.next_page().await? {
            candidates
                .extend(page.into_iter().filter(|(_, ms)| *ms < before_ms).map(|(url, _)| url));
            if candidates.len() >= MAX_PATHS {
                delete_unreached(table, std::mem::take(&mut candidates)).await?;
            }
        }
    }
    delete_unreached(table, candidates).await
}
