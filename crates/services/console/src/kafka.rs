//! Sends the console's requests to brokers on behalf of one principal. Each request has a timeout,
//! and an authorization error names the missing ACL.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{AclOperation, Resource};
use headwater_client::admin::{Each, IsolationLevel, ListedOffset, OffsetSpec};
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_client::messages::metadata_response::{MetadataResponse, MetadataResponseTopic};
use headwater_client::shared::SharedAdmin;
use headwater_client::{Admin, ErrorCode, PartitionIndex, Target, TopicPartition};
use tokio::task::JoinSet;

use crate::api::{ApiError, ErrorKind, MissingAcl};
use crate::error::Result;

/// The timeout for the console's Kafka requests. It is shorter than the HTTP request timeout, so
/// that one broker's failure can be reported with the other brokers' results.
const TIMEOUT: Duration = Duration::from_secs(12);
/// The most requests that one call of [`concurrently`] has in flight.
const MAX_CONCURRENT: usize = 16;
const MAX_TOPIC_NAME_BYTES: usize = 249;

pub(crate) type TopicMetadata = MetadataResponseTopic;
pub(crate) type Offsets = HashMap<TopicPartition, Result<ListedOffset>>;
pub(crate) type LogDirectories = BTreeMap<i32, Result<Vec<DescribeLogDirsResult>>>;

#[derive(Clone)]
pub(crate) struct Kafka {
    pub(crate) admin: SharedAdmin,
    user: Arc<str>,
}

impl Kafka {
    pub(crate) fn new(admin: SharedAdmin, user: &str) -> Self {
        Self { admin, user: user.into() }
    }

    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl AsyncFnOnce(&Admin) -> headwater_client::Result<T> + Send + 'static,
    ) -> Result<T> {
        within_timeout(async { self.admin.run(work).await? }).await
    }

    /// Runs an admin operation like [`Self::run`], and names the required ACL in an authorization
    /// error.
    pub(crate) async fn run_as<T: Send + 'static>(
        &self,
        (operation, resource): (AclOperation, Resource<'_>),
        work: impl AsyncFnOnce(&Admin) -> headwater_client::Result<T> + Send + 'static,
    ) -> Result<T> {
        self.run(work).await.map_err(|error| self.explain(error, operation, resource))
    }

    /// Adds the required permission to an authorization error for this resource type.
    pub(crate) fn explain(
        &self,
        mut error: ApiError,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> ApiError {
        let code = error.kafka_code.as_deref();
        if error.kind == ErrorKind::Forbidden
            && code.is_none_or(|code| code == resource.authorization_error().name())
        {
            error.missing_acl = Some(Box::new(self.missing(operation, resource)));
        }
        error
    }

    fn missing(&self, operation: AclOperation, resource: Resource<'_>) -> MissingAcl {
        MissingAcl {
            principal: format!("User:{}", self.user),
            operation: operation.name().to_owned(),
            resource_type: resource.kind().name().to_owned(),
            resource_name: resource.name().to_owned(),
        }
    }

    /// The operations of `wanted` that are missing from a response's authorized operations; none if
    /// the broker did not report them.
    pub(crate) fn denied(
        &self,
        authorized: i32,
        wanted: &[AclOperation],
        resource: Resource<'_>,
    ) -> Vec<MissingAcl> {
        let lacking =
            wanted.iter().filter(|it| authorized != i32::MIN && authorized & (1 << it.code()) == 0);
        lacking.map(|operation| self.missing(*operation, resource)).collect()
    }

    /// Checks the topic's authorized operations up front, and returns the authorization error that
    /// a broker would return.
    pub(crate) fn require(&self, topic: &TopicMetadata, operation: AclOperation) -> Result<()> {
        let resource = Resource::Topic(name_of(topic));
        if self.denied(topic.topic_authorized_operations, &[operation], resource).is_empty() {
            return Ok(());
        }
        ApiError::check(resource.authorization_error().code())
            .map_err(|error| self.explain(error, operation, resource))
    }

    /// Fetches metadata for the brokers and the named topics; `None` selects all topics that the
    /// principal may describe. Never auto-creates topics.
    pub(crate) async fn metadata(&self, names: Option<Vec<String>>) -> Result<MetadataResponse> {
        let topic = |name| MetadataRequestTopic { name: Some(name), ..Default::default() };
        let request = MetadataRequest {
            include_topic_authorized_operations: names.is_some(),
            topics: names.map(|names| {
                names.into_iter().filter(|it| it.len() <= MAX_TOPIC_NAME_BYTES).map(topic).collect()
            }),
            allow_auto_topic_creation: false,
            ..Default::default()
        };
        let mut response =
            self.run(async move |admin| admin.call(&Target::Any, &request).await).await?;
        response.topics.sort_by(|a, b| a.name.cmp(&b.name));
        response
            .topics
            .iter_mut()
            .for_each(|topic| topic.partitions.sort_by_key(|it| it.partition_index));
        Ok(response)
    }

    pub(crate) async fn topic(&self, name: &str) -> Result<TopicMetadata> {
        let absent = || ApiError::not_found(format!("There is no topic {name}."));
        let topic =
            self.metadata(Some(vec![name.to_owned()])).await?.topics.pop().ok_or_else(absent)?;
        match ApiError::check(topic.error_code) {
            Ok(()) => Ok(topic),
            Err(error) if matches!(error.kind, ErrorKind::NotFound | ErrorKind::Invalid) => {
                Err(ApiError { kafka_code: error.kafka_code, ..absent() })
            }
            Err(error) => Err(self.explain(error, AclOperation::Describe, Resource::Topic(name))),
        }
    }

    /// Lists the offset that `spec` selects in every partition of the topics. Each leader gets a
    /// separate request, so an unavailable broker affects only its own partitions.
    pub(crate) async fn offsets(
        &self,
        topics: &[TopicMetadata],
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> Offsets {
        let mut by_leader = BTreeMap::<_, Vec<_>>::new();
        for topic in topics {
            for it in &topic.partitions {
                by_leader
                    .entry(it.leader_id)
                    .or_default()
                    .push((partition(name_of(topic), it.partition_index), spec));
            }
        }

        let ask = |(leader, questions): (i32, Vec<(TopicPartition, OffsetSpec)>)| {
            let kafka = self.clone();
            async move {
                let asked = questions.clone();
                let outcome = match leader {
                    ..0 => {
                        Err(headwater_client::Error::api(ErrorCode::LeaderNotAvailable, None)
                            .into())
                    }
                    _ => {
                        let list = async move |admin: &Admin| {
                            Ok(admin.list_offsets_of_existing_topics(asked, isolation).await)
                        };
                        kafka.run(list).await
                    }
                };

                match outcome {
                    Ok(each) => each
                        .into_iter()
                        .map(|(key, offset)| (key, offset.map_err(ApiError::from)))
                        .collect(),
                    Err(error) => questions
                        .into_iter()
                        .map(|(key, _)| (key, Err(error.clone())))
                        .collect::<Vec<_>>(),
                }
            }
        };

        concurrently(by_leader, ask).await.into_iter().flatten().collect()
    }

    /// Sends DescribeLogDirs to each of `brokers` concurrently, for `partitions`, or for all
    /// partitions if that is `None`.
    pub(crate) async fn log_directories(
        &self,
        brokers: Vec<i32>,
        partitions: Option<Vec<TopicPartition>>,
    ) -> LogDirectories {
        let ask = |broker| {
            let kafka = self.clone();
            let partitions = partitions.clone();
            async move {
                let work = async move |admin: &Admin| {
                    only(admin.describe_log_dirs(&[broker], partitions.as_deref()).await)
                };
                (broker, kafka.run_as((AclOperation::Describe, Resource::Cluster), work).await)
            }
        };
        concurrently(brokers, ask).await.into_iter().collect()
    }
}

pub(crate) async fn within_timeout<T>(
    work: impl Future<Output = headwater_client::Result<T>>,
) -> Result<T> {
    let late = |_| {
        ApiError::new(
            ErrorKind::Unavailable,
            format!("No broker responded within {} s.", TIMEOUT.as_secs()),
        )
    };
    Ok(tokio::time::timeout(TIMEOUT, work).await.map_err(late)??)
}

/// The size of each partition's largest replica.
pub(crate) fn partition_sizes(directories: &LogDirectories) -> HashMap<TopicPartition, i64> {
    let mut sizes = HashMap::new();
    for topic in directories.values().flatten().flatten().flat_map(|directory| &directory.topics) {
        for it in &topic.partitions {
            let size = sizes.entry(partition(&topic.name, it.partition_index)).or_default();
            *size = it.partition_size.max(*size);
        }
    }
    sizes
}

/// Whether the topic is internal to the brokers or services.
pub(crate) fn is_internal(topic: &TopicMetadata) -> bool {
    topic.is_internal || name_of(topic).starts_with('_')
}

pub(crate) fn name_of(topic: &TopicMetadata) -> &str {
    topic.name.as_deref().unwrap_or_default()
}

pub(crate) fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

pub(crate) fn partitions_of(topic: &TopicMetadata) -> impl Iterator<Item = TopicPartition> {
    topic.partitions.iter().map(|it| partition(name_of(topic), it.partition_index))
}

/// Returns a partition's offset from ListOffsets results; `None` if the lookup failed or found no
/// offset.
pub(crate) fn offset_in(offsets: &Offsets, partition: &TopicPartition) -> Option<i64> {
    offsets.get(partition)?.as_ref().ok().map(|listed| listed.offset).filter(|offset| *offset >= 0)
}

/// Extracts the single result of an admin request that named exactly one resource.
pub(crate) fn only<K, T>(mut each: Each<K, T>) -> headwater_client::Result<T> {
    let missing = || {
        headwater_client::Error::new(
            headwater_client::ErrorKind::Protocol,
            "The response has no result.",
        )
    };
    each.pop().ok_or_else(missing)?.1
}

/// Checks that every item of an admin request succeeded, and otherwise returns the first error.
pub(crate) fn all<K, T>(each: Each<K, T>) -> headwater_client::Result<()> {
    each.into_iter().try_for_each(|(_, outcome)| outcome.map(drop))
}

/// Runs a task per item, a few at a time, and returns the results in the items' order. Dropping it
/// cancels the tasks.
pub(crate) fn concurrently<I, F>(
    items: impl IntoIterator<Item = I>,
    task: impl FnMut(I) -> F,
) -> std::pin::Pin<Box<dyn Future<Output = Vec<F::Output>> + Send>>
where
    F: Future<Output: Send + 'static> + Send + 'static,
{
    let mut waiting = items.into_iter().map(task).enumerate().collect::<Vec<_>>().into_iter();
    Box::pin(async move {
        let mut running = JoinSet::new();
        let mut results = BTreeMap::new();
        loop {
            while running.len() < MAX_CONCURRENT
                && let Some((index, task)) = waiting.next()
            {
                running.spawn(async move { (index, task.await) });
            }
            match running.join_next().await {
                Some(Ok((index, result))) => drop(results.insert(index, result)),
                Some(Err(error)) if error.is_panic() => {
                    std::panic::resume_unwind(error.into_panic())
                }
                // Return the results so far if a task was cancelled, which happens only when the
                // runtime shuts down.
                Some(Err(_)) | None => return results.into_values().collect(),
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use headwater_test_broker::TestBroker;

    use super::*;

    #[tokio::test]
    async fn a_topic_that_was_deleted_after_it_was_listed_fails_only_its_own_offsets() {
        let broker =
            TestBroker::builder().topic("kept", 1).topic("deleted", 1).start().expect("a broker");
        let kafka = Kafka::new(
            SharedAdmin::builder(broker.bootstrap_servers()).build().expect("a client"),
            "",
        );
        let topics = kafka.metadata(None).await.expect("metadata").topics;
        let list = async || {
            kafka.offsets(&topics, OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await
        };
        let (kept, deleted) = (partition("kept", 0), partition("deleted", 0));
        assert_eq!(offset_in(&list().await, &deleted), Some(0));

        kafka.admin.delete_topic("deleted").await.expect("the topic exists");
        // Poll until the topic is gone, because the broker applies the deletion after the
        // controller has responded.
        for _ in 0..3_000 {
            let offsets = list().await;
            assert_eq!(offset_in(&offsets, &kept), Some(0));
            if let Err(error) = &offsets[&deleted] {
                assert_eq!(error.kind, ErrorKind::NotFound);
                return;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        panic!("the deleted topic still has an offset");
    }
}
