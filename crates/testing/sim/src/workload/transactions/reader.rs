//! Consumers of transactional records. With `read_committed` they filter aborted records as Kafka's
//! consumer does, using the response's list of aborted transactions and the markers.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::{FetchResponse, PartitionData};
use headwater_records::BatchView;
use headwater_runtime::Random;

use super::super::codes::is_passing;
use super::super::record::{CorruptBatch, decode_chosen};
use super::super::{Stage, Switch, Topic};
use crate::client::{Client, Connection, Lost};
use crate::history::PartitionId;
use crate::history::transactions::CommittedRead;

const RETRY_PAUSE: Duration = Duration::from_millis(20);
const MAX_WAIT_MS: i32 = 100;

/// Consumes all partitions until `switch` stops it, and occasionally seeks back.
pub(super) async fn follow(client: Client, switch: Switch, topic: Topic, isolation_level: i8) {
    let mut random = Random::new(client.runtime.random_u64());
    let mut positions = vec![0; topic.partitions as usize];

    while switch.stage() == Stage::Running {
        let Ok(mut connection) = client.connect().await else {
            client.pause(RETRY_PAUSE).await;
            continue;
        };
        while switch.stage() == Stage::Running {
            client.pause(Duration::from_millis(30)).await;
            let partition = random.below(positions.len() as u64) as usize;
            let position = &mut positions[partition];
            if random.chance(20) {
                *position = random.below(*position as u64 + 1) as i64;
            }

            let max_bytes = 500 + random.below(20_000) as i32;
            let place = PartitionId { topic: topic.id, partition: partition as i32 };
            let asked = FetchOptions { isolation_level, max_wait_ms: MAX_WAIT_MS, max_bytes };
            match fetch(&client, &mut connection, &topic, place, *position, &asked).await {
                Ok(Some(read)) => {
                    *position = read.to;
                    if isolation_level == 1 && read.to > read.from {
                        client.history.borrow_mut().transactions.reads.push(read);
                    }
                }
                Ok(None) => client.pause(RETRY_PAUSE).await,
                Err(_) => break,
            }
        }

        client.pause(RETRY_PAUSE).await;
    }
}

/// The parameters of a fetch other than its offset.
pub(super) struct FetchOptions {
    pub(super) isolation_level: i8,
    pub(super) max_wait_ms: i32,
    pub(super) max_bytes: i32,
}

/// Fetches once from a partition; `None` after a retriable error.
pub(super) async fn fetch(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
    from: i64,
    asked: &FetchOptions,
) -> Result<Option<CommittedRead>, Lost> {
    let incarnation = client.history.borrow().incarnation();
    let partition = FetchPartition {
        partition: place.partition,
        fetch_offset: from,
        current_leader_epoch: client.leader(place).map_or(-1, |leader| leader.epoch),
        partition_max_bytes: asked.max_bytes,
        ..FetchPartition::default()
    };
    let request = FetchRequest {
        max_wait_ms: asked.max_wait_ms,
        min_bytes: 1,
        max_bytes: asked.max_bytes,
        isolation_level: asked.isolation_level,
        session_id: 0,
        session_epoch: -1,
        topics: vec![FetchTopic {
            topic_id: topic.id,
            partitions: vec![partition],
            ..FetchTopic::default()
        }],
        ..FetchRequest::default()
    };

    let answer: FetchResponse = connection.ask(17, &request).await?;
    let Some(data) = answer.responses.iter().flat_map(|topic| &topic.partitions).next() else {
        return Ok(None);
    };

    match ErrorCode::from_code(data.error_code) {
        ErrorCode::None => {}
        code if is_passing(code) => return Ok(None),
        code => {
            let what = format!("Fetch at {from} of {place} returned {}", code.name());
            client.history.borrow_mut().unexplained.push(what);
            return Ok(None);
        }
    }

    match decode_visible_records(data, place, incarnation, from, asked.isolation_level == 1) {
        Ok(read) => Ok(Some(read)),
        Err(why) => {
            client
                .history
                .borrow_mut()
                .unexplained
                .push(format!("Fetch at {from} of {place}: {why}"));
            Ok(None)
        }
    }
}

/// What is wrong with the records of a Fetch response.
#[derive(Debug, thiserror::Error)]
enum InvalidResponse {
    #[error(transparent)]
    Corrupt(#[from] CorruptBatch),
    #[error("{offset} was served above the last stable offset {last_stable}")]
    Unstable { offset: i64, last_stable: i64 },
    #[error("the record at {0} was not produced by the workload")]
    UnknownRecord(i64),
}

/// Extracts the records that a consumer would deliver from a response.
fn decode_visible_records(
    data: &PartitionData,
    place: PartitionId,
    incarnation: usize,
    from: i64,
    committed: bool,
) -> Result<CommittedRead, InvalidResponse> {
    let bytes = match &data.records {
        Records::Bytes(bytes) => bytes.as_slice(),
        _ => &[],
    };

    let mut aborted = data.aborted_transactions.clone().unwrap_or_default();
    aborted.sort_by_key(|transaction| std::cmp::Reverse(transaction.first_offset));
    let mut aborting = BTreeSet::new();
    let mut beyond = None;

    let choose = |batch: &BatchView<'_>| {
        let header = batch.header();
        if committed && header.last_offset().0 >= data.last_stable_offset {
            beyond.get_or_insert(header.last_offset().0);
        }
        while aborted.last().is_some_and(|next| next.first_offset <= header.last_offset().0) {
            aborting.extend(aborted.pop().map(|next| next.producer_id));
        }
        if header.is_control() {
            aborting.remove(&header.producer_id.0);
            return false;
        }
        !(committed && header.is_transactional() && aborting.contains(&header.producer_id.0))
    };

    let (seen, next) = decode_chosen(bytes, place, incarnation, choose)?;
    if let Some(beyond) = beyond {
        return Err(InvalidResponse::Unstable {
            offset: beyond,
            last_stable: data.last_stable_offset,
        });
    }

    let seen = seen.into_iter().filter(|seen| seen.offset >= from);
    let known = |seen: crate::history::ConsumedRecord| {
        seen.id.map(|id| (seen.offset, id)).ok_or(InvalidResponse::UnknownRecord(seen.offset))
    };
    let records = seen.map(known).collect::<Result<_, InvalidResponse>>()?;
    Ok(CommittedRead { incarnation, place, from, to: next.max(from), records })
}
