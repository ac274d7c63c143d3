//! Tests how a follower that may have missed tombstones rebuilds its log.

use std::time::Duration;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::Disk;
use headwater_log::disk::Space;
use headwater_storage::partition::{FollowError, Following, Purpose, ReadRequest, sample};

use crate::follower::{fetched, follow, said};
use crate::support::{TestPartition, fetch, records, with_one};

const COMPACTED: [(&str, &str); 1] = [("cleanup.policy", "compact")];
const EPOCH: LeaderEpoch = LeaderEpoch(2);
const DAY_MS: i64 = 86_400_000;

/// Answers the follower's next fetch with the record at `offset`, and returns the fetch offset.
async fn answer(
    one: &TestPartition,
    offset: i64,
    high_watermark: i64,
    now_ms: i64,
) -> Result<i64, FollowError> {
    let (records, leader) = (fetched(offset, &[EPOCH.0]), said(high_watermark, 0));
    let partition = &one.partition;
    let (from, outcome) = match partition.following(EPOCH) {
        Following::From(position) => {
            let from = position.log_end_offset;
            (from, partition.append_as_follower(EPOCH, from, &records, leader, now_ms))
        }
        Following::Below(it) if it.purpose == Purpose::Rebuild => {
            (it.offset, partition.continue_rebuild(EPOCH, it.offset, &records, leader, now_ms))
        }
        other => panic!("the follower does not fetch: {other:?}"),
    };

    // Let syncs and deletions finish.
    one.runtime.sleep(Duration::from_secs(10)).await;
    outcome.map(|()| from.0)
}

/// Replicates the offsets 0 and 1 as an in-sync follower.
async fn replicate_two(one: &TestPartition) {
    follow(&one.partition, EPOCH.0);
    for offset in 0..2 {
        answer(one, offset, offset, 1).await.unwrap();
    }
}

/// Leaves the follower with a rebuild that has copied offset 1 of the leader's 1, 5 and 8.
async fn begin_rebuild(one: &TestPartition) {
    replicate_two(one).await;
    assert_eq!(answer(one, 5, 9, DAY_MS).await.unwrap(), 2);
    assert_eq!(answer(one, 1, 9, DAY_MS).await.unwrap(), 0);
}

/// The offsets that the replica serves, and the number of directories on its disk.
fn stored(one: &TestPartition) -> (Vec<i64>, usize) {
    let read = one.partition.read(&ReadRequest { from_follower: true, ..fetch(0) }, None);
    let directories = one.disk.list("").unwrap().iter().filter(|it| it.is_dir).count();
    (records(&read).iter().map(|record| record.0).collect(), directories)
}

#[test]
fn only_a_committed_gap_after_old_records_starts_a_rebuild() {
    for (policy, offset, high_watermark, now_ms, rebuilds) in [
        ("compact", 5, 9, DAY_MS, 1),
        ("compact", 5, 9, DAY_MS / 4, 0),
        ("compact", 2, 9, DAY_MS, 0),
        ("compact", 5, 2, DAY_MS, 0),
        ("delete", 5, 9, DAY_MS, 0),
    ] {
        with_one(&[("cleanup.policy", policy)], |one| async move {
            replicate_two(&one).await;
            answer(&one, offset, high_watermark, now_ms).await.unwrap();
            let counted = one.directory.counters.late_replicas.get();
            assert_eq!(counted, rebuilds, "{policy}, {offset}, {high_watermark}, {now_ms}");
        });
    }
}

#[test]
fn a_new_replica_copies_old_records_once() {
    with_one(&COMPACTED, |one| async move {
        follow(&one.partition, EPOCH.0);
        for offset in [1, 5, 8] {
            answer(&one, offset, 9, DAY_MS).await.unwrap();
        }
        assert_eq!(stored(&one), (vec![1, 5, 8], 1));
    });
}

#[test]
fn the_old_log_stays_until_the_new_one_is_complete() {
    with_one(&COMPACTED, |one| async move {
        begin_rebuild(&one).await;
        answer(&one, 5, 9, DAY_MS).await.unwrap();
        assert_eq!(stored(&one), (vec![0, 1], 2));

        assert_eq!(answer(&one, 8, 9, DAY_MS).await.unwrap(), 6);
        assert_eq!(stored(&one), (vec![1, 5, 8], 1));
    });
}

#[test]
fn a_replica_that_is_elected_during_a_rebuild_keeps_its_old_log() {
    with_one(&COMPACTED, |one| async move {
        begin_rebuild(&one).await;
        sample::lead(&one.partition, 3);

        let last = fetched(8, &[EPOCH.0]);
        let late = one.partition.continue_rebuild(EPOCH, Offset(2), &last, said(9, 0), DAY_MS);
        assert!(matches!(late, Err(FollowError::Outdated)), "{late:?}");
        one.runtime.sleep(Duration::from_secs(10)).await;
        assert_eq!(stored(&one), (vec![0, 1], 1));
    });
}

#[test]
fn a_rebuild_starts_over_after_a_long_pause() {
    with_one(&COMPACTED, |one| async move {
        begin_rebuild(&one).await;
        answer(&one, 8, 9, 2 * DAY_MS).await.unwrap_err();

        for from in [2, 0] {
            assert_eq!(answer(&one, 8, 9, 2 * DAY_MS).await.unwrap(), from);
        }
        assert_eq!(stored(&one), (vec![8], 1));
    });
}

#[test]
fn a_rebuild_waits_for_disk_space_and_says_so() {
    with_one(&COMPACTED, |one| async move {
        begin_rebuild(&one).await;
        one.disk.report_space(Space { total: 1_000_000, free: 60_000 });
        for _ in 0..2 {
            let error = answer(&one, 5, 9, DAY_MS).await.unwrap_err();
            assert!(error.to_string().contains("no room to rebuild"), "{error}");
            assert_eq!(stored(&one), (vec![0, 1], 1));
        }
        assert!(!one.directory.is_full(), "other partitions can still append");

        one.disk.report_space(Space { total: 1_000_000, free: 500_000 });
        for offset in [5, 1, 5, 8] {
            answer(&one, offset, 9, DAY_MS).await.unwrap();
        }
        assert_eq!(stored(&one), (vec![1, 5, 8], 1));
    });
}
