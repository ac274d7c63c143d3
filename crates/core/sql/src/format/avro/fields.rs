//! The fields of Avro records and their defaults, for schema resolution.

use headwater_schema::binary::avro::{write_block, write_bytes, write_long};
use serde_json::Value as Json;

use super::{Layout, Member, Node};
use crate::format::find_field;
use crate::format::logical::{Logical, VARIABLE_DECIMAL};
use crate::format::narrowing::variable_decimal_type;
use crate::format::resolution::{Element, SchemaField, SchemaNode};
use crate::limits::MAX_TYPE_DEPTH;
use crate::types::{Field, Type};
use crate::value::Value;

impl Layout {
    pub fn root(&self) -> SchemaNode<'_> {
        SchemaNode::Avro(self, self.root)
    }

    /// Whether Avro resolves the two schemas' records with each other: their names without the
    /// namespace are equal, or one is an alias of the other.
    pub fn has_name_of(&self, other: &Layout) -> bool {
        self.root_names.iter().any(|name| other.root_names.contains(name))
    }

    pub(super) fn members(&self, id: usize) -> &[Member] {
        if let Node::Record { members, .. } = &self.nodes[id] { members } else { &[] }
    }

    pub(in crate::format) fn fields(&self, id: usize) -> Vec<SchemaField<'_>> {
        let members = self.members(id).iter();
        members
            .map(|it| SchemaField { name: &it.name, aliases: &it.aliases, protobuf: None })
            .collect()
    }

    /// The element of the field at `position` of the record `id`, or for `None` that of `id`.
    pub(in crate::format) fn element(
        &self,
        id: usize,
        position: Option<usize>,
        ty: &Type,
    ) -> Element<'_> {
        let id = position.map_or(id, |position| self.members(id)[position].node);
        match (&self.nodes[id], ty) {
            (Node::Union(branches), _) => match self.branches(branches).collect::<Vec<_>>()[..] {
                [(_, only)] => self.element(*only, None, ty),
                _ => Element::Other,
            },
            (Node::Array(item), Type::Array(ty)) | (Node::Map(item), Type::Map(_, ty)) => {
                self.element(*item, None, ty)
            }
            (Node::Array(item), Type::Map(_, ty)) => {
                self.entry(*item).map_or(Element::Other, |[_, value]| self.element(value, None, ty))
            }
            (_, Type::Array(_) | Type::Map(..)) => Element::Other,
            (Node::Record { members, .. }, Type::Decimal { .. })
                if members.iter().map(|it| &it.name).eq(VARIABLE_DECIMAL) =>
            {
                Element::Unbounded(variable_decimal_type())
            }
            (Node::Record { .. }, _) => Element::Record(SchemaNode::Avro(self, id)),
            _ if let Some(logical) = self.logical_types[id] => Element::Logical(logical),
            (Node::Bytes(Type::Decimal { scale, .. }, _), _) => {
                Element::Native(Logical::Decimal { scale: (*scale).into() })
            }
            (&Node::Integer(Type::Timestamp, units_per_ms), _) => {
                Element::Native(Logical::Timestamp { units_per_ms })
            }
            (Node::String, _) => Element::Unbounded(Type::String),
            (Node::Float | Node::Double, _) => Element::Unbounded(Type::Double),
            _ => Element::Other,
        }
    }

    /// The positions of the captured `columns` whose fields are in another type family.
    pub fn retyped_columns(&self, columns: &[Field]) -> Vec<usize> {
        let retyped = |member: &Member| {
            let index = find_field(columns, &member.name, 0)?;
            (!self.fits(member.node, &columns[index].ty)).then_some(index)
        };
        self.members(self.without_null(self.root)).iter().filter_map(retyped).collect()
    }

    fn field_node(&self, name: &str) -> Option<usize> {
        let mut members = self.members(self.without_null(self.root)).iter();
        let member = members.find(|member| member.name.eq_ignore_ascii_case(name))?;
        Some(self.without_null(member.node))
    }

    /// The collation that the field `name` has of its own; `None` if there is no such field.
    pub fn collation(&self, name: &str) -> Option<Option<&str>> {
        self.field_node(name).map(|id| self.collations[id].as_deref())
    }

    /// The labels of the enum that the field `name` has, with commas between them.
    pub fn labels_of(&self, name: &str) -> Option<&str> {
        let element = self.field_node(name).map(|id| match &self.nodes[id] {
            Node::Array(item) => self.without_null(*item),
            _ => id,
        });
        self.labels[element?].as_deref()
    }

    /// Whether the field `name` has an enum that has some of `labels` in another order.
    pub fn reorders(&self, name: &str, labels: &[String]) -> bool {
        // The schema does not escape a comma, so its list is ambiguous if a label has one.
        let rank = |label: &str| labels.iter().position(|known| known == label);
        self.labels_of(name)
            .filter(|written| *written != labels.join(","))
            .is_some_and(|written| !written.split(',').filter_map(rank).is_sorted())
    }

    fn fits(&self, id: usize, declared: &Type) -> bool {
        let id = self.without_null(id);
        let element = match (&self.nodes[id], declared) {
            (Node::Array(item), Type::Array(_)) | (Node::Map(item), Type::Map(..)) => {
                self.without_null(*item)
            }
            (Node::Array(item), Type::Map(..)) => return self.entry(*item).is_some(),
            (Node::Array(_) | Node::Map(_), _) | (_, Type::Array(_) | Type::Map(..)) => {
                return false;
            }
            _ => id,
        };
        self.families[element].is_none_or(|family| family.fits(declared))
    }

    fn without_null(&self, id: usize) -> usize {
        let Node::Union(branches) = &self.nodes[id] else { return id };
        self.branches(branches).next().map_or(id, |(_, node)| *node)
    }

    /// Reads the default of a record's field; `None` if it has none that fits `ty`.
    pub(in crate::format) fn read_default(
        &self,
        id: usize,
        position: usize,
        ty: &Type,
    ) -> Option<Value> {
        let member = &self.members(id)[position];
        let mut bytes = Vec::new();
        DefaultWriter { layout: self, expanded_bytes: 0 }.member(member, &mut bytes, 0)?;
        self.read_node(member.node, &bytes, ty).ok()
    }
}

/// Converts a default, which a schema has as JSON, to the binary encoding. Its methods return
/// `None` if the default does not fit its type.
struct DefaultWriter<'a> {
    layout: &'a Layout,
    expanded_bytes: usize,
}

impl DefaultWriter<'_> {
    /// The defaults of a record's fields are expanded at each use, and may contain the record.
    const MAX_EXPANDED_BYTES: usize = 1 << 20;

    fn member(&mut self, member: &Member, out: &mut Vec<u8>, depth: usize) -> Option<()> {
        let text = member.default.as_ref()?;
        self.expanded_bytes += text.len();
        if depth > MAX_TYPE_DEPTH || self.expanded_bytes > Self::MAX_EXPANDED_BYTES {
            return None;
        }
        self.value(member.node, &serde_json::from_str(text).ok()?, out, depth)
    }

    fn value(&mut self, id: usize, json: &Json, out: &mut Vec<u8>, depth: usize) -> Option<()> {
        let nodes = &self.layout.nodes;
        let nested = depth + 1;

        match (&nodes[id], json) {
            (Node::Null, Json::Null) => {}
            (Node::Boolean, Json::Bool(value)) => out.push((*value).into()),
            (Node::Integer(..), _) => write_long(out, json.as_i64()?),
            (Node::Float, _) => out.extend((json.as_f64()? as f32).to_le_bytes()),
            (Node::Double, _) => out.extend(json.as_f64()?.to_le_bytes()),
            (Node::String, Json::String(text)) => write_bytes(out, text.as_bytes()),
            (Node::Bytes(_, size), Json::String(text)) => {
                let bytes = text.chars().map(|it| u8::try_from(it).ok());
                let bytes = bytes.collect::<Option<Vec<u8>>>()?;
                if size.is_some() { out.extend(bytes) } else { write_bytes(out, &bytes) }
            }
            (Node::Enum(symbols), Json::String(text)) => {
                write_long(out, symbols.iter().position(|symbol| symbol == text)? as i64);
            }
            (Node::Array(item), Json::Array(items)) => {
                let write =
                    |out: &mut Vec<u8>, json: &Json| self.value(*item, json, out, nested).ok_or(());
                write_block(out, items.iter(), write).ok()?;
            }
            (Node::Map(value), Json::Object(entries)) => {
                let entry = |out: &mut Vec<u8>, (key, json): (&String, &Json)| {
                    write_bytes(out, key.as_bytes());
                    self.value(*value, json, out, nested).ok_or(())
                };
                write_block(out, entries.iter(), entry).ok()?;
            }
            (Node::Union(branches), _) => {
                // A default belongs to the first branch. Many schemas put null first nevertheless.
                let is_null = |node: usize| matches!(nodes[node], Node::Null);
                let index = branches.iter().position(|it| is_null(it.1) == json.is_null())?;
                write_long(out, index as i64);
                self.value(branches[index].1, json, out, depth)?;
            }
            (Node::Record { members, .. }, Json::Object(given)) => {
                for member in members {
                    match given.get(&member.name) {
                        Some(json) => self.value(member.node, json, out, nested)?,
                        None => self.member(member, out, nested)?,
                    }
                }
            }
            _ => return None,
        }
        Some(())
    }
}
