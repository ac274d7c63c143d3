//! A lookup by time: a Fetch request that asks which offsets can have the records of a time range.
//! [`TimeLookup`] has its fields. It needs READ on the topic.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::FetchRequest;
use headwater_protocol::messages::fetch_response::{
    FetchResponse, FetchableTopicResponse, PartitionData,
};
use headwater_times::{Direction, TimeLookup};

use super::by_key::find;
use crate::api::{Reply, Request};

pub(super) fn handle(request: &Request<'_>, message: &FetchRequest, lookup: TimeLookup) -> Reply {
    let topic = &message.topics[0];
    let partition = find(request, topic, &topic.partitions[0]);
    let (partition_index, topic_id, topic) =
        (topic.partitions[0].partition, topic.topic_id, topic.topic.clone());

    let TimeLookup { times, offsets, direction } = lookup;
    let offsets = Offset(offsets.start)..Offset(offsets.end);
    let search =
        move || partition?.next_in_times(&times, offsets, direction == Direction::Backward);

    let broker = Arc::clone(request.broker);
    request.answerer.later(async move {
        let data = match broker.cold_reads.run(search).await {
            Ok(found) => TimeLookup::answer(found.map_or(0..0, |it| it.start.0..it.end.0)),
            Err(error) => PartitionData {
                error_code: error.code(),
                records: Records::Bytes(Vec::new()),
                ..PartitionData::default()
            },
        };
        let partitions = vec![PartitionData { partition_index, ..data }];
        let responses = vec![FetchableTopicResponse { topic, topic_id, partitions }];
        FetchResponse { responses, ..FetchResponse::default() }
    })
}
