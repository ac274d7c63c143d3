//! Asks a leader which offsets can have the records of a time range.
//!
//! The question is a valid Fetch request, so any other broker handles it as one and logs no error.
//! Its response lacks the mark, and then all offsets count.
//!
//! | | field | value |
//! |---|---|---|
//! | request | `rack_id` | `headwater-times:DIRECTION:FIRST_MS:LAST_MS` |
//! | | `log_start_offset`, `fetch_offset` | the start and the end of the offsets to search |
//! | response | `log_start_offset` | the mark, −2 |
//! | | `last_stable_offset`, `high_watermark` | the start and the end of the offsets found |

use std::ops::{Range, RangeInclusive};

use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::{FetchResponse, PartitionData};

use crate::Direction;

const PREFIX: &str = "headwater-times:";
const MARK: i64 = -2;

/// A search of `offsets` for the next range in `direction` that can have a record of `times`. No
/// offset that it passes over has one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimeLookup {
    pub times: RangeInclusive<i64>,
    pub offsets: Range<i64>,
    pub direction: Direction,
}

impl TimeLookup {
    /// The last version of Fetch that names its topics.
    pub const MAX_VERSION: i16 = 12;

    #[must_use]
    pub fn request(&self, topic: &str, partition: i32) -> FetchRequest {
        let direction = match self.direction {
            Direction::Forward => "forward",
            Direction::Backward => "backward",
        };
        let wanted = FetchPartition {
            partition,
            log_start_offset: self.offsets.start,
            fetch_offset: self.offsets.end,
            partition_max_bytes: 1,
            ..FetchPartition::default()
        };
        let topic =
            FetchTopic { topic: topic.to_owned(), partitions: vec![wanted], ..Default::default() };

        FetchRequest {
            rack_id: format!("{PREFIX}{direction}:{}:{}", self.times.start(), self.times.end()),
            topics: vec![topic],
            ..FetchRequest::default()
        }
    }

    /// `None` for any other Fetch request. A lookup has exactly one partition.
    #[must_use]
    pub fn of_request(request: &FetchRequest) -> Option<Self> {
        let (direction, times) = request.rack_id.strip_prefix(PREFIX)?.split_once(':')?;
        let direction = match direction {
            "forward" => Direction::Forward,
            "backward" => Direction::Backward,
            _ => return None,
        };
        let (first, last) = times.split_once(':')?;
        let times = first.parse().ok()?..=last.parse().ok()?;

        let [topic] = &request.topics[..] else { return None };
        let [wanted] = &topic.partitions[..] else { return None };
        let offsets = wanted.log_start_offset..wanted.fetch_offset;
        (offsets.start >= 0).then_some(Self { times, offsets, direction })
    }

    /// The partition's part of the response. `found` is empty if no offset is left.
    #[must_use]
    pub fn answer(found: Range<i64>) -> PartitionData {
        PartitionData {
            log_start_offset: MARK,
            last_stable_offset: found.start,
            high_watermark: found.end,
            records: Records::Bytes(Vec::new()),
            ..PartitionData::default()
        }
    }

    /// The offsets to read next. An empty result lies at the far end of the searched offsets.
    #[must_use]
    pub fn found(&self, response: &FetchResponse) -> Range<i64> {
        let Range { start, end } = self.offsets;
        let data = response.responses.first().and_then(|topic| topic.partitions.first());
        let data = data.filter(|it| it.error_code == 0 && it.log_start_offset == MARK);

        match (data.map(|it| it.last_stable_offset..it.high_watermark), self.direction) {
            (Some(found), Direction::Forward) if found.is_empty() => end..end,
            (Some(found), Direction::Backward) if found.is_empty() => start..start,
            (Some(found), _) if start <= found.start && found.end <= end => found,
            _ => start..end,
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_protocol::messages::fetch_response::FetchableTopicResponse;
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn a_request_is_read_as_it_was_written_and_no_other_is_a_lookup() {
        for seed in seeds(200) {
            let mut random = Random::new(seed);
            let lookup = TimeLookup {
                times: random.next_u64() as i64..=random.next_u64() as i64,
                offsets: random.below(1000) as i64..random.below(1000) as i64,
                direction: *random.pick(&[Direction::Forward, Direction::Backward]),
            };
            let mut request = lookup.request("t", 3);
            assert_eq!(TimeLookup::of_request(&request), Some(lookup), "seed {seed}");

            request.rack_id.insert(random.below(request.rack_id.len()), 'x');
            assert_eq!(TimeLookup::of_request(&request), None, "seed {seed}");
        }
    }

    #[test]
    fn only_a_marked_response_leaves_offsets_out() {
        let lookup = TimeLookup { times: 1..=2, offsets: 10..50, direction: Direction::Forward };
        let found = |data| {
            let topic = FetchableTopicResponse { partitions: vec![data], ..Default::default() };
            lookup.found(&FetchResponse { responses: vec![topic], ..Default::default() })
        };
        let answer = || TimeLookup::answer(20..30);

        assert_eq!(found(answer()), 20..30);
        assert_eq!(found(TimeLookup::answer(0..0)), 50..50);
        assert_eq!(found(TimeLookup::answer(20..60)), 10..50);
        assert_eq!(found(PartitionData { error_code: 6, ..answer() }), 10..50);
        for log_start_offset in [-1, 0, 20] {
            assert_eq!(found(PartitionData { log_start_offset, ..answer() }), 10..50);
        }
        assert_eq!(lookup.found(&FetchResponse::default()), 10..50);
    }
}
