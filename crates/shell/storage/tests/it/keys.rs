//! Conditional appends, reads by key, and the versions of keys whose records are deleted.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::key_versions::{HEADER, KeyStart, SETTING, version_in_conflict};
use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, ProducerEpoch, ProducerId};
use headwater_log::keys::is_run_name;
use headwater_log::{Disk, OpenMode};
use headwater_metadata::Partition as Registration;
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchBuilder, BatchOptions, Codec, Compression, Header, Scratch, batches};
use headwater_runtime::Runtime;
use headwater_storage::housekeeping;
use headwater_storage::partition::{
    Acks, KeyReadRequest, Partition, PartitionSettings, PendingAppend, ProduceOptions, Refused,
    TransactionalBatch, sample,
};

use crate::support::{TestPartition, now, with_node, with_one};

pub const ON: (&str, &str) = (SETTING, "true");

/// Encodes records such as `ada@2`. One without `@` names no version, and `-` has no key.
fn batch(options: BatchOptions, records: &str) -> Vec<u8> {
    let mut builder = BatchBuilder::new(options);
    for record in records.split(' ') {
        let (key, version) = record.split_once('@').map_or((record, None), |it| (it.0, Some(it.1)));
        let header =
            version.map(|it| Header { key: HEADER.as_bytes(), value: Some(it.as_bytes()) });
        let value = (key != "gone").then(|| format!("value of {key}").into_bytes());
        let key = (key != "-").then_some(key.as_bytes());
        builder.append(1, key, value.as_deref(), header.as_slice());
    }
    builder.build()
}

pub fn of_producer(id: i64, sequence: i32) -> BatchOptions {
    BatchOptions {
        producer_id: ProducerId(id),
        producer_epoch: ProducerEpoch(0),
        base_sequence: sequence,
        ..BatchOptions::default()
    }
}

/// A test's access to one partition.
pub struct Store(pub Runtime, pub Arc<Partition>);

impl Store {
    pub fn of(one: &TestPartition) -> Self {
        Self(one.runtime.clone(), Arc::clone(&one.partition))
    }

    pub fn start(&self, options: BatchOptions, records: &str, acks: Acks) -> PendingAppend {
        self.1.append(&self.0, &mut batch(options, records), acks, 9, ProduceOptions::default())
    }

    pub async fn finish(&self, append: PendingAppend) -> Result<i64, Refused> {
        let deadline = self.0.now() + Duration::from_secs(60);
        Ok(append.committed(&self.0, deadline).await?.base_offset.0)
    }

    pub async fn send(&self, options: BatchOptions, records: &str) -> Result<i64, Refused> {
        self.finish(self.start(options, records, Acks::All)).await
    }

    pub async fn write(&self, records: &str) -> i64 {
        self.send(BatchOptions::default(), records).await.unwrap()
    }

    pub async fn refusal(&self, records: &str) -> Refused {
        self.send(BatchOptions::default(), records).await.unwrap_err()
    }

    /// The key's version in the conflict that these records have.
    pub async fn conflict(&self, records: &str) -> Option<u64> {
        version_in_conflict(&self.refusal(records).await.message?)
    }

    /// Writes a batch of a transaction, as its coordinator has allowed.
    pub async fn transact(&self, id: i64, sequence: i32, records: &str) -> Result<i64, Refused> {
        let mut bytes =
            batch(BatchOptions { transactional: true, ..of_producer(id, sequence) }, records);
        let transaction = TransactionalBatch::of(&bytes).unwrap();
        let verification = self.1.start_verification(transaction, false);
        let options = ProduceOptions { verification, ..ProduceOptions::default() };
        self.finish(self.1.append(&self.0, &mut bytes, Acks::All, 9, options)).await
    }

    pub async fn end(&self, id: i64, commit: bool) {
        let producer = (ProducerId(id), ProducerEpoch(0));
        let marker = TransactionMarker { commit, coordinator_epoch: 0 };
        let mut bytes = marker.batch(Offset(0), LeaderEpoch::NONE, producer, 1);
        self.finish(self.1.append_as_coordinator(&self.0, &mut bytes, 0, None)).await.unwrap();
    }

    /// The key's version, and the offset and the version header of each record, in pages of one
    /// batch.
    fn read(&self, key: &str, mut start: KeyStart) -> Result<(u64, Vec<(i64, String)>), ErrorCode> {
        let mut records = Vec::new();
        loop {
            let current_leader_epoch = LeaderEpoch::NONE;
            let request =
                KeyReadRequest { key: key.into(), start, max_bytes: 1, current_leader_epoch };
            let read = self.1.read_key(&request)?;
            for batch in batches(&read.records).map(Result::unwrap) {
                for record in batch.records(&mut Scratch::new(), &mut Vec::new(), 0).unwrap() {
                    let record = record.unwrap();
                    let version =
                        record.headers().last().and_then(|it| it.value).unwrap_or_default();
                    records.push((record.offset.0, String::from_utf8_lossy(version).into_owned()));
                }
            }
            match read.next {
                Some(next) => start = KeyStart::Offset(next.0),
                None => return Ok((read.version, records)),
            }
        }
    }

    /// A key's history as text, such as `2: 0@1 3@2`.
    pub fn history(&self, key: &str, start: KeyStart) -> String {
        let (version, records) = self.read(key, start).unwrap();
        let records = records.iter().map(|(offset, version)| format!(" {offset}@{version}"));
        format!("{version}:{}", String::from_iter(records))
    }

    /// Deletes the records before `offset`, as DeleteRecords does.
    pub async fn delete(&self, offset: i64) -> Result<Offset, ErrorCode> {
        let deadline = self.0.now() + Duration::from_secs(5);
        self.1.delete_records(self.1.prepare_deletion(&self.0, Offset(offset), deadline).await?)
    }

    /// Derives the index again, as on a new replica, which has only the log.
    pub async fn lose_index(&self) {
        let settings = PartitionSettings::clone(&self.1.settings());
        self.1.configure(sample::settings(&[("retention.ms", "-1")]));
        assert_eq!(self.flush().await, [""; 0]);
        self.1.configure(settings);
    }

    pub async fn flush(&self) -> Vec<String> {
        self.1.flush_key_index();
        self.0.sleep(Duration::from_secs(5)).await;
        let files = self.1.directory().disk.list("t-0").unwrap();
        files.into_iter().map(|it| it.name).filter(|name| is_run_name(name)).collect()
    }
}

pub const ALL: KeyStart = KeyStart::Version(0);

#[test]
fn only_the_next_version_is_appended_and_a_refusal_writes_nothing() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        assert_eq!(store.write("ada@1 bob@1 ada@2").await, 0);
        assert_eq!(store.conflict("ada@2").await, Some(2));
        assert_eq!(store.conflict("ada@4").await, Some(2));
        assert_eq!(store.conflict("new@2").await, Some(0));
        assert_eq!(store.conflict("ada@3 ada@3").await, Some(2));

        let refused = store.refusal("ada@3 bob@1").await;
        assert_eq!((refused.code, refused.records[0].batch_index), (ErrorCode::InvalidRecord, 1));
        for (records, advice) in [("-@1", "needs a key"), ("ada@0", "from 1"), ("ada@", "from 1")] {
            assert!(store.refusal(records).await.message.unwrap().contains(advice), "{records}");
        }
        assert_eq!(one.partition.extent().1, Offset(3));

        let compression = Compression::of(Codec::Zstd);
        let options = BatchOptions { compression, ..BatchOptions::default() };
        assert_eq!(store.send(options, "ada ada@4 bob ada").await.unwrap(), 3);
        assert_eq!(store.history("ada", ALL), "5: 0@1 2@2 3@3 4@4 6@5");
        assert_eq!(store.history("ada", KeyStart::Version(4)), "5: 4@4 6@5");
        assert_eq!(store.history("ada", KeyStart::Version(6)), "5:");
        assert_eq!(store.history("bob", KeyStart::Last), "2: 5@2");
        assert_eq!(store.history("new", ALL), "0:");
    });
}

#[test]
fn another_topic_ignores_the_header_and_has_no_index() {
    with_one(&[], |one| async move {
        let store = Store::of(&one);
        let append = store.start(BatchOptions::default(), "ada@7 ada@7 - bob", Acks::All);
        assert!(matches!(append, PendingAppend::Made(Ok(_))), "it is not queued");
        store.finish(append).await.unwrap();
        assert_eq!(store.read("ada", ALL), Err(ErrorCode::InvalidRequest));

        // Then a key's version is that of its last record.
        one.partition.configure(sample::settings(&[ON]));
        assert_eq!(store.write("ada@8 bob@1").await, 4);
        assert_eq!(store.history("bob", ALL), "1: 3@ 5@1");
        assert_eq!(store.history("bob", KeyStart::Version(1)), "1: 5@1");
        assert_eq!(store.flush().await.len(), 1);

        one.partition.configure(sample::settings(&[]));
        assert_eq!(store.flush().await, [""; 0]);
    });
}

#[test]
fn sequence_numbers_decide_before_versions() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        for _ in 0..2 {
            assert_eq!(store.send(of_producer(1, 0), "ada@1").await.unwrap(), 0);
            assert_eq!(store.send(of_producer(1, 1), "ada").await.unwrap(), 1);
        }
        // A batch that has overtaken another is retried, and believed only when it returns.
        for code in [ErrorCode::NotEnoughReplicas, ErrorCode::OutOfOrderSequenceNumber] {
            assert_eq!(store.send(of_producer(1, 3), "ada@4").await.unwrap_err().code, code);
        }

        // A refusal uses no sequence number.
        let refused = store.send(of_producer(1, 2), "ada@2").await.unwrap_err();
        assert_eq!(refused.code, ErrorCode::InvalidRecord);
        assert_eq!(store.send(of_producer(1, 2), "ada@3").await.unwrap(), 2);
        assert_eq!(store.history("ada", ALL), "3: 0@1 1@2 2@3");
    });
}

#[test]
fn a_transaction_reserves_its_keys_until_it_ends() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write("ada@1").await;
        store.transact(1, 0, "ada@2").await.unwrap();
        store.transact(1, 1, "ada@3").await.unwrap();
        assert_eq!(store.conflict("ada@2").await, Some(1));
        for follower in ["ada@4", "ada"] {
            assert_eq!(store.refusal(follower).await.code, ErrorCode::NotEnoughReplicas);
        }

        // Other keys stay writable and readable.
        store.write("bob@1").await;
        assert_eq!([store.history("ada", ALL), store.history("bob", ALL)], ["1: 0@1", "1: 3@1"]);

        store.end(1, false).await;
        assert_eq!(store.conflict("ada@4").await, Some(1));
        store.transact(2, 0, "ada@2").await.unwrap();
        store.end(2, true).await;
        store.write("ada@3").await;
        assert_eq!(store.history("ada", ALL), "3: 0@1 5@2 7@3");
    });
}

#[test]
fn a_version_that_a_failover_can_undo_is_not_shown() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        let replicas = [sample::NODE, NodeId(2)];
        let registration = |leader, epoch| Registration {
            replicas: replicas.into(),
            isr: replicas.into(),
            ..sample::registration(leader, epoch)
        };
        one.partition.follow_registration(sample::NODE, &registration(sample::NODE, 2)).wake();
        store.finish(store.start(BatchOptions::default(), "ada@1", Acks::Leader)).await.unwrap();

        let second = store.start(BatchOptions::default(), "ada@1", Acks::All).made().await;
        let mut commit = second.unwrap_err().commit.unwrap();
        let current_leader_epoch = LeaderEpoch(2);
        let read =
            KeyReadRequest { key: "ada".into(), start: ALL, max_bytes: 1, current_leader_epoch };
        assert!(one.partition.read_key(&read).unwrap().commit.is_some());
        one.runtime.sleep(Duration::from_millis(100)).await;
        assert!(now(&mut commit).await.is_none());

        one.partition.follow_registration(sample::NODE, &registration(NodeId(2), 3)).wake();
        assert_eq!(commit.await.unwrap(), Err(ErrorCode::NotLeaderOrFollower));
    });
}

#[test]
fn a_key_lives_in_one_partition() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        let of_two =
            |overrides| PartitionSettings { partition_count: 2, ..sample::settings(overrides) };
        one.partition.configure(of_two(&[ON]));
        // The hash of `k` is even, and that of `carrier` odd.
        store.write("k@1").await;
        let refusal = store.refusal("carrier@1").await.message.unwrap();
        assert!(refusal.starts_with("The key belongs into partition 1."), "{refusal}");
        assert_eq!(store.read("carrier", ALL), Err(ErrorCode::InvalidPartitions));

        one.partition.configure(of_two(&[]));
        store.write("carrier@1").await;
        one.partition.configure(of_two(&[ON]));
        assert_eq!(store.refusal("k@2").await.code, ErrorCode::PolicyViolation);
        assert_eq!(store.read("k", ALL), Err(ErrorCode::PolicyViolation));
    });
}

#[test]
fn lost_and_damaged_files_are_derived_again() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        for version in 1..=8 {
            store.write(&format!("ada@{version}")).await;
            assert!(store.flush().await.len() <= 2);
        }
        let files = store.flush().await;
        files.iter().for_each(|name| one.disk.remove_file(&format!("t-0/{name}")).unwrap());
        let [file] = &store.flush().await[..] else { panic!("one run replaces the lost ones") };

        let file = one.disk.open(&format!("t-0/{file}"), OpenMode::Existing).unwrap();
        file.write_at(&[0xff; 4], 0).unwrap();
        assert_eq!(store.refusal("ada@1").await.code, ErrorCode::KafkaStorageError);
        assert_eq!(store.conflict("ada@1").await, Some(8));
        assert_eq!(store.flush().await.len(), 1);
        assert_eq!(store.history("ada", KeyStart::Version(7)), "8: 6@7 7@8");
    });
}

#[test]
fn a_page_can_end_within_a_batch() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write(&["ada bob"; 5_000].join(" ")).await;
        let expected = (0..5_000).map(|number| (2 * number, (number + 1).to_string()));
        assert_eq!(store.read("ada", ALL), Ok((5_000, expected.collect())));
    });
}

#[test]
fn a_damaged_record_is_not_returned_under_a_new_checksum() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write("ada@1").await;
        store.write("bob@1").await;
        let size = batch(BatchOptions::default(), "ada@1").len() as u64;
        let file = one.disk.open("t-0/00000000000000000000.log", OpenMode::Existing).unwrap();
        file.write_at(b"7", size - 1).unwrap();

        assert_eq!(store.read("ada", ALL), Err(ErrorCode::CorruptMessage));
        assert_eq!(store.history("bob", ALL), "1: 1@1");
    });
}

#[test]
fn the_last_version_outlives_default_retention_compaction_and_tombstone_expiry() {
    let defaults = [
        ("log.cleaner.backoff.ms", "100"),
        ("log.flush.offset.checkpoint.interval.ms", "500"),
        ("log.initial.task.delay.ms", "0"),
        ("log.retention.check.interval.ms", "200"),
        ("log.retention.ms", "1"),
        ("log.retention.bytes", "1"),
    ];
    with_node(&defaults, |mut node| async move {
        let configs = [
            ON,
            ("cleanup.policy", "compact,delete"),
            ("delete.retention.ms", "1"),
            ("internal.segment.bytes", "500"),
            ("min.cleanable.dirty.ratio", "0.01"),
        ];
        let store = Store(node.runtime.clone(), node.create_topic(&configs).await);
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());

        store.write("gone ada gone ada").await;
        for _ in 0..60 {
            store.write("bob").await;
            node.runtime.sleep(Duration::from_millis(100)).await;
        }
        let left = Vec::from_iter(node.read_all().into_iter().map(|(offset, ..)| offset));
        assert!(left.starts_with(&[2, 3]) && left.len() < 20, "{left:?}");

        store.lose_index().await;
        assert_eq!([store.history("gone", ALL), store.history("ada", ALL)], ["2: 2@2", "2: 3@2"]);
        assert_eq!(store.conflict("gone@1").await, Some(2));
    });
}

#[test]
fn versions_outlive_the_deletion_of_their_records_and_of_the_marks_that_keep_them() {
    with_one(&[ON, ("max.message.bytes", "320")], |one| async move {
        let store = Store::of(&one);
        store.write("ada bob ada eve kim").await;
        assert_eq!(store.1.delete_records(Offset(3)), Err(ErrorCode::NotLeaderOrFollower));

        // Only the keys without a later record need a mark, and two of them fit into one.
        assert_eq!(store.delete(1).await, Ok(Offset(1)));
        assert_eq!(one.partition.extent().1, Offset(5));
        assert_eq!(store.delete(4).await, Ok(Offset(4)));
        assert_eq!(one.partition.extent().1, Offset(7));
        assert_eq!([store.history("ada", ALL), store.history("kim", ALL)], ["2:", "1: 4@1"]);

        for _ in 0..3 {
            store.write("bob").await;
            store.delete(-1).await.unwrap();
            assert_eq!(store.flush().await.len(), 1);
            store.lose_index().await;
        }
        for (key, version) in [("ada", 2), ("bob", 4), ("eve", 1), ("kim", 1)] {
            assert_eq!(store.conflict(&format!("{key}@1")).await, Some(version), "{key}");
        }
        let offset = store.write("ada@3 new@1").await;
        assert_eq!(store.history("ada", ALL), format!("3: {offset}@3"));
    });
}

#[test]
fn a_deletion_waits_for_an_open_transaction_and_continues_after_its_timeout() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write("ada@1 bob@1").await;
        store.transact(1, 0, "ada@2").await.unwrap();
        assert_eq!(store.delete(-1).await, Err(ErrorCode::RequestTimedOut));
        assert_eq!(one.partition.extent().0, Offset(0));

        // The marks that are written by now hide no record, and end no transaction's versions.
        assert_eq!(store.history("bob", KeyStart::Last), "1: 1@1");
        store.transact(1, 1, "ada@3").await.unwrap();
        store.end(1, true).await;
        store.delete(-1).await.unwrap();
        store.lose_index().await;
        assert_eq!([store.history("ada", ALL), store.history("bob", ALL)], ["3:", "1:"]);
    });
}

#[test]
fn retention_deletes_the_records_of_a_quiet_topic_and_keeps_their_versions() {
    let defaults = [("log.initial.task.delay.ms", "0"), ("log.retention.check.interval.ms", "200")];
    with_node(&defaults, |mut node| async move {
        let partition = node.create_topic(&[ON, ("retention.ms", "3000")]).await;
        let store = Store(node.runtime.clone(), partition);
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());

        store.write("ada ada bob").await;
        node.runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(store.1.extent(), (Offset(3), Offset(4)));

        // The mark expires too, and is replaced once in each period.
        node.runtime.sleep(Duration::from_secs(7)).await;
        assert_eq!(store.1.extent(), (Offset(5), Offset(6)));
        assert_eq!(
            [store.conflict("ada@1").await, store.conflict("bob@1").await],
            [Some(2), Some(1)]
        );
    });
}
