//! An encoded response: buffers, and log file ranges that are sent without copying.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use headwater_log::disk::DiskFile;

use crate::metrics::requests::ErrorTally;

/// One part of an encoded response: bytes in memory, or a range of a file.
pub enum Piece {
    /// Encoded bytes.
    Bytes(Vec<u8>),
    /// A range of a file, sent by the kernel straight from the page cache.
    File {
        /// The log segment file from which this part of the response is sent.
        file: Arc<dyn DiskFile>,
        position: u64,
        len: u64,
    },
}

impl Piece {
    /// The size in bytes of this part of the response on the wire.
    #[must_use]
    pub fn len(&self) -> u64 {
        match self {
            Piece::Bytes(bytes) => bytes.len() as u64,
            Piece::File { len, .. } => *len,
        }
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl fmt::Debug for Piece {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Piece::Bytes(bytes) => write!(f, "Bytes({})", bytes.len()),
            Piece::File { position, len, .. } => write!(f, "File({position}+{len})"),
        }
    }
}

/// A complete response, including its length prefix and header.
#[derive(Debug)]
pub struct Response {
    /// The parts of the encoded response, in the order in which they are written to the socket.
    pub pieces: Vec<Piece>,
    /// Counts of the error codes in the response.
    pub errors: ErrorTally,
    /// How long to delay the response once it is ready. The connection is not read meanwhile.
    pub delay: Duration,
    /// The byte position of the `throttle_time_ms` field in the response's first buffer, if it has
    /// that field.
    pub throttle_time_at: Option<usize>,
    /// Whether the response goes to another node and is exempt from quotas.
    pub is_of_node: bool,
}

impl Response {
    /// A response that consists of one buffer.
    #[must_use]
    pub fn bytes(bytes: Vec<u8>) -> Self {
        Self::pieces(vec![Piece::Bytes(bytes)])
    }

    #[must_use]
    pub fn pieces(pieces: Vec<Piece>) -> Self {
        let errors = ErrorTally::default();
        let delay = Duration::ZERO;
        Self { pieces, errors, delay, throttle_time_at: None, is_of_node: false }
    }

    /// Stands for no response. The connection closes when this is due, as if the broker had failed.
    #[must_use]
    pub fn disconnect() -> Self {
        Self::pieces(Vec::new())
    }

    #[must_use]
    pub fn is_disconnect(&self) -> bool {
        self.pieces.is_empty()
    }

    fn throttle_time_bytes(&mut self) -> Option<&mut [u8; 4]> {
        let at = self.throttle_time_at?;
        let Some(Piece::Bytes(bytes)) = self.pieces.first_mut() else { return None };
        bytes.get_mut(at..at + 4)?.try_into().ok()
    }

    /// The response's `throttle_time_ms`.
    #[must_use]
    pub fn throttle_time(&mut self) -> Duration {
        let time_ms = self.throttle_time_bytes().map_or(0, |bytes| i32::from_be_bytes(*bytes));
        Duration::from_millis(u64::try_from(time_ms).unwrap_or(0))
    }

    /// Sets `throttle_time_ms`, if the response has that field.
    pub fn set_throttle_time(&mut self, time: Duration) {
        if let Some(bytes) = self.throttle_time_bytes() {
            *bytes = i32::try_from(time.as_millis()).unwrap_or(i32::MAX).to_be_bytes();
        }
    }

    /// The size of the response on the wire.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.pieces.iter().map(Piece::len).sum()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}
