//! Compares the row that the sink makes of a record with that record, without the sink's mapping.
//!
//! The expected rows of a verification come from that mapping, which would confirm its own mistakes.
//! This check pairs fields and columns by a looser rule, and compares what needs no conversion.

use std::borrow::Cow;

use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{Defaults, Record, Value};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::{Field, Type};

/// The indexes of the columns that do not have the value of the record's field with a like name.
pub(super) fn contradicted_columns(
    record: &Record,
    (columns, row): (&[Field], &[Datum]),
    defaults: Defaults,
) -> Vec<usize> {
    let value = match &record.value.value {
        Value::String(text) => {
            Cow::Owned(json::read(text, None, Options::default()).unwrap_or_default())
        }
        value => Cow::Borrowed(value),
    };
    let has_column = |name: &str| columns.iter().any(|it| it.name.eq_ignore_ascii_case(name));
    let image = value.get("after").filter(|_| value.get("op").is_some() && !has_column("after"));
    let fields = fields(image.unwrap_or(&value));

    let is_contradicted = |at: &usize| {
        let Field { name: column, ty, .. } = &columns[*at];
        let exact = fields.iter().find(|(name, ..)| name == column);
        let similar = || fields.iter().find(|(name, ..)| is_like(name, column));
        match (exact, &row[*at]) {
            (Some((_, Value::Null, is_optional)), stored) => {
                !stored.is_null() && *is_optional && defaults != Defaults::Always
            }
            (Some((_, value, _)), stored) => !agrees(value, stored, ty),
            (None, stored) => {
                stored.is_null()
                    && similar().is_some_and(|(name, it, _)| !it.is_null() && !has_column(name))
            }
        }
    };
    (0..columns.len()).filter(is_contradicted).collect()
}

/// The name and the value of each field, and whether a null is one of its values.
fn fields(row: &Value) -> Vec<(&str, &Value, bool)> {
    match row {
        Value::Struct(row) => {
            row.iter().map(|(it, value)| (&*it.name, value, it.schema.is_optional())).collect()
        }
        Value::Map(entries) => {
            entries.iter().filter_map(|(name, value)| Some((name.as_str()?, value, true))).collect()
        }
        _ => Vec::new(),
    }
}

/// Whether two names are the same in another style, as `orderId` and `order_id` are.
fn is_like(left: &str, right: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = char> {
        name.chars().filter(|it| it.is_alphanumeric()).flat_map(char::to_lowercase)
    }
    letters(left).eq(letters(right))
}

fn agrees(value: &Value, stored: &Datum, ty: &Type) -> bool {
    match (value, stored, ty) {
        (_, Datum::Null, _) => false,
        (Value::String(text), Datum::Text(stored), _) => text == stored,
        (Value::Boolean(flag), Datum::Boolean(stored), _) => flag == stored,
        (_, Datum::Integer(stored), Type::Int | Type::Long) => {
            value.as_i64().is_none_or(|number| number == *stored)
        }
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::SchemaAndValue;

    use super::*;

    #[test]
    fn a_planted_mistake_of_the_mapping_is_found() {
        let columns = [Field::new("order_id", Type::Long), Field::new("email", Type::String)];
        let (one, text) = (|| Datum::Integer(1), |it: &str| Datum::Text(it.into()));
        for (json, row, expected) in [
            (r#"{"order_id": 1, "email": "a"}"#, [one(), text("a")], &[][..]),
            (r#"{"op": "c", "after": {"email": "a"}}"#, [one(), text("a")], &[]),
            (r#"{"op": "c", "after": {"email": "a"}}"#, [one(), Datum::Null], &[1]),
            (r#"{"order_id": 1, "email": null}"#, [one(), text("default")], &[1]),
            (r#"{"orderId": 1, "email": "a"}"#, [Datum::Null, text("a")], &[0]),
            (r#"{"order_id": 2, "email": "b"}"#, [one(), text("a")], &[0, 1]),
        ] {
            let record = Record::new("t", SchemaAndValue::NULL, SchemaAndValue::string(json));
            let found = contradicted_columns(&record, (&columns, &row), Defaults::IfRequired);
            assert_eq!(found, expected, "{json}");
        }
    }
}
