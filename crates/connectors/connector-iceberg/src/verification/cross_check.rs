//! Compares the row that the sink makes of a record with that record, without the sink's mapping.
//!
//! The expected rows of a verification come from that mapping, which would confirm its own mistakes.
//! This check pairs fields and columns by a looser rule, and compares what needs no conversion.

use std::borrow::Cow;

use headwater_change_events::UnavailableValue;
use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{Defaults, Record, Value};
use headwater_iceberg::datum::Datum;
use headwater_iceberg::schema::{Field, Type};

use crate::layout::{Encoding, Part};
use crate::records::{UNAVAILABLE, added_columns};
use crate::settings::Settings;

pub(super) struct CrossCheck {
    /// The indexes of the columns that get their values from the fields of a record's value.
    columns: Vec<usize>,
    /// Whether a record can be a change event. SQL would read its own fields as the columns.
    unwraps_events: bool,
    defaults: Defaults,
    unavailable: UnavailableValue,
}

impl CrossCheck {
    pub(super) fn new(settings: &Settings, columns: &[Field]) -> Self {
        let Settings { config, declared, layout, .. } = settings;
        let added = added_columns(config);
        let is_of_value = |Field { name, .. }: &Field| match declared {
            _ if added.iter().any(|it| it.name == *name) => false,
            None => true,
            // A history has a second column for the values of another kind of type.
            Some(_) if config.follows_migrations => {
                let has_second = |it: &Field| it.name.starts_with(&format!("{name}__"));
                !(config.keeps_history() && columns.iter().any(has_second))
            }
            Some(declared) => {
                layout.value == Encoding::Fields
                    && declared
                        .iter()
                        .any(|it| it.name == *name && layout.part_of(it) == Part::Value)
            }
        };

        Self {
            columns: (0..columns.len()).filter(|at| is_of_value(&columns[*at])).collect(),
            unwraps_events: declared.is_none(),
            defaults: config.defaults,
            unavailable: UnavailableValue::new(UNAVAILABLE.into()),
        }
    }

    /// The indexes of the columns that lack the value of the record's field with a like name.
    pub(super) fn contradicted_columns(
        &self,
        record: &Record,
        (columns, row): (&[Field], &[Datum]),
    ) -> Vec<usize> {
        let value = match &record.value.value {
            Value::String(text) => {
                Cow::Owned(json::read(text, None, Options::default()).unwrap_or_default())
            }
            value => Cow::Borrowed(value),
        };
        let is_event =
            self.unwraps_events && value.get("op").is_some() && !has_column(columns, "after");
        let fields = fields(value.get("after").filter(|_| is_event).unwrap_or(&value));

        let is_contradicted = |at: &usize| self.is_contradicted(&fields, (columns, *at), &row[*at]);
        self.columns.iter().copied().filter(is_contradicted).collect()
    }

    /// Of several spellings of a column's name, the column may have the value of any.
    fn is_contradicted(
        &self,
        fields: &[(&str, &Value, bool)],
        (columns, at): (&[Field], usize),
        stored: &Datum,
    ) -> bool {
        let Field { name: column, ty, .. } = &columns[at];
        let is_own = |name: &str| {
            name == column
                || name.eq_ignore_ascii_case(column) && columns.iter().all(|it| it.name != name)
        };
        let mut own = fields.iter().filter(|(name, ..)| is_own(name)).peekable();
        if own.peek().is_none() {
            let is_missed = |(name, value, _): &(&str, &Value, bool)| {
                !value.is_null() && is_like(name, column) && !has_column(columns, name)
            };
            return stored.is_null() && fields.iter().any(is_missed);
        }

        !own.any(|(_, value, is_optional)| match value {
            Value::Null => stored.is_null() || !is_optional || self.defaults == Defaults::Always,
            _ => self.agrees(value, stored, ty),
        })
    }

    fn agrees(&self, value: &Value, stored: &Datum, ty: &Type) -> bool {
        match (value, stored, ty) {
            (_, Datum::Null, _) => self.unavailable.matches(value),
            (Value::String(text), Datum::Text(stored), _) => text == stored,
            (Value::Boolean(flag), Datum::Boolean(stored), _) => flag == stored,
            (_, Datum::Integer(stored), Type::Int | Type::Long) => {
                value.as_i64().is_none_or(|number| number == *stored)
            }
            (_, Datum::Nested(parts), Type::Struct(columns)) => {
                let fields = fields(value);
                !parts
                    .iter()
                    .enumerate()
                    .any(|(at, it)| self.is_contradicted(&fields, (columns, at), it))
            }
            (Value::Array(items), Datum::Nested(stored), Type::List(item)) => {
                let agrees =
                    |(it, stored): (&Value, _)| it.is_null() || self.agrees(it, stored, &item.ty);
                items.len() == stored.len() && items.iter().zip(stored).all(agrees)
            }
            _ => true,
        }
    }
}

fn has_column(columns: &[Field], name: &str) -> bool {
    columns.iter().any(|it| it.name.eq_ignore_ascii_case(name))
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

#[cfg(test)]
mod tests {
    use headwater_connect_data::SchemaAndValue;

    use super::*;

    #[test]
    fn a_planted_mistake_of_the_mapping_is_found() {
        let columns = [Field::new("order_id", Type::Long), Field::new("email", Type::String)];
        let check = CrossCheck {
            columns: vec![0, 1],
            unwraps_events: true,
            defaults: Defaults::IfRequired,
            unavailable: UnavailableValue::new(UNAVAILABLE.into()),
        };
        let (one, text) = (|| Datum::Integer(1), |it: &str| Datum::Text(it.into()));
        for (json, row, expected) in [
            (r#"{"order_id": 1, "email": "a"}"#, [one(), text("a")], &[][..]),
            (r#"{"op": "c", "after": {"email": "a"}}"#, [one(), text("a")], &[]),
            (r#"{"op": "c", "after": {"email": "a"}}"#, [one(), Datum::Null], &[1]),
            (r#"{"order_id": 1, "email": null}"#, [one(), text("default")], &[1]),
            (r#"{"orderId": 1, "email": "a"}"#, [Datum::Null, text("a")], &[0]),
            (r#"{"ORDER_ID": 2, "Email": "b", "email": "a"}"#, [one(), text("a")], &[0]),
            (r#"{"order_id": 2, "email": "b"}"#, [one(), text("a")], &[0, 1]),
        ] {
            let record = Record::new("t", SchemaAndValue::NULL, SchemaAndValue::string(json));
            let found = check.contradicted_columns(&record, (&columns, &row));
            assert_eq!(found, expected, "{json}");
        }
    }
}
