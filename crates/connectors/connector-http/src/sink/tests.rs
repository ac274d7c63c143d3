use std::collections::VecDeque;

use headwater_connect_data::{
    ErrorKind, Record, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_connector_api::suite::{
    Faults, FaultySinkFixture, SinkFixture, check_sink, check_sink_under_faults,
};
use headwater_connector_api::{FileAccess, Partition};
use headwater_http_client::test_server::{Reply, Request, TestServer};

use super::settings::URL;
use super::*;

#[derive(Default)]
struct Api {
    /// The HTTP status codes with which the mock API responds to its next requests, in order.
    statuses: VecDeque<u16>,
    tokens: u32,
    faults: Faults,
    accepted: Vec<Request>,
}

impl Api {
    fn handle(&mut self, request: Request) -> Reply {
        if request.target == "/token" {
            assert_eq!(
                (request.header("authorization"), &*request.body),
                ("Basic aWQ6cHc=", "grant_type=client_credentials")
            );
            self.tokens += 1;
            return Reply::new(200, format!(r#"{{"access_token":"t{}"}}"#, self.tokens));
        }
        let status = self
            .statuses
            .pop_front()
            .or(self.faults.next_status())
            .unwrap_or(if request.body.contains("bad") { 422 } else { 200 });
        self.accepted.extend((status == 200).then_some(request));
        Reply::new(status, "")
    }
}

struct Fixture(TestServer<Api>);

fn record(key: &str, value: impl Into<Value>) -> Record {
    Record::new("items", SchemaAndValue::string(key), SchemaAndValue::schemaless(value))
}

impl SinkFixture for Fixture {
    fn properties(&self) -> Properties {
        self.settings("/", &[("batch.max.size", "30"), ("batch.separator", "\n")])
    }

    fn record(&self, id: u64) -> Record {
        record("k", id.to_string())
    }

    fn bad_record(&self) -> Option<Record> {
        Some(record("k", "bad"))
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.0
            .state()
            .accepted
            .iter()
            .flat_map(|request| request.body.lines())
            .map(|id| id.parse().expect("a number"))
            .collect()
    }
}

impl Fixture {
    async fn new() -> Self {
        Self(TestServer::start(Api::default(), Api::handle).await)
    }

    fn settings(&self, path: &str, more: &[(&str, &str)]) -> Properties {
        let url = format!("{}{path}", self.0.url());
        [(URL, &*url), ("retry.backoff.ms", "0")]
            .iter()
            .chain(more)
            .map(|&(name, value)| (name.into(), value.into()))
            .collect()
    }

    /// Sends the records through an HTTP sink task to a mock server that responds with `statuses`.
    /// Returns the indexes of the rejected records.
    async fn put(
        &self,
        properties: &Properties,
        statuses: &[u16],
        records: Vec<Record>,
    ) -> Result<Vec<usize>> {
        self.0.state().statuses = statuses.iter().copied().collect();
        let mut task =
            HttpSink.start(properties, Context::new("test", 0, FileAccess::Unrestricted)).await?;
        let sink_record = |(record, offset)| SinkRecord {
            record,
            partition: Partition { topic: "items".into(), index: 0 },
            offset,
        };
        let mut bad = PutContext::new(true);
        task.put(&Vec::from_iter(records.into_iter().zip(0..).map(sink_record)), &mut bad).await?;
        Ok(bad.iter().map(|(index, _)| index).collect())
    }
}

#[tokio::test]
async fn it_passes_the_shared_suite() {
    check_sink(&HttpSink, &mut Fixture::new().await).await;
}

#[tokio::test]
async fn a_null_is_kept_even_if_its_field_has_a_default() -> Result<()> {
    let tier = SchemaBuilder::new(SchemaType::Int32).optional().default_value(3).build();
    let schema = SchemaBuilder::structure().field("tier", tier).build();
    let value = Struct::from_values(schema, vec![Value::Null]);
    let records = vec![Record::new("items", SchemaAndValue::NULL, value.into())];

    let fixture = Fixture::new().await;
    fixture.put(&fixture.settings("/", &[]), &[], records).await?;
    assert_eq!(fixture.0.state().accepted[0].body, r#"{"tier":null}"#);
    Ok(())
}

#[tokio::test]
async fn records_with_the_same_url_form_a_request_and_a_tombstone_deletes() {
    let fixture = Fixture::new().await;
    let more = [
        ("request.body.format", "json"),
        ("batch.max.size", "9"),
        ("behavior.on.null.values", "delete"),
        ("headers", "X-Topic: ${topic}"),
    ];

    let object = Value::Map(vec![("n".into(), 1.into())]);
    let records = vec![
        record("a/b", object),
        record("a/b", "[2]"),
        record("a/b", "1,2"),
        record("..", "x"),
        record("a/b", Value::Null),
    ];
    assert_eq!(
        fixture
            .put(&fixture.settings("/${key}", &more), &[], records)
            .await
            .expect("the call succeeds"),
        [3]
    );

    let describe =
        |it: &Request| format!("{} {} {} {}", it.method, it.target, it.header("x-topic"), it.body);
    let requests = Vec::from_iter(fixture.0.state().accepted.iter().map(describe));
    assert_eq!(requests, [r#"POST /a%2Fb items [{"n":1},[2],"1,2"]"#, "DELETE /a%2Fb items "]);

    let error = fixture
        .put(&fixture.settings("/", &more), &[], Vec::new())
        .await
        .expect_err("the call fails");
    assert!(error.message().contains("needs ${key}"), "{error}");
}

#[tokio::test]
async fn only_a_refusal_of_the_content_makes_a_record_bad() {
    let fixture = Fixture::new().await;
    let properties =
        fixture.settings("/", &[("max.retries", "1"), ("retry.on.status.codes", "409")]);
    let cases: [(&[u16], _); 7] = [
        (&[429], Ok(0)),
        (&[409], Ok(0)),
        (&[409, 409], Ok(1)),
        (&[503, 500], Err(ErrorKind::Retriable)),
        (&[401], Err(ErrorKind::Fatal)),
        (&[404], Err(ErrorKind::Fatal)),
        (&[302], Err(ErrorKind::Fatal)),
    ];
    for (statuses, expected) in cases {
        let outcome = fixture.put(&properties, statuses, vec![record("k", "v")]).await;
        assert_eq!(
            outcome.map(|bad| bad.len()).map_err(|error| error.kind()),
            expected,
            "{statuses:?}"
        );
    }
}

#[tokio::test]
async fn an_oauth_token_is_kept_until_it_is_refused() {
    let fixture = Fixture::new().await;
    let token_url = format!("{}/token", fixture.0.url());
    let oauth = [
        ("auth.type", "oauth2"),
        ("oauth2.token.url", &token_url),
        ("oauth2.client.id", "id"),
        ("oauth2.client.secret", "pw"),
    ];
    fixture
        .put(&fixture.settings("/", &oauth), &[200, 200, 401], vec![record("k", "v"); 4])
        .await
        .expect("the call succeeds");
    let api = fixture.0.state();
    assert_eq!(
        Vec::from_iter(api.accepted.iter().map(|it| &it.header("authorization")[7..])),
        ["t1", "t1", "t2", "t2"]
    );
}

impl FaultySinkFixture for Fixture {
    fn set_faults(&mut self, faults: Faults) {
        self.0.state().faults = faults;
    }
}

#[tokio::test]
async fn it_repeats_nothing_under_faults() {
    check_sink_under_faults(&HttpSink, &mut Fixture::new().await).await;
}

#[tokio::test]
async fn a_listed_status_makes_a_record_bad_after_its_retries() {
    let fixture = Fixture::new().await;
    let properties =
        fixture.settings("/", &[("max.retries", "1"), ("bad.record.status.codes", "400-")]);
    let records = || vec![record("k", "v"); 3];
    assert_eq!(fixture.put(&properties, &[500, 200, 500, 500], records()).await, Ok(vec![1]));
    assert!(fixture.put(&properties, &[401], records()).await.is_err());
}

#[tokio::test]
async fn a_warning_names_the_topic_partition_and_offset_of_a_skipped_record() -> Result<()> {
    let fixture = Fixture::new().await;
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    let properties =
        fixture.settings("/", &[("behavior.on.error", "log"), ("behavior.on.null.values", "log")]);
    let records = [(7, Value::from("bad")), (8, Value::Null)].map(|(offset, value)| SinkRecord {
        record: record("k", value),
        partition: Partition { topic: "consumed".into(), index: 2 },
        offset,
    });
    HttpSink
        .start(&properties, context.clone())
        .await?
        .put(&records, &mut PutContext::new(false))
        .await?;
    let warnings = context.report().warnings;
    assert_eq!(warnings.len(), 2, "{warnings:?}");
    assert_eq!(warnings[0], "Tombstones of consumed are skipped.");
    assert!(
        warnings[1].starts_with("The record at offset 7 of consumed-2 was skipped. "),
        "{warnings:?}"
    );
    Ok(())
}

#[tokio::test]
async fn a_tombstone_needs_a_choice() -> Result<()> {
    let fixture = Fixture::new().await;
    let setting = "behavior.on.null.values";
    for (given, expected) in [(&[][..], Some(setting)), (&[(setting, "ignore")], None)] {
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let task = HttpSink.start(&fixture.settings("/", given), context).await?;
        let choice = |value| task.required_choice(&record("k", value), true).map(|it| it.setting);
        assert_eq!([choice(Value::Null), choice("v".into())], [expected, None]);
    }
    Ok(())
}
