//! The *run number* of a broker: a counter of its starts, which is stored in each log directory and
//! in the broker's incarnation id.

use headwater_base::Uuid;
use headwater_log::disk::{Disk, read_whole};

pub(crate) const FILE: &str = ".headwater_run";
const PREFIX: &str = "version=0\nrun=";
const MAX_BYTES: u64 = 64;
/// The 32-bit prefix that marks a broker incarnation id as containing, in its last 32 bits, the
/// number of times that the broker has started.
const TAG: u128 = 0x4857_5255;

/// A counter of broker starts, used to detect a log directory that was restored from an older copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Run(u32);

impl Run {
    /// A sentinel for a log directory's count of broker starts, lower than any real count. It marks
    /// a directory that was restored from an old copy, until the controller has been informed.
    pub(crate) const ROLLED_BACK: Run = Run(0);

    pub(crate) fn next(self) -> Run {
        Run(self.0.saturating_add(1))
    }

    pub(crate) fn of_incarnation(id: Uuid) -> Option<Run> {
        (id.0 >> 96 == TAG).then_some(Run(id.0 as u32))
    }

    /// Builds a broker incarnation id from this start counter and the middle 64 bits of `random`.
    pub(crate) fn incarnation(self, random: Uuid) -> Uuid {
        Uuid((TAG << 96) | (random.0 & (u128::from(u64::MAX) << 32)) | u128::from(self.0))
    }

    /// Reads the counter of broker starts that is stored in a log directory; `None` if its file is
    /// missing or unreadable.
    pub(crate) fn read(disk: &dyn Disk) -> Option<Run> {
        let text = String::from_utf8(read_whole(disk, FILE, MAX_BYTES).ok()??).ok()?;
        text.strip_prefix(PREFIX)?.strip_suffix('\n')?.parse().ok().map(Run)
    }

    pub(crate) fn encode(self) -> Vec<u8> {
        format!("{PREFIX}{}\n", self.0).into_bytes()
    }
}

#[cfg(test)]
mod tests {
    use headwater_log::MemDisk;
    use headwater_log::disk::replace_whole;

    use super::*;

    #[test]
    fn the_formats_are_stable_and_a_truncated_file_has_no_number() {
        const VERSION_0: &[u8] = b"version=0\nrun=12\n";
        let disk = MemDisk::new();
        for length in 0..=VERSION_0.len() {
            replace_whole(&disk, FILE, &VERSION_0[..length]).expect("written");
            assert_eq!(Run::read(&disk), (length == VERSION_0.len()).then_some(Run(12)));
        }
        let id = Run(12).incarnation(Uuid(u128::MAX));
        assert_eq!(id, Uuid(0x4857_5255_ffff_ffff_ffff_ffff_0000_000c));
        assert_eq!([id, Uuid(12)].map(Run::of_incarnation), [Some(Run(12)), None]);
    }
}
