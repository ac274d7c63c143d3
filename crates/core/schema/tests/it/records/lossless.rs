//! Tests that converting a record to JSON and back reproduces the record, and that an edit changes
//! only the edited fields.

use headwater_schema::RecordCodec;
use headwater_schema::SchemaType::{Avro, Protobuf};
use headwater_testkit::{Random, seeds};
use serde_json::{Value, json};

use super::{assert_round_trips, briefly, codec, from_json, to_json};

const EVENTS: &str = r#"[{"type":"record","name":"Opened","fields":[{"name":"id","type":"int"}]},
    {"type":"record","name":"a.Closed","fields":[{"name":"id","type":"int"}]},
    {"type":"record","name":"b.Closed","fields":[{"name":"id","type":"int"}]},
    {"type":"record","name":"Named","fields":[{"name":"id","type":"string"}]},
    {"type":"record","name":"Moved","fields":[{"name":"id","type":"string"},{"name":"to","type":"int"}]}]"#;

fn edit(codec: &RecordCodec, original: &[u8], text: &str) -> Result<Vec<u8>, String> {
    let mut out = Vec::new();
    codec.edit(original, text, &mut out).map(|()| out).map_err(|error| briefly(&error))
}

#[test]
fn a_branch_is_named_only_where_its_value_is_ambiguous() {
    assert_round_trips(
        &codec(Avro, EVENTS),
        &[
            (r#"{"a.Closed":{"id":7}}"#, r#"{"a.Closed":{"id":7}}"#),
            (r#"{"Named":{"id":"x"}}"#, r#"{"id":"x"}"#),
            (
                r#"{"id":7}"#,
                r#": the value fits two branches of the union; write {"Opened": ...} or {"a.Closed": ...}"#,
            ),
            (
                r#"{"Closed":{"id":7}}"#,
                r#": the value fits two branches of the union; write {"a.Closed": ...} or {"b.Closed": ...}"#,
            ),
        ],
    );
    let outline =
        crate::register(Avro, EVENTS, &[]).and_then(|schema| schema.outline()).expect("an outline");
    assert_eq!(outline.example, r#"{"Opened":{"id":0}}"#);
}

#[test]
fn an_avro_edit_that_would_change_more_than_it_names_is_refused() {
    let events = codec(Avro, EVENTS);
    let moved = [8, 2, b'x', 2];
    assert_eq!(edit(&events, &moved, r#"{"id":"x","to":2}"#), Ok(vec![8, 2, b'x', 4]));
    assert!(
        edit(&events, &moved, r#"{"id":"x"}"#)
            .is_err_and(|it| it.contains("from 'Moved' to 'Named'"))
    );
    assert_eq!(edit(&events, &moved, r#"{"Named":{"id":"x"}}"#), Ok(vec![6, 2, b'x']));
    // The decimal with the bytes `12` exceeds its precision, so its JSON is the raw string "12",
    // which would be re-encoded as the number 12. The edit must be rejected.
    let decimals = codec(
        Avro,
        r#"{"type":"array","items":{"type":"bytes","logicalType":"decimal","precision":2}}"#,
    );
    assert!(
        edit(&decimals, &[2, 4, b'1', b'2', 0], r#"["12",3]"#)
            .is_err_and(|it| it.contains("JSON cannot represent"))
    );
}

/// The strings used as random names and values. There are few, so that a value often matches
/// several branches of a union.
const TEXTS: [&str; 7] = ["a", "long", "map", "N1", "N2", "NaN", "1970-01-02"];

fn random_type(random: &mut Random, depth: usize, count: &mut usize) -> Value {
    let mut branches: Vec<Value> = Vec::new();
    for _ in 0..=random.below(5) {
        *count += 1;
        let name = format!("N{count}");
        let branch = match random.below(if depth == 0 { 6 } else { 12 }) {
            0..3 => {
                json!({
                    "type": random.pick(
                        &["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
                    )
                })
            }
            3 => {
                let (base, logical) = random.pick(&[
                    ("int", "date"),
                    ("long", "timestamp-millis"),
                    ("bytes", "decimal"),
                ]);
                json!({
                    "type": base,
                    "logicalType": logical,
                    "precision": 4,
                    "scale": random.below(2)
                })
            }
            4 => json!({"type": "enum", "name": name, "symbols": [random.pick(&TEXTS[..6])]}),
            5 => json!({"type": "fixed", "name": name, "size": 1}),
            6 => json!({"type": "array", "items": random_type(random, depth - 1, count)}),
            7 | 8 => json!({"type": "map", "values": random_type(random, depth - 1, count)}),
            _ => {
                let names = TEXTS.iter().skip(random.below(4)).take(random.below(3));
                let fields: Vec<_> = names
                    .map(
                        |name| json!({"name": name, "type": random_type(random, depth - 1, count)}),
                    )
                    .collect();
                json!({"type": "record", "name": name, "fields": fields})
            }
        };

        if branches
            .iter()
            .all(|other| other["type"] != branch["type"] || other["name"] != branch["name"])
        {
            branches.push(branch);
        }
    }

    branches.into()
}

/// Writes a random union value in Avro's binary encoding, independently of the codec under test.
/// Every number fits into one byte.
fn write_random(random: &mut Random, union: &Value, out: &mut Vec<u8>) {
    let write_text = |text: &str, out: &mut Vec<u8>| {
        out.extend([2 * text.len() as u8].into_iter().chain(text.bytes()))
    };

    let index = random.below(union.as_array().expect("a union").len());
    out.push(2 * index as u8);

    let branch = &union[index];
    match branch["type"].as_str().expect("a type") {
        "null" => {}
        "boolean" | "enum" => out.push(0),
        "int" | "long" => out.push(random.below(4) as u8),
        "float" => out.extend(random.pick(&[1.0, 0.1, -0.0, f32::NAN]).to_le_bytes()),
        "double" => out.extend(random.pick(&[1.0, 0.1, 1e300, f64::NAN]).to_le_bytes()),
        "bytes" if branch["logicalType"] == "decimal" => out.extend([2, random.below(256) as u8]),
        "bytes" | "string" => write_text(TEXTS[random.below(TEXTS.len())], out),
        "fixed" => out.push(*random.pick(b"a1\x01")),
        "record" => branch["fields"]
            .as_array()
            .expect("fields")
            .iter()
            .for_each(|it| write_random(random, &it["type"], out)),
        container => {
            let count = random.below(3);
            out.extend((count > 0).then_some(2 * count as u8));
            for key in TEXTS.iter().skip(random.below(5)).take(count) {
                if container == "map" {
                    write_text(key, out);
                }
                write_random(random, branch.get("items").unwrap_or(&branch["values"]), out);
            }
            out.push(0);
        }
    }
}

#[test]
fn records_of_random_avro_schemas_are_encoded_as_they_were() {
    for seed in seeds(500) {
        let mut random = Random::new(seed);
        let schema = random_type(&mut random, 3, &mut 0);
        let codec = codec(Avro, &schema.to_string());
        for _ in 0..20 {
            let mut record = Vec::new();
            write_random(&mut random, &schema, &mut record);
            let json = to_json(&codec, &record).expect("it is valid");
            assert_eq!(
                from_json(&codec, &json).as_ref(),
                Ok(&record),
                "seed {seed}: {json} of {schema}"
            );
            assert_eq!(edit(&codec, &record, &json), Ok(record), "seed {seed}: {json} of {schema}");
        }
    }
}

const PROTOBUF_FIELDS: [&str; 6] = [
    "string s = 2;",
    "repeated sint64 r = 3;",
    "M one = 4;",
    "repeated M many = 5;",
    "map<string, M> by = 6;",
    "google.protobuf.Any any = 7;",
];

/// Generates a random message as JSON, and collects the JSON pointers of its fields named `n`.
fn random_message(
    random: &mut Random,
    path: &str,
    depth: usize,
    pointers: &mut Vec<String>,
) -> Value {
    pointers.push(format!("{path}/n"));
    let mut message =
        json!({"n": random.below(2), "s": random.below(100).to_string(), "r": [random.below(9)]});
    if depth > 0 {
        let mut nested =
            |name: &str| random_message(random, &format!("{path}/{name}"), depth - 1, pointers);
        message["one"] = nested("one");
        message["many"] = json!([nested("many/0"), nested("many/1"), nested("many/2")]);
        message["by"] = json!({"a": nested("by/a"), "b": nested("by/b")});
        message["any"] = nested("any");
        message["any"]["@type"] = "x/M".into();
    }
    message
}

#[test]
fn an_edit_with_a_random_part_of_a_protobuf_schema_keeps_the_unknown_fields() {
    let codec_with = |fields: &[&str]| {
        codec(
            Protobuf,
            &format!("syntax = 'proto3'; message M {{ int32 n = 1; {} }}", fields.concat()),
        )
    };
    let writer = codec_with(&PROTOBUF_FIELDS);

    for seed in seeds(60) {
        let mut random = Random::new(seed);
        let editor = codec_with(
            &PROTOBUF_FIELDS.into_iter().filter(|_| random.one_in(2)).collect::<Vec<_>>(),
        );
        let mut pointers = Vec::new();
        let mut whole = random_message(&mut random, "", 2, &mut pointers);
        let original = from_json(&writer, &whole.to_string()).expect("it fits");
        let mut shown: Value =
            serde_json::from_str(&to_json(&editor, &original).expect("it prints")).expect("JSON");

        pointers.retain(|pointer| shown.pointer(pointer).is_some());
        let pointer = random.pick(&pointers);
        let number = random.below(3);
        for json in [&mut whole, &mut shown] {
            *json.pointer_mut(pointer).expect("a field") = number.into();
        }

        let expected = from_json(&writer, &whole.to_string()).expect("it fits");
        assert_eq!(
            edit(&editor, &original, &shown.to_string()),
            Ok(expected),
            "seed {seed}: {pointer}"
        );
    }
}

#[test]
fn unknown_fields_stay_with_their_items() {
    let codec =
        codec(Protobuf, "syntax = 'proto3'; message M { int32 n = 1; repeated M many = 2; }");
    let item = |n: u8| [0x12, 4, 8, n, 0x18, n];
    let original = [item(1), item(2)].concat();
    assert_eq!(edit(&codec, &original, r#"{"many":[{"n":2}]}"#), Ok(item(2).to_vec()));
    assert_eq!(
        edit(&codec, &original, r#"{"many":[{"n":2},{},{"n":1}]}"#),
        Ok([&item(2)[..], &[0x12, 0], &item(1)].concat())
    );
    assert!(
        edit(&codec, &original, r#"{"many":[{"n":3}]}"#)
            .is_err_and(|it| it.contains("JSON does not show"))
    );
}
