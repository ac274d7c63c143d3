//! Encodes a JSON object as an Avro record of scalar fields, without a tree of values.
//!
//! It takes only what it can convert exactly as the codec does. Any other text, and so every error,
//! is left to the codec.

use std::collections::BTreeMap;

use headwater_schema::binary::avro::{write_bytes, write_long};
use headwater_schema::json_scanner::Scanner;
use headwater_schema::limits::MAX_RECORD_BYTES;
use headwater_schema::{AvroField, AvroShape, AvroType};

#[derive(Debug)]
pub(crate) struct FlatRecord {
    fields: Vec<Field>,
    positions: BTreeMap<String, usize>,
}

#[derive(Debug)]
struct Field {
    name: String,
    scalar: Scalar,
    /// The index of null, if the type is a union of that and the scalar.
    null_branch: Option<i64>,
    /// The JSON for an object that lacks the field.
    absent: String,
}

#[derive(Clone, Copy, Debug)]
enum Scalar {
    Boolean,
    Int,
    Long,
    Float,
    Double,
    String,
}

impl FlatRecord {
    /// `None` unless the type is a record of numbers, booleans and strings, which may be nullable.
    pub fn new(root: AvroType<'_>) -> Option<Self> {
        let AvroShape::Record(fields) = root.shape() else { return None };
        let fields = fields.into_iter().map(Field::new).collect::<Option<Vec<_>>>()?;
        let positions = fields.iter().map(|it| it.name.clone()).zip(0..).collect();
        Some(Self { fields, positions })
    }

    /// Appends the record to `prefix`.
    pub fn encode(&self, json: &str, prefix: Vec<u8>) -> Option<Vec<u8>> {
        let members = self.members(json)?;
        let mut out = prefix;
        out.reserve(json.len() / 2);
        for (field, member) in self.fields.iter().zip(members) {
            field.write(member.unwrap_or(field.absent.as_bytes()), &mut out)?;
        }
        (json.len().max(out.len()) <= MAX_RECORD_BYTES).then_some(out)
    }

    /// The text of each field's member, if the object has no others and none twice.
    fn members<'a>(&self, json: &'a str) -> Option<Vec<Option<&'a [u8]>>> {
        let mut members = vec![None; self.fields.len()];
        let mut scanner = Scanner::new(json.as_bytes());
        scanner.consume(b'{')?;

        let mut next = 0;
        loop {
            let name = scanner.name()?;
            let is_next = self.fields.get(next).is_some_and(|it| it.name == name);
            let index = if is_next { next } else { *self.positions.get(name)? };
            if members[index].replace(scanner.value()?.1).is_some() {
                return None;
            }
            next = index + 1;
            if scanner.consume(b',').is_none() {
                break;
            }
        }

        scanner.consume(b'}')?;
        scanner.peek().is_none().then_some(members)
    }
}

impl Field {
    fn new(field: AvroField<'_>) -> Option<Self> {
        let is_null = |it: AvroType<'_>| matches!(it.shape(), AvroShape::Null);
        let (shape, null_branch) = match field.field_type.shape() {
            AvroShape::Union(branches) => match branches[..] {
                [null, other] if is_null(null) => (other.shape(), Some(0)),
                [other, null] if is_null(null) => (other.shape(), Some(1)),
                _ => return None,
            },
            shape => (shape, None),
        };
        let scalar = match shape {
            AvroShape::Boolean => Scalar::Boolean,
            AvroShape::Int => Scalar::Int,
            AvroShape::Long => Scalar::Long,
            AvroShape::Float => Scalar::Float,
            AvroShape::Double => Scalar::Double,
            AvroShape::String => Scalar::String,
            _ => return None,
        };
        let absent = field.default.unwrap_or_else(|| "null".to_owned());
        Some(Self { name: field.name.to_owned(), scalar, null_branch, absent })
    }

    /// `json` is one valid value.
    fn write(&self, json: &[u8], out: &mut Vec<u8>) -> Option<()> {
        if let Some(null) = self.null_branch {
            let is_null = json == b"null";
            write_long(out, if is_null { null } else { 1 - null });
            if is_null {
                return Some(());
            }
        }

        let text = || str::from_utf8(json).ok();
        match self.scalar {
            Scalar::Boolean => out.push(text()?.parse::<bool>().ok()?.into()),
            Scalar::Int => write_long(out, text()?.parse::<i32>().ok()?.into()),
            Scalar::Long => write_long(out, text()?.parse().ok()?),
            Scalar::Float => {
                out.extend(text()?.parse::<f32>().ok().filter(|it| it.is_finite())?.to_le_bytes());
            }
            Scalar::Double => {
                out.extend(text()?.parse::<f64>().ok().filter(|it| it.is_finite())?.to_le_bytes());
            }
            Scalar::String => match json {
                [b'"', plain @ .., b'"'] if !plain.contains(&b'\\') => write_bytes(out, plain),
                _ => write_bytes(out, serde_json::from_slice::<String>(json).ok()?.as_bytes()),
            },
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use headwater_schema::{AvroStyle, DecimalForms, JsonOptions, Schema, SchemaType};
    use headwater_testkit::{Random, seeds};

    use super::*;

    /// Types, each with values of which the first is a valid default.
    const TYPES: [(&str, &[&str]); 7] = [
        (r#""boolean""#, &["true", "false"]),
        (r#""int""#, &["7", "-0", "-2147483648"]),
        (r#""long""#, &["0", "9223372036854775807", "-12"]),
        (r#"{"type":"long","logicalType":"timestamp-millis"}"#, &["1700000000000", "-1"]),
        (r#""float""#, &["0.1", "16777217", "-0", "1E-3"]),
        (r#""double""#, &["2.50", "-1e300", "9007199254740993"]),
        (r#""string""#, &[r#""a\"b""#, r#""""#, r#""é😀""#, r#""\u00e9\n""#, r#""null""#]),
    ];
    const ODD_VALUES: &str = r#"null null null 2147483648 9223372036854775808 1.0 1e2 1e39 1e999 01
        1. - +1 inf NaN "NaN" "1" "true" "2024-01-01T00:00:00Z" "\ud83d" "\x" [] {"long":1} truex"#;

    fn schema(fields: &[String]) -> Schema {
        let text = format!(r#"{{"type":"record","name":"R","fields":[{}]}}"#, fields.join(","));
        Schema::parse(SchemaType::Avro, &text, &[]).expect("valid")
    }

    /// A field's declaration, and its member of an object.
    fn random_field(random: &mut Random, name: &str) -> (String, String) {
        let (scalar, values) = *random.pick(&TYPES);
        let (declared, default) = match random.below(3) {
            0 => (scalar.to_owned(), values[0]),
            1 => (format!(r#"["null",{scalar}]"#), "null"),
            _ => (format!(r#"[{scalar},"null"]"#), values[0]),
        };
        let default = if random.one_in(2) { format!(r#","default":{default}"#) } else { "".into() };

        let odd = Vec::from_iter(ODD_VALUES.split_whitespace());
        let values = if random.one_in(6) { &odd[..] } else { values };
        let (value, space) = (*random.pick(values), *random.pick(&["", " "]));
        (
            format!(r#"{{"name":"{name}","type":{declared}{default}}}"#),
            format!(r#"{space}"{name}"{space}:{space}{value}{space}"#),
        )
    }

    #[test]
    fn a_generated_object_is_encoded_as_by_the_codec_or_left_to_it() {
        let (mut taken, mut rounds) = (0, 0);
        for seed in seeds(5_000) {
            let random = &mut Random::new(seed);
            let names = &["a", "b", "A", "c"][..=random.below(4)];
            let (fields, mut members): (Vec<_>, Vec<_>) =
                names.iter().map(|name| random_field(random, name)).unzip();

            let at = random.below(members.len());
            match random.below(8) {
                0 => members.swap(0, at),
                1 => drop(members.remove(at)),
                2 => members.push(random_field(random, names[at]).1),
                3 => members[at] = random.pick(&["", r#""other":1"#, r#""B":1"#]).to_string(),
                _ => {}
            }
            let end = *random.pick(&["}", "}", "}", "}", "}", "}\r\n", "", "}1"]);
            let json = format!("{{{}{end}", members.join(","));

            let schema = schema(&fields);
            let flat = schema.avro_type().and_then(FlatRecord::new).expect("it is flat");
            rounds += 1;
            let Some(bytes) = flat.encode(&json, vec![9]) else { continue };
            taken += 1;

            for avro_style in [AvroStyle::Plain, AvroStyle::Standard] {
                let options = JsonOptions { avro_style, ..JsonOptions::default() };
                let codec = schema.codec().expect("valid").with_options(options);
                let mut expected = vec![9];
                let decimals = codec.encode_json(&json, &mut expected).ok();
                assert_eq!(decimals, Some(DecimalForms::default()), "seed {seed}: {json}");
                assert_eq!(bytes, expected, "seed {seed}: {json}");
            }
        }
        assert!(rounds < 100 || taken > rounds / 4, "it has taken {taken} of {rounds}");
    }

    #[test]
    fn other_types_and_oversized_records_are_left_to_the_codec() {
        let flat = |declared: &str| {
            let field = format!(r#"{{"name":"a","type":{declared}}}"#);
            schema(&[field]).avro_type().and_then(FlatRecord::new)
        };
        for declared in [r#""bytes""#, r#"["int","long"]"#, r#"["null","int","string"]"#] {
            assert!(flat(declared).is_none(), "{declared}");
        }

        let json = format!(r#"{{"a":1{}}}"#, " ".repeat(MAX_RECORD_BYTES));
        assert_eq!(flat(r#""int""#).expect("it is flat").encode(&json, Vec::new()), None);
    }
}
