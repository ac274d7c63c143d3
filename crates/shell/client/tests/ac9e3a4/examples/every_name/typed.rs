//! Topics with types, and formats of one's own.

use std::fmt::{Debug, Display};
use std::time::Duration;

use futures_core::Stream;
use headwater_client::config::properties;
use headwater_client::typed::format::{self, Bytes, Json, LossyText, Number, Text};
use headwater_client::typed::{
    Deserializer, Format, Part, ReadError, Serializer, TypedProducer, TypedRecord, TypedStream,
    TypedTopic, Unfit, Unreadable,
};
use headwater_client::{
    Batch, ConsumedRecord, Consumer, Delivery, Error, OwnedRecord, PartitionIndex, Producer,
    Record, RecordMetadata, Result, Runtime, TopicPartition,
};

/// A format of one's own: one byte, of which some are refused.
struct Digit;

impl Serializer<u8> for Digit {
    fn serialize(&self, _: &str, value: &u8) -> std::result::Result<Vec<u8>, Unfit> {
        if *value < 10 { Ok(vec![b'0' + value]) } else { Err(Unfit("no digit".to_owned())) }
    }
}

impl Deserializer<u8> for Digit {
    fn deserialize(&self, topic: &str, bytes: &[u8]) -> std::result::Result<u8, Unfit> {
        match bytes {
            [digit @ b'0'..=b'9'] => Ok(digit - b'0'),
            _ => Err(format::Unfit(format!("no digit in {topic}"))),
        }
    }
}

fn formats() {
    fn both<T, F: Format<T> + Clone + Copy + Debug + Default>(_: F) {}
    both::<Vec<u8>, _>(Bytes);
    both::<String, _>(Text);
    both::<String, _>(LossyText);
    both::<i16, _>(Number);
    both::<i32, _>(Number);
    both::<i64, _>(Number);
    both::<f32, _>(Number);
    both::<f64, _>(Number);
    both::<bool, _>(Number);
    both::<Vec<u32>, _>(Json);
    fn writes<T: ?Sized>(_: impl Serializer<T>) {}
    writes::<[u8]>(Bytes);
    writes::<str>(Text);
    writes::<str>(Json);
}

type Orders = TypedTopic<String, u8>;
type Read<'a> = TypedStream<&'a Consumer, String, u8>;

pub async fn write_and_read(runtime: &Runtime, bootstrap: &str) -> Result<()> {
    has! {
        Unfit: Clone, Debug, Display, Eq, std::error::Error;
        Orders: Clone, Debug, Send, Sync;
        TypedRecord<String, u8>: Clone, Debug, Eq, Send, Sync;
        Part: Clone, Copy, Debug, Eq;
        Unreadable: Clone, Debug, Display, Eq, std::error::Error, Into<Error>;
        ReadError: Clone, Debug, Display, Eq, std::error::Error, Into<Error>;
        TypedProducer<String, u8>: Clone;
        Read<'static>: Stream<Item = std::result::Result<TypedRecord<String, u8>, ReadError>>, Unpin;
    }
    are! {
        fn(&Orders) -> &str = Orders::name;
        fn(&Orders, Option<&String>, Option<&u8>) -> Result<Record> = Orders::record_of;
        fn(&Orders, &ConsumedRecord<'_>) -> std::result::Result<TypedRecord<String, u8>, Unreadable> = Orders::read;
        fn(&Unreadable) -> TopicPartition = Unreadable::place;
        fn(&Producer, Orders) -> TypedProducer<String, u8> = TypedProducer::new;
        fn(&TypedProducer<String, u8>) -> &Orders = TypedProducer::topic;
        fn(&TypedProducer<String, u8>) -> &Producer = TypedProducer::producer;
    }
    formats();
    let digits = Orders::new("every-name-typed", Text, Digit);
    let record: Result<Record> = TypedTopic::record(&digits, "k".to_owned(), 11);
    assert!(record.is_err());
    let given = properties([("bootstrap.servers", bootstrap), ("auto.offset.reset", "earliest")]);
    let producer =
        Producer::from_properties(runtime, &properties([("bootstrap.servers", bootstrap)]))?;
    let writer = TypedProducer::new(&producer, digits.clone());
    let _: RecordMetadata = TypedProducer::send(&writer, "k".to_owned(), 1).await?;
    let delivery: Delivery = TypedProducer::enqueue(&writer, "k".to_owned(), &2).await?;
    delivery.await?;
    let _: RecordMetadata = TypedProducer::send_tombstone(&writer, "k".to_owned()).await?;
    producer.send(Record::new("every-name-typed", "many")).await?;
    let consumer = Consumer::from_properties(runtime, &given)?;
    consumer.assign(
        (0..consumer.partitions_for("every-name-typed").await?.partitions.len())
            .map(|index| TopicPartition {
                topic: "every-name-typed".to_owned(),
                partition: PartitionIndex(index as i32),
            })
            .collect(),
    );
    let batch: Batch = consumer.poll(Duration::from_secs(5)).await?;
    assert!(TypedTopic::records(&digits, &batch).count() > 0);
    consumer.seek_to_beginning(&[])?;
    let mut stream: Read<'_> = TypedTopic::stream(&digits, &consumer);
    for _ in 0..4 {
        look(TypedStream::next(&mut stream).await.expect("more"))?;
    }
    assert_eq!(TypedStream::consumer(&stream).assignment().len(), consumer.assignment().len());
    let _: &Consumer = TypedStream::into_consumer(stream);
    let stream: TypedStream<Consumer, String, u8> = TypedTopic::into_stream(&digits, consumer);
    stream.into_consumer().close().await
}

fn look(record: std::result::Result<TypedRecord<String, u8>, ReadError>) -> Result<()> {
    match record {
        Ok(TypedRecord { key, value, partition: _, offset: _, timestamp: _, headers }) => {
            assert!(
                key.as_deref() == Some("k") && value.is_none_or(|it| it < 3) && headers.is_empty()
            );
        }
        Err(ReadError::Unreadable(Unreadable { part, why: _, record })) => {
            let _: Box<OwnedRecord> = record;
            match part {
                Part::Value => {}
                Part::Key => panic!("it has none"),
            }
        }
        Err(ReadError::Client(error)) => return Err(error),
    }
    Ok(())
}
