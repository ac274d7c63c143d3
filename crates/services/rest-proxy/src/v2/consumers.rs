//! Creating and deleting consumer instances, and choosing what they read.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::StatusCode;
use headwater_client::config::{Credentials, RenewableToken};
use headwater_client::consumer::ResetPolicy;
use headwater_client::{PartitionIndex, TopicPartition};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::added_partitions::AddedPartitions;
use crate::call::Call;
use crate::error::{ErrorKind, Result};
use crate::format::Format;
use crate::instance::{AutoCommit, GroupAtLatest, Instance, Pace, Subscription};
use crate::instances::{InstanceId, LockedInstance};
use crate::settings::of_clients;

/// The fetch size limit of a REST Proxy consumer instance, which bounds the memory of its
/// prefetched records.
const FETCH_MAX_BYTES: usize = 4 << 20;
/// How soon an instance finds a new partition, or a new topic of its pattern.
const METADATA_MAX_AGE_MS: u64 = 10_000;

/// The URL path parameters that identify a consumer instance: the group id and the instance name.
pub(super) type InstancePath = Path<(String, String)>;

pub(super) fn instance_id(call: &Call, (group, name): (String, String)) -> InstanceId {
    InstanceId { principal: call.caller.name().to_owned(), group, name }
}

pub(super) async fn lock(call: &Call, Path(path): InstancePath) -> Result<LockedInstance> {
    call.proxy.instances.lock(&instance_id(call, path), &call.caller, call.bearer_token()).await
}

#[derive(Serialize)]
pub(super) struct Created {
    instance_id: String,
    base_uri: String,
}

#[derive(Serialize, Deserialize)]
pub(super) struct PartitionName {
    pub topic: String,
    partition: i32,
}

impl From<PartitionName> for TopicPartition {
    fn from(name: PartitionName) -> TopicPartition {
        TopicPartition { topic: name.topic, partition: PartitionIndex(name.partition) }
    }
}

impl From<TopicPartition> for PartitionName {
    fn from(it: TopicPartition) -> PartitionName {
        PartitionName { topic: it.topic, partition: it.partition.0 }
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct Partitions {
    partitions: Vec<PartitionName>,
}

pub(super) fn partitions_in(body: &[u8]) -> Result<Vec<TopicPartition>> {
    Ok(serde_json::from_slice::<Partitions>(body)?.partitions.into_iter().map(Into::into).collect())
}

#[derive(Serialize, Deserialize)]
pub(super) struct Topics {
    topics: Option<Vec<String>>,
    #[serde(skip_serializing)]
    topic_pattern: Option<String>,
}

/// Creates a consumer instance. Only allowlisted settings are applied, because others could send
/// the services' credentials to another server.
pub(super) async fn create(
    call: Call,
    Path(group): Path<String>,
    body: Bytes,
) -> Result<Json<Created>> {
    let settings: BTreeMap<String, Value> =
        if body.is_empty() { BTreeMap::new() } else { serde_json::from_slice(&body)? };
    let mut name = format!("rest-consumer-{:016x}", RandomState::new().hash_one(&group));
    let mut format = Format::Binary;
    let mut timeout = call.proxy.context.settings().millis("consumer.request.timeout.ms");

    let defaults = of_clients(call.proxy.context.settings(), "consumer.");
    let mut names_auto_commit = defaults.contains_key("enable.auto.commit");
    let builder =
        call.caller.clients().config()?.consumer().client_id("headwater-rest").group(&group);
    let mut builder = builder
        .set("fetch.max.bytes", FETCH_MAX_BYTES)
        .set("metadata.max.age.ms", METADATA_MAX_AGE_MS)
        .set_all(&defaults);

    let token = call.bearer_token().map(RenewableToken::new).transpose()?;
    if let Some(token) = &token {
        builder = builder.login(Credentials::renewable_bearer(token));
    }

    for (setting, value) in settings.iter().filter(|(_, value)| !value.is_null()) {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let invalid = || {
            ErrorKind::InvalidConsumerConfig
                .with(format!("Invalid or unknown consumer setting {setting}={text}."))
        };
        match (setting.as_str(), text.as_str()) {
            ("name" | "id", _) if (1..=255).contains(&text.len()) => name = text,
            ("format", _) => format = Format::of_v2_name(&text).ok_or_else(invalid)?,
            ("consumer.request.timeout.ms", _) => {
                timeout = Duration::from_millis(text.parse().map_err(|_| invalid())?)
            }
            ("auto.commit.enable" | "enable.auto.commit", _) => {
                names_auto_commit = true;
                builder = builder.set("enable.auto.commit", &text)
            }
            ("fetch.min.bytes", "-1") => {}
            ("auto.offset.reset" | "fetch.min.bytes" | "isolation.level", _) => {
                builder = builder.set(setting, &text)
            }
            _ => return Err(invalid()),
        }
    }

    let config = builder.config().map_err(|error| ErrorKind::InvalidConsumerConfig.with(error))?;
    let auto_commit = (config.auto_commit_ms.filter(|_| !names_auto_commit))
        .map(|interval_ms| AutoCommit::new(Duration::from_millis(interval_ms)));
    let consumer_commits = names_auto_commit && config.auto_commit_ms.is_some();
    let group_at_latest = (!consumer_commits && config.reset == ResetPolicy::Latest)
        .then(|| GroupAtLatest { name: group.clone(), warnings: Arc::clone(&call.proxy.warnings) });

    let mut consumer = builder.set("enable.auto.commit", consumer_commits).build()?;
    consumer.report_discontinuities().await?;

    let mut instance =
        Instance::new(consumer, &call.caller, token, group_at_latest, format, timeout);
    instance.auto_commit = auto_commit;
    // A consumer that commits by itself could commit the first poll of a response with the second.
    instance.pace =
        (!consumer_commits && !defaults.contains_key("max.poll.records")).then(Pace::default);
    instance.added_partitions =
        (config.reset == ResetPolicy::Latest).then(AddedPartitions::default);

    let base_uri = call.url(&["consumers", &group, "instances", &name]);
    call.proxy.instances.insert(instance_id(&call, (group, name.clone())), instance)?;
    Ok(Json(Created { instance_id: name, base_uri }))
}

pub(super) async fn delete(call: Call, Path(path): InstancePath) -> Result<StatusCode> {
    let mut instance = call.proxy.instances.remove(&instance_id(&call, path)).await?;
    instance.begin_request(&call.caller, call.bearer_token()).await?;
    instance.close().await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn subscribe(call: Call, path: InstancePath, body: Bytes) -> Result<StatusCode> {
    let request: Topics = serde_json::from_slice(&body)?;
    let mut instance = lock(&call, path).await?;
    let subscription = match (request.topics, request.topic_pattern) {
        (Some(topics), None) if !topics.is_empty() => Subscription::Topics(topics),
        (None, Some(pattern)) => Subscription::Pattern(pattern),
        _ => {
            return Err(ErrorKind::IllegalState
                .with("A subscription has either topics or a topic_pattern."));
        }
    };
    instance.subscribe(subscription).await?;
    instance.count_partitions(&call.admin()?).await;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn subscription(call: Call, path: InstancePath) -> Result<Json<Topics>> {
    let instance = lock(&call, path).await?;
    let topics = match instance.subscription() {
        Subscription::Topics(topics) => topics.clone(),
        Subscription::Pattern(_) => {
            let assigned = instance.consumer.assignment().await?;
            BTreeSet::from_iter(assigned.into_iter().map(|it| it.topic)).into_iter().collect()
        }
        Subscription::None | Subscription::Manual => Vec::new(),
    };
    Ok(Json(Topics { topics: Some(topics), topic_pattern: None }))
}

pub(super) async fn unsubscribe(call: Call, path: InstancePath) -> Result<StatusCode> {
    lock(&call, path).await?.subscribe(Subscription::None).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn assign(call: Call, path: InstancePath, body: Bytes) -> Result<StatusCode> {
    lock(&call, path).await?.assign(partitions_in(&body)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn assignment(call: Call, path: InstancePath) -> Result<Json<Partitions>> {
    let assigned = lock(&call, path).await?.consumer.assignment().await?;
    Ok(Json(Partitions { partitions: assigned.into_iter().map(Into::into).collect() }))
}
