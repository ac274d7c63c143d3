//! Tests that the sink leaves tables as if it had applied the records one by one, and writes their
//! values exactly.

use headwater_connect_data::{Record, Schema, SchemaBuilder, SchemaType, Value};
use headwater_connector_api::{Connector as _, SinkConnector as _};
use headwater_connector_jdbc::{DebeziumJdbcSink, JdbcSink};
use headwater_database::Dialect;
use headwater_database::testing::TestDatabase;

use super::sink::{DEBEZIUM, UPSERT, keyed, named, put, row, start, try_put, typed};
use super::{context, databases, properties};

async fn only(dialect: Dialect, table: &str) -> impl Iterator<Item = TestDatabase> {
    databases(table).await.into_iter().filter(move |database| database.dialect == dialect)
}

fn logical(schema_type: SchemaType, name: &str) -> SchemaBuilder {
    SchemaBuilder::new(schema_type).name(format!("io.debezium.{name}"))
}

/// Writes and deletes without a net effect, enough for the sink to consider reordering the batch.
fn churn(table: &str) -> Vec<Record> {
    (100..200).flat_map(|id| [keyed(table, id, Some(row(&[]))), keyed(table, id, None)]).collect()
}

#[tokio::test]
async fn a_cascade_does_not_remove_a_row_that_was_moved_before_the_delete() {
    for mut database in databases("tree").await {
        database
            .run(
                "CREATE TABLE tree (id BIGINT PRIMARY KEY, parent BIGINT, FOREIGN KEY (parent) \
                 REFERENCES tree (id) ON DELETE CASCADE)",
            )
            .await;
        database.run("INSERT INTO tree VALUES (1, NULL), (2, 1), (3, 2), (4, 3), (5, 3)").await;
        let changes =
            vec![keyed("tree", 3, Some(row(&[("parent", 1i64.into())]))), keyed("tree", 2, None)];
        put(&mut *start(&JdbcSink, &database, UPSERT).await, [changes, churn("tree")].concat())
            .await;
        assert_eq!(database.rows("SELECT id FROM tree ORDER BY id").await, ["1", "3", "4", "5"]);
    }
}

#[tokio::test]
async fn validation_and_the_task_warn_of_a_delete_that_cascades() {
    for (table, action, expected) in
        [("cascading", "CASCADE", true), ("restricting", "RESTRICT", false)]
    {
        for mut database in databases(table).await {
            let sql = format!(
                "CREATE TABLE {table} (id BIGINT PRIMARY KEY, parent BIGINT, FOREIGN KEY (parent) \
                 REFERENCES {table} (id) ON DELETE {action})"
            );
            database.run(&sql).await;
            let properties = properties(&database, &format!("{UPSERT}; topics={table}"));
            let context = context();
            let problems = JdbcSink.check(&properties, &context).await;
            assert_eq!(problems.iter().any(|it| it.is_warning), expected, "{problems:?}");
            let mut task =
                JdbcSink.start(&properties, context.clone()).await.expect("the task starts");
            put(&mut *task, vec![keyed(table, 1, None)]).await;
            assert_eq!(context.report().warnings.concat().contains("ON DELETE"), expected);
        }
    }
}

#[tokio::test]
async fn a_trigger_that_is_added_while_the_task_runs_sees_each_record_in_order() {
    for mut database in databases("audited").await {
        database
            .run(
                "CREATE TABLE audited (id BIGINT PRIMARY KEY, name TEXT); DROP TABLE IF EXISTS \
                 audit",
            )
            .await;
        database.run("CREATE TABLE audit (seen TEXT); INSERT INTO audit VALUES ('')").await;

        let mut task = start(&JdbcSink, &database, UPSERT).await;
        put(
            &mut *task,
            [churn("audited"), vec![named("audited", 1, ""), named("audited", 2, "")]].concat(),
        )
        .await;

        let update = "UPDATE audit SET seen = concat(seen, NEW.name)";
        let trigger = "CREATE TRIGGER audits AFTER UPDATE ON audited FOR EACH ROW";
        database.run(&database.dialect.choose([
            format!(
                "CREATE OR REPLACE FUNCTION audits() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN \
                 {update}; RETURN NULL; END'; {trigger} EXECUTE FUNCTION audits()"
            ),
            format!("{trigger} {update}"),
            format!("{trigger} BEGIN {update}; END"),
        ])).await;

        let changes =
            vec![named("audited", 2, "a"), named("audited", 1, "b"), named("audited", 2, "c")];
        put(&mut *task, [changes, churn("audited")].concat()).await;
        assert_eq!(database.rows("SELECT seen FROM audit").await, ["abc"]);
    }
}

#[tokio::test]
async fn the_newer_record_wins_where_the_database_takes_two_keys_for_equal() {
    for mut database in databases("equal_keys").await {
        let (key_type, keys) = database.dialect.choose([
            ("NUMERIC", ["1.00", "1.0"]),
            ("VARCHAR(9)", ["ann", "Ann"]),
            ("TEXT COLLATE NOCASE", ["ann", "Ann"]),
        ]);
        database
            .run(&format!("CREATE TABLE equal_keys (id {key_type} PRIMARY KEY, name TEXT)"))
            .await;
        let record = |key: &str, name: &str| {
            Record::new(
                "equal_keys",
                row(&[("id", key.into())]).into(),
                row(&[("name", name.into())]).into(),
            )
        };
        let changes = vec![record(keys[0], "old"), record(keys[1], "new")];
        put(
            &mut *start(&JdbcSink, &database, UPSERT).await,
            [changes, churn("equal_keys")].concat(),
        )
        .await;
        assert_eq!(database.rows("SELECT name FROM equal_keys").await, ["new"]);
    }
}

#[tokio::test]
async fn a_narrow_column_refuses_a_value_and_gets_whole_values_once_it_is_widened() {
    for mut database in
        databases("dates").await.into_iter().filter(|it| it.dialect != Dialect::Sqlite)
    {
        database.run("CREATE TABLE dates (id BIGINT PRIMARY KEY, at DATE)").await;
        let context = context();
        let mut task =
            JdbcSink.start(&properties(&database, UPSERT), context.clone()).await.expect("a task");

        let at = |ms| {
            keyed(
                "dates",
                1,
                Some(typed(
                    "row",
                    vec![("at", SchemaBuilder::timestamp().build(), Value::Timestamp(ms))],
                )),
            )
        };
        put(&mut *task, vec![at(0)]).await;
        let refused = try_put(&mut *task, vec![at(1000)]).await.expect("a put");
        assert!(refused[0].1.contains("would round a value"), "{refused:?}");

        let widen = [
            "ALTER TABLE dates ALTER at TYPE timestamp",
            "ALTER TABLE dates MODIFY at DATETIME",
            "",
        ];
        database.run(database.dialect.choose(widen)).await;
        put(&mut *task, vec![at(1000)]).await;

        assert_eq!(database.rows("SELECT at FROM dates").await, ["1970-01-01 00:00:01"]);
    }
}

#[tokio::test]
async fn existing_rows_get_the_default_of_a_new_column_unless_it_is_computed() {
    for mut database in databases("defaulted").await {
        let context = context();
        let mut task = DebeziumJdbcSink
            .start(&properties(&database, DEBEZIUM), context.clone())
            .await
            .expect("a task");
        put(&mut *task, vec![named("defaulted", 1, "a")]).await;

        let fields = vec![
            (
                "status",
                SchemaBuilder::new(SchemaType::String).default_value("it's é\\").build(),
                "paid".into(),
            ),
            (
                "note",
                SchemaBuilder::new(SchemaType::String).default_value("it's é").build(),
                "".into(),
            ),
            (
                "ticket",
                SchemaBuilder::new(SchemaType::Int64).default_value(0i64).build(),
                7i64.into(),
            ),
            (
                "is_open",
                SchemaBuilder::new(SchemaType::Boolean).default_value(true).build(),
                false.into(),
            ),
            ("due", logical(SchemaType::Int32, "time.Date").default_value(1).build(), 5.into()),
            (
                "created",
                logical(SchemaType::Int64, "time.MicroTimestamp").default_value(0i64).build(),
                5i64.into(),
            ),
        ];
        put(
            &mut *task,
            vec![named("defaulted", 2, "b"), keyed("defaulted", 3, Some(typed("row", fields)))],
        )
        .await;

        let found =
            database.rows("SELECT status, note, due, created FROM defaulted WHERE is_open").await;
        assert_eq!(found, ["it's é\\|it's é|1970-01-02|Null"; 2]);
        assert!(!context.report().warnings.concat().contains("new column"));
    }
}

#[tokio::test]
async fn each_form_of_an_unavailable_value_leaves_its_column_unchanged() {
    for mut database in databases("toast").await {
        let record = |pairs: &str, id: &str| {
            let ids =
                SchemaBuilder::array(logical(SchemaType::String, "data.Uuid").build()).build();
            let fields = vec![
                ("pairs", logical(SchemaType::String, "data.Json").build(), pairs.into()),
                ("ids", ids, Value::Array(vec![id.into()])),
            ];
            keyed("toast", 1, Some(typed("row", fields)))
        };
        let mut task = start(&DebeziumJdbcSink, &database, DEBEZIUM).await;
        put(&mut *task, vec![record("{}", "6ba7b810-9dad-11d1-80b4-00c04fd430c8")]).await;
        let before = database.rows("SELECT * FROM toast").await;
        let pairs = r#"{"__debezium_unavailable_value":"__debezium_unavailable_value"}"#;
        put(&mut *task, vec![record(pairs, "b68a35a7-17ad-35b3-af2a-ae46edb4545a")]).await;
        assert_eq!(database.rows("SELECT * FROM toast").await, before);
    }
}

fn point() -> (&'static str, Schema, Value) {
    let wkb = [&[1, 1, 0, 0, 0][..], &1.5f64.to_le_bytes(), &(-2f64).to_le_bytes()].concat();
    let fields = vec![
        ("wkb", Schema::required(SchemaType::Bytes), wkb.into()),
        ("srid", Schema::optional(SchemaType::Int32), 3857.into()),
    ];
    let point = typed("io.debezium.data.geometry.Geometry", fields);
    ("place", point.schema().clone(), point.into())
}

#[tokio::test]
async fn postgresql_gets_hstore_points_infinite_dates_and_identity_values() {
    for mut database in only(Dialect::Postgres, "special").await {
        database.run("CREATE EXTENSION IF NOT EXISTS hstore").await;
        database
            .run(
                "CREATE TABLE special (id int8 PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, \
                 pairs hstore, place point, due date)",
            )
            .await;

        for (mode, due, text) in
            [("upsert", 2_146_033_979, "infinity"), ("update", -2_147_472_691, "-infinity")]
        {
            let fields = vec![
                ("n", Schema::required(SchemaType::Int32), 7.into()),
                (
                    "pairs",
                    logical(SchemaType::String, "data.Json").build(),
                    r#"{"a\"":null}"#.into(),
                ),
                point(),
                ("due", logical(SchemaType::Int32, "time.Date").build(), due.into()),
            ];

            let mut task =
                start(&JdbcSink, &database, &format!("pk.mode=record_key; insert.mode={mode}"))
                    .await;
            put(&mut *task, vec![keyed("special", 1, Some(typed("row", fields)))]).await;
            assert_eq!(
                database.rows("SELECT * FROM special").await,
                [format!(r#"1|7|"a\""=>NULL|(1.5,-2)|{text}"#)]
            );
        }
    }
}

#[tokio::test]
async fn mysql_gets_geometries() {
    for mut database in only(Dialect::MySql, "places").await {
        let mut task = start(&DebeziumJdbcSink, &database, DEBEZIUM).await;
        put(&mut *task, vec![keyed("places", 1, Some(typed("row", vec![point()])))]).await;
        assert_eq!(
            database.rows("SELECT ST_AsText(place), ST_SRID(place) FROM places").await,
            ["POINT(1.5 -2)|3857"]
        );
    }
}
