//! Tests how a partition leader that has followers updates its high watermark and ISR.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset};
use headwater_log::compact::{CompactionLimits, Step};
use headwater_metadata::Partition as Registration;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_replica::{AlterPartitionResult, Progress, Verdict};
use headwater_storage::partition::{
    Acks, EligibleBrokers, FetchBound, ParkedFetch, Partition, ProduceOptions, ReadRequest, sample,
};

use crate::support::{TestPartition, batch, fetch, now, records, with_one};

const OTHERS: [NodeId; 2] = [NodeId(2), NodeId(3)];

/// Makes this node the leader of a partition with three replicas and this ISR.
fn lead(one: &TestPartition, partition_epoch: i32, isr: &[NodeId]) {
    let registration = Registration {
        replicas: [sample::NODE, OTHERS[0], OTHERS[1]].into(),
        isr: isr.into(),
        partition_epoch,
        ..sample::registration(sample::NODE, 2)
    };
    one.partition.follow_registration(sample::NODE, &registration).wake();
}

fn fetched(one: &TestPartition, node: NodeId, offset: i64) {
    fetched_from(one, node, 0, offset);
}

/// Records a fetch at `offset` by a follower whose log start offset is `start`.
fn fetched_from(one: &TestPartition, node: NodeId, start: i64, offset: i64) {
    let now_ms = one.runtime.now().as_millis() as i64;
    one.partition
        .fetched_by(node, LeaderEpoch(2), progress(start, offset), now_ms)
        .expect("it has a replica")
        .wake();
}

fn progress(start: i64, end: i64) -> Progress {
    Progress { broker_epoch: 7, log_start_offset: Offset(start), end_offset: Offset(end) }
}

fn at_work(nodes: &[NodeId]) -> EligibleBrokers {
    Arc::new(nodes.iter().map(|node| (*node, 7)).collect())
}

fn high_watermark(partition: &Partition) -> i64 {
    partition.standing().expect("open").high_watermark.0
}

#[test]
fn a_record_is_committed_when_all_in_sync_hold_it() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        let append = one.append(Acks::All);
        one.append(Acks::Leader).made().await.expect("appended");
        one.runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(high_watermark(&one.partition), 0, "the disk alone does not count");
        fetched(&one, OTHERS[1], 2);
        assert_eq!(high_watermark(&one.partition), 0, "who is not in sync does not count");
        fetched(&one, OTHERS[0], 1);
        assert_eq!(high_watermark(&one.partition), 1);
        append.committed(&one.runtime, one.runtime.now()).await.expect("committed");
        let now_ms = one.runtime.now().as_millis() as i64;
        let stranger = one.partition.fetched_by(NodeId(9), LeaderEpoch(2), progress(0, 2), now_ms);
        assert_eq!(stranger.err(), Some(ErrorCode::NotLeaderOrFollower));
    });
}

#[test]
fn a_follower_reads_uncommitted_records_and_is_woken_by_appends() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        let request = ReadRequest { bound: FetchBound::LogEnd, ..fetch(0) };
        let replica = Arc::new(ParkedFetch { of_replica: true, ..ParkedFetch::default() });
        let consumer = Arc::new(ParkedFetch::default());
        assert!(one.partition.read(&request, Some(&replica)).slice.is_none());
        assert!(one.partition.read(&fetch(0), Some(&consumer)).slice.is_none());
        one.append(Acks::Leader).made().await.expect("appended");
        assert!(now(replica.progress.notified()).await.is_some());
        assert!(now(consumer.progress.notified()).await.is_none());
        assert!(one.partition.read(&request, None).slice.is_some());
        assert!(one.partition.read(&fetch(0), None).slice.is_none());
        fetched(&one, OTHERS[0], 1);
        one.runtime.sleep(Duration::from_secs(1)).await;
        assert!(now(consumer.progress.notified()).await.is_some());
    });
}

#[test]
fn acks_all_needs_enough_replicas_in_sync() {
    with_one(&[("min.insync.replicas", "2")], |one| async move {
        lead(&one, 1, &[sample::NODE]);
        let refused = one.append(Acks::All).made().await.expect_err("one replica is too few");
        assert_eq!(refused.code, ErrorCode::NotEnoughReplicas);
        one.append(Acks::Leader).made().await.expect("acks=1 waits for no follower");
        assert!(one.partition.checkpoint().expect("synced"));
        assert_eq!(high_watermark(&one.partition), 0, "the next leader may not have it");
        lead(&one, 2, &[sample::NODE, OTHERS[0]]);
        fetched(&one, OTHERS[0], 1);
        assert_eq!(high_watermark(&one.partition), 1);
    });
}

#[test]
fn a_caught_up_follower_is_proposed_for_the_isr() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE]);
        let brokers = BTreeMap::from([(sample::NODE, 5), (OTHERS[0], 7), (OTHERS[1], 7)]);
        let eligible: EligibleBrokers = Arc::new(brokers);
        let now_ms = || one.runtime.now().as_millis() as i64;
        assert!(one.partition.propose_isr(&eligible, now_ms()).is_none());
        fetched(&one, OTHERS[0], 0);
        let (epoch, proposal) =
            one.partition.propose_isr(&eligible, now_ms()).expect("it has everything");
        assert_eq!(
            (epoch, proposal.isr.keys().copied().collect()),
            (LeaderEpoch(2), vec![sample::NODE, OTHERS[0]])
        );
        let isr = proposal.isr.keys().copied().collect();
        let done =
            AlterPartitionResult::Done { leader_epoch: LeaderEpoch(2), partition_epoch: 2, isr };
        assert_eq!(
            one.partition.isr_answered(LeaderEpoch(1), proposal.number, done.clone()),
            Verdict::Settled
        );
        assert_eq!(one.partition.isr(), [sample::NODE].into(), "that was another leader's");
        assert_eq!(
            one.partition.isr_answered(LeaderEpoch(2), proposal.number, done),
            Verdict::Settled
        );
        assert_eq!(one.partition.isr(), [sample::NODE, OTHERS[0]].into());
    });
}

#[test]
fn an_isr_shrink_fails_a_waiting_producer_but_not_a_coordinator() {
    with_one(&[("min.insync.replicas", "2")], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        let append = one.append(Acks::All);
        let own =
            one.partition.append_as_coordinator(&one.runtime, &mut batch("key", "value"), -1, None);
        let mut own = own.made().await.expect("appended").commit.expect("a ticket");
        lead(&one, 2, &[sample::NODE]);
        let deadline = one.runtime.now() + Duration::from_secs(5);
        let refused =
            append.committed(&one.runtime, deadline).await.expect_err("one replica is too few");
        assert_eq!(refused.code, ErrorCode::NotEnoughReplicasAfterAppend);
        assert!(one.partition.checkpoint().expect("synced"));
        assert_eq!(high_watermark(&one.partition), 0);
        assert!(now(&mut own).await.is_none());
        lead(&one, 3, &[sample::NODE, OTHERS[0]]);
        fetched(&one, OTHERS[0], 2);
        assert!(matches!(now(own).await, Some(Ok(Ok(())))));
    });
}

#[test]
fn a_draining_leader_rejects_acks_1() {
    with_one(&[("min.insync.replicas", "3")], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        one.append(Acks::Leader).made().await.expect("appended");
        let end = one.partition.drain();
        let refused =
            one.append(Acks::Leader).made().await.expect_err("the next leader would not have it");
        assert_eq!((refused.code, end), (ErrorCode::NotLeaderOrFollower, Offset(1)));
        fetched(&one, OTHERS[0], 0);
        assert!(!one.partition.is_replicated_to(end));
        fetched(&one, OTHERS[0], 1);
        assert!(one.partition.is_replicated_to(end), "also where too few are in sync for a commit");
        lead(&one, 2, &[sample::NODE]);
        one.append(Acks::Leader).made().await.expect("no other replica will lead");
    });
}

#[test]
fn delete_records_completes_when_all_live_replicas_have_deleted() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0], OTHERS[1]]);
        for _ in 0..3 {
            one.append(Acks::Leader).made().await.expect("appended");
        }
        assert!(one.partition.checkpoint().expect("synced"));
        fetched(&one, OTHERS[0], 3);
        fetched(&one, OTHERS[1], 3);
        assert_eq!(one.partition.delete_records(Offset(2)), Ok(Offset(2)));
        let (both, first) = (at_work(&OTHERS), at_work(&OTHERS[..1]));
        let (low, ticket) = one.partition.wait_for_deletion(Offset(2), &both).expect("it leads");
        let mut ticket = ticket.expect("the others have them");
        assert_eq!(low, Offset(0));
        fetched_from(&one, OTHERS[0], 2, 3);
        assert!(now(&mut ticket).await.is_none(), "one of them still has them");
        assert!(one.partition.propose_isr(&first, 0).is_none());
        assert!(now(&mut ticket).await.is_some(), "no request waits for a broker that is gone");
        let (low, ticket) = one.partition.wait_for_deletion(Offset(2), &both).expect("it leads");
        assert_eq!((low, ticket.is_some()), (Offset(0), true));
        fetched_from(&one, OTHERS[1], 2, 3);
        assert!(now(ticket.expect("checked")).await.is_some());
    });
}

/// A follower fetch from an earlier leader epoch must not advance the high watermark. The epoch can
/// change while a fetch waits for a disk read.
#[test]
fn a_fetch_of_an_earlier_epoch_commits_nothing() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        one.append(Acks::Leader).made().await.expect("appended");
        assert!(one.partition.checkpoint().expect("synced"));
        let late = one.partition.fetched_by(OTHERS[0], LeaderEpoch(1), progress(0, 1), 0);
        assert_eq!(
            (late.err(), high_watermark(&one.partition)),
            (Some(ErrorCode::FencedLeaderEpoch), 0)
        );
    });
}

#[test]
fn flush_messages_does_not_change_which_acks_wait_for_followers() {
    for mode in ["disk", "memory"] {
        with_one(&[("headwater.acks.all", mode), ("flush.messages", "1")], |one| async move {
            lead(&one, 1, &[sample::NODE, OTHERS[0]]);
            let mut all =
                one.append(Acks::All).made().await.expect("appended").commit.expect("a ticket");
            let deadline = one.runtime.now() + Duration::from_secs(1);
            one.append(Acks::Leader).committed(&one.runtime, deadline).await.expect("synced here");
            assert!(now(&mut all).await.is_none(), "{mode}: the follower does not have it");
            fetched(&one, OTHERS[0], 1);
            assert!(matches!(now(all).await, Some(Ok(Ok(())))), "{mode}");
        });
    }
}

#[test]
fn a_replica_that_was_about_to_join_and_is_gone_holds_nothing_back() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE]);
        assert!(one.partition.propose_isr(&at_work(&OTHERS), 0).is_none());
        fetched(&one, OTHERS[0], 0);
        one.append(Acks::Leader).made().await.expect("appended");
        assert!(one.partition.checkpoint().expect("synced"));
        assert_eq!(high_watermark(&one.partition), 0);
        assert!(one.partition.propose_isr(&at_work(&[]), 0).is_none());
        assert_eq!(high_watermark(&one.partition), 1);
    });
}

#[test]
fn follower_fetches_trigger_no_sync_and_unreplicated_records_are_not_unsynced() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        let replica = Arc::new(ParkedFetch { of_replica: true, ..ParkedFetch::default() });
        one.partition.read(&ReadRequest { bound: FetchBound::LogEnd, ..fetch(0) }, Some(&replica));
        one.append(Acks::Leader).made().await.expect("appended");
        // The record stays unsynced during the sleep, because this test does not start the
        // background sync timer.
        one.runtime.sleep(Duration::from_secs(1)).await;
        assert!(one.partition.read(&fetch(0), None).unsynced, "only a consumer asks for the sync");
        one.runtime.sleep(Duration::from_secs(1)).await;
        let read = one.partition.read(&fetch(0), None);
        assert_eq!((read.unsynced, read.high_watermark), (false, Offset(0)));
    });
}

#[test]
fn a_follower_with_an_epoch_newer_than_all_local_records_gets_a_diverging_epoch() {
    with_one(&[], |one| async move {
        one.append(Acks::Leader).made().await.expect("appended");
        sample::lead(&one.partition, 6);
        let request = ReadRequest {
            bound: FetchBound::LogEnd,
            last_fetched_epoch: LeaderEpoch(5),
            ..fetch(4)
        };
        assert_eq!(one.partition.read(&request, None).diverging, Some((LeaderEpoch(1), Offset(1))));
    });
}

#[test]
fn a_late_fetch_of_an_earlier_process_commits_nothing() {
    with_one(&[], |one| async move {
        lead(&one, 1, &[sample::NODE, OTHERS[0]]);
        one.append(Acks::Leader).made().await.expect("appended");
        assert!(one.partition.checkpoint().expect("synced"));
        fetched(&one, OTHERS[0], 0);
        let late = one.partition.fetched_by(
            OTHERS[0],
            LeaderEpoch(2),
            Progress { broker_epoch: 6, ..progress(0, 1) },
            0,
        );
        assert_eq!(
            (late.err(), high_watermark(&one.partition)),
            (Some(ErrorCode::NotLeaderOrFollower), 0)
        );
    });
}

/// Compacts the log from its first dirty offset, and returns the offset of its first record.
fn compact(partition: &Arc<Partition>, first_dirty: i64, now_ms: i64) -> i64 {
    let limits = CompactionLimits { slots: 100, load_factor: 0.9, io_bytes: 100, hash_key: [3, 4] };
    partition.checkpoint().unwrap();
    let terms = partition.compaction_settings();
    let range = partition.cleanable(Some(Offset(first_dirty)), now_ms).unwrap().unwrap();

    let mut compaction = partition.compaction(range, &terms, limits, now_ms).unwrap();
    let mut step = || partition.compact(&mut compaction, &terms, 1 << 20, &mut Vec::new()).unwrap();
    while !matches!(step(), Step::Over(_)) {}
    records(&partition.read(&fetch(0), None))[0].0
}

#[test]
fn an_expired_tombstone_waits_for_a_follower_that_is_catching_up() {
    let settings = [
        ("cleanup.policy", "compact"),
        ("internal.segment.bytes", "100"),
        ("delete.retention.ms", "0"),
    ];
    with_one(&settings, |one| async move {
        lead(&one, 1, &[sample::NODE]);
        for (key, value) in [(b"a", None), (b"b", Some(&b"1"[..])), (b"c", Some(&b"1"[..]))] {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            builder.append(1, Some(key), value, &[]);
            let options = ProduceOptions::default();
            let append =
                one.partition.append(&one.runtime, &mut builder.build(), Acks::All, 9, options);
            append.made().await.expect("appended");
        }
        assert_eq!(compact(&one.partition, 0, 10), 0);
        assert_eq!(compact(&one.partition, 0, 20), 0, "the tombstone is in the dirty range");

        fetched(&one, OTHERS[0], 0);
        assert_eq!(compact(&one.partition, 1, 30), 0);
        fetched(&one, OTHERS[0], 1);
        assert_eq!(compact(&one.partition, 1, 40), 1);
    });
}
