//! The erasure of a key: what readers and writers see, and what remains in the files.

use std::time::Duration;

use headwater_base::key_versions::KeyStart;
use headwater_base::{ErrorCode, NodeId, Offset};
use headwater_key_marks::requests::{CHANGED, Erase, KeyStatus, NO_RECORDS};
use headwater_key_marks::{KeyHash, Mark};
use headwater_log::compact::Erased;
use headwater_log::disk::{Disk, read_whole, replace_whole};
use headwater_log::{MemDisk, ReadMode};
use headwater_metadata::Partition as Registration;
use headwater_records::{BatchOptions, Codec, Compression, Scratch, batches};
use headwater_storage::housekeeping;
use headwater_storage::partition::{
    Acks, FetchBound, PartitionSettings, ProduceOptions, ReadRequest, sample,
};

use crate::keys::{ALL, ON, Store, of_producer};
use crate::support::{Node, batch, fetch, records, with_node, with_one};

const ANN: &str = "ann.example";

impl Store {
    async fn status(&self, key: &str) -> KeyStatus {
        let deadline = self.0.now() + Duration::from_secs(5);
        self.1.key_status(&self.0, KeyHash::of(key.as_bytes()), deadline).await.unwrap()
    }

    async fn erase(&self, key: &str, expected_version: Option<u64>) -> Result<i64, ErrorCode> {
        let erase = Erase { key: KeyHash::of(key.as_bytes()), expected_version };
        let (status, deadline) = (self.status(key).await, self.0.now() + Duration::from_secs(5));
        self.1.erase(&self.0, (erase, status), deadline).await.map(|offset| offset.0)
    }

    /// The offsets of the records with a value in one read, which is a consumer's or a follower's.
    fn fetched(&self, bound: FetchBound) -> Vec<i64> {
        let read = self.1.read(&ReadRequest { bound, ..fetch(0) }, None);
        records(&read).into_iter().filter(|it| it.2.starts_with("value")).map(|it| it.0).collect()
    }

    /// The versions that the log's marks keep of a key, and whether each is an erasure.
    fn kept(&self, key: &str) -> Vec<(u64, bool)> {
        let (mut from, end) = self.1.extent();
        let mut kept = Vec::new();
        while from < end {
            let slice = self.1.read(&fetch(from.0), None).slice.unwrap();
            let mut bytes = vec![0; slice.len as usize];
            slice.file.read_at(&mut bytes, slice.position).unwrap();
            for batch in batches(&bytes).map(Result::unwrap) {
                for record in batch.records(&mut Scratch::new(), &mut Vec::new(), 0).unwrap() {
                    if let Some(Mark::Versions(versions)) = Mark::of(&record.unwrap()) {
                        kept.extend(versions);
                    }
                }
                from = batch.next_offset();
            }
        }
        kept.retain(|it| it.key == KeyHash::of(key.as_bytes()));
        kept.iter().map(|it| (it.version, it.is_erased)).collect()
    }

    async fn wait_for_removal(&self, mark: i64) {
        for _ in 0..100 {
            if self.1.erased_to().unwrap().0 > mark {
                return;
            }
            self.0.sleep(Duration::from_millis(50)).await;
        }
        panic!("the erasure at {mark} is not complete after five seconds");
    }
}

/// The files below `dir` that have this text.
fn files_with(disk: &dyn Disk, dir: &str, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in disk.list(dir).unwrap() {
        let path = format!("{dir}/{}", entry.name).trim_start_matches('/').to_owned();
        if entry.is_dir {
            found.extend(files_with(disk, &path, text));
        } else if String::from_utf8_lossy(&read_whole(disk, &path, u64::MAX).unwrap().unwrap())
            .contains(text)
        {
            found.push(path);
        }
    }
    found
}

fn keys_and_offsets(node: &Node) -> String {
    let all = node.read_all().into_iter().filter(|it| it.2.starts_with("value"));
    Vec::from_iter(all.map(|(offset, key, _)| format!("{offset}:{key}"))).join(" ")
}

#[test]
fn a_mark_hides_the_records_at_once_and_stops_stale_writers() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        let compression = Compression::of(Codec::Zstd);
        store.send(BatchOptions { compression, ..of_producer(1, 0) }, "ada bob ada").await.unwrap();
        store.write("ada").await;
        assert_eq!(
            store.status("ada").await,
            KeyStatus { version: 3, records: 3, erased_at: None, is_known: true }
        );
        assert_eq!(store.erase("eve", None).await, Err(NO_RECORDS));
        assert_eq!(store.erase("ada", Some(2)).await, Err(CHANGED));

        for _ in 0..2 {
            assert_eq!(store.erase("ada", Some(3)).await, Ok(4));
        }
        assert_eq!(store.fetched(FetchBound::HighWatermark), [1]);
        assert_eq!(store.fetched(FetchBound::LastStable), [1]);
        assert_eq!(store.fetched(FetchBound::LogEnd), [0, 1, 2, 3]);
        for start in [ALL, KeyStart::Last, KeyStart::Version(2), KeyStart::Offset(2)] {
            assert_eq!(store.history("ada", start), "4: 4@4");
        }
        // A read with only erased records moves its consumer on.
        let read = one.partition.read(&ReadRequest { max_bytes: 1, ..fetch(3) }, None);
        assert!(read.bytes() > 0 && records(&read).is_empty());

        store.lose_index().await;
        assert!(one.partition.read_in(ReadMode::CachedOnly, &fetch(0), None).is_err());
        assert_eq!(store.fetched(FetchBound::HighWatermark), [1]);

        for stale in ["ada", "ada@1", "ada@4"] {
            let message = store.refusal(stale).await.message.unwrap();
            assert!(message.starts_with("The key's current version is 4. The key was erased."));
        }
        assert_eq!(store.write("ada@5 ada").await, 5);
        assert_eq!(store.history("ada", ALL), "6: 4@4 5@5 6@6");
        assert_eq!(records(&one.partition.read(&fetch(4), None)).len(), 3);
    });
}

#[test]
fn a_producer_cannot_write_a_mark_and_a_transaction_delays_an_erasure() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write("ada").await;
        let mut forged = Mark::Erasure(KeyHash::of(b"ada")).batch(Some(2), true, 1);
        let append = one.partition.append(
            &one.runtime,
            &mut forged,
            Acks::All,
            9,
            ProduceOptions::default(),
        );
        assert!(
            store.finish(append).await.unwrap_err().message.unwrap().contains("only the broker")
        );

        store.transact(1, 0, "ada@2").await.unwrap();
        assert!(store.erase("ada", None).await.unwrap_err().is_retriable());
        store.end(1, false).await;
        assert_eq!(store.status("ada").await.records, 2);
        assert_eq!(store.erase("ada", None).await, Ok(3));
        assert_eq!(store.fetched(FetchBound::HighWatermark), [0; 0]);
    });
}

#[test]
fn a_consumer_waits_at_records_whose_erasure_a_failover_can_undo() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write("ada bob").await;
        let replicas = [sample::NODE, NodeId(2)];
        let registration = Registration {
            replicas: replicas.into(),
            isr: replicas.into(),
            ..sample::registration(sample::NODE, 2)
        };
        one.partition.follow_registration(sample::NODE, &registration).wake();

        assert_eq!(store.erase("ada", None).await, Err(ErrorCode::RequestTimedOut));
        let read = one.partition.read(&fetch(0), None);
        assert_eq!(
            (read.error, read.bytes(), read.high_watermark),
            (ErrorCode::None, 0, Offset(2))
        );
    });
}

#[test]
fn the_bytes_leave_the_segments_and_the_journal_and_other_records_keep_their_offsets() {
    for policy in ["delete", "compact"] {
        with_node(&[("headwater.log.journal.enable", "true")], move |mut node| async move {
            let lag = ("min.compaction.lag.ms", "9000000000000");
            let configs = [ON, ("cleanup.policy", policy), lag, ("internal.segment.bytes", "300")];
            let store = Store(node.runtime.clone(), node.create_topic(&configs).await);
            let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
            let _tasks = node.storage.spawn_tasks(&node.storage.config());
            node.runtime.sleep(Duration::from_secs(1)).await;

            // An aborted transaction begins in a segment that stays, and ends in one that does not.
            store.write("bob eve").await;
            store.transact(1, 0, "bob").await.unwrap();
            store.write(&format!("eve {ANN} eve eve")).await;
            store.end(1, false).await;
            store.transact(2, 0, ANN).await.unwrap();
            store.end(2, false).await;
            store.write("bob").await;
            store.send(of_producer(3, 0), ANN).await.unwrap();

            let disk = &*store.1.directory().disk.clone();
            let before = files_with(disk, "", ANN);
            assert!(
                before.len() > 2 && before.iter().any(|it| it.contains("journal")),
                "{before:?}"
            );
            let mark = store.erase(ANN, None).await.unwrap();
            store.wait_for_removal(mark).await;

            assert_eq!(files_with(disk, "", ANN), [""; 0], "{policy}");
            assert_eq!(keys_and_offsets(&node), "0:bob 1:eve 2:bob 3:eve 5:eve 6:eve 10:bob");
            let read =
                store.1.read(&ReadRequest { bound: FetchBound::LastStable, ..fetch(2) }, None);
            assert_eq!(read.aborted[0].first_offset, Offset(2));
            assert_eq!(store.history("eve", ALL), "4: 1@1 3@2 5@3 6@4", "{policy}");
            assert_eq!(store.send(of_producer(3, 0), ANN).await.unwrap(), 11, "a duplicate");

            store.lose_index().await;
            assert_eq!(store.history(ANN, ALL), "3: 12@3");
            assert_eq!(store.history("bob", ALL), "2: 0@1 10@2");
        });
    }
}

#[test]
fn an_erased_key_stays_closed_after_its_mark_is_deleted_and_small_segments_are_merged() {
    with_node(&[], |mut node| async move {
        let store = Store(node.runtime.clone(), node.create_topic(&[ON]).await);
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());
        let disk = &*store.1.directory().disk.clone();

        for number in 0..5 {
            let key = format!("{ANN}{number}");
            store.write(&format!("bob {key}")).await;
            store.wait_for_removal(store.erase(&key, None).await.unwrap()).await;
        }
        assert_eq!(files_with(disk, "", "value of bob").len(), 1);

        // Deleted records stay in their segment, where an erasure must find them.
        store.write(ANN).await;
        store.delete(-1).await.unwrap();
        store.lose_index().await;
        assert_eq!(files_with(disk, "", ANN).len(), 1);
        store.wait_for_removal(store.erase(ANN, None).await.unwrap()).await;
        assert_eq!(files_with(disk, "", ANN), [""; 0]);

        let message = store.refusal(&format!("{ANN}3")).await.message.unwrap();
        assert!(message.contains("is 2. The key was erased."), "{message}");
    });
}

#[test]
fn the_last_erasure_outlives_its_mark_although_the_key_has_begun_again() {
    with_one(&[ON], |one| async move {
        let store = Store::of(&one);
        store.write("ada").await;
        store.erase("ada", None).await.unwrap();
        store.write("ada@3").await;
        store.erase("ada", None).await.unwrap();
        let again = store.write("ada@5").await;

        store.delete(again).await.unwrap();
        assert_eq!(store.kept("ada"), [(4, true)]);
        assert_eq!(store.history("ada", ALL), format!("5: {again}@5"));
        for _ in 0..3 {
            store.delete(-1).await.unwrap();
            assert_eq!(store.kept("ada"), [(5, false), (4, true)]);
            store.lose_index().await;
            assert_eq!(store.status("ada").await.erased_at, None);
        }
        store.write("ada").await;
        assert_eq!(store.status("ada").await.version, 6);
    });
}

#[test]
fn deleted_records_without_a_version_are_erased() {
    with_node(&[], |mut node| async move {
        let store = Store(node.runtime.clone(), node.create_topic(&[ON]).await);
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());
        let disk = &*store.1.directory().disk.clone();
        let keys = ["deleted.early", "deleted.later", "only.aborted"];

        let enabled = PartitionSettings::clone(&store.1.settings());
        store.1.configure(sample::settings(&[("retention.ms", "-1")]));
        store.write(keys[0]).await;
        store.delete(-1).await.unwrap();
        store.write(keys[1]).await;
        assert_eq!(files_with(disk, "", keys[0]).len(), 1);

        // The index cannot list what was deleted before the setting, so all of that is removed.
        store.1.configure(enabled);
        store.wait_for_removal(0).await;
        assert_eq!(files_with(disk, "", keys[0]), [""; 0]);

        store.transact(1, 0, keys[2]).await.unwrap();
        store.end(1, false).await;
        for _ in 0..2 {
            store.delete(-1).await.unwrap();
        }
        for key in &keys[1..] {
            assert_eq!(files_with(disk, "", key).len(), 1, "{key}");
            assert_eq!(store.history(key, ALL), "0:");
            store.wait_for_removal(store.erase(key, Some(0)).await.unwrap()).await;
            assert_eq!(files_with(disk, "", key), [""; 0], "{key}");
        }
        assert_eq!(store.erase("nobody", None).await, Err(NO_RECORDS));
    });
}

#[test]
fn a_set_aside_file_loses_the_key_and_what_cannot_be_read() {
    let (disk, path) = (MemDisk::new(), "t-0/aside");
    disk.create_dir("t-0").unwrap();
    let erased = Erased::new(vec![(Offset(0), KeyHash::of(ANN.as_bytes()))]);
    let stripped = |parts: &[&[u8]]| {
        replace_whole(&disk, path, &parts.concat()).unwrap();
        erased.strip_file(&disk, path).unwrap();
        assert_eq!(disk.list("t-0").unwrap().len(), 1);
        read_whole(&disk, path, u64::MAX).unwrap().unwrap()
    };

    // Such a file lacks its trailing zeros.
    let (ann, bob) = (batch(ANN, "Oslo"), batch("bob", "Rome"));
    let trimmed = &bob[..bob.len() - 1];
    assert_eq!(stripped(&[&bob, trimmed]), [&bob, trimmed].concat());
    assert_eq!(stripped(&[&bob, &ann, trimmed]), [&bob[..], &bob].concat());
    assert_eq!(stripped(&[&bob, &ann[..ann.len() - 3]]), bob);
}
