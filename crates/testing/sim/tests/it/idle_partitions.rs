//! Fetches skip the idle partitions of their sessions, and still miss none of their changes.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};
use headwater_base::{
    AclOperation, ErrorCode, NodeId, Offset, PartitionIndex, PlantedBug, TopicPartition,
};
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, NewTopic, ResourceType,
};
use headwater_client::{Admin, Consumer, Producer, Record};
use headwater_sim::server::{Roles, Server, Shape};
use headwater_storage::partition::Partition;

use crate::three::{TOPIC, ThreeNodes};

const SECOND: Duration = Duration::from_secs(1);
/// The default of `replica.lag.time.max.ms`.
const MAX_LAG: Duration = Duration::from_secs(30);
const IDLE_TOPIC: &str = "idle";
const IDLE_PARTITIONS: i32 = 20;

/// Node 1 is the only controller. Node 2 leads all partitions, and node 3 follows.
fn cluster(settings: &[(&str, &str)]) -> ThreeNodes {
    let roles = Roles {
        voters: vec![1],
        brokers: vec![1, 2, 3],
        static_voters: false,
        features: [].into(),
    };
    let three = ThreeNodes::with_roles(1, PlantedBug::Nothing, &roles, |_| Shape {
        cores: 1,
        directories: 1,
        overrides: settings
            .iter()
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect(),
        transaction_version: 0,
    });

    for (name, partitions) in [(TOPIC, 1), (IDLE_TOPIC, IDLE_PARTITIONS)] {
        let assignments = (0..partitions).map(|partition| (partition, vec![2, 3])).collect();
        three.create(NewTopic { assignments, ..NewTopic::new(name) });
    }
    three.sim.run_for(3 * SECOND);
    three
}

fn name(topic: &str, partition: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(partition) }
}

fn replica(node: &Server, topic: &str, partition: i32) -> Arc<Partition> {
    node.broker().unwrap().partitions.partition(&name(topic, partition)).unwrap()
}

fn producer(three: &ThreeNodes, acks: &str) -> Producer {
    let mut settings = three.client();
    settings.insert("acks".to_owned(), acks.to_owned());
    settings.insert("enable.idempotence".to_owned(), "false".to_owned());
    Producer::from_properties(&three.clients, &settings).unwrap()
}

/// A consumer of all partitions of both topics.
fn consumer(three: &ThreeNodes, max_wait_ms: u32) -> Consumer {
    let mut settings = three.client();
    settings.insert("auto.offset.reset".to_owned(), "earliest".to_owned());
    settings.insert("fetch.max.wait.ms".to_owned(), max_wait_ms.to_string());
    let consumer = Consumer::from_properties(&three.clients, &settings).unwrap();

    let idle = (0..IDLE_PARTITIONS).map(|partition| name(IDLE_TOPIC, partition));
    consumer.assign(idle.chain([name(TOPIC, 0)]).collect());
    consumer
}

/// Runs a test's clients on their node.
fn run(three: ThreeNodes, test: impl AsyncFnOnce(&ThreeNodes) + 'static) {
    three.sim.clone().run_until(async move { test(&three).await });
}

fn is_follower_in_sync(three: &ThreeNodes) -> bool {
    let leader = replica(&three.nodes[1], TOPIC, 0);
    leader.isr().contains(&NodeId(3)) && !leader.has_pending_isr_change()
}

#[test]
fn followers_and_consumers_read_no_idle_partition() {
    run(cluster(&[]), async |three| {
        let reads_of_idle_partitions = || -> u64 {
            let replicas =
                (0..IDLE_PARTITIONS).map(|index| replica(&three.nodes[1], IDLE_TOPIC, index));
            replicas.map(|replica| replica.counts().fetch_requests).sum()
        };
        let (producer, consumer) = (producer(three, "all"), consumer(three, 500));
        assert!(consumer.poll(3 * SECOND).await.unwrap().is_empty());

        let before = reads_of_idle_partitions();
        for _ in 0..50 {
            producer.send(Record::new(TOPIC, "value")).await.unwrap();
            assert_eq!(consumer.poll(SECOND).await.unwrap().len(), 1);
        }
        assert!(consumer.poll(3 * SECOND).await.unwrap().is_empty());

        assert!(before > 0, "the first fetches of a session read every partition");
        assert_eq!(reads_of_idle_partitions(), before);
    });
}

#[test]
fn a_record_in_an_idle_partition_ends_the_waiting_fetches() {
    for (acks, mode) in [("all", "disk"), ("1", "disk"), ("all", "memory")] {
        let settings = [("replica.fetch.wait.max.ms", "5000"), ("headwater.acks.all", mode)];
        run(cluster(&settings), async move |three| {
            let (producer, consumer) = (producer(three, acks), consumer(three, 5_000));
            producer.send(Record::new(IDLE_TOPIC, "first").with_partition(0)).await.unwrap();
            assert_eq!(consumer.poll(10 * SECOND).await.unwrap().len(), 1);

            for partition in [7, 0, 19] {
                assert!(consumer.poll(12 * SECOND).await.unwrap().is_empty());
                let began = three.sim.elapsed();
                producer
                    .send(Record::new(IDLE_TOPIC, "next").with_partition(partition))
                    .await
                    .unwrap();
                assert_eq!(consumer.poll(10 * SECOND).await.unwrap().len(), 1);

                let took = three.sim.elapsed() - began;
                assert!(took < SECOND / 5, "acks={acks}, {mode}, partition {partition}: {took:?}");
            }
        });
    }
}

#[test]
fn an_idle_follower_gets_the_high_watermark_and_the_log_start_offset() {
    run(cluster(&[]), async |three| {
        let follower = replica(&three.nodes[2], TOPIC, 0);
        producer(three, "all").send(Record::new(TOPIC, "value")).await.unwrap();
        three.clients.sleep(SECOND).await;
        assert_eq!(follower.standing().unwrap().high_watermark, Offset(1));

        // DeleteRecords responds once the follower has reported its new log start offset.
        three.clients.sleep(5 * SECOND).await;
        let admin = Admin::from_properties(&three.clients, &three.client()).unwrap();
        let began = three.sim.elapsed();
        assert_eq!(admin.delete_records(vec![(name(TOPIC, 0), 1)]).await.remove(0).1.unwrap(), 1);
        assert!(three.sim.elapsed() - began < SECOND);
        assert_eq!(follower.extent(), (Offset(1), Offset(1)));
    });
}

#[test]
fn the_lag_of_an_idle_follower_counts_from_its_last_fetch() {
    for silence_before_record in [Duration::ZERO, 20 * SECOND] {
        run(cluster(&[]), async move |three| {
            let producer = producer(three, "1");
            three.clients.sleep(2 * MAX_LAG).await;

            three.sim.set_link(three.nodes[1].node(), three.nodes[2].node(), false);
            let cut = three.sim.elapsed();
            three.clients.sleep(silence_before_record).await;
            producer.send(Record::new(TOPIC, "value")).await.unwrap();

            while is_follower_in_sync(three) && three.sim.elapsed() - cut < 2 * MAX_LAG {
                three.clients.sleep(SECOND / 10).await;
            }
            let took = three.sim.elapsed() - cut;
            assert!(took.abs_diff(MAX_LAG) < SECOND, "it left the ISR after {took:?}");
        });
    }
}

fn topic_acl(name: &str, operation: AclOperation, permission: AclPermissionType) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: name.to_owned(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: "User:ANONYMOUS".to_owned(),
            host: "*".to_owned(),
            operation,
            permission_type: permission,
        },
    }
}

/// Lets a consumer idle on `topic`, which it may read by a wildcard, and expects a denial after
/// `revoke`. The consumer may still describe the topic, so only a fetch can tell it.
fn assert_denied_after(topic: &'static str, revoke: impl AsyncFnOnce(&Admin) + 'static) {
    let three = cluster(&[
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("allow.everyone.if.no.acl.found", "true"),
    ]);
    three.create(NewTopic { assignments: [(0, vec![2, 3])].into(), ..NewTopic::new(topic) });

    run(three, async move |three| {
        let admin = Admin::from_properties(&three.clients, &three.client()).unwrap();
        let acls = vec![
            topic_acl("*", AclOperation::Read, AclPermissionType::Allow),
            topic_acl(topic, AclOperation::Describe, AclPermissionType::Allow),
        ];
        assert!(admin.create_acls(acls).await.unwrap().iter().all(|(_, created)| created.is_ok()));

        let consumer = consumer(three, 500);
        consumer.assign(vec![name(topic, 0)]);
        assert!(consumer.poll(3 * SECOND).await.unwrap().is_empty());

        revoke(&admin).await;
        let denial = consumer.poll(2 * SECOND).await.map(|batch| batch.len()).unwrap_err();
        assert!(denial.is(ErrorCode::TopicAuthorizationFailed), "{denial}");
    });
}

#[test]
fn a_deny_ends_the_reading_of_an_idle_partition() {
    assert_denied_after("payments", async |admin| {
        let deny = topic_acl("payments", AclOperation::Read, AclPermissionType::Deny);
        admin.create_acls(vec![deny]).await.unwrap().remove(0).1.unwrap();
    });
}

#[test]
fn the_protection_of_shared_names_ends_the_reading_of_an_idle_partition() {
    assert_denied_after("_schemas", async |admin| {
        let protect = AlterConfig {
            name: "headwater.acl.protect.shared.names".to_owned(),
            operation: AlterOperation::Set,
            value: Some("true".to_owned()),
        };
        let changes = vec![(ConfigResource::new(ResourceType::Broker, ""), vec![protect])];
        admin.incremental_alter_configs(changes, false).await.remove(0).1.unwrap();
    });
}
