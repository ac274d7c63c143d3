use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_connect_data::{Record, Value};
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_api::{
    Connector, Context, FileAccess, Properties, RecordFailure, SourceBatch, SourceConnector,
    SourceOffsets, SourceTask,
};
use headwater_connector_outbox::{OutboxSource, create_table};
use headwater_database::testing::TestDatabase;
use headwater_database::{Dialect, TableName};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

const PATIENCE: Duration = Duration::from_secs(60);

struct Outbox {
    database: TestDatabase,
    table: &'static str,
    settings: Vec<(&'static str, String)>,
}

fn context() -> Context {
    Context::new("test", 0, FileAccess::Unrestricted)
}

impl Outbox {
    async fn all(table: &'static str, settings: &[(&'static str, &str)]) -> Vec<Self> {
        let mut all = Vec::new();
        for database in TestDatabase::all(env!("CARGO_TARGET_TMPDIR"), table).await {
            let settings =
                settings.iter().map(|(name, value)| (*name, (*value).to_owned())).collect();
            let mut outbox = Self { database, table, settings };
            outbox.create().await;
            all.push(outbox);
        }
        all
    }

    async fn create(&mut self) {
        self.database
            .run(&create_table(
                &TableName { schema: None, name: self.table.to_owned() },
                self.database.dialect,
            ))
            .await;
    }

    /// Inserts outbox rows, each given as an aggregate type, an aggregate id and a numeric payload.
    async fn insert(&mut self, events: &[(&str, &str, u64)]) {
        let rows: Vec<String> = events
            .iter()
            .map(|(kind, key, number)| format!("('{kind}', '{key}', 'Placed', '{number}')"))
            .collect();
        self.database
            .run(&format!(
                "INSERT INTO {} (aggregatetype, aggregateid, type, payload) VALUES {}",
                self.table,
                rows.join(",")
            ))
            .await;
    }

    /// Starts a relay task, retrying until the database has released the previous task's lock.
    async fn start(&self, offsets: &SourceOffsets) -> Box<dyn SourceTask> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            match OutboxSource.start(&self.properties(), offsets, context()).await {
                Ok(task) => return task,
                Err(error) => assert!(error.is_retriable() && Instant::now() < deadline, "{error}"),
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
}

impl SourceFixture for Outbox {
    fn properties(&self) -> Properties {
        let own = [
            ("connection.url", self.database.url.clone()),
            ("table.name", self.table.to_owned()),
            ("poll.interval.ms", "5".to_owned()),
        ];
        own.iter()
            .chain(&self.settings)
            .map(|(name, value)| ((*name).to_owned(), value.clone()))
            .collect()
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.insert(&ids.map(|id| ("order", "a", id)).collect::<Vec<_>>()).await;
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        record.value.value.as_str()?.parse().ok()
    }
}

/// Polls the source task until it returns a non-empty batch, and returns that batch without
/// committing it.
async fn next(task: &mut dyn SourceTask) -> SourceBatch {
    let deadline = Instant::now() + PATIENCE;
    loop {
        assert!(Instant::now() < deadline, "a batch arrives");
        let batch = task.poll().await.expect("a poll");
        if !batch.records.is_empty() {
            return batch;
        }
    }
}

fn payloads(batch: &SourceBatch) -> Vec<&str> {
    batch.records.iter().filter_map(|record| record.value.value.as_str()).collect()
}

async fn commit_next(task: &mut dyn SourceTask) -> SourceBatch {
    let batch = next(task).await;
    task.committed(&batch.offsets).await.expect("the rows are settled");
    batch
}

#[tokio::test]
async fn marking_and_deleting_pass_the_shared_suite() {
    for (mode, remaining) in [("mark", "400|400"), ("delete", "0|0")] {
        for mut outbox in Outbox::all("relay_suite", &[("sent.rows", mode)]).await {
            check_source(&OutboxSource, &mut outbox).await;
            assert_eq!(
                outbox.database.rows("SELECT COUNT(*), COUNT(sent_at) FROM relay_suite").await,
                [remaining]
            );
        }
    }
}

#[tokio::test]
async fn a_record_is_that_of_debeziums_router() {
    let settings = [
        ("table.fields.additional.placement", "type:header:eventType,seq:partition"),
        ("table.field.event.timestamp", "made"),
    ];
    for mut outbox in Outbox::all("routed", &settings).await {
        outbox
            .database
            .run("ALTER TABLE routed ADD made TIMESTAMP(3) NULL DEFAULT '1970-01-02 00:00:00.5'")
            .await;
        outbox.insert(&[("order", "a", 7)]).await;
        let record = next(&mut *outbox.start(&SourceOffsets::new()).await).await.records.remove(0);
        let id = outbox.database.rows("SELECT id FROM routed").await.remove(0);
        let headers: Vec<_> = record
            .headers
            .iter()
            .map(|header| (&*header.key, header.value.value.as_str()))
            .collect();
        assert_eq!(headers, [("id", Some(id.as_str())), ("eventType", Some("Placed"))]);
        assert_eq!(
            (&*record.topic, record.partition, record.timestamp_ms),
            ("outbox.event.order", Some(1), Some(86_400_500))
        );
        assert_eq!((record.key.value, record.value.value), (Value::from("a"), Value::from("7")));
    }
}

#[tokio::test]
async fn a_crash_after_kafkas_commit_repeats_nothing_and_a_new_table_loses_nothing() {
    for mut outbox in Outbox::all("crashed", &[]).await {
        outbox.append(1..1201).await;
        let committed = next(&mut *outbox.start(&SourceOffsets::new()).await).await;
        assert_eq!(committed.records.len(), 1200);
        outbox.append(1201..1202).await;
        assert_eq!(payloads(&next(&mut *outbox.start(&committed.offsets).await).await), ["1201"]);

        outbox.database.run("DROP TABLE crashed").await;
        outbox.create().await;
        outbox.append(1..1201).await;
        assert_eq!(next(&mut *outbox.start(&committed.offsets).await).await.records.len(), 1200);
    }
}

#[tokio::test]
async fn a_late_commit_is_sent_and_does_not_delay_others() {
    for mode in ["mark", "delete"] {
        // Skip SQLite, which allows only one writer at a time.
        for mut outbox in Outbox::all("slow", &[("sent.rows", mode)]).await.into_iter().skip(1) {
            assert_ne!(outbox.database.dialect, Dialect::Sqlite);
            let mut slow = Outbox {
                database: TestDatabase::open(&outbox.database.url).await,
                table: "slow",
                settings: Vec::new(),
            };
            outbox.append(1..2).await;
            slow.database.run("BEGIN").await;
            slow.insert(&[("order", "b", 2)]).await;
            outbox.append(3..6).await;
            let mut task = outbox.start(&SourceOffsets::new()).await;
            assert_eq!(payloads(&commit_next(&mut *task).await), ["1", "3", "4", "5"]);
            slow.database.run("COMMIT").await;
            assert_eq!(payloads(&commit_next(&mut *task).await), ["2"]);
        }
    }
}

#[tokio::test]
async fn a_failing_row_holds_only_its_aggregate_and_is_reported() {
    let receiver = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/hook?token=1", receiver.local_addr().expect("an address"));
    let settings = [
        ("retry.backoff.ms", "3600000"),
        ("retry.backoff.max.ms", "3600000"),
        ("notification.failures", "2"),
        ("notification.topic", "alerts"),
        ("notification.url", &url),
    ];
    for mut outbox in Outbox::all("failing", &settings).await {
        let end_backoff = "UPDATE failing SET retry_at = '2000-01-01 00:00:00' WHERE seq = 1";
        let too_large = [RecordFailure { index: 0, message: "too 'large'".to_owned() }];
        outbox
            .insert(&[
                ("order", "a", 1),
                ("order", "a", 2),
                ("order", "b", 3),
                ("no topic", "c", 4),
                ("user", "a", 5),
            ])
            .await;
        let mut task = outbox.start(&SourceOffsets::new()).await;
        assert_eq!(payloads(&next(&mut *task).await), ["1", "2", "3", "5"]);
        task.rejected(&too_large).await.expect("the failure is stored");
        assert_eq!(payloads(&commit_next(&mut *task).await), ["3", "5"]);
        let failed = outbox
            .database
            .rows(
                "SELECT seq, failures, last_error FROM failing WHERE retry_at IS NOT NULL ORDER BY \
                 seq",
            )
            .await;
        assert_eq!(
            failed,
            ["1|1|too 'large'", "4|1|\"outbox.event.no topic\" is not a valid name for a topic."]
        );

        outbox.database.run(end_backoff).await;
        assert_eq!(payloads(&next(&mut *task).await), ["1"]);
        task.rejected(&too_large).await.expect("the failure is stored");
        let alert = commit_next(&mut *task).await;
        let body = payloads(&alert)[0];
        assert!(&*alert.records[0].topic == "alerts" && body.contains(r#""failures":2"#), "{body}");
        let (mut socket, _) = receiver.accept().await.expect("a connection");
        let mut request = Vec::new();
        while !request.ends_with(body.as_bytes()) {
            assert_ne!(socket.read_buf(&mut request).await.expect("a request"), 0);
        }
        assert!(request.starts_with(b"POST /hook?token=1 "));
        socket.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await.expect("a response");

        outbox.database.run(end_backoff).await;
        assert_eq!(payloads(&commit_next(&mut *task).await), ["1"]);
        assert_eq!(payloads(&commit_next(&mut *task).await), ["2"]);
    }
}

#[tokio::test]
async fn a_second_relay_waits_and_a_table_without_the_relays_columns_is_refused() {
    for mut outbox in Outbox::all("shared", &[]).await {
        let properties = outbox.properties();
        let mut first = outbox.start(&SourceOffsets::new()).await;
        let second = OutboxSource.start(&properties, &SourceOffsets::new(), context()).await;
        assert!(second.is_err_and(|error| error.is_retriable()));
        first.stop().await;
        assert!(OutboxSource.start(&properties, &SourceOffsets::new(), context()).await.is_ok());

        outbox.database.run("ALTER TABLE shared DROP COLUMN failures").await;
        let problems = OutboxSource.check(&properties, &context()).await;
        outbox
            .database
            .run(
                problems[0].message.split_once(": ").expect("the statement that adds the column").1,
            )
            .await;
        assert_eq!(OutboxSource.check(&properties, &context()).await, []);
    }
}
