//! Evens out replicas, bytes and leaders over brokers, racks and log directories, with few moves.
//!
//! ```text
//! layout.rs       which broker has which replicas, while a plan is made
//! racks.rs        step 1: no rack has more replicas of a partition than it must
//! topics.rs       step 2: the replicas of each topic
//! brokers.rs      step 3: replicas and bytes
//! leaders.rs      step 4: preferred leaders, which copies nothing
//! directories.rs  step 5: bytes within each broker
//! space.rs        the free space of a broker
//! execute.rs      carries a plan out under a throttle, or cancels it
//! stall.rs        why reassignments cannot finish
//! ```

mod brokers;
mod directories;
mod execute;
mod layout;
mod leaders;
mod racks;
mod space;
mod stall;
#[cfg(test)]
mod tests;
mod topics;

use std::collections::BTreeMap;

use headwater_client::TopicPartition;
use headwater_health::words::{nodes, size};
use serde::Serialize;

pub use self::execute::{DEFAULT_THROTTLE, cancel, execute, execute_with, throttled_topics};
use self::layout::Layout;
use crate::error::{Error, Result};
use crate::inventory::Inventory;

/// A broker or log directory counts as balanced if its load is within this fraction of its target.
const TOLERANCE: f64 = 0.05;
/// The minimum size in bytes relative to which an imbalance in disk usage is measured. It makes
/// sizes negligible in a nearly empty cluster, which is then balanced by partition counts alone.
const MIN_BYTE_SCALE: f64 = 4.0 * 1024.0 * 1024.0;

/// A broker's replica count, bytes and leader count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Load {
    pub replicas: u64,
    pub bytes: u64,
    pub leaders: u64,
}

/// A new list of replicas, whose first is the preferred leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassignment {
    pub partition: TopicPartition,
    pub from: Vec<i32>,
    pub to: Vec<i32>,
    /// The size in bytes of one replica of the reassigned partition.
    pub bytes: u64,
}

impl Reassignment {
    /// The brokers that get a new replica.
    pub fn added(&self) -> impl Iterator<Item = i32> {
        self.to.iter().copied().filter(|id| !self.from.contains(id))
    }
}

/// A replica moves to another log directory of its broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectoryMove {
    pub partition: TopicPartition,
    pub broker: i32,
    pub to: String,
    pub bytes: u64,
}

#[derive(Clone, Debug, Default)]
pub struct Plan {
    pub reassignments: Vec<Reassignment>,
    /// The partitions that need only a preferred leader election: their replicas do not change, but
    /// the preferred replica is not the leader.
    pub elections: Vec<TopicPartition>,
    /// The planned replica moves between log directories. Only brokers that no reassignment affects
    /// get any, because a new replica's directory is not known in advance.
    pub directory_moves: Vec<DirectoryMove>,
    /// Each broker's load before and after the reassignment.
    pub loads: BTreeMap<i32, (Load, Load)>,
}

impl Plan {
    /// Computes a deterministic balancing plan. Brokers whose log directories are all cordoned keep
    /// their replicas.
    pub fn of(inventory: &Inventory) -> Result<Self> {
        let plan = Self::without_space_check(inventory)?;
        plan.check_space(inventory)?;
        Ok(plan)
    }

    /// Computes a balancing plan like [`Self::of`], without checking that the brokers have enough
    /// disk space.
    pub fn without_space_check(inventory: &Inventory) -> Result<Self> {
        let view = &inventory.view;
        let mut down: Vec<i32> = view
            .partitions
            .iter()
            .flat_map(|it| it.replicas.iter().copied())
            .filter(|id| !view.is_up(*id))
            .collect();
        down.sort_unstable();
        down.dedup();
        if !down.is_empty() {
            return Err(Error::Refused(format!(
                "The replicas on {} are down. Start each such node, or remove it with `headwater \
                 cluster remove`.",
                nodes(&down)
            )));
        }

        let mut layout = Layout::of(inventory);
        let mut plan = Self::default();
        for id in view.brokers() {
            let before = Load { leaders: 0, ..layout.load(id) };
            plan.loads.insert(id, (before, Load::default()));
        }

        racks::spread(&mut layout);
        topics::spread(&mut layout);
        brokers::even_out(&mut layout);
        // Repeat until nothing changes, because spreading a topic can allow a move that rack
        // constraints prevented before.
        while topics::spread(&mut layout) {
            brokers::even_out(&mut layout);
        }
        leaders::even_out(&mut layout);

        for (before, after) in view.partitions.iter().zip(&layout.partitions) {
            plan.loads.entry(before.leader).and_modify(|(load, _)| load.leaders += 1);
            let partition = before.name.clone();
            if before.replicas != after.replicas {
                let from = before.replicas.clone();
                let to = after.replicas.clone();
                plan.reassignments.push(Reassignment { partition, from, to, bytes: after.bytes });
            } else if before
                .replicas
                .first()
                .is_some_and(|it| *it != before.leader && before.isr.contains(it))
            {
                plan.elections.push(partition);
            }
        }

        plan.loads.iter_mut().for_each(|(id, (_, after))| *after = layout.load(*id));
        for (id, directories) in &inventory.directories {
            if plan.reassignments.iter().all(|it| it.from.contains(id) == it.to.contains(id)) {
                plan.directory_moves.extend(directories::even_out(*id, directories));
            }
        }
        Ok(plan)
    }

    pub fn is_empty(&self) -> bool {
        self.reassignments.is_empty()
            && self.elections.is_empty()
            && self.directory_moves.is_empty()
    }

    /// Returns the number of new replicas that the balancing plan creates, and the total bytes to
    /// copy for them.
    pub fn copies(&self) -> (u64, u64) {
        let sizes = self.reassignments.iter().flat_map(|it| it.added().map(|_| it.bytes));
        sizes.fold((0, 0), |(count, sum), bytes| (count + 1, sum + bytes))
    }

    fn check_space(&self, inventory: &Inventory) -> Result<()> {
        for (id, (before, after)) in &self.loads {
            let usable = inventory.directories.get(id).and_then(|all| space::free_on(all));
            let growth = after.bytes.saturating_sub(before.bytes);
            if let Some(usable) = usable.filter(|usable| growth > *usable) {
                return Err(Error::Refused(format!(
                    "Broker {id} would get {} and has {} free. Give it more disk space, or cordon \
                     its log directories.\n\
                     Directories with equal size and free space count as one file system. If they \
                     are separate disks, add --skip-space-check.",
                    size(growth as f64),
                    size(usable as f64)
                )));
            }
        }
        Ok(())
    }
}
