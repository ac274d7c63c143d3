//! Tests that switching tiering off moves the log start offset only to the leader's first segment.

use headwater_base::Offset;
use headwater_sim::store::StoreFault;

use super::fixture::{FILLED, TASK_INTERVAL, Tiered};
use crate::three::TOPIC;

const DISABLE: [(&str, &str); 2] =
    [("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")];

#[test]
fn a_follower_fetches_the_segments_that_it_had_only_in_remote_storage() {
    for is_down in [false, true] {
        let tiered = Tiered::in_both_tiers(&[2, 3]);
        // A full disk makes the follower delete its copied segments.
        let directory = tiered.replica(3, TOPIC).directory();
        directory.out_of_space(1);
        tiered.await_local_start(&[3], 50);
        tiered.three.until(|_| !directory.is_full());
        // The new log start offset is inside a segment.
        tiered.delete_records(5);

        if is_down {
            tiered.stop(3);
        }
        tiered.set(&DISABLE);
        if is_down {
            tiered.start(&[3]);
        }
        tiered.three.until(|_| tiered.stored_records(3, TOPIC) == 50);
        tiered.records_with(TOPIC, &[2, 3]);
        tiered.stop(2);
        tiered.assert_reads(TOPIC, 5..55);

        tiered.stop(3);
        tiered.start(&[2, 3]);
        tiered.assert_reads(TOPIC, 5..55);
    }
}

#[test]
fn a_follower_that_missed_the_switch_adopts_the_leaders_start() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.stop(3);
    tiered.set(&DISABLE);
    tiered.start(&[3]);
    tiered.three.until(|_| tiered.replica(3, TOPIC).extent().0 == Offset(50));
    assert_eq!(tiered.replica(3, TOPIC).damage(), []);
}

#[test]
fn records_that_disabling_deleted_do_not_return_after_a_kill() {
    let tiered = Tiered::filled(&[3]);
    tiered.three.store.inject(&[StoreFault::Hang], 1, "");
    tiered.set(&DISABLE);
    tiered.set(&[("remote.storage.enable", "true")]);
    tiered.node(3).kill();
    tiered.three.store.heal();
    tiered.start(&[3]);
    assert_eq!(tiered.replica(3, TOPIC).extent().0, Offset(50));
    tiered.assert_reads(TOPIC, FILLED.skip(50));
}

#[test]
fn a_repaired_replica_keeps_the_segments_that_local_retention_wants() {
    let tiered = Tiered::in_both_tiers(&[2, 3]);
    tiered.stop(3);
    tiered.delete_segment(3, TOPIC, 2);

    // Local retention runs several times before the repair can begin.
    let link =
        |is_up| tiered.three.sim.set_link(tiered.node(2).node(), tiered.node(3).node(), is_up);
    link(false);
    tiered.start(&[3]);
    tiered.three.sim.run_for(10 * TASK_INTERVAL);
    assert_eq!(tiered.replica(3, TOPIC).damage().len(), 1);
    link(true);
    tiered.three.until(|_| tiered.stored_records(3, TOPIC) == 55);
    tiered.records_with(TOPIC, &[2, 3]);

    tiered.stop(2);
    tiered.set(&DISABLE);
    tiered.assert_reads(TOPIC, FILLED);
}

#[test]
fn a_copied_segment_that_no_replica_can_repair_is_deleted() {
    let tiered = Tiered::in_both_tiers(&[2, 3]);
    for node in [2, 3] {
        tiered.stop(node);
        tiered.delete_segment(node, TOPIC, 2);
    }
    tiered.start(&[2, 3]);
    tiered.await_local_start(&[2, 3], 30);
    tiered.assert_reads(TOPIC, FILLED);
}
