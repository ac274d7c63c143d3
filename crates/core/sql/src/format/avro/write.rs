//! Encodes SQL values as Avro records.

use bigdecimal::RoundingMode;
use headwater_schema::binary::avro::{write_block, write_bytes, write_long};

use super::{Layout, Member, Node};
use crate::error::ValueError;
use crate::format::registry::Expansion;
use crate::format::{find_field, in_field, lost_microseconds, read_json};
use crate::types::{Field, Type};
use crate::value::Value;

impl Layout {
    pub fn write(&self, value: &Value, ty: &Type, out: &mut Vec<u8>) -> Result<(), ValueError> {
        match &self.nodes[self.root] {
            Node::Bytes(own, None) => {
                out.extend(to_bytes(value, own, None).ok_or_else(|| misfit(value, ty))?)
            }
            _ => self.write_node(self.root, value, ty, out)?,
        }
        Ok(())
    }

    fn write_node(
        &self,
        id: usize,
        value: &Value,
        ty: &Type,
        out: &mut Vec<u8>,
    ) -> Result<(), ValueError> {
        let misfit = || misfit(value, ty);

        match (&self.nodes[id], value, ty) {
            (Node::Null, Value::Null, _) => {}
            (Node::Boolean, Value::Boolean(value), _) => out.push((*value).into()),
            (Node::Integer(_, 1), ..) if value.micros() > 0 => {
                return Err(lost_microseconds("the topic's Avro schema"));
            }
            (Node::Integer(own, unit), ..) => {
                let number = if *unit == 1 { value.as_i64() } else { value.in_units(*unit) };
                write_long(
                    out,
                    number
                        .filter(|it| *own != Type::Integer || i32::try_from(*it).is_ok())
                        .ok_or_else(misfit)?,
                );
            }
            (Node::Float, ..) => {
                out.extend((value.as_f64().ok_or_else(misfit)? as f32).to_le_bytes())
            }
            (Node::Double, ..) => out.extend(value.as_f64().ok_or_else(misfit)?.to_le_bytes()),
            (Node::String, Value::String(text), _) => write_bytes(out, text.as_bytes()),
            (Node::Bytes(own, None), ..) => {
                write_bytes(out, &to_bytes(value, own, None).ok_or_else(misfit)?)
            }
            (Node::Bytes(own, size), ..) => {
                out.extend(to_bytes(value, own, *size).ok_or_else(misfit)?)
            }
            (Node::Enum(symbols), Value::String(text), _) => {
                let index = symbols.iter().position(|symbol| **symbol == **text);
                write_long(
                    out,
                    index.ok_or_else(|| {
                        ValueError::mismatch(format!("The enum has no symbol {text}."))
                    })? as i64,
                );
            }
            (Node::Array(item), Value::Array(items), Type::Array(ty)) => {
                write_block(out, items.iter(), |out, value| {
                    self.write_node(*item, value, ty, out)
                })?;
            }
            (Node::Array(item), Value::Map(entries), Type::Map(key_type, value_type)) => {
                let [key_node, value_node] = self.entry(*item).ok_or_else(misfit)?;
                write_block(out, entries.iter(), |out, (key, value)| {
                    self.write_node(key_node, key, key_type, out)?;
                    self.write_node(value_node, value, value_type, out)
                })?;
            }
            (Node::Map(node), Value::Map(entries), Type::Map(_, ty)) => {
                write_block(out, entries.iter(), |out, (key, value)| {
                    write_bytes(
                        out,
                        key.as_str()
                            .ok_or_else(|| ValueError::mismatch("A key of a map is NULL."))?
                            .as_bytes(),
                    );
                    self.write_node(*node, value, ty, out)
                })?
            }
            (Node::Union(branches), ..) => self.write_union(branches, value, ty, out)?,
            (Node::Record { members, .. }, Value::Struct(values), Type::Struct(fields)) => {
                for (index, member) in members.iter().enumerate() {
                    let found = find_field(fields, &member.name, index)
                        .map(|index| (&values[index], &fields[index]));
                    self.write_member(member, found, out).map_err(in_field(&member.name))?;
                }
            }
            _ => return Err(misfit()),
        }

        Ok(())
    }

    /// Writes one field of an Avro record. The field's default is used if it has no column, or if
    /// the value is NULL and the field is not nullable.
    fn write_member(
        &self,
        member: &Member,
        found: Option<(&Value, &Field)>,
        out: &mut Vec<u8>,
    ) -> Result<(), ValueError> {
        let is_union = matches!(self.nodes[member.node], Node::Union(_));
        match (found, member.default.as_deref()) {
            (Some((value, field)), _) if is_union || !value.is_null() => {
                self.write_node(member.node, value, &field.ty, out)
            }
            (_, None | Some("null")) => {
                self.write_node(member.node, &Value::Null, &Type::Null, out)
            }
            (_, Some(default)) => {
                let ty = self.to_type(member.node, &mut Expansion::default()).unwrap_or(Type::Null);
                self.write_node(member.node, &read_json(default, &ty)?, &ty, out)
            }
        }
    }

    fn write_union(
        &self,
        branches: &[(String, usize)],
        value: &Value,
        ty: &Type,
        out: &mut Vec<u8>,
    ) -> Result<(), ValueError> {
        let start = out.len();
        let has_several = self.branches(branches).nth(1).is_some();
        let mut failure = None;
        for (index, (name, node)) in branches.iter().enumerate() {
            let (value, ty) = match (value, ty) {
                (Value::Struct(values), Type::Struct(fields)) if has_several => {
                    find_field(fields, name, 0)
                        .map_or((value, ty), |index| (&values[index], &fields[index].ty))
                }
                _ => (value, ty),
            };
            if value.is_null() == matches!(self.nodes[*node], Node::Null) {
                write_long(out, index as i64);
                match self.write_node(*node, value, ty, out) {
                    Ok(()) => return Ok(()),
                    Err(error) => failure = Some(error),
                }
                out.truncate(start);
            }
        }
        Err(failure.unwrap_or_else(|| misfit(value, ty)))
    }
}

fn misfit(value: &Value, ty: &Type) -> ValueError {
    if value.is_null() {
        ValueError::mismatch("The schema does not allow NULL.")
    } else {
        ValueError::mismatch(format!("The schema does not allow this {ty}."))
    }
}

fn to_bytes(value: &Value, own: &Type, size: Option<usize>) -> Option<Vec<u8>> {
    let bytes = match (value, own) {
        (Value::Bytes(bytes), Type::Bytes) => bytes.to_vec(),
        (Value::Decimal(number), Type::Decimal { scale, .. }) => {
            let digits = number
                .big()
                .with_scale_round((*scale).into(), RoundingMode::HalfUp)
                .into_bigint_and_scale()
                .0;
            let digits = digits.to_signed_bytes_be();
            let sign = if digits[0] >= 0x80 { 0xff } else { 0 };
            [vec![sign; size.map_or(0, |size| size.saturating_sub(digits.len()))], digits].concat()
        }
        _ => return None,
    };
    size.is_none_or(|size| size == bytes.len()).then_some(bytes)
}
