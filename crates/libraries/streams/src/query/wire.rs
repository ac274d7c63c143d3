//! The messages between instances. A frame is a 4-byte length and a body. Integers are 8 bytes and
//! big-endian, byte strings have their length in front, and an optional field has a flag byte in
//! front.
//!
//! | body | fields |
//! | --- | --- |
//! | request | version 1, secret, application id, store, partition, allows standby, query tag, the query's fields |
//! | response | 0, then for each entry key, value, timestamp, optional window; or an error tag and a message |

use headwater_topology::{Entry, Window};

use crate::error::{Error, ErrorKind, Result};

const VERSION: u8 = 1;
/// An error kind is encoded as its index in this list plus 1. Unlisted kinds are encoded as the
/// last entry.
const ERROR_KINDS: [ErrorKind; 3] = [ErrorKind::Unavailable, ErrorKind::Config, ErrorKind::State];

/// A query of a store, with serialized keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Query {
    /// The entry of a key in a key-value store, or the latest one in a versioned store.
    Get {
        /// The serialized key to look up.
        key: Vec<u8>,
    },
    /// A query for the entries of a key-value store whose keys are within a range.
    Range {
        /// The smallest key, inclusive.
        from: Option<Vec<u8>>,
        /// The largest key, inclusive.
        to: Option<Vec<u8>>,
        /// The most entries to return.
        limit: usize,
    },
    /// The windows that start within a span, or the sessions that overlap it.
    Windows {
        /// The key; `None` is all keys.
        key: Option<Vec<u8>>,
        /// The start of the queried time range, inclusive.
        from_ms: i64,
        /// The end of the queried time range, inclusive.
        to_ms: i64,
    },
}

impl Query {
    /// The record key of a single-key query, which determines the partition to read; `None` if the
    /// query spans all partitions.
    pub(super) fn key(&self) -> Option<&[u8]> {
        match self {
            Query::Get { key } => Some(key),
            Query::Range { .. } => None,
            Query::Windows { key, .. } => key.as_deref(),
        }
    }

    /// Adds the entries of one more partition to the result.
    pub(super) fn merge(&self, entries: &mut Vec<Entry>, more: Vec<Entry>) {
        entries.extend(more);
        entries.sort_by(|a, b| {
            (&a.key, a.window.map(|it| it.start)).cmp(&(&b.key, b.window.map(|it| it.start)))
        });
        if let Query::Range { limit, .. } = self {
            entries.truncate(*limit);
        }
    }
}

/// A query of one store partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) store: String,
    pub(super) partition: i32,
    pub(super) allows_standby: bool,
    pub(super) query: Query,
}

/// The application id and shared secret of a request's sender.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Caller<'a> {
    pub(super) secret: &'a [u8],
    pub(super) application_id: &'a [u8],
}

struct Writer(Vec<u8>);

impl Writer {
    fn byte(&mut self, byte: u8) -> &mut Writer {
        self.0.push(byte);
        self
    }

    fn integer(&mut self, integer: i64) -> &mut Writer {
        self.0.extend(integer.to_be_bytes());
        self
    }

    fn bytes(&mut self, bytes: &[u8]) -> &mut Writer {
        self.integer(bytes.len() as i64).0.extend(bytes);
        self
    }

    fn optional(&mut self, bytes: Option<&[u8]>) -> &mut Writer {
        match bytes {
            Some(bytes) => self.byte(1).bytes(bytes),
            None => self.byte(0),
        }
    }
}

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    fn integer(&mut self) -> Option<i64> {
        Some(i64::from_be_bytes(self.0.split_off(..8)?.try_into().ok()?))
    }

    fn bytes(&mut self) -> Option<&'a [u8]> {
        let length = usize::try_from(self.integer()?).ok()?;
        self.0.split_off(..length)
    }

    /// Reads an optional field. The outer `None` means that the message is invalid.
    fn optional<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<Option<T>> {
        if self.byte()? == 0 { Some(None) } else { read(self).map(Some) }
    }

    fn key(&mut self) -> Option<Option<Vec<u8>>> {
        self.optional(|reader| reader.bytes().map(<[u8]>::to_vec))
    }
}

pub(super) fn encode_request(caller: &Caller<'_>, request: &Request) -> Vec<u8> {
    let mut writer = Writer(vec![VERSION]);
    writer.bytes(caller.secret).bytes(caller.application_id).bytes(request.store.as_bytes());
    writer.integer(request.partition.into()).byte(request.allows_standby.into());
    match &request.query {
        Query::Get { key } => writer.byte(0).bytes(key),
        Query::Range { from, to, limit } => {
            let limit = i64::try_from(*limit).unwrap_or(i64::MAX);
            writer.byte(1).optional(from.as_deref()).optional(to.as_deref()).integer(limit)
        }
        Query::Windows { key, from_ms, to_ms } => {
            writer.byte(2).optional(key.as_deref()).integer(*from_ms).integer(*to_ms)
        }
    };
    writer.0
}

pub(super) fn decode_request(body: &[u8]) -> Option<(Caller<'_>, Request)> {
    let mut reader = Reader(body.strip_prefix(&[VERSION])?);
    let caller = Caller { secret: reader.bytes()?, application_id: reader.bytes()? };
    let store = String::from_utf8(reader.bytes()?.to_vec()).ok()?;
    let partition = reader.integer()?.try_into().ok()?;
    let allows_standby = reader.byte()? != 0;
    let query = match reader.byte()? {
        0 => Query::Get { key: reader.bytes()?.to_vec() },
        1 => Query::Range {
            from: reader.key()?,
            to: reader.key()?,
            limit: reader.integer()?.try_into().ok()?,
        },
        2 => Query::Windows {
            key: reader.key()?,
            from_ms: reader.integer()?,
            to_ms: reader.integer()?,
        },
        _ => return None,
    };
    reader.0.is_empty().then_some((caller, Request { store, partition, allows_standby, query }))
}

pub(super) fn encode_response(outcome: &Result<Vec<Entry>>) -> Vec<u8> {
    let entries = match outcome {
        Ok(entries) => entries,
        Err(error) => {
            let tag = (1..)
                .zip(ERROR_KINDS)
                .find(|(_, kind)| *kind == error.kind())
                .map_or(3, |(tag, _)| tag);
            return [&[tag], error.to_string().as_bytes()].concat();
        }
    };
    let mut writer = Writer(vec![0]);
    for entry in entries {
        writer.bytes(&entry.key).bytes(&entry.value).integer(entry.timestamp);
        match entry.window {
            Some(window) => writer.byte(1).integer(window.start).integer(window.end),
            None => writer.byte(0),
        };
    }
    writer.0
}

pub(super) fn decode_response(body: &[u8]) -> Option<Result<Vec<Entry>>> {
    let mut reader = Reader(body);
    if let Some(index) = reader.byte()?.checked_sub(1) {
        return Some(Err(Error::new(
            *ERROR_KINDS.get(usize::from(index))?,
            String::from_utf8_lossy(reader.0),
        )));
    }
    let mut entries = Vec::new();
    while !reader.0.is_empty() {
        let key = reader.bytes()?.to_vec();
        let value = reader.bytes()?.to_vec();
        let timestamp = reader.integer()?;
        let window = reader
            .optional(|reader| Some(Window { start: reader.integer()?, end: reader.integer()? }))?;
        entries.push(Entry { key, window, value, timestamp });
    }
    Some(Ok(entries))
}

#[cfg(test)]
mod tests {
    use headwater_runtime::Random;

    use super::*;

    fn bytes(random: &mut Random) -> Vec<u8> {
        (0..random.below(6)).map(|_| random.next_u64() as u8).collect()
    }

    #[test]
    fn messages_round_trip_and_damaged_ones_do_not_panic() {
        for seed in headwater_testkit::seeds(500) {
            let random = &mut Random::new(seed);
            let [a, b] = [(); 2].map(|()| random.chance(2).then(|| bytes(random)));
            let (start, end) = (random.next_u64().cast_signed(), random.next_u64().cast_signed());
            let query = match random.below(3) {
                0 => Query::Get { key: bytes(random) },
                1 => Query::Range { from: a, to: b, limit: random.below(1 << 40) as usize },
                _ => Query::Windows { key: a, from_ms: start, to_ms: end },
            };
            let caller = Caller { secret: &bytes(random), application_id: b"app" };
            let request = Request {
                store: "störe".to_owned(),
                partition: start as i32,
                allows_standby: end > 0,
                query,
            };
            let mut request_body = encode_request(&caller, &request);
            assert_eq!(decode_request(&request_body), Some((caller, request)), "seed {seed}");
            assert_eq!(
                decode_request(&request_body[..random.below(request_body.len() as u64) as usize]),
                None
            );

            let window = random.chance(2).then_some(Window { start, end });
            let entry = Entry { key: bytes(random), window, value: bytes(random), timestamp: end };
            let outcome = match random.chance(4) {
                true => Err(Error::new(random.pick(&ERROR_KINDS), "why")),
                false => Ok(vec![entry; random.below(3) as usize]),
            };
            let mut response_body = encode_response(&outcome);
            assert_eq!(decode_response(&response_body), Some(outcome), "seed {seed}");

            for body in [&mut request_body, &mut response_body] {
                let index = random.below(body.len() as u64) as usize;
                body[index] = random.next_u64() as u8;
                drop((decode_request(body), decode_response(body)));
            }
        }
    }
}
