//! Records buffered by a suppression or a stream-table join. Their changelog value contains the
//! timestamp, offset, topic, partition and headers; the prior, old and new values; and the buffer
//! time.

use std::collections::{BTreeMap, BTreeSet};

use super::Plan;
use crate::error::{Error, Result};
use crate::reader::{Reader, put_nullable};
use crate::record::{AnyRecord, Headers, Origin, Value};
use crate::store::StoreSpec;

/// A special length in a serialized buffered update. It means that the update's old value equals
/// the key's value before buffering began (`prior`), so those bytes are stored only once.
const SAME_AS_PRIOR: [u8; 4] = (-2_i32).to_be_bytes();

pub(crate) struct Buffered {
    /// The key's serialized value before its first suppressed update.
    pub prior: Option<Vec<u8>>,
    old: Option<Vec<u8>>,
    pub new: Option<Vec<u8>>,
    timestamp: i64,
    origin: Origin,
    headers: Headers,
}

impl Buffered {
    pub fn new(spec: &StoreSpec, record: &AnyRecord) -> Result<Buffered> {
        let serialize = |value: &Option<Value>| {
            let mut bytes = Vec::new();
            value
                .as_ref()
                .map(|value| spec.write_value(value, &mut bytes).map(|()| bytes))
                .transpose()
        };
        let (old, new) = (serialize(&record.old)?, serialize(&record.value)?);
        let AnyRecord { timestamp, origin, .. } = *record;
        Ok(Buffered {
            prior: old.clone(),
            old,
            new,
            timestamp,
            origin,
            headers: record.headers.clone(),
        })
    }

    pub fn to_record(&self, spec: &StoreSpec, key: &[u8]) -> Result<AnyRecord> {
        let read = |bytes: &Option<Vec<u8>>| {
            bytes.as_ref().map(|bytes| spec.read_value(bytes)).transpose()
        };
        let record = AnyRecord::new(
            Some(spec.read_key(key)?),
            read(&self.new)?,
            self.timestamp,
            self.origin,
        );
        Ok(AnyRecord { old: read(&self.old)?, headers: self.headers.clone(), ..record })
    }

    /// The record's size for the suppression buffer's byte limit, computed as Kafka Streams does.
    pub fn size(&self, plan: &Plan) -> usize {
        let length = |value: &Option<Vec<u8>>| value.as_ref().map_or(0, Vec::len);
        let old = if self.old == self.prior { 0 } else { length(&self.old) };
        20 + self.topic(plan).len()
            + self.headers.byte_size()
            + length(&self.prior)
            + old
            + length(&self.new)
    }

    fn topic<'a>(&self, plan: &'a Plan) -> &'a str {
        self.origin.topic.map_or("", |topic| plan.topic(topic))
    }

    pub fn encode(&self, plan: &Plan, buffer_time: i64) -> Vec<u8> {
        let mut out = [self.timestamp.to_be_bytes(), self.origin.offset.to_be_bytes()].concat();
        put_nullable(&mut out, Some(self.topic(plan).as_bytes()));
        out.extend_from_slice(&self.origin.partition.to_be_bytes());
        out.extend_from_slice(&(self.headers.as_slice().len() as i32).to_be_bytes());
        for (name, value) in self.headers.as_slice() {
            put_nullable(&mut out, Some(name.as_bytes()));
            put_nullable(&mut out, value.as_deref());
        }
        put_nullable(&mut out, self.prior.as_deref());
        match &self.old {
            Some(_) if self.old == self.prior => out.extend_from_slice(&SAME_AS_PRIOR),
            old => put_nullable(&mut out, old.as_deref()),
        }
        put_nullable(&mut out, self.new.as_deref());
        out.extend_from_slice(&buffer_time.to_be_bytes());
        out
    }

    /// Decodes a buffered record and its buffer time from a changelog value.
    pub fn decode(plan: &Plan, spec: &StoreSpec, bytes: &[u8]) -> Result<(Buffered, i64)> {
        let parse = || {
            let mut reader = Reader(bytes);
            let owned = |bytes: Option<&[u8]>| bytes.map(<[u8]>::to_vec);
            let (timestamp, offset) = (reader.i64()?, reader.i64()?);
            let topic = plan.topic_id(std::str::from_utf8(reader.sized()?).ok()?);
            let origin = Origin { topic, partition: reader.i32()?, offset };

            let mut headers = Vec::new();
            for _ in 0..reader.i32()? {
                headers.push((
                    String::from_utf8(reader.sized()?.to_vec()).ok()?,
                    owned(reader.nullable()?),
                ));
            }

            let prior = owned(reader.nullable()?);
            let old = match reader.0.starts_with(&SAME_AS_PRIOR) {
                true => reader.i32().and(Some(prior.clone()))?,
                false => owned(reader.nullable()?),
            };
            let new = owned(reader.nullable()?);
            let buffered = Buffered { prior, old, new, timestamp, origin, headers: headers.into() };
            Some((buffered, reader.i64()?)).filter(|_| reader.0.is_empty())
        };

        parse().ok_or_else(|| {
            Error::Format(format!(
                "A value of {} is not a buffered record of version 3.",
                spec.topic
            ))
        })
    }
}

/// The updates that a suppression holds back in one task.
#[derive(Default)]
pub(crate) struct SuppressBuffer {
    /// The suppressed update of each serialized key, with the timestamp by which the buffer orders
    /// it.
    pub entries: BTreeMap<Vec<u8>, (i64, Buffered)>,
    pub by_time: BTreeSet<(i64, Vec<u8>)>,
    pub changed: BTreeSet<Vec<u8>>,
    pub bytes: usize,
}

impl SuppressBuffer {
    /// Buffers an update. A key that is already buffered keeps its buffer time and its prior value.
    pub fn put(&mut self, plan: &Plan, key: Vec<u8>, time: i64, mut update: Buffered) {
        if let Some((_, buffered)) = self.entries.get_mut(&key) {
            self.bytes -= buffered.size(plan);
            update.prior = buffered.prior.take();
            self.bytes += update.size(plan);
            *buffered = update;
        } else {
            self.bytes += 8 + key.len() + update.size(plan);
            self.by_time.insert((time, key.clone()));
            self.entries.insert(key, (time, update));
        }
    }

    pub fn remove_first(&mut self, plan: &Plan) {
        let (_, key) = self.by_time.pop_first().expect("an entry");
        let (_, update) = self.entries.remove(&key).expect("both collections have the same keys");
        self.bytes -= 8 + key.len() + update.size(plan);
        self.changed.insert(key);
    }
}
