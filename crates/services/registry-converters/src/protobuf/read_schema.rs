//! Converts a Protobuf message type to a Connect schema, and to the field layout used to decode its
//! records.

use std::collections::BTreeMap;

use headwater_connect_data::{ConnectError, Field, Result, Schema, SchemaBuilder, SchemaType};
use headwater_schema::{ProtobufField, ProtobufLabel, ProtobufMessage, ProtobufType};

use super::{DATE, DECIMAL, MICRO_TIME, MICRO_TIMESTAMP, PRECISION, TIME, TIMESTAMP};
use crate::document::Expansion;
use crate::names::last_part;
use crate::settings::Options;

const UNION: &str = "io.confluent.connect.protobuf.Union";

/// The Connect schema and wire layout of one value of a Protobuf field.
pub(super) struct Node {
    pub schema: Schema,
    pub layout: Layout,
}

pub(super) enum Layout {
    Scalar(ProtobufType),
    /// A Protobuf wrapper message, which is converted to the value of its only field.
    Wrapper(Box<Node>),
    /// The Protobuf message that encodes the Connect schema's logical type, such as a timestamp or
    /// decimal.
    Logical,
    /// A message's fields, sorted by field number.
    Message(Vec<Slot>),
}

/// A field of a message, and where its value goes in the struct.
pub(super) struct Slot {
    pub number: u64,
    pub label: ProtobufLabel,
    pub node: Node,
    pub index: usize,
    /// If the Protobuf field belongs to a oneof that maps to a nested Connect struct, the field's
    /// index in that struct.
    pub index_in_oneof: Option<usize>,
    pub oneof: Option<usize>,
}

pub(super) struct Mapper<'a> {
    pub messages: &'a [ProtobufMessage],
    pub options: &'a Options,
    pub expansion: Expansion,
}

fn is_wrapper(message: &ProtobufMessage) -> bool {
    let kind = message
        .full_name
        .strip_prefix("google.protobuf.")
        .and_then(|name| name.strip_suffix("Value"));
    kind.is_some_and(|kind| !kind.is_empty())
        && matches!(&message.fields[..], [only] if only.name == "value")
}

impl Mapper<'_> {
    pub fn root(&mut self, message: &ProtobufMessage) -> Result<Node> {
        if is_wrapper(message) {
            self.wrapper(message, &message.fields[0], false)
        } else {
            self.message(message, false)
        }
    }

    /// Maps a Protobuf wrapper message to the Connect schema of its only field, with the parameters
    /// of the enclosing field `outer`.
    fn wrapper(
        &mut self,
        message: &ProtobufMessage,
        outer: &ProtobufField,
        is_optional: bool,
    ) -> Result<Node> {
        let inner =
            ProtobufField { parameters: outer.parameters.clone(), ..message.fields[0].clone() };
        let node = self.convert_field_type(&inner, is_optional)?;
        Ok(Node { schema: node.schema.clone(), layout: Layout::Wrapper(Box::new(node)) })
    }

    /// Maps a Protobuf message to a Connect struct. As in Confluent's converter, oneofs precede the
    /// other fields.
    fn message(&mut self, message: &ProtobufMessage, is_optional: bool) -> Result<Node> {
        let is_entry = message.full_name == "map entry";
        self.expansion.enter(if is_entry { "" } else { &message.full_name })?;

        let mut groups: BTreeMap<_, Vec<&ProtobufField>> = BTreeMap::new();
        for field in &message.fields {
            groups.entry((field.oneof.is_none(), field.oneof.as_ref())).or_default().push(field);
        }

        let (mut fields, mut slots) = (Vec::new(), Vec::new());
        for ((_, oneof), group) in groups {
            let nested = oneof.filter(|_| !self.options.flattens_oneofs);
            let mut members = Vec::new();
            for field in group {
                let (schema, label, node) = self.field(field, is_entry)?;
                let index_in_oneof = nested.map(|_| members.len());
                let index = fields.len() + if nested.is_some() { 0 } else { members.len() };
                slots.push(Slot {
                    number: field.number,
                    label,
                    node,
                    index,
                    index_in_oneof,
                    oneof: oneof.map(|(index, _)| *index),
                });
                members.push(Field { name: field.name.as_str().into(), schema });
            }

            match nested {
                Some((index, name)) => {
                    let schema = SchemaBuilder::structure()
                        .name(format!("{UNION}.{name}"))
                        .optional()
                        .fields(members)
                        .try_build()?;
                    fields.push(Field {
                        name: if self.options.indexes_oneofs {
                            format!("{name}_{index}")
                        } else {
                            name.clone()
                        }
                        .into(),
                        schema,
                    });
                }
                None => fields.extend(members),
            }
        }

        self.expansion.leave();
        slots.sort_by_key(|slot| slot.number);
        let name = if self.options.uses_full_names {
            &message.full_name
        } else {
            last_part(&message.full_name)
        };
        let schema = SchemaBuilder::structure()
            .name(name)
            .optional_if(is_optional)
            .fields(fields)
            .try_build()?;
        Ok(Node { schema, layout: Layout::Message(slots) })
    }

    /// Maps a Protobuf field to its Connect schema, its label, and the `Node` that describes how to
    /// decode each of its values.
    fn field(
        &mut self,
        field: &ProtobufField,
        is_in_entry: bool,
    ) -> Result<(Schema, ProtobufLabel, Node)> {
        let message = if let ProtobufType::Message(index) = field.field_type {
            Some(&self.messages[index])
        } else {
            None
        };

        let is_entry = |message: &ProtobufMessage| {
            let names: Vec<_> = message
                .fields
                .iter()
                .filter(|field| field.label != ProtobufLabel::Repeated)
                .map(|field| &*field.name)
                .collect();
            message.full_name.ends_with("Entry")
                && message.fields.len() == 2
                && names == ["key", "value"]
        };

        let label = match field.label {
            ProtobufLabel::Repeated if message.is_some_and(is_entry) => ProtobufLabel::Map,
            ProtobufLabel::Optional if is_in_entry && message.is_none() => ProtobufLabel::Implicit,
            label => label,
        };
        let keeps_nulls = self.options.labels_optional || self.options.wraps_optional;
        let node =
            self.convert_field_type(field, label != ProtobufLabel::Implicit || !keeps_nulls)?;

        let schema = match (label, node.schema.fields()) {
            (ProtobufLabel::Map, [key, value]) => {
                SchemaBuilder::map(key.schema.clone(), value.schema.clone()).optional().build()
            }
            (ProtobufLabel::Repeated, _) => {
                SchemaBuilder::array(node.schema.clone()).optional().build()
            }
            _ => node.schema.clone(),
        };
        Ok((schema, label, node))
    }

    fn convert_field_type(&mut self, field: &ProtobufField, is_optional: bool) -> Result<Node> {
        self.expansion.count_type()?;
        let parameter = |name: &str| {
            field.parameters.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
        };

        let schema_type = match field.field_type {
            ProtobufType::Varint { is_signed: true, is_64_bits: false }
            | ProtobufType::Fixed { is_signed: true, is_64_bits: false }
            | ProtobufType::Zigzag { is_64_bits: false } => match parameter("connect.type") {
                Some("int8") => SchemaType::Int8,
                Some("int16") => SchemaType::Int16,
                _ => SchemaType::Int32,
            },
            ProtobufType::Varint { is_signed: false, is_64_bits: true }
            | ProtobufType::Fixed { is_signed: false, is_64_bits: true }
                if self.options.unsigned_as_decimals =>
            {
                let decimal = SchemaBuilder::decimal(0).parameter(PRECISION, "20");
                return Ok(Node {
                    schema: decimal.optional_if(is_optional).try_build()?,
                    layout: Layout::Scalar(field.field_type.clone()),
                });
            }
            ProtobufType::Varint { .. }
            | ProtobufType::Fixed { .. }
            | ProtobufType::Zigzag { .. } => SchemaType::Int64,
            ProtobufType::Float => SchemaType::Float32,
            ProtobufType::Double => SchemaType::Float64,
            ProtobufType::Bool => SchemaType::Boolean,
            ProtobufType::Enum(_) if self.options.enums_as_numbers => SchemaType::Int32,
            ProtobufType::String | ProtobufType::Enum(_) => SchemaType::String,
            ProtobufType::Bytes => SchemaType::Bytes,
            ProtobufType::Other => {
                return Err(ConnectError::data(format!(
                    "The field {} has an undefined type",
                    field.name
                )));
            }
            ProtobufType::Message(index) => {
                let message = &self.messages[index];
                let builder = match message.full_name.as_str() {
                    DECIMAL => {
                        let builder = SchemaBuilder::decimal(
                            parameter("scale").and_then(|scale| scale.parse().ok()).unwrap_or(0),
                        );
                        parameter("precision").into_iter().fold(builder, |builder, precision| {
                            builder.parameter(PRECISION, precision)
                        })
                    }
                    DATE => SchemaBuilder::date(),
                    TIME if self.options.reads_microseconds => {
                        SchemaBuilder::new(SchemaType::Int64).name(MICRO_TIME).version(1)
                    }
                    TIME => SchemaBuilder::time(),
                    TIMESTAMP if self.options.reads_microseconds => {
                        SchemaBuilder::new(SchemaType::Int64).name(MICRO_TIMESTAMP).version(1)
                    }
                    TIMESTAMP => SchemaBuilder::timestamp(),
                    _ if self.options.wraps_optional && is_wrapper(message) => {
                        return self.wrapper(message, field, true);
                    }
                    _ => return self.message(message, true),
                };
                return Ok(Node {
                    schema: builder.optional().try_build()?,
                    layout: Layout::Logical,
                });
            }
        };

        Ok(Node {
            schema: Schema::primitive(schema_type, is_optional),
            layout: Layout::Scalar(field.field_type.clone()),
        })
    }
}
