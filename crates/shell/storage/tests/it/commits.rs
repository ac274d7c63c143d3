//! When records are acknowledged to producers and become visible to consumers, and how a failed
//! sync is handled.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, Offset};
use headwater_storage::partition::{Acks, ParkedFetch, PendingAppend};

use crate::support::{append, fetch, now, records, with_one};

#[test]
fn acks_all_is_acknowledged_when_the_record_is_on_disk() {
    with_one(&[], |one| async move {
        let append = one.append(Acks::All);
        assert!(!append.is_over());
        assert!(one.partition.read(&fetch(0), None).slice.is_none(), "not committed, so not shown");
        let deadline = one.runtime.now() + Duration::from_secs(5);
        let appended = append.committed(&one.runtime, deadline).await.expect("committed");
        assert_eq!(appended.base_offset, Offset(0));
        one.disk.power_loss(3);
        let log = headwater_log::OpenContext::unclean(Offset::ZERO, true, 1);
        let disk = Arc::new(one.disk.clone());
        let (log, _) =
            headwater_log::Log::open(disk, "t-0", one.partition.log_config(), &log).expect("a log");
        assert_eq!(log.log_end_offset(), Offset(1));
    });
}

#[test]
fn acks_1_is_acknowledged_immediately_and_synced_soon() {
    with_one(&[], |one| async move {
        let committer = Arc::clone(&one.directory.committer);
        one.runtime.spawn_detached("lazy syncs", committer.run_lazy_timer(one.runtime.clone()));
        assert!(one.append(Acks::Leader).is_over());
        assert_eq!(one.directory.committer.waiting(), (0, 1));
        one.runtime.sleep(Duration::from_millis(200)).await;
        assert_eq!(records(&one.partition.read(&fetch(0), None)).len(), 1);
    });
}

#[test]
fn in_memory_mode_a_commit_needs_no_sync() {
    with_one(&[("headwater.acks.all", "memory")], |one| async move {
        one.fail_next_sync();
        assert!(one.append(Acks::All).is_over());
        assert_eq!(records(&one.partition.read(&fetch(0), None)).len(), 1);
    });
}

#[test]
fn a_fetch_that_waits_is_woken_by_the_commit() {
    with_one(&[], |one| async move {
        let parked = Arc::new(ParkedFetch::default());
        assert!(one.partition.read(&fetch(0), Some(&parked)).slice.is_none());
        // The parked fetch makes the sync urgent, although the acks=1 producer does not wait for
        // it.
        assert!(one.append(Acks::Leader).is_over());
        assert!(now(parked.progress.notified()).await.is_none());
        parked.progress.notified().await;
        assert_eq!(records(&one.partition.read(&fetch(0), None)).len(), 1);
    });
}

#[test]
fn a_failed_sync_fails_all_waiters() {
    with_one(&[], |one| async move {
        let deadline = one.runtime.now() + Duration::from_secs(5);
        one.append(Acks::All).committed(&one.runtime, deadline).await.expect("committed");
        one.fail_next_sync();
        let parked = Arc::new(ParkedFetch::default());
        assert!(one.partition.read(&fetch(1), Some(&parked)).slice.is_none());
        let appends = [one.append(Acks::All), one.append(Acks::All)];
        for append in appends {
            let refused = append.committed(&one.runtime, deadline).await.expect_err("not on disk");
            assert_eq!(refused.code, ErrorCode::KafkaStorageError);
        }
        parked.progress.notified().await;
        assert!(one.directory.failure().is_some(), "a failed sync is not tried again");
        assert_eq!(one.partition.read(&fetch(0), None).error, ErrorCode::KafkaStorageError);
        let late = append(&one.runtime, &one.partition, Acks::Leader);
        assert!(matches!(
            late,
            PendingAppend::Made(Err(refused)) if refused.code == ErrorCode::KafkaStorageError
        ));
        assert!(one.partition.checkpoint().is_ok_and(|moved| !moved), "nor by a checkpoint");
    });
}

#[test]
fn appends_to_a_slow_directory_keep_their_order() {
    with_one(&[], |one| async move {
        one.directory.append_took(Duration::from_millis(50), 0);
        let appends: Vec<_> = (0..20).map(|_| one.append(Acks::Leader)).collect();
        assert!(appends.iter().all(|append| matches!(append, PendingAppend::Queued(_))));
        for (offset, append) in (0..).zip(appends) {
            assert_eq!(append.made().await.expect("made").base_offset, Offset(offset));
        }
    });
}
