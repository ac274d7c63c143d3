//! The progress of a stream thread's [drain](crate::Running::drain).
//!
//! The tasks first go on until they have released the records that they held for reordering when
//! the drain began. Only then do they stop taking input, because a release needs a watermark.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use headwater_client::TopicPartition;

use crate::instance::DrainRequest;

/// A task, and the timestamps of the records that it holds.
type Held<Id> = (Id, RangeInclusive<i64>);

pub(super) struct Drain<Id> {
    /// The callers who had asked when the drain began. Later ones wait for the next drain.
    callers: Vec<DrainRequest>,
    /// The latest timestamp that each task held then.
    held_until: BTreeMap<Id, i64>,
}

impl<Id: Ord> Drain<Id> {
    pub(super) fn new() -> Self {
        Self { callers: Vec::new(), held_until: BTreeMap::new() }
    }

    /// Begins a drain for the `requests` unless one is running. Returns whether the tasks must stop
    /// taking input.
    pub(super) fn advance(
        &mut self,
        requests: impl FnOnce() -> Vec<DrainRequest>,
        mut held: impl Iterator<Item = Held<Id>>,
    ) -> bool {
        self.callers.retain(|caller| !caller.is_closed());
        if !self.callers.is_empty() {
            let is_awaited = |(task, times): Held<Id>| {
                self.held_until.get(&task).is_some_and(|until| times.start() <= until)
            };
            return !held.any(is_awaited);
        }

        self.callers = requests();
        if self.callers.is_empty() {
            return false;
        }
        self.held_until = held.map(|(task, times)| (task, *times.end())).collect();
        self.held_until.is_empty()
    }

    pub(super) fn complete(&mut self, partitions: &[TopicPartition]) {
        for caller in self.callers.drain(..) {
            // A caller may have stopped waiting.
            let _ = caller.send(partitions.to_vec());
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_runtime::sync::oneshot;

    use super::*;

    #[test]
    fn input_stops_only_after_the_records_that_were_held_at_the_request() {
        let mut drain = Drain::new();
        assert!(!drain.advance(Vec::new, [].into_iter()));

        let (caller, _outcome) = oneshot::channel();
        assert!(!drain.advance(|| vec![caller], [(1, 10..=20)].into_iter()));
        assert!(!drain.advance(Vec::new, [(1, 20..=30)].into_iter()));
        assert!(drain.advance(Vec::new, [(1, 21..=30), (2, 0..=5)].into_iter()));

        drain.complete(&[]);
        assert!(!drain.advance(Vec::new, [].into_iter()));
    }

    #[test]
    fn a_drain_ends_with_its_last_caller() {
        let mut drain = Drain::<i32>::new();
        let (caller, outcome) = oneshot::channel();
        assert!(drain.advance(|| vec![caller], [].into_iter()));

        drop(outcome);
        assert!(!drain.advance(Vec::new, [].into_iter()));
    }
}
