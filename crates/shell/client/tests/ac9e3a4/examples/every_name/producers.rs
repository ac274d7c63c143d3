//! Producers, on their own core and for many threads.

use std::fmt::Debug;
use std::future::Future;
use std::io;

use headwater_client::config::properties;
use headwater_client::machine::metadata::Topic;
use headwater_client::producer::ProducerConfig;
use headwater_client::shared::{ClientThread, SharedDelivery, SharedProducer};
use headwater_client::{Delivery, Producer, Record, RecordMetadata, Result, Runtime};

pub async fn write(runtime: &Runtime, bootstrap: &str) -> Result<()> {
    has! {
        Record: Clone, Debug, Default, Eq, Send, Sync;
        RecordMetadata: Clone, Debug, Eq, Send, Sync;
        Producer: Clone;
        Delivery: Debug, Future<Output = Result<RecordMetadata>>, Unpin;
        ClientThread: Clone, Debug, Send, Sync;
        SharedProducer: Clone, Debug, Send, Sync;
        SharedDelivery: Debug, Future<Output = Result<RecordMetadata>>, Send, Unpin;
    }
    are! {
        fn(&Runtime, ProducerConfig) -> Producer = Producer::new;
        fn(&str) -> io::Result<ClientThread> = ClientThread::start;
        fn(&ClientThread, ProducerConfig) -> Result<SharedProducer> = SharedProducer::new;
    }
    let given = properties([("bootstrap.servers", bootstrap)]);
    let producer = Producer::from_properties(runtime, &given)?;
    let record = Record {
        topic: "every-name".to_owned(),
        partition: Some(0),
        key: None,
        value: Some(b"v".to_vec()),
        headers: vec![("h".to_owned(), None)],
        timestamp: Some(7),
    };
    let RecordMetadata { topic, partition, offset, timestamp } =
        Producer::send(&producer, record).await?;
    assert_eq!((topic.as_str(), partition, offset, timestamp), ("every-name", 0, 0, 7));
    let delivery: Delivery = Producer::enqueue(&producer, Record::new("every-name", "w")).await?;
    let told = |outcome: Result<RecordMetadata>| assert!(outcome.is_ok());
    Producer::send_with(&producer, Record::new("every-name", "x").with_key("k"), told).await?;
    Producer::flush(&producer).await;
    delivery.await?;
    let topic: Topic = Producer::partitions_for(&producer, "every-name").await?;
    assert!(!topic.partitions.is_empty());
    Producer::close(&producer).await;

    let thread = ClientThread::start("every-name").expect("a thread");
    assert_eq!(ClientThread::run(&thread, |_: Runtime| async { 5 }).await, Ok(5));
    let shared = SharedProducer::from_properties(&thread, &given)?;
    let delivery: SharedDelivery =
        SharedProducer::enqueue(&shared, Record::new("every-name", "y")).await?;
    SharedProducer::flush(&shared).await?;
    delivery.await?;
    SharedProducer::send(&shared, Record::new("every-name", "z")).await?;
    SharedProducer::close(&shared).await
}
