//! Reads the batches of one partition as they are stored, without decompressing them.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_client::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use headwater_client::{
    Admin, Error as ClientError, ErrorCode, Request, Runtime, Target, TopicPartition, Uuid,
};
use headwater_protocol::Records;
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchError, BatchView, Scratch, batches};

use crate::error::{Error, Result};

const FETCH_BYTES: i32 = 1024 * 1024;
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a request is retried.
pub(crate) const RETRY_TIMEOUT: Duration = Duration::from_secs(60);
/// How long an unknown topic is retried. The leader has already listed the topic's offsets, so a
/// lasting error means that the topic was deleted.
const UNKNOWN_TOPIC_TIMEOUT: Duration = Duration::from_secs(5);
pub(crate) const RETRY_INTERVAL: Duration = Duration::from_millis(100);
const MAX_MARKER_BYTES: usize = 1024;

/// A handle to one partition's log in a cluster: the partition's name and topic id, and the admin
/// client that accesses it.
#[derive(Clone, Copy)]
pub struct PartitionLog<'a> {
    pub runtime: &'a Runtime,
    pub admin: &'a Admin,
    pub name: &'a TopicPartition,
    pub topic_id: Uuid,
}

/// The batches of one Fetch response.
pub(crate) struct Fetched {
    fetch_offset: i64,
    bytes: Vec<u8>,
    /// The first offsets and the producer ids of aborted transactions, in ascending order.
    aborted: Vec<(i64, i64)>,
}

pub(crate) struct FetchedBatch<'a> {
    pub batch: BatchView<'a>,
    /// Whether the batch is neither a transaction marker nor part of a transaction that the
    /// response lists as aborted.
    pub is_visible: bool,
}

impl Fetched {
    pub(crate) fn size(&self) -> u64 {
        self.bytes.len() as u64
    }

    /// Parses the complete batches in the fetched data and verifies their checksums. At least one
    /// of them ends after the fetch offset.
    pub(crate) fn batches(&self) -> Result<Vec<FetchedBatch<'_>>> {
        let mut found = Vec::new();
        let mut next_offset = self.fetch_offset;
        let mut aborted = self.aborted.iter().peekable();
        let mut aborting = BTreeSet::new();
        for batch in batches(&self.bytes) {
            let batch = match batch.and_then(|batch| batch.verify_crc().map(|()| batch)) {
                Ok(batch) => batch,
                Err(BatchError::Truncated { .. }) => break,
                Err(error) => return Err(invalid_batch(next_offset, error)),
            };
            next_offset = batch.next_offset().0;
            while let Some((_, producer_id)) = aborted.next_if(|(first, _)| *first < next_offset) {
                aborting.insert(*producer_id);
            }
            if is_abort_marker(&batch) {
                aborting.remove(&batch.producer_id.0);
            }
            let is_aborted = batch.is_transactional() && aborting.contains(&batch.producer_id.0);
            found.push(FetchedBatch { batch, is_visible: !batch.is_control() && !is_aborted });
        }
        if next_offset <= self.fetch_offset {
            return Err(invalid_batch(self.fetch_offset, "it is incomplete"));
        }
        Ok(found)
    }
}

pub(crate) fn invalid_batch(offset: i64, cause: impl std::fmt::Display) -> Error {
    Error::Refused(format!("the batch at offset {offset} is invalid: {cause}."))
}

pub(crate) fn is_abort_marker(batch: &BatchView<'_>) -> bool {
    let marker = || {
        let mut space = Vec::new();
        let record = batch
            .records(&mut Scratch::default(), &mut space, MAX_MARKER_BYTES)
            .ok()?
            .next()?
            .ok()?;
        TransactionMarker::parse(record.key?, record.value?)
    };
    batch.is_control() && marker().is_some_and(|marker| !marker.commit)
}

pub(crate) fn check_code(code: i16, message: Option<String>) -> headwater_client::Result<()> {
    match ErrorCode::from_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(ClientError::api(code, message)),
    }
}

/// Creates the retriable error for a Fetch response that has no data, for example because the
/// request was throttled.
pub(crate) fn no_data() -> ClientError {
    ClientError::api(ErrorCode::RequestTimedOut, Some("its leader returns no data.".to_owned()))
}

/// How long a partition read is retried after `error`. During mirroring, the retries also delay the
/// other partitions.
fn retry_timeout(error: &ClientError) -> Duration {
    // A lookup of the leader reports a deleted topic by its name.
    let is_unknown =
        error.is(ErrorCode::UnknownTopicId) || error.is(ErrorCode::UnknownTopicOrPartition);
    if is_unknown { UNKNOWN_TOPIC_TIMEOUT } else { RETRY_TIMEOUT }
}

pub(crate) fn truncated(offset: i64) -> Error {
    Error::Refused(format!(
        "it was truncated: records before offset {offset} that were copied are no longer in its \
         log."
    ))
}

impl PartitionLog<'_> {
    pub(crate) fn leader(&self) -> Target {
        Target::Leader(self.name.topic.clone(), self.name.partition.0)
    }

    pub(crate) async fn list_offset(
        &self,
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> Result<i64> {
        let listed =
            self.admin.list_offsets(vec![(self.name.clone(), spec)], isolation).await.pop();
        Ok(listed.ok_or_else(no_data)?.1?.offset)
    }

    /// Visits the batches that have any of these offsets.
    pub(crate) async fn for_each(
        &self,
        mut offsets: Range<i64>,
        isolation: IsolationLevel,
        mut visit: impl FnMut(&FetchedBatch<'_>) -> Result<ControlFlow<()>>,
    ) -> Result<()> {
        while !offsets.is_empty() {
            for it in self.fetch(offsets.start, -1, isolation).await?.batches()? {
                // Check the base offset only for message format v2, because the header of an older
                // compressed batch has only its last offset.
                if (it.batch.magic == 2 && it.batch.base_offset.0 >= offsets.end)
                    || visit(&it)?.is_break()
                {
                    return Ok(());
                }
                offsets.start = it.batch.next_offset().0;
            }
        }
        Ok(())
    }

    /// Fetches from an offset before the log end. `last_epoch` is the leader epoch of the batch
    /// that was read before it, or -1.
    pub(crate) async fn fetch(
        &self,
        fetch_offset: i64,
        last_epoch: i32,
        isolation: IsolationLevel,
    ) -> Result<Fetched> {
        let partitions = vec![FetchPartition {
            partition: self.name.partition.0,
            fetch_offset,
            partition_max_bytes: FETCH_BYTES,
            ..FetchPartition::default()
        }];
        let request = FetchRequest {
            max_bytes: FETCH_BYTES,
            isolation_level: i8::from(isolation == IsolationLevel::ReadCommitted),
            topics: vec![FetchTopic {
                topic: self.name.topic.clone(),
                topic_id: self.topic_id,
                partitions,
            }],
            ..FetchRequest::default()
        };

        let fetched = self
            .call_leader(&request, |response| {
                let data = response
                    .responses
                    .into_iter()
                    .flat_map(|it| it.partitions)
                    .next()
                    .ok_or_else(no_data)?;
                check_code(data.error_code, None)?;
                let aborted = data.aborted_transactions.iter().flatten();
                let mut aborted =
                    Vec::from_iter(aborted.map(|it| (it.first_offset, it.producer_id)));
                aborted.sort_unstable();
                match data.records {
                    Records::Bytes(bytes) if !bytes.is_empty() => {
                        Ok(Fetched { fetch_offset, bytes, aborted })
                    }
                    _ => Err(no_data()),
                }
            })
            .await?;

        if BatchView::parse(&fetched.bytes).is_ok_and(|first| first.leader_epoch.0 != last_epoch) {
            self.check_not_truncated(fetch_offset, last_epoch).await?;
        }
        Ok(fetched)
    }

    /// Detects log truncation (KIP-320): fails unless the log still contains the records of
    /// `leader_epoch` up to `offset`.
    pub(crate) async fn check_not_truncated(&self, offset: i64, leader_epoch: i32) -> Result<()> {
        if leader_epoch < 0 {
            return Ok(());
        }
        let partitions = vec![OffsetForLeaderPartition {
            partition: self.name.partition.0,
            current_leader_epoch: -1,
            leader_epoch,
        }];
        let topics = vec![OffsetForLeaderTopic { topic: self.name.topic.clone(), partitions }];
        let epoch_end = self
            .call_leader(&OffsetForLeaderEpochRequest { replica_id: -1, topics }, |response| {
                let found = response
                    .topics
                    .into_iter()
                    .flat_map(|it| it.partitions)
                    .next()
                    .ok_or_else(no_data)?;
                check_code(found.error_code, None).map(|()| found.end_offset)
            })
            .await?;
        if epoch_end < offset { Err(truncated(offset)) } else { Ok(()) }
    }

    pub(crate) async fn call_leader<R: Request, T>(
        &self,
        request: &R,
        read: impl Fn(R::Response) -> headwater_client::Result<T>,
    ) -> Result<T> {
        let start = self.runtime.now();
        loop {
            match self
                .admin
                .call_once(&self.leader(), request, REQUEST_TIMEOUT)
                .await
                .and_then(&read)
            {
                Err(error)
                    if error.retriable() && self.runtime.now() < start + retry_timeout(&error) =>
                {
                    self.runtime.sleep(RETRY_INTERVAL).await
                }
                outcome => return Ok(outcome?),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_of_a_deleted_topic_is_retried_only_briefly() {
        let timeouts = [
            ErrorCode::UnknownTopicId,
            ErrorCode::UnknownTopicOrPartition,
            ErrorCode::NotLeaderOrFollower,
        ]
        .map(|code| retry_timeout(&ClientError::api(code, None)).as_secs());
        assert_eq!(timeouts, [5, 5, 60]);
    }
}
