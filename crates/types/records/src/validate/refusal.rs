//! Why a batch was refused.

use std::fmt;

use headwater_base::error_code::ErrorCode;

use crate::compression::DecompressError;
use crate::record::RecordsError;

/// The maximum number of record errors listed for one batch in a response; the rest are only
/// counted.
pub const MAX_RECORD_ERRORS: usize = 10_000;

/// The error of one record (`record_errors` of Produce 8 and later).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordError {
    /// Index of the record in the batch, from 0.
    pub batch_index: i32,
    /// Kafka's error message.
    pub message: String,
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RecordError(batchIndex={}, message='{}')", self.batch_index, self.message)
    }
}

/// Why a produced batch failed validation: the error code, a message, and any errors of individual
/// records.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Refusal {
    /// The partition's error code in the response.
    pub error: ErrorCode,
    /// The message for the broker's log; see [`Refusal::wire_message`].
    pub message: String,
    /// The errors of individual records, if any.
    pub record_errors: Vec<RecordError>,
    /// Whether the error comes from the request-level checks that precede the append
    /// (`ProduceRequest.validateRecords`).
    pub of_request: bool,
}

impl Refusal {
    pub(super) fn new(error: ErrorCode, message: String) -> Refusal {
        Refusal { error, message, record_errors: Vec::new(), of_request: false }
    }

    pub(super) fn decompress(error: DecompressError) -> Refusal {
        let code = match error {
            DecompressError::UnknownCodec(_) => ErrorCode::UnsupportedCompressionType,
            DecompressError::Damaged(..) => ErrorCode::CorruptMessage,
            DecompressError::TooLarge { .. } => ErrorCode::MessageTooLarge,
        };
        Refusal::new(code, error.to_string())
    }

    /// The error message of the response. Kafka sends one only for record errors and for corrupt
    /// batch framing.
    #[must_use]
    pub fn wire_message(&self) -> Option<&str> {
        let frame = self.of_request && self.error == ErrorCode::CorruptMessage;
        (frame || !self.record_errors.is_empty()).then_some(self.message.as_str())
    }
}

impl From<RecordsError> for Refusal {
    fn from(error: RecordsError) -> Self {
        match error {
            RecordsError::Decompress(error) => Refusal::decompress(error),
            _ => Refusal::new(ErrorCode::InvalidRecord, error.to_string()),
        }
    }
}

impl From<DecompressError> for Refusal {
    fn from(error: DecompressError) -> Self {
        Refusal::decompress(error)
    }
}
