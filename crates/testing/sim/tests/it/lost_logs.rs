//! Tests that a replica that has lost its log is not treated as complete, and that an intact
//! replica stays electable.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{NodeId, Offset, PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::admin::{ConfigResource, ElectionType, NewTopic, ResourceType};
use headwater_client::{Admin, Producer, Record};
use headwater_controller::features::ELIGIBLE_LEADER_REPLICAS;
use headwater_log::dir;
use headwater_log::disk::{Disk, OpenMode, read_whole, replace_whole};
use headwater_log::names::MANIFEST;
use headwater_metadata::Partition;
use headwater_sim::server::{Phase, Roles, Server, Shape};

use crate::three::{TOPIC, ThreeNodes, start};

pub const RECORDS: i64 = 20;
const LEVELS: [i16; 2] = [0, 1];
/// A wait that exceeds both the broker session timeout and the interval of periodic leader
/// elections.
const LONG: Duration = Duration::from_secs(12);
const MODE: &str = "headwater.acks.all";

pub struct Cluster {
    pub three: ThreeNodes,
    pub roles: Roles,
}

/// The parameters of a test cluster.
#[derive(Clone, Copy)]
struct Setup {
    level: i16,
    min_isr: u8,
    voters: &'static [i32],
    directories: usize,
    planted: PlantedBug,
    settings: &'static [(&'static str, &'static str)],
}

const USUAL: Setup = Setup {
    level: 1,
    min_isr: 2,
    voters: &[1, 2, 3],
    directories: 1,
    planted: PlantedBug::Nothing,
    settings: &[],
};

impl Cluster {
    /// Starts three nodes, creates a single-partition topic with the replicas 3, 2 and 1, and
    /// writes [`RECORDS`] records to it.
    fn new(setup: Setup) -> Self {
        let features = BTreeMap::from([(ELIGIBLE_LEADER_REPLICAS.to_owned(), setup.level)]);
        let roles = Roles {
            voters: setup.voters.to_vec(),
            brokers: vec![1, 2, 3],
            static_voters: false,
            features,
        };
        let mut overrides = BTreeMap::from([
            ("unclean.leader.election.interval.ms".to_owned(), "2000".to_owned()),
            ("min.insync.replicas".to_owned(), setup.min_isr.to_string()),
        ]);
        overrides.extend(
            setup.settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())),
        );
        let shape =
            Shape { cores: 1, directories: setup.directories, overrides, transaction_version: 0 };
        let cluster = Self {
            three: ThreeNodes::with_roles(1, setup.planted, &roles, |_| shape.clone()),
            roles,
        };
        cluster.create(TOPIC, &[3, 2, 1], &[]);
        cluster
    }

    pub fn with_settings(settings: &'static [(&'static str, &'static str)]) -> Self {
        Self::new(Setup { settings, ..USUAL })
    }

    /// Creates a topic with one partition, and writes [`RECORDS`] to it.
    pub fn create(&self, name: &'static str, replicas: &[i32], configs: &[(&str, &str)]) {
        let mut topic = NewTopic::new(name);
        topic.assignments = vec![(0, replicas.to_vec())];
        topic.configs = configs
            .iter()
            .map(|(key, value)| ((*key).to_owned(), Some((*value).to_owned())))
            .collect();
        self.three.create(topic);
        self.write(name);
        // Wait until the new partition is listed in the checkpoint files.
        self.three.sim.run_for(Duration::from_millis(200));
    }

    /// Writes [`RECORDS`] with acks=all. Returns how long that took.
    pub fn write(&self, topic: &'static str) -> Duration {
        let runtime = self.three.clients.clone();
        let config = self.three.client();
        let began = self.three.sim.elapsed();
        self.three.sim.run_until(async move {
            let producer = Producer::from_properties(&runtime, &config).unwrap();
            for _ in 0..RECORDS {
                producer.send(Record::new(topic, "value").with_partition(0)).await.unwrap();
            }
        });
        self.three.sim.elapsed() - began
    }

    pub fn administer(&self, task: impl AsyncFnOnce(&Admin) + 'static) {
        let runtime = self.three.clients.clone();
        let config = self.three.client();
        self.three.sim.run_until(async move {
            let admin = Admin::from_properties(&runtime, &config).unwrap();
            task(&admin).await;
            admin.close();
        });
    }

    fn set_mode(&self, topic: &'static str, mode: &'static str) {
        self.administer(async move |admin| {
            let change = (
                ConfigResource::new(ResourceType::Topic, topic),
                vec![(MODE.to_owned(), Some(mode.to_owned()))],
            );
            assert!(admin.alter_configs(vec![change], false).await[0].1.is_ok());
        });
        self.three.sim.run_for(Duration::from_secs(1));
    }

    pub fn elect_uncleanly(&self) {
        self.administer(async |admin| {
            let elected = admin.elect_leaders(ElectionType::Unclean, None).await.unwrap();
            assert!(!elected.is_empty() && elected.iter().all(|(_, outcome)| outcome.is_ok()));
        });
    }

    pub fn node(&self, id: i32) -> &Server {
        &self.three.nodes[id as usize - 1]
    }

    pub fn start(&self, ids: &[i32]) {
        ids.iter().for_each(|id| start(self.node(*id)));
        self.three.until(|_| ids.iter().all(|id| self.node(*id).phase() == Phase::Serving));
    }

    /// Stops nodes 1, 2 and 3 in that order, which leaves node 3 as the last ISR member.
    pub fn stop_in_order(&self) {
        (1..=3).for_each(|id| self.stop(id));
    }

    pub fn stop(&self, id: i32) {
        let node = self.node(id);
        node.stop();
        self.three.until(|_| node.phase() == Phase::Stopped);
        node.kill();
    }

    pub fn replica(&self, id: i32, topic: &str) -> Arc<headwater_storage::partition::Partition> {
        let name = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(0) };
        self.node(id).broker().unwrap().partitions.partition(&name).unwrap()
    }

    pub fn segments(&self, id: i32, topic: &str) -> Vec<String> {
        let files = self.node(id).disks()[0].list(&format!("{topic}-0")).unwrap();
        files
            .iter()
            .filter(|it| it.name.ends_with(".log"))
            .map(|it| format!("{topic}-0/{}", it.name))
            .collect()
    }

    pub fn delete_segment(&self, id: i32, topic: &str, index: usize) {
        self.node(id).disks()[0].remove_file(&self.segments(id, topic)[index]).unwrap();
    }

    /// The number of records in a replica's files.
    pub fn stored_records(&self, id: i32, topic: &str) -> i64 {
        let count = |path: &String| {
            let bytes = read_whole(&self.node(id).disks()[0], path, u64::MAX).unwrap().unwrap();
            headwater_records::batches(&bytes)
                .map_while(Result::ok)
                .map(|it| i64::from(it.record_count))
                .sum::<i64>()
        };
        self.segments(id, topic).iter().map(count).sum()
    }

    fn blackout(&self) {
        self.three.nodes.iter().for_each(Server::power_loss);
    }

    pub fn partition(&self, topic: &str) -> Option<Partition> {
        let image = self.three.image()?;
        Some(Partition::clone(image.topics.by_name(topic)?.partition(PartitionIndex(0))?))
    }

    fn log_end(&self, id: NodeId, topic: &str) -> Option<Offset> {
        let name = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(0) };
        Some(self.node(id.0).broker()?.partitions.partition(&name)?.extent().1)
    }

    /// Waits until the ISR consists of these nodes, which run. Returns the number of records that
    /// the leader has.
    #[track_caller]
    pub fn records_with(&self, topic: &str, isr: &[i32]) -> i64 {
        let leader_end = || {
            let partition = self.partition(topic).filter(Partition::has_leader)?;
            let is_complete = partition.isr.len() == isr.len()
                && isr.iter().all(|id| partition.isr.contains(&NodeId(*id)));
            self.log_end(partition.leader, topic).filter(|_| is_complete)
        };
        self.three.until(|_| leader_end().is_some());
        leader_end().unwrap().0
    }

    #[track_caller]
    fn assert_stays_leaderless(&self, topic: &str) {
        self.three.sim.run_for(LONG);
        let partition = self.partition(topic).unwrap();
        assert!(!partition.has_leader(), "{partition:?}");
    }

    fn lose(&self, id: i32, topic: &str, loss: Loss) {
        let node = self.node(id);
        let folder = format!("{topic}-0");
        let disk = &node.disks()[0];
        match loss {
            Loss::Disk => node.replace_disks(&self.roles, 1),
            Loss::DiskWithSameId => {
                let identity = read_whole(disk, "meta.properties", u64::MAX).unwrap().unwrap();
                node.replace_disks(&self.roles, 1);
                replace_whole(&node.disks()[0], "meta.properties", &identity).unwrap();
            }
            Loss::Folder => dir::remove_folder(disk, &folder).unwrap(),
            Loss::Segment => {
                let segment = disk
                    .open(&format!("{folder}/00000000000000000000.log"), OpenMode::Existing)
                    .unwrap();
                segment.truncate(0).and_then(|()| segment.sync_data()).unwrap();
            }
        }
    }
}

/// The data that a stopped node loses.
#[derive(Clone, Copy, Debug)]
enum Loss {
    Disk,
    /// The new disk is formatted with the directory id of the old one.
    DiskWithSameId,
    /// The node loses the partition's directory.
    Folder,
    /// The node loses the records in the partition's segment.
    Segment,
}

/// Injects a log directory failure on a follower. Returns whether the follower is back in the ISR
/// afterwards, and how long writes take.
fn after_a_follower_fails(planted: PlantedBug) -> (bool, Duration) {
    let cluster = Cluster::new(Setup { directories: 2, planted, ..USUAL });
    // Create a second partition, because it is placed in the log directory that does not hold the
    // metadata log.
    cluster.create("second", &[3, 2, 1], &[]);
    cluster.node(1).broker().unwrap().data.all().nth(1).unwrap().fail("the test says so");
    let is_in_sync = || cluster.partition("second").unwrap().isr.contains(&NodeId(1));
    cluster.three.until(|_| !is_in_sync());
    cluster.three.sim.run_for(Duration::from_secs(2));
    (is_in_sync(), cluster.write("second"))
}

#[test]
fn b5_a_replica_in_a_failed_directory_stays_out_of_the_isr() {
    let (has_rejoined, took) = after_a_follower_fails(PlantedBug::Nothing);
    assert!(!has_rejoined && took < Duration::from_secs(2), "{took:?}");
    assert!(after_a_follower_fails(PlantedBug::RejoinsWithoutFetch).0);
}

/// Cuts the power of all nodes, applies the data loss `loss` to node 3, and restarts that node long
/// after the others. Returns the number of surviving records.
fn after_a_blackout_with(loss: Loss, setup: Setup) -> i64 {
    let cluster = Cluster::new(setup);
    cluster.blackout();
    cluster.lose(3, TOPIC, loss);
    cluster.start(&[1, 2]);
    cluster.three.sim.run_for(LONG);
    cluster.start(&[3]);
    cluster.records_with(TOPIC, &[1, 2, 3])
}

#[test]
fn d14_a_blackout_and_one_new_disk_lose_nothing() {
    for level in LEVELS {
        assert_eq!(
            after_a_blackout_with(Loss::Disk, Setup { level, ..USUAL }),
            RECORDS,
            "level {level}"
        );
    }
    assert_eq!(
        after_a_blackout_with(
            Loss::Disk,
            Setup { planted: PlantedBug::EmptyLastLeaderElected, ..USUAL }
        ),
        0
    );
}

fn after_a_planned_stop_with(loss: Loss, setup: Setup) -> Cluster {
    let cluster = Cluster::new(setup);
    cluster.stop_in_order();
    cluster.lose(3, TOPIC, loss);
    cluster.start(&[1, 2, 3]);
    cluster
}

#[test]
fn d14_an_eligible_replica_leads_when_the_last_one_to_stop_has_lost_its_log() {
    for loss in [Loss::Disk, Loss::Folder, Loss::Segment] {
        assert_eq!(
            after_a_planned_stop_with(loss, USUAL).records_with(TOPIC, &[1, 2, 3]),
            RECORDS,
            "{loss:?}"
        );
    }
}

#[test]
fn d14_a_partition_waits_when_its_last_electable_replica_has_lost_its_log() {
    for (level, loss) in [(0, Loss::Disk), (0, Loss::Folder), (0, Loss::Segment), (1, Loss::Disk)] {
        let cluster = after_a_planned_stop_with(loss, Setup { level, min_isr: 1, ..USUAL });
        cluster.assert_stays_leaderless(TOPIC);
        // The partition must stay leaderless after another restart of the replica that lost its
        // log.
        cluster.node(3).power_loss();
        cluster.start(&[3]);
        cluster.assert_stays_leaderless(TOPIC);
        // Node 3 is the preferred replica, but the election skips it.
        cluster.elect_uncleanly();
        assert_eq!(cluster.records_with(TOPIC, &[1, 2, 3]), RECORDS, "level {level}, {loss:?}");
    }
    let planted = Setup { level: 0, planted: PlantedBug::EmptyReplicaStaysInSync, ..USUAL };
    assert_eq!(after_a_planned_stop_with(Loss::Disk, planted).records_with(TOPIC, &[1, 2, 3]), 0);
}

/// Creates a topic on nodes 3 and 2, then kills node 2 and later node 3, which is the only
/// electable replica. Node 1 is the controller.
fn with_last_replica_killed(level: i16, configs: &[(&str, &str)]) -> Cluster {
    let cluster = Cluster::new(Setup { level, min_isr: 1, voters: &[1], ..USUAL });
    cluster.create("pair", &[3, 2], configs);
    cluster.node(2).kill();
    cluster.records_with("pair", &[3]);
    cluster.write("pair");
    cluster.node(3).kill();
    cluster
}

#[test]
fn d14_an_unchanged_directory_id_is_no_evidence() {
    for (level, loss) in [(0, Loss::DiskWithSameId), (1, Loss::DiskWithSameId), (1, Loss::Folder)] {
        let cluster = with_last_replica_killed(level, &[]);
        cluster.lose(3, "pair", loss);
        cluster.start(&[2, 3]);
        cluster.assert_stays_leaderless("pair");
    }
}

#[test]
fn an_unclean_election_can_choose_an_empty_replica() {
    let cluster = with_last_replica_killed(1, &[]);
    cluster.lose(3, "pair", Loss::Disk);
    cluster.start(&[3]);
    assert!(!cluster.partition("pair").unwrap().has_leader());
    cluster.elect_uncleanly();
    assert_eq!(cluster.records_with("pair", &[3]), 0);
    cluster.write("pair");
    assert_eq!(cluster.records_with("pair", &[3]), RECORDS);
}

#[test]
fn the_only_replica_of_a_partition_starts_again_empty() {
    for level in LEVELS {
        let cluster = Cluster::new(Setup { level, ..USUAL });
        cluster.create("only", &[3], &[]);
        cluster.node(3).kill();
        cluster.lose(3, "only", Loss::Disk);
        cluster.start(&[3]);
        assert_eq!(cluster.records_with("only", &[3]), 0);
        cluster.write("only");
    }
}

#[test]
fn d2_after_a_blackout_any_two_nodes_serve() {
    for (level, min_isr, survivors) in
        [(0, 2, [1, 2]), (0, 1, [2, 3]), (1, 1, [1, 2]), (1, 2, [1, 3])]
    {
        let cluster = Cluster::new(Setup { level, min_isr, ..USUAL });
        cluster.blackout();
        cluster.start(&survivors);
        assert_eq!(
            cluster.records_with(TOPIC, &survivors),
            RECORDS,
            "level {level}, {survivors:?}"
        );
        cluster.write(TOPIC);
    }
}

#[test]
fn one_partition_in_memory_mode_costs_a_killed_node_its_eligibility() {
    for is_created_so in [true, false] {
        let cluster = Cluster::new(USUAL);
        if is_created_so {
            cluster.create("fast", &[1, 2, 3], &[(MODE, "memory")]);
        } else {
            cluster.create("fast", &[1, 2, 3], &[]);
            cluster.set_mode("fast", "memory");
        }
        cluster.blackout();
        cluster.start(&[1, 2]);
        cluster.assert_stays_leaderless(TOPIC);
        cluster.start(&[3]);
        assert_eq!(cluster.records_with(TOPIC, &[1, 2, 3]), RECORDS);
    }
}

#[test]
fn a_node_that_has_left_memory_mode_syncs_everything_and_is_eligible_again() {
    let cluster = Cluster::new(USUAL);
    cluster.create("fast", &[1, 2, 3], &[(MODE, "memory")]);
    cluster.set_mode("fast", "disk");
    cluster.blackout();
    cluster.start(&[1, 2]);
    assert_eq!(cluster.records_with("fast", &[1, 2]), RECORDS);
}

#[test]
fn no_unclean_election_is_held_before_the_session_has_expired() {
    const UNCLEAN: &[(&str, &str)] = &[("unclean.leader.election.enable", "true")];
    let cluster = with_last_replica_killed(1, UNCLEAN);
    cluster.start(&[2]);
    cluster.three.sim.run_for(Duration::from_secs(3));
    cluster.start(&[3]);
    assert_eq!(cluster.records_with("pair", &[2, 3]), 2 * RECORDS);

    let cluster = with_last_replica_killed(1, UNCLEAN);
    cluster.start(&[2]);
    assert_eq!(cluster.records_with("pair", &[2]), RECORDS, "afterwards it is");
}

/// Builds a cluster in which the leader, node 3, is the last replica to stop, and its log directory
/// is then replaced with an older copy.
fn with_rolled_back_leader(
    is_copy_clean: bool,
    has_run_number: bool,
    planted: PlantedBug,
) -> Cluster {
    let cluster = Cluster::new(Setup { min_isr: 1, voters: &[1], planted, ..USUAL });
    cluster.create("pair", &[3, 2], &[]);
    if is_copy_clean {
        cluster.stop(3);
    }
    let copy = cluster.node(3).disks()[0].fork();
    if !has_run_number {
        copy.remove_file(".headwater_run").unwrap();
    }
    cluster.start(&[3]);
    cluster.records_with("pair", &[2, 3]);
    cluster.write("pair");
    cluster.stop(2);
    cluster.stop(3);
    cluster.node(3).restore_disk(0, &copy);
    cluster.start(&[2, 3]);
    cluster
}

#[test]
fn a_rolled_back_replica_truncates_no_other() {
    for (is_copy_clean, has_run_number) in [(true, true), (false, true), (true, false)] {
        let cluster = with_rolled_back_leader(is_copy_clean, has_run_number, PlantedBug::Nothing);
        cluster.assert_stays_leaderless("pair");
        cluster.elect_uncleanly();
        assert_eq!(cluster.records_with("pair", &[2, 3]), 2 * RECORDS);
        // Check that the replica that was restored from an old copy can lead again, now that it has
        // caught up.
        cluster.stop(2);
        cluster.start(&[3]);
        assert_eq!(cluster.records_with("pair", &[3]), 2 * RECORDS);
    }
    let planted = with_rolled_back_leader(true, true, PlantedBug::RollbackIgnored);
    assert_eq!(planted.records_with("pair", &[2, 3]), RECORDS);
}

/// Creates a test cluster with a topic named `many` that rolls a new segment every few records.
pub fn with_segments(replicas: &[i32], planted: PlantedBug) -> Cluster {
    let cluster = Cluster::new(Setup { min_isr: 1, planted, ..USUAL });
    cluster.create("many", replicas, &[("segment.ms", "20")]);
    cluster
}

#[test]
fn replicas_with_missing_segments_repair_each_other() {
    // Each test case lists the segments to delete, as pairs of node id and segment index.
    let cases: [&[(i32, usize)]; 3] = [&[(3, 0)], &[(3, 0), (2, 1), (1, 2)], &[(3, 1), (2, 1)]];
    for losses in cases {
        let cluster = with_segments(&[3, 2, 1], PlantedBug::Nothing);
        cluster.stop_in_order();
        losses.iter().for_each(|(id, index)| cluster.delete_segment(*id, "many", *index));
        cluster.start(&[1, 2, 3]);
        cluster.three.until(|_| (1..=3).all(|id| cluster.stored_records(id, "many") == RECORDS));
        assert!(
            (1..=3).all(|id| cluster.replica(id, "many").extent() == (Offset(0), Offset(RECORDS)))
        );
    }
    let planted = with_segments(&[3, 2, 1], PlantedBug::NoManifest);
    planted.stop_in_order();
    planted.delete_segment(3, "many", 0);
    planted.start(&[1, 2, 3]);
    planted.three.until(|_| planted.replica(1, "many").extent().0 > Offset(0));
}

#[test]
fn a_segment_that_is_lost_with_the_manifest_is_repaired() {
    for (replicas, index) in [(&[3, 2, 1][..], 0), (&[3, 2, 1][..], 1), (&[3][..], 0)] {
        let cluster = with_segments(replicas, PlantedBug::Nothing);
        cluster.stop_in_order();
        cluster.delete_segment(3, "many", index);
        cluster.node(3).disks()[0].remove_file(&format!("many-0/{MANIFEST}")).unwrap();
        cluster.start(&[1, 2, 3]);

        if let [only] = replicas {
            assert_eq!(cluster.replica(*only, "many").damage()[0].offsets.start, Offset(0));
            cluster.write("many");
        } else {
            cluster
                .three
                .until(|_| (1..=3).all(|id| cluster.stored_records(id, "many") == RECORDS));
        }
        assert!(replicas.iter().all(|id| cluster.replica(*id, "many").extent().0 == Offset(0)));
    }
}

/// Apache Kafka and earlier releases delete segments without a checkpoint.
#[test]
fn the_first_segment_is_the_start_of_a_directory_that_another_program_used() {
    let cluster = with_segments(&[3], PlantedBug::Nothing);
    cluster.stop(3);
    cluster.delete_segment(3, "many", 0);
    let disk = &cluster.node(3).disks()[0];
    disk.remove_file(&format!("many-0/{MANIFEST}")).unwrap();
    replace_whole(disk, ".headwater_run", b"version=0\nrun=2\n").unwrap();

    for _ in 0..2 {
        cluster.start(&[3]);
        let replica = cluster.replica(3, "many");
        assert!(replica.extent().0 > Offset(0) && replica.damage().is_empty());
        cluster.three.sim.run_for(Duration::from_millis(200));
    }
}

#[test]
fn damaged_replicas_are_repaired_from_a_complete_one_that_returns_late() {
    let cluster = with_segments(&[3, 2, 1], PlantedBug::Nothing);
    cluster.stop_in_order();
    [3, 2].into_iter().for_each(|id| cluster.delete_segment(id, "many", 1));
    cluster.start(&[2, 3]);
    cluster.three.sim.run_for(Duration::from_secs(15));
    cluster.start(&[1]);
    let took_ms =
        cluster.three.until(|_| (1..=3).all(|id| cluster.stored_records(id, "many") == RECORDS));
    assert!(took_ms < 30_000, "{took_ms}");
}

#[test]
fn the_scrub_finds_a_segment_that_was_deleted_under_a_running_node() {
    let cluster = with_segments(&[3, 2, 1], PlantedBug::Nothing);
    cluster.delete_segment(2, "many", 1);
    cluster.three.until(|_| cluster.stored_records(2, "many") == RECORDS);
}

#[test]
fn the_only_replica_names_its_loss_and_continues_after_it() {
    for loss in [Loss::Folder, Loss::Segment] {
        let cluster = Cluster::new(USUAL);
        cluster.create("only", &[3], &[]);
        cluster.stop(3);
        cluster.lose(3, "only", loss);
        for _ in 0..2 {
            cluster.start(&[3]);
            assert_eq!(cluster.records_with("only", &[3]), RECORDS + 1, "{loss:?}");
            assert_eq!(cluster.replica(3, "only").damage()[0].offsets, Offset(0)..Offset(RECORDS));
            cluster.node(3).power_loss();
        }
    }
}

#[test]
fn topics_that_differ_in_case_never_share_a_directory() {
    let cluster = Cluster::new(Setup { voters: &[1], ..USUAL });
    // Only this broker's file system is case-insensitive, which the controller does not know.
    cluster.node(3).disks()[0].ignore_case();
    let mut topic = NewTopic::new("T");
    topic.assignments = vec![(0, vec![2, 3])];
    cluster.three.create(topic);
    cluster.write(TOPIC);
    assert_eq!(cluster.node(3).broker().unwrap().partitions.topic("T").unwrap().unopened(), 1);
    assert_eq!(dir::scan(&cluster.node(3).disks()[0]).unwrap().stray, [""; 0]);
    assert_eq!(cluster.stored_records(3, TOPIC), 2 * RECORDS);

    cluster.node(1).disks()[0].ignore_case();
    cluster.start(&[1]);
    cluster.administer(async |admin| {
        for (names, created) in [(["orders", "Orders"], 1), (["ORDERS", "__Cluster_Metadata"], 0)] {
            let results =
                admin.create_topics(names.map(NewTopic::new).into(), false).await.unwrap();
            assert_eq!(results.iter().filter(|(_, result)| result.is_ok()).count(), created);
        }
    });
}
