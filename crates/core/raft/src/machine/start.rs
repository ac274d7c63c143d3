//! Startup from the stored state, and shutdown.

use std::collections::{BTreeMap, VecDeque};

use headwater_base::{Offset, planted};

use super::fetcher::Fetcher;
use super::{Config, Now, Raft, State};
use crate::election_state::ElectionState;
use crate::history::VoterHistory;
use crate::log::RaftLog;
use crate::voters::ReplicaKey;

/// Why this replica cannot take part in the quorum.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StartError {
    /// No voters and no bootstrap servers are known.
    #[error(
        "nothing says who votes in the metadata quorum: format the directory with --standalone, or \
         set controller.quorum.voters"
    )]
    NoVoters,
    /// This replica is not among the quorum's voters, and no other node is a voter either.
    #[error(
        "replica {local} is not among the voters of the metadata quorum ({})",
        .voters.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    )]
    NotAVoter {
        /// The node id and directory id of the local replica, which is not in the voter set.
        local: ReplicaKey,
        /// The metadata quorum's known voters, which do not include this replica.
        voters: Vec<ReplicaKey>,
    },
    /// The node does not support the finalized kraft.version.
    #[error("kraft.version {finalized} is finalized and this node supports {min} to {max}")]
    KRaftVersion {
        /// The finalized `kraft.version`.
        finalized: i16,
        /// The lowest supported `kraft.version`.
        min: i16,
        /// The highest supported `kraft.version`.
        max: i16,
    },
    /// The leader epoch has reached its maximum value.
    #[error("the quorum's epoch cannot grow any more")]
    EpochsExhausted,
}

impl<L: RaftLog> Raft<L> {
    /// Creates a machine from the stored log, voter history and `quorum-state`. It writes nothing
    /// before its first step.
    ///
    /// # Errors
    /// When this replica must not or cannot take part.
    pub fn start(
        config: Config,
        log: L,
        history: VoterHistory,
        stored: Option<ElectionState>,
        now: Now,
    ) -> Result<Self, StartError> {
        let persisted = stored.unwrap_or(ElectionState::INITIAL);
        let last_epoch = log.end().epoch;
        // Use the log's last epoch if it is later than the one in `quorum-state`, which happens if
        // that file was lost or restored from an older copy.
        let election =
            if last_epoch > persisted.epoch { ElectionState::of(last_epoch) } else { persisted };
        let in_snapshot =
            log.snapshots().last().map_or(Offset::ZERO, |latest| latest.id.end_offset);

        let mut raft = Raft {
            config,
            history,
            state: State::Unattached,
            timeout_at_ms: now.monotonic_ms,
            election,
            persisted,
            leader_endpoints: Vec::new(),
            lost_elections: 0,
            high_watermark: in_snapshot.min(log.end().offset),
            // Treat the whole log as unsynced at startup, because the writes of a killed process
            // may be only in the page cache.
            durable_end_offset: log.start_offset(),
            syncing: None,
            fetcher: Fetcher::default(),
            requests: BTreeMap::new(),
            next_request: 0,
            stop_at_ms: None,
            is_superseded: false,
            now,
            actions: VecDeque::new(),
            log,
        };

        raft.check_start()?;
        if !raft.is_only_voter() {
            raft.resume();
        }
        Ok(raft)
    }

    fn check_start(&self) -> Result<(), StartError> {
        let local = &self.config.local;
        let version = self.membership().kraft_version;
        if !local.supports(version) {
            let (min, max) = (local.min_kraft_version, local.max_kraft_version);
            return Err(StartError::KRaftVersion { finalized: version.level(), min, max });
        }
        if self.election.epoch.0 == i32::MAX {
            return Err(StartError::EpochsExhausted);
        }
        match self.voters() {
            _ if self.is_voter() || !self.servers().is_empty() => Ok(()),
            voters if voters.is_empty() => Err(StartError::NoVoters),
            voters => Err(StartError::NotAVoter {
                local: local.key,
                voters: voters.iter().map(|it| it.key).collect(),
            }),
        }
    }

    /// Enters the initial Raft role after a restart. A former leader moves to the next epoch
    /// instead of resuming its own: a power loss may have dropped records, and an offset and epoch
    /// must identify a single record.
    fn resume(&mut self) {
        planted!(
            self.config.planted,
            LeaderContinuesEpoch,
            self.election.leader_id == Some(self.local_id()),
            {
                self.persisted = ElectionState::INITIAL;
                return self.become_leader([self.local_id()].into());
            }
        );
        match self.election.leader_id {
            Some(leader) if leader != self.local_id() => return self.follow(leader, Vec::new()),
            Some(_) => self.enter_next_epoch(),
            None => self.enter(State::Unattached),
        }
        self.schedule_election();
    }

    /// Starts a graceful shutdown. A leader resigns and stays up to vote for its successor, because
    /// Kafka's followers reject each other's pre-votes until they time out.
    pub(super) fn on_shutdown(&mut self) {
        let hands_over = matches!(self.state, State::Leader(_)) && !self.is_only_voter();
        let stay_ms = if hands_over { self.config.timeouts.election_ms } else { 0 };
        self.stop_at_ms = Some(self.now.monotonic_ms + stay_ms);
        self.resign();
    }

    /// Whether [`Event::Shutdown`](super::Event::Shutdown) is complete: this replica follows
    /// another leader, or the shutdown deadline has passed.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        let has_successor = matches!(self.state, State::Follower(_));
        self.stop_at_ms.is_some_and(|at_ms| has_successor || at_ms <= self.now.monotonic_ms)
    }
}
