//! Hides erased records from consumers until they have been removed from the segments.
//!
//! A fetch must not wait for the index's lock, so the marks that this replica has yet to carry out
//! are published beside it. Only a fetch below such a mark is decoded. Followers get the stored
//! batches, and carry the marks out themselves.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{Offset, ProducerEpoch, ProducerId};
use headwater_log::compact::Erased;
use headwater_log::keys::{KeyError, LogMark};
use headwater_log::{LogError, LogSlice, ReadMode, names};
use headwater_records::{Attributes, BatchHeader, Scratch, batches, empty_batch};
use headwater_runtime::sync::lock;

use super::{Keys, Slot, Unusable};
use crate::buffer_file::BufferFile;
use crate::partition::{NotCached, ParkedFetch, Partition, PartitionRead, ReadRequest, Role};

/// The size at which a read below a pending mark ends, because it is built in memory.
const MAX_HIDING_BYTES: u64 = 1 << 20;

#[derive(Default)]
pub(super) struct Marks {
    known: Option<KnownMarks>,
    /// Counts the changes of the stored progress, so that nothing older is published after one.
    pub(super) changes: u64,
}

/// What the index had found of erasures when it ended at `indexed_to`.
#[derive(Clone)]
pub(super) struct KnownMarks {
    pub(super) indexed_to: Offset,
    truncations: u64,
    last_erasure: Offset,
    /// Set if the index was at the log's end in this role, in which only this replica adds marks.
    is_complete_as: Option<Role>,
    /// The erasures that this replica has yet to carry out, including uncommitted ones.
    pub(super) pending: Arc<Erased>,
}

impl Keys {
    pub(super) fn forget_marks(&self) {
        lock(&self.marks).known = None;
    }

    /// Must follow each change of the stored progress.
    pub(in crate::partition) fn progress_changed(&self) {
        let mut marks = lock(&self.marks);
        (marks.known, marks.changes) = (None, marks.changes + 1);
    }
}

impl Partition {
    /// The file with the end of the marks that this replica has carried out.
    pub(super) fn progress_path(&self) -> String {
        format!("{}/{}", self.name, names::ERASED)
    }

    /// What is known of the marks, and whether it covers the whole log.
    pub(super) fn known_marks(&self) -> Option<(KnownMarks, bool)> {
        // The state is read first, so that a mark from before that is in the result.
        let (truncations, log_end, role) = {
            let state = self.state();
            (state.truncations, state.log.log_end_offset(), state.role)
        };
        let known =
            lock(&self.keys.marks).known.clone().filter(|it| it.truncations == truncations)?;
        let is_complete = known.indexed_to >= log_end || known.is_complete_as == Some(role);
        Some((known, is_complete))
    }

    /// Publishes the pending erasures of the index, and returns them.
    pub(super) fn note_marks(&self, slot: &mut Slot) -> Result<Arc<Erased>, Unusable> {
        let index = slot.index.as_deref().ok_or(Unusable::Behind)?;
        let (indexed_to, last_erasure) = (index.end_offset(), index.last_erasure());
        let (truncations, is_complete_as) = {
            let state = self.state();
            state.check_indexable(self)?;
            if !index.matches(&state.log, self.placement()) {
                return Err(Unusable::Behind);
            }
            let adds_marks = self.leads() && !self.settings.load().topic.headwater_copy;
            let is_complete = adds_marks && indexed_to == state.log.log_end_offset();
            (state.truncations, is_complete.then_some(state.role))
        };

        let changes = {
            let mut marks = lock(&self.keys.marks);
            match marks.known.as_mut().filter(|it| it.truncations == truncations) {
                // An index that is derived again knows less for a while.
                Some(known)
                    if known.last_erasure == last_erasure || known.indexed_to > indexed_to =>
                {
                    known.indexed_to = known.indexed_to.max(indexed_to);
                    known.is_complete_as = is_complete_as.or(known.is_complete_as);
                    return Ok(Arc::clone(&known.pending));
                }
                _ => marks.changes,
            }
        };

        let pending = match last_erasure < Offset::ZERO {
            true => Ok(Erased::default()),
            false => {
                self.stored_progress().map_err(KeyError::from).and_then(|it| index.erasures(it))
            }
        };
        let pending = Arc::new(pending.map_err(|error| self.index_failed(slot, &error))?);
        if !pending.marks().is_empty() {
            self.directory().keys_changed.notify_one();
        }

        let mut marks = lock(&self.keys.marks);
        if marks.changes == changes {
            let pending = Arc::clone(&pending);
            marks.known =
                Some(KnownMarks { indexed_to, truncations, last_erasure, is_complete_as, pending });
        }
        Ok(pending)
    }

    /// The offset below which this replica has carried out all marks.
    fn stored_progress(&self) -> Result<Offset, LogError> {
        let stored = LogMark::read(&*self.directory().disk, &self.progress_path())?;
        Ok(stored.filter(|it| it.holds(&self.state().log)).map_or(Offset::ZERO, |it| it.offset))
    }

    /// The erasures that this replica has yet to carry out; `None` while its index is being built.
    fn pending_erasures(
        self: &Arc<Self>,
        mode: ReadMode,
    ) -> Result<Option<Arc<Erased>>, NotCached> {
        if let Some((known, true)) = self.known_marks() {
            return Ok(Some(known.pending));
        }
        if mode == ReadMode::CachedOnly {
            return Err(NotCached);
        }

        let slot = &mut *lock(&self.keys.slot);
        let caught_up = self.catch_up_index(slot, &mut Scratch::new());
        // The index cannot pass damage, but the records around that must stay readable.
        Ok(match caught_up.is_err() && !self.damage().is_empty() {
            true => Some(self.note_marks(slot).unwrap_or_default()),
            false => caught_up.and_then(|()| self.note_marks(slot)).ok(),
        })
    }

    /// Reads for a consumer of a topic with key versions.
    pub(in crate::partition) fn read_unerased(
        self: &Arc<Self>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<PartitionRead, NotCached> {
        // The marks are taken first, because they stop being pending when a segment is replaced.
        let Some(erased) = self.pending_erasures(mode)? else {
            let nothing = ReadRequest { max_bytes: 0, min_one_batch: false, ..*request };
            return self.read_stored(mode, &nothing, park);
        };
        if request.from > erased.last_offset() {
            return self.read_stored(mode, request, park);
        }
        if mode == ReadMode::CachedOnly {
            return Err(NotCached);
        }

        let request =
            ReadRequest { max_bytes: request.max_bytes.min(MAX_HIDING_BYTES), ..*request };
        let read = self.read_stored(mode, &request, park)?;
        let Some(slice) = &read.slice else { return Ok(read) };
        Ok(match self.read_slice(slice).and_then(|bytes| without_erased(&bytes, &erased)) {
            Ok(None) => read,
            // A failover can still undo the erasure, and the consumer would have skipped records.
            Ok(Some(_)) if erased.last_offset() >= read.high_watermark => {
                PartitionRead { slice: None, available: 0, goes_on: false, ..read }
            }
            Ok(Some(bytes)) => {
                let (len, file) = (bytes.len() as u64, Arc::new(BufferFile(bytes)));
                let slice = Some(LogSlice { file, position: 0, len, ..slice.clone() });
                PartitionRead { slice, ..read }
            }
            Err(code) => PartitionRead::error(code),
        })
    }
}

/// The batches without their erased records; `None` if they have none.
fn without_erased(bytes: &[u8], erased: &Erased) -> Result<Option<Vec<u8>>, ErrorCode> {
    let (mut kept, mut last_changed, scratch) = (Vec::new(), None, &mut Scratch::new());
    for batch in batches(bytes).map_while(Result::ok) {
        batch.verify_crc().map_err(|_| ErrorCode::CorruptMessage)?;
        let stripped = erased.strip(&batch, scratch).map_err(|_| ErrorCode::CorruptMessage)?;
        last_changed = stripped.as_ref().map(|_| *batch.header()).or(last_changed);
        kept.extend_from_slice(stripped.as_deref().unwrap_or(batch.bytes()));
    }
    Ok(last_changed.map(|last| if kept.is_empty() { filler(&last) } else { kept }))
}

/// An empty batch without a producer, as for an accepted loss. A fetch continues after such a one.
fn filler(header: &BatchHeader) -> Vec<u8> {
    empty_batch(&BatchHeader {
        attributes: Attributes::default(),
        producer_id: ProducerId::NONE,
        producer_epoch: ProducerEpoch::NONE,
        base_sequence: -1,
        max_timestamp: 0,
        ..*header
    })
}
