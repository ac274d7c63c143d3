//! Exact copies: Headwater topics that preserve the record offsets of a source topic. Restores and
//! mirrors write them.
//!
//! The target topic is [marked](mark) as a copy, filled with [`PartitionLog::append_copied`], and
//! then [promoted](promote) to a normal topic. Progress is read from its log end offsets, so a
//! killed writer resumes without duplicates.

pub(crate) mod append;
pub(crate) mod digest;

use std::collections::BTreeMap;

pub(crate) use headwater_base::config::copy_state::{MARK, is_copy_setting};
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, NewPartitions, ResourceType, TopicOrigins,
};
use headwater_client::messages::describe_configs_request::{
    DescribeConfigsRequest, DescribeConfigsResource,
};
use headwater_client::{Admin, ErrorCode, Runtime, Target, Uuid};

use crate::error::{Error, Result};
use crate::inventory::{TOPICS_PER_REQUEST, TopicSettings, partition};
pub use crate::partition_log::PartitionLog;
use crate::partition_log::{RETRY_INTERVAL, RETRY_TIMEOUT};

pub(crate) fn origins(settings: &BTreeMap<String, String>) -> TopicOrigins {
    TopicOrigins::parse(settings.get(TopicOrigins::SETTING).map_or("", String::as_str))
}

impl TopicSettings {
    pub(crate) fn is_marked(&self) -> bool {
        self.values.get(MARK).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }
}

fn change(name: &str, value: Option<String>) -> AlterConfig {
    let operation = if value.is_some() { AlterOperation::Set } else { AlterOperation::Delete };
    AlterConfig { name: name.to_owned(), operation, value }
}

/// Checks whether the user can create offset-preserving copies under these topic names in the
/// cluster. Returns the reason if not. The topics need not exist.
pub(crate) async fn obstacle(admin: &Admin, topics: &[String]) -> Result<Option<String>> {
    let Some(first) = topics.first() else { return Ok(None) };

    let trial = (
        ConfigResource::new(ResourceType::Topic, first),
        vec![change(MARK, Some(true.to_string()))],
    );
    match admin.incremental_alter_configs(vec![trial], true).await.pop() {
        Some((_, Err(error))) if error.is(ErrorCode::UnknownTopicOrPartition) => {}
        Some((_, Err(error))) if error.retriable() => return Err(error.into()),
        Some((_, Err(error))) if error.is(ErrorCode::TopicAuthorizationFailed) => {
            return Ok(Some(format!("the user lacks ALTER_CONFIGS on {first}")));
        }
        Some((_, Err(_))) => {
            return Ok(Some("the cluster does not support exact copies".to_owned()));
        }
        _ => {}
    }

    let probe = append::request(&partition(first, -1), Uuid::ZERO, Vec::new());
    for broker in admin.describe_cluster(false).await?.brokers {
        let outcome = append::outcome(admin.call(&Target::Node(broker.broker_id), &probe).await?);
        if !outcome.is_err_and(|error| error.is(ErrorCode::InvalidRecord)) {
            return Ok(Some(format!("broker {} does not support exact copies", broker.broker_id)));
        }
    }

    // Test the ALTER permission with a validate-only CreatePartitions request, which the broker
    // authorizes before any other check.
    let trials = topics.iter().map(|topic| NewPartitions {
        topic: topic.clone(),
        total: 1,
        assignments: None,
    });
    let mut outcomes = admin.create_partitions(trials.collect(), true).await?.into_iter();
    let denied = outcomes.find(|(_, it)| {
        it.as_ref().is_err_and(|error| error.is(ErrorCode::TopicAuthorizationFailed))
    });
    Ok(denied.map(|(topic, _)| format!("the user lacks ALTER on {topic}")))
}

/// Returns an error message if a broker is stopped, which prevents starting an offset-preserving
/// copy even if the cluster has no other [`obstacle`].
///
/// A stopped broker may run an older version that does not support exact topic copies. As leader,
/// it would let producers write at offsets that the source topic's records need.
pub(crate) async fn stopped_broker(admin: &Admin) -> Result<Option<String>> {
    let brokers = admin.describe_cluster(true).await?.brokers;
    Ok(brokers.iter().find(|it| it.is_fenced).map(|broker| {
        let id = broker.broker_id;
        format!(
            "broker {id} is stopped and may not support exact copies. Start it, or run `headwater \
             cluster remove {id}`"
        )
    }))
}

/// Marks each topic as an exact copy of the source topic with the given id. Brokers then reject
/// writes to it from ordinary producers.
pub async fn mark(runtime: &Runtime, admin: &Admin, topics: &[(String, Uuid)]) -> Result<()> {
    let topics =
        topics.iter().map(|(name, id)| (name.clone(), TopicOrigins::default().of_copy(*id, &[])));
    set_marks(runtime, admin, &Vec::from_iter(topics), true).await
}

/// Removes the copy-in-progress mark from fully copied topics, and records the topics that they
/// were copied from. Afterwards all brokers accept ordinary produce requests for them.
pub async fn promote(
    runtime: &Runtime,
    admin: &Admin,
    topics: &[(String, TopicOrigins)],
) -> Result<()> {
    set_marks(runtime, admin, topics, false).await
}

async fn set_marks(
    runtime: &Runtime,
    admin: &Admin,
    topics: &[(String, TopicOrigins)],
    is_marked: bool,
) -> Result<()> {
    for topics in topics.chunks(TOPICS_PER_REQUEST) {
        let changes = topics.iter().map(|(name, origins)| {
            let mark = change(MARK, is_marked.then(|| true.to_string()));
            (
                ConfigResource::new(ResourceType::Topic, name),
                vec![mark, change(TopicOrigins::SETTING, Some(origins.to_string()))],
            )
        });
        for (topic, outcome) in admin.incremental_alter_configs(changes.collect(), false).await {
            outcome.map_err(|error| Error::about(format!("{MARK} of {}", topic.name), &error))?;
        }

        let resources = topics.iter().map(|(name, _)| DescribeConfigsResource {
            resource_type: ResourceType::Topic as i8,
            resource_name: name.clone(),
            configuration_keys: Some(vec![MARK.to_owned()]),
        });
        let request = DescribeConfigsRequest {
            resources: resources.collect(),
            ..DescribeConfigsRequest::default()
        };

        let deadline = runtime.now() + RETRY_TIMEOUT;
        while let Some(broker) = lagging_broker(admin, &request, is_marked).await? {
            if runtime.now() > deadline {
                return Err(Error::Refused(format!(
                    "Broker {broker} has not applied the change of {MARK}. Repeat this command."
                )));
            }
            runtime.sleep(RETRY_INTERVAL).await;
        }
    }
    Ok(())
}

/// Finds a broker whose DescribeConfigs response does not yet reflect the change to the topics'
/// `headwater.copy` setting. `is_marked` is the expected value.
async fn lagging_broker(
    admin: &Admin,
    request: &DescribeConfigsRequest,
    is_marked: bool,
) -> Result<Option<i32>> {
    for broker in admin.describe_cluster(false).await?.brokers {
        let response =
            admin.call_once(&Target::Node(broker.broker_id), request, RETRY_TIMEOUT / 10).await;
        let is_current = response.is_ok_and(|response| {
            response.results.iter().all(|topic| {
                topic.error_code == 0
                    && topic.configs.iter().any(|it| it.value.as_deref() == Some("true"))
                        == is_marked
            })
        });
        if !is_current {
            return Ok(Some(broker.broker_id));
        }
    }
    Ok(None)
}
