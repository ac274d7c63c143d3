//! `TopicLog` of the native client against simulated nodes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::properties;
use headwater_client::shared::{
    BaseConfig, ClientThread, ConsumerRecord, LogEntry, TopicLog, TopicLogBuilder,
};
use headwater_client::{ErrorKind, Record};
use headwater_sim::server::Server;

use crate::native_support::{ClientFixture, play};
use crate::three::ThreeNodes;

/// The records that a callback has seen.
#[derive(Clone, Default)]
struct ReceivedRecords(Arc<Mutex<Vec<ConsumerRecord>>>);

impl ReceivedRecords {
    fn callback(&self) -> impl FnMut(ConsumerRecord) + Send + use<> {
        let seen = self.clone();
        move |record| seen.0.lock().unwrap().push(record)
    }

    /// `key=value` for each record.
    fn entries(&self) -> Vec<String> {
        let key = |record: &ConsumerRecord| String::from_utf8(record.key.clone().unwrap()).unwrap();
        self.0
            .lock()
            .unwrap()
            .iter()
            .map(|record| format!("{}={}", key(record), record.text()))
            .collect()
    }
}

async fn open(builder: TopicLogBuilder) -> (TopicLog, ReceivedRecords) {
    let seen = ReceivedRecords::default();
    (may_move(builder.open(seen.callback())).await.unwrap(), seen)
}

fn may_move<F: Future + Send>(future: F) -> F {
    future
}

async fn topics(base: &BaseConfig) -> Vec<String> {
    base.admin()
        .build()
        .unwrap()
        .list_topics()
        .await
        .unwrap()
        .into_iter()
        .map(|topic| topic.name)
        .collect()
}

#[test]
fn a_write_is_applied_before_it_returns_and_other_instances_follow() {
    play(1, &[], async |ClientFixture { base, runtime, .. }| {
        let (log, seen) = open(base.topic_log("table")).await;
        let (other, seen_by_other) = open(base.topic_log("table")).await;
        assert_eq!(may_move(log.write(LogEntry::put("a", "1"))).await.unwrap().offset, 0);
        assert_eq!(seen.entries(), ["a=1"]);
        other.write_all([LogEntry::put("b", "2"), LogEntry::delete("a")]).await.unwrap();
        assert_eq!(seen_by_other.entries(), ["a=1", "b=2", "a="]);
        runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(seen.entries(), ["a=1", "b=2", "a="], "followed without a call");

        log.close().await;
        other.write(LogEntry::put("c", "3")).await.unwrap();
        runtime.sleep(Duration::from_secs(1)).await;
        assert_eq!(seen.entries().len(), 3);
        assert_eq!(log.read_to_end().await.unwrap_err().kind(), ErrorKind::Closed);
    });
}

#[test]
fn a_lazy_log_creates_its_topic_with_the_first_write() {
    play(2, &[], async |ClientFixture { base, runtime, .. }| {
        let seen = ReceivedRecords::default();
        let reader = base.topic_log("table").open_lazily(seen.callback()).await.unwrap();
        let writer = base.topic_log("table").open_lazily(drop).await.unwrap();
        runtime.sleep(Duration::from_secs(5)).await;
        reader.read_to_end().await.unwrap();
        assert!(topics(&base).await.is_empty());
        writer.write(LogEntry::put("a", "1")).await.unwrap();
        runtime.sleep(Duration::from_secs(3)).await;
        assert_eq!(seen.entries(), ["a=1"]);
        let config = base.admin().build().unwrap().topic_config("table").await.unwrap();
        let policy = config.iter().find(|entry| entry.name == "cleanup.policy").unwrap();
        assert_eq!(policy.value.as_deref(), Some("compact"));
    });
}

#[test]
fn an_existing_topic_is_verified() {
    play(3, &[], async |ClientFixture { base, .. }| {
        let admin = base.admin().build().unwrap();
        for (name, partitions, policy) in [("both", 1, "compact,delete"), ("wide", 3, "compact")] {
            let configs = vec![("cleanup.policy".to_owned(), Some(policy.to_owned()))];
            let topic = NewTopic { partitions: Some(partitions), configs, ..NewTopic::new(name) };
            admin.create_topic(topic).await.unwrap();
        }
        for (name, expected) in
            [("both", "has cleanup.policy=compact,delete"), ("wide", "has 3 partitions")]
        {
            let error = base.topic_log(name).open_lazily(drop).await.unwrap_err();
            assert!(
                error.kind() == ErrorKind::Config && error.message().contains(expected),
                "{error}"
            );
        }
        open(base.topic_log("both").topic_config("cleanup.policy", "delete, compact")).await;

        let (log, seen) = open(base.topic_log("wide").partitions(25)).await;
        admin.create_partitions("wide", 4).await.unwrap();
        let record = Record::new("wide", "1").with_key("late").with_partition(3);
        base.producer().build().unwrap().send(record).await.unwrap();
        log.read_to_end().await.unwrap();
        assert_eq!(seen.entries(), ["late=1"], "a new partition is read");
    });
}

#[test]
fn markers_and_aborted_records_at_the_end_do_not_stall_it() {
    play(4, &[], async |ClientFixture { base, runtime, .. }| {
        let (log, seen) = open(base.topic_log("table").timeout(Duration::from_secs(5))).await;
        let mut producer = base.producer().build_transactional("other").await.unwrap();
        let transaction = producer.begin().await.unwrap();
        transaction.send(Record::new("table", "1").with_key("aborted")).await.unwrap();
        let error = log.read_to_end().await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Timeout, "an open transaction may still commit");
        transaction.abort().await.unwrap();
        let start = runtime.now();
        log.read_to_end().await.unwrap();
        assert!(runtime.now().since(start) < Duration::from_millis(400), "no poll had to time out");
        assert!(seen.entries().is_empty());
        assert!(open(base.topic_log("table")).await.1.entries().is_empty());
    });
}

#[test]
fn a_compacted_topic_is_read_to_its_end() {
    play(
        5,
        &[("log.cleaner.backoff.ms", "50")],
        async |ClientFixture { base, runtime, .. }| {
            let builder = base
                .topic_log("table")
                .topic_config("segment.ms", 10)
                .topic_config("delete.retention.ms", 10)
                .topic_config("min.cleanable.dirty.ratio", 0.0);
            let (log, _) = open(builder.clone()).await;
            let mut writer = log.transactional_writer("writer").await.unwrap();
            for round in 0..20 {
                let entries = [LogEntry::put("kept", round.to_string()), LogEntry::delete("gone")];
                writer.write_all(entries).await.unwrap();
                runtime.sleep(Duration::from_millis(100)).await;
            }
            runtime.sleep(Duration::from_secs(10)).await;
            let entries = open(builder).await.1.entries();
            assert!(entries.len() < 20 && entries.contains(&"kept=19".to_owned()), "{entries:?}");
        },
    );
}

#[test]
fn a_new_writer_fences_the_old_one_and_starts_with_the_whole_state() {
    play(6, &[], async |ClientFixture { base, .. }| {
        let (old_log, _) = open(base.topic_log("table")).await;
        let (new_log, seen) = open(base.topic_log("table")).await;
        let mut old = may_move(old_log.transactional_writer("leader")).await.unwrap();
        may_move(old.write_all([LogEntry::put("a", "1"), LogEntry::put("b", "1")])).await.unwrap();
        let too_large = LogEntry::put("b", vec![0; 2 << 20]);
        let error = old.write_all([LogEntry::put("a", "half"), too_large]).await.unwrap_err();
        assert!(!error.may_have_been_written(), "{error}");

        let mut new = new_log.transactional_writer("leader").await.unwrap();
        assert_eq!(seen.entries(), ["a=1", "b=1"]);
        let error = old.write(LogEntry::put("a", "deposed")).await.unwrap_err();
        assert!(error.is_fenced(), "{error:?}");
        new.write(LogEntry::put("a", "2")).await.unwrap();
        assert_eq!(seen.entries(), ["a=1", "b=1", "a=2"]);
    });
}

#[test]
fn reading_to_the_end_does_not_stop_at_the_end_of_a_deposed_leader() {
    let three = ThreeNodes::new(1, &[]);
    three.until(ThreeNodes::all_serve);

    let mut topic = NewTopic::new("table");
    topic.assignments = [(0, vec![1, 2, 3])].into();
    topic.configs.push(("cleanup.policy".to_owned(), Some("compact".to_owned())));
    three.create(topic);
    three.sim.run_for(Duration::from_secs(1));

    let (sim, clients) = (three.sim.clone(), three.clients.clone());
    let nodes = Vec::from_iter(three.nodes.iter().map(Server::node));
    let addresses = Vec::from_iter(three.nodes.iter().map(|it| it.address().to_string()));
    three.sim.run_until(async move {
        let log_at = |address: &str| {
            let given = [("bootstrap.servers", address)];
            let base = BaseConfig::from_properties(&properties(given)).unwrap();
            base.thread(&ClientThread::on(&clients)).topic_log("table")
        };
        let (log, seen) = open(log_at(&addresses[0])).await;

        nodes[1..].iter().for_each(|other| sim.set_link(nodes[0], *other, false));
        sim.driver().sleep(Duration::from_secs(20)).await;
        let (writer, _) = open(log_at(&addresses[1])).await;
        writer.write(LogEntry::put("a", "1")).await.unwrap();
        assert!(seen.entries().is_empty(), "the reader still follows the deposed leader");

        log.read_to_end().await.unwrap();
        assert_eq!(seen.entries(), ["a=1"]);
    });
}

#[test]
fn a_recreated_topic_or_a_panic_of_the_callback_stops_the_log() {
    play(7, &[], async |ClientFixture { base, runtime, .. }| {
        let (log, seen) = open(base.topic_log("table")).await;
        log.write(LogEntry::put("a", "1")).await.unwrap();
        base.admin().build().unwrap().delete_topic("table").await.unwrap();
        let (new_log, _) = open(base.topic_log("table")).await;
        new_log.write_all([LogEntry::put("b", "1"), LogEntry::put("c", "1")]).await.unwrap();
        runtime.sleep(Duration::from_secs(3)).await;
        assert_eq!(seen.entries(), ["a=1"]);
        let error = log.write(LogEntry::put("a", "2")).await.unwrap_err();
        assert_eq!(error.message(), "topic table was deleted and created again");

        let error =
            base.topic_log("table").open(|_| panic!("a bug in the program")).await.unwrap_err();
        assert_eq!(error.message(), "the callback of the log in topic table panicked");
    });
}

#[test]
fn batches_are_applied_whole_and_once_while_the_node_is_killed() {
    for seed in 0..4 {
        play(seed, &[], async move |scene| {
            let (log, seen) = open(scene.base.topic_log("table").partitions(2)).await;
            let mut writer = log.transactional_writer("leader").await.unwrap();

            let crashes = scene.crash_repeatedly(4);
            let mut rounds = 0;
            while crashes.is_running() {
                let batch = ["a", "b", "c", "d"].map(|key| LogEntry::put(key, rounds.to_string()));
                if writer.write_all(batch).await.is_err() {
                    writer = log.transactional_writer("leader").await.unwrap();
                }
                // The batch must be fully visible or not at all. After a failed write, creating the
                // new writer has resolved the open transaction.
                assert!(
                    [rounds * 4, rounds * 4 + 4].contains(&seen.entries().len()),
                    "seed {seed}"
                );
                rounds = seen.entries().len() / 4;
                scene.runtime.sleep(Duration::from_millis(30)).await;
            }

            let mut counts: BTreeMap<String, usize> = BTreeMap::new();
            for entry in [
                seen.entries(),
                open(scene.base.topic_log("table").partitions(2)).await.1.entries(),
            ]
            .concat()
            {
                *counts.entry(entry).or_default() += 1;
            }
            assert!(rounds > 4 && counts.len() == rounds * 4, "seed {seed}: {rounds} rounds");
            assert!(counts.values().all(|count| *count == 2), "seed {seed}: {counts:?}");
        });
    }
}
