//! Reads a partition from its first offset to its last.

use std::time::Duration;

use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use headwater_protocol::messages::fetch_response::{FetchResponse, PartitionData};
use headwater_records::batches;

use super::Topic;
use super::consumer::{
    EARLIEST, FetchOutcome, LATEST, Plan, fetch_request, list_offsets, reset, take,
};
use crate::client::{Client, Connection, Lost};
use crate::history::{ConsumedRecord, LastRead, PartitionId};

const RETRY_PAUSE: Duration = Duration::from_millis(20);
/// A reader gives up after this many fetches that return nothing new.
const MAX_IDLE: usize = 20;
/// The number of random timestamps that a reader looks up.
const TIMES: usize = 4;

/// Reads every partition of these topics to its end and adds the results to the history.
///
/// # Errors
/// [`Lost`] if the node does not respond.
pub async fn read_all(client: &Client, topics: &[Topic]) -> Result<(), Lost> {
    let mut connection = client.connect().await?;
    for topic in topics {
        for partition in 0..topic.partitions {
            let place = PartitionId { topic: topic.id, partition };
            let read = read(client, &mut connection, topic, place).await?;
            client.history.borrow_mut().partition(place).last_reads.push(read);
        }
    }
    Ok(())
}

async fn ask(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
    timestamp: i64,
) -> Result<i64, Lost> {
    for _ in 0..MAX_IDLE {
        if let Some(offset) = list_offsets(client, connection, topic, place, timestamp).await? {
            return Ok(offset);
        }
        client.runtime.sleep(RETRY_PAUSE).await;
    }
    Err(Lost(format!("{} {} has no offsets", topic.name, place.partition)))
}

/// Reads a partition, and starts over if its log start offset changes meanwhile.
async fn read(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
) -> Result<LastRead, Lost> {
    loop {
        let start = ask(client, connection, topic, place, EARLIEST).await?;
        let read = read_from(client, connection, topic, place, start).await?;
        if ask(client, connection, topic, place, EARLIEST).await? == start {
            return Ok(read);
        }
    }
}

async fn read_from(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
    start: i64,
) -> Result<LastRead, Lost> {
    let end = ask(client, connection, topic, place, LATEST).await?;
    let at_ms = client.runtime.wall_clock_ms();
    let incarnation = client.history.borrow().incarnation();
    let plan = Plan {
        version: 17,
        session: false,
        max_wait_ms: 50,
        max_bytes: 1 << 20,
        think: Duration::ZERO,
        rewind_one_in: 0,
    };

    let mut position = start;
    let mut idle = 0;
    let mut bytes = 0;
    let first_seen = client.history.borrow_mut().partition(place).seen.len();
    while position < end && idle < MAX_IDLE {
        let before = position;
        let partition = FetchPartition {
            partition: place.partition,
            fetch_offset: position,
            partition_max_bytes: 1 << 20,
            ..FetchPartition::default()
        };
        let topics = vec![FetchTopic {
            topic: topic.name.clone(),
            topic_id: topic.id,
            partitions: vec![partition],
        }];

        let answer: FetchResponse =
            connection.ask(plan.version, &fetch_request(&plan, topics)).await?;
        let data = answer.responses.iter().flat_map(|topic| &topic.partitions).next();
        if let Some(data) = data {
            if take(client, incarnation, place, &mut position, data) == FetchOutcome::OutOfRange {
                reset(client, connection, topic, place, incarnation, &mut position).await?;
            }
            bytes += whole_batches(data);
        }
        idle = if position > before { 0 } else { idle + 1 };
    }

    let records = client.history.borrow_mut().partition(place).seen[first_seen..].to_vec();
    let by_time = ask_times(client, &mut *connection, topic, place, &records).await?;
    Ok(LastRead { start, end, records, by_time, bytes, at_ms })
}

/// Returns the total size in bytes of the complete record batches in one partition of a Fetch
/// response.
fn whole_batches(data: &PartitionData) -> u64 {
    let Records::Bytes(bytes) = &data.records else { return 0 };
    batches(bytes).map_while(Result::ok).map(|batch| batch.header().size() as u64).sum()
}

/// Looks up the offsets for some of the timestamps read, and for one later than all of them.
async fn ask_times(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
    records: &[ConsumedRecord],
) -> Result<Vec<(i64, i64)>, Lost> {
    let Some(latest) = records.iter().map(|record| record.timestamp).max() else {
        return Ok(Vec::new());
    };
    let mut timestamps = vec![latest, latest + 1];
    for _ in 0..TIMES {
        let chosen = client.runtime.random_u64() % records.len() as u64;
        timestamps.push(
            records[chosen as usize].timestamp + (client.runtime.random_u64() % 3) as i64 - 1,
        );
    }
    let mut by_time = Vec::new();
    for timestamp in timestamps {
        by_time.push((timestamp, ask(client, connection, topic, place, timestamp).await?));
    }
    Ok(by_time)
}
