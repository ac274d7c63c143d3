//! Simulated faults in which another program deletes, truncates, modifies or restores a node's
//! files.

use std::io;

use headwater_base::{Offset, PlantedBug};
use headwater_log::disk::{Disk, MemDisk, OpenMode, read_whole};
use headwater_log::names::{FileKind, MANIFEST, Stage, file_name, parse_file_name};

use super::disks;
use super::fault::Fault;
use super::world::World;
use crate::server::Server;

/// A non-empty file on a simulated node's disk, with its path and length.
#[derive(Clone)]
struct File {
    disk: MemDisk,
    path: String,
    len: u64,
}

impl File {
    fn find(disk: &MemDisk, path: String) -> Option<File> {
        let len = disk.open(&path, OpenMode::Existing).and_then(|file| file.len()).ok()?;
        (len > 0).then(|| File { disk: disk.clone(), path, len })
    }
}

/// Kills a node, and deletes or truncates one of its committed segments.
pub(super) fn lose_segment(world: &mut World, server: &Server) {
    server.kill();
    let Some(partition) = world.pick_repairable(server.id()) else { return };
    let folder = &partition.folder;
    let committed =
        world.replicas.last_committed(partition.id).map_or(Offset::ZERO, |batch| batch.end);
    let mut segments = Vec::new();
    for disk in server.disks() {
        disk.heal();
        let names = disk.list(folder).unwrap_or_default();
        let logs = names.iter().filter(|file| file.name.ends_with(".log"));
        let bases: Vec<Offset> =
            logs.filter_map(|file| Some(parse_file_name(&file.name)?.0)).collect();
        for pair in bases.windows(2).filter(|pair| pair[1] <= committed) {
            let file = File::find(&disk, format!("{folder}/{}", file_name(pair[0], FileKind::Log)));
            segments.extend(file.filter(|file| is_protected(world, folder, pair[0], file)));
        }
    }
    if segments.is_empty() {
        return;
    }
    let file = world.random.pick(&segments);
    let keep = world.random.chance(2).then(|| world.random.below(file.len));
    world.client.tell(format_args!("node {}: {} keeps {keep:?} bytes", server.id(), file.path));
    shorten(&file, keep).and_then(|()| file.disk.sync_dir(folder)).expect("the disk was healed");
    world.note_damage(partition, server.id(), None);
    world.count(|counts| counts.lost_segments += 1);
}

/// Whether the manifest lists the segment, so that its loss is detectable. A segment is not listed
/// before its first sync, or while it is being replaced.
fn is_protected(world: &World, folder: &str, base: Offset, file: &File) -> bool {
    if world.plan.ground.planted == PlantedBug::NoManifest {
        return true;
    }
    let manifest = read_whole(&file.disk, &format!("{folder}/{MANIFEST}"), u64::MAX).ok().flatten();
    String::from_utf8_lossy(&manifest.unwrap_or_default())
        .contains(&format!("\n{base} {} ", file.len))
}

fn shorten(file: &File, keep: Option<u64>) -> io::Result<()> {
    let Some(bytes) = keep else { return file.disk.remove_file(&file.path) };
    let open = file.disk.open(&file.path, OpenMode::Existing)?;
    open.truncate(bytes).and_then(|()| open.sync_data())
}

/// Flips a bit in one offset index, one time index and one transaction index. This needs no intact
/// replica, because the node can rebuild its indexes.
pub(super) fn flip_index_bit(world: &mut World, server: &Server) {
    for kind in [FileKind::Index, FileKind::TimeIndex, FileKind::TransactionIndex] {
        let mut indexes = Vec::new();
        for disk in server.disks() {
            for partition in world.assigned() {
                let mut names = disk.list(&partition.folder).unwrap_or_default();
                names.retain(|file| {
                    parse_file_name(&file.name)
                        .is_some_and(|it| (it.1, it.2) == (kind, Stage::Final))
                });
                indexes.extend(names.iter().filter_map(|file| {
                    File::find(&disk, format!("{}/{}", partition.folder, file.name))
                }));
            }
        }
        if !indexes.is_empty() {
            let File { disk, path, len } = world.random.pick(&indexes);
            let bit = world.random.below(8 * len);
            world.client.tell(format_args!("node {}: bit {bit} of {path} flips", server.id()));
            disk.flip_bit(&path, bit).expect("the index was just opened");
            world.count(|counts| counts.flipped_bits += 1);
        }
    }
}

/// A copy of a node's disks, taken while the node was down.
pub(super) struct Backup {
    disks: Vec<MemDisk>,
    /// The node's broker epoch when its disks were backed up.
    epoch: Option<i64>,
    is_damaged: bool,
}

impl Backup {
    pub(super) fn of(world: &World, server: &Server) -> Backup {
        Backup {
            disks: server.disks().iter().map(MemDisk::fork).collect(),
            epoch: world
                .image
                .as_ref()
                .and_then(|image| image.cluster.broker(server.id()))
                .map(|it| it.epoch),
            is_damaged: world.damaged.values().any(|damage| damage.node == server.id()),
        }
    }
}

/// Kills a node and replaces one of its log directories with an older backup. The directory is left
/// unchanged if the controller could not detect the rollback, or if the node has the last copy of a
/// partition.
pub(super) fn roll_back(world: &mut World, server: &Server) {
    let id = server.id();
    let index = world.random.below(server.disks().len() as u64) as usize;
    server.kill();

    let Some(backup) = world.backups.remove(&id) else { return };
    let disk = &backup.disks[index];
    disk.heal();

    let registration = world.image.as_ref().and_then(|image| image.cluster.broker(id));
    let has_run_since = registration.is_some_and(|it| {
        Some(it.epoch) > backup.epoch && it.directories.len() == backup.disks.len()
    });
    let has_vote = index == 0 && world.plan.roles.voters.contains(&id.0);
    let has_last_copy = world
        .assigned()
        .iter()
        .any(|it| it.registration.replicas.contains(&id) && !world.has_copy_elsewhere(it, id));
    if !has_run_since
        || has_vote
        || has_last_copy
        || backup.is_damaged
        || !disk.exists(".headwater_run").unwrap_or(false)
    {
        return;
    }

    world.client.tell(format_args!("node {id}: log directory {index} is rolled back"));
    server.restore_disk(index, disk);
    if world.plan.faults.contains(&Fault::FullDisk) {
        disks::clear(server);
    }
    world.has_lost_copies = true;
    world.count(|counts| counts.rollbacks += 1);
}
