//! Tests tiered storage with replicas that are added, moved, damaged or elected uncleanly.

use headwater_base::{ErrorCode, ProducerEpoch, ProducerId};
use headwater_log::dir::remove_folder;
use headwater_log::disk::Disk;
use headwater_records::BatchOptions;
use headwater_sim::store::StoreFault;

use super::fixture::{FILLED, TASK_INTERVAL, Tiered, partition};
use crate::three::TOPIC;

const DIRECTORY: &str = "t-0";
const EPOCH_FILE: &str = "t-0/leader-epoch-checkpoint";

#[test]
fn a_new_replica_copies_only_the_local_log_and_serves_both_tiers() {
    let tiered = Tiered::filled(&[2]);
    tiered.set(&[("local.retention.bytes", "-2")]);
    tiered.reassign(&[3]);
    assert_eq!(tiered.records_with(TOPIC, &[3]), 55);
    assert_eq!(tiered.stored_records(3, TOPIC), 5);
    tiered.stop(2);
    tiered.node(3).power_loss();
    tiered.start(&[3]);
    tiered.produce(TOPIC, 55..65);
    tiered.await_segments(TOPIC, &[0, 10, 20, 30, 40, 50]);
    tiered.assert_reads(TOPIC, 0..65);
}

#[test]
fn a_new_replica_recognizes_resent_batches_that_are_only_in_remote_storage() {
    let tiered = Tiered::new(&[2], 1);
    let send = |base_sequence: i32| {
        let producer_id = ProducerId(7);
        let producer_epoch = ProducerEpoch(0);
        let options =
            BatchOptions { producer_id, producer_epoch, base_sequence, ..BatchOptions::default() };
        tiered.try_produce(TOPIC, 9 * i64::from(base_sequence), 100, options)
    };
    tiered.produce(TOPIC, 0..9);
    assert_eq!(send(1).0, ErrorCode::NotEnoughReplicas, "a gap must be repeated");
    for sequence in 1..5 {
        let offset = send(sequence).1;
        tiered.produce(TOPIC, offset + 1..offset + 9);
    }
    tiered.await_local_start(&[2], 40);
    tiered.reassign(&[3]);
    tiered.records_with(TOPIC, &[3]);
    tiered.stop(2);
    tiered.three.until(|_| send(1).0 != ErrorCode::KafkaStorageError);
    assert_eq!([1, 2, 3, 4].map(send), [9, 18, 27, 36].map(|offset| (ErrorCode::None, offset)));
    assert_eq!(send(0).0, ErrorCode::OutOfOrderSequenceNumber, "this batch was never appended");
    tiered.assert_reads(TOPIC, 0..45);
}

#[test]
fn a_move_to_another_log_directory_keeps_the_remote_log() {
    let tiered = Tiered::new(&[2], 2);
    tiered.produce(TOPIC, FILLED);
    tiered.await_local_start(&[2], 50);
    tiered.delete_records(5);
    let node = tiered.node(2);
    let disks = tiered.node(2).disks();
    let target = disks.iter().position(|disk| !disk.exists(DIRECTORY).unwrap()).unwrap();
    let moves = vec![(partition(), 2, node.directories().remove(target))];
    tiered.administer(async |admin| admin.alter_replica_log_dirs(moves).await.remove(0).1.unwrap());
    tiered.three.until(|_| disks[target].exists(DIRECTORY).unwrap());
    tiered.assert_reads(TOPIC, 5..55);
    node.power_loss();
    tiered.start(&[2]);
    tiered.produce(TOPIC, 55..65);
    tiered.await_local_start(&[2], 60);
    tiered.assert_reads(TOPIC, 5..65);
}

#[test]
fn a_sole_replica_reads_a_lost_segment_from_its_copy() {
    for lost in [0, 2] {
        let tiered = Tiered::new(&[3], 1);
        tiered.set(&[("local.retention.bytes", "-2")]);
        tiered.produce(TOPIC, FILLED);
        tiered.await_segments(TOPIC, &[0, 10, 20, 30, 40]);
        tiered.stop(3);
        tiered.delete_segment(3, TOPIC, lost);
        tiered.start(&[3]);
        tiered.assert_reads(TOPIC, FILLED);
        tiered.three.until(|_| tiered.replica(3, TOPIC).damage().is_empty());
    }
}

fn lose_epoch_file(tiered: &Tiered) {
    tiered.stop(3);
    tiered.node(3).disks()[0].remove_file(EPOCH_FILE).unwrap();
    tiered.start(&[3]);
}

#[test]
fn a_sole_replica_restores_its_lost_leader_epochs() {
    let tiered = Tiered::filled(&[3]);
    for end in [75, 95] {
        lose_epoch_file(&tiered);
        tiered.produce(TOPIC, end - 20..end);
        tiered.await_local_start(&[3], end - 5);
        tiered.assert_reads(TOPIC, 0..end);
    }
}

#[test]
fn a_sole_replica_that_lost_its_directory_serves_the_copied_records() {
    let tiered = Tiered::filled(&[3]);
    tiered.stop(3);
    remove_folder(&tiered.node(3).disks()[0], DIRECTORY).unwrap();
    tiered.start(&[3]);
    tiered.await_local_start(&[3], 50);
    tiered.await_segments(TOPIC, &[0, 10, 20, 30, 40]);
    for offset in [0, 49] {
        assert_eq!(tiered.fetch(&[(TOPIC, offset)])[0].1[0], (offset, offset));
    }
}

#[test]
fn a_sole_replica_that_lost_its_directory_serves_the_records_of_all_leader_epochs() {
    let tiered = Tiered::filled(&[3]);
    tiered.stop(3);
    tiered.start(&[3]);
    tiered.produce(TOPIC, 55..85);
    tiered.await_local_start(&[3], 80);
    tiered.stop(3);
    remove_folder(&tiered.node(3).disks()[0], DIRECTORY).unwrap();
    tiered.start(&[3]);
    tiered.await_local_start(&[3], 80);
    for offset in [0, 55, 79] {
        assert_eq!(tiered.fetch(&[(TOPIC, offset)])[0].1[0], (offset, offset));
    }
    tiered.three.until(|_| !tiered.replica(3, TOPIC).must_skip_missing());
    tiered.produce(TOPIC, [100]);
    assert_eq!(tiered.fetch(&[(TOPIC, 80)])[0].1, [(86, 100)]);
}

#[test]
fn a_sole_replica_with_a_new_disk_continues_after_its_remote_log() {
    let tiered = Tiered::filled(&[3]);
    tiered.delete_records(10);
    tiered.await_segments(TOPIC, &[10, 20, 30, 40]);
    tiered.stop(3);
    tiered.node(3).replace_disks(&tiered.roles, 1);

    // The partition accepts no record at offset 0 while it cannot read the store, even after
    // another restart.
    tiered.three.store.inject(&[StoreFault::Error], 1, "");
    for _ in 0..2 {
        tiered.start(&[3]);
        tiered.three.sim.run_for(5 * TASK_INTERVAL);
        let refused = tiered.try_produce(TOPIC, 99, 100, BatchOptions::default());
        assert_eq!(refused.0, ErrorCode::NotLeaderOrFollower);
    }

    tiered.three.store.heal();
    tiered.await_local_start(&[3], 50);
    tiered.produce(TOPIC, 100..115);
    tiered.node(3).power_loss();
    tiered.start(&[3]);
    tiered.await_local_start(&[3], 60);
    tiered.assert_reads(TOPIC, (10..50).chain(100..115));
    tiered.delete_records(50);
    tiered.await_segments(TOPIC, &[50]);
}

#[test]
fn a_sole_replica_that_was_rolled_back_continues_after_its_remote_log() {
    let tiered = Tiered::filled(&[3]);
    tiered.stop(3);
    let copy = tiered.node(3).disks()[0].fork();
    tiered.start(&[3]);
    tiered.produce(TOPIC, 55..85);
    tiered.await_local_start(&[3], 80);
    tiered.stop(3);

    tiered.node(3).restore_disk(0, &copy);
    tiered.start(&[3]);
    tiered.await_local_start(&[3], 80);
    tiered.produce(TOPIC, 100..105);
    tiered.assert_reads(TOPIC, (0..80).chain(100..105));

    // The rest of the cluster is current, so the node may still delete objects.
    tiered.delete_records(70);
    tiered.await_segments(TOPIC, &[70]);
}

#[test]
fn records_that_an_unclean_election_dropped_are_never_served() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.stop(3);
    tiered.produce(TOPIC, 55..85);
    tiered.await_local_start(&[2], 80);
    tiered.stop(2);
    tiered.start(&[3]);
    tiered.elect_uncleanly();
    tiered.produce(TOPIC, 155..175);
    tiered.start(&[2]);
    tiered.await_local_start(&[2, 3], 70);
    let expected = || FILLED.chain(155..175);
    tiered.assert_reads(TOPIC, expected());
    assert_eq!(tiered.records_with(TOPIC, &[2, 3]), 75);
    lose_epoch_file(&tiered);
    tiered.assert_reads(TOPIC, expected());
    tiered.records_with(TOPIC, &[2, 3]);
    tiered.stop(2);
    tiered.assert_reads(TOPIC, expected());
}
