//! Tests the Salesforce connector against a mock server with a test-controlled clock. OAuth flows
//! and process kills are tested in `conformance/services/connectors`.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_connect_data::java::SimpleDateFormat;
use headwater_connect_data::{Record, Value};
use headwater_connector_api::FileAccess;
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_http_client::test_server::{Reply, Request, TestServer};
use serde_json::{Value as Json, json};

use super::*;
use crate::cursor::{MINUTE_MS, parse_time, time_text};

const PAGE: usize = 40;

#[derive(Default)]
struct Org {
    url: String,
    now_ms: i64,
    open_transaction_ms: Option<i64>,
    has_no_delete_log: bool,
    /// Whether the mock Salesforce object is a history object, which has `CreatedDate` instead of
    /// `SystemModstamp`.
    is_history: bool,
    /// The time of each record's last change, and whether it is in the recycle bin.
    rows: BTreeMap<String, (i64, bool)>,
    delete_log: Vec<(String, i64)>,
    /// The ids of the rows that the mock's current paginated query has not returned yet. Each page
    /// has the rows' values at the time it is requested.
    locator: Vec<String>,
    used_requests: i64,
    tokens: usize,
    /// The mock Salesforce server times out any query that matches more rows than this.
    max_rows: Option<usize>,
    errors: Vec<(u16, &'static str)>,
    targets: Vec<String>,
}

fn response_time(ms: i64) -> String {
    time_text(ms).replace('Z', ".000+0000")
}

fn id(number: u64) -> String {
    format!("001{number:015}")
}

impl Org {
    fn handle(&mut self, request: Request) -> Reply {
        if request.target == "/services/oauth2/token" {
            self.tokens += 1;
            return Reply::new(200, json!({"access_token": "token", "instance_url": self.url}));
        }
        let resource = request
            .target
            .strip_prefix("/services/data/v62.0/")
            .expect("a known resource")
            .split('?')
            .next()
            .expect("it is not empty");
        self.targets.push(resource.to_owned());
        let (status, body) = match (self.errors.pop(), resource) {
            (Some((status, code)), _) => (status, json!([{"errorCode": code}])),
            (_, "sobjects/Account/describe") => (200, self.describe()),
            (_, "sobjects/Account/deleted/") => self.deleted(["start", "end"].map(|it| {
                parse_time(&request.parameter(it).expect("the parameter is present"))
                    .expect("the parameter is present")
            })),
            _ => self.page(request.parameter("q")),
        };
        let date = SimpleDateFormat::new("EEE, dd MMM yyyy HH:mm:ss 'GMT'")
            .expect("a valid pattern")
            .format(self.now_ms);
        Reply::new(status, body.to_string().replace("SystemModstamp", self.time_field()))
            .header("date", &date)
            .header("sforce-limit-info", &format!("api-usage={}/100", self.used_requests))
    }

    fn time_field(&self) -> &str {
        if self.is_history { "CreatedDate" } else { "SystemModstamp" }
    }

    fn describe(&self) -> Json {
        let fields = "Id:id IsDeleted:boolean SystemModstamp:datetime Since:date Opens:time \
                      Staff:int Revenue:currency Address:address";
        let fields = fields
            .split(' ')
            .filter_map(|it| it.split_once(':'))
            .map(|(name, kind)| json!({"name": name, "type": kind}));
        json!({
            "name": "Account",
            "updateable": !self.is_history,
            "replicateable": !self.has_no_delete_log,
            "fields": Vec::from_iter(fields)
        })
    }

    fn deleted(&self, [start, end]: [i64; 2]) -> (u16, Json) {
        assert!(start < end && start % MINUTE_MS == 0 && end % MINUTE_MS == 0);
        let entries = self.delete_log.iter().filter(|(_, time)| (start..=end).contains(time));
        let entries = Vec::from_iter(
            entries.map(|(id, time)| json!({"id": id, "deletedDate": response_time(*time)})),
        );
        if entries.len() > 2 {
            return (400, json!([{"errorCode": "EXCEEDED_ID_LIMIT"}]));
        }
        let covered = self.open_transaction_ms.unwrap_or(end).min(end);
        (200, json!({"deletedRecords": entries, "latestDateCovered": response_time(covered)}))
    }

    fn page(&mut self, query: Option<String>) -> (u16, Json) {
        if let Some(query) = query {
            assert_eq!(query.contains("SystemModstamp"), !self.is_history, "{query}");
            let query = query.replace(self.time_field(), "SystemModstamp");
            let operand = |prefix: &str| {
                Some(query.split_once(prefix)?.1.split([' ', '\'']).next()?.to_owned())
            };
            let time =
                |prefix: &str| operand(prefix).map(|text| parse_time(&text).expect("a valid time"));
            let after =
                (time("SystemModstamp >= ").unwrap_or(0), operand("OR Id > '").unwrap_or_default());

            let mut rows =
                Vec::from_iter(self.rows.iter().map(|(id, (time, _))| (*time, id.clone())));
            rows.retain(|row| *row > after && Some(row.0) < time("SystemModstamp < "));
            if self.max_rows.is_some_and(|max| rows.len() > max) {
                return (400, json!([{"errorCode": "QUERY_TIMEOUT"}]));
            }
            rows.sort();
            self.locator = rows.into_iter().map(|(_, id)| id).collect();
        }

        let row = |id: String| {
            let (time, is_deleted) = self.rows[&id];
            json!({"Id": id, "IsDeleted": is_deleted, "SystemModstamp": response_time(time), "Since": "1969-12-31",
                   "Opens": "08:30:00.250Z", "Staff": 3, "Revenue": null})
        };
        let records = Vec::from_iter(self.locator.drain(..self.locator.len().min(PAGE)).map(row));
        let next = (!self.locator.is_empty()).then_some("/services/data/v62.0/query/01g-40");

        (
            200,
            json!({
                "totalSize": records.len(),
                "done": next.is_none(),
                "nextRecordsUrl": next,
                "records": records
            }),
        )
    }

    /// Updates or deletes mock Salesforce records with the same timestamp, then advances the clock
    /// by 11 minutes.
    fn change(&mut self, numbers: Range<u64>, is_deleted: bool) {
        for number in numbers {
            self.rows.insert(id(number), (self.now_ms, is_deleted));
            self.delete_log.extend(is_deleted.then(|| (id(number), self.now_ms)));
        }
        self.now_ms += 11 * MINUTE_MS;
    }
}

struct Fixture {
    server: TestServer<Org>,
    offsets: SourceOffsets,
    context: Context,
}

impl SourceFixture for Fixture {
    fn properties(&self) -> Properties {
        let settings = [
            (INSTANCE, self.server.url()),
            (OBJECT, "Account"),
            ("kafka.topic", "sf-${_ObjectType}"),
            ("salesforce.grant.type", "client_credentials"),
            ("salesforce.consumer.key", "key"),
            ("salesforce.consumer.secret", "secret"),
            ("poll.interval.ms", "1"),
        ];
        settings.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.server.state().change(ids, false);
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        record.key.value.as_str()?[3..].parse().ok()
    }
}

impl Fixture {
    async fn new() -> Self {
        let server =
            TestServer::start(Org { now_ms: 1_700_000_007_000, ..Org::default() }, Org::handle)
                .await;
        server.state().url = server.url().to_owned();
        Self {
            server,
            offsets: SourceOffsets::new(),
            context: Context::new("test", 0, FileAccess::Unrestricted),
        }
    }

    async fn start(&self) -> Box<dyn SourceTask> {
        SalesforceSource
            .start(&self.properties(), &self.offsets, self.context.clone())
            .await
            .expect("the call succeeds")
    }

    /// Polls the task `polls` times and stores its offsets. Returns the id of each record, negated
    /// for a tombstone.
    async fn poll(&mut self, task: &mut Box<dyn SourceTask>, polls: usize) -> Vec<i64> {
        let mut numbers = Vec::new();
        for _ in 0..polls {
            let batch = task.poll().await.expect("the call succeeds");
            self.offsets.merge(batch.offsets);
            numbers.extend(batch.records.iter().map(|it| {
                self.id_of(it).expect("an id") as i64 * if it.is_tombstone() { -1 } else { 1 }
            }));
        }
        numbers
    }

    /// Starts a new task and returns the ids of all records from its first 24 polls.
    async fn read(&mut self) -> Vec<i64> {
        self.poll(&mut self.start().await, 24).await
    }
}

#[tokio::test]
async fn it_passes_the_shared_suite_with_pages_inside_a_tie() {
    check_source(&SalesforceSource, &mut Fixture::new().await).await;
}

#[tokio::test]
async fn a_late_commit_is_not_skipped() {
    let mut fixture = Fixture::new().await;
    fixture.append(1..2).await;
    let begin_ms = fixture.server.state().now_ms;
    fixture.server.state().open_transaction_ms = Some(begin_ms);
    fixture.append(0..0).await;
    fixture.append(3..4).await;
    assert_eq!(fixture.read().await, [1]);
    fixture.server.state().rows.insert(id(2), (begin_ms, false));
    fixture.server.state().open_transaction_ms = None;
    assert_eq!(fixture.read().await, [2, 3]);
}

#[tokio::test]
async fn a_row_that_changes_between_pages_does_not_move_the_cursor_and_a_restart_continues_in_a_tie()
 {
    let mut fixture = Fixture::new().await;
    fixture.append(1..101).await;
    let mut task = fixture.start().await;
    assert_eq!(fixture.poll(&mut task, 3).await, Vec::from_iter(1..41));
    fixture.append(80..81).await;
    assert_eq!(fixture.poll(&mut task, 1).await, Vec::from_iter(41..80));
    assert_eq!(fixture.read().await, Vec::from_iter((81..101).chain([80])));
}

#[tokio::test]
async fn deletes_are_tombstones_and_a_restored_record_ends_up_present() {
    for has_no_delete_log in [false, true] {
        let mut fixture = Fixture::new().await;
        fixture.server.state().has_no_delete_log = has_no_delete_log;
        fixture.append(1..5).await;
        assert_eq!(fixture.read().await, [1, 2, 3, 4]);
        fixture.server.state().change(1..3, true);
        fixture.server.state().change(3..5, true);
        // Also purge the last deleted record from the recycle bin.
        fixture.server.state().rows.remove(&id(4));
        fixture.append(3..4).await;
        let expected: &[i64] = if has_no_delete_log { &[-1, -2, 3] } else { &[-1, -2, -3, -4, 3] };
        assert_eq!(fixture.read().await, expected);
        assert_eq!(fixture.read().await, [0; 0]);
    }
}

#[tokio::test]
async fn it_pauses_above_its_share_of_the_api_limit_and_retries_when_the_limit_is_exceeded() {
    let mut fixture = Fixture::new().await;
    fixture.append(1..2).await;
    fixture.server.state().used_requests = 91;
    assert_eq!(fixture.read().await, [0; 0]);
    assert!(fixture.server.state().targets.iter().all(|target| target.ends_with("describe")));
    fixture.server.state().errors =
        vec![(403, "API_DISABLED_FOR_ORG"), (403, "REQUEST_LIMIT_EXCEEDED")];
    fixture.start().await.poll().await.expect("the task retries");
    assert!(
        fixture
            .context
            .retrying()
            .is_some_and(|it| it.message().contains("REQUEST_LIMIT_EXCEEDED"))
    );
    assert!(!fixture.start().await.poll().await.expect_err("the call fails").is_retriable());
    fixture.server.state().used_requests = 90;
    fixture.server.state().errors.push((401, "INVALID_SESSION_ID"));
    assert_eq!(fixture.read().await, [1]);
}

#[tokio::test]
async fn fields_have_their_types() {
    let mut fixture = Fixture::new().await;
    fixture.append(1..2).await;
    let mut task = fixture.start().await;
    let record = loop {
        if let Some(record) = task.poll().await.expect("the call succeeds").records.pop() {
            break record;
        }
    };
    let value = &record.value.value;
    value.validate(record.value.schema.as_ref().expect("a schema")).expect("a schema");
    let times = [Value::Timestamp(1_700_000_007_000), Value::Date(-1), Value::Time(30_600_250)];
    assert_eq!(
        value.as_struct().expect("a struct").values()[2..],
        [&times[..], &[Value::Int64(3), Value::Null]].concat()
    );
    assert_eq!(&*record.topic, "sf-account");
}

#[tokio::test]
async fn a_query_that_times_out_is_narrowed_with_the_same_token() {
    let mut fixture = Fixture::new().await;
    for first in [0, 50, 100, 150] {
        fixture.append(first..first + 50).await;
    }
    fixture.server.state().max_rows = Some(60);
    let mut task = fixture.start().await;
    assert_eq!(fixture.poll(&mut task, 300).await, Vec::from_iter(0..200));
    assert_eq!((fixture.server.state().tokens, fixture.context.retrying()), (1, None));
}

#[tokio::test]
async fn field_history_is_read_by_its_creation_time() {
    let mut fixture = Fixture::new().await;
    fixture.server.state().is_history = true;
    check_source(&SalesforceSource, &mut fixture).await;
}
