//! Tests that the Rust client bounds a poll by decompressed bytes.

use std::time::Duration;

use headwater_client::config::properties;
use headwater_client::{
    Consumer, Error, PartitionIndex, Producer, Record, Runtime, TopicPartition,
};
use headwater_test_broker::TestBroker;

pub(crate) const MIB: usize = 1 << 20;
const PATIENCE: Duration = Duration::from_secs(60);

/// Writes one compressed batch to the topic `jobs`, with values of these sizes.
pub(crate) async fn write_batch(
    runtime: &Runtime,
    address: &str,
    partition: i32,
    sizes: &[usize],
) -> Result<(), Error> {
    let settings = properties([
        ("bootstrap.servers", address),
        ("compression.type", "lz4"),
        ("linger.ms", "60000"),
        ("batch.size", "25000000"),
        ("max.request.size", "25000000"),
    ]);
    let producer = Producer::from_properties(runtime, &settings)?;
    for size in sizes {
        let record = Record { partition: Some(partition), ..Record::new("jobs", vec![0; *size]) };
        drop(producer.enqueue(record).await?);
    }
    producer.close().await;
    Ok(())
}

/// Writes batches to two partitions, and returns the partitions of the records of each poll.
fn polls(batches: &[(i32, &[usize])], max_poll_records: &str) -> Vec<Vec<i32>> {
    let broker = TestBroker::builder().topic("jobs", 2).start().unwrap();
    let settings = properties([
        ("bootstrap.servers", broker.bootstrap_servers()),
        ("fetch.max.bytes", "1000000"),
        ("max.poll.records", max_poll_records),
    ]);

    headwater_client::run(async |runtime| {
        for (partition, sizes) in batches {
            write_batch(&runtime, broker.bootstrap_servers(), *partition, sizes).await?;
        }

        let consumer = Consumer::from_properties(&runtime, &settings)?;
        let partitions = [0, 1]
            .map(|it| TopicPartition { topic: "jobs".to_owned(), partition: PartitionIndex(it) });
        consumer.assign(partitions.to_vec());
        partitions.iter().try_for_each(|it| consumer.seek(it, 0))?;

        let total: usize = batches.iter().map(|(_, sizes)| sizes.len()).sum();
        let mut next_offsets = [0, 0];
        let mut polls = Vec::new();
        while next_offsets[0] + next_offsets[1] < total as i64 {
            let batch = consumer.poll(PATIENCE).await?;
            assert!(!batch.is_empty());
            for record in batch.records() {
                assert_eq!(record.offset(), next_offsets[record.partition as usize]);
                next_offsets[record.partition as usize] += 1;
            }
            polls.push(batch.records().map(|record| record.partition).collect());
        }
        Ok::<_, Error>(polls)
    })
    .unwrap()
}

#[test]
fn a_poll_ends_at_its_byte_limit_and_a_larger_record_passes() {
    let batches: [(i32, &[usize]); 5] =
        [(0, &[5 * MIB]), (0, &[5 * MIB]), (0, &[9 * MIB]), (0, &[3 * MIB; 4]), (0, &[1; 50])];
    let counts = Vec::from_iter(polls(&batches, "500").iter().map(Vec::len));
    assert_eq!(counts, [2, 1, 3, 1, 50]);
}

#[test]
fn partitions_take_turns_with_one_large_batch_in_memory() {
    let batches = [0, 0, 1, 1].map(|partition| (partition, &[5 * MIB; 2][..]));
    let order = polls(&batches, "1").concat();
    assert!(order == [0, 0, 1, 1, 0, 0, 1, 1] || order == [1, 1, 0, 0, 1, 1, 0, 0], "{order:?}");
}

#[test]
fn a_large_batch_of_one_partition_holds_back_the_others_until_it_is_paused() {
    let broker = TestBroker::builder().topic("jobs", 2).start().unwrap();
    let address = broker.bootstrap_servers();
    let settings = properties([("bootstrap.servers", address), ("fetch.max.bytes", "1000000")]);

    headwater_client::run(async |runtime| {
        for partition in [0, 1] {
            write_batch(&runtime, address, partition, &[5 * MIB; 2]).await?;
        }

        let consumer = Consumer::from_properties(&runtime, &settings)?;
        let partitions = [0, 1]
            .map(|it| TopicPartition { topic: "jobs".to_owned(), partition: PartitionIndex(it) });
        consumer.assign(partitions.to_vec());
        partitions.iter().try_for_each(|it| consumer.seek(it, 0))?;
        for partition in &partitions {
            while consumer.poll_partition(partition, 0)?.end_offset.is_none() {
                consumer.next_fetch().await;
            }
        }

        let take =
            |index: usize| consumer.poll_partition(&partitions[index], 9).unwrap().records.len();
        assert_eq!([0, 1].map(take), [1, 0]);

        consumer.pause(&partitions[..1])?;
        assert_eq!([1, 1].map(take), [1, 1]);
        Ok::<_, Error>(())
    })
    .unwrap();
}
