//! Fetches current replica assignments, and proposes new ones for `--generate`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_client::Admin;
use headwater_protocol::messages::describe_cluster_response::DescribeClusterBroker;

use super::plan::{Replica, doubled, listed, version, written};
use super::{execution, failed, operation};
use crate::console::{Console, Stop, Thrown};
use crate::java::{hash_order, partition_hash};
use crate::json::{Decode, Json};
use crate::json_file;

/// Partitions and their replicas.
pub(super) type Assignments = BTreeMap<TopicPartition, Vec<i32>>;

fn unknown(message: String) -> Stop {
    let thrown =
        Thrown::new("org.apache.kafka.common.errors.UnknownTopicOrPartitionException", message);
    thrown.wrapped("java.util.concurrent.ExecutionException").into()
}

/// The replica assignments of all partitions of these topics.
pub(super) async fn places(admin: &Admin, topics: BTreeSet<String>) -> Result<Assignments, Stop> {
    let names: Vec<String> = topics.into_iter().collect();
    let mut places = Assignments::new();
    for (name, description) in admin.describe_topics(&names).await.map_err(execution)? {
        let description = match description {
            Ok(description) => description,
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {
                return Err(unknown(format!("Topic {name} not found.")));
            }
            Err(error) => return Err(execution(error).into()),
        };
        for it in description.partitions {
            let partition =
                TopicPartition { topic: name.clone(), partition: PartitionIndex(it.index) };
            places.insert(partition, it.replicas);
        }
    }
    Ok(places)
}

/// The replica assignments of these partitions, which must all exist.
pub(super) async fn places_of(
    admin: &Admin,
    partitions: &[TopicPartition],
) -> Result<Assignments, Stop> {
    let mut places = places(admin, partitions.iter().map(|it| it.topic.clone()).collect()).await?;
    places.retain(|partition, _| partitions.contains(partition));
    let missing = partitions.iter().filter(|it| !places.contains_key(it)).collect();
    let missing: Vec<String> = hash_order(missing, |it| partition_hash(it))
        .into_iter()
        .map(TopicPartition::to_string)
        .collect();
    if missing.is_empty() {
        Ok(places)
    } else {
        Err(unknown(format!("Unable to find partition: {}", missing.join(", "))))
    }
}

/// A replica's current log directory, and its future one during a move.
#[derive(Clone, Debug, Default)]
pub(super) struct Directories {
    pub(super) current: Option<String>,
    pub(super) future: Option<String>,
}

/// Fetches the log directories of replicas from their brokers.
pub(super) async fn directories(
    admin: &Admin,
    replicas: &[Replica],
) -> Result<BTreeMap<Replica, Directories>, Stop> {
    let brokers: BTreeSet<i32> = replicas.iter().map(|(broker, _)| *broker).collect();
    let brokers: Vec<i32> = brokers.into_iter().collect();
    let partitions: Vec<TopicPartition> =
        replicas.iter().map(|(_, partition)| partition.clone()).collect();
    let mut found: BTreeMap<Replica, Directories> =
        replicas.iter().map(|replica| (replica.clone(), Directories::default())).collect();
    for (broker, answer) in admin.describe_log_dirs(&brokers, Some(&partitions)).await {
        // Skip failed log directories, which report no replicas.
        for directory in answer.map_err(execution)?.into_iter().filter(|it| it.error_code == 0) {
            for topic in directory.topics {
                for it in topic.partitions {
                    let partition = PartitionIndex(it.partition_index);
                    let partition = TopicPartition { topic: topic.name.clone(), partition };
                    let Some(known) = found.get_mut(&(broker, partition)) else { continue };
                    let place =
                        if it.is_future_key { &mut known.future } else { &mut known.current };
                    *place = Some(directory.log_dir.clone());
                }
            }
        }
    }
    Ok(found)
}

/// Formats assignments as a plan with the replicas' current log directories. Brokers that are down
/// are not queried.
pub(super) async fn current(admin: &Admin, places: &Assignments) -> Result<Json, Stop> {
    let live = admin.describe_cluster(false).await.map_err(execution)?.brokers;
    let replicas: Vec<Replica> = places
        .iter()
        .flat_map(|(partition, replicas)| {
            replicas.iter().map(|broker| (*broker, partition.clone()))
        })
        .filter(|(broker, _)| live.iter().any(|it| it.broker_id == *broker))
        .collect();
    let found = directories(admin, &replicas).await?;
    let known =
        found.into_iter().filter_map(|(replica, it)| Some((replica, it.current?))).collect();
    Ok(written(places, &known))
}

/// Parses the topics of `--topics-to-move-json-file`.
fn topics(text: &str) -> Result<Vec<String>, Thrown> {
    let json = json_file::read(text, operation("The input string is not a valid JSON"))?;
    version(&json)?;
    let mut topics = Vec::new();
    for entry in json.get("topics").map_or(Ok(&[][..]), Json::items)? {
        match entry.member("topic")? {
            Json::String(topic) => topics.push(topic.clone()),
            other => {
                let class = "com.fasterxml.jackson.databind.JsonMappingException";
                return Err(Thrown::new(
                    class,
                    format!("Expected `String` value, received {other}"),
                ));
            }
        }
    }
    Ok(topics)
}

/// Proposes a reassignment plan (`--generate`).
pub(super) async fn generate(
    admin: &Admin,
    text: &str,
    brokers: &str,
    rack_aware: bool,
    console: &mut Console,
) -> Result<(), Stop> {
    let mut ids: Vec<i32> = Vec::new();
    // Ignore trailing commas in the broker list, as Java's `split` does.
    for word in brokers.trim_end_matches(',').split(',') {
        let wrong = || {
            Thrown::new("java.lang.NumberFormatException", format!("For input string: \"{word}\""))
        };
        ids.push(word.parse().map_err(|_| wrong())?);
    }
    let twice = doubled(&ids);
    if !twice.is_empty() {
        return Err(
            failed(format!("Broker list contains duplicate entries: {}", listed(&twice))).into()
        );
    }

    let topics = topics(text)?;
    let twice = doubled(&topics);
    if !twice.is_empty() {
        let message =
            format!("List of topics to reassign contains duplicate entries: {}", listed(&twice));
        return Err(failed(message).into());
    }

    let places = places(admin, topics.into_iter().collect()).await?;
    let cluster = admin.describe_cluster(false).await.map_err(execution)?;
    let brokers: Vec<_> =
        cluster.brokers.into_iter().filter(|it| ids.contains(&it.broker_id)).collect();
    let without = brokers.iter().filter(|broker| broker.rack.is_none()).count();
    if rack_aware && without != 0 && without != brokers.len() {
        let message = "Not all brokers have rack information. Add --disable-rack-aware in command \
                       line to make replica assignment without rack information.";
        return Err(operation(message).into());
    }

    let proposed = propose(&places, &brokers, rack_aware)?;
    console.line(format!(
        "Current partition replica assignment\n{}\n",
        current(admin, &places).await?
    ));
    console.line(format!(
        "Proposed partition reassignment configuration\n{}",
        written(&proposed, &BTreeMap::new())
    ));
    Ok(())
}

/// Assigns each topic's partitions to the brokers round-robin, with replicas in different racks
/// where possible.
fn propose(
    places: &Assignments,
    brokers: &[DescribeClusterBroker],
    rack_aware: bool,
) -> Result<Assignments, Thrown> {
    let refused = |message| {
        Thrown::new("org.apache.kafka.common.errors.InvalidReplicationFactorException", message)
    };
    if brokers.is_empty() {
        let message =
            "All brokers are currently fenced, or have all their log directories cordoned.";
        return Err(refused(message.to_owned()));
    }

    let mut proposed = Assignments::new();
    let mut factors: BTreeMap<&str, usize> = BTreeMap::new();
    for (partition, replicas) in places {
        let factor = *factors.entry(&partition.topic).or_insert(replicas.len());
        if factor > brokers.len() {
            let message = format!(
                "The target replication factor of {factor} cannot be reached because only {} \
                 broker(s) are registered or some brokers have all their log directories cordoned.",
                brokers.len()
            );
            return Err(refused(message));
        }

        let first = usize::try_from(partition.partition.0).unwrap_or_default() % brokers.len();
        let mut rest: Vec<&DescribeClusterBroker> =
            brokers[first..].iter().chain(&brokers[..first]).collect();
        let mut chosen: Vec<&DescribeClusterBroker> = Vec::new();
        while chosen.len() < factor {
            let elsewhere =
                |it: &&DescribeClusterBroker| !chosen.iter().any(|other| other.rack == it.rack);
            let at = if rack_aware { rest.iter().position(elsewhere) } else { None };
            chosen.push(rest.remove(at.unwrap_or(0)));
        }
        proposed.insert(partition.clone(), chosen.iter().map(|broker| broker.broker_id).collect());
    }

    Ok(proposed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_are_placed_in_different_racks() {
        let broker = |broker_id: i32, rack: &str| DescribeClusterBroker {
            broker_id,
            rack: Some(rack.to_owned()),
            ..DescribeClusterBroker::default()
        };
        let brokers = [broker(1, "a"), broker(2, "a"), broker(3, "b")];
        let places: Assignments = (0..3)
            .map(|index| {
                (
                    TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(index) },
                    vec![1, 2],
                )
            })
            .collect();
        let proposed = |rack_aware| {
            propose(&places, &brokers, rack_aware).expect("places").into_values().collect()
        };
        let (aware, not_aware): (Vec<Vec<i32>>, Vec<Vec<i32>>) = (proposed(true), proposed(false));
        assert_eq!(aware, [[1, 3], [2, 3], [3, 1]]);
        assert_eq!(not_aware, [[1, 2], [2, 3], [3, 1]]);
        assert!(propose(&places, &brokers[..1], true).is_err());
    }
}
