//! The invariants checked after every step. The first seven are those of Apache Kafka's
//! `RaftEventSimulationTest`.
//!
//! | Name | What holds |
//! |---|---|
//! | MonotonicEpoch | the epoch on a disk never goes back |
//! | SingleLeader | an epoch is led by one incarnation of one node |
//! | MonotonicHighWatermark | the high watermark never decreases while a node runs |
//! | MajorityReachedHighWatermark | a majority has on disk what is committed |
//! | SnapshotAtLogStart | a log begins where its snapshot ends, and that is the end of a committed batch |
//! | LeaderNeverLoadSnapshot | a leader's log is not replaced |
//! | ConsistentCommittedData | all agree on each committed batch |
//! | LeaderCompleteness | every later leader, actual or electable, has all committed records |
//! | CommittedStays | no follower of a later leader truncates committed records |
//! | OneVote, VoteOnDisk, ElectedByMajority | a replica votes once in an epoch, on disk first, and a leader has the votes of a majority |
//! | VotersFollowLog, VotersOfSnapshot | the voters are those that the records say, at the log's end and at a snapshot's |
//! | OneVoterChange | an established leader's voter set differs from the committed one by at most one voter |
//! | DeposedLeaderResigns | a leader does not stay long when a later one has committed |

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_raft::control::{self, ControlRecord};
use headwater_raft::{Raft, RaftLog, ReplicaKey, Role, VoterSet};

use crate::memory_log::{Entry, MemoryLog};
use crate::world::Node;

/// The commits, leaders and votes observed so far.
#[derive(Default)]
pub(crate) struct InvariantChecker {
    /// The first invariant that did not hold.
    pub broken: Option<&'static str>,
    /// The Raft batches committed so far, each with the leader epoch in which it was committed.
    pub committed: Vec<(Entry, LeaderEpoch)>,
    pub old_disks: Vec<(ReplicaKey, MemoryLog)>,
    /// The node and incarnation that led each epoch.
    pub leaders: BTreeMap<LeaderEpoch, (usize, u32)>,
    votes: BTreeMap<(i32, ReplicaKey), usize>,
    high_watermarks: BTreeMap<(usize, u32), Offset>,
    deposed_at_ms: BTreeMap<LeaderEpoch, i64>,
}

/// The voter set of the last voters record.
fn last_voters<'a>(entries: impl DoubleEndedIterator<Item = &'a Entry>) -> Option<VoterSet> {
    let batches = entries.rev().map(Entry::view).filter(|batch| batch.is_control());
    batches.flat_map(|batch| control::decode_batch(&batch).expect("readable")).find_map(|record| {
        match record {
            ControlRecord::Voters(voters) => Some(voters),
            _ => None,
        }
    })
}

impl InvariantChecker {
    pub(crate) fn require(&mut self, holds: bool, name: &'static str) {
        if !holds {
            self.broken.get_or_insert(name);
        }
    }

    fn at(&self, base: Offset) -> Option<&(Entry, LeaderEpoch)> {
        self.committed.get(self.committed.partition_point(|(entry, _)| entry.end.offset <= base))
    }

    pub(crate) fn voted(&mut self, epoch: i32, voter: ReplicaKey, candidate: usize) {
        let before = self.votes.insert((epoch, voter), candidate);
        self.require(before.is_none_or(|before| before == candidate), "OneVote");
    }

    pub(crate) fn snapshot_taken(&mut self, log: &MemoryLog) {
        let id = log.snapshot.expect("there is one").id;
        let last =
            self.at(log.start_offset() + -1).map(|(entry, _)| (entry.end.offset, entry.end.epoch));
        self.require(last == Some((id.end_offset, id.epoch)), "SnapshotAtLogStart");
        let before = self
            .committed
            .iter()
            .map(|(entry, _)| entry)
            .filter(|entry| entry.base < id.end_offset);
        self.require(log.header().voters == last_voters(before), "VotersOfSnapshot");
    }

    pub(crate) fn check_commits(&mut self, nodes: &[Node], id: usize) {
        let Some(raft) = &nodes[id].raft else { return };
        let high_watermark = raft.high_watermark();
        let before = self
            .high_watermarks
            .insert((id, nodes[id].life), high_watermark)
            .unwrap_or(Offset::ZERO);
        self.require(before <= high_watermark, "MonotonicHighWatermark");
        for entry in raft.log().from(before).iter().take_while(|entry| entry.base < high_watermark)
        {
            match self.at(entry.base) {
                Some((known, _)) => self.require(known == entry, "ConsistentCommittedData"),
                None => self.commit(nodes, raft, entry),
            }
        }
    }

    fn commit(&mut self, nodes: &[Node], leader: &Raft<MemoryLog>, entry: &Entry) {
        let voters = &leader.membership().voters;
        let old = self.old_disks.iter().map(|(key, log)| (*key, log));
        let disks = nodes.iter().map(|node| (node.config.local.key, node.log())).chain(old);
        let disks = disks.filter(|(key, _)| voters.contains(*key));
        let is_majority = |holds: &dyn Fn(&MemoryLog) -> bool| {
            disks.clone().filter(|(_, log)| holds(log)).count() * 2 > voters.len()
        };
        let is_held = is_majority(&|log| log.has(entry) && log.durable >= entry.end.offset.0);
        let rank = |log: &MemoryLog| (log.end().epoch, log.end().offset);
        let could_lose = disks
            .clone()
            .any(|(_, rival)| !rival.has(entry) && is_majority(&|log| rank(log) <= rank(rival)));
        self.require(is_held, "MajorityReachedHighWatermark");
        self.require(!could_lose, "LeaderCompleteness");
        self.committed.push((entry.clone(), leader.election().epoch));
    }

    pub(crate) fn check(
        &mut self,
        nodes: &mut [Node],
        id: usize,
        static_voters: &VoterSet,
        now_ms: i64,
    ) {
        let truncated = std::mem::take(&mut nodes[id].log_mut().truncated);
        let Some(raft) = &nodes[id].raft else { return };
        let log = raft.log();
        let epoch = raft.election().epoch;
        if let Some(first) = truncated.first() {
            let was_committed =
                self.at(first.base).is_some_and(|(entry, then)| entry == first && *then <= epoch);
            self.require(!was_committed, "CommittedStays");
            let said = last_voters(log.entries.iter())
                .or_else(|| log.snapshot.and_then(|_| log.header().voters));
            self.require(
                said.as_ref().unwrap_or(static_voters) == &raft.membership().voters,
                "VotersFollowLog",
            );
        }
        if raft.role() == Role::Leader {
            self.check_leader(&nodes[id], raft, id, now_ms);
        }
    }

    fn check_leader(&mut self, node: &Node, raft: &Raft<MemoryLog>, id: usize, now_ms: i64) {
        let epoch = raft.election().epoch;
        let voters = &raft.membership().voters;
        if let Some(known) = self.leaders.insert(epoch, (id, node.life)) {
            self.require(known == (id, node.life), "SingleLeader");
        } else {
            self.voted(epoch.0, node.config.local.key, id);
            let votes = self
                .votes
                .iter()
                .filter(|((of, key), to)| *of == epoch.0 && **to == id && voters.contains(*key));
            let granted: BTreeSet<NodeId> = votes.map(|((_, key), _)| key.node_id).collect();
            self.require(voters.is_majority(&granted), "ElectedByMajority");

            let last = self.committed.iter().rfind(|(_, then)| *then < epoch);
            self.require(last.is_none_or(|(entry, _)| raft.log().has(entry)), "LeaderCompleteness");
        }

        if raft.is_established_leader() {
            let committed = &raft.membership_at(raft.high_watermark()).voters;
            let lacks =
                |a: &VoterSet, b: &VoterSet| a.ids().filter(|id| b.get(*id).is_none()).count();
            self.require(
                lacks(voters, committed) + lacks(committed, voters) <= 1,
                "OneVoterChange",
            );
        }

        if self.committed.last().is_some_and(|(_, then)| *then > epoch) {
            let since_ms =
                (*self.deposed_at_ms.entry(epoch).or_insert(now_ms)).max(node.frozen_until_ms);
            self.require(
                now_ms - since_ms < 2 * node.config.timeouts.fetch_ms,
                "DeposedLeaderResigns",
            );
        }
    }
}
