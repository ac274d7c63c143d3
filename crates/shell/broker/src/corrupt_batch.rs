//! The error of decoding a batch of an internal topic.

use headwater_records::{BatchError, RecordsError};

/// A batch's header, checksum or records are invalid.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum CorruptBatch {
    #[error(transparent)]
    Batch(#[from] BatchError),
    #[error(transparent)]
    Records(#[from] RecordsError),
}
