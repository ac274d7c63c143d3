//! Records in Avro's binary encoding.

mod decimal_forms;
mod edit;
mod logical;
mod read;
mod resolve;
mod union;
mod unscaled;
mod write;

use super::{AvroSchema, Node, NodeId, Primitive, Shape};
use crate::record::fields::{FieldInfo, Fields, TimeField, Types};

pub use decimal_forms::DecimalForms;
pub(crate) use edit::check_branches;
pub(super) use logical::{Logical, assign as assign_logical_types};
pub(crate) use read::{to_json, validate};
pub(crate) use resolve::resolve;
pub(crate) use write::{encode, needs_name};

impl AvroSchema {
    pub fn root(&self) -> NodeId {
        self.root
    }

    pub fn record_name(&self) -> Option<&str> {
        self.nodes[self.root].naming.as_ref().map(|naming| naming.name.0.as_str())
    }

    /// Whether the top-level type is `bytes`, which Confluent's serializers write without a length
    /// prefix.
    fn is_raw_bytes(&self) -> bool {
        self.nodes[self.root].shape == Shape::Primitive(Primitive::Bytes)
    }

    /// Returns the branches of an Avro union. Any other type is returned as its own single branch.
    fn alternatives<'a>(&'a self, id: &'a NodeId) -> &'a [NodeId] {
        if let Shape::Union(branches) = &self.nodes[*id].shape {
            branches
        } else {
            std::slice::from_ref(id)
        }
    }

    /// Describes how to convert a CSV cell to a required field of the given Avro type.
    pub(crate) fn field_info(&self, type_id: NodeId) -> FieldInfo {
        let alternatives = self.alternatives(&type_id);
        let mut numeric = alternatives
            .iter()
            .map(|id| &self.nodes[*id])
            .filter(|node| node.cell_types().intersects(Types::NUMBER));
        // A stored CSV file of the console may have Debezium's dates and times as numbers.
        let checked = numeric.next().filter(|node| node.properties.get("logicalType").is_some());
        let time = checked.and_then(|node| node.logical).and_then(|logical| match logical {
            Logical::Date | Logical::OfSource(Logical::Date) => Some(TimeField::Date),
            Logical::Time { .. } => Some(TimeField::Time),
            Logical::Timestamp { unit, .. } => Some(TimeField::Timestamp { unit }),
            Logical::Decimal { .. } | Logical::VariableDecimal | Logical::OfSource(_) => None,
        });

        let nodes = || alternatives.iter().map(|id| &self.nodes[*id]);
        let mut types = nodes().fold(Types::default(), |types, node| types | node.cell_types());
        let has_text =
            nodes().any(|node| matches!(node.shape, Shape::Primitive(Primitive::String)));
        if types.intersects(Types::STRING) && !has_text {
            types = types | Types::BYTES;
        }

        FieldInfo {
            types,
            is_required: true,
            time,
            owner: alternatives
                .iter()
                .copied()
                .find(|id| matches!(self.nodes[*id].shape, Shape::Record(_))),
        }
    }
}

impl Node {
    /// The JSON types to which a CSV cell is converted for this Avro type.
    fn cell_types(&self) -> Types {
        match self.shape {
            _ if self.logical.is_some_and(Logical::reads_strings_as_bytes) => {
                Types::NUMBER | Types::BYTES
            }
            Shape::Record(_) if self.logical.is_some() => Types::NUMBER | Types::OBJECT,
            _ if self.logical.is_some() => Types::NUMBER,
            Shape::Primitive(Primitive::Null) => Types::NULL,
            Shape::Primitive(Primitive::Boolean) => Types::BOOLEAN,
            Shape::Primitive(Primitive::Int | Primitive::Long) => Types::INTEGER,
            Shape::Primitive(Primitive::Float | Primitive::Double) => Types::NUMBER,
            Shape::Primitive(Primitive::Bytes | Primitive::String) | Shape::Fixed(_) => {
                Types::STRING
            }
            Shape::Enum { .. } | Shape::Union(_) => Types::default(),
            Shape::Array(_) => Types::ARRAY,
            Shape::Map(_) | Shape::Record(_) => Types::OBJECT,
        }
    }
}

impl Fields for AvroSchema {
    fn names(&self, owner: NodeId) -> Vec<&str> {
        let Shape::Record(record) = &self.nodes[owner].shape else { return Vec::new() };
        record.fields.iter().map(|field| field.name.as_str()).collect()
    }

    fn field(&self, owner: NodeId, name: &str) -> Option<FieldInfo> {
        let Shape::Record(record) = &self.nodes[owner].shape else { return None };
        let field = record.field(name)?;
        Some(FieldInfo { is_required: field.default.is_none(), ..self.field_info(field.node) })
    }
}
