//! The fields of Protobuf messages, for schema resolution and for the NULLs that a writer loses.

use headwater_schema::{ProtobufField, ProtobufLabel, ProtobufType};

use super::{Layout, Role};
use crate::format::find_field;
use crate::format::logical::{Logical, VARIABLE_DECIMAL};
use crate::format::narrowing::variable_decimal_type;
use crate::format::path::{ColumnPath, element_type};
use crate::format::resolution::{Element, SchemaField, SchemaNode};
use crate::limits::MAX_TYPE_DEPTH;
use crate::types::{Field, Type};

/// A column whose NULLs a Protobuf message cannot tell from zero or an empty value.
pub(crate) struct LostNulls {
    pub path: ColumnPath,
    /// Whether this also applies to the values of its maps.
    pub includes_elements: bool,
}

impl Layout {
    pub(in crate::format) fn fields(&self, id: usize) -> Vec<SchemaField<'_>> {
        let fields = self.messages[id].0.fields.iter();
        fields.map(|it| SchemaField { name: &it.name, aliases: &[], protobuf: Some(it) }).collect()
    }

    /// The field that has the elements of `field`, inside its wrappers and map entries.
    fn innermost<'a>(&'a self, mut field: &'a ProtobufField, ty: &Type) -> &'a ProtobufField {
        let has_maps = matches!(ty, Type::Map(..))
            || matches!(ty, Type::Array(item) if matches!(**item, Type::Array(_) | Type::Map(..)));
        let is_struct = matches!(ty, Type::Struct(_));

        // A wrapper can contain itself, so the number of steps is limited.
        for _ in 0..MAX_TYPE_DEPTH {
            let ProtobufType::Message(id) = field.field_type else { break };
            field = match &self.messages[id] {
                (message, Role::Wrapper) if !is_struct => &message.fields[0],
                (message, Role::Entry) if has_maps => &message.fields[1],
                _ => break,
            };
        }
        field
    }

    /// The element of the field at `position` of the message `id`.
    pub(in crate::format) fn element(&self, id: usize, position: usize, ty: &Type) -> Element<'_> {
        let field = &self.messages[id].0.fields[position];
        let innermost = self.innermost(field, ty);
        let parameter = |name: &str| {
            let mut parameters = field.parameters.iter().chain(&innermost.parameters);
            parameters.find(|(key, _)| key == name).map(|(_, value)| value)
        };

        match innermost.field_type {
            ProtobufType::Message(id) => match (&self.messages[id].1, element_type(ty)) {
                (Role::Decimal, Type::Decimal { .. }) => {
                    match parameter("scale").and_then(|it| it.parse().ok()) {
                        Some(scale) => Element::Native(Logical::Decimal { scale }),
                        None => Element::Unbounded(Type::String),
                    }
                }
                (Role::Struct, Type::Decimal { .. })
                    if self.fields(id).iter().map(|it| it.name).eq(VARIABLE_DECIMAL) =>
                {
                    Element::Unbounded(variable_decimal_type())
                }
                (Role::Timestamp, Type::Date) => {
                    Element::Native(Logical::Timestamp { units_per_ms: 1_000_000 })
                }
                _ => Element::Record(SchemaNode::Protobuf(self, id)),
            },
            ProtobufType::String => Element::Unbounded(Type::String),
            ProtobufType::Float | ProtobufType::Double => Element::Unbounded(Type::Double),
            _ => parameter("connect.name")
                .and_then(|name| Logical::named(name, None))
                .map_or(Element::Other, Element::Logical),
        }
    }

    /// The columns below `parent` whose NULLs are lost when they are written as the message `id`.
    pub fn lost_nulls(&self, id: usize, columns: &[Field], parent: &ColumnPath) -> Vec<LostNulls> {
        let mut found = Vec::new();
        for (position, field) in self.messages[id].0.fields.iter().enumerate() {
            let Some(index) = find_field(columns, &field.name, position) else { continue };
            let Field { name, ty } = &columns[index];
            let path = parent.child(index, name);
            let innermost = self.innermost(field, ty);

            if let (ProtobufType::Message(id), Type::Struct(inner)) =
                (&innermost.field_type, element_type(ty))
            {
                found.extend(self.lost_nulls(*id, inner, &path));
            }
            if field.label != ProtobufLabel::Optional {
                found.push(LostNulls { path, includes_elements: self.loses_map_values(field) });
            }
        }
        found
    }

    fn loses_map_values(&self, field: &ProtobufField) -> bool {
        let ProtobufType::Message(id) = field.field_type else { return false };
        let (entry, Role::Entry) = &self.messages[id] else { return false };
        let value = &entry.fields[1];
        value.label != ProtobufLabel::Optional
            || field.label == ProtobufLabel::Map
                && !matches!(value.field_type, ProtobufType::Message(_))
    }
}
