//! ListOffsets (key 2), versions 1–11.
//!
//! Version 2 adds the isolation level, and version 4 leader epochs. Later versions add special
//! timestamps: −3 for the maximum timestamp (v7), −4 for the earliest local offset (v8), −5 for the
//! last tiered offset (v9) and −6 for the earliest offset pending upload (v11).
//!
//! Difference from Kafka: a request for the latest offset (−1) waits up to [`SYNC_WAIT`] for a
//! pending sync, so that the result covers records acknowledged with acks=1. The largest timestamp
//! (−3) includes remote segments.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, LeaderEpoch, Offset, TopicIdPartition};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest,
};
use headwater_protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsResponse, ListOffsetsTopicResponse,
};
use headwater_remote::TimeQuery;
use headwater_runtime::Runtime;
use headwater_storage::partition::table::PartitionTable;
use headwater_storage::partition::{FetchBound, Partition, TimestampMatch};

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;
use crate::request::SYNC_WAIT;

pub const ROW: Row = Row { key: ApiKey::ListOffsets, decides: ApiHandler::Broker(handle) };

const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const MAX_TIMESTAMP: i64 = -3;
const EARLIEST_LOCAL: i64 = -4;
const LATEST_TIERED: i64 = -5;
const EARLIEST_PENDING_UPLOAD: i64 = -6;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ListOffsetsRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);
    let version = request.version;

    if !(0..=1).contains(&message.isolation_level) {
        let refused = |_: &str, _: &_| Err(ErrorCode::UnknownServerError);
        return Ok(request.answerer.now(&build_response(version, &message, refused)));
    }

    let names = message.topics.iter().map(|topic| topic.name.as_str());
    let denied = request.peer.denied_topics(AclOperation::Describe, names);

    Ok(request.answerer.later(async move {
        let bound = match message.isolation_level {
            // Give a follower the log end offset, including uncommitted records, because it
            // truncates its log to the result (KIP-101).
            _ if message.replica_id >= 0 => FetchBound::LogEnd,
            1 => FetchBound::LastStable,
            _ => FetchBound::HighWatermark,
        };

        wait_for_syncs(&broker.runtime, &broker.partitions, &message, &denied).await;
        let tiered = look_up_tiered(&broker, &message, &denied).await;

        let io = searches_times(&message).then(|| broker.cold_reads.clone());
        let answer = move || {
            build_response(version, &message, |topic, wanted| {
                if denied.contains(topic) {
                    return Err(ErrorCode::TopicAuthorizationFailed);
                }
                let partition = broker.partition(topic, wanted.partition_index)?;
                find(version, &partition, wanted, bound, tiered.get(&partition.id).copied())
            })
        };
        match io {
            Some(io) => io.run(answer).await,
            None => answer(),
        }
    }))
}

/// The result of the remote storage lookup that a ListOffsets request needs for a tiered partition.
#[derive(Clone, Copy)]
enum Tiered {
    /// The result of a timestamp search in both tiers.
    Searched(Result<TimestampMatch, ErrorCode>),
    /// The first offset that has not been copied to remote storage.
    End(Offset),
}

async fn look_up_tiered(
    broker: &Broker,
    request: &ListOffsetsRequest,
    denied: &BTreeSet<String>,
) -> BTreeMap<TopicIdPartition, Tiered> {
    let mut results = BTreeMap::new();
    let mut searches = Vec::new();
    let Some(remote) = &broker.remote else { return results };
    let timeout =
        u64::try_from(request.timeout_ms).ok().filter(|ms| *ms > 0).map(Duration::from_millis);

    for topic in request.topics.iter().filter(|topic| !denied.contains(&topic.name)) {
        for wanted in &topic.partitions {
            let partition = broker.partition(&topic.name, wanted.partition_index).ok();
            let Some(partition) = partition.filter(|it| it.settings().topic.tier.is_enabled) else {
                continue;
            };

            let query = match wanted.timestamp {
                0.. => TimeQuery::From(wanted.timestamp),
                MAX_TIMESTAMP => TimeQuery::Largest,
                _ => {
                    results.extend(
                        remote
                            .status(&partition)
                            .and_then(|it| Some((partition.id, Tiered::End(it.tiered_end?)))),
                    );
                    continue;
                }
            };

            // Search each partition only once. A partition that the request lists twice gets an
            // error anyway.
            if results.insert(partition.id, Tiered::Searched(Ok(None))).is_none() {
                searches.push(async move {
                    (
                        partition.id,
                        Tiered::Searched(remote.search(&partition, query, timeout).await),
                    )
                });
            }
        }
    }

    results.extend(join_all(searches).await);
    results
}

/// Whether the request searches by timestamp. That can read from disk and decompress a batch, which
/// must not block other connections.
fn searches_times(request: &ListOffsetsRequest) -> bool {
    let mut wanted = request.topics.iter().flat_map(|topic| &topic.partitions);
    wanted.any(|wanted| wanted.timestamp >= 0 || wanted.timestamp == MAX_TIMESTAMP)
}

/// Builds the response from the results of `find`. Each topic and partition appears once; a
/// duplicate partition gets an error.
fn build_response(
    version: i16,
    request: &ListOffsetsRequest,
    find: impl Fn(&str, &ListOffsetsPartition) -> Result<ListedOffset, ErrorCode>,
) -> ListOffsetsResponse {
    let mut places: BTreeMap<&str, (usize, BTreeMap<i32, usize>)> = BTreeMap::new();
    let mut topics: Vec<ListOffsetsTopicResponse> = Vec::new();

    for topic in &request.topics {
        let (place, partitions) = places.entry(&topic.name).or_insert_with(|| {
            topics.push(ListOffsetsTopicResponse {
                name: topic.name.clone(),
                partitions: Vec::new(),
            });
            (topics.len() - 1, BTreeMap::new())
        });
        let answered = &mut topics[*place].partitions;
        for wanted in &topic.partitions {
            match partitions.entry(wanted.partition_index) {
                Entry::Vacant(free) => {
                    free.insert(answered.len());
                    answered.push(answer(version, wanted, find(&topic.name, wanted)));
                }
                Entry::Occupied(taken) => {
                    answered[*taken.get()] =
                        answer(version, wanted, Err(ErrorCode::InvalidRequest));
                }
            }
        }
    }

    ListOffsetsResponse { topics, ..ListOffsetsResponse::default() }
}

async fn wait_for_syncs(
    runtime: &Runtime,
    table: &PartitionTable,
    request: &ListOffsetsRequest,
    denied: &BTreeSet<String>,
) {
    let mut tickets = Vec::new();
    for topic in request.topics.iter().filter(|topic| !denied.contains(&topic.name)) {
        let Some(partitions) = table.topic(&topic.name) else { continue };
        for wanted in topic.partitions.iter().filter(|wanted| wanted.timestamp == LATEST) {
            let index = usize::try_from(wanted.partition_index).unwrap_or(usize::MAX);
            if let Some(Some(partition)) = partitions.partitions.get(index)
                && partition.is_alone()
            {
                tickets.extend(partition.wait_for_end());
            }
        }
    }

    if tickets.is_empty() {
        return;
    }

    let all = async {
        for ticket in tickets {
            // Ignore a failed sync wait: if the partition has closed, the offset lookup reports the
            // error.
            let _ = ticket.await;
        }
    };
    let _ = runtime.timeout(SYNC_WAIT, all).await;
}

fn answer(
    version: i16,
    wanted: &ListOffsetsPartition,
    found: Result<ListedOffset, ErrorCode>,
) -> ListOffsetsPartitionResponse {
    let answer = ListOffsetsPartitionResponse {
        partition_index: wanted.partition_index,
        ..ListOffsetsPartitionResponse::default()
    };
    match found {
        Ok(ListedOffset { offset, timestamp, leader_epoch }) => ListOffsetsPartitionResponse {
            offset: offset.0,
            timestamp,
            leader_epoch: if version >= 4 { leader_epoch.0 } else { -1 },
            ..answer
        },
        Err(error) => ListOffsetsPartitionResponse { error_code: error.code(), ..answer },
    }
}

struct ListedOffset {
    offset: Offset,
    timestamp: i64,
    leader_epoch: LeaderEpoch,
}

impl ListedOffset {
    const NOTHING: ListedOffset =
        ListedOffset { offset: Offset::NONE, timestamp: -1, leader_epoch: LeaderEpoch::NONE };
}

fn find(
    version: i16,
    partition: &Partition,
    wanted: &ListOffsetsPartition,
    bound: FetchBound,
    tiered: Option<Tiered>,
) -> Result<ListedOffset, ErrorCode> {
    let offsets = partition.offsets(LeaderEpoch(wanted.current_leader_epoch))?;
    let visible = match bound {
        FetchBound::HighWatermark => offsets.high_watermark,
        FetchBound::LastStable => offsets.last_stable,
        FetchBound::LogEnd => offsets.log_end,
    };
    let at =
        |offset: Offset, leader_epoch| Ok(ListedOffset { offset, timestamp: -1, leader_epoch });

    // Use a retriable error until the high watermark reaches the start of the leader epoch. The
    // offset could otherwise be lower than one returned before a restart, which would rewind a
    // consumer.
    let not_yet = (bound != FetchBound::LogEnd && offsets.epoch_start > offsets.high_watermark)
        .then_some(match version {
            5.. => ErrorCode::OffsetNotAvailable,
            _ => ErrorCode::LeaderNotAvailable,
        });
    let visible_one = |found: TimestampMatch| match found {
        Some((found, leader_epoch)) if found.offset < visible => {
            Ok(ListedOffset { offset: found.offset, timestamp: found.timestamp, leader_epoch })
        }
        _ => not_yet.map_or(Ok(ListedOffset::NOTHING), Err),
    };
    let with_epoch = |offset| at(offset, partition.epoch_for_offset(offset));

    match (wanted.timestamp, version, tiered) {
        (LATEST, ..) => not_yet.map_or_else(|| at(visible, partition.leader_epoch()), Err),
        (EARLIEST, ..) => with_epoch(offsets.log_start),
        (EARLIEST_LOCAL, 8.., _) => with_epoch(offsets.local_start),
        (LATEST_TIERED, 9.., Some(Tiered::End(end))) if end > offsets.log_start => {
            with_epoch(end + -1)
        }
        (EARLIEST_PENDING_UPLOAD, 11.., Some(Tiered::End(end))) => {
            with_epoch(end.max(offsets.log_start))
        }
        (LATEST_TIERED, 9.., _) | (EARLIEST_PENDING_UPLOAD, 11.., _) => Ok(ListedOffset::NOTHING),
        (MAX_TIMESTAMP, 7.., Some(Tiered::Searched(found)))
        | (0.., _, Some(Tiered::Searched(found))) => visible_one(found?),
        // Fail a timestamp lookup if older records are in remote storage and were not searched. A
        // result from the local log alone could make a consumer skip records.
        (MAX_TIMESTAMP, 7.., _) | (0.., ..) if offsets.local_start > offsets.log_start => {
            Err(ErrorCode::KafkaStorageError)
        }
        (MAX_TIMESTAMP, 7.., _) => visible_one(partition.max_timestamp()?),
        (0.., ..) => visible_one(partition.offset_for_timestamp(wanted.timestamp)?),
        _ => Err(ErrorCode::UnsupportedVersion),
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, TopicIdPartition, TopicPartition, Uuid};
    use headwater_log::{Log, OpenContext};
    use headwater_runtime::sim::Sim;

    use super::*;
    use headwater_storage::partition::sample;

    /// Records written before a crash become readable once synced. Until then the latest offset is
    /// unavailable.
    #[test]
    fn no_end_is_given_before_the_high_watermark_has_reached_the_leaders_epoch() {
        let sim = Sim::new(1);
        let node = sim.add_node("node", 1);
        let runtime = sim.start(node, |_| async {});
        let directory = sample::directory(&runtime, "data");
        let settings = sample::settings(&[]);
        drop(sample::log(&directory, &settings));

        let killed = OpenContext::unclean(Offset::ZERO, false, 1);
        let (log, _) =
            Log::open(Arc::clone(&directory.disk), "t-0", settings.log_config(), &killed)
                .expect("a log");
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let partition = Partition::new(name, id, directory, log, settings);
        sample::lead(&partition, 1);

        let ask = |version, timestamp| {
            let wanted = ListOffsetsPartition { timestamp, ..ListOffsetsPartition::default() };
            let found = find(version, &partition, &wanted, FetchBound::HighWatermark, None);
            found.map(|found| (found.offset.0, found.leader_epoch.0))
        };
        for timestamp in [LATEST, 1] {
            assert_eq!(ask(5, timestamp), Err(ErrorCode::OffsetNotAvailable));
            assert_eq!(ask(4, timestamp), Err(ErrorCode::LeaderNotAvailable));
        }
        assert_eq!(ask(5, EARLIEST), Ok((0, 0)));

        // A follower's ListOffsets request must return the log end offset, because the follower
        // truncates its log to the returned offset.
        let wanted = ListOffsetsPartition { timestamp: LATEST, ..ListOffsetsPartition::default() };
        let end = find(11, &partition, &wanted, FetchBound::LogEnd, None).map(|found| found.offset);
        assert_eq!(end, Ok(Offset(3)));

        partition.checkpoint().expect("synced");
        assert_eq!(ask(5, LATEST), Ok((3, 1)));
        assert_eq!(ask(5, 1), Ok((0, 0)));
        assert_eq!(ask(5, 2), Ok((-1, -1)));
    }
}
