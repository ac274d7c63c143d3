//! Records in Protobuf's wire format, and the JSON mapping of proto3.
//!
//! The crate `prost-reflect` is not used: it builds a whole message tree to validate a record, and
//! follows nested `Any` values without a depth limit, so a record could overflow the stack.

mod check;
mod compile;
mod describe;
mod encode;
mod merge;
mod outline;
mod print;
mod special;
mod wire;

use std::collections::BTreeMap;

use crate::SchemaError;
use crate::error::Quoted;
use crate::record::fields::{FieldInfo, Fields, Types};
use crate::record::{Stop, Walked, stop};
use special::Special;

pub(crate) use check::validate;
pub(crate) use compile::compile;
pub(crate) use describe::describe;
pub use describe::{ProtobufField, ProtobufLabel, ProtobufMessage, ProtobufType};
pub(crate) use encode::encode;
pub(crate) use merge::{Versions, merge};
pub(crate) use outline::outline;
pub(crate) use print::to_json;

/// Identifies a Protobuf message type by its index in [`Messages::messages`].
pub(crate) type MessageId = usize;

/// The messages of a schema and of its references, with all type names resolved.
#[derive(Debug, Default)]
pub(crate) struct Messages {
    messages: Vec<Message>,
    enums: Vec<Enum>,
    by_name: BTreeMap<String, MessageId>,
    package: String,
    /// The top-level (non-nested) messages of the schema's own `.proto` file.
    top_level: Vec<MessageId>,
}

#[derive(Debug, Default)]
struct Message {
    full_name: String,
    /// The message's fields, sorted by number.
    fields: Vec<Field>,
    /// Maps each Protobuf field's declared name and JSON name to its index in `fields`.
    by_name: BTreeMap<String, usize>,
    /// The positions of the `required` fields.
    required: Vec<usize>,
    /// The indexes of the Protobuf fields with implicit presence, which are not serialized if they
    /// have their default value.
    implicit: Vec<usize>,
    oneof_names: Vec<String>,
    /// Whether a nested message may use Protobuf's group wire encoding. This is needed because
    /// schema text generated from a descriptor shows proto2 groups and delimited fields of editions
    /// as ordinary messages.
    allows_groups: bool,
    special: Option<Special>,
    /// The enclosing message, if any, and this message's index among its siblings. `None` for a
    /// message from an imported file.
    place: Option<(Option<MessageId>, usize)>,
    nested: Vec<MessageId>,
}

#[derive(Debug)]
struct Field {
    name: String,
    json_name: String,
    number: u64,
    kind: Kind,
    cardinality: Cardinality,
    /// The position of the field's oneof in the message.
    oneof: Option<usize>,
    /// The `params` of the field's option `confluent.field_meta`.
    parameters: Vec<(String, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cardinality {
    /// A field with implicit presence: its default value is indistinguishable from an absent field.
    Implicit,
    Optional,
    Required,
    Repeated {
        is_packed: bool,
    },
    /// A map field. Its type is the entry message, with the key as its first field and the value as
    /// its second.
    Map,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Kind {
    Integer(Integer),
    Float,
    Double,
    Bool,
    /// A string field. Its UTF-8 encoding is validated only in proto3.
    String {
        is_checked: bool,
    },
    Bytes,
    Enum(usize),
    Message(MessageId),
    Group(MessageId),
    /// The field's type is not defined in the schema or its references. A lenient registry may have
    /// accepted such a schema.
    Undefined(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Integer {
    is_signed: bool,
    is_64_bits: bool,
    encoding: Encoding,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Encoding {
    Varint,
    Zigzag,
    Fixed,
}

#[derive(Debug)]
struct Enum {
    full_name: String,
    /// The first declared name of each enum number.
    names: BTreeMap<i32, String>,
    numbers: BTreeMap<String, i32>,
    /// Whether the enum allows only its declared values, as proto2 enums do.
    is_closed: bool,
}

impl Enum {
    fn is_null_value(&self) -> bool {
        self.full_name == "google.protobuf.NullValue"
    }
}

impl Message {
    fn position(&self, number: u64) -> Option<usize> {
        self.fields.binary_search_by_key(&number, |field| field.number).ok()
    }
}

impl Messages {
    pub fn name(&self, id: MessageId) -> &str {
        &self.messages[id].full_name
    }

    /// Looks up a message by name in the schema's own file. Message indexes cannot identify
    /// imported messages.
    pub fn named(&self, name: &str) -> Result<MessageId, SchemaError> {
        let own = |name: &str| {
            self.by_name.get(name).copied().filter(|id| self.messages[*id].place.is_some())
        };
        let found =
            own(name.trim_start_matches('.')).or_else(|| own(&format!("{}.{name}", self.package)));
        found.ok_or_else(|| {
            let names: Vec<_> = self
                .top_level
                .iter()
                .take(20)
                .map(|id| Quoted(self.name(*id)).to_string())
                .collect();
            SchemaError::invalid(format!(
                "The schema has no message {}; it has {}",
                Quoted(name),
                names.join(", ")
            ))
        })
    }

    pub fn is_group(&self, id: MessageId, number: u64) -> bool {
        let field =
            self.messages.get(id).and_then(|message| message.fields.get(message.position(number)?));
        field.is_some_and(|field| matches!(field.kind, Kind::Group(_)))
    }

    pub fn indexes(&self, id: MessageId) -> Vec<usize> {
        let places = std::iter::successors(self.messages[id].place, |(parent, _)| {
            self.messages[(*parent)?].place
        });
        let mut indexes: Vec<usize> = places.map(|(_, index)| index).collect();
        indexes.reverse();
        indexes
    }

    /// Looks up a message type by its index, as used in Confluent's wire format: among the types
    /// nested in `parent`, or among the top-level types if there is no parent.
    pub fn declared_in(&self, parent: Option<MessageId>, index: usize) -> Walked<MessageId> {
        let declared = parent.map_or(&self.top_level, |parent| &self.messages[parent].nested);
        declared.get(index).copied().ok_or_else(|| {
            let place = parent
                .map_or("the schema".to_owned(), |parent| Quoted(self.name(parent)).to_string());
            stop(format_args!(
                "the message index {index} is outside the {} messages in {place}",
                declared.len()
            ))
        })
    }

    /// The message that the URL in an `Any` names.
    fn of_url(&self, url: &str) -> Option<MessageId> {
        self.by_name.get(url.rsplit_once('/')?.1).copied()
    }

    /// The JSON types to which a CSV cell is converted for a field type. Numbers are also read from
    /// strings.
    fn cell_types(&self, kind: &Kind) -> Types {
        match kind {
            Kind::Bool => Types::BOOLEAN,
            Kind::String { .. } => Types::STRING,
            Kind::Integer(_) | Kind::Enum(_) => Types::INTEGER,
            Kind::Float | Kind::Double => Types::NUMBER,
            Kind::Bytes => Types::BASE64,
            Kind::Undefined(_) => Types::default(),
            Kind::Message(id) | Kind::Group(id) => match self.messages[*id].special {
                Some(Special::Wrapper) => self.cell_types(&self.messages[*id].fields[0].kind),
                Some(Special::Value) => {
                    Types::BOOLEAN | Types::NUMBER | Types::STRING | Types::ARRAY | Types::OBJECT
                }
                _ => Types::ARRAY | Types::OBJECT,
            },
        }
    }
}

impl Fields for Messages {
    fn names(&self, owner: MessageId) -> Vec<&str> {
        self.messages[owner].fields.iter().map(|field| field.name.as_str()).collect()
    }

    fn field(&self, owner: MessageId, name: &str) -> Option<FieldInfo> {
        let message = &self.messages[owner];
        let field = &message.fields[*message.by_name.get(name)?];
        let (types, owner) = match (field.cardinality, &field.kind) {
            (Cardinality::Repeated { .. }, _) => (Types::ARRAY, None),
            (Cardinality::Map, _) => (Types::OBJECT, None),
            (_, Kind::Message(id) | Kind::Group(id)) if self.messages[*id].special.is_none() => {
                (Types::OBJECT, Some(*id))
            }
            (_, kind) => (self.cell_types(kind), None),
        };
        Some(FieldInfo {
            types,
            is_required: field.cardinality == Cardinality::Required,
            owner,
            time: None,
        })
    }
}

fn undefined(type_name: &str) -> Stop {
    stop(format_args!(
        "its type {} is defined neither in the schema nor in its references",
        Quoted(type_name)
    ))
}
