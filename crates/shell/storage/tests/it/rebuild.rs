//! Tests how a follower that may have missed tombstones rebuilds its log.

use std::time::Duration;

use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use headwater_log::Disk;
use headwater_log::disk::Space;
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchBuilder, BatchHeader, BatchOptions, empty_batch};
use headwater_storage::partition::{
    FollowError, Following, LeaderOffsets, Purpose, ReadRequest, sample,
};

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
    answer_with(one, &fetched(offset, &[EPOCH.0]), said(high_watermark, 0), now_ms).await
}

async fn answer_with(
    one: &TestPartition,
    records: &[u8],
    leader: LeaderOffsets,
    now_ms: i64,
) -> Result<i64, FollowError> {
    let partition = &one.partition;
    let (from, outcome) = match partition.following(EPOCH) {
        Following::From(position) => {
            let from = position.log_end_offset;
            (from, partition.append_as_follower(EPOCH, from, records, leader, now_ms))
        }
        Following::Below(it) if it.purpose == Purpose::Rebuild => {
            (it.offset, partition.continue_rebuild(EPOCH, it.offset, records, leader, now_ms))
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
fn the_leaders_report_decides_whatever_the_timestamps_and_settings_are() {
    for (policy, expired_to, now_ms, rebuilds) in
        [("compact", 3, 1, 1), ("delete", 3, 1, 1), ("compact", 2, DAY_MS, 0)]
    {
        with_one(&[("cleanup.policy", policy)], |one| async move {
            replicate_two(&one).await;
            let leader = LeaderOffsets { expired_to: Some(Offset(expired_to)), ..said(9, 0) };
            answer_with(&one, &fetched(5, &[EPOCH.0]), leader, now_ms).await.unwrap();
            assert_eq!(one.directory.counters.late_replicas.get(), rebuilds, "{policy}, {now_ms}");
        });
    }
}

#[test]
fn a_copy_reports_no_more_than_its_leader_knew() {
    for is_rebuilt in [false, true] {
        for expired_to in [None, Some(Offset(4))] {
            with_one(&COMPACTED, |one| async move {
                follow(&one.partition, EPOCH.0);
                if is_rebuilt {
                    begin_rebuild(&one).await;
                }
                let leader = LeaderOffsets { expired_to, ..said(9, 0) };
                answer_with(&one, &fetched(8, &[EPOCH.0]), leader, DAY_MS).await.unwrap();

                let reported = [3, 4, 9].map(|from| one.partition.expired_to(Offset(from)));
                assert_eq!(reported, [expired_to, None, expired_to.or(Some(Offset::ZERO))]);
            });
        }
    }
}

/// Starts the rebuild of a log with a plain record at offset 0, and records of a committed, an
/// aborted and an open transaction at 1, 2 and 5.
async fn begin_rebuild_of_transactions(one: &TestPartition) {
    let record = |offset| {
        let mut builder = BatchBuilder::new(BatchOptions {
            base_offset: Offset(offset),
            leader_epoch: EPOCH,
            producer_id: ProducerId(offset),
            producer_epoch: ProducerEpoch(0),
            base_sequence: 0,
            transactional: true,
            ..BatchOptions::default()
        });
        builder.append(1, None, Some(b"value"), &[]);
        builder.build()
    };
    let marker = |offset, producer, commit| {
        let marker = TransactionMarker { commit, coordinator_epoch: 0 };
        marker.batch(Offset(offset), EPOCH, (ProducerId(producer), ProducerEpoch(0)), 1)
    };
    let plain = fetched(0, &[EPOCH.0]);
    let log = [plain, record(1), record(2), marker(3, 1, true), marker(4, 2, false), record(5)];

    follow(&one.partition, EPOCH.0);
    answer_with(one, &log.concat(), said(0, 0), 1).await.unwrap();
    answer(one, 8, 9, DAY_MS).await.unwrap();
}

#[test]
fn a_rebuild_keeps_the_committed_records_of_a_range_that_the_leader_has_lost() {
    with_one(&COMPACTED, |one| async move {
        begin_rebuild_of_transactions(&one).await;

        // The leader has removed the record at offset 0, and both markers.
        one.partition.salvage(EPOCH, Offset(0), Offset(1)..Offset(3), DAY_MS).unwrap();
        assert_eq!(answer(&one, 8, 9, DAY_MS).await.unwrap(), 3);

        assert_eq!(stored(&one), (vec![1, 8], 1));
        assert_eq!(one.partition.with_producers(|it| it.open_transactions().len()), Ok(0));
    });
}

#[test]
fn a_rebuild_waits_if_the_old_log_does_not_decide_the_lost_range() {
    with_one(&COMPACTED, |one| async move {
        begin_rebuild_of_transactions(&one).await;

        for damaged in [Offset(0)..Offset(6), Offset(6)..Offset(7)] {
            let error = one.partition.salvage(EPOCH, Offset(0), damaged, DAY_MS).unwrap_err();
            assert!(error.to_string().contains("cannot rebuild the log"), "{error}");
        }
        assert_eq!(answer(&one, 0, 9, DAY_MS).await.unwrap(), 0);
    });
}

#[test]
fn a_log_that_ends_inside_an_accepted_loss_is_rebuilt_and_set_aside() {
    with_one(&[], |one| async move {
        replicate_two(&one).await;
        let header = BatchHeader::parse(&fetched(1, &[EPOCH.0])).unwrap();
        let loss = empty_batch(&BatchHeader { last_offset_delta: 3, max_timestamp: 0, ..header });

        answer_with(&one, &loss, said(6, 0), 1).await.unwrap();
        let log = [fetched(0, &[EPOCH.0]), loss, fetched(5, &[EPOCH.0])].concat();
        assert_eq!(answer_with(&one, &log, said(6, 0), 1).await.unwrap(), 0);

        assert_eq!(stored(&one), (vec![0, 5], 1));
        let saved = Vec::from_iter(one.partition.truncated_committed().iter().map(|it| it.offset));
        assert_eq!(saved, [Offset(1)]);
    });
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
