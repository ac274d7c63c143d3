//! Handles DescribeTransactions requests.

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::describe_transactions_response::{TopicData, TransactionState};

use crate::state::Shard;

impl Shard {
    pub(crate) fn describe(&self, transactional_id: String) -> TransactionState {
        let Some(known) = self.get(&transactional_id) else {
            return TransactionState {
                error_code: ErrorCode::TransactionalIdNotFound.code(),
                transactional_id,
                ..TransactionState::default()
            };
        };
        let mut topics: Vec<TopicData> = Vec::new();
        for partition in &known.partitions {
            match topics.last_mut().filter(|topic| topic.topic == partition.topic) {
                Some(topic) => topic.partitions.push(partition.partition.0),
                None => topics.push(TopicData {
                    topic: partition.topic.clone(),
                    partitions: vec![partition.partition.0],
                }),
            }
        }
        TransactionState {
            error_code: ErrorCode::None.code(),
            transactional_id,
            transaction_state: known.state.name().to_owned(),
            transaction_timeout_ms: known.timeout_ms,
            transaction_start_time_ms: known.start_ms,
            producer_id: known.producer.id.0,
            producer_epoch: known.producer.epoch.0,
            topics,
        }
    }
}
