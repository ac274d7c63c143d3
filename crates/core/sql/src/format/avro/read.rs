//! Decodes Avro records into SQL values.

use std::collections::BTreeMap;
use std::mem::discriminant;

use headwater_schema::binary::{Strictness, avro};

use super::{Layout, Member, Node};
use crate::error::ValueError;
use crate::format::logical::{VARIABLE_DECIMAL, from_units, variable_decimal};
use crate::format::microseconds::AS_STORED;
use crate::format::{InvalidText, adapt, find_field, from_number, in_field, internal, mismatch};
use crate::types::{Field, Type};
use crate::value::{Outcome, Row, Value};

pub(super) struct Reader<'a> {
    layout: &'a Layout,
    pub input: avro::Reader<'a>,
    invalid_text: InvalidText,
    /// Whether the query does not use the current column. It is then only validated, and its
    /// strings are not copied.
    is_unwanted: bool,
}

impl Layout {
    /// Decodes an Avro record. A top-level field whose entry in `wanted` is false gets an
    /// unspecified value.
    pub fn read(&self, bytes: &[u8], ty: &Type, wanted: &[bool], texts: InvalidText) -> Outcome {
        // If the top-level type is `bytes`, use the whole payload, because Confluent's serializers
        // omit the length prefix.
        if let Node::Bytes(own, None) = &self.nodes[self.root] {
            return adapt(from_bytes(bytes, own)?, ty);
        }
        let mut reader = Reader::new(self, bytes, texts);
        match (&self.nodes[self.root], ty) {
            (Node::Record { members, .. }, Type::Struct(fields)) => {
                Ok(Value::Struct(reader.record(members, fields, wanted)?.into()))
            }
            _ => reader.value(self.root, Some(ty)),
        }
    }

    /// Decodes only the field with exactly this name, so that the types of the others do not matter.
    pub fn read_field(
        &self,
        bytes: &[u8],
        Field { name, ty }: &Field,
        texts: InvalidText,
    ) -> Outcome {
        let mut reader = Reader::new(self, bytes, texts);
        let record = match &self.nodes[self.root] {
            Node::Union(branches) => reader.input.branch(branches)?.1,
            _ => self.root,
        };

        for member in self.members(record) {
            if member.name == *name {
                return reader.value(member.node, Some(ty)).map_err(in_field(name));
            }
            reader.value(member.node, None)?;
        }
        Ok(Value::Null)
    }

    /// Decodes one value of the Avro type `id`.
    pub(super) fn read_node(&self, id: usize, bytes: &[u8], ty: &Type) -> Outcome {
        Reader::new(self, bytes, InvalidText::Replace).value(id, Some(ty))
    }
}

fn from_bytes(bytes: &[u8], ty: &Type) -> Outcome {
    if let Type::Decimal { scale, .. } = ty {
        internal::decimal(bytes, (*scale).into())
    } else {
        Ok(bytes.into())
    }
}

impl<'a> Reader<'a> {
    pub fn new(layout: &'a Layout, bytes: &'a [u8], invalid_text: InvalidText) -> Reader<'a> {
        let input = avro::Reader::new(bytes, Strictness::Lenient);
        Reader { layout, input, invalid_text, is_unwanted: false }
    }

    fn text(&mut self) -> Outcome {
        let invalid_text = if self.is_unwanted { InvalidText::Replace } else { self.invalid_text };
        invalid_text.read(self.input.bytes()?)
    }

    /// Reads one Avro value as the SQL type `ty`, or skips it if `ty` is `None`.
    pub fn value(&mut self, id: usize, ty: Option<&Type>) -> Outcome {
        self.input.enter()?;
        let layout = self.layout;
        let value = self.content(&layout.nodes[id], ty);
        self.input.leave();
        value
    }

    fn content(&mut self, node: &Node, ty: Option<&Type>) -> Outcome {
        let input = &mut self.input;
        let value = match node {
            Node::Null => Value::Null,
            Node::Boolean => input.boolean()?.into(),
            Node::Integer(..) if matches!(ty, Some(&AS_STORED)) => input.long()?.into(),
            Node::Integer(own, 1) if ty.is_some_and(|ty| discriminant(ty) == discriminant(own)) => {
                return from_number(input.long()?, own);
            }
            Node::Integer(own, 1) => from_number(input.long()?, own)?,
            Node::Integer(own, unit) => from_units(input.long()?, *unit, own)?,
            Node::Float => f64::from(input.float()?).into(),
            Node::Double => input.double()?.into(),
            Node::String if ty.is_none_or(|ty| self.is_unwanted && *ty == Type::String) => {
                input.bytes().map(|_| Value::Null)?
            }
            Node::String => self.text()?,
            Node::Bytes(own, Some(size)) => from_bytes(input.fixed(*size)?, own)?,
            Node::Bytes(own, None) => from_bytes(input.bytes()?, own)?,
            Node::Enum(symbols) => input.symbol(symbols)?.as_str().into(),
            Node::Union(branches) => return self.union(branches, ty),
            node => return self.nested(node, ty),
        };
        ty.map_or(Ok(Value::Null), |ty| adapt(value, ty))
    }

    // Its variables must not be in the frame of `content`, which runs for every scalar.
    #[inline(never)]
    fn nested(&mut self, node: &Node, ty: Option<&Type>) -> Outcome {
        let mut items = Vec::new();
        let mut entries = BTreeMap::new();

        match (node, ty) {
            (Node::Record { members, .. }, Some(Type::Struct(fields))) => {
                return Ok(Value::Struct(self.record(members, fields, &[])?.into()));
            }
            (Node::Record { members, .. }, Some(ty))
                if members.iter().map(|member| &member.name).eq(VARIABLE_DECIMAL) =>
            {
                let scale = self.value(members[0].node, Some(&Type::Integer))?;
                let digits = self.value(members[1].node, Some(&Type::Bytes))?;
                return variable_decimal(&scale, &digits, ty);
            }
            (Node::Record { members, .. }, None) => drop(self.record(members, &[], &[])?),
            (Node::Array(item), None) => self.blocks(|it| it.value(*item, None).map(drop))?,
            (Node::Array(item), Some(Type::Array(ty))) => {
                self.blocks(|it| it.value(*item, Some(ty)).map(|value| items.push(value)))?;
                return Ok(items.into());
            }
            (Node::Array(item), Some(whole @ Type::Map(key_type, value_type))) => {
                let [key, value] =
                    self.layout.entry(*item).ok_or_else(|| mismatch("an array", whole))?;
                self.blocks(|it| {
                    entries
                        .insert(it.value(key, Some(key_type))?, it.value(value, Some(value_type))?);
                    Ok(())
                })?;
            }
            (Node::Map(value), None) => self.blocks(|it| {
                it.input.bytes()?;
                it.value(*value, None).map(drop)
            })?,
            (Node::Map(value), Some(Type::Map(_, ty))) => self.blocks(|it| {
                entries.insert(it.text()?, it.value(*value, Some(ty))?);
                Ok(())
            })?,
            (_, ty) => {
                return Err(mismatch(
                    "another kind of array, map or record",
                    ty.unwrap_or(&Type::Null),
                ));
            }
        }

        Ok(if ty.is_some() { Value::Map(entries.into()) } else { Value::Null })
    }

    fn union(&mut self, branches: &[(String, usize)], ty: Option<&Type>) -> Outcome {
        let (name, node) = self.input.branch(branches)?;
        if let Some(Type::Struct(fields)) = ty
            && self.layout.branches(branches).nth(1).is_some()
            && let Some(index) = find_field(fields, name, 0)
        {
            let mut row = vec![Value::Null; fields.len()];
            row[index] = self.value(*node, Some(&fields[index].ty))?;
            return Ok(Value::Struct(row.into()));
        }
        self.value(*node, ty)
    }

    fn record(
        &mut self,
        members: &[Member],
        fields: &[Field],
        wanted: &[bool],
    ) -> Result<Row, ValueError> {
        // The reader of a source appends further columns.
        let mut row = Row::with_capacity(fields.len().max(wanted.len()));
        row.resize_with(fields.len(), Value::default);
        let mut hint = 0;
        for member in members {
            let index = find_field(fields, &member.name, hint);
            if let Some(is_wanted) = index.and_then(|index| wanted.get(index)) {
                self.is_unwanted = !is_wanted;
            }
            let value = self
                .value(member.node, index.map(|index| &fields[index].ty))
                .map_err(in_field(&member.name))?;
            if let Some(index) = index {
                row[index].set(value);
                hint = index + 1;
            }
        }
        Ok(row)
    }

    fn blocks(
        &mut self,
        mut item: impl FnMut(&mut Self) -> Result<(), ValueError>,
    ) -> Result<(), ValueError> {
        let mut blocks = avro::Blocks::default();
        while self.input.next_item(&mut blocks)? {
            item(self)?;
        }
        Ok(())
    }
}
