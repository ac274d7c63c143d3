//! The control records that Raft writes to the metadata log between metadata records, such as
//! leader changes and voter sets.
//!
//! A control record's key holds its type, and its value is a separately versioned message.
//! [`LeaderChangeMessage`] is written in version 0 under both `kraft.version` 0 and 1, as in Apache
//! Kafka 4.3.

use std::fmt;

use headwater_base::NodeId;
use headwater_protocol::data::kraft_version_record::KRaftVersionRecord;
use headwater_protocol::data::leader_change_message::{self, LeaderChangeMessage};
use headwater_protocol::data::snapshot_footer_record::SnapshotFooterRecord;
use headwater_protocol::data::snapshot_header_record::SnapshotHeaderRecord;
use headwater_protocol::data::voters_record::{self, VotersRecord};
use headwater_protocol::{DecodeError, Reader, Writer};
use headwater_records::control::ControlType;
use headwater_records::{BatchBuilder, BatchOptions, BatchView, RecordsError, Scratch};

use crate::voters::{Endpoint, KRaftVersion, ReplicaKey, VoterNode, VoterSet};

/// Version of every control record that is written.
const VERSION: i16 = 0;

/// The maximum uncompressed size of a metadata batch. Kafka does not compress this log.
pub(crate) const MAX_RECORDS_BYTES: usize = 8 * crate::MAX_BATCH_BYTES;

/// A control record of the metadata log or of a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ControlRecord {
    /// The control record that a newly elected Raft leader writes at the start of its epoch.
    LeaderChange {
        /// The leader of the epoch.
        leader_id: NodeId,
        /// The node ids of all voters when the leader was elected, whether or not they voted for
        /// it.
        voters: Vec<NodeId>,
        /// The voters that voted for the leader.
        granting_voters: Vec<NodeId>,
    },
    /// The first record of a metadata snapshot file.
    SnapshotHeader {
        /// The timestamp of the last log record that the snapshot covers, in milliseconds.
        last_contained_log_timestamp_ms: i64,
    },
    /// The last record of a metadata snapshot.
    SnapshotFooter,
    /// The finalized `kraft.version` from this record's offset on.
    KRaftVersion(i16),
    /// The voter set from this record's offset on.
    Voters(VoterSet),
    /// A control record type that the quorum does not use.
    Other,
}

/// Why a control record cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ControlError {
    /// The batch's records cannot be read.
    #[error(transparent)]
    Records(RecordsError),
    /// A control record without key or value.
    #[error("control record without key or value")]
    Missing,
    /// The control record's value is malformed.
    #[error("control record: {0}")]
    Decode(DecodeError),
    /// A LeaderChangeMessage has a version that is not implemented.
    #[error("control record: LeaderChangeMessage has version {0}")]
    UnknownLeaderChangeVersion(i16),
    /// The record finalizes a level of `kraft.version` that is not implemented.
    #[error("kraft.version {0} is not known")]
    UnknownKRaftVersion(i16),
}

impl From<RecordsError> for ControlError {
    fn from(error: RecordsError) -> Self {
        ControlError::Records(error)
    }
}

impl From<DecodeError> for ControlError {
    fn from(error: DecodeError) -> Self {
        ControlError::Decode(error)
    }
}

/// Builds the LeaderChange control batch that starts a leader epoch. `quorum` adds `kraft.version`
/// and the voter set if the log lacks them (KIP-853).
pub(crate) fn begin_epoch_batch(
    now_ms: i64,
    leader_id: NodeId,
    voters: impl Iterator<Item = NodeId>,
    granting_voters: impl Iterator<Item = NodeId>,
    quorum: Option<(KRaftVersion, &VoterSet)>,
) -> Vec<u8> {
    let voter = |id: NodeId| leader_change_message::Voter { voter_id: id.0, ..Default::default() };
    let message = LeaderChangeMessage {
        version: VERSION,
        leader_id: leader_id.0,
        voters: voters.map(voter).collect(),
        granting_voters: granting_voters.map(voter).collect(),
    };
    let mut batch = BatchBuilder::new(BatchOptions { control: true, ..BatchOptions::default() });
    append(&mut batch, now_ms, ControlType::LeaderChange, |w| message.encode(w, VERSION));
    if let Some((version, voters)) = quorum {
        append_quorum(&mut batch, now_ms, version, Some(voters));
    }
    batch.build()
}

/// Builds the control batch that changes the voter set and, optionally, `kraft.version` (KIP-853).
pub(crate) fn voters_batch(
    now_ms: i64,
    version: Option<KRaftVersion>,
    voters: &VoterSet,
) -> Vec<u8> {
    let mut batch = BatchBuilder::new(BatchOptions { control: true, ..BatchOptions::default() });
    match version {
        Some(version) => append_quorum(&mut batch, now_ms, version, Some(voters)),
        None => append_voters(&mut batch, now_ms, voters),
    }
    batch.build()
}

/// Appends a snapshot's header record and, for `kraft.version` 1, the version and voters records.
/// Returns the number of records.
pub(crate) fn append_snapshot_header(
    batch: &mut BatchBuilder,
    now_ms: i64,
    last_contained_log_timestamp: i64,
    quorum: Option<(KRaftVersion, Option<&VoterSet>)>,
) -> i32 {
    let header = SnapshotHeaderRecord { version: VERSION, last_contained_log_timestamp };
    append(batch, now_ms, ControlType::SnapshotHeader, |w| header.encode(w, VERSION));
    if let Some((version, voters)) = quorum {
        append_quorum(batch, now_ms, version, voters);
    }
    batch.record_count()
}

/// Adds the footer of a checkpoint.
pub(crate) fn append_snapshot_footer(batch: &mut BatchBuilder, now_ms: i64) {
    let footer = SnapshotFooterRecord { version: VERSION };
    append(batch, now_ms, ControlType::SnapshotFooter, |w| footer.encode(w, VERSION));
}

fn append_quorum(
    batch: &mut BatchBuilder,
    now_ms: i64,
    version: KRaftVersion,
    voters: Option<&VoterSet>,
) {
    let record = KRaftVersionRecord { version: VERSION, kraft_version: version.level() };
    append(batch, now_ms, ControlType::KRaftVersion, |w| record.encode(w, VERSION));
    if let Some(voters) = voters {
        append_voters(batch, now_ms, voters);
    }
}

fn append_voters(batch: &mut BatchBuilder, now_ms: i64, voters: &VoterSet) {
    let record = voters_record(voters);
    append(batch, now_ms, ControlType::KRaftVoters, |w| record.encode(w, VERSION));
}

fn append<E: fmt::Debug>(
    batch: &mut BatchBuilder,
    now_ms: i64,
    record_type: ControlType,
    encode: impl FnOnce(&mut Writer) -> Result<(), E>,
) {
    let mut value = Writer::new();
    encode(&mut value).expect("version 0 has every field that is set");
    batch.append(now_ms, Some(&record_type.key()), Some(&value.into_bytes()), &[]);
}

/// The records of a control batch.
///
/// # Errors
/// If a record is malformed. The batch's checksum is not verified.
pub fn decode_batch(batch: &BatchView<'_>) -> Result<Vec<ControlRecord>, ControlError> {
    let mut records = Vec::new();
    let mut space = Vec::new();
    for record in batch.records(&mut Scratch::new(), &mut space, MAX_RECORDS_BYTES)? {
        let record = record?;
        let (Some(key), Some(value)) = (record.key, record.value) else {
            return Err(ControlError::Missing);
        };
        records.push(decode(key, value)?);
    }
    Ok(records)
}

fn decode(key: &[u8], value: &[u8]) -> Result<ControlRecord, ControlError> {
    let mut r = Reader::new(value);

    Ok(match ControlType::from_key(key) {
        Some(ControlType::LeaderChange) => {
            // Decode the LeaderChange message with the version stored in it, because later versions
            // add fields to the voters.
            let message = LeaderChangeMessage::decode(&mut r, version_of(value)?)?;
            let ids = |voters: Vec<leader_change_message::Voter>| {
                voters.iter().map(|v| NodeId(v.voter_id)).collect()
            };
            ControlRecord::LeaderChange {
                leader_id: NodeId(message.leader_id),
                voters: ids(message.voters),
                granting_voters: ids(message.granting_voters),
            }
        }
        Some(ControlType::SnapshotHeader) => ControlRecord::SnapshotHeader {
            last_contained_log_timestamp_ms: SnapshotHeaderRecord::decode(&mut r, VERSION)?
                .last_contained_log_timestamp,
        },
        Some(ControlType::SnapshotFooter) => {
            SnapshotFooterRecord::decode(&mut r, VERSION)?;
            ControlRecord::SnapshotFooter
        }
        Some(ControlType::KRaftVersion) => {
            ControlRecord::KRaftVersion(KRaftVersionRecord::decode(&mut r, VERSION)?.kraft_version)
        }
        Some(ControlType::KRaftVoters) => {
            ControlRecord::Voters(voter_set(VotersRecord::decode(&mut r, VERSION)?))
        }
        Some(ControlType::Abort | ControlType::Commit) | None => ControlRecord::Other,
    })
}

fn version_of(value: &[u8]) -> Result<i16, ControlError> {
    let bytes = value.get(..2).and_then(|bytes| bytes.try_into().ok());
    let version = bytes.map(i16::from_be_bytes).ok_or(ControlError::Missing)?;
    if (0..=1).contains(&version) {
        return Ok(version);
    }
    Err(ControlError::UnknownLeaderChangeVersion(version))
}

fn voters_record(voters: &VoterSet) -> VotersRecord {
    let endpoint = |endpoint: &Endpoint| voters_record::Endpoint {
        name: endpoint.name.clone(),
        host: endpoint.host.clone(),
        port: endpoint.port,
    };
    let voter = |voter: &VoterNode| voters_record::Voter {
        voter_id: voter.key.node_id.0,
        voter_directory_id: voter.key.directory_id,
        endpoints: voter.endpoints.iter().map(endpoint).collect(),
        kraft_version_feature: voters_record::KRaftVersionFeature {
            min_supported_version: voter.min_kraft_version,
            max_supported_version: voter.max_kraft_version,
        },
    };
    VotersRecord { version: VERSION, voters: voters.iter().map(voter).collect() }
}

fn voter_set(record: VotersRecord) -> VoterSet {
    let endpoint =
        |e: voters_record::Endpoint| Endpoint { name: e.name, host: e.host, port: e.port };
    VoterSet::new(record.voters.into_iter().map(|voter| VoterNode {
        key: ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id),
        endpoints: voter.endpoints.into_iter().map(endpoint).collect(),
        min_kraft_version: voter.kraft_version_feature.min_supported_version,
        max_kraft_version: voter.kraft_version_feature.max_supported_version,
    }))
}
