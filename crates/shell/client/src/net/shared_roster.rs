//! Shares a [`Roster`] among the clients of one process, on all its threads.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use headwater_runtime::Runtime;
use headwater_runtime::sync::{Notify, lock};

use crate::config::ClientConfig;
use crate::machine::roster::Roster;

/// Clients share a roster only if they have the same bootstrap addresses and security protocol, and
/// so see the same listener. Their credentials may differ, because every user gets the same brokers
/// in a Metadata response, and a failed authentication is never recorded.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    addresses: Vec<String>,
    is_encrypted: bool,
    uses_sasl: bool,
    controllers: bool,
}

#[derive(Default)]
struct Rosters(Mutex<BTreeMap<Key, Weak<SharedRoster>>>);

/// A roster, which lives as long as one of its clients does.
#[derive(Default)]
pub(super) struct SharedRoster {
    roster: Mutex<Roster>,
    /// Notified when a broker is declared absent.
    pub(super) declared: Notify,
}

impl SharedRoster {
    /// The roster of the process's clients that connect as `config` says.
    pub(super) fn of(runtime: &Runtime, config: &ClientConfig) -> Arc<SharedRoster> {
        let mut addresses: Vec<String> = config.bootstrap.iter().map(ToString::to_string).collect();
        addresses.sort_unstable();
        let key = Key {
            addresses,
            is_encrypted: config.bootstrap.is_encrypted(),
            uses_sasl: config.bootstrap.security.login.is_some(),
            controllers: config.controllers,
        };

        let rosters = runtime.process_local::<Rosters>();
        let mut rosters = lock(&rosters.0);
        if let Some(roster) = rosters.get(&key).and_then(Weak::upgrade) {
            return roster;
        }

        rosters.retain(|_, roster| roster.strong_count() > 0);
        let roster = Arc::default();
        rosters.insert(key, Arc::downgrade(&roster));
        roster
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Roster> {
        lock(&self.roster)
    }

    /// Locks the roster if it describes the cluster with this id. A client that knows no id yet
    /// passes `None`, and gets the roster in any case.
    pub(super) fn lock_for(&self, cluster_id: Option<&str>) -> Option<MutexGuard<'_, Roster>> {
        Some(self.lock()).filter(|roster| cluster_id.is_none() || roster.cluster_id() == cluster_id)
    }
}
