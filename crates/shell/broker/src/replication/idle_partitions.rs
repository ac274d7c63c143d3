//! The partitions of a replica fetcher that only wait for records. Their fetch position stays in
//! the fetch session, and a round does not visit them until they report a change.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, TopicIdPartition};
use headwater_replica::Fetcher;
use headwater_storage::log_directory::LogDirectory;
use headwater_storage::partition::{FollowerPosition, Following, Partition, Watch, Watcher};

use super::Assignment;
use crate::broker::Broker;

#[derive(Default)]
pub(super) struct IdlePartitions {
    watcher: Arc<Watcher>,
    next_token: u64,
    /// The watched partitions, by the token of their watch.
    watches: BTreeMap<u64, (TopicIdPartition, Watch)>,
    /// The latest token of each partition.
    tokens: BTreeMap<TopicIdPartition, u64>,
    directories: Vec<DirectoryState>,
}

/// What a log directory contributes to the positions of its followers. It changes without their
/// locks, so no watch reports it.
#[derive(Clone, Copy, PartialEq, Eq)]
struct DirectoryState {
    is_full: bool,
    is_used_up: bool,
    has_failed: bool,
}

impl DirectoryState {
    fn of(directory: &Arc<LogDirectory>) -> Self {
        Self {
            is_full: directory.is_full(),
            is_used_up: directory.is_used_up(),
            has_failed: directory.failure().is_some(),
        }
    }
}

impl IdlePartitions {
    /// Watches a follower if it is idle at `position`, and returns whether it is.
    pub(super) fn watch(
        &mut self,
        partition: &Partition,
        epoch: LeaderEpoch,
        position: FollowerPosition,
    ) -> bool {
        let token = self.next_token;
        let Some(watch) = partition.watch_position(epoch, position, &self.watcher, token) else {
            return false;
        };

        self.next_token += 1;
        self.watches.insert(token, (partition.id, watch));
        // A partition that was paused while it was idle still has its earlier watch.
        if let Some(earlier) = self.tokens.insert(partition.id, token) {
            self.watches.remove(&earlier);
        }
        true
    }

    /// Removes and returns the partitions whose position may have changed.
    pub(super) fn take_changed(&mut self, broker: &Broker) -> Vec<TopicIdPartition> {
        let mut tokens = self.watcher.take_changes(None);
        let directories = || broker.data.all().map(DirectoryState::of);
        if !directories().eq(self.directories.iter().copied()) {
            self.directories = directories().collect();
            tokens = self.watches.keys().copied().collect();
        }

        let changed = tokens.iter().filter_map(|token| self.watches.remove(token));
        changed.map(|(id, _)| id).collect()
    }

    /// In the simulation, compares the position of each idle partition with the one that a visit
    /// would find.
    pub(super) fn assert_unchanged(
        &self,
        broker: &Broker,
        assigned: &Assignment,
        fetcher: &Fetcher,
    ) {
        if !broker.runtime.is_simulated() {
            return;
        }

        for (id, watch) in self.watches.values() {
            let Some(position) = fetcher.positions().get(id) else { continue };
            let (epoch, partition) = &assigned.partitions[id];
            let expected = FollowerPosition {
                log_start_offset: position.log_start_offset,
                log_end_offset: position.offset,
                last_epoch: position.last_epoch,
            };
            let found = partition.following(*epoch);
            assert!(
                matches!(found, Following::From(found) if found == expected)
                    || !watch.link().is_silent(),
                "the fetcher skips {} at {expected:?}, but a full scan finds {found:?}",
                partition.name
            );
        }
    }
}
