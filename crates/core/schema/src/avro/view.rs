//! The types of a schema with their names and references resolved, for programs that map them to
//! their own data model.

use super::{AvroSchema, Node, NodeId, Primitive, Shape};
use crate::value::Value;

/// A view of one type within an Avro schema. Record types can be recursive.
#[derive(Clone, Copy)]
pub struct AvroType<'a> {
    schema: &'a AvroSchema,
    id: NodeId,
}

pub enum AvroShape<'a> {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Fixed(usize),
    Enum(&'a [String]),
    Array(AvroType<'a>),
    Map(AvroType<'a>),
    Union(Vec<AvroType<'a>>),
    Record(Vec<AvroField<'a>>),
}

pub struct AvroField<'a> {
    pub name: &'a str,
    pub field_type: AvroType<'a>,
    /// The field's default value, as JSON.
    pub default: Option<String>,
}

impl AvroSchema {
    pub fn root_type(&self) -> AvroType<'_> {
        AvroType { schema: self, id: self.root }
    }
}

impl<'a> AvroType<'a> {
    fn node(self) -> &'a Node {
        &self.schema.nodes[self.id]
    }

    /// The type's position in [`AvroType::all_types`].
    pub fn index(self) -> usize {
        self.id
    }

    /// The types of the schema and of its references. A named type occurs once.
    pub fn all_types(self) -> impl Iterator<Item = AvroType<'a>> {
        (0..self.schema.nodes.len()).map(move |id| AvroType { id, ..self })
    }

    pub fn shape(self) -> AvroShape<'a> {
        let at = |id: &NodeId| AvroType { id: *id, ..self };
        match &self.node().shape {
            Shape::Primitive(Primitive::Null) => AvroShape::Null,
            Shape::Primitive(Primitive::Boolean) => AvroShape::Boolean,
            Shape::Primitive(Primitive::Int) => AvroShape::Int,
            Shape::Primitive(Primitive::Long) => AvroShape::Long,
            Shape::Primitive(Primitive::Float) => AvroShape::Float,
            Shape::Primitive(Primitive::Double) => AvroShape::Double,
            Shape::Primitive(Primitive::Bytes) => AvroShape::Bytes,
            Shape::Primitive(Primitive::String) => AvroShape::String,
            Shape::Fixed(size) => AvroShape::Fixed(*size),
            Shape::Enum { symbols, .. } => AvroShape::Enum(symbols),
            Shape::Array(items) => AvroShape::Array(at(items)),
            Shape::Map(values) => AvroShape::Map(at(values)),
            Shape::Union(branches) => AvroShape::Union(branches.iter().map(at).collect()),
            Shape::Record(record) => {
                let fields = record.fields.iter().map(|field| AvroField {
                    name: &field.name,
                    field_type: at(&field.node),
                    default: field.default.as_ref().map(Value::to_string),
                });
                AvroShape::Record(fields.collect())
            }
        }
    }

    /// The full name of a record, enum or fixed type; `None` for other types.
    pub fn full_name(self) -> Option<&'a str> {
        self.node().naming.as_ref().map(|naming| naming.name.0.as_str())
    }

    /// The full names that the `aliases` of a record, enum or fixed type list.
    pub fn aliases(self) -> impl Iterator<Item = &'a str> {
        self.node().naming.iter().flat_map(|naming| &naming.aliases).map(|alias| alias.0.as_str())
    }

    /// The `aliases` of a record's field. There are none if the type has no such field.
    pub fn field_aliases(self, name: &str) -> &'a [String] {
        let Shape::Record(record) = &self.node().shape else { return &[] };
        record.positions.get(name).map_or(&[], |position| &record.fields[*position].aliases)
    }

    /// The name that identifies the type in a union: its full name, or else a name such as `int` or
    /// `array`.
    pub fn branch_name(self) -> &'a str {
        self.node().branch_name()
    }

    /// The attributes that Avro does not define for this type, including those of a logical type,
    /// as a JSON object.
    pub fn properties(self) -> String {
        Value::Object(self.node().properties.clone()).to_string()
    }

    pub fn text_property(self, name: &str) -> Option<&'a str> {
        self.node().properties.get_str(name)
    }

    pub fn integer_property(self, name: &str) -> Option<u32> {
        self.node().properties.get(name)?.as_integer()
    }
}
