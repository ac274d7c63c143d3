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

use headwater_log::LogError;
use headwater_log::disk::replace_whole;
use headwater_metadata::BrokerRegistration;

use crate::log_directory::LogDirectory;
use crate::run::{FILE, Run};

impl Run {
    /// Durably writes the counter of broker starts to a log directory. If that fails, as on a full
    /// disk, the old value is deleted, because it would make the directory look restored from an
    /// older copy.
    pub(super) fn store(self, directory: &LogDirectory) {
        let disk = &*directory.disk;
        let stored = replace_whole(disk, FILE, &self.encode()).or_else(|source| {
            directory.checkpoint_failed(
                &LogError::Io { path: FILE.to_owned(), source },
                "a checkpoint of the run number",
            );
            match disk.remove_file(FILE) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
                _ => disk.sync_dir(""),
            }
        });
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
