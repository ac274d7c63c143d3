//! Disks that fail, fill up, flip a bit or are replaced.

use std::io;
use std::ops::Range;

use headwater_base::Offset;
use headwater_log::disk::{Disk, Fault as DiskError, FaultKind, MemDisk, Space, read_whole};
use headwater_records::batches;

use super::copies::{Assigned, FlippedBatch};
use super::fault::Fault;
use super::world::World;
use crate::history::PartitionId;
use crate::server::{Phase, Server};

/// `headwater.log.dir.reserve.bytes`.
pub(super) const RESERVE_BYTES: u64 = 4 << 10;
/// The space that a healthy simulated disk reports: enough for any single append, but so little
/// that the node rechecks free space every few appends.
const FREE: Space = Space { total: 1 << 20, free: 128 << 10 };
/// Bytes of a batch's base offset.
const BASE_OFFSET_BYTES: u64 = 8;
/// Bytes at the beginning of a batch that its CRC does not cover.
const UNCOVERED_BYTES: u64 = 21;

/// Returns the index of the node's last log directory, which is used for injected disk failures
/// because it does not hold the metadata log.
pub(super) fn last(server: &Server) -> usize {
    server.disks().len() - 1
}

/// Makes every operation on the last log directory fail, until the process ends.
pub(super) fn fail_directory(server: &Server) {
    for kind in [FaultKind::Read, FaultKind::Write, FaultKind::Sync, FaultKind::Change] {
        let path = String::new();
        let error = io::ErrorKind::Other;
        server.disks()[last(server)].inject(DiskError {
            kind,
            path,
            after: 0,
            times: u64::MAX,
            error,
        });
    }
}

/// Gives all disks of a node free space.
pub(super) fn clear(server: &Server) {
    for disk in server.disks() {
        disk.set_capacity(u64::MAX);
        disk.report_space(FREE);
    }
}

/// Simulates a full disk on a node: free space drops below the broker's reserve, or sometimes runs
/// out entirely, as if another program had filled the disk.
pub(super) fn fill(world: &mut World, server: &Server) {
    world.count(|counts| counts.full_disks += 1);
    let disk = world.random.pick(&server.disks());
    disk.report_space(Space { free: world.random.below(RESERVE_BYTES), ..FREE });
    if world.random.chance(3) {
        world.client.tell(format_args!("node {} has no free space at all", server.id()));
        disk.set_capacity(disk.used() + world.random.below(RESERVE_BYTES));
        world.out_of_space.insert(server.id());
        world.ailing.insert(server.id());
    }
}

/// Frees the disk space that [`fill`] used up. A node that could not even write its metadata log or
/// checkpoints may need a restart.
pub(super) fn make_room(world: &mut World, server: &Server) {
    clear(server);
    if world.out_of_space.remove(&server.id()) {
        let is_online = server.broker().is_some_and(|broker| broker.data.offline().is_empty());
        if server.phase() != Phase::Serving || !is_online {
            server.kill();
            world.wanted.insert(server.id());
        }
    }
}

/// Takes a node down, and replaces one or all of its disks.
pub(super) fn lose(world: &mut World, server: &Server) {
    let count = server.disks().len();
    let one = world.random.below(count as u64) as usize;
    let indexes = if world.random.chance(2) { 0..count } else { one..one + 1 };
    server.kill();
    // Also simulate a power loss, but only if all disks were replaced. Otherwise it would be a
    // second fault, losing records on the remaining disks that were acknowledged before fsync.
    if replace(world, server, indexes.clone()) && indexes.len() == count && world.random.chance(2) {
        server.power_loss();
    }
}

/// Replaces disks of a stopped node with empty ones. Returns false instead if that would destroy
/// the last intact copy of a partition, or the metadata log of a voter that the quorum needs.
pub(super) fn replace(world: &mut World, server: &Server, indexes: Range<usize>) -> bool {
    let id = server.id();
    let disks = server.disks();
    let loses_vote = indexes.start == 0 && world.plan.roles.voters.contains(&id.0);
    if loses_vote
        && (!world.plan.roles.can_replace(id.0) || world.rejoining.is_some_and(|it| it != id))
    {
        return false;
    }
    let goes = |it: &Assigned| {
        disks[indexes.clone()].iter().any(|disk| disk.exists(&it.folder).unwrap_or(true))
    };
    if world.assigned().iter().any(|it| goes(it) && !world.has_copy_elsewhere(it, id)) {
        return false;
    }
    world.client.tell(format_args!("node {id} gets new disks: {indexes:?}"));
    world.count(|counts| counts.replaced_disks += 1);
    let number = world.client.history.borrow().counts.replaced_disks;
    indexes.for_each(|index| server.replace_disk(&world.plan.roles, index, number));
    if world.plan.faults.contains(&Fault::FullDisk) {
        clear(server);
    }
    world.backups.remove(&id);
    world.has_lost_copies = true;
    world.rejoining = world.rejoining.or(loses_vote.then_some(id));
    true
}

/// The location and bytes of a batch to corrupt: a committed batch in a closed segment.
#[derive(Clone)]
struct Target {
    disk: MemDisk,
    path: String,
    position: u64,
    bytes: Vec<u8>,
    next_offset: Offset,
}

/// Flips a bit in a closed segment of a long-lived topic, if another node has an intact copy.
pub(super) fn flip_bit(world: &mut World, server: &Server) {
    let Some(partition) = world.pick_repairable(server.id()) else { return };
    let committed =
        world.replicas.last_committed(partition.id).map_or(Offset::ZERO, |batch| batch.end);
    let targets: Vec<Target> = server
        .disks()
        .iter()
        .flat_map(|disk| closed_batches(disk, &partition.folder, committed).unwrap_or_default())
        .collect();
    if targets.is_empty() {
        return;
    }
    let Target { disk, path, position, mut bytes, next_offset } = world.random.pick(&targets);
    let place = PartitionId { topic: partition.id.topic_id, partition: partition.id.partition.0 };
    // Do not flip the base offset in a compacted log, whose offset gaps can make a wrong value
    // undetectable.
    let first =
        if world.client.history.borrow().is_compacted(place) { BASE_OFFSET_BYTES } else { 0 };
    let end = if world.random.chance(2) { UNCOVERED_BYTES } else { bytes.len() as u64 };
    let bit = 8 * first + world.random.below(8 * (end - first));
    world.client.tell(format_args!(
        "node {}: bit {bit} of the batch at {position} of {path} flips",
        server.id()
    ));
    disk.flip_bit(&path, 8 * position + bit).expect("the segment was just read");
    bytes[(bit / 8) as usize] ^= 1 << (bit % 8);
    world.note_damage(partition, server.id(), Some(FlippedBatch { bytes, next_offset }));
    world.count(|counts| counts.flipped_bits += 1);
}

fn closed_batches(disk: &MemDisk, folder: &str, committed: Offset) -> io::Result<Vec<Target>> {
    let mut segments = disk.list(folder)?;
    segments.retain(|file| file.name.ends_with(".log"));
    segments.pop();
    let mut targets = Vec::new();
    for segment in segments {
        let path = format!("{folder}/{}", segment.name);
        let bytes = read_whole(disk, &path, u64::MAX)?.unwrap_or_default();
        let mut position = 0;
        for batch in
            batches(&bytes).map_while(Result::ok).take_while(|it| it.next_offset() <= committed)
        {
            targets.push(Target {
                disk: disk.clone(),
                path: path.clone(),
                position,
                bytes: batch.bytes().to_vec(),
                next_offset: batch.next_offset(),
            });
            position += batch.bytes().len() as u64;
        }
    }
    Ok(targets)
}
