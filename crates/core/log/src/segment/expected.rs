//! Checks a segment against its manifest entry, and handles a segment whose last batches are
//! missing.

use std::ops::Range;

use headwater_base::Offset;

use super::scan::BatchScan;
use super::{Segment, State};
use crate::aside::{AsideKind, SetAside, keep_bytes};
use crate::damage::Damage;
use crate::error::LogError;
use crate::index::transaction::{self, Checksum, ENTRY_SIZE};
use crate::names::FileKind;
use crate::producer::AbortedTransaction;

/// A manifest entry: the expected contents of a segment's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) size: Size,
    /// The segment's largest timestamp; −1 if unknown.
    pub(crate) max_timestamp: i64,
    pub(crate) transaction_index: Checksum,
}

/// The expected size of a segment's `.log` file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Size {
    /// The segment is active, so its file must exist but may grow.
    Active,
    /// The segment is closed, and its `.log` file must have exactly this many bytes.
    Closed(u64),
    /// Batches are missing at the end of the file.
    Incomplete,
}

impl Entry {
    /// A manifest entry with a segment size but no information about the indexes.
    pub(crate) fn new(size: Size) -> Entry {
        Entry { size, max_timestamp: -1, transaction_index: Checksum::of(&[]) }
    }
}

/// A segment's maximum timestamp and transaction index checksum as stored in the log's manifest. An
/// index that contradicts them is rebuilt from the batches.
#[derive(Default)]
pub(super) struct Expected {
    pub(super) max_timestamp: Option<i64>,
    pub(super) transaction_index: Option<Checksum>,
    /// The offset from which log recovery rebuilds the transaction index. Entries for markers at or
    /// after it need not match the stored checksum.
    recovered_from: Option<Offset>,
}

impl Expected {
    pub(super) fn accepts_transactions(
        &self,
        bytes: &[u8],
        entries: &[AbortedTransaction],
    ) -> bool {
        let Some(checksum) = self.transaction_index else { return true };
        let is_recovered = |entry: &AbortedTransaction| {
            self.recovered_from.is_some_and(|from| entry.last_offset >= from)
        };
        bytes.get(..checksum.len).map(Checksum::of) == Some(checksum)
            && entries.get(checksum.len / ENTRY_SIZE).is_none_or(is_recovered)
    }
}

impl State {
    /// Whether to keep using a transaction index that has no checksum instead of rebuilding it.
    /// True if the segment has a corrupt range, whose transaction markers a rebuild would miss.
    pub(super) fn keeps_unverified_transactions(&self) -> bool {
        self.expected.transaction_index.is_some_and(|checksum| checksum.len == 0)
            && self.damage.iter().any(|damage| !damage.is_missing())
    }

    /// Recomputes the expected checksum of the segment's transaction index if aborted transactions
    /// were added since it was last computed.
    pub(super) fn update_checksum(&mut self) {
        let Some(aborted) = &self.aborted else { return };
        if self
            .expected
            .transaction_index
            .is_none_or(|known| known.len != aborted.len() * ENTRY_SIZE)
        {
            let mut bytes = Vec::new();
            aborted.iter().for_each(|entry| transaction::encode(entry, &mut bytes));
            self.expected.transaction_index = Some(Checksum::of(&bytes));
        }
    }
}

impl Segment {
    /// Stores the segment's largest timestamp and transaction index checksum as listed in the log's
    /// manifest file. The segment's indexes are checked against these values when they are read.
    pub(crate) fn expect(&self, entry: &Entry, recovered_from: Option<Offset>) {
        let mut state = self.lock();
        let max_timestamp = Some(entry.max_timestamp);
        state.expected = Expected {
            max_timestamp,
            transaction_index: Some(entry.transaction_index),
            recovered_from,
        };
        if state.max_timestamp.is_some_and(|max| max.timestamp < entry.max_timestamp) {
            state.forget_indexes();
        }
    }

    pub(crate) fn manifest_entry(&self, is_active: bool) -> Result<Entry, LogError> {
        let size = match self.missing() {
            Some(_) => Size::Incomplete,
            None if is_active => Size::Active,
            None => Size::Closed(self.size()?),
        };
        let mut entry = Entry::new(size);
        let mut state = self.lock();
        self.check_retired(&state)?;
        state.update_checksum();
        entry.transaction_index =
            state.expected.transaction_index.unwrap_or(entry.transaction_index);
        if matches!(size, Size::Closed(_)) {
            let loaded = state.max_timestamp.map(|max| max.timestamp);
            entry.max_timestamp = loaded.or(state.expected.max_timestamp).unwrap_or(-1);
        }
        Ok(entry)
    }

    /// The offsets between the last batch and the next segment, if their batches are known to be
    /// missing.
    pub(crate) fn missing(&self) -> Option<Range<Offset>> {
        self.lock()
            .damage
            .last()
            .filter(|damage| damage.is_missing())
            .map(|damage| damage.offsets.clone())
    }

    /// Sets the offset range that this segment has lost (see [`Segment::missing`]). An empty range
    /// means that the segment is complete.
    pub(crate) fn set_missing(&self, offsets: Range<Offset>) -> Result<(), LogError> {
        let size = self.size()?;
        let mut damage = self.damage();
        damage.retain(|damage| !damage.is_missing());
        if !offsets.is_empty() {
            let cause = "the file was deleted, truncated or replaced".to_owned();
            damage.push(Damage {
                file: self.path(FileKind::Log),
                bytes: size..size,
                offsets,
                cause,
            });
        }
        self.set_damage(damage);
        Ok(())
    }

    /// Truncates the segment after its last valid batch. Returns the offset after that batch, and
    /// the backup file with the removed bytes, if any.
    pub(crate) fn keep_valid_prefix(
        &self,
        now_ms: i64,
    ) -> Result<(Offset, Option<SetAside>), LogError> {
        let file = self.batches_file()?;
        let size = self.size()?;
        let mut scan = BatchScan::new(file.clone(), 0, size, self.base);
        while let Some(Ok(_)) = scan.next().map_err(self.failed(FileKind::Log))? {}
        let label = (AsideKind::Uncommitted, scan.expected(), now_ms);
        let aside = keep_bytes(self.disk.as_ref(), &self.dir, &file, scan.position()..size, label)?;
        self.replace_tail(scan.position(), &[])?;
        Ok((scan.expected(), aside))
    }

    /// Truncates a closed segment's file at `position`, appends `batches`, and syncs it.
    pub(crate) fn replace_tail(&self, position: u64, batches: &[u8]) -> Result<(), LogError> {
        let file = self.batches_file()?;
        let written = file.truncate(position).and_then(|()| file.write_at(batches, position));
        written.and_then(|()| file.sync_data()).map_err(self.failed(FileKind::Log))?;
        let mut state = self.lock();
        state.allocated = position + batches.len() as u64;
        state.size = Some(state.allocated);
        state.first_timestamp = None;
        state.distrust_indexes();
        Ok(())
    }
}
