use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_connect_data::{BigDecimal, Record, Value};
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_api::{
    Connector, Fields, Properties, SourceConnector, SourceOffsets, SourceTask,
};
use headwater_connector_jdbc::JdbcSource;
use headwater_database::testing::TestDatabase;
use headwater_database::{Cell, Dialect};

use super::{context, databases, properties};

async fn create(database: &mut TestDatabase, table: &str) {
    let timestamp = database.dialect.choose(["timestamptz", "DATETIME(6)", "TIMESTAMP"]);
    database
        .run(&format!(
            "CREATE TABLE {table} (id BIGINT NOT NULL PRIMARY KEY, at {timestamp} NOT NULL)"
        ))
        .await;
}

/// Inserts rows with the given ids. Each 50 consecutive rows share a timestamp.
async fn insert(database: &mut TestDatabase, table: &str, ids: Range<u64>) {
    let rows: Vec<String> =
        ids.map(|id| format!("({id}, '2024-01-01 00:00:01.{:03}')", (id - 1) / 50)).collect();
    database.run(&format!("INSERT INTO {table} VALUES {}", rows.join(","))).await;
}

fn id_of(record: &Record) -> Option<u64> {
    record.value.value.get("id")?.as_i64().map(i64::cast_unsigned)
}

async fn start(
    database: &TestDatabase,
    settings: &str,
    offsets: &SourceOffsets,
) -> Box<dyn SourceTask> {
    let mut properties = properties(database, &format!("poll.interval.ms=5; {settings}"));
    let mut configs =
        JdbcSource.task_configs(&properties, 1, &context()).await.expect("task configs");
    properties.extend(configs.pop().expect("a task"));
    JdbcSource.start(&properties, offsets, context()).await.expect("the task starts")
}

/// Polls the task until it has returned at least `count` records. Returns all records and their
/// merged source offsets.
pub async fn read(task: &mut dyn SourceTask, count: usize) -> (Vec<Record>, SourceOffsets) {
    let deadline = Instant::now() + Duration::from_secs(60);
    let mut records = Vec::new();
    let mut offsets = SourceOffsets::new();
    while records.len() < count {
        assert!(Instant::now() < deadline, "only {} records", records.len());
        let batch = task.poll().await.expect("a poll");
        records.extend(batch.records);
        offsets.merge(batch.offsets);
    }
    (records, offsets)
}

pub async fn read_ids(task: &mut dyn SourceTask, count: usize) -> Vec<u64> {
    read(task, count).await.0.iter().filter_map(id_of).collect()
}

struct Fixture(TestDatabase, &'static str);

impl SourceFixture for Fixture {
    fn properties(&self) -> Properties {
        properties(
            &self.0,
            &format!("poll.interval.ms=5; topic.prefix=t; timestamp.column.name=at; {}", self.1),
        )
    }

    async fn append(&mut self, ids: Range<u64>) {
        insert(&mut self.0, "source_suite", ids).await;
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        id_of(record)
    }
}

#[tokio::test]
async fn each_incremental_mode_passes_the_shared_suite() {
    for settings in [
        "table.whitelist=source_suite; mode=incrementing",
        "table.whitelist=source_suite; mode=timestamp; query.suffix=, id",
        "table.whitelist=source_suite; mode=timestamp; query.suffix=, id LIMIT 30",
        "table.include.list=.*source_suite; mode=timestamp+incrementing; \
         incrementing.column.mapping=.*suite:id; query.suffix=LIMIT 30",
        "query=SELECT s.id FROM source_suite s WHERE id > 0 -- all; mode=incrementing; \
         incrementing.column.name=s.id",
    ] {
        for mut database in databases("source_suite").await {
            create(&mut database, "source_suite").await;
            check_source(&JdbcSource, &mut Fixture(database, settings)).await;
        }
    }
}

#[tokio::test]
async fn a_row_that_commits_late_is_not_skipped() {
    for mode in ["incrementing", "timestamp+incrementing"] {
        // Skip SQLite, which allows only one writer at a time.
        for mut database in
            databases("late").await.into_iter().filter(|it| it.dialect != Dialect::Sqlite)
        {
            create(&mut database, "late").await;
            let mut slow = TestDatabase::open(&database.url).await;
            slow.run("BEGIN").await;
            insert(&mut slow, "late", 1..2).await;
            insert(&mut database, "late", 2..3).await;
            let settings = format!("table.whitelist=late; mode={mode}; timestamp.column.name=at");
            let mut task = start(&database, &settings, &SourceOffsets::new()).await;
            assert!(task.poll().await.expect("a poll").records.is_empty());
            slow.run("COMMIT").await;
            assert_eq!(read_ids(&mut *task, 2).await, [1, 2]);
        }
    }
}

#[tokio::test]
async fn a_row_with_the_start_time_of_its_transaction_is_not_skipped() {
    for mut database in
        databases("stamped").await.into_iter().filter(|it| it.dialect == Dialect::Postgres)
    {
        // The rows are dated back, because a poll reads only up to the last whole second.
        let insert = |id| format!("INSERT INTO stamped VALUES ({id}, now() - interval '1 minute')");
        create(&mut database, "stamped").await;
        let mut slow = TestDatabase::open(&database.url).await;
        slow.run("BEGIN").await;
        database.run(&insert(2)).await;

        let settings = "table.whitelist=stamped; mode=timestamp; timestamp.column.name=at; \
                        timestamp.granularity=micros_long";
        let mut task = start(&database, settings, &SourceOffsets::new()).await;
        assert!(task.poll().await.expect("a poll").records.is_empty());
        slow.run(&format!("{}; COMMIT", insert(1))).await;
        assert_eq!(read_ids(&mut *task, 2).await, [1, 2]);
    }
}

#[tokio::test]
async fn offsets_are_confluents_and_never_split_a_timestamp() {
    for mut database in databases("ties").await {
        create(&mut database, "ties").await;
        // Insert more than one batch of 2,000 rows, so that the first batch ends among rows with
        // the same timestamp (millisecond 40).
        insert(&mut database, "ties", 11..2061).await;
        let table = database.dialect.choose(["public.ties", "test.ties", "ties"]);
        let partition = Fields::new().with("protocol", "1").with("table", table);
        let settings =
            "table.whitelist=ties; mode=timestamp; timestamp.column.name=at; topic.prefix=db-";
        let (records, offsets) =
            read(&mut *start(&database, settings, &SourceOffsets::new()).await, 1).await;
        assert_eq!((records.len(), &*records[0].topic), (2000, "db-ties"));
        assert_eq!(
            offsets.get(&partition).expect("an offset").without(&["headwater_columns"]).to_string(),
            r#"{"timestamp_nanos":39000000,"timestamp":1704067201039}"#
        );
        let mut rest = read_ids(&mut *start(&database, settings, &offsets).await, 1).await;
        rest.sort_unstable();
        assert_eq!(rest, Vec::from_iter(2001..2061));
    }
}

#[tokio::test]
async fn bulk_mode_repeats_the_table_with_typed_values_and_new_columns() {
    for mut database in databases("bulk").await {
        let [binary, timestamp] = database.dialect.choose([
            ["BYTEA", "TIMESTAMP"],
            ["BLOB", "DATETIME(3)"],
            ["BLOB", "TIMESTAMP"],
        ]);
        let bytes = database.dialect.literal(&Cell::Bytes(vec![0, 255]));
        database.run(&format!(
            "CREATE TABLE bulk (a DECIMAL(9,2), b DOUBLE PRECISION, c TEXT, d {binary}, e DATE, f \
             TIME, g {timestamp}, h BIGINT)"
        )).await;
        database
            .run(&format!(
                "INSERT INTO bulk VALUES (0.10, 0.1, 'é', {bytes}, '1969-12-31', '00:00:01', \
                 '1970-01-01 01:00:00.5', NULL)"
            ))
            .await;

        let decimal: BigDecimal = "0.10".parse().expect("a decimal");
        for (mapping, number) in [("best_fit", Value::Float64(0.1)), ("none", decimal.into())] {
            let settings = format!(
                "table.whitelist=bulk; mode=bulk; db.timezone=Europe/Berlin; \
                 numeric.mapping={mapping}"
            );
            let (records, offsets) =
                read(&mut *start(&database, &settings, &SourceOffsets::new()).await, 2).await;

            let expected = [
                number,
                0.1.into(),
                "é".into(),
                vec![0u8, 255].into(),
                Value::Date(-1),
                Value::Time(1000),
                Value::Timestamp(500),
                Value::Null,
            ];
            let row = records[1].value.value.as_struct().expect("a struct");
            assert_eq!(
                (row.values(), offsets.is_empty()),
                (&expected[..], true),
                "{:?}",
                database.dialect
            );
            assert_eq!(records[1].value.value.validate(row.schema()), Ok(()));
        }

        let mut task =
            start(&database, "table.whitelist=bulk; mode=bulk", &SourceOffsets::new()).await;
        read(&mut *task, 1).await;

        database.run("ALTER TABLE bulk ADD COLUMN i BIGINT DEFAULT 7").await;
        assert_eq!(read(&mut *task, 5).await.0[4].value.value.get("i"), Some(&Value::Int64(7)));
    }
}

#[tokio::test]
async fn a_check_names_what_is_wrong_with_a_table() {
    for mut database in databases("checked").await {
        database.run("CREATE TABLE checked (id BIGINT, name TEXT)").await;
        for (column, expected) in [
            ("id", "validate.non.null=false"),
            ("name", "not an integer"),
            ("other", "no column"),
            ("", "incrementing.column.name"),
        ] {
            let properties = properties(
                &database,
                &format!(
                    "table.whitelist=checked; mode=incrementing; incrementing.column.name={column}"
                ),
            );
            let problems = JdbcSource.check(&properties, &context()).await;
            assert!(
                matches!(&problems[..], [problem] if problem.message.contains(expected)),
                "{problems:?}"
            );
        }
    }
}

#[tokio::test]
async fn an_uncommitted_delete_does_not_hide_an_uncommitted_insert() {
    for mut database in
        databases("hidden").await.into_iter().filter(|it| it.dialect != Dialect::Sqlite)
    {
        create(&mut database, "hidden").await;
        let mut slow = TestDatabase::open(&database.url).await;
        slow.run("BEGIN").await;
        insert(&mut slow, "hidden", 1..2).await;
        insert(&mut database, "hidden", 2..4).await;
        slow.run("DELETE FROM hidden WHERE id = 2").await;
        let mut task =
            start(&database, "table.whitelist=hidden; mode=incrementing", &SourceOffsets::new())
                .await;
        for _ in 0..3 {
            assert!(task.poll().await.expect("a poll").records.is_empty());
        }
        slow.run("COMMIT").await;
        assert_eq!(read_ids(&mut *task, 2).await, [1, 3]);
    }
}

#[tokio::test]
async fn a_negative_delay_reads_future_rows_of_a_materialized_view() {
    for mut database in
        databases("ahead").await.into_iter().filter(|it| it.dialect == Dialect::Postgres)
    {
        database
            .run(
                "CREATE MATERIALIZED VIEW IF NOT EXISTS future AS SELECT 1 AS id, now() + '1 hour' \
                 AS at",
            )
            .await;
        let settings = "table.whitelist=future; table.types=MATERIALIZED VIEW; mode=timestamp; \
                        timestamp.column.name=at; validate.non.null=false; \
                        timestamp.delay.interval.ms=-7200000; timestamp.granularity=micros_long";
        assert_eq!(
            read_ids(&mut *start(&database, settings, &SourceOffsets::new()).await, 1).await,
            [1]
        );
    }
}
