//! What the sink writes in each format is what the source restores.

use headwater_connect_data::{
    BigDecimal, Header, Logical, Record, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct,
    Value,
};
use headwater_connector_api::SourceOffsets;
use headwater_testkit::{Random, seeds};

use crate::mock::Mock;
use crate::{AVRO, JSON, PARQUET, consumed};

const ENCODINGS: [(&str, &str, &str); 10] = [
    (JSON, "s3.compression.type", "none"),
    (JSON, "s3.compression.type", "gzip"),
    (AVRO, "avro.codec", "null"),
    (AVRO, "avro.codec", "deflate"),
    (AVRO, "avro.codec", "snappy"),
    (AVRO, "avro.codec", "zstandard"),
    (PARQUET, "parquet.codec", "none"),
    (PARQUET, "parquet.codec", "gzip"),
    (PARQUET, "parquet.codec", "snappy"),
    (PARQUET, "parquet.codec", "zstd"),
];

fn settings(
    (format, setting, codec): (&'static str, &'static str, &'static str),
) -> Vec<(&'static str, &'static str)> {
    let formats =
        ["format.class", "keys.format.class", "headers.format.class"].map(|name| (name, format));
    let parts = [
        ("store.kafka.keys", "true"),
        ("store.kafka.headers", "true"),
        ("behavior.on.null.values", "write"),
    ];
    [&formats[..], &parts, &[(setting, codec)]].concat()
}

fn any_schema(random: &mut Random, depth: usize) -> Schema {
    let builder = match random.below(if depth == 0 { 2 } else { 6 }) {
        0 => SchemaBuilder::new(*random.pick(&SchemaType::PRIMITIVES)),
        1 => random
            .pick(&[
                SchemaBuilder::decimal(2),
                SchemaBuilder::date(),
                SchemaBuilder::time(),
                SchemaBuilder::timestamp(),
            ])
            .clone(),
        2 => SchemaBuilder::array(any_schema(random, depth - 1)),
        3 => SchemaBuilder::map(Schema::string(), any_schema(random, depth - 1)),
        _ => (0..=random.below(4)).fold(
            SchemaBuilder::structure().name(format!("S{}", random.next_u64())),
            |builder, index| builder.field(format!("f{index}"), any_schema(random, depth - 1)),
        ),
    };
    builder.optional_if(random.one_in(2)).build()
}

fn any_value(random: &mut Random, schema: &Schema) -> Value {
    let number = random.next_u64().cast_signed();

    match (schema.logical(), schema.schema_type()) {
        _ if schema.is_optional() && random.one_in(4) => Value::Null,
        (Some(Logical::Decimal { scale }), _) => {
            BigDecimal::new(number.into(), scale.into()).into()
        }
        (Some(Logical::Date), _) => Value::Date((number % 50_000) as i32),
        (Some(Logical::Time), _) => Value::Time(number.rem_euclid(86_400_000) as i32),
        (Some(Logical::Timestamp), _) => Value::Timestamp(number),
        (_, SchemaType::Int8) => (number as i8).into(),
        (_, SchemaType::Int16) => (number as i16).into(),
        (_, SchemaType::Int32) => (number as i32).into(),
        (_, SchemaType::Int64) => number.into(),
        (_, SchemaType::Float32) => (f32::from(number as i16) / 4.0).into(),
        (_, SchemaType::Float64) => (number as f64 / 3.0).into(),
        (_, SchemaType::Boolean) => (number > 0).into(),
        (_, SchemaType::String) => "é\n\"😀".repeat(random.below(3)).into(),
        (_, SchemaType::Bytes) => number.to_le_bytes()[..random.below(8)].into(),
        (_, SchemaType::Array) => Value::Array(
            (0..random.below(3))
                .map(|_| any_value(random, schema.value_schema().unwrap()))
                .collect(),
        ),
        (_, SchemaType::Map) => Value::Map(
            (0..random.below(3))
                .map(|key| {
                    (key.to_string().into(), any_value(random, schema.value_schema().unwrap()))
                })
                .collect(),
        ),
        (_, SchemaType::Struct) => {
            let values =
                schema.fields().iter().map(|field| any_value(random, &field.schema)).collect();
            Struct::from_values(schema.clone(), values).into()
        }
    }
}

fn any_record(random: &mut Random, key_schema: &Schema, value_schema: &Schema) -> Record {
    let key = SchemaAndValue::new(key_schema.clone(), any_value(random, key_schema));
    let value = Some(any_value(random, value_schema)).filter(|value| !value.is_null());
    let value = value
        .map_or(SchemaAndValue::NULL, |value| SchemaAndValue::new(value_schema.clone(), value));
    let values = [
        SchemaAndValue::NULL,
        SchemaAndValue::string("007"),
        SchemaAndValue::new(Schema::required(SchemaType::Bytes), vec![255_u8]),
    ];
    Record {
        partition: Some(0),
        timestamp_ms: random.one_in(2).then(|| (random.next_u64() >> 1).cast_signed()),
        headers: (0..random.below(3))
            .map(|_| Header::new("h", random.pick(&values).clone()))
            .collect(),
        ..Record::new("orders", if random.one_in(5) { SchemaAndValue::NULL } else { key }, value)
    }
}

async fn assert_restored(mock: &Mock, expected: &[Record], case: impl std::fmt::Debug) {
    let restored = mock.restore(&[], &SourceOffsets::new()).await.unwrap();
    assert_eq!(restored.len(), expected.len(), "{case:?}");
    for (restored, expected) in restored.iter().zip(expected) {
        assert_eq!(restored, expected, "{case:?}");
    }
}

#[tokio::test]
async fn records_of_any_schemas_are_restored_in_their_order() {
    let mock = Mock::start().await;
    for seed in seeds(10) {
        let random = &mut Random::new(seed);
        let schemas = [2, 4, 4].map(|depth| any_schema(random, depth));
        let records: Vec<_> =
            (0..25).map(|index| any_record(random, &schemas[0], &schemas[1 + index % 2])).collect();
        for encodings in [&ENCODINGS[..2], &ENCODINGS[2..6], &ENCODINGS[6..]] {
            let encoding = encodings[seed as usize % encodings.len()];
            mock.state().objects.clear();
            assert_eq!(
                mock.write(&settings(encoding), &consumed(0, records.clone())).await.unwrap(),
                []
            );
            assert_restored(&mock, &records, (seed, encoding)).await;
        }
    }
}

#[tokio::test]
async fn a_bad_key_leaves_no_trace_in_files_of_several_blocks() {
    let mock = Mock::start().await;
    let schema = SchemaBuilder::array(Schema::string()).build();
    let list = |items| SchemaAndValue::new(schema.clone(), Value::Array(items));
    let good = |id: usize| {
        let value = list(vec![id.to_string().repeat(30).into(); 700]);
        Record { partition: Some(0), ..Record::new("orders", list(Vec::new()), value) }
    };
    let bad = Record { key: list(vec!["text".into(), 1.into()]), ..good(0) };
    let records = consumed(0, (0..8).flat_map(|id| [bad.clone(), good(id)]));
    for encoding in [ENCODINGS[0], ENCODINGS[4], ENCODINGS[8]] {
        mock.state().objects.clear();
        assert_eq!(mock.write(&settings(encoding), &records).await.unwrap().len(), 8);
        assert_restored(&mock, &Vec::from_iter((0..8).map(good)), encoding).await;
    }
}

#[tokio::test]
async fn a_damaged_avro_file_is_an_error_and_no_panic() {
    let mock = Mock::start().await;
    for seed in seeds(30) {
        let random = &mut Random::new(seed);
        if seed % 10 == 0 || mock.files().is_empty() {
            mock.state().objects.clear();
            let (_, setting, codec) = *random.pick(&ENCODINGS[2..6]);
            let record =
                Record::new("orders", SchemaAndValue::NULL, SchemaAndValue::string("text"));
            mock.write(&[("format.class", AVRO), (setting, codec)], &consumed(0, vec![record; 3]))
                .await
                .unwrap();
        }
        let key = mock.files().remove(0);
        let intact = mock.state().objects[&key].clone();
        let position = random.below(intact.len());
        mock.state().objects.get_mut(&key).unwrap()[position] ^= 1 << random.below(8);
        match mock.restore(&[], &SourceOffsets::new()).await {
            Ok(records) => assert_eq!(records.len(), 3, "seed {seed}"),
            Err(error) => assert!(error.message().starts_with(&key), "seed {seed}: {error}"),
        }
        mock.state().objects.insert(key, intact);
    }
}
