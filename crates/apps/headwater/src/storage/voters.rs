//! Parses the initial voters of a dynamic quorum from the command line (`DynamicVoter`,
//! `DynamicVoters`).

use std::collections::BTreeSet;
use std::num::ParseIntError;

use headwater_base::{NodeId, Uuid};
use headwater_raft::{Endpoint, ReplicaKey, VoterNode, VoterSet};

use crate::failure::Failure;

/// One voter: `id@host:port:directory`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    pub node_id: NodeId,
    /// The voter's host, without IPv6 brackets.
    pub host: String,
    /// Port of its controller listener.
    pub port: u16,
    /// Id of its metadata directory.
    pub directory_id: Uuid,
}

/// Why a voter cannot be parsed, with Kafka's messages.
#[derive(Debug, thiserror::Error)]
enum VoterError {
    #[error("No @ found in dynamic voter string.")]
    MissingAtSign,
    #[error("Invalid @ at beginning of dynamic voter string.")]
    MissingNodeId,
    #[error("Failed to parse node id in dynamic voter string.")]
    MalformedNodeId(#[source] ParseIntError),
    #[error("Invalid negative node id {0} in dynamic voter string.")]
    NegativeNodeId(i32),
    #[error("No hostname found after node id.")]
    MissingHost,
    #[error("Hostname began with left bracket, but no right bracket was found.")]
    UnclosedBracket,
    #[error("No colon following hostname could be found.")]
    MissingPort,
    #[error("Port section must start with a colon.")]
    MissingColonAfterBracket,
    #[error("No colon following port could be found.")]
    MissingDirectoryId,
    #[error("Failed to parse port in dynamic voter string.")]
    MalformedPort(#[source] ParseIntError),
    #[error("Invalid port {0} in dynamic voter string.")]
    PortOutOfRange(i32),
    #[error("Failed to parse directory ID in dynamic voter string.")]
    MalformedDirectoryId,
}

impl Voter {
    fn parse(text: &str) -> Result<Self, VoterError> {
        let text = text.trim();
        let (id, rest) = text.split_once('@').ok_or(VoterError::MissingAtSign)?;
        if id.is_empty() {
            return Err(VoterError::MissingNodeId);
        }
        let node_id: i32 = id.parse().map_err(VoterError::MalformedNodeId)?;
        if node_id < 0 {
            return Err(VoterError::NegativeNodeId(node_id));
        }
        if rest.is_empty() {
            return Err(VoterError::MissingHost);
        }
        let (host, rest) = match rest.strip_prefix('[') {
            Some(rest) => rest.split_once(']').ok_or(VoterError::UnclosedBracket)?,
            None => {
                let end = rest.find(':').ok_or(VoterError::MissingPort)?;
                rest.split_at(end)
            }
        };
        let rest = rest.strip_prefix(':').ok_or(VoterError::MissingColonAfterBracket)?;
        let (port, directory_id) = rest.split_once(':').ok_or(VoterError::MissingDirectoryId)?;
        let port: i32 = port.parse().map_err(VoterError::MalformedPort)?;
        let port = u16::try_from(port).map_err(|_| VoterError::PortOutOfRange(port))?;
        let directory_id = directory_id.parse().map_err(|_| VoterError::MalformedDirectoryId)?;
        Ok(Self { node_id: NodeId(node_id), host: host.to_owned(), port, directory_id })
    }
}

/// Parses a comma-separated list of voters.
pub fn parse(text: &str) -> Result<Vec<Voter>, Failure> {
    let mut voters = Vec::new();
    let mut ids = BTreeSet::new();
    for entry in text.split(',').filter(|entry| !entry.trim().is_empty()) {
        let voter = Voter::parse(entry).map_err(Failure::of)?;
        if !ids.insert(voter.node_id) {
            return Err(Failure(format!(
                "Node id {} was specified more than once.",
                voter.node_id
            )));
        }
        voters.push(voter);
    }
    if voters.is_empty() {
        return Err(Failure("No voters given.".to_owned()));
    }
    Ok(voters)
}

/// The set of voters with which the metadata log begins.
pub fn voter_set(voters: &[Voter], listener: &str) -> VoterSet {
    VoterSet::new(voters.iter().map(|voter| VoterNode {
        key: ReplicaKey::new(voter.node_id, voter.directory_id),
        endpoints: vec![Endpoint {
            name: listener.to_owned(),
            host: voter.host.clone(),
            port: voter.port,
        }],
        min_kraft_version: 0,
        max_kraft_version: 1,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voters_are_parsed_or_rejected() {
        let id = "JEXY6aqzQY-32P5TStzaFg";
        let voters = parse(&format!("0@example.com:8082:{id},1@[::1]:8083:{id}")).expect("valid");
        assert_eq!(
            (voters[1].node_id, voters[1].host.as_str(), voters[1].port),
            (NodeId(1), "::1", 8083)
        );

        let cases = [
            ("", "No voters given."),
            ("1", "No @ found in dynamic voter string."),
            ("@h:1:x", "Invalid @ at beginning of dynamic voter string."),
            ("x@h:1:x", "Failed to parse node id in dynamic voter string."),
            ("-1@h:1:x", "Invalid negative node id -1 in dynamic voter string."),
            ("1@", "No hostname found after node id."),
            ("1@[::1", "Hostname began with left bracket, but no right bracket was found."),
            ("1@host", "No colon following hostname could be found."),
            ("1@[::1]9", "Port section must start with a colon."),
            ("1@localhost:9093", "No colon following port could be found."),
            ("1@h:x:y", "Failed to parse port in dynamic voter string."),
            ("1@h:70000:y", "Invalid port 70000 in dynamic voter string."),
            ("1@h:1:y", "Failed to parse directory ID in dynamic voter string."),
            (
                "1@h:1:JEXY6aqzQY-32P5TStzaFg,1@h:2:JEXY6aqzQY-32P5TStzaFg",
                "Node id 1 was specified more than once.",
            ),
        ];
        for (text, message) in cases {
            assert_eq!(parse(text).map_err(|failure| failure.0), Err(message.to_owned()), "{text}");
        }
    }
}
