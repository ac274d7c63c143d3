//! Tests combinations of faults that only together can lose records or block writes. Random runs
//! may select them too, but these tests always enable them, so that a few seeds suffice to find the
//! injected bug.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::PlantedBug;
use headwater_controller::features::ELIGIBLE_LEADER_REPLICAS;
use headwater_sim::cluster::{Fault, Plan};

use crate::clusters::{hold, only};
use crate::planted_replication::finds_in;

/// The invariants that fail when a leader lacks committed or acknowledged records.
const LOST: &[&str] =
    &["leader_has_committed", "leader_has_acknowledged", "in_sync_have_committed"];
/// The invariants that fail when replicas have different records below their high watermarks.
const DIVERGED: &[&str] = &["committed_stays", "in_sync_serve_same"];

/// Configures a simulation with three brokers and a dedicated controller, in which `faults` are
/// injected in three rounds.
fn rounds(faults: &[Fault], plan: &mut Plan) {
    only(faults[0], plan);
    (plan.faults, plan.in_rounds, plan.count) = (faults.to_vec(), true, 3 * faults.len() as u64);
    (plan.roles.voters, plan.roles.brokers) = (vec![1], vec![2, 3, 4]);
}

fn eligible_leader_replicas(level: i16, plan: &mut Plan) {
    let features = (level > 0).then(|| (ELIGIBLE_LEADER_REPLICAS.to_owned(), level));
    plan.roles.features = BTreeMap::from_iter(features);
}

fn failed_directory_with_idle_partitions(plan: &mut Plan) {
    rounds(&[Fault::FailedDirectory, Fault::Resets], plan);
    plan.idle_topic = true;
}

fn all_killed_and_a_new_disk(plan: &mut Plan) {
    rounds(&[Fault::KillAll, Fault::LostDisk], plan);
    eligible_leader_replicas(1, plan);
}

fn all_stopped_and_a_new_disk(plan: &mut Plan) {
    rounds(&[Fault::StopAll, Fault::LostDisk], plan);
    eligible_leader_replicas(0, plan);
}

fn full_disks(plan: &mut Plan) {
    rounds(&[Fault::FullDisk, Fault::Resets], plan);
}

/// Sets up this fault sequence: a leader is isolated with unreplicated records, its successor
/// compacts, and a replica copied from that log becomes leader with a stale high watermark.
fn compacted_copy_leads(plan: &mut Plan) {
    rounds(
        &[Fault::Isolation, Fault::LostDisk, Fault::LostDisk, Fault::LostDisk, Fault::KillAll],
        plan,
    );
    eligible_leader_replicas(1, plan);
    (plan.gap, plan.shape.directories) = (Duration::from_secs(4), 1);
    let settings = [
        ("replica.high.watermark.checkpoint.interval.ms", "60000"),
        ("log.flush.offset.checkpoint.interval.ms", "60000"),
        ("log.flush.start.offset.checkpoint.interval.ms", "60000"),
        ("log.cleaner.backoff.ms", "1500"),
    ];
    plan.shape.overrides.extend(settings.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let configs = [
        ("cleanup.policy", "compact"),
        ("segment.ms", "200"),
        ("min.cleanable.dirty.ratio", "0"),
        ("min.insync.replicas", "2"),
    ];
    plan.topics[0].configs =
        configs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
}

fn flipped_bits_and_new_disks(plan: &mut Plan) {
    rounds(&[Fault::FlippedBit, Fault::LostDisk], plan);
}

#[test]
fn flipped_bits_are_repaired_while_disks_are_replaced() {
    let counts = hold(2, flipped_bits_and_new_disks);
    assert!(counts.flipped_bits > 0 && counts.replaced_disks > 0, "{counts:?}");
}

#[test]
fn replicas_that_rejoin_the_isr_without_a_fetch() {
    finds_in(
        &["joins_after_fetch"],
        PlantedBug::RejoinsWithoutFetch,
        failed_directory_with_idle_partitions,
    );
}

#[test]
fn empty_last_known_leaders_that_are_elected() {
    finds_in(LOST, PlantedBug::EmptyLastLeaderElected, all_killed_and_a_new_disk);
}

#[test]
fn empty_replicas_that_stay_in_the_isr() {
    finds_in(LOST, PlantedBug::EmptyReplicaStaysInSync, all_stopped_and_a_new_disk);
}

#[test]
fn leaders_with_a_full_disk_that_keep_leading() {
    finds_in(&["becomes_writable"], PlantedBug::FullDiskStaysInIsr, full_disks);
}

#[test]
fn followers_that_append_on_top_of_unproven_records() {
    finds_in(DIVERGED, PlantedBug::UnprovenRecordsKept, compacted_copy_leads);
}

fn lost_segments(plan: &mut Plan) {
    rounds(&[Fault::FlippedIndexBit, Fault::LostSegment], plan);
}

/// Stops all brokers, then restores one log directory from an old copy. With
/// `min.insync.replicas=1`, only the broker that stopped last can be elected.
fn all_stopped_and_one_rolled_back(plan: &mut Plan) {
    rounds(&[Fault::StopAll, Fault::RolledBackDirectory], plan);
    eligible_leader_replicas(1, plan);
    (plan.gap, plan.shape.directories) = (Duration::from_secs(3), 1);
    plan.topics[0].configs.insert("min.insync.replicas".to_owned(), "1".to_owned());
}

#[test]
fn lost_files_are_repaired_under_all_workloads() {
    let counts = hold(headwater_testkit::seed_count(3), |plan| {
        plan.faults = vec![Fault::LostSegment, Fault::FlippedIndexBit, Fault::RolledBackDirectory];
        (plan.in_rounds, plan.count, plan.roles.voters) = (false, 12, vec![1]);
    });
    assert!(counts.lost_segments > 0 && counts.flipped_bits > 0, "{counts:?}");
}

#[test]
fn missing_segments_that_look_like_gaps() {
    finds_in(DIVERGED, PlantedBug::NoManifest, lost_segments);
}

#[test]
fn rolled_back_replicas_that_are_elected() {
    finds_in(LOST, PlantedBug::RollbackIgnored, all_stopped_and_one_rolled_back);
}
