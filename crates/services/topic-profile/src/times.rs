//! Finds the offsets of a partition that can have the records of a time range.

use std::ops::{Range, RangeInclusive};
use std::time::{Duration, Instant};

use headwater_client::{Admin, Target, TopicPartition};
use headwater_times::{Direction, TimeLookup};

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// The offsets to read next; empty if none is left. After a failure, and with a broker that does not
/// know the lookup, these are all offsets. Reading them then reports what is wrong.
pub async fn next_in_times(
    admin: &Admin,
    partition: &TopicPartition,
    lookup: &TimeLookup,
) -> Range<i64> {
    if lookup.offsets.is_empty() {
        return lookup.offsets.clone();
    }

    let (topic, index) = (&partition.topic, partition.partition.0);
    let (leader, request) = (Target::Leader(topic.clone(), index), lookup.request(topic, index));
    let call = admin.call_once_up_to(TimeLookup::MAX_VERSION, &leader, &request, LOOKUP_TIMEOUT);
    lookup.found(&call.await.unwrap_or_default())
}

/// An offset from which `offsets` have no record of `times`: the lowest one that the leader finds
/// until `deadline`.
pub async fn end_of_times(
    admin: &Admin,
    partition: &TopicPartition,
    offsets: Range<i64>,
    times: RangeInclusive<i64>,
    deadline: Instant,
) -> i64 {
    let mut lookup = TimeLookup { times, offsets, direction: Direction::Backward };
    while Instant::now() < deadline {
        let end = next_in_times(admin, partition, &lookup).await.end;
        if std::mem::replace(&mut lookup.offsets.end, end) == end {
            break;
        }
    }
    lookup.offsets.end
}
