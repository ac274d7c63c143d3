//! Listing, describing and aborting transactions, and fencing producers.

use std::fmt;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_link::Link;
use headwater_macros::boxed;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::describe_producers_response::ProducerState;
use headwater_protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::list_transactions_request::ListTransactionsRequest;
use headwater_protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest,
};
use headwater_runtime::Tick;

use super::{Admin, Each};
use crate::error::{Error, ErrorKind, Result, check};
use crate::net::routing::Target;
use crate::net::spread::PartitionResults;
use crate::net::together::together;

/// The state of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TransactionState {
    /// The producer is initialized and has not begun a transaction.
    Empty,
    /// The transaction is open.
    Ongoing,
    /// The commit is decided, but not all markers are written yet.
    PrepareCommit,
    /// The abort is decided, but not all markers are written yet.
    PrepareAbort,
    /// The transaction was committed.
    CompleteCommit,
    /// The transaction was aborted.
    CompleteAbort,
    /// A state that this client does not know.
    Unknown,
}

impl TransactionState {
    const KNOWN: [Self; 6] = [
        Self::Empty,
        Self::Ongoing,
        Self::PrepareCommit,
        Self::PrepareAbort,
        Self::CompleteCommit,
        Self::CompleteAbort,
    ];

    /// The state's name in Kafka.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Ongoing => "Ongoing",
            Self::PrepareCommit => "PrepareCommit",
            Self::PrepareAbort => "PrepareAbort",
            Self::CompleteCommit => "CompleteCommit",
            Self::CompleteAbort => "CompleteAbort",
            Self::Unknown => "Unknown",
        }
    }

    fn named(name: &str) -> Self {
        Self::KNOWN.into_iter().find(|state| state.name() == name).unwrap_or(Self::Unknown)
    }
}

impl fmt::Display for TransactionState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A filter for listing transactions. A field with its default value matches all transactions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransactionFilter {
    /// Matches transactions in one of these states.
    pub states: Vec<TransactionState>,
    /// Matches transactions with one of these producer ids.
    pub producer_ids: Vec<i64>,
    /// Matches transactions that began more than this many milliseconds ago.
    pub longer_than_ms: Option<i64>,
    /// A regular expression that the whole transactional id must match.
    pub transactional_id_pattern: Option<String>,
}

/// One entry of a ListTransactions result.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TransactionListing {
    /// `transactional.id`.
    pub transactional_id: String,
    /// Node id of the transaction coordinator.
    pub coordinator_id: i32,
    /// The producer id.
    pub producer_id: i64,
    /// The transaction state.
    pub state: TransactionState,
}

/// A transactional id, as its coordinator knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TransactionDescription {
    /// Node id of the coordinator.
    pub coordinator_id: i32,
    /// The transaction state.
    pub state: TransactionState,
    /// The producer id.
    pub producer_id: i64,
    /// The producer's epoch.
    pub producer_epoch: i16,
    /// `transaction.timeout.ms` of the producer.
    pub timeout_ms: i32,
    /// When the transaction began, in milliseconds since 1970.
    pub start_time_ms: Option<i64>,
    /// The transaction's partitions that have no marker yet.
    pub partitions: Vec<TopicPartition>,
}

/// A transaction to abort in one partition, identified by values from
/// [`Admin::describe_producers`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AbortTransaction {
    /// The partition with the open transaction.
    pub partition: TopicPartition,
    /// The producer id.
    pub producer_id: i64,
    /// The producer's epoch.
    pub producer_epoch: i16,
    /// The coordinator's epoch; 0 for a producer that no coordinator has written a marker for.
    pub coordinator_epoch: i32,
}

impl AbortTransaction {
    /// Identifies the producer's open transaction in a partition.
    #[must_use]
    pub fn of(partition: TopicPartition, producer: &ProducerState) -> AbortTransaction {
        AbortTransaction {
            partition,
            producer_id: producer.producer_id,
            // Narrow the producer epoch to 16 bits; only the DescribeProducers response encodes it
            // in 32.
            producer_epoch: i16::try_from(producer.producer_epoch).unwrap_or(-1),
            // The coordinator epoch is −1 before the first marker. Use 0 then, because no
            // coordinator has a lower epoch.
            coordinator_epoch: producer.coordinator_epoch.max(0),
        }
    }
}

impl fmt::Display for AbortTransaction {
    /// Formats the transaction like Java's `AbortTransactionSpec`, as it appears in Kafka's error
    /// messages.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { partition, producer_id, producer_epoch, coordinator_epoch } = self;
        write!(
            f,
            "AbortTransactionSpec(topicPartition={partition}, producerId={producer_id}, \
             producerEpoch={producer_epoch}, coordinatorEpoch={coordinator_epoch})"
        )
    }
}

/// The producer id and epoch that the coordinator assigned to a transactional id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerIdAndEpoch {
    /// The producer id.
    pub producer_id: i64,
    /// The producer epoch.
    pub producer_epoch: i16,
}

fn api(code: ErrorCode, message: String) -> Error {
    Error::api(code, Some(message))
}

impl Admin {
    /// The transactional ids that the coordinators of all brokers know.
    ///
    /// # Errors
    /// A coordinator does not respond in time, or rejects the pattern.
    #[boxed]
    pub async fn list_transactions(
        &self,
        filter: &TransactionFilter,
    ) -> Result<Vec<TransactionListing>> {
        let deadline = self.api_deadline();
        let ask = async |node| {
            self.cluster
                .attempts("listTransactions", deadline, async || {
                    let link = self.cluster.route(&Target::Node(node), deadline).await?;
                    self.list_transactions_of(node, &link, filter, deadline).await
                })
                .await
        };
        Ok(self.ask_all_brokers(deadline, ask).await?.into_iter().flatten().collect())
    }

    async fn list_transactions_of(
        &self,
        node: i32,
        link: &Link,
        filter: &TransactionFilter,
        deadline: Tick,
    ) -> Result<Vec<TransactionListing>> {
        let pattern = filter.transactional_id_pattern.clone().filter(|pattern| !pattern.is_empty());
        let duration_filter = filter.longer_than_ms.unwrap_or(-1);
        let lowest = match (&pattern, duration_filter) {
            (Some(_), _) => 2,
            (None, 0..) => 1,
            (None, _) => 0,
        };
        let version = link.ready().await?.pick(ApiKey::ListTransactions, lowest, i16::MAX)?;

        let request = ListTransactionsRequest {
            state_filters: filter.states.iter().map(|state| state.name().to_owned()).collect(),
            producer_id_filters: filter.producer_ids.clone(),
            duration_filter,
            transactional_id_pattern: pattern,
        };
        let response = self.cluster.exchange(link, version, &request, deadline).await?;
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {}
            ErrorCode::CoordinatorLoadInProgress => check(response.error_code)?,
            code => {
                let message = format!(
                    "ListTransactions request sent to broker {node} failed with an unexpected \
                     exception"
                );
                return Err(api(code, message));
            }
        }

        let listed = response.transaction_states.into_iter();
        Ok(listed
            .map(|it| TransactionListing {
                state: TransactionState::named(&it.transaction_state),
                transactional_id: it.transactional_id,
                coordinator_id: node,
                producer_id: it.producer_id,
            })
            .collect())
    }

    /// Describes transactional ids, as reported by their coordinators.
    #[boxed]
    pub async fn describe_transactions(
        &self,
        ids: &[String],
    ) -> Each<String, TransactionDescription> {
        together(ids.iter().map(async |id| (id.clone(), self.describe_transaction(id).await))).await
    }

    async fn describe_transaction(&self, id: &str) -> Result<TransactionDescription> {
        let request = DescribeTransactionsRequest { transactional_ids: vec![id.to_owned()] };
        self.of_transaction("describeTransactions", id, async |link, coordinator_id, deadline| {
            let response = self.cluster.ask(&link, &request, deadline).await?;
            let found = response.transaction_states.into_iter().next().ok_or_else(no_answer)?;

            let code = ErrorCode::from_code(found.error_code);
            let failed = format!("DescribeTransactions request for transactionalId `{id}` failed");
            match code {
                ErrorCode::None => {}
                ErrorCode::TransactionalIdAuthorizationFailed => {
                    return Err(api(code, format!("{failed} due to authorization failure")));
                }
                ErrorCode::TransactionalIdNotFound => {
                    return Err(api(code, format!("{failed} because the ID could not be found")));
                }
                code if code.is_retriable() => return Err(Error::api(code, None)),
                code => return Err(api(code, format!("{failed} due to unexpected error"))),
            }

            let partitions = found.topics.iter().flat_map(|topic| {
                topic.partitions.iter().map(|index| super::partition(&topic.topic, *index))
            });
            Ok(TransactionDescription {
                coordinator_id,
                state: TransactionState::named(&found.transaction_state),
                producer_id: found.producer_id,
                producer_epoch: found.producer_epoch,
                timeout_ms: found.transaction_timeout_ms,
                start_time_ms: Some(found.transaction_start_time_ms).filter(|time| *time >= 0),
                partitions: partitions.collect(),
            })
        })
        .await
    }

    /// Aborts a transaction in one partition, bypassing its coordinator. Use it only for hanging
    /// transactions: if the coordinator still tracks the transaction, it may commit the other
    /// partitions.
    ///
    /// # Errors
    /// INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED if the partition has seen a newer
    /// epoch, or a timeout.
    #[boxed]
    pub async fn abort_transaction(&self, transaction: &AbortTransaction) -> Result<()> {
        let request = WriteTxnMarkersRequest {
            markers: vec![WritableTxnMarker {
                producer_id: transaction.producer_id,
                producer_epoch: transaction.producer_epoch,
                transaction_result: false,
                topics: vec![WritableTxnMarkerTopic {
                    name: transaction.partition.topic.clone(),
                    partition_indexes: vec![transaction.partition.partition.0],
                }],
                coordinator_epoch: transaction.coordinator_epoch,
                ..WritableTxnMarker::default()
            }],
        };

        let questions = vec![(transaction.partition.clone(), ())];
        let answers: PartitionResults<()> = self
            .cluster
            .spread("abortTransaction", questions, self.api_deadline(), async |link, batch| {
                let response = self.cluster.ask(link, &request, self.api_deadline()).await?;
                let marker = response.markers.first();
                let partition =
                    marker.and_then(|it| it.topics.first()).and_then(|it| it.partitions.first());
                let code = partition.ok_or_else(no_answer)?.error_code;
                Ok(batch
                    .into_iter()
                    .map(|(key, ())| (key, marker_written(code, transaction)))
                    .collect())
            })
            .await;

        answers.into_iter().next().ok_or_else(no_answer)?.1
    }

    /// Fences the current producers of these transactional ids and ends their open transactions.
    #[boxed]
    pub async fn fence_producers(&self, ids: &[String]) -> Each<String, ProducerIdAndEpoch> {
        together(ids.iter().map(async |id| (id.clone(), self.fence_producer(id).await))).await
    }

    async fn fence_producer(&self, id: &str) -> Result<ProducerIdAndEpoch> {
        let timeout_ms = self.cluster.config().request_timeout_ms;
        let request = InitProducerIdRequest {
            transactional_id: Some(id.to_owned()),
            transaction_timeout_ms: i32::try_from(timeout_ms).unwrap_or(i32::MAX),
            producer_id: -1,
            producer_epoch: -1,
            ..InitProducerIdRequest::default()
        };

        self.of_transaction("fenceProducer", id, async |link, _, deadline| {
            let response = self.cluster.ask(&link, &request, deadline).await?;

            let code = ErrorCode::from_code(response.error_code);
            let failed = format!("InitProducerId request for transactionalId `{id}` failed due to");
            match code {
                ErrorCode::None => Ok(ProducerIdAndEpoch {
                    producer_id: response.producer_id,
                    producer_epoch: response.producer_epoch,
                }),
                ErrorCode::ClusterAuthorizationFailed => {
                    Err(api(code, format!("{failed} cluster authorization failure")))
                }
                ErrorCode::TransactionalIdAuthorizationFailed => {
                    Err(api(code, format!("{failed} transactional ID authorization failure")))
                }
                code if code.is_retriable() => Err(Error::api(code, None)),
                code => Err(api(code, format!("{failed} unexpected error"))),
            }
        })
        .await
    }

    /// Runs `attempt` with retries until it reaches the current transaction coordinator. `attempt`
    /// receives the coordinator's node id.
    async fn of_transaction<T>(
        &self,
        name: &str,
        id: &str,
        attempt: impl AsyncFn(Link, i32, Tick) -> Result<T>,
    ) -> Result<T> {
        let deadline = self.api_deadline();
        let target = Target::Transaction(id.to_owned());
        self.cluster
            .attempts(name, deadline, async || {
                let node = self.cluster.transaction_coordinator(id, deadline).await?;
                let link = self.cluster.route(&target, deadline).await?;
                let answer = attempt(link, node, deadline).await;
                self.invalidate_target_on_error(&target, answer)
            })
            .await
    }
}

/// Converts a partition's WriteTxnMarkers error code to the result of aborting `transaction`.
fn marker_written(code: i16, transaction: &AbortTransaction) -> Result<()> {
    let failed = format!("WriteTxnMarkers request with {transaction} failed");
    let message = match ErrorCode::from_code(code) {
        ErrorCode::ClusterAuthorizationFailed => {
            format!("{failed} due to cluster authorization error")
        }
        ErrorCode::InvalidProducerEpoch => format!("{failed} due an invalid producer epoch"),
        ErrorCode::TransactionCoordinatorFenced => {
            let epoch = transaction.coordinator_epoch;
            format!(
                "{failed} since the provided coordinator epoch {epoch} has been fenced by the \
                 active coordinator"
            )
        }
        code if code == ErrorCode::None || code.is_retriable() => return check(code.code()),
        code => format!("{failed} due to unexpected error: {}", code.message()),
    };
    Err(api(ErrorCode::from_code(code), message))
}

fn no_answer() -> Error {
    Error::new(ErrorKind::Protocol, "the response does not say what became of the transaction")
}
