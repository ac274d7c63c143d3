//! Checksums of records with their offsets. They do not depend on batches or codecs, and are
//! comparable only within one process.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::ops::{ControlFlow, Range};

use headwater_client::admin::IsolationLevel;
use headwater_records::copy::MAX_DECOMPRESSED_BYTES;
use headwater_records::{Record, Scratch};

use crate::error::Result;
use crate::partition_log::{PartitionLog, invalid_batch};

pub(crate) fn checksum(record: &Record<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    (record.offset.0, record.timestamp, record.key, record.value).hash(&mut hasher);
    record.headers().for_each(|header| (header.key, header.value).hash(&mut hasher));
    hasher.finish()
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Digest {
    pub records: u64,
    sum: u64,
}

impl Digest {
    pub(crate) fn add(&mut self, checksum: u64) {
        self.records += 1;
        self.sum = self.sum.wrapping_add(checksum);
    }
}

impl PartitionLog<'_> {
    pub(crate) async fn digest(&self, offsets: Range<i64>) -> Result<Digest> {
        let mut digest = Digest::default();
        self.for_each_record(offsets, |record| digest.add(checksum(record))).await?;
        Ok(digest)
    }

    /// Visits the committed records with these offsets.
    pub(crate) async fn for_each_record(
        &self,
        offsets: Range<i64>,
        mut visit: impl FnMut(&Record<'_>),
    ) -> Result<()> {
        let mut scratch = Scratch::default();
        let mut space = Vec::new();
        self.for_each(offsets.clone(), IsolationLevel::ReadCommitted, |it| {
            let invalid = |error| invalid_batch(it.batch.base_offset.0, error);
            if it.is_visible {
                for record in it
                    .batch
                    .records(&mut scratch, &mut space, MAX_DECOMPRESSED_BYTES)
                    .map_err(invalid)?
                {
                    let record = record.map_err(invalid)?;
                    if offsets.contains(&record.offset.0) {
                        visit(&record);
                    }
                }
            }
            Ok(ControlFlow::Continue(()))
        })
        .await
    }
}
