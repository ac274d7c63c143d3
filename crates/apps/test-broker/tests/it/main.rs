//! Tests of the test broker through its public API.
#![allow(clippy::unwrap_used)]

mod poll_memory;
mod secured;
mod share_consumer;

use std::time::Duration;

use headwater_client::config::properties;
use headwater_client::{Admin, Consumer, Error, Producer, Record, Runtime};
use headwater_test_broker::TestBroker;

async fn order(runtime: Runtime, address: String) -> Result<(usize, String), Error> {
    let given = [
        ("bootstrap.servers", address.as_str()),
        ("group.id", "kitchen"),
        ("auto.offset.reset", "earliest"),
    ];
    let given = properties(given);
    let topics =
        Admin::from_properties(&runtime, &given)?.describe_topics(&["orders".to_owned()]).await?;
    let partitions = topics.into_iter().next().unwrap().1?.partitions.len();

    let producer = Producer::from_properties(&runtime, &given)?;
    producer.send(Record::new("orders", "one coffee")).await?;
    producer.close().await;

    let consumer = Consumer::from_properties(&runtime, &given)?;
    consumer.subscribe(&["orders"])?;
    let batch = consumer.poll(Duration::from_secs(30)).await?;
    let order = batch
        .records()
        .next()
        .and_then(|record| Some(String::from_utf8_lossy(record.value()?).into_owned()));
    consumer.close().await?;
    Ok((partitions, order.unwrap_or_default()))
}

#[test]
fn two_brokers_in_one_process() {
    let busy = TestBroker::builder()
        .topic("orders", 3)
        .fault("produce/payments:1x:POLICY_VIOLATION")
        .fault("produce/orders:2x:NOT_ENOUGH_REPLICAS")
        .start()
        .unwrap();
    let other = TestBroker::start().unwrap();
    assert_ne!(busy.bootstrap_servers(), other.bootstrap_servers());
    drop(other);
    let address = busy.bootstrap_servers().to_owned();
    let seen = headwater_client::run(|runtime| order(runtime, address)).unwrap();
    assert_eq!(seen, (3, "one coffee".to_owned()), "the producer tried again");

    assert_eq!(
        Vec::from_iter(busy.injected_faults()),
        [
            ("produce/orders:2x:NOT_ENOUGH_REPLICAS".to_owned(), 2),
            ("produce/payments:1x:POLICY_VIOLATION".to_owned(), 0)
        ]
    );
}

#[test]
fn invalid_settings_faults_and_topics_are_reported() {
    let cases = [
        (TestBroker::builder().set("num.partitions", "x"), "num.partitions"),
        (TestBroker::builder().fault("produce:x:drop"), "how often"),
        (TestBroker::builder().topic("no topic", 1), "no topic"),
    ];
    for (builder, expected) in cases {
        let said = builder.start().unwrap_err().to_string();
        assert!(said.contains(expected), "{said}");
    }
}
