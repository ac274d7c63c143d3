//! DeleteRecords (key 21), versions 0–2: advances log start offsets (KIP-107).
//!
//! Version 2 uses the flexible encoding. An offset of −1 deletes up to the high watermark.
//!
//! Difference from Kafka: the new offsets are written to `log-start-offset-checkpoint` before the
//! response, so that a crash does not bring the records back. Kafka writes that file once a minute.
//!
//! Followers learn the new log start offset in their next fetch and confirm it in the one after.
//! The response waits for all followers on live brokers, up to the request timeout.
//!
//! Extension: an offset from `accept_loss_offset` deletes only a damaged range, also in a compacted
//! or internal topic. The response does not wait for the followers. It also needs ALTER on the
//! cluster, because only the client checks that no other replica has the range.
//!
//! Extension: a topic with `headwater.delete.protection=true` gets POLICY_VIOLATION, except for a
//! damaged range, whose records are lost already.
//!
//! Extension: [`ERASE_OFFSET`] erases one key (`erasure.rs`). In a topic with key versions, any other
//! deletion first waits until marks keep the versions of its keys.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::extensions::accepted_loss_end;
use headwater_base::{AclOperation, LeaderEpoch, Offset, Resource};
use headwater_controller::{delete_protection, tiered};
use headwater_key_marks::requests::{ERASE_OFFSET, Erase};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_records_request::DeleteRecordsRequest;
use headwater_protocol::messages::delete_records_response::{
    DeleteRecordsPartitionResult, DeleteRecordsResponse, DeleteRecordsTopicResult,
};
use headwater_runtime::Tick;
use headwater_storage::partition::Partition;

use super::topic_names::is_internal;
use super::{ApiHandler, Close, Reply, Request, Row, erasure};
use crate::broker::Broker;
use crate::replication::isr::eligible;

pub const ROW: Row = Row { key: ApiKey::DeleteRecords, decides: ApiHandler::Broker(handle) };

/// The low watermark and error code of one partition.
#[derive(Clone, Copy)]
struct Outcome {
    low_watermark: Offset,
    error: ErrorCode,
}

impl From<ErrorCode> for Outcome {
    fn from(error: ErrorCode) -> Self {
        Self { low_watermark: Offset::NONE, error }
    }
}

type Outcomes = BTreeMap<(String, i32), Outcome>;

/// A partition whose local log start offset was advanced to `start`.
#[derive(Clone)]
struct Deletion {
    partition: Arc<Partition>,
    start: Offset,
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DeleteRecordsRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);

    let erase = message.topics.iter().find_map(|topic| Erase::parse(&topic.name));
    let names = message.topics.iter().map(|topic| topic.name.as_str());
    let names = names.filter(|name| Erase::parse(name).is_none());
    let denied = request.peer.denied_topics(AclOperation::Delete, names);
    let mut partitions = message.topics.iter().flat_map(|topic| &topic.partitions);
    let may_accept_loss = partitions.any(|it| accepted_loss_end(it.offset).is_some())
        && request.allows(AclOperation::Alter, Resource::Cluster);

    let patience = Duration::from_millis(u64::try_from(message.timeout_ms).unwrap_or(0));
    let deadline = broker.runtime.now() + patience;

    Ok(request.answerer.later(async move {
        // If a partition is listed twice, the last offset applies, as in Kafka.
        let mut wanted: BTreeMap<(String, i32), Offset> = BTreeMap::new();
        for topic in &message.topics {
            for partition in &topic.partitions {
                wanted.insert(
                    (topic.name.clone(), partition.partition_index),
                    Offset(partition.offset),
                );
            }
        }

        let mut outcomes = Outcomes::new();
        let mut deletions = Vec::new();
        for ((topic, index), offset) in wanted {
            if denied.contains(&topic) {
                outcomes.insert((topic, index), ErrorCode::TopicAuthorizationFailed.into());
                continue;
            }

            if let Some(end) = accepted_loss_end(offset.0) {
                let outcome = match may_accept_loss {
                    true => accept_loss(&broker, &topic, index, end).await,
                    false => Err(ErrorCode::ClusterAuthorizationFailed),
                };
                outcomes.insert((topic, index), outcome.unwrap_or_else(Outcome::from));
                continue;
            }

            if let Some(erase) = erase.filter(|_| offset.0 == ERASE_OFFSET) {
                let marked = erasure::erase(&broker, (&topic, index), erase, deadline).await;
                let done = |low_watermark| Outcome { low_watermark, error: ErrorCode::None };
                outcomes.insert((topic, index), marked.map_or_else(Outcome::from, done));
                continue;
            }

            match delete(&broker, (&topic, index), offset, deadline).await {
                Ok(deletion) => deletions.push(deletion),
                Err(error) => drop(outcomes.insert((topic, index), error.into())),
            }
        }

        checkpoint_log_starts(deletions.clone(), &mut outcomes).await;
        for deletion in deletions {
            let name = (deletion.partition.name.topic.clone(), deletion.partition.name.partition.0);
            if let Entry::Vacant(outcome) = outcomes.entry(name) {
                outcome.insert(deletion.everywhere(&broker, deadline).await);
            }
        }

        answer(outcomes)
    }))
}

async fn delete(
    broker: &Broker,
    (topic, index): (&str, i32),
    offset: Offset,
    deadline: Tick,
) -> Result<Deletion, ErrorCode> {
    let partition = broker.partition(topic, index);
    if is_internal(topic) && !matches!(partition, Err(ErrorCode::UnknownTopicOrPartition)) {
        return Err(ErrorCode::InvalidTopicException);
    }
    let partition = partition?;

    tiered::check_deletion(&broker.image(), topic).map_err(|error| error.code)?;
    delete_protection::check_deletion(&broker.image(), topic).map_err(|error| error.code)?;

    let offset = partition.prepare_deletion(&broker.runtime, offset, deadline).await?;
    let start = partition.delete_records(offset)?;
    Ok(Deletion { partition, start })
}

async fn accept_loss(
    broker: &Broker,
    topic: &str,
    index: i32,
    end: Offset,
) -> Result<Outcome, ErrorCode> {
    let partition = broker.partition(topic, index)?;
    let (low_watermark, _) = partition.extent();
    partition.directory().background.run(move || partition.accept_loss(end)).await?;
    Ok(Outcome { low_watermark, error: ErrorCode::None })
}

impl Deletion {
    /// Waits until the other replicas have also advanced their log start offsets.
    async fn everywhere(self, broker: &Broker, deadline: Tick) -> Outcome {
        let look = || self.partition.wait_for_deletion(self.start, &eligible(broker));
        let waited = match look() {
            Ok((low_watermark, None)) => return Outcome { low_watermark, error: ErrorCode::None },
            Ok((low_watermark, Some(ticket))) => {
                match broker.runtime.timeout_at(deadline, ticket).await {
                    Ok(deleted) => deleted.unwrap_or(Err(ErrorCode::NotLeaderOrFollower)),
                    Err(_) => return Outcome { low_watermark, error: ErrorCode::RequestTimedOut },
                }
            }
            Err(error) => Err(error),
        };
        match waited.and_then(|()| look()) {
            // Return at least the new log start offset as the low watermark: a replica that has
            // just come online has not reported its own yet.
            Ok((lowest, _)) => {
                Outcome { low_watermark: lowest.max(self.start), error: ErrorCode::None }
            }
            Err(error) => error.into(),
        }
    }
}

/// Checkpoints the new log start offsets, with one write per directory.
async fn checkpoint_log_starts(deletions: Vec<Deletion>, outcomes: &mut Outcomes) {
    let mut moved: Vec<Arc<Partition>> = deletions.into_iter().map(|it| it.partition).collect();
    while let Some(first) = moved.first() {
        let directory = first.directory();
        let (here, elsewhere): (Vec<_>, Vec<_>) =
            moved.into_iter().partition(|it| Arc::ptr_eq(&it.directory(), &directory));
        moved = elsewhere;

        let disk = Arc::clone(&directory.disk);
        let of_job = Arc::clone(&directory);
        let partitions = here.clone();
        let write = move || {
            // First wait for any abandoned switch to a future replica to roll back. A crash during
            // that switch would promote the future replica, which has the old log start offset.
            partitions.iter().for_each(|it| drop(it.reshaping()));
            of_job.checkpoints.write_starts(&*disk, partitions)
        };
        let written = directory.io.run(write).await.map_err(|error| {
            directory.checkpoint_failed(&error, "a checkpoint of the log starts");
            ErrorCode::KafkaStorageError
        });

        for partition in here {
            if written.is_ok() && !Arc::ptr_eq(&partition.directory(), &directory) {
                // The partition has moved to another log directory meanwhile, so checkpoint its log
                // start offset again there.
                moved.push(partition);
                continue;
            }

            // Return an error for a partition that was closed meanwhile: the checkpoint omits it,
            // so its deleted records may reappear.
            let kept = written.and_then(|()| partition.offsets(LeaderEpoch::NONE).map(drop));
            if let Err(why) = kept {
                outcomes
                    .insert((partition.name.topic.clone(), partition.name.partition.0), why.into());
            }
        }
    }
}

fn answer(outcomes: Outcomes) -> DeleteRecordsResponse {
    let mut topics: Vec<DeleteRecordsTopicResult> = Vec::new();
    for ((topic, partition_index), outcome) in outcomes {
        let partition = DeleteRecordsPartitionResult {
            partition_index,
            low_watermark: outcome.low_watermark.0,
            error_code: outcome.error.code(),
        };
        match topics.last_mut() {
            Some(last) if last.name == topic => last.partitions.push(partition),
            _ => topics.push(DeleteRecordsTopicResult { name: topic, partitions: vec![partition] }),
        }
    }
    DeleteRecordsResponse { topics, ..DeleteRecordsResponse::default() }
}
