//! Checks that the object store is the cluster's, and that this node may delete objects in it.
//!
//! | The node's marker in the store | Uploads | Deletions |
//! |---|---|---|
//! | is the data directory's claim, or an older one | yes | yes |
//! | is newer, or the original of this directory still exists | yes | no |
//! | is missing, and the store has a listed segment or none is listed | yes | yes |
//! | is missing, as are the listed segments | no | no |
//!
//! A copy may upload because new objects have new names. So a node that is taken for a copy by
//! mistake keeps working, and only leaves expired objects in the store.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::NodeId;
use headwater_log::LogError;
use headwater_log::disk::OpenMode;
use headwater_runtime::Runtime;
use headwater_runtime::sync::lock;
use headwater_storage::log_directory::LogDirectory;
use headwater_storage::store_claim;
use headwater_tier::PartitionSegments;
use headwater_tier::claim::{Claim, marker_key, next_generation};
use headwater_tier::layout::{ObjectKind, object_key};

use crate::context::Context;
use crate::error::RemoteError;
use crate::standing::{Ownership, Standing};

/// The number of task intervals after which a node renews its claim. A snapshot of a running node
/// is recognized as a copy from then on.
const RENEWAL_INTERVALS: u32 = 10;
/// How many of a partition's segments are looked for in a store without a marker.
const PROBES_PER_PARTITION: usize = 4;
/// The number of missing segments after which a store counts as the wrong one.
const MAX_PROBES: usize = 64;
/// A temporary file that shows whether two paths lead to the same directory.
const PROBE_FILE: &str = ".headwater_store_probe";

impl Ownership {
    /// Checks the store, unless a check has succeeded within `max_age`.
    ///
    /// # Errors
    /// The store is unavailable, or is not the cluster's.
    pub(crate) async fn check(
        &self,
        context: &Context,
        max_age: Duration,
    ) -> Result<Standing, RemoteError> {
        let requested = context.runtime.now();
        let _turn = self.turn.acquire(1).await;
        let last_check = lock(&self.state).last_check.clone();
        let outcome = match last_check {
            Some((started, outcome))
                if started > requested
                    || (outcome.is_ok() && requested.since(started) < max_age) =>
            {
                outcome
            }
            _ => {
                let started = context.runtime.now();
                let outcome = self.claim(context).await.map_err(Arc::new);
                lock(&self.state).last_check = Some((started, outcome.clone()));
                outcome
            }
        };
        outcome.map_err(RemoteError::Shared)
    }

    /// Compares the marker with the data directory's claim, and renews both if that is due.
    async fn claim(&self, context: &Context) -> Result<Standing, RemoteError> {
        let key = key_of(context, context.storage.config().node_id);
        let stored = context.find(&key).await?;
        if stored.is_none() {
            find_listed_segment(context).await?;
        }

        // A damaged marker is replaced like a missing one.
        let marker = stored.and_then(|bytes| Claim::decode(&bytes));
        let period = context.values().task_interval.saturating_mul(RENEWAL_INTERVALS);
        let now = context.runtime.now();
        let is_due = lock(&self.state).renewed.is_none_or(|renewed| now.since(renewed) >= period);

        let (runtime, directory) = (context.runtime.clone(), &context.storage.data.metadata);
        let (shared, nonce) = (Arc::clone(directory), runtime.random_u64());
        let decide = move || renew_locally(&runtime, &shared, marker.as_ref(), is_due, nonce);
        let (standing, renewed) = directory.background.run(decide).await?;

        if let Some(claim) = renewed {
            context.request(&key, |store| store.put(&key, claim.encode())).await?;
            lock(&self.state).renewed = Some(now);
        }
        Ok(standing)
    }

    /// Checks that `broker`, which has uploaded one of a partition's `segments`, uses this store
    /// too. Only then is a missing object of that broker known to be lost.
    pub(crate) async fn check_shared(
        &self,
        context: &Context,
        segments: &PartitionSegments,
        broker: NodeId,
    ) -> Result<(), RemoteError> {
        if broker == context.storage.config().node_id || lock(&self.state).sharing.contains(&broker)
        {
            return Ok(());
        }

        // A store may have objects but no marker, as Apache Kafka leaves it.
        let uploads = segments.finished().rev().filter(|it| it.broker == broker);
        let manifests =
            uploads.take(PROBES_PER_PARTITION).map(|it| object_key(it, ObjectKind::Manifest));
        let _permit = context.confirmations.acquire(1).await;
        for key in std::iter::once(key_of(context, broker)).chain(manifests) {
            if context.find(&key).await?.is_some() {
                lock(&self.state).sharing.insert(broker);
                return Ok(());
            }
        }
        Err(RemoteError::UnsharedStore(broker))
    }
}

fn key_of(context: &Context, node: NodeId) -> String {
    marker_key(&context.storage.data.cluster_id, node)
}

/// Succeeds if the store has one of the remote segments of this broker's replicas, or if they have
/// none.
async fn find_listed_segment(context: &Context) -> Result<(), RemoteError> {
    let mut failure = None;
    let mut probes = 0;
    for partition in context.storage.partitions.all() {
        let settings = partition.settings().topic.tier;
        if probes >= MAX_PROBES || !(settings.is_enabled || settings.deletes_on_disable) {
            continue;
        }
        let segments = match context.metadata.segments(partition.id, Duration::ZERO).await {
            Ok(segments) => segments,
            Err(error) => {
                failure = failure.or(Some(error));
                continue;
            }
        };

        for segment in segments.finished().rev().take(PROBES_PER_PARTITION) {
            let key = object_key(segment, ObjectKind::Manifest);
            if context.find(&key).await?.is_some() {
                return Ok(());
            }
            failure = Some(RemoteError::WrongStore(key));
            probes += 1;
        }
    }
    failure.map_or(Ok(()), Err)
}

/// Decides whether the data directory owns the store. If it does and its marker must be written,
/// stores the new claim in the directory and returns it. Runs on an I/O thread.
fn renew_locally(
    runtime: &Runtime,
    directory: &LogDirectory,
    marker: Option<&Claim>,
    is_due: bool,
    nonce: u64,
) -> Result<(Standing, Option<Claim>), RemoteError> {
    let local = store_claim::read(directory)?.and_then(|bytes| match bytes.is_empty() {
        true => Some(Claim { is_released: true, ..Claim::default() }),
        false => Claim::decode(&bytes),
    });

    let is_released = marker.is_some_and(|it| it.is_released);
    if let Some(local) = local.as_ref().filter(|it| !it.is_released && !is_released)
        && has_original_at(runtime, directory, &local.path)?
    {
        return Ok((Standing::Copy(local.path.clone()), None));
    }
    let Some(generation) = next_generation(directory.id, local.as_ref(), marker) else {
        return Ok((Standing::Copy(marker.map(|it| it.path.clone()).unwrap_or_default()), None));
    };
    if !is_due && marker.is_some() && marker == local.as_ref() {
        return Ok((Standing::Owner, None));
    }

    let path = directory.path.clone();
    let claim = Claim { generation, nonce, is_released: false, directory: directory.id, path };
    match store_claim::write(directory, &claim.encode()) {
        // A disk without any space must still let retention delete objects.
        Err(error) if error.is_passing() => Ok((Standing::Owner, None)),
        written => Ok(written.map(|()| (Standing::Owner, Some(claim)))?),
    }
}

/// Whether `directory` was copied from `path`, as opposed to moved, or reached by another name.
fn has_original_at(
    runtime: &Runtime,
    directory: &LogDirectory,
    path: &str,
) -> Result<bool, LogError> {
    if path == directory.path {
        return Ok(false);
    }
    let Ok(other) = runtime.disk(Path::new(path)) else { return Ok(false) };
    let meta = headwater_log::dir::read_meta_properties(&*other);
    if !meta.is_ok_and(|meta| meta.directory_id.unwrap_or_default() == directory.id) {
        return Ok(false);
    }

    let failed = |source| LogError::Io { path: PROBE_FILE.to_owned(), source };
    directory.disk.open(PROBE_FILE, OpenMode::Create).map_err(failed)?;
    let is_same = other.exists(PROBE_FILE);
    directory.disk.remove_file(PROBE_FILE).and(is_same).map(|is_same| !is_same).map_err(failed)
}
