//! The invariants of remote storage, checked after all faults have ended.
//!
//! | invariant | |
//! |---|---|
//! | `copying_catches_up` | each leader copies all its closed segments and deletes the expired ones, and each replica finds a remote segment for every offset below its local log |
//! | `remote_segments_intact` | each finished copy has its three objects, and exactly the committed batches of its offsets |

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{NodeId, Offset};
use headwater_log::checkpoint::parse_epochs;
use headwater_log::producer::snapshot;
use headwater_records::batches;
use headwater_storage::partition::Partition;
use headwater_tier::layout::{Manifest, ObjectKind, object_key};
use headwater_tier::{Catalog, RemoteLog, RemoteSegment, SegmentState};

use crate::cluster::convergence::{differences, replicas};
use crate::cluster::ledger::CommittedBatches;
use crate::cluster::replicas::read;
use crate::cluster::world::{Abort, World};
use crate::invariants::Violation;
use crate::store::Bucket;

/// Waits until uploads to remote storage have caught up, and verifies each remote segment against the committed batches. Does nothing if
/// the scenario has no object store.
pub(in crate::cluster) async fn check(world: &mut World) -> Result<(), Abort> {
    let Some(store) = world.store.clone() else { return Ok(()) };
    world.until(|world| differences(&world.servers)).await?;
    world.until_or("copying_catches_up", |world| caught_up(world).err()).await?;
    let catalog = replay(world).expect("the metadata topic was just read");
    for segment in catalog.partitions().flat_map(|(_, segments)| segments.finished()) {
        let ledger = world.replicas.ledger(segment.partition);
        store.with_bucket(|bucket| verify(bucket, segment, ledger)).map_err(|what| Violation {
            invariant: "remote_segments_intact",
            what: format!("{}: {what}", object_key(segment, ObjectKind::Log)),
        })?;
    }
    Ok(())
}

/// Rebuilds the remote segment catalog by replaying the remote log metadata topic from its leaders' logs.
fn replay(world: &World) -> Result<Catalog, String> {
    let mut catalog = Catalog::default();
    for replicas in replicas(&world.servers).values() {
        if replicas.values().any(|it| it.name.topic == METADATA_TOPIC) {
            let leader = replicas.values().find(|it| it.leads()).ok_or("the metadata topic has no leader")?;
            let mut next = Offset::ZERO;
            while next < leader.extent().1 {
                let bytes = read(leader, next).filter(|bytes| !bytes.is_empty());
                let bytes = bytes.ok_or_else(|| format!("{} cannot be read at {next}", leader.name))?;
                catalog.replay(&mut next, &bytes).map_err(|error| error.to_string())?;
            }
        }
    }
    Ok(catalog)
}

fn caught_up(world: &World) -> Result<(), String> {
    let catalog = replay(world)?;
    let open = replicas(&world.servers);
    open.values().flatten().filter(|(_, it)| it.settings().tier.is_enabled).try_for_each(|(node, replica)| {
        check_replica(world, &catalog, *node, replica)
            .map_err(|what| format!("{} on node {node}: {what}", replica.name))
    })
}

fn check_replica(world: &World, catalog: &Catalog, node: NodeId, replica: &Partition) -> Result<(), String> {
    let status = world.server(node).broker().and_then(|broker| broker.remote.as_ref()?.status(replica));
    let status = status.filter(|it| it.tiered_end.is_some()).ok_or("the metadata topic has not been read")?;
    let (segments, local) = (catalog.partition(replica.id), replica.view().ok_or("the log is offline")?);
    let copied =
        RemoteLog::new(&segments, &local.offsets, local.epochs.entries()).covered_end(local.offsets.start);
    if copied < local.local_start {
        return Err(format!("offset {copied} is in neither tier: {local:?}"));
    }
    if !replica.leads() {
        return Ok(());
    }
    if replica.uncopied(copied, 0).map_err(|error| error.to_string())?.segments > 0 {
        return Err(format!("offset {copied} is not copied: {status:?}, {local:?}"));
    }
    let expired = segments.iter().find(|(segment, state)| {
        *state == SegmentState::DeleteStarted
            || *state == SegmentState::CopyFinished && segment.offsets.end <= local.offsets.start
    });
    expired.map_or(Ok(()), |segment| Err(format!("{segment:?} is not deleted: {status:?}")))
}

fn verify(bucket: &Bucket, segment: &RemoteSegment, ledger: &mut CommittedBatches) -> Result<(), String> {
    let object = |kind| {
        bucket
            .objects
            .get(&object_key(segment, kind))
            .ok_or_else(|| format!("its {kind:?} object is missing"))
    };
    let manifest = Manifest::parse(object(ObjectKind::Manifest)?).map_err(|error| error.to_string())?;
    let indexes = manifest.decode_indexes(object(ObjectKind::Indexes)?).map_err(|error| error.to_string())?;
    parse_epochs(&indexes.leader_epochs).map_err(|_| "its leader epochs are damaged")?;
    snapshot::decode(&indexes.producer_snapshot).map_err(|_| "its producer snapshot is damaged")?;
    let mut next = segment.offsets.start;
    for batch in batches(object(ObjectKind::Log)?) {
        let batch = batch.ok().filter(|it| it.base_offset == next && it.verify_crc().is_ok());
        let batch = batch.ok_or_else(|| format!("the batch at offset {next} is damaged or missing"))?;
        ledger.enter(segment.broker, batch.header(), false)?;
        next = batch.next_offset();
    }
    if next == segment.offsets.end {
        Ok(())
    } else {
        Err(format!("it ends at {next}, not {}", segment.offsets.end))
    }
}
