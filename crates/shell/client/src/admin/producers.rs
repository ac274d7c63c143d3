//! The active producers of partitions (DescribeProducers).

use headwater_base::{ErrorCode, TopicPartition};
use headwater_macros::boxed;
use headwater_protocol::messages::describe_producers_request::{
    DescribeProducersRequest, TopicRequest,
};
use headwater_protocol::messages::describe_producers_response::{PartitionResponse, ProducerState};

use super::{Admin, Each};
use crate::error::{Error, Result};
use crate::net::spread::{Routing, by_topic};

impl Admin {
    /// The active producers of partitions, as reported by their leaders.
    #[boxed]
    pub async fn describe_producers(
        &self,
        partitions: &[TopicPartition],
    ) -> Each<TopicPartition, Vec<ProducerState>> {
        self.describe_producers_at(None, partitions).await
    }

    /// The active producers of partitions, as reported by the replicas on one broker.
    #[boxed]
    pub async fn describe_producers_on(
        &self,
        broker: i32,
        partitions: &[TopicPartition],
    ) -> Each<TopicPartition, Vec<ProducerState>> {
        self.describe_producers_at(Some(broker), partitions).await
    }

    async fn describe_producers_at(
        &self,
        broker: Option<i32>,
        partitions: &[TopicPartition],
    ) -> Each<TopicPartition, Vec<ProducerState>> {
        let deadline = self.api_deadline();
        let questions = partitions.iter().map(|it| (it.clone(), ())).collect();
        let routing = broker.map_or(Routing::Leader, Routing::Broker);

        self.cluster
            .spread_at(routing, "describeProducers", questions, deadline, async |link, batch| {
                let topic = |(name, partitions): (String, Vec<(i32, ())>)| TopicRequest {
                    name,
                    partition_indexes: partitions.into_iter().map(|(index, ())| index).collect(),
                };
                let request = DescribeProducersRequest {
                    topics: by_topic(batch).into_iter().map(topic).collect(),
                };
                let response = self.cluster.ask(link, &request, deadline).await?;

                let mut answers = Vec::new();
                for topic in response.topics {
                    for it in topic.partitions {
                        let key = super::partition(&topic.name, it.partition_index);
                        let answer = producers(it, &key, broker);
                        answers.push((key, answer));
                    }
                }
                Ok(answers)
            })
            .await
    }
}

/// Converts one partition's DescribeProducers response. `broker` is `None` if the request went to
/// the leader.
fn producers(
    found: PartitionResponse,
    partition: &TopicPartition,
    broker: Option<i32>,
) -> Result<Vec<ProducerState>> {
    let code = ErrorCode::from_code(found.error_code);
    let failed = format!("Failed to describe active producers for partition {partition}");
    let message = match (code, broker) {
        (ErrorCode::None, _) => return Ok(found.active_producers),
        (ErrorCode::NotLeaderOrFollower, Some(broker)) => format!("{failed} on brokerId {broker}"),
        (ErrorCode::InvalidTopicException, _) => {
            let why = found.error_message.as_deref().unwrap_or(code.message());
            format!(
                "Failed to fetch metadata for partition {partition} due to invalid topic error: \
                 {why}"
            )
        }
        (ErrorCode::TopicAuthorizationFailed, _) => {
            format!("{failed} due to authorization failure on topic `{}`", partition.topic)
        }
        _ if code.is_retriable() => return Err(Error::api(code, found.error_message)),
        _ => format!("{failed} due to unexpected error"),
    };
    Err(Error::api(code, Some(message)))
}
