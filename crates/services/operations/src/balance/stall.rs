//! Diagnoses why partition reassignments are stalled.

use headwater_client::TopicPartition;
use headwater_client::messages::list_partition_reassignments_response::OngoingPartitionReassignment;

use super::space;
use crate::inventory::Inventory;

/// The minimum free space of a log directory: with less, a record batch of the default maximum size
/// does not fit.
const MIN_FREE_BYTES: u64 = 1 << 20;

/// Explains why the first blocked reassignment cannot finish, such as "orders-0 has no leader".
/// Unresponsive brokers have no log directories in `inventory`.
pub(super) fn cause(
    inventory: &Inventory,
    moves: &[(TopicPartition, OngoingPartitionReassignment)],
) -> Option<String> {
    let partitions = &inventory.view.partitions;
    moves.iter().find_map(|(name, ongoing)| {
        let partition = &partitions[partitions.binary_search_by(|it| it.name.cmp(name)).ok()?];
        if partition.leader < 0 {
            return Some(format!("{name} has no leader"));
        }
        let is_awaited =
            |id: &&i32| !partition.isr.contains(id) && !ongoing.removing_replicas.contains(id);
        let is_copying = ongoing.adding_replicas.iter().any(|id| is_awaited(&id));
        // Once the new replicas are in sync, check the retained ones: the controller also waits for
        // those, so that the ISR does not shrink.
        let awaited = if is_copying { &ongoing.adding_replicas } else { &ongoing.replicas };
        awaited.iter().filter(is_awaited).find_map(|id| {
            if !inventory.view.is_up(*id) {
                return Some(format!("broker {id} is down"));
            }
            let Some(directories) = inventory.directories.get(id) else {
                return Some(format!("broker {id} does not respond"));
            };
            let directory = directories.iter().find(|it| it.replicas.contains_key(name))?;
            (space::free_in(directory)? < MIN_FREE_BYTES)
                .then(|| format!("{} on broker {id} is full", directory.path))
        })
    })
}
