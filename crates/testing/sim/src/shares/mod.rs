//! A share group under cluster faults: its clients, their history and its invariants.
//!
//! [`cluster::run_shares`](crate::cluster::run_shares) runs the share group simulation. Each seed
//! enables a random subset of Headwater's share group extensions.

mod consumer;
mod history;
mod invariants;
mod setup;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::Uuid;
use headwater_runtime::{Random, TaskHandle};

use crate::client::Client;
use crate::history::PartitionId;
use crate::invariants::Violation;
use crate::server::Server;
use crate::workload::{Stage, Switch};
use history::ShareHistory;

const GROUP: &str = "workers";
const TOPIC: &str = "jobs";
const DEAD_LETTER_TOPIC: &str = "dlq.jobs";
/// How long a consumer holds the lock on an acquired record
/// (`group.share.record.lock.duration.ms`).
const LOCK: Duration = Duration::from_millis(1_500);

/// The parameters of a simulated share group workload: the group's settings, and the numbers of
/// partitions and consumers.
#[derive(Clone, Debug)]
pub struct SharePlan {
    /// The partition count of the topic that the simulated share group consumes.
    pub partitions: i32,
    /// The number of consumers.
    pub consumers: u64,
    /// The maximum number of deliveries of a record (`share.delivery.count.limit`).
    pub delivery_limit: u64,
    /// The initial delay before a released record is redelivered
    /// (`headwater.share.retry.backoff.ms`).
    pub backoff_ms: u64,
    /// Whether records with the same key are delivered in order (`headwater.share.ordering=key`).
    pub order_by_key: bool,
    /// Whether a record header can schedule the record's delivery time
    /// (`headwater.share.deliver.at.enable`).
    pub deliver_at: bool,
    /// The group has a dead-letter topic.
    pub dead_letters: bool,
    /// Whether to send one DeleteRecords request per partition, even if its records are not yet
    /// consumed.
    pub deletes_records: bool,
    /// `share.auto.offset.reset` is `latest`, and not `earliest`.
    pub starts_at_latest: bool,
    /// The number of partitions that are added while the share group is consuming.
    pub added_partitions: i32,
}

impl SharePlan {
    pub(crate) fn roll(random: &mut Random) -> Self {
        Self {
            partitions: random.between(1, 3) as i32,
            consumers: random.between(2, 5),
            delivery_limit: random.pick(&[2, 3, 5]),
            backoff_ms: random.pick(&[0, 0, 100, 400]),
            order_by_key: random.chance(2),
            deliver_at: random.chance(3),
            dead_letters: !random.chance(4),
            deletes_records: random.chance(5),
            starts_at_latest: random.chance(2),
            added_partitions: random.pick(&[0, 1, 2]),
        }
    }

    /// Broker settings that cause lock expiry, snapshots and pruning within a few seconds.
    pub(crate) fn broker_settings(random: &mut Random) -> BTreeMap<String, String> {
        let numbers = [
            ("group.share.record.lock.duration.ms", LOCK.as_millis() as u64),
            ("group.share.min.record.lock.duration.ms", 1_000),
            ("group.share.partition.max.record.locks", 100),
            ("group.share.assignment.interval.ms", random.pick(&[0, 300])),
            ("group.share.initialize.retry.interval.ms", 2_000),
            ("share.coordinator.state.topic.num.partitions", random.between(1, 3)),
            ("share.coordinator.snapshot.update.records.per.snapshot", random.pick(&[3, 20, 500])),
            ("share.coordinator.state.topic.prune.interval.ms", random.pick(&[700, 300_000])),
            ("share.coordinator.cold.partition.snapshot.interval.ms", random.pick(&[900, 300_000])),
            ("share.coordinator.write.timeout.ms", 700),
            ("offsets.topic.num.partitions", 1),
        ];
        let settings =
            numbers.into_iter().map(|(name, value)| (name.to_owned(), value.to_string()));
        settings.chain([("headwater.acks.all".to_owned(), "disk".to_owned())]).collect()
    }
}

/// The state that the simulated producers and consumers of a share group workload have in common.
struct Workload {
    client: Client,
    plan: SharePlan,
    servers: Vec<Server>,
    topic_id: Uuid,
    /// The workload's stop signal: producers stop at `Finishing`, and consumers at `Over`.
    switch: Switch,
    history: Rc<RefCell<ShareHistory>>,
}

impl Workload {
    fn now(&self) -> Duration {
        Duration::from_nanos(self.client.runtime.now().0)
    }

    /// A broker's leader epoch for a partition. Clients cannot see it; the invariants need it to
    /// distinguish a stale leader's deliveries from its successor's.
    fn true_epoch(&self, broker: std::net::SocketAddr, partition: i32) -> Option<i32> {
        let broker = self.servers.iter().find(|server| server.address() == broker)?.broker()?;
        Some(broker.partition_by_id(self.topic_id, partition).ok()?.leader_epoch().0)
    }

    fn has_begun(&self) -> bool {
        !self.history.borrow().deliveries.is_empty()
    }

    fn place(&self, partition: i32) -> PartitionId {
        PartitionId { topic: self.topic_id, partition }
    }
}

/// The running clients of a share group.
pub(crate) struct ShareClients {
    plan: SharePlan,
    switch: Switch,
    history: Rc<RefCell<ShareHistory>>,
    task: TaskHandle<()>,
}

impl ShareClients {
    pub(crate) fn start(client: &Client, plan: SharePlan, servers: &[Server]) -> Self {
        let switch = Switch::default();
        let history = Rc::<RefCell<ShareHistory>>::default();
        let workload = Workload {
            client: client.clone(),
            plan: plan.clone(),
            servers: servers.to_vec(),
            topic_id: Uuid::ZERO,
            switch: switch.clone(),
            history: Rc::clone(&history),
        };
        Self {
            plan,
            switch,
            history,
            task: client.runtime.spawn_local("share group", setup::run(workload)),
        }
    }

    /// Whether any record has been delivered to a share consumer in this simulation run.
    pub(crate) fn has_begun(&self) -> bool {
        !self.history.borrow().deliveries.is_empty()
    }

    /// Ends the producers. The consumers go on until the group has no lag.
    pub(crate) fn finish(&self) {
        self.switch.set(Stage::Finishing);
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.task.is_finished()
    }

    /// The total number of record deliveries to the share group's consumers.
    pub(crate) fn deliveries(&self) -> u64 {
        self.history.borrow().deliveries.len() as u64
    }

    /// Checks the share group invariants against the history so far, and returns the violations.
    /// Delivery times are checked only if the brokers' wall clocks have not jumped.
    pub(crate) fn violations(&self, has_true_clocks: bool) -> Vec<Violation> {
        invariants::check(&self.plan, &self.history.borrow(), has_true_clocks)
    }
}
