//! The join of two tables by a foreign key in the left one's rows (KIP-213).
//!
//! A left row subscribes to its foreign key through the registration topic. The task of that key
//! stores the subscription, and sends the right row through the response topic, at once and after
//! each change. Both messages carry a hash of the left row, so that a response for a row that has
//! changed since is dropped.
//!
//! Kafka Streams lacks two responses, [`NO_MATCH`] and [`EMPTY_ROW`]. They have the usual format
//! with a masked hash, so Kafka Streams drops them as stale if it takes over.
//!
//! | Bytes | Fields |
//! | --- | --- |
//! | subscription | version 1 (+ `80` without hash), instruction, hash (16), primary key, its partition (4; not in version 0) |
//! | key of its store | length of the foreign key (4), foreign key, primary key |
//! | response | version 0 (+ `80` without hash), hash (16), right row (empty if there is none) |

use std::sync::Arc;

use super::{JoinKind, Joiner, LATEST, RowFn};
use crate::dataflow::{Context, FORWARDED, Node, Operator};
use crate::error::{Error, Result};
use crate::format::{Field, Formats, USUAL_FIELD_BYTES};
use crate::id::{NodeId, StoreId};
use crate::output::Route;
use crate::planted::KafkaStreamsBug;
use crate::reader::Reader;
use crate::record::{AnyRecord, Row, TopicId, Value};
use crate::store::{Layout, StoreKey, prefix_end};

const NO_HASH: u8 = 0x80;
const HASH_SEED: u32 = 104_729;

const DELETE_SILENTLY: u8 = 0;
const DELETE_AND_RESPOND: u8 = 1;
const RESPOND_ALWAYS: u8 = 2;
const RESPOND_IF_PRESENT: u8 = 3;

/// The mask of the response to `RESPOND_IF_PRESENT` if there is no right row. It deletes the result
/// if there is one, because an earlier deletion may have been dropped as stale.
const NO_MATCH: u8 = 0xff;
/// The mask of a response whose right row exists, but is serialized as zero bytes.
const EMPTY_ROW: u8 = 0x55;

type Hash = Option<[u8; 16]>;

pub(crate) struct ForeignKeyJoin {
    pub left: NodeId,
    pub right: NodeId,
    pub left_formats: Formats,
    pub right_formats: Formats,
    pub kind: JoinKind,
    pub select: RowFn<Option<Value>>,
    pub joiner: Joiner,
    pub store: StoreId,
    pub registrations: TopicId,
    pub responses: TopicId,
    /// The topic names passed to the serializers of the primary key, the foreign key and the left
    /// row (serialized for its hash). They determine the schema registry subjects.
    pub subjects: [TopicId; 3],
}

#[derive(Clone, Copy)]
pub(crate) enum Step {
    LeftUpdate,
    Subscription,
    RightUpdate,
    Response,
}

pub(crate) struct ForeignKeyStep(pub Arc<ForeignKeyJoin>, pub Step);

impl Operator for ForeignKeyStep {
    fn process(&self, cx: &mut Context<'_>, node: &Node, record: AnyRecord) -> Result<()> {
        let ForeignKeyStep(join, step) = self;
        let superseded = |table| !record.latest && cx.plan.node(table).versioned;
        match (step, &record.key) {
            (Step::Subscription, _) => join.subscription(cx, record),
            (Step::LeftUpdate, Some(key)) if !superseded(join.left) => {
                join.left_update(cx, key, &record)
            }
            (Step::RightUpdate, Some(key)) if !superseded(join.right) => {
                join.right_update(cx, key, &record)
            }
            (Step::Response, Some(key)) => join.response(cx, node, key, &record),
            _ => cx.drop_record(),
        }
    }
}

struct Subscription<'a> {
    instruction: u8,
    hash: Hash,
    primary_key: &'a [u8],
    partition: Option<i32>,
}

impl Subscription<'_> {
    fn decode(bytes: &[u8]) -> Result<Subscription<'_>> {
        let parse = || {
            let mut reader = Reader(bytes);
            let version = reader.u8()?;
            let instruction = reader.u8().filter(|code| *code <= RESPOND_IF_PRESENT)?;
            let hash = read_hash(version, &mut reader)?;
            let (primary_key, partition) = match version & !NO_HASH {
                0 => (reader.0, None),
                1 => reader
                    .0
                    .split_last_chunk()
                    .map(|(key, partition)| (key, Some(i32::from_be_bytes(*partition))))?,
                _ => return None,
            };
            Some(Subscription { instruction, hash, primary_key, partition })
        };
        parse().ok_or_else(|| unknown_format("subscription"))
    }
}

fn read_hash(version: u8, reader: &mut Reader<'_>) -> Option<Hash> {
    if version & NO_HASH == 0 { reader.array().map(Some) } else { Some(None) }
}

fn version_byte(version: u8, hash: Hash) -> u8 {
    if hash.is_some() { version } else { version | NO_HASH }
}

/// The start of a subscription or a response, with room for the rest.
fn message(header: &[u8], hash: Hash) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(USUAL_FIELD_BYTES);
    bytes.extend_from_slice(header);
    bytes.extend_from_slice(hash.as_slice().as_flattened());
    bytes
}

fn masked(hash: Hash, mask: u8) -> Hash {
    hash.map(|bytes| bytes.map(|byte| byte ^ mask))
}

fn unknown_format(what: &str) -> Error {
    Error::Format(format!("A {what} of a foreign-key join has an unknown format."))
}

fn raw_value(record: &AnyRecord) -> &[u8] {
    record.typed_value::<Vec<u8>>().map_or(&[], Vec::as_slice)
}

impl ForeignKeyJoin {
    fn left_update(&self, cx: &mut Context<'_>, key: &Value, record: &AnyRecord) -> Result<()> {
        let topic = cx.plan.topic(self.registrations);
        let foreign_key = |row: &Option<Value>| {
            let foreign_key = row.as_ref().and_then(|row| (self.select)(key, row));
            foreign_key
                .map(|key| self.right_formats.key.to_vec(Field::key(topic), key.as_any()))
                .transpose()
        };
        let (old, new) = (foreign_key(&record.old)?, foreign_key(&record.value)?);
        let moved = old.is_some() && old != new;

        let messages = match self.kind {
            JoinKind::Inner if new.is_none() => {
                cx.task.dropped_records += u64::from(record.value.is_some());
                [moved.then_some((old, DELETE_AND_RESPOND)), None]
            }
            JoinKind::Inner if !moved => [None, Some((new, RESPOND_IF_PRESENT))],
            _ if record.value.is_none() && record.old.is_none() => return Ok(()),
            _ => [moved.then_some((old, DELETE_SILENTLY)), Some((new, RESPOND_ALWAYS))],
        };

        let hash = self.hash(cx, record.value.as_ref())?;
        let mut bytes = message(&[version_byte(1, hash), 0], hash);
        self.left_formats.key.write(
            Field::key(cx.plan.topic(self.subjects[0])),
            key.as_any(),
            &mut bytes,
        )?;
        bytes.extend_from_slice(&cx.task.partition.to_be_bytes());

        for (foreign_key, instruction) in messages.into_iter().flatten() {
            bytes[1] = instruction;
            cx.send(
                self.registrations,
                Route::Key { suffix: 0 },
                foreign_key.as_deref(),
                &bytes,
                record,
            );
        }
        Ok(())
    }

    fn subscription(&self, cx: &mut Context<'_>, record: AnyRecord) -> Result<()> {
        let mut subscription = Subscription::decode(raw_value(&record))?;
        let Some(foreign_key) = &record.key else {
            return match subscription.instruction {
                RESPOND_ALWAYS => self.respond(cx, &subscription, None, &record),
                _ => cx.drop_record(),
            };
        };

        let row = self.right_row(cx, foreign_key)?;
        let key = self.store_key(cx, foreign_key, subscription.primary_key)?;
        let stored = (subscription.instruction >= RESPOND_ALWAYS).then(|| raw_value(&record));
        let (state, output) = cx.store_and_output(self.store);
        state.put_bytes(output, key.stored(), stored, record.timestamp, record.headers.clone())?;

        let timestamp =
            row.as_ref().map_or(record.timestamp, |row| row.timestamp.max(record.timestamp));
        let value = match (subscription.instruction, row) {
            (DELETE_SILENTLY, _) => return Ok(()),
            (RESPOND_IF_PRESENT, None) => {
                if cx.plan.has_planted(KafkaStreamsBug::MissingResponse) {
                    return Ok(());
                }
                subscription.hash = masked(subscription.hash, NO_MATCH);
                None
            }
            (DELETE_AND_RESPOND, _) => None,
            (_, row) => row.map(|row| row.value),
        };
        self.respond(
            cx,
            &subscription,
            value.as_ref(),
            &AnyRecord { timestamp, ..record.with(None, None) },
        )
    }

    /// Looks up the right row for a subscription, such that an update follows if it changes.
    fn right_row(&self, cx: &mut Context<'_>, key: &Value) -> Result<Option<Row>> {
        match cx.lookup(self.right, key, FORWARDED)? {
            // A row that is created and deleted within the cache is never forwarded.
            None => {
                cx.flush_row(self.right, key)?;
                cx.lookup(self.right, key, FORWARDED)
            }
            // Once a stored row has been forwarded, its cache forwards any change. Flushing it now
            // would respond to all subscribers of a busy key for each new one.
            Some(_) if cx.plan.node(self.right).joins.bases.len() == 1 => {
                cx.lookup(self.right, key, LATEST)
            }
            row => Ok(row),
        }
    }

    fn right_update(&self, cx: &mut Context<'_>, key: &Value, record: &AnyRecord) -> Result<()> {
        let prefix = self.store_key(cx, key, &[])?;
        let mut subscriptions = Vec::new();
        cx.store(self.store).scan(
            prefix.stored(),
            &prefix_end(prefix.stored()),
            |_, subscription| {
                subscriptions.push(subscription.to_vec());
                Ok(true)
            },
        )?;
        for subscription in subscriptions {
            self.respond(cx, &Subscription::decode(&subscription)?, record.value.as_ref(), record)?;
        }
        Ok(())
    }

    fn respond(
        &self,
        cx: &mut Context<'_>,
        to: &Subscription<'_>,
        row: Option<&Value>,
        like: &AnyRecord,
    ) -> Result<()> {
        let mut bytes = message(&[version_byte(0, to.hash)], to.hash);
        if let Some(row) = row {
            let header_length = bytes.len();
            self.right_formats.value.write(
                Field::value(cx.plan.topic(self.responses)),
                row.as_any(),
                &mut bytes,
            )?;
            if bytes.len() == header_length {
                bytes.truncate(1);
                bytes.extend(masked(to.hash, EMPTY_ROW).iter().flatten());
            }
        }
        let route = to.partition.map_or(Route::Key { suffix: 0 }, Route::Fixed);
        cx.send(self.responses, route, Some(to.primary_key), &bytes, like);
        Ok(())
    }

    fn response(
        &self,
        cx: &mut Context<'_>,
        node: &Node,
        key: &Value,
        record: &AnyRecord,
    ) -> Result<()> {
        let mut reader = Reader(raw_value(record));
        let version = reader.u8().filter(|version| version & !NO_HASH == 0);
        let hash = version
            .and_then(|version| read_hash(version, &mut reader))
            .ok_or_else(|| unknown_format("response"))?;

        let left = cx.lookup(self.left, key, FORWARDED)?.map(|row| row.value);
        let current = self.hash(cx, left.as_ref())?;
        let is_empty_row = hash.is_some() && hash == masked(current, EMPTY_ROW);
        if hash != current && !is_empty_row {
            // In an inner join, a row without a foreign key has no result and gets no response.
            let is_last = || {
                left.as_ref().and_then(|row| (self.select)(key, row)).is_none()
                    && !cx.plan.has_planted(KafkaStreamsBug::DroppedDeletion)
            };
            let is_deletion = self.kind == JoinKind::Inner && reader.0.is_empty();
            if !is_deletion || hash != masked(current, NO_MATCH) && !is_last() {
                return cx.drop_record();
            }

            let result = cx.plan.node(node.children[0]);
            if result.store.is_some() && cx.lookup(result.id, key, LATEST)?.is_none() {
                return Ok(());
            }
        }

        let field = Field::value(cx.plan.topic(self.responses));
        let right = (is_empty_row || !reader.0.is_empty())
            .then(|| self.right_formats.value.read(field, reader.0))
            .transpose()?;
        let has_result = left.is_some() && (right.is_some() || self.kind == JoinKind::Left);
        let value = has_result.then(|| (self.joiner)(Some(key), left, right)).flatten();
        cx.forward(node, record.with(Some(key.clone()), value))
    }

    fn store_key(
        &self,
        cx: &Context<'_>,
        foreign_key: &Value,
        primary_key: &[u8],
    ) -> Result<StoreKey> {
        let field = Field::key(cx.plan.topic(self.subjects[1]));
        let foreign_key = self.right_formats.key.to_vec(field, foreign_key.as_any())?;
        Ok(StoreKey::of(
            Layout::KeyValue,
            &[&(foreign_key.len() as u32).to_be_bytes(), &foreign_key, primary_key],
        ))
    }

    /// Hashes the serialized value of the join's left table with Murmur3 (x64, 128 bits), encoded
    /// as two big-endian numbers.
    fn hash(&self, cx: &Context<'_>, row: Option<&Value>) -> Result<Hash> {
        let Some(row) = row else { return Ok(None) };
        let bytes = self
            .left_formats
            .value
            .to_vec(Field::value(cx.plan.topic(self.subjects[2])), row.as_any())?;
        let mut hash = [0; 16];
        murmur3::murmur3_x64_128(&mut bytes.as_slice(), HASH_SEED, &mut hash);
        hash.chunks_mut(8).for_each(<[u8]>::reverse);
        Ok(Some(hash))
    }
}
