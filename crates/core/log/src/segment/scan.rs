//! Scans a segment file, reading either batch headers only or whole batches.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::{BatchError, BatchHeader, BatchView, HEADER_SIZE};

use crate::damage::Damage;
use crate::disk::{DiskFile, ReadMode};

/// Why a scan cannot continue at a position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ScanError {
    /// No batch begins here, or it does not end before the end of the region.
    NoBatch(BatchError),
    /// The batch's offsets are out of sequence with those of the preceding batches.
    Offsets { expected: Offset, found: Offset },
}

impl std::fmt::Display for ScanError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            ScanError::NoBatch(error) => error.fmt(f),
            ScanError::Offsets { expected, found } => {
                write!(f, "offset {found} where {expected} or later must come")
            }
        }
    }
}

/// Checks that a header continues a log whose next offset is `expected`.
pub(crate) fn check_offsets(header: &BatchHeader, expected: Offset) -> Result<(), ScanError> {
    if header.base_offset < expected
        || header.last_offset_delta < 0
        || header.base_offset.0 > i64::MAX / 2
    {
        return Err(ScanError::Offsets { expected, found: header.base_offset });
    }
    Ok(())
}

/// A batch header and its position in the file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Located {
    pub(crate) position: u64,
    pub(crate) header: BatchHeader,
}

impl Located {
    pub(crate) fn end(&self) -> u64 {
        self.position + self.header.size() as u64
    }
}

/// A read buffer that slides forward over a file.
struct Window {
    file: Arc<dyn DiskFile>,
    start: u64,
    bytes: Vec<u8>,
    /// Minimum number of bytes per read.
    chunk: usize,
    mode: ReadMode,
}

impl Window {
    fn holds(&self, position: u64, len: usize) -> bool {
        position >= self.start && position + len as u64 <= self.start + self.bytes.len() as u64
    }

    /// Reads `len` bytes at file position `position` through the buffer. Returns fewer if the
    /// position `end` comes first.
    fn get(&mut self, position: u64, len: usize, end: u64) -> io::Result<&[u8]> {
        let len = len.min(end.saturating_sub(position) as usize);
        if !self.holds(position, len) {
            let want = (len.max(self.chunk) as u64).min(end.saturating_sub(position)) as usize;
            self.bytes.resize(want, 0);
            let read = self.mode.read_at(&*self.file, &mut self.bytes, position)?;
            self.bytes.truncate(read);
            self.start = position;
        }
        let from = (position - self.start) as usize;
        Ok(&self.bytes[from..(from + len).min(self.bytes.len())])
    }
}

/// Scans batch headers without parsing the records.
pub(crate) struct HeaderScan {
    window: Window,
    position: u64,
    end: u64,
    /// Byte ranges that the scan skips, in file order.
    skips: Vec<Range<u64>>,
    /// The batch size from which the scan reads only the next batch header instead of a full chunk,
    /// to avoid reading record data.
    sparse_from: usize,
    /// The read-ahead size in bytes, used while the scanned batches are small (below `sparse_from`
    /// bytes).
    chunk: usize,
}

/// Bytes per read in a lookup: about the distance between two index entries.
const LOOKUP_CHUNK: usize = 4096;
/// Bytes per read in a scan of a whole segment.
const WALK_CHUNK: usize = 256 * 1024;

impl HeaderScan {
    /// Creates a batch header scan with a small read buffer, for lookups that visit only a few
    /// batches.
    pub(crate) fn lookup(file: Arc<dyn DiskFile>, position: u64, end: u64) -> HeaderScan {
        HeaderScan::new(file, position, end, LOOKUP_CHUNK)
    }

    /// Creates a scan of batch headers that reads the file in large chunks, for iterating over many
    /// batches.
    pub(crate) fn walk(file: Arc<dyn DiskFile>, position: u64, end: u64) -> HeaderScan {
        HeaderScan::new(file, position, end, WALK_CHUNK)
    }

    /// A scan that reads `chunk` bytes at a time.
    pub(crate) fn new(
        file: Arc<dyn DiskFile>,
        position: u64,
        end: u64,
        chunk: usize,
    ) -> HeaderScan {
        HeaderScan {
            window: Window { file, start: 0, bytes: Vec::new(), chunk, mode: ReadMode::MayWait },
            position,
            end,
            skips: Vec::new(),
            sparse_from: usize::MAX,
            chunk,
        }
    }

    /// Makes the scan skip damaged ranges.
    pub(crate) fn skipping(mut self, damage: &[Damage]) -> HeaderScan {
        self.skips.extend(damage.iter().map(|damage| damage.bytes.clone()));
        self
    }

    /// Makes the scan read only the header of any batch whose size is at least `bytes`.
    pub(crate) fn sparse_from(mut self, bytes: usize) -> HeaderScan {
        (self.sparse_from, self.window.chunk) = (bytes, HEADER_SIZE);
        self
    }

    /// Moves the scan to the byte `position`.
    pub(crate) fn seek(&mut self, position: u64) {
        self.position = position;
    }

    /// The next header, if there is a valid one. The walk does not advance.
    pub(crate) fn peek(&mut self) -> io::Result<Option<Located>> {
        Ok(self.look_ahead()?.and_then(Result::ok))
    }

    /// Whether the next bytes are neither a valid batch header nor the end of the scanned region.
    pub(crate) fn is_broken_ahead(&mut self) -> io::Result<bool> {
        Ok(matches!(self.look_ahead()?, Some(Err(_))))
    }

    fn look_ahead(&mut self) -> io::Result<Option<Result<Located, ScanError>>> {
        let position = self.position;
        let next = self.next();
        self.position = position;
        next
    }

    /// Sets whether the scan may block on disk I/O.
    pub(crate) fn reading(mut self, mode: ReadMode) -> HeaderScan {
        self.window.mode = mode;
        self
    }

    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// The next header. `Ok(None)` at the end of the region.
    pub(crate) fn next(&mut self) -> io::Result<Option<Result<Located, ScanError>>> {
        for skip in &self.skips {
            if skip.contains(&self.position) {
                self.position = skip.end;
            }
        }
        if self.position >= self.end {
            return Ok(None);
        }
        let left = self.end - self.position;
        let bytes = self.window.get(self.position, HEADER_SIZE, self.end)?;
        let header = match BatchHeader::parse(bytes) {
            Ok(header) => header,
            Err(error) => return Ok(Some(Err(ScanError::NoBatch(error)))),
        };
        if header.size() as u64 > left {
            let torn = BatchError::Truncated { needed: header.size(), available: left as usize };
            return Ok(Some(Err(ScanError::NoBatch(torn))));
        }
        let located = Located { position: self.position, header };
        self.position = located.end();
        self.window.chunk = if header.size() < self.sparse_from { self.chunk } else { HEADER_SIZE };
        Ok(Some(Ok(located)))
    }

    /// Iterates over the next batches of the segment for as long as their headers are already in
    /// the read buffer.
    pub(crate) fn buffered(&mut self) -> impl Iterator<Item = Located> {
        std::iter::from_fn(|| {
            let is_read = self.window.holds(self.position, HEADER_SIZE);
            if is_read { self.next().ok()??.ok() } else { None }
        })
    }

    /// The bytes of the batch that `next` returned last.
    pub(crate) fn batch(&mut self, located: &Located) -> io::Result<&[u8]> {
        self.window.get(located.position, located.header.size(), self.end)
    }
}

/// Walks batches and verifies checksums and offsets.
pub(crate) struct BatchScan {
    headers: HeaderScan,
    expected: Offset,
}

impl BatchScan {
    pub(crate) fn new(
        file: Arc<dyn DiskFile>,
        position: u64,
        end: u64,
        expected: Offset,
    ) -> BatchScan {
        BatchScan { headers: HeaderScan::new(file, position, end, 4 * WALK_CHUNK), expected }
    }

    /// The position after the last valid batch scanned so far.
    pub(crate) fn position(&self) -> u64 {
        self.headers.position
    }

    /// The lowest base offset that the next batch may have.
    pub(crate) fn expected(&self) -> Offset {
        self.expected
    }

    /// The next valid batch. The scan does not advance past an invalid one.
    pub(crate) fn next(&mut self) -> io::Result<Option<Result<Located, ScanError>>> {
        let before = self.headers.position;
        let located = match self.headers.next()? {
            Some(Ok(located)) => located,
            other => return Ok(other),
        };
        let valid = match check_offsets(&located.header, self.expected) {
            Ok(()) => {
                let bytes = self.headers.batch(&located)?;
                BatchView::parse(bytes)
                    .and_then(|batch| batch.verify_crc())
                    .map_err(ScanError::NoBatch)
            }
            Err(broken) => Err(broken),
        };
        if let Err(broken) = valid {
            self.headers.position = before;
            return Ok(Some(Err(broken)));
        }
        self.expected = located.header.next_offset();
        Ok(Some(Ok(located)))
    }
}
