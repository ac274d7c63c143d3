//! Moves of a partition between log directories.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset};
use headwater_storage::{RequestError, housekeeping, moves};

use crate::follower::{fetched, follow, said};
use crate::support::{now, with_node};

#[test]
fn a_partition_is_moved_while_records_are_appended() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        for number in 0..50 {
            assert_eq!(node.write("k", &number.to_string()).await, Ok(number));
        }

        let target =
            node.storage.data.all().find(|it| it.path == "/b").cloned().expect("a directory");
        moves::alter(&node.storage, &partition, &target).await.expect("begun");
        let controller = Arc::clone(&node.storage);
        node.runtime.spawn_detached("controller", async move {
            for assignment in controller.moves.assignments().await {
                assert_eq!(assignment.placed.directory, controller.data.all().nth(1).unwrap().id);
                assignment.answer(Ok(()));
            }
        });

        let mut next = 50;
        while !Arc::ptr_eq(&partition.directory(), &target) {
            assert_eq!(node.write("k", &next.to_string()).await, Ok(next));
            next += 1;
            assert!(next < 100_000, "it comes to an end");
        }
        assert_eq!(node.write("k", &next.to_string()).await, Ok(next));

        let expected: Vec<_> =
            (0..=next).map(|number| (number, "k".to_owned(), number.to_string())).collect();
        assert_eq!(node.read_all(), expected);

        node.runtime.sleep(Duration::from_secs(61)).await;
        assert_eq!((node.folders("/a"), node.folders("/b")), (Vec::new(), vec!["t-0".to_owned()]));
    });
}

#[test]
fn the_last_request_counts_although_the_first_is_not_waited_for() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        assert_eq!(node.write("k", "v").await, Ok(0));
        let source = partition.directory();
        let target = node.storage.data.all().nth(1).cloned().unwrap();
        let first = now(moves::alter(&node.storage, &partition, &target)).await;
        assert!(first.is_none(), "the folder is still being made");
        moves::alter(&node.storage, &partition, &source).await.expect("it stays");
        node.runtime.sleep(Duration::from_secs(5)).await;
        assert!(node.storage.moves.all().is_empty());
        assert_eq!(
            node.folders("/b"),
            Vec::<String>::new(),
            "the next start would go on with the move"
        );
    });
}

#[test]
fn a_move_ends_where_the_controller_refuses_it() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        assert_eq!(node.write("k", "v").await, Ok(0));
        let source = partition.directory();
        let target = node.storage.data.all().nth(1).cloned().unwrap();
        moves::alter(&node.storage, &partition, &target).await.expect("begun");
        for assignment in node.storage.moves.assignments().await {
            assignment.answer(Err(RequestError::Rejected(ErrorCode::StaleBrokerEpoch)));
        }
        node.runtime.sleep(Duration::from_secs(5)).await;
        assert!(node.storage.moves.all().is_empty());
        assert!(Arc::ptr_eq(&partition.directory(), &source));
        assert_eq!(node.folders("/b"), Vec::<String>::new());
        assert_eq!(node.write("k", "w").await, Ok(1));
    });
}

#[test]
fn a_move_ends_with_a_replica_that_is_taken_away() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        assert_eq!(node.write("k", "v").await, Ok(0));
        let target = node.storage.data.all().nth(1).cloned().unwrap();
        moves::alter(&node.storage, &partition, &target).await.expect("begun");
        let assignments = node.storage.moves.assignments().await;
        node.reassign(NodeId(2)).await;
        assignments.into_iter().for_each(|assignment| assignment.answer(Ok(())));
        node.runtime.sleep(Duration::from_secs(61)).await;
        assert!(node.storage.moves.all().is_empty());
        assert_eq!((node.folders("/a"), node.folders("/b")), (Vec::<String>::new(), Vec::new()));
        assert_eq!(node.storage.data.all().map(|it| it.replicas()).sum::<usize>(), 0);
    });
}

#[test]
fn a_follower_truncation_also_truncates_the_future_replica() {
    with_node(&[], |mut node| async move {
        let partition = node.create_topic(&[]).await;
        let epoch = LeaderEpoch(9);
        follow(&partition, epoch.0);
        partition
            .append_as_follower(epoch, Offset(0), &fetched(0, &[5, 6, 8]), said(1, 0), 1)
            .expect("appended");
        let target = node.storage.data.all().nth(1).cloned().unwrap();
        moves::alter(&node.storage, &partition, &target).await.expect("begun");
        let assignments = node.storage.moves.assignments().await;
        partition.truncate_as_follower(epoch, Offset(1), 1).expect("truncated");
        partition
            .append_as_follower(epoch, Offset(1), &fetched(1, &[7, 7, 9]), said(4, 0), 1)
            .expect("appended");
        assignments.into_iter().for_each(|assignment| assignment.answer(Ok(())));
        node.runtime.sleep(Duration::from_secs(5)).await;
        assert!(Arc::ptr_eq(&partition.directory(), &target));
        assert_eq!(
            [0, 1, 2, 3].map(|offset| partition.epoch_for_offset(Offset(offset)).0),
            [5, 7, 7, 9]
        );
    });
}
