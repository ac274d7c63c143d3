//! Builds ShareFetch responses. Large ranges of record batches are sent directly from the segment
//! files with `sendfile`.

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, TopicIdPartition};
use headwater_log::LogSlice;
use headwater_protocol::Records;
use headwater_protocol::messages::share_fetch_response::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionData, ShareFetchResponse, ShareFetchableTopicResponse,
};
use headwater_runtime::Runtime;

use super::{ShareFetch, Source};
use crate::api::answer::Encoded;
use crate::api::log_ranges::{COPY_ALL_BYTES, RecordPayload, carry, splice, warm};
use crate::api::share::partitions::{Endpoint, LeaderHints, lock_duration_ms};
use crate::request::Response;

type Acknowledgements = BTreeMap<TopicIdPartition, (ErrorCode, Option<String>)>;

impl ShareFetch {
    /// Builds the response, on an IO thread if records have to be read from the disk first.
    pub(super) async fn respond(mut self, acknowledgements: Acknowledgements) -> Response {
        let runtime = self.broker.runtime.clone();
        if let Some(carried) = self.carry(Some(&runtime)) {
            return self.encode(carried, acknowledgements);
        }
        let cold_reads = self.broker.cold_reads.clone();
        let respond = move || {
            let carried = self.carry(None).expect("it waits for the disk");
            self.encode(carried, acknowledgements)
        };
        cold_reads.run(respond).await
    }

    /// Decides for each partition whether its records are copied into the response or sent from the
    /// log file. With `cached`, returns `None` if any are not in the page cache. Unreadable records
    /// stay acquired until their locks expire.
    fn carry(&mut self, cached: Option<&Runtime>) -> Option<Vec<RecordPayload>> {
        let mut all = Vec::with_capacity(self.sources.len());
        let mut left = COPY_ALL_BYTES;
        for Source { partition, outcome, .. } in &mut self.sources {
            let carried = match outcome {
                Ok(Some(delivery)) if delivery.extract.is_none() => {
                    let warmed = if cached.is_none() { warm(&delivery.slice) } else { Ok(()) };
                    warmed.and_then(|()| carry(&delivery.slice, &mut left, cached))
                }
                _ => Ok(Some(RecordPayload::Nothing)),
            };
            all.push(carried.unwrap_or_else(|error| {
                *outcome = Err(partition.as_ref().expect("it has delivered").range_failed(error));
                Some(RecordPayload::Nothing)
            })?);
        }
        Some(all)
    }

    fn encode(
        mut self,
        carried: Vec<RecordPayload>,
        acknowledgements: Acknowledgements,
    ) -> Response {
        let mut partitions = BTreeMap::new();
        let mut slices = Vec::new();
        let sources = std::mem::take(&mut self.sources);
        {
            let mut sessions = self.broker.shares.sessions();
            for (source, carried) in sources.into_iter().zip(carried) {
                let has_records = matches!(source.outcome, Ok(Some(_)));
                let has_error = source.outcome.is_err();
                if sessions.must_respond(&self.session, source.id, has_records, has_error) {
                    partitions.insert(source.id, partition_data(source, carried, &mut slices));
                }
            }
        }

        for (id, (error, message)) in acknowledgements {
            let data = partitions.entry(id).or_insert_with(|| empty(id));
            (data.acknowledge_error_code, data.acknowledge_error_message) = (error.code(), message);
        }

        let mut hints = LeaderHints::new(&self.broker, &self.listener);
        let mut responses: Vec<ShareFetchableTopicResponse> = Vec::new();
        for (id, mut data) in partitions {
            let (leader_id, leader_epoch) = hints.leader(id, ErrorCode::from_code(data.error_code));
            data.current_leader = LeaderIdAndEpoch { leader_id, leader_epoch };
            match responses.last_mut() {
                Some(last) if last.topic_id == id.topic_id => last.partitions.push(data),
                _ => responses.push(ShareFetchableTopicResponse {
                    topic_id: id.topic_id,
                    partitions: vec![data],
                }),
            }
        }

        let endpoint =
            |(node_id, Endpoint { host, port, rack })| NodeEndpoint { node_id, host, port, rack };
        let message = ShareFetchResponse {
            acquisition_lock_timeout_ms: lock_duration_ms(&self.broker, &self.session),
            responses,
            node_endpoints: hints.endpoints.into_iter().map(endpoint).collect(),
            ..ShareFetchResponse::default()
        };
        let Encoded { bytes, gaps, errors, throttle_time_at } = self.answerer.encode(&message);
        Response { errors, throttle_time_at, ..splice(bytes, &gaps, &slices) }
    }
}

fn empty(id: TopicIdPartition) -> PartitionData {
    PartitionData {
        partition_index: id.partition.0,
        records: Records::Bytes(Vec::new()),
        ..PartitionData::default()
    }
}

fn partition_data(
    source: Source,
    carried: RecordPayload,
    slices: &mut Vec<LogSlice>,
) -> PartitionData {
    let delivery = match source.outcome {
        Ok(Some(delivery)) => delivery,
        Ok(None) => return empty(source.id),
        Err(error) => return PartitionData { error_code: error.code(), ..empty(source.id) },
    };
    let carried = delivery.extract.map_or(carried, RecordPayload::Copied);
    if let Some(partition) = &source.partition {
        partition.log.sent(carried.bytes());
    }
    PartitionData {
        records: carried.into_records(slices),
        acquired_records: delivery.acquired,
        ..empty(source.id)
    }
}
