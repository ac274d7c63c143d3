//! What the clients of one process know about the brokers of one cluster.
//!
//! | state | event | next |
//! | --- | --- | --- |
//! | any | a response lists the broker | listed |
//! | listed | a Metadata response omits it | unlisted |
//! | any | it is silent, and the other brokers omit it | absent |
//!
//! Only an absent broker loses its connections. An unlisted one may be finishing its requests
//! during a controlled shutdown, or the response may have come from a broker that lags.

use std::collections::BTreeMap;

use headwater_base::config::host_port::HostPort;
use headwater_protocol::messages::metadata_response::MetadataResponse;

/// The number of brokers that are remembered after they have left the cluster.
const MAX_DEPARTED: usize = 256;
/// How long a client's claim to ask about a silent broker keeps other clients from asking.
const CLAIM_MS: u64 = 1_000;

/// Orders the changes of a [`Roster`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Revision(u64);

#[derive(Debug)]
struct Entry {
    address: HostPort,
    /// When the broker was first omitted; `None` while it is listed.
    unlisted_at: Option<Revision>,
    /// When the broker was last declared absent; `None` while it is listed.
    absent_at: Option<Revision>,
}

/// The brokers of a cluster, including those that have left it.
#[derive(Debug, Default)]
pub(crate) struct Roster {
    cluster_id: Option<String>,
    brokers: BTreeMap<i32, Entry>,
    revision: Revision,
    /// The wall-clock time of the last inquiry about each silent broker. The key `None` stands for
    /// the bootstrap addresses that no broker advertises.
    claims: BTreeMap<Option<i32>, i64>,
}

impl Roster {
    pub(crate) fn revision(&self) -> Revision {
        self.revision
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }

    pub(crate) fn cluster_id(&self) -> Option<&str> {
        self.cluster_id.as_deref()
    }

    /// Takes the brokers from a Metadata response. A response of another cluster replaces all that
    /// is known.
    pub(crate) fn apply(&mut self, response: &MetadataResponse) {
        if response.brokers.is_empty() {
            return;
        }
        if self.cluster_id != response.cluster_id {
            let cluster_id = response.cluster_id.clone();
            *self = Roster { cluster_id, revision: self.revision, ..Roster::default() };
        }

        let revision = self.next_revision();
        for entry in self.brokers.values_mut() {
            entry.unlisted_at.get_or_insert(revision);
        }
        for broker in &response.brokers {
            if let Ok(port) = u16::try_from(broker.port) {
                self.list(broker.node_id, HostPort { host: broker.host.clone(), port });
            }
        }

        let mut departed: Vec<_> =
            self.brokers.iter().filter_map(|(id, entry)| Some((entry.unlisted_at?, *id))).collect();
        departed.sort_unstable();
        for (_, id) in departed.iter().rev().skip(MAX_DEPARTED) {
            self.brokers.remove(id);
            self.claims.remove(&Some(*id));
        }
    }

    /// Records that a response names this broker as a member of the cluster.
    pub(crate) fn list(&mut self, id: i32, address: HostPort) {
        self.brokers.insert(id, Entry { address, unlisted_at: None, absent_at: None });
    }

    /// Records that a broker is silent and that the others omit it. Returns whether that is news.
    pub(crate) fn declare_absent(&mut self, id: i32, address: &HostPort) -> bool {
        let is_news = !self.is_absent(address);
        let revision = self.next_revision();
        let unlisted_at = self.brokers.get(&id).and_then(|entry| entry.unlisted_at);

        let entry = Entry {
            address: address.clone(),
            unlisted_at: unlisted_at.or(Some(revision)),
            absent_at: Some(revision),
        };
        self.brokers.insert(id, entry);
        is_news
    }

    /// The id of the broker that advertises `address`. A listed broker is preferred, because it may
    /// have replaced another at the same address.
    pub(crate) fn broker_at(&self, address: &HostPort) -> Option<i32> {
        let matches = self.brokers.iter().filter(|(_, entry)| entry.address == *address);
        matches.min_by_key(|(_, entry)| entry.unlisted_at).map(|(id, _)| *id)
    }

    pub(crate) fn is_absent(&self, address: &HostPort) -> bool {
        self.is_absent_after(address, Revision::default())
    }

    /// Whether the broker at `address` was declared absent after `revision`, and still is.
    pub(crate) fn is_absent_after(&self, address: &HostPort, revision: Revision) -> bool {
        let entry = self.broker_at(address).and_then(|id| self.brokers.get(&id));
        entry.is_some_and(|entry| entry.absent_at > Some(revision))
    }

    /// Whether a broker has left the cluster after `revision`, and has not returned.
    pub(crate) fn has_departure_after(&self, revision: Revision) -> bool {
        self.brokers.values().any(|entry| entry.unlisted_at > Some(revision))
    }

    /// The address of each broker, and whether the broker is listed.
    pub(crate) fn addresses(&self) -> Vec<(HostPort, bool)> {
        let brokers = self.brokers.values();
        brokers.map(|entry| (entry.address.clone(), entry.unlisted_at.is_none())).collect()
    }

    /// The addresses of all other brokers than `ids`, listed or not.
    pub(crate) fn addresses_except(&self, ids: &[i32]) -> Vec<HostPort> {
        let others = self.brokers.iter().filter(|(id, _)| !ids.contains(id));
        others.map(|(_, entry)| entry.address.clone()).collect()
    }

    /// The addresses of the listed brokers. It is empty for a cluster that never had a second
    /// broker, because no other broker could tell anything about the first.
    pub(crate) fn witnesses(&self) -> Vec<HostPort> {
        if self.brokers.len() < 2 {
            return Vec::new();
        }

        let listed = self.brokers.values().filter(|entry| entry.unlisted_at.is_none());
        listed.map(|entry| entry.address.clone()).collect()
    }

    /// Decides which of the clients that wait for a silent broker asks the other brokers about it.
    /// The client whose last inquiry got an answer (`is_holder`) continues. Another takes over if
    /// that one stops, for example because its credentials have expired.
    pub(crate) fn claim(&mut self, broker: Option<i32>, is_holder: bool, now_ms: i64) -> bool {
        let last_ms = self.claims.get(&broker);
        let is_free = last_ms.is_none_or(|last_ms| last_ms.abs_diff(now_ms) >= CLAIM_MS);
        if is_holder || is_free {
            self.claims.insert(broker, now_ms);
        }
        is_holder || is_free
    }

    fn next_revision(&mut self) -> Revision {
        self.revision.0 += 1;
        self.revision
    }
}

#[cfg(test)]
mod tests {
    use headwater_protocol::messages::metadata_response::MetadataResponseBroker;

    use super::*;

    fn address(id: i32) -> HostPort {
        HostPort { host: format!("broker{id}"), port: 9092 }
    }

    fn response(cluster_id: &str, ids: &[i32]) -> MetadataResponse {
        let broker = |id: &i32| MetadataResponseBroker {
            node_id: *id,
            host: address(*id).host,
            port: 9092,
            rack: None,
        };
        MetadataResponse {
            cluster_id: Some(cluster_id.to_owned()),
            brokers: ids.iter().map(broker).collect(),
            ..MetadataResponse::default()
        }
    }

    fn three_brokers() -> Roster {
        let mut roster = Roster::default();
        roster.apply(&response("a", &[1, 2, 3]));
        roster
    }

    #[test]
    fn a_broker_is_absent_from_the_declaration_until_it_is_listed_again() {
        let mut roster = three_brokers();
        let before = roster.revision();

        roster.apply(&response("a", &[1, 2]));
        assert!(roster.has_departure_after(before) && !roster.is_absent(&address(3)));
        assert_eq!(roster.witnesses(), [address(1), address(2)]);

        assert!(roster.declare_absent(3, &address(3)));
        assert!(!roster.declare_absent(3, &address(3)));
        let after = roster.revision();
        roster.apply(&response("a", &[1, 2]));
        assert!(roster.is_absent_after(&address(3), before));
        assert!(!roster.is_absent_after(&address(3), after) && !roster.has_departure_after(after));

        roster.apply(&response("a", &[1, 2, 3]));
        assert!(!roster.is_absent(&address(3)) && !roster.has_departure_after(before));
    }

    #[test]
    fn a_new_broker_or_cluster_at_the_same_address_is_not_absent() {
        let mut roster = three_brokers();
        roster.declare_absent(3, &address(3));
        roster.list(4, address(3));
        assert_eq!(
            (roster.broker_at(&address(3)), roster.is_absent(&address(3))),
            (Some(4), false)
        );

        let mut roster = three_brokers();
        roster.declare_absent(3, &address(3));
        roster.apply(&response("b", &[1]));
        assert!(!roster.is_absent(&address(3)) && roster.witnesses().is_empty());
    }

    #[test]
    fn one_client_at_a_time_asks_about_a_broker() {
        let mut roster = three_brokers();
        assert!(roster.claim(Some(3), false, 5_000));
        assert!(roster.claim(Some(2), false, 5_000));
        assert!(roster.claim(Some(3), true, 5_250));
        assert!(!roster.claim(Some(3), false, 6_200));
        assert!(roster.claim(Some(3), false, 6_250));
        assert!(roster.claim(Some(3), false, 1_000), "the wall clock was set back");
    }

    #[test]
    fn only_the_latest_departures_are_remembered() {
        let mut roster = Roster::default();
        (0..1_000).for_each(|id| roster.apply(&response("a", &[id])));
        assert_eq!(roster.brokers.len(), MAX_DEPARTED + 1);
        assert_eq!(roster.broker_at(&address(998)), Some(998));
    }
}
