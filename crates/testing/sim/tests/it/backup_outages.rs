//! Tests that a backup ends soon, and keeps what it has copied, if brokers vanish while it runs.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Producer, Record};
use headwater_operations::backup::{BackupReport, backup, verify};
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

/// A backup that runs on a host of its own.
struct Backup {
    has_progress: Rc<Cell<bool>>,
    outcome: Rc<RefCell<Option<Result<BackupReport>>>>,
}

impl Backup {
    fn start(three: &ThreeNodes, host: &str, root: &Path, client: Properties) -> Backup {
        let run = Backup { has_progress: Rc::default(), outcome: Rc::default() };
        let mut observer = HasProgress(Rc::clone(&run.has_progress));
        let (outcome, root) = (Rc::clone(&run.outcome), root.to_owned());
        three.sim.start(three.sim.add_node(host, 1), async move |runtime| {
            outcome.replace(Some(backup(&runtime, &client, &root, &[], &mut observer).await));
        });
        run
    }

    fn wait_for_progress(&self, three: &ThreeNodes) {
        run_until(three, Duration::from_micros(100), || self.has_progress.get());
    }

    fn finish(self, three: &ThreeNodes) -> Result<BackupReport> {
        run_until(three, POLL_INTERVAL, || self.outcome.borrow().is_some());
        self.outcome.take().unwrap()
    }
}

/// Runs a backup, and kills `victims` as soon as it has copied a partition.
fn back_up(three: &ThreeNodes, root: &Path, victims: &[Server]) -> Result<BackupReport> {
    let host = if victims.is_empty() { "next-run" } else { "first-run" };
    let run = Backup::start(three, host, root, client(three));
    run.wait_for_progress(three);
    victims.iter().for_each(Server::kill);
    run.finish(three)
}

fn assert_next_run_is_complete(three: &ThreeNodes, root: &Path, stopped: &[Server]) {
    stopped.iter().for_each(start);
    wait_for_start(three);

    let report = back_up(three, root, &[]).unwrap();
    assert_eq!((report.records, report.losses), (PARTITIONS as u64, Vec::new()));
}

#[test]
fn a_backup_of_a_vanished_cluster_keeps_what_it_has_copied() {
    let (three, root) = (filled_cluster(), TempDir::new("backup"));

    let BackupReport { records, losses, .. } = back_up(&three, &root, &three.nodes).unwrap();
    assert!((1..PARTITIONS as u64).contains(&records), "{records}");
    assert!(losses.iter().any(|it| it.starts_with("The cluster stopped responding")), "{losses:?}");
    assert!(losses.iter().any(|it| it.starts_with("t-0 was not copied")), "{losses:?}");

    let verified = verify(&root, &[], &mut HasProgress(Rc::default())).unwrap();
    assert_eq!((verified.files, verified.damaged, verified.losses), (records, Vec::new(), losses));

    assert_next_run_is_complete(&three, &root, &three.nodes);
}

#[test]
fn an_outage_at_any_moment_leaves_a_backup_that_the_next_run_completes() {
    let three = filled_cluster();
    let (mut refused, mut incomplete) = (0, 0);

    // Each attempt kills the cluster later, until the backup has ended before that.
    for attempt in 0.. {
        let root = TempDir::new("backup");
        let run = Backup::start(&three, &format!("run-{attempt}"), &root, client(&three));
        three.sim.run_for(Duration::from_millis(1).mul_f64(1.3_f64.powi(attempt)));
        three.nodes.iter().for_each(Server::kill);

        let had_progress = run.has_progress.get();
        match run.finish(&three) {
            Ok(report) if report.losses.is_empty() => {
                assert_eq!(report.records, PARTITIONS as u64);
                break;
            }
            Ok(_) => incomplete += 1,
            Err(error) => {
                assert!(!had_progress && !root.join("manifest.json").exists(), "{error}");
                refused += 1;
            }
        }

        three.nodes.iter().for_each(start);
        wait_for_start(&three);
        let next = Backup::start(&three, &format!("next-{attempt}"), &root, client(&three));
        let report = next.finish(&three).unwrap();
        assert_eq!((report.records, report.losses), (PARTITIONS as u64, Vec::new()));
    }

    assert!(refused > 0 && incomplete > 0, "{refused} refused, {incomplete} incomplete");
}

#[test]
fn a_short_api_timeout_does_not_end_a_backup_during_a_restart() {
    let (three, root) = (filled_cluster(), TempDir::new("backup"));
    let mut impatient = client(&three);
    let timeouts = [("default.api.timeout.ms", "2000"), ("request.timeout.ms", "2000")];
    impatient.extend(properties(timeouts));

    let run = Backup::start(&three, "first-run", &root, impatient);
    run.wait_for_progress(&three);
    three.nodes.iter().for_each(Server::kill);
    three.sim.run_for(Duration::from_secs(20));
    three.nodes.iter().for_each(start);

    let report = run.finish(&three).unwrap();
    assert_eq!((report.records, report.losses), (PARTITIONS as u64, Vec::new()));
}

#[test]
fn the_partitions_of_a_vanished_broker_share_one_timeout() {
    let (three, root) = (filled_cluster(), TempDir::new("backup"));

    let losses = back_up(&three, &root, &three.nodes[2..]).unwrap().losses;
    assert!(losses.contains(&format!("{TOPIC}-0 was not copied: it is offline.")), "{losses:?}");

    assert_next_run_is_complete(&three, &root, &three.nodes[2..]);
}
