use headwater_connect_data::{Record, Value};
use headwater_connector_api::{Fields, FileAccess};
use headwater_testkit::seeds;
use regex::Regex;
use serde_json::{Value as Json, json};

use super::*;

/// Starts a datagen task that is limited to `iterations` records, polls it once, and returns the
/// records. Updates `offsets`.
async fn generate(
    schema: (&str, &str),
    iterations: usize,
    offsets: &mut SourceOffsets,
) -> Result<Vec<Record>> {
    let settings = [
        schema,
        ("kafka.topic", "t"),
        ("max.interval", "0"),
        ("random.seed", "7"),
        ("iterations", &iterations.to_string()),
    ];
    let properties = settings.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let context = Context::new(
        "test",
        0,
        FileAccess::within(concat!(env!("CARGO_MANIFEST_DIR"), "/quickstarts")),
    );
    let batch = DatagenSource.start(&properties, offsets, context).await?.poll().await?;
    offsets.merge(batch.offsets);
    Ok(batch.records)
}

/// Generates four records with one field of this Avro type, and returns the field's values
/// separated by spaces.
async fn values(field_type: &Json) -> Result<String> {
    let schema =
        json!({"type": "record", "name": "a.R", "fields": [{"name": "f", "type": field_type}]});
    let records =
        generate(("schema.string", &schema.to_string()), 4, &mut SourceOffsets::new()).await?;
    Ok(Vec::from_iter(records.iter().filter_map(|it| Some(it.value.value.get("f")?.to_string())))
        .join(" "))
}

fn typed(kind: &str, properties: Json) -> Json {
    json!({"type": kind, "arg.properties": properties})
}

#[tokio::test]
async fn every_quickstart_has_its_key_and_continues_its_sequence_after_a_restart() -> Result<()> {
    for (name, key, _) in settings::QUICKSTARTS {
        let whole = generate(("quickstart", name), 20, &mut SourceOffsets::new()).await?;
        let mut offsets = SourceOffsets::new();
        let mut parts = generate(("quickstart", name), 7, &mut offsets).await?;
        parts.extend(
            generate(("schema.filename", &format!("{name}.avsc")), 20, &mut offsets).await?,
        );
        assert_eq!((whole.len(), parts.len()), (20, 20));
        assert!(whole.iter().any(|it| it.value != whole[0].value), "{name}");
        for (left, right) in whole.iter().zip(&parts) {
            assert_eq!(
                (&left.value, Some(&left.key.value)),
                (&right.value, left.value.value.get(key))
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_task_continues_at_the_java_connectors_offset_and_then_is_idle() -> Result<()> {
    let mut offsets = SourceOffsets::new();
    let offset = Fields::new()
        .with("task.generation", 1)
        .with("current.iteration", 3)
        .with("random.seed", -5);
    offsets.set(Fields::new().with("task.id", 0), offset);
    let records = generate(("quickstart", "PAGEVIEWS"), 5, &mut offsets).await?;
    assert_eq!(
        Vec::from_iter(records.into_iter().map(|it| it.key.value)),
        [31, 41].map(Value::Int64)
    );
    assert!(generate(("quickstart", "pageviews"), 5, &mut offsets).await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn properties_decide_the_values() -> Result<()> {
    let symbol = json!({"type": "enum", "name": "E", "symbols": ["X"]});
    let fields = json!([{"name": "a", "type": symbol}, {"name": "b", "type": "a.E"}]);

    for (field_type, expected) in [
        (typed("int", json!({"iteration": {"start": 1, "restart": 4, "initial": 2}})), "2 3 1 2"),
        (
            typed("string", json!({"iteration": {"start": 1, "step": -2}, "prefix": "n"})),
            "n1 n-1 n-3 n-5",
        ),
        (typed("long", json!({"range": {"min": -300, "max": -299}})), "-300 -300 -300 -300"),
        (typed("boolean", json!({"odds": 1})), "true true true true"),
        (json!({"type": "array", "items": symbol, "arg.properties": {"length": 2}}), "[X, X] "),
        (
            json!({
                "type": "map",
                "values": ["null", "int"],
                "arg.properties": {"options": [{"k": 1}]}
            }),
            "{k=1} ",
        ),
        (
            json!({
                "type": "map",
                "values": symbol,
                "arg.properties": {"length": 1, "keys": {"regex": "k"}}
            }),
            "{k=X} ",
        ),
        (json!({"type": "record", "name": "S", "fields": fields}), "Struct{a=X,b=X} "),
    ] {
        let found = values(&field_type).await?;
        assert!(found.starts_with(expected), "{field_type}: {found}");
    }
    Ok(())
}

#[tokio::test]
async fn a_schema_that_cannot_be_generated_is_refused() {
    for (field_type, expected) in [
        (typed("string", json!({"regex": "((a{999}){999}){999}"})), "larger than 8 MiB"),
        (
            typed("int", json!({"options": ["a"]})),
            "field \"f\": the option \"a\" is not a valid int",
        ),
        (typed("int", json!({"regex": "1"})), "regex is not supported"),
        (json!(["null", "R"]), "recursive"),
    ] {
        let error = values(&field_type).await.expect_err(expected);
        assert!(error.message().contains(expected), "{error}");
    }
    let outside =
        generate(("schema.filename", "../Cargo.toml"), 1, &mut SourceOffsets::new()).await;
    assert!(
        outside.is_err_and(|error| error.message().contains("headwater.connect.allowed.paths"))
    );
}

#[tokio::test]
async fn any_properties_are_refused_at_the_start_or_give_valid_values() {
    for seed in seeds(500) {
        let mut random = headwater_testkit::Random::new(seed);
        let [a, b, c] = [(); 3].map(|()| *random.pick(&[i64::MIN, -3, 0, 1, 5, 1 << 40, i64::MAX]));
        let arguments = [
            json!(a),
            json!([a]),
            json!([]),
            json!({"min": a, "max": b, "start": a, "restart": b, "step": c}),
        ];
        let name = *random.pick(&["options", "range", "iteration", "length", "odds", "regex"]);
        let kind = *random.pick(&["boolean", "int", "long", "float", "double", "string", "bytes"]);
        if let Err(error) =
            values(&json!(["null", typed(kind, json!({name: random.pick(&arguments)}))])).await
        {
            assert!(error.message().starts_with("Invalid schema.string"), "seed {seed}: {error}");
        }
    }
}

#[test]
fn a_generated_string_matches_its_regex() -> Result<()> {
    for seed in seeds(100) {
        let mut random = headwater_testkit::Random::new(seed);
        let atoms = ["a", "é", ".", r"\d", "[^a-z]", "[α-ω]", "(x|yz|)", "(?i:k+)"];
        let regex: String = (0..4)
            .flat_map(|_| [*random.pick(&atoms), *random.pick(&["", "?", "*", "+", "{2,3}"])])
            .collect();
        let pattern = pattern::Pattern::parse(&regex)?;
        let mut text = String::new();
        pattern.write(&mut text, &mut random::Random(seed));
        assert!(
            Regex::new(&format!("^{regex}$")).is_ok_and(|it| it.is_match(&text)),
            "{regex}: {text}"
        );
        assert!(text.len() as i64 <= pattern.max_bytes(), "{regex}: {text}");
    }
    Ok(())
}
