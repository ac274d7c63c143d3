//! Tests the Lambda sink connector against a mock of AWS Lambda's `Invoke` API.

#![allow(clippy::unwrap_used)]

use std::collections::VecDeque;

use headwater_connect_data::{ErrorKind, Header, Record, SchemaAndValue, Value};
use headwater_connector_api::suite::{
    Faults, FaultySinkFixture, SinkFixture, check_sink, check_sink_under_faults,
};
use headwater_connector_api::{
    Connector, Context, FileAccess, Partition, Properties, PutContext, Result, SinkConnector,
    SinkRecord,
};
use headwater_connector_lambda::LambdaSink;
use headwater_http_client::test_server::{Reply, Request, TestServer};

/// A trust store with a single CA. Loading the system's CAs for each task would take most of the
/// tests' time.
const ONE_CA: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../shell/broker/testdata/tls/authority.pem");
const POISON: i64 = -1;

#[derive(Default)]
struct Lambda {
    /// The error responses that the mock returns to the next requests instead of running the
    /// function.
    refusals: VecDeque<Reply>,
    requests: Vec<Request>,
    faults: Faults,
    /// The record values that the mock Lambda function received in successful invocations.
    accepted: Vec<u64>,
}

fn respond(lambda: &mut Lambda, request: Request) -> Reply {
    lambda.requests.push(request.clone());
    if let Some(reply) =
        lambda.refusals.pop_front().or(lambda.faults.next_status().map(|it| refusal(it, "Fault")))
    {
        return reply;
    }
    let events: Vec<serde_json::Value> = serde_json::from_str(&request.body).unwrap();
    let values = events.iter().map(|event| &event["payload"]["value"]);
    if values.clone().any(|value| *value == POISON) {
        return function_error("ValueError");
    }
    lambda.accepted.extend(values.filter_map(serde_json::Value::as_u64));
    Reply::new(200, "null")
}

fn function_error(error_type: &str) -> Reply {
    let body = format!(r#"{{"errorType":"{error_type}","errorMessage":"no"}}"#);
    Reply::new(200, body).header("x-amz-function-error", "Unhandled")
}

fn refusal(status: u16, error_type: &str) -> Reply {
    Reply::new(status, r#"{"message":"first line\n\ntoken"}"#)
        .header("x-amzn-errortype", &format!("{error_type}:url"))
}

fn record(value: impl Into<Value>) -> Record {
    Record::new("orders", SchemaAndValue::NULL, SchemaAndValue::schemaless(value))
}

struct Fixture {
    server: TestServer<Lambda>,
    context: Context,
}

impl Fixture {
    async fn new(refusals: impl Into<VecDeque<Reply>>) -> Self {
        let server =
            TestServer::start(Lambda { refusals: refusals.into(), ..Lambda::default() }, respond)
                .await;
        Self { server, context: Context::new("test", 0, FileAccess::Unrestricted) }
    }

    /// Puts the records into a new sink task, and returns the index and error of each rejected
    /// record.
    async fn put(
        &self,
        settings: &[(&str, &str)],
        records: Vec<Record>,
    ) -> Result<Vec<(usize, String)>> {
        let mut properties = self.properties();
        properties
            .extend(settings.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        let partition = Partition { topic: "orders".into(), index: 2 };
        let numbered = records.into_iter().zip(0..);
        let records: Vec<_> = numbered
            .map(|(record, offset)| SinkRecord { record, partition: partition.clone(), offset })
            .collect();
        let mut bad = PutContext::new(true);
        LambdaSink.start(&properties, self.context.clone()).await?.put(&records, &mut bad).await?;
        Ok(bad.iter().map(|(index, message)| (index, message.to_owned())).collect())
    }
}

impl SinkFixture for Fixture {
    fn properties(&self) -> Properties {
        let settings = [
            ("aws.lambda.function.name", "add:live"),
            ("aws.lambda.region", "eu-west-1"),
            ("aws.lambda.endpoint.url", self.server.url()),
            ("aws.access.key.id", "test"),
            ("aws.secret.access.key", "testtest"),
            ("aws.ssl.truststore.type", "PEM"),
            ("aws.ssl.truststore.location", ONE_CA),
        ];
        settings.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
    }

    fn record(&self, id: u64) -> Record {
        record(id.cast_signed())
    }

    fn bad_record(&self) -> Option<Record> {
        Some(record(POISON))
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.server.state().accepted.clone()
    }
}

#[tokio::test]
async fn passes_the_shared_suite() {
    let mut fixture = Fixture::new([]).await;
    check_sink(&LambdaSink, &mut fixture).await;
    assert_eq!(fixture.server.state().requests[0].header("x-amz-invocation-type"), "DryRun");
}

#[tokio::test]
async fn the_payload_has_confluents_shape() {
    let fixture = Fixture::new([]).await;
    let mut full = record(7_i64);
    (full.key, full.timestamp_ms) = (SchemaAndValue::string("a\"b"), Some(1000));
    full.headers =
        vec![Header::new("h", SchemaAndValue::string("1")), Header::new("h", SchemaAndValue::NULL)];
    fixture.put(&[], vec![full, record(Value::Null)]).await.unwrap();
    let request = fixture.server.state().requests.remove(0);
    assert_eq!(request.target, "/2015-03-31/functions/add%3Alive/invocations");
    assert_eq!(request.header("x-amz-invocation-type"), "RequestResponse");
    let expected = concat!(
        r#"[{"payload":{"timestamp":1000,"topic":"orders","partition":2,"offset":0,"key":"a\"b","value":7,"#,
        r#""headers":[{"key":"h","value":"1"},{"key":"h","value":null}]}},"#,
        r#"{"payload":{"timestamp":null,"topic":"orders","partition":2,"offset":1,"key":null,"value":null}}]"#
    );
    assert_eq!(request.body, expected);
}

#[tokio::test]
async fn batches_are_cut_by_bytes_and_an_oversized_record_is_not_sent() {
    let fixture = Fixture::new([]).await;
    let records = [400, 400, 400, 1100, 1].map(|kib| record("x".repeat(kib << 10)));
    let bad =
        fixture.put(&[("aws.lambda.invocation.type", "async")], records.into()).await.unwrap();
    assert!(
        matches!(&bad[..], [(3, message)] if message.ends_with("Lambda accepts 1048576")),
        "{bad:?}"
    );
    let lambda = fixture.server.state();
    assert_eq!(
        Vec::from_iter(lambda.requests.iter().map(|request| request.body.len() >> 10)),
        [800, 400, 1]
    );
    assert_eq!(lambda.requests[0].header("x-amz-invocation-type"), "Event");
}

#[tokio::test]
async fn throttling_repeats_only_its_batch_and_413_halves_it() {
    let refusals = [
        refusal(429, "TooManyRequestsException"),
        refusal(500, "ServiceException"),
        refusal(413, "RequestTooLargeException"),
    ];
    let fixture = Fixture::new(refusals).await;
    assert_eq!(fixture.put(&[], (0..30_i64).map(record).collect()).await.unwrap(), []);
    let lambda = fixture.server.state();
    assert_eq!((lambda.requests.len(), &lambda.accepted), (6, &Vec::from_iter(0..30)));
}

#[tokio::test]
async fn errors_that_no_record_causes_are_not_bad_records() {
    for (reply, kind, ending) in [
        (
            refusal(403, "InvalidSignatureException"),
            ErrorKind::Fatal,
            "InvalidSignatureException: first line",
        ),
        (
            refusal(404, "ResourceNotFoundException"),
            ErrorKind::Fatal,
            "ResourceNotFoundException: first line",
        ),
        (refusal(409, "ResourceConflictException"), ErrorKind::Retriable, "first line"),
        (refusal(403, "ExpiredTokenException"), ErrorKind::Retriable, "first line"),
        (
            function_error("Runtime.ImportModuleError"),
            ErrorKind::Fatal,
            "Runtime.ImportModuleError: no",
        ),
    ] {
        let fixture = Fixture::new([reply]).await;
        let error =
            fixture.put(&[("behavior.on.error", "ignore")], vec![record(1_i64)]).await.unwrap_err();
        assert!(error.kind() == kind && error.message().ends_with(ending), "{error:?}");
    }
}

#[tokio::test]
async fn behavior_on_error_log_skips_only_the_failing_record() {
    let fixture = Fixture::new([]).await;
    let bad = fixture
        .put(&[("behavior.on.error", "log")], [1, POISON, 2, 3].map(record).into())
        .await
        .unwrap();
    assert_eq!((bad, fixture.server.state().accepted.clone()), (vec![], vec![1, 2, 3]));
    let warning = "The record at offset 1 of orders-2 was skipped. The function has failed with \
                   ValueError: no";
    assert_eq!(fixture.context.report().warnings, [warning]);
}

#[test]
fn settings_that_would_change_the_data_are_refused_by_name() {
    for name in ["record.converter.class", "aws.credentials.provider.profile"] {
        let problems = LambdaSink
            .config_def()
            .validate(&Properties::from([(name.to_owned(), "x".to_owned())]));
        assert!(problems.iter().any(|problem| problem.name == name), "{name}");
    }
}

impl FaultySinkFixture for Fixture {
    fn set_faults(&mut self, faults: Faults) {
        self.server.state().faults = faults;
    }
}

#[tokio::test]
async fn it_repeats_nothing_under_faults() {
    check_sink_under_faults(&LambdaSink, &mut Fixture::new([]).await).await;
}

#[tokio::test]
async fn results_and_errors_go_to_the_reporter_topics() {
    let fixture = Fixture::new([]).await;
    let mut properties = fixture.properties();
    properties.extend(
        ["result", "error"].map(|kind| (format!("reporter.{kind}.topic.name"), kind.to_owned())),
    );
    let partition = Partition { topic: "orders".into(), index: 0 };
    let records = [1, POISON].map(|value| SinkRecord {
        record: record(value),
        partition: partition.clone(),
        offset: 0,
    });
    let mut put = PutContext::new(true);
    LambdaSink
        .start(&properties, fixture.context.clone())
        .await
        .unwrap()
        .put(&records, &mut put)
        .await
        .unwrap();
    let reported = put.reporter_records().iter().map(|(index, it)| {
        format!("{index} {} {}", it.topic.name, String::from_utf8_lossy(&it.value))
    });
    assert_eq!(
        Vec::from_iter(reported),
        [r#"0 result "null""#, r#"1 error "The function has failed with ValueError: no""#]
    );
}
