//! Which branch of a union a bare JSON value belongs to. The printer and the encoder share these
//! rules, so that a printed value is encoded with the branch that it came from.

use crate::avro::{AvroSchema, Node, NodeId, Primitive, Shape};
use crate::record::fields::Types;

impl Node {
    /// The order in which union branches are tried, lowest first. Branches that could round a
    /// number or take any text come after those that keep the value.
    pub(super) fn rank(&self) -> u8 {
        match self.shape {
            Shape::Primitive(Primitive::Double) => 2,
            Shape::Primitive(Primitive::Float) => 3,
            Shape::Primitive(Primitive::Bytes) | Shape::Fixed(_) | Shape::Map(_) => 1,
            _ => 0,
        }
    }

    /// Whether both types are records, both enums or both fixed types. Such union branches differ
    /// only by name, so an unwrapped value that matches both is ambiguous.
    pub(super) fn is_same_kind(&self, other: &Self) -> bool {
        self.naming.is_some()
            && std::mem::discriminant(&self.shape) == std::mem::discriminant(&other.shape)
    }

    /// Whether a value of this Avro type can be a JSON number, a string or both.
    fn scalar_types(&self) -> Types {
        match self.shape {
            _ if self.logical.is_some() => Types::NUMBER | Types::STRING,
            Shape::Primitive(Primitive::Float | Primitive::Double) => Types::NUMBER | Types::STRING,
            Shape::Primitive(Primitive::Int | Primitive::Long) => Types::NUMBER,
            Shape::Primitive(Primitive::Bytes | Primitive::String)
            | Shape::Fixed(_)
            | Shape::Enum { .. } => Types::STRING,
            _ => Types::default(),
        }
    }

    /// Whether this record type has all the named fields. Always true for other Avro types.
    pub(super) fn has_fields<'a>(&self, mut names: impl Iterator<Item = &'a str>) -> bool {
        let Shape::Record(record) = &self.shape else { return true };
        names.all(|name| record.field(name).is_some())
    }
}

impl AvroSchema {
    /// Whether a value of this union branch may need an explicit branch name in JSON. False if the
    /// schema alone makes the branch unambiguous, as in `["null", T]`.
    pub fn may_need_name(&self, branches: &[NodeId], index: usize) -> bool {
        let own = &self.nodes[branches[index]];
        let nodes = || branches.iter().map(|id| &self.nodes[*id]);
        let mut others = nodes()
            .enumerate()
            .filter(|(at, node)| *at != index && node.shape != Shape::Primitive(Primitive::Null));
        match &own.shape {
            Shape::Map(_) => others.next().is_some(),
            Shape::Record(_) if own.logical.is_some() => others.next().is_some(),
            Shape::Record(record) => {
                let names = || record.fields.iter().map(|field| field.name.as_str());
                let looks_named = matches!(
                    &record.fields[..],
                    [only] if nodes().any(|node| node.branch_name() == only.name)
                );
                others.any(|(_, other)| {
                    looks_named || own.is_same_kind(other) && other.has_fields(names())
                })
            }
            _ => others.any(|(at, other)| {
                let is_preferred = (other.rank(), at) < (own.rank(), index);
                own.is_same_kind(other)
                    || is_preferred && other.scalar_types().intersects(own.scalar_types())
            }),
        }
    }
}
