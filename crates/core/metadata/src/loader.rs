//! Builds metadata deltas from the metadata log, and handles metadata transactions (KIP-868,
//! `org.apache.kafka.image.loader.MetadataBatchLoader`).
//!
//! | state | begin | end | abort | other record |
//! |---|---|---|---|---|
//! | outside | earlier records are published, → inside | error | error | replayed |
//! | inside | error | → outside | the transaction's records are discarded, → outside | replayed, not yet published |

use headwater_base::{LeaderEpoch, Offset};

use crate::changes::Changes;
use crate::delta::Delta;
use crate::error::ReplayError;
use crate::image::{Image, Provenance};
use crate::records::MetadataRecord;

/// A new metadata image that is ready to be published, with the previous image and the changes
/// between them.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The metadata image before the newly loaded records were applied.
    pub base: Image,
    /// The new image.
    pub image: Image,
    /// The differences between the two images.
    pub changes: Changes,
}

/// The offsets, leader epoch and append time of one batch in the metadata log.
#[derive(Clone, Copy, Debug)]
pub struct Batch {
    /// The offset of the batch's first record.
    pub base_offset: Offset,
    /// The offset of the batch's last record, including control records.
    pub last_offset: Offset,
    /// The quorum's leader epoch in which the batch was written.
    pub epoch: LeaderEpoch,
    /// The batch's append time, in milliseconds since 1970.
    pub append_time_ms: i64,
}

/// Collects committed batches into deltas, and publishes images that contain no partial
/// transaction.
#[derive(Clone, Debug)]
pub struct Loader {
    image: Image,
    delta: Delta,
    in_transaction: bool,
    provenance: Provenance,
}

impl Loader {
    /// A loader that continues from `image`.
    #[must_use]
    pub fn new(image: Image) -> Self {
        Self {
            delta: Delta::new(&image),
            provenance: image.provenance,
            image,
            in_transaction: false,
        }
    }

    /// The image that was published last.
    #[must_use]
    pub fn image(&self) -> &Image {
        &self.image
    }

    /// Applies one batch of metadata records. For each metadata transaction that begins in the
    /// batch, returns the image as it was just before; the caller must publish these in order. Call
    /// [`Loader::publish`] after the last available batch.
    ///
    /// # Errors
    /// When a record contradicts the image, with its offset. The loader must not be used again.
    pub fn load(
        &mut self,
        batch: Batch,
        records: &[MetadataRecord],
    ) -> Result<Vec<Loaded>, (Offset, ReplayError)> {
        let mut published = Vec::new();
        for (index, record) in (0i64..).zip(records) {
            let offset = batch.base_offset + index;
            match record {
                MetadataRecord::BeginTransaction(_) => {
                    published.extend(self.flush());
                    self.begin()
                }
                MetadataRecord::EndTransaction(_) => self.end("EndTransactionRecord"),
                MetadataRecord::AbortTransaction(_) => {
                    self.delta = Delta::new(&self.image);
                    self.end("AbortTransactionRecord")
                }
                record => self.delta.replay(record),
            }
            .map_err(|error| (offset, error))?;
            self.provenance =
                Provenance { offset, epoch: batch.epoch, last_timestamp_ms: batch.append_time_ms };
        }

        self.provenance = Provenance {
            offset: batch.last_offset,
            epoch: batch.epoch,
            last_timestamp_ms: batch.append_time_ms,
        };
        Ok(published)
    }

    /// Returns the metadata loaded so far, for publishing; `None` while a metadata transaction is
    /// open.
    #[must_use]
    pub fn publish(&mut self) -> Option<Loaded> {
        if self.in_transaction { None } else { self.flush() }
    }

    /// Replaces the metadata image with one built from a snapshot's records.
    ///
    /// # Errors
    /// When a record contradicts those before it, with its index.
    pub fn load_snapshot(
        &mut self,
        provenance: Provenance,
        records: impl IntoIterator<Item = MetadataRecord>,
    ) -> Result<Loaded, (usize, ReplayError)> {
        let base = self.image.clone();
        let mut delta = Delta::for_snapshot(&base);
        for (index, record) in records.into_iter().enumerate() {
            delta.replay(&record).map_err(|error| (index, error))?;
        }
        let (image, changes) = delta.apply(provenance);
        *self = Self::new(image.clone());
        Ok(Loaded { base, image, changes })
    }

    fn begin(&mut self) -> Result<(), ReplayError> {
        let record = "BeginTransactionRecord";
        if self.in_transaction {
            return Err(ReplayError::Transaction { record, why: "a transaction is open" });
        }
        self.in_transaction = true;
        Ok(())
    }

    fn end(&mut self, record: &'static str) -> Result<(), ReplayError> {
        if !self.in_transaction {
            return Err(ReplayError::Transaction { record, why: "no transaction is open" });
        }
        self.in_transaction = false;
        Ok(())
    }

    fn flush(&mut self) -> Option<Loaded> {
        if self.in_transaction || self.provenance == self.image.provenance {
            return None;
        }
        let base = self.image.clone();
        let delta = std::mem::replace(&mut self.delta, Delta::new(&base));
        let (image, changes) = delta.apply(self.provenance);
        self.image = image.clone();
        self.delta = Delta::new(&image);
        Some(Loaded { base, image, changes })
    }
}
