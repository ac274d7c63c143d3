//! The mock broker's coordinator for one transactional id. It follows Apache Kafka's epochs and
//! timeouts in both protocols.

use headwater_base::ErrorCode;
use headwater_client::messages;

use messages::add_offsets_to_txn_response::AddOffsetsToTxnResponse;
use messages::add_partitions_to_txn_request::AddPartitionsToTxnRequest;
use messages::add_partitions_to_txn_response as add;
use messages::api_versions_response::FinalizedFeatureKey;
use messages::end_txn_request::EndTxnRequest;
use messages::end_txn_response::EndTxnResponse;
use messages::init_producer_id_request::InitProducerIdRequest;
use messages::init_producer_id_response::InitProducerIdResponse;
use messages::txn_offset_commit_request::TxnOffsetCommitRequest;
use messages::txn_offset_commit_response as commit;

/// The producer id assigned to every producer.
const PRODUCER: i64 = 7;

/// How a transaction ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Committed,
    Aborted,
    /// Aborted by the coordinator after the transaction timeout.
    TimedOut,
}

/// The coordinator's state for the transactional id.
#[derive(Default)]
pub struct TransactionCoordinator {
    /// The finalized `transaction.version` feature level that the mock broker reports.
    pub level: i16,
    epoch: i16,
    /// The previous epoch, with which a producer may retry InitProducerId.
    last_epoch: Option<i16>,
    is_open: bool,
    /// Whether the last epoch change was caused by the end of a transaction. Unlike `last_epoch`,
    /// this is stored in the transaction log.
    has_just_ended: bool,
    /// EndTxn and AddPartitionsToTxn take effect, but return a retriable error.
    pub loses_responses: bool,
    /// Every transaction that has ended, with the epoch in which it was written.
    pub ended: Vec<(i16, End)>,
}

impl TransactionCoordinator {
    /// Returns the finalized features epoch and the `transaction.version` level for the mock's
    /// ApiVersions response. Each level has a different epoch.
    pub fn features(&self) -> (i64, Vec<FinalizedFeatureKey>) {
        let level = FinalizedFeatureKey {
            name: "transaction.version".to_owned(),
            max_version_level: self.level,
            min_version_level: self.level,
        };
        (i64::from(self.level), vec![level])
    }

    fn finish(&mut self, end: End) {
        self.ended.push((self.epoch, end));
        self.is_open = false;
    }

    fn raise_epoch(&mut self) {
        self.last_epoch = Some(self.epoch);
        self.epoch += 1;
        self.has_just_ended = true;
    }

    /// Discards the state that is not in the log, as a restart or a move to another broker does.
    pub fn restart(&mut self) {
        self.last_epoch = None;
        self.loses_responses = false;
    }

    fn unless_lost(&self, code: ErrorCode) -> ErrorCode {
        if self.loses_responses { ErrorCode::NotCoordinator } else { code }
    }

    /// Ends the open transaction, as after `transaction.timeout.ms`.
    pub fn time_out(&mut self) {
        assert!(self.is_open, "nothing has begun");
        self.finish(End::TimedOut);
        self.raise_epoch();
        if self.level < 2 {
            // Before transaction protocol v2, forget the previous epoch, so that a timed-out
            // producer cannot recover with it.
            self.last_epoch = None;
        }
    }

    pub fn initialize(&mut self, request: &InitProducerIdRequest) -> InitProducerIdResponse {
        if request.transactional_id.is_none() {
            return InitProducerIdResponse { producer_id: PRODUCER, ..Default::default() };
        }

        let asked = Some(request.producer_epoch);
        if request.producer_id >= 0 && asked != Some(self.epoch) && asked != self.last_epoch {
            let error_code = ErrorCode::ProducerFenced.code();
            return InitProducerIdResponse { error_code, ..Default::default() };
        }

        if self.is_open {
            // Abort the open transaction and bump the epoch; the client then has to retry
            // InitProducerId.
            self.finish(End::Aborted);
            self.raise_epoch();
            if self.level < 2 {
                self.last_epoch = None;
            }

            let error_code = ErrorCode::ConcurrentTransactions.code();
            return InitProducerIdResponse { error_code, ..Default::default() };
        }

        if request.producer_id < 0 || asked == Some(self.epoch) {
            self.raise_epoch();
        }
        if request.producer_id < 0 {
            // For a new producer instance, forget the previous epoch, which fences the old
            // instance.
            self.last_epoch = None;
        }
        self.has_just_ended = false;

        InitProducerIdResponse {
            producer_id: PRODUCER,
            producer_epoch: self.epoch,
            ..Default::default()
        }
    }

    /// Checks the epoch of a write or an added partition, and opens the transaction.
    fn add(&mut self, epoch: i16) -> ErrorCode {
        if epoch != self.epoch {
            return ErrorCode::ProducerFenced;
        }
        self.is_open = true;
        ErrorCode::None
    }

    pub fn add_partitions(
        &mut self,
        request: AddPartitionsToTxnRequest,
    ) -> add::AddPartitionsToTxnResponse {
        let added = self.add(request.v3_and_below_producer_epoch);
        let partition_error_code = self.unless_lost(added).code();
        let partition = |partition_index| add::AddPartitionsToTxnPartitionResult {
            partition_index,
            partition_error_code,
        };
        let topics = request.v3_and_below_topics.into_iter().map(|topic| {
            add::AddPartitionsToTxnTopicResult {
                name: topic.name,
                results_by_partition: topic.partitions.into_iter().map(partition).collect(),
            }
        });
        add::AddPartitionsToTxnResponse {
            results_by_topic_v3_and_below: topics.collect(),
            ..Default::default()
        }
    }

    pub fn add_offsets(&mut self, epoch: i16) -> AddOffsetsToTxnResponse {
        AddOffsetsToTxnResponse { error_code: self.add(epoch).code(), ..Default::default() }
    }

    /// Simulates a partition leader that receives a transactional batch with this Produce version
    /// and producer epoch. Returns the error code of its response.
    pub fn written(&mut self, version: i16, epoch: i16) -> ErrorCode {
        match (epoch == self.epoch, version >= 12) {
            (false, _) => ErrorCode::InvalidProducerEpoch,
            (true, true) => self.add(epoch),
            // Before Produce version 12, the partition must already have been added to the
            // transaction with AddPartitionsToTxn.
            (true, false) if self.is_open => ErrorCode::None,
            (true, false) => ErrorCode::InvalidTxnState,
        }
    }

    pub fn commit_offsets(
        &mut self,
        version: i16,
        request: TxnOffsetCommitRequest,
    ) -> commit::TxnOffsetCommitResponse {
        let error_code = match version {
            ..=4 if !self.is_open => ErrorCode::InvalidTxnState,
            _ => self.add(request.producer_epoch),
        };
        let topics = request.topics.into_iter().map(|topic| {
            let partition =
                |it: messages::txn_offset_commit_request::TxnOffsetCommitRequestPartition| {
                    commit::TxnOffsetCommitResponsePartition {
                        partition_index: it.partition_index,
                        error_code: error_code.code(),
                    }
                };
            let partitions = topic.partitions.into_iter().map(partition).collect();
            commit::TxnOffsetCommitResponseTopic {
                name: topic.name,
                partitions,
                ..Default::default()
            }
        });
        commit::TxnOffsetCommitResponse { topics: topics.collect(), ..Default::default() }
    }

    pub fn end(&mut self, version: i16, request: &EndTxnRequest) -> EndTxnResponse {
        let response = self.decide_end(version, request);
        EndTxnResponse {
            error_code: self.unless_lost(ErrorCode::from_code(response.error_code)).code(),
            ..response
        }
    }

    fn decide_end(&mut self, version: i16, request: &EndTxnRequest) -> EndTxnResponse {
        let refused =
            |code: ErrorCode| EndTxnResponse { error_code: code.code(), ..Default::default() };
        let goes_on = |epoch| EndTxnResponse {
            producer_id: PRODUCER,
            producer_epoch: epoch,
            ..Default::default()
        };

        let end = if request.committed { End::Committed } else { End::Aborted };
        let second = version >= 5;
        if second
            && !self.is_open
            && self.has_just_ended
            && self.epoch == request.producer_epoch + 1
        {
            let is_aborted = self.ended.last().is_some_and(|(_, end)| *end != End::Committed);
            let agrees = is_aborted != request.committed;
            return if agrees { goes_on(self.epoch) } else { refused(ErrorCode::InvalidTxnState) };
        }

        if request.producer_epoch != self.epoch {
            return refused(ErrorCode::ProducerFenced);
        }
        // Reject EndTxn without an open transaction, except an abort in transaction protocol v2,
        // which is valid in every state.
        if !self.is_open && (request.committed || !second) {
            return refused(ErrorCode::InvalidTxnState);
        }

        self.finish(end);
        if !second {
            return EndTxnResponse::default();
        }

        self.raise_epoch();
        goes_on(self.epoch)
    }
}
