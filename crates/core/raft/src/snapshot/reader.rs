//! Reading a checkpoint (`RecordsSnapshotReader`), with every check that its format allows.

use headwater_base::Offset;
use headwater_records::{BatchError, BatchView, Batches, RecordsError, Scratch, batches};

use crate::control::{self, ControlError, ControlRecord};
use crate::voters::VoterSet;

/// The contents of a checkpoint's first batch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SnapshotHeader {
    /// The timestamp of the last log record that the snapshot covers, in milliseconds.
    pub last_contained_log_timestamp_ms: i64,
    /// The finalized kraft.version; absent means 0.
    pub kraft_version: Option<i16>,
    /// The voters; absent for kraft.version 0.
    pub voters: Option<VoterSet>,
}

/// A corrupt or incomplete checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("at byte {position}: {kind}")]
pub struct SnapshotError {
    /// The byte position of the invalid batch in the file.
    pub position: usize,
    pub kind: SnapshotErrorKind,
}

/// The ways in which a batch of a checkpoint can be invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotErrorKind {
    /// A malformed batch, or a checksum mismatch.
    #[error(transparent)]
    Batch(BatchError),
    /// The batch's records cannot be read.
    #[error(transparent)]
    Records(RecordsError),
    /// A control record cannot be read.
    #[error(transparent)]
    Control(ControlError),
    /// The first batch does not begin with a header.
    #[error("the first batch has no snapshot header")]
    NoHeader,
    /// The file ends before the footer.
    #[error("the file ends without a snapshot footer")]
    NoFooter,
    /// There is data after the footer.
    #[error("there is data after the snapshot footer")]
    BehindFooter,
    /// A snapshot batch does not start at the expected offset, directly after the previous batch.
    #[error("expected a batch at offset {expected}, found one at {found}")]
    Offset {
        /// The expected base offset.
        expected: Offset,
        /// The base offset that the snapshot batch has instead of the expected one.
        found: Offset,
    },
    /// A record in the metadata snapshot has a null value, which is invalid.
    #[error("a record without value")]
    NullValue,
}

impl From<BatchError> for SnapshotErrorKind {
    fn from(error: BatchError) -> Self {
        SnapshotErrorKind::Batch(error)
    }
}

impl From<RecordsError> for SnapshotErrorKind {
    fn from(error: RecordsError) -> Self {
        SnapshotErrorKind::Records(error)
    }
}

impl From<ControlError> for SnapshotErrorKind {
    fn from(error: ControlError) -> Self {
        SnapshotErrorKind::Control(error)
    }
}

/// Reads a metadata snapshot file batch by batch.
#[derive(Clone, Debug)]
pub struct SnapshotReader<'a> {
    batches: Batches<'a>,
    header: SnapshotHeader,
    next_offset: Offset,
    footer: bool,
}

impl<'a> SnapshotReader<'a> {
    /// Creates a reader over the whole file, and reads the header.
    ///
    /// # Errors
    /// When the header is not there or damaged.
    pub fn new(file: &'a [u8]) -> Result<SnapshotReader<'a>, SnapshotError> {
        let mut reader = SnapshotReader {
            batches: batches(file),
            header: SnapshotHeader::default(),
            next_offset: Offset::ZERO,
            footer: false,
        };
        reader.read_header().map_err(|kind| SnapshotError { position: 0, kind })?;
        Ok(reader)
    }

    #[must_use]
    pub fn header(&self) -> &SnapshotHeader {
        &self.header
    }

    /// Reads the snapshot's next batch and returns its record values; `None` once the footer has
    /// been read and nothing follows it.
    ///
    /// # Errors
    /// If the file is corrupt or incomplete. The caller must then discard all records returned
    /// earlier.
    pub fn next_batch(&mut self) -> Result<Option<Vec<Vec<u8>>>, SnapshotError> {
        let position = self.batches.position();
        self.read_batch().map_err(|kind| SnapshotError { position, kind })
    }

    fn read_header(&mut self) -> Result<(), SnapshotErrorKind> {
        let batch = self.whole_batch()?.ok_or(SnapshotErrorKind::NoHeader)?;
        if !batch.is_control() {
            return Err(SnapshotErrorKind::NoHeader);
        }
        for (i, record) in control::decode_batch(&batch)?.into_iter().enumerate() {
            match record {
                ControlRecord::SnapshotHeader { last_contained_log_timestamp_ms } if i == 0 => {
                    self.header.last_contained_log_timestamp_ms = last_contained_log_timestamp_ms;
                }
                _ if i == 0 => return Err(SnapshotErrorKind::NoHeader),
                ControlRecord::KRaftVersion(level) => self.header.kraft_version = Some(level),
                ControlRecord::Voters(voters) => self.header.voters = Some(voters),
                _ => {}
            }
        }
        Ok(())
    }

    fn read_batch(&mut self) -> Result<Option<Vec<Vec<u8>>>, SnapshotErrorKind> {
        let Some(batch) = self.whole_batch()? else {
            return if self.footer { Ok(None) } else { Err(SnapshotErrorKind::NoFooter) };
        };
        if self.footer {
            return Err(SnapshotErrorKind::BehindFooter);
        }
        if batch.is_control() {
            self.footer = control::decode_batch(&batch)?.contains(&ControlRecord::SnapshotFooter);
            return Ok(Some(Vec::new()));
        }
        let mut values = Vec::new();
        let mut space = Vec::new();
        for record in batch.records(&mut Scratch::new(), &mut space, control::MAX_RECORDS_BYTES)? {
            values.push(record?.value.ok_or(SnapshotErrorKind::NullValue)?.to_vec());
        }
        Ok(Some(values))
    }

    fn whole_batch(&mut self) -> Result<Option<BatchView<'a>>, SnapshotErrorKind> {
        let Some(batch) = self.batches.next() else { return Ok(None) };
        let batch = batch?;
        batch.verify_crc()?;
        if batch.base_offset != self.next_offset {
            return Err(SnapshotErrorKind::Offset {
                expected: self.next_offset,
                found: batch.base_offset,
            });
        }
        self.next_offset = batch.next_offset();
        Ok(Some(batch))
    }
}
