//! A consumer that follows partitions to their end, and sometimes seeks back to reread records.

use std::time::Duration;

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::{FetchResponse, PartitionData};
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::messages::list_offsets_response::ListOffsetsResponse;
use headwater_runtime::Random;

use super::codes::is_passing;
use super::fetch_session::FetchSession;
use super::record::decode;
use super::{Stage, Switch, Topic};
use crate::client::{Client, Connection, Lost};
use crate::history::{OutOfRange, PartitionId};

/// First version of Fetch that names topics by id.
const TOPIC_IDS_FROM: i16 = 13;
/// ListOffsets: the offset after the last record.
pub const LATEST: i64 = -1;
/// The ListOffsets timestamp that requests the earliest offset.
pub const EARLIEST: i64 = -2;
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// The parameters of a consumer.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Version of Fetch.
    pub version: i16,
    /// Whether to use an incremental fetch session.
    pub session: bool,
    /// How long a fetch may wait for data.
    pub max_wait_ms: i32,
    /// The maximum size of a Fetch response.
    pub max_bytes: i32,
    /// Longest pause between two fetches.
    pub think: Duration,
    /// One in this many fetches seeks to a random earlier offset; 0 for never.
    pub rewind_one_in: u64,
}

/// The result of one partition in a Fetch response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FetchOutcome {
    /// The fetch of the partition succeeded, with or without records.
    Consumed,
    /// A retriable error.
    Retry,
    /// The fetch offset is out of range.
    OutOfRange,
}

pub struct Consumer {
    client: Client,
    plan: Plan,
    switch: Switch,
    random: Random,
    partitions: Vec<(Topic, PartitionId, i64)>,
    fetch_session: FetchSession,
}

impl Consumer {
    /// A consumer of all partitions of these topics, from their beginnings.
    #[must_use]
    pub fn new(client: Client, plan: Plan, switch: Switch, topics: &[Topic]) -> Self {
        let random = Random::new(client.runtime.random_u64());
        let places = |topic: &Topic| {
            let (topic, partitions) = (topic.clone(), topic.partitions);
            (0..partitions).map(move |partition| {
                (topic.clone(), PartitionId { topic: topic.id, partition }, 0)
            })
        };
        let partitions = topics.iter().flat_map(places).collect();
        let fetch_session = FetchSession::new(plan.session);
        Self { client, plan, switch, random, partitions, fetch_session }
    }

    /// Restricts the consumer to one partition of each topic, because in a cluster the partitions
    /// have different leaders.
    #[must_use]
    pub fn only(mut self, partition: i32) -> Self {
        self.partitions.retain(|(_, place, _)| place.partition == partition);
        self
    }

    /// Consumes records, reconnecting after errors, until the simulation tells its clients to
    /// finish.
    pub async fn run(mut self) {
        while self.switch.stage() == Stage::Running {
            if self.session().await.is_err() {
                self.client.pause(RETRY_PAUSE).await;
            }
        }
    }

    async fn session(&mut self) -> Result<(), Lost> {
        let mut connection = self.client.connect().await?;
        // Start a new fetch session, because it is unknown whether the broker processed the
        // previous connection's last request.
        self.fetch_session.reset();
        while self.switch.stage() == Stage::Running {
            self.client.pause(self.plan.think).await;
            if self.plan.rewind_one_in > 0 && self.random.chance(self.plan.rewind_one_in) {
                let index = self.random.below(self.partitions.len() as u64) as usize;
                let position = &mut self.partitions[index].2;
                *position = self.random.below(*position as u64 + 1) as i64;
            }
            if self.random.chance(8) {
                self.ask_latest(&mut connection).await?;
            }
            let incarnation = self.client.history.borrow().incarnation();
            let request = self.request();
            let answer: FetchResponse = connection.ask(self.plan.version, &request).await?;
            let lost = self.take(incarnation, &answer);
            if lost.is_some() {
                self.client.pause(RETRY_PAUSE).await;
            }
            for index in lost.unwrap_or_default() {
                let (topic, place, position) = &mut self.partitions[index];
                reset(&self.client, &mut connection, topic, *place, incarnation, position).await?;
            }
        }
        Ok(())
    }

    fn request(&mut self) -> FetchRequest {
        let mut topics: Vec<FetchTopic> = Vec::new();
        for (topic, place, position) in &self.partitions {
            if !self.fetch_session.tell(*place, *position) {
                continue;
            }
            let partition = FetchPartition {
                partition: place.partition,
                fetch_offset: *position,
                current_leader_epoch: self.client.leader(*place).map_or(-1, |leader| leader.epoch),
                partition_max_bytes: self.plan.max_bytes / 2 + 1,
                ..FetchPartition::default()
            };
            match topics.iter_mut().find(|found| found.topic == topic.name) {
                Some(found) => found.partitions.push(partition),
                None => topics.push(FetchTopic {
                    topic: topic.name.clone(),
                    topic_id: topic.id,
                    partitions: vec![partition],
                }),
            }
        }
        let (session_id, session_epoch) = self.fetch_session.header();
        FetchRequest { session_id, session_epoch, ..fetch_request(&self.plan, topics) }
    }

    /// Processes a Fetch response. If it had any error, returns the partitions whose positions were
    /// out of range.
    fn take(&mut self, incarnation: usize, answer: &FetchResponse) -> Option<Vec<usize>> {
        let mut lost = Vec::new();
        let mut good = match self.fetch_session.answered(answer.error_code, answer.session_id) {
            Ok(good) => good,
            Err(code) if is_passing(code) => false,
            Err(code) => {
                note(&self.client, format!("Fetch returned the top-level error {}", code.name()));
                false
            }
        };

        for response in &answer.responses {
            for data in &response.partitions {
                let entry =
                    self.partitions.iter_mut().enumerate().find(|(_, (topic, place, _))| {
                        let same = if self.plan.version >= TOPIC_IDS_FROM {
                            topic.id == response.topic_id
                        } else {
                            topic.name == response.topic
                        };
                        same && place.partition == data.partition_index
                    });
                match entry {
                    Some((index, (_, place, position))) => {
                        let taken = take(&self.client, incarnation, *place, position, data);
                        good &= taken == FetchOutcome::Consumed;
                        lost.extend((taken == FetchOutcome::OutOfRange).then_some(index));
                    }
                    None => note(
                        &self.client,
                        "Fetch returned a partition that was not requested".to_owned(),
                    ),
                }
            }
        }

        (!good).then_some(lost)
    }

    /// Records a ListOffsets(latest) result, which must cover every record acknowledged before the
    /// request.
    async fn ask_latest(&mut self, connection: &mut Connection) -> Result<(), Lost> {
        let index = self.random.below(self.partitions.len() as u64) as usize;
        let (topic, place, _) = self.partitions[index].clone();
        let (incarnation, floor) = {
            let history = self.client.history.borrow();
            (history.incarnation(), acknowledged_end(&history, place))
        };
        if let Some(end) = list_offsets(&self.client, connection, &topic, place, LATEST).await? {
            self.client.history.borrow_mut().partition(place).latest.push((
                incarnation,
                floor,
                end,
            ));
        }
        Ok(())
    }
}

/// The offset after the last acknowledged record that must still exist.
fn acknowledged_end(history: &crate::history::History, place: PartitionId) -> i64 {
    let Some(partition) = history.partitions.get(&place) else { return 0 };
    let acknowledged = partition.sent.values().filter_map(|sent| sent.acknowledged);
    let surviving = acknowledged.filter(|it| history.must_survive(it));
    surviving.filter_map(|it| it.offset).max().map_or(0, |last| last + 1)
}

fn note(client: &Client, what: String) {
    client.history.borrow_mut().unexplained.push(what);
}

/// A fetch without a session.
#[must_use]
pub fn fetch_request(plan: &Plan, topics: Vec<FetchTopic>) -> FetchRequest {
    FetchRequest {
        max_wait_ms: plan.max_wait_ms,
        min_bytes: 1,
        max_bytes: plan.max_bytes,
        session_id: 0,
        session_epoch: -1,
        topics: match plan.version >= TOPIC_IDS_FROM {
            true => topics
                .into_iter()
                .map(|topic| FetchTopic { topic: String::new(), ..topic })
                .collect(),
            false => topics
                .into_iter()
                .map(|topic| FetchTopic { topic_id: Uuid::ZERO, ..topic })
                .collect(),
        },
        ..FetchRequest::default()
    }
}

/// Resets an out-of-range position to the log start offset.
///
/// # Errors
/// [`Lost`] if there is no response.
pub async fn reset(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
    incarnation: usize,
    position: &mut i64,
) -> Result<(), Lost> {
    if let Some(start) = list_offsets(client, connection, topic, place, EARLIEST).await? {
        let told = OutOfRange { incarnation, position: *position, start };
        client.history.borrow_mut().partition(place).out_of_range.push(told);
        *position = start;
    }
    Ok(())
}

/// Records one partition of a Fetch response in the history.
pub fn take(
    client: &Client,
    incarnation: usize,
    place: PartitionId,
    position: &mut i64,
    data: &PartitionData,
) -> FetchOutcome {
    let has_damaged_replica =
        client.history.borrow().partitions.get(&place).is_some_and(|it| it.has_damaged_replica);
    match ErrorCode::from_code(data.error_code) {
        ErrorCode::None => {}
        ErrorCode::CorruptMessage if has_damaged_replica => return FetchOutcome::Retry,
        ErrorCode::OffsetOutOfRange => return FetchOutcome::OutOfRange,
        code if is_passing(code) => return FetchOutcome::Retry,
        code => {
            note(client, format!("Fetch returned {}", code.name()));
            return FetchOutcome::Retry;
        }
    }

    let bytes = match &data.records {
        Records::Bytes(bytes) => bytes.as_slice(),
        _ => &[],
    };
    let mut history = client.history.borrow_mut();
    match decode(bytes, place, incarnation) {
        Ok((mut seen, next)) => {
            // Batches are returned whole, so drop the records before the fetch offset.
            seen.retain(|record| record.offset >= *position);
            history.counts.seen += seen.len() as u64;

            let beyond = seen.iter().find(|record| record.offset >= data.high_watermark);
            let fault = beyond.map(|record| {
                format!(
                    "offset {} was served above the high watermark {}",
                    record.offset, data.high_watermark
                )
            });
            history.unexplained.extend(fault);
            if history.tiered && !history.is_compacted(place) {
                let skip = seen.iter().zip(*position..).find(|(record, due)| record.offset != *due);
                history.skips.extend(skip.map(|(it, due)| {
                    format!("{place}: got offset {} instead of {due}", it.offset)
                }));
            }

            *position = next.max(*position);
            let partition = history.partition(place);
            partition.high_watermarks.push((incarnation, data.high_watermark));
            partition.seen.append(&mut seen);
            FetchOutcome::Consumed
        }
        Err(_) if has_damaged_replica => FetchOutcome::Retry,
        Err(why) => {
            history
                .unexplained
                .push(format!("Fetch from offset {position} returned invalid batches: {why}"));
            FetchOutcome::Retry
        }
    }
}

/// Looks up one offset of a partition; `None` if the node returns an error.
///
/// # Errors
/// [`Lost`] if there is no response.
pub async fn list_offsets(
    client: &Client,
    connection: &mut Connection,
    topic: &Topic,
    place: PartitionId,
    timestamp: i64,
) -> Result<Option<i64>, Lost> {
    let partition =
        ListOffsetsPartition { partition_index: place.partition, timestamp, ..Default::default() };
    let request = ListOffsetsRequest {
        replica_id: -1,
        topics: vec![ListOffsetsTopic { name: topic.name.clone(), partitions: vec![partition] }],
        timeout_ms: 1_000,
        ..ListOffsetsRequest::default()
    };
    let answer: ListOffsetsResponse = connection.ask(10, &request).await?;
    let Some(found) = answer.topics.first().and_then(|topic| topic.partitions.first()) else {
        note(client, "ListOffsets returned no partition".to_owned());
        return Ok(None);
    };
    match ErrorCode::from_code(found.error_code) {
        ErrorCode::None => Ok(Some(found.offset)),
        code if is_passing(code) => Ok(None),
        code => {
            note(client, format!("ListOffsets returned {}", code.name()));
            Ok(None)
        }
    }
}
