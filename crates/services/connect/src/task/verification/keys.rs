//! The text by which the keys of a source's records are compared. It depends on their values, and
//! not on the schema that a key had when its record was written.

use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{Defaults, Result, Schema, SchemaAndValue, SchemaType, Struct, Value};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

pub(super) const KEY_FORMAT: Options =
    Options { defaults: Defaults::Never, numeric_decimals: true };

pub(super) fn key_text(key: &SchemaAndValue) -> Result<String> {
    let mut text = Vec::new();
    json::write(&mut text, key.schema.as_ref(), &key.value, KEY_FORMAT)?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}

/// Whether a key consists of other columns than the table's present key.
pub(super) fn has_other_columns(key: &Struct, present: &Schema) -> bool {
    let fields = key.schema().fields();
    fields.len() != present.fields().len()
        || fields.iter().any(|field| present.field(&field.name).is_none())
}

/// Builds a key of the schema `present` from the fields of an earlier key or of a row. `None` if a
/// field is missing or its value has no exact equivalent.
pub(super) fn present_key(fields: &Value, present: &Schema) -> Option<String> {
    let values = present.fields().iter().map(|it| converted(fields.get(&it.name)?, &it.schema));
    let key = Struct::from_values(present.clone(), values.collect::<Option<_>>()?);
    key_text(&key.into()).ok()
}

/// Whether every consumer takes an earlier `key` for the row that it is compared with. The number of
/// a date or a time has another meaning in another type, and the text `07` may be cast to 7.
pub(super) fn keeps_its_meaning(key: &Struct, present: &Schema) -> bool {
    let is_number_or_text = |schema: &Schema| match schema.name() {
        Some(name) => name.ends_with(".Decimal") || name.ends_with(".Uuid"),
        None => matches!(
            schema.schema_type(),
            SchemaType::Int8
                | SchemaType::Int16
                | SchemaType::Int32
                | SchemaType::Int64
                | SchemaType::String
        ),
    };

    key.iter().all(|(field, value)| {
        present.field(&field.name).is_some_and(|present| {
            let [old, new] = [&field.schema, &present.schema];
            let is_same = (old.schema_type(), old.name()) == (new.schema_type(), new.name());
            (is_same || (is_number_or_text(old) && is_number_or_text(new)))
                && converted(value, new).is_some()
        })
    })
}

/// Converts between integers, decimals and text, as ALTER TABLE does.
pub(super) fn converted(value: &Value, schema: &Schema) -> Option<Value> {
    let text = |value: &Value| match value {
        Value::String(text) => Some(text.to_string()),
        Value::Decimal(number) => Some(number.normalized().to_plain_string()),
        other => other.as_i64().map(|number| number.to_string()),
    };
    let Some(original) = text(value) else {
        return value.has_type_of(schema).then(|| value.clone());
    };

    // A database reads a UUID in any case and without hyphens, but writes it in one way.
    let is_canonical = original.len() == 36 && !original.contains(char::is_uppercase);
    if schema.name().is_some_and(|name| name.ends_with(".Uuid")) && !is_canonical {
        return None;
    }

    let converted = match schema.schema_type() {
        SchemaType::String => original.as_str().into(),
        _ => json::read(&original, Some(schema), KEY_FORMAT).ok()?,
    };
    (text(&converted)? == original).then_some(converted)
}

/// A key's text without the differences that a database's collation may ignore: case, accents and
/// trailing spaces.
pub(super) fn folded(key: &str) -> String {
    let letters = key.nfkd().filter(|it| !is_combining_mark(*it)).flat_map(char::to_uppercase);
    let mut folded = String::with_capacity(key.len());
    for letter in letters {
        if letter == '"' {
            folded.truncate(folded.trim_end_matches(' ').len());
        }
        folded.push(letter);
    }
    folded
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::{BigDecimal, SchemaBuilder};

    use super::*;

    #[test]
    fn a_key_keeps_its_identity_when_its_type_changes() {
        let key = |schema: &Schema| SchemaBuilder::structure().field("id", schema.clone()).build();
        let (integer, text) = (Schema::required(SchemaType::Int64), Schema::string());
        let [tenths, cents] = [1, 2].map(|scale| SchemaBuilder::decimal(scale).build());
        let decimal = |text: &str| Value::from(text.parse::<BigDecimal>().expect("a decimal"));

        for (old, value, present, expected) in [
            (&integer, Value::Int64(7), &text, Some(Value::from("7"))),
            (&text, "7".into(), &integer, Some(Value::Int64(7))),
            (&tenths, decimal("1.5"), &cents, Some(decimal("1.50"))),
            (&text, "07".into(), &integer, None),
            (&text, "ann".into(), &integer, None),
        ] {
            let old = Value::from(Struct::from_values(key(old), vec![value]));
            let expected = expected.map(|value| Struct::from_values(key(present), vec![value]));
            let expected = expected.map(|key| key_text(&key.into()).expect("JSON"));
            assert_eq!(present_key(&old, &key(present)), expected, "{old:?}");
        }
    }

    #[test]
    fn a_key_loses_its_meaning_with_its_unit_or_its_spelling() {
        let key = |schema: &Schema| SchemaBuilder::structure().field("id", schema.clone()).build();
        let [int, long] = [SchemaType::Int32, SchemaType::Int64].map(Schema::required);
        let [millis, micros] = ["Timestamp", "MicroTimestamp"]
            .map(|name| SchemaBuilder::new(SchemaType::Int64).name(name).build());
        let text = Schema::string();

        for (old, value, present, expected) in [
            (&int, Value::Int32(7), &long, true),
            (&text, "7".into(), &long, true),
            (&micros, Value::Int64(7), &micros, true),
            (&millis, Value::Int64(7), &micros, false),
            (&text, "07".into(), &long, false),
        ] {
            let old = Struct::from_values(key(old), vec![value]);
            assert_eq!(keeps_its_meaning(&old, &key(present)), expected, "{old:?}");
        }
    }

    #[test]
    fn keys_that_a_collation_may_take_for_equal_fold_to_one_text() {
        assert_eq!(folded(r#"{"id":"Zoë Strauß  "}"#), folded(r#"{"id":"zoe strauss"}"#));
        assert_ne!(folded(r#"{"id":"a b"}"#), folded(r#"{"id":"ab"}"#));
    }
}
