//! Converts a sink record to the Redis commands that write or delete its key.

use std::borrow::Cow;

use headwater_change_events::UnavailableValue;
use headwater_connect_data::java::literal_text;
use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{ConnectError, Defaults, Record, Result, Value, choices};
use redis::{Cmd, cmd};

use crate::extra_fields::WrittenHash;
use crate::settings::TTL;

choices! {
    pub enum Kind {
        String = "STRING" | "SET",
        Hash = "HASH" | "HSET",
        Stream = "STREAM" | "XADD",
        Json = "JSON" | "JSONSET",
        /// Every record deletes its key.
        Delete = "DEL",
    }
}

pub struct Mapping {
    pub kind: Kind,
    pub keyspace: String,
    pub separator: String,
    /// The time to live in seconds. Keys expire only if it is positive.
    pub ttl_s: i32,
    pub unavailable: UnavailableValue,
}

/// A field's name, and its value unless that is null.
type Field<'a> = (Cow<'a, [u8]>, Option<Cow<'a, [u8]>>);

impl Mapping {
    /// Converts a record to Redis commands. An error always means that the record is invalid. When
    /// writing to a Redis stream, a tombstone produces no command.
    pub fn commands(&self, record: &Record) -> Result<Vec<Cmd>> {
        let key = self.key(record)?;
        let value = &record.value.value;
        let command = |name| {
            let mut command = cmd(name);
            command.arg(&key[..]);
            command
        };
        let ttl_s = self.ttl_s(record)?;

        let mut commands = Vec::new();
        match self.kind {
            Kind::Stream if value.is_null() => return Ok(commands),
            _ if value.is_null() => return Ok(vec![command("DEL")]),
            Kind::Delete => return Ok(vec![command("DEL")]),
            Kind::String => {
                let mut set = command("SET");
                set.arg(&*bytes(value)?).arg(ttl_s.map(|seconds| ("EX", seconds)));
                return Ok(vec![set]);
            }
            Kind::Json => {
                commands.push(command("JSON.SET").arg("$").arg(&*json_text(value)?).take())
            }
            Kind::Hash => {
                let fields = fields(value, |value| !self.unavailable.matches(value))?;
                commands.extend(with_values(command("HSET"), &fields));
                let nulls: Vec<&[u8]> = fields
                    .iter()
                    .filter(|(_, value)| value.is_none())
                    .map(|(name, _)| &**name)
                    .collect();
                commands.extend((!nulls.is_empty()).then(|| command("HDEL").arg(nulls).take()));
            }
            Kind::Stream => {
                let entry = with_values(command("XADD").arg("*").take(), &fields(value, |_| true)?);
                commands.push(entry.ok_or_else(|| {
                    ConnectError::data("A stream entry needs a field that is not null.")
                })?);
            }
        }

        commands.extend(ttl_s.map(|seconds| command("EXPIRE").arg(seconds).take()));
        Ok(commands)
    }

    /// The hash to which the [commands](Self::commands) of the record at `index` write, if any.
    pub fn written_hash(&self, record: &Record, index: usize) -> Option<WrittenHash> {
        let value = Some(&record.value.value).filter(|_| self.kind == Kind::Hash)?;
        let fields = fields(value, |_| true).ok()?;
        let names = fields.into_iter().map(|(name, _)| name.into_owned()).collect();
        Some(WrittenHash { key: self.key(record).ok()?, names, index })
    }

    /// Whether the record replaces a whole value, and has a placeholder instead of one of its
    /// fields.
    pub fn overwrites_with_placeholder(&self, record: &Record) -> bool {
        let is_placeholder = |value| self.unavailable.matches(value);
        matches!(self.kind, Kind::String | Kind::Json)
            && match &record.value.value {
                Value::Struct(structure) => structure.values().iter().any(is_placeholder),
                Value::Map(entries) => entries.iter().map(|(_, value)| value).any(is_placeholder),
                _ => false,
            }
    }

    fn key(&self, record: &Record) -> Result<Vec<u8>> {
        let mut key = self.keyspace.replace("${topic}", &record.topic).into_bytes();
        if self.kind == Kind::Stream {
            return Ok(key);
        }
        if !key.is_empty() {
            key.extend(self.separator.as_bytes());
        }
        match &record.key.value {
            Value::Null => {
                return Err(ConnectError::data(
                    "The record has no key. The transform ValueToKey can make one.",
                ));
            }
            Value::Struct(_) | Value::Map(_) | Value::Array(_) => {
                return Err(ConnectError::data(
                    "The record's key has several parts. The transform ExtractField$Key can choose \
                     one.",
                ));
            }
            value => key.extend(&*bytes(value)?),
        }
        Ok(key)
    }

    fn ttl_s(&self, record: &Record) -> Result<Option<i32>> {
        let of_header = record.header(TTL).map(|header| {
            let seconds = str::from_utf8(&bytes(&header.value)?)
                .ok()
                .and_then(|text| text.trim().parse().ok());
            seconds.ok_or_else(|| {
                ConnectError::data(format!("The header {TTL} is not a number of seconds."))
            })
        });
        Ok(of_header.transpose()?.into_iter().chain([self.ttl_s]).find(|seconds| *seconds > 0))
    }
}

/// Appends the non-null fields to a command; `None` if every field is null.
fn with_values(mut command: Cmd, fields: &[Field<'_>]) -> Option<Cmd> {
    let mut present =
        fields.iter().filter_map(|(name, value)| Some((name, value.as_ref()?))).peekable();
    present.peek()?;
    for (name, value) in present {
        command.arg(&**name).arg(&**value);
    }
    Some(command)
}

fn fields(value: &Value, is_written: impl Fn(&Value) -> bool) -> Result<Vec<Field<'_>>> {
    fn nullable(value: &Value) -> Result<Option<Cow<'_, [u8]>>> {
        (!value.is_null()).then(|| bytes(value)).transpose()
    }
    match value {
        Value::Struct(structure) => structure
            .iter()
            .filter(|(_, value)| is_written(value))
            .map(|(field, value)| {
                let value = if field.schema.is_optional() {
                    value
                } else {
                    value.or_default(&field.schema)
                };
                Ok((field.name.as_bytes().into(), nullable(value)?))
            })
            .collect(),
        Value::Map(entries) => entries
            .iter()
            .filter(|(_, value)| is_written(value))
            .map(|(name, value)| Ok((bytes(name)?, nullable(value)?)))
            .collect(),
        other => Err(ConnectError::data(format!(
            "The value has the type {}, but a hash or stream entry needs fields. Use a converter \
             such as JsonConverter.",
            other.type_name()
        ))),
    }
}

/// Converts a Connect value to bytes for Redis. Strings and bytes are unchanged, other scalars
/// become text, and nested values become JSON.
fn bytes(value: &Value) -> Result<Cow<'_, [u8]>> {
    Ok(match value {
        Value::String(text) => text.as_bytes().into(),
        Value::Bytes(bytes) => bytes.into(),
        Value::Struct(_) | Value::Map(_) | Value::Array(_) => {
            let mut text = Vec::new();
            let schema = value.as_struct().map(|it| it.schema());
            json::write(
                &mut text,
                schema,
                value,
                Options { numeric_decimals: true, defaults: Defaults::Never },
            )?;
            text.into()
        }
        other => literal_text(other).into_bytes().into(),
    })
}

/// Returns the value's bytes after checking that they are valid JSON. The check is done here,
/// because Redis has no error code that distinguishes invalid JSON from other failures.
fn json_text(value: &Value) -> Result<Cow<'_, [u8]>> {
    let text = bytes(value)?;
    let is_json = str::from_utf8(&text).is_ok_and(|text| {
        !text.trim().is_empty() && json::read(text, None, Options::default()).is_ok()
    });
    if is_json { Ok(text) } else { Err(ConnectError::data("The value is not JSON.")) }
}
