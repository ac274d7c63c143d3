//! Why a partition has no leader.

use headwater_client::admin::PartitionDescription;

use crate::view::View;
use crate::words::listed;

/// Why a partition has no leader. The variants are ordered from most to least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LeaderlessCause {
    /// No replica is known to have all committed records.
    NoElectableReplica,
    /// The electable replicas on running brokers are in offline log directories.
    DirectoryOffline,
    /// The brokers of all electable replicas are down.
    BrokersDown,
    NoController,
    /// The leader is down, and its session has not expired.
    LeaderNotFenced,
    /// An electable replica is on a running broker, but has not been elected yet.
    ElectionPending,
}

impl LeaderlessCause {
    /// Determines why a partition has no leader, and which brokers are involved.
    pub fn of(partition: &PartitionDescription, view: &View) -> (Self, Vec<i32>) {
        let eligible = partition.eligible_leader_replicas.iter().flatten();
        let mut electable: Vec<i32> = partition.isr.iter().chain(eligible).copied().collect();
        if electable.is_empty() {
            electable.extend(partition.last_known_elr.iter().flatten());
        }
        electable.sort_unstable();
        let running: Vec<i32> = electable.iter().copied().filter(|id| view.is_up(*id)).collect();
        let can_elect = running.iter().any(|id| !partition.offline.contains(id));
        match partition.leader {
            _ if electable.is_empty() => {
                let lost = partition.offline.iter().copied().filter(|id| view.is_up(*id));
                (Self::NoElectableReplica, lost.collect())
            }
            _ if running.is_empty() => (Self::BrokersDown, electable),
            _ if !can_elect => (Self::DirectoryOffline, running),
            _ if view.leader.is_none() => (Self::NoController, Vec::new()),
            Some(leader) => (Self::LeaderNotFenced, vec![leader]),
            None => (Self::ElectionPending, Vec::new()),
        }
    }

    /// The cause's name in JSON output.
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoElectableReplica => "no_electable_replica",
            Self::DirectoryOffline => "directory_offline",
            Self::BrokersDown => "brokers_down",
            Self::NoController => "no_controller",
            Self::LeaderNotFenced => "leader_not_fenced",
            Self::ElectionPending => "election_pending",
        }
    }

    /// A human-readable explanation, in short lines.
    pub fn explanation(self, brokers: &[i32]) -> Vec<String> {
        let (any, all) = (listed(brokers, "or"), listed(brokers, "and"));
        match self {
            Self::NoElectableReplica => {
                let lost = (!brokers.is_empty())
                    .then(|| format!("the log on broker {all} is lost or offline"));
                let rest = [
                    "no replica is known to have all committed records; to elect one",
                    "and risk their loss: kafka-leader-election --election-type unclean",
                ];
                lost.into_iter().chain(rest.map(str::to_owned)).collect()
            }
            Self::DirectoryOffline => vec![
                format!("waiting for an offline log directory of broker {any}:"),
                "no other running replica is known to have all committed records".to_owned(),
            ],
            Self::BrokersDown => vec![
                format!("waiting for broker {any}:"),
                "no running replica is known to have all committed records".to_owned(),
            ],
            Self::NoController => vec!["waiting for a controller to elect a leader".to_owned()],
            Self::LeaderNotFenced => {
                vec![format!("waiting for the session of broker {any} to expire")]
            }
            Self::ElectionPending => {
                vec!["waiting for the controller to elect a leader".to_owned()]
            }
        }
    }
}
