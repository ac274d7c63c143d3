//! The client workloads that run against a simulated cluster.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_runtime::{Random, TaskHandle};

use super::plan::{Plan, keep_tombstones};
use crate::client::{Client, Lost};
use crate::faults;
use crate::history::{History, PartitionId, RecordId};
use crate::routes::Routes;
use crate::scenario::consumer_plan;
use crate::server::Server;
use crate::workload::churn::churn;
use crate::workload::consumer::Consumer;
use crate::workload::delete_records::delete_records;
use crate::workload::last_read::read_all;
use crate::workload::producer::{self, Producer};
use crate::workload::reassign::reassign;
use crate::workload::topics::{NewTopic, create};
use crate::workload::{Stage, Switch, Topic, audit, groups, moves, transactions};

/// The maximum interval between Metadata requests to one broker.
const REFRESH: Duration = Duration::from_millis(400);
/// The first producer number used for write probes.
const PROBING_PRODUCERS: u32 = 100;
/// The first producer number that the simulation assigns to producers of short-lived topics.
const PASSING_PRODUCERS: u32 = 1_000;
/// The extra time added to consumer group timeouts in cluster simulations, compared with
/// single-node ones.
const LEEWAY_MS: i32 = 500;

type Tasks = Vec<(&'static str, TaskHandle<()>)>;

/// A write availability check: one record that is sent to a partition repeatedly until it is
/// acknowledged.
pub(super) struct Probe {
    pub place: PartitionId,
    pub min_insync_replicas: usize,
    producer: u32,
}

impl Probe {
    pub(super) fn is_acknowledged(&self, history: &History) -> bool {
        let id = RecordId { producer: self.producer, number: 0 };
        let sent =
            history.partitions.get(&self.place).and_then(|partition| partition.sent.get(&id));
        sent.is_some_and(|sent| sent.acknowledged.is_some())
    }
}

/// The running workloads of a cluster. Clones share them.
#[derive(Clone)]
pub(super) struct Clients {
    client: Client,
    switch: Switch,
    reassigning: Switch,
    kept: Rc<RefCell<Vec<Topic>>>,
    transactional: Rc<RefCell<Option<Topic>>>,
    tasks: Rc<RefCell<Tasks>>,
    next_prober: Rc<Cell<u32>>,
}

impl Clients {
    pub(super) fn start(
        client: &Client,
        plan: &Plan,
        servers: &[Server],
        random: &mut Random,
    ) -> Self {
        let all = Self {
            client: client.clone(),
            switch: Switch::default(),
            reassigning: Switch::default(),
            kept: Rc::default(),
            transactional: Rc::default(),
            tasks: Rc::default(),
            next_prober: Rc::new(Cell::new(PROBING_PRODUCERS)),
        };

        for server in servers.iter().filter(|server| plan.roles.brokers.contains(&server.id().0)) {
            let routes = client.routes.clone().expect("clients of a cluster");
            client.runtime.spawn_detached(
                "metadata",
                refresh(
                    Client { address: server.address(), routes: None, ..client.clone() },
                    routes,
                ),
            );
        }

        for topic in &plan.topics {
            all.spawn(
                "topic creation",
                all.clone().start_long_lived_topic(
                    topic.clone(),
                    plan.deletions,
                    servers[0].directories(),
                ),
            );
        }
        if plan.idle_topic {
            all.spawn("topic creation", all.clone().idle());
        }

        let mut offsets = random.chance(2).then(|| faults::offsets_topic(random));
        if let Some(topic) = &mut offsets {
            keep_tombstones(&mut topic.configs);
        }
        for number in 0..plan.groups {
            let mut plan = groups::Plan::roll(random, number);
            plan.session_timeout_ms += LEEWAY_MS;
            plan.rebalance_timeout_ms += LEEWAY_MS;
            plan.think = plan.think.max(Duration::from_millis(15));
            all.spawn(
                "a group",
                groups::group(
                    client.clone(),
                    all.switch.clone(),
                    plan,
                    offsets.clone(),
                    all.kept.clone(),
                ),
            );
        }

        if let Some(mut plan) = plan.transactions.clone() {
            plan.internal_topics.extend(offsets);
            all.spawn(
                "a transaction",
                transactions::transactions(
                    client.clone(),
                    all.switch.clone(),
                    plan,
                    all.transactional.clone(),
                ),
            );
        }

        if plan.churn {
            all.spawn(
                "a short-lived topic",
                churn(client.clone(), all.switch.clone(), PASSING_PRODUCERS, all.kept.clone()),
            );
        }
        if plan.reassignments {
            all.spawn(
                "a reassignment",
                reassign(client.clone(), all.reassigning.clone(), plan.roles.brokers.clone()),
            );
        }

        all
    }

    fn spawn(&self, name: &'static str, work: impl Future<Output = ()> + 'static) {
        self.tasks.borrow_mut().push((name, self.client.runtime.spawn_local(name, work)));
    }

    /// Creates a long-lived topic and starts its producers and consumers.
    async fn start_long_lived_topic(
        self,
        new: NewTopic,
        deletions: bool,
        directories: Vec<String>,
    ) {
        let Self { client, switch, .. } = &self;
        let mut random = Random::new(client.runtime.random_u64());
        let Some(mut topic) = create(client, switch, &new).await else { return };

        // Require every acks=all record to survive. Topics acknowledge before fsync (memory mode)
        // only in runs whose faults cannot lose such records.
        topic.on_disk = true;
        client.history.borrow_mut().topics.entry(topic.id).and_modify(|it| it.on_disk = true);
        self.kept.borrow_mut().push(topic.clone());

        let topics = std::slice::from_ref(&topic);
        // Start two idempotent producers, and one with acks=1 so that replica logs can diverge.
        for (number, idempotent) in [(0, true), (1, true), (2, false)] {
            let plan = producer::Plan {
                number,
                idempotent,
                without_sequences: false,
                version: random.between(3, 13) as i16,
                max_under_way: random.between(1, 5) as usize,
                max_records: random.between(1, 4),
                think: Duration::from_millis(random.between(15, 50)),
                max_batches: 400,
            };
            self.spawn(
                "a producer",
                Producer::new(client.clone(), plan, switch.clone(), topics).run(),
            );
        }

        for partition in 0..topic.partitions {
            let mut plan = consumer_plan(&mut random);
            let rewind_one_in =
                if new.configs.contains_key("remote.storage.enable") { 25 } else { 100 };
            (plan.think, plan.rewind_one_in) = (Duration::from_millis(50), rewind_one_in);
            self.spawn(
                "a consumer",
                Consumer::new(client.clone(), plan, switch.clone(), topics).only(partition).run(),
            );
        }

        if deletions && new.configs.get("cleanup.policy").is_none_or(|policy| policy != "compact") {
            self.spawn(
                "a deletion of records",
                delete_records(client.clone(), switch.clone(), topic.clone()),
            );
        }
        if directories.len() > 1 && random.chance(2) {
            self.spawn(
                "a move",
                moves::move_about(
                    client.clone(),
                    self.reassigning.clone(),
                    topic,
                    directories,
                    false,
                ),
            );
        }
    }

    /// Creates a topic that never gets records, to cover followers that are at the leader's log end
    /// offset even when they do not fetch.
    async fn idle(self) {
        let new = NewTopic { name: "idle".to_owned(), partitions: 2, configs: BTreeMap::new() };
        let created = create(&self.client, &self.switch, &new).await;
        self.kept.borrow_mut().extend(created);
    }

    /// Starts a single-record producer for each partition of the planned topics that exist by now.
    pub(super) fn probe(&self, planned: &[NewTopic]) -> Vec<Probe> {
        let number = self.next_prober.replace(self.next_prober.get() + 1);
        let plan = producer::Plan {
            number,
            idempotent: true,
            without_sequences: false,
            version: 13,
            max_under_way: 1,
            max_records: 1,
            think: Duration::from_millis(50),
            max_batches: 1,
        };

        let mut probes = Vec::new();
        for topic in self.kept.borrow().iter() {
            let Some(new) = planned.iter().find(|new| new.name == topic.name) else { continue };
            let configured =
                new.configs.get("min.insync.replicas").and_then(|count| count.parse().ok());

            for partition in 0..topic.partitions {
                let topics = std::slice::from_ref(topic);
                let producer =
                    Producer::new(self.client.clone(), plan.clone(), self.switch.clone(), topics);
                self.spawn("a probe", producer.only(partition).run());
                let place = PartitionId { topic: topic.id, partition };
                probes.push(Probe {
                    place,
                    min_insync_replicas: configured.unwrap_or(1),
                    producer: number,
                });
            }
        }

        probes
    }

    pub(super) fn stop_reassigning(&self) {
        self.reassigning.set(Stage::Over);
    }

    /// Signals all workloads to finish their pending work and stop.
    pub(super) fn finish(&self) {
        self.switch.set(Stage::Finishing);
    }

    /// Returns a failure message that names a client workload which is still running; `None` if all
    /// have finished.
    pub(super) fn unfinished(&self) -> Option<String> {
        self.tasks
            .borrow()
            .iter()
            .find(|(_, task)| !task.is_finished())
            .map(|(name, _)| format!("{name} does not finish"))
    }

    /// Does the final read of records, groups and transactions. Starts over if a leader changes
    /// meanwhile.
    pub(super) fn read_all(&self) -> impl Future<Output = ()> + use<> {
        let all = self.clone();
        async move {
            loop {
                all.client.runtime.sleep(REFRESH).await;
                match all.try_read().await {
                    Ok(()) => return,
                    Err(lost) => all.client.tell(format_args!("the final reader: {lost}")),
                }
            }
        }
    }

    async fn try_read(&self) -> Result<(), Lost> {
        let (topics, transactional) =
            (self.kept.borrow().clone(), self.transactional.borrow().clone());
        read_all(&self.client, &topics).await?;
        groups::view::view_all(&self.client).await?;
        if let Some(topic) = transactional {
            transactions::last_committed(&self.client, &topic).await?;
        }
        audit::audit(&self.client).await
    }
}

/// Polls one broker for metadata.
async fn refresh(client: Client, routes: Rc<Routes>) {
    let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
    loop {
        if let Ok(mut connection) = client.connect().await {
            while let Ok(answer) = connection.ask(12, &request).await {
                routes.learn(&answer);
                client.pause(REFRESH).await;
            }
        }
        client.pause(REFRESH).await;
    }
}
