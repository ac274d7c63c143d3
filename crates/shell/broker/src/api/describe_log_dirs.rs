//! DescribeLogDirs (key 35), versions 1–5: the replicas in the node's log directories (KIP-113).
//!
//! Version 2 is the first flexible version. Version 3 adds a top-level error code, version 4 the
//! total and usable bytes (KIP-827), and version 5 whether a directory is cordoned (KIP-1066).
//!
//! The sizes of idle logs are read from disk, so the work runs on the directories' background
//! threads.
//!
//! Extension: reserved topic names request a report instead (`integrity_report.rs`,
//! `tier_report.rs`), or ask about the erasure of a key (`erasure.rs`).

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::extensions::integrity_report::TOPIC as REPORT_TOPIC;
use headwater_base::extensions::tier_report::TOPIC as TIER_TOPIC;
use headwater_base::{AclOperation, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_log_dirs_request::{
    DescribableLogDirTopic, DescribeLogDirsRequest,
};
use headwater_protocol::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResponse, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use headwater_storage::log_directory::LogDirectory;
use headwater_storage::moves::Move;
use headwater_storage::partition::Partition;

use super::{ApiHandler, Close, Reply, Request, Row, erasure, integrity_report, tier_report};
use crate::broker::Broker;
use crate::concurrent::join_all;

pub const ROW: Row = Row { key: ApiKey::DescribeLogDirs, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeLogDirsRequest = request.decode(body)?;
    if let Some(reply) = erasure::answer(request, message.topics.as_deref().unwrap_or_default()) {
        return Ok(reply);
    }
    if !request.allows(AclOperation::Describe, Resource::Cluster) {
        let error_code = ErrorCode::ClusterAuthorizationFailed.code();
        let answer = DescribeLogDirsResponse { error_code, ..DescribeLogDirsResponse::default() };
        return Ok(request.answerer.now(&answer));
    }

    if message.topics.iter().flatten().any(|it| it.topic == REPORT_TOPIC) {
        let results =
            integrity_report::sections(request.broker, &partitions(request.broker, message.topics));
        return Ok(request
            .answerer
            .now(&DescribeLogDirsResponse { results, ..Default::default() }));
    }

    let broker = Arc::clone(request.broker);
    if message.topics.iter().flatten().any(|it| it.topic == TIER_TOPIC) {
        let wanted = partitions(&broker, message.topics.filter(|topics| topics.len() > 1));
        return Ok(request.answerer.later(async move {
            let io = broker.cold_reads.clone();
            let results = io.run(move || tier_report::sections(&broker, &wanted)).await;
            DescribeLogDirsResponse { results, ..DescribeLogDirsResponse::default() }
        }));
    }

    Ok(request.answerer.later(async move {
        let wanted = partitions(&broker, message.topics).into_iter();
        let wanted: Arc<Vec<_>> =
            Arc::new(wanted.map(|partition| ReplicaLocation::find(&broker, partition)).collect());

        let described = broker.data.all().map(|directory| {
            let of_job = Arc::clone(directory);
            let wanted = Arc::clone(&wanted);
            let broker_of_job = Arc::clone(&broker);
            directory.background.run(move || describe(&broker_of_job, &of_job, &wanted))
        });
        let mut results = join_all(described).await;
        results
            .extend(broker.data.unreadable().iter().map(|path| offline(absolute(&broker, path))));

        DescribeLogDirsResponse { results, ..DescribeLogDirsResponse::default() }
    }))
}

/// A replica's current directory and its move, if any. Looked up once before any directory is
/// described; otherwise a move that completes meanwhile would appear neither in progress nor
/// complete.
struct ReplicaLocation {
    partition: Arc<Partition>,
    holder: Arc<LogDirectory>,
    moving: Option<Arc<Move>>,
}

impl ReplicaLocation {
    fn find(broker: &Broker, partition: Arc<Partition>) -> Self {
        // Read the pending move before the current directory: a move stays listed until the
        // partition is in its target directory, so this order cannot miss it.
        let moving = broker.storage.moves.of(&partition);
        let holder = partition.directory();
        let moving = moving.filter(|moving| !Arc::ptr_eq(&moving.target, &holder));
        Self { partition, holder, moving }
    }
}

/// The requested partitions that this broker hosts; all of them if the topic list is null.
fn partitions(broker: &Broker, topics: Option<Vec<DescribableLogDirTopic>>) -> Vec<Arc<Partition>> {
    let Some(topics) = topics else { return broker.partitions.all() };
    let mut wanted: BTreeMap<String, BTreeSet<i32>> = BTreeMap::new();
    for topic in topics {
        wanted.entry(topic.topic).or_default().extend(topic.partitions);
    }
    let known =
        wanted.iter().filter_map(|(name, indexes)| Some((broker.partitions.topic(name)?, indexes)));
    let found = known.flat_map(|(topic, indexes)| {
        let index = |index: &i32| usize::try_from(*index).ok();
        let of_topic = indexes.iter().filter_map(index);
        of_topic.filter_map(|index| topic.partitions.get(index)?.clone()).collect::<Vec<_>>()
    });
    found.collect()
}

fn absolute(broker: &Broker, path: &str) -> String {
    broker.runtime.absolute(Path::new(path)).display().to_string()
}

fn offline(log_dir: String) -> DescribeLogDirsResult {
    let error_code = ErrorCode::KafkaStorageError.code();
    DescribeLogDirsResult { error_code, log_dir, ..DescribeLogDirsResult::default() }
}

fn describe(
    broker: &Broker,
    directory: &Arc<LogDirectory>,
    wanted: &[ReplicaLocation],
) -> DescribeLogDirsResult {
    let path = absolute(broker, &directory.path);
    if directory.failure().is_some() {
        return offline(path);
    }

    let space = match broker.runtime.disk_space(Path::new(&directory.path)) {
        Ok(space) => space,
        Err(error) => {
            if let Some(unlogged) = directory.admit_line() {
                tracing::warn!(
                    dir = %directory.path,
                    %error,
                    unlogged,
                    "cannot read the free space of the log directory"
                );
            }
            return offline(path);
        }
    };

    let mut topics: Vec<DescribeLogDirsTopic> = Vec::new();
    for ReplicaLocation { partition, holder, moving } in wanted {
        let here = Arc::ptr_eq(holder, directory).then(|| size(partition)).flatten();
        let current = here.map(|size| described(partition, size, 0, false));

        let future = moving.as_ref().filter(|moving| Arc::ptr_eq(&moving.target, directory));
        let future = future.and_then(|moving| {
            // If the move between log directories has just completed, report the future replica
            // with the full log size and no lag.
            let Some((end, bytes)) = moving.standing() else {
                return size(partition).map(|size| described(partition, size, 0, true));
            };
            let lag = partition.extent().1 - end;
            Some(described(partition, i64::try_from(bytes).unwrap_or(i64::MAX), lag, true))
        });

        for described in [current, future].into_iter().flatten() {
            match topics.last_mut() {
                Some(last) if last.name == partition.name.topic => last.partitions.push(described),
                _ => topics.push(DescribeLogDirsTopic {
                    name: partition.name.topic.clone(),
                    partitions: vec![described],
                }),
            }
        }
    }

    DescribeLogDirsResult {
        error_code: ErrorCode::None.code(),
        log_dir: path,
        topics,
        total_bytes: i64::try_from(space.total).unwrap_or(i64::MAX),
        usable_bytes: i64::try_from(space.usable).unwrap_or(i64::MAX),
        is_cordoned: broker.knows_cordons() && broker.config.current().is_cordoned(&directory.path),
    }
}

/// Builds the DescribeLogDirs entry for one replica. Only a future replica can have offset lag,
/// because the current one has all committed records.
fn described(
    partition: &Partition,
    partition_size: i64,
    offset_lag: i64,
    is_future_key: bool,
) -> DescribeLogDirsPartition {
    let partition_index = partition.name.partition.0;
    DescribeLogDirsPartition { partition_index, partition_size, offset_lag, is_future_key }
}

fn size(partition: &Partition) -> Option<i64> {
    match partition.size_bytes() {
        Ok(size) => i64::try_from(size).ok(),
        Err(error) => {
            tracing::warn!(partition = %partition.name, %error, "cannot read the size of the log");
            None
        }
    }
}
