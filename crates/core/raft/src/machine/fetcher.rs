//! How a replica discovers and follows the leader. At most one fetch is in flight, and the log does
//! not change meanwhile.
//!
//! | Response | Next |
//! |---|---|
//! | records | append, sync, fetch again |
//! | a diverging epoch | truncate, fetch again |
//! | a snapshot id | download the snapshot |
//! | another leader or epoch | fetch from that leader |
//! | an error, or no response | back off, then alternate between another server and the leader |

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, LeaderEpoch, METADATA_TOPIC, Offset, Uuid, planted};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{
    FetchPartition, FetchRequest, FetchTopic, ReplicaState,
};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_records::{batches, check_fetched};
use headwater_replica::{LogEnd, truncation_offset};

use super::download::Download;
use super::roles::{LeaderInfo, told};
use super::{Action, NEVER, NoResponse, Purpose, Raft, State};
use crate::log::{LogFailure, RaftLog};
use crate::messages::{Response, only};
use crate::snapshot::SnapshotId;

/// The longest time that the leader may hold a fetch (`KafkaRaftClient.MAX_FETCH_WAIT_MS`).
const MAX_WAIT_MS: i64 = 500;
/// Controls the back-off after failed fetches, which is `controller.quorum.retry.backoff.ms`
/// multiplied by `min(1 + failures / PAUSE_STEPS, PAUSE_STEPS)`.
const PAUSE_STEPS: i64 = 10;

#[derive(Debug, Default)]
pub(super) struct Fetcher {
    /// The time of the next fetch; [`NEVER`] while one is in flight.
    next_at_ms: i64,
    /// A fetch from the leader failed, so the next goes to another server, which may know a new
    /// leader.
    asks_others: bool,
    /// The round-robin counter that selects which server other than the leader gets the next Raft
    /// Fetch request.
    turn: usize,
    failures: i64,
    pub download: Option<Download>,
}

impl Fetcher {
    pub(super) fn begin_anew(&mut self) {
        *self = Self { turn: self.turn, failures: self.failures, ..Self::default() };
    }

    pub(super) fn pause_until(&mut self, at_ms: i64) {
        self.next_at_ms = at_ms;
    }
}

/// The reason why a fetch failed.
pub(super) enum FetchFailure {
    /// The response changed this replica's Raft role, so its data is obsolete.
    Outdated,
    /// The destination is not the leader, or is not running.
    NoLeader,
    /// The Raft fetch request got no response.
    Lost,
    /// An error that is logged as a warning and retried.
    Retriable(String),
    /// An error after which this replica must stop.
    Fatal(String),
}

impl From<LogFailure> for FetchFailure {
    fn from(failure: LogFailure) -> Self {
        if failure.is_passing {
            FetchFailure::Retriable(failure.why)
        } else {
            FetchFailure::Fatal(failure.why)
        }
    }
}

pub(super) fn check_error(error_code: i16) -> Result<(), FetchFailure> {
    match ErrorCode::from_code(error_code) {
        ErrorCode::None => Ok(()),
        ErrorCode::UnknownLeaderEpoch
        | ErrorCode::FencedLeaderEpoch
        | ErrorCode::NotLeaderOrFollower
        | ErrorCode::BrokerNotAvailable => Err(FetchFailure::NoLeader),
        error => Err(FetchFailure::Retriable(format!("a controller returned {}", error.name()))),
    }
}

impl<L: RaftLog> Raft<L> {
    /// Whether this replica has reached the high watermark from the leader's last response.
    #[must_use]
    pub fn is_caught_up(&self) -> bool {
        let State::Follower(follower) = &self.state else { return false };
        follower.leader_high_watermark.is_some_and(|leaders| self.high_watermark >= leaders)
    }

    /// The addresses for leader discovery: the other voters and the bootstrap servers.
    pub(super) fn servers(&self) -> Vec<HostPort> {
        let mut servers: Vec<HostPort> =
            self.other_voters().into_iter().map(|(_, address)| address).collect();
        for server in &self.config.bootstrap_servers {
            let is_own = self
                .config
                .local
                .endpoints
                .iter()
                .any(|own| own.host == server.host && own.port == server.port);
            // Skip this node's own address, including one with port 0, which denotes this node on
            // an ephemeral port.
            if !is_own && server.port != 0 && !servers.contains(server) {
                servers.push(server.clone());
            }
        }
        servers
    }

    fn waits_for_disk(&self) -> bool {
        planted!(self.config.planted, VoterFetchesBeforeSync, return false);
        self.syncing.is_some()
    }

    pub(super) fn next_fetch_ms(&self) -> i64 {
        match self.state {
            State::Unattached | State::Follower(_) if !self.waits_for_disk() => {
                self.fetcher.next_at_ms
            }
            _ => NEVER,
        }
    }

    pub(super) fn fetch_if_due(&mut self) {
        if self.now.monotonic_ms < self.next_fetch_ms() {
            return;
        }
        self.fetcher.next_at_ms = NEVER;
        let Some(to) = self.fetch_destination() else { return };
        let purpose = Purpose::Fetch(to.clone());
        match self.fetcher.download {
            Some(download) => self.send(to, purpose, self.snapshot_request(download)),
            None => self.send(to, purpose, self.fetch_request()),
        }
    }

    fn fetch_destination(&mut self) -> Option<HostPort> {
        let leader = self.leader_address();
        if leader.is_some() && !self.fetcher.asks_others {
            return leader;
        }
        let mut others = self.servers();
        others.retain(|server| Some(server) != leader.as_ref());
        self.fetcher.turn.checked_rem(others.len()).map(|at| others.swap_remove(at)).or(leader)
    }

    fn fetch_request(&self) -> FetchRequest {
        let local = self.config.local.key;
        let end = self.log.end();
        let timeouts = self.config.timeouts;

        // Sending a high watermark of −1 makes the leader respond immediately.
        let knows = matches!(
            &self.state,
            State::Follower(it) if it.is_leader_alive && it.leader_high_watermark.is_some()
        );
        let partition = FetchPartition {
            partition: 0,
            current_leader_epoch: self.election.epoch.0,
            fetch_offset: end.offset.0,
            last_fetched_epoch: end.epoch.0,
            partition_max_bytes: self.config.fetch_max_bytes,
            replica_directory_id: local.directory_id,
            high_watermark: if knows { self.high_watermark.0 } else { -1 },
            ..FetchPartition::default()
        };
        let topic = FetchTopic {
            topic: METADATA_TOPIC.to_owned(),
            topic_id: Uuid::METADATA_TOPIC,
            partitions: vec![partition],
        };

        FetchRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica_state: ReplicaState { replica_id: local.node_id.0, ..ReplicaState::default() },
            max_wait_ms: MAX_WAIT_MS.min(timeouts.fetch_ms.min(timeouts.request_ms) / 4) as i32,
            min_bytes: 0,
            max_bytes: self.config.fetch_max_bytes,
            topics: vec![topic],
            ..FetchRequest::default()
        }
    }

    pub(super) fn on_fetch_response(
        &mut self,
        asked: &HostPort,
        response: Result<Response, NoResponse>,
    ) {
        self.fetcher.next_at_ms = self.now.monotonic_ms;
        let outcome = match response {
            Ok(Response::Fetch(response)) => self.on_fetched(&response),
            Ok(Response::FetchSnapshot(response)) => self.on_snapshot_chunk(response),
            Err(NoResponse::Refused) => Err(FetchFailure::NoLeader),
            _ => Err(FetchFailure::Lost),
        };

        let Err(miss) = outcome else {
            self.fetcher.failures = 0;
            return;
        };

        let asked_leader = self.leader_address().as_ref() == Some(asked);
        match (miss, &mut self.state) {
            (FetchFailure::Outdated, _) => return,
            (FetchFailure::NoLeader, State::Follower(follower)) if asked_leader => {
                follower.is_leader_alive = false;
                self.schedule_election();
            }
            (FetchFailure::NoLeader | FetchFailure::Lost, _) => {}
            (FetchFailure::Retriable(why), _) => self.actions.push_back(Action::Warn(why)),
            (FetchFailure::Fatal(why), _) => self.actions.push_back(Action::Fail(why)),
        }

        let fetcher = &mut self.fetcher;
        fetcher.asks_others = asked_leader;
        fetcher.turn = fetcher.turn.wrapping_add(usize::from(!asked_leader));
        fetcher.failures += 1;
        let steps = (1 + fetcher.failures / PAUSE_STEPS).min(PAUSE_STEPS);
        fetcher.next_at_ms += self.config.timeouts.retry_backoff_ms.max(1) * steps;
    }

    /// Checks that a fetch response has no error and comes from the leader that this replica
    /// follows. If so, restarts the fetch timeout.
    pub(super) fn check_fetched_from(
        &mut self,
        told: &LeaderInfo<'_>,
        error_code: i16,
    ) -> Result<(), FetchFailure> {
        if self.apply_leader_info(told) {
            return Err(FetchFailure::Outdated);
        }
        check_error(error_code)?;
        match &mut self.state {
            State::Follower(follower) if told.epoch == self.election.epoch.0 => {
                follower.is_leader_alive = true
            }
            _ => return Err(FetchFailure::NoLeader),
        }
        self.timeout_at_ms = self.now.monotonic_ms + self.config.timeouts.fetch_ms;
        self.lost_elections = 0;
        Ok(())
    }

    fn on_fetched(&mut self, response: &FetchResponse) -> Result<(), FetchFailure> {
        check_error(response.error_code)?;

        let partition = only(&response.responses).and_then(|topic| only(&topic.partitions));
        let partition = partition.ok_or_else(|| {
            FetchFailure::Retriable("a Fetch response names no partition".to_owned())
        })?;
        self.check_fetched_from(&told!(response, partition.current_leader), partition.error_code)?;

        let (diverging, snapshot) = (&partition.diverging_epoch, &partition.snapshot_id);
        if diverging.epoch >= 0 {
            return self.truncate(LogEnd {
                offset: Offset(diverging.end_offset),
                epoch: LeaderEpoch(diverging.epoch),
            });
        }
        if snapshot.epoch >= 0 && snapshot.end_offset >= 0 {
            return self.download(SnapshotId {
                end_offset: Offset(snapshot.end_offset),
                epoch: LeaderEpoch(snapshot.epoch),
            });
        }

        if let Records::Bytes(bytes) = &partition.records
            && !bytes.is_empty()
        {
            self.append_fetched(bytes)?;
        }

        // Adopt the leader's high watermark only after a fetch without divergence, which shows that
        // the local log is a prefix of the leader's.
        if let State::Follower(follower) = &mut self.state
            && partition.high_watermark >= 0
        {
            let leaders = Offset(partition.high_watermark);
            follower.leader_high_watermark = Some(leaders);
            self.high_watermark = self.high_watermark.max(leaders.min(self.log.end().offset));
        }
        Ok(())
    }

    /// Appends fetched records one batch at a time, because a response may be larger than a
    /// segment.
    fn append_fetched(&mut self, bytes: &[u8]) -> Result<(), FetchFailure> {
        let damaged =
            |why: String| FetchFailure::Retriable(format!("what was fetched is damaged: {why}"));
        let fetched = check_fetched(bytes, self.log.end().offset, self.election.epoch)
            .map_err(|error| damaged(error.to_string()))?;
        let fetched = fetched.ok_or_else(|| damaged("it holds no whole batch".to_owned()))?;
        for batch in batches(fetched.bytes).flatten() {
            let offset = batch.base_offset;
            let end = self.log.end().offset;
            if offset != end {
                return Err(damaged(format!(
                    "a batch begins at offset {offset}, and the log ends at {end}"
                )));
            }
            self.log.append_as_follower(batch.bytes(), self.now.wall_ms)?;
            self.history
                .read(&batch)
                .map_err(|error| FetchFailure::Fatal(format!("offset {offset}: {error}")))?;
        }
        Ok(())
    }

    /// The end offset of the prefix that this log shares with the leader's.
    fn common_end(&self, diverging: LogEnd) -> Offset {
        planted!(self.config.planted, VoterTruncatesToWatermark, return self.high_watermark);
        truncation_offset(self.log.end_of_epoch(diverging.epoch), diverging)
    }

    fn truncate(&mut self, diverging: LogEnd) -> Result<(), FetchFailure> {
        let offset = self.common_end(diverging);
        if offset < self.high_watermark {
            return Err(FetchFailure::Fatal(format!(
                "the quorum's leader asks to truncate the metadata log at offset {offset}, and \
                 records below {} are committed",
                self.high_watermark
            )));
        }
        debug_assert!(
            self.syncing.is_none() || self.has_planted_bug(),
            "a truncation during a sync"
        );
        self.log.truncate_to(offset, self.now.wall_ms)?;
        let end = self.log.end().offset;
        self.durable_end_offset = self.durable_end_offset.min(end);
        planted!(self.config.planted, VotersSurviveTruncation, return Ok(()));
        self.history.truncate_to(end);
        Ok(())
    }
}
