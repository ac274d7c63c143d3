//! Tests of segment uploads to remote storage that fail and are retried.

use std::time::Duration;

use headwater_sim::store::StoreFault;

use super::fixture::{TASK_INTERVAL, Tiered};
use crate::three::TOPIC;

#[test]
fn an_interrupted_multipart_upload_is_repeated_and_leaves_no_parts() {
    let tiered = Tiered::new(&[2], 1);
    let store = &tiered.three.store;
    tiered.set(&[("internal.segment.bytes", "6100000")]);
    (0..6).for_each(|number| tiered.produce_sized(TOPIC, number, 1_000_000));
    store.inject(&[StoreFault::Slow], 1, "");
    tiered.produce_sized(TOPIC, 6, 200_000);
    tiered.three.until(|_| store.with_bucket(|bucket| !bucket.uploads.is_empty()));
    store.inject(&[StoreFault::LostResponse], 1, ".log");
    let injected = store.injected();
    tiered.three.until(|_| store.injected() > injected);
    store.heal();
    tiered.await_local_start(&[2], 6);
    tiered.three.until(|_| {
        store.with_bucket(|bucket| (bucket.started_uploads, bucket.uploads.len())) == (2, 0)
    });
    tiered.await_segments(TOPIC, &[0]);
    tiered.assert_reads(TOPIC, 0..7);
}

#[test]
fn the_objects_of_a_former_leaders_unfinished_copy_are_deleted() {
    let tiered = Tiered::new(&[2, 3], 1);
    tiered.three.store.inject(&[StoreFault::Hang], 1, "manifest");
    tiered.produce(TOPIC, 0..15);
    tiered.three.until(|it| it.store.injected() > 0);
    tiered.stop(2);
    tiered.three.store.heal();
    tiered.await_local_start(&[3], 10);
    tiered.await_segments(TOPIC, &[0]);
    tiered.assert_reads(TOPIC, 0..15);
}

#[test]
fn a_late_write_of_a_failed_attempt_does_not_damage_the_finished_copy() {
    let tiered = Tiered::filled(&[2]);
    let store = &tiered.three.store;
    store.inject(&[StoreFault::LateRequest], 1, ".indexes");
    tiered.produce(TOPIC, 55..65);
    tiered.three.until(|_| store.injected() >= 5);
    // Advance the log start offset, so that the retried upload has a leader epoch index of a
    // different size.
    tiered.delete_records(15);
    store.heal();
    tiered.await_local_start(&[2], 60);
    tiered.three.sim.run_for(Duration::from_secs(4));
    tiered.assert_reads(TOPIC, 15..65);
}

#[test]
fn a_backfill_of_old_records_becomes_few_segments() {
    let check = [("log.retention.check.interval.ms", "2000")];
    let tiered = Tiered::with_settings(&[2], 1, &check);
    tiered.set(&[("internal.segment.bytes", "1000000"), ("local.retention.ms", "3600000")]);

    let began = tiered.three.sim.elapsed();
    for number in 0..100 {
        tiered.produce(TOPIC, [number]);
        tiered.three.sim.run_for(TASK_INTERVAL / 5);
    }
    tiered.await_local_start(&[2], 100);

    let checks = (tiered.three.sim.elapsed() - began).as_secs() as usize / 2 + 1;
    let segments = tiered.objects(TOPIC).len() / 3;
    assert!(segments <= checks, "{segments} segments in {checks} retention checks");
    tiered.assert_reads(TOPIC, 0..100);
}
