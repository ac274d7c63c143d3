//! A test harness with one transaction coordinator shard, its log, and a manually advanced clock.

use std::path::{Path, PathBuf};

use headwater_base::error_code::ErrorCode;
use headwater_base::{Offset, PartitionIndex, ProducerEpoch, ProducerId, TopicPartition};
use headwater_coordinator::{Machine, Operation, Ticket};
use headwater_metadata::{Delta, Image, Provenance};
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;
use headwater_transaction::{
    AddPartitions, Context, Decision, Effect, Event, Outcome, ProducerIdAndEpoch, Refusal, Shard,
    TransactionConfig, TransactionRecord,
};

/// The wall-clock time at the start of a test.
const WALL_BASE_MS: i64 = 1_000_000;

/// The ticket of the requests whose response may come later.
const WAITING: u64 = 8;

#[derive(Clone)]
pub struct World {
    pub shard: Shard,
    log: Vec<TransactionRecord>,
    pub now_ms: i64,
    pub config: TransactionConfig,
    image: Image,
    /// The next id that is given to a producer.
    pub next_producer_id: i64,
    /// The effects emitted since the test last took them.
    pub effects: Vec<Effect>,
    pub events: Vec<Event>,
    /// The responses to [`World::submit`] since the test last took them.
    pub responses: Vec<ErrorCode>,
    /// Whether appends to the simulated transaction log fail.
    pub broken: bool,
}

impl World {
    /// Creates a test coordinator with this level of `transaction.version` finalized.
    pub fn new(version: i16) -> Self {
        let mut world = Self {
            shard: Shard::default(),
            log: Vec::new(),
            now_ms: 0,
            config: TransactionConfig::default(),
            image: Image::default(),
            next_producer_id: 1_000,
            effects: Vec::new(),
            events: Vec::new(),
            responses: Vec::new(),
            broken: false,
        };
        world.finalize(version);
        world.restart();
        world
    }

    pub fn finalize(&mut self, version: i16) {
        let mut delta = Delta::new(&self.image);
        let record =
            FeatureLevelRecord { name: "transaction.version".to_owned(), feature_level: version };
        delta.replay(&record.into()).expect("a record that fits");
        self.image = delta.apply(Provenance::default()).0;
    }

    fn context(&self) -> Context<'_> {
        let wall_ms = self.now_ms + WALL_BASE_MS;
        Context {
            now_ms: self.now_ms,
            wall_ms,
            random: 0,
            config: &self.config,
            image: &self.image,
        }
    }

    /// Runs an operation, then appends and applies its records; `None` if the append failed.
    pub fn ask<O: Operation<Shard>>(&mut self, operation: O) -> Option<O::Answer> {
        let decision = operation.decide(&self.shard, &self.context(), Ticket::new(7));
        let mut replies = self.take(decision)?.into_iter();
        let answer = replies.next().expect("an answer").into_answer();
        assert!(replies.next().is_none(), "one request, one answer");
        Some(answer)
    }

    /// Runs a request whose response may come later.
    pub fn submit(&mut self, request: AddPartitions) {
        let decision = request.decide(&self.shard, &self.context(), Ticket::new(WAITING));
        self.take(decision).expect("a working disk");
    }

    /// Runs an operation like [`World::ask`], and retries it with a new producer id if it needs
    /// one.
    pub fn ask_with_id<O: Operation<Shard, Answer = Outcome<ProducerIdAndEpoch>>>(
        &mut self,
        operation: impl Fn(Option<ProducerId>) -> O,
    ) -> Option<Outcome<ProducerIdAndEpoch>> {
        match self.ask(operation(None))? {
            Err(Refusal::NeedsProducerId) => {
                self.next_producer_id += 1;
                self.ask(operation(Some(ProducerId(self.next_producer_id - 1))))
            }
            answer => Some(answer),
        }
    }

    fn take(&mut self, mut decision: Decision) -> Option<Vec<headwater_coordinator::Reply>> {
        if self.broken && !decision.records.is_empty() {
            return None;
        }
        for record in decision.records {
            let (key, value) = Shard::encode(&record).expect("short strings");
            let read = Shard::decode(&key, value.as_deref())
                .expect("what was written")
                .expect("a kind of ours");
            assert_eq!(read, record);
            self.shard.apply(Offset(self.log.len() as i64), None, &record);
            self.log.push(record);
        }
        decision.soft.into_iter().for_each(|soft| self.shard.apply_soft(soft));
        self.effects.extend(decision.effects);
        self.events.extend(decision.events);

        let submitted = decision.replies.extract_if(.., |reply| reply.ticket == WAITING);
        self.responses
            .extend(submitted.map(headwater_coordinator::Reply::into_answer::<ErrorCode>));
        Some(decision.replies)
    }

    /// Advances the clock, and fires each timer when it is due.
    pub fn wait(&mut self, ms: i64) {
        let until = self.now_ms + ms;
        while let Some(due) = self.shard.next_deadline_ms().filter(|due| *due <= until) {
            self.now_ms = self.now_ms.max(due);
            let decision = self.shard.expire(&self.context());
            if self.take(decision).is_none() {
                self.shard.postpone(self.now_ms + 1_000);
            }
        }
        self.now_ms = until;
    }

    /// Simulates a coordinator failover by rebuilding the state from the log.
    pub fn restart(&mut self) {
        let mut shard = Shard::default();
        for (offset, record) in (0..).zip(&self.log) {
            shard.apply(Offset(offset), None, record);
        }
        shard.loaded(&self.context());
        self.shard = shard;
        self.effects.clear();
    }
}

pub fn producer(id: i64, epoch: i16) -> ProducerIdAndEpoch {
    ProducerIdAndEpoch { id: ProducerId(id), epoch: ProducerEpoch(epoch) }
}

pub fn partition(text: &str) -> TopicPartition {
    let (topic, index) = text.rsplit_once('-').expect("topic-partition");
    TopicPartition {
        topic: topic.to_owned(),
        partition: PartitionIndex(index.parse().expect("a number")),
    }
}

pub fn show_producer(producer: ProducerIdAndEpoch) -> String {
    format!("{}/{}", producer.id, producer.epoch)
}

pub fn show_outcome(outcome: Option<Outcome<ProducerIdAndEpoch>>) -> String {
    match outcome {
        None => "not written".to_owned(),
        Some(Ok(producer)) => show_producer(producer),
        Some(Err(Refusal::Error(error))) => error.name().to_owned(),
        Some(Err(Refusal::NeedsProducerId)) => "needs a producer id".to_owned(),
    }
}

pub fn show_code(code: Option<ErrorCode>) -> String {
    code.map_or("not written".to_owned(), |code| code.name().to_owned())
}

pub fn show_effect(effect: &Effect) -> String {
    match effect {
        Effect::WriteMarkers(it) => {
            let places: Vec<String> = it.partitions.iter().map(ToString::to_string).collect();
            let what = if it.committed { "commit" } else { "abort" };
            format!(
                "{what} markers of {} {} for [{}]",
                it.transactional_id,
                show_producer(it.producer),
                places.join(" ")
            )
        }
        Effect::AbortWithNewProducerId(id, producer) => {
            format!("{id} {} needs a producer id to abort", show_producer(*producer))
        }
    }
}

pub fn testdata(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name)
}
