//! Writes the batches of one partition to files, and reads them.
//!
//! A backup stores compressed and `LogAppendTime` batches unchanged, apart from removing their
//! producer information. All other batches are *packed*: merged into large zstd batches without a
//! leader epoch.

use std::io::{BufWriter, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};

use headwater_base::LeaderEpoch;
use headwater_records::copy::{CopyBuffer, write_without_producer};
use headwater_records::{
    BatchBuilder, BatchHeader, BatchOptions, BatchView, Codec, Compression, Record, TimestampType,
    batches,
};

use super::batch_reader::{BatchReader, Decoder};
use super::directory::{BackupDirectory, create_directories, damaged, file_path};
use super::hashed_file::{HashedFile, WRITE_BYTES};
use super::manifest::RecordFile;
use super::periods::Periods;
use crate::error::{Error, Result};
use crate::partition_log::invalid_batch;

/// The uncompressed size limit of the zstd batches into which a backup merges records.
const PACKED_BYTES: usize = 512 * 1024;
const PACKING: Compression = Compression { codec: Codec::Zstd, level: Some(1) };
/// The batch size for restoring records that the backup merged into large batches. It is a
/// producer's default batch size.
const UNPACKED_BYTES: usize = 16 * 1024;
/// The size limit of a backup file. An interrupted backup repeats at most one file per partition.
const FILE_BYTES: u64 = 32 * 1024 * 1024;

/// Packs records into batches, preserving their original offsets.
struct Batcher {
    compression: Compression,
    max_bytes: usize,
    /// The batch that is being built, with the offset range of its records.
    open: Option<(Range<i64>, BatchBuilder)>,
}

impl Batcher {
    /// Adds a record. If it starts a new batch, returns the bytes of the completed batch, and
    /// otherwise none.
    fn push(&mut self, record: &Record<'_>) -> Vec<u8> {
        let offset = record.offset.0;
        // Start a new batch if the current one is full, or if a compaction gap would overflow the
        // 32-bit offset delta.
        let fits = self.open.as_ref().is_some_and(|(offsets, batch)| {
            batch.size() < self.max_bytes
                && (offsets.end..offsets.start + i64::from(i32::MAX)).contains(&offset)
        });
        let ended = if fits { Vec::new() } else { self.end() };
        let (offsets, batch) = self.open.get_or_insert_with(|| {
            let options = BatchOptions {
                base_offset: record.offset,
                compression: self.compression,
                ..BatchOptions::default()
            };
            (offset..offset, BatchBuilder::new(options))
        });
        offsets.end = offset + 1;
        batch.append_at(
            (offset - offsets.start) as i32,
            record.timestamp,
            record.key,
            record.value,
            &Vec::from_iter(record.headers()),
        );
        ended
    }

    fn end(&mut self) -> Vec<u8> {
        self.open.take().map(|(_, batch)| batch.build()).unwrap_or_default()
    }
}

pub(super) struct RecordWriter {
    directory: PathBuf,
    generation: u32,
    packer: Batcher,
    file: Option<OpenFile>,
}

struct OpenFile {
    path: PathBuf,
    file: BufWriter<HashedFile>,
    entry: RecordFile,
}

impl RecordWriter {
    pub(super) fn new(directory: PathBuf, generation: u32) -> Self {
        let packer = Batcher { compression: PACKING, max_bytes: PACKED_BYTES, open: None };
        Self { directory, generation, packer, file: None }
    }

    /// Writes the part of a data batch that is within `offsets`, and returns its header.
    pub(super) fn append(
        &mut self,
        batch: &BatchView<'_>,
        offsets: &Range<i64>,
    ) -> Result<Option<BatchHeader>> {
        let invalid = |error| invalid_batch(batch.base_offset.0, error);
        let mut bytes = Vec::new();
        write_without_producer(batch, offsets, &mut bytes).map_err(invalid)?;
        let Ok(batch) = BatchView::parse(&bytes) else { return Ok(None) };

        let is_packed = batch.codec() == Some(Codec::None)
            && batch.timestamp_type() == TimestampType::CreateTime;
        let mut decoder = Decoder::default();
        let records = if is_packed || self.file.is_none() {
            decoder.records(&batch).map_err(invalid)?
        } else {
            Vec::new()
        };

        let file = match &mut self.file {
            Some(file) => file,
            None => {
                let entry = RecordFile {
                    first_offset: batch.base_offset.0,
                    generation: self.generation,
                    keeps_codecs: true,
                    first_timestamp: records.first().map_or(-1, |first| first.timestamp),
                    ..RecordFile::default()
                };
                self.file.insert(OpenFile::create(&self.directory, entry)?)
            }
        };

        if is_packed {
            records.iter().try_for_each(|record| file.write(&self.packer.push(record)))?;
        } else {
            file.write(&self.packer.end())?;
            file.write(&bytes)?;
        }
        file.entry.records += u64::from(batch.record_count.cast_unsigned());
        Ok(Some(*batch.header()))
    }

    pub(super) fn is_full(&self) -> bool {
        self.file.as_ref().is_some_and(|file| file.entry.bytes >= FILE_BYTES)
    }

    /// Finishes the open backup record file, if any, and starts syncing it to disk. Returns the
    /// file's metadata, including its SHA-256.
    pub(super) fn end_file(&mut self, backup: &BackupDirectory) -> Result<Option<RecordFile>> {
        let Some(mut open) = self.file.take() else { return Ok(None) };
        open.write(&self.packer.end())?;
        let OpenFile { path, file, entry } = open;
        let file =
            file.into_inner().map_err(|error| Error::File(path.clone(), error.into_error()))?;
        let (file, sha256) = file.finish();
        backup.start_sync(path, file)?;
        Ok(Some(RecordFile { sha256, ..entry }))
    }
}

impl OpenFile {
    /// Creates a record file, replacing any that an interrupted backup has left.
    fn create(directory: &Path, entry: RecordFile) -> Result<Self> {
        create_directories(directory)?;
        let path = file_path(directory, &entry);
        let file = HashedFile::create(&path).map_err(Error::of_file(&path))?;
        Ok(Self { path, file: BufWriter::with_capacity(WRITE_BYTES, file), entry })
    }

    fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.entry.bytes += bytes.len() as u64;
        self.file.write_all(bytes).map_err(Error::of_file(&self.path))
    }
}

/// Reads the record batches of a backup file whose checksum has been verified.
pub(super) struct RecordReader {
    batches: BatchReader,
    end_offset: i64,
    /// The compression codec for restoring records that the backup had merged into larger batches.
    unpacked_codec: Codec,
    /// The periods at whose ends those records are split into batches.
    periods: Periods,
    decoder: Decoder,
}

/// The result of copying one backed-up batch into a restored partition: how many records were
/// copied, and up to which offset.
pub(super) struct CopiedBatch {
    pub records: u64,
    pub end_offset: i64,
    /// Whether the partition's restore ends with this batch, because the record at `end_offset` is
    /// after the requested point in time.
    pub is_last: bool,
}

impl RecordReader {
    pub(super) fn open(directory: &Path, file: &RecordFile) -> Result<Self> {
        Ok(Self {
            batches: BatchReader::open(directory, file)?,
            end_offset: file.end_offset.unwrap_or(i64::MAX),
            unpacked_codec: if file.keeps_codecs { Codec::None } else { Codec::Lz4 },
            periods: Periods::default(),
            decoder: Decoder::default(),
        })
    }

    pub(super) fn with_periods(self, periods: Periods) -> Self {
        Self { periods, ..self }
    }

    pub(super) fn next_batch(&mut self) -> Result<Option<Vec<Record<'_>>>> {
        if !self.batches.advance(&mut self.decoder)? {
            return Ok(None);
        }

        let batch = self.batches.current();
        let mut records =
            self.decoder.records(&batch).map_err(|error| damaged(self.batches.path(), error))?;
        records.retain(|record| record.offset.0 < self.end_offset);
        Ok(Some(records))
    }

    /// Copies the backup file's next batch to `buffer`, stopping before the first record with a
    /// timestamp after `until_ms`.
    pub(super) fn copy_batch(
        &mut self,
        buffer: &mut CopyBuffer,
        until_ms: i64,
    ) -> Result<Option<CopiedBatch>> {
        if !self.batches.advance(&mut self.decoder)? {
            return Ok(None);
        }

        let batch = self.batches.current();
        let invalid = |error| damaged(self.batches.path(), error);
        let is_packed =
            batch.codec() == Some(PACKING.codec) && batch.leader_epoch == LeaderEpoch::NONE;
        let end_offset = batch.next_offset().0;
        if !is_packed && batch.max_timestamp <= until_ms && end_offset <= self.end_offset {
            buffer.push(&batch, end_offset).map_err(invalid)?;
            return Ok(Some(CopiedBatch {
                records: batch.record_count.cast_unsigned().into(),
                end_offset,
                is_last: false,
            }));
        }

        let mut records = self.decoder.records(&batch).map_err(invalid)?;
        let later = records
            .iter()
            .find(|it| it.timestamp > until_ms && it.offset.0 < self.end_offset)
            .map(|it| it.offset.0);
        let end_offset = later.unwrap_or(end_offset.min(self.end_offset));
        records.retain(|record| record.offset.0 < end_offset);

        if is_packed {
            let mut batcher = Batcher {
                compression: Compression::of(self.unpacked_codec),
                max_bytes: UNPACKED_BYTES,
                open: None,
            };
            let mut bytes = Vec::new();
            let mut period = None;
            for record in &records {
                if self.periods.begins(record.timestamp, &mut period) {
                    bytes.append(&mut batcher.end());
                }
                bytes.append(&mut batcher.push(record));
            }
            bytes.append(&mut batcher.end());
            batches(&bytes)
                .flatten()
                .try_for_each(|batch| buffer.push(&batch, end_offset))
                .map_err(invalid)?;
        } else {
            buffer.push(&batch, end_offset).map_err(invalid)?;
        }

        Ok(Some(CopiedBatch {
            records: records.len() as u64,
            end_offset,
            is_last: later.is_some(),
        }))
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
