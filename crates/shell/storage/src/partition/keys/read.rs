//! Reads the committed records of one key.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::key_versions::KeyStart;
use headwater_base::{LeaderEpoch, Offset};
use headwater_key_marks::KeyHash;
use headwater_log::keys::{KeyVersion, Visible, select_records};
use headwater_records::{BatchView, Scratch};
use headwater_runtime::sync::{lock, oneshot};

use super::Unusable;
use crate::partition::{Committed, Partition};

/// The most offsets that one read looks up.
const MAX_OFFSETS: usize = 4096;
/// A read ends after this many bytes of the log, however few of them belong to its key.
const MAX_LOG_BYTES: usize = 32 << 20;

/// The parameters of a read by key.
#[derive(Clone, Debug)]
pub struct KeyReadRequest {
    /// The key.
    pub key: Vec<u8>,
    /// The first record to return.
    pub start: KeyStart,
    /// The read ends with the batch that reaches this size.
    pub max_bytes: usize,
    /// The current leader epoch known to the client.
    pub current_leader_epoch: LeaderEpoch,
}

/// The result of a read by key.
#[derive(Debug)]
pub struct KeyRead {
    /// The key's version.
    pub version: u64,
    /// Batches with only the key's records, which keep their offsets.
    pub records: Vec<u8>,
    /// Where the next read starts, if the key has more records.
    pub next: Option<Offset>,
    /// If present, the result may be shown only after this has reported a commit.
    pub commit: Option<oneshot::Receiver<Committed>>,
}

impl Partition {
    /// Reads a key's committed records. Runs on an I/O thread.
    ///
    /// # Errors
    /// INVALID_REQUEST for a topic without key versions, INVALID_PARTITIONS for a key of another
    /// partition, POLICY_VIOLATION if the log has such keys, and OFFSET_NOT_AVAILABLE while the
    /// index is being built. Also fails if this node is not the leader, or cannot read the log.
    pub fn read_key(self: &Arc<Self>, request: &KeyReadRequest) -> Result<KeyRead, ErrorCode> {
        self.state().check_epoch(self, request.current_leader_epoch)?;
        let (epoch, _) = self.state().check_leads(self)?;
        if !self.has_key_versions() {
            return Err(ErrorCode::InvalidRequest);
        }
        if self.placement().other_partition(&request.key).is_some() {
            return Err(ErrorCode::InvalidPartitions);
        }

        let scratch = &mut Scratch::new();
        let (last, offsets, last_erasure) =
            self.locate_key(request, scratch).map_err(Unusable::code)?;

        let (mut records, mut log_bytes, mut has_missed) = (Vec::new(), 0, false);
        let mut from = offsets.first().copied().unwrap_or(last.offset + 1);
        let plan = self.state().log.plan_read(from, Offset(i64::MAX)).ok().flatten();
        let (mut unread, mut buffer) = (&offsets[..], Vec::new());
        while let Some(&first) = unread.first()
            && records.len() < request.max_bytes.max(1)
            && log_bytes < MAX_LOG_BYTES
        {
            let batch = match plan.as_ref().and_then(|plan| plan.read_single(first, &mut buffer)) {
                Some(batch) => Some(batch),
                None => self.search_batch(first, &mut buffer)?,
            };
            log_bytes += batch.map_or(0, |batch| batch.size());
            // If the cleaner has removed the record's batch, this is a later and maybe aborted one.
            let batch = batch.filter(|it| it.base_offset <= first);
            let end = batch.map_or(first, |batch| batch.last_offset().max(first));
            let (wanted, rest) = unread.split_at(unread.partition_point(|it| *it <= end));
            (unread, from) = (rest, wanted[wanted.len() - 1] + 1);

            let before = records.len();
            if let Some(batch) = batch {
                let selected = select_records(&batch, &request.key, first..=from + -1, scratch);
                records.extend(selected.map_err(|_| ErrorCode::CorruptMessage)?);
            }
            has_missed |= records.len() == before;
        }

        // An erasure that has overtaken this read would leave it with a part of the old history.
        let present = || lock(&self.keys.slot).index.as_ref().map(|index| index.last_erasure());
        if has_missed && present() != Some(last_erasure) {
            return Err(ErrorCode::OffsetNotAvailable);
        }

        // In one leader epoch the log only grows.
        let mut state = self.state();
        if state.check_leads(self)?.0 != epoch {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        let commit = self.commit_of(&mut state, last.decided_at);
        let next = (from <= last.offset).then_some(from);
        Ok(KeyRead { version: last.version, records, next, commit })
    }

    /// Reads the first batch that ends at or after `offset` as a fetch would. Its checksum is verified
    /// here, because the client gets the records in a new batch.
    fn search_batch<'b>(
        self: &Arc<Self>,
        offset: Offset,
        buffer: &'b mut Vec<u8>,
    ) -> Result<Option<BatchView<'b>>, ErrorCode> {
        *buffer = self.read_batches(offset, 0)?;
        let Ok(batch) = BatchView::parse(buffer) else { return Ok(None) };
        batch.verify_crc().map(|()| Some(batch)).map_err(|_| ErrorCode::CorruptMessage)
    }

    /// The key's last record, the offsets of the first records to read, and the partition's last
    /// erasure.
    fn locate_key(
        self: &Arc<Self>,
        KeyReadRequest { key, start, .. }: &KeyReadRequest,
        scratch: &mut Scratch,
    ) -> Result<(KeyVersion, Vec<Offset>, Offset), Unusable> {
        let slot = &mut *lock(&self.keys.slot);
        self.catch_up_index(slot, scratch)?;
        let (key, visible) = (KeyHash::of(key), self.visible());
        let erased_to = self.note_marks(slot)?.mark_of(key);
        let unerased = Visible { log_start: visible.log_start.max(erased_to), ..visible };

        let index = self.current_index(slot, scratch)?;
        let located = index.version(key, visible.log_start).and_then(|last| {
            Ok((last, index.offsets(key, *start, unerased, MAX_OFFSETS)?, index.last_erasure()))
        });
        located.map_err(|error| self.index_failed(slot, &error))
    }
}
