//! The error types of a log.

use std::io;

use headwater_base::{Offset, Uuid};

use crate::damage::Damage;

/// An I/O failure or invalid data on disk. The partition, or its whole log directory, cannot
/// continue.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// A disk operation failed.
    #[error("{path}: {source}")]
    Io {
        /// The file or directory, relative to the log directory.
        path: String,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// Previously complete data is corrupt and valid batches follow, so truncation would lose
    /// acknowledged records.
    #[error(
        "{file}: damaged at byte {position}, offset {offset}: expected {expected}, found {found}"
    )]
    Corrupt {
        /// The file, relative to the log directory.
        file: String,
        /// The byte position of the corruption in the file.
        position: u64,
        /// The offset that the batch at the corrupt position should have.
        offset: Offset,
        /// A description of what the file should contain at the corrupt position.
        expected: String,
        /// A description of what the file contains at the corrupt position.
        found: String,
    },
    /// The offset is in a range that is known to be damaged. The rest of the log is readable.
    #[error("{0}")]
    Damaged(Box<Damage>),
    /// The directory belongs to another topic of the same name.
    #[error("{folder}: expected topic id {expected}, found {found}")]
    InconsistentTopicId {
        /// The partition directory.
        folder: String,
        /// The topic ID in the cluster metadata.
        expected: Uuid,
        /// The topic ID in `partition.metadata`.
        found: Uuid,
    },
    /// The file's segment was replaced or removed during the operation. The caller must retry
    /// against the current log.
    #[error("{0}: the segment has been replaced")]
    Replaced(String),
    /// An earlier failure left the log unusable until a restart.
    #[error("closed after an earlier failure: {0}")]
    Poisoned(String),
}

impl LogError {
    pub(crate) fn io(path: &str) -> impl FnOnce(io::Error) -> LogError + '_ {
        move |source| LogError::Io { path: path.to_owned(), source }
    }

    /// Converts to `io::Error`, for operations that return only that type.
    pub(crate) fn into_io(self) -> io::Error {
        match self {
            LogError::Io { source, .. } => source,
            error => io::Error::other(error.to_string()),
        }
    }

    /// Whether the disk was full or its quota exceeded.
    #[must_use]
    pub fn is_no_space(&self) -> bool {
        matches!(self, LogError::Io { source, .. }
            if matches!(source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded))
    }
}

impl LogError {
    /// Whether the error is transient and does not indicate a failed disk: out of space, file
    /// descriptors or memory. A failed sync is never treated as transient, and is not retried.
    #[must_use]
    pub fn is_passing(&self) -> bool {
        self.is_no_space() || matches!(self, LogError::Io { source, .. } if is_exhaustion(source))
    }
}

impl LogError {
    /// Whether a file could not be opened for lack of file descriptors. No write or sync was
    /// attempted in that case.
    #[must_use]
    pub fn lacks_descriptor(&self) -> bool {
        matches!(self, LogError::Io { source, .. } if lacks_descriptor(source))
    }

    /// The error of a non-blocking lookup that would have to wait for disk I/O or an index rebuild.
    #[must_use]
    pub fn not_cached(path: &str) -> LogError {
        LogError::Io { path: path.to_owned(), source: io::ErrorKind::WouldBlock.into() }
    }

    /// Whether a non-blocking read failed because it would have had to wait for the disk.
    #[must_use]
    pub fn is_not_cached(&self) -> bool {
        matches!(self, LogError::Io { source, .. } if source.kind() == io::ErrorKind::WouldBlock)
    }
}

/// The error numbers `ENOMEM`, `ENFILE` and `EMFILE`, which have no stable `io::ErrorKind`.
const EXHAUSTED: [i32; 3] = [12, 23, 24];

/// Whether the process or the system had no descriptor or no memory left for an operation.
fn is_exhaustion(error: &io::Error) -> bool {
    has_code(error, &EXHAUSTED)
}

/// Whether the process or the system ran out of file descriptors. A sync of an open file never
/// fails this way.
pub(crate) fn lacks_descriptor(error: &io::Error) -> bool {
    has_code(error, &EXHAUSTED[1..])
}

fn has_code(error: &io::Error, codes: &[i32]) -> bool {
    let is = |error: &io::Error| error.raw_os_error().is_some_and(|code| codes.contains(&code));
    let mut inner = error.get_ref().map(|inner| inner as &(dyn std::error::Error + 'static));
    let mut found = is(error);
    while let Some(error) = inner.filter(|_| !found) {
        found = error.downcast_ref::<io::Error>().is_some_and(is);
        inner = error.source();
    }
    found
}

/// Why a read failed.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// OFFSET_OUT_OF_RANGE: the offset is below the log start offset or above the log end offset.
    #[error("offset {requested} is outside {log_start_offset}..{log_end_offset}")]
    OffsetOutOfRange {
        /// The requested offset.
        requested: Offset,
        /// The log's first readable offset.
        log_start_offset: Offset,
        /// The offset after the log's last record.
        log_end_offset: Offset,
    },
    /// The read failed because of an error in the log's storage.
    #[error(transparent)]
    Log(#[from] LogError),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transient_errors_are_distinguished_from_permanent_ones() {
        let of = |source| LogError::Io { path: "f".to_owned(), source };
        let wrapped = |code| {
            let inner = io::Error::from_raw_os_error(code);
            io::Error::new(inner.kind(), inner)
        };
        for code in [12, 23, 24, 28, 122] {
            assert!(of(io::Error::from_raw_os_error(code)).is_passing(), "{code}");
            assert!(of(wrapped(code)).is_passing(), "{code} with its context");
        }
        for code in [2, 5, 13, 20, 30] {
            assert!(!of(io::Error::from_raw_os_error(code)).is_passing(), "{code}");
            assert!(!of(wrapped(code)).is_passing(), "{code} with its context");
        }
        assert!(!LogError::Poisoned("a failed sync".to_owned()).is_passing());
    }
}
