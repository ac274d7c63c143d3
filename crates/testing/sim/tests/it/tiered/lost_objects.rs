//! Tests that replicas keep, and upload again, the records that the object store has lost.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;

use super::fixture::{FILLED, TASK_INTERVAL, Tiered};
use crate::three::TOPIC;

type Objects = BTreeMap<String, Vec<u8>>;
type Loss = (&'static str, fn(&mut Objects, String));

/// The key of an object of the first upload that starts at `offset`.
fn key(objects: &Objects, offset: i64, suffix: &str) -> String {
    let start = format!("/{offset:020}-");
    objects.keys().find(|key| key.contains(&start) && key.ends_with(suffix)).unwrap().clone()
}

fn lose(tiered: &Tiered, offset: i64, (suffix, change): Loss) {
    tiered.three.store.with_bucket(|bucket| {
        let key = key(&bucket.objects, offset, suffix);
        change(&mut bucket.objects, key);
    });
}

const REMOVED: Loss = (".log", |objects, key| drop(objects.remove(&key)));

#[test]
fn a_lost_or_damaged_object_is_uploaded_again_before_its_segment_is_deleted() {
    let losses: [Loss; 5] = [
        REMOVED,
        (".log", |objects, key| objects.get_mut(&key).unwrap().truncate(900)),
        (".log", |objects, key| objects.get_mut(&key).unwrap()[100] ^= 1),
        (".indexes", |objects, key| objects.get_mut(&key).unwrap()[3] ^= 1),
        ("manifest", |objects, key| drop(objects.remove(&key))),
    ];
    let tiered = Tiered::in_both_tiers(&[1, 2, 3]);
    for (offset, loss) in (0..).step_by(10).zip(losses) {
        lose(&tiered, offset, loss);
    }

    tiered.set(&[("local.retention.bytes", "1")]);
    tiered.await_local_start(&[1, 2, 3], 50);
    tiered.assert_reads(TOPIC, FILLED);
    assert_eq!(tiered.objects(TOPIC).len(), 2 * 3 * 5 - 2, "each segment is uploaded once more");

    // The damaged copies expire with their records.
    tiered.delete_records(50);
    tiered.await_segments(TOPIC, &[]);
}

#[test]
fn a_follower_uploads_a_lost_segment_that_the_leader_lacks() {
    let tiered = Tiered::in_both_tiers(&[2, 3]);
    tiered.stop(3);
    tiered.set(&[("local.retention.bytes", "1")]);
    tiered.await_local_start(&[2], 50);
    lose(&tiered, 20, REMOVED);
    assert_eq!(tiered.fetch(&[(TOPIC, 20)])[0].0, ErrorCode::KafkaStorageError);

    tiered.start(&[3]);
    tiered.await_local_start(&[3], 50);
    tiered.assert_reads(TOPIC, FILLED);
}

#[test]
fn a_store_that_has_lost_its_segments_but_not_its_markers_is_reported_without_a_consumer() {
    let tiered = Tiered::filled(&[2]);
    let store = &tiered.three.store;
    let intact = store.with_bucket(|bucket| bucket.objects.clone());

    // The restart comes last, because it also empties the cache that the recovery has filled.
    for is_restarted in [false, true] {
        store.with_bucket(|bucket| bucket.objects.retain(|key, _| !key.contains("/0000000000")));
        if is_restarted {
            tiered.stop(2);
            tiered.start(&[2]);
        }
        tiered.three.sim.run_for(if is_restarted { 20 } else { 140 } * TASK_INTERVAL);
        assert!(tiered.reports(2, "00000000000000000040-"));

        let segments = intact.clone().into_iter().filter(|(key, _)| key.contains("/0000000000"));
        store.with_bucket(|bucket| bucket.objects.extend(segments));
        tiered.three.sim.run_for(20 * TASK_INTERVAL);
        assert!(!tiered.reports(2, "00000000000000000040-"));
    }
}

#[test]
fn an_object_with_other_records_at_the_same_offsets_is_not_a_copy() {
    let tiered = Tiered::in_both_tiers(&[2]);
    tiered.create_tiered("other", &[2]);
    tiered.produce("other", 100..111);
    tiered.await_segments("other", &[0]);
    tiered.three.store.with_bucket(|bucket| {
        let foreign = bucket.objects[&key(&bucket.objects, 0, ".log")].clone();
        let own =
            bucket.objects.iter_mut().find(|it| it.0.starts_with("t-") && it.0.ends_with("log"));
        *own.unwrap().1 = foreign;
    });

    tiered.set(&[("local.retention.bytes", "1")]);
    tiered.await_local_start(&[2], 50);
    tiered.assert_reads(TOPIC, FILLED);
}

#[test]
fn an_empty_store_is_reported_and_gets_no_uploads() {
    let tiered = Tiered::in_both_tiers(&[2, 3]);
    let store = &tiered.three.store;
    let objects = store.with_bucket(|bucket| std::mem::take(&mut bucket.objects));
    tiered.set(&[("local.retention.bytes", "1")]);
    tiered.produce(TOPIC, 55..65);

    // DeleteRecords needs no store, but its objects must not count as deleted.
    tiered.delete_records(10);
    tiered.three.until(|_| [2, 3].iter().all(|id| tiered.reports(*id, "none of the")));
    tiered.three.sim.run_for(10 * TASK_INTERVAL);
    assert_eq!(store.with_bucket(|bucket| bucket.objects.len()), 0);
    tiered.assert_reads(TOPIC, 10..65);

    store.with_bucket(|bucket| bucket.objects = objects);
    tiered.await_local_start(&[2, 3], 60);
    tiered.await_segments(TOPIC, &[10, 20, 30, 40, 50]);
    assert!(!tiered.reports(2, "") && !tiered.reports(3, ""));
}

#[test]
fn a_damaged_index_object_is_not_used() {
    let tiered = Tiered::filled(&[2]);
    // The last bytes are a digit and a line feed, in the leader epochs. No parser notices this.
    let change: Loss = (".indexes", |objects, key| {
        *objects.get_mut(&key).unwrap().iter_mut().nth_back(1).unwrap() ^= 1;
    });
    lose(&tiered, 20, change);
    assert_eq!(tiered.fetch(&[(TOPIC, 20)]), [(ErrorCode::KafkaStorageError, Vec::new())]);
}
