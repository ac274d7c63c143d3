//! The file in which tiered storage keeps this node's last claim on the object store.
//!
//! The claim shows whether the node's directories are older than those that last used the store
//! (`headwater_tier::claim`). If only this broker was restored from an old copy, it gets the current
//! metadata from its cluster, and may take the store over. An empty file records that.

use headwater_log::LogError;
use headwater_log::disk::{read_whole, replace_whole};

use crate::log_directory::LogDirectory;

pub const FILE: &str = ".headwater_store";
const MAX_BYTES: u64 = 64 << 10;

/// Reads the claim; `None` if the file does not exist.
///
/// # Errors
/// I/O errors.
pub fn read(directory: &LogDirectory) -> Result<Option<Vec<u8>>, LogError> {
    read_whole(&*directory.disk, FILE, MAX_BYTES).map_err(failed)
}

/// Durably replaces the claim.
///
/// # Errors
/// I/O errors. Unless they are transient, the directory goes offline.
pub fn write(directory: &LogDirectory, claim: &[u8]) -> Result<(), LogError> {
    replace_whole(&*directory.disk, FILE, claim)
        .map_err(failed)
        .inspect_err(|error| directory.checkpoint_failed(error, "the claim on the object store"))
}

/// Lets the node take the object store over at its next claim.
pub(crate) fn release(directory: &LogDirectory) {
    // A failure was logged. The node then deletes no objects, and reports that.
    let _ = write(directory, &[]);
}

fn failed(source: std::io::Error) -> LogError {
    LogError::Io { path: FILE.to_owned(), source }
}
