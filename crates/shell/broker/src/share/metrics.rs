//! Counters of all share partitions of a broker.

use headwater_share::Acknowledgement;

use crate::metrics::Counter;

#[derive(Debug, Default)]
pub(crate) struct ShareMetrics {
    /// Records that were delivered, counted once per delivery.
    pub(crate) acquired: Counter,
    /// Acknowledged records, indexed by the type's number on the wire: gap, accept, release,
    /// reject, renew.
    pub(crate) acknowledged: [Counter; 5],
    /// The number of records successfully written to dead-letter topics.
    pub(crate) dead_letters: Counter,
    /// Attempts to write dead letters that failed.
    pub(crate) dead_letter_failures: Counter,
    /// Writes to the share coordinator that failed after their retries.
    pub(crate) state_write_failures: Counter,
}

impl ShareMetrics {
    /// Counts acknowledgements that have passed validation.
    pub(super) fn count(&self, acknowledgements: &[Acknowledgement]) {
        for Acknowledgement { first_offset, last_offset, types } in acknowledgements {
            let each = if types.len() == 1 {
                last_offset.0.abs_diff(first_offset.0).saturating_add(1)
            } else {
                1
            };
            for counter in
                types.iter().filter_map(|kind| self.acknowledged.get(usize::try_from(*kind).ok()?))
            {
                counter.add_shared(each);
            }
        }
    }
}
