//! `--verify`: checks whether a reassignment plan has completed.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, TopicPartition};
use headwater_client::Admin;

use super::generate::{Assignments, Directories, directories};
use super::plan::{Plan, Replica};
use super::{execution, joined, throttles};
use crate::console::{Console, Stop, Thrown};

/// The state of a replica's move to its target log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MoveState {
    /// The replica is in none of the broker's log directories.
    Missing,
    /// The move is in progress.
    Active { current: String, future: String },
    /// The replica is in another directory and is not moving.
    Cancelled { current: String },
    /// The replica is in the target directory.
    Done,
}

/// Returns the state of the log directory move for each replica that the reassignment plan assigns
/// to a specific log directory.
pub(super) async fn moving(
    admin: &Admin,
    plan: &Plan,
) -> Result<BTreeMap<Replica, MoveState>, Stop> {
    let replicas: Vec<Replica> = plan.directories.keys().cloned().collect();
    let mut found = directories(admin, &replicas).await?;
    let state = |(replica, target): (&Replica, &String)| {
        let Directories { current, future } = found.remove(replica).unwrap_or_default();
        let state = match (current, future) {
            (None, _) => MoveState::Missing,
            (Some(current), Some(future)) => MoveState::Active { current, future },
            (Some(current), None) if current == *target => MoveState::Done,
            (Some(current), None) => MoveState::Cancelled { current },
        };
        (replica.clone(), state)
    };
    Ok(plan.directories.iter().map(state).collect())
}

fn describe_move((broker, partition): &Replica, state: &MoveState, target: &str) -> String {
    let replica = format!("{partition}-{broker}");
    match state {
        MoveState::Missing => format!(
            "Partition {partition} is not found in any live log dir on broker {broker}. There is \
             likely an offline log directory on the broker."
        ),
        MoveState::Active { future, .. } if future == target => {
            format!("Reassignment of replica {replica} is still in progress.")
        }
        MoveState::Active { future, .. } => {
            format!(
                "Partition {partition} on broker {broker} is being moved to log dir {future} \
                 instead of {target}."
            )
        }
        MoveState::Cancelled { current } => {
            format!(
                "Partition {partition} on broker {broker} is not being moved from log dir \
                 {current} to {target}."
            )
        }
        MoveState::Done => format!("Reassignment of replica {replica} completed successfully."),
    }
}

pub(super) async fn verify(
    admin: &Admin,
    plan: &Plan,
    preserve_throttles: bool,
    console: &mut Console,
) -> Result<(), Stop> {
    let ongoing = admin.list_partition_reassignments(None).await.map_err(execution)?;
    let rest: Vec<&TopicPartition> = plan
        .partitions
        .iter()
        .map(|(partition, _)| partition)
        .filter(|partition| !ongoing.iter().any(|(other, _)| other == *partition))
        .collect();
    let now =
        replicas(admin, rest.iter().map(|partition| partition.topic.clone()).collect()).await?;
    if let Some(thrown) = rest.iter().find_map(|partition| one_too_far(partition, &now)) {
        return Err(thrown.into());
    }

    console.line("Status of partition reassignment:");
    // A partition that the plan lists twice is reported once, with its last entry.
    let wanted: BTreeMap<&TopicPartition, &Vec<i32>> =
        plan.partitions.iter().map(|(partition, replicas)| (partition, replicas)).collect();
    for (partition, target) in wanted {
        if ongoing.iter().any(|(other, _)| other == partition) {
            console.line(format!("Reassignment of partition {partition} is still in progress."));
            continue;
        }
        let current = now.get(partition).map_or(&[][..], Vec::as_slice);
        if current == target.as_slice() {
            console.line(format!("Reassignment of partition {partition} is completed."));
        } else {
            let (current, target) = (joined(current), joined(target));
            console.line(format!(
                "There is no active reassignment of partition {partition}, but replica set is \
                 {current} rather than {target}."
            ));
        }
    }

    let states = moving(admin, plan).await?;
    let lines: Vec<String> = states
        .iter()
        .map(|(replica, state)| describe_move(replica, state, &plan.directories[replica]))
        .collect();
    console.line(lines.join("\n"));

    let moves = states.values().any(|state| matches!(state, MoveState::Active { .. }));
    if ongoing.is_empty() && !moves && !preserve_throttles {
        throttles::clear(admin, plan, console).await?;
    }
    Ok(())
}

/// Returns the `IndexOutOfBoundsException` that Kafka's tool throws if a partition index equals the
/// topic's partition count. Kafka tolerates other nonexistent partitions.
fn one_too_far(partition: &TopicPartition, now: &Assignments) -> Option<Thrown> {
    let count = now.keys().filter(|it| it.topic == partition.topic).count();
    let message = || format!("Index {count} out of bounds for length {count}");
    (count > 0 && usize::try_from(partition.partition.0) == Ok(count))
        .then(|| Thrown::new("java.lang.IndexOutOfBoundsException", message()))
}

/// The replica assignments of these topics. Unknown topics are skipped.
async fn replicas(admin: &Admin, topics: BTreeSet<String>) -> Result<Assignments, Stop> {
    let mut found = Assignments::new();
    let names: Vec<String> = topics.into_iter().collect();
    for (name, description) in admin.describe_topics(&names).await.map_err(execution)? {
        let description = match description {
            Ok(description) => description,
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => continue,
            Err(error) => return Err(execution(error).into()),
        };
        for it in description.partitions {
            let partition = headwater_base::PartitionIndex(it.index);
            found.insert(TopicPartition { topic: name.clone(), partition }, it.replicas);
        }
    }
    Ok(found)
}
