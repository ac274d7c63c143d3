//! Detects records that return to their source partition, as they do if another mirror copies the
//! target back under the same name.
//!
//! A mirror must not mark the records, and the other mirror can be any program. So the task watches
//! one record of each partition. It has returned if an equal record, with the same timestamp, is
//! appended to the source after the task has read it.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::Duration;

use headwater_client::{ConsumedRecord, TopicPartition};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use tokio::time::Instant;

use crate::flow::Flow;

/// How often a record must be read again.
const RETURNS_OF_A_LOOP: u32 = 3;
/// The least time between two returns that count. A fast producer can fill several batches with
/// equal records of one millisecond, but it does not append them seconds apart.
const MIN_RETURN_INTERVAL: Duration = Duration::from_secs(1);
/// How long the task waits for a record's return before it watches another record. This must exceed
/// the commit intervals of both mirrors.
const WATCH_TIME: Duration = Duration::from_secs(600);

struct WatchedRecord {
    timestamp: i64,
    digest: u64,
    /// The least offset at which an equal record counts as a return.
    returns_from: i64,
    returns: u32,
    last_seen: Instant,
}

#[derive(Default)]
pub(super) struct LoopDetector {
    watched: BTreeMap<TopicPartition, WatchedRecord>,
}

impl LoopDetector {
    /// Inspects consecutive records of one partition. If this returns true, the caller must pass
    /// the partition's end offset to [`Self::count_return`] before it copies them.
    pub(super) fn has_return(&mut self, records: &[ConsumedRecord<'_>]) -> bool {
        let Some(last) = records.last() else { return false };
        let partition = last.place();

        if let Some(watched) = self.watched.get(&partition) {
            let waited = watched.last_seen.elapsed();
            if watched.returns == RETURNS_OF_A_LOOP || waited < MIN_RETURN_INTERVAL {
                return false;
            }

            let is_return = |record: &ConsumedRecord<'_>| {
                record.timestamp() == watched.timestamp
                    && record.offset() >= watched.returns_from
                    && digest(record) == watched.digest
            };
            let has_return = records.iter().any(is_return);
            if has_return || waited < WATCH_TIME {
                return has_return;
            }
        }

        // A record without a timestamp gets one in the target, so it cannot be recognized.
        if last.timestamp() >= 0 {
            let watched = WatchedRecord {
                timestamp: last.timestamp(),
                digest: digest(last),
                returns_from: last.offset() + 1,
                returns: 0,
                last_seen: Instant::now(),
            };
            self.watched.insert(partition, watched);
        }
        false
    }

    /// Counts a return of a partition's watched record, and reports the loop once it is evident.
    pub(super) fn count_return(&mut self, partition: &TopicPartition, end: i64, flow: &Flow) {
        let Some(watched) = self.watched.get_mut(partition) else { return };
        watched.returns += 1;
        watched.returns_from = end;
        watched.last_seen = Instant::now();

        if watched.returns == RETURNS_OF_A_LOOP {
            report(&partition.topic, flow);
        }
    }
}

/// The headers are left out, because a transform of either mirror may add one in each round.
fn digest(record: &ConsumedRecord<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    (record.key(), record.value()).hash(&mut hasher);
    hasher.finish()
}

fn report(topic: &str, flow: &Flow) {
    let cause = format!(
        "Copied records of {topic} return to it again and again. If another mirror copies them \
         back, both clusters get duplicates without end."
    );
    let gap = Gap::new(GapSubject::Topic(topic.to_owned()), kinds::MIRROR_LOOP, cause).with_remedy(
        "Exclude the topic from one of the mirrors, or give the copies a prefix, as \
         DefaultReplicationPolicy does.",
    );

    flow.context.add_to_gauge("looping_partitions", 1);
    flow.report_gap(gap);
}
