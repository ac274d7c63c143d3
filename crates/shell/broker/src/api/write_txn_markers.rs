//! WriteTxnMarkers (key 27), versions 1–2: appends commit and abort markers to partitions that this
//! broker leads.
//!
//! Version 2 adds the `transaction.version` level (KIP-1228). The request comes from coordinators
//! on other brokers, and from `kafka-transactions --abort` for a hanging transaction.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{
    AclOperation, PartitionIndex, ProducerEpoch, ProducerId, Resource, TopicPartition,
};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WriteTxnMarkersRequest,
};
use headwater_protocol::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
    WriteTxnMarkersResponse,
};
use headwater_transaction::EPOCH_PER_TRANSACTION;

use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::coordinator::TransactionEnd;
use crate::request::LastResponseTime;

pub const ROW: Row = Row { key: ApiKey::WriteTxnMarkers, decides: ApiHandler::Broker(handle) };

type Verdicts = BTreeMap<TopicPartition, ErrorCode>;

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: WriteTxnMarkersRequest = request.decode(body)?;
    let may_write = request.allows_silently(AclOperation::Alter, Resource::Cluster)
        || request.allows(AclOperation::ClusterAction, Resource::Cluster);

    let partitions = |marker: &WritableTxnMarker| -> Vec<TopicPartition> {
        let of = |name: &str, index: i32| TopicPartition {
            topic: name.to_owned(),
            partition: PartitionIndex(index),
        };
        let topics = marker.topics.iter();
        topics
            .flat_map(|it| it.partition_indexes.iter().map(|index| of(&it.name, *index)))
            .collect()
    };

    let broker = Arc::clone(request.broker);
    let last_heard = request.peer.last_heard.clone();
    let may_be_late = may_be_late(&broker, &last_heard);

    Ok(request.answerer.later(async move {
        // Start all appends before awaiting any: a coordinator sends many markers, and each waits
        // for replication.
        let mut begun = Vec::new();
        for marker in message.markers {
            let end = TransactionEnd {
                producer_id: ProducerId(marker.producer_id),
                producer_epoch: ProducerEpoch(marker.producer_epoch),
                committed: marker.transaction_result,
                coordinator_epoch: marker.coordinator_epoch,
                transaction_version: i16::from(marker.transaction_version),
            };

            let begin = |partition: TopicPartition| {
                let service = &broker.transactions.service;
                let written = if !may_write {
                    Err(ErrorCode::ClusterAuthorizationFailed)
                } else if may_be_late && end.transaction_version < EPOCH_PER_TRANSACTION {
                    Err(ErrorCode::NotLeaderOrFollower)
                } else {
                    Ok(service.write_marker(&broker.runtime, &partition, end))
                };
                (partition, written)
            };
            begun.push((
                marker.producer_id,
                partitions(&marker).into_iter().map(begin).collect::<Vec<_>>(),
            ));
        }

        let mut markers = Vec::new();
        for (producer_id, partitions) in begun {
            let mut verdicts = Verdicts::new();
            for (partition, written) in partitions {
                let outcome = match written {
                    Ok(written) => written.await,
                    Err(error) => Err(error),
                };
                verdicts.insert(partition, outcome.err().unwrap_or(ErrorCode::None));
            }
            markers.push(WritableTxnMarkerResult { producer_id, topics: by_topic(verdicts) });
        }

        last_heard.set(broker.runtime.wall_clock_ms());
        WriteTxnMarkersResponse { markers }
    }))
}

/// Whether the sending broker may have abandoned this request after its `request.timeout.ms`. See
/// [`LastResponseTime`].
fn may_be_late(broker: &Broker, last_heard: &LastResponseTime) -> bool {
    let silence_ms = u128::try_from(broker.runtime.wall_clock_ms() - last_heard.get()).unwrap_or(0);
    2 * silence_ms > broker.config.file().request_timeout().as_millis()
        && broker.image().cluster.brokers().count() > 1
}

fn by_topic(verdicts: Verdicts) -> Vec<WritableTxnMarkerTopicResult> {
    let mut topics: Vec<WritableTxnMarkerTopicResult> = Vec::new();
    for (partition, error) in verdicts {
        let result = WritableTxnMarkerPartitionResult {
            partition_index: partition.partition.0,
            error_code: error.code(),
        };
        match topics.last_mut().filter(|topic| topic.name == partition.topic) {
            Some(topic) => topic.partitions.push(result),
            None => topics.push(WritableTxnMarkerTopicResult {
                name: partition.topic,
                partitions: vec![result],
            }),
        }
    }
    topics
}
