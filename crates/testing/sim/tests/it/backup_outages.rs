//! Tests that a backup ends soon, and keeps what it has copied, if brokers vanish while it runs.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Producer, Record};
use headwater_operations::backup::{BackupReport, RestoreOptions, backup, restore, verify};
use headwater_operations::{Observer, Result};
use headwater_sim::server::{Phase, Server};
use headwater_testkit::TempDir;

use crate::three::{POLL_INTERVAL, TOPIC, ThreeNodes, start};

/// A backup copies 16 partitions at a time, and retries each for a minute.
const PARTITIONS: i32 = 96;
const TIME_LIMIT: Duration = Duration::from_secs(150);
const COMPACTED: &[(&str, &str)] = &[
    ("cleanup.policy", "compact"),
    ("delete.retention.ms", "10000"),
    ("min.cleanable.dirty.ratio", "0.01"),
    ("segment.ms", "5000"),
];

/// How far a backup has come. It only grows.
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
enum Stage {
    #[default]
    Started,
    Copying,
    Copied,
    CopyingAgain,
}

#[derive(Clone, Default)]
struct Progress(Rc<Cell<Stage>>);

impl Observer for Progress {
    fn say(&mut self, _: &str) {}

    fn progress(&mut self, _: &str, done: u64, total: u64) {
        self.0.set(match self.0.get() {
            Stage::Copied | Stage::CopyingAgain => Stage::CopyingAgain,
            _ if done == total => Stage::Copied,
            _ => Stage::Copying,
        });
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
fn filled_cluster(settings: &[(&str, &str)]) -> ThreeNodes {
    let three = ThreeNodes::new(0, &[]);
    wait_for_start(&three);

    let topic = NewTopic {
        assignments: (0..PARTITIONS).map(|index| (index, vec![3])).collect(),
        configs: settings.iter().map(|it| (it.0.to_owned(), Some(it.1.to_owned()))).collect(),
        ..NewTopic::new(TOPIC)
    };
    let (runtime, client) = (three.clients.clone(), client(&three));
    three.sim.run_until(async move {
        let admin = Admin::from_properties(&runtime, &client).unwrap();
        admin.create_topics(vec![topic], false).await.unwrap().remove(0).1.unwrap();
    });

    write_to_each_partition(&three, "a", Some(""));
    three
}

fn write_to_each_partition(three: &ThreeNodes, key: &'static str, value: Option<&'static str>) {
    let (runtime, client) = (three.clients.clone(), client(three));
    three.sim.run_until(async move {
        let producer = Producer::from_properties(&runtime, &client).unwrap();
        for index in 0..PARTITIONS {
            let record = Record::new(TOPIC, "").with_key(key).with_partition(index);
            producer.send(Record { value: value.map(Vec::from), ..record }).await.unwrap();
        }
    });
}

/// Starts a cluster with three keys in each partition. It was compacted after a backup to `root`,
/// and that backup is older than `delete.retention.ms`, so the next one needs two rounds.
fn compacted_cluster(root: &Path) -> ThreeNodes {
    let three = filled_cluster(COMPACTED);
    Backup::start(&three, "earlier-run", root, client(&three)).finish(&three).unwrap();

    write_to_each_partition(&three, "b", Some(""));
    write_to_each_partition(&three, "b", Some(""));
    compact_by_writing(&three, "c");
    three
}

/// Writes a key to a new segment of each partition, and waits until the others are compacted.
fn compact_by_writing(three: &ThreeNodes, key: &'static str) {
    three.sim.run_for(Duration::from_secs(10));
    write_to_each_partition(three, key, Some(""));
    three.sim.run_for(Duration::from_secs(40));
}

/// Restarts the cluster, deletes the topic, and returns how many records a restore would write.
fn restorable_records(three: &ThreeNodes, root: &Path) -> u64 {
    three.nodes.iter().for_each(start);
    wait_for_start(three);

    let (runtime, client, root) = (three.clients.clone(), client(three), root.to_owned());
    three.sim.run_until(async move {
        let admin = Admin::from_properties(&runtime, &client).unwrap();
        admin.delete_topics(&[TOPIC.to_owned()]).await.unwrap().remove(0).1.unwrap();
        runtime.sleep(Duration::from_secs(1)).await;

        let (options, mut observer) = (RestoreOptions::default(), Progress::default());
        let plan = restore(&runtime, &client, &root, &options, &mut observer, |_, _| {}).await;
        plan.unwrap().topics[0].records
    })
}

/// A backup that runs on a host of its own.
struct Backup {
    progress: Progress,
    outcome: Rc<RefCell<Option<Result<BackupReport>>>>,
}

impl Backup {
    fn start(three: &ThreeNodes, host: &str, root: &Path, client: Properties) -> Backup {
        let run = Backup { progress: Progress::default(), outcome: Rc::default() };
        let mut observer = run.progress.clone();
        let (outcome, root) = (Rc::clone(&run.outcome), root.to_owned());
        three.sim.start(three.sim.add_node(host, 1), async move |runtime| {
            outcome.replace(Some(backup(&runtime, &client, &root, &[], &mut observer).await));
        });
        run
    }

    fn has_reached(&self, stage: Stage) -> bool {
        self.progress.0.get() >= stage
    }

    fn wait_for(&self, three: &ThreeNodes, stage: Stage) {
        run_until(three, Duration::from_micros(100), || self.has_reached(stage));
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
    run.wait_for(three, Stage::Copying);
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
    let (three, root) = (filled_cluster(&[]), TempDir::new("backup"));

    let BackupReport { records, losses, .. } = back_up(&three, &root, &three.nodes).unwrap();
    assert!((1..PARTITIONS as u64).contains(&records), "{records}");
    assert!(losses.iter().any(|it| it.starts_with("The cluster stopped responding")), "{losses:?}");
    assert!(losses.iter().any(|it| it.starts_with("t-0 was not copied")), "{losses:?}");

    let verified = verify(&root, &[], &mut Progress::default()).unwrap();
    assert_eq!((verified.files, verified.damaged, verified.losses), (records, Vec::new(), losses));

    assert_next_run_is_complete(&three, &root, &three.nodes);
}

#[test]
fn an_outage_at_any_moment_leaves_a_backup_that_the_next_run_completes() {
    let three = filled_cluster(&[]);
    let (mut refused, mut incomplete) = (0, 0);

    // Each attempt kills the cluster later, until the backup has ended before that.
    for attempt in 0.. {
        let root = TempDir::new("backup");
        let run = Backup::start(&three, &format!("run-{attempt}"), &root, client(&three));
        three.sim.run_for(Duration::from_millis(1).mul_f64(1.3_f64.powi(attempt)));
        three.nodes.iter().for_each(Server::kill);

        let had_progress = run.has_reached(Stage::Copying);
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
fn an_outage_before_the_second_round_keeps_the_records_of_the_first() {
    let root = TempDir::new("backup");
    let three = compacted_cluster(&root);

    // The backup now reads each partition again, to find out whether it was compacted.
    let run = Backup::start(&three, "first-run", &root, client(&three));
    run.wait_for(&three, Stage::Copied);
    three.sim.run_for(Duration::from_millis(20));
    three.nodes.iter().for_each(Server::kill);

    let losses = run.finish(&three).unwrap().losses;
    assert!(
        losses.iter().any(|it| it.contains("could not choose a later consistency point")),
        "{losses:?}"
    );
    assert_eq!(restorable_records(&three, &root), 3 * PARTITIONS as u64);
}

/// Kills the cluster while a backup copies its compacted partitions again from their start.
fn interrupt_new_version(three: &ThreeNodes, root: &Path) {
    let run = Backup::start(three, "first-run", root, client(three));
    run.wait_for(three, Stage::CopyingAgain);
    three.nodes.iter().for_each(Server::kill);

    let BackupReport { losses, notes, .. } = run.finish(three).unwrap();
    assert!(losses.iter().any(|it| it.starts_with("t-0 was not copied")), "{losses:?}");
    assert!(!notes.iter().any(|it| it.starts_with("t-0 was copied again")), "{notes:?}");
}

#[test]
fn a_partition_keeps_its_records_if_its_new_version_is_interrupted() {
    let root = TempDir::new("backup");
    let three = compacted_cluster(&root);

    interrupt_new_version(&three, &root);
    assert_eq!(restorable_records(&three, &root), 3 * PARTITIONS as u64);
}

#[test]
fn the_next_run_repeats_an_interrupted_new_version() {
    let root = TempDir::new("backup");
    let three = compacted_cluster(&root);

    interrupt_new_version(&three, &root);
    three.nodes.iter().for_each(start);
    wait_for_start(&three);

    let BackupReport { losses, notes, .. } = back_up(&three, &root, &[]).unwrap();
    assert_eq!(losses, Vec::<String>::new());
    assert!(notes.iter().any(|it| it.starts_with("t-0 was copied again")), "{notes:?}");
    assert_eq!(restorable_records(&three, &root), 3 * PARTITIONS as u64);
}

#[test]
fn a_key_stays_deleted_if_its_tombstone_expires_after_an_interrupted_first_run() {
    let (three, root) = (filled_cluster(COMPACTED), TempDir::new("backup"));
    assert!(back_up(&three, &root, &three.nodes).unwrap().records > 0);
    three.nodes.iter().for_each(start);
    wait_for_start(&three);

    // One compaction removes the key's value, and the next one its tombstone.
    write_to_each_partition(&three, "a", None);
    compact_by_writing(&three, "b");
    compact_by_writing(&three, "c");

    assert_eq!(back_up(&three, &root, &[]).unwrap().losses, Vec::<String>::new());
    assert_eq!(restorable_records(&three, &root), 2 * PARTITIONS as u64);
}

#[test]
fn a_short_api_timeout_does_not_end_a_backup_during_a_restart() {
    let (three, root) = (filled_cluster(&[]), TempDir::new("backup"));
    let mut impatient = client(&three);
    let timeouts = [("default.api.timeout.ms", "2000"), ("request.timeout.ms", "2000")];
    impatient.extend(properties(timeouts));

    let run = Backup::start(&three, "first-run", &root, impatient);
    run.wait_for(&three, Stage::Copying);
    three.nodes.iter().for_each(Server::kill);
    three.sim.run_for(Duration::from_secs(20));
    three.nodes.iter().for_each(start);

    let report = run.finish(&three).unwrap();
    assert_eq!((report.records, report.losses), (PARTITIONS as u64, Vec::new()));
}

#[test]
fn the_partitions_of_a_vanished_broker_share_one_timeout() {
    let (three, root) = (filled_cluster(&[]), TempDir::new("backup"));

    let losses = back_up(&three, &root, &three.nodes[2..]).unwrap().losses;
    assert!(losses.contains(&format!("{TOPIC}-0 was not copied: it is offline.")), "{losses:?}");

    assert_next_run_is_complete(&three, &root, &three.nodes[2..]);
}
