//! The invariants of remote storage, checked after all faults have ended.
//!
//! | invariant | |
//! |---|---|
//! | `copying_catches_up` | each leader copies all its closed segments and deletes the expired ones, and each replica finds a remote segment for every offset below its local log; lost objects are replaced |
//! | `remote_segments_intact` | each finished copy has its three objects, and exactly the committed batches of its offsets |
//! | `segments_bounded` | a backfill gets about one remote segment in a task interval |

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{NodeId, Offset, TopicPartition};
use headwater_log::LogError;
use headwater_log::checkpoint::parse_epochs;
use headwater_log::producer::snapshot;
use headwater_records::batches;
use headwater_remote::ReplicaStatus;
use headwater_storage::partition::{LogView, Partition};
use headwater_tier::layout::{LayoutError, Manifest, ObjectKind, object_key};
use headwater_tier::{Catalog, RemoteLog, RemoteSegment, ReplayError, SegmentState};

use super::hazards::{Hazard, has_lost_object, is_tiered};
use crate::cluster::convergence::{differences, replicas};
use crate::cluster::ledger::{CommittedBatches, Divergence};
use crate::cluster::replicas::read;
use crate::cluster::world::{Abort, World};
use crate::invariants::{Violation, require};
use crate::store::Bucket;

/// Why `copying_catches_up` does not hold yet.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotCaughtUp {
    #[error("the metadata topic has no leader")]
    NoLeader,
    #[error("{partition} cannot be read at {offset}")]
    Unreadable { partition: TopicPartition, offset: Offset },
    #[error(transparent)]
    Replay(#[from] ReplayError),
    #[error("{partition} on node {node}: {cause}")]
    Replica { partition: TopicPartition, node: NodeId, cause: Box<ReplicaLag> },
}

/// Why one replica has not caught up.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReplicaLag {
    #[error("the metadata topic has not been read")]
    MetadataUnread,
    #[error("the log is offline")]
    Offline,
    #[error(transparent)]
    Log(#[from] LogError),
    #[error("offset {offset} is in neither tier: {local:?}")]
    Gap { offset: Offset, local: Box<LogView> },
    #[error("offset {offset} is not copied: {status:?}, {local:?}")]
    NotCopied { offset: Offset, status: Box<ReplicaStatus>, local: Box<LogView> },
    #[error("{0:?} has lost an object, and is not replaced: {1:?}")]
    NotReplaced(Arc<RemoteSegment>, Box<ReplicaStatus>),
    #[error("{segment:?} is not deleted: {status:?}")]
    NotDeleted { segment: (Arc<RemoteSegment>, SegmentState), status: Box<ReplicaStatus> },
}

/// How a remote segment violates `remote_segments_intact`.
#[derive(Debug, thiserror::Error)]
enum SegmentDamage {
    #[error("its {0:?} object is missing")]
    MissingObject(ObjectKind),
    #[error(transparent)]
    Layout(#[from] LayoutError),
    #[error("its leader epochs are damaged")]
    LeaderEpochs,
    #[error("its producer snapshot is damaged")]
    ProducerSnapshot,
    #[error("the batch at offset {0} is damaged or missing")]
    Batch(Offset),
    #[error(transparent)]
    Diverged(#[from] Divergence),
    #[error("it ends at {found}, not {expected}")]
    EndOffset { found: Offset, expected: Offset },
}

/// Waits until uploads to remote storage have caught up, and verifies each remote segment against
/// the committed batches. Does nothing if the scenario has no object store.
pub(in crate::cluster) async fn check(world: &mut World) -> Result<(), Abort> {
    let Some(store) = world.store.clone() else { return Ok(()) };
    world.until(|world| differences(&world.servers)).await?;
    world
        .until_or("copying_catches_up", |world| caught_up(world).err().map(|it| it.to_string()))
        .await?;
    let catalog = replay(world).expect("the metadata topic was just read");
    for segment in catalog.partitions().flat_map(|(_, segments)| segments.finished()) {
        // A replaced segment stays listed until its offsets expire.
        if has_lost_object(world, segment.id) {
            continue;
        }
        let ledger = world.replicas.ledger(segment.partition);
        store.with_bucket(|bucket| verify(bucket, segment, ledger)).map_err(|what| Violation {
            invariant: "remote_segments_intact",
            what: format!("{}: {what}", object_key(segment, ObjectKind::Log)),
        })?;
    }
    Ok(check_segment_counts(world, &catalog)?)
}

/// Checks that old timestamps, which expire each segment at once, do not cause an upload for every
/// few batches.
fn check_segment_counts(world: &mut World, catalog: &Catalog) -> Result<(), Violation> {
    if world.plan.hazard != Some(Hazard::Backfill) {
        return Ok(());
    }
    let interval = &world.plan.shape.overrides["remote.log.manager.task.interval.ms"];
    let interval_ms: i64 = interval.parse().expect("the plan has set a number");
    let failovers = world.replicas.failovers() as i64;

    for partition in world.assigned() {
        if !world.plan.topics.iter().any(|it| it.name == partition.topic && is_tiered(it)) {
            continue;
        }
        let batches = world.replicas.ledger(partition.id).since(Offset::ZERO);
        let intervals = BTreeSet::from_iter(batches.map(|it| it.max_timestamp / interval_ms));

        // Records wait in their producer during a fault, and a new leader has other segment ends.
        let most = 2 * (intervals.len() as i64 + failovers + 1);
        let count = catalog.partition(partition.id).finished().count() as i64;
        require("segments_bounded", count <= most, || {
            format!("{} has {count} remote segments, and {most} are allowed", partition.folder)
        })?;
    }
    Ok(())
}

/// Rebuilds the remote segment catalog by replaying the remote log metadata topic from its leaders'
/// logs.
pub(super) fn replay(world: &World) -> Result<Catalog, NotCaughtUp> {
    let mut catalog = Catalog::default();
    for replicas in replicas(&world.servers).values() {
        if replicas.values().any(|it| it.name.topic == METADATA_TOPIC) {
            let leader = replicas.values().find(|it| it.leads()).ok_or(NotCaughtUp::NoLeader)?;
            let mut next = Offset::ZERO;
            while next < leader.extent().1 {
                let bytes = read(leader, next).filter(|bytes| !bytes.is_empty());
                let bytes = bytes.ok_or_else(|| NotCaughtUp::Unreadable {
                    partition: leader.name.clone(),
                    offset: next,
                })?;
                catalog.replay(&mut next, &bytes)?;
            }
        }
    }
    Ok(catalog)
}

fn caught_up(world: &World) -> Result<(), NotCaughtUp> {
    let catalog = replay(world)?;
    let open = replicas(&world.servers);
    open.values().flatten().filter(|(_, it)| it.settings().topic.tier.is_enabled).try_for_each(
        |(node, replica)| {
            check_replica(world, &catalog, *node, replica).map_err(|cause| NotCaughtUp::Replica {
                partition: replica.name.clone(),
                node: *node,
                cause: Box::new(cause),
            })
        },
    )
}

fn check_replica(
    world: &World,
    catalog: &Catalog,
    node: NodeId,
    replica: &Partition,
) -> Result<(), ReplicaLag> {
    let status =
        world.server(node).broker().and_then(|broker| broker.remote.as_ref()?.status(replica));
    let status = status.filter(|it| it.tiered_end.is_some()).ok_or(ReplicaLag::MetadataUnread)?;

    let segments = catalog.partition(replica.id);
    let local = replica.view().ok_or(ReplicaLag::Offline)?;
    let remote = RemoteLog::new(&segments, &local.offsets, local.epochs.entries());
    let mut serving = remote.spans_from(local.offsets.start).iter().map(|span| &span.segment);
    if let Some(lost) = serving.find(|it| has_lost_object(world, it.id)) {
        return Err(ReplicaLag::NotReplaced(Arc::clone(lost), Box::new(status)));
    }

    let copied = remote.covered_end(local.offsets.start);
    if copied < local.local_start {
        return Err(ReplicaLag::Gap { offset: copied, local: Box::new(local) });
    }

    if !replica.leads() {
        return Ok(());
    }
    if replica.uncopied(copied, 0)?.segments > 0 {
        return Err(ReplicaLag::NotCopied {
            offset: copied,
            status: Box::new(status),
            local: Box::new(local),
        });
    }

    let expired = segments.iter().find(|(segment, state)| {
        *state == SegmentState::DeleteStarted
            || *state == SegmentState::CopyFinished && segment.offsets.end <= local.offsets.start
    });
    expired.map_or(Ok(()), |segment| {
        Err(ReplicaLag::NotDeleted { segment: segment.clone(), status: Box::new(status) })
    })
}

fn verify(
    bucket: &Bucket,
    segment: &RemoteSegment,
    ledger: &mut CommittedBatches,
) -> Result<(), SegmentDamage> {
    let object = |kind| {
        bucket.objects.get(&object_key(segment, kind)).ok_or(SegmentDamage::MissingObject(kind))
    };
    let manifest = Manifest::parse(object(ObjectKind::Manifest)?)?;
    let indexes = manifest.decode_indexes(segment, object(ObjectKind::Indexes)?)?;
    parse_epochs(&indexes.leader_epochs).map_err(|_| SegmentDamage::LeaderEpochs)?;
    snapshot::decode(&indexes.producer_snapshot).map_err(|_| SegmentDamage::ProducerSnapshot)?;
    let mut next = segment.offsets.start;
    for batch in batches(object(ObjectKind::Log)?) {
        let batch = batch.ok().filter(|it| it.base_offset == next && it.verify_crc().is_ok());
        let batch = batch.ok_or(SegmentDamage::Batch(next))?;
        ledger.enter(segment.broker, batch.header(), false)?;
        next = batch.next_offset();
    }
    if next == segment.offsets.end {
        Ok(())
    } else {
        Err(SegmentDamage::EndOffset { found: next, expected: segment.offsets.end })
    }
}
