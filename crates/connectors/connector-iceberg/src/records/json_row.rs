//! Reads the declared columns from a JSON object in one pass, without collecting its members.
//!
//! It accepts only plain records. `declared.rs` reads the others, and explains what is wrong.

use headwater_connector_api::provisioning::Column;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::Schema;
use serde::Deserializer as _;
use serde::de::{Error as _, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::values::{Conversion, Input, Name};

/// The members that were read are noted in the bits of one number.
const MAX_COLUMNS: usize = u128::BITS as usize;

/// The field of each column of a record's value, with that column's index in the table.
pub(super) struct JsonColumns(Vec<(String, usize)>);

impl JsonColumns {
    /// `None` if the table lacks a column or has too many, or if two fields differ only in their case.
    pub(super) fn new(columns: &[Column], positions: &[Option<usize>]) -> Option<Self> {
        let mut fields = Vec::<(String, usize)>::new();
        for (column, position) in columns.iter().zip(positions).filter(|(it, _)| !it.is_key) {
            if fields.iter().any(|(field, _)| field.eq_ignore_ascii_case(&column.field)) {
                return None;
            }
            fields.push((column.field.clone(), (*position)?));
        }
        (fields.len() <= MAX_COLUMNS).then_some(Self(fields))
    }

    /// Sets the columns of an empty row. Returns false, and leaves it empty, if it cannot.
    pub(super) fn fill(
        &self,
        text: &str,
        schema: &Schema,
        conversion: &Conversion,
        row: &mut [Datum],
    ) -> bool {
        let mut parser = serde_json::Deserializer::from_str(text);
        let read = parser.deserialize_map(RowVisitor { fields: &self.0, schema, conversion, row });
        let is_filled = read.and_then(|()| parser.end()).is_ok();
        if !is_filled {
            row.fill(Datum::Null);
        }
        is_filled
    }
}

struct RowVisitor<'a> {
    fields: &'a [(String, usize)],
    schema: &'a Schema,
    conversion: &'a Conversion,
    row: &'a mut [Datum],
}

impl<'de> Visitor<'de> for RowVisitor<'_> {
    type Value = ();

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Self { fields, schema, conversion, row } = self;
        let unusual = || A::Error::custom("not a plain record");

        let (mut next, mut seen) = (0, 0_u128);
        while let Some((Name(name), value)) = map.next_entry::<Name<'de>, &RawValue>()? {
            // Members usually have the order of the columns.
            let is_match = |index: &usize| fields[*index].0.eq_ignore_ascii_case(&name);
            let Some(index) = (next..fields.len()).chain(0..next).find(is_match) else {
                if name.eq_ignore_ascii_case("schema") {
                    return Err(unusual());
                }
                continue;
            };

            // Of two members for one column, the case of their names decides which one counts.
            if seen & 1 << index != 0 {
                return Err(unusual());
            }
            seen |= 1 << index;

            let at = fields[index].1;
            row[at] = Input::Json(value.get())
                .convert(&schema.fields[at], conversion)
                .ok_or_else(unusual)?;
            next = index + 1;
        }
        Ok(())
    }
}
