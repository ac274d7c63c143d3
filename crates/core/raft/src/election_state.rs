//! `quorum-state`: the file in which a replica remembers its epoch, its vote and the leader it
//! knows (`QuorumStateData`, `FileQuorumStateStore`).
//!
//! Data version 0 is used with `kraft.version` 0 and has three extra fields that Kafka writes but
//! never reads. Version 1 is used with `kraft.version` 1 and adds the voted candidate's directory
//! id. A replica that loses this file may vote twice in one epoch, so the file is replaced
//! atomically and synced before any action that depends on it.

use std::fmt::Write as _;

use headwater_base::uuid::ParseUuidError;
use headwater_base::{LeaderEpoch, NodeId, Uuid};
use serde_json::Value;

use crate::voters::{KRaftVersion, ReplicaKey};

/// The file name within the metadata log's directory.
pub const FILE_NAME: &str = "quorum-state";
/// The temporary file to which a new election state is written before it is renamed to
/// [`FILE_NAME`].
pub const TEMPORARY_FILE_NAME: &str = "quorum-state.tmp";

/// A replica's vote and known leader in an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionState {
    /// The epoch; 0 before the first election.
    pub epoch: LeaderEpoch,
    /// The leader of the stored epoch, if known.
    pub leader_id: Option<NodeId>,
    /// The candidate that got this replica's vote in the stored epoch.
    pub voted: Option<ReplicaKey>,
}

/// Why `quorum-state` cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum QuorumStateError {
    #[error("{FILE_NAME} is damaged: {cause}")]
    Json { cause: serde_json::Error },
    #[error("{FILE_NAME} is damaged: data_version {data_version} is none of 0 and 1")]
    UnknownVersion { data_version: i64 },
    #[error("{FILE_NAME} is damaged: leaderEpoch {epoch} is negative")]
    NegativeEpoch { epoch: i64 },
    #[error("{FILE_NAME} is damaged: {field} is missing")]
    MissingField { field: &'static str },
    #[error("{FILE_NAME} is damaged: {field} is {value}")]
    InvalidField { field: &'static str, value: String },
    #[error("{FILE_NAME} is damaged: votedDirectoryId: {cause}")]
    DirectoryId { cause: ParseUuidError },
}

impl ElectionState {
    /// The state of a replica that never took part in an election.
    pub const INITIAL: ElectionState = ElectionState::of(LeaderEpoch(0));

    /// Creates the election state for `epoch`, with no vote and no known leader.
    pub(crate) const fn of(epoch: LeaderEpoch) -> Self {
        Self { epoch, leader_id: None, voted: None }
    }

    /// The content of the file, one line of JSON as Kafka writes it. `voters` appear in data
    /// version 0 only.
    #[must_use]
    pub fn to_file(
        self,
        version: KRaftVersion,
        voters: impl IntoIterator<Item = NodeId>,
    ) -> String {
        let leader = self.leader_id.unwrap_or(NodeId::NONE);
        let voted = self.voted.map_or(NodeId::NONE, |key| key.node_id);

        let mut text = String::new();
        text.push('{');
        if version == KRaftVersion::V0 {
            // Write an empty cluster id, as Kafka does.
            text.push_str("\"clusterId\":\"\",");
        }
        // Ignore the result of `write!`, because writing to a `String` cannot fail.
        let _ = write!(
            text,
            "\"leaderId\":{leader},\"leaderEpoch\":{},\"votedId\":{voted}",
            self.epoch
        );

        match version {
            KRaftVersion::V0 => {
                text.push_str(",\"appliedOffset\":0,\"currentVoters\":[");
                for (i, voter) in voters.into_iter().enumerate() {
                    let comma = if i == 0 { "" } else { "," };
                    let _ = write!(text, "{comma}{{\"voterId\":{voter}}}");
                }
                text.push(']');
            }
            KRaftVersion::V1 => {
                let directory = self.voted.map_or(Uuid::ZERO, |key| key.directory_id);
                let _ = write!(text, ",\"votedDirectoryId\":\"{directory}\"");
            }
        }

        let _ = write!(text, ",\"data_version\":{}}}", version.level());
        text
    }

    /// Parses a `quorum-state` file of data version 0 or 1.
    ///
    /// # Errors
    /// Names the missing or invalid field. A replica with a corrupt file must not start, because
    /// its vote is unknown.
    pub fn from_file(text: &str) -> Result<ElectionState, QuorumStateError> {
        let json: Value =
            serde_json::from_str(text).map_err(|cause| QuorumStateError::Json { cause })?;
        let data_version = integer(&json, "data_version", i64::from(i16::MAX))?;
        if !(0..=1).contains(&data_version) {
            return Err(QuorumStateError::UnknownVersion { data_version });
        }
        let epoch = integer(&json, "leaderEpoch", i64::from(i32::MAX))?;
        if epoch < 0 {
            return Err(QuorumStateError::NegativeEpoch { epoch });
        }
        let leader = node(&json, "leaderId")?;
        let voted = match node(&json, "votedId")? {
            None => None,
            Some(node_id) if data_version == 0 => Some(ReplicaKey::new(node_id, Uuid::ZERO)),
            Some(node_id) => Some(ReplicaKey::new(node_id, directory(&json)?)),
        };
        Ok(ElectionState { epoch: LeaderEpoch(epoch as i32), leader_id: leader, voted })
    }
}

fn integer(json: &Value, field: &'static str, max: i64) -> Result<i64, QuorumStateError> {
    let value = json.get(field).ok_or(QuorumStateError::MissingField { field })?;
    let number = value.as_i64().filter(|number| (-max..=max).contains(number));
    number.ok_or_else(|| QuorumStateError::InvalidField { field, value: value.to_string() })
}

fn node(json: &Value, field: &'static str) -> Result<Option<NodeId>, QuorumStateError> {
    let id = integer(json, field, i64::from(i32::MAX))? as i32;
    match id {
        -1 => Ok(None),
        id if id >= 0 => Ok(Some(NodeId(id))),
        id => Err(QuorumStateError::InvalidField { field, value: id.to_string() }),
    }
}

fn directory(json: &Value) -> Result<Uuid, QuorumStateError> {
    match json.get("votedDirectoryId") {
        Some(Value::String(text)) => {
            text.parse().map_err(|cause| QuorumStateError::DirectoryId { cause })
        }
        Some(other) => Err(QuorumStateError::InvalidField {
            field: "votedDirectoryId",
            value: other.to_string(),
        }),
        None => Err(QuorumStateError::MissingField { field: "votedDirectoryId" }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn leader(epoch: i32) -> ElectionState {
        ElectionState { epoch: LeaderEpoch(epoch), leader_id: Some(NodeId(1)), voted: None }
    }

    #[test]
    fn both_versions_are_byte_for_byte_what_kafka_wrote() {
        let static_voters = r#"{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":0}"#;
        assert_eq!(leader(1).to_file(KRaftVersion::V0, [NodeId(1)]), static_voters);
        assert_eq!(ElectionState::from_file(static_voters).expect("a valid file"), leader(1));
        let standalone = r#"{"leaderId":1,"leaderEpoch":2,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}"#;
        assert_eq!(leader(2).to_file(KRaftVersion::V1, []), standalone);
        assert_eq!(ElectionState::from_file(standalone).expect("a valid file"), leader(2));
    }

    #[test]
    fn a_vote_survives_in_both_versions() {
        let voted = |directory| ElectionState {
            epoch: LeaderEpoch(7),
            leader_id: None,
            voted: Some(ReplicaKey::new(NodeId(3), directory)),
        };
        let text = voted(Uuid(99)).to_file(KRaftVersion::V1, []);
        assert_eq!(ElectionState::from_file(&text).expect("a valid file"), voted(Uuid(99)));
        let text = voted(Uuid(99)).to_file(KRaftVersion::V0, [NodeId(3), NodeId(4)]);
        assert_eq!(
            ElectionState::from_file(&text).expect("a valid file"),
            voted(Uuid::ZERO),
            "version 0 knows no directories"
        );
    }

    #[test]
    fn damage_names_the_field() {
        let cases = [
            ("", "EOF while parsing a value at line 1 column 0"),
            ("{}", "data_version is missing"),
            (r#"{"data_version":2}"#, "data_version 2 is none of 0 and 1"),
            (r#"{"data_version":1,"leaderEpoch":-1}"#, "leaderEpoch -1 is negative"),
            (r#"{"data_version":1,"leaderEpoch":1,"leaderId":-2}"#, "leaderId is -2"),
            (r#"{"data_version":1,"leaderEpoch":1,"leaderId":1}"#, "votedId is missing"),
            (
                r#"{"data_version":1,"leaderEpoch":1,"leaderId":1,"votedId":1}"#,
                "votedDirectoryId is missing",
            ),
            (
                r#"{"data_version":1,"leaderEpoch":99999999999,"leaderId":1,"votedId":1}"#,
                "leaderEpoch is 99999999999",
            ),
        ];
        for (text, expected) in cases {
            assert_eq!(
                ElectionState::from_file(text).expect_err(text).to_string(),
                format!("quorum-state is damaged: {expected}"),
                "{text}"
            );
        }
    }
}
