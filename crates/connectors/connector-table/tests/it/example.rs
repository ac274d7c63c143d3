//! The sink that CONTRIBUTING.md shows.

use headwater_connect_data::{Properties, Record, SchemaAndValue};
use headwater_connector_api::suite::{SinkFixture, check_sink};
use headwater_http_client::test_server::{Reply, Request, TestServer};

use crate::example_sink::WebhookSink;

struct Numbers(TestServer<Vec<u64>>);

fn respond(stored: &mut Vec<u64>, request: Request) -> Reply {
    assert_eq!(request.header("authorization"), "Bearer t");
    let Ok(number) = request.body.parse() else { return Reply::new(400, "not a number") };
    stored.push(number);
    Reply::new(200, "")
}

fn record(text: &str) -> Record {
    Record::new("numbers", SchemaAndValue::NULL, SchemaAndValue::string(text))
}

impl SinkFixture for Numbers {
    fn properties(&self) -> Properties {
        [("url".into(), self.0.url().into()), ("token".into(), "t".into())].into()
    }

    fn record(&self, id: u64) -> Record {
        record(&id.to_string())
    }

    fn bad_record(&self) -> Option<Record> {
        Some(record("text"))
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.0.state().clone()
    }
}

#[tokio::test]
async fn it_passes_the_shared_suite() {
    check_sink(&WebhookSink, &mut Numbers(TestServer::start(Vec::new(), respond).await)).await;
}

#[test]
fn the_guide_shows_it_whole_in_under_100_lines() {
    let source = include_str!("example_sink.rs");
    let guide =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../CONTRIBUTING.md"));
    assert!(guide.unwrap().contains(source), "copy example_sink.rs into CONTRIBUTING.md");
    assert!(source.lines().count() < 100);
}
