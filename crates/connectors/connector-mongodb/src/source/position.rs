//! The MongoDB source connector's position: where its change stream resumes, and the progress of
//! any incomplete snapshot.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;
use mongodb::bson::{RawDocument, RawDocumentBuf, Timestamp};

use crate::connection::Namespace;

/// One of the fields that Headwater adds to a source offset to resume a snapshot. The Java
/// connectors ignore these fields and restart an interrupted snapshot.
const COLLECTION: &str = "snapshot_collection";
const ID: &str = "snapshot_id";

/// Where a change stream starts.
#[derive(Clone, Debug, PartialEq)]
pub enum Resume {
    After(RawDocumentBuf),
    At(Timestamp),
}

impl Resume {
    /// The cluster time of this resume position. A resume token's `_data` has it in hexadecimal,
    /// after the type byte `82`.
    pub fn time(&self) -> Option<Timestamp> {
        let data = match self {
            Self::At(time) => return Some(*time),
            Self::After(token) => token.get_str("_data").ok()?.strip_prefix("82")?,
        };
        let number = |range| u32::from_str_radix(data.get(range)?, 16).ok();
        Some(Timestamp { time: number(0..8)?, increment: number(8..16)? })
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Position {
    pub resume: Resume,
    /// The snapshot's position, while a snapshot is incomplete.
    pub snapshot: Option<SnapshotPosition>,
}

/// A position within a snapshot. The default is the snapshot's start.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SnapshotPosition {
    /// The collection that the snapshot is reading. Earlier collections are complete.
    pub collection: Option<Namespace>,
    /// `{"_id": …}` of the last document that was read from the current collection.
    pub last: Option<RawDocumentBuf>,
}

impl SnapshotPosition {
    pub fn from_offset(offset: &Fields) -> Result<Self> {
        let last = offset
            .text(ID)
            .map(|text| from_base64(text).ok_or_else(|| invalid_offset(ID)))
            .transpose()?;
        Ok(Self { collection: offset.text(COLLECTION).and_then(Namespace::parse), last })
    }

    pub fn add_to(&self, mut offset: Fields) -> Fields {
        if let Some(collection) = &self.collection {
            offset = offset.with(COLLECTION, collection.to_string());
        }
        if let Some(last) = &self.last {
            offset = offset.with(ID, to_base64(last));
        }
        offset
    }
}

pub fn to_base64(document: &RawDocument) -> String {
    STANDARD.encode(document.as_bytes())
}

pub fn from_base64(text: &str) -> Option<RawDocumentBuf> {
    RawDocumentBuf::from_bytes(STANDARD.decode(text).ok()?).ok()
}

pub fn invalid_offset(field: &str) -> ConnectError {
    ConnectError::fatal(format!(
        "The stored offset has no valid {field}. Change or delete the connector's offsets."
    ))
}
