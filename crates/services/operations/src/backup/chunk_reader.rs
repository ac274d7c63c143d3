//! Turns the files of a partition into the appends of its [exact copy](crate::exact).

use std::path::PathBuf;
use std::vec;

use headwater_records::copy::{Chunk, CopyBuffer};

use super::manifest::{Partition, RecordFile};
use super::periods::Periods;
use super::records::{CopiedBatch, RecordReader};
use crate::error::Result;

const APPEND_BYTES: usize = 1024 * 1024;

/// Owns all its data, so that it can move to another thread for each read.
pub(super) struct ChunkReader {
    directory: PathBuf,
    files: vec::IntoIter<RecordFile>,
    file: Option<RecordReader>,
    periods: Periods,
    until_ms: i64,
    buffer: CopyBuffer,
    /// The copy's end offset, as far as the batches so far determine it.
    end_offset: i64,
}

/// The result of one read.
pub(super) struct Portion {
    pub chunks: Vec<Chunk>,
    /// The number of records that were read, including those that the copy already has.
    pub records: u64,
    /// The copy's end offset, if this is the last portion.
    pub end_offset: Option<i64>,
}

impl ChunkReader {
    /// Reads the records from the offset `first_missing` on, up to the time `until_ms`.
    pub(super) fn new(
        directory: PathBuf,
        stored: &Partition,
        first_missing: i64,
        until_ms: i64,
        periods: Periods,
    ) -> Self {
        let start = stored.first_offset();
        let mut buffer = CopyBuffer::starting_at(first_missing);
        buffer.skip_to(start);

        Self {
            directory,
            files: Vec::from_iter(stored.all_files().cloned()).into_iter(),
            file: None,
            periods,
            until_ms,
            buffer,
            end_offset: stored.next_offset.unwrap_or(start).max(start),
        }
    }

    /// Reads about [`APPEND_BYTES`]. Must not be called after the last portion.
    pub(super) fn read(&mut self) -> Result<Portion> {
        let mut records = 0;
        let mut end_offset = None;
        while end_offset.is_none() && self.buffer.size() < APPEND_BYTES {
            match self.copy_batch()? {
                Some(copied) => {
                    records += copied.records;
                    self.end_offset = self.end_offset.max(copied.end_offset);
                    end_offset = copied.is_last.then_some(copied.end_offset);
                }
                None => end_offset = Some(self.end_offset),
            }
        }
        if let Some(end_offset) = end_offset {
            self.buffer.skip_to(end_offset);
        }

        let chunks = self.buffer.take().into_iter().flat_map(|chunk| self.periods.split(chunk));
        Ok(Portion { chunks: chunks.collect(), records, end_offset })
    }

    fn copy_batch(&mut self) -> Result<Option<CopiedBatch>> {
        loop {
            if let Some(file) = &mut self.file
                && let Some(copied) = file.copy_batch(&mut self.buffer, self.until_ms)?
            {
                return Ok(Some(copied));
            }

            let Some(next) = self.files.next() else { return Ok(None) };
            self.file =
                Some(RecordReader::open(&self.directory, &next)?.with_periods(self.periods));
        }
    }
}
