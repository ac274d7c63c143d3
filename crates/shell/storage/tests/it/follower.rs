//! Tests how a follower replica appends fetched batches, advances its high watermark and truncates
//! its log.

use std::sync::Arc;

use headwater_base::{
    ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId,
    TopicIdPartition, TopicPartition, Uuid,
};
use headwater_log::disk::read_whole;
use headwater_log::{AppendContext, Disk, Log};
use headwater_metadata::Partition as Registration;
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_storage::partition::{
    Acks, Corruption, FollowError, FollowerPosition, Following, Impairment, LeaderOffsets,
    Partition, ProduceOptions, Purpose, ReadRequest, TransactionalBatch, sample,
};

use crate::support::{TestPartition, fetch, now, records, with_one};

const OTHER: NodeId = NodeId(2);

/// A partition registration with replicas on this node and one other node.
fn registration(leader: NodeId, epoch: i32) -> Registration {
    let replicas = [sample::NODE, OTHER];
    Registration {
        replicas: replicas.into(),
        isr: replicas.into(),
        ..sample::registration(leader, epoch)
    }
}

pub fn follow(partition: &Partition, epoch: i32) {
    partition.follow_registration(sample::NODE, &registration(OTHER, epoch)).wake();
}

/// Builds the record data of a Fetch response: one single-record batch for each leader epoch in
/// `epochs`, starting at offset `from`.
pub fn fetched(from: i64, epochs: &[i32]) -> Vec<u8> {
    let one = |(offset, epoch): (i64, &i32)| {
        let options = BatchOptions {
            base_offset: Offset(offset),
            leader_epoch: LeaderEpoch(*epoch),
            ..BatchOptions::default()
        };
        let mut builder = BatchBuilder::new(options);
        builder.append(1, None, Some(b"value"), &[]);
        builder.build()
    };
    (from..).zip(epochs).flat_map(one).collect()
}

pub fn said(high_watermark: i64, log_start_offset: i64) -> LeaderOffsets {
    LeaderOffsets {
        high_watermark: Offset(high_watermark),
        log_start_offset: Offset(log_start_offset),
        expired_to: None,
    }
}

fn append(
    one: &TestPartition,
    epoch: i32,
    from: i64,
    records: &[u8],
    leader: LeaderOffsets,
) -> Result<(), FollowError> {
    one.partition.append_as_follower(LeaderEpoch(epoch), Offset(from), records, leader, 1)
}

fn high_watermark(partition: &Partition) -> i64 {
    partition.standing().expect("open").high_watermark.0
}

/// Waits for pending syncs, and returns the follower's next fetch position.
async fn position(partition: &Arc<Partition>, epoch: i32) -> FollowerPosition {
    loop {
        match partition.following(LeaderEpoch(epoch)) {
            Following::From(position) => return position,
            Following::Syncing(synced) => synced.await.expect("an answer").expect("synced"),
            other => panic!("it does not fetch from its end: {other:?}"),
        }
    }
}

#[test]
fn a_follower_fetches_again_only_after_its_records_are_synced() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2, 2]), said(1, 0)).expect("appended");
        let Following::Syncing(mut synced) = one.partition.following(LeaderEpoch(2)) else {
            panic!("the leader would hold the records for safe")
        };
        assert!(now(&mut synced).await.is_none());
        assert_eq!(high_watermark(&one.partition), 0, "nothing is on disk");
        synced.await.expect("an answer").expect("synced");
        let expected = FollowerPosition {
            log_start_offset: Offset(0),
            log_end_offset: Offset(2),
            last_epoch: LeaderEpoch(2),
        };
        assert_eq!(position(&one.partition, 2).await, expected);
        assert_eq!(high_watermark(&one.partition), 1, "as the leader says, not as the disk does");
    });
}

#[test]
fn only_what_continues_the_log_in_this_epoch_is_appended() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        let records = fetched(0, &[1, 2, 3]);

        let old = append(&one, 1, 0, &records, said(0, 0));
        assert!(matches!(old, Err(FollowError::Outdated)), "{old:?}");
        let gap = append(&one, 2, 5, &records, said(0, 0));
        assert!(matches!(gap, Err(FollowError::Outdated)), "{gap:?}");

        let mut damaged = records.clone();
        *damaged.last_mut().expect("bytes") ^= 1;
        // The third batch has a newer epoch than the fetch, so it is ignored, and so is its
        // corruption.
        append(&one, 2, 0, &damaged, said(0, 0)).expect("the others are appended");
        assert_eq!(position(&one.partition, 2).await.log_end_offset, Offset(2));

        let mut damaged = fetched(2, &[2]);
        *damaged.last_mut().expect("bytes") ^= 1;
        let corrupt = append(&one, 2, 2, &damaged, said(0, 0));
        assert!(
            matches!(
                corrupt,
                Err(FollowError::Corrupt(Corruption::Checksum { offset: Offset(2), .. }))
            ),
            "{corrupt:?}"
        );

        let cut_off = fetched(2, &[2, 2]);
        append(&one, 2, 2, &cut_off[..cut_off.len() - 3], said(0, 0))
            .expect("the first one is whole");
        assert_eq!(position(&one.partition, 2).await.log_end_offset, Offset(3));
    });
}

#[test]
fn a_fetch_may_be_larger_than_a_segment() {
    with_one(&[("segment.bytes", "1048576")], |one| async move {
        follow(&one.partition, 2);
        let many = fetched(0, &[2; 20_000]);
        assert!(many.len() > 1_048_576);
        append(&one, 2, 0, &many, said(0, 0)).expect("appended");
        assert_eq!(position(&one.partition, 2).await.log_end_offset, Offset(20_000));
    });
}

#[test]
fn the_log_start_offset_follows_the_leader_up_to_the_high_watermark() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2; 5]), said(2, 4)).expect("appended");
        assert_eq!(position(&one.partition, 2).await.log_start_offset, Offset(2));
        append(&one, 2, 5, &[], said(5, 4)).expect("nothing but offsets");
        assert_eq!(position(&one.partition, 2).await.log_start_offset, Offset(4));
        assert_eq!(high_watermark(&one.partition), 5);
    });
}

#[test]
fn a_truncation_is_checkpointed_before_the_next_append() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[1, 1, 2, 2]), said(4, 0)).expect("appended");
        position(&one.partition, 2).await;

        assert!(one.partition.checkpoint().expect("a checkpoint"));
        let directory = &one.directory;
        let partitions = [Arc::clone(&one.partition)];
        directory.checkpoints.write(&*directory.disk, &partitions).expect("written");
        assert_eq!(directory.checkpoints.recovery_point(&one.partition.name), Offset(4));

        follow(&one.partition, 3);
        assert_eq!(
            one.partition.end_of_known_epoch(LeaderEpoch(1)),
            Some((LeaderEpoch(1), Offset(2)))
        );
        let old = one.partition.truncate_as_follower(LeaderEpoch(2), Offset(0), 1);
        assert!(matches!(old, Err(FollowError::Outdated)), "{old:?}");

        one.partition.truncate_as_follower(LeaderEpoch(3), Offset(3), 1).expect("truncated");
        assert_eq!(directory.checkpoints.recovery_point(&one.partition.name), Offset(3));
        assert_eq!(
            (high_watermark(&one.partition), position(&one.partition, 3).await.log_end_offset),
            (3, Offset(3))
        );

        one.partition.restart_as_follower(LeaderEpoch(3), Offset(9), 1).expect("begun anew");
        let begun = FollowerPosition {
            log_start_offset: Offset(9),
            log_end_offset: Offset(9),
            last_epoch: LeaderEpoch::NONE,
        };
        assert_eq!((high_watermark(&one.partition), position(&one.partition, 3).await), (9, begun));
    });
}

#[test]
fn a_restart_takes_the_high_watermark_from_the_checkpoint_and_not_from_the_disk() {
    with_one(&[], |one| async move {
        let directory = &one.directory;
        let settings = sample::settings(&[]);
        let disk = Arc::clone(&directory.disk);
        let mut log = Log::create(disk, "u-0", settings.log_config(), None, 1).expect("a log");
        for _ in 0..3 {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            builder.append(1, None, Some(b"value"), &[]);
            log.append_as_leader(&mut builder.build(), &AppendContext::client(LeaderEpoch(0), 1))
                .expect("appended");
        }
        let name = TopicPartition { topic: "u".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(2), partition: PartitionIndex(0) };
        let partition =
            Partition::replicated(name, id, Arc::clone(directory), log, settings, Offset(1));
        follow(&partition, 1);
        assert_eq!(position(&partition, 1).await.log_end_offset, Offset(3));
        assert_eq!(high_watermark(&partition), 1, "the others may not have the rest");
        assert!(partition.wait_for_end().is_none(), "a start does not wait for other nodes");
        assert_eq!(partition.stop().expect("stopped").high_watermark, Offset(1));
    });
}

#[test]
fn consumers_read_from_a_follower_up_to_the_leaders_high_watermark() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2, 2, 2]), said(2, 0)).expect("appended");
        position(&one.partition, 2).await;
        let request = ReadRequest { from_follower: true, ..fetch(0) };
        let read = one.partition.read(&request, None);
        assert_eq!(
            (read.error, read.high_watermark, records(&read).len()),
            (ErrorCode::None, Offset(2), 2)
        );
        assert!(!one.partition.read(&ReadRequest { from: Offset(2), ..request }, None).unsynced);
        assert_eq!(one.partition.read(&fetch(0), None).error, ErrorCode::NotLeaderOrFollower);
        let in_epoch = |epoch| ReadRequest { current_leader_epoch: LeaderEpoch(epoch), ..request };
        let told = |epoch| one.partition.read(&in_epoch(epoch), None).error;
        assert_eq!(
            [told(1), told(2), told(3)],
            [ErrorCode::FencedLeaderEpoch, ErrorCode::None, ErrorCode::UnknownLeaderEpoch]
        );
    });
}

#[test]
fn a_replicated_batch_invalidates_a_pending_verification() {
    with_one(&[], |one| async move {
        let batch_at = |offset, base_sequence| {
            let mut builder = BatchBuilder::new(BatchOptions {
                base_offset: Offset(offset),
                transactional: true,
                producer_id: ProducerId(5),
                producer_epoch: ProducerEpoch(0),
                base_sequence,
                leader_epoch: LeaderEpoch(2),
                ..BatchOptions::default()
            });
            builder.append(one.runtime.wall_clock_ms(), None, Some(b"value"), &[]);
            builder.build()
        };
        let verify = |batch: &[u8]| {
            one.partition.start_verification(TransactionalBatch::of(batch).unwrap(), false)
        };

        let batch = |base_sequence| batch_at(0, base_sequence);
        let old = verify(&batch(0));
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2]), said(0, 0)).expect("appended");
        append(&one, 2, 1, &batch_at(1, 0), said(0, 0)).expect("appended");

        // Truncate the transaction's only batch, which ends the open transaction as a transaction
        // marker would.
        one.partition.truncate_as_follower(LeaderEpoch(2), Offset(1), 1).expect("truncated");

        sample::lead(&one.partition, 3);
        let verification = verify(&batch(1));
        assert_ne!(verification, old);
        let write = || {
            let terms = ProduceOptions { verification, ..ProduceOptions::default() };
            one.partition.append(&one.runtime, &mut batch(1), Acks::Leader, 9, terms).made()
        };
        assert_eq!(write().await.unwrap_err().code, ErrorCode::NotEnoughReplicas);
        write().await.expect("the old sequence is forgotten");
    });
}

/// A delayed batch with an old sequence number must not block the producer's next transaction. The
/// producer abandoned it during a network partition, and has written more batches since.
#[test]
fn a_late_batch_does_not_bar_the_next_transaction() {
    with_one(&[], |one| async move {
        let producer_id = ProducerId(5);
        let producer_epoch = ProducerEpoch(0);
        let write = async |base_sequence| {
            let options = BatchOptions {
                transactional: true,
                producer_id,
                producer_epoch,
                base_sequence,
                ..BatchOptions::default()
            };
            let mut builder = BatchBuilder::new(options);
            builder.append(one.runtime.wall_clock_ms(), None, Some(b"value"), &[]);
            let mut batch = builder.build();

            let verification =
                one.partition.start_verification(TransactionalBatch::of(&batch).unwrap(), false);
            let terms = ProduceOptions { verification, ..ProduceOptions::default() };
            let append = one.partition.append(&one.runtime, &mut batch, Acks::Leader, 9, terms);
            append.made().await.map(drop).map_err(|refused| refused.code)
        };

        for sequence in 0..10 {
            assert_eq!(write(sequence).await, Ok(()));
        }
        let marker = TransactionMarker { commit: true, coordinator_epoch: 0 };
        let mut marker =
            marker.batch(Offset::ZERO, LeaderEpoch::NONE, (producer_id, producer_epoch), 0);
        one.partition
            .append_as_coordinator(&one.runtime, &mut marker, 0, None)
            .made()
            .await
            .expect("ended");

        assert_eq!(write(1).await, Err(ErrorCode::OutOfOrderSequenceNumber));
        assert_eq!(write(11).await, Err(ErrorCode::NotEnoughReplicas));
        assert_eq!(write(11).await, Err(ErrorCode::OutOfOrderSequenceNumber));
        assert_eq!(write(10).await, Ok(()));
    });
}

/// Simulates a producer whose first batch failed with a retriable error before reaching the
/// partition, while its second batch was already in flight.
#[test]
fn under_transaction_version_2_a_producer_without_state_starts_at_sequence_0() {
    with_one(&[], |one| async move {
        let write = async |base_sequence| {
            let mut builder = BatchBuilder::new(BatchOptions {
                transactional: true,
                producer_id: ProducerId(5),
                producer_epoch: ProducerEpoch(3),
                base_sequence,
                ..BatchOptions::default()
            });
            builder.append(one.runtime.wall_clock_ms(), None, Some(b"value"), &[]);
            let mut batch = builder.build();
            let verification =
                one.partition.start_verification(TransactionalBatch::of(&batch).unwrap(), true);
            let terms = ProduceOptions { verification, ..ProduceOptions::default() };
            let append = one.partition.append(&one.runtime, &mut batch, Acks::Leader, 12, terms);
            append.made().await.map(drop).map_err(|refused| refused.code)
        };
        assert_eq!(write(1).await, Err(ErrorCode::OutOfOrderSequenceNumber));
        assert_eq!(write(0).await, Ok(()));
        assert_eq!(write(1).await, Ok(()));
    });
}

#[test]
fn a_compacted_log_keeps_the_batch_that_contains_its_high_watermark() {
    with_one(&[("cleanup.policy", "compact")], |one| async move {
        follow(&one.partition, 2);
        let mut first = BatchBuilder::new(BatchOptions {
            leader_epoch: LeaderEpoch(1),
            ..BatchOptions::default()
        });
        (0..3).for_each(|_| first.append(1, None, Some(b"value"), &[]));
        append(&one, 2, 0, &[first.build(), fetched(3, &[1])].concat(), said(1, 1))
            .expect("appended");
        position(&one.partition, 2).await;
        let reconcile = |from| {
            one.partition.reconcile(LeaderEpoch(2), Offset(from), &fetched(8, &[2]), said(9, 1), 1)
        };
        assert!(!reconcile(4).expect("truncated"));
        assert_eq!((high_watermark(&one.partition), one.partition.extent().1), (1, Offset(3)));
        assert!(reconcile(3).expect("nothing is left to prove"));
    });
}

#[test]
fn uncommitted_records_of_a_compacted_log_stay_only_if_the_leader_has_the_last() {
    for (probed, is_proven, end) in [(fetched(2, &[1, 2]), true, 3), (fetched(3, &[2]), false, 1)] {
        with_one(&[("cleanup.policy", "compact")], |one| async move {
            follow(&one.partition, 1);
            append(&one, 1, 0, &fetched(0, &[1, 1, 1]), said(1, 0)).expect("appended");
            position(&one.partition, 1).await;
            follow(&one.partition, 3);
            let reconcile = |from, records: &[u8]| {
                one.partition
                    .reconcile(LeaderEpoch(3), Offset(from), records, said(0, 0), 1)
                    .expect("judged")
            };
            assert!(!reconcile(3, &fetched(3, &[2])));
            let probe = one.partition.following(LeaderEpoch(3));
            assert!(matches!(
                probe,
                Following::Below(it) if (it.purpose, it.offset) == (Purpose::Probe, Offset(2))
            ));
            assert_eq!(reconcile(2, &probed), is_proven);
            assert_eq!(position(&one.partition, 3).await.log_end_offset, Offset(end));
        });
    }
}

#[test]
fn records_below_the_high_watermark_are_set_aside_and_counted() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2; 6]), said(4, 0)).expect("appended");
        position(&one.partition, 2).await;
        one.partition.truncate_as_follower(LeaderEpoch(2), Offset(4), 1).expect("truncated");
        assert!(one.partition.truncated_committed().is_empty(), "nothing was committed there");
        one.partition.truncate_as_follower(LeaderEpoch(2), Offset(1), 1).expect("truncated");
        let [aside] = &one.partition.truncated_committed()[..] else { panic!("one file") };
        assert_eq!(aside.file, "t-0/headwater-truncated-00000000000000000001-1");
        assert_eq!(
            read_whole(&one.disk, &aside.file, u64::MAX).expect("read"),
            Some(fetched(1, &[2; 3]))
        );
        assert_eq!(one.directory.counters.committed_truncations.get(), 1);
        one.disk.remove_file(&aside.file).expect("removed");
        assert!(one.partition.truncated_committed().is_empty(), "the operator has seen it");
    });
}

#[test]
fn a_log_that_would_become_empty_is_set_aside_whatever_its_high_watermark_is() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2; 6]), said(0, 0)).expect("appended");
        one.partition.truncate_as_follower(LeaderEpoch(2), Offset(0), 1).expect("truncated");
        let aside = read_whole(&one.disk, "t-0/headwater-aside-00000000000000000000-1", u64::MAX)
            .expect("read");
        assert_eq!(aside, Some(fetched(0, &[2; 6])));
    });
}

#[test]
fn a_first_batch_of_an_unknown_epoch_is_an_error_that_names_it() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        let error = append(&one, 2, 0, &fetched(0, &[66]), said(1, 0)).expect_err("no progress");
        assert_eq!(
            error.to_string(),
            "the batch at offset 0 has leader epoch 66, but the current one is 2"
        );
    });
}

#[test]
fn d6_a_follower_on_a_full_disk_only_follows_deletions_until_there_is_space() {
    with_one(&[], |one| async move {
        follow(&one.partition, 2);
        append(&one, 2, 0, &fetched(0, &[2; 6]), said(4, 0)).expect("appended");
        position(&one.partition, 2).await;
        one.disk.set_capacity(one.disk.used());
        let refused = append(&one, 2, 6, &fetched(6, &[2; 100]), said(4, 0));
        assert!(matches!(refused, Err(FollowError::NoSpace)), "{refused:?}");
        assert_eq!(one.partition.impairment(), Some(Impairment::DiskFull));
        let next = one.partition.following(LeaderEpoch(2));
        assert!(matches!(
            next,
            Following::Below(it) if (it.purpose, it.offset) == (Purpose::LogStart, Offset(3))
        ));
        one.partition.follow_leader_log_start(LeaderEpoch(2), Offset(2)).expect("follows");
        one.disk.set_capacity(u64::MAX);
        one.directory.check_space();
        let position = position(&one.partition, 2).await;
        assert_eq!((position.log_start_offset, position.log_end_offset), (Offset(2), Offset(6)));
    });
}
