//! Tests that a backup ends soon if brokers vanish while it copies many partitions.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Producer, Record};
use headwater_operations::backup::{BackupReport, backup};
use headwater_operations::{Observer, Result};
use headwater_sim::server::{Phase, Server};
use headwater_testkit::TempDir;

use crate::three::{POLL_INTERVAL, TOPIC, ThreeNodes, start};

/// A backup copies 16 partitions at a time, and retries each for a minute.
const PARTITIONS: i32 = 96;
const TIME_LIMIT: Duration = Duration::from_secs(150);

struct HasProgress(Rc<Cell<bool>>);

impl Observer for HasProgress {
    fn say(&mut self, _: &str) {}

    fn progress(&mut self, _: &str, _: u64, _: u64) {
        self.0.set(true);
    }
}

fn client(three: &ThreeNodes) -> Properties {
    properties([("bootstrap.servers", three.nodes[0].address().to_string().as_str())])
}

#[track_caller]
fn run_until(three: &ThreeNodes, step: Duration, holds: impl Fn() -> bool) {
    let deadline = three.sim.elapsed() + TIME_LIMIT;
    while !holds() {
        assert!(three.sim.elapsed() < deadline, "the wait has timed out");
        three.sim.run_for(step);
    }
}

fn wait_for_start(three: &ThreeNodes) {
    run_until(three, POLL_INTERVAL, || three.nodes.iter().all(|it| it.phase() == Phase::Serving));
    three.sim.run_for(Duration::from_secs(5));
}

/// Starts a cluster whose third broker has the only replica of each partition, with one record.
fn filled_cluster() -> ThreeNodes {
    let three = ThreeNodes::new(0, &[]);
    wait_for_start(&three);

    let (runtime, client) = (three.clients.clone(), client(&three));
    three.sim.run_until(async move {
        let admin = Admin::from_properties(&runtime, &client).unwrap();
        let assignments = (0..PARTITIONS).map(|index| (index, vec![3])).collect();
        let topic = NewTopic { assignments, ..NewTopic::new(TOPIC) };
        admin.create_topics(vec![topic], false).await.unwrap().remove(0).1.unwrap();

        let producer = Producer::from_properties(&runtime, &client).unwrap();
        for index in 0..PARTITIONS {
            producer.send(Record::new(TOPIC, "").with_partition(index)).await.unwrap();
        }
    });
    three
}

/// Runs a backup, and kills `victims` as soon as it has copied a partition.
fn back_up(three: &ThreeNodes, root: &Path, victims: &[Server]) -> Result<BackupReport> {
    let has_progress = Rc::new(Cell::new(false));
    let outcome = Rc::new(RefCell::new(None));

    let (client, root) = (client(three), root.to_owned());
    let mut observer = HasProgress(Rc::clone(&has_progress));
    let result = Rc::clone(&outcome);
    let host = three.sim.add_node(if victims.is_empty() { "next-run" } else { "first-run" }, 1);
    three.sim.start(host, async move |runtime| {
        result.replace(Some(backup(&runtime, &client, &root, &[], &mut observer).await));
    });

    run_until(three, Duration::from_micros(100), || has_progress.get());
    victims.iter().for_each(Server::kill);
    run_until(three, POLL_INTERVAL, || outcome.borrow().is_some());
    outcome.take().unwrap()
}

fn assert_next_run_is_complete(three: &ThreeNodes, root: &Path, stopped: &[Server]) {
    stopped.iter().for_each(start);
    wait_for_start(three);

    let report = back_up(three, root, &[]).unwrap();
    assert_eq!((report.records, report.losses), (PARTITIONS as u64, Vec::new()));
}

#[test]
fn a_backup_of_a_vanished_cluster_ends() {
    let (three, root) = (filled_cluster(), TempDir::new("backup"));

    let error = back_up(&three, &root, &three.nodes).unwrap_err().to_string();
    assert!(error.starts_with("The cluster no longer responds"), "{error}");
    assert!(!root.join("manifest.json").exists());

    assert_next_run_is_complete(&three, &root, &three.nodes);
}

#[test]
fn the_partitions_of_a_vanished_broker_share_one_timeout() {
    let (three, root) = (filled_cluster(), TempDir::new("backup"));

    let losses = back_up(&three, &root, &three.nodes[2..]).unwrap().losses;
    assert!(losses.contains(&format!("{TOPIC}-0 was not copied: it is offline.")), "{losses:?}");

    assert_next_run_is_complete(&three, &root, &three.nodes[2..]);
}
