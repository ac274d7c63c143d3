//! Confluent's framing, which tells the reader of a key or value its schema.
//!
//! A prefix is the byte 0 and an id in four bytes, or the byte 1 and a GUID in sixteen. For
//! Protobuf the message indexes follow: the position of the message in the file, then in that
//! message, and so on, as zigzag varints after their count. The prefix is either in front of the
//! record or in a header of its own.

use std::fmt;
use std::sync::Arc;

use super::{Model, RecordCodec};
use crate::binary::{self, Strictness, from_zigzag, to_zigzag, write_varint};
use crate::limits::MAX_DEPTH;
use crate::protobuf::records::{MessageId, Messages};
use crate::record::{RecordError, Walked, stop};

/// The record header with the schema id of the key.
pub const KEY_ID_HEADER: &str = "__key_schema_id";
/// The record header with the schema id of the value.
pub const VALUE_ID_HEADER: &str = "__value_schema_id";

const MAGIC_ID: u8 = 0;
const MAGIC_GUID: u8 = 1;

/// Identifies a record's schema: either a numeric id, which serializers put before the payload, or
/// a GUID, which they put in a record header.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaId {
    Id(i32),
    Guid([u8; 16]),
}

impl SchemaId {
    /// The magic byte and the id, without Protobuf's message indexes.
    #[doc(hidden)]
    pub fn to_prefix(self) -> Vec<u8> {
        match self {
            Self::Id(id) => [&[MAGIC_ID][..], &id.to_be_bytes()].concat(),
            Self::Guid(guid) => [&[MAGIC_GUID][..], &guid].concat(),
        }
    }
}

/// Formats a schema id as a number, and a GUID as a UUID.
impl fmt::Display for SchemaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Id(id) => id.fmt(f),
            Self::Guid(guid) => {
                let hex = format!("{:032x}", u128::from_be_bytes(*guid));
                write!(
                    f,
                    "{}-{}-{}-{}-{}",
                    &hex[..8],
                    &hex[8..12],
                    &hex[12..16],
                    &hex[16..20],
                    &hex[20..]
                )
            }
        }
    }
}

/// A key or value whose schema id has been read. [`RecordCodec::open`] reads the rest, which
/// depends on the schema.
#[derive(Clone, Copy, Debug)]
pub struct Frame<'a> {
    pub id: SchemaId,
    after_id: &'a [u8],
    /// The payload, if the schema id is in a record header.
    separate_record: Option<&'a [u8]>,
}

impl<'a> Frame<'a> {
    /// Reads the schema id of a key or value. `header` is the value of the last [`KEY_ID_HEADER`]
    /// or [`VALUE_ID_HEADER`]; if it is present, `data` has no schema id prefix.
    pub fn read(header: Option<&'a [u8]>, data: &'a [u8]) -> Result<Self, RecordError> {
        let place = if header.is_some() { "the header with its schema id" } else { "it" };
        let refuse =
            |problem: std::fmt::Arguments<'_>| stop(format_args!("{place} {problem}")).finish(None);
        let prefix = header.unwrap_or(data);
        let split = match prefix {
            [MAGIC_ID, rest @ ..] => rest
                .split_first_chunk()
                .map(|(id, rest)| (SchemaId::Id(i32::from_be_bytes(*id)), rest)),
            [MAGIC_GUID, rest @ ..] => {
                rest.split_first_chunk().map(|(guid, rest)| (SchemaId::Guid(*guid), rest))
            }
            [other, ..] => {
                return Err(refuse(format_args!(
                    "starts with the unknown magic byte {other:#04x}, so it was not written with a \
                     schema registry"
                )));
            }
            [] => None,
        };
        let (id, after_id) = split.ok_or_else(|| {
            refuse(format_args!("has {} bytes, too few for a schema id", prefix.len()))
        })?;
        Ok(Self { id, after_id, separate_record: header.map(|_| data) })
    }
}

impl RecordCodec {
    /// The schema id prefix for this codec's records, which goes before the payload or into a
    /// record header.
    pub fn prefix(&self, id: SchemaId) -> Vec<u8> {
        let mut prefix = id.to_prefix();
        if let Model::Protobuf(messages, message) = &self.model {
            // Confluent's wire format encodes the common message index `[0]`, the schema's first
            // message, as an empty list.
            let indexes =
                Some(messages.indexes(*message)).filter(|it| *it != [0]).unwrap_or_default();
            for number in [indexes.len()].iter().chain(&indexes) {
                write_varint(&mut prefix, to_zigzag(*number as i64));
            }
        }
        prefix
    }

    /// Returns the payload of a framed key or value, and the codec to decode it. For Protobuf, the
    /// frame's message indexes select the codec.
    pub fn open<'a>(&self, frame: &Frame<'a>) -> Result<(Self, &'a [u8]), RecordError> {
        let mut rest = frame.after_id;
        let model = match &self.model {
            Model::Protobuf(messages, _) => {
                let message =
                    read_indexes(messages, &mut rest).map_err(|stop| stop.finish(self.kind()))?;
                Model::Protobuf(Arc::clone(messages), message)
            }
            other => other.clone(),
        };
        Ok((Self { model, options: self.options }, frame.separate_record.unwrap_or(rest)))
    }
}

fn read_indexes(messages: &Messages, rest: &mut &[u8]) -> Walked<MessageId> {
    let mut next = || {
        let number =
            read_varint(rest).ok().and_then(|bits| usize::try_from(from_zigzag(bits)).ok());
        number
            .ok_or_else(|| stop("the message indexes after the schema id are missing or malformed"))
    };
    let count = next()?;
    if count > MAX_DEPTH {
        return Err(stop(format_args!("it has {count} message indexes after the schema id")));
    }
    let mut message = messages.declared_in(None, if count == 0 { 0 } else { next()? })?;
    for _ in 1..count {
        message = messages.declared_in(Some(message), next()?)?;
    }
    Ok(message)
}

fn read_varint(rest: &mut &[u8]) -> Walked<u64> {
    binary::read_varint(rest, Strictness::Strict)
}
