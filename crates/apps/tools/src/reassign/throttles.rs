//! Replication throttles, which are set in broker and topic configurations during a reassignment.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::TopicPartition;
use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_protocol::messages::list_partition_reassignments_response::OngoingPartitionReassignment;

use super::generate::Assignments;
use super::plan::Plan;
use super::{execution, joined, plural};
use crate::console::{Console, Stop};
use crate::java::{hash_order, string_hash};

const LEADER_RATE: &str = "leader.replication.throttled.rate";
const FOLLOWER_RATE: &str = "follower.replication.throttled.rate";
const DIRECTORY_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";
const LEADER_REPLICAS: &str = "leader.replication.throttled.replicas";
const FOLLOWER_REPLICAS: &str = "follower.replication.throttled.replicas";

async fn alter(
    admin: &Admin,
    changes: Vec<(ConfigResource, Vec<AlterConfig>)>,
) -> Result<(), Stop> {
    for (_, result) in admin.incremental_alter_configs(changes, false).await {
        result.map_err(execution)?;
    }
    Ok(())
}

fn set(name: &str, value: String) -> AlterConfig {
    AlterConfig { name: name.to_owned(), operation: AlterOperation::Set, value: Some(value) }
}

fn delete(names: &[&str]) -> Vec<AlterConfig> {
    let one = |name: &&str| AlterConfig {
        name: (*name).to_owned(),
        operation: AlterOperation::Delete,
        value: None,
    };
    names.iter().map(one).collect()
}

fn of_broker(broker: i32) -> ConfigResource {
    ConfigResource::new(ResourceType::Broker, &broker.to_string())
}

/// Clears the throttles on all brokers, because it is unknown which ones took part.
pub(super) async fn clear(admin: &Admin, plan: &Plan, console: &mut Console) -> Result<(), Stop> {
    let cluster = admin.describe_cluster(false).await.map_err(execution)?;
    let mut brokers: BTreeSet<i32> =
        cluster.brokers.iter().map(|broker| broker.broker_id).collect();
    brokers.extend(plan.partitions.iter().flat_map(|(_, replicas)| replicas));
    let brokers = hash_order(brokers.into_iter().collect(), |broker| *broker);
    let s = plural(brokers.len());
    let all = joined(&brokers);
    console.line(format!("Clearing broker-level throttles on broker{s} {all}"));
    let rates = [LEADER_RATE, FOLLOWER_RATE, DIRECTORY_RATE];
    alter(admin, brokers.iter().map(|broker| (of_broker(*broker), delete(&rates))).collect())
        .await?;
    let topics: BTreeSet<&String> =
        plan.partitions.iter().map(|(partition, _)| &partition.topic).collect();
    let topics = hash_order(topics.into_iter().collect(), |topic| string_hash(topic));
    let s = plural(topics.len());
    let all = joined(&topics);
    console.line(format!("Clearing topic-level throttles on topic{s} {all}"));
    let change = |topic: &&String| {
        (
            ConfigResource::new(ResourceType::Topic, topic),
            delete(&[LEADER_REPLICAS, FOLLOWER_REPLICAS]),
        )
    };
    alter(admin, topics.iter().map(change).collect()).await
}

/// The source and destination brokers of a partition's move.
struct Move {
    sources: BTreeSet<i32>,
    destinations: BTreeSet<i32>,
}

/// Sets the inter-broker throttles for the ongoing and the planned moves.
pub(super) async fn between_brokers(
    admin: &Admin,
    ongoing: &[(TopicPartition, OngoingPartitionReassignment)],
    plan: &Plan,
    now: &Assignments,
    rate: i64,
    console: &mut Console,
) -> Result<(), Stop> {
    let mut moves: BTreeMap<TopicPartition, Move> = BTreeMap::new();
    for (partition, it) in ongoing {
        // Subtract the adding replicas from `replicas` to get the brokers from which an ongoing
        // reassignment copies data.
        let destinations: BTreeSet<i32> = it.adding_replicas.iter().copied().collect();
        let sources =
            it.replicas.iter().copied().filter(|broker| !destinations.contains(broker)).collect();
        moves.insert(partition.clone(), Move { sources, destinations });
    }

    for (partition, replicas) in &plan.partitions {
        let sources = match moves.remove(partition) {
            Some(ongoing) => ongoing.sources,
            None => now.get(partition).into_iter().flatten().copied().collect(),
        };
        let destinations =
            replicas.iter().copied().filter(|broker| !sources.contains(broker)).collect();
        moves.insert(partition.clone(), Move { sources, destinations });
    }

    // The leader and follower throttled replicas of each topic, sorted as strings.
    let mut topics: BTreeMap<&str, [BTreeSet<String>; 2]> = BTreeMap::new();
    let mut brokers: BTreeSet<i32> = BTreeSet::new();
    for (partition, it) in &moves {
        let [senders, receivers] = topics.entry(&partition.topic).or_default();
        let text = |broker: &i32| format!("{}:{broker}", partition.partition.0);
        senders.extend(it.sources.iter().map(text));
        receivers.extend(it.destinations.iter().map(text));
        brokers.extend(it.sources.iter().chain(&it.destinations));
    }

    let list = |replicas: BTreeSet<String>| replicas.into_iter().collect::<Vec<_>>().join(",");
    let changes = topics.into_iter().map(|(topic, [senders, receivers])| {
        let changes =
            vec![set(LEADER_REPLICAS, list(senders)), set(FOLLOWER_REPLICAS, list(receivers))];
        (ConfigResource::new(ResourceType::Topic, topic), changes)
    });
    alter(admin, changes.collect()).await?;

    // Throttle only live brokers: a broker that is down cannot be configured, and sends no data.
    let live = admin.describe_cluster(false).await.map_err(execution)?.brokers;
    brokers.retain(|broker| live.iter().any(|it| it.broker_id == *broker));
    let rates = || vec![set(LEADER_RATE, rate.to_string()), set(FOLLOWER_RATE, rate.to_string())];
    alter(admin, brokers.iter().map(|broker| (of_broker(*broker), rates())).collect()).await?;
    console.line(format!("The inter-broker throttle limit was set to {rate} B/s"));
    Ok(())
}

/// Sets the throttle for moves between log directories.
pub(super) async fn between_directories(
    admin: &Admin,
    plan: &Plan,
    rate: i64,
    console: &mut Console,
) -> Result<(), Stop> {
    let brokers: BTreeSet<i32> = plan.directories.keys().map(|(broker, _)| *broker).collect();
    let change = |broker| (of_broker(broker), vec![set(DIRECTORY_RATE, rate.to_string())]);
    alter(admin, brokers.into_iter().map(change).collect()).await?;
    console.line(format!("The replica-alter-dir throttle limit was set to {rate} B/s"));
    Ok(())
}
