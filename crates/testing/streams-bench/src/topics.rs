//! Produces the input records for a benchmarked streams application, waits until it has processed
//! them, and reads its output.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::time::Duration;

use headwater_streams::client::admin::{IsolationLevel, NewTopic, OffsetSpec};
use headwater_streams::client::consumer::ResetPolicy;
use headwater_streams::client::shared::{SharedAdmin, SharedConsumer, SharedProducer};
use headwater_streams::client::{PartitionIndex, Record, TopicPartition};

use crate::Outcome;

pub async fn create(servers: &str, names: &[&str]) -> Outcome {
    let admin = SharedAdmin::builder(servers).build()?;
    for name in names {
        admin.create_topic(NewTopic::new(name)).await?;
    }
    Ok(())
}

pub async fn feed(servers: &str, records: impl Iterator<Item = Record>) -> Outcome {
    const IN_FLIGHT: usize = 50_000;
    let producer = SharedProducer::builder(servers).build()?;
    let mut deliveries = VecDeque::new();
    for record in records {
        deliveries.push_back(producer.enqueue(record).await?);
        if let Some(oldest) =
            (deliveries.len() > IN_FLIGHT).then(|| deliveries.pop_front()).flatten()
        {
            oldest.await?;
        }
    }
    for delivery in deliveries {
        delivery.await?;
    }
    Ok(())
}

async fn end_offsets(
    admin: &SharedAdmin,
    topics: &[&str],
) -> Outcome<BTreeMap<TopicPartition, i64>> {
    let mut questions = Vec::new();
    for topic in topics {
        let count = admin.describe_topic(topic).await?.partitions.len();
        let partition =
            |index| TopicPartition { topic: (*topic).to_owned(), partition: PartitionIndex(index) };
        questions.extend((0..).take(count).map(|index| (partition(index), OffsetSpec::Latest)));
    }
    admin
        .list_offsets(questions)
        .await?
        .into_iter()
        .map(|(partition, listed)| Ok((partition, listed?.offset)))
        .collect()
}

/// Waits until the application's committed offsets reach the end of its input and repartition
/// topics. `slack` is the lag tolerated for a trailing transaction marker.
pub async fn wait(servers: &str, application: &str, slack: i64, inputs: &[&str]) -> Outcome {
    let admin = SharedAdmin::builder(servers).build()?;
    let input_ends = end_offsets(&admin, inputs).await?;
    loop {
        tokio::time::sleep(Duration::from_millis(100)).await;
        // Retry on error, because OffsetFetch fails while a transaction has pending offsets.
        let Ok(committed) = admin.list_group_offsets(application).await else { continue };
        let committed: BTreeMap<_, _> = committed.into_iter().collect();
        let reached = |ends: &BTreeMap<TopicPartition, i64>, slack| {
            ends.iter().all(|(partition, end)| {
                committed.get(partition).map_or(0, |it| it.offset) >= end - slack
            })
        };
        if !reached(&input_ends, 0) {
            continue;
        }
        // Read the internal topics' end offsets only after all input is committed, so that they
        // include all records produced from it.
        let topics = admin.list_topics().await?;
        let internal = topics.iter().map(|topic| topic.name.as_str()).filter(|name| {
            name.starts_with(&format!("{application}-"))
                && (name.ends_with("-repartition") || name.ends_with("-topic"))
        });
        if reached(&end_offsets(&admin, &internal.collect::<Vec<_>>()).await?, slack) {
            println!("{}", input_ends.values().sum::<i64>());
            return Ok(());
        }
    }
}

/// Reads a topic and hashes its contents. The hash does not depend on the order of a stream's
/// records, or on how often a table's rows were updated.
pub async fn digest(servers: &str, topic: &str, is_table: bool) -> Outcome {
    fn hash(value: impl Hash) -> u64 {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
    }

    let mut unread = end_offsets(&SharedAdmin::builder(servers).build()?, &[topic]).await?;
    let builder =
        SharedConsumer::builder(servers).start_at(ResetPolicy::Earliest).max_poll_records(100_000);
    let mut consumer = builder.isolation(IsolationLevel::ReadCommitted).build()?;
    consumer.assign(unread.keys().cloned().collect()).await?;

    let mut rows = HashMap::new();
    let mut records = Vec::new();
    while let Some((partition, end)) = unread.first_key_value() {
        if consumer.position(partition).await? >= *end {
            unread.pop_first();
            continue;
        }
        for record in consumer.poll_batch(Duration::from_millis(100)).await?.records() {
            let key = hash(record.key());
            let both = hash((record.key(), record.value()));
            match record.value() {
                _ if !is_table => records.push(both),
                Some(_) => _ = rows.insert(key, both),
                None => _ = rows.remove(&key),
            }
        }
    }

    records.extend(rows.into_values());
    println!(
        "{} {:016x}",
        records.len(),
        records.iter().fold(0, |sum: u64, hash| sum.wrapping_add(*hash))
    );
    Ok(())
}
