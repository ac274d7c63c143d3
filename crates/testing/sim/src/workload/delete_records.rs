//! Sends DeleteRecords while other clients produce and consume.

use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use headwater_protocol::messages::delete_records_response::DeleteRecordsResponse;
use headwater_runtime::Random;

use super::codes::is_passing;
use super::consumer::{LATEST, list_offsets};
use super::{Stage, Switch, Topic};
use crate::client::{Client, Lost};
use crate::history::PartitionId;

/// The special offset that means the high watermark.
const ALL: i64 = -1;
/// Longest pause between two deletions.
const PAUSE: Duration = Duration::from_millis(60);

/// Sends DeleteRecords requests for random partitions of `topic` at random intervals, until the
/// workload is stopped.
pub async fn delete_records(client: Client, switch: Switch, topic: Topic) {
    let mut random = Random::new(client.runtime.random_u64());
    while switch.stage() == Stage::Running {
        client.pause(PAUSE).await;
        let partition = random.below(topic.partitions as u64) as i32;
        let place = PartitionId { topic: topic.id, partition };
        // Ignore a lost response. The deletion may still take effect, so `delete_random_prefix`
        // records it in the history before sending it.
        let _ = delete_random_prefix(&client, &topic, place, &mut random).await;
    }
}

async fn delete_random_prefix(
    client: &Client,
    topic: &Topic,
    place: PartitionId,
    random: &mut Random,
) -> Result<(), Lost> {
    let mut connection = client.connect().await?;
    let Some(end) = list_offsets(client, &mut connection, topic, place, LATEST).await? else {
        return Ok(());
    };

    let offset = match random.below(10) {
        0 => ALL,
        1 => end + 1 + random.below(1_000) as i64,
        _ => random.below(end as u64 + 1) as i64,
    };
    let before = client.history.borrow().partitions.get(&place).map_or(0, |it| it.deletions.asked);
    let asked = if offset == ALL { i64::MAX } else { before.max(offset) };
    client.history.borrow_mut().partition(place).deletions.asked = asked;

    let wanted = DeleteRecordsPartition { partition_index: place.partition, offset };
    let topics = vec![DeleteRecordsTopic { name: topic.name.clone(), partitions: vec![wanted] }];
    let answer: DeleteRecordsResponse =
        connection.ask(2, &DeleteRecordsRequest { topics, timeout_ms: 1_000 }).await?;
    let Some(found) = answer.topics.first().and_then(|topic| topic.partitions.first()) else {
        return Err(Lost("an empty response".to_owned()));
    };

    client.tell(format_args!("{place} deletes up to {offset}: {found:?}"));
    let mut history = client.history.borrow_mut();
    let code = ErrorCode::from_code(found.error_code);
    let fault = match code {
        ErrorCode::None => {
            history.counts.deletions += 1;
            let deletions = &mut history.partition(place).deletions;
            deletions.told = deletions.told.max(found.low_watermark);
            if offset == ALL && before < i64::MAX {
                deletions.asked = before.max(found.low_watermark);
            }
            found.low_watermark < offset
        }
        ErrorCode::OffsetOutOfRange => {
            history.partition(place).deletions.asked = before;
            offset <= end
        }
        code => !is_passing(code),
    };

    if fault {
        let what = format!(
            "DeleteRecords up to {offset} of {end} returned {} and {}",
            code.name(),
            found.low_watermark
        );
        history.unexplained.push(what);
    }
    Ok(())
}
