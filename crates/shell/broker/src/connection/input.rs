//! Splits the byte stream of a connection into request frames.
//!
//! A frame is a 32-bit length followed by that many bytes. Reads go into one scratch buffer per
//! core, and complete frames are handled in place: an idle connection owns no buffer, and a small
//! request needs no allocation. The connection keeps the remainder of a read, at most
//! [`SCRATCH_BYTES`]. A frame gets a dedicated buffer, reserved first, only once that much of it
//! has arrived, so a peer that announces 100 MB and sends one byte costs one byte. After a large
//! frame the next is expected to be as large: only its beginning passes through the scratch buffer,
//! which saves a copy.

use std::cell::RefCell;

/// The size of each core's shared read buffer. It is also the most that a connection may buffer of
/// a request without reserving request memory.
pub const SCRATCH_BYTES: usize = 64 * 1024;

/// The maximum size of the first socket read after a large request. It is small so that, if the
/// next request is large too, most of it is read directly into its own buffer instead of the
/// scratch buffer.
pub const BEGINNING_BYTES: usize = 512;

/// Whether to allocate a dedicated buffer for a request frame of `len` bytes. That is done once the
/// received bytes (`arrived`, including the length prefix) fill the shared read buffer, or at once
/// for a large frame if the previous one was at least as large and arrived completely.
#[must_use]
pub fn is_real(len: usize, arrived: usize, last_large: usize) -> bool {
    arrived == SCRATCH_BYTES || (arrived >= 4 && len + 4 > SCRATCH_BYTES && len <= last_large)
}

thread_local! {
    static SCRATCH: RefCell<Vec<u8>> = RefCell::new(vec![0; SCRATCH_BYTES]);
    /// This core's pool of reusable buffers for large request frames. Reusing them avoids the page
    /// faults of new allocations.
    static FREE: RefCell<Vec<Vec<u8>>> = const { RefCell::new(Vec::new()) };
}

/// The maximum number of request frame buffers that each core keeps for reuse. The next constant
/// limits the size of a kept buffer.
const FREE_BUFFERS: usize = 8;
const FREE_BUFFER_BYTES: usize = 2 * 1024 * 1024;

/// Runs `f` with this core's scratch buffer.
pub fn with_scratch<T>(f: impl FnOnce(&mut [u8]) -> T) -> T {
    SCRATCH.with_borrow_mut(|scratch| f(scratch))
}

/// An empty buffer with room for a frame of `len` bytes.
#[must_use]
pub fn frame_buffer(len: usize) -> Vec<u8> {
    let reused = FREE.with_borrow_mut(|free| {
        let fit =
            free.iter().position(|buffer| buffer.capacity() >= len && buffer.capacity() / 4 <= len);
        fit.map(|i| free.swap_remove(i))
    });
    reused.unwrap_or_else(|| Vec::with_capacity(len))
}

/// Gives a frame's buffer back for reuse.
pub fn recycle(mut buffer: Vec<u8>) {
    if buffer.capacity() <= FREE_BUFFER_BYTES {
        FREE.with_borrow_mut(|free| {
            if free.len() < FREE_BUFFERS {
                buffer.clear();
                free.push(buffer);
            }
        });
    }
}

/// An invalid frame length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadLength {
    /// The length that the peer announced.
    pub announced: i32,
    /// The largest allowed frame length (`socket.request.max.bytes`).
    pub allowed: i32,
}

/// How much of the first request frame in a connection's buffer has arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Head {
    /// The length prefix is incomplete.
    Nothing,
    /// A complete frame of this many bytes follows the length prefix.
    Whole(usize),
    /// The length prefix announces a frame of this many bytes, but not all of them have arrived.
    Partial(usize),
}

/// Inspects the first frame in `bytes`.
///
/// # Errors
/// A length of zero or below, or above `allowed`.
pub fn head(bytes: &[u8], allowed: i32) -> Result<Head, BadLength> {
    let Some((length, rest)) = bytes.split_first_chunk::<4>() else { return Ok(Head::Nothing) };
    let announced = i32::from_be_bytes(*length);
    if announced <= 0 || announced > allowed {
        return Err(BadLength { announced, allowed });
    }
    let len = announced as usize;
    Ok(if rest.len() >= len { Head::Whole(len) } else { Head::Partial(len) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p1_lengths_out_of_range_are_refused() {
        let tls_hello = [0x16, 0x03, 0x01, 0x00, 0xA5, 0x01];
        for bytes in [
            &b"\xFF\xFF\xFF\xFF"[..],
            b"\0\0\0\0",
            b"\x7F\xFF\xFF\xFF",
            b"GET / HTTP/1.1",
            &tls_hello,
        ] {
            assert!(head(bytes, 100 * 1024 * 1024).is_err(), "{bytes:?}");
        }
    }

    #[test]
    fn complete_and_partial_frames_are_distinguished() {
        assert_eq!(head(b"\0\0\0", 10), Ok(Head::Nothing));
        assert_eq!(head(b"\0\0\0\x02a", 10), Ok(Head::Partial(2)));
        assert_eq!(head(b"\0\0\0\x02abc", 10), Ok(Head::Whole(2)));
    }

    #[test]
    fn an_announced_length_alone_gets_no_dedicated_buffer() {
        assert!(!is_real(1 << 20, SCRATCH_BYTES - 1, 0), "announced, not sent");
        assert!(is_real(1 << 20, SCRATCH_BYTES, 0));
        assert!(is_real(1 << 20, 512, 1 << 20), "the one before was as large");
        assert!(!is_real((1 << 20) + 1, 512, 1 << 20));
        assert!(!is_real(SCRATCH_BYTES - 4, 512, 1 << 20), "it fits the scratch");
    }

    #[test]
    fn large_buffers_are_used_again() {
        let buffer = frame_buffer(100_000);
        let address = buffer.as_ptr();
        recycle(buffer);
        let again = frame_buffer(90_000);
        assert_eq!(again.as_ptr(), address);
    }
}
