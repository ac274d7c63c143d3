//! Reads the output of `kcat -J`. Its strings have a record's bytes, which need not be UTF-8.

use std::fmt;

use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::error::json_problem;
use crate::{ErrorKind, Record};

#[derive(Deserialize)]
struct Line {
    partition: i32,
    ts: Option<i64>,
    #[serde(default)]
    headers: Headers,
    // With `deserialize_with`, a missing member is an error instead of a tombstone.
    #[serde(deserialize_with = "Option::deserialize")]
    key: Option<Bytes>,
    #[serde(deserialize_with = "Option::deserialize")]
    payload: Option<Bytes>,
    #[serde(alias = "key_error")]
    key_schema_id: Option<IgnoredAny>,
    #[serde(alias = "payload_error")]
    value_schema_id: Option<IgnoredAny>,
}

pub(crate) fn record(number: u64, json: &[u8]) -> Result<Record, ErrorKind> {
    let line: Line = serde_json::from_slice(json)
        .map_err(|error| ErrorKind::InvalidKcat(json_problem(&error)))?;
    if line.key_schema_id.is_some() || line.value_schema_id.is_some() {
        return Err(ErrorKind::InvalidKcat("the record was decoded, and lacks its bytes".into()));
    }

    Ok(Record {
        line: number,
        key: line.key.map(|it| it.0),
        value: line.payload.map(|it| it.0),
        headers: line.headers.0,
        partition: Some(line.partition),
        timestamp: line.ts.filter(|it| *it >= 0),
        ..Record::default()
    })
}

struct Bytes(Vec<u8>);

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(Self(Vec::new()))
    }
}

impl Visitor<'_> for Bytes {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Self, E> {
        Ok(Self(bytes.to_vec()))
    }
}

/// An array of alternating names and values, or an object with an array of values for each name.
#[derive(Default)]
struct Headers(Vec<(String, Option<Vec<u8>>)>);

impl<'de> Deserialize<'de> for Headers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self::default())
    }
}

impl<'de> Visitor<'de> for Headers {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the names and values of headers")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Self, A::Error> {
        while let Some(name) = items.next_element()? {
            let value = items.next_element::<Option<Bytes>>()?;
            let value = value.ok_or_else(|| serde::de::Error::custom("a header has no value"))?;
            self.0.push((name, value.map(|it| it.0)));
        }
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Self, A::Error> {
        while let Some((name, values)) = members.next_entry::<String, Vec<Option<Bytes>>>()? {
            self.0.extend(values.into_iter().map(|value| (name.clone(), value.map(|it| it.0))));
        }
        Ok(self)
    }
}
