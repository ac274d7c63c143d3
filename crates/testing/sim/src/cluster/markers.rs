//! Tracks the transactions in the committed batches of one partition.
//!
//! | invariant | |
//! |---|---|
//! | `one_transaction_at_once` | a producer writes in another epoch only when its transaction has a marker |
//! | `one_marker_decides` | a repeat of a marker that bumped the epoch has the same result, and ends no later transaction |
//! | `stable_stops_at_open` | a leader's last stable offset is not above a transaction whose marker it does not have |

use std::collections::BTreeMap;

use headwater_base::{Offset, ProducerEpoch, ProducerId};
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchView, Scratch};

use crate::invariants::{Violation, require};

#[derive(Default)]
pub(super) struct Markers {
    /// The offset of the next batch to check. All earlier batches were checked or deleted.
    next: Offset,
    /// The first offset and the epoch of each transaction without a marker.
    open: BTreeMap<ProducerId, (Offset, ProducerEpoch)>,
    /// The first offset of each completed transaction, by the offset of its marker.
    ended: BTreeMap<Offset, Offset>,
    /// Each producer's last marker that bumped its epoch, and whether it is a commit (`None` if
    /// compaction removed the record).
    decided: BTreeMap<ProducerId, (ProducerEpoch, Option<bool>)>,
}

impl Markers {
    /// Processes a committed batch. Each is processed once, from the first replica that has it.
    pub(super) fn follow(&mut self, batch: &BatchView<'_>) -> Result<(), Violation> {
        let offset = batch.base_offset;
        let producer = batch.producer_id;
        let epoch = batch.producer_epoch;
        if offset < self.next {
            return Ok(());
        }
        if offset > self.next {
            // Forget the open transactions after an offset gap, because the deleted records may
            // have included their markers.
            self.open.clear();
        }
        self.next = batch.next_offset();
        if batch.is_control() {
            return self.end(offset, producer, epoch, commits(batch));
        }
        if !batch.is_transactional() {
            return Ok(());
        }
        let (first, begun) = *self.open.entry(producer).or_insert((offset, epoch));
        require("one_transaction_at_once", begun == epoch, || {
            format!(
                "producer {producer} has {first} open in epoch {begun}, and {offset} in epoch \
                 {epoch}"
            )
        })
    }

    fn end(
        &mut self,
        offset: Offset,
        producer: ProducerId,
        epoch: ProducerEpoch,
        commits: Option<bool>,
    ) -> Result<(), Violation> {
        let open = self.open.remove(&producer);
        if let Some((_, before)) = self.decided.get(&producer).filter(|(known, _)| *known == epoch)
        {
            let agrees = before.zip(commits).is_none_or(|(before, now)| before == now);
            require("one_marker_decides", agrees && open.is_none(), || {
                format!(
                    "producer {producer} had a marker in epoch {epoch} (commit: {before:?}); \
                     that at {offset} (commit: {commits:?}) ends {open:?}"
                )
            })?;
        }
        if let Some((first, begun)) = open {
            self.ended.insert(offset, first);
            if epoch > begun {
                self.decided.insert(producer, (epoch, commits));
            }
        }
        Ok(())
    }

    /// Checks a leader's last stable offset against the transactions that begin in its log.
    ///
    /// A transaction marker above the high watermark may advance the last stable offset, as in
    /// Apache Kafka after a restart. That is safe because markers are written only once the outcome
    /// is final.
    pub(super) fn check_stable(
        &self,
        start: Offset,
        stable: Offset,
        end: Offset,
    ) -> Result<(), Violation> {
        let open = self.open.values().map(|(first, _)| *first).filter(|_| self.next >= end);
        let mut unmarked = open.chain(self.ended.range(end..).map(|(_, first)| *first));
        let passed = unmarked.find(|first| (start..stable).contains(first));
        require("stable_stops_at_open", passed.is_none(), || {
            format!("{stable} is stable in {start}..{end}, with a transaction open at {passed:?}")
        })
    }
}

fn commits(batch: &BatchView<'_>) -> Option<bool> {
    let mut space = Vec::new();
    let record = batch.records(&mut Scratch::new(), &mut space, 1 << 20).ok()?.next()?.ok()?;
    TransactionMarker::parse(record.key?, record.value?).map(|marker| marker.commit)
}

#[cfg(test)]
mod tests {
    use headwater_base::LeaderEpoch;
    use headwater_records::{BatchBuilder, BatchOptions};

    use super::*;

    /// Runs the marker check on one producer's log, written as words: `r0` is a record in epoch 0,
    /// `c1` and `a1` are commit and abort markers in epoch 1, and `..` is a deleted offset.
    fn follow(log: &str) -> Result<Markers, &'static str> {
        let mut markers = Markers::default();
        for (base_offset, word) in
            (0..).map(Offset).zip(log.split(' ')).filter(|(_, word)| *word != "..")
        {
            let producer_id = ProducerId(7);
            let producer_epoch = ProducerEpoch(word[1..].parse().expect("an epoch"));
            let bytes = if word.starts_with('r') {
                let options = BatchOptions {
                    base_offset,
                    producer_id,
                    producer_epoch,
                    transactional: true,
                    ..BatchOptions::default()
                };
                let mut builder = BatchBuilder::new(options);
                builder.append(0, None, None, &[]);
                builder.build()
            } else {
                let marker =
                    TransactionMarker { commit: word.starts_with('c'), coordinator_epoch: 0 };
                marker.batch(base_offset, LeaderEpoch(0), (producer_id, producer_epoch), 0)
            };
            markers
                .follow(&BatchView::parse(&bytes).expect("a batch"))
                .map_err(|it| it.invariant)?;
        }
        Ok(markers)
    }

    #[test]
    fn violations_in_synthetic_logs_are_detected() {
        for (log, broken) in [
            ("r0 r0 c0 a0 r0 c0", None),
            ("r0 c1 c1 r1 a2 a2", None),
            ("r0 .. r1", None),
            ("r0 r1", Some("one_transaction_at_once")),
            ("r0 c1 a1", Some("one_marker_decides")),
            ("r0 c1 r1 c1", Some("one_marker_decides")),
        ] {
            assert_eq!(follow(log).err(), broken, "{log}");
        }
    }

    #[test]
    fn a_transaction_is_open_until_the_log_has_its_marker() {
        let markers = follow("r0 c1 r1").expect("a good log");
        let holds = |start, stable, end| {
            markers.check_stable(Offset(start), Offset(stable), Offset(end)).is_ok()
        };
        assert!(holds(0, 0, 1) && holds(0, 2, 2) && holds(0, 2, 3) && holds(3, 3, 3));
        assert!(!holds(0, 1, 1) && !holds(0, 3, 3));
    }
}
