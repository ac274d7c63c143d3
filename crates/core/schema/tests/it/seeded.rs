//! Mutated schemas, descriptors and records. `HEADWATER_SEEDS` sets the number of seeds; a failure names its seed.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use headwater_schema::{Schema, SchemaType, UnionStyle};
use serde_json::Value;

use crate::recordings::recorded_schemas;
use crate::{apache_avro, register, testdata};

/// SplitMix64.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = self.0;
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((bits ^ (bits >> 31)) % limit.max(1) as u64) as usize
    }

    fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }

    /// A copy of `items` in which one or two short runs are replaced with runs from `donor`.
    fn splice<T: Clone>(&mut self, items: &[T], donor: &[T]) -> Vec<T> {
        let mut items = items.to_vec();
        for _ in 0..=self.below(2) {
            let (at, from) = (self.below(items.len() + 1), self.below(donor.len() + 1));
            let (removed, inserted) =
                if self.below(2) == 0 { (1, 1) } else { (self.below(8), self.below(8)) };
            items.splice(at..items.len().min(at + removed), donor[from..].iter().take(inserted).cloned());
        }
        items
    }
}

/// Runs `case` ten times for each seed. It returns whether its input was accepted, and both outcomes must occur.
fn for_each_seed(case: impl Fn(&mut Random) -> bool + std::panic::RefUnwindSafe) {
    let seeds =
        std::env::var("HEADWATER_SEEDS").ok().and_then(|text| text.parse().ok()).unwrap_or(100).max(50);
    let accepted_of = |seed| {
        let mut random = Random(seed);
        (0..10).filter(|_| case(&mut random)).count() as u64
    };
    let run = |seed| {
        std::panic::catch_unwind(|| accepted_of(seed)).unwrap_or_else(|_| panic!("seed {seed} failed"))
    };
    let accepted: u64 = (0..seeds).map(run).sum();
    assert!((seeds / 5..seeds * 9).contains(&accepted), "{accepted} of {} inputs were accepted", seeds * 10);
}

/// Words and single other characters.
fn tokens(text: &str) -> Vec<&str> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let mut rest = text;
    std::iter::from_fn(|| {
        let first = rest.chars().next()?;
        let length =
            if is_word(first) { rest.find(|c| !is_word(c)).unwrap_or(rest.len()) } else { first.len_utf8() };
        let (token, after) = rest.split_at(length);
        rest = after;
        Some(token)
    })
    .collect()
}

/// What must hold for every text. Returns whether it parses.
fn check_laws(kind: SchemaType, text: &str, original: &str) -> bool {
    let Ok(schema) = Schema::parse(kind, text, &[]) else { return false };
    let again =
        Schema::parse(kind, schema.canonical(), &[]).unwrap_or_else(|error| panic!("{error}: {text}"));
    // Like Java, the stored text drops the leading dot of an Avro name, which changes its meaning.
    if kind == SchemaType::Avro && text.contains("\".") {
        return true;
    }
    assert_eq!(again.canonical(), schema.canonical(), "{text}");
    if let Ok(original) = Schema::parse(kind, original, &[]) {
        assert_eq!(again.incompatibilities(&original), schema.incompatibilities(&original), "{text}");
        for found in original.incompatibilities(&schema) {
            assert!(!found.message("old", "new").contains(['\u{1}', '\u{2}']), "{text}");
        }
    }
    if schema.validate().and(schema.validate_normalized()).is_ok() {
        // As with Confluent, a schema conflicts with itself if an Avro alias names another field of the record, or
        // a Protobuf field number is both inside and outside a oneof.
        let found = again.incompatibilities(&schema);
        assert!(
            found.iter().all(|it| it.kind.contains("_MOVED_TO_") || it.message("new", "old").contains("matches both")),
            "{found:?}: {text}"
        );
        let normalized =
            register(kind, &schema.normalized(), &[]).unwrap_or_else(|error| panic!("{error}: {text}"));
        // Protobuf's stored form has `default` and `json_name` last, but its normal form sorts them.
        assert!(kind == SchemaType::Protobuf || normalized.canonical() == schema.normalized(), "{text}");
        assert_eq!(normalized.normalized(), schema.normalized(), "{text}");
        for formatted in
            ["resolved", "ignore_extensions", "serialized"].iter().filter_map(|it| schema.formatted(it))
        {
            Schema::parse(kind, &formatted, &[]).unwrap_or_else(|error| panic!("{error}: {text}"));
        }
    }
    true
}

fn mutate_texts(kind: SchemaType, extra: &[String], also: impl Fn(&str) + std::panic::RefUnwindSafe) {
    let mut corpus: Vec<String> =
        recorded_schemas(kind).iter().filter_map(|row| Some(row["sent"].as_str()?.to_owned())).collect();
    corpus.extend(extra.iter().cycle().take(corpus.len()).cloned());
    for_each_seed(|random| {
        let (original, donor) = (random.pick(&corpus), random.pick(&corpus));
        let text = random.splice(&tokens(original), &tokens(donor)).concat();
        also(&text);
        check_laws(kind, &text, original)
    });
}

#[test]
fn mutated_avro_keeps_the_laws() {
    let extra: Vec<String> =
        apache_avro::rows().iter().filter_map(|row| Some(row["new"].as_str()?.to_owned())).collect();
    mutate_texts(SchemaType::Avro, &extra, |_| {});
}

#[test]
fn mutated_json_schema_keeps_the_laws_and_parses_as_with_serde_json() {
    let extra = r##"{"$id":"http://a/b/c","type":["object","null"],"patternProperties":{"^x\\d+(a|b)":{"$ref":"#x"}},
        "properties":{"x1a":{"anyOf":[{"$ref":"../b/c#/$defs/a%20b"},{"not":{"$ref":"#"}},{"const":-1.25e-1}]}},
        "$defs":{"a b":{"$id":"#x","items":[{"multipleOf":0.5},{"enum":["\ud83d\ude00\n",{}]}],"additionalItems":false}}}"##;
    mutate_texts(SchemaType::Json, &[extra.to_owned()], |text| {
        let Ok(expected) = serde_json::from_str::<Value>(text) else { return };
        let stored =
            Schema::parse(SchemaType::Json, text, &[]).unwrap_or_else(|error| panic!("{error}: {text}"));
        assert_eq!(
            serde_json::from_str::<Value>(stored.canonical()).ok().map(as_floats),
            Some(as_floats(expected)),
            "{text}"
        );
    });
}

/// `1e0` is stored as `1`, which `serde_json` reads as another type.
fn as_floats(value: Value) -> Value {
    match value {
        Value::Number(number) => number.as_f64().into(),
        Value::Array(items) => items.into_iter().map(as_floats).collect(),
        Value::Object(members) => members.into_iter().map(|(name, value)| (name, as_floats(value))).collect(),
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
        check_laws(SchemaType::Protobuf, &STANDARD.encode(random.splice(&descriptor, &noise)), &original)
    });
}

#[test]
fn a_mutated_record_is_valid_exactly_if_it_prints_as_json() {
    let corpus: Vec<_> = apache_avro::rows().iter().filter_map(apache_avro::record).collect();
    for_each_seed(|random| {
        let ((schema, original), (_, donor)) = (random.pick(&corpus), random.pick(&corpus));
        let (records, bytes) = (schema.avro_records().expect("it is Avro"), random.splice(original, donor));
        let json =
            records.to_json(&bytes, *random.pick(&[UnionStyle::Tagged, UnionStyle::Plain]), usize::MAX);
        assert_eq!(records.validate(&bytes).err(), json.clone().err(), "{bytes:?}");
        json.is_ok_and(|json| {
            serde_json::from_str::<&serde_json::value::RawValue>(&json).expect("it is JSON");
            true
        })
    });
}
