//! Reads request frames from a connection. Small frames are read into a buffer shared by all
//! connections on the same core; each large frame gets its own buffer.
//!
//! The [`input`](super::input) module decides whether a request is read into the core's shared
//! buffer or into a dedicated one.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use headwater_link::Transport;
use headwater_runtime::sync::{MemoryPool, Reservation};

use super::input::{self, BadLength, Head};

/// A pending memory reservation for a request.
type Reserving = Pin<Box<dyn Future<Output = Reservation>>>;

/// The progress of reading a request that is too large for the reusable read buffer and needs its
/// own allocation.
enum LargeFrameState {
    /// The frame waits for its memory reservation.
    Reserving { len: usize, reserving: Reserving },
    /// The frame is being read.
    Reading { frame: Vec<u8>, len: usize, reservation: Reservation },
}

/// The result of a read from the transport.
pub(super) enum Read<T> {
    /// The read from the connection returned data.
    Throughput(T),
    /// No data was read, but the read can be retried immediately.
    Again,
    /// No data was read; the task is woken when data arrives.
    Blocked,
    /// The other end has closed the connection.
    Closed,
}

/// How much of the next request frame a connection has received.
pub(super) enum NextFrame {
    /// A complete request frame of this length is available.
    Whole(usize),
    /// The buffered bytes begin a request frame of this length, which is so large that it needs a
    /// dedicated buffer.
    LargeFrameState(usize),
    /// More bytes must be read: either the frame's size is not known yet, or the frame is
    /// incomplete and small enough for the scratch buffer.
    Incomplete,
}

/// The progress of reading a large frame.
pub(super) enum LargeFrame {
    /// This many more bytes of a large request frame were read, but the frame is still incomplete.
    Part(usize),
    /// The complete frame, its memory reservation (released on drop), and the size of the last
    /// read.
    Whole(Vec<u8>, Reservation, usize),
}

#[derive(Default)]
pub(super) struct RequestReader {
    /// The bytes read after the last handled request.
    unread: Vec<u8>,
    large: Option<LargeFrameState>,
    /// The length of the last frame if it had a dedicated buffer; the next is expected to be
    /// similar.
    last_large: usize,
}

impl RequestReader {
    /// Creates a connection's request reader. `unread` holds any bytes that were read from the
    /// socket, but not yet handled, before the connection moved to this core.
    pub(super) fn new(unread: Vec<u8>) -> Self {
        Self { unread, ..Self::default() }
    }

    /// Whether a frame is being read into a buffer of its own.
    pub(super) fn is_in_large_frame(&self) -> bool {
        self.large.is_some()
    }

    /// Returns the bytes that were read from the connection but not yet handled, so that they can
    /// move to another core with it.
    pub(super) fn into_unread(self) -> Vec<u8> {
        self.unread
    }

    /// Whether a complete frame is buffered, left unhandled because the connection reached a limit.
    pub(super) fn has_frame(&self, max_bytes: i32) -> bool {
        matches!(input::head(&self.unread, max_bytes), Ok(Head::Whole(_)))
    }

    /// Copies the bytes left over from the previous socket read to the start of the read buffer
    /// `scratch`. Returns their length, and how much of the buffer may be filled.
    pub(super) fn restore(&self, scratch: &mut [u8]) -> (usize, usize) {
        // After a large request frame, expect another one: read only its beginning into `scratch`,
        // so that the rest can be read directly into a dedicated buffer.
        let only_beginning = self.last_large > 0 && self.unread.is_empty();
        let room = if only_beginning { input::BEGINNING_BYTES } else { scratch.len() };
        scratch[..self.unread.len()].copy_from_slice(&self.unread);
        (self.unread.len(), room)
    }

    /// Classifies the first frame in `bytes`.
    ///
    /// # Errors
    /// If the frame length is out of range.
    pub(super) fn next_frame(
        &mut self,
        bytes: &[u8],
        max_bytes: i32,
    ) -> Result<NextFrame, BadLength> {
        Ok(match input::head(bytes, max_bytes)? {
            Head::Whole(len) => {
                self.last_large = 0;
                NextFrame::Whole(len)
            }
            Head::Partial(len) if input::is_real(len, bytes.len(), self.last_large) => {
                NextFrame::LargeFrameState(len)
            }
            Head::Partial(_) | Head::Nothing => NextFrame::Incomplete,
        })
    }

    /// Starts reading a frame of `len` bytes into a dedicated buffer. `beginning` is the part
    /// already received.
    pub(super) fn begin_large(&mut self, len: usize, beginning: &[u8], pool: MemoryPool) {
        self.keep(beginning);
        let reserving = Box::pin(async move { pool.reserve(len as u64).await });
        self.large = Some(LargeFrameState::Reserving { len, reserving });
    }

    /// Buffers the received bytes that have not been processed as requests yet, replacing the
    /// previously buffered ones.
    pub(super) fn keep(&mut self, rest: &[u8]) {
        self.unread.clear();
        self.unread.extend_from_slice(rest);
        if self.unread.is_empty() && self.unread.capacity() > 4096 {
            self.unread = Vec::new();
        }
    }

    /// Continues reading a large frame.
    pub(super) fn read_large(
        &mut self,
        transport: &Transport,
        cx: &mut Context<'_>,
    ) -> io::Result<Read<LargeFrame>> {
        match self.large.take() {
            Some(LargeFrameState::Reserving { len, mut reserving }) => {
                match reserving.as_mut().poll(cx) {
                    Poll::Ready(reservation) => {
                        let mut frame = input::frame_buffer(len);
                        frame.extend_from_slice(&std::mem::take(&mut self.unread));
                        self.large = Some(LargeFrameState::Reading { frame, len, reservation });
                        Ok(Read::Again)
                    }
                    Poll::Pending => {
                        self.large = Some(LargeFrameState::Reserving { len, reserving });
                        Ok(Read::Blocked)
                    }
                }
            }
            Some(LargeFrameState::Reading { mut frame, len, reservation }) => {
                let missing = len - frame.len();
                let read = match receive(transport, cx, |it| it.try_read_vec(&mut frame, missing))?
                {
                    Read::Throughput(n) if frame.len() == len => {
                        self.last_large = len;
                        return Ok(Read::Throughput(LargeFrame::Whole(frame, reservation, n)));
                    }
                    Read::Throughput(n) => Read::Throughput(LargeFrame::Part(n)),
                    Read::Again => Read::Again,
                    Read::Blocked => Read::Blocked,
                    Read::Closed => Read::Closed,
                };

                self.large = Some(LargeFrameState::Reading { frame, len, reservation });
                Ok(read)
            }
            None => Ok(Read::Blocked),
        }
    }
}

/// Performs one read from the transport.
pub(super) fn receive(
    transport: &Transport,
    cx: &mut Context<'_>,
    read: impl FnOnce(&Transport) -> io::Result<usize>,
) -> io::Result<Read<usize>> {
    match read(transport) {
        Ok(0) => Ok(Read::Closed),
        Ok(n) => Ok(Read::Throughput(n)),
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
            match transport.poll_readable(cx) {
                Poll::Ready(ready) => ready.map(|()| Read::Again),
                Poll::Pending => Ok(Read::Blocked),
            }
        }
        Err(error) => Err(error),
    }
}
