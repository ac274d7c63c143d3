//! Transaction markers for partitions that another broker leads
//! (`TransactionMarkerChannelManager`).

use headwater_base::{ErrorCode, PartitionIndex, ProducerId, TopicPartition};
use headwater_protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest,
};
use headwater_protocol::messages::write_txn_markers_response::WriteTxnMarkersResponse;

use super::batching::{BatchedOperations, OperationKind, Verdicts};
use super::by_topic;
use crate::transaction_end::TransactionEnd;

pub(crate) struct Markers;

impl OperationKind for Markers {
    /// Markers are keyed by producer id, because the WriteTxnMarkers response identifies them by
    /// nothing else.
    type Key = ProducerId;
    type Parameters = TransactionEnd;
    type Request = WriteTxnMarkersRequest;

    const NAME: &'static str = "txn-marker-sender";
    const LOWEST: i16 = 1;

    fn request(asked: &BatchedOperations<Self>) -> WriteTxnMarkersRequest {
        let markers = asked.iter().map(|(producer_id, (end, partitions))| WritableTxnMarker {
            producer_id: producer_id.0,
            producer_epoch: end.producer_epoch.0,
            transaction_result: end.committed,
            topics: by_topic(partitions)
                .into_iter()
                .map(|(name, partition_indexes)| WritableTxnMarkerTopic { name, partition_indexes })
                .collect(),
            coordinator_epoch: end.coordinator_epoch,
            transaction_version: i8::try_from(end.transaction_version).unwrap_or(0),
        });
        WriteTxnMarkersRequest { markers: markers.collect() }
    }

    fn verdicts(response: WriteTxnMarkersResponse) -> Result<Verdicts<Self>, ErrorCode> {
        let mut verdicts = Verdicts::<Self>::new();
        for marker in response.markers {
            for topic in marker.topics {
                for result in topic.partitions {
                    let partition = PartitionIndex(result.partition_index);
                    let partition = TopicPartition { topic: topic.name.clone(), partition };
                    let verdict = ErrorCode::from_code(result.error_code);
                    verdicts.insert((ProducerId(marker.producer_id), partition), verdict);
                }
            }
        }
        Ok(verdicts)
    }
}
