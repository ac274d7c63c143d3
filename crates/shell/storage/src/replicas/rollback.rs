//! Detects a log directory that was restored from a copy that is older than the broker's last
//! registration.
//!
//! A restored log directory is internally consistent, so detecting it needs the controller. Each
//! broker start increments a *run number*, stores it in every log directory, and then registers
//! with an incarnation id that contains it. A directory with a lower number than the registration
//! predates that start.
//!
//! Apache Kafka and earlier Headwater releases store no start counter (run number). If one of them
//! ran last, a restored directory is detected by an old broker epoch in its clean shutdown marker.

use std::io;

use headwater_base::Uuid;
use headwater_log::LogError;
use headwater_log::disk::{Disk, read_whole, replace_whole};
use headwater_metadata::BrokerRegistration;

use crate::log_directory::LogDirectory;

const FILE: &str = ".headwater_run";
const PREFIX: &str = "version=0\nrun=";
const MAX_BYTES: u64 = 64;
/// The 32-bit prefix that marks a broker incarnation id as containing, in its last 32 bits, the
/// number of times that the broker has started.
const TAG: u128 = 0x4857_5255;

/// A counter of broker starts, used to detect a log directory that was restored from an older copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Run(u32);

impl Run {
    /// A sentinel for a log directory's count of broker starts, lower than any real count. It marks
    /// a directory that was restored from an old copy, until the controller has been informed.
    pub(super) const ROLLED_BACK: Run = Run(0);

    pub(super) fn next(self) -> Run {
        Run(self.0.saturating_add(1))
    }

    pub(super) fn of_incarnation(id: Uuid) -> Option<Run> {
        (id.0 >> 96 == TAG).then_some(Run(id.0 as u32))
    }

    /// Builds a broker incarnation id from this start counter and the middle 64 bits of `random`.
    pub(super) fn incarnation(self, random: Uuid) -> Uuid {
        Uuid((TAG << 96) | (random.0 & (u128::from(u64::MAX) << 32)) | u128::from(self.0))
    }

    /// Reads the counter of broker starts that is stored in a log directory; `None` if its file is
    /// missing or unreadable.
    pub(super) fn read(disk: &dyn Disk) -> Option<Run> {
        let text = String::from_utf8(read_whole(disk, FILE, MAX_BYTES).ok()??).ok()?;
        text.strip_prefix(PREFIX)?.strip_suffix('\n')?.parse().ok().map(Run)
    }

    /// Durably writes the counter of broker starts to a log directory. If that fails, as on a full
    /// disk, the old value is deleted, because it would make the directory look restored from an
    /// older copy.
    pub(super) fn store(self, directory: &LogDirectory) {
        let disk = &*directory.disk;
        let stored = replace_whole(disk, FILE, format!("{PREFIX}{}\n", self.0).as_bytes()).or_else(
            |source| {
                directory.checkpoint_failed(
                    &LogError::Io { path: FILE.to_owned(), source },
                    "a checkpoint of the run number",
                );
                match disk.remove_file(FILE) {
                    Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
                    _ => disk.sync_dir(""),
                }
            },
        );
        if let Err(error) = stored {
            directory.fail(&format!("{FILE} could not be replaced: {error}"));
        }
    }
}

/// Whether `directory` was restored from an older copy: the broker's `registration` lists it, but
/// its stored broker start counter or its clean shutdown marker predates that registration.
/// `clean_epoch` is the broker epoch in the marker.
pub(super) fn is_rolled_back(
    directory: &LogDirectory,
    clean_epoch: Option<i64>,
    registration: &BrokerRegistration,
) -> bool {
    let was_used = registration.directories.contains(&directory.id);
    match (Run::read(&*directory.disk), Run::of_incarnation(registration.incarnation_id)) {
        (Some(Run::ROLLED_BACK), _) => true,
        (Some(stored), Some(registered)) => was_used && stored < registered,
        _ => was_used && clean_epoch.is_some_and(|epoch| (0..registration.epoch).contains(&epoch)),
    }
}

#[cfg(test)]
mod tests {
    use headwater_log::MemDisk;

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
