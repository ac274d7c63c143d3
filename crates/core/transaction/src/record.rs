//! Records of `__transaction_state` (`TransactionLog`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::{PartitionIndex, ProducerEpoch, ProducerId, TopicPartition};
use headwater_protocol::transaction::transaction_log_key::TransactionLogKey;
use headwater_protocol::transaction::transaction_log_value::{
    PartitionsSchema, TransactionLogValue,
};
use headwater_protocol::transaction::{RecordKey, RecordValue};
use headwater_protocol::{EncodeError, FrameError};

use crate::transaction::{ProducerIdAndEpoch, Transaction, TransactionState};

/// The last state of a transactional id.
#[derive(Clone, Debug, PartialEq)]
pub struct TransactionRecord {
    pub(crate) id: String,
    /// The value and its version; `None` for a tombstone.
    pub(crate) value: Option<(TransactionLogValue, i16)>,
}

impl TransactionRecord {
    /// The record of a transaction, in the format of the finalized `transaction.version`.
    pub(crate) fn of(transaction: &Transaction, server_version: i16) -> Self {
        let mut value = TransactionLogValue {
            producer_id: transaction.producer.id.0,
            producer_epoch: transaction.producer.epoch.0,
            transaction_timeout_ms: transaction.timeout_ms,
            transaction_status: transaction.state as i8,
            transaction_partitions: (transaction.state != TransactionState::Empty)
                .then(|| by_topic(&transaction.partitions)),
            transaction_last_update_timestamp_ms: transaction.updated_ms,
            transaction_start_timestamp_ms: transaction.start_ms,
            ..TransactionLogValue::default()
        };
        let version = i16::from(server_version > 0);
        if version > 0 {
            value.previous_producer_id = transaction.previous_producer_id.0;
            value.next_producer_id = transaction.next_producer_id.0;
            value.client_transaction_version = transaction.client_version;
        }
        Self { id: transaction.id.to_string(), value: Some((value, version)) }
    }

    pub(crate) fn tombstone(id: &str) -> Self {
        Self { id: id.to_owned(), value: None }
    }

    /// A no-op record: the tombstone of the empty transactional id, which no producer can have.
    /// Apache Kafka also replays it without effect, and compaction removes it.
    pub(crate) fn no_op() -> Self {
        Self::tombstone("")
    }

    pub(crate) fn encode(&self) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        let key: RecordKey = TransactionLogKey { transactional_id: self.id.clone() }.into();
        let value = self.value.as_ref();
        let value = value.map(|(value, version)| RecordValue::from(value.clone()).encode(*version));
        Ok((key.encode()?, value.transpose()?))
    }

    /// Decodes a record. Unknown types and versions are skipped, because an aborted upgrade may
    /// have left them.
    pub(crate) fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<Self>, FrameError> {
        let key = match RecordKey::decode(key) {
            Ok(key) => key,
            Err(FrameError::UnknownKey(_)) => return Ok(None),
            Err(error) => return Err(error),
        };
        let kind = key.key();
        let RecordKey::TransactionLog(TransactionLogKey { transactional_id: id }) = key;
        let Some(bytes) = value else { return Ok(Some(Self { id, value: None })) };
        let version = bytes.first_chunk::<2>().map_or(0, |version| i16::from_be_bytes(*version));
        if version > 1 {
            return Ok(None);
        }
        let RecordValue::TransactionLog(value) = RecordValue::decode(kind, bytes)?;
        Ok(Some(Self { id, value: Some((value, version)) }))
    }

    /// The transaction in this record. A state that is never written to the log is treated as a
    /// tombstone.
    pub(crate) fn transaction(&self) -> Option<Transaction> {
        let (value, _) = self.value.as_ref()?;
        let topics = value.transaction_partitions.iter().flatten();
        let partitions = topics.flat_map(|topic| {
            let partition = |index: &i32| TopicPartition {
                topic: topic.topic.clone(),
                partition: PartitionIndex(*index),
            };
            topic.partition_ids.iter().map(partition)
        });
        Some(Transaction {
            id: Arc::from(self.id.as_str()),
            producer: ProducerIdAndEpoch::new(ProducerId(value.producer_id), value.producer_epoch),
            previous_producer_id: ProducerId(value.previous_producer_id),
            next_producer_id: ProducerId(value.next_producer_id),
            last_epoch: ProducerEpoch::NONE,
            timeout_ms: value.transaction_timeout_ms,
            state: TransactionState::from_id(value.transaction_status)?,
            partitions: partitions.collect(),
            start_ms: value.transaction_start_timestamp_ms,
            updated_ms: value.transaction_last_update_timestamp_ms,
            client_version: value.client_transaction_version,
        })
    }
}

fn by_topic(partitions: &BTreeSet<TopicPartition>) -> Vec<PartitionsSchema> {
    let mut topics: Vec<PartitionsSchema> = Vec::new();
    for partition in partitions {
        match topics.last_mut().filter(|topic| topic.topic == partition.topic) {
            Some(topic) => topic.partition_ids.push(partition.partition.0),
            None => topics.push(PartitionsSchema {
                topic: partition.topic.clone(),
                partition_ids: vec![partition.partition.0],
            }),
        }
    }
    topics
}
