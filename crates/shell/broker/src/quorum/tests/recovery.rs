//! Tests that a quorum recovery can be repeated after a power loss at any point.

use std::sync::Arc;

use super::*;
use crate::quorum::recovery::StoredReplica;

fn recover(runtime: &Runtime, disk: &MemDisk) -> Result<(), QuorumError> {
    let disk: Arc<dyn Disk> = Arc::new(disk.clone());
    let replica = StoredReplica::read(runtime, &disk, &config())?;
    if replica.is_recovered { Ok(()) } else { replica.recover(runtime, &disk, &config()) }
}

#[test]
fn an_interrupted_recovery_is_completed_exactly_once() {
    let (sim, node, disk) = world(1);
    life(&sim, node, |runtime| async move {
        let quorum = open(&runtime, config()).await.expect("starts");
        set_config(&quorum.handle, "log.retention.ms", "77").await.expect("answered");
    });

    life(&sim, node, |runtime| async move {
        for point in 0.. {
            let copy = disk.fork();
            copy.fail_after_changes(point);
            let is_complete = recover(&runtime, &copy).is_ok();
            copy.power_loss(point);

            recover(&runtime, &copy).expect("the second time");
            let shared: Arc<dyn Disk> = Arc::new(copy.clone());
            let after = StoredReplica::read(&runtime, &shared, &config()).expect("it loads");
            assert!(after.is_recovered, "point {point}");
            assert_eq!(
                (after.epoch.0, after.image.next_producer_id),
                (20_000_001, Some(1_000_000_000))
            );
            assert_eq!(configured(&after.image, "log.retention.ms").as_deref(), Some("77"));

            let copies = headwater_log::dir::scan(&copy).expect("listed").stray;
            let segment =
                |name| copy.exists(&format!("{name}/00000000000000000000.log")).expect("a look");
            assert!(matches!(&copies[..], [name] if segment(name)), "point {point}: {copies:?}");

            if is_complete {
                assert!(point > 10);
                break;
            }
        }
    });
}
