//! Applications beside a broker that is cut off from its cluster, but not from its clients, and an
//! instance that is cut off itself.

use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::properties;
use headwater_client::{Admin, Producer, Record};
use headwater_sim::server::Server;
use headwater_streams::prelude::*;
use headwater_streams::{ErrorKind, TableReader};

use super::{PARTITIONS, World};
use crate::support::text_topic;

/// Longer than the controller takes to fence a silent broker.
const FAILOVER_TIME: Duration = Duration::from_secs(30);

impl World {
    /// Starts a cluster with these topics. The first broker leads partition 0 of the first topic,
    /// and the second broker all other partitions. The application knows only the first broker.
    fn with_first_leader(topology: Topology, topics: &'static [&'static str]) -> World {
        let mut world = World::new(0, "at_least_once");
        let [first, second] = [0, 1].map(|index| world.brokers[index].address().to_string());
        world.application =
            topology.connect(&first).set("request.timeout.ms", 2_000).set("query.secret", "secret");
        world.client_settings = properties([("bootstrap.servers", second.as_str())]);
        world.start_brokers();

        world.on_clients(async move |runtime, settings| {
            let topic = |name: &&str| NewTopic {
                assignments: (0..PARTITIONS).map(|index| (index, vec![2, 3, 1])).collect(),
                ..NewTopic::new(name)
            };
            let mut topics = Vec::from_iter(topics.iter().map(topic));
            topics[0].assignments[0] = (0, vec![1, 2, 3]);

            let admin = Admin::from_properties(&runtime, &settings).unwrap();
            let created = admin.create_topics(topics, false).await.unwrap();
            assert!(created.iter().all(|(_, it)| it.is_ok()));
            runtime.sleep(seconds(1)).await;
        });
        world
    }

    fn set_cluster_links(&self, broker: usize, is_up: bool) {
        let node = self.brokers[broker].node();
        let others = self.brokers.iter().map(Server::node).filter(|other| *other != node);
        others.for_each(|other| self.sim.set_link(node, other, is_up));
    }

    fn write(&self, record: Record) {
        self.on_clients(async move |runtime, settings| {
            Producer::from_properties(&runtime, &settings).unwrap().send(record).await.unwrap();
        });
    }

    /// Cuts a broker off, and then moves tasks to instances that still take it for a leader and a
    /// coordinator.
    fn move_tasks_beside_a_deposed_broker(&mut self) {
        let deposed = self.random.below(3) as usize;

        self.set_cluster_links(deposed, false);
        self.run_for(FAILOVER_TIME);
        for index in 0..2 {
            self.kill_instance(index);
            self.run_for(Duration::from_secs(15));
        }
        self.set_cluster_links(deposed, true);
    }
}

#[test]
fn tasks_that_move_beside_a_deposed_broker_count_exactly() {
    // Seed 3 has found a repeated input, and seed 175 an incompletely restored store.
    for seed in headwater_testkit::seeds(1).chain([3, 175]) {
        let mut world = World::new(seed, "exactly_once_v2");
        // The writer leaves the deposed leader after one timeout.
        world.client_settings.extend(properties([("request.timeout.ms", "2000")]));
        world.run_with(World::move_tasks_beside_a_deposed_broker);
        assert_eq!(world.counts(), world.expected_counts(), "seed {seed}");
    }
}

#[test]
fn an_instance_that_is_cut_off_answers_no_query_from_its_outdated_state() {
    let mut world = World::new(0, "exactly_once_v2");
    world.application = world.application.clone().threads(1).standby_replicas(0);
    world.start_brokers();
    world.create_topics();
    world.start_instance(0);
    world.start_writing();
    world.until("the tasks start", || world.finished_tasks() > 0 && world.total_count() > 20);

    let first = world.instances().next().unwrap().table::<String, i64>("words").unwrap().local();
    let count_in = |table: TableReader<String, i64>| {
        world.sim.run_until(async move { table.get("w0").await.map_err(|it| it.kind()) })
    };
    let before = count_in(first.clone()).unwrap().unwrap();

    let node = world.machines[0].node;
    world.brokers.iter().for_each(|broker| world.sim.set_link(node, broker.node(), false));
    world.start_instance(1);
    world.until("the second instance starts", || world.instances().count() == 2);
    let second = world.instances().nth(1).unwrap().table::<String, i64>("words").unwrap().local();
    world.until("the task moves", || count_in(second.clone()).is_ok_and(|it| it > Some(before)));

    assert_eq!(count_in(first.clone()), Err(ErrorKind::Unavailable));
}

#[test]
fn a_global_table_is_loaded_beyond_the_end_of_a_deposed_leader() {
    let app = Builder::new("app");
    let names = app.global_table("names", &text_topic("names"));
    app.stream(&text_topic("orders"))
        .join_global(names, |_, id| Some(id.clone()), |_, name| name.clone())
        .to(&text_topic("named"));
    let world = World::with_first_leader(app.build().unwrap(), &["names", "orders", "named"]);

    // The first instance creates the offsets topic, which needs three brokers.
    world.start_instance(0);
    world.until("the tasks start", || world.finished_tasks() == PARTITIONS as usize);
    world.kill_instance(0);

    world.set_cluster_links(0, false);
    world.run_for(FAILOVER_TIME);
    world.write(Record::new("names", "Ada").with_key("7").with_partition(0));
    world.write(Record::new("orders", "7").with_key("order"));

    world.start_instance(1);
    world.run_for(seconds(60));
    assert_eq!(world.read("named"), [("order".to_owned(), b"Ada".to_vec())]);
}

#[test]
fn the_partition_of_a_deposed_leader_does_not_count_as_idle() {
    let app = Builder::new("app");
    app.use_watermarks();
    app.stream(&text_topic("lines"))
        .group_by("by-word", Text, |_, word| word.clone())
        .windowed_by(TimeWindows::tumbling(seconds(1)).grace(seconds(0)))
        .count("words");
    let world = World::with_first_leader(app.build().unwrap(), &["lines"]);
    world.start_instance(0);
    world.until("the tasks start", || world.finished_tasks() == 2 * PARTITIONS as usize);

    // The watermark lookups start with the first records.
    let start_ms = world.clients.1.wall_clock_ms();
    let line = |partition, after_ms| {
        Record::new("lines", "word").with_partition(partition).with_timestamp(start_ms + after_ms)
    };
    (0..PARTITIONS).for_each(|partition| world.write(line(partition, 0)));
    world.run_for(seconds(10));

    world.set_cluster_links(0, false);
    world.run_for(FAILOVER_TIME);
    world.write(line(0, 5_000));
    world.write(line(1, 20_000));
    world.run_for(seconds(60));

    world.set_cluster_links(0, true);
    world.run_for(seconds(60));
    // Each record is processed before and after the repartition topic.
    let metrics = world.instances().next().unwrap().metrics();
    assert_eq!((metrics.processed_records, metrics.late_records), (2 * 5, 0));
}
