//! Tests with several registry instances that share one schemas topic.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::time::Duration;

use headwater_client::shared::{GroupEvent, GroupMember, LogEntry, SharedAdmin, TopicLog};
use headwater_test_broker::TestBroker;
use serde_json::json;

use crate::support::{Instance, block_on, options, topic};

/// Registers a schema for each of 15 subjects at every instance, all at once, and returns the ids.
fn register_concurrently(instances: &[Instance]) -> Vec<i64> {
    std::thread::scope(|scope| {
        let register = |(index, instance): (usize, _)| {
            scope.spawn(move || {
                let id = |number| {
                    Instance::register(
                        instance,
                        &format!("s{index}-{number}"),
                        &format!("f{index}_{number}"),
                    )
                    .ok()["id"]
                        .as_i64()
                };
                (0..15).map(|number| id(number).unwrap()).collect::<Vec<_>>()
            })
        };
        let threads: Vec<_> = instances.iter().enumerate().map(register).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    })
}

#[test]
fn reads_create_nothing() {
    let broker = TestBroker::start().unwrap();
    let registry = Instance::open(&options(broker.bootstrap_servers()));
    assert_eq!(registry.get("/subjects").ok(), json!([]));
    assert_eq!(
        registry.send(&[], "POST /subjects/s/versions", &json!({"schema": "{"})).status,
        422
    );
    let admin = SharedAdmin::builder(broker.bootstrap_servers()).build().unwrap();
    assert!(block_on(admin.list_topics()).unwrap().is_empty());
}

#[test]
fn one_instance_writes_and_another_takes_over() {
    let broker = TestBroker::start().unwrap();
    let mut instances: Vec<_> =
        (0..3).map(|_| Instance::open(&options(broker.bootstrap_servers()))).collect();
    let ids: BTreeSet<i64> = register_concurrently(&instances).into_iter().collect();
    assert_eq!(ids, (1..=45).collect());
    for instance in &instances {
        instance.register("settled", "settled").ok();
        instance.send(&[], "PUT /config/settled", &json!({"compatibility": "NONE"})).ok();
    }
    let leaders: Vec<usize> = (0..3).filter(|index| instances[*index].is_leader()).collect();
    assert_eq!(leaders.len(), 1);
    // Simulate a request forwarded by an instance that wrongly considers this follower the leader.
    let forwarded = ["X-Forward: true".to_owned()];
    instances[(leaders[0] + 1) % 3]
        .send(&forwarded, "PUT /config/settled", &json!({"compatibility": "FULL"}))
        .ok();
    drop(instances.remove(leaders[0]));
    assert_eq!(instances[0].register("after", "after").ok()["id"], 47);
    assert_eq!(instances[1].get("/schemas/ids/47").ok()["subject"], "after");
}

/// Two registry instances in different election groups both become leader, which simulates a
/// deposed leader that has not noticed. They must still assign unique schema ids.
#[test]
fn two_leaders_never_assign_an_id_twice() {
    let broker = TestBroker::start().unwrap();
    let open = |group| {
        Instance::open(
            &options(broker.bootstrap_servers())
                .set("headwater.registry.schema.registry.group.id", group),
        )
    };
    let instances = [open("a"), open("b")];
    let ids: BTreeSet<i64> = register_concurrently(&instances).into_iter().collect();
    assert!(instances.iter().all(Instance::is_leader));
    assert_eq!(ids, (1..=30).collect());
    let records = topic(broker.bootstrap_servers(), Vec::new());
    assert_eq!(records.iter().filter(|(key, _)| key.contains("SCHEMA")).count(), 30);
}

#[test]
fn an_exclusive_writer_is_fenced_by_the_next_and_leaves_no_markers() {
    let broker = TestBroker::start().unwrap();
    block_on(async {
        let log = TopicLog::builder(broker.bootstrap_servers(), "_schemas")
            .open_lazily(|_| ())
            .await
            .unwrap();
        let mut old = log.exclusive_writer("id", LogEntry::delete("old")).await.unwrap();
        assert_eq!(
            old.write_all([LogEntry::put("a", "1"), LogEntry::put("b", "2")]).await.unwrap(),
            1
        );
        let mut new = log.exclusive_writer("id", LogEntry::delete("new")).await.unwrap();
        let error = old.write_all([LogEntry::put("late", "3")]).await.unwrap_err();
        assert!(error.is_fenced() && !error.may_have_been_written(), "{error:?}");
        assert_eq!(new.write_all([LogEntry::put("c", "4")]).await.unwrap(), 4);
    });
}

/// Simulates a Confluent Schema Registry instance with a group member that sends Confluent's
/// metadata. That member's URL sorts last, so it can win the election only through leader
/// eligibility.
fn elect_other_implementation(broker: &TestBroker, port: u16) -> GroupMember {
    let metadata = format!(
        r#"{{"host":"localhost","port":{port},"master_eligibility":true,"scheme":"http","version":1,"leader":false}}"#
    );
    let builder = GroupMember::builder(broker.bootstrap_servers(), "schema-registry", "sr")
        .client_id("sr-1")
        .protocol("v0", metadata);
    let mut other = builder.heartbeat_interval(Duration::from_millis(100)).build().unwrap();
    let elected = async {
        loop {
            if let GroupEvent::Assigned { assignment, .. } = other.next().await.unwrap()
                && String::from_utf8(assignment).unwrap().contains("localhost")
            {
                break;
            }
        }
    };
    block_on(async { tokio::time::timeout(Duration::from_secs(60), elected).await }).unwrap();
    other
}

#[test]
fn an_instance_yields_to_another_implementation() {
    let broker = TestBroker::start().unwrap();
    let registry = Instance::open(&options(broker.bootstrap_servers()));
    registry.register("before", "before").ok();
    assert!(registry.is_leader());
    let other = elect_other_implementation(&broker, 1);
    assert!(!registry.is_leader());
    block_on(other.leave()).unwrap();
    registry.register("after", "after").ok();
    assert!(registry.is_leader());
}

#[test]
fn a_write_does_not_wait_for_a_silent_leader_that_has_been_replaced() {
    for is_deletion in [false, true] {
        let broker = TestBroker::start().unwrap();
        let registry = Instance::open(&options(broker.bootstrap_servers()));
        registry.register("before", "before").ok();

        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let leader = elect_other_implementation(&broker, silent.local_addr().unwrap().port());
        let reply = std::thread::scope(|scope| {
            let write = scope.spawn(|| match is_deletion {
                true => registry.send(&[], "DELETE /subjects/before", &json!(null)),
                false => registry.register("during", "during"),
            });
            let _forwarded = silent.accept().unwrap();
            block_on(leader.leave()).unwrap();
            write.join().unwrap()
        });

        // The former leader may have executed the deletion, so it is not repeated.
        if is_deletion {
            let message = reply.body["message"].as_str().unwrap();
            assert!(message.contains("another instance has replaced it"), "{message}");
            assert_eq!(registry.get("/subjects").ok(), json!(["before"]));
        } else {
            assert_eq!(reply.ok()["id"], 2);
        }
    }
}

#[test]
fn an_instance_is_elected_with_the_brokers_minimum_session_timeout() {
    let broker =
        TestBroker::builder().set("group.min.session.timeout.ms", "20000").start().unwrap();
    let registry = Instance::open(&options(broker.bootstrap_servers()));
    assert_eq!(registry.register("s", "a").ok()["id"], 1);
}

#[test]
fn an_instance_without_its_brokers_does_not_deny_that_an_id_exists() {
    let broker = TestBroker::start().unwrap();
    let registry = Instance::open(&options(broker.bootstrap_servers()));
    assert_eq!(registry.register("s", "a").ok()["id"], 1);

    drop(broker);
    registry.get("/schemas/ids/1").ok();
    // The second request falls into the pause after the failed read.
    for _ in 0..2 {
        assert_eq!(registry.get("/schemas/ids/2").body["error_code"], 50002);
    }
}
