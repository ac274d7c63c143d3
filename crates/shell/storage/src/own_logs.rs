//! A marker file which records that all data after a log directory's recovery points was written by
//! Headwater, not by Apache Kafka.
//!
//! Apache Kafka's compaction can leave offset gaps after a recovery point, which look like writes
//! lost in a power failure. The marker file records that all logs in the directory have been
//! recovered and checkpointed, so such gaps are below the recovery points. The file is synced
//! before any append that a power loss could drop. It is never removed, because it is needed most
//! after an interrupted startup, when no boot ID is stored (see `boot.rs`).

use headwater_log::LogError;
use headwater_log::disk::{Disk, OpenMode};

/// The name of the empty file which shows that Headwater, not Apache Kafka, wrote all data after
/// the log directory's recovery points.
const FILE: &str = ".headwater_logs";

/// Whether the log directory has the marker file which records that Headwater, not Apache Kafka,
/// wrote all data after its recovery points.
///
/// # Errors
/// I/O errors.
pub fn are_marked(disk: &dyn Disk) -> Result<bool, LogError> {
    disk.exists(FILE).map_err(failed(FILE))
}

/// Durably creates the marker file which records that Headwater, not Apache Kafka, wrote all data
/// after the log directory's recovery points. Does nothing if the file exists.
///
/// # Errors
/// I/O errors.
pub fn mark(disk: &dyn Disk) -> Result<(), LogError> {
    if are_marked(disk)? {
        return Ok(());
    }
    disk.open(FILE, OpenMode::CreateNew).map_err(failed(FILE))?;
    disk.sync_dir("").map_err(|source| {
        // Remove the marker file after the failed sync, or the next call would find it and assume
        // that it is durable.
        let _ = disk.remove_file(FILE);
        failed("")(source)
    })
}

fn failed(path: &str) -> impl FnOnce(std::io::Error) -> LogError {
    move |source| LogError::Io { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_log::MemDisk;
    use headwater_log::disk::{Fault, FaultKind};

    #[test]
    fn the_mark_survives_power_losses_once_it_is_made() {
        for seed in 0..20 {
            let disk = MemDisk::new();
            let fault = Fault {
                kind: FaultKind::Sync,
                path: String::new(),
                after: 0,
                times: 1,
                error: std::io::ErrorKind::Other,
            };
            disk.inject(fault);
            mark(&disk).expect_err("the fault hits");
            assert!(!are_marked(&disk).expect("a look"), "what may go is not there");
            mark(&disk).expect("made");
            mark(&disk).expect("made before");
            disk.power_loss(seed);
            assert!(are_marked(&disk).expect("a look"), "seed {seed}");
        }
    }
}
