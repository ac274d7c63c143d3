//! Seeds with the journal, and the invariant `journal_replays`.

use headwater_log::disk::{Disk, MemDisk};
use headwater_log::journal;
use headwater_runtime::Random;

use crate::invariants::{Violation, require};
use crate::server::Shape;

/// Turns on a journal that is small enough to fill up in many seeds.
pub fn enable(seed: u64, shape: &mut Shape) {
    let bytes = Random::new(seed ^ 0x10_0A41_5EED).pick(&[12 << 10, 32 << 10, 96 << 10]);
    shape.overrides.extend([
        ("headwater.log.journal.enable".to_owned(), "true".to_owned()),
        ("headwater.log.journal.bytes".to_owned(), u32::to_string(&bytes)),
    ]);
}

/// Replays the journal on a copy of a disk. No crash or I/O error may look like a lost journal, or
/// leave entries of a segment that has been changed since.
pub(crate) fn replay(copy: &MemDisk) -> Result<(), Violation> {
    copy.set_capacity(u64::MAX);
    let replayed = journal::replay(copy);

    // A partition can be deleted in a failed log directory, whose journal cannot record that.
    let is_deleted = |folder: &String| !copy.exists(folder).unwrap_or(true);
    let is_whole =
        replayed.as_ref().is_ok_and(|it| it.loss.is_none() && it.mismatched.iter().all(is_deleted));
    require("journal_replays", is_whole, || format!("{replayed:?}"))
}
