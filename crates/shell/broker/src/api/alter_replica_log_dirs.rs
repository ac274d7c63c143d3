//! AlterReplicaLogDirs (key 34), versions 1–2: moves partitions between the node's log directories
//! (KIP-113).
//!
//! Version 2 uses the flexible encoding. A successful response only means that the replica moves
//! have started; DescribeLogDirs shows their progress.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, PartitionIndex, Resource, TopicPartition};
use headwater_log::names;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_replica_log_dirs_request::AlterReplicaLogDirsRequest;
use headwater_protocol::messages::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult, AlterReplicaLogDirsResponse,
};
use headwater_storage::log_directory::LogDirectory;
use headwater_storage::moves;

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;

pub const ROW: Row = Row { key: ApiKey::AlterReplicaLogDirs, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AlterReplicaLogDirsRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);
    let allowed = request.allows(AclOperation::Alter, Resource::Cluster);

    Ok(request.answerer.later(async move {
        // If a partition is listed twice, the last directory applies, as in Kafka.
        let mut wanted: BTreeMap<(String, i32), String> = BTreeMap::new();
        for directory in message.dirs {
            for topic in &directory.topics {
                for index in &topic.partitions {
                    wanted.insert((topic.name.clone(), *index), directory.path.clone());
                }
            }
        }

        let broker = &broker;
        let outcomes = wanted.iter().map(|((topic, index), path)| async move {
            match allowed {
                true => alter(broker, topic, *index, path).await,
                false => Err(ErrorCode::ClusterAuthorizationFailed),
            }
        });
        let outcomes = join_all(outcomes).await;

        let mut results: Vec<AlterReplicaLogDirTopicResult> = Vec::new();
        for (((topic_name, index), path), outcome) in wanted.into_iter().zip(outcomes) {
            // Log a failed move only for an authorized client; the authorizer has already logged a
            // denial.
            if let (true, Err(code)) = (allowed, outcome) {
                tracing::warn!(topic = %topic_name, partition = index, %path, code = code.name(),
                    "Unable to alter log dirs");
            }

            let partition = AlterReplicaLogDirPartitionResult {
                partition_index: index,
                error_code: outcome.err().unwrap_or(ErrorCode::None).code(),
            };
            match results.last_mut() {
                Some(last) if last.topic_name == topic_name => last.partitions.push(partition),
                _ => results.push(AlterReplicaLogDirTopicResult {
                    topic_name,
                    partitions: vec![partition],
                }),
            }
        }

        AlterReplicaLogDirsResponse { results, ..AlterReplicaLogDirsResponse::default() }
    }))
}

async fn alter(broker: &Arc<Broker>, topic: &str, index: i32, path: &str) -> Result<(), ErrorCode> {
    let name = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    if names::future_folder_name(&name, 0).is_none() {
        return Err(ErrorCode::InvalidTopicException);
    }
    let target = find_online(broker, path)?;
    if broker.config.current().is_cordoned(&target.path) {
        return Err(ErrorCode::InvalidReplicaAssignment);
    }
    match broker.replica(topic, index) {
        Ok(partition) => moves::alter(&broker.storage, &partition, &target).await,
        // The partition does not exist yet. Remember the target directory, so that the partition is
        // created there.
        Err(ErrorCode::UnknownTopicOrPartition) => {
            broker.data.prefer(name, &target);
            Err(ErrorCode::UnknownTopicOrPartition)
        }
        // This broker has no replica yet. Remember the target directory, because a reassignment may
        // be about to add one.
        Err(ErrorCode::NotLeaderOrFollower) => {
            broker.data.prefer(name, &target);
            Err(ErrorCode::ReplicaNotAvailable)
        }
        Err(code) => Err(code),
    }
}

fn find_online(broker: &Broker, path: &str) -> Result<Arc<LogDirectory>, ErrorCode> {
    let is_wanted =
        |configured: &String| broker.runtime.absolute(Path::new(configured)).to_str() == Some(path);
    match broker.data.all().find(|directory| is_wanted(&directory.path)) {
        Some(directory) if directory.failure().is_none() => Ok(Arc::clone(directory)),
        None if !broker.data.unreadable().iter().any(is_wanted) => Err(ErrorCode::LogDirNotFound),
        _ => Err(ErrorCode::KafkaStorageError),
    }
}
