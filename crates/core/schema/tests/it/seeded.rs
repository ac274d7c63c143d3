//! Fuzz tests with randomly mutated schemas, Protobuf descriptors and records. `HEADWATER_SEEDS`
//! sets the number of seeds; a failure names its seed.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use headwater_schema::{AvroStyle, RecordCodec, Schema, SchemaType};
use headwater_testkit::{Random, seeds};
use serde_json::Value;

use crate::recordings::recorded_schemas;
use crate::records::{from_json, in_style, python, to_json};
use crate::{apache_avro, register, testdata};

/// A copy of `items` in which one or two short runs are replaced with runs from `donor`.
fn splice<T: Clone>(random: &mut Random, items: &[T], donor: &[T]) -> Vec<T> {
    let mut items = items.to_vec();
    for _ in 0..=random.below(2) {
        let at = random.below(items.len() + 1);
        let from = random.below(donor.len() + 1);
        let (removed, inserted) =
            if random.one_in(2) { (1, 1) } else { (random.below(8), random.below(8)) };
        items.splice(
            at..items.len().min(at + removed),
            donor[from..].iter().take(inserted).cloned(),
        );
    }
    items
}

/// Runs `case` ten times per seed. `case` returns whether its random input was accepted; the test
/// fails unless both accepted and rejected inputs occur.
fn for_each_seed(case: impl Fn(&mut Random) -> bool + std::panic::RefUnwindSafe) {
    let selected = seeds(100);
    let seeds = (selected.end - selected.start).max(50);
    let accepted_of = |seed| {
        let mut random = Random::new(seed);
        (0..10).filter(|_| case(&mut random)).count() as u64
    };
    let run = |seed| {
        std::panic::catch_unwind(|| accepted_of(seed))
            .unwrap_or_else(|_| panic!("seed {seed} failed"))
    };
    let accepted: u64 = (selected.start..selected.start + seeds).map(run).sum();
    assert!(
        (seeds / 5..seeds * 9).contains(&accepted),
        "{accepted} of {} inputs were accepted",
        seeds * 10
    );
}

/// Splits text into words and single other characters.
fn tokens(text: &str) -> Vec<&str> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let mut rest = text;
    std::iter::from_fn(|| {
        let first = rest.chars().next()?;
        let length = if is_word(first) {
            rest.find(|c| !is_word(c)).unwrap_or(rest.len())
        } else {
            first.len_utf8()
        };
        let (token, after) = rest.split_at(length);
        rest = after;
        Some(token)
    })
    .collect()
}

/// Checks the properties that must hold for any JSON input of a codec. Returns whether the input is
/// accepted.
fn check_json_laws(codec: &RecordCodec, text: &str) -> bool {
    let Ok(record) = from_json(codec, text) else { return false };
    let json = to_json(codec, &record).unwrap_or_else(|error| panic!("{error}: {text}"));
    serde_json::from_str::<&serde_json::value::RawValue>(&json).expect("it is JSON");
    assert_eq!(from_json(codec, &json).and_then(|it| to_json(codec, &it)), Ok(json), "{text}");
    true
}

/// Checks the properties that must hold for any schema text. Returns whether the text parses.
fn check_laws(kind: SchemaType, text: &str, original: &str) -> bool {
    let Ok(schema) = Schema::parse(kind, text, &[]) else { return false };

    let tags = schema.tags().unwrap_or_else(|error| panic!("{error}: {text}"));
    let untagged = schema.with_tags(&[], &tags).unwrap_or_else(|error| panic!("{error}: {text}"));
    assert!(untagged.tags().is_ok_and(|left| left.len() < tags.len().max(1)), "{text}");

    if let Ok(codec) = schema.codec() {
        for text in [r#"{"a":1,"b":"x"}"#, "{}", "[1.5,null]", r#""a""#] {
            check_json_laws(&codec, text);
            let _ = (
                codec.validate(text.as_bytes()),
                to_json(&codec, &[8, 1, 18, 0]),
                codec.rows(&["a", "b.a"]),
            );
        }
    }

    let again = Schema::parse(kind, schema.canonical(), &[])
        .unwrap_or_else(|error| panic!("{error}: {text}"));
    // Skip Avro names with a leading dot: as in Java, the stored text drops the dot, which changes
    // the name's meaning.
    if kind == SchemaType::Avro && text.contains("\".") {
        return true;
    }
    assert_eq!(again.canonical(), schema.canonical(), "{text}");

    if let Ok(original) = Schema::parse(kind, original, &[]) {
        assert_eq!(
            again.incompatibilities(&original),
            schema.incompatibilities(&original),
            "{text}"
        );
        for found in original.incompatibilities(&schema) {
            assert!(!found.message("old", "new").contains(['\u{1}', '\u{2}']), "{text}");
        }
    }

    if schema.validate().and(schema.validate_normalized()).is_ok() {
        // As with Confluent, a schema conflicts with itself if an Avro alias names another field of
        // the record, or a Protobuf field number is both inside and outside a oneof.
        let found = again.incompatibilities(&schema);
        assert!(
            found.iter().all(|it| it.kind.contains("_MOVED_TO_")
                || it.message("new", "old").contains("matches both")),
            "{found:?}: {text}"
        );

        let normalized = register(kind, &schema.normalized(), &[])
            .unwrap_or_else(|error| panic!("{error}: {text}"));
        // Exempt Protobuf from this check: its stored form puts `default` and `json_name` last,
        // whereas its normalized form sorts them.
        assert!(
            kind == SchemaType::Protobuf || normalized.canonical() == schema.normalized(),
            "{text}"
        );
        assert_eq!(normalized.normalized(), schema.normalized(), "{text}");
        for formatted in ["resolved", "ignore_extensions", "serialized"]
            .iter()
            .filter_map(|it| schema.formatted(it))
        {
            Schema::parse(kind, &formatted, &[]).unwrap_or_else(|error| panic!("{error}: {text}"));
        }
    }

    true
}

fn mutate_texts(
    kind: SchemaType,
    extra: &[String],
    also: impl Fn(&str) + std::panic::RefUnwindSafe,
) {
    let mut corpus: Vec<String> = recorded_schemas(kind)
        .iter()
        .filter_map(|row| Some(row["sent"].as_str()?.to_owned()))
        .collect();
    corpus.extend(extra.iter().cycle().take(corpus.len()).cloned());
    for_each_seed(|random| {
        let (original, donor) = (random.pick(&corpus), random.pick(&corpus));
        let text = splice(random, &tokens(original), &tokens(donor)).concat();
        also(&text);
        check_laws(kind, &text, original)
    });
}

#[test]
fn mutated_avro_keeps_the_laws() {
    let extra: Vec<String> = apache_avro::rows()
        .iter()
        .filter_map(|row| Some(row["new"].as_str()?.to_owned()))
        .collect();
    mutate_texts(SchemaType::Avro, &extra, |_| {});
}

#[test]
fn mutated_json_schema_keeps_the_laws_and_parses_as_with_serde_json() {
    let extra = r##"{"$id":"http://a/b/c","type":["object","null"],"patternProperties":{"^x\\d+(a|b)":{"$ref":"#x"}},
        "properties":{"x1a":{"anyOf":[{"$ref":"../b/c#/$defs/a%20b"},{"not":{"$ref":"#"}},{"const":-1.25e-1}]}},
        "$defs":{"a b":{"$id":"#x","items":[{"multipleOf":0.5},{"enum":["\ud83d\ude00\n",{}]}],"additionalItems":false}}}"##;
    mutate_texts(SchemaType::Json, &[extra.to_owned()], |text| {
        let Ok(expected) = serde_json::from_str::<Value>(text) else { return };
        let stored = Schema::parse(SchemaType::Json, text, &[])
            .unwrap_or_else(|error| panic!("{error}: {text}"));
        assert_eq!(
            serde_json::from_str::<Value>(stored.canonical()).ok().map(as_floats),
            Some(as_floats(expected)),
            "{text}"
        );
    });
}

/// Converts all JSON numbers to floats for comparison, because `1e0` is stored as `1`, which
/// `serde_json` reads as an integer.
fn as_floats(value: Value) -> Value {
    match value {
        Value::Number(number) => number.as_f64().into(),
        Value::Array(items) => items.into_iter().map(as_floats).collect(),
        Value::Object(members) => {
            members.into_iter().map(|(name, value)| (name, as_floats(value))).collect()
        }
        other => other,
    }
}

#[test]
fn mutated_protobuf_keeps_the_laws() {
    let proto2 =
        "package a.b; extend google.protobuf.FileOptions { optional M o = 0x10; repeated int32 r = 17; }
        option (o) = { x: [1, 2.50, -0.0001] y { [r]: 010 z: 'a\\x41\\101' } y: [] }; option (o).y.(r) = -inf;
        message M { extensions 5, 7 to 9 [v = [A]]; optional bytes b = 1 [default = \"a b\"];
          oneof c { group G = 2 { required M m = 3; } float f = 4 [default = 1e3]; } }";
    mutate_texts(SchemaType::Protobuf, &[testdata("order.proto"), proto2.to_owned()], |_| {});
}

#[test]
fn mutated_descriptors_keep_the_laws() {
    let original = testdata("order.base64");
    let descriptor = STANDARD.decode(original.trim()).expect("it is base64");
    let noise: Vec<u8> = (0..=255).chain(descriptor.iter().copied()).collect();
    for_each_seed(|random| {
        check_laws(
            SchemaType::Protobuf,
            &STANDARD.encode(splice(random, &descriptor, &noise)),
            &original,
        )
    });
}

fn python_records(schemas: &[&str]) -> Vec<(RecordCodec, Vec<u8>)> {
    let of_schema = |(codec, rows): (RecordCodec, Vec<_>)| {
        rows.into_iter().map(move |(_, record)| (codec.clone(), record))
    };
    schemas.iter().map(|schema| python::rows(schema)).flat_map(of_schema).collect()
}

fn avro_records() -> Vec<(RecordCodec, Vec<u8>)> {
    apache_avro::rows()
        .iter()
        .filter_map(apache_avro::record)
        .chain(python_records(&["payment.avsc"]))
        .collect()
}

#[test]
fn a_mutated_avro_record_is_valid_exactly_if_it_prints_as_json() {
    let corpus = avro_records();
    for_each_seed(|random| {
        let ((codec, original), (_, donor)) = (random.pick(&corpus), random.pick(&corpus));
        let codec = in_style(codec, *random.pick(&[AvroStyle::Standard, AvroStyle::Plain]));
        let bytes = splice(random, original, donor);
        let json = to_json(&codec, &bytes);
        assert_eq!(codec.validate(&bytes).err(), json.clone().err(), "{bytes:?}");
        json.is_ok_and(|json| {
            serde_json::from_str::<&serde_json::value::RawValue>(&json)
                .map(|_| true)
                .expect("it is JSON")
        })
    });
}

#[test]
fn a_mutated_avro_record_resolves_to_a_valid_record_or_not_at_all() {
    let corpus = avro_records();
    for_each_seed(|random| {
        let ((writer, original), (other, donor)) = (random.pick(&corpus), random.pick(&corpus));
        let bytes = splice(random, original, donor);
        let mut out = Vec::new();
        let reader = if random.one_in(4) { other } else { writer };
        reader.resolve(writer, &bytes, &mut out).is_ok_and(|()| {
            assert_eq!(reader.validate(&out), Ok(()), "{bytes:?}");
            true
        })
    });
}

#[test]
fn a_mutated_protobuf_record_prints_only_if_it_is_valid() {
    let corpus = python_records(&["everything.proto", "legacy.proto"]);
    for_each_seed(|random| {
        let ((codec, original), (_, donor)) = (random.pick(&corpus), random.pick(&corpus));
        let bytes = splice(random, original, donor);
        match (codec.validate(&bytes), to_json(codec, &bytes)) {
            (Err(invalid), json) => assert_eq!(json, Err(invalid), "{bytes:?}"),
            // The printed JSON must be accepted as input, unless it has an unknown number for a
            // proto2 enum.
            (Ok(()), Ok(json)) => {
                assert!(check_json_laws(codec, &json) || json.contains("size"), "{json}")
            }
            // A valid record may fail to print only because of an `Any`, `Duration`, `Timestamp` or
            // `FieldMask` value that has no JSON form.
            (Ok(()), Err(error)) => {
                assert!(
                    ["any", "duration", "time", "mask"].iter().any(|it| error.field.contains(it)),
                    "{error}"
                );
            }
        }
        codec.validate(&bytes).is_ok()
    });
}

#[test]
fn mutated_json_is_refused_or_survives_a_round_trip() {
    for records in [avro_records(), python_records(&["everything.proto", "legacy.proto"])] {
        let corpus: Vec<_> = records
            .iter()
            .map(|(codec, record)| (codec, to_json(codec, record).expect("it prints")))
            .collect();
        for_each_seed(|random| {
            let (codec, original) = random.pick(&corpus);
            let donor = if random.one_in(2) { original } else { &random.pick(&corpus).1 };
            check_json_laws(codec, &splice(random, &tokens(original), &tokens(donor)).concat())
        });
    }
}
