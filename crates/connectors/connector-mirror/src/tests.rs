//! Runs the shared connector test suite and configuration checks on the mirror connectors.
//! `conformance/services/connectors` tests them in a worker.

use std::ops::Range;

use headwater_client::config::properties;
use headwater_client::shared::SharedProducer;
use headwater_connect_data::{Record, Value};
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_api::{Connector as _, Context, FileAccess, Properties};
use headwater_test_broker::TestBroker;

use crate::MirrorSource;

fn settings(servers: &str) -> Properties {
    properties([
        ("source.cluster.alias", "a"),
        ("source.cluster.bootstrap.servers", servers),
        ("target.cluster.bootstrap.servers", servers),
        ("source.consumer.isolation.level", "read_committed"),
        ("source.consumer.fetch.max.wait.ms", "20"),
        ("topics", "items"),
    ])
}

struct Items(TestBroker);

impl SourceFixture for Items {
    fn properties(&self) -> Properties {
        settings(self.0.bootstrap_servers())
    }

    async fn append(&mut self, ids: Range<u64>) {
        let producer =
            SharedProducer::builder(self.0.bootstrap_servers()).build().expect("a producer");
        for id in ids {
            drop(
                producer
                    .enqueue(headwater_client::Record::new("items", id.to_be_bytes()))
                    .await
                    .expect("room"),
            );
        }
        producer.close().await.expect("acknowledgements");
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        assert_eq!(&*record.topic, "a.items");
        let Value::Bytes(bytes) = &record.value.value else { return None };
        Some(u64::from_be_bytes(bytes[..].try_into().ok()?))
    }
}

#[tokio::test]
async fn the_source_passes_the_suite() {
    check_source(
        &MirrorSource,
        &mut Items(TestBroker::builder().topic("items", 1).start().expect("a broker")),
    )
    .await;
}

#[test]
fn client_settings_cannot_name_files_outside_the_allowed_directory() {
    let context = Context::new("c", 0, FileAccess::within("/headwater-mirror-allowed"));
    let outside = "/headwater-mirror-outside".to_owned();
    assert_eq!(MirrorSource.validate(&settings("a:1"), &context), []);
    for (name, value, expected) in [
        ("source.cluster.ssl.truststore.location", outside.clone(), "is not allowed"),
        ("target.admin.ssl.keystore.location", outside.clone(), "is not allowed"),
        ("consumer.sasl.oauthbearer.assertion.file", outside.clone(), "is not allowed"),
        (
            "source.cluster.sasl.oauthbearer.token.endpoint.url",
            format!("FILE://{outside}"),
            "is not allowed",
        ),
        ("source.cluster.config.providers", "file".to_owned(), "is not supported"),
        ("topic.filter.class", "com.example.Filter".to_owned(), "is not supported"),
    ] {
        let mut given = settings("a:1");
        given.insert(name.to_owned(), value);
        let problems = MirrorSource.validate(&given, &context);
        assert!(problems.iter().any(|it| it.message.contains(expected)), "{name}: {problems:?}");
    }
}
