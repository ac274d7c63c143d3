//! How many bytes a broker can still store.

use crate::inventory::LogDirectory;

/// Two log directories may be on the same file system if their free space differs by at most the
/// total size divided by this number.
const READING_DIVISOR: u64 = 1_000;

/// The free bytes of a directory's file system above the reserve; `None` if the broker does not
/// report them.
pub(super) fn free_in(directory: &LogDirectory) -> Option<u64> {
    Some(directory.usable_bytes?.saturating_sub(directory.default_reserve_bytes()))
}

/// Sums the free bytes, minus reserved space, of a broker's log directories that accept new
/// replicas. Directories that share a file system are counted once.
pub(super) fn free_on(directories: &[LogDirectory]) -> Option<u64> {
    let mut file_systems: Vec<&LogDirectory> = Vec::new();
    for directory in directories.iter().filter(|it| it.takes_replicas) {
        if !file_systems.iter().any(|known| may_share_file_system(known, directory)) {
            file_systems.push(directory);
        }
    }
    file_systems.into_iter().map(free_in).sum()
}

/// Guesses whether two log directories are on the same file system, which DescribeLogDirs does not
/// report. They must have the same total size and about the same free space, and the used space
/// must be enough for the logs of both.
fn may_share_file_system(one: &LogDirectory, other: &LogDirectory) -> bool {
    let (Some(total), Some(free), Some(other_free)) =
        (one.total_bytes, one.usable_bytes, other.usable_bytes)
    else {
        return false;
    };
    let slack = total / READING_DIVISOR;
    other.total_bytes == Some(total)
        && free.abs_diff(other_free) <= slack
        && one.bytes() + other.bytes() <= total.saturating_sub(free) + slack
}
