//! Keeps brokers that cannot replay the journal out of its log directory.
//!
//! Builds without a journal refuse the version in `meta.properties`. Apache Kafka must accept that
//! version, because tools such as `kafka-metadata-quorum add-controller` read the file of a running
//! node. Its broker is stopped by a marker file instead, before it registers or opens a partition:
//!
//! | the log directory        | the marker                      | Kafka's error                |
//! | has the metadata log     | [`MARKER_IN_METADATA_LOG`]      | the name is not an offset    |
//! | has only other logs      | a file named [`METADATA_LOG`]   | unexpected metadata location |

use std::io;

use crate::dir::set_requires_journal;
use crate::disk::{Disk, parent, replace_whole};
use crate::error::LogError;

const METADATA_LOG: &str = "__cluster_metadata-0";
const MARKER_IN_METADATA_LOG: &str =
    "__cluster_metadata-0/start-and-stop-headwater-to-replay-its-journal.cleaned";
const MARKER_TEXT: &str = "This file stops Apache Kafka from opening logs that may lack acknowledged \
                           records. Do not delete it. Headwater removes it when it has replayed \
                           its journal.\n";

/// Durably makes other brokers refuse the directory. If the directory is to have the metadata log,
/// that log must exist.
pub(super) fn set(disk: &dyn Disk) -> Result<(), LogError> {
    let marker = marker_path(disk)?;
    replace_whole(disk, marker, MARKER_TEXT.as_bytes()).map_err(LogError::io(marker))?;
    set_requires_journal(disk, true)
}

/// Durably lets other brokers open the directory.
pub(super) fn clear(disk: &dyn Disk) -> Result<(), LogError> {
    // Write the version even if it looks right: an earlier process may have failed to sync it.
    set_requires_journal(disk, false)?;

    let marker = marker_path(disk)?;
    match disk.remove_file(marker) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => disk.sync_dir(parent(marker)),
    }
    .map_err(LogError::io(marker))
}

/// Whether the metadata log has a marker. It can also come from a copy of another node's log.
pub(super) fn is_in_metadata_log(disk: &dyn Disk) -> bool {
    // The lookup fails if the marker is the file `METADATA_LOG`.
    disk.exists(MARKER_IN_METADATA_LOG).unwrap_or(false)
}

fn marker_path(disk: &dyn Disk) -> Result<&'static str, LogError> {
    let entries = disk.list("").map_err(LogError::io(""))?;
    let has_metadata_log = entries.iter().any(|entry| entry.is_dir && entry.name == METADATA_LOG);
    Ok(if has_metadata_log { MARKER_IN_METADATA_LOG } else { METADATA_LOG })
}
