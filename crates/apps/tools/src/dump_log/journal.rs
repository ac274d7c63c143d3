//! Detects a segment that lacks records after a power loss, until its node replays the journal.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use headwater_log::journal;

/// Whether the journal of the segment's log directory has batches that the segment lacks; `None`
/// if there is no readable journal with entries of its partition.
pub(super) fn awaits_replay(segment: &Path) -> Option<bool> {
    let segment = segment.canonicalize().ok()?;
    let partition = segment.parent()?;
    let folder = partition.file_name()?.to_str()?;

    let bytes = fs::read(partition.with_file_name(journal::FILE)).ok()?;
    let tail = journal::parse(&bytes).ok()?.remove(folder)?;
    if !segment.ends_with(tail.path(folder)) {
        return Some(false);
    }

    let mut stored = vec![0; tail.batches.len()];
    let read = File::open(&segment).ok()?.read_exact_at(&mut stored, tail.position.into());
    Some(read.is_err() || stored != tail.batches)
}
