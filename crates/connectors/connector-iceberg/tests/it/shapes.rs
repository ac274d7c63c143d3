//! What a plain connector makes of change events, keys, names and records without a schema. The
//! expected rows are spelled out, so that they do not pass through the sink's mapping.

use headwater_connect_data::json::{self, Options};
use headwater_connect_data::loss::Loss;
use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{
    ErrorKind, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_connector_api::provisioning::properties;
use headwater_connector_api::tables::Effect;
use headwater_connector_api::{PutContext, SinkConnector, SinkRecord};
use headwater_connector_iceberg::IcebergSink;
use headwater_iceberg::datum::Datum;

use crate::{Lake, commit, int, record, row, text};

const UPSERTS: (&str, &str) = ("iceberg.tables.upsert-mode-enabled", "true");
const EVOLVES: &str = "iceberg.tables.evolve-schema-enabled";
const IDS: &str = "iceberg.tables.default-id-columns";
const ON_NULL: &str = "behavior.on.null.values";

/// JSON as `StringConverter` reads it, and as `JsonConverter` does without schemas.
const READERS: [fn(&str) -> SchemaAndValue; 2] = [as_text, as_map];

fn as_text(json: &str) -> SchemaAndValue {
    if json == "null" { SchemaAndValue::NULL } else { SchemaAndValue::string(json) }
}

fn as_map(json: &str) -> SchemaAndValue {
    SchemaAndValue::schemaless(json::read(json, None, Options::default()).expect("JSON"))
}

fn keyed(offset: usize, key: SchemaAndValue, value: SchemaAndValue) -> SinkRecord {
    let mut keyed = record(offset, 0, value);
    keyed.record.key = key;
    keyed
}

impl Lake {
    async fn write(&self, records: &[SinkRecord]) -> headwater_connect_data::Result<()> {
        commit(&mut *self.start().await?, records).await
    }

    fn columns(&self) -> Vec<String> {
        let table = self.metadata("shop.items");
        table.schema().fields.iter().map(|it| format!("{} {}", it.name, it.ty)).collect()
    }

    /// Asserts the first columns of the stored rows. `sample` is any record that the sink accepts.
    async fn assert_stored(&self, sample: &SinkRecord, expected: &[&[Datum]]) {
        let tables = IcebergSink.tables(&self.settings, &self.context).await;
        let mut tables = tables.expect("a catalog").expect("it can be verified");
        tables.effects(std::slice::from_ref(sample)).await.expect("effects");
        let (sender, mut receiver) = tokio::sync::mpsc::channel(100);
        tables.scan(sender).await.expect("a scan");

        let mut rows = Vec::from_iter(std::iter::from_fn(|| receiver.try_recv().ok()).flatten());
        rows.sort_by(|left, right| left.key.cmp(&right.key));
        let stored = rows.iter().map(|row| {
            Vec::from_iter(row.columns.iter().take(expected[0].len()).map(|it| it.1.clone()))
        });
        let value = |datum: &Datum| {
            let mut bytes = Vec::new();
            datum.write_identity(&mut bytes);
            if datum.is_null() { Value::Null } else { Value::Bytes(bytes) }
        };
        let expected = expected.iter().map(|row| Vec::from_iter(row.iter().map(value)));
        assert_eq!(Vec::from_iter(stored), Vec::from_iter(expected));
    }
}

fn n(number: i64) -> Datum {
    Datum::Integer(number)
}

fn s(text: &str) -> Datum {
    Datum::Text(text.into())
}

#[tokio::test]
async fn change_events_without_a_schema_are_unwrapped() {
    let events = [
        (1, r#"{"before": null, "after": {"id": 1, "email": "a"}, "op": "r", "ts_ms": 1}"#),
        (2, r#"{"after": {"id": 2, "email": "b"}, "op": "c"}"#),
        (
            3,
            r#"{"after": {"id": 3, "email": "c"}, "op": "c", "x": 1, "source": {"connector": "mysql"}}"#,
        ),
        (
            1,
            r#"{"after": {"id": 1, "email": "__debezium_unavailable_value", "age": 7}, "op": "u"}"#,
        ),
        (2, r#"{"before": {"id": 2, "email": ""}, "after": null, "op": "d"}"#),
        (2, "null"),
    ];
    for (read, ids) in READERS.into_iter().flat_map(|it| [(it, ""), (it, "id")]) {
        let lake = Lake::new(&[UPSERTS, (IDS, ids)]);
        let records = Vec::from_iter(events.iter().enumerate().map(|(offset, (id, event))| {
            keyed(offset, read(&format!(r#"{{"id": {id}}}"#)), read(event))
        }));
        for batch in records.chunks(1) {
            lake.write(batch).await.expect("a commit");
        }
        assert_eq!(lake.columns(), ["id long", "email string", "age long"]);
        let expected: [&[Datum]; 2] = [&[n(1), s("a"), n(7)], &[n(3), s("c"), Datum::Null]];
        lake.assert_stored(&records[0], &expected).await;
        assert_eq!(lake.context.report().warnings, [""; 0]);
    }
}

#[tokio::test]
async fn a_row_that_only_resembles_a_change_event_is_stored() {
    let lake = Lake::new(&[UPSERTS]);
    let records = [record(0, 1, as_map(r#"{"id": 1, "op": "d", "after": "lunch"}"#))];
    lake.write(&records).await.expect("a commit");
    lake.assert_stored(&records[0], &[&[n(1), s("d"), s("lunch")]]).await;
}

#[tokio::test]
async fn a_record_that_would_become_a_row_of_nulls_stops_the_sink() {
    for (json, evolves, kind, advice) in [
        (r#"{"after": {"id": 2}, "op": "c"}"#, "true", ErrorKind::Config, "are change events"),
        (r#"{"schema": null, "payload": {"id": 2}}"#, "true", ErrorKind::Config, "schemas.enable"),
        (r#"{"id": 2, "email": "a"}"#, "", ErrorKind::Config, "lacks the field email"),
        (r#"{"email": "a"}"#, "false", ErrorKind::Data, "No field of the record"),
        (r#"{"id": 2, "ID": 3}"#, "true", ErrorKind::Data, "two fields"),
        (r#"{"o": {"a": 1, "A": 2}}"#, "true", ErrorKind::Data, "two fields for the column a"),
        (r#"{"o": [{"p": {"a": 1, "A": 2}}]}"#, "true", ErrorKind::Data, "two fields"),
        (r#"{"id": 2, "": 3}"#, "true", ErrorKind::Data, "without a name"),
        (r#"{"at": 1700000000000000}"#, "true", ErrorKind::Data, "the column at"),
    ] {
        for read in READERS {
            let mut lake = Lake::new(&[(EVOLVES, evolves)]);
            lake.settings.retain(|_, value| !value.is_empty());
            let at = ("at", SchemaBuilder::timestamp().optional().build(), Value::Null);
            lake.write(&[record(0, 0, row(&[int("id", 1), at]))]).await.expect("a commit");

            let error = lake.write(&[record(1, 0, read(json))]).await.expect_err(json);
            assert!(error.kind() == kind && error.message().contains(advice), "{json}: {error}");
            assert_eq!(lake.total("shop.items", "records"), 1);
        }
    }
}

#[tokio::test]
async fn a_tombstone_deletes_the_row_of_its_text_key_or_the_first_write_stops() {
    for (form, deletes) in [
        ("@", true),
        (r#"{"slug": "@"}"#, true),
        (r#"{"schema": {"type": "struct"}, "payload": {"slug": "@"}}"#, true),
        (r#""@""#, false),
        ("Struct{slug=@}", false),
        (r#"{"id": "@"}"#, false),
    ] {
        let key = |slug| as_text(&form.replace('@', slug));
        let write = |offset, slug| keyed(offset, key(slug), row(&[text("slug", slug)]));
        let records = [write(0, "old"), write(1, "new"), keyed(2, key("old"), as_text("null"))];

        let mut lake = Lake::new(&[UPSERTS, (IDS, "slug")]);
        let outcome = lake.write(&records).await;
        if deletes {
            outcome.expect(form);
            lake.assert_stored(&records[1], &[&[s("new")]]).await;
        } else {
            assert!(outcome.is_err_and(|it| it.message().contains("offset 0 of")), "{form}");
            lake.settings.insert(ON_NULL.to_owned(), "ignore".to_owned());
            lake.write(&records).await.expect(form);
            lake.assert_stored(&records[1], &[&[s("new")], &[s("old")]]).await;
        }
    }
}

#[tokio::test]
async fn an_update_that_changes_the_id_columns_stops_the_sink() {
    for read in READERS {
        for (before, stops) in [(r#""a""#, true), (r#""b""#, false), ("null", false)] {
            let json = format!(
                r#"{{"op": "u", "before": {{"id": 1, "email": {before}}}, "after": {{"id": 1, "email": "b"}}}}"#
            );
            let lake = Lake::new(&[UPSERTS, (IDS, "email")]);
            let error = lake.write(&[record(0, 1, read(&json))]).await.err();
            let is_named = error.map(|it| it.message().contains("changes the id columns"));
            assert_eq!(is_named, stops.then_some(true), "{before}");
        }
    }
}

#[tokio::test]
async fn a_tombstone_without_all_id_columns_is_refused() {
    let lake = Lake::new(&[UPSERTS, (IDS, "id,region")]);
    lake.write(&[record(0, 1, row(&[int("id", 1), int("region", 2)]))]).await.expect("a commit");
    let error = lake.write(&[record(1, 1, SchemaAndValue::NULL)]).await.expect_err("no region");
    assert!(error.message().contains("without the id columns"), "{error}");
}

#[tokio::test]
async fn a_tombstone_that_cannot_delete_needs_a_choice() {
    let tombstone = record(0, 1, SchemaAndValue::NULL);
    let routed = [("iceberg.tables.cdc-field", "op"), ("iceberg.tables.route-field", "kind")];
    for (settings, stops, is_bad) in [
        (&[][..], true, false),
        (&routed, true, false),
        (&[UPSERTS], false, false),
        (&[(ON_NULL, "ignore")], false, false),
        (&[(ON_NULL, "fail")], false, true),
    ] {
        let lake = Lake::new(settings);
        let choice = lake.start().await.expect("a task").required_choice(&tombstone.record, false);
        assert_eq!(choice.map(|it| it.setting), stops.then_some(ON_NULL), "{settings:?}");
        assert_eq!(lake.write(std::slice::from_ref(&tombstone)).await.is_err(), is_bad);
    }
}

#[tokio::test]
async fn a_marker_in_a_record_without_debeziums_headers_keeps_the_stored_value() {
    let lake = Lake::new(&[UPSERTS]);
    for (offset, body) in ["kept", "__debezium_unavailable_value"].into_iter().enumerate() {
        let records =
            [record(offset, 1, row(&[int("id", 1), text("body", body), int("n", offset)]))];
        lake.write(&records).await.expect("a commit");
        lake.assert_stored(&records[0], &[&[n(1), s("kept"), n(offset as i64)]]).await;
    }
}

#[tokio::test]
async fn fields_find_their_columns_by_the_name_mapping_and_in_another_case() {
    let mapping = r#"[{"field-id": 2, "names": ["order_id", "orderId"]},
        {"field-id": 4, "names": ["place"], "fields": [{"field-id": 5, "names": ["zipCode"]}]}]"#;
    let property = "iceberg.tables.auto-create-props.schema.name-mapping.default";
    let mut lake = Lake::new(&[UPSERTS, (property, mapping)]);
    let order = |id, [number, name, zip]: [&str; 3]| {
        let SchemaAndValue { schema, value } = row(&[int(zip, id)]);
        let place = ("place", schema.expect("a struct"), value);
        record(id, id, row(&[int("id", id), int(number, id), text(name, "a"), place]))
    };
    let json = r#"{"id": 3, "orderId": 3, "UserName": "a", "place": {"zipCode": 3}}"#;
    let records = [
        order(1, ["order_id", "username", "zip"]),
        order(2, ["orderId", "userName", "zipCode"]),
        record(3, 3, as_map(json)),
    ];
    lake.write(&records).await.expect("a commit");

    assert_eq!(lake.metadata("shop.items").last_column_id, 5);
    let rows = [1, 2, 3].map(|id| [n(id), n(id), s("a"), Datum::Nested([n(id)].into())]);
    lake.assert_stored(&records[0], &[&rows[0], &rows[1], &rows[2]]).await;

    lake.settings.insert("iceberg.tables.schema-case-insensitive".into(), "false".into());
    for next in [order(4, ["orderId", "userName", "zip"]), record(4, 3, as_map(json))] {
        let error = lake.write(&[next]).await.expect_err("a second column");
        assert!(error.message().contains("only in case"), "{error}");
    }
}

#[tokio::test]
async fn records_without_a_schema_create_and_extend_a_table() {
    for read in READERS {
        let lake = Lake::new(&[("iceberg.tables.record-columns-enabled", "true")]);
        let records = [
            r#"{"price": 10, "ok": true, "none": null, "tags": [], "place": {"city": "a"}}"#,
            r#"{"price": 10.5, "sizes": [null, 1, 2.5]}"#,
            r#"{"price": 1, "none": "x", "place": {"zip": 7}, "tags": [{"a": 1}, {"b": "c"}]}"#,
        ];
        let records = Vec::from_iter((0..).zip(records).map(|(at, it)| record(at, 0, read(it))));
        lake.write(&records[..2]).await.expect("a commit");
        lake.write(&records[2..]).await.expect("a commit");

        let table = lake.metadata("shop.items");
        let types = |name| {
            let ty = &table.schema().named(name).expect(name).ty;
            Vec::from_iter(ty.children().iter().map(|it| format!("{} {}", it.name, it.ty)))
        };
        assert_eq!(lake.columns()[..2], ["price double", "ok boolean"]);
        assert!(lake.columns().contains(&"none string".to_owned()));
        assert_eq!(types("place"), ["city string", "zip long"]);
        assert_eq!(types("sizes"), ["element double"]);
        assert_eq!(
            table.schema().named("tags").expect("tags").ty.children()[0].ty.children().len(),
            2
        );
        let prices = [10.0, 10.5, 1.0].map(|it| [Datum::Real(it)]);
        lake.assert_stored(&records[0], &[&prices[0], &prices[1], &prices[2]]).await;
        lake.assert_rows(&records, "by the mapping").await;
    }
}

#[tokio::test]
async fn json_that_is_nested_without_end_is_refused() {
    let lake = Lake::new(&[]);
    let json = format!(r#"{{"id": 1, "deep": {}1{}}}"#, "[".repeat(20_000), "]".repeat(20_000));
    let error = lake.write(&[record(0, 0, as_text(&json))]).await.expect_err("too deep");
    assert!(error.message().contains("levels"), "{error}");
}

/// An event of `shop.items`, with a schema or without.
fn event(offset: usize, (op, id, email): (&str, usize, &str), has_schema: bool) -> SinkRecord {
    let optional = |it: SchemaAndValue| {
        (it.schema.expect("a struct").to_builder().optional().build(), it.value)
    };
    let (image, value) = optional(row(&[int("id", id), text("email", email)]));
    let (source, origin) =
        optional(row(&[text("db", "main"), text("schema", "shop"), text("table", "items")]));
    let schema = SchemaBuilder::structure()
        .name("main.shop.items.Envelope")
        .field("before", image.clone())
        .field("after", image)
        .field("source", source)
        .field("op", Schema::string())
        .field("ts_ms", Schema::optional(SchemaType::Int64));
    let mut values = vec![Value::Null, Value::Null, origin, op.into(), 5_i64.into()];
    values[usize::from(op != "d")] = value;

    let mut event = record(offset, id, Struct::from_values(schema.build(), values).into());
    (event.record.partition, event.record.offset) = (Some(0), Some(offset as i64));
    for part in [&mut event.record.key, &mut event.record.value].into_iter().filter(|_| !has_schema)
    {
        let mut text = Vec::new();
        json::write(&mut text, part.schema.as_ref(), &part.value, Options::default())
            .expect("JSON");
        *part = as_map(&String::from_utf8(text).expect("UTF-8"));
    }
    event
}

#[tokio::test]
async fn apaches_transforms_and_the_cdc_field_route_and_apply_changes() {
    for has_schema in [true, false] {
        let lake = Lake::new(&[
            ("iceberg.tables", ""),
            ("iceberg.tables.dynamic-enabled", "true"),
            ("iceberg.tables.route-field", "_cdc.target"),
            ("iceberg.tables.cdc-field", "_cdc.op"),
            ("transforms", "cdc,kafka"),
            ("transforms.cdc.type", "org.apache.iceberg.connect.transforms.DebeziumTransform"),
            ("transforms.kafka.type", "KafkaMetadataTransform"),
        ]);
        let mut chain = TransformChain::new(&lake.settings).expect("transforms");
        let changes = [("r", 1, "a"), ("c", 2, "b"), ("u", 1, "c"), ("d", 2, "")];
        let records = Vec::from_iter((0..).zip(changes).map(|(offset, change)| {
            let mut event = event(offset, change, has_schema);
            event.record = chain.apply(event.record).expect("a row").expect("it is kept");
            event
        }));
        lake.write(&records).await.expect("a commit");

        let time = n(if has_schema { 5000 } else { 5 });
        let key = Datum::Nested([n(1)].into());
        let change =
            Datum::Nested([s("U"), time, n(2), s("shop.items"), s("shop.items"), key].into());
        lake.assert_stored(&records[0], &[&[n(1), s("c"), change, s("items"), n(0), n(2)]]).await;
        assert_eq!(lake.columns()[3], "_kafka_metadata_topic string");
    }
}

#[tokio::test]
async fn an_unknown_operation_is_not_taken_for_an_insert() {
    let lake = Lake::new(&[("iceberg.tables.cdc-field", "__deleted")]);
    let records = [record(0, 1, row(&[int("id", 1), text("__deleted", "true")]))];
    assert!(lake.write(&records).await.is_err_and(|it| it.message().contains("none of the")));
}

#[tokio::test]
async fn a_verification_finds_a_field_that_misses_its_column() {
    let mut lake = Lake::new(&[UPSERTS, (EVOLVES, "false")]);
    let records = [
        record(0, 1, row(&[int("id", 1), int("order_id", 1)])),
        record(1, 2, row(&[int("id", 2), int("orderId", 2)])),
    ];
    lake.write(&records).await.expect("a commit");

    lake.settings.remove(EVOLVES);
    let tables = IcebergSink.tables(&lake.settings, &lake.context).await;
    let mut tables = tables.expect("a catalog").expect("it can be verified");
    let effects = tables.effects(&records).await.expect("effects");
    assert!(matches!(&effects[1], Effect::Write(row) if row.columns[1].1.as_str().is_some()));
    assert!(tables.coverage().omissions[0].contains("field orderId"));
}

#[test]
fn the_transforms_report_a_truncate_event_and_nest_the_metadata() {
    let mut chain = TransformChain::new(&properties([
        ("transforms", "cdc,kafka"),
        ("transforms.cdc.type", "DebeziumTransform"),
        ("transforms.cdc.cdc.target.pattern", "{db}_copy.{table}"),
        ("transforms.kafka.type", "KafkaMetadataTransform"),
        ("transforms.kafka.field_name", "_kafka"),
        ("transforms.kafka.nested", "true"),
        ("transforms.kafka.external_field", "cluster,west"),
    ]))
    .expect("transforms");

    for has_schema in [true, false] {
        let row = chain.apply(event(7, ("d", 1, "a"), has_schema).record);
        let row = row.expect("a row").expect("it is kept").value.value;
        let get = |outer, inner| row.get(outer).and_then(|it| it.get(inner)).cloned();
        assert_eq!(get("_cdc", "target"), Some("shop_copy.items".into()));
        assert_eq!(get("_kafka", "offset"), Some(7_i64.into()));
        assert_eq!(get("_kafka", "cluster"), Some("west".into()));

        let mut losses = Vec::new();
        let dropped = chain.apply_reporting(event(8, ("t", 1, ""), has_schema).record, &mut losses);
        assert!(matches!(dropped, Ok(None)));
        assert!(matches!(&losses[..], [Loss::Truncate { table, .. }] if table == "shop.items"));
    }
}

/// The indexes of the records that a tolerant task sets aside.
async fn refused(lake: &Lake, records: &[SinkRecord]) -> Vec<usize> {
    let (mut task, mut put) = (lake.start().await.expect("a task"), PutContext::new(true));
    task.put(records, &mut put).await.expect("a put");
    commit(&mut *task, &[]).await.expect("a commit");
    put.iter().map(|(index, _)| index).collect()
}

fn numbered(first: usize, read: fn(&str) -> SchemaAndValue, texts: &[&str]) -> Vec<SinkRecord> {
    (first..).zip(texts).map(|(offset, json)| record(offset, 0, read(json))).collect()
}

#[tokio::test]
async fn a_number_of_json_is_rounded_only_if_a_setting_says_so() {
    let texts = [
        r#"{"p": 1.5}"#,
        r#"{"p": 9007199254740993}"#,
        r#"{"p": 9007199254740992}"#,
        r#"{"p": 0.10000000000000001}"#,
        r#"{"p": 1234567890.123456789}"#,
    ];
    // The worker checks the fractions that JsonConverter reads.
    for (read, expected) in READERS.into_iter().zip([&[1, 4][..], &[1]]) {
        let records = numbered(0, read, &texts);
        assert_eq!(refused(&Lake::new(&[]), &records).await, expected);
        assert_eq!(
            refused(&Lake::new(&[("headwater.round.numbers", "true")]), &records).await,
            [0; 0]
        );
    }
}

#[tokio::test]
async fn a_refused_record_adds_no_column_and_loses_no_field_to_a_record_column() {
    for read in READERS {
        let lake = Lake::new(&[("iceberg.tables.record-columns-enabled", "true")]);
        let first = [
            r#"{"first": 1, "FIRST": 2}"#,
            r#"{"id": 1}"#,
            r#"{"id": "x", "second": 1}"#,
            r#"{"_offset": 7, "third": 1}"#,
        ];
        assert_eq!(refused(&lake, &numbered(0, read, &first)).await, [0, 2, 3]);

        let later =
            [r#"{"_timestamp": 5, "fourth": 1}"#, r#"{"o": {"a": 1, "A": 2}}"#, r#"{"id": 2}"#];
        assert_eq!(refused(&lake, &numbered(4, read, &later)).await, [0, 1]);
        assert_eq!(lake.columns()[0], "id long");
        assert_eq!(lake.columns().len(), 5, "{:?}", lake.columns());
    }
}

#[tokio::test]
async fn a_schema_adds_its_columns_with_its_first_accepted_record() {
    let lake = Lake::new(&[]);
    let wide = |offset, id| {
        let id = ("id", Schema::optional(SchemaType::Float64), Value::Float64(id));
        record(offset, 0, row(&[id, int("more", 1)]))
    };
    let narrow = |offset| record(offset, 0, row(&[int("id", 1)]));
    assert_eq!(refused(&lake, &[narrow(0), wide(1, 0.5), narrow(2)]).await, [1]);
    assert_eq!(lake.columns(), ["id int"]);

    assert_eq!(refused(&lake, &[wide(3, 0.5), wide(4, 2.0)]).await, [0]);
    assert_eq!(lake.columns(), ["id int", "more int"]);
}
