//! Manifests are read back, and damaged ones are refused.

use std::sync::Arc;

use headwater_iceberg::datum::Datum;
use headwater_iceberg::manifest::{
    Content, DataFile, Encoded, Entry, ManifestFile, Status, decode_entries, decode_list,
    encode_entries, encode_list,
};
use headwater_iceberg::metadata::Snapshot;
use headwater_iceberg::partition::Spec;
use headwater_iceberg::schema::{Field, Schema, Type};
use headwater_testkit::{Random, seeds};

fn partition_fields() -> Vec<Field> {
    let types = [
        Type::Date,
        Type::String,
        Type::Decimal { precision: 20, scale: 2 },
        Type::Float,
        Type::Binary,
    ];
    (1000..).zip(types).map(|(id, ty)| Field { id, ..Field::new(format!("{id} é"), ty) }).collect()
}

fn entry(random: &mut Random) -> Entry {
    let number = random.next_u64().cast_signed() >> random.below(64);
    let values = [
        Datum::Integer((number as i32).into()),
        Datum::Text(number.to_string().into()),
        Datum::decimal(number.into()),
        Datum::Real((number as f32).into()),
        Datum::Bytes(number.to_be_bytes().into()),
    ];
    let mut file = DataFile {
        content: Content::PositionDeletes,
        path: format!("s3://lake/{number}"),
        partition: values.map(|value| if random.one_in(4) { Datum::Null } else { value }).into(),
        record_count: random.below(1000) as i64,
        size: number,
        split_offsets: vec![4; random.below(3)],
        referenced_data_file: random.one_in(2).then(|| "other".to_owned()),
        ..DataFile::default()
    };
    file.metrics.null_counts.insert(3, number);
    file.metrics.upper_bounds.insert(7, vec![1; random.below(3)]);

    let status = *random.pick(&[Status::Added, Status::Existing, Status::Deleted]);
    let sequence_number = if status == Status::Added { 9 } else { 3 };
    Entry {
        status,
        snapshot_id: number,
        sequence_number,
        file_sequence_number: Some(sequence_number),
        file: Arc::new(file),
    }
}

fn schema_of(encoded: &Encoded) -> Vec<u8> {
    encoded
        .metadata
        .iter()
        .find(|(name, _)| *name == "avro.schema")
        .expect("a schema")
        .1
        .clone()
        .into()
}

#[test]
fn manifests_and_their_lists_are_read_back_and_damage_causes_no_panic() {
    let (partition, snapshot) =
        (partition_fields(), Snapshot { sequence_number: 9, ..Snapshot::default() });
    for seed in seeds(300) {
        let mut random = Random::new(seed);
        let entries = Vec::from_iter((0..1 + random.below(5)).map(|_| entry(&mut random)));
        let manifest = [ManifestFile::of_entries(&entries, &partition, &snapshot)];

        let list = encode_list(&manifest, &snapshot);
        assert_eq!(
            decode_list(&schema_of(&list), (1, &list.block)),
            Ok(manifest.to_vec()),
            "seed {seed}"
        );

        let encoded = encode_entries(&entries, &Schema::default(), &Spec::default(), &partition);
        let (mut schema, mut block) = (schema_of(&encoded), encoded.block);
        let decode = |schema: &[u8], block: &[u8]| {
            decode_entries(schema, (entries.len(), block), &manifest[0], &partition)
        };
        assert_eq!(decode(&schema, &block).as_ref(), Ok(&entries), "seed {seed}");
        assert!(decode(&schema, &block[..random.below(block.len())]).is_err(), "seed {seed}");

        for _ in 0..4 {
            let bytes = if random.one_in(4) { &mut schema } else { &mut block };
            let index = random.below(bytes.len());
            bytes[index] = random.next_u64() as u8;
            let _ = decode(&schema, &block);
        }
    }
}

#[test]
fn an_array_of_countless_nulls_is_refused() {
    let schema = br#"{"type":"array","items":"null"}"#;
    assert!(
        decode_list(schema, (1, &[0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 0])).is_err()
    );
}
