//! Moves partitions between log directories (AlterReplicaLogDirs) under load, and records their
//! final locations.

use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use headwater_protocol::messages::alter_replica_log_dirs_response::AlterReplicaLogDirsResponse;
use headwater_protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;
use headwater_runtime::Random;

use super::codes::is_passing;
use super::{Stage, Switch, Topic};
use crate::client::{Client, Lost};
use crate::history::{Move, PartitionId};

/// The maximum pause between two of the workload's requests to move a partition to another log
/// directory.
const PAUSE: Duration = Duration::from_millis(80);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Moves random partitions between log directories at random intervals, until the workload is
/// stopped. `astray` injects a bug: moves go to the wrong directory.
pub async fn move_about(
    client: Client,
    switch: Switch,
    topic: Topic,
    directories: Vec<String>,
    astray: bool,
) {
    let mut random = Random::new(client.runtime.random_u64());
    while switch.stage() == Stage::Running {
        client.pause(PAUSE).await;
        let partition = random.below(topic.partitions as u64) as i32;
        let place = PartitionId { topic: topic.id, partition };
        let chosen = random.below(directories.len() as u64) as usize;
        let path = directories[(chosen + usize::from(astray)) % directories.len()].clone();
        // Ignore a lost AlterReplicaLogDirs response; the history then treats the partition's log
        // directory as unknown.
        let _ = request_move(&client, &topic, place, &directories[chosen], path).await;
    }
}

async fn request_move(
    client: &Client,
    topic: &Topic,
    place: PartitionId,
    directory: &str,
    path: String,
) -> Result<(), Lost> {
    let mut connection = client.connect().await?;

    let incarnation = client.history.borrow().incarnation();
    let moved = Move { incarnation, directory: directory.to_owned(), taken: false };
    client.history.borrow_mut().partition(place).moved = Some(moved.clone());

    let topics = vec![AlterReplicaLogDirTopic {
        name: topic.name.clone(),
        partitions: vec![place.partition],
    }];
    let dirs = vec![AlterReplicaLogDir { path, topics }];
    let answer: AlterReplicaLogDirsResponse =
        connection.ask(2, &AlterReplicaLogDirsRequest { dirs }).await?;
    let Some(found) = answer.results.first().and_then(|topic| topic.partitions.first()) else {
        return Err(Lost("an empty response".to_owned()));
    };
    let code = ErrorCode::from_code(found.error_code);

    client.tell(format_args!("{place} moves to {}: {}", moved.directory, code.name()));
    let mut history = client.history.borrow_mut();
    match code {
        ErrorCode::None => {
            history.counts.moves += 1;
            history.partition(place).moved = Some(Move { taken: true, ..moved });
        }
        // Tolerate REPLICA_NOT_AVAILABLE: the replica's log does not exist yet, or no longer
        // exists.
        ErrorCode::ReplicaNotAvailable => {}
        code if is_passing(code) => {}
        code => {
            let what = format!("AlterReplicaLogDirs returned {}", code.name());
            history.unexplained.push(what);
        }
    }

    Ok(())
}

/// Waits until no move is in progress, and records the log directories of these topics' partitions.
///
/// # Errors
/// [`Lost`] if the node does not respond.
pub async fn look(client: &Client, topics: &[Topic]) -> Result<(), Lost> {
    let request = DescribeLogDirsRequest { topics: None };
    let answer = loop {
        let answer: DescribeLogDirsResponse = client.ask(4, &request).await?;
        let mut partitions =
            answer.results.iter().flat_map(|it| &it.topics).flat_map(|topic| &topic.partitions);
        if !partitions.any(|partition| partition.is_future_key) {
            break answer;
        }
        client.runtime.sleep(POLL_INTERVAL).await;
    };
    let mut history = client.history.borrow_mut();
    for topic in topics {
        for partition in 0..topic.partitions {
            let lies = answer.results.iter().filter(|directory| {
                let of_topic = directory.topics.iter().filter(|found| found.name == topic.name);
                of_topic
                    .flat_map(|found| &found.partitions)
                    .any(|found| found.partition_index == partition)
            });
            let lies = lies.map(|directory| directory.log_dir.clone()).collect();
            history.partition(PartitionId { topic: topic.id, partition }).lies = lies;
        }
    }
    Ok(())
}
