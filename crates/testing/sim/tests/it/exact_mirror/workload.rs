//! The source's clients: producers with and without transactions, and an operator who deletes
//! records and commits a group's offsets.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::producer::TransactionalProducer;
use headwater_client::{Admin, Producer, Record, Result};
use headwater_runtime::Runtime;
use headwater_testkit::Random;

pub const EVENTS: &str = "events";
pub const COMPACTED: &str = "latest";
pub const GROUP: &str = "readers";
/// The start of each value that its producer goes on to abort.
pub const ABORTED: &str = "aborted";
const KEYS: usize = 12;

pub fn partitions() -> [TopicPartition; 3] {
    [(EVENTS, 0), (EVENTS, 1), (COMPACTED, 0)].map(|(topic, index)| TopicPartition {
        topic: topic.to_owned(),
        partition: PartitionIndex(index),
    })
}

/// A record whose producer knows that it is committed.
pub struct Acknowledged {
    pub partition: TopicPartition,
    pub offset: i64,
    pub value: Option<Vec<u8>>,
}

pub struct Workload {
    runtime: Runtime,
    client: Properties,
    random: RefCell<Random>,
    is_stopped: Cell<bool>,
    running_clients: Cell<usize>,
    pub acknowledged: RefCell<Vec<Acknowledged>>,
}

impl Workload {
    pub async fn start(runtime: Runtime, client: Properties, seed: u64) -> Rc<Self> {
        let admin = Admin::from_properties(&runtime, &client).unwrap();
        let topics =
            [(EVENTS, 2, "delete"), (COMPACTED, 1, "compact")].map(|(name, count, policy)| {
                let configs = [
                    ("cleanup.policy", policy),
                    ("internal.segment.bytes", "2000"),
                    ("min.cleanable.dirty.ratio", "0.1"),
                ];
                NewTopic {
                    partitions: Some(count),
                    replication_factor: Some(3),
                    configs: configs.map(|(key, it)| (key.to_owned(), Some(it.to_owned()))).into(),
                    ..NewTopic::new(name)
                }
            });
        for (_, outcome) in admin.create_topics(topics.into(), false).await.unwrap() {
            outcome.unwrap();
        }

        let workload = Rc::new(Self {
            runtime,
            client,
            random: RefCell::new(Random::new(!seed)),
            is_stopped: Cell::new(false),
            running_clients: Cell::new(0),
            acknowledged: RefCell::default(),
        });
        workload.spawn(async |it| it.produce().await);
        workload.spawn(async |it| it.transact("first").await);
        workload.spawn(async |it| it.transact("second").await);
        workload.spawn(async move |it| it.operate(&admin).await);
        workload
    }

    pub fn stop(&self) {
        self.is_stopped.set(true);
    }

    pub fn has_ended(&self) -> bool {
        self.running_clients.get() == 0
    }

    fn spawn(self: &Rc<Self>, client: impl AsyncFnOnce(&Self) + 'static) {
        let workload = Rc::clone(self);
        self.running_clients.update(|count| count + 1);
        self.runtime.spawn_detached("client", async move {
            client(&workload).await;
            workload.running_clients.update(|count| count - 1);
        });
    }

    fn below(&self, end: usize) -> usize {
        self.random.borrow_mut().below(end)
    }

    /// Sleeps for a random time, and returns whether the client continues.
    async fn pause(&self, longest_ms: usize) -> bool {
        self.runtime.sleep(Duration::from_millis(self.below(longest_ms) as u64)).await;
        !self.is_stopped.get()
    }

    /// A record with a unique value, or a tombstone.
    fn record(&self, prefix: &str) -> (TopicPartition, Record) {
        let random = &mut *self.random.borrow_mut();
        let partition = random.pick(&partitions()).clone();
        let mut record = Record::new(&partition.topic, format!("{prefix} {}", random.next_u64()))
            .with_partition(partition.partition.0)
            .with_key(random.below(KEYS).to_string())
            .with_header("writer", prefix);
        record.value.take_if(|_| prefix != ABORTED && random.one_in(8));
        (partition, record)
    }

    async fn produce(&self) {
        let producer = Producer::from_properties(&self.runtime, &self.client).unwrap();
        while self.pause(400).await {
            let (partition, record) = self.record("plain");
            let value = record.value.clone();
            let offset = producer.send(record).await.unwrap().offset;
            self.acknowledged.borrow_mut().push(Acknowledged { partition, offset, value });
        }
    }

    async fn transact(&self, id: &str) {
        let mut client = self.client.clone();
        client.extend(properties([("transactional.id", id), ("compression.type", "lz4")]));

        // A new producer aborts the open transaction of one that has failed.
        while self.transact_until_error(&client).await.is_err() {
            self.pause(400).await;
        }
    }

    async fn transact_until_error(&self, client: &Properties) -> Result<()> {
        let mut producer = TransactionalProducer::from_properties(&self.runtime, client).await?;
        while self.pause(600).await {
            let aborts = self.below(3) == 0;
            let transaction = producer.begin().await?;
            let mut deliveries = Vec::new();
            for _ in 0..=self.below(6) {
                let (partition, record) = self.record(if aborts { ABORTED } else { "committed" });
                let value = record.value.clone();
                deliveries.push((partition, value, transaction.enqueue(record).await?));
            }

            let mut written = Vec::new();
            for (partition, value, delivery) in deliveries {
                written.push(Acknowledged { partition, offset: delivery.await?.offset, value });
            }
            self.pause(400).await;

            if aborts {
                transaction.abort().await?;
            } else {
                transaction.commit().await?;
                self.acknowledged.borrow_mut().extend(written);
            }
        }
        Ok(())
    }

    /// Moves the group to acknowledged records, also backwards, and deletes the records before some.
    /// The comparison reads the results from the source, so a failed request does not matter.
    async fn operate(&self, admin: &Admin) {
        while self.pause(3_000).await {
            let chosen = {
                let acknowledged = self.acknowledged.borrow();
                let index = self.below(acknowledged.len().max(1));
                acknowledged.get(index).map(|it| (it.partition.clone(), it.offset))
            };
            let Some((partition, offset)) = chosen else { continue };

            if partition.topic == EVENTS && partition.partition.0 == 1 {
                admin.delete_records(vec![(partition, offset)]).await;
            } else {
                let _ = admin.alter_group_offsets(GROUP, vec![(partition, offset.into())]).await;
            }
        }
    }
}
