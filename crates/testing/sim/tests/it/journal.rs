//! Nodes with the journal. `./test --full journal` runs many more seeds.

use std::time::Duration;

use headwater_base::{NodeId, Offset, PlantedBug};
use headwater_client::admin::NewTopic;
use headwater_client::{Producer, Record};
use headwater_log::disk::{Disk, Fault as DiskError, FaultKind, MemDisk, read_whole};
use headwater_log::journal::{FILE, parse};
use headwater_sim::cluster::Fault;
use headwater_sim::faults::Swarm;
use headwater_sim::seeds::run_many;
use headwater_sim::server::{Phase, Server};
use headwater_sim::{Planted, journal, run_with};

use crate::clusters::{hold, only};
use crate::lost_logs::{Cluster, RECORDS};
use crate::planted_replication::{finds_in, finds_with};
use crate::three::TOPIC;

const SETTINGS: &[(&str, &str)] =
    &[("headwater.log.journal.enable", "true"), ("headwater.log.journal.bytes", "65536")];

fn read(disk: &MemDisk, path: &str) -> Vec<u8> {
    read_whole(disk, path, u64::MAX).unwrap().unwrap()
}

#[test]
fn all_invariants_hold_on_one_node() {
    let play = |seed| run_with(seed, Planted::Nothing, |swarm| Swarm { journal: true, ..swarm });
    let sums = run_many(1, headwater_testkit::seed_count(30), play, |report| {
        println!("seed {}: {:#?}", report.seed, report.violations);
    });
    assert!(sums.failed.is_empty(), "seeds that failed: {:?}", sums.failed);
}

#[test]
fn d2_all_nodes_lose_their_power() {
    hold(2, |plan| {
        only(Fault::Blackout, plan);
        journal::enable(0, &mut plan.shape);
    });
}

fn power_losses_find(bug: PlantedBug) {
    let swarm = Swarm { journal: true, power_losses: true, ..Swarm::none(6) };
    finds_with(&["no_acknowledged_record_lost"], bug, |seed, bug| {
        run_with(seed, Planted::InProduct(bug), |_| swarm.clone())
    });
}

#[test]
fn entries_that_skip_unsynced_batches_are_detected() {
    power_losses_find(PlantedBug::JournalSkipsBatches);
}

#[test]
fn entries_that_are_released_before_the_sync_are_detected() {
    power_losses_find(PlantedBug::JournalReleasedUnsynced);
}

#[test]
fn entries_that_outlive_a_truncation_are_detected() {
    finds_in(&["journal_replays"], PlantedBug::JournalEntriesKept, |plan| {
        only(Fault::Isolation, plan);
        journal::enable(0, &mut plan.shape);
    });
}

#[test]
fn an_idle_journal_is_erased_and_a_clean_stop_removes_it() {
    let cluster = Cluster::with_settings(SETTINGS);
    let disk = &cluster.node(3).disks()[0];
    assert_eq!(parse(&read(disk, FILE)).unwrap().len(), 1);
    assert!(read(disk, "meta.properties").ends_with(b"version=01\n"));

    cluster.three.sim.run_for(Duration::from_secs(31));
    assert!(read(disk, FILE)[4096..].iter().all(|byte| *byte == 0));

    cluster.write(TOPIC);
    cluster.stop(3);
    cluster.node(3).power_loss();
    assert!(!disk.exists(FILE).unwrap());
    assert!(read(disk, "meta.properties").ends_with(b"version=1\n"));
    assert_eq!(cluster.stored_records(3, TOPIC), 2 * RECORDS);
}

/// Creates a topic on all nodes, and sends `rounds` single records to each of its partitions.
fn write_to_many(cluster: &Cluster, name: &'static str, partitions: i32, rounds: i64) {
    let mut topic = NewTopic::new(name);
    topic.assignments = (0..partitions).map(|index| (index, vec![3, 2, 1])).collect();
    cluster.three.create(topic);

    let (runtime, config) = (cluster.three.clients.clone(), cluster.three.client());
    cluster.three.sim.run_until(async move {
        let producer = Producer::from_properties(&runtime, &config).unwrap();
        for _ in 0..rounds {
            let mut deliveries = Vec::new();
            for index in 0..partitions {
                let record = Record::new(name, "value").with_partition(index);
                deliveries.push(producer.enqueue(record).await.unwrap());
            }
            for delivery in deliveries {
                delivery.await.unwrap();
            }
        }
    });
}

#[test]
fn by_default_a_new_directory_gets_a_journal_for_many_busy_partitions() {
    const ROUNDS: i64 = 60;
    let cluster = Cluster::with_settings(&[("headwater.log.journal.bytes", "1048576")]);
    let have_journals = || [1, 2, 3].map(|id| cluster.node(id).disks()[0].exists(FILE).unwrap());

    // Node 1 stands for an upgraded node. Node 2 must stay new although it has partitions now.
    [1, 2].into_iter().for_each(|id| cluster.stop(id));
    cluster.node(1).disks()[0].remove_file(".headwater_journal.allowed").unwrap();
    cluster.start(&[1, 2]);

    write_to_many(&cluster, "few", 4, 400);
    assert_eq!(have_journals(), [false; 3]);
    write_to_many(&cluster, "many", 48, ROUNDS);
    assert_eq!(have_journals(), [false, true, true]);

    let disk = &cluster.node(3).disks()[0];
    disk.forget_unsynced(&cluster.segments(3, "many")[0]);
    cluster.node(3).power_loss();
    assert!(cluster.stored_records(3, "many") < ROUNDS);
    headwater_log::journal::replay(disk).unwrap();
    assert_eq!(cluster.stored_records(3, "many"), ROUNDS);
}

#[test]
fn a_replica_that_has_lost_its_journal_is_not_elected() {
    let losses: [fn(&MemDisk); 2] =
        [|disk| disk.remove_file(FILE).unwrap(), |disk| disk.flip_bit(FILE, 8 * 4200).unwrap()];
    for lose in losses {
        let cluster = Cluster::with_settings(SETTINGS);
        for id in 1..=3 {
            cluster.node(id).disks()[0].forget_unsynced(&cluster.segments(id, TOPIC)[0]);
        }
        cluster.three.nodes.iter().for_each(Server::power_loss);
        assert!((1..=3).all(|id| cluster.stored_records(id, TOPIC) < RECORDS));
        [2, 3].into_iter().for_each(|id| lose(&cluster.node(id).disks()[0]));

        cluster.start(&[2, 3]);
        cluster.three.sim.run_for(Duration::from_secs(12));
        assert_eq!(cluster.partition(TOPIC).unwrap().leader, NodeId::NONE);

        cluster.start(&[1]);
        assert_eq!(cluster.records_with(TOPIC, &[1, 2, 3]), RECORDS);
    }
}

#[test]
fn an_only_replica_that_has_lost_its_journal_reports_missing_records() {
    let cluster = Cluster::with_settings(SETTINGS);
    cluster.create("single", &[3], &[("min.insync.replicas", "1")]);
    cluster.node(3).kill();
    cluster.node(3).disks()[0].remove_file(FILE).unwrap();

    cluster.start(&[3]);
    cluster.records_with("single", &[3]);
    assert_eq!(cluster.replica(3, "single").damage()[0].offsets.start, Offset(RECORDS));
}

#[test]
fn d4_a_failed_sync_of_a_segment_releases_no_entry() {
    let cluster = Cluster::with_settings(SETTINGS);
    let node = cluster.node(3);
    let path = cluster.segments(3, TOPIC).remove(0);
    let error = std::io::ErrorKind::Other;
    node.disks()[0].inject(DiskError { kind: FaultKind::Sync, path, after: 0, times: 1, error });
    cluster.three.until(|_| matches!(node.phase(), Phase::Failed(_)));

    node.power_loss();
    assert!(cluster.stored_records(3, TOPIC) < RECORDS);
    headwater_log::journal::replay(&node.disks()[0]).unwrap();
    assert_eq!(cluster.stored_records(3, TOPIC), RECORDS);
}
