//! Converts a Protobuf record to JSON.
//!
//! A field can occur anywhere in a message and more than once, so the occurrences are sorted before
//! they are printed: those of a repeated field are concatenated, those of a message are merged, and
//! otherwise the last one counts.

use std::collections::BTreeMap;

use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;

use super::check::check_message;
use super::special::{self, Special};
use super::wire::{Raw, WireType, read_tag, read_value};
use super::{Cardinality, Field, Kind, Message, MessageId, Messages, undefined};
use crate::binary::protobuf::deeper;
use crate::error::Quoted;
use crate::record::{JsonOptions, JsonWriter, Walked, check_length, stop};
use crate::value::number::java_float;
use crate::value::{JsonString, Value};

pub fn to_json(
    messages: &Messages,
    id: MessageId,
    record: &[u8],
    options: JsonOptions,
    out: JsonWriter<'_>,
) -> Walked {
    check_length(record.len())?;
    check_message(messages, id, record, 0)?;
    Printer { messages, options, out }.message(id, &[Raw { bits: 0, bytes: record }], 0)
}

/// The values of the fields that are set, by their position in the message.
type Values<'a> = BTreeMap<usize, Vec<Raw<'a>>>;

/// Collects the field values of a message by merging its already validated occurrences (`parts`).
fn read_values<'a>(message: &Message, parts: &[Raw<'a>]) -> Walked<Values<'a>> {
    let mut values = Values::new();
    let mut oneofs = BTreeMap::new();
    for mut rest in parts.iter().map(|part| part.bytes) {
        while !rest.is_empty() {
            let (number, wire_type) = read_tag(&mut rest)?;
            let mut value = read_value(&mut rest, number, wire_type, 0)?;
            let Some(position) = message.position(number) else { continue };
            let field = &message.fields[position];
            let earlier = field.oneof.and_then(|oneof| oneofs.insert(oneof, position));
            if let Some(replaced) = earlier.filter(|earlier| *earlier != position) {
                values.remove(&replaced);
            }
            let list = values.entry(position).or_default();
            if wire_type == WireType::Delimited && field.kind.is_packable() {
                while !value.bytes.is_empty() {
                    list.push(read_value(&mut value.bytes, number, field.kind.wire_type(), 0)?);
                }
            } else {
                list.push(value);
            }
        }
    }
    Ok(values)
}

fn of<'v, 'a>(values: &'v Values<'a>, position: usize) -> &'v [Raw<'a>] {
    values.get(&position).map_or(&[], Vec::as_slice)
}

fn last<'a>(values: &[Raw<'a>]) -> Raw<'a> {
    values.last().copied().unwrap_or_default()
}

struct Printer<'a> {
    messages: &'a Messages,
    options: JsonOptions,
    out: JsonWriter<'a>,
}

impl Printer<'_> {
    fn message(&mut self, id: MessageId, parts: &[Raw<'_>], depth: usize) -> Walked {
        let message = &self.messages.messages[id];
        let depth = deeper(depth)?;
        let values = read_values(message, parts)?;
        match message.special {
            None => {
                self.out.put('{')?;
                self.members(message, &values, depth)?;
                self.out.put('}')
            }
            Some(Special::Any) => self.any(last(of(&values, 0)).bytes, last(of(&values, 1)), depth),
            Some(Special::Wrapper) => self.field(&message.fields[0], of(&values, 0), depth),
            Some(Special::Value) => match values.first_key_value() {
                Some((position, list)) => self.field(&message.fields[*position], list, depth),
                None => self.out.put("null"),
            },
            Some(special) => self.out.put(JsonString(&text_form(special, &values)?)),
        }
    }

    fn members(&mut self, message: &Message, values: &Values<'_>, depth: usize) -> Walked {
        let defaults =
            if self.options.protobuf_defaults { message.implicit.as_slice() } else { &[] };
        let mut absent =
            defaults.iter().filter(|position| !values.contains_key(position)).peekable();
        for (position, list) in values {
            while let Some(earlier) = absent.next_if(|absent| *absent < position) {
                self.member(&message.fields[*earlier], &[], depth)?;
            }
            let field = &message.fields[*position];
            let is_default = match (field.cardinality, &field.kind) {
                (Cardinality::Implicit, Kind::Integer(integer)) => {
                    integer.decode(last(list).bits) == 0
                }
                (Cardinality::Implicit, Kind::Enum(_)) => last(list).bits as i32 == 0,
                (Cardinality::Implicit, _) => last(list).bits == 0 && last(list).bytes.is_empty(),
                _ => list.is_empty(),
            };
            if self.options.protobuf_defaults || !is_default {
                self.member(field, list, depth)?;
            }
        }
        absent.try_for_each(|position| self.member(&message.fields[*position], &[], depth))
    }

    fn member(&mut self, field: &Field, values: &[Raw<'_>], depth: usize) -> Walked {
        self.out.separate()?;
        let name =
            if self.options.protobuf_declared_names { &field.name } else { &field.json_name };
        self.out.put(format_args!("{}:", JsonString(name)))?;
        self.field(field, values, depth).map_err(|stop| stop.in_field(&field.name))
    }

    fn field(&mut self, field: &Field, values: &[Raw<'_>], depth: usize) -> Walked {
        match (field.cardinality, &field.kind) {
            (Cardinality::Map, Kind::Message(entry)) => {
                self.map(&self.messages.messages[*entry], values, depth)
            }
            (Cardinality::Repeated { .. }, kind) => {
                self.out.put('[')?;
                for (index, value) in values.iter().enumerate() {
                    self.out.separate()?;
                    self.value(kind, &[*value], depth).map_err(|stop| stop.in_item(index))?;
                }
                self.out.put(']')
            }
            (_, kind) => self.value(kind, values, depth),
        }
    }

    /// Prints a map field. A repeated key keeps its position and gets the later value.
    fn map(&mut self, entry: &Message, entries: &[Raw<'_>], depth: usize) -> Walked {
        let mut members = Vec::new();
        let mut positions = BTreeMap::new();
        for bytes in entries {
            let mut values = read_values(entry, &[*bytes])?;
            let key = last(of(&values, 0));
            let key = match &entry.fields[0].kind {
                Kind::Integer(integer) => integer.decode(key.bits).to_string(),
                Kind::Bool => (key.bits != 0).to_string(),
                Kind::String { .. } => String::from_utf8_lossy(key.bytes).into_owned(),
                _ => return Err(stop("the keys of a map must be integers, booleans or strings")),
            };
            let position = *positions.entry(key.clone()).or_insert(members.len());
            members.resize_with(members.len().max(position + 1), Default::default);
            members[position] = (key, values.remove(&1).unwrap_or_default());
        }
        self.out.put('{')?;
        for (key, values) in &members {
            self.out.separate()?;
            self.out.put(format_args!("{}:", JsonString(key)))?;
            self.value(&entry.fields[1].kind, values, depth + 1)
                .map_err(|stop| stop.in_item(key))?;
        }
        self.out.put('}')
    }

    fn value(&mut self, kind: &Kind, occurrences: &[Raw<'_>], depth: usize) -> Walked {
        match kind {
            Kind::Message(id) | Kind::Group(id) => self.message(*id, occurrences, depth),
            _ => self.scalar(kind, last(occurrences)),
        }
    }

    fn scalar(&mut self, kind: &Kind, Raw { bits, bytes }: Raw<'_>) -> Walked {
        match kind {
            // 64-bit integers are quoted, because JavaScript would round them.
            Kind::Integer(integer) if integer.is_64_bits => {
                self.out.put(format_args!("\"{}\"", integer.decode(bits)))
            }
            Kind::Integer(integer) => self.out.put(integer.decode(bits)),
            Kind::Float => self.out.put(java_float(f32::from_bits(bits as u32))),
            Kind::Double => self.out.put(Value::double(f64::from_bits(bits))),
            Kind::Bool => self.out.put(bits != 0),
            Kind::String { .. } => self.out.put(JsonString(&String::from_utf8_lossy(bytes))),
            Kind::Enum(id) if self.messages.enums[*id].is_null_value() => self.out.put("null"),
            Kind::Enum(id) => match self.messages.enums[*id].names.get(&(bits as i32)) {
                Some(name) => self.out.put(JsonString(name)),
                None => self.out.put(bits as i32),
            },
            Kind::Undefined(type_name) => Err(undefined(type_name)),
            Kind::Bytes | Kind::Message(_) | Kind::Group(_) => {
                self.out.put(format_args!("\"{}\"", Base64Display::new(bytes, &STANDARD)))
            }
        }
    }

    /// Prints a Protobuf `Any` as JSON. If its type is not in the schema, the standard JSON mapping
    /// cannot represent it, so its bytes are printed in base64 in a `value` field.
    fn any(&mut self, url: &[u8], content: Raw<'_>, depth: usize) -> Walked {
        if url.is_empty() && content.bytes.is_empty() {
            return self.out.put("{}");
        }
        let url = String::from_utf8_lossy(url);
        self.out.put(format_args!("{{\"@type\":{}", JsonString(&url)))?;
        if let Some(id) = self.messages.of_url(&url) {
            check_message(self.messages, id, content.bytes, depth)?;
            let message = &self.messages.messages[id];
            if message.special.is_some() {
                self.out.put(",\"value\":")?;
                self.message(id, &[content], depth)?;
            } else {
                self.members(message, &read_values(message, &[content])?, depth + 1)?;
            }
        } else {
            self.out.put(",\"value\":")?;
            self.scalar(&Kind::Bytes, content)?;
        }
        self.out.put('}')
    }
}

/// Formats a Protobuf `Timestamp`, `Duration` or `FieldMask` as the string that represents it in
/// JSON.
fn text_form(special: Special, values: &Values<'_>) -> Walked<String> {
    if special == Special::FieldMask {
        let paths = of(values, 0).iter().map(|path| {
            let path = String::from_utf8_lossy(path.bytes);
            special::print_mask_path(&path).ok_or_else(|| {
                stop(format_args!("the path {} of a FieldMask has no JSON form", Quoted(&path)))
            })
        });
        return Ok(paths.collect::<Walked<Vec<_>>>()?.join(","));
    }
    let seconds = last(of(values, 0)).bits as i64;
    let nanos = last(of(values, 1)).bits as i32;
    let print = if special == Special::Timestamp {
        special::print_timestamp
    } else {
        special::print_duration
    };
    print(seconds.into(), nanos.into()).ok_or_else(|| {
        stop(format_args!("{seconds} seconds and {nanos} nanoseconds are not a valid {special:?}"))
    })
}
