//! The archives that `tests/released/make_with_input.py` writes. Each has the records that the
//! release was given, so that tests compute their expected values from that input.

use std::path::Path;
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::admin::OffsetSpec;
use headwater_client::config::properties;
use headwater_client::{ConsumedRecord, Consumer, PartitionIndex, Record, TopicPartition};
use serde::Deserialize;

use crate::membership::User;
use crate::released::{READ_LIMIT, unpack};

/// A line of `input.jsonl`. Keys and values are in Base64.
#[derive(Deserialize)]
struct InputLine {
    topic: String,
    partition: i32,
    offset: i64,
    timestamp: i64,
    key: Option<String>,
    value: Option<String>,
    headers: Vec<(String, Option<String>)>,
    aborted: bool,
}

impl InputLine {
    fn into_record(self) -> Record {
        let bytes = |text: Option<String>| text.map(|it| BASE64_STANDARD.decode(it).unwrap());
        Record {
            topic: self.topic,
            partition: Some(self.partition),
            timestamp: Some(self.timestamp),
            key: bytes(self.key),
            value: bytes(self.value),
            headers: self.headers.into_iter().map(|(name, value)| (name, bytes(value))).collect(),
        }
    }
}

/// Creates a user whose directory has the files of an archive, such as `e435415/joins`.
pub fn user_with(archive: &str) -> User {
    let user = User::with_own_address();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    unpack(&root.join(format!("{archive}.tar.zst")), user.folder.path());
    user
}

/// The committed input records with their offsets, in the order in which they were sent.
pub fn committed_input(user: &User) -> Vec<(i64, Record)> {
    let text = std::fs::read_to_string(user.folder.path().join("input.jsonl")).unwrap();
    text.lines()
        .map(|line| serde_json::from_str::<InputLine>(line).unwrap())
        .filter(|line| !line.aborted)
        .map(|line| (line.offset, line.into_record()))
        .collect()
}

/// Reads the committed records of a topic with their offsets, one partition after the other.
pub fn read_topic(address: &str, topic: &str, partitions: i32) -> Vec<(i64, Record)> {
    let settings = properties([
        ("bootstrap.servers", address),
        ("isolation.level", "read_committed"),
        ("auto.offset.reset", "earliest"),
        ("fetch.max.wait.ms", "10"),
    ]);

    let read = async |runtime| {
        let consumer = Consumer::from_properties(&runtime, &settings)?;
        let deadline = Instant::now() + READ_LIMIT;
        let mut found = Vec::new();

        for index in 0..partitions {
            let name = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
            let latest = vec![(name.clone(), OffsetSpec::Latest)];
            let end = consumer.list_offsets(latest).await.remove(0).1?.offset;

            consumer.assign(vec![name.clone()]);
            while consumer.position(&name).await? < end {
                assert!(Instant::now() < deadline, "{name} is not read up to {end}");
                let batch = consumer.poll(Duration::from_millis(20)).await?;
                found.extend(batch.records().map(|it| (it.offset(), to_record(&name, it))));
            }
        }
        Ok::<_, headwater_client::Error>(found)
    };

    headwater_client::run(read).unwrap_or_else(|error| panic!("{topic}: {error:#}"))
}

fn to_record(name: &TopicPartition, record: ConsumedRecord<'_>) -> Record {
    let headers = record.headers().map(|(name, value)| {
        (String::from_utf8(name.to_vec()).unwrap(), value.map(<[u8]>::to_vec))
    });
    Record {
        topic: name.topic.clone(),
        partition: Some(name.partition.0),
        timestamp: Some(record.timestamp()),
        key: record.key().map(<[u8]>::to_vec),
        value: record.value().map(<[u8]>::to_vec),
        headers: headers.collect(),
    }
}
