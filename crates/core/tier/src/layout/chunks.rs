//! The chunk index of a compressed remote segment. The segment is split into chunks of equal
//! uncompressed size, each stored as one zstd frame (`VariableSizeChunkIndex`).

use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_records::{Codec, Scratch, decompress, decompress_into};

use super::LayoutError;

/// The maximum number of chunks in a remote segment: enough for the largest segment at 1 KiB per
/// chunk.
const MAX_CHUNKS: u64 = 1 << 21;

#[derive(Clone, Debug)]
pub(super) struct Chunks {
    /// The uncompressed size of each chunk but the last; not zero.
    chunk_bytes: u64,
    segment_bytes: u64,
    /// The position of each chunk in the object, and then the object's size.
    positions: Vec<u32>,
}

/// Removes a big-endian number of at most four bytes from the input.
fn take_number(input: &mut &[u8], width: usize) -> Option<u32> {
    Some(input.split_off(..width)?.iter().fold(0, |number, byte| (number << 8) | u32::from(*byte)))
}

impl Chunks {
    /// Decodes the compressed sizes of a remote segment's chunks (`ChunkSizesBinaryCodec`). The
    /// encoding has the chunk count, a base size, and the byte width of a delta. Then follows each
    /// size as a delta from the base, except for the last size, which is stored in full.
    pub(super) fn parse(sizes: &str, chunk_bytes: u64, segment_bytes: u64) -> Option<Self> {
        let count = (chunk_bytes > 0).then(|| segment_bytes.div_ceil(chunk_bytes));
        let count = count.filter(|count| *count <= MAX_CHUNKS)? as usize;
        let sizes = decompress(Codec::Zstd, &STANDARD.decode(sizes).ok()?, 9 + 4 * count).ok()?;
        let input = &mut &sizes[..];
        let mut positions = vec![0];
        let mut end = 0_u32;
        take_number(input, 4).filter(|found| *found as usize == count)?;
        if count > 1 {
            let base = take_number(input, 4)?;
            let width = take_number(input, 1).filter(|width| (1..=4).contains(width))?;
            for _ in 1..count {
                end = end.checked_add(base)?.checked_add(take_number(input, width as usize)?)?;
                positions.push(end);
            }
        }
        positions.push(end.checked_add(take_number(input, 4)?)?);
        positions.is_sorted_by(|start, end| start < end).then_some(Self {
            chunk_bytes,
            segment_bytes,
            positions,
        })
    }

    /// The numbers of the chunks that overlap a non-empty range within the segment.
    fn overlapping(&self, range: &Range<u64>) -> Range<usize> {
        (range.start / self.chunk_bytes) as usize..range.end.div_ceil(self.chunk_bytes) as usize
    }

    pub(super) fn stored_range(&self, range: &Range<u64>) -> Range<u64> {
        let chunks = self.overlapping(range);
        self.positions[chunks.start].into()..self.positions[chunks.end].into()
    }

    pub(super) fn decode(
        &self,
        range: &Range<u64>,
        mut stored: &[u8],
    ) -> Result<Vec<u8>, LayoutError> {
        let mut scratch = Scratch::new();
        let mut chunk = Vec::new();
        let mut bytes = Vec::new();
        for number in self.overlapping(range) {
            let frame_bytes = (self.positions[number + 1] - self.positions[number]) as usize;
            let frame = stored.split_off(..frame_bytes).ok_or(LayoutError::Size)?;
            let start = number as u64 * self.chunk_bytes;
            let len = self.chunk_bytes.min(self.segment_bytes - start) as usize;
            chunk.clear();
            if decompress_into(Codec::Zstd, frame, len, &mut scratch, &mut chunk).is_err()
                || chunk.len() != len
            {
                return Err(LayoutError::Chunk(number));
            }
            let wanted =
                range.start.saturating_sub(start) as usize..len.min((range.end - start) as usize);
            bytes.extend_from_slice(&chunk[wanted]);
        }
        bytes.shrink_to_fit();
        Ok(bytes)
    }
}
