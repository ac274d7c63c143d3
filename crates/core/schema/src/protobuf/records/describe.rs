//! The messages of a schema with their names resolved, for programs that read and write records in
//! a data model of their own.

use super::{Cardinality, Encoding, Field, Integer, Kind, Message, Messages};
use crate::binary::protobuf::WireType;
use crate::protobuf::ast::{OptionValue, ProtoOption};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProtobufMessage {
    pub full_name: String,
    /// The message's fields, sorted by number.
    pub fields: Vec<ProtobufField>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProtobufField {
    pub name: String,
    pub number: u64,
    pub label: ProtobufLabel,
    pub field_type: ProtobufType,
    /// The position and name of the field's oneof.
    pub oneof: Option<(usize, String)>,
    /// The `params` of the field's option `confluent.field_meta`, such as the precision and scale
    /// of a decimal.
    pub parameters: Vec<(String, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProtobufLabel {
    /// A field with implicit presence: its default value is indistinguishable from an absent field.
    Implicit,
    /// A field with explicit presence: optional, required, a member of a oneof, or a message.
    Optional,
    Repeated,
    /// A map field. Its type is a message with the key as its first field and the value as its
    /// second.
    Map,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProtobufType {
    Varint {
        is_signed: bool,
        is_64_bits: bool,
    },
    Zigzag {
        is_64_bits: bool,
    },
    Fixed {
        is_signed: bool,
        is_64_bits: bool,
    },
    Float,
    Double,
    Bool,
    String,
    Bytes,
    /// An enum, with the first declared name of each number.
    Enum(Vec<(i32, String)>),
    /// A message or group type, given by its index in the schema's list of messages.
    Message(usize),
    /// A type that is not defined.
    Other,
}

pub(crate) fn describe(messages: &Messages) -> Vec<ProtobufMessage> {
    let described = messages.messages.iter().map(|message| ProtobufMessage {
        full_name: message.full_name.clone(),
        fields: message.fields.iter().map(|it| field(messages, message, it)).collect(),
    });
    described.collect()
}

fn field(messages: &Messages, message: &Message, field: &Field) -> ProtobufField {
    let field_type = match field.kind {
        Kind::Integer(Integer { is_signed, is_64_bits, encoding }) => match encoding {
            Encoding::Varint => ProtobufType::Varint { is_signed, is_64_bits },
            Encoding::Zigzag => ProtobufType::Zigzag { is_64_bits },
            Encoding::Fixed => ProtobufType::Fixed { is_signed, is_64_bits },
        },
        Kind::Float => ProtobufType::Float,
        Kind::Double => ProtobufType::Double,
        Kind::Bool => ProtobufType::Bool,
        Kind::String { .. } => ProtobufType::String,
        Kind::Bytes => ProtobufType::Bytes,
        Kind::Enum(id) => {
            ProtobufType::Enum(messages.enums[id].names.clone().into_iter().collect())
        }
        Kind::Message(id) | Kind::Group(id) => ProtobufType::Message(id),
        Kind::Undefined(_) => ProtobufType::Other,
    };
    let label = match field.cardinality {
        Cardinality::Implicit => ProtobufLabel::Implicit,
        Cardinality::Optional | Cardinality::Required => ProtobufLabel::Optional,
        Cardinality::Repeated { .. } => ProtobufLabel::Repeated,
        Cardinality::Map => ProtobufLabel::Map,
    };
    let name = field.name.clone();
    let parameters = field.parameters.clone();
    let oneof = field.oneof.map(|position| (position, message.oneof_names[position].clone()));
    ProtobufField { name, number: field.number, label, field_type, oneof, parameters }
}

pub(super) fn parameters(options: &[ProtoOption]) -> Vec<(String, String)> {
    fn member<'a>(value: &'a OptionValue, name: &str) -> Option<&'a OptionValue> {
        match value {
            OptionValue::Map(entries) => {
                entries.iter().find(|(key, _)| key == name).map(|(_, value)| value)
            }
            OptionValue::Member(option) if option.name == name => Some(&option.value),
            _ => None,
        }
    }
    let text = |entry, name| Some(member(entry, name)?.as_text()?.to_owned());
    let meta = options
        .iter()
        .filter(|it| it.is_custom && it.name.trim_start_matches('.') == "confluent.field_meta");
    let entries =
        meta.filter_map(|option| member(&option.value, "params")).flat_map(|params| match params {
            OptionValue::List(entries) => entries.as_slice(),
            entry => std::slice::from_ref(entry),
        });
    entries.filter_map(|entry| text(entry, "key").zip(text(entry, "value"))).collect()
}

impl ProtobufType {
    /// The wire type of one value. A message can also be encoded as a group.
    pub fn wire_type(&self) -> WireType {
        match self {
            Self::Varint { .. } | Self::Zigzag { .. } | Self::Bool | Self::Enum(_) => {
                WireType::Varint
            }
            Self::Fixed { is_64_bits: true, .. } | Self::Double => WireType::Fixed64,
            Self::Fixed { .. } | Self::Float => WireType::Fixed32,
            Self::String | Self::Bytes | Self::Message(_) | Self::Other => WireType::Delimited,
        }
    }
}
