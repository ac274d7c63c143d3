//! Encodes JSON as a Protobuf record. Fields are written in field number order, as generated code
//! does.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;

use super::special::{self, Special};
use super::wire::{WireType, write_bits, write_delimited, write_group, write_tag};
use super::{Cardinality, Enum, Field, Integer, Kind, Message, MessageId, Messages, undefined};
use crate::binary::protobuf::deeper;
use crate::error::Quoted;
use crate::record::{Walked, mismatch, missing_field, stop, unknown_field};
use crate::value::decimal::Decimal;
use crate::value::number::as_float;
use crate::value::{Object, Value};

pub fn encode(messages: &Messages, id: MessageId, value: &Value, out: &mut Vec<u8>) -> Walked {
    Encoder(messages).message(id, value, out, 0)
}

#[derive(Clone, Copy)]
struct Encoder<'a>(&'a Messages);

impl Encoder<'_> {
    fn message(self, id: MessageId, value: &Value, out: &mut Vec<u8>, depth: usize) -> Walked {
        let message = &self.0.messages[id];
        let depth = deeper(depth)?;
        match (message.special, value) {
            (None, Value::Object(object)) => self.members(message, object.iter(), out, depth),
            (Some(Special::Any), Value::Object(object)) => self.any(object, out, depth),
            (None | Some(Special::Any), _) => Err(mismatch(
                format_args!("an object for the message {}", Quoted(&message.full_name)),
                value,
            )),
            (Some(Special::Wrapper), _) => self.field(&message.fields[0], value, out, depth),
            (Some(Special::Value), _) => {
                let position = match value {
                    Value::Null => 0,
                    Value::Number(_) => 1,
                    Value::String(_) => 2,
                    Value::Bool(_) => 3,
                    Value::Object(_) => 4,
                    Value::Array(_) => 5,
                };
                self.field(&message.fields[position], value, out, depth)
            }
            (Some(special), _) => text_form(special, value, out),
        }
    }

    fn members<'v>(
        self,
        message: &Message,
        members: impl Iterator<Item = (&'v str, &'v Value)>,
        out: &mut Vec<u8>,
        depth: usize,
    ) -> Walked {
        let (mut values, mut oneofs) = (BTreeMap::new(), BTreeMap::new());
        for (name, value) in members {
            let position = *message
                .by_name
                .get(name)
                .ok_or_else(|| unknown_field(name, &message.full_name))?;
            let field = &message.fields[position];
            if *value == Value::Null && !self.has_null_value(field) {
                continue;
            }

            let same_field = values.insert(position, (name, value)).map(|(other, _)| other);
            if let Some(other) = same_field.or_else(|| oneofs.insert(field.oneof?, name)) {
                let relation = if same_field.is_some() {
                    "names the same field"
                } else {
                    "is in the same oneof"
                };
                return Err(stop(format_args!("{} is set too, and {relation}", Quoted(other)))
                    .in_field(name));
            }
        }

        if let Some(missing) =
            message.required.iter().find(|position| !values.contains_key(position))
        {
            return Err(missing_field(&message.fields[*missing].name));
        }

        for (position, (name, value)) in values {
            self.field(&message.fields[position], value, out, depth)
                .map_err(|stop| stop.in_field(name))?;
        }
        Ok(())
    }

    /// Whether JSON `null` is a value of this field. For all other fields, `null` means absent.
    fn has_null_value(self, field: &Field) -> bool {
        match field.kind {
            _ if matches!(field.cardinality, Cardinality::Repeated { .. }) => false,
            Kind::Message(id) => self.0.messages[id].special == Some(Special::Value),
            Kind::Enum(id) => self.0.enums[id].is_null_value(),
            _ => false,
        }
    }

    fn field(self, field: &Field, value: &Value, out: &mut Vec<u8>, depth: usize) -> Walked {
        match (field.cardinality, &field.kind, value) {
            (Cardinality::Map, Kind::Message(entry), Value::Object(object)) => {
                for (key, value) in object.iter() {
                    let entry =
                        |out: &mut _| self.entry(&self.0.messages[*entry], key, value, out, depth);
                    write_delimited(out, field.number, entry).map_err(|stop| stop.in_item(key))?;
                }
                Ok(())
            }
            (Cardinality::Map, ..) => Err(mismatch("an object for a map", value)),
            (Cardinality::Repeated { is_packed: true }, kind, Value::Array(items))
                if !items.is_empty() =>
            {
                write_delimited(out, field.number, |out| {
                    for (index, item) in items.iter().enumerate() {
                        write_bits(
                            out,
                            kind.wire_type(),
                            self.bits(kind, item).map_err(|stop| stop.in_item(index))?,
                        );
                    }
                    Ok(())
                })
            }
            (Cardinality::Repeated { .. }, _, Value::Array(items)) => {
                for (index, item) in items.iter().enumerate() {
                    self.occurrence(field, item, out, depth).map_err(|stop| stop.in_item(index))?;
                }
                Ok(())
            }
            (Cardinality::Repeated { .. }, ..) => Err(mismatch("an array", value)),
            _ => self.occurrence(field, value, out, depth),
        }
    }

    fn entry(
        self,
        entry: &Message,
        key: &str,
        value: &Value,
        out: &mut Vec<u8>,
        depth: usize,
    ) -> Walked {
        let key = match (&entry.fields[0].kind, key) {
            (Kind::Bool, "true" | "false") => Value::Bool(key == "true"),
            _ => key.into(),
        };
        let depth = deeper(depth)?;
        self.occurrence(&entry.fields[0], &key, out, depth)?;
        self.occurrence(&entry.fields[1], value, out, depth)
    }

    /// Encodes one value of a Protobuf field with its tag. Writes nothing if the field has implicit
    /// presence and the value is its default.
    fn occurrence(self, field: &Field, value: &Value, out: &mut Vec<u8>, depth: usize) -> Walked {
        let is_implicit = field.cardinality == Cardinality::Implicit;
        match &field.kind {
            Kind::Message(id) => {
                write_delimited(out, field.number, |out| self.message(*id, value, out, depth))?
            }
            Kind::Group(id) => {
                write_group(out, field.number, |out| self.message(*id, value, out, depth))?
            }
            Kind::String { .. } | Kind::Bytes if is_implicit && value.as_str() == Some("") => {}
            Kind::String { .. } => {
                write_bytes(
                    out,
                    field.number,
                    value.as_str().ok_or_else(|| mismatch("a string", value))?.as_bytes(),
                )?;
            }
            Kind::Bytes => write_bytes(out, field.number, &base64(value)?)?,
            kind => {
                let bits = self.bits(kind, value)?;
                if bits != 0 || !is_implicit {
                    write_tag(out, field.number, kind.wire_type());
                    write_bits(out, kind.wire_type(), bits);
                }
            }
        }
        Ok(())
    }

    fn bits(self, kind: &Kind, value: &Value) -> Walked<u64> {
        let in_quotes = value.as_str().filter(|text| Decimal::parse(text).is_some());
        let unquoted = in_quotes.map(|digits| Value::Number(digits.to_owned()));
        let number = unquoted.as_ref().unwrap_or(value);
        match (kind, value) {
            (Kind::Integer(integer), _) => integer_bits(*integer, number).ok_or_else(|| {
                let sign = if integer.is_signed { "a signed" } else { "an unsigned" };
                mismatch(
                    format_args!(
                        "{sign} integer of {} bits",
                        if integer.is_64_bits { 64 } else { 32 }
                    ),
                    value,
                )
            }),
            (Kind::Float, _) => as_float(number)
                .map(|it| f32::to_bits(it).into())
                .ok_or_else(|| mismatch("a float", value)),
            (Kind::Double, _) => {
                as_float(number).map(f64::to_bits).ok_or_else(|| mismatch("a double", value))
            }
            (Kind::Enum(id), _) => {
                enum_number(&self.0.enums[*id], number).map(|it| i64::from(it) as u64)
            }
            (Kind::Undefined(type_name), _) => Err(undefined(type_name)),
            (_, Value::Bool(flag)) => Ok((*flag).into()),
            _ => Err(mismatch("true or false", value)),
        }
    }

    fn any(self, object: &Object, out: &mut Vec<u8>, depth: usize) -> Walked {
        if object.is_empty() {
            return Ok(());
        }

        let url = object.get("@type").ok_or_else(|| missing_field("@type"))?;
        let url = url.as_str().ok_or_else(|| mismatch("a string", url).in_field("@type"))?;

        let only_value = object.get("value").filter(|_| object.len() == 2);
        let mut content = Vec::new();
        match (self.0.of_url(url), only_value) {
            (Some(id), _) if self.0.messages[id].special.is_none() => {
                let members = object.iter().filter(|(name, _)| *name != "@type");
                self.members(&self.0.messages[id], members, &mut content, deeper(depth)?)?;
            }
            (Some(id), Some(value)) => {
                self.message(id, value, &mut content, depth).map_err(|it| it.in_field("value"))?
            }
            (Some(_), None) => {
                return Err(stop("an Any of a well-known type has only '@type' and 'value'"));
            }
            (None, Some(value @ Value::String(_))) => {
                content = base64(value).map_err(|_| undefined(url))?
            }
            (None, _) => return Err(undefined(url)),
        }

        let fields = [(1, url.as_bytes()), (2, &content)];
        fields
            .iter()
            .filter(|(_, bytes)| !bytes.is_empty())
            .try_for_each(|(number, bytes)| write_bytes(out, *number, bytes))
    }
}

fn write_bytes(out: &mut Vec<u8>, number: u64, bytes: &[u8]) -> Walked {
    write_delimited(out, number, |out| {
        out.extend_from_slice(bytes);
        Ok(())
    })
}

/// Decodes standard or URL-safe base64, with or without padding.
fn base64(value: &Value) -> Walked<Vec<u8>> {
    let standard =
        value.as_str().map(|text| text.trim_end_matches('=').replace('-', "+").replace('_', "/"));
    standard
        .and_then(|text| STANDARD_NO_PAD.decode(text).ok())
        .ok_or_else(|| mismatch("bytes in base64", value))
}

fn integer_bits(integer: Integer, value: &Value) -> Option<u64> {
    if let Value::Number(digits) = value {
        integer.encode(Decimal::parse_integer(digits)?)
    } else {
        None
    }
}

fn enum_number(definition: &Enum, value: &Value) -> Walked<i32> {
    let number = match value {
        Value::Null if definition.is_null_value() => Some(0),
        Value::String(name) => definition.numbers.get(name).copied(),
        Value::Number(digits) => Decimal::parse_integer(digits)
            .filter(|it| !definition.is_closed || definition.names.contains_key(it)),
        _ => None,
    };
    number.ok_or_else(|| {
        let first: Vec<String> =
            definition.names.values().take(8).map(|name| Quoted(name).to_string()).collect();
        let more = if definition.names.len() > 8 { ", ..." } else { "" };
        mismatch(format_args!("one of the values {}{more}", first.join(", ")), value)
    })
}

/// Parses the JSON string form of a `Timestamp`, `Duration` or `FieldMask`, and writes the
/// message's Protobuf fields.
fn text_form(special: Special, value: &Value, out: &mut Vec<u8>) -> Walked {
    let text = value.as_str();
    let (seconds, nanos) = match special {
        Special::Timestamp => text
            .and_then(special::parse_timestamp)
            .ok_or_else(|| mismatch("a timestamp such as 2024-01-31T23:59:59Z", value))?,
        Special::Duration => text
            .and_then(special::parse_duration)
            .ok_or_else(|| mismatch("a duration such as 1.5s", value))?,
        _ => {
            let paths =
                text.ok_or_else(|| mismatch("paths with commas between them", value))?.split(',');
            let mut paths = paths.filter(|path| !path.is_empty()).map(special::parse_mask_path);
            return paths.try_for_each(|path| write_bytes(out, 1, path.as_bytes()));
        }
    };
    for (number, amount) in
        [(1, seconds), (2, nanos)].into_iter().filter(|(_, amount)| *amount != 0)
    {
        write_tag(out, number, WireType::Varint);
        write_bits(out, WireType::Varint, amount as u64);
    }
    Ok(())
}
