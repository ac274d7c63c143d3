//! How many bytes a broker can still store.

use crate::inventory::LogDirectory;

/// The disk space that a broker keeps free by default (`headwater.log.dir.reserve.bytes`), unless 5% of the file system is less.
const MAX_RESERVE_BYTES: u64 = 64 << 20;
/// The tolerance for treating two free space readings as coming from one file system, as a divisor of its total size.
const READING_DIVISOR: u64 = 1_000;

/// The free bytes of a directory's file system above the reserve; `None` if the broker does not report them.
pub(super) fn free_in(directory: &LogDirectory) -> Option<u64> {
    let reserve = MAX_RESERVE_BYTES.min(directory.total_bytes.unwrap_or(0) / 20);
    Some(directory.usable_bytes?.saturating_sub(reserve))
}

/// The free bytes above the reserve in a broker's log directories that accept replicas, with each file system counted once.
pub(super) fn free_on(directories: &[LogDirectory]) -> Option<u64> {
    let mut file_systems: Vec<&LogDirectory> = Vec::new();
    for directory in directories.iter().filter(|it| it.takes_replicas) {
        if !file_systems.iter().any(|known| may_share_file_system(known, directory)) {
            file_systems.push(directory);
        }
    }
    file_systems.into_iter().map(free_in).sum()
}

/// DescribeLogDirs does not identify file systems. Equal sizes and equal free space suggest one, unless its used space is too small
/// for the logs of both directories.
fn may_share_file_system(one: &LogDirectory, other: &LogDirectory) -> bool {
    let (Some(total), Some(free), Some(other_free)) = (one.total_bytes, one.usable_bytes, other.usable_bytes)
    else {
        return false;
    };
    let slack = total / READING_DIVISOR;
    other.total_bytes == Some(total)
        && free.abs_diff(other_free) <= slack
        && one.bytes() + other.bytes() <= total.saturating_sub(free) + slack
}
