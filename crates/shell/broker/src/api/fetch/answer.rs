//! Builds the Fetch response from the read results: which partitions it includes, and how their
//! records are sent.
//!
//! Small ranges are copied into the response; large ones stay file ranges, which the kernel sends
//! from the page cache. An uncached range is first read on an I/O thread, because sending it would
//! block all connections of the core on the disk.

use std::io;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_log::LogSlice;
use headwater_protocol::messages::fetch_response::{
    AbortedTransaction, EpochEndOffset, FetchResponse, FetchableTopicResponse, PartitionData,
};
use headwater_runtime::Runtime;
use headwater_storage::partition::{FetchBound, PartitionRead};

use super::Fetch;
use super::read::Reads;
use crate::api::answer::Encoded;
use crate::api::log_ranges::{COPY_ALL_BYTES, RecordPayload, carry, splice, warm};
use crate::fetch_extension;
use crate::fetch_session::{PartitionRequest, ResponseSummary};
use crate::request::Response;

impl Fetch {
    /// Builds the Fetch response if all its records are in the page cache. Otherwise returns its
    /// arguments, so that the caller can finish with blocking disk reads.
    #[allow(clippy::result_large_err)] // The caller reuses both values.
    pub(super) fn try_answer(self, mut reads: Reads) -> Result<Response, (Self, Reads)> {
        match self.carry(&mut reads, Some(&self.broker.runtime)) {
            Some(records) => Ok(self.encode(&reads, records)),
            None => Err((self, reads)),
        }
    }

    /// Builds the response, on an I/O thread if it needs disk reads or has many partitions.
    pub(super) async fn answer(self, reads: Reads) -> Response {
        let (fetch, reads) = if self.is_long() {
            (self, reads)
        } else {
            match self.try_answer(reads) {
                Ok(response) => return response,
                Err(cold) => cold,
            }
        };
        let io = fetch.broker.cold_reads.clone();
        io.run(move || fetch.warm_answer(reads)).await
    }

    /// Loads every range into the page cache, so that sending the response does not block on the
    /// disk.
    fn warm_answer(self, mut reads: Reads) -> Response {
        let runtime = &self.broker.runtime;
        for (at, read) in reads.partitions.iter_mut().enumerate() {
            let cold =
                |slice: &&LogSlice| !runtime.is_cached(&*slice.file, slice.position, slice.len);
            if let Some(Err(error)) = read.slice.as_ref().filter(cold).map(warm) {
                self.fail(at, read, error);
            }
        }
        let records = self.carry(&mut reads, None).unwrap_or_default();
        self.encode(&reads, records)
    }

    /// Decides for each partition whether to copy its records into the response or send them from
    /// the log file. A failed copy becomes the partition's error. With `cached`, returns `None` if
    /// any records would need a disk read.
    fn carry(&self, reads: &mut Reads, cached: Option<&Runtime>) -> Option<Vec<RecordPayload>> {
        let mut carried = Vec::with_capacity(reads.partitions.len());
        let mut left = COPY_ALL_BYTES;
        for (at, read) in reads.partitions.iter_mut().enumerate() {
            let Some(slice) = &read.slice else {
                carried.push(RecordPayload::Nothing);
                continue;
            };
            carried.push(match carry(slice, &mut left, cached) {
                Ok(one) => one?,
                Err(error) => {
                    self.fail(at, read, error);
                    RecordPayload::Nothing
                }
            });
        }

        for (at, bytes) in reads.filtered.drain(..) {
            carried[at] = RecordPayload::Copied(bytes);
        }
        Some(carried)
    }

    /// Handles an I/O error while reading records for a Fetch response: sets the partition's result
    /// to KAFKA_STORAGE_ERROR, and reports the failure to the local replica.
    fn fail(&self, at: usize, read: &mut PartitionRead, error: io::Error) {
        *read = PartitionRead::error(ErrorCode::KafkaStorageError);
        if let Ok(partition) = self.partition(&self.wanted[at]) {
            partition.range_failed(error);
        }
    }

    fn encode(self, reads: &Reads, records: Vec<RecordPayload>) -> Response {
        let each = self.wanted.iter().zip(&reads.partitions).zip(&records);
        let answers =
            each.map(|((wanted, read), records)| (&wanted.key, self.summary(read, records)));
        let outcomes = self.broker.fetch_sessions().finish(self.context, answers);

        let mut slices = Vec::new();
        let mut responses: Vec<FetchableTopicResponse> = Vec::new();
        let each = self.wanted.iter().zip(&reads.partitions).zip(records).zip(outcomes);
        for (((wanted, read), records), outcome) in each {
            if let Some(link) = outcome.watch {
                self.watch(wanted, read, link);
            }
            if !outcome.is_included {
                continue;
            }

            if let (Some(partition), bytes @ 1..) = (&read.of, records.bytes()) {
                match self.replica {
                    Some(_) => self.broker.copies.sent.copied(bytes, self.is_throttled(partition)),
                    None => partition.sent(bytes),
                }
            }

            let data = self.partition_data(wanted, read, records, &mut slices);
            match responses.last_mut() {
                Some(last)
                    if last.topic_id == wanted.key.topic_id && *last.topic == *wanted.key.topic =>
                {
                    last.partitions.push(data);
                }
                _ => responses.push(FetchableTopicResponse {
                    topic: wanted.key.topic.to_string(),
                    topic_id: wanted.key.topic_id,
                    partitions: vec![data],
                }),
            }
        }

        let session_id = self.context.session_id();
        let message = FetchResponse { session_id, responses, ..FetchResponse::default() };
        let Encoded { bytes, gaps, errors, throttle_time_at } = self.answerer.encode(&message);
        let is_of_node = self.replica.is_some();
        Response { errors, throttle_time_at, is_of_node, ..splice(bytes, &gaps, &slices) }
    }

    fn partition_data(
        &self,
        wanted: &PartitionRequest,
        read: &PartitionRead,
        records: RecordPayload,
        slices: &mut Vec<LogSlice>,
    ) -> PartitionData {
        let aborted = read.aborted.iter().map(|aborted| AbortedTransaction {
            producer_id: aborted.producer_id.0,
            first_offset: aborted.first_offset.0,
        });
        let extension = self
            .replica
            .filter(|_| self.answerer.version >= fetch_extension::MIN_VERSION)
            .and_then(|_| fetch_extension::encode(Offset(wanted.fetch_offset), read));

        PartitionData {
            partition_index: wanted.key.partition,
            error_code: code_for(self.answerer.version, read.error),
            high_watermark: read.high_watermark.0,
            last_stable_offset: read.last_stable_offset.0,
            log_start_offset: read.log_start_offset.0,
            diverging_epoch: read.diverging.map_or_else(EpochEndOffset::default, |(epoch, end)| {
                EpochEndOffset { epoch: epoch.0, end_offset: end.0 }
            }),
            snapshot_id: extension.unwrap_or_default(),
            preferred_read_replica: read.preferred_replica.map_or(-1, |node| node.0),
            aborted_transactions: (self.bound == FetchBound::LastStable || is_unknown(read.error))
                .then(|| aborted.collect()),
            records: records.into_records(slices),
            ..PartitionData::default()
        }
    }

    fn summary(&self, read: &PartitionRead, records: &RecordPayload) -> ResponseSummary {
        ResponseSummary {
            error_code: read.error.code(),
            records_bytes: records.bytes() as usize,
            high_watermark: read.high_watermark.0,
            log_start_offset: read.log_start_offset.0,
            redirects: read.diverging.is_some() || read.preferred_replica.is_some(),
            may_be_idle: self.may_be_idle(read),
        }
    }
}

/// Maps an error for a request version. Up to version 5, clients may treat KAFKA_STORAGE_ERROR as
/// fatal and not refresh their metadata.
fn code_for(version: i16, error: ErrorCode) -> i16 {
    match error {
        ErrorCode::KafkaStorageError if version <= 5 => ErrorCode::NotLeaderOrFollower.code(),
        error => error.code(),
    }
}

/// Whether the error means that the topic or partition is unknown, or that access is denied. For
/// these errors, Kafka returns an empty list of aborted transactions instead of null.
fn is_unknown(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::UnknownTopicOrPartition
            | ErrorCode::UnknownTopicId
            | ErrorCode::TopicAuthorizationFailed
    )
}
