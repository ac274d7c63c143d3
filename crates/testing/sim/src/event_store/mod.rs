//! Writers that race on a few keys of a topic with `headwater.key.versions=true`, under cluster
//! faults. [`cluster::run_key_versions`](crate::cluster::run_key_versions) runs them.
//!
//! They use the native client. Some read a key and append to it conditionally. One writes commands
//! for two keys in transactions, with one batch for each event. One names no versions. In some
//! seeds an operator erases keys, or deletes old records (`operator.rs`).

mod invariants;
mod operator;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::key_versions::{HEADER, SETTING};
use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::config::{Properties, properties};
use headwater_client::producer::TransactionalProducer;
use headwater_client::shared::{BaseConfig, ClientThread, EventStore};
use headwater_client::{Consumer, Producer, Record, Result};
use headwater_key_marks::{ERASED_HEADER, KeyHash};
use headwater_runtime::{Random, TaskHandle};

use crate::client::Client;
use crate::invariants::Violation;
use crate::workload::topics::{NewTopic, create};
use crate::workload::{Stage, Switch};
pub(crate) use invariants::values_in;
use invariants::{Event, KeyHistories, Outcome, Read, Removals};

pub(crate) const TOPIC: &str = "accounts";
const KEYS: [&str; 4] = ["ada", "bob", "eve", "kim"];
const CONDITIONAL_WRITERS: usize = 3;
const THINK: Duration = Duration::from_millis(80);

/// The topic of the workload. Its segments roll and its index is flushed within a seed.
pub(crate) fn topic(random: &mut Random) -> NewTopic {
    let policy = random.pick(&["delete", "delete", "delete", "compact", "compact,delete"]);
    let retention_bytes =
        if policy == "compact" { "-1" } else { random.pick(&["-1", "-1", "4000"]) };
    let configs = [
        (SETTING, "true"),
        ("cleanup.policy", policy),
        ("retention.bytes", retention_bytes),
        ("min.cleanable.dirty.ratio", "0.01"),
        ("segment.ms", "500"),
        ("min.insync.replicas", "2"),
        ("headwater.acks.all", "disk"),
    ];
    let configs = configs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
    NewTopic {
        name: TOPIC.to_owned(),
        partitions: random.between(1, 2) as i32,
        configs: configs.collect(),
    }
}

/// The running writers. Clones share them.
#[derive(Clone)]
pub(crate) struct Writers {
    client: Client,
    topic: NewTopic,
    settings: Properties,
    switch: Switch,
    histories: Rc<RefCell<KeyHistories>>,
    next_value: Rc<Cell<u64>>,
}

impl Writers {
    pub(crate) fn new(client: &Client, topic: NewTopic, bootstrap_servers: &str) -> Self {
        let settings = properties([
            ("bootstrap.servers", bootstrap_servers),
            ("request.timeout.ms", "1000"),
            ("retry.backoff.max.ms", "200"),
            ("reconnect.backoff.max.ms", "200"),
        ]);
        let (switch, histories, next_value) = Default::default();
        Self { client: client.clone(), topic, settings, switch, histories, next_value }
    }

    /// Runs the writers until [`Writers::finish`], and then reads the topic.
    pub(crate) fn start(&self) -> TaskHandle<()> {
        let all = self.clone();
        self.client.runtime.spawn_local("event store", async move {
            create(&all.client, &all.switch, &all.topic).await;
            let runtime = &all.client.runtime;
            let mut tasks = vec![
                runtime.spawn_local("transactional writer", all.clone().write_in_transactions()),
                runtime.spawn_local("unconditional writer", all.clone().write_unconditionally()),
            ];
            if !all.random().chance(4) {
                tasks.push(runtime.spawn_local("eraser", all.clone().erase_keys()));
            }
            if all.removals().is_deleted_from {
                tasks.push(runtime.spawn_local("purger", all.clone().delete_records()));
            }
            for _ in 0..CONDITIONAL_WRITERS {
                tasks.push(
                    runtime.spawn_local("conditional writer", all.clone().write_conditionally()),
                );
            }
            while tasks.iter().any(|task| !task.is_finished()) {
                runtime.sleep(THINK).await;
            }
            while let Err(error) = all.read_everything().await {
                all.client.tell(format_args!("the final reader of keys: {error:#}"));
                runtime.sleep(THINK).await;
            }
        })
    }

    pub(crate) fn finish(&self) {
        self.switch.set(Stage::Finishing);
    }

    /// The numbers of acknowledged events and of conflicts.
    pub(crate) fn counts(&self) -> (u64, u64) {
        let histories = self.histories.borrow();
        (histories.acknowledged(), histories.conflicts.len() as u64)
    }

    /// Checks the histories. A read may be stale only if a deposed leader can still answer it.
    pub(crate) fn violations(&self, has_deposed_leaders: bool) -> Vec<Violation> {
        self.histories.borrow().check(self.removals(), has_deposed_leaders)
    }

    /// The values of the events that no file may have in the end.
    pub(crate) fn erased_values(&self) -> BTreeSet<u64> {
        self.histories.borrow().erased_values()
    }

    fn removals(&self) -> Removals {
        Removals {
            is_compacted: self.topic.configs["cleanup.policy"].contains("compact"),
            is_deleted_from: self.topic.configs["retention.bytes"] != "-1",
        }
    }

    fn with(&self, more: &[(&str, &str)]) -> Properties {
        let mut settings = self.settings.clone();
        settings.extend(properties(more.iter().copied()));
        settings
    }

    fn store(&self) -> EventStore {
        let base = BaseConfig::from_properties(&self.settings).expect("the settings are valid");
        let builder = base.thread(&ClientThread::on(&self.client.runtime)).event_store();
        builder.timeout(Duration::from_secs(3)).build().expect("the settings are valid")
    }

    /// Waits for a moment, and returns whether the writers go on.
    async fn think(&self) -> bool {
        self.client.pause(THINK).await;
        self.switch.stage() == Stage::Running
    }

    fn random(&self) -> Random {
        Random::new(self.client.runtime.random_u64())
    }

    /// An event with a unique value. Its version is 0 if it names none.
    fn event(&self, key: &str, version: u64) -> Event {
        let value = self.next_value.replace(self.next_value.get() + 1);
        Event { key: key.to_owned(), version, value: Some(value) }
    }

    /// Reads a key's last events, and returns its version.
    async fn read(&self, store: &EventStore, key: &str, from_version: u64) -> Result<u64> {
        let acknowledged = self.histories.borrow().acknowledged_version(key);
        let erased = self.histories.borrow().erased.get(key).copied().unwrap_or(0);
        let history = store.read(TOPIC, key, from_version).await?;
        let events = history.records.iter().map(|record| {
            Event::parse(
                record.key.as_deref().unwrap_or_default(),
                record.header(HEADER),
                record.value.as_deref(),
            )
        });
        let (key, version, events) = (key.to_owned(), history.version, events.collect());
        let read = Read { key, from_version, acknowledged, erased, version, events };
        self.histories.borrow_mut().reads.push(read);
        Ok(version)
    }

    async fn write_conditionally(self) {
        let (store, mut random) = (self.store(), self.random());
        let mut known = BTreeMap::new();
        while self.think().await {
            let key = random.pick(&KEYS);
            let from_version = known.get(key).copied().unwrap_or(0);
            let Ok(version) = self.read(&store, key, from_version).await else { continue };
            known.insert(key, version);

            // The pause lets other writers get in between.
            self.client.pause(THINK / 2).await;
            let events =
                Vec::from_iter((1..=random.between(1, 3)).map(|it| self.event(key, version + it)));
            let outcome = match store.append(version, events.iter().map(record).collect()).await {
                Ok(_) => Outcome::Written,
                Err(error) => {
                    let conflict = error.current_version().map(|current| (key.to_owned(), current));
                    self.histories.borrow_mut().conflicts.extend(conflict);
                    if error.may_have_been_written() { Outcome::Unknown } else { Outcome::Refused }
                }
            };
            self.histories.borrow_mut().commands.push((events, outcome));
        }
    }

    async fn write_unconditionally(self) {
        let settings = self.with(&[("delivery.timeout.ms", "3000"), ("max.block.ms", "3000")]);
        let producer = Producer::from_properties(&self.client.runtime, &settings)
            .expect("the settings are valid");
        let mut random = self.random();
        while self.think().await && self.think().await {
            let event = self.event(random.pick(&KEYS), 0);
            let outcome = match producer.send(record(&event)).await {
                Ok(_) => Outcome::Written,
                Err(_) => Outcome::Unknown,
            };
            self.histories.borrow_mut().commands.push((vec![event], outcome));
        }
        producer.close().await;
    }

    async fn write_in_transactions(self) {
        let settings = self.with(&[
            ("transactional.id", "transfers"),
            ("transaction.timeout.ms", "3000"),
            ("delivery.timeout.ms", "3000"),
            ("max.block.ms", "3000"),
        ]);
        let store = self.store();
        // Each new producer ends its predecessor's transaction, and so does the last one.
        loop {
            let is_last = !self.think().await;
            let created = TransactionalProducer::from_properties(&self.client.runtime, &settings);
            let Ok(mut producer) = created.await else { continue };
            while self.think().await && self.transfer(&store, &mut producer).await.is_ok() {}
            producer.close().await;
            if is_last {
                return;
            }
        }
    }

    /// Writes two events of one key and one of another. A conflict leaves the producer usable.
    async fn transfer(
        &self,
        store: &EventStore,
        producer: &mut TransactionalProducer,
    ) -> Result<()> {
        let mut random = self.random();
        let first = random.below(KEYS.len() as u64) as usize;
        let (from, to) = (KEYS[first], KEYS[(first + 1) % KEYS.len()]);
        let (debited, credited) =
            (self.read(store, from, u64::MAX).await?, self.read(store, to, u64::MAX).await?);
        let events = vec![
            self.event(from, debited + 1),
            self.event(from, debited + 2),
            self.event(to, credited + 1),
        ];

        let transaction = producer.begin().await?;
        let mut commits = !random.chance(4);
        for event in &events {
            if transaction.send(record(event)).await.is_err() {
                commits = false;
                break;
            }
        }
        let ended = if commits { transaction.commit().await } else { transaction.abort().await };
        let outcome = match (commits, &ended) {
            (true, Ok(())) => Outcome::Committed,
            (true, Err(_)) => Outcome::Unknown,
            (false, _) => Outcome::Refused,
        };
        self.histories.borrow_mut().commands.push((events, outcome));
        ended
    }

    /// Reads the topic with an ordinary consumer, which does not use the index, and then each key.
    async fn read_everything(&self) -> Result<()> {
        let store = self.store();
        // An append to a key waits for the markers of its last transaction.
        let settings = self.with(&[("delivery.timeout.ms", "3000"), ("max.block.ms", "3000")]);
        let producer = Producer::from_properties(&self.client.runtime, &settings)?;
        let mut last = Vec::new();
        for key in KEYS {
            let mut event = self.event(key, 0);
            self.histories.borrow_mut().commands.push((vec![event.clone()], Outcome::Unknown));
            if producer.send(record(&event)).await.is_err() {
                // An erased key begins again only with its next version.
                let version = self.read(&store, key, u64::MAX).await?;
                event = self.event(key, version + 1);
                self.histories.borrow_mut().commands.push((vec![event.clone()], Outcome::Unknown));
                store.append(version, vec![record(&event)]).await?;
            }
            last.push(event.value);
        }
        producer.close().await;

        let settings =
            self.with(&[("isolation.level", "read_committed"), ("auto.offset.reset", "earliest")]);
        let consumer = Consumer::from_properties(&self.client.runtime, &settings)?;
        let place =
            |index| TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(index) };
        consumer.assign(Vec::from_iter((0..self.topic.partitions).map(place)));
        let mut stored = Vec::new();
        while !last.is_empty() {
            for record in consumer.poll(THINK).await?.records() {
                let header =
                    |wanted: &str| record.headers().find(|it| it.0 == wanted.as_bytes())?.1;
                let is_named = |key: &&str| {
                    header(ERASED_HEADER)
                        == Some(KeyHash::of(key.as_bytes()).to_string().as_bytes())
                };
                let key = match record.value() {
                    Some(_) => record.key(),
                    None => KEYS.into_iter().find(is_named).map(str::as_bytes),
                };
                // Any other record is a mark with the versions of keys.
                let Some(key) = key else { continue };
                let event = Event::parse(key, header(HEADER), record.value());
                last.retain(|value| *value != event.value);
                stored.push(event);
            }
        }
        consumer.close().await?;

        for key in KEYS {
            self.read(&store, key, 0).await?;
        }
        self.histories.borrow_mut().stored = Some(stored);
        Ok(())
    }
}

fn record(event: &Event) -> Record {
    let mut record = Record::new(TOPIC, event.text()).with_key(event.key.as_str());
    if event.version > 0 {
        record.headers.push((HEADER.to_owned(), Some(event.version.to_string().into_bytes())));
    }
    record
}
