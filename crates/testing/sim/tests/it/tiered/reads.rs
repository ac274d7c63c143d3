//! Tests of Fetch and ListOffsets on partitions that have records in both local and remote storage.

use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_operations::stop_check::Verdict;
use headwater_sim::store::StoreFault;

use super::fixture::{BATCH_BYTES, FILLED, TASK_INTERVAL, Tiered};
use crate::three::TOPIC;

#[test]
fn a_hanging_store_delays_neither_produce_nor_local_reads() {
    let tiered = Tiered::filled(&[2, 3]);
    let (sim, store) = (&tiered.three.sim, &tiered.three.store);
    tiered.create_topic("local", &[2, 1], &[]);
    tiered.produce("local", [7]);

    store.inject(&[StoreFault::Hang], 1, "");
    // Add node 1 as a replica. It waits for the hung object store, which must not stall its fetches
    // of the topic `local`.
    tiered.reassign(&[2, 3, 1]);

    for number in 55..85 {
        sim.run_for(TASK_INTERVAL / 2);
        let began = sim.elapsed();
        tiered.produce(TOPIC, [number]);
        tiered.produce("local", [number]);
        assert_eq!(tiered.fetch(&[(TOPIC, number)])[0].1, [(number, number)]);
        let both = tiered.fetch(&[(TOPIC, 0), ("local", 0)]);
        assert!(
            matches!(both[0].0, ErrorCode::None | ErrorCode::KafkaStorageError)
                && both[0].1.is_empty()
        );
        assert_eq!(both[1].1[0], (0, 7));
        assert!(
            sim.elapsed() - began < Duration::from_millis(100),
            "{number}: {:?}",
            sim.elapsed() - began
        );
    }

    assert_eq!(tiered.offset(TOPIC, -4), 50);
    store.heal();
    tiered.await_local_start(&[1, 2, 3], 80);
    tiered.assert_reads(TOPIC, 0..85);
}

#[test]
fn missing_and_damaged_objects_are_retriable_errors() {
    let tiered = Tiered::filled(&[2]);
    let store = &tiered.three.store;
    let intact = store.with_bucket(|bucket| bucket.objects.clone());
    let logs: Vec<_> = intact.keys().filter(|key| key.ends_with(".log")).collect();
    store.with_bucket(|bucket| {
        bucket.objects.remove(logs[1]);
        bucket.objects.get_mut(logs[3]).unwrap()[100] ^= 1;
    });
    for offset in [10, 30] {
        assert_eq!(tiered.fetch(&[(TOPIC, offset)]), [(ErrorCode::KafkaStorageError, Vec::new())]);
    }
    store.with_bucket(|bucket| bucket.objects = intact);
    tiered.assert_reads(TOPIC, FILLED);
}

#[test]
fn list_offsets_searches_both_tiers() {
    let tiered = Tiered::new(&[2], 1);
    tiered.produce(TOPIC, FILLED.map(|number| if number == 36 { 90 } else { number }));
    tiered.await_local_start(&[2], 50);
    assert_eq!(
        [-1, -2, -3, -4, -5, -6].map(|special| tiered.offset(TOPIC, special)),
        [55, 0, 36, 50, 49, 50]
    );
    let find = |number| tiered.offset(TOPIC, tiered.timestamp(number));
    assert_eq!((0..36).map(find).collect::<Vec<_>>(), Vec::from_iter(0..36));
    assert_eq!([-5, 52, 90, 91].map(find), [0, 36, 36, -1]);
    tiered.delete_records(37);
    assert_eq!([0, 49, 52, 90].map(find), [37, 49, 52, -1]);
    assert_eq!(tiered.offset(TOPIC, -3), 54);
}

#[test]
fn a_pausing_consumer_of_more_partitions_than_fit_the_cache_downloads_its_records_once() {
    let tiered = Tiered::new(&[2], 1);
    let names: Vec<_> = (0..40).map(|number| format!("many{number}")).collect();
    for name in &names {
        tiered.create_tiered(name, &[2]);
        tiered.produce(name, 0..11);
    }
    tiered.three.sim.run_for(10 * TASK_INTERVAL);
    let mut positions: Vec<_> = names.iter().map(|name| (name.as_str(), 0)).collect();
    for _ in 0..60 {
        let fetched = tiered.fetch_up_to(BATCH_BYTES as i32, &positions);
        positions
            .iter_mut()
            .zip(fetched)
            .for_each(|((_, offset), (_, records))| *offset += records.len() as i64);
        positions.retain(|(_, offset)| *offset < 10);
        if positions.is_empty() {
            break;
        }
        positions.rotate_left(1);
        tiered.three.sim.run_for(Duration::from_secs(1));
    }
    assert_eq!(positions, []);
    let downloaded =
        tiered.node(2).broker().unwrap().remote.as_ref().unwrap().counters().fetch_bytes.get();
    let delivered = 40 * 10 * BATCH_BYTES as u64;
    assert!((delivered..delivered * 11 / 10).contains(&downloaded), "{downloaded} for {delivered}");
}

#[test]
fn a_leader_without_the_store_hands_over_only_to_a_replica_that_has_it() {
    let tiered = Tiered::filled(&[2, 3, 1]);
    let leader = || tiered.partition(TOPIC).map(|it| (it.leader.0, it.leader_epoch));
    let before = leader();
    tiered.three.store.cut_off(&[1, 2, 3]);
    tiered.three.sim.run_for(10 * TASK_INTERVAL);
    assert_eq!(leader(), before);

    tiered.three.store.cut_off(&[2, 3]);
    tiered.three.until(|_| leader().is_some_and(|(id, _)| id == 1));
    tiered.records_with(TOPIC, &[1, 2, 3]);
    tiered.assert_reads(TOPIC, FILLED);

    let runtime = tiered.three.clients.clone();
    tiered.administer(async move |admin| {
        for (node, needed) in [(1, 1), (2, 0)] {
            let verdict = Verdict::of(&runtime, admin, node, false).await.unwrap();
            assert_eq!(verdict.last_store_access.len(), needed, "node {node}");
        }
    });
}
