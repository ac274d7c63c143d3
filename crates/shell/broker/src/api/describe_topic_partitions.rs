//! DescribeTopicPartitions (key 75), version 0 (KIP-966): topics in pages.
//!
//! Topics are sorted by name and partitions by index, up to the limit; the response's cursor marks
//! the start of the next page. Unknown and unauthorized topics do not count toward the limit, and
//! unauthorized ones come last on the page.

use std::collections::BTreeSet;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, NodeId, PartitionIndex, Resource};
use headwater_controller::topic_name;
use headwater_metadata::{Image, Partition, TopicImage};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_topic_partitions_request::DescribeTopicPartitionsRequest;
use headwater_protocol::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponse, DescribeTopicPartitionsResponsePartition,
    DescribeTopicPartitionsResponseTopic,
};

use super::metadata::{ids, leader_error, offline};
use super::topic_names::is_listed_as_internal;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::request::Peer;

pub const ROW: Row =
    Row { key: ApiKey::DescribeTopicPartitions, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeTopicPartitionsRequest = request.decode(body)?;
    if let Some(cursor) = &message.cursor {
        let listed = |name: &str| message.topics.iter().any(|topic| topic.name == name);
        if cursor.partition_index < 0 || !(message.topics.is_empty() || listed(&cursor.topic_name))
        {
            return Ok(request.answerer.now(&refuse(&message)));
        }
    }
    let image = request.broker.image();
    let most = request.broker.config.current().max_request_partition_size_limit();
    let limit = usize::try_from(message.response_partition_limit).unwrap_or(0).clamp(1, most);
    Ok(request.answerer.now(&describe(&image, request.peer, &message, limit)))
}

/// The response to an invalid cursor: every requested topic gets INVALID_REQUEST.
fn refuse(request: &DescribeTopicPartitionsRequest) -> DescribeTopicPartitionsResponse {
    let topic = |name: &str| DescribeTopicPartitionsResponseTopic {
        error_code: ErrorCode::InvalidRequest.code(),
        name: Some(name.to_owned()),
        ..DescribeTopicPartitionsResponseTopic::default()
    };
    DescribeTopicPartitionsResponse {
        topics: request.topics.iter().map(|wanted| topic(&wanted.name)).collect(),
        ..DescribeTopicPartitionsResponse::default()
    }
}

fn describe(
    image: &Image,
    peer: &Peer,
    request: &DescribeTopicPartitionsRequest,
    limit: usize,
) -> DescribeTopicPartitionsResponse {
    let (from_topic, from_partition) = request
        .cursor
        .as_ref()
        .map_or(("", 0), |cursor| (&*cursor.topic_name, cursor.partition_index));
    let mut names: BTreeSet<&str> = request.topics.iter().map(|topic| &*topic.name).collect();
    let all = names.is_empty();
    if all {
        names.extend(image.topics.iter_from(from_topic, true).map(|topic| &*topic.name));
    }

    let mut page = Page { image, peer, left: limit, topics: Vec::new(), next: None };
    let mut denied = Vec::new();
    for name in names.into_iter().filter(|name| *name >= from_topic) {
        let topic = Resource::Topic(name);
        let may_see = match all {
            true => peer.allows_silently(AclOperation::Describe, topic),
            false => {
                peer.allows_inspection(AclOperation::Describe, name)
                    || peer.allows(AclOperation::Describe, topic)
            }
        };
        if !may_see {
            // Deny an unauthorized topic whether or not it exists, so that the response does not
            // reveal its existence.
            denied.push(name);
            continue;
        }

        let first = if name == from_topic { from_partition } else { 0 };
        match image.topics.by_name(name) {
            Some(topic) => page.add(topic, first),
            // When all topics are listed, a topic deleted between two pages is not an error.
            None if !all => page.topics.push(unknown(peer, name)),
            None => {}
        }
        if page.next.is_some() {
            break;
        }
    }

    if !all {
        page.topics.extend(denied.into_iter().map(unauthorized));
    }

    DescribeTopicPartitionsResponse {
        topics: page.topics,
        next_cursor: page.next,
        ..DescribeTopicPartitionsResponse::default()
    }
}

struct Page<'a> {
    image: &'a Image,
    peer: &'a Peer,
    left: usize,
    topics: Vec<DescribeTopicPartitionsResponseTopic>,
    next: Option<Cursor>,
}

impl Page<'_> {
    fn add(&mut self, topic: &TopicImage, first: i32) {
        let first = first.max(0);
        if self.left == 0 {
            self.next = Some(Cursor { topic_name: topic.name.to_string(), partition_index: first });
            return;
        }
        let partitions: Vec<_> = topic
            .partitions()
            .filter(|(index, _)| index.0 >= first)
            .take(self.left)
            .map(|(index, partition)| self.partition(index, partition))
            .collect();
        self.left -= partitions.len();
        let next = first + partitions.len() as i32;
        if (next as usize) < topic.partition_count() {
            self.next = Some(Cursor { topic_name: topic.name.to_string(), partition_index: next });
        }
        self.topics.push(DescribeTopicPartitionsResponseTopic {
            name: Some(topic.name.to_string()),
            topic_id: topic.id,
            is_internal: is_listed_as_internal(&topic.name),
            partitions,
            topic_authorized_operations: self
                .peer
                .authorized_operations(Resource::Topic(&topic.name)),
            ..DescribeTopicPartitionsResponseTopic::default()
        });
    }

    fn partition(
        &self,
        index: PartitionIndex,
        partition: &Partition,
    ) -> DescribeTopicPartitionsResponsePartition {
        // An unreachable leader is reported as leader id −1, without an error code.
        let is_led = leader_error(partition, self.image, &self.peer.listener) == ErrorCode::None;
        DescribeTopicPartitionsResponsePartition {
            error_code: ErrorCode::None.code(),
            partition_index: index.0,
            leader_id: if is_led { partition.leader.0 } else { NodeId::NONE.0 },
            leader_epoch: partition.leader_epoch.0,
            replica_nodes: ids(&partition.replicas),
            isr_nodes: ids(&partition.isr),
            eligible_leader_replicas: Some(ids(&partition.eligible_leader_replicas)),
            last_known_elr: Some(ids(&partition.last_known_elr)),
            offline_replicas: offline(partition, self.image, &self.peer.listener),
        }
    }
}

fn unauthorized(name: &str) -> DescribeTopicPartitionsResponseTopic {
    DescribeTopicPartitionsResponseTopic {
        error_code: ErrorCode::TopicAuthorizationFailed.code(),
        name: Some(name.to_owned()),
        ..DescribeTopicPartitionsResponseTopic::default()
    }
}

fn unknown(peer: &Peer, name: &str) -> DescribeTopicPartitionsResponseTopic {
    let error = match topic_name::validate(name) {
        Ok(()) => ErrorCode::UnknownTopicOrPartition,
        Err(_) => ErrorCode::InvalidTopicException,
    };
    DescribeTopicPartitionsResponseTopic {
        error_code: error.code(),
        name: Some(name.to_owned()),
        is_internal: is_listed_as_internal(name),
        topic_authorized_operations: peer.authorized_operations(Resource::Topic(name)),
        ..DescribeTopicPartitionsResponseTopic::default()
    }
}
