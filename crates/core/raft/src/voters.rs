//! Replica keys, voter sets and the protocol version of the quorum (KIP-853).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use headwater_base::config::host_port::HostPort;
use headwater_base::{NodeId, Uuid};

/// A replica of the metadata log: a node and, where it is known, the directory that holds the log.
/// A node whose disk was replaced is another replica (`org.apache.kafka.raft.ReplicaKey`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReplicaKey {
    /// `node.id`.
    pub node_id: NodeId,
    /// `directory.id` of the metadata log directory; [`Uuid::ZERO`] where it is not known
    /// (kraft.version 0).
    pub directory_id: Uuid,
}

impl ReplicaKey {
    /// Creates the identity of a Raft replica from its node id and a known directory id.
    #[must_use]
    pub const fn new(node_id: NodeId, directory_id: Uuid) -> Self {
        Self { node_id, directory_id }
    }

    /// Whether this key matches `replica`. A key without a directory id matches every replica of
    /// its node.
    #[must_use]
    pub fn names(self, replica: ReplicaKey) -> bool {
        self.node_id == replica.node_id
            && (self.directory_id.is_zero() || self.directory_id == replica.directory_id)
    }
}

impl fmt::Display for ReplicaKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.node_id, self.directory_id)
    }
}

/// The feature level `kraft.version`: 0 has a fixed voter set in the configuration, 1 keeps it in
/// the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum KRaftVersion {
    /// Voters come from `controller.quorum.voters`.
    #[default]
    V0,
    /// Voters are control records of the log (KIP-853).
    V1,
}

impl KRaftVersion {
    /// Feature name as in Kafka.
    pub const FEATURE_NAME: &'static str = "kraft.version";

    /// The `kraft.version` level as a number.
    #[must_use]
    pub const fn level(self) -> i16 {
        self as i16
    }

    /// The `kraft.version` with this level, if it is implemented.
    #[must_use]
    pub const fn from_level(level: i16) -> Option<Self> {
        match level {
            0 => Some(Self::V0),
            1 => Some(Self::V1),
            _ => None,
        }
    }
}

/// Where a voter listens on one listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// Listener name, upper case by custom.
    pub name: String,
    /// Host name or address.
    pub host: String,
    /// TCP port.
    pub port: u16,
}

impl Endpoint {
    /// Returns the host and port of the endpoint whose listener name is `listener`.
    pub(crate) fn address_on(endpoints: &[Endpoint], listener: &str) -> Option<HostPort> {
        let endpoint =
            endpoints.iter().find(|endpoint| endpoint.name.eq_ignore_ascii_case(listener))?;
        Some(HostPort { host: endpoint.host.clone(), port: endpoint.port })
    }
}

/// A voter's entry in the voter set (`VoterSet.VoterNode`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterNode {
    pub key: ReplicaKey,
    /// Controller listeners, the preferred one first.
    pub endpoints: Vec<Endpoint>,
    /// The lowest `kraft.version` that the voter supports.
    pub min_kraft_version: i16,
    /// The highest `kraft.version` that the voter supports.
    pub max_kraft_version: i16,
}

impl VoterNode {
    /// The voter's address on a listener.
    #[must_use]
    pub fn address_on(&self, listener: &str) -> Option<HostPort> {
        Endpoint::address_on(&self.endpoints, listener)
    }

    pub(crate) fn supports(&self, version: KRaftVersion) -> bool {
        (self.min_kraft_version..=self.max_kraft_version).contains(&version.level())
    }

    /// Equality that ignores the order of listeners, which Kafka does not preserve.
    pub(crate) fn is_same(&self, other: &VoterNode) -> bool {
        let facts = |it: &VoterNode| {
            (it.key, it.min_kraft_version, it.max_kraft_version, it.endpoints.len())
        };
        facts(self) == facts(other)
            && self.endpoints.iter().all(|endpoint| other.endpoints.contains(endpoint))
    }
}

/// The voters, by node id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoterSet {
    voters: BTreeMap<NodeId, VoterNode>,
}

impl VoterSet {
    /// Creates a voter set. If two voters have the same id, the later one is kept.
    #[must_use]
    pub fn new(voters: impl IntoIterator<Item = VoterNode>) -> Self {
        Self { voters: voters.into_iter().map(|voter| (voter.key.node_id, voter)).collect() }
    }

    /// Voters in the order of their ids.
    pub fn iter(&self) -> impl Iterator<Item = &VoterNode> {
        self.voters.values()
    }

    /// The voter ids in ascending order.
    pub fn ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.voters.keys().copied()
    }

    /// How many voters there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.voters.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// The voter with that id.
    #[must_use]
    pub fn get(&self, node_id: NodeId) -> Option<&VoterNode> {
        self.voters.get(&node_id)
    }

    /// True if this replica votes. A voter whose directory is not known (kraft.version 0) is
    /// matched by its id alone.
    #[must_use]
    pub fn contains(&self, key: ReplicaKey) -> bool {
        self.get(key.node_id).is_some_and(|voter| voter.key.names(key))
    }

    /// A copy of the set in which `voter` is added, or replaces the voter with the same id.
    #[must_use]
    pub fn with_updated(&self, voter: VoterNode) -> Self {
        let mut updated = self.clone();
        updated.voters.insert(voter.key.node_id, voter);
        updated
    }

    /// Whether `granted` contains more than half of the voters. Non-voters do not count.
    #[must_use]
    pub fn is_majority(&self, granted: &BTreeSet<NodeId>) -> bool {
        let votes = self.ids().filter(|id| granted.contains(id)).count();
        votes * 2 > self.len()
    }

    /// Returns the highest value, such as a log end offset, that a majority of voters have reached.
    /// `of` gives each voter's value. `None` if there are no voters.
    pub(crate) fn reached_by_majority<T: Ord + Copy>(
        &self,
        of: impl Fn(&VoterNode) -> T,
    ) -> Option<T> {
        let mut values: Vec<T> = self.iter().map(of).collect();
        values.sort_unstable_by(|a, b| b.cmp(a));
        values.get(self.len() / 2).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(ids: impl IntoIterator<Item = i32>) -> VoterSet {
        VoterSet::new(ids.into_iter().map(|id| VoterNode {
            key: ReplicaKey::new(NodeId(id), Uuid(id as u128)),
            endpoints: vec![],
            min_kraft_version: 0,
            max_kraft_version: 1,
        }))
    }

    #[test]
    fn a_majority_is_more_than_half() {
        for (voters, needed) in [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3)] {
            for votes in 0..=voters {
                let granted = (1..=votes).map(NodeId).collect();
                assert_eq!(
                    set(1..=voters).is_majority(&granted),
                    votes >= needed,
                    "{votes} of {voters}"
                );
            }
        }
        assert!(!set(1..=1).is_majority(&BTreeSet::from([NodeId(2)])), "a stranger's vote");
        assert!(!set([]).is_majority(&BTreeSet::new()), "an empty voter set has no majority");
    }

    #[test]
    fn the_majority_offset_is_held_by_more_than_half() {
        let held = |offsets: &[i64]| {
            set(1..=offsets.len() as i32)
                .reached_by_majority(|voter| offsets[voter.key.node_id.0 as usize - 1])
        };
        assert_eq!(held(&[7]), Some(7));
        assert_eq!(held(&[7, 3]), Some(3));
        assert_eq!(held(&[7, 3, 5]), Some(5));
        assert_eq!(held(&[7, 3, 5, 6]), Some(5));
        assert_eq!(held(&[]), None);
    }

    #[test]
    fn a_voter_is_a_node_with_its_directory() {
        let voters = set(1..=1);
        assert!(voters.contains(ReplicaKey::new(NodeId(1), Uuid(1))));
        assert!(
            !voters.contains(ReplicaKey::new(NodeId(1), Uuid(2))),
            "another disk is another replica"
        );
        assert!(!voters.contains(ReplicaKey::new(NodeId(2), Uuid(1))));
        let mut node = voters.get(NodeId(1)).expect("there").clone();
        node.key.directory_id = Uuid::ZERO;
        assert!(
            voters.with_updated(node).contains(ReplicaKey::new(NodeId(1), Uuid(9))),
            "static voters have none"
        );
    }
}
