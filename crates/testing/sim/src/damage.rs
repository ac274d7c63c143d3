//! Corrupts auxiliary files, whose contents can be rebuilt from the logs (case D11).

use headwater_log::disk::{Disk, MemDisk, OpenMode, read_whole};
use headwater_runtime::Random;

/// The name suffixes of auxiliary files in a partition directory.
const IN_PARTITIONS: &[&str] =
    &[".index", ".timeindex", ".txnindex", ".snapshot", "leader-epoch-checkpoint"];
/// The auxiliary files at the top of a log directory.
const IN_ROOT: &[&str] = &[
    "recovery-point-offset-checkpoint",
    "log-start-offset-checkpoint",
    "replication-offset-checkpoint",
    ".headwater_boot",
    ".headwater_incarnation",
    ".headwater_run",
    ".headwater_starts",
    ".headwater_controller_port",
];
/// The metadata log's directory, which the simulation skips when it injects file damage.
const METADATA: &str = "__cluster_metadata-0";

/// Durably deletes or corrupts some auxiliary files, and returns their number.
pub fn damage(disk: &MemDisk, random: &mut Random) -> u64 {
    let mut harmed = 0;
    let Ok(root) = disk.list("") else { return 0 };
    for entry in root {
        if entry.is_dir && entry.name != METADATA {
            let folder = entry.name;
            let files = disk.list(&folder).unwrap_or_default();
            let helpers = files
                .into_iter()
                .filter(|file| IN_PARTITIONS.iter().any(|end| file.name.ends_with(end)));
            for file in helpers {
                harmed += harm(disk, &folder, &format!("{folder}/{}", file.name), random);
            }
        } else if IN_ROOT.contains(&entry.name.as_str()) {
            harmed += harm(disk, "", &entry.name, random);
        }
    }
    harmed
}

fn harm(disk: &MemDisk, folder: &str, path: &str, random: &mut Random) -> u64 {
    if !random.chance(3) {
        return 0;
    }
    let done = match random.chance(2) {
        true => disk.remove_file(path),
        false => fill(disk, path, random),
    };
    done.and_then(|()| disk.sync_dir(folder)).expect("a disk without faults");
    1
}

/// Overwrites a file with random bytes or zeros, or truncates it to half its size.
fn fill(disk: &MemDisk, path: &str, random: &mut Random) -> std::io::Result<()> {
    let file = disk.open(path, OpenMode::Existing)?;
    let len = file.len()?;
    match random.below(3) {
        // Truncate to an odd length, so that the damage is detectable: an index truncated at an
        // entry boundary looks valid.
        0 => file.truncate((len / 2) | 1)?,
        kind => {
            let byte = |random: &mut Random| if kind == 1 { 0 } else { random.next_u64() as u8 };
            let bytes: Vec<u8> = (0..len.max(7)).map(|_| byte(random)).collect();
            file.write_at(&bytes, 0)?;
        }
    }
    file.sync_data()
}

/// Copies the directory `dir` with all its contents, durably.
pub(crate) fn copy_tree(from: &MemDisk, to: &MemDisk, dir: &str) -> std::io::Result<()> {
    for entry in from.list(dir)? {
        let path = if dir.is_empty() { entry.name } else { format!("{dir}/{}", entry.name) };
        if entry.is_dir {
            to.create_dir(&path)?;
            copy_tree(from, to, &path)?;
        } else {
            let file = to.open(&path, OpenMode::Create)?;
            file.write_at(&read_whole(from, &path, u64::MAX)?.unwrap_or_default(), 0)?;
            file.sync_data()?;
        }
    }
    to.sync_dir(dir)
}
