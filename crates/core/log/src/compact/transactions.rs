//! Tracks ongoing transactions while compaction reads batches in order
//! (`CleanedTransactionMetadata`). Identifies aborted batches, and markers whose transaction has no
//! remaining records.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{Offset, ProducerId};
use headwater_records::BatchHeader;
use headwater_records::control::ControlType;

use crate::producer::AbortedTransaction;

struct Ongoing {
    transaction: AbortedTransaction,
    /// Whether any batch of the transaction has been read.
    observed: bool,
}

#[derive(Default)]
pub(super) struct CleanedTransactions {
    committed: BTreeSet<ProducerId>,
    aborted: BTreeMap<ProducerId, Ongoing>,
    /// Aborted transactions that start after the current read position, by first offset.
    waiting: BTreeMap<(Offset, ProducerId), AbortedTransaction>,
}

impl CleanedTransactions {
    /// Adds entries of the transaction index. Duplicates are allowed.
    pub(super) fn add(&mut self, aborted: Vec<AbortedTransaction>) {
        let keyed = |entry: AbortedTransaction| ((entry.first_offset, entry.producer_id), entry);
        self.waiting.extend(aborted.into_iter().map(keyed));
    }

    fn begin_up_to(&mut self, offset: Offset) {
        while let Some(first) = self.waiting.first_entry().filter(|first| first.key().0 <= offset) {
            let transaction = first.remove();
            let ongoing = Ongoing { transaction, observed: false };
            self.aborted.entry(transaction.producer_id).or_insert(ongoing);
        }
    }

    /// Processes a data batch. Returns true if it belongs to an aborted transaction.
    pub(super) fn on_data(&mut self, header: &BatchHeader) -> bool {
        self.begin_up_to(header.last_offset());
        if !header.is_transactional() {
            return false;
        }
        match self.aborted.get_mut(&header.producer_id) {
            Some(ongoing) => {
                ongoing.observed = true;
                true
            }
            None => {
                self.committed.insert(header.producer_id);
                false
            }
        }
    }

    /// Processes a control batch. Returns true if its transaction has no remaining records, and the
    /// aborted transaction to keep in the index, if any. `kind` is `None` for an empty batch.
    pub(super) fn on_control(
        &mut self,
        header: &BatchHeader,
        kind: Option<Option<ControlType>>,
    ) -> (bool, Option<AbortedTransaction>) {
        self.begin_up_to(header.last_offset());
        match kind {
            None => (true, None),
            Some(Some(ControlType::Abort)) => match self.aborted.remove(&header.producer_id) {
                Some(ongoing) if ongoing.observed => (false, Some(ongoing.transaction)),
                _ => (true, None),
            },
            Some(Some(ControlType::Commit)) => (!self.committed.remove(&header.producer_id), None),
            Some(_) => (false, None),
        }
    }
}
