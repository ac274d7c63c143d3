//! A consumer's partitions, divided into those that need attention and those that are idle.
//!
//! An *idle* partition has no buffered records, and waits in a broker's fetch session at its
//! position. Polls and the fetch task visit only the others, which are *active*, so that their cost
//! does not grow with the idle partitions.
//!
//! Invariant: a partition is changed only while it is active. Every mutable access activates it, and
//! only the fetch task makes it idle again.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::TopicPartition;

use super::state::{Assigned, DeferredWork};

/// A partition's place in the order of the assignment. It is valid until the assignment changes.
pub(super) type Place = usize;

#[derive(Default)]
pub(super) struct Assignment {
    partitions: Vec<(TopicPartition, Assigned)>,
    places: BTreeMap<TopicPartition, Place>,
    active: BTreeSet<Place>,
    /// Increases with each replacement of the assignment.
    revision: u64,
    next_version: u64,
}

impl Assignment {
    /// Replaces the assignment. Partitions that stay assigned keep their positions.
    pub(super) fn replace(&mut self, keys: Vec<TopicPartition>) {
        let mut old = BTreeMap::from_iter(std::mem::take(&mut self.partitions));
        for key in BTreeSet::from_iter(keys) {
            let assigned = old.remove(&key).unwrap_or_else(|| {
                self.next_version += 1 << 32;
                Assigned { version: self.next_version, ..Assigned::new(&key) }
            });
            self.partitions.push((key, Assigned { hold: DeferredWork::Nothing, ..assigned }));
        }

        self.places = self.keys().cloned().zip(0..).collect();
        self.revision += 1;
        self.activate_all();
    }

    pub(super) fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &TopicPartition> {
        self.iter().map(|(key, _)| key)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&TopicPartition, &Assigned)> {
        self.partitions.iter().map(|(key, it)| (key, it))
    }

    pub(super) fn contains_key(&self, key: &TopicPartition) -> bool {
        self.places.contains_key(key)
    }

    pub(super) fn get(&self, key: &TopicPartition) -> Option<&Assigned> {
        Some(&self.partitions[*self.places.get(key)?].1)
    }

    pub(super) fn get_mut(&mut self, key: &TopicPartition) -> Option<&mut Assigned> {
        let place = *self.places.get(key)?;
        Some(self.at(place).1)
    }

    pub(super) fn at(&mut self, place: Place) -> (&TopicPartition, &mut Assigned) {
        self.active.insert(place);
        let (key, it) = &mut self.partitions[place];
        (key, it)
    }

    pub(super) fn values_mut(&mut self) -> impl Iterator<Item = &mut Assigned> {
        self.activate_all();
        self.partitions.iter_mut().map(|(_, it)| it)
    }

    pub(super) fn active(&self) -> impl Iterator<Item = (&TopicPartition, &Assigned)> {
        self.active.iter().map(|place| &self.partitions[*place]).map(|(key, it)| (key, it))
    }

    pub(super) fn active_places(&self) -> Vec<Place> {
        self.active.iter().copied().collect()
    }

    /// The places of the partitions that have records to return, from `first` on and then from the
    /// beginning.
    pub(super) fn with_records(&self, first: Place) -> impl Iterator<Item = Place> {
        let places = self.active.range(first..).chain(self.active.range(..first)).copied();
        places.filter(|place| self.partitions[*place].1.has_records())
    }

    pub(super) fn idle(&self) -> impl Iterator<Item = (&TopicPartition, &Assigned)> {
        let idle = self.iter().enumerate().filter(|(place, _)| !self.active.contains(place));
        idle.map(|(_, partition)| partition)
    }

    pub(super) fn set_idle(&mut self, place: Place) {
        debug_assert!(self.partitions[place].1.fetched.is_empty(), "a poll would miss records");
        self.active.remove(&place);
    }

    pub(super) fn activate_all(&mut self) {
        self.active = (0..self.partitions.len()).collect();
    }
}
