//! How ranges of segment files get into a response: copied if they are small, else left for
//! `sendfile`.

use std::io;
use std::sync::Arc;

use headwater_log::LogSlice;
use headwater_protocol::{Gap, Records};
use headwater_runtime::Runtime;

use crate::request::{Piece, Response};

/// Log file ranges up to this size are copied into the response buffer instead of being sent from
/// the file, which saves a system call and lets partitions share a packet.
pub(super) const COPY_BYTES: u64 = 32 * 1024;
/// The most bytes copied per response. Otherwise thousands of small ranges would hold all of
/// `fetch.max.bytes` in memory.
pub(super) const COPY_ALL_BYTES: u64 = 4 * 1024 * 1024;
/// How many bytes of an uncached log range an I/O thread reads at a time.
const WARM_BYTES: usize = 256 * 1024;
/// How many bytes are read ahead after an uncached range.
const NEXT_BYTES: u64 = 4096;

/// How the records of one partition are sent.
pub(super) enum RecordPayload {
    Nothing,
    Copied(Vec<u8>),
    Range(LogSlice),
}

impl RecordPayload {
    /// Converts the payload to a response's `records` field. A file range is added to `slices`, for
    /// [`splice`].
    pub(super) fn into_records(self, slices: &mut Vec<LogSlice>) -> Records {
        match self {
            RecordPayload::Nothing => Records::Bytes(Vec::new()),
            RecordPayload::Copied(bytes) => Records::Bytes(bytes),
            RecordPayload::Range(slice) => {
                let len = u32::try_from(slice.len).unwrap_or(u32::MAX);
                let token = slices.len() as u64;
                slices.push(slice);
                Records::External { len, token }
            }
        }
    }

    pub(super) fn bytes(&self) -> u64 {
        match self {
            RecordPayload::Nothing => 0,
            RecordPayload::Copied(bytes) => bytes.len() as u64,
            RecordPayload::Range(slice) => slice.len,
        }
    }
}

/// Prepares a slice of the log for a response. A small slice is copied into memory if it fits the
/// remaining byte budget `left`; any other is sent from the file. If `cached` is set, returns
/// `None` unless the slice is in the page cache.
pub(super) fn carry(
    slice: &LogSlice,
    left: &mut u64,
    cached: Option<&Runtime>,
) -> io::Result<Option<RecordPayload>> {
    if slice.len > COPY_BYTES.min(*left) {
        let is_ready =
            |runtime: &Runtime| runtime.is_cached(&*slice.file, slice.position, slice.len);
        return Ok(cached.is_none_or(is_ready).then(|| RecordPayload::Range(slice.clone())));
    }
    let Some(bytes) = read_slice(slice, cached)? else { return Ok(None) };
    *left -= slice.len;
    Ok(Some(RecordPayload::Copied(bytes)))
}

/// Reads a slice into memory. If `cached` is set, returns `None` unless it is in the page cache.
pub(super) fn read_slice(
    slice: &LogSlice,
    cached: Option<&Runtime>,
) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = vec![0; slice.len as usize];
    let read = match cached {
        Some(runtime) => runtime.read_nowait(&*slice.file, &mut bytes, slice.position)?,
        None => Some(slice.file.read_at(&mut bytes, slice.position)?),
    };
    let Some(count) = read else { return Ok(None) };
    if count < bytes.len() {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(Some(bytes))
}

/// Loads a range into the page cache, plus the following page, where the next fetch looks for its
/// first batch.
pub(super) fn warm(slice: &LogSlice) -> io::Result<()> {
    let mut buffer = vec![0; WARM_BYTES];
    let end = slice.position + slice.len;
    let mut at = slice.position;
    while at < end {
        let len = (end + NEXT_BYTES - at).min(WARM_BYTES as u64) as usize;
        match slice.file.read_at(&mut buffer[..len], at)? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            n => at += n as u64,
        }
    }
    Ok(())
}

/// Inserts the file ranges into the gaps of the encoded response.
pub(super) fn splice(bytes: Vec<u8>, gaps: &[Gap], slices: &[LogSlice]) -> Response {
    if gaps.is_empty() {
        return Response::bytes(bytes);
    }
    let mut pieces = Vec::with_capacity(2 * gaps.len() + 1);
    let mut at = 0;
    for gap in gaps {
        let slice = &slices[gap.token as usize];
        pieces.push(Piece::Bytes(bytes[at..gap.at].to_vec()));
        pieces.push(Piece::File {
            file: Arc::clone(&slice.file),
            position: slice.position,
            len: slice.len,
        });
        at = gap.at;
    }
    pieces.push(Piece::Bytes(bytes[at..].to_vec()));
    Response::pieces(pieces)
}
