//! Validates a record in one pass, without building a tree.

use super::wire::{Raw, WireType, read_tag, read_value};
use super::{Cardinality, Field, Kind, MessageId, Messages, undefined};
use crate::binary::protobuf::deeper;
use crate::record::{Stop, Walked, missing_field, stop};

pub fn validate(messages: &Messages, id: MessageId, record: &[u8]) -> Walked {
    check_message(messages, id, record, 0)
}

pub fn check_message(messages: &Messages, id: MessageId, bytes: &[u8], depth: usize) -> Walked {
    let depth = deeper(depth)?;
    let message = &messages.messages[id];
    let mut is_present = vec![false; message.required.len()];
    let mut rest = bytes;
    while !rest.is_empty() {
        let before = &bytes[..bytes.len() - rest.len()];
        let (number, wire_type) = read_tag(&mut rest)?;
        let value = read_value(&mut rest, number, wire_type, depth);
        let Some(position) = message.position(number) else {
            value?;
            continue;
        };
        let field = &message.fields[position];
        let is_group = wire_type == WireType::StartGroup
            && message.allows_groups
            && matches!(field.kind, Kind::Message(_));
        let wire_type = if is_group { WireType::Delimited } else { wire_type };
        let checked = value.and_then(|value| check_value(messages, field, wire_type, value, depth));
        checked.map_err(|stop| in_occurrence(stop, field, before))?;
        if let Ok(at) = message.required.binary_search(&position) {
            is_present[at] = true;
        }
    }
    match is_present.iter().position(|is_present| !is_present) {
        Some(at) => Err(missing_field(&message.fields[message.required[at]].name)),
        None => Ok(()),
    }
}

/// Validates one field value. A wrong wire type is an error, because Google's parsers would treat
/// the value as an unknown field and silently lose it.
fn check_value(
    messages: &Messages,
    field: &Field,
    wire_type: WireType,
    value: Raw<'_>,
    depth: usize,
) -> Walked {
    let expected = field.kind.wire_type();
    let is_repeated = matches!(field.cardinality, Cardinality::Repeated { .. });

    match &field.kind {
        Kind::Undefined(type_name) => Err(undefined(type_name)),
        kind if is_repeated && kind.is_packable() && wire_type == WireType::Delimited => {
            let mut rest = value.bytes;
            while !rest.is_empty() {
                read_value(&mut rest, field.number, expected, depth)?;
            }
            Ok(())
        }
        _ if wire_type != expected => Err(stop(format_args!(
            "expected {}, found {}",
            expected.describe(),
            wire_type.describe()
        ))),
        Kind::String { is_checked: true } => {
            str::from_utf8(value.bytes).map(drop).map_err(|_| stop("a string is not UTF-8"))
        }
        Kind::Message(id) | Kind::Group(id) => check_message(messages, *id, value.bytes, depth),
        _ => Ok(()),
    }
}

/// Adds a field to the path in a validation error. For a repeated field, the item's index is found
/// by counting the field's occurrences in `before`, the valid bytes that precede the error.
#[cold]
fn in_occurrence(stop: Stop, field: &Field, mut before: &[u8]) -> Stop {
    let has_index = matches!(field.cardinality, Cardinality::Repeated { .. } | Cardinality::Map);
    if !has_index || field.kind.is_packable() {
        return stop.in_field(&field.name);
    }
    let numbers = std::iter::from_fn(|| {
        let (number, wire_type) = read_tag(&mut before).ok()?;
        read_value(&mut before, number, wire_type, 0).ok().map(|_| number)
    });
    stop.in_item(numbers.filter(|number| *number == field.number).count()).in_field(&field.name)
}
