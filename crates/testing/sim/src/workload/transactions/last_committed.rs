//! Reads the committed records and offsets at the end of a scenario.

use std::time::Duration;

use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::messages::list_offsets_response::ListOffsetsResponse;

use super::super::Topic;
use super::super::consumer::LATEST;
use super::reader::{FetchOptions, fetch};
use super::requests::fetch_offsets;
use crate::client::{Client, Connection, Lost};
use crate::history::PartitionId;
use crate::history::transactions::LastCommitted;

const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// The maximum number of checks for an open transaction before it is considered hanging. Together
/// the checks take longer than any transaction timeout.
const MAX_TRIES: usize = 500;

/// Waits until all transactions have ended, reads the committed data and adds it to the history.
///
/// # Errors
/// [`Lost`] if the node does not respond.
pub async fn last_committed(client: &Client, topic: &Topic) -> Result<(), Lost> {
    let mut connection = client.connect().await?;
    let mut last = LastCommitted::default();

    for partition in 0..topic.partitions {
        let place = PartitionId { topic: topic.id, partition };
        let end = stable_end(client, &mut connection, topic, partition).await?;
        let (mut position, mut tries) = (0, 0);
        while position < end && tries < MAX_TRIES {
            let asked = FetchOptions { isolation_level: 1, max_wait_ms: 10, max_bytes: 1 << 20 };
            match fetch(client, &mut connection, topic, place, position, &asked).await? {
                Some(read) if read.to > position => {
                    position = read.to;
                    for (offset, id) in read.records {
                        last.records.entry((place, id)).or_default().push(offset);
                    }
                }
                _ => {
                    client.runtime.sleep(RETRY_PAUSE).await;
                    tries += 1;
                }
            }
        }

        if position < end {
            let what = format!("{place} cannot be read from {position} on, and ends at {end}");
            client.history.borrow_mut().transactions.hanging.push(what);
        }
    }

    let ids: Vec<u32> = client.history.borrow().transactions.newest.keys().copied().collect();
    for id in ids {
        let mut tries = 0;
        while !fetch_offsets(client, topic, &[id]).await?.is_empty() && tries < MAX_TRIES {
            client.runtime.sleep(RETRY_PAUSE).await;
            tries += 1;
        }
        let mut history = client.history.borrow_mut();
        if tries == MAX_TRIES {
            history
                .transactions
                .hanging
                .push(format!("the offsets of transactional id {id} are never stable"));
        } else if let Some(fetched) = history.transactions.fetched.last() {
            last.offsets.extend(fetched.transaction.map(|transaction| (id, transaction)));
        }
    }

    client.history.borrow_mut().transactions.last.push(last);
    Ok(())
}

/// Waits until a partition's last stable offset has reached its high watermark, and returns the
/// last stable offset. If that takes too long, records a hanging transaction in the history and
/// stops waiting.
async fn stable_end(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    partition: i32,
) -> Result<i64, Lost> {
    let mut ends = (-1, -1);
    for _ in 0..MAX_TRIES {
        let stable = latest(connection, topic, partition, 1).await?;
        ends = (stable, latest(connection, topic, partition, 0).await?);
        if ends.0 >= 0 && ends.0 == ends.1 {
            return Ok(ends.1);
        }
        client.runtime.sleep(RETRY_PAUSE).await;
    }
    let what = format!("partition {partition} is stable up to {}, and ends at {}", ends.0, ends.1);
    client.history.borrow_mut().transactions.hanging.push(what);
    Ok(ends.0)
}

/// The end offset at this isolation level; −1 if it is currently unavailable.
async fn latest(
    connection: &mut Connection,
    topic: &Topic,
    partition: i32,
    isolation_level: i8,
) -> Result<i64, Lost> {
    let asked = ListOffsetsPartition {
        partition_index: partition,
        timestamp: LATEST,
        ..Default::default()
    };
    let request = ListOffsetsRequest {
        replica_id: -1,
        isolation_level,
        topics: vec![ListOffsetsTopic { name: topic.name.clone(), partitions: vec![asked] }],
        timeout_ms: 1_000,
    };
    let answer: ListOffsetsResponse = connection.ask(10, &request).await?;
    let found = answer.topics.first().and_then(|topic| topic.partitions.first());
    Ok(found.filter(|found| found.error_code == 0).map_or(-1, |found| found.offset))
}
