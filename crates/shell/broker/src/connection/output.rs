//! The output queue of a connection.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_log::disk::DiskFile;

use crate::request::{Piece, Response};

#[derive(Debug, Default)]
pub struct Output {
    pieces: VecDeque<Piece>,
    /// The bytes already written from the first piece, if it is a buffer.
    written: usize,
    pending: u64,
    /// The total number of bytes queued for sending on this connection, including those already
    /// sent.
    queued: u64,
}

/// Small responses are joined in one buffer up to this size, so that pipelined requests cost one
/// write.
const JOIN_BYTES: usize = 32 * 1024;

impl Output {
    /// Bytes not written yet.
    #[must_use]
    pub fn pending(&self) -> u64 {
        self.pending
    }

    /// The total bytes ever queued, including the [`Output::pending`] ones.
    #[must_use]
    pub fn queued(&self) -> u64 {
        self.queued
    }

    /// True once everything is written.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.pieces.is_empty()
    }

    /// Appends a response to the queue.
    pub fn push(&mut self, response: Response) {
        for piece in response.pieces {
            self.pending += piece.len();
            self.queued += piece.len();
            match (self.pieces.back_mut(), piece) {
                (Some(Piece::Bytes(last)), Piece::Bytes(bytes))
                    if last.len() + bytes.len() <= JOIN_BYTES =>
                {
                    last.extend_from_slice(&bytes);
                }
                (_, piece) if piece.is_empty() => {}
                (_, piece) => self.pieces.push_back(piece),
            }
        }
    }

    /// Returns the next bytes or file range to write to the socket, and whether a file range is
    /// queued right after it.
    #[must_use]
    pub fn front(&self) -> Option<(NextWrite<'_>, bool)> {
        let more = matches!(self.pieces.get(1), Some(Piece::File { .. }));
        match self.pieces.front()? {
            Piece::Bytes(bytes) => Some((NextWrite::Bytes(&bytes[self.written..]), more)),
            Piece::File { file, position, len } => {
                Some((NextWrite::File(file, *position, *len), more))
            }
        }
    }

    /// Whether the next thing to write is a file range.
    #[must_use]
    pub fn is_at_file(&self) -> bool {
        matches!(self.pieces.front(), Some(Piece::File { .. }))
    }

    /// Records that `n` bytes of the first piece were written.
    pub fn advance(&mut self, n: u64) {
        self.pending -= n;
        let done = match self.pieces.front_mut() {
            Some(Piece::Bytes(bytes)) => {
                self.written += n as usize;
                self.written == bytes.len()
            }
            Some(Piece::File { position, len, .. }) => {
                *position += n;
                *len -= n;
                *len == 0
            }
            None => false,
        };
        if done {
            self.pieces.pop_front();
            self.written = 0;
        }
    }
}

/// The next piece to write.
pub enum NextWrite<'a> {
    /// Bytes to write.
    Bytes(&'a [u8]),
    /// Send a range of a file to the socket: the file, the byte position and the length.
    File(&'a Arc<dyn DiskFile>, u64, u64),
}
