//! The clients of a simulation with long absences, and the keys that they expect to exist.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{NodeId, PartitionIndex, TopicPartition};
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::config::{Properties, properties};
use headwater_client::consumer::{GroupMetadata, Offsets};
use headwater_client::producer::{Transaction, TransactionalProducer};
use headwater_client::{Admin, Producer, Record, Result};
use headwater_runtime::TaskHandle;

use crate::client::Client;
use crate::cluster::world::World;
use crate::workload::Switch;
use crate::workload::topics::{NewTopic, create};

/// The topic that retention does not delete from.
pub(super) const COMPACTED: &str = "compacted";
/// The topics that the clients write to, with their cleanup policies.
const WRITTEN: [(&str, &str); 3] =
    [(COMPACTED, "compact"), ("windowed", "compact,delete"), ("events", "delete")];
const INTERNAL: [(&str, &str); 2] =
    [("__consumer_offsets", "compact"), ("__transaction_state", "compact")];
const ENDINGS: [Ending; 3] = [Ending::Commit, Ending::Abort, Ending::Abandon];
/// The number of keys that the idempotent producer writes in a round. It deletes half of them.
const KEYS: usize = 6;
const YEAR_MS: i64 = 365 * 86_400_000;
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ending {
    Commit,
    Abort,
    /// The producer leaves, and its transaction times out.
    Abandon,
}

pub(super) struct Workload {
    client: Client,
    brokers: BTreeMap<NodeId, SocketAddr>,
    /// An idempotent producer that is idle while the clocks advance.
    idle: Producer,
    /// Whether each key must exist. A key is omitted if the outcome of its write is unknown.
    expected: RefCell<BTreeMap<String, bool>>,
    next_key: Cell<u32>,
    /// The number of clients that are not yet waiting for a broker to leave.
    preparing: Cell<usize>,
    absent: Cell<Option<NodeId>>,
}

fn client_settings<'a>(brokers: impl Iterator<Item = &'a SocketAddr>) -> Properties {
    let servers = Vec::from_iter(brokers.map(SocketAddr::to_string)).join(",");
    properties([
        ("bootstrap.servers", servers.as_str()),
        ("request.timeout.ms", "1000"),
        ("socket.connection.setup.timeout.ms", "500"),
    ])
}

impl Workload {
    pub(super) fn new(world: &World) -> Rc<Self> {
        let ids = world.plan.roles.brokers.iter().copied().map(NodeId);
        let brokers = BTreeMap::from_iter(ids.map(|id| (id, world.server(id).address())));
        let settings = client_settings(brokers.values());
        let idle = Producer::from_properties(&world.client.runtime, &settings);

        Rc::new(Self {
            client: world.client.clone(),
            brokers,
            idle: idle.expect("the settings are valid"),
            expected: RefCell::default(),
            next_key: Cell::default(),
            preparing: Cell::default(),
            absent: Cell::default(),
        })
    }

    pub(super) fn spawn(
        self: &Rc<Self>,
        work: impl AsyncFnOnce(&Self) + 'static,
    ) -> TaskHandle<()> {
        let workload = Rc::clone(self);
        self.client.runtime.spawn_local("a client", async move { work(&workload).await })
    }

    pub(super) fn expected(&self) -> BTreeMap<String, bool> {
        self.expected.borrow().clone()
    }

    pub(super) async fn create_topics(&self) {
        for (name, policy) in WRITTEN.into_iter().chain(INTERNAL) {
            let configs = [
                ("cleanup.policy", policy),
                ("segment.ms", "1800000"),
                ("min.cleanable.dirty.ratio", "0"),
                ("min.insync.replicas", "2"),
            ];
            let configs = configs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
            let topic = NewTopic { name: name.to_owned(), partitions: 1, configs };
            create(&self.client, &Switch::default(), &topic).await;
        }
    }

    /// Starts the clients that begin their work before a broker leaves, and end it afterwards.
    pub(super) fn start_straddling(self: &Rc<Self>) -> Vec<TaskHandle<()>> {
        let transact = |ending| self.spawn(async move |it: &Self| it.straddle(ending).await);
        let mut tasks = Vec::from(ENDINGS.map(transact));
        tasks.push(self.spawn(Self::write_and_delete));
        self.preparing.set(tasks.len());
        tasks
    }

    /// A message if a client is not yet waiting for a broker to leave.
    pub(super) fn unprepared(&self) -> Option<String> {
        (self.preparing.get() > 0).then(|| "a client cannot write after it was idle".to_owned())
    }

    pub(super) fn note_absence(&self, broker: Option<NodeId>) {
        self.absent.set(broker);
    }

    async fn wait_for_absence(&self) {
        self.preparing.set(self.preparing.get() - 1);
        while self.absent.get().is_none() {
            self.client.runtime.sleep(PAUSE).await;
        }
    }

    fn new_key(&self, purpose: &str) -> String {
        format!("{purpose}-{}", self.next_key.replace(self.next_key.get() + 1))
    }

    async fn write_and_delete(&self) {
        let keys: [String; KEYS] = std::array::from_fn(|_| self.new_key("plain"));
        for key in &keys {
            self.write(key, true).await;
        }

        self.wait_for_absence().await;
        for key in keys.iter().step_by(2) {
            self.write(key, false).await;
        }
    }

    async fn write(&self, key: &str, exists: bool) {
        for (topic, _) in WRITTEN {
            let record = Record::new(topic, "value").with_key(key);
            let record = if exists { record } else { Record { value: None, ..record } };
            self.idle.send(record).await.expect("a producer outlives its state in the broker");
            self.client.history.borrow_mut().counts.acknowledged += 1;
        }
        self.expected.borrow_mut().insert(key.to_owned(), exists);
    }

    /// Runs a transaction that is open when the broker leaves. Its transactional id and its group
    /// are idle until the next round.
    async fn straddle(&self, ending: Ending) {
        let id = format!("{ending:?}");
        while let Err(error) = self.transact(&id, ending, true).await {
            self.client.tell(format_args!("transaction {id}: {error}"));
            if self.absent.get().is_some() {
                return;
            }
            self.client.runtime.sleep(PAUSE).await;
        }
    }

    /// Commits a transaction, which writes to every topic.
    pub(super) async fn roll_logs(&self) {
        while let Err(error) = self.transact("active", Ending::Commit, false).await {
            self.client.tell(format_args!("transaction active: {error}"));
            self.client.runtime.sleep(PAUSE).await;
        }
    }

    pub(super) async fn keep_tombstones_longer(&self) {
        let admin = Admin::from_properties(&self.client.runtime, &self.new_client_settings());
        let change = AlterConfig {
            name: "delete.retention.ms".to_owned(),
            operation: AlterOperation::Set,
            value: Some(YEAR_MS.to_string()),
        };
        let changes = WRITTEN.into_iter().chain(INTERNAL).map(|(name, _)| {
            (ConfigResource::new(ResourceType::Topic, name), vec![change.clone()])
        });

        let admin = admin.expect("the settings are valid");
        for (_, outcome) in admin.incremental_alter_configs(changes.collect(), false).await {
            outcome.expect("a majority of the voters is running");
        }
    }

    fn new_client_settings(&self) -> Properties {
        let present = self.brokers.iter().filter(|(id, _)| Some(**id) != self.absent.get());
        client_settings(present.map(|(_, address)| address))
    }

    async fn transact(&self, id: &str, ending: Ending, straddles: bool) -> Result<()> {
        let mut settings = self.new_client_settings();
        settings.extend(properties([("transactional.id", id), ("max.block.ms", "5000")]));
        if ending == Ending::Abandon {
            settings.extend(properties([("transaction.timeout.ms", "3000")]));
        }
        let mut producer =
            TransactionalProducer::from_properties(&self.client.runtime, &settings).await?;

        let key = self.new_key(id);
        self.expected.borrow_mut().insert(key.clone(), false);
        let transaction = producer.begin().await?;
        write_to_all(&transaction, id, &key).await?;
        if straddles {
            self.wait_for_absence().await;
        }

        match ending {
            Ending::Commit => {
                self.expected.borrow_mut().remove(&key);
                transaction.commit().await?;
                self.expected.borrow_mut().insert(key, true);
            }
            Ending::Abort => transaction.abort().await?,
            // Dropping the transaction would abort it.
            Ending::Abandon => std::mem::forget(transaction),
        }
        self.client.history.borrow_mut().counts.transactions += 1;
        Ok(())
    }
}

async fn write_to_all(transaction: &Transaction<'_>, group: &str, key: &str) -> Result<()> {
    // In the other topics, transactions overwrite one key, so that their commit markers expire too.
    let own = WRITTEN.map(|(topic, _)| (topic, if topic == COMPACTED { key } else { "shared" }));
    for (topic, key) in own {
        transaction.send(Record::new(topic, "value").with_key(key)).await?;
    }

    let read = TopicPartition { topic: COMPACTED.to_owned(), partition: PartitionIndex(0) };
    let offsets = Offsets::from([(read, 1.into())]);
    transaction.send_offsets(&GroupMetadata::new(group, "", -1), offsets).await
}
