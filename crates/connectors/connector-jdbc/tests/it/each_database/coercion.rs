//! Tests of columns and keys that take a source's value for another one.

use headwater_connect_data::{Record, Schema, SchemaBuilder, SchemaType, Value};
use headwater_connector_api::tables::Effect;
use headwater_database::Dialect;

use super::evolution::{at, event, gap_kinds, must_refuse, required, servers, start, write};
use super::sink::{ACCEPTS_CHANGES, DEBEZIUM, put, row, try_put, typed};
use super::verification::{effects, open, scan};

fn accepting() -> String {
    format!("{DEBEZIUM}; {ACCEPTS_CHANGES}")
}

#[tokio::test]
async fn a_value_in_a_column_of_its_former_type_is_refused_or_a_gap_and_a_difference() {
    let timestamp = SchemaBuilder::timestamp().build();
    let cases = [
        ("INTEGER", Schema::string(), Value::from("00501"), true),
        ("DECIMAL(6,2)", Schema::string(), "+1.50".into(), true),
        ("BIGINT", timestamp.clone(), Value::Timestamp(1000), true),
        ("DATE", Schema::required(SchemaType::Int32), 20_240_229_i32.into(), true),
        ("INTEGER", Schema::string(), "501".into(), false),
        ("DECIMAL(6,2)", Schema::string(), "1.50".into(), false),
        ("DATE", Schema::string(), "2024-02-29".into(), false),
        ("TEXT", timestamp, Value::Timestamp(1000), false),
    ];
    for (column, schema, value, is_coerced) in cases {
        for mut database in servers("coerced").await {
            let table = format!("CREATE TABLE coerced (id BIGINT PRIMARY KEY, v {column})");
            database.run(&table).await;
            let record = event("coerced", "c", 1, vec![("v", schema.clone(), value.clone())]);
            if is_coerced {
                must_refuse(&mut database, DEBEZIUM, &record, "coerced").await;
            }

            let settings = if is_coerced { accepting() } else { DEBEZIUM.to_owned() };
            let (mut task, context) = start(&database, &settings).await;
            put(&mut *task, vec![record.clone()]).await;
            let expected = Vec::from_iter(is_coerced.then_some("coerced-values"));
            assert_eq!(gap_kinds(&context), expected, "{value} in {column}");

            let mut tables = open(&database).await;
            let effects = effects(&mut *tables, &[record]).await;
            let [Effect::Write(written)] = &effects[..] else { panic!("{effects:?}") };
            let differs = written.columns != scan(&mut *tables).await[0].columns;
            assert_eq!(differs, is_coerced, "{value} in {column}");
        }
    }
}

/// Change events from PostgreSQL that insert rows with these keys.
fn inserts(table: &str, keys: &[&str]) -> Vec<Record> {
    let insert = |key: &&str| {
        let mut record = event(table, "c", 0, vec![required("v", key)]);
        let source = row(&[("table", table.into()), ("connector", "postgresql".into())]);
        let after = record.value.value.get("after").expect("a row").clone();
        let envelope = vec![
            ("after", after.as_struct().expect("a struct").schema().clone(), after),
            ("source", source.schema().clone(), source.into()),
            ("op", Schema::string(), "c".into()),
        ];
        record.key = row(&[("id", (*key).into())]).into();
        record.value = typed("Envelope", envelope).into();
        record
    };
    keys.iter().map(insert).collect()
}

#[tokio::test]
async fn a_new_table_keeps_keys_apart_that_differ_in_case_or_trailing_spaces() {
    for mut database in servers("spaced").await {
        let (mut task, context) = start(&database, DEBEZIUM).await;
        put(&mut *task, inserts("spaced", &["a", "a ", "A"])).await;
        assert_eq!(database.rows("SELECT count(*) FROM spaced").await, ["3"]);
        assert_eq!(context.report().warnings, [""; 0]);
    }
}

#[tokio::test]
async fn keys_that_a_collation_merges_are_refused_or_a_warning_and_a_difference() {
    for mut database in servers("merged").await {
        if database.dialect != Dialect::MySql {
            continue;
        }
        let key = "id VARCHAR(9) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci PRIMARY KEY";
        let records = inserts("merged", &["a", "A"]);

        // With a second unique index, the sink updates each row instead of an upsert.
        for index in [", u INT UNIQUE", ""] {
            database.run("DROP TABLE IF EXISTS merged").await;
            database.run(&format!("CREATE TABLE merged ({key}, v TEXT{index})")).await;
            let (mut task, context) = start(&database, DEBEZIUM).await;
            put(&mut *task, inserts("merged", &["a", "Bé", "a"])).await;
            put(&mut *task, inserts("merged", &["Bé"])).await;
            assert_eq!(context.report().warnings, [""; 0]);

            let outcome = try_put(&mut *task, inserts("merged", &["A"])).await;
            let is_refused = format!("{outcome:?}").contains("utf8mb4_0900_bin");
            assert!(is_refused || !index.is_empty(), "{outcome:?}");
            let waits = context.report().gauges.get("deferred_records").is_some_and(|it| *it == 1);
            assert!(is_refused || waits, "{outcome:?}");
        }

        let (mut task, context) = start(&database, &accepting()).await;
        put(&mut *task, records.clone()).await;
        assert!(context.report().warnings.concat().contains("Rows overwrite each other"));

        let effects = effects(&mut *open(&database).await, &records).await;
        let [Effect::Write(lower), Effect::Write(upper)] = &effects[..] else {
            panic!("{effects:?}")
        };
        assert_eq!([&lower.key, &upper.key], [r#"{"id":"a"}"#, r#"{"id":"A"}"#]);
    }
}

#[tokio::test]
async fn an_array_that_becomes_json_keeps_numbers_that_are_not_finite() {
    for mut database in servers("infinite").await {
        database.run("CREATE TABLE infinite (id BIGINT PRIMARY KEY, v TEXT)").await;
        let schema = SchemaBuilder::array(Schema::required(SchemaType::Float64)).build();
        let items = Value::Array([1.5, f64::NAN, f64::NEG_INFINITY].map(Value::from).into());
        let record = event("infinite", "c", 1, vec![("v", schema, items)]);
        put(&mut *start(&database, DEBEZIUM).await.0, vec![record]).await;
        assert_eq!(database.rows("SELECT v FROM infinite").await, [r#"[1.5,"NaN","-Infinity"]"#]);
    }
}

#[tokio::test]
async fn a_key_becomes_text_after_a_change_of_its_type_or_in_place_of_a_failure() {
    for (has_changed, key, stored) in [
        (true, "007", "007"),
        (true, "30000000000", "30000000000"),
        (false, "x", "x"),
        (false, "007", "7"),
    ] {
        for mut database in servers("retyped").await {
            database.run("CREATE TABLE retyped (id INTEGER PRIMARY KEY, v TEXT)").await;
            let earlier = has_changed.then(|| event("retyped", "c", 1, vec![required("v", "")]));
            let (mut task, context) = start(&database, &accepting()).await;
            let records = earlier.into_iter().chain(inserts("retyped", &[key]));
            write(&mut *task, at(0, 0, records.collect())).await;

            assert_eq!(database.rows("SELECT id FROM retyped WHERE v <> ''").await, [stored]);
            assert_eq!(gap_kinds(&context).is_empty(), key == stored, "{key}");
        }
    }
}

#[tokio::test]
async fn a_key_that_cannot_become_text_is_a_gap_if_a_setting_accepts_it() {
    for mut database in servers("pinned").await {
        let generated = match database.dialect {
            Dialect::MySql => "AUTO_INCREMENT",
            _ => "GENERATED BY DEFAULT AS IDENTITY",
        };
        database
            .run(&format!("CREATE TABLE pinned (id INT {generated} PRIMARY KEY, v TEXT)"))
            .await;
        let (mut task, context) = start(&database, &accepting()).await;
        put(&mut *task, vec![event("pinned", "c", 1, vec![required("v", "")])]).await;
        put(&mut *task, inserts("pinned", &["007"])).await;

        assert_eq!(gap_kinds(&context), ["coerced-values"]);
        assert!(context.report().warnings.concat().contains("to text"));
    }
}

#[tokio::test]
async fn a_coerced_key_is_not_compared_with_the_row_of_another() {
    for mut database in servers("padded").await {
        database.run("CREATE TABLE padded (id INTEGER PRIMARY KEY, v TEXT)").await;
        let records = inserts("padded", &["007", "7"]);
        put(&mut *start(&database, &accepting()).await.0, records.clone()).await;

        let effects = effects(&mut *open(&database).await, &records).await;
        let [Effect::Write(padded), Effect::Write(plain)] = &effects[..] else {
            panic!("{effects:?}")
        };
        assert_eq!([&padded.key, &plain.key], [r#"{"id":"007"}"#, r#"{"id":"7"}"#]);
    }
}
