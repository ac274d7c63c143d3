//! Writes the records of one partition to files, and reads them.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use headwater_base::Offset;
use headwater_client::ConsumedRecord;
use headwater_records::{BatchBuilder, BatchOptions, Codec, Compression, Header, Record, Scratch, batches};
use sha2::{Digest as _, Sha256};

use super::directory::{create_directories, damaged, file_path, hex, read_checked, sync_directory};
use super::manifest::RecordFile;
use crate::error::{Error, Result};

/// A batch ends at this size before compression.
const BATCH_BYTES: usize = 512 * 1024;
/// A file ends at this size. A restore reads one whole, and an interrupted backup repeats at most one a partition.
const FILE_BYTES: u64 = 32 * 1024 * 1024;
/// The most that a batch may decompress to: the largest request, and what the batch had before its last record.
const MAX_BATCH_BYTES: usize = 128 * 1024 * 1024;
const COMPRESSION: Compression = Compression { codec: Codec::Zstd, level: Some(1) };

pub(super) struct RecordWriter {
    directory: PathBuf,
    generation: u32,
    /// With its base offset.
    batch: Option<(i64, BatchBuilder)>,
    file: Option<OpenFile>,
}

struct OpenFile {
    path: PathBuf,
    file: File,
    hash: Sha256,
    entry: RecordFile,
}

impl RecordWriter {
    pub(super) fn new(directory: PathBuf, generation: u32) -> Self {
        Self { directory, generation, batch: None, file: None }
    }

    /// Returns the file that this record has completed, if any.
    pub(super) fn append(&mut self, record: &ConsumedRecord<'_>) -> Result<Option<RecordFile>> {
        let offset = record.offset();
        // Compaction can leave gaps that are too wide for an offset delta.
        if self.batch.as_ref().is_some_and(|(base, _)| i32::try_from(offset - base).is_err()) {
            self.end_batch()?;
        }
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(OpenFile::create(&self.directory, self.generation, record)?),
        };
        let (base, batch) = self.batch.get_or_insert_with(|| {
            let options = BatchOptions {
                base_offset: Offset(offset),
                compression: COMPRESSION,
                ..BatchOptions::default()
            };
            (offset, BatchBuilder::new(options))
        });
        let headers: Vec<_> = record.headers().map(|(key, value)| Header { key, value }).collect();
        batch.append_at((offset - *base) as i32, record.timestamp(), record.key(), record.value(), &headers);
        file.entry.records += 1;
        if batch.size() >= BATCH_BYTES {
            self.end_batch()?;
        }
        if self.file.as_ref().is_some_and(|file| file.entry.bytes >= FILE_BYTES) {
            self.end_file()
        } else {
            Ok(None)
        }
    }

    /// Syncs the open file, if there is one, and returns its description.
    pub(super) fn end_file(&mut self) -> Result<Option<RecordFile>> {
        self.end_batch()?;
        let Some(OpenFile { path, file, hash, entry }) = self.file.take() else { return Ok(None) };
        file.sync_all().map_err(Error::of_file(&path))?;
        sync_directory(&self.directory)?;
        Ok(Some(RecordFile { sha256: hex(hash), ..entry }))
    }

    fn end_batch(&mut self) -> Result<()> {
        let (Some((_, batch)), Some(open)) = (self.batch.take(), &mut self.file) else { return Ok(()) };
        let bytes = batch.build();
        open.hash.update(&bytes);
        open.entry.bytes += bytes.len() as u64;
        open.file.write_all(&bytes).map_err(Error::of_file(&open.path))
    }
}

impl OpenFile {
    /// Replaces the file that an interrupted run may have left.
    fn create(directory: &Path, generation: u32, first: &ConsumedRecord<'_>) -> Result<Self> {
        create_directories(directory)?;
        let entry = RecordFile {
            first_offset: first.offset(),
            generation,
            first_timestamp: first.timestamp(),
            ..RecordFile::default()
        };
        let path = file_path(directory, &entry);
        let file = File::create(&path).map_err(Error::of_file(&path))?;
        Ok(Self { path, file, hash: Sha256::new(), entry })
    }
}

/// Reads a file whose checksum is correct.
pub(super) struct RecordReader {
    path: PathBuf,
    bytes: Vec<u8>,
    position: usize,
    end_offset: i64,
    scratch: Scratch,
    decompressed: Vec<u8>,
}

impl RecordReader {
    pub(super) fn open(directory: &Path, file: &RecordFile) -> Result<Self> {
        Ok(Self {
            path: file_path(directory, file),
            bytes: read_checked(directory, file)?,
            position: 0,
            end_offset: file.end_offset.unwrap_or(i64::MAX),
            scratch: Scratch::default(),
            decompressed: Vec::new(),
        })
    }

    pub(super) fn next_batch(&mut self) -> Result<Option<Vec<Record<'_>>>> {
        let Some(batch) = batches(&self.bytes[self.position..]).next() else { return Ok(None) };
        let batch = batch.map_err(|error| damaged(&self.path, error))?;
        self.position += batch.bytes().len();
        let records = batch
            .records(&mut self.scratch, &mut self.decompressed, MAX_BATCH_BYTES)
            .and_then(Iterator::collect);
        let mut records: Vec<Record<'_>> = records.map_err(|error| damaged(&self.path, error))?;
        records.retain(|record| record.offset.0 < self.end_offset);
        Ok(Some(records))
    }
}

pub(super) fn for_each_record(
    directory: &Path,
    file: &RecordFile,
    mut visit: impl FnMut(&Record<'_>),
) -> Result<()> {
    let mut reader = RecordReader::open(directory, file)?;
    while let Some(records) = reader.next_batch()? {
        records.iter().for_each(&mut visit);
    }
    Ok(())
}
