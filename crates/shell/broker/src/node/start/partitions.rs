//! Prepares the partitions found at startup before clients can see them: waits for unsynced records
//! to become durable, sets stray partitions aside, and resumes moves between log directories.

use headwater_storage::{moves, strays};

use crate::broker::Broker;

/// Waits for unsynced records to become durable, sets stray partitions aside, and resumes directory
/// moves.
pub(super) async fn settle(broker: &Broker) {
    wait_until_durable(broker).await;
    strays::set_aside(&broker.storage);
    strays::forget(&broker.storage, &broker.image());
    moves::resume(&broker.storage);
}

/// Waits until the records that a killed process left unsynced are durable and thus visible, so
/// that clients do not see the high watermark move back.
async fn wait_until_durable(broker: &Broker) {
    // Wait only for partitions with a single replica, because waiting for followers could take
    // indefinitely.
    let alone = broker.partitions.all().into_iter().filter(|partition| partition.is_alone());
    let waiting: Vec<_> = alone.filter_map(|partition| partition.wait_for_end()).collect();
    for ticket in waiting {
        // Ignore a failed sync here: later requests for the partition return the error.
        let _ = ticket.await;
    }
}
