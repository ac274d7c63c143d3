//! The text by which the keys of a source's records are compared. It depends on their values, and
//! not on the schema that a key had when its record was written.

use headwater_connect_data::json::{self, Options};
use headwater_connect_data::{Result, Schema, SchemaAndValue, SchemaType, Struct, Value};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

pub(super) const KEY_FORMAT: Options =
    Options { replace_null_with_default: false, numeric_decimals: true };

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
    fn keys_that_a_collation_may_take_for_equal_fold_to_one_text() {
        assert_eq!(folded(r#"{"id":"Zoë Strauß  "}"#), folded(r#"{"id":"zoe strauss"}"#));
        assert_ne!(folded(r#"{"id":"a b"}"#), folded(r#"{"id":"ab"}"#));
    }
}
