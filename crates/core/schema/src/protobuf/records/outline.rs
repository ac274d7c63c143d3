//! Lists the fields of a Protobuf message type, and builds an example record as JSON.

use super::{Cardinality, Encoding, Field, Integer, Kind, MessageId, Messages, Special};
use crate::outline::{Outline, OutlineField, Outliner, zero};
use crate::value::Value;

pub(crate) fn outline(messages: &Messages, first: MessageId) -> Outline {
    let mut outliner = Outliner::default();
    let example = message(messages, first, &mut outliner);
    outliner.finish(&example.unwrap_or(Value::Null))
}

fn message(messages: &Messages, id: MessageId, outliner: &mut Outliner) -> Option<Value> {
    match messages.messages[id].special {
        Some(Special::Timestamp) => Some("1970-01-01T00:00:00Z".into()),
        Some(Special::Duration) => Some("0s".into()),
        Some(_) => None,
        None => outliner.expand(id, |outliner| {
            let mut oneofs = Vec::new();
            let members = messages.messages[id].fields.iter().filter_map(|field| {
                let describe = || OutlineField {
                    type_name: field_type(messages, field),
                    ..OutlineField::default()
                };
                let member = outliner
                    .field(&field.name, describe, |outliner| example(messages, field, outliner))?;
                // Include only the first field of each oneof in the example, because a record can
                // set only one.
                let is_first = field.oneof.is_none_or(|oneof| !oneofs.contains(&oneof));
                oneofs.extend(field.oneof);
                is_first.then_some(member)
            });
            Some(Value::Object(members.collect()))
        }),
    }
}

fn example(messages: &Messages, field: &Field, outliner: &mut Outliner) -> Option<Value> {
    let single = match &field.kind {
        _ if field.cardinality == Cardinality::Map => Some(Value::Object(Default::default())),
        Kind::Integer(_) | Kind::Float | Kind::Double => Some(zero()),
        Kind::Bool => Some(Value::Bool(false)),
        Kind::String { .. } | Kind::Bytes => Some("".into()),
        Kind::Enum(id) => {
            messages.enums[*id].names.values().next().map(|name| name.as_str().into())
        }
        Kind::Message(id) | Kind::Group(id) => message(messages, *id, outliner),
        Kind::Undefined(_) => None,
    };
    match field.cardinality {
        Cardinality::Repeated { .. } => Some(Value::Array(single.into_iter().collect())),
        _ => single,
    }
}

fn field_type(messages: &Messages, field: &Field) -> String {
    match (field.cardinality, &field.kind) {
        (Cardinality::Map, Kind::Message(entry)) => {
            let parts: Vec<_> = messages.messages[*entry]
                .fields
                .iter()
                .map(|it| type_name(messages, &it.kind))
                .collect();
            format!("map<{}>", parts.join(", "))
        }
        (Cardinality::Repeated { .. }, kind) => format!("repeated {}", type_name(messages, kind)),
        (Cardinality::Required, kind) => format!("required {}", type_name(messages, kind)),
        (_, kind) => type_name(messages, kind),
    }
}

fn type_name(messages: &Messages, kind: &Kind) -> String {
    match kind {
        Kind::Integer(Integer { is_signed, is_64_bits, encoding }) => {
            let family = match (encoding, is_signed) {
                (Encoding::Varint, true) => "int",
                (Encoding::Varint, false) => "uint",
                (Encoding::Zigzag, _) => "sint",
                (Encoding::Fixed, true) => "sfixed",
                (Encoding::Fixed, false) => "fixed",
            };
            format!("{family}{}", if *is_64_bits { 64 } else { 32 })
        }
        Kind::Float => "float".to_owned(),
        Kind::Double => "double".to_owned(),
        Kind::Bool => "bool".to_owned(),
        Kind::String { .. } => "string".to_owned(),
        Kind::Bytes => "bytes".to_owned(),
        Kind::Enum(id) => messages.enums[*id].full_name.clone(),
        Kind::Message(id) | Kind::Group(id) => messages.name(*id).to_owned(),
        Kind::Undefined(name) => name.clone(),
    }
}
