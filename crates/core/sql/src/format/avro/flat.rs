//! Decodes the numbers and texts of an Avro record straight into the form that columns have, from
//! which a row can be made too.
//!
//! The fields are matched once for each schema. Those of other types go through the general reader,
//! which also gets each record in which anything is unusual.

use headwater_columns::{Datum, Kind};

use super::read::Reader;
use super::{Layout, Node};
use crate::format::logical::UNAVAILABLE_VALUE;
use crate::format::resolution::Resolution;
use crate::format::{InvalidText, find_field};
use crate::scalar_datum;
use crate::types::Type;
use crate::value::Value;

/// Every decimal with this many digits fits into a slot.
const MAX_DIGITS: u32 = 18;

pub(crate) struct FlatRecord {
    /// One for each field of the schema.
    steps: Vec<Step>,
    /// Whether a column gets a [`Value`].
    pub has_values: bool,
}

struct Step {
    content: Content,
    /// The branch of a union that is null, unless the general reader has the field.
    null_branch: Option<i64>,
    column: Option<usize>,
}

enum Content {
    Boolean,
    /// A number of 32 bits.
    Narrow(Kind),
    BigInt,
    Float,
    Double,
    Text,
    /// With the least magnitude that its column cannot hold.
    Decimal(Kind, u64),
    /// The general reader decodes this node as this type.
    Other(usize, Option<Type>),
}

/// How a node is read, if a column of the type `ty` takes its values as they are.
fn plain(node: &Node, ty: Option<&Type>) -> Option<Content> {
    let (content, own) = match node {
        Node::Boolean => (Content::Boolean, &Type::Boolean),
        Node::Integer(own @ Type::Integer, 1) => (Content::Narrow(Kind::Integer), own),
        Node::Integer(own @ Type::Date, 1) => (Content::Narrow(Kind::Date), own),
        Node::Integer(own @ Type::BigInt, 1) => (Content::BigInt, own),
        Node::Float => (Content::Float, &Type::Double),
        Node::Double => (Content::Double, &Type::Double),
        Node::String => (Content::Text, &Type::String),
        Node::Bytes(own @ Type::Decimal { precision, scale }, None)
            if *precision.max(scale) <= MAX_DIGITS =>
        {
            let kind = Kind::Decimal { places: *scale as u8, scale: *scale as u16 };
            (Content::Decimal(kind, 10_u64.pow(*precision)), own)
        }
        _ => return None,
    };
    ty.is_none_or(|ty| ty == own).then_some(content)
}

impl Layout {
    /// The node of a field's values, and the branch that is null if it is optional.
    fn optional(&self, id: usize) -> (&Node, Option<i64>) {
        let is_null = |id: usize| matches!(self.nodes[id], Node::Null);
        match &self.nodes[id] {
            Node::Union(branches) => match branches[..] {
                [(_, null), (_, other)] if is_null(null) => (&self.nodes[other], Some(0)),
                [(_, other), (_, null)] if is_null(null) => (&self.nodes[other], Some(1)),
                _ => (&self.nodes[id], None),
            },
            node => (node, None),
        }
    }
}

impl FlatRecord {
    /// `None` unless the schema is a record in which each column has at most one field.
    pub fn new(layout: &Layout, resolution: &Resolution) -> Option<FlatRecord> {
        let (Node::Record { members, .. }, Type::Struct(fields)) =
            (&layout.nodes[layout.root], &resolution.record_type)
        else {
            return None;
        };
        let is_corrected = |column: usize| {
            resolution.corrections.iter().any(|it| it.path.positions().first() == Some(&column))
        };

        let (mut steps, mut hint) = (Vec::<Step>::new(), 0);
        for member in members {
            let column = find_field(fields, &member.name, hint);
            if column.is_some() && steps.iter().any(|step| step.column == column) {
                return None;
            }
            hint = column.map_or(hint, |column| column + 1);

            let ty = column.map(|column| &fields[column].ty);
            let (node, null_branch) = layout.optional(member.node);
            let other = || (Content::Other(member.node, ty.cloned()), None);
            let plain = plain(node, ty).filter(|_| !column.is_some_and(is_corrected));
            let (content, null_branch) = plain.map_or_else(other, |it| (it, null_branch));
            steps.push(Step { content, null_branch, column });
        }

        let has_value = |step: &Step| matches!(step.content, Content::Other(_, Some(_)));
        let has_values = steps.iter().any(has_value) || !resolution.corrections.is_empty();
        Some(FlatRecord { steps, has_values })
    }

    /// Puts each column into `datums` or into `values`, which must both have only NULLs. Returns
    /// `None` if the general reader must decide.
    pub fn read<'a>(
        &self,
        record: (&'a Layout, &'a [u8]),
        datums: &mut [Datum<'a>],
        values: &mut [Value],
    ) -> Option<()> {
        self.decode(record, values, |_, column, datum| datums[column] = datum)
    }

    /// Like [`FlatRecord::read`] for a row. A column whose entry in `wanted` is false may stay NULL,
    /// unless it is a DOUBLE, whose values show that a captured REAL has been widened.
    pub fn read_row(
        &self,
        record: (&Layout, &[u8]),
        wanted: &[bool],
        row: &mut [Value],
    ) -> Option<()> {
        self.decode(record, row, |row, column, datum| {
            if wanted.get(column) != Some(&false) || matches!(datum, Datum::Number(Kind::Double, _))
            {
                row[column].set(scalar_datum::value(datum));
            }
        })
    }

    /// Passes `values` and each datum with its column to `put`.
    #[inline]
    fn decode<'a>(
        &self,
        (layout, bytes): (&'a Layout, &'a [u8]),
        values: &mut [Value],
        mut put: impl FnMut(&mut [Value], usize, Datum<'a>),
    ) -> Option<()> {
        let mut reader = Reader::new(layout, bytes, InvalidText::Refuse);
        for Step { content, null_branch, column } in &self.steps {
            let input = &mut reader.input;
            if let Some(null) = *null_branch
                && input.long().ok().filter(|branch| (0..2).contains(branch))? == null
            {
                continue;
            }

            let double = |number: f64| Datum::Number(Kind::Double, number.to_bits().cast_signed());
            let datum = match content {
                Content::Boolean => Datum::Number(Kind::Boolean, input.boolean().ok()?.into()),
                Content::Narrow(kind) => {
                    Datum::Number(*kind, i32::try_from(input.long().ok()?).ok()?.into())
                }
                Content::BigInt => Datum::Number(Kind::BigInt, input.long().ok()?),
                Content::Float => double(input.float().ok()?.into()),
                Content::Double => double(input.double().ok()?),
                Content::Text => {
                    Datum::Bytes(Kind::Text, input.bytes().ok().filter(is_plain_text)?)
                }
                Content::Decimal(kind, limit) => {
                    let digits = unscaled(input.bytes().ok()?);
                    Datum::Number(*kind, digits.filter(|it| it.unsigned_abs() < *limit)?)
                }
                Content::Other(node, ty) => {
                    let value = reader.value(*node, ty.as_ref()).ok()?;
                    if let Some(column) = column {
                        values[*column].set(value);
                    }
                    continue;
                }
            };
            if let Some(column) = column {
                put(values, *column, datum);
            }
        }
        Some(())
    }
}

#[inline]
fn is_plain_text(bytes: &&[u8]) -> bool {
    (bytes.is_ascii() || str::from_utf8(bytes).is_ok()) && *bytes != UNAVAILABLE_VALUE
}

#[inline]
fn unscaled(bytes: &[u8]) -> Option<i64> {
    let (first, rest) = bytes.split_first().filter(|_| bytes.len() <= size_of::<i64>())?;
    Some(rest.iter().fold(first.cast_signed().into(), |high, byte| high << 8 | i64::from(*byte)))
}

#[cfg(test)]
mod tests {
    use headwater_schema::{Schema, SchemaType};
    use headwater_testkit::{Random, seeds};

    use super::*;
    use crate::format::path::ColumnPath;
    use crate::types::Field;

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

            let other = *random.pick(&AVRO_TYPES);
            let like = layout(if random.one_in(8) { other } else { avro });
            let ty = match &like.nodes[like.root] {
                Node::Bytes(Type::Decimal { .. }, _) if random.one_in(3) => {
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
    fn columns_and_rows_get_what_the_general_reader_returns() {
        let (mut read, mut refused) = (0, 0);
        for seed in seeds(300) {
            let mut random = Random::new(seed);
            let (layout, columns) = schema(&mut random);
            let wanted = Vec::from_iter(columns.iter().map(|_| !random.one_in(3)));
            let (root, ty) = (ColumnPath::default(), Type::Struct(columns));
            let resolution = Resolution::new(layout.root(), &[], (&root, &ty), "", &wanted);
            let flat = FlatRecord::new(&layout, &resolution).expect("a record");

            // Unlike `==`, the text tells the scales of decimals apart.
            let used = |row: &[Value]| {
                format!("{:?}", Vec::from_iter(row.iter().zip(&wanted).filter(|(_, it)| **it)))
            };

            for _ in 0..50 {
                let bytes =
                    (0..random.below(40)).map(|_| *random.pick(&[0, 0, 2, 2, 4, 6, 1, 200]));
                let bytes = Vec::from_iter(bytes);
                let record = (&layout, &bytes[..]);
                let (mut row, mut values) =
                    (vec![Value::Null; wanted.len()], vec![Value::Null; wanted.len()]);
                let mut slots = vec![Datum::Null; wanted.len()];

                let outcome = flat.read_row(record, &wanted, &mut row);
                assert_eq!(flat.read(record, &mut slots, &mut values), outcome, "seed {seed}");
                if outcome.is_none() {
                    refused += 1;
                    continue;
                }

                let filled = values.iter_mut().zip(slots).filter(|(value, _)| value.is_null());
                filled.for_each(|(value, datum)| *value = scalar_datum::value(datum));
                let general =
                    layout.read(&bytes, &resolution.record_type, &wanted, InvalidText::Refuse);
                let expected = general.as_ref().ok().and_then(Value::as_slice).map(used);
                for found in [row, values] {
                    assert_eq!(Some(used(&found)), expected, "seed {seed}: {bytes:?}");
                }
                read += 1;
            }
        }
        assert!(read > refused / 20 && refused > 0, "{read} were read, and {refused} refused");
    }
}
