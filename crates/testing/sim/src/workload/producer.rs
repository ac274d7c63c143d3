//! A producer that retries indefinitely: idempotent with acks=all, or non-idempotent with acks=1.
//!
//! The simulated producer keeps up to five requests in flight, each with batches for one or more
//! partitions. It resends unacknowledged batches in order and with the same sequences, across
//! reconnects and node restarts.

use std::collections::VecDeque;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::Records;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::{PartitionProduceResponse, ProduceResponse};
use headwater_runtime::Random;

use super::codes::is_passing;
use super::queue::{Batch, Queue};
use super::record::{Identity, UnsentRecord, random_codec};
use super::{Stage, Switch, Topic};
use crate::client::{Client, Connection, Lost};
use crate::history::{Acknowledged, RecordId, Retention, Sent};

/// First version of Produce that names topics by id.
const TOPIC_IDS_FROM: i16 = 13;
/// First version of Produce with zstd.
const ZSTD_FROM: i16 = 7;
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// The parameters of a producer.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The number that identifies this producer in the records that it writes.
    pub number: u32,
    /// Idempotent with acks=all if true, otherwise non-idempotent with acks=1.
    pub idempotent: bool,
    /// A planted bug: acks=all without idempotence, as if the producer's sequences were lost.
    pub without_sequences: bool,
    /// The API version of the simulated producer's Produce requests.
    pub version: i16,
    /// The maximum in-flight requests; Kafka's client allows five with idempotence.
    pub max_under_way: usize,
    /// The maximum records per batch.
    pub max_records: u64,
    /// Longest pause between two requests.
    pub think: Duration,
    /// The maximum number of batches to produce.
    pub max_batches: u64,
}

pub struct Producer {
    client: Client,
    plan: Plan,
    switch: Switch,
    random: Random,
    queues: Vec<Queue>,
    identity: Option<Identity>,
    made: u64,
    under_way: VecDeque<(usize, Vec<(usize, u64)>)>,
}

impl Producer {
    /// A producer for all partitions of these topics.
    #[must_use]
    pub fn new(client: Client, plan: Plan, switch: Switch, topics: &[Topic]) -> Self {
        let queues = topics
            .iter()
            .flat_map(|topic| (0..topic.partitions).map(|index| Queue::new(topic, index)));
        let random = Random::new(client.runtime.random_u64());
        let identity = (!plan.idempotent || plan.without_sequences).then_some(Identity::NONE);
        let queues = queues.collect();
        Self { client, plan, switch, random, queues, identity, made: 0, under_way: VecDeque::new() }
    }

    /// Restricts the producer to one partition of each topic.
    #[must_use]
    pub fn only(mut self, partition: i32) -> Self {
        self.queues.retain(|queue| queue.place.partition == partition);
        self
    }

    /// Produces records until the simulation tells its clients to stop and all records are
    /// acknowledged.
    pub async fn run(mut self) {
        while self.switch.stage() != Stage::Over {
            match self.session().await {
                Ok(()) => return,
                Err(lost) => {
                    self.client.tell(format_args!("producer {}: {lost}", self.plan.number));
                    self.client.pause(RETRY_PAUSE).await;
                }
            }
        }
    }

    /// Opens a connection, resends the unacknowledged batches, and keeps producing until the
    /// workload ends or the connection is lost.
    async fn session(&mut self) -> Result<(), Lost> {
        let mut connection = self.client.connect().await?;
        self.under_way.clear();
        for queue in &mut self.queues {
            if !self.plan.idempotent {
                mark_repeated(&self.client, queue, self.plan.number, queue.sent);
            }
            queue.rewind();
        }

        let identity = match self.identity {
            Some(identity) => identity,
            None => self.ask_identity(&mut connection).await?,
        };
        self.identity = Some(identity);

        loop {
            while self.under_way.len() < self.plan.max_under_way
                && self.send(&mut connection, identity).await?
            {}
            if self.under_way.is_empty() {
                let done = self.queues.iter().all(|queue| queue.batches.is_empty());
                match self.switch.stage() {
                    Stage::Running => self.client.pause(RETRY_PAUSE).await,
                    Stage::Finishing if done => return Ok(()),
                    Stage::Finishing => self.client.pause(RETRY_PAUSE).await,
                    Stage::Over => return Ok(()),
                }
                continue;
            }

            let answer: ProduceResponse = connection.receive().await?;
            let (incarnation, parts) =
                self.under_way.pop_front().expect("one entry for each request");
            if !self.handle_response(incarnation, &parts, &answer)? {
                self.client.pause(RETRY_PAUSE).await;
            }
        }
    }

    async fn ask_identity(&mut self, connection: &mut Connection) -> Result<Identity, Lost> {
        let request =
            InitProducerIdRequest { transactional_id: None, ..InitProducerIdRequest::default() };
        let answer: InitProducerIdResponse = connection.ask(4, &request).await?;
        match ErrorCode::from_code(answer.error_code) {
            ErrorCode::None => Ok(Identity {
                producer_id: answer.producer_id,
                producer_epoch: answer.producer_epoch,
            }),
            code if is_passing(code) => Err(Lost(code.name().to_owned())),
            code => {
                let what = format!("InitProducerId returned {}", code.name());
                self.client.history.borrow_mut().unexplained.push(what);
                Err(Lost(code.name().to_owned()))
            }
        }
    }

    /// Sends the next request, if there is anything to send.
    async fn send(
        &mut self,
        connection: &mut Connection,
        identity: Identity,
    ) -> Result<bool, Lost> {
        if self.plan.think > Duration::ZERO {
            self.client.pause(self.plan.think).await;
        }
        self.make_batches();

        let most = 1 + self.random.below(3) as usize;
        let start = self.random.below(self.queues.len() as u64) as usize;
        let mut topics: Vec<TopicProduceData> = Vec::new();
        let mut parts = Vec::new();
        let leader = |queue: &Queue| self.client.leader(queue.place).map(|leader| leader.address);
        let mut broker = None;

        for step in 0..self.queues.len() {
            let index = (start + step) % self.queues.len();
            let queue = &mut self.queues[index];
            // Without idempotence, keep at most one batch per partition in flight, to preserve the
            // order.
            if parts.len() == most || (!self.plan.idempotent && queue.sent > 0) {
                continue;
            }
            if !parts.is_empty() && leader(queue) != broker {
                continue;
            }

            let Some((first, bytes)) = queue.take(identity) else { continue };
            broker = leader(queue);
            parts.push((index, first));
            add(&mut topics, queue, bytes);
        }

        if parts.is_empty() {
            return Ok(false);
        }

        let acks = if self.plan.idempotent { -1 } else { 1 };
        let request =
            ProduceRequest { transactional_id: None, acks, timeout_ms: 1_500, topic_data: topics };
        let incarnation = self.client.history.borrow().incarnation();
        self.under_way.push_back((incarnation, parts));
        connection.send(self.plan.version, &request).await?;
        Ok(true)
    }

    /// Generates batches so that most queues have one to send.
    fn make_batches(&mut self) {
        let now_ms = self.client.runtime.wall_clock_ms();

        for index in 0..self.queues.len() {
            let wanted = self.switch.stage() == Stage::Running && self.made < self.plan.max_batches;
            let queue = &mut self.queues[index];
            let full = queue.batches.len() > queue.sent || queue.sent >= self.plan.max_under_way;
            if !wanted || full || queue.rewinding || self.random.chance(3) {
                continue;
            }

            let count = 1 + self.random.below(self.plan.max_records);
            let mut drafts = Vec::with_capacity(count as usize);
            let mut history = self.client.history.borrow_mut();
            let age_ms = match history.retention(queue.place) {
                Retention::Time(_) => 0,
                Retention::All | Retention::Bytes(_) => history.record_age_ms,
            };
            let partition = history.partition(queue.place);
            for number in queue.next_number..queue.next_number + count {
                let id = RecordId { producer: self.plan.number, number };
                let timestamp = now_ms - age_ms - self.random.below(200) as i64;
                let make =
                    if queue.topic.compacted { UnsentRecord::keyed } else { UnsentRecord::random };
                let draft = make(queue.place, id, timestamp, &mut self.random);
                let sent = Sent {
                    checksum: draft.checksum(),
                    key: draft.key_checksum(),
                    tombstone: draft.value.is_none(),
                    timestamp,
                    acknowledged: None,
                };
                partition.sent.insert(id, sent);
                drafts.push(draft);
            }

            queue.push(drafts, random_codec(&mut self.random, self.plan.version >= ZSTD_FROM));
            self.made += 1;
        }
    }

    /// Applies a Produce response to the simulated producer's per-partition batch queues. Returns
    /// false if a batch must be resent.
    fn handle_response(
        &mut self,
        incarnation: usize,
        parts: &[(usize, u64)],
        answer: &ProduceResponse,
    ) -> Result<bool, Lost> {
        let mut failed = None;
        let mut all = true;

        for &(index, first) in parts {
            let queue = &self.queues[index];
            let Some(found) = find(answer, queue, self.plan.version) else {
                let what =
                    format!("no response for {} {}", queue.topic.name, queue.place.partition);
                self.client.history.borrow_mut().unexplained.push(what);
                return Err(Lost("the response lacks a partition".to_owned()));
            };
            match ErrorCode::from_code(found.error_code) {
                ErrorCode::None => {
                    self.acknowledge(incarnation, index, first, Some(found.base_offset))
                }
                ErrorCode::DuplicateSequenceNumber => {
                    self.acknowledge(incarnation, index, first, None)
                }
                code => {
                    all = false;
                    failed =
                        self.handle_partition_error(incarnation, index, first, code).or(failed);
                }
            }
        }

        self.start_over();
        failed.map_or(Ok(all), Err)
    }

    fn acknowledge(
        &mut self,
        incarnation: usize,
        index: usize,
        first: u64,
        base_offset: Option<i64>,
    ) {
        let on_disk = self.plan.idempotent && self.queues[index].topic.on_disk;
        let queue = &mut self.queues[index];
        let Some(batch) = queue.acknowledged(first) else { return };
        let mut history = self.client.history.borrow_mut();
        history.counts.acknowledged += batch.drafts.len() as u64;
        let partition = history.partition(queue.place);
        if let Some(base) = base_offset.filter(|_| on_disk) {
            partition.acknowledged_end =
                partition.acknowledged_end.max(base + batch.drafts.len() as i64);
        }
        for (delta, number) in (first..).take(batch.drafts.len()).enumerate() {
            let offset = base_offset.map(|base| base + delta as i64);
            let id = RecordId { producer: self.plan.number, number };
            if let Some(sent) = partition.sent.get_mut(&id) {
                sent.acknowledged.get_or_insert(Acknowledged { offset, incarnation, on_disk });
            }
        }
    }

    /// Handles a rejected batch. Returns an error if the connection must be abandoned.
    fn handle_partition_error(
        &mut self,
        incarnation: usize,
        index: usize,
        first: u64,
        code: ErrorCode,
    ) -> Option<Lost> {
        let queue = &mut self.queues[index];
        let is_first = queue.batches.front().is_some_and(|batch| batch.first == first);
        self.client.tell(format_args!(
            "producer {}: {first} for {} {} refused: {}",
            self.plan.number,
            queue.topic.name,
            queue.place.partition,
            code.name()
        ));

        let was_rewinding = std::mem::replace(&mut queue.rewinding, true);
        if !self.plan.idempotent {
            // Allow duplicates of the failed batch: it may have been appended, and will be resent
            // without idempotence.
            mark_repeated(&self.client, queue, self.plan.number, 1);
        }

        match code {
            ErrorCode::OutOfOrderSequenceNumber | ErrorCode::UnknownProducerId
                if is_first && !was_rewinding =>
            {
                let id = RecordId { producer: self.plan.number, number: first };
                self.client
                    .history
                    .borrow_mut()
                    .partition(queue.place)
                    .sequences_lost
                    .push((incarnation, id));
                self.forget_identity();
                Some(Lost("a new producer id or epoch is needed".to_owned()))
            }
            // Resend the batch: its sequence number is out of order only because an earlier batch
            // failed.
            ErrorCode::OutOfOrderSequenceNumber => None,
            code if is_passing(code) => None,
            code => {
                let what = format!("Produce to {} returned {}", queue.topic.name, code.name());
                self.client.history.borrow_mut().unexplained.push(what);
                None
            }
        }
    }

    /// Drops the producer id after the broker has lost its state. Unacknowledged batches are resent
    /// under a new id, so they may be duplicated.
    fn forget_identity(&mut self) {
        self.identity = None;
        for queue in &mut self.queues {
            mark_repeated(&self.client, queue, self.plan.number, queue.batches.len());
            queue.renumber();
        }
    }

    /// Prepares each partition with a failed batch to resend from its first unacknowledged batch,
    /// once it has no request in flight.
    fn start_over(&mut self) {
        for index in 0..self.queues.len() {
            let waits =
                self.under_way.iter().any(|(_, parts)| parts.iter().any(|part| part.0 == index));
            if self.queues[index].rewinding && !waits {
                self.queues[index].rewind();
            }
        }
    }
}

/// Records that the first `count` batches may be duplicated in the log.
fn mark_repeated(client: &Client, queue: &Queue, producer: u32, count: usize) {
    let mut history = client.history.borrow_mut();
    let partition = history.partition(queue.place);
    for Batch { first, drafts, .. } in queue.batches.iter().take(count) {
        let numbers = *first..*first + drafts.len() as u64;
        partition.repeated.extend(numbers.map(|number| RecordId { producer, number }));
    }
}

fn add(topics: &mut Vec<TopicProduceData>, queue: &Queue, bytes: Vec<u8>) {
    let data =
        PartitionProduceData { index: queue.place.partition, records: Records::Bytes(bytes) };
    match topics.iter_mut().find(|topic| topic.topic_id == queue.topic.id) {
        Some(topic) => topic.partition_data.push(data),
        None => topics.push(TopicProduceData {
            name: queue.topic.name.clone(),
            topic_id: queue.topic.id,
            partition_data: vec![data],
        }),
    }
}

fn find<'a>(
    answer: &'a ProduceResponse,
    queue: &Queue,
    version: i16,
) -> Option<&'a PartitionProduceResponse> {
    let topic = answer.responses.iter().find(|topic| {
        if version >= TOPIC_IDS_FROM {
            topic.topic_id == queue.topic.id
        } else {
            topic.name == queue.topic.name
        }
    })?;
    topic.partition_responses.iter().find(|part| part.index == queue.place.partition)
}
