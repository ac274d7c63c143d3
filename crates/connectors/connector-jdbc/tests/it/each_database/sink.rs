use headwater_connect_data::{
    BigDecimal, Record, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_connector_api::suite::{SinkFixture, check_sink};
use headwater_connector_api::{
    Partition, Properties, PutContext, Result, SinkConnector, SinkRecord, SinkTask, TopicInfo,
};
use headwater_connector_jdbc::{DebeziumJdbcSink, JdbcSink};
use headwater_database::Dialect;
use headwater_database::testing::TestDatabase;

use super::{context, databases, properties};

pub const UPSERT: &str = "insert.mode=upsert; pk.mode=record_key; delete.enabled=true";
pub const DEBEZIUM: &str = "insert.mode=upsert; primary.key.mode=record_key; delete.enabled=true; \
    truncate.enabled=true; schema.evolution=basic";

pub const ACCEPTS_CHANGES: &str = "headwater.accept.changed.values=true";

pub fn typed(name: &str, fields: Vec<(&str, Schema, Value)>) -> Struct {
    let builder = SchemaBuilder::structure().name(name);
    let schema = fields
        .iter()
        .fold(builder, |builder, (name, schema, _)| builder.field(*name, schema.clone()))
        .build();
    Struct::from_values(schema, fields.into_iter().map(|(.., value)| value).collect())
}

/// A struct of optional fields. A null value gets a string schema.
pub fn row(fields: &[(&str, Value)]) -> Struct {
    let schema =
        |value: &Value| Schema::optional(value.schema_type().unwrap_or(SchemaType::String));
    typed("row", fields.iter().map(|(name, value)| (*name, schema(value), value.clone())).collect())
}

pub fn keyed(topic: &str, id: i64, value: Option<Struct>) -> Record {
    Record::new(
        topic,
        row(&[("id", id.into())]).into(),
        value.map_or(SchemaAndValue::NULL, Into::into),
    )
}

pub fn named(topic: &str, id: i64, name: impl Into<Value>) -> Record {
    keyed(topic, id, Some(row(&[("name", name.into())])))
}

pub async fn start(
    connector: &dyn SinkConnector,
    database: &TestDatabase,
    settings: &str,
) -> Box<dyn SinkTask> {
    connector.start(&properties(database, settings), context()).await.expect("the task starts")
}

fn with_offsets(records: Vec<Record>) -> Vec<SinkRecord> {
    let with_offset = |(record, offset): (Record, i64)| SinkRecord {
        partition: Partition { topic: record.topic.clone(), index: 2 },
        record,
        offset,
    };
    records.into_iter().zip(0..).map(with_offset).collect()
}

/// Passes records to the sink task with error tolerance enabled, and returns the index and error
/// message of each record that it rejects.
pub async fn try_put(
    task: &mut dyn SinkTask,
    records: Vec<Record>,
) -> Result<Vec<(usize, String)>> {
    let mut bad = PutContext::new(true);
    task.put(&with_offsets(records), &mut bad).await?;
    Ok(bad.iter().map(|(index, message)| (index, message.to_owned())).collect())
}

pub async fn put(task: &mut dyn SinkTask, records: Vec<Record>) {
    assert_eq!(try_put(task, records).await, Ok(Vec::new()));
}

struct Fixture(TestDatabase, &'static str);

impl SinkFixture for Fixture {
    fn properties(&self) -> Properties {
        properties(&self.0, self.1)
    }

    fn record(&self, id: u64) -> Record {
        named("sink_suite", id.cast_signed(), "item")
    }

    fn bad_record(&self) -> Option<Record> {
        Some(named("sink_suite", 205, Value::Null))
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.0
            .rows("SELECT id FROM sink_suite")
            .await
            .iter()
            .map(|id| id.parse().expect("an id"))
            .collect()
    }
}

#[tokio::test]
async fn both_classes_pass_the_shared_suite() {
    for (connector, settings) in
        [(&JdbcSink as &dyn SinkConnector, UPSERT), (&DebeziumJdbcSink, DEBEZIUM)]
    {
        for mut database in databases("sink_suite").await {
            database
                .run("CREATE TABLE sink_suite (id BIGINT PRIMARY KEY, name TEXT NOT NULL)")
                .await;
            check_sink(connector, &mut Fixture(database, settings)).await;
        }
    }
}

#[tokio::test]
async fn one_batch_with_repeated_keys_deletes_and_bad_rows() {
    for mut database in databases("mixed").await {
        database
            .run("CREATE TABLE mixed (id BIGINT PRIMARY KEY, name VARCHAR(9) NOT NULL UNIQUE)")
            .await;
        let mut task = start(&JdbcSink, &database, UPSERT).await;
        let name = |id, name: &str| named("mixed", id, name);
        let delete = |id| keyed("mixed", id, None);

        put(
            &mut *task,
            vec![
                name(1, "a"),
                name(1, "b"),
                name(2, "c"),
                delete(2),
                delete(3),
                name(3, "d"),
                name(9, "x"),
            ],
        )
        .await;
        assert_eq!(database.rows("SELECT * FROM mixed ORDER BY id").await, ["1|b", "3|d", "9|x"]);

        // The last record of key 1 is invalid, so the row gets the previous record's value.
        let records = vec![
            name(1, "e"),
            named("mixed", 1, Value::Null),
            name(4, "f"),
            Record::new("mixed", SchemaAndValue::NULL, SchemaAndValue::string("text")),
        ];
        let bad = try_put(&mut *task, records).await.expect("bad records are tolerated");
        assert_eq!(bad.iter().map(|(index, _)| *index).collect::<Vec<_>>(), [1, 3], "{bad:?}");

        // These writes must not be reordered by key: they would then collide in the unique index,
        // and MySQL would update row 9 instead.
        put(&mut *task, vec![name(9, "y"), name(5, "x"), name(9, "z")]).await;
        assert_eq!(
            database.rows("SELECT * FROM mixed ORDER BY id").await,
            ["1|e", "3|d", "4|f", "5|x", "9|z"]
        );

        let duplicate =
            try_put(&mut *task, vec![name(7, "z")]).await.expect("bad records are tolerated");
        assert_eq!(duplicate.len(), 1, "{:?}", database.dialect);

        let with_nul =
            try_put(&mut *task, vec![name(6, "a\0b")]).await.expect("bad records are tolerated");
        assert_eq!(with_nul.len(), usize::from(database.dialect == Dialect::Postgres));
    }
}

#[tokio::test]
async fn the_rows_that_were_committed_before_a_bad_row_are_acknowledged() {
    for mut database in databases("halved").await {
        database.run("CREATE TABLE halved (name TEXT NOT NULL)").await;
        let mut task = start(&JdbcSink, &database, "insert.mode=insert").await;
        let records = with_offsets(vec![
            named("halved", 1, "a"),
            named("halved", 2, "b"),
            named("halved", 3, Value::Null),
            named("halved", 4, "d"),
        ]);
        let mut bad = PutContext::new(false);
        task.put(&records, &mut bad).await.expect_err("the bad row is not tolerated");
        assert_eq!(database.rows("SELECT name FROM halved ORDER BY name").await, ["a", "b"]);
        assert_eq!(bad.acknowledged(), 2);
    }
}

#[tokio::test]
async fn tables_are_created_and_evolved_only_if_allowed() {
    let odd = "x\"`); DROP TABLE evolved; --";
    for mut database in databases("evolved").await {
        let wider =
            || keyed("evolved", 2, Some(typed("row", vec![(odd, Schema::string(), "v".into())])));
        let error = try_put(
            &mut *start(&JdbcSink, &database, UPSERT).await,
            vec![named("evolved", 1, "a")],
        )
        .await
        .expect_err("no table");
        assert!(error.message().contains("auto.create=true") && !error.is_retriable(), "{error}");

        let mut task = start(&JdbcSink, &database, &format!("{UPSERT}; auto.create=true")).await;
        let bad =
            try_put(&mut *task, vec![keyed("evolved", 1, None), named("evolved", 1, "a"), wider()])
                .await
                .expect("a put");
        assert!(
            matches!(&bad[..], [(2, message)] if message.contains("auto.evolve=true")),
            "{bad:?}"
        );

        let mut task = start(&JdbcSink, &database, &format!("{UPSERT}; auto.evolve=true")).await;
        put(&mut *task, vec![wider(), named("evolved", 2, "b")]).await;
        assert_eq!(database.rows("SELECT * FROM evolved ORDER BY id").await, ["1|a|Null", "2|b|v"]);

        database.run("ALTER TABLE evolved DROP COLUMN name").await;
        put(&mut *task, vec![named("evolved", 3, "c")]).await;
        assert_eq!(database.rows("SELECT name FROM evolved WHERE id = 3").await, ["c"]);
    }
}

#[tokio::test]
async fn a_column_can_be_widened_while_the_task_runs() {
    for mut database in databases("widened").await {
        database.run("CREATE TABLE widened (id INTEGER PRIMARY KEY, name TEXT)").await;
        let mut task = start(&JdbcSink, &database, UPSERT).await;
        put(&mut *task, vec![named("widened", 1, "a")]).await;
        let widen = [
            "ALTER TABLE widened ALTER id TYPE BIGINT",
            "ALTER TABLE widened MODIFY id BIGINT",
            "",
        ];
        database.run(database.dialect.choose(widen)).await;
        put(&mut *task, vec![named("widened", i64::MAX, "b")]).await;
        assert_eq!(database.rows("SELECT name FROM widened ORDER BY id").await, ["a", "b"]);
    }
}

#[tokio::test]
async fn deleting_a_missing_key_does_not_lock_out_other_tasks() {
    // Skip SQLite, which allows only one writer at a time.
    for mut database in
        databases("gaps").await.into_iter().filter(|it| it.dialect != Dialect::Sqlite)
    {
        database.run("CREATE TABLE gaps (id BIGINT PRIMARY KEY, name TEXT)").await;
        let mut task = start(&JdbcSink, &database, UPSERT).await;
        // Simulate another task's open transaction; the test's database session has the same
        // settings as a task's.
        database.run("BEGIN; DELETE FROM gaps WHERE id = 1").await;
        put(&mut *task, vec![named("gaps", 2, "a")]).await;
        database.run("COMMIT").await;
    }
}

#[tokio::test]
async fn inserts_updates_and_the_other_key_modes() {
    for mut database in databases("modes").await {
        let item = |a: i32, b: &str, c: &str| {
            Record::new(
                "t",
                SchemaAndValue::NULL,
                row(&[("a", a.into()), ("b", b.into()), ("c", c.into())]).into(),
            )
        };
        let mut task = start(
            &JdbcSink,
            &database,
            "pk.mode=kafka; auto.create=true; table.name.format=modes; fields.whitelist=a,b",
        )
        .await;
        put(&mut *task, (0..700).map(|a| item(a, "old", "left out")).collect()).await;
        let mut task = start(
            &JdbcSink,
            &database,
            "insert.mode=update; pk.mode=record_value; pk.fields=a; table.name.format=modes; \
             fields.whitelist=b",
        )
        .await;
        put(&mut *task, vec![item(699, "new", ""), item(700, "no such row", "")]).await;
        assert_eq!(
            database.rows("SELECT * FROM modes WHERE a > 697 ORDER BY a").await,
            ["t|2|698|698|old", "t|2|699|699|new"]
        );

        database.run("DROP TABLE modes").await;
        let mut task = start(
            &JdbcSink,
            &database,
            &format!("{UPSERT}; auto.create=true; table.name.format=modes"),
        )
        .await;
        let pair = |a: i32, b: &str, value| {
            Record::new("t", row(&[("a", a.into()), ("b", b.into())]).into(), value)
        };
        let empty = || SchemaAndValue::from(row(&[]));
        put(
            &mut *task,
            vec![
                pair(1, "x", empty()),
                pair(1, "X", empty()),
                pair(2, "x", empty()),
                pair(2, "y", empty()),
            ],
        )
        .await;
        put(
            &mut *task,
            vec![
                pair(1, "x", SchemaAndValue::NULL),
                pair(2, "y", SchemaAndValue::NULL),
                pair(2, "x", empty()),
            ],
        )
        .await;
        assert_eq!(database.rows("SELECT * FROM modes ORDER BY a").await, ["1|X", "2|x"]);
    }
}

fn envelope(operation: &str, id: i64, name: &str, text: &str) -> Record {
    let after = typed(
        "row",
        vec![("Name", Schema::string(), name.into()), ("text", Schema::string(), text.into())],
    );
    let source = row(&[("table", "events".into())]);
    let schema = after.schema().clone();
    let after = if "dt".contains(operation) { Value::Null } else { after.into() };
    let fields = vec![
        ("after", schema, after),
        ("source", source.schema().clone(), source.into()),
        ("op", Schema::string(), operation.into()),
    ];
    keyed("cdc.events", id, Some(typed("cdc.events.Envelope", fields)))
}

#[tokio::test]
async fn change_events_with_unavailable_values() {
    const TOAST: &str = "__debezium_unavailable_value";
    for format in ["${topic}", "cdc_${source.table}"] {
        for mut database in databases("cdc_events").await {
            let mut task = start(
                &DebeziumJdbcSink,
                &database,
                &format!("{DEBEZIUM}; collection.name.format={format}"),
            )
            .await;

            put(
                &mut *task,
                vec![
                    envelope("r", 7, "gone", ""),
                    envelope("t", 0, "", ""),
                    envelope("c", 1, "a", "long"),
                    envelope("u", 1, "b", TOAST),
                ],
            )
            .await;
            put(
                &mut *task,
                vec![
                    envelope("c", 2, "c", ""),
                    envelope("u", 1, "b", TOAST),
                    envelope("d", 2, "", ""),
                    keyed("cdc.events", 2, None),
                ],
            )
            .await;

            assert_eq!(database.rows("SELECT id, name, text FROM cdc_events").await, ["1|b|long"]);
        }
    }
}

#[tokio::test]
async fn a_truncate_event_in_a_topic_with_several_partitions_is_a_warning() {
    let settings = format!("{DEBEZIUM}; collection.name.format=truncated");
    for database in databases("truncated").await {
        for (partitions, expected) in [(1, false), (3, true)] {
            let context = context();
            let properties = properties(&database, &settings);
            let mut task =
                DebeziumJdbcSink.start(&properties, context.clone()).await.expect("a task");
            assert!(task.needs_topics());
            task.set_topic(TopicInfo {
                name: "cdc.events".to_owned(),
                id: String::new(),
                partitions,
            });
            put(&mut *task, vec![envelope("c", 1, "a", ""), envelope("t", 0, "", "")]).await;
            assert_eq!(context.report().warnings.concat().contains("is not ordered"), expected);
        }
    }
}

#[tokio::test]
async fn every_kind_of_value_arrives() {
    let debezium =
        |kind, name: &str| SchemaBuilder::new(kind).name(format!("io.debezium.{name}")).build();
    let plain = |value: Value| (Schema::required(value.schema_type().expect("not null")), value);
    let decimal: BigDecimal = "-12345678901234567890.10".parse().expect("a decimal");

    let variable = typed(
        "io.debezium.data.VariableScaleDecimal",
        vec![
            ("scale", Schema::required(SchemaType::Int32), 2.into()),
            ("value", Schema::required(SchemaType::Bytes), vec![1u8].into()),
        ],
    );
    let nested = row(&[("a", 1.into())]);
    let uuid = "6ba7b810-9dad-11d1-80b4-00c04fd430c8";
    let strings = SchemaBuilder::array(Schema::optional(SchemaType::String)).build();

    let cases = [
        (plain(true.into()), ["t", "1", "1"]),
        (plain(i64::MIN.into()), ["-9223372036854775808"; 3]),
        (plain(0.1f32.into()), ["0.1"; 3]),
        (plain("😀\\'".into()), ["😀\\'"; 3]),
        (plain(vec![0u8, 255].into()), ["\\x00ff", "Bytes([0, 255])", "Bytes([0, 255])"]),
        ((SchemaBuilder::decimal(2).build(), decimal.into()), ["-12345678901234567890.10"; 3]),
        (
            (variable.schema().clone(), variable.into()),
            ["0.01", "0.010000000000000000000000000000", "0.01"],
        ),
        ((SchemaBuilder::date().build(), Value::Date(-1)), ["1969-12-31"; 3]),
        (
            (SchemaBuilder::time().build(), Value::Time(1001)),
            ["00:00:01.001", "00:00:01.001000", "00:00:01.001000"],
        ),
        (
            (SchemaBuilder::timestamp().build(), Value::Timestamp(0)),
            ["1970-01-01 01:00:00", "1970-01-01 01:00:00.000000", "1970-01-01 01:00:00"],
        ),
        (
            (debezium(SchemaType::Int64, "time.MicroTimestamp"), 253_402_300_799_999_999i64.into()),
            ["9999-12-31 23:59:59.999999"; 3],
        ),
        (
            (
                debezium(SchemaType::String, "time.ZonedTimestamp"),
                "2024-07-01T00:00:00.000001Z".into(),
            ),
            [
                "2024-07-01 00:00:00.000001+00",
                "2024-07-01 02:00:00.000001",
                "2024-07-01 02:00:00.000001",
            ],
        ),
        (
            (debezium(SchemaType::Int64, "time.MicroDuration"), 1_000_000i64.into()),
            ["00:00:01", "1000000", "1000000"],
        ),
        ((debezium(SchemaType::String, "data.Uuid"), uuid.into()), [uuid; 3]),
        ((debezium(SchemaType::String, "data.Json"), "[1]".into()), ["[1]"; 3]),
        (
            (strings, Value::Array(vec!["a\"".into(), Value::Null])),
            [r#"{"a\"",NULL}"#, r#"["a\"",null]"#, r#"["a\"",null]"#],
        ),
        ((nested.schema().clone(), nested.into()), [r#"{"a": 1}"#, r#"{"a":1}"#, r#"{"a":1}"#]),
    ];
    let names: Vec<String> = (0..cases.len()).map(|index| format!("c{index}")).collect();

    for mut database in databases("kinds").await {
        let fields = names
            .iter()
            .zip(&cases)
            .map(|(name, ((schema, value), _))| (name.as_str(), schema.clone(), value.clone()));
        let mut task =
            start(&JdbcSink, &database, "auto.create=true; db.timezone=Europe/Berlin").await;
        put(&mut *task, vec![keyed("kinds", 1, Some(typed("row", fields.collect())))]).await;

        let expected: Vec<&str> =
            cases.iter().map(|(_, expected)| database.dialect.choose(*expected)).collect();
        assert_eq!(database.rows("SELECT * FROM kinds").await, [expected.join("|")]);
    }
}

#[tokio::test]
async fn a_null_is_written_unless_the_default_is_chosen() {
    let plan = SchemaBuilder::new(SchemaType::String).optional().default_value("free").build();
    for (choice, expected) in [("", "Null"), ("; replace.null.with.default=true", "free")] {
        for mut database in databases("plans").await {
            let mut task = start(&JdbcSink, &database, &format!("auto.create=true{choice}")).await;
            let row = typed("row", vec![("plan", plan.clone(), Value::Null)]);
            put(&mut *task, vec![keyed("plans", 1, Some(row))]).await;
            assert_eq!(database.rows("SELECT plan FROM plans").await, [expected]);
        }
    }
}
