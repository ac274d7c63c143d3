//! The formats PROTOBUF and PROTOBUF_NOSR: the SQL types of messages, and the schemas that are
//! derived from types.

mod fields;
mod read;
mod write;

use std::collections::{BTreeMap, BTreeSet};

use headwater_schema::{ProtobufField, ProtobufLabel, ProtobufMessage, ProtobufType, RecordCodec};

use super::ProtobufNulls;
use super::registry::{Expansion, check_field_name};
use crate::error::Result;
use crate::types::{Field, Type};

pub(crate) use fields::LostNulls;

pub(crate) struct Layout {
    messages: Vec<(ProtobufMessage, Role)>,
    by_name: BTreeMap<String, usize>,
    codec: RecordCodec,
}

/// The kind of SQL value that a Protobuf message represents.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Struct,
    Timestamp,
    Date,
    Time,
    Decimal,
    /// A wrapper message, which represents the value of its only field.
    Wrapper,
    /// A map entry with a key and a value.
    Entry,
}

impl Role {
    fn of(message: &ProtobufMessage) -> Role {
        let name = message.full_name.as_str();
        let fields = &message.fields[..];
        match (name, fields) {
            ("google.protobuf.Timestamp", _) => Role::Timestamp,
            ("google.type.Date", _) => Role::Date,
            ("google.type.TimeOfDay", _) => Role::Time,
            ("confluent.type.Decimal", _) => Role::Decimal,
            (_, [only]) if only.name == "value" && name.starts_with("google.protobuf.") => {
                Role::Wrapper
            }
            (_, [only])
                if only.name == "items"
                    && name.contains("ConnectDefault")
                    && name.ends_with("List") =>
            {
                Role::Wrapper
            }
            (_, [key, value])
                if key.name == "key"
                    && value.name == "value"
                    && name.to_lowercase().ends_with("entry") =>
            {
                Role::Entry
            }
            _ => Role::Struct,
        }
    }
}

impl Layout {
    pub fn new(codec: &RecordCodec) -> Layout {
        let messages = codec.protobuf_messages().unwrap_or_default();
        let by_name = messages
            .iter()
            .enumerate()
            .map(|(id, message)| (message.full_name.clone(), id))
            .collect();
        let roles: Vec<Role> = messages.iter().map(Role::of).collect();
        Layout {
            messages: messages.into_iter().zip(roles).collect(),
            by_name,
            codec: codec.clone(),
        }
    }

    pub fn message(&self, full_name: &str) -> Option<usize> {
        self.by_name.get(full_name).copied()
    }

    pub(super) fn full_name(&self, id: usize) -> &str {
        &self.messages[id].0.full_name
    }

    /// The SQL type of a Protobuf message. The members of a oneof become ordinary fields.
    pub(super) fn message_type(&self, id: usize, expansion: &mut Expansion) -> Option<Type> {
        expansion.expand(id, |expansion| {
            let fields = self.messages[id].0.fields.iter();
            Some(Type::Struct(
                fields
                    .filter_map(|it| Some(Field::new(&it.name, self.field_type(it, expansion)?)))
                    .collect(),
            ))
        })
    }

    fn field_type(&self, field: &ProtobufField, expansion: &mut Expansion) -> Option<Type> {
        let is_repeated = matches!(field.label, ProtobufLabel::Repeated | ProtobufLabel::Map);
        let single = match field.field_type {
            ProtobufType::Message(id) => {
                let (ProtobufMessage { fields, .. }, role) = &self.messages[id];
                let parameter =
                    |name: &str| Some(&field.parameters.iter().find(|it| it.0 == name)?.1);
                match role {
                    Role::Timestamp => Type::Timestamp,
                    Role::Date => Type::Date,
                    Role::Time => Type::Time,
                    Role::Decimal => Type::stored_decimal(
                        parameter("precision").and_then(|it| it.parse().ok()),
                        parameter("scale").and_then(|it| it.parse().ok()).unwrap_or(0),
                    ),
                    Role::Wrapper => {
                        expansion.expand(id, |expansion| self.field_type(&fields[0], expansion))?
                    }
                    Role::Entry if is_repeated => {
                        return expansion.expand(id, |it| {
                            Some(Type::map(Type::String, self.field_type(&fields[1], it)?))
                        });
                    }
                    Role::Entry | Role::Struct => self.message_type(id, expansion)?,
                }
            }
            ref scalar => expansion.expand(usize::MAX, |_| scalar_type(scalar))?,
        };

        Some(if is_repeated { Type::array(single) } else { single })
    }
}

fn scalar_type(ty: &ProtobufType) -> Option<Type> {
    Some(match ty {
        ProtobufType::Varint { is_signed: true, is_64_bits: false }
        | ProtobufType::Fixed { is_signed: true, is_64_bits: false }
        | ProtobufType::Zigzag { is_64_bits: false } => Type::Integer,
        ProtobufType::Varint { .. } | ProtobufType::Fixed { .. } | ProtobufType::Zigzag { .. } => {
            Type::BigInt
        }
        ProtobufType::Float | ProtobufType::Double => Type::Double,
        ProtobufType::Bool => Type::Boolean,
        ProtobufType::String | ProtobufType::Enum(_) => Type::String,
        ProtobufType::Bytes => Type::Bytes,
        ProtobufType::Message(_) | ProtobufType::Other => return None,
    })
}

/// Derives the Protobuf schema for SQL fields as Kafka Connect would, with the default message
/// names `ConnectDefault1` and so on.
pub(super) fn derive(
    fields: &[Field],
    full_name: Option<&str>,
    nulls: ProtobufNulls,
) -> Result<String> {
    let name = full_name.unwrap_or("ConnectDefault1");
    let (package, name) = name
        .rsplit_once('.')
        .map_or((String::new(), name), |(package, name)| (format!("package {package};\n"), name));
    let mut deriver = Deriver { nulls, messages: 1, imports: BTreeSet::new() };
    let message = deriver.message(name, fields)?;
    let imports: String =
        deriver.imports.iter().map(|path| format!("import \"{path}.proto\";\n")).collect();
    Ok(format!("syntax = \"proto3\";\n{package}{imports}{message}"))
}

struct Deriver {
    nulls: ProtobufNulls,
    messages: usize,
    imports: BTreeSet<&'static str>,
}

impl Deriver {
    fn message(&mut self, name: &str, fields: &[Field]) -> Result<String> {
        let (mut lines, mut nested) = (String::new(), String::new());

        for (field, number) in fields.iter().zip(1..) {
            check_field_name(&field.name, "Protobuf")?;
            let (label, single) = match &field.ty {
                Type::Array(item) => ("repeated ", &**item),
                Type::Map(..) => ("repeated ", &field.ty),
                other => {
                    (if self.nulls == ProtobufNulls::Optional { "optional " } else { "" }, other)
                }
            };
            let ty = match (&field.ty, single) {
                (Type::Map(key, value), _) => {
                    let parts = [
                        Field::new("key", (**key).clone()),
                        Field::new("value", (**value).clone()),
                    ];
                    self.nested("Entry", &parts, &mut nested)?
                }
                // Wrap a nested array or map in a message, because a repeated Protobuf field cannot
                // directly contain another.
                (_, Type::Array(_) | Type::Map(..)) => {
                    self.nested("List", &[Field::new("items", single.clone())], &mut nested)?
                }
                (_, Type::Struct(fields)) => self.nested("", fields, &mut nested)?,
                _ => self.scalar(single).to_owned(),
            };

            let options = match single {
                Type::Decimal { precision, scale } => format!(
                    r#" [(confluent.field_meta) = {{ params: [{{ key: "precision", value: "{precision}" }}, {{ key: "scale", value: "{scale}" }}] }}]"#
                ),
                _ => String::new(),
            };
            lines += &format!("{label}{ty} {} = {number}{options};\n", field.name);
        }

        Ok(format!("message {name} {{\n{lines}{nested}}}\n"))
    }

    /// Appends the declaration of a nested Protobuf message with these fields to `declarations`,
    /// and returns its generated name.
    fn nested(
        &mut self,
        suffix: &str,
        fields: &[Field],
        declarations: &mut String,
    ) -> Result<String> {
        self.messages += 1;
        let name = format!("ConnectDefault{}{suffix}", self.messages);
        *declarations += &self.message(&name, fields)?;
        Ok(name)
    }

    fn scalar(&mut self, ty: &Type) -> &'static str {
        let (plain, message, import) = match ty {
            Type::Boolean => ("bool", "google.protobuf.BoolValue", "google/protobuf/wrappers"),
            Type::Integer => ("int32", "google.protobuf.Int32Value", "google/protobuf/wrappers"),
            Type::BigInt => ("int64", "google.protobuf.Int64Value", "google/protobuf/wrappers"),
            Type::Double => ("double", "google.protobuf.DoubleValue", "google/protobuf/wrappers"),
            Type::Bytes => ("bytes", "google.protobuf.BytesValue", "google/protobuf/wrappers"),
            Type::Date => ("", "google.type.Date", "google/type/date"),
            Type::Time => ("", "google.type.TimeOfDay", "google/type/timeofday"),
            Type::Timestamp => ("", "google.protobuf.Timestamp", "google/protobuf/timestamp"),
            Type::Decimal { .. } => ("", "confluent.type.Decimal", "confluent/type/decimal"),
            _ => ("string", "google.protobuf.StringValue", "google/protobuf/wrappers"),
        };
        if !plain.is_empty() && self.nulls != ProtobufNulls::Wrapper {
            return plain;
        }
        self.imports.insert(import);
        message
    }
}
