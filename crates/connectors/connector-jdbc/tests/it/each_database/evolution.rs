//! Tests that a copy follows the source's schema changes, and the order in which its records arrive.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connect_data::{
    ConnectError, Record, Schema, SchemaAndValue, SchemaBuilder, SchemaType, Value,
};
use headwater_connector_api::{
    Context, Durable, Flush, Partition, PutContext, PutHost, Result, SinkConnector as _,
    SinkRecord, SinkTask, async_trait,
};
use headwater_connector_jdbc::DebeziumJdbcSink;
use headwater_database::Dialect;
use headwater_database::testing::TestDatabase;

use super::sink::{ACCEPTS_CHANGES, DEBEZIUM, put, row, try_put, typed};
use super::{context, databases, properties};

pub const BY_SOURCE: &str = "collection.name.format=${source.table}";
pub const TOAST: &str = "__debezium_unavailable_value";

pub type Fields<'a> = Vec<(&'a str, Schema, Value)>;

/// A change event of `table` in the topic `shop.public.TABLE`.
pub fn event(table: &str, operation: &str, id: i64, fields: Fields<'_>) -> Record {
    let after = typed("Value", fields);
    let source = row(&[("table", table.into())]);
    let schema = after.schema().clone();
    let after = if "dt".contains(operation) { Value::Null } else { after.into() };
    let envelope = vec![
        ("after", schema, after),
        ("source", source.schema().clone(), source.into()),
        ("op", Schema::string(), operation.into()),
    ];
    Record { value: typed("Envelope", envelope).into(), ..tombstone(table, id) }
}

pub fn tombstone(table: &str, id: i64) -> Record {
    let topic = format!("shop.public.{table}");
    let key = vec![("id", Schema::required(SchemaType::Int64), id.into())];
    Record::new(topic.as_str(), typed(&format!("{topic}.Key"), key).into(), SchemaAndValue::NULL)
}

pub fn required<'a>(name: &'a str, value: &str) -> (&'a str, Schema, Value) {
    (name, Schema::string(), value.into())
}

fn optional(name: &str, value: Value) -> (&str, Schema, Value) {
    (name, Schema::optional(SchemaType::String), value)
}

pub fn at(index: i32, first_offset: i64, records: Vec<Record>) -> Vec<SinkRecord> {
    let place = |(record, offset): (Record, i64)| {
        let partition = Partition { topic: Arc::clone(&record.topic), index };
        SinkRecord { record, partition, offset }
    };
    records.into_iter().zip(first_offset..).map(place).collect()
}

pub async fn start(database: &TestDatabase, settings: &str) -> (Box<dyn SinkTask>, Context) {
    let context = context();
    let properties = properties(database, &format!("{BY_SOURCE}; {settings}"));
    (DebeziumJdbcSink.start(&properties, context.clone()).await.expect("a task"), context)
}

pub async fn write(task: &mut dyn SinkTask, records: Vec<SinkRecord>) -> Durable {
    task.put(&records, &mut PutContext::new(false)).await.expect("a put")
}

async fn drain(task: &mut dyn SinkTask) {
    for _ in 0..100 {
        if write(task, Vec::new()).await == Durable::All {
            return;
        }
    }
    panic!("changes are still deferred");
}

pub fn gap_kinds(context: &Context) -> Vec<String> {
    context.open_gaps().into_iter().map(|it| it.gap.kind).collect()
}

#[tokio::test]
async fn dropped_and_relaxed_columns_stop_neither_a_new_table_nor_an_existing_one() {
    for exists in [false, true] {
        for mut database in databases("relaxed").await {
            if exists {
                let columns = "a VARCHAR(9) NOT NULL, b VARCHAR(9) NOT NULL, c VARCHAR(9) NOT NULL";
                database
                    .run(&format!("CREATE TABLE relaxed (id BIGINT PRIMARY KEY, {columns})"))
                    .await;
            }

            let (mut task, _) = start(&database, DEBEZIUM).await;
            let rows = [
                vec![required("a", "1"), required("b", "2"), required("c", "3")],
                vec![optional("b", "4".into()), optional("c", "5".into())],
                vec![optional("b", Value::Null), optional("c", "6".into())],
            ];
            let events = rows.into_iter().zip(1..).map(|(row, id)| event("relaxed", "c", id, row));
            put(&mut *task, events.collect()).await;

            assert_eq!(
                database.rows("SELECT * FROM relaxed ORDER BY id").await,
                ["1|1|2|3", "2|Null|4|5", "3|Null|Null|6"]
            );
            let without_c = database.connection.run("INSERT INTO relaxed (id) VALUES (9)").await;
            assert_eq!(without_c.is_err(), exists, "only a constraint in the way is removed");
        }
    }
}

#[tokio::test]
async fn a_generated_key_column_identifies_its_row_and_is_not_written() {
    for mut database in databases("computed").await {
        // The key is a unique index, because MariaDB and SQLite allow no generated primary key.
        database
            .run(
                "CREATE TABLE computed (base VARCHAR(9), name VARCHAR(9), id BIGINT GENERATED \
                 ALWAYS AS (length(base)) STORED, UNIQUE (id))",
            )
            .await;
        let (mut task, _) = start(&database, DEBEZIUM).await;
        let write = |base: &str, name| {
            let fields = vec![required("base", base), required("name", name)];
            event("computed", "c", base.len() as i64, fields)
        };
        let delete = event("computed", "d", 2, Vec::new());
        put(&mut *task, vec![write("a", "old"), write("bb", "gone"), write("a", "new"), delete])
            .await;
        assert_eq!(database.rows("SELECT * FROM computed").await, ["a|new|1"]);
    }
}

#[tokio::test]
async fn a_tombstone_whose_delete_event_was_compacted_deletes_its_row_or_is_a_gap() {
    for mut database in databases("compacted").await {
        let insert = |id| event("compacted", "c", id, vec![required("name", "a")]);
        put(&mut *start(&database, DEBEZIUM).await.0, (1..5).map(insert).collect()).await;

        // A new task has seen no event of the table. The second topic has a transform's name.
        let (mut task, context) = start(&database, DEBEZIUM).await;
        let rerouted = Record { topic: "all".into(), ..tombstone("compacted", 2) };
        put(&mut *task, vec![tombstone("compacted", 1), rerouted]).await;
        assert_eq!(database.rows("SELECT id FROM compacted ORDER BY id").await, ["3", "4"]);
        assert!(gap_kinds(&context).is_empty());

        put(&mut *task, vec![tombstone("another", 3)]).await;
        assert_eq!(database.rows("SELECT id FROM compacted ORDER BY id").await, ["3", "4"]);
        assert_eq!(gap_kinds(&context), ["unresolved-tombstone"]);
    }
}

#[tokio::test]
async fn an_update_a_delete_and_a_truncation_each_need_a_choice() {
    let [mode, deletes, truncates] =
        ["insert.mode", "delete.enabled", "truncate.enabled"].map(Some);
    let archive = "insert.mode=insert; delete.enabled=false; truncate.enabled=false";
    for (settings, expected) in [
        ("schema.evolution=basic", [None, mode, deletes, truncates, deletes]),
        ("primary.key.mode=kafka", [None, None, deletes, truncates, deletes]),
        (archive, [None; 5]),
        (DEBEZIUM, [None; 5]),
    ] {
        for mut database in databases("undecided").await {
            database.run("CREATE TABLE undecided (id BIGINT)").await;
            let (task, _) = start(&database, settings).await;

            let events =
                ["c", "u", "d", "t"].map(|it| (event("undecided", it, 1, vec![]), it == "u"));
            let records = events.into_iter().chain([(tombstone("undecided", 1), false)]);
            let choices = records.map(|(it, is_update)| task.required_choice(&it, is_update));
            assert_eq!(Vec::from_iter(choices.map(|it| Some(it?.setting))), expected, "{settings}");
        }
    }
}

#[tokio::test]
async fn deletes_and_truncations_that_the_settings_skip_are_counted() {
    let settings = "insert.mode=upsert; primary.key.mode=record_key; schema.evolution=basic; \
                    delete.enabled=false; truncate.enabled=false";
    for mut database in databases("skipping").await {
        let (mut task, context) = start(&database, settings).await;
        let event = |operation| event("skipping", operation, 1, vec![required("name", "a")]);
        let [repeated, alone] = [1, 2].map(|id| tombstone("skipping", id));
        put(&mut *task, vec![event("c"), event("d"), repeated, alone, event("t")]).await;

        let report = context.report();
        assert_eq!(database.rows("SELECT id FROM skipping").await, ["1"]);
        assert_eq!(report.gauges, [("skipped_deletes", 2), ("skipped_truncates", 1)].into());
        assert_eq!(report.warnings, [""; 0]);
    }
}

#[tokio::test]
async fn a_row_that_is_inserted_without_its_unavailable_value_is_a_gap() {
    for database in databases("lacking").await {
        let (mut task, context) = start(&database, DEBEZIUM).await;
        let event =
            |operation, id, text| event("lacking", operation, id, vec![required("t", text)]);

        // Row 2 is as after a restart, which repeats an update of a row that has been deleted.
        let events = vec![
            event("c", 1, "long"),
            event("u", 1, TOAST),
            event("u", 2, TOAST),
            event("d", 2, ""),
        ];
        put(&mut *task, events).await;
        assert!(gap_kinds(&context).is_empty());

        put(&mut *task, vec![event("u", 1, TOAST), event("u", 3, TOAST)]).await;
        assert_eq!(gap_kinds(&context), ["unavailable-value"]);
    }
}

#[tokio::test]
async fn a_column_that_got_a_later_default_than_its_first_is_a_gap() {
    for (other_timestamp_ms, expected) in [(30, 0), (10, 1)] {
        for database in databases("redefaulted").await {
            let (mut task, context) = start(&database, DEBEZIUM).await;
            let insert = |id, default: &str, timestamp_ms| {
                let schema = SchemaBuilder::new(SchemaType::String).default_value(default).build();
                let record = event("redefaulted", "c", id, vec![("tier", schema, "x".into())]);
                Record { timestamp_ms: Some(timestamp_ms), ..record }
            };

            let older = event("redefaulted", "c", 1, Vec::new());
            write(&mut *task, at(0, 0, vec![older, insert(2, "a", 20)])).await;
            write(&mut *task, at(1, 0, vec![insert(3, "b", other_timestamp_ms)])).await;
            assert_eq!(gap_kinds(&context).len(), expected);
            assert_eq!(context.report().warnings.len(), expected);
        }
    }
}

#[tokio::test]
async fn a_child_waits_for_its_parent_and_holds_back_its_offset() {
    databases("children").await;
    for mut database in databases("parents").await {
        database
            .run(
                "CREATE TABLE parents (id BIGINT PRIMARY KEY); CREATE TABLE children (id BIGINT \
                 PRIMARY KEY, parent BIGINT, t TEXT, FOREIGN KEY (parent) REFERENCES parents (id))",
            )
            .await;
        let (mut task, context) = start(&database, DEBEZIUM).await;
        let child = |operation, id, parent: i64, text| {
            let parent = ("parent", Schema::required(SchemaType::Int64), parent.into());
            event("children", operation, id, vec![parent, required("t", text)])
        };
        let parent = |operation, id| event("parents", operation, id, Vec::new());

        write(&mut *task, at(0, 0, vec![parent("r", 1)])).await;
        let children = vec![
            child("r", 1, 1, "a"),
            child("r", 2, 2, "b"),
            child("r", 3, 3, "c"),
            child("u", 2, 4, TOAST),
            child("d", 3, 0, ""),
            child("r", 4, 1, "d"),
        ];
        let partition = Partition { topic: "shop.public.children".into(), index: 0 };
        let held_back = Durable::Before(BTreeMap::from([(partition, 1)]));
        assert_eq!(write(&mut *task, at(0, 0, children)).await, held_back);
        assert_eq!(task.flush(Flush::Periodic).await, Ok(held_back));
        assert_eq!(context.report().gauges["deferred_records"], 1);

        // The delete of parent 1 arrives before those of its children.
        write(&mut *task, at(0, 1, vec![parent("r", 4), parent("d", 1)])).await;
        write(&mut *task, at(0, 6, vec![child("d", 1, 0, ""), child("d", 4, 0, "")])).await;
        drain(&mut *task).await;

        assert_eq!(database.rows("SELECT * FROM children").await, ["2|4|b"]);
        assert_eq!(database.rows("SELECT * FROM parents").await, ["4"]);
        assert!(gap_kinds(&context).is_empty() && !task.has_postponed_writes());
        database.run("DROP TABLE children").await;
    }
}

#[tokio::test]
async fn a_topic_can_be_read_again_although_a_unique_value_was_reused() {
    for mut database in databases("reused").await {
        database.run("CREATE TABLE reused (id BIGINT PRIMARY KEY, mail VARCHAR(9) UNIQUE)").await;
        let set = |id, mail| event("reused", "u", id, vec![required("mail", mail)]);
        let history = [set(1, "x"), set(2, "y"), set(1, "t"), set(2, "x"), set(1, "y")];

        for batch_size in [5, 1, 2] {
            let (mut task, _) = start(&database, DEBEZIUM).await;
            for batch in at(0, 0, history.to_vec()).chunks(batch_size) {
                write(&mut *task, batch.to_vec()).await;
            }
            drain(&mut *task).await;
            assert_eq!(database.rows("SELECT * FROM reused ORDER BY id").await, ["1|y", "2|x"]);
        }
    }
}

/// A worker that has lost the task's partitions.
#[derive(Debug)]
struct Replaced;

#[async_trait]
impl PutHost for Replaced {
    fn is_interrupted(&self) -> bool {
        false
    }

    async fn end_offset(&self, _: &Partition) -> Result<i64> {
        unreachable!("the sink needs no end offsets")
    }

    async fn confirm_assignment(&self) -> Result<()> {
        Err(ConnectError::retriable("replaced"))
    }
}

#[tokio::test]
async fn a_task_that_has_lost_its_partitions_commits_nothing() {
    for mut database in databases("fenced").await {
        let set = |name| at(0, 0, vec![event("fenced", "u", 1, vec![required("name", name)])]);
        let (mut old, _) = start(&database, DEBEZIUM).await;
        let (mut successor, _) = start(&database, DEBEZIUM).await;
        write(&mut *successor, set("new")).await;

        let mut put = PutContext::new(false).with_host(Arc::new(Replaced));
        let error = old.put(&set("old"), &mut put).await.expect_err("the task is fenced");
        assert!(error.is_retriable() && put.acknowledged() == 0, "{error}");
        assert_eq!(database.rows("SELECT name FROM fenced").await, ["new"]);

        // The old task holds no lock.
        write(&mut *successor, set("newer")).await;
    }
}

#[tokio::test]
async fn the_database_limits_the_idle_time_of_a_transaction() {
    for mut database in databases("idle").await {
        let (timeout, expected) = match database.dialect {
            Dialect::Postgres => ("current_setting('idle_in_transaction_session_timeout')", "30s"),
            Dialect::MySql => ("@@wait_timeout", "30"),
            Dialect::Sqlite => continue,
        };
        let table = format!("idle (id BIGINT PRIMARY KEY, timeout TEXT DEFAULT ({timeout}))");
        database.run(&format!("CREATE TABLE {table}")).await;
        put(&mut *start(&database, DEBEZIUM).await.0, vec![event("idle", "c", 1, Vec::new())])
            .await;
        assert_eq!(database.rows("SELECT timeout FROM idle").await, [expected]);
    }
}

/// For each column of a narrow table: its type, a wider field's schema, a value, and its text.
pub fn wide_values() -> Vec<(&'static str, Schema, Value, &'static str)> {
    let decimal = |text: &'static str, column| {
        let value = Value::Decimal(Box::new(text.parse().expect("a number")));
        (column, SchemaBuilder::decimal(4).build(), value, text)
    };
    let micros = SchemaBuilder::new(SchemaType::Int64).name("io.debezium.time.MicroTime").build();
    let double = Schema::required(SchemaType::Float64);
    vec![
        decimal("1.2345", "DECIMAL(6,2)"),
        ("TIME(3)", micros, 1_123_456_i64.into(), "00:00:01.123456"),
        ("FLOAT(24)", double, 0.123_456_789_012.into(), "0.123456789012"),
        ("DATE", SchemaBuilder::timestamp().build(), Value::Timestamp(1000), "1970-01-01 00:00:01"),
        decimal("123456.5001", "DECIMAL(6,4)"),
        decimal("7.5001", "INTEGER"),
        ("INTEGER", Schema::required(SchemaType::Int64), (1_i64 << 40).into(), "1099511627776"),
    ]
}

#[tokio::test]
async fn a_column_is_widened_for_a_value_that_it_cannot_hold() {
    for (column, schema, value, expected) in wide_values() {
        for mut database in servers("widened").await {
            database
                .run(&format!("CREATE TABLE widened (id BIGINT PRIMARY KEY, v {column})"))
                .await;
            let (mut task, context) = start(&database, DEBEZIUM).await;
            let field = ("v", schema.clone(), value.clone());
            put(&mut *task, vec![event("widened", "c", 1, vec![field])]).await;

            let stored = database.rows("SELECT v FROM widened").await;
            assert_eq!(stored[0].trim_end_matches(".000000"), expected, "{column}");
            assert!(gap_kinds(&context).is_empty(), "{column}");
        }
    }
}

#[tokio::test]
async fn without_schema_evolution_a_rounded_value_is_refused_or_an_accepted_gap() {
    for (column, schema, value, _) in wide_values().into_iter().take(4) {
        for mut database in servers("rounded").await {
            database
                .run(&format!("CREATE TABLE rounded (id BIGINT PRIMARY KEY, v {column})"))
                .await;
            let record = event("rounded", "c", 1, vec![("v", schema.clone(), value.clone())]);
            must_refuse(&mut database, "primary.key.mode=record_key", &record, "rounded").await;

            let settings = format!("primary.key.mode=record_key; {ACCEPTS_CHANGES}");
            let (mut task, context) = start(&database, &settings).await;
            put(&mut *task, vec![record]).await;
            assert_eq!(gap_kinds(&context), ["rounded-values"], "{column}");
            assert_eq!(context.report().gauges.get("rounded_values"), Some(&1));
        }
    }
}

#[tokio::test]
async fn the_rows_before_a_refused_value_are_written_and_acknowledged() {
    for mut database in servers("earlier").await {
        database.run("CREATE TABLE earlier (id BIGINT PRIMARY KEY, v DECIMAL(6,1))").await;
        let (mut task, _) = start(&database, "primary.key.mode=record_key").await;
        let rows = [(1, "1.5"), (2, "2.55"), (3, "3.5")];
        let records = rows.map(|(id, v)| event("earlier", "c", id, vec![required("v", v)]));

        let mut context = PutContext::new(false);
        assert!(task.put(&at(0, 0, records.into()), &mut context).await.is_err());
        assert_eq!(database.rows("SELECT id FROM earlier").await, ["1"]);
        assert_eq!(context.acknowledged(), 1);
    }
}

/// Checks that a sink does not write a record whose value the empty `table` would change.
pub async fn must_refuse(
    database: &mut TestDatabase,
    settings: &str,
    record: &Record,
    table: &str,
) {
    let (mut task, context) = start(database, settings).await;
    let refused = try_put(&mut *task, vec![record.clone()]).await.expect("a put");
    assert!(matches!(&refused[..], [(0, why)] if why.contains(ACCEPTS_CHANGES)), "{refused:?}");
    assert_eq!(database.rows(&format!("SELECT count(*) FROM {table}")).await, ["0"]);
    assert_eq!(gap_kinds(&context), [""; 0]);
}

/// The databases whose columns have a precision.
pub async fn servers(table: &str) -> Vec<TestDatabase> {
    databases(table).await.into_iter().filter(|it| it.dialect != Dialect::Sqlite).collect()
}
