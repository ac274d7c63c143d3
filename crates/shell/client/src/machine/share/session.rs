//! A share session with one broker. Only one request is in flight at a time, because ShareFetch and
//! ShareAcknowledge both increment the same session epoch.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

use headwater_base::TopicIdPartition;

const INITIAL_EPOCH: i32 = 0;
const FINAL_EPOCH: i32 = -1;

/// The acknowledge types of the protocol.
pub(crate) mod kind {
    pub(crate) const GAP: i8 = 0;
    pub(crate) const ACCEPT: i8 = 1;
    pub(crate) const RELEASE: i8 = 2;
    pub(crate) const REJECT: i8 = 3;
    pub(crate) const RENEW: i8 = 4;
}

/// Consecutive offsets with one acknowledge type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Run {
    pub first: i64,
    pub last: i64,
    pub kind: i8,
}

/// Returns the offsets in the `acquired` range that have no record. `records` lists, in ascending
/// order, the offsets that do have one.
pub(crate) fn gaps(
    acquired: RangeInclusive<i64>,
    records: impl IntoIterator<Item = i64>,
    kind: i8,
) -> Vec<Run> {
    let mut runs = Vec::new();
    let mut first = *acquired.start();
    for offset in records.into_iter().chain([acquired.end().saturating_add(1)]) {
        if offset > first {
            runs.push(Run { first, last: offset - 1, kind });
        }
        first = offset.saturating_add(1);
    }
    runs
}

/// Acknowledgements for one partition, which succeed or fail together.
#[derive(Debug)]
pub(crate) struct Acknowledgements<T> {
    pub partition: TopicIdPartition,
    pub runs: Vec<Run>,
    /// The caller that waits for the result of these share acknowledgements. With `None`, they do
    /// not trigger a request, but are sent with the next one.
    pub receiver: Option<T>,
}

impl<T> Acknowledgements<T> {
    fn is_renewal(&self) -> bool {
        self.runs.first().is_some_and(|run| run.kind == kind::RENEW)
    }
}

/// The share session fields of a ShareFetch or ShareAcknowledge request: the epoch, added and
/// forgotten partitions, and acknowledgements.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct SessionRequest {
    pub is_fetch: bool,
    pub is_renewal: bool,
    pub epoch: i32,
    /// The partitions that are new to the session or have acknowledgements.
    pub partitions: BTreeMap<TopicIdPartition, Vec<Run>>,
    pub forgotten: Vec<TopicIdPartition>,
}

#[derive(Debug)]
pub(crate) struct ShareSession<T> {
    epoch: i32,
    /// Counts lost sessions. Records of an earlier generation can no longer be acknowledged.
    generation: u64,
    partitions: BTreeSet<TopicIdPartition>,
    waiting: VecDeque<Acknowledgements<T>>,
    in_flight: Option<Vec<Acknowledgements<T>>>,
}

impl<T> Default for ShareSession<T> {
    fn default() -> Self {
        Self {
            epoch: INITIAL_EPOCH,
            generation: 0,
            partitions: BTreeSet::new(),
            waiting: VecDeque::new(),
            in_flight: None,
        }
    }
}

impl<T> ShareSession<T> {
    pub(crate) fn generation(&self) -> u64 {
        self.generation
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.epoch == INITIAL_EPOCH && self.in_flight.is_none()
    }

    /// Whether a caller still waits for the result of an acknowledgement.
    pub(crate) fn has_receivers(&self) -> bool {
        self.waiting.iter().chain(self.in_flight.iter().flatten()).any(|it| it.receiver.is_some())
    }

    /// Queues acknowledgements to be sent with a later request. They must be for records acquired
    /// in the current share session.
    pub(crate) fn acknowledge(&mut self, acknowledgements: Acknowledgements<T>) {
        self.waiting.push_back(acknowledgements);
    }

    /// Builds the session's next request: a ShareFetch of the `wanted` partitions with the pending
    /// acknowledgements, or only the acknowledgements if `wanted` is empty.
    pub(crate) fn next_request(
        &mut self,
        wanted: &BTreeSet<TopicIdPartition>,
    ) -> Option<SessionRequest> {
        if self.in_flight.is_some() || wanted.is_empty() && !self.has_receivers() {
            return None;
        }
        let mut request = self.take_acknowledgements();
        // Do not fetch while more acknowledgements are queued, because a long-polling ShareFetch
        // would delay them.
        request.is_fetch = !wanted.is_empty() && !request.is_renewal && self.waiting.is_empty();
        if request.is_fetch {
            for partition in wanted.difference(&self.partitions) {
                request.partitions.entry(*partition).or_default();
            }
            // The broker adds every partition in a ShareFetch to the session, so list those sent
            // only for their acknowledgements as forgotten.
            self.partitions.extend(request.partitions.keys());
            request.forgotten = self.partitions.difference(wanted).copied().collect();
            self.partitions.clone_from(wanted);
        }
        Some(request)
    }

    /// Builds the next request for closing the share session. The final request carries the last
    /// acknowledgements and releases all other records.
    pub(crate) fn closing_request(&mut self) -> Option<SessionRequest> {
        if self.in_flight.is_some() || self.epoch == INITIAL_EPOCH {
            return None;
        }
        let mut request = self.take_acknowledgements();
        if self.waiting.is_empty() {
            (request.epoch, self.epoch) = (FINAL_EPOCH, FINAL_EPOCH);
        }
        Some(request)
    }

    /// Takes the acknowledgements for the next request. A lock renewal is sent alone: later
    /// acknowledgements name the same offsets, and a request must not name an offset twice.
    fn take_acknowledgements(&mut self) -> SessionRequest {
        let is_renewal = self.waiting.front().is_some_and(Acknowledgements::is_renewal);
        let count = if is_renewal {
            1
        } else {
            self.waiting.iter().take_while(|it| !it.is_renewal()).count()
        };
        let taken: Vec<_> = self.waiting.drain(..count).collect();

        let mut request =
            SessionRequest { is_renewal, epoch: self.epoch, ..SessionRequest::default() };
        for acknowledgements in &taken {
            request
                .partitions
                .entry(acknowledgements.partition)
                .or_default()
                .extend(&acknowledgements.runs);
        }

        for runs in request.partitions.values_mut() {
            runs.sort_unstable();
            runs.dedup_by(|next, run| {
                let continues =
                    run.kind == next.kind && run.last.checked_add(1) == Some(next.first);
                if continues {
                    run.last = next.last;
                }
                continues
            });
        }

        self.in_flight = Some(taken);
        request
    }

    /// Advances the share session after a response without a top-level error. Returns the
    /// acknowledgements that the response has results for.
    pub(crate) fn succeeded(&mut self) -> Vec<Acknowledgements<T>> {
        if self.epoch == FINAL_EPOCH {
            return self.lost();
        }
        self.epoch = self.epoch.checked_add(1).unwrap_or(1);
        self.in_flight.take().unwrap_or_default()
    }

    /// Resets the share session after a request failed as a whole, so that the next one opens a new
    /// session. Returns all in-flight and queued acknowledgements, which have failed too.
    pub(crate) fn lost(&mut self) -> Vec<Acknowledgements<T>> {
        let old =
            std::mem::replace(self, Self { generation: self.generation + 1, ..Self::default() });
        old.in_flight.into_iter().flatten().chain(old.waiting).collect()
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, Uuid};

    use super::*;

    const A: TopicIdPartition =
        TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
    const B: TopicIdPartition =
        TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(1) };

    fn run(first: i64, last: i64, kind: i8) -> Run {
        Run { first, last, kind }
    }

    fn opened() -> ShareSession<()> {
        let mut session = ShareSession::default();
        let request = session.next_request(&[A].into()).unwrap();
        assert_eq!(
            (request.epoch, request.is_fetch, request.partitions),
            (0, true, [(A, vec![])].into())
        );
        assert_eq!(session.next_request(&[A].into()), None, "one request at a time");
        session.succeeded();
        session
    }

    fn acknowledge(session: &mut ShareSession<()>, runs: &[Run]) {
        let receiver = (runs[0].kind != kind::GAP).then_some(());
        session.acknowledge(Acknowledgements { partition: A, runs: runs.to_vec(), receiver });
    }

    #[test]
    fn offsets_without_records_are_gaps() {
        assert_eq!(gaps(3..=9, [4, 5, 8], 0), [run(3, 3, 0), run(6, 7, 0), run(9, 9, 0)]);
        assert_eq!(gaps(3..=4, [3, 4], 0), []);
    }

    #[test]
    fn a_fetch_carries_sorted_acknowledgements_also_for_a_partition_that_it_forgets() {
        let mut session = opened();
        acknowledge(&mut session, &[run(2, 2, kind::GAP)]);
        assert_eq!(session.next_request(&BTreeSet::new()), None, "gaps wait for another request");
        acknowledge(
            &mut session,
            &[run(0, 0, kind::ACCEPT), run(1, 1, kind::ACCEPT), run(3, 3, kind::ACCEPT)],
        );
        let request = session.next_request(&[B].into()).unwrap();
        let runs = vec![run(0, 1, kind::ACCEPT), run(2, 2, kind::GAP), run(3, 3, kind::ACCEPT)];
        assert_eq!(
            (request.epoch, request.partitions, request.forgotten),
            (1, [(A, runs), (B, vec![])].into(), vec![A])
        );
    }

    #[test]
    fn a_renewal_goes_alone_and_the_final_request_comes_last() {
        let mut session = opened();
        acknowledge(&mut session, &[run(0, 5, kind::RENEW)]);
        acknowledge(&mut session, &[run(0, 5, kind::ACCEPT)]);
        let request = session.closing_request().unwrap();
        assert_eq!((request.epoch, request.is_renewal, request.is_fetch), (1, true, false));
        assert_eq!(session.succeeded().len(), 1);
        let request = session.closing_request().unwrap();
        assert_eq!(
            (request.epoch, request.partitions),
            (-1, [(A, vec![run(0, 5, kind::ACCEPT)])].into())
        );
        assert_eq!(session.succeeded().len(), 1);
        assert!(session.is_closed());
    }

    #[test]
    fn a_lost_session_fails_its_acknowledgements_and_the_next_opens_without_any() {
        let mut session = opened();
        acknowledge(&mut session, &[run(0, 0, kind::ACCEPT)]);
        session.next_request(&BTreeSet::new()).unwrap();
        acknowledge(&mut session, &[run(1, 1, kind::ACCEPT)]);
        assert_eq!((session.lost().len(), session.generation()), (2, 1));
        let request = session.next_request(&[A].into()).unwrap();
        assert_eq!((request.epoch, request.partitions), (0, [(A, vec![])].into()));
    }
}
