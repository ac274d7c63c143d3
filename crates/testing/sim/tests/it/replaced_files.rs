//! Tests a node whose log files another program has deleted, or replaced with the files of an
//! earlier topic.

use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, PlantedBug, Uuid};
use headwater_log::checkpoint::format_partition_metadata;
use headwater_log::disk::{read_whole, replace_whole};
use headwater_storage::partition::{FetchBound, ReadRequest};

use crate::lost_logs::{Cluster, RECORDS, with_segments};
use crate::three::TOPIC;

#[test]
fn the_directory_of_an_earlier_topic_does_not_empty_the_other_replicas() {
    let cluster = Cluster::with_settings(&[]);
    cluster.stop_in_order();
    let path = format!("{TOPIC}-0/partition.metadata");
    replace_whole(&cluster.node(3).disks()[0], &path, &format_partition_metadata(Uuid(77)))
        .unwrap();
    cluster.start(&[1, 3]);
    cluster.start(&[2]);
    assert_eq!(cluster.records_with(TOPIC, &[1, 2, 3]), RECORDS);
}

#[test]
fn a_read_of_a_deleted_segment_starts_its_repair() {
    let cluster = with_segments(&[3, 2, 1], PlantedBug::Nothing);
    // Wait until the first scrub (background integrity check) has finished and the idle log has
    // closed its files.
    cluster.three.sim.run_for(Duration::from_secs(130));
    cluster.delete_segment(3, "many", 0);
    let request = ReadRequest {
        from: Offset(0),
        max_bytes: 1,
        min_one_batch: true,
        bound: FetchBound::HighWatermark,
        from_follower: false,
        current_leader_epoch: LeaderEpoch::NONE,
        last_fetched_epoch: LeaderEpoch::NONE,
    };
    let leader = cluster.replica(3, "many");
    assert_eq!(leader.read(&request, None).error, ErrorCode::KafkaStorageError);
    assert!(leader.directory().failure().is_none());
    cluster.three.until(|_| cluster.stored_records(3, "many") == RECORDS);
}

#[test]
fn a_repair_that_omits_deleted_records_leaves_no_gap_after_a_crash() {
    let cluster = Cluster::with_settings(&[]);
    cluster.create("many", &[3, 2, 1], &[("segment.ms", "2000")]);
    cluster.three.sim.run_for(Duration::from_secs(3));
    cluster.write("many");
    cluster.stop(2);
    cluster.delete_segment(2, "many", 0);
    assert_eq!(cluster.stored_records(2, "many"), RECORDS);
    let partition = cluster.replica(3, "many").name.clone();
    cluster.administer(async move |admin| {
        assert_eq!(admin.delete_records(vec![(partition, 1)]).await.remove(0).1.unwrap(), 1);
    });
    cluster.start(&[2]);
    cluster.three.until(|_| cluster.stored_records(2, "many") == 2 * RECORDS - 1);
    cluster.node(2).power_loss();
    let starts =
        read_whole(&cluster.node(2).disks()[0], "log-start-offset-checkpoint", u64::MAX).unwrap();
    let starts = String::from_utf8(starts.unwrap_or_default()).unwrap();
    assert!(starts.contains("\nmany 0 1\n"), "{starts}");
}
