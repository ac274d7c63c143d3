//! Seeded random tests of the Connect data parsers and converters.

use headwater_connect_data::java::{SimpleDateFormat, parse_literal};
use headwater_connect_data::{
    Logical, Properties, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
    converters, decimal_from_bytes, decimal_to_bytes,
};
use headwater_testkit::{Random, seeds};

fn text(random: &mut Random, pieces: &[&str]) -> String {
    (0..random.below(12)).map(|_| *random.pick(pieces)).collect()
}

pub fn schema(random: &mut Random, depth: usize) -> Schema {
    let builder = match random.below(if depth < 3 { 8 } else { 4 }) {
        0 => random
            .pick(&[SchemaBuilder::decimal(3), SchemaBuilder::date(), SchemaBuilder::timestamp()])
            .clone(),
        1..4 => SchemaBuilder::new(*random.pick(&SchemaType::PRIMITIVES)),
        4 => SchemaBuilder::array(schema(random, depth + 1)),
        5 => SchemaBuilder::map(
            Schema::required(*random.pick(&[SchemaType::String, SchemaType::Int8])),
            schema(random, depth + 1),
        ),
        _ => (0..random.below(4)).fold(SchemaBuilder::structure(), |builder, index| {
            builder.field(format!("f\"{index}"), schema(random, depth + 1))
        }),
    };
    builder.optional_if(random.one_in(2)).build()
}

pub fn value(random: &mut Random, schema: &Schema) -> Value {
    let bits = random.next_u64();
    match (schema.logical(), schema.schema_type()) {
        _ if schema.is_optional() && random.one_in(4) => Value::Null,
        (Some(Logical::Decimal { scale }), _) => {
            decimal_from_bytes(&bits.to_be_bytes()[random.below(8)..], scale).into()
        }
        (Some(Logical::Date), _) => Value::Date(bits as i32),
        (Some(_), _) => Value::Timestamp(bits as i64),
        (_, SchemaType::Int8) => Value::Int8(bits as i8),
        (_, SchemaType::Int16) => Value::Int16(bits as i16),
        (_, SchemaType::Int32) => Value::Int32(bits as i32),
        (_, SchemaType::Int64) => Value::Int64(bits as i64),
        (_, SchemaType::Float32) => f32::from_bits(bits as u32).max(f32::NEG_INFINITY).into(),
        (_, SchemaType::Float64) => f64::from_bits(bits).max(f64::NEG_INFINITY).into(),
        (_, SchemaType::Boolean) => random.one_in(2).into(),
        (_, SchemaType::String) => {
            text(random, &["a", "\"", "\\", "\n", "\u{1}", "é", "😀"]).into()
        }
        (_, SchemaType::Bytes) => bits.to_be_bytes()[random.below(9)..].into(),
        (_, SchemaType::Array) => Value::Array(
            (0..random.below(3)).map(|_| value(random, schema.value_schema().unwrap())).collect(),
        ),
        (_, SchemaType::Map) => {
            let entry = |_| {
                (
                    value(random, schema.key_schema().unwrap()),
                    value(random, schema.value_schema().unwrap()),
                )
            };
            Value::map((0..bits % 4).map(entry).collect())
        }
        (_, SchemaType::Struct) => Struct::from_values(
            schema.clone(),
            schema.fields().iter().map(|field| value(random, &field.schema)).collect(),
        )
        .into(),
    }
}

#[test]
fn json_reads_what_it_wrote_and_survives_damage() {
    for seed in seeds(300) {
        let random = &mut Random::new(seed);
        let properties = Properties::from([(
            "decimal.format".to_owned(),
            (*random.pick(&["BASE64", "NUMERIC"])).to_owned(),
        )]);
        let mut converter = converters::find("Json").unwrap().create(&properties).unwrap();
        let schema = schema(random, 0);
        for _ in 0..3 {
            let data = SchemaAndValue::new(schema.clone(), value(random, &schema));
            let mut bytes = Vec::new();
            data.value.validate(&schema).unwrap();
            let _ = converter.serialize(&data, &mut bytes).unwrap();
            assert_eq!(converter.deserialize(Some(&bytes)), Ok(data), "seed {seed}");
            let position = random.below(bytes.len());
            bytes[position] = *random.pick(b"{}[]\",:0-en\xff");
            if let Ok(SchemaAndValue { schema: Some(schema), value }) =
                converter.deserialize(Some(&bytes))
            {
                assert_eq!(value.validate(&schema), Ok(()), "seed {seed}");
            }
        }
    }
}

#[test]
fn a_decimal_has_its_shortest_bytes_around_each_power_of_two() {
    for power in (0..70).flat_map(|bits| [1_i128 << bits, -1 << bits]) {
        for number in power - 1..=power + 1 {
            let decimal = decimal_from_bytes(&number.to_be_bytes(), 2);
            let expected = decimal.as_bigint_and_scale().0.to_signed_bytes_be();
            assert_eq!(decimal_to_bytes(&decimal), expected, "{number}");
        }
    }
}

#[test]
fn any_text_is_a_literal_that_fits_its_schema() {
    let pieces = [
        "[",
        "]",
        "{",
        "}",
        ",",
        ":",
        "\"",
        "\\",
        " ",
        "1",
        "300",
        "-",
        "e",
        ".",
        "é",
        "null",
        "true",
        "2024-02-29",
        "1e99999999",
    ];

    for seed in seeds(3000) {
        let text = text(&mut Random::new(seed), &pieces);
        let parsed = parse_literal(&text);
        assert_eq!(
            parsed.schema.map_or(Ok(()), |schema| parsed.value.validate(&schema)),
            Ok(()),
            "{text}"
        );
    }

    let deep = "[".repeat(100_000);
    assert_eq!(parse_literal(&deep), SchemaAndValue::string(deep));
}

#[test]
fn a_formatted_time_is_parsed_back_and_no_pattern_panics() {
    let full = SimpleDateFormat::new("G yyyy MMM dd hh:mm:ss.SSS a X").unwrap();
    for seed in seeds(2000) {
        let random = &mut Random::new(seed);
        let epoch_ms = random.next_u64() as i64 >> (1 + random.below(40));
        assert_eq!(full.parse(&full.format(epoch_ms)), Some(epoch_ms), "{}", full.format(epoch_ms));
        let pattern =
            text(random, &["y", "Y", "M", "d", "D", "w", "E", "H", "S", "z", "X", "'", "-", "é"]);
        if let Ok(format) = SimpleDateFormat::new(&pattern) {
            format.parse(&format.format(random.next_u64() as i64));
            format.parse(&text(random, &["2147483647", "1", "-", "+", "é", "GMT", "Feb"]));
        }
    }
}
