//! Records the requests and responses of group members, as input for the group invariants. This
//! module checks nothing.

use std::collections::{BTreeMap, BTreeSet};

use super::PartitionId;

/// The sort key for a partition's offset commits: the group generation (−1 for a non-member), then
/// the committing client's own counter.
pub type Order = (i32, u64);

/// An offset commit that was sent.
#[derive(Clone, Debug)]
pub struct SentCommit {
    /// The partition for which the offset commit was sent.
    pub place: PartitionId,
    /// The offset that the simulated client tried to commit.
    pub offset: i64,
    /// The commit's position among the partition's commits.
    pub order: Order,
    /// The node incarnation that the commit was sent to.
    pub incarnation: usize,
    /// Whether the OffsetCommit request got a response. If so, the commit can no longer take effect
    /// later.
    pub answered: bool,
    /// The response reported that nothing was committed.
    pub refused: bool,
}

/// A commit that was acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AcknowledgedCommit {
    /// The committed offset that the coordinator acknowledged.
    pub offset: i64,
    /// The commit's position among the partition's commits.
    pub order: Order,
    /// The node incarnation that acknowledged the commit.
    pub incarnation: usize,
}

/// One partition of an OffsetFetch response.
#[derive(Clone, Debug)]
pub struct FetchedOffset {
    /// The node incarnation that responded.
    pub incarnation: usize,
    /// The partition whose committed offset was fetched.
    pub place: PartitionId,
    /// The newest offset commit that had been acknowledged when the OffsetFetch request was sent.
    pub floor: Option<AcknowledgedCommit>,
    /// The offset; −1 for none.
    pub offset: i64,
    /// The committed offset's metadata string, which the simulation uses as the unique id of the
    /// commit.
    pub metadata: String,
}

/// A generation returned by JoinGroup.
#[derive(Clone, Copy, Debug)]
pub struct JoinedGeneration {
    /// The node incarnation that responded.
    pub incarnation: usize,
    /// The newest generation that any member had received when this JoinGroup request was sent.
    pub floor: i32,
    /// The generation in the response.
    pub generation: i32,
}

/// A commit that was acknowledged although members had already received a newer generation.
#[derive(Clone, Copy, Debug)]
pub struct LateCommit {
    /// The node incarnation that accepted the commit.
    pub incarnation: usize,
    /// The committer's generation.
    pub generation: i32,
    /// The newest group generation known when the offset commit was sent.
    pub newest: i32,
}

/// The state of a group as observed at the end of a simulation scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupView {
    /// The group's state in ListGroups; `None` if it is not listed.
    pub state: Option<String>,
    /// All offsets, by topic's name and partition.
    pub offsets: BTreeMap<(String, i32), (i64, String)>,
}

/// The recorded history of one group.
#[derive(Debug, Default)]
pub struct GroupHistory {
    /// The newest JoinGroup generation per node incarnation. A restart may lose a generation that
    /// no SyncGroup confirmed.
    pub joined: BTreeMap<usize, i32>,
    /// Whether the group coordinator can fail over to another node. Like a restart, that can lose a
    /// generation that no SyncGroup confirmed.
    pub fails_over: bool,
    /// The newest generation for which a member received an assignment.
    pub synced: i32,
    /// All generations that JoinGroup returned.
    pub generations: Vec<JoinedGeneration>,
    /// For the `consumer` group protocol: how many requests to join the group were sent, and how
    /// many got a response.
    pub newcomers: (u64, u64),
    /// The owners of each partition in each generation: member ids, or instance ids of static
    /// members.
    pub owners: BTreeMap<(i32, PartitionId), BTreeSet<String>>,
    /// Partitions that were assigned to a member while the coordinator considered another member
    /// their owner.
    pub doubled: Vec<String>,
    /// All commits, by their metadata strings.
    pub sent: BTreeMap<String, SentCommit>,
    /// The newest acknowledged commit of each partition.
    pub acknowledged: BTreeMap<PartitionId, AcknowledgedCommit>,
    /// Acknowledged commits that should have been fenced.
    pub late: Vec<LateCommit>,
    /// All OffsetFetch results.
    pub fetched: Vec<FetchedOffset>,
    /// The group's state as read at the end of the simulation: once before and once after a clean
    /// restart.
    pub views: Vec<GroupView>,
}

impl GroupHistory {
    /// The highest group generation that members learned from SyncGroup, or from JoinGroup during
    /// this run of the node. JoinGroup does not count if the coordinator can fail over.
    #[must_use]
    pub fn newest(&self, incarnation: usize) -> i32 {
        self.joined
            .get(&incarnation)
            .copied()
            .filter(|_| !self.fails_over)
            .unwrap_or(0)
            .max(self.synced)
    }

    /// Returns a counter that changes whenever the group's generation ids may have restarted. That
    /// happens when a KIP-848 member joins an empty classic group and replaces it, as in Apache
    /// Kafka. `None` while such a join awaits its response, because it may be processed at any
    /// time.
    #[must_use]
    pub fn count(&self) -> Option<u64> {
        let (sent, answered) = self.newcomers;
        (sent == answered).then_some(sent)
    }

    /// Records a generation returned by JoinGroup.
    pub fn told(&mut self, incarnation: usize, floor: i32, generation: i32) {
        self.generations.push(JoinedGeneration { incarnation, floor, generation });
        let newest = self.joined.entry(incarnation).or_default();
        *newest = generation.max(*newest);
    }

    /// Records an assignment returned by SyncGroup.
    pub fn assigned(&mut self, generation: i32, who: &str, places: &[PartitionId]) {
        self.synced = self.synced.max(generation);
        for place in places {
            self.owners.entry((generation, *place)).or_default().insert(who.to_owned());
        }
    }

    /// Records the acknowledgement of the offset commit that `metadata` identifies.
    pub fn acknowledge(&mut self, metadata: &str) {
        let Some(sent) = self.sent.get_mut(metadata) else { return };
        sent.answered = true;
        let new = AcknowledgedCommit {
            offset: sent.offset,
            order: sent.order,
            incarnation: sent.incarnation,
        };
        let known = self.acknowledged.entry(sent.place).or_insert(new);
        if known.order < new.order {
            *known = new;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_consumer_protocol_join_restarts_the_generation_sequence() {
        let mut group = GroupHistory::default();
        let before = group.count();
        assert_eq!(before, Some(0));
        group.newcomers.0 += 1;
        assert_eq!(group.count(), None, "the commit is in flight");
        group.newcomers.1 += 1;
        assert!(group.count().is_some_and(|count| Some(count) != before));
    }
}
