//! `mirror`, `backup` and `restore` between two nodes.

mod backup;
mod erasures;
mod exact;
mod fillers;
mod history;
#[cfg(feature = "services")]
mod mirror;
#[cfg(feature = "services")]
mod plans;
#[cfg(feature = "services")]
mod released;
#[cfg(feature = "services")]
mod replicas;
mod restore;
mod state;
#[cfg(feature = "services")]
mod switch;
mod tiered;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use headwater_client::admin::{
    CommittedOffset, IsolationLevel, OffsetSpec, TransactionFilter, TransactionState,
};
use headwater_client::config::{Properties, properties};
use headwater_client::consumer::LogPosition;
use headwater_client::producer::TransactionalProducer;
use headwater_client::{
    Admin, Consumer, PartitionIndex, Producer, Record, Result, Runtime, TopicPartition, Uuid,
};

use crate::membership::User;

const AUTHORIZER: &str =
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// Partition 0 of a topic, the only partition that these tests use.
fn partition(topic: &str) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(0) }
}

fn numbers(range: Range<i64>) -> Vec<String> {
    range.map(|number| number.to_string()).collect()
}

/// The segment files in a partition's directory, in no particular order.
fn segments(directory: &Path) -> impl Iterator<Item = PathBuf> {
    let files = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|it| it == "log"))
}

/// Runs a command that must exit with this code, and returns its output.
#[track_caller]
fn exits(user: &User, code: i32, words: &str) -> String {
    let output = user.spawn(words).wait_with_output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{words}: {text}");

    if code == 0 {
        user.wait_for_effect(words);
    }
    text
}

#[derive(Clone, Copy)]
struct Node<'a> {
    user: &'a User,
    port: u16,
}

impl<'a> Node<'a> {
    fn start(user: &'a User, port: u16, settings: &[&str]) -> Self {
        let small = ["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"]
            .map(|topic| format!(" --override {topic}.num.partitions=1"));
        let overrides = small.concat()
            + &String::from_iter(settings.iter().flat_map(|it| [" --override ", it]));
        user.ok(&format!(
            "start --data {port} --listen HOST:{port} --background --services off{overrides}"
        ));
        Self { user, port }
    }

    /// Starts two test nodes: the source cluster on port 9092 with `settings`, and the target
    /// cluster on port 9093.
    fn pair(user: &'a User, settings: &[&str]) -> (Self, Self) {
        (Self::start(user, 9092, settings), Self::start(user, 9093, &[]))
    }

    #[track_caller]
    fn exits(self, code: i32, words: &str) -> String {
        exits(self.user, code, &format!("{words} --bootstrap-server HOST:{}", self.port))
    }

    #[track_caller]
    fn ok(self, words: &str) -> String {
        self.exits(0, words)
    }

    fn properties(self, more: &[(&str, &str)]) -> Properties {
        let mut all = properties([(
            "bootstrap.servers",
            format!("{}:{}", self.user.host, self.port).as_str(),
        )]);
        all.extend(more.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        all
    }

    fn client<T>(self, work: impl AsyncFnOnce(&Runtime, Admin) -> Result<T>) -> T {
        headwater_client::run(async |runtime| {
            work(&runtime, Admin::from_properties(&runtime, &self.properties(&[]))?).await
        })
        .unwrap()
    }

    async fn transactional(self, runtime: &Runtime, id: &str) -> Result<TransactionalProducer> {
        let settings = [
            ("transactional.id", id),
            ("transaction.timeout.ms", "600000"),
            ("linger.ms", "0"),
            ("retry.backoff.ms", "5"),
        ];
        TransactionalProducer::from_properties(runtime, &self.properties(&settings)).await
    }

    /// Like [`Self::client`], but also waits for the markers of the transactions that `work` has
    /// ended. The coordinator writes them after it has responded to a commit or an abort.
    fn transact<T>(self, work: impl AsyncFnOnce(&Runtime, Admin) -> Result<T>) -> T {
        let result = self.client(work);

        headwater_testkit::wait_until("the transaction markers are written", || {
            let listed = self.client(async |_, admin| {
                admin.list_transactions(&TransactionFilter::default()).await
            });
            !listed.iter().any(|it| {
                matches!(it.state, TransactionState::PrepareCommit | TransactionState::PrepareAbort)
            })
        });
        result
    }

    fn create(self, topic: &str, settings: &[&str]) {
        let settings = String::from_iter(settings.iter().flat_map(|it| [" --config ", it]));
        self.ok(&format!("kafka-topics --create --topic {topic} --partitions 1{settings}"));
    }

    fn send(self, codec: &str, records: impl IntoIterator<Item = Record>) {
        self.client(async |runtime, _| {
            let settings = [("compression.type", codec), ("max.request.size", "10000000")];
            let producer = Producer::from_properties(runtime, &self.properties(&settings))?;
            let mut deliveries = Vec::new();
            for record in records {
                deliveries.push(producer.enqueue(record.with_partition(0)).await?);
            }
            for delivery in deliveries {
                delivery.await?;
            }
            Ok(())
        });
    }

    fn fill(self, topic: &str, range: Range<i64>) {
        self.send("none", numbers(range).into_iter().map(|value| Record::new(topic, value)));
    }

    fn delete_before(self, topic: &str, offset: i64) {
        self.client(async |_, admin| {
            admin.delete_records(vec![(partition(topic), offset)]).await.remove(0).1
        });
    }

    fn topic_id(self, topic: &str) -> Uuid {
        self.client(async |_, admin| admin.describe_topics(&[topic.to_owned()]).await?.remove(0).1)
            .id
    }

    /// Writes and deletes one record, so that the empty topic starts at offset 1 and a restore must
    /// translate offsets.
    fn use_first_offset(self, topic: &str) {
        self.fill(topic, 0..1);
        self.delete_before(topic, 1);
    }

    /// Commits a group's offset together with the topic id, as Headwater's services do.
    fn commit(self, group: &str, topic: &str, offset: i64) {
        self.client(async |_, admin| {
            let topic_id = admin.describe_topics(&[topic.to_owned()]).await?.remove(0).1?.id;
            let position = LogPosition { topic_id, offset, leader_epoch: 0 };
            admin
                .alter_group_offsets(group, vec![(partition(topic), position.into())])
                .await?
                .remove(0)
                .1
        });
    }

    /// Writes `count` records to partition 1 of a topic.
    fn fill_second(self, topic: &str, count: usize) {
        self.client(async |runtime, _| {
            let producer = Producer::from_properties(runtime, &self.properties(&[]))?;
            for _ in 0..count {
                producer.send(Record::new(topic, "").with_partition(1)).await?;
            }
            Ok(())
        });
    }

    fn commit_second(self, group: &str, topic: &str, offset: i64) {
        self.client(async |_, admin| {
            let name = TopicPartition { partition: PartitionIndex(1), ..partition(topic) };
            admin.alter_group_offsets(group, vec![(name, offset.into())]).await?.remove(0).1
        });
    }

    /// A group's offsets in the first two partitions of a topic.
    fn committed_pair(self, group: &str, topic: &str) -> [Option<i64>; 2] {
        [0, 1].map(|index| {
            let name = TopicPartition { partition: PartitionIndex(index), ..partition(topic) };
            let committed = self.client(async |_, admin| {
                admin.list_group_offsets(group, Some(&[name]), false).await?.remove(0).1
            });
            committed.map(|it| it.offset)
        })
    }

    fn committed(self, group: &str, topic: &str) -> CommittedOffset {
        self.client(async |_, admin| {
            admin.list_group_offsets(group, Some(&[partition(topic)]), false).await?.remove(0).1
        })
        .unwrap()
    }

    fn values(self, topic: &str) -> Vec<String> {
        self.values_from(topic, 0)
    }

    /// Consumes the topic from `offset` to its end with `read_committed`, and returns the values as
    /// text. A tombstone gives `null`.
    fn values_from(self, topic: &str, offset: i64) -> Vec<String> {
        self.client(async |runtime, admin| {
            let name = partition(topic);
            let end = admin
                .list_offsets(
                    vec![(name.clone(), OffsetSpec::Latest)],
                    IsolationLevel::ReadUncommitted,
                )
                .await
                .remove(0)
                .1?;
            let settings =
                [("isolation.level", "read_committed"), ("auto.offset.reset", "earliest")];
            let consumer = Consumer::from_properties(runtime, &self.properties(&settings))?;
            consumer.assign(vec![name.clone()]);
            consumer.seek(&name, offset)?;
            let mut values = Vec::new();
            while consumer.position(&name).await? < end.offset {
                let batch = consumer.poll(Duration::from_millis(100)).await?;
                values.extend(
                    batch.records().map(|it| {
                        String::from_utf8_lossy(it.value().unwrap_or(b"null")).into_owned()
                    }),
                );
            }
            Ok(values)
        })
    }

    /// Restarts the node without the last batch of a partition, as after an unclean election.
    fn lose_last_batch(self, topic: &str) {
        self.user.ok(&format!("stop {}", self.port));
        let directory = self.user.folder.path().join(format!("{}/{topic}-0", self.port));
        let path = segments(&directory).max().unwrap();
        let bytes = std::fs::read(&path).unwrap();
        let last = headwater_records::batches(&bytes).last().unwrap().unwrap();
        std::fs::write(&path, &bytes[..bytes.len() - last.bytes().len()]).unwrap();
        // Delete the offset checkpoints. Otherwise the restarted node would detect the removed
        // batch and would not reuse its offsets.
        for name in ["../recovery-point-offset-checkpoint", "../replication-offset-checkpoint"] {
            std::fs::remove_file(path.with_file_name(name)).unwrap();
        }
        Self::start(self.user, self.port, &[]);
    }
}
