//! Tests moving coordinator records to the correct partitions of their internal topic, on a
//! simulated node whose logs have keys in the wrong partitions.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{PartitionIndex, ProducerEpoch, ProducerId, TopicPartition};
use headwater_group::{GroupRecord, Shard};
use headwater_protocol::group::offset_commit_key::OffsetCommitKey;
use headwater_protocol::group::offset_commit_value::OffsetCommitValue;
use headwater_protocol::transaction::transaction_log_key::TransactionLogKey;
use headwater_protocol::transaction::transaction_log_value::{
    PartitionsSchema, TransactionLogValue,
};
use headwater_protocol::transaction::{RecordKey, RecordValue};
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_runtime::sim::{Node, Sim, SimConfig};
use headwater_runtime::sync::oneshot;
use headwater_storage::partition::TransactionalBatch;
use headwater_transaction::TransactionState;

use super::{Written, former_place, place, sync};
use crate::api::tests::node::{ROOT, config_with, format};
use crate::broker::Broker;
use crate::coordinator::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};

const PARTITIONS: i32 = 3;
/// Two group ids: relocation moves one from partition 2 to 0, and the other from 0 to 2.
const GROUPS: [&str; 2] = ["orders", "orderq"];
const PRODUCER: ProducerId = ProducerId(7);

/// A simulated node on which acks=all does not wait for fsync, so that data is synced only when the
/// code under test requests it.
struct Fixture(Sim, Node);

impl Fixture {
    fn new(seed: u64) -> Self {
        let sim = Sim::with_config(seed, SimConfig { step_one_in: 2, ..SimConfig::default() });
        let node = sim.add_node("node", 2);
        format(&sim.disk(node, ROOT));
        Self(sim, node)
    }

    /// Starts the node and returns the result of `main`, leaving the node running.
    fn life<T: 'static>(&self, main: impl AsyncFnOnce(&Broker) -> T + 'static) -> T {
        let config = config_with(&[
            ("offsets.topic.num.partitions", "3"),
            ("transaction.state.log.num.partitions", "3"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("headwater.acks.all", "memory"),
        ]);
        let (sender, outcome) = oneshot::channel();
        self.0.start(self.1, |runtime| async move {
            let node = crate::node::start(&runtime, config).await.expect("the node starts");
            let broker = node.broker();
            for topic in [broker.groups.service.topic(), broker.transactions.service.topic()] {
                topic.ensure(&broker.partitions, &broker.quorum, &runtime).await.expect("created");
            }
            let outcome = runtime.timeout(Duration::from_secs(100), main(broker)).await;
            let _ = sender.send(outcome.expect("it comes to an end"));
            std::future::pending::<()>().await;
        });
        self.0.run_until(outcome).expect("the node lives")
    }

    /// Runs `main` on the node to simulate what an earlier Headwater version wrote, then kills the
    /// node.
    fn earlier(&self, main: impl AsyncFnOnce(&Broker) + 'static) {
        self.life(async |broker| {
            broker.runtime.sleep(Duration::from_secs(5)).await;
            main(broker).await;
        });
        self.0.kill(self.1);
    }
}

/// Appends a record directly, bypassing the running coordinator.
async fn write(
    broker: &Broker,
    topic: &str,
    index: i32,
    (key, value): Written,
    transactional: bool,
) {
    let name = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    let partition = broker.partitions.partition(&name).expect("it is there");

    let mut options = BatchOptions::default();
    let mut verification = None;
    if transactional {
        options = BatchOptions {
            producer_id: PRODUCER,
            producer_epoch: ProducerEpoch(0),
            transactional,
            ..options
        };
        verification = partition.start_verification(
            TransactionalBatch::of_coordinator(PRODUCER, ProducerEpoch(0)),
            false,
        );
    }

    let mut builder = BatchBuilder::new(options);
    builder.append(broker.runtime.wall_clock_ms(), Some(&key), value.as_deref(), &[]);
    let append =
        partition.append_as_coordinator(&broker.runtime, &mut builder.build(), -1, verification);
    assert!(append.made().await.is_ok());

    sync(&partition).await.expect("synced");
    broker.runtime.sleep(Duration::from_millis(2)).await;
}

/// Encodes an offset commit record for `group`, on a topic that exists.
fn commit(broker: &Broker, group: &str, partition: i32, offset: i64) -> Written {
    let key =
        OffsetCommitKey { group: group.to_owned(), topic: OFFSETS_TOPIC.to_owned(), partition };
    let value = OffsetCommitValue {
        offset,
        commit_timestamp: broker.runtime.wall_clock_ms(),
        ..OffsetCommitValue::default()
    };
    GroupRecord::Offset(key, Some(value)).encode().expect("short")
}

/// The groups and committed offsets of each partition, once all coordinators are loaded.
async fn groups(broker: &Broker) -> Vec<String> {
    let look = |shard: &Shard| {
        let offsets: Vec<i64> =
            shard.committed_offsets().iter().map(|(.., offset)| *offset).collect();
        format!("{} {offsets:?}", Vec::from_iter(shard.group_ids()).join(","))
    };
    loop {
        match broker.groups.look(look).await {
            (_, seen) if seen.len() == PARTITIONS as usize => return seen,
            _ => broker.runtime.sleep(Duration::from_millis(10)).await,
        }
    }
}

#[test]
fn relocation_survives_a_kill_or_power_loss_at_any_point() {
    let mut interrupted = 0;
    for seed in 0..24 {
        let ground = Fixture::new(seed);
        ground.earlier(async |broker| {
            for (group, base) in GROUPS.into_iter().zip([10, 20]) {
                for (partition, offset) in [(0, 0), (1, 1), (0, 2)] {
                    let record = commit(broker, group, partition, base + offset);
                    write(broker, OFFSETS_TOPIC, former_place(group, PARTITIONS), record, false)
                        .await;
                }
            }
        });

        // Choose by seed after which write to interrupt the relocation: the logs start with six
        // records, and relocation adds ten.
        let reached = 7 + (seed / 2) as i64 % 10;
        interrupted += ground.life(async move |broker| {
            while broker.partitions.all().iter().map(|it| it.extent().1.0).sum::<i64>() < reached {
                broker.runtime.sleep(Duration::from_micros(20)).await;
            }
            broker.groups.look(|_| ()).await.0.loading.min(1)
        });
        if seed % 2 == 0 {
            ground.0.power_loss(ground.1)
        } else {
            ground.0.kill(ground.1)
        }

        for _ in 0..2 {
            assert_eq!(
                ground.life(groups),
                ["orders [12, 11]", " []", "orderq [22, 21]"],
                "seed {seed}"
            );
            ground.0.power_loss(ground.1);
        }
    }

    assert!(interrupted >= 12, "only {interrupted} moves were interrupted");
}

#[test]
fn the_newer_offset_wins_if_both_partitions_have_one() {
    let ground = Fixture::new(1);
    ground.earlier(async |broker| {
        let old = former_place("orders", PARTITIONS);
        let new = place("orders", PARTITIONS);
        for (index, partition, offset) in [(new, 0, 9), (old, 0, 1), (old, 1, 9), (new, 1, 2)] {
            write(broker, OFFSETS_TOPIC, index, commit(broker, "orders", partition, offset), false)
                .await;
        }
    });
    assert_eq!(ground.life(groups), ["orders [1, 2]", " []", " []"]);
}

#[test]
fn a_transaction_moves_and_ends_before_its_offsets_move() {
    for (state, expected) in
        [(TransactionState::PrepareCommit, "orders [2]"), (TransactionState::Ongoing, "orders [1]")]
    {
        let ground = Fixture::new(2);
        ground.earlier(async move |broker| {
            let old = former_place("orders", PARTITIONS);
            write(broker, OFFSETS_TOPIC, old, commit(broker, "orders", 0, 1), false).await;
            write(broker, OFFSETS_TOPIC, old, commit(broker, "orders", 0, 2), true).await;

            let value = TransactionLogValue {
                producer_id: PRODUCER.0,
                transaction_timeout_ms: 10_000,
                transaction_status: state as i8,
                transaction_partitions: Some(vec![PartitionsSchema {
                    topic: OFFSETS_TOPIC.to_owned(),
                    partition_ids: vec![old],
                }]),
                transaction_start_timestamp_ms: broker.runtime.wall_clock_ms(),
                ..TransactionLogValue::default()
            };
            let key = RecordKey::from(TransactionLogKey { transactional_id: "orders".to_owned() });
            let record = (key.encode().expect("short"), RecordValue::from(value).encode(0).ok());
            write(broker, TRANSACTIONS_TOPIC, old, record, false).await;
        });

        ground.life(async move |broker| {
            assert_eq!(groups(broker).await, [expected, " []", " []"]);
            let (_, ids) = broker
                .transactions
                .look(|shard| shard.iter().next().map(|it| Arc::clone(&it.id)))
                .await;
            assert_eq!(ids, [Some(Arc::from("orders")), None, None]);
        });
    }
}
