//! Identifies the source record from which a record derives. If watermarks are enabled, this
//! information accompanies each record of a repartition topic, as [`Carrier`] says.
//!
//! The bytes are the partition time (8), topic index (4), partition (4), offset (8) and a flag (1).
//! If the flag is 1, the source record's timestamp (8), key and value follow, the last two with a
//! length (4). Then comes 0 for a null value, or 1 and the value.

use std::sync::Arc;

use crate::reader::{Reader, put_nullable};
use crate::record::{AnyRecord, Headers, Origin, TopicId};

const HEADER: &str = "headwater.source";

/// Where the records of a repartition topic have their [`Provenance`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Carrier {
    None,
    /// Every value begins with it.
    Prefix,
    /// It is the last header. Keys and values keep the format of Kafka Streams, and the topic may
    /// also have records without it.
    Header,
}

#[derive(Clone)]
pub(crate) struct Provenance {
    /// The largest timestamp seen in the source partition, up to and including this record. In a
    /// followed topic it is the record's own timestamp.
    pub time: i64,
    pub origin: Origin,
    /// The source record's timestamp and bytes, kept only for dead letters.
    pub original: Option<Arc<Original>>,
}

/// A record's place in the order in which one task would read all source partitions: by time, and
/// within a partition by offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct SourcePosition {
    /// The time that the source partition had reached with this record.
    pub time: i64,
    /// The source partition.
    pub partition: i32,
    /// The offset in the source partition.
    pub offset: i64,
}

pub(crate) struct Original {
    pub timestamp: i64,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
}

impl Original {
    pub fn new(timestamp: i64, key: Option<&[u8]>, value: Option<&[u8]>) -> Arc<Original> {
        Arc::new(Original {
            timestamp,
            key: key.map(<[u8]>::to_vec),
            value: value.map(<[u8]>::to_vec),
        })
    }
}

impl Provenance {
    /// Derives the event time and source position from the record itself. Used for records emitted
    /// by a cache flush, a timer or a watermark instead of by an input record.
    pub fn of(record: &AnyRecord) -> Provenance {
        Provenance { time: record.timestamp, origin: record.origin, original: None }
    }

    /// Writes the source record information that precedes a value in a repartition topic.
    pub fn write(&self, has_value: bool, out: &mut Vec<u8>) {
        out.extend(self.time.to_be_bytes());
        out.extend(self.origin.topic.map_or(-1, |topic| topic.0 as i32).to_be_bytes());
        out.extend(self.origin.partition.to_be_bytes());
        out.extend(self.origin.offset.to_be_bytes());
        out.push(self.original.is_some().into());
        if let Some(original) = &self.original {
            out.extend(original.timestamp.to_be_bytes());
            put_nullable(out, original.key.as_deref());
            put_nullable(out, original.value.as_deref());
        }
        out.push(has_value.into());
    }

    /// Adds the source record information to a record's headers.
    pub fn append_to(&self, headers: Headers) -> Headers {
        let mut bytes = Vec::new();
        self.write(false, &mut bytes);
        let mut headers = headers.into_vec();
        headers.push((HEADER.to_owned(), Some(bytes)));
        headers.into()
    }

    /// Removes what [`Provenance::append_to`] has added to a record's headers, and returns it.
    pub fn take_from(headers: &mut Headers) -> Option<Provenance> {
        let (last, others) = headers.as_slice().split_last().filter(|(it, _)| it.0 == HEADER)?;
        let (provenance, _) = Provenance::split(last.1.as_deref()?)?;
        *headers = others.to_vec().into();
        Some(provenance)
    }

    /// Splits a repartition topic's value into the source record information and the actual value.
    pub fn split(bytes: &[u8]) -> Option<(Provenance, Option<&[u8]>)> {
        let mut reader = Reader(bytes);
        let time = reader.i64()?;
        let topic = u32::try_from(reader.i32()?).ok().map(TopicId);
        let origin = Origin { topic, partition: reader.i32()?, offset: reader.i64()? };
        let original = match reader.u8()? {
            0 => None,
            1 => Some(Original::new(reader.i64()?, reader.nullable()?, reader.nullable()?)),
            _ => return None,
        };
        let has_value = reader.u8().filter(|flag| *flag <= 1)? == 1;
        Some((Provenance { time, origin, original }, has_value.then_some(reader.0)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_round_trips_and_a_truncated_one_is_refused() {
        let stored = b"\0\0\0\0\0\0\0\x09\0\0\0\x01\0\0\0\x02\0\0\0\0\0\0\0\x03\x01\0\0\0\0\0\0\0\x04\xff\xff\xff\xff\0\0\0\x01o\x01v";
        let (provenance, value) = Provenance::split(stored).expect("valid");
        assert_eq!((provenance.time, provenance.origin.offset, value), (9, 3, Some(&b"v"[..])));
        let mut written = Vec::new();
        provenance.write(true, &mut written);
        assert_eq!(written, stored[..stored.len() - 1]);
        assert!((0..written.len()).all(|length| Provenance::split(&stored[..length]).is_none()));
    }
}
