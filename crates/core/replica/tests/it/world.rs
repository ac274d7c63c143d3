//! A model of three replicas and a controller. A seed chooses the order of events, including stale
//! leaders, lagging metadata, delayed or lost fetches and responses, and disks that are slow or
//! come back empty.
//!
//! | invariant | |
//! |---|---|
//! | `committed_stays` | no two leaders commit different records at one offset |
//! | `in_sync_have_committed` | every electable replica has all committed records on disk |
//! | `enough_have_committed` | `min.insync.replicas` replicas have had a record on disk when it is committed |
//! | `converges` | without faults, all replicas join the ISR and all records are committed; likewise without one follower |

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, PlantedBug};
use headwater_replica::{
    AlterPartitionResult, Leader, LogEnd, Progress, Proposal, Registration, Verdict,
    truncation_offset,
};

use crate::random::Random;

/// A record's leader epoch and unique number.
type Record = (LeaderEpoch, usize);
/// The result of an invariant check. The error is the invariant's name.
type InvariantResult = Result<(), &'static str>;

fn require(invariant: &'static str, holds: bool) -> InvariantResult {
    holds.then_some(()).ok_or(invariant)
}

/// One version of the controller's metadata.
#[derive(Clone)]
struct Metadata {
    registration: Registration,
    leader: NodeId,
    brokers: BTreeMap<NodeId, i64>,
}

#[derive(Clone, Copy)]
struct Fetch {
    from: NodeId,
    to: NodeId,
    epoch: LeaderEpoch,
    progress: Progress,
}

#[derive(Default)]
struct Node {
    log: Vec<Record>,
    /// Number of records that are on disk.
    synced: usize,
    /// The high watermark last received from a leader.
    high_watermark: Offset,
    /// The metadata version that the node has applied.
    heard: usize,
    leads: Option<Leader>,
    /// ISR proposals in flight to the controller.
    proposals: VecDeque<Proposal>,
    /// Responses in flight from the controller.
    answers: VecDeque<(Proposal, AlterPartitionResult)>,
}

impl Node {
    fn end(&self) -> Offset {
        Offset(self.log.len() as i64)
    }

    /// Returns the log's largest leader epoch that is at most `epoch`, and that epoch's end offset.
    fn end_of_epoch(&self, epoch: LeaderEpoch) -> LogEnd {
        let end = self.log.partition_point(|record| record.0 <= epoch);
        LogEnd {
            offset: Offset(end as i64),
            epoch: self.log[..end].last().map_or(LeaderEpoch(0), |record| record.0),
        }
    }
}

pub struct World {
    nodes: BTreeMap<NodeId, Node>,
    /// Every version of the simulated partition metadata so far, oldest first.
    metadata: Vec<Metadata>,
    /// Delayed fetches from connections that the follower has abandoned.
    late: Vec<Fetch>,
    committed: Vec<Record>,
    /// For each record number, the nodes that have ever had it on disk.
    holders: Vec<BTreeSet<NodeId>>,
    now_ms: i64,
    min_insync: usize,
    planted: PlantedBug,
}

impl World {
    pub fn play(seed: u64, planted: PlantedBug) -> InvariantResult {
        let mut random = Random::new(seed);
        let mut all: BTreeSet<NodeId> = (1..=3).map(NodeId).collect();
        let registration = Registration {
            leader_epoch: LeaderEpoch(0),
            partition_epoch: 0,
            isr: all.clone(),
            replicas: all.clone(),
        };
        let mut world = Self {
            nodes: all.iter().map(|id| (*id, Node::default())).collect(),
            metadata: vec![Metadata {
                registration,
                leader: NodeId::NONE,
                brokers: all.iter().map(|id| (*id, 1)).collect(),
            }],
            late: Vec::new(),
            committed: Vec::new(),
            holders: Vec::new(),
            now_ms: 0,
            min_insync: random.below(3) + 1,
            planted,
        };

        world.elect(&mut random);
        for _ in 0..6 {
            // Each phase uses its own random weights for the kinds of events.
            let kinds: Vec<usize> =
                (0..10).flat_map(|kind| vec![kind; [1, 3, 9][random.below(3)]]).collect();
            for _ in 0..150 {
                world.step(kinds[random.below(kinds.len())], random.of(&all), &mut random)?;
            }
        }

        world.converge(&all)?;

        if world.min_insync < all.len() {
            all.remove(&NodeId(world.newest().leader.0 % 3 + 1));
        }
        world.append(world.newest().leader);
        world.converge(&all)
    }

    fn step(&mut self, kind: usize, id: NodeId, random: &mut Random) -> InvariantResult {
        self.now_ms += random.below(10) as i64;
        match kind {
            0 => match random.below(16) {
                0 => self.elect(random),
                1 => self.lose_disk(id, random),
                _ => {}
            },
            1 => self.receive_metadata(id, 1 + random.below(2)),
            2 => self.append(id),
            3 => self.sync(id),
            4 | 5 => self.fetch(id, random.below(6), random.below(8) == 0),
            6 => self.propose(id),
            7 => self.decide(id, random.below(8) == 0),
            8 => self.answer(id, random.below(3) == 0),
            _ if !self.late.is_empty() && random.below(8) == 0 => {
                let fetch = self.late.swap_remove(random.below(self.late.len()));
                self.deliver_fetch(fetch);
            }
            _ => {}
        }

        self.advance(id)?;

        let has_all = |node: &Node| {
            self.committed.last().is_none_or(|last| {
                node.log[..node.synced].get(self.committed.len() - 1) == Some(last)
            })
        };
        require(
            "in_sync_have_committed",
            self.newest().registration.isr.iter().all(|id| has_all(&self.nodes[id])),
        )
    }

    /// Runs these nodes without faults, and checks that they converge.
    fn converge(&mut self, ids: &BTreeSet<NodeId>) -> InvariantResult {
        for _ in 0..100 {
            self.now_ms += 20;
            for &id in ids {
                self.receive_metadata(id, self.metadata.len());
                self.sync(id);
                self.fetch(id, usize::MAX, false);
                self.propose(id);
                self.decide(id, false);
                self.answer(id, false);
                self.advance(id)?;
            }
            let Metadata { registration, leader, .. } = self.newest();
            if registration.isr == *ids && self.nodes[leader].log == self.committed {
                return Ok(());
            }
        }
        Err("converges")
    }

    fn newest(&self) -> &Metadata {
        self.metadata.last().expect("the first version")
    }

    /// Appends a copy of the latest controller metadata with the next partition epoch, and returns
    /// it for the caller to modify.
    fn change(&mut self) -> &mut Metadata {
        let mut next = self.newest().clone();
        next.registration.partition_epoch += 1;
        self.metadata.push(next);
        self.metadata.last_mut().expect("just made")
    }

    /// A node and its view of the metadata.
    fn node(&mut self, id: NodeId) -> (&mut Node, &Metadata) {
        let node = self.nodes.get_mut(&id).expect("a node");
        let known = &self.metadata[node.heard];
        (node, known)
    }

    fn elect(&mut self, random: &mut Random) {
        let next = self.change();
        next.leader = random.of(&next.registration.isr);
        next.registration.leader_epoch.0 += 1;
    }

    /// A broker registers again with an empty disk. The partition epoch is unchanged if the broker
    /// was not in the ISR.
    fn lose_disk(&mut self, id: NodeId, random: &mut Random) {
        if self.newest().registration.isr.iter().all(|other| *other == id) {
            return;
        }
        let next = self.change();
        next.brokers.entry(id).and_modify(|epoch| *epoch += 1);
        if !next.registration.isr.remove(&id) {
            next.registration.partition_epoch -= 1;
        }
        if next.leader == id {
            self.elect(random);
        }
        self.nodes.insert(id, Node { heard: self.metadata.len() - 1, ..Node::default() });
    }

    /// Makes the simulated node `id` catch up on at most `versions` partition metadata updates in
    /// one step.
    fn receive_metadata(&mut self, id: NodeId, versions: usize) {
        let node = self.nodes.get_mut(&id).expect("a node");
        let before = &self.metadata[node.heard].registration;
        node.heard = (node.heard + versions).min(self.metadata.len() - 1);
        let Metadata { registration, leader, .. } = &self.metadata[node.heard];
        if before.leader_epoch != registration.leader_epoch {
            node.proposals.clear();
            node.answers.clear();
            node.leads = (*leader == id).then(|| {
                let mut leader = Leader::new(
                    id,
                    registration.clone(),
                    node.end(),
                    node.high_watermark,
                    self.now_ms,
                );
                leader.configure(100, self.min_insync);
                leader.plant(self.planted);
                leader
            });
        } else if let Some(leader) = &mut node.leads
            && before != registration
        {
            leader.registered(registration.clone(), self.now_ms);
        }
    }

    fn append(&mut self, id: NodeId) {
        let number = self.holders.len();
        let (node, known) = self.node(id);
        if node.leads.is_some() {
            node.log.push((known.registration.leader_epoch, number));
            self.holders.push(BTreeSet::new());
        }
    }

    fn sync(&mut self, id: NodeId) {
        let node = self.nodes.get_mut(&id).expect("a node");
        for (_, number) in &node.log[node.synced..] {
            self.holders[*number].insert(id);
        }
        node.synced = node.log.len();
    }

    /// A follower fetches up to `most` records from the leader in its metadata.
    fn fetch(&mut self, id: NodeId, most: usize, is_late: bool) {
        let (follower, known) = self.node(id);
        let progress = Progress {
            broker_epoch: known.brokers[&id],
            log_start_offset: Offset::ZERO,
            end_offset: follower.end(),
        };
        let fetch =
            Fetch { from: id, to: known.leader, epoch: known.registration.leader_epoch, progress };

        let ours = follower.end_of_epoch(fetch.epoch);
        let Some(high_watermark) = self.leader_for(fetch).map(|leader| leader.high_watermark())
        else {
            return;
        };

        self.sync(id);
        let theirs = self.nodes[&fetch.to].end_of_epoch(ours.epoch);
        if theirs.epoch != ours.epoch || theirs.offset < ours.offset {
            let (follower, _) = self.node(id);
            follower.synced =
                truncation_offset(Some(follower.end_of_epoch(theirs.epoch)), theirs).0 as usize;
            follower.log.truncate(follower.synced);
        } else if is_late {
            self.late.push(fetch);
        } else {
            self.deliver_fetch(fetch);
            let records: Vec<Record> = self.nodes[&fetch.to].log[ours.offset.0 as usize..]
                .iter()
                .take(most)
                .copied()
                .collect();
            let (follower, _) = self.node(id);
            follower.log.extend(records);
            follower.high_watermark = high_watermark.min(ours.offset);
        }
    }

    /// The leader that serves a fetch.
    fn leader_for(&mut self, fetch: Fetch) -> Option<&mut Leader> {
        let node = self.nodes.get_mut(&fetch.to).filter(|_| fetch.to != fetch.from)?;
        node.leads
            .as_mut()
            .filter(|_| self.metadata[node.heard].registration.leader_epoch == fetch.epoch)
    }

    fn deliver_fetch(&mut self, fetch: Fetch) {
        let now_ms = self.now_ms;
        if let Some(leader) = self.leader_for(fetch) {
            leader.fetched(fetch.from, fetch.progress, now_ms);
        }
    }

    fn advance(&mut self, id: NodeId) -> InvariantResult {
        let node = self.nodes.get_mut(&id).expect("a node");
        let Some(leader) = &mut node.leads else { return Ok(()) };
        leader.appended(Offset(node.log.len() as i64), Offset(node.synced as i64));
        if !leader.advance(&self.metadata[node.heard].brokers, self.now_ms) {
            return Ok(());
        }
        let ours = &node.log[..leader.high_watermark().0 as usize];
        let (old, new) = ours.split_at(ours.len().min(self.committed.len()));
        require("committed_stays", self.committed.starts_with(old))?;
        self.committed.extend(new);
        require(
            "enough_have_committed",
            new.iter().all(|(_, number)| self.holders[*number].len() >= self.min_insync),
        )
    }

    fn propose(&mut self, id: NodeId) {
        let now_ms = self.now_ms;
        let (node, known) = self.node(id);
        node.proposals
            .extend(node.leads.as_mut().and_then(|leader| leader.propose(&known.brokers, now_ms)));
    }

    /// Simulates the controller handling this leader's next AlterPartition request. `is_fenced`
    /// treats a broker in the proposed ISR as fenced.
    fn decide(&mut self, id: NodeId, is_fenced: bool) {
        let (node, known) = self.node(id);
        let leader_epoch = known.registration.leader_epoch;
        let Some(proposal) = node.proposals.pop_front() else { return };
        let Metadata { registration, brokers, .. } = self.newest();
        let answer = if leader_epoch != registration.leader_epoch {
            AlterPartitionResult::Refused(ErrorCode::FencedLeaderEpoch)
        } else if proposal.partition_epoch != registration.partition_epoch {
            AlterPartitionResult::Refused(ErrorCode::InvalidUpdateVersion)
        } else if is_fenced
            || proposal.isr.iter().any(|(id, epoch)| ![-1, brokers[id]].contains(epoch))
        {
            AlterPartitionResult::Refused(ErrorCode::IneligibleReplica)
        } else {
            let next = &mut self.change().registration;
            next.isr = proposal.isr.keys().copied().collect();
            AlterPartitionResult::Done {
                leader_epoch,
                partition_epoch: next.partition_epoch,
                isr: next.isr.clone(),
            }
        };
        self.node(id).0.answers.push_back((proposal, answer));
    }

    fn answer(&mut self, id: NodeId, is_lost: bool) {
        let (node, _) = self.node(id);
        let (Some(leader), Some((proposal, answer))) = (&mut node.leads, node.answers.pop_front())
        else {
            return;
        };
        let answer = if is_lost {
            AlterPartitionResult::Refused(ErrorCode::NetworkException)
        } else {
            answer
        };
        if leader.answered(proposal.number, answer) == Verdict::Retry {
            node.proposals.push_back(proposal);
        }
    }
}
