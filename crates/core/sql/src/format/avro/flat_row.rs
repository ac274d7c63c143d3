//! The fast path for an Avro record of scalars that have the types of their columns, as the rows of
//! most tables do. The fields are matched with the columns once for each schema.
//!
//! It gives up at any error, which the general reader then describes.

use std::mem::discriminant;

use super::{Layout, Member, Node};
use crate::cast::fit_number;
use crate::format::internal::{self, Input};
use crate::format::logical::from_units;
use crate::format::{find_field, from_number};
use crate::limits::MAX_PRECISION;
use crate::types::{Field, Type};
use crate::value::{Row, Value};

pub(crate) struct FlatRecord {
    fields: Vec<FlatField>,
    column_count: usize,
    /// The reader of a source appends further columns.
    capacity: usize,
}

struct FlatField {
    /// For a union with null, the index of that branch.
    null_branch: Option<i64>,
    scalar: Scalar,
    /// `None` if the query does not use the field.
    column: Option<usize>,
}

enum Scalar {
    Boolean,
    /// It has the arguments of [`Node::Integer`].
    Integer(Type, i64),
    Float,
    Double,
    String,
    Bytes,
    /// The written scale, and the precision and the scale of the column.
    Decimal(u32, u32, u32),
}

impl Scalar {
    /// `None` if the value needs a conversion to the type `ty` of its column, or is no scalar.
    fn of(node: &Node, ty: Option<&Type>) -> Option<Scalar> {
        let (scalar, own) = match node {
            Node::Boolean => (Scalar::Boolean, &Type::Boolean),
            Node::Integer(own, unit) => (Scalar::Integer(own.clone(), *unit), own),
            Node::Float => (Scalar::Float, &Type::Double),
            Node::Double => (Scalar::Double, &Type::Double),
            Node::String => (Scalar::String, &Type::String),
            Node::Bytes(Type::Bytes, None) => (Scalar::Bytes, &Type::Bytes),
            Node::Bytes(own @ Type::Decimal { scale: written, .. }, None) => {
                let Type::Decimal { precision, scale } = ty.unwrap_or(own) else { return None };
                (Scalar::Decimal(*written, *precision, *scale), own)
            }
            _ => return None,
        };
        ty.is_none_or(|ty| discriminant(ty) == discriminant(own)).then_some(scalar)
    }

    /// A value that is not used may be NULL, but it must be valid.
    #[inline]
    fn read(&self, input: &mut Input<'_>, is_used: bool) -> Option<Value> {
        Some(match *self {
            Scalar::Boolean => (input.array::<1>().ok()? != [0]).into(),
            Scalar::Integer(ref ty, 1) => from_number(input.long().ok()?, ty).ok()?,
            Scalar::Integer(ref ty, unit) => from_units(input.long().ok()?, unit, ty).ok()?,
            Scalar::Float => f64::from(f32::from_le_bytes(input.array().ok()?)).into(),
            Scalar::Double => f64::from_le_bytes(input.array().ok()?).into(),
            Scalar::String | Scalar::Bytes if !is_used => {
                input.bytes().ok().map(|_| Value::Null)?
            }
            Scalar::String => internal::text(input.bytes().ok()?),
            Scalar::Bytes => input.bytes().ok()?.into(),
            Scalar::Decimal(written, precision, scale) => {
                let digits = input.bytes().ok()?;
                // A byte has fewer than three digits.
                if !is_used && written == scale && 3 * digits.len() <= precision as usize {
                    return Some(Value::Null);
                }
                fit_number(&internal::decimal(digits, written.into()).ok()?, precision, scale)
                    .ok()?
            }
        })
    }
}

impl Layout {
    /// The fast path for the record `id`, if it has one. `wanted` is that of [`Layout::read`].
    pub fn flat_record(&self, id: usize, columns: &[Field], wanted: &[bool]) -> Option<FlatRecord> {
        let Node::Record { members, .. } = &self.nodes[id] else { return None };

        let mut hint = 0;
        let field = |member: &Member| {
            let (null_branch, node) = match &self.nodes[member.node] {
                Node::Union(branches) => {
                    let [(_, first), (_, second)] = branches[..] else { return None };
                    match [&self.nodes[first], &self.nodes[second]] {
                        [Node::Null, node] => (Some(0), node),
                        [node, Node::Null] => (Some(1), node),
                        _ => return None,
                    }
                }
                node => (None, node),
            };

            let index = find_field(columns, &member.name, hint);
            hint = index.map_or(hint, |index| index + 1);
            let scalar = Scalar::of(node, index.map(|index| &columns[index].ty))?;

            // A correction can convert, and so check, a number that is not used.
            let is_checked = matches!(
                scalar,
                Scalar::Integer(..)
                    | Scalar::Float
                    | Scalar::Double
                    | Scalar::Decimal(_, MAX_PRECISION, _)
            );
            let column = index.filter(|index| is_checked || wanted.get(*index) != Some(&false));
            Some(FlatField { null_branch, scalar, column })
        };

        Some(FlatRecord {
            fields: members.iter().map(field).collect::<Option<_>>()?,
            column_count: columns.len(),
            capacity: columns.len().max(wanted.len()),
        })
    }
}

impl FlatRecord {
    pub fn read(&self, bytes: &[u8]) -> Option<Row> {
        let mut input = Input(bytes);
        let mut row = Row::with_capacity(self.capacity);
        row.resize_with(self.column_count, Value::default);

        for FlatField { null_branch, scalar, column } in &self.fields {
            let branch = match null_branch {
                Some(_) => Some(input.long().ok().filter(|it| (0..2).contains(it))?),
                None => None,
            };
            let value = match branch.is_some() && branch == *null_branch {
                true => Value::Null,
                false => scalar.read(&mut input, column.is_some())?,
            };
            if let Some(column) = column {
                row[*column].set(value);
            }
        }
        Some(row)
    }
}

#[cfg(test)]
mod tests {
    use headwater_schema::{Schema, SchemaType};
    use headwater_testkit::{Random, seeds};

    use super::*;

    const AVRO_TYPES: [&str; 11] = [
        r#""boolean""#,
        r#""int""#,
        r#""long""#,
        r#""float""#,
        r#""double""#,
        r#""string""#,
        r#""bytes""#,
        r#"{"type":"int","logicalType":"date"}"#,
        r#"{"type":"long","logicalType":"time-micros"}"#,
        r#"{"type":"long","logicalType":"timestamp-micros"}"#,
        r#"{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}"#,
    ];

    /// A schema, and columns in another order that lack some fields, or give them other types.
    fn schema(random: &mut Random) -> (Layout, Vec<Field>) {
        let (mut fields, mut columns) = (Vec::new(), Vec::new());
        let layout = |text: &str| {
            let schema = Schema::parse(SchemaType::Avro, text, &[]).expect(text);
            Layout::new(schema.avro_type().expect("an Avro schema"))
        };

        for number in 0..=random.below(4) {
            let avro = *random.pick(&AVRO_TYPES);
            let forms =
                [avro.to_owned(), format!(r#"["null",{avro}]"#), format!(r#"[{avro},"null"]"#)];
            fields.push(format!(r#"{{"name":"f{number}","type":{}}}"#, random.pick(&forms)));

            let like = layout(if random.one_in(8) { *random.pick(&AVRO_TYPES) } else { avro });
            let ty = match &like.nodes[like.root] {
                Node::Bytes(Type::Decimal { .. }, _) => {
                    Type::decimal(3 + random.below(5) as u32, 1 + random.below(3) as u32)
                }
                Node::Integer(ty, _) | Node::Bytes(ty, _) => ty.clone(),
                Node::Boolean => Type::Boolean,
                Node::String => Type::String,
                _ => Type::Double,
            };
            if !random.one_in(5) {
                let column = Field::new(format!("F{number}"), ty);
                columns.insert(random.below(columns.len() + 1), column);
            }
        }

        let fields = fields.join(",");
        (layout(&format!(r#"{{"type":"record","name":"r","fields":[{fields}]}}"#)), columns)
    }

    #[test]
    fn the_fast_path_reads_what_the_general_reader_does() {
        let (mut read, mut refused) = (0, 0);
        for seed in seeds(300) {
            let mut random = Random::new(seed);
            let (layout, columns) = schema(&mut random);
            let wanted = Vec::from_iter(columns.iter().map(|_| !random.one_in(3)));
            let Some(flat) = layout.flat_record(layout.root, &columns, &wanted) else { continue };
            let used = |row: &[Value]| {
                format!("{:?}", Vec::from_iter(row.iter().zip(&wanted).filter(|(_, it)| **it)))
            };

            for _ in 0..50 {
                let bytes =
                    (0..random.below(40)).map(|_| *random.pick(&[0, 0, 2, 2, 4, 6, 1, 200]));
                let bytes = Vec::from_iter(bytes);
                let (ty, text) =
                    (Type::Struct(columns.clone()), crate::format::InvalidText::Replace);
                let general = layout.read(&bytes, &ty, &wanted, text).ok();
                let expected = general.as_ref().and_then(Value::as_slice).map(used);
                let found = flat.read(&bytes);

                // A field without a column may fail only here, which is harmless.
                if found.is_some() || flat.fields.len() == columns.len() {
                    assert_eq!(found.as_deref().map(used), expected, "seed {seed}: {bytes:?}");
                }
                *if found.is_some() { &mut read } else { &mut refused } += 1;
            }
        }
        assert!(read > 0 && refused > 0);
    }
}
