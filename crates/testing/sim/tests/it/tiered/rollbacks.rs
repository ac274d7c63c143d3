//! Tests that a cluster that runs on older copies of its directories deletes no objects.

use super::fixture::{FILLED, TASK_INTERVAL, Tiered};
use crate::three::TOPIC;

const ALL: [i32; 3] = [1, 2, 3];

fn stop_all(tiered: &Tiered) {
    ALL.into_iter().rev().for_each(|id| tiered.stop(id));
}

#[test]
fn a_rolled_back_cluster_uploads_but_deletes_nothing() {
    let tiered = Tiered::filled(&ALL);
    stop_all(&tiered);
    let copies = ALL.map(|id| tiered.node(id).disks()[0].fork());
    tiered.start(&ALL);
    tiered.records_with(TOPIC, &ALL);
    tiered.produce(TOPIC, 55..75);
    tiered.await_local_start(&ALL, 70);
    stop_all(&tiered);

    for (id, copy) in ALL.into_iter().zip(&copies) {
        tiered.node(id).restore_disk(0, copy);
    }
    tiered.start(&ALL);
    tiered.records_with(TOPIC, &ALL);
    tiered.produce(TOPIC, 155..175);
    tiered.await_local_start(&ALL, 70);
    tiered.assert_reads(TOPIC, FILLED.chain(155..175));

    let objects = tiered.objects(TOPIC);
    tiered.delete_records(30);
    tiered.three.sim.run_for(10 * TASK_INTERVAL);
    assert_eq!(tiered.objects(TOPIC), objects);
    assert!(ALL.iter().all(|id| tiered.reports(*id, "tiered adopt")));

    // A restart does not make the copy the owner.
    stop_all(&tiered);
    tiered.start(&ALL);
    tiered.delete_topic();
    tiered.three.sim.run_for(30 * TASK_INTERVAL);
    assert_eq!(tiered.objects(TOPIC), objects);
}

#[test]
fn a_store_without_markers_is_adopted() {
    let tiered = Tiered::filled(&[2, 3]);
    stop_all(&tiered);
    tiered.three.store.with_bucket(|bucket| bucket.objects.retain(|key, _| key.starts_with("t-")));
    tiered.start(&ALL);
    tiered.records_with(TOPIC, &[2, 3]);
    tiered.produce(TOPIC, 55..65);
    tiered.delete_records(40);
    tiered.await_segments(TOPIC, &[40, 50]);
}
