//! The working replica assignment that the balancer modifies while it computes a plan, with the
//! resulting load of each broker.

use std::collections::{BTreeMap, BTreeSet};

use super::Load;
use crate::inventory::Inventory;

/// A replica's size and the index of its partition.
pub(super) type Replica = (u64, usize);

pub(super) struct Partition<'a> {
    pub topic: &'a str,
    pub replicas: Vec<i32>,
    pub bytes: u64,
}

#[derive(Default)]
pub(super) struct Broker<'a> {
    pub rack: Option<&'a str>,
    /// Whether the broker takes part in balancing: it has a log directory that is online and not
    /// cordoned.
    pub is_open: bool,
    pub load: Load,
    /// The broker's replicas, by topic.
    pub held: BTreeMap<&'a str, BTreeSet<Replica>>,
}

pub(super) struct Layout<'a> {
    /// The partitions, in the order of the cluster inventory.
    pub partitions: Vec<Partition<'a>>,
    pub brokers: BTreeMap<i32, Broker<'a>>,
}

impl<'a> Layout<'a> {
    pub(super) fn of(inventory: &'a Inventory) -> Self {
        let view = &inventory.view;
        let sizes = inventory.sizes();
        let mut layout = Self { partitions: Vec::new(), brokers: BTreeMap::new() };
        for id in view.brokers() {
            let is_open =
                inventory.directories.get(&id).into_iter().flatten().any(|it| it.takes_replicas);
            layout.brokers.insert(
                id,
                Broker { rack: view.members[&id].rack.as_deref(), is_open, ..Broker::default() },
            );
        }
        for (index, it) in view.partitions.iter().enumerate() {
            let bytes = sizes.get(&it.name).copied().unwrap_or(0);
            layout.partitions.push(Partition {
                topic: &it.name.topic,
                replicas: Vec::new(),
                bytes,
            });
            layout.assign(index, it.replicas.clone());
        }
        layout
    }

    pub(super) fn load(&self, id: i32) -> Load {
        self.brokers[&id].load
    }

    /// The ids of the brokers that take part in balancing.
    pub(super) fn open_brokers(&self) -> Vec<i32> {
        self.brokers.iter().filter(|(_, broker)| broker.is_open).map(|(id, _)| *id).collect()
    }

    /// How many replicas of a partition are in the rack of a broker. A broker without a rack is a
    /// rack of its own.
    pub(super) fn replicas_in_rack(&self, index: usize, id: i32) -> usize {
        self.partitions[index]
            .replicas
            .iter()
            .filter(|replica| self.share_rack(**replica, id))
            .count()
    }

    pub(super) fn share_rack(&self, one: i32, other: i32) -> bool {
        let rack = self.brokers[&one].rack;
        one == other || (rack.is_some() && rack == self.brokers[&other].rack)
    }

    /// Whether a replica can move to broker `to`: it has no replica of the partition yet, and the
    /// move does not worsen the partition's rack distribution.
    pub(super) fn may_move(&self, index: usize, from: i32, to: i32) -> bool {
        !self.partitions[index].replicas.contains(&to)
            && (self.share_rack(from, to)
                || self.replicas_in_rack(index, to) < self.replicas_in_rack(index, from))
    }

    /// How many replicas of a topic a broker has.
    pub(super) fn topic_count(&self, topic: &str, id: i32) -> usize {
        self.brokers[&id].held.get(topic).map_or(0, BTreeSet::len)
    }

    /// Moves a replica to another broker, keeping its position in the replica list and thus any
    /// preferred leadership.
    pub(super) fn move_replica(&mut self, index: usize, from: i32, to: i32) {
        let replicas =
            self.partitions[index].replicas.iter().map(|id| if *id == from { to } else { *id });
        self.assign(index, replicas.collect());
    }

    pub(super) fn assign(&mut self, index: usize, replicas: Vec<i32>) {
        let partition = &mut self.partitions[index];
        let bytes = partition.bytes;
        for (place, id) in partition.replicas.iter().enumerate() {
            let Broker { load, held, .. } = self.brokers.entry(*id).or_default();
            held.entry(partition.topic).or_default().remove(&(bytes, index));
            (load.replicas, load.bytes) = (load.replicas - 1, load.bytes - bytes);
            load.leaders -= u64::from(place == 0);
        }
        for (place, id) in replicas.iter().enumerate() {
            let Broker { load, held, .. } = self.brokers.entry(*id).or_default();
            held.entry(partition.topic).or_default().insert((bytes, index));
            (load.replicas, load.bytes) = (load.replicas + 1, load.bytes + bytes);
            load.leaders += u64::from(place == 0);
        }
        partition.replicas = replicas;
    }
}
