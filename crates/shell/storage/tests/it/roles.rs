//! The requests that a partition serves in each role, and the effect of a role change on requests
//! in flight.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset};
use headwater_storage::partition::{Acks, ParkedFetch, PendingAppend, Role, sample};

use crate::support::{TestPartition, fetch, with_one};

const OTHER: NodeId = NodeId(2);

fn follow(one: &TestPartition, leader: NodeId, epoch: i32) {
    one.partition.follow_registration(sample::NODE, &sample::registration(leader, epoch)).wake();
}

fn refused(append: PendingAppend) -> Option<ErrorCode> {
    match append {
        PendingAppend::Made(Err(refused)) => Some(refused.code),
        _ => None,
    }
}

#[test]
fn a_follower_serves_no_clients() {
    with_one(&[], |one| async move {
        let deadline = one.runtime.now() + Duration::from_secs(5);
        one.append(Acks::All).committed(&one.runtime, deadline).await.expect("committed");
        follow(&one, OTHER, 2);
        assert_eq!(one.partition.role(), Role::Follower { epoch: LeaderEpoch(2), leader: OTHER });
        let not_leader = ErrorCode::NotLeaderOrFollower;
        assert_eq!(refused(one.append(Acks::Leader)), Some(not_leader));
        assert_eq!(one.partition.read(&fetch(0), None).error, not_leader);
        assert_eq!(one.partition.offsets(LeaderEpoch::NONE), Err(not_leader));
        assert_eq!(one.partition.offset_for_timestamp(0), Err(not_leader));
        assert_eq!(one.partition.delete_records(Offset(1)), Err(not_leader));
        assert_eq!(one.partition.extent(), (Offset(0), Offset(1)));
    });
}

#[test]
fn an_append_that_is_queued_when_the_role_changes_never_reaches_the_log() {
    with_one(&[], |one| async move {
        one.directory.append_took(Duration::from_millis(50), 0);
        let queued = one.append(Acks::All);
        assert!(matches!(queued, PendingAppend::Queued(_)));
        follow(&one, OTHER, 2);
        assert_eq!(queued.made().await.expect_err("too late").code, ErrorCode::NotLeaderOrFollower);
        assert_eq!(one.partition.extent(), (Offset(0), Offset(0)));
    });
}

#[test]
fn waiters_are_redirected_to_the_new_leader() {
    with_one(&[], |one| async move {
        let parked = Arc::new(ParkedFetch::default());
        assert!(one.partition.read(&fetch(0), Some(&parked)).slice.is_none());
        let append = one.append(Acks::All);
        follow(&one, OTHER, 2);
        parked.progress.notified().await;
        let deadline = one.runtime.now() + Duration::from_secs(5);
        let refused =
            append.committed(&one.runtime, deadline).await.expect_err("the outcome is unknown");
        assert_eq!(refused.code, ErrorCode::NotLeaderOrFollower);
    });
}

#[test]
fn a_new_epoch_starts_at_the_log_end_and_an_unchanged_epoch_continues() {
    with_one(&[], |one| async move {
        let append = one.append(Acks::All);
        // Apply a metadata change that keeps the leader and its epoch; the pending append must
        // still commit.
        follow(&one, sample::NODE, 1);
        let deadline = one.runtime.now() + Duration::from_secs(5);
        append.committed(&one.runtime, deadline).await.expect("committed");
        follow(&one, sample::NODE, 4);
        assert_eq!(
            one.partition.role(),
            Role::Leader { epoch: LeaderEpoch(4), epoch_start: Offset(1) }
        );
        let end = one.partition.end_offset_for_epoch(LeaderEpoch(4), LeaderEpoch(1));
        assert_eq!(end, Ok((LeaderEpoch(1), Offset(1))));
        assert_eq!(one.partition.offsets(LeaderEpoch(1)), Err(ErrorCode::FencedLeaderEpoch));
        assert_eq!(one.partition.offsets(LeaderEpoch(5)), Err(ErrorCode::UnknownLeaderEpoch));
        one.append(Acks::Leader).made().await.expect("appended");
        assert_eq!(one.partition.epoch_for_offset(Offset(1)), LeaderEpoch(4));
    });
}

#[test]
fn a_partition_that_is_offline_stays_so() {
    with_one(&[], |one| async move {
        one.partition.close(ErrorCode::UnknownTopicOrPartition).wake();
        one.partition.close(ErrorCode::KafkaStorageError).wake();
        follow(&one, sample::NODE, 2);
        assert_eq!(one.partition.role(), Role::Offline { why: ErrorCode::UnknownTopicOrPartition });
        assert_eq!(refused(one.append(Acks::Leader)), Some(ErrorCode::UnknownTopicOrPartition));
    });
}
