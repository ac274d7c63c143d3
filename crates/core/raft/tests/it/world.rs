//! A simulated cluster of Raft machines with disks and a network, in virtual time, for scripted and
//! randomized tests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, NodeId, PlantedBug, Uuid};
use headwater_protocol::Records;
use headwater_protocol::messages::add_raft_voter_request::{AddRaftVoterRequest, Listener};
use headwater_protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use headwater_raft::messages::{Request, Response};
use headwater_raft::{
    Action, Config, ElectionState, Endpoint, Event, KRaftVersion, NoResponse, Now, ProposalError,
    Raft, RaftLog, ReplicaKey, RequestId, Role, SnapshotId, Ticket, VoterNode, VoterSet,
};
use headwater_records::{BatchBuilder, BatchOptions};

use crate::invariants::InvariantChecker;
use crate::memory_log::MemoryLog;
use crate::random::Random;

const LISTENER: &str = "CONTROLLER";

pub(crate) fn voter(id: usize, directory: u128) -> VoterNode {
    VoterNode {
        key: ReplicaKey::new(NodeId(id as i32), Uuid(directory)),
        endpoints: vec![Endpoint {
            name: LISTENER.to_owned(),
            host: "host".to_owned(),
            port: 9000 + id as u16,
        }],
        min_kraft_version: 0,
        max_kraft_version: 1,
    }
}

/// A simulated node; its id is its index in `World::nodes`.
pub(crate) struct Node {
    pub config: Config,
    pub raft: Option<Raft<MemoryLog>>,
    /// Holds the node's log while the node is stopped. A running node's Raft machine owns the log
    /// instead.
    pub disk: MemoryLog,
    pub election: Option<ElectionState>,
    pub life: u32,
    pub frozen_until_ms: i64,
    deadline_ms: i64,
    unanswered: BTreeSet<RequestId>,
    asked: BTreeMap<Ticket, Caller>,
    download: Vec<u8>,
}

impl Node {
    pub(crate) fn log(&self) -> &MemoryLog {
        self.raft.as_ref().map_or(&self.disk, Raft::log)
    }

    pub(crate) fn log_mut(&mut self) -> &mut MemoryLog {
        self.raft.as_mut().map_or(&mut self.disk, Raft::log_mut)
    }
}

/// Identifies the simulated node and incarnation that sent a pending Raft request, with the
/// request's id.
#[derive(Clone, Copy)]
struct Caller {
    node: usize,
    life: u32,
    id: RequestId,
    wants_vote: bool,
}

enum Arrival {
    Request(Caller, Request),
    Response(Caller, Result<Response, NoResponse>),
    Synced { life: u32, end: i64 },
}

/// Maximum latencies, and fault rates; a rate of 0 means never.
#[derive(Clone, Copy, Default)]
pub(crate) struct FaultProfile {
    pub network_ms: u64,
    pub sync_ms: u64,
    pub loses_one_message_in: u64,
    pub restarts_at_one_action_in: u64,
}

pub(crate) struct World {
    pub now_ms: i64,
    pub random: Random,
    pub nodes: Vec<Node>,
    pub static_voters: VoterSet,
    /// The blocked network links, as (sender, receiver).
    pub cuts: BTreeSet<(usize, usize)>,
    pub weather: FaultProfile,
    pub ledger: InvariantChecker,
    /// The event trace, if enabled.
    pub trace: Option<Vec<String>>,
    arrivals: BTreeMap<(i64, u64), (usize, Box<Arrival>)>,
    listener: Arc<str>,
    count: u64,
}

impl World {
    /// Creates a cluster of `nodes` stopped nodes, of which the first `voters` are voters.
    pub(crate) fn new(
        seed: u64,
        version: KRaftVersion,
        voters: usize,
        nodes: usize,
        planted: PlantedBug,
    ) -> Self {
        let is_static = version == KRaftVersion::V0;
        let first = VoterSet::new((0..voters).map(|id| voter(id, u128::from(!is_static))));
        let servers =
            (0..nodes).map(|id| HostPort { host: "host".to_owned(), port: 9000 + id as u16 });

        let node = |id| Node {
            config: Config {
                bootstrap_servers: servers.clone().collect(),
                fetch_snapshot_max_bytes: 150,
                planted,
                ..Config::new(voter(id, 1), "cluster".to_owned())
            },
            raft: None,
            disk: if is_static || id >= voters {
                MemoryLog::default()
            } else {
                MemoryLog::formatted(first.clone())
            },
            election: None,
            life: 0,
            frozen_until_ms: 0,
            deadline_ms: i64::MAX,
            unanswered: BTreeSet::new(),
            asked: BTreeMap::new(),
            download: Vec::new(),
        };

        Self {
            now_ms: 0,
            random: Random::new(seed),
            nodes: (0..nodes).map(node).collect(),
            static_voters: if is_static { first } else { VoterSet::default() },
            cuts: BTreeSet::new(),
            weather: FaultProfile::default(),
            ledger: InvariantChecker::default(),
            trace: None,
            arrivals: BTreeMap::new(),
            listener: LISTENER.into(),
            count: 0,
        }
    }

    fn now(&mut self) -> Now {
        Now { monotonic_ms: self.now_ms, wall_ms: self.now_ms, random: self.random.below(u64::MAX) }
    }

    pub(crate) fn say(&mut self, node: usize, what: impl FnOnce() -> String) {
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:>6} ms  node {node}: {}", self.now_ms, what()));
        }
    }

    /// The index of the running node that is the Raft leader. If several consider themselves the
    /// leader, the one with the highest epoch.
    pub(crate) fn leader(&self) -> Option<usize> {
        let running =
            self.nodes.iter().enumerate().filter_map(|(id, node)| Some((id, node.raft.as_ref()?)));
        running
            .filter(|(_, raft)| raft.role() == Role::Leader)
            .max_by_key(|(_, raft)| raft.election().epoch)
            .map(|(id, _)| id)
    }

    pub(crate) fn start(&mut self, id: usize) {
        let now = self.now();
        let node = &mut self.nodes[id];
        if node.raft.is_none() {
            let history = node.disk.history(&self.static_voters);
            let log = std::mem::take(&mut node.disk);
            node.raft = Some(
                Raft::start(node.config.clone(), log, history, node.election, now).expect("starts"),
            );
            node.deadline_ms = self.now_ms;
            self.step(id, Event::Time);
        }
    }

    /// Kills the process. A power loss also drops some of the unsynced records.
    pub(crate) fn kill(&mut self, id: usize, loses_power: bool) {
        let node = &mut self.nodes[id];
        let Some(mut raft) = node.raft.take() else { return };
        node.disk = std::mem::take(raft.log_mut());
        (node.life, node.deadline_ms, node.frozen_until_ms) = (node.life + 1, i64::MAX, 0);
        node.unanswered.clear();
        let asked = std::mem::take(&mut node.asked);
        if loses_power {
            let kept = node.disk.durable + self.random.below(2) as i64;
            node.disk.entries.retain(|entry| entry.end.offset.0 <= kept);
        } else {
            asked
                .into_values()
                .for_each(|caller| self.respond(id, caller, Err(NoResponse::Refused)));
        }
    }

    /// The node gets an empty disk with another directory id.
    pub(crate) fn replace_disk(&mut self, id: usize) {
        self.kill(id, true);
        let node = &mut self.nodes[id];
        self.ledger.old_disks.push((node.config.local.key, std::mem::take(&mut node.disk)));
        node.config.local.key.directory_id.0 += 1;
        node.election = None;
    }

    pub(crate) fn propose(&mut self, id: usize) {
        self.count += 1;
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.append(0, None, Some(&self.count.to_be_bytes()), &[]);
        self.call(id, |raft, now| raft.propose(now, batch.build()));
    }

    pub(crate) fn upgrade(&mut self, id: usize) {
        self.call(id, |raft, now| raft.upgrade(now, KRaftVersion::V1));
    }

    /// Sends node `id` an AddRaftVoter request for `voter` if `adds` is set, and otherwise a
    /// RemoveRaftVoter request.
    pub(crate) fn change_voter(&mut self, id: usize, voter: usize, adds: bool) {
        let local = &self.nodes[voter].config.local;
        let voter_id = local.key.node_id.0;
        let voter_directory_id = local.key.directory_id;
        let Endpoint { name, host, port } = local.endpoints[0].clone();
        let cluster_id = None;
        let listeners = vec![Listener { name, host, port }];
        let request = match adds {
            true => AddRaftVoterRequest {
                cluster_id,
                voter_id,
                voter_directory_id,
                listeners,
                ..Default::default()
            }
            .into(),
            false => RemoveRaftVoterRequest { cluster_id, voter_id, voter_directory_id }.into(),
        };
        self.ask(id, None, request);
    }

    /// Replaces the committed part of a node's log with a snapshot.
    pub(crate) fn snapshot(&mut self, id: usize) {
        let Some(raft) = &mut self.nodes[id].raft else { return };
        let last =
            raft.log().entries.iter().rfind(|entry| entry.end.offset <= raft.high_watermark());
        let Some(end) = last.map(|entry| entry.end) else { return };
        let membership = raft.membership_at(end.offset).clone();
        raft.log_mut()
            .take_snapshot(SnapshotId { end_offset: end.offset, epoch: end.epoch }, &membership);
        self.ledger.snapshot_taken(raft.log());
    }

    pub(crate) fn run(&mut self, ms: i64) {
        let until_ms = self.now_ms + ms;
        let mut at_one_moment = 0;
        while self.ledger.broken.is_none() {
            let timers = self.nodes.iter().map(|node| node.deadline_ms.max(node.frozen_until_ms));
            let (timer_ms, id) = timers.zip(0..).min().expect("nodes");
            let arrival_ms =
                self.arrivals.first_key_value().map_or(i64::MAX, |((at_ms, _), _)| *at_ms);
            let next_ms = timer_ms.min(arrival_ms).max(self.now_ms);
            if next_ms > until_ms {
                break;
            }
            at_one_moment = if next_ms == self.now_ms { at_one_moment + 1 } else { 0 };
            self.ledger.require(at_one_moment < 10_000, "TimePasses");
            self.now_ms = next_ms;
            if arrival_ms <= timer_ms {
                let (_, (to, arrival)) = self.arrivals.pop_first().expect("there is one");
                self.arrive(to, *arrival);
            } else {
                self.step(id, Event::Time);
            }
        }
        self.now_ms = until_ms;
    }

    fn later(&mut self, ms: i64, to: usize, arrival: Arrival) {
        self.count += 1;
        self.arrivals.insert((self.now_ms + ms, self.count), (to, Box::new(arrival)));
    }

    fn happens(&mut self, one_in: u64) -> bool {
        one_in > 0 && self.random.one_in(one_in)
    }

    fn transmit(&mut self, from: usize, to: usize, arrival: Arrival) {
        if !self.cuts.contains(&(from, to)) && !self.happens(self.weather.loses_one_message_in) {
            let ms = 1 + self.random.below(self.weather.network_ms + 1);
            self.later(ms as i64, to, arrival);
        }
    }

    fn respond(&mut self, from: usize, caller: Caller, response: Result<Response, NoResponse>) {
        self.transmit(from, caller.node, Arrival::Response(caller, response));
    }

    fn arrive(&mut self, to: usize, arrival: Arrival) {
        let node = &mut self.nodes[to];
        let frozen_ms = node.frozen_until_ms - self.now_ms;
        match arrival {
            _ if frozen_ms > 0 => self.later(frozen_ms, to, arrival),
            Arrival::Request(caller, _) if node.raft.is_none() => {
                self.respond(to, caller, Err(NoResponse::Refused))
            }
            Arrival::Request(caller, request) => self.ask(to, Some(caller), request),
            Arrival::Response(Caller { life, id, .. }, response) => {
                if life == node.life && node.unanswered.remove(&id) {
                    self.step(to, Event::Response { id, response });
                }
            }
            Arrival::Synced { life, end } if life == node.life => {
                node.log_mut().durable = node.log().durable.max(end);
                self.step(to, Event::Synced);
            }
            Arrival::Synced { .. } => {}
        }
    }

    fn ask(&mut self, id: usize, caller: Option<Caller>, request: Request) {
        self.count += 1;
        let ticket = Ticket(self.count);
        self.nodes[id].asked.extend(caller.map(|caller| (ticket, caller)));
        self.step(id, Event::Request { ticket, listener: Arc::clone(&self.listener), request });
    }

    pub(crate) fn step(&mut self, id: usize, event: Event) {
        self.call(id, |raft, now| {
            raft.step(now, event);
            Ok(())
        });
    }

    fn call(
        &mut self,
        id: usize,
        call: impl FnOnce(&mut Raft<MemoryLog>, Now) -> Result<(), ProposalError>,
    ) {
        let now = self.now();
        let Some(raft) = &mut self.nodes[id].raft else { return };

        let before = (raft.role(), raft.election());
        if let Err(error) = call(raft, now) {
            self.say(id, || format!("refuses: {error:?}"));
        }

        // Record the node's newly committed records before its actions run: they count even if it
        // crashes before sending anything.
        self.ledger.check_commits(&self.nodes, id);
        while let Some(action) = self.nodes[id].raft.as_mut().and_then(Raft::next_action) {
            if self.happens(self.weather.restarts_at_one_action_in) {
                self.kill(id, true);
                return self.start(id);
            }
            self.carry_out(id, action);
        }
        self.ledger.check(&mut self.nodes, id, &self.static_voters, self.now_ms);

        let node = &mut self.nodes[id];
        let Some(raft) = &node.raft else { return };
        node.deadline_ms = raft.deadline_ms().unwrap_or(i64::MAX);
        let role = raft.role();
        let election = raft.election();
        let is_stopped = raft.is_stopped();

        if (role, election) != before {
            let vote = election.voted.filter(|_| role == Role::Unattached);
            self.say(id, || {
                let vote =
                    vote.map(|key| format!(", votes for {}", key.node_id)).unwrap_or_default();
                format!("{role:?} in epoch {}{vote}", election.epoch)
            });
        }
        if is_stopped {
            self.say(id, || "stops".to_owned());
            self.kill(id, false);
        }
    }

    fn carry_out(&mut self, id: usize, action: Action) {
        let now = self.now();
        let node = &mut self.nodes[id];
        let raft = node.raft.as_mut().expect("runs");

        match action {
            Action::PersistElectionState(state) => {
                let before = node.election.replace(state);
                self.ledger.require(
                    before.is_none_or(|before| before.epoch <= state.epoch),
                    "MonotonicEpoch",
                );
                raft.step(now, Event::ElectionStatePersisted);
            }
            Action::Sync => {
                let synced = Arrival::Synced { life: node.life, end: raft.log().end().offset.0 };
                let ms = 2 + self.random.below(self.weather.sync_ms + 1);
                self.later(ms as i64, id, synced);
            }
            Action::Send { id: request_id, to, request } => self.send(id, request_id, &to, request),
            Action::Answer { ticket, response } => self.answer(id, ticket, response),
            Action::AnswerWithRecords { ticket, mut response, from, max_bytes } => {
                let mut bytes = Vec::new();
                for entry in raft.log().from(from) {
                    bytes.extend_from_slice(&entry.bytes);
                    if bytes.len() as u64 >= max_bytes {
                        break;
                    }
                }
                response.responses[0].partitions[0].records = Records::Bytes(bytes);
                self.answer(id, ticket, response.into());
            }
            Action::AnswerWithSnapshot { ticket, mut response, bytes, .. } => {
                let piece = raft.log().file[bytes.start as usize..bytes.end as usize].to_vec();
                response.topics[0].partitions[0].unaligned_records = Records::Bytes(piece);
                self.answer(id, ticket, response.into());
            }
            Action::StoreSnapshot { id: snapshot, position, bytes, is_last } => {
                self.ledger.require(raft.role() != Role::Leader, "LeaderNeverLoadSnapshot");
                node.download.truncate(position as usize);
                node.download.extend(bytes);
                if is_last {
                    raft.log_mut().entries.clear();
                    raft.log_mut().begin_at(snapshot, std::mem::take(&mut node.download));
                    self.ledger.snapshot_taken(raft.log());
                    raft.step(now, Event::SnapshotInstalled(raft.log().header()));
                    self.say(id, || {
                        format!("has fetched the snapshot at offset {}", snapshot.end_offset)
                    });
                }
            }
            Action::Warn(why) => self.say(id, || format!("warns: {why}")),
            Action::Fail(why) => {
                self.ledger.require(raft.log().is_full, "NoReplicaFails");
                self.say(id, || format!("fails: {why}"));
                self.kill(id, false);
            }
        }
    }

    fn send(&mut self, node: usize, id: RequestId, to: &HostPort, request: Request) {
        let wants_vote =
            matches!(&request, Request::Vote(vote) if !vote.topics[0].partitions[0].pre_vote);
        let caller = Caller { node, life: self.nodes[node].life, id, wants_vote };
        self.nodes[node].unanswered.insert(id);
        self.later(
            self.nodes[node].config.timeouts.request_ms,
            node,
            Arrival::Response(caller, Err(NoResponse::Lost)),
        );
        let listens = |other: &Node| {
            other.config.is_controller && other.config.local.endpoints[0].port == to.port
        };
        match self.nodes.iter().position(listens) {
            Some(to) => self.transmit(node, to, Arrival::Request(caller, request)),
            None => self.later(1, node, Arrival::Response(caller, Err(NoResponse::Refused))),
        }
    }

    fn answer(&mut self, id: usize, ticket: Ticket, response: Response) {
        let (error, message) = match (self.nodes[id].asked.remove(&ticket), response) {
            (Some(caller), response) => {
                if let Response::Vote(vote) = &response
                    && let vote = &vote.topics[0].partitions[0]
                    && caller.wants_vote
                    && vote.vote_granted
                {
                    let on_disk = self.nodes[id].election.and_then(|state| state.voted);
                    self.ledger.require(
                        on_disk.is_some_and(|key| key.node_id.0 == caller.node as i32),
                        "VoteOnDisk",
                    );
                    self.ledger.voted(
                        vote.leader_epoch,
                        self.nodes[id].config.local.key,
                        caller.node,
                    );
                }
                return self.respond(id, caller, Ok(response));
            }
            (None, Response::AddRaftVoter(it)) => (it.error_code, it.error_message),
            (None, Response::RemoveRaftVoter(it)) => (it.error_code, it.error_message),
            (None, other) => panic!("no caller waits for {other:?}"),
        };

        self.say(id, || {
            format!(
                "answers {} {}",
                ErrorCode::from_code(error).name(),
                message.unwrap_or_default()
            )
        });
    }
}
