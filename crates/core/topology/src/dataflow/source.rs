//! Deserializes the records that enter a task.

use std::sync::Arc;

use super::{Carrier, Provenance, RecordFn};
use crate::format::{AnyFormat, Field, FormatError, Formats, Part};
use crate::id::NodeId;
use crate::reader::Reader;
use crate::record::{AnyRecord, TopicId};

/// Computes a record's event time from the record, which carries its default timestamp, and its
/// partition's stream time. A negative result drops the record.
pub type TimestampExtractor = Arc<dyn Fn(&AnyRecord, i64) -> i64 + Send + Sync>;

/// Returns the timestamp of a source record, or why it is a bad record.
pub type TimestampReader = RecordFn<Result<i64, FormatError>>;

/// How the records of an input topic are deserialized.
pub(crate) struct Source {
    pub node: NodeId,
    pub topic: TopicId,
    pub formats: Formats,
    pub extractor: Option<TimestampExtractor>,
    /// Whether the topic's values are encoded table changes, each with the new row, the old row or
    /// both.
    pub changes: bool,
    /// Where the records have their [`Provenance`], which identifies the source record from before
    /// a repartition.
    pub carrier: Carrier,
    /// Whether another application writes the topic. Its tasks run at different speeds, so a
    /// partition's largest timestamp says nothing about the records that are still to come.
    pub is_followed: bool,
    pub timestamp_reader: Option<TimestampReader>,
}

impl Source {
    /// Sets the key, value and timestamp of `record`.
    pub fn decode(
        &self,
        topic: &str,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        partition_time: i64,
        record: &mut AnyRecord,
    ) -> Result<Option<Provenance>, FormatError> {
        let (provenance, value) = match self.carrier {
            Carrier::None => (None, value),
            Carrier::Header => (Provenance::take_from(&mut record.headers), value),
            Carrier::Prefix => {
                let invalid = || {
                    FormatError::Invalid("it was not written by a topology with watermarks".into())
                };
                let (provenance, value) = value.and_then(Provenance::split).ok_or_else(invalid)?;
                (Some(provenance), value)
            }
        };
        let (value, old) = if self.changes { split_change(value)? } else { (value, None) };

        let headers = record.headers.as_slice();
        let read = |format: &AnyFormat, part, bytes: Option<&[u8]>| {
            let Some(bytes) = bytes else { return Ok(None) };
            format.try_read(Field { topic, part, headers }, bytes).map(Some).map_err(|error| {
                match error {
                    FormatError::Invalid(reason) => {
                        FormatError::Invalid(format!("its {part} is invalid: {reason}"))
                    }
                    unavailable => unavailable,
                }
            })
        };

        record.key = read(&self.formats.key, Part::Key, key)?;
        record.value = read(&self.formats.value, Part::Value, value)?;
        record.old = read(&self.formats.value, Part::Value, old)?;

        if let Some(read_timestamp) = &self.timestamp_reader {
            record.timestamp = read_timestamp(record)?;
        }
        match &self.extractor {
            Some(extract) => record.timestamp = extract(record, partition_time),
            None if record.timestamp < 0 => {
                return Err(FormatError::Invalid(
                    "it has no timestamp; give its topic a timestamp extractor".into(),
                ));
            }
            None => {}
        }
        Ok(provenance)
    }
}

// In a regrouped table's repartition topic, the last byte of a value says whether it holds the old
// row, the new row or both.
pub(crate) const OLD: u8 = 0;
pub(crate) const NEW: u8 = 1;
pub(crate) const BOTH: u8 = 2;

type NewAndOld<'a> = (Option<&'a [u8]>, Option<&'a [u8]>);

/// Splits a repartition topic value, as written by the `Regroup` operator, into the table row's new
/// and old values.
fn split_change(value: Option<&[u8]>) -> Result<NewAndOld<'_>, FormatError> {
    let parts = value.and_then(<[u8]>::split_last).and_then(|(flag, rest)| match *flag {
        OLD => Some((None, Some(rest))),
        NEW => Some((Some(rest), None)),
        BOTH => {
            let mut reader = Reader(rest);
            let length = reader.varint_length()?;
            Some((Some(reader.bytes(length)?), Some(reader.0)))
        }
        _ => None,
    });
    parts.ok_or_else(|| {
        FormatError::Invalid("its value is not the change of a regrouped table".to_owned())
    })
}
