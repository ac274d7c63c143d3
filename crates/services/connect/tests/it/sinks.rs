//! Tests of sink tasks that write only part of a batch, or whose consumer positions have become
//! invalid, and of consumers whose topic a rename has ended.

use headwater_client::admin::{NewTopic, TopicOrigins};
use headwater_client::shared::{SharedConsumer, SharedProducer};
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_connector_api::Fields;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair};
use headwater_connector_api::tables::{NEW_TOPIC, RENAMED};
use serde_json::json;

use crate::connectors::with;
use crate::gaps::open_gaps;
use crate::support::{
    Worker, admin, block_on, broker, committed_values, eventually, numbers, options, produce,
};

fn stored(name: &str) -> Vec<String> {
    with(name, |system| system.stored.clone())
}

#[test]
fn a_slow_sink_commits_pauses_restarts_and_rebalances_without_repeating_a_record() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let values = numbers(0..100);
    produce(&broker, "t", &Vec::from_iter(values.iter().map(String::as_str)));
    produce(&broker, "other", &["x"]);
    worker.put_sink("slow", "t", json!({"request.ms": 1000}));
    eventually(|| worker.first_offset("slow")["kafka_offset"].as_i64() > Some(0), true);
    worker.ask("PUT /connectors/slow/pause");
    worker.await_states("slow", &["PAUSED"]);
    let count = stored("slow").len();
    eventually(|| worker.first_offset("slow"), json!({"kafka_offset": count}));
    worker.ask("PUT /connectors/slow/resume");
    block_on(async {
        let mut member = SharedConsumer::builder(broker.bootstrap_servers())
            .group("connect-slow")
            .commit_by_hand()
            .set("auto.offset.reset", "earliest")
            .build()
            .unwrap();
        member.subscribe(["other"]).await.unwrap();
        member.next().await.unwrap();
        member.close().await.unwrap();
    });
    let count = stored("slow").len();
    eventually(|| stored("slow").len() > count, true);
    worker.put_sink("slow", "t", json!({"request.ms": 0}));
    eventually(|| stored("slow"), values);
}

#[test]
fn an_outage_or_a_bad_record_in_a_put_repeats_no_record_and_no_dead_letter() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "t", &["1", "{", r#""refused""#, "2", "3", "[", "4"]);
    with("midway", |system| system.capacity = Some(2));
    let mut settings = json!({
        "request.ms": 0,
        "value.converter": "JsonConverter",
        "value.converter.schemas.enable": false
    });
    worker.put_sink("intolerant", "t", settings.clone());
    settings["errors.tolerance"] = "all".into();
    settings["errors.deadletterqueue.topic.name"] = "dead".into();
    worker.put_sink("midway", "t", settings);
    eventually(|| with("midway", |system| system.starts >= 3), true);
    assert_eq!(worker.first_offset("midway"), json!({"kafka_offset": 4}));
    with("midway", |system| system.capacity = None);
    eventually(|| worker.first_offset("midway"), json!({"kafka_offset": 7}));
    assert_eq!(stored("midway"), ["1", "2", "3", "4"]);
    assert_eq!(committed_values(&broker, "dead"), ["{", r#""refused""#, "["]);
    worker.await_states("intolerant", &["FAILED"]);
    assert_eq!(
        (worker.first_offset("intolerant"), stored("intolerant").len()),
        (json!({"kafka_offset": 1}), 1)
    );
}

#[test]
fn the_marks_of_a_topic_with_key_versions_are_not_delivered() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    let hash = "8839251e19f21bbf80715c9aa867f310";
    let empty = || Record { value: None, ..Record::new("t", "").with_partition(0) };

    produce(&broker, "t", &["a"]);
    for record in [
        empty().with_header("headwater-erased", hash),
        empty().with_header("headwater-erased", hash).with_key(format!("headwater-erased:{hash}")),
        Record::new("t", "b").with_partition(0).with_header("headwater-erased", hash),
        empty().with_header("headwater-versions", format!("{hash}=3!")),
    ] {
        block_on(producer.send(record)).unwrap();
    }

    worker.put_sink("marks", "t", json!({}));
    eventually(|| worker.first_offset("marks"), json!({"kafka_offset": 5}));
    assert_eq!(stored("marks"), ["a", "b"]);
}

#[test]
fn a_recreated_topic_is_read_from_its_start_and_deleted_records_are_counted() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let admin = admin(&broker);
    produce(&broker, "t", &["a", "b"]);
    worker.put_sink("gaps", "t", json!({"consumer.override.allow.auto.create.topics": false}));
    eventually(|| worker.first_offset("gaps"), json!({"kafka_offset": 2}));
    worker.ask("PUT /connectors/gaps/pause");
    worker.await_states("gaps", &["PAUSED"]);
    block_on(admin.delete_topic("t")).unwrap();
    block_on(admin.create_topic(NewTopic::new("t"))).unwrap();
    produce(&broker, "t", &["c", "d", "e"]);
    worker.ask("PUT /connectors/gaps/resume");
    eventually(|| worker.first_offset("gaps"), json!({"kafka_offset": 3}));
    assert_eq!(stored("gaps").concat(), "abcde");

    worker.ask("PUT /connectors/gaps/stop");
    eventually(|| block_on(admin.describe_group("connect-gaps")).unwrap().members.len(), 0);
    produce(&broker, "t", &["f", "g", "h"]);
    let partition = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
    let delete = admin.run(async move |admin| admin.delete_records(vec![(partition, 5)]).await);
    assert!(block_on(delete).unwrap().iter().all(|(_, outcome)| outcome.is_ok()));
    worker.ask("PUT /connectors/gaps/resume");
    eventually(|| stored("gaps").concat(), "abcdeh".to_owned());
    assert_eq!(worker.tasks("gaps", "gauges"), json!([{"missed_offsets": 2}]));
    assert!(
        worker.tasks("gaps", "warnings").to_string().contains("Offsets 3 to 4 of t-0 were deleted")
    );
    eventually(
        || open_gaps(&worker, "gaps", &["subject", "kind"]),
        json!([["t", "topic-recreated"], ["t", "records-deleted"]]),
    );
}

#[test]
fn the_outage_of_a_buffering_sink_ends_when_it_accepts_the_failed_record() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "t", &["a"]);
    with("archiving", |system| (system.withholds, system.is_down) = (true, true));
    worker.put_sink("archiving", "t", json!({}));
    eventually(|| worker.tasks("archiving", "retrying")[0].is_string(), true);
    with("archiving", |system| system.is_down = false);
    eventually(|| worker.tasks("archiving", "retrying"), json!([null]));
}

#[test]
fn a_sink_subscribes_by_a_pattern_in_the_syntax_of_java() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "shop-returns", &["unwanted"]);
    produce(&broker, "shop.orders", &["wanted"]);
    worker.put_sink("quoted", "", json!({"topics.regex": r"\Qshop.\E[a-z]+"}));
    eventually(|| stored("quoted"), vec!["wanted".to_owned()]);
}

#[test]
fn a_running_sink_soon_reads_an_added_partition() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    produce(&broker, "growing", &["old"]);
    worker.put_sink("grown", "growing", json!({}));
    eventually(|| stored("grown"), vec!["old".to_owned()]);

    block_on(admin(&broker).create_partitions("growing", 2)).unwrap();
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    block_on(producer.send(Record::new("growing", "new").with_partition(1))).unwrap();
    eventually(|| stored("grown"), vec!["old".to_owned(), "new".to_owned()]);
}

#[test]
fn the_gap_of_a_rename_stays_open_while_a_consumer_reads_only_the_former_topic() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let admin = admin(&broker);
    let commit = |topic: &str| {
        let partition = TopicPartition { topic: topic.into(), partition: PartitionIndex(0) };
        let offsets = vec![(partition, 0.into())];
        block_on(admin.alter_group_offsets("application", offsets)).unwrap();
    };
    for topic in ["former", "present"] {
        block_on(admin.create_topic(NewTopic::new(topic))).unwrap();
    }
    commit("former");
    worker.put_sink("former-reader", "former", json!({}));

    let gap = Gap::new(GapSubject::Topic("former".to_owned()), RENAMED, "A table was renamed.")
        .repaired_by(Repair::Verification)
        .with_details(Fields::new().with(NEW_TOPIC, "present"));
    let repair = format!("POST /connectors/renaming/gaps/{}/repair", gap.id());
    with("renaming", |system| system.gap = Some(gap));
    worker.put_source("renaming", json!({}));
    eventually(|| open_gaps(&worker, "renaming", &["kind"]), json!([["renamed"]]));

    let repair_fails_with = |reason: &str| {
        worker.ask(&repair);
        let failure = || open_gaps(&worker, "renaming", &["repair_error"])[0][0].clone();
        eventually(|| failure().is_string(), true);
        assert!(failure().to_string().contains(reason), "{}", failure());
    };
    repair_fails_with("The sink former-reader reads former and not present");

    worker.put_sink("former-reader", "", json!({"topics.regex": "former|present"}));
    repair_fails_with("The consumer group application reads former and not present");

    // The repair now reaches the verification, which this source does not support.
    commit("present");
    repair_fails_with("can be verified");
}

#[test]
fn a_restored_topic_is_a_gap_even_without_a_new_record() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let admin = admin(&broker);
    produce(&broker, "t", &["after the backup"]);
    let id = block_on(admin.describe_topic("t")).unwrap().id;
    worker.put_sink("restored", "t", json!({}));
    eventually(
        || {
            committed_values(&broker, "_headwater-connect-offsets")
                .concat()
                .contains(&id.to_string())
        },
        true,
    );

    worker.ask("PUT /connectors/restored/stop");
    eventually(|| block_on(admin.describe_group("connect-restored")).unwrap().members.len(), 0);
    block_on(admin.delete_topic("t")).unwrap();
    let origins = TopicOrigins::default().of_copy(id, &[0]).to_string();
    let configs = vec![(TopicOrigins::SETTING.to_owned(), Some(origins))];
    block_on(admin.create_topic(NewTopic { configs, ..NewTopic::new("t") })).unwrap();

    worker.ask("PUT /connectors/restored/resume");
    eventually(|| open_gaps(&worker, "restored", &["kind"]), json!([["topic-restored"]]));
}

#[test]
fn a_transform_that_shortens_a_primary_key_is_a_gap() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    for (topic, columns) in [("simple", &["id"][..]), ("composite", &["id", "tenant"])] {
        let fields = Vec::from_iter(columns.iter().map(|it| json!({"field": it, "type": "int32"})));
        let schema = json!({"type": "struct", "name": format!("{topic}.Key"), "fields": fields});
        let key = json!({"schema": schema, "payload": {"id": 1, "tenant": 2}}).to_string();
        block_on(admin(&broker).create_topic(NewTopic::new(topic))).unwrap();
        block_on(producer.send(Record::new(topic, "row").with_key(key))).unwrap();
    }

    let settings = json!({
        "key.converter": "JsonConverter",
        "transforms": "id",
        "transforms.id.type": "org.apache.kafka.connect.transforms.ExtractField$Key",
        "transforms.id.field": "id",
    });
    worker.put_sink("shortened", "simple,composite", settings);
    eventually(|| stored("shortened").len(), 2);
    eventually(
        || open_gaps(&worker, "shortened", &["subject", "kind"]),
        json!([["composite", "partial-key"]]),
    );
}

#[test]
fn a_commit_within_a_transaction_is_reported_until_the_sink_has_caught_up() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    let values = numbers(0..30);
    produce(&broker, "t", &Vec::from_iter(values.iter().map(String::as_str)));
    with("early", |system| (system.commits_early, system.capacity) = (true, Some(15)));
    worker.put_sink(
        "early",
        "t",
        json!({"request.ms": 0, "consumer.override.max.poll.records": 10}),
    );

    // The report outlasts the restarts of the task.
    eventually(|| with("early", |system| system.starts >= 3), true);
    assert_eq!(worker.tasks("early", "gauges"), json!([{"partial_transaction": 1}]));

    with("early", |system| system.capacity = None);
    eventually(|| worker.tasks("early", "gauges"), json!([null]));
    assert_eq!(stored("early"), values);
}
