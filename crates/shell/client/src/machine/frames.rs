//! Cuts a stream of bytes into frames: [`headwater_link::frames`], with the errors of this crate.

use crate::error::Result;

/// A frame decoder. Append bytes to [`Frames::buffer`] and take frames from [`Frames::next_frame`].
#[derive(Debug)]
pub struct Frames(headwater_link::frames::Frames);

impl Frames {
    /// A stream of frames of at most `limit` bytes.
    #[must_use]
    pub fn new(limit: usize) -> Frames {
        Frames(headwater_link::frames::Frames::new(limit))
    }

    /// Returns the buffer to which the caller should append bytes read from the socket, and the
    /// maximum number to append.
    pub fn buffer(&mut self) -> (&mut Vec<u8>, usize) {
        self.0.buffer()
    }

    /// The next whole frame, with the four bytes of its length in front.
    ///
    /// # Errors
    /// When a length is negative or above the limit.
    pub fn next_frame(&mut self) -> Result<Option<Vec<u8>>> {
        Ok(self.0.next_frame()?)
    }
}
