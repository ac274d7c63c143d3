//! Creates topics, adds partitions and deletes topics, retrying until the change is confirmed.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::messages::create_partitions_request::{
    CreatePartitionsRequest, CreatePartitionsTopic,
};
use headwater_protocol::messages::create_partitions_response::CreatePartitionsResponse;
use headwater_protocol::messages::create_topics_request::{
    CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};
use headwater_protocol::messages::create_topics_response::CreateTopicsResponse;
use headwater_protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use headwater_protocol::messages::delete_topics_response::DeleteTopicsResponse;
use headwater_protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_protocol::messages::metadata_response::MetadataResponse;

use super::codes::is_passing;
use super::{Stage, Switch, Topic};
use crate::client::{Client, Lost};
use crate::history::{Retention, TopicHistory};

const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// A topic to create.
#[derive(Clone, Debug)]
pub struct NewTopic {
    /// The topic's name.
    pub name: String,
    /// The partition count.
    pub partitions: i32,
    /// The topic's settings.
    pub configs: BTreeMap<String, String>,
}

impl NewTopic {
    fn compacted(&self) -> bool {
        self.configs.get("cleanup.policy").is_some_and(|policy| policy.starts_with("compact"))
    }

    /// The retention limit in the topic's settings.
    fn retention(&self) -> Retention {
        let limit = |name: &str| self.configs.get(name).and_then(|value| value.parse::<i64>().ok());
        match (limit("retention.bytes"), limit("retention.ms")) {
            (Some(bytes), _) => Retention::Bytes(bytes as u64),
            (None, Some(ms)) => Retention::Time(ms),
            (None, None) => Retention::All,
        }
    }

    fn on_disk(&self) -> bool {
        self.configs.get("headwater.acks.all").is_none_or(|mode| mode == "disk")
    }
}

/// Creates a topic, with unlimited retries; `None` if the scenario ends first.
pub async fn create(client: &Client, switch: &Switch, new: &NewTopic) -> Option<Topic> {
    while switch.stage() != Stage::Over {
        match try_create(client, new).await {
            Ok(Some(id)) => {
                let topic = Topic {
                    name: new.name.clone(),
                    id,
                    partitions: new.partitions,
                    on_disk: new.on_disk(),
                    compacted: new.compacted(),
                };
                let history = TopicHistory {
                    name: topic.name.clone(),
                    partitions: topic.partitions,
                    growing_to: topic.partitions,
                    on_disk: topic.on_disk,
                    compacted: topic.compacted,
                    retention: new.retention(),
                    deleting: false,
                    deleted: false,
                };

                client.tell(format_args!("created {} {id} {:?}", topic.name, new.configs));
                client.history.borrow_mut().topics.insert(id, history);
                return Some(topic);
            }
            outcome => {
                client.tell(format_args!("creating {}: {outcome:?}", new.name));
                client.pause(RETRY_PAUSE).await;
            }
        }
    }

    None
}

async fn try_create(client: &Client, new: &NewTopic) -> Result<Option<Uuid>, Lost> {
    let configs = new.configs.iter();
    let request = CreateTopicsRequest {
        topics: vec![CreatableTopic {
            name: new.name.clone(),
            num_partitions: new.partitions,
            replication_factor: -1,
            assignments: Vec::new(),
            configs: configs
                .map(|(name, value)| CreatableTopicConfig {
                    name: name.clone(),
                    value: Some(value.clone()),
                })
                .collect(),
        }],
        timeout_ms: 2_000,
        validate_only: false,
    };

    let answer: CreateTopicsResponse = client.ask(7, &request).await?;
    let Some(result) = answer.topics.first() else {
        return Err(Lost("an empty response".to_owned()));
    };

    match ErrorCode::from_code(result.error_code) {
        ErrorCode::None => Ok(Some(result.topic_id)),
        // Look up the existing topic's id: an earlier CreateTopics request succeeded, but its
        // response was lost.
        ErrorCode::TopicAlreadyExists => id_of(client, &new.name).await,
        // Retry INVALID_REPLICATION_FACTOR, which occurs while the only broker is fenced during
        // shutdown.
        ErrorCode::InvalidReplicationFactor => Ok(None),
        code if is_passing(code) => Ok(None),
        code => {
            let what = format!("CreateTopics returned {} {:?}", code.name(), result.error_message);
            client.history.borrow_mut().unexplained.push(what);
            Ok(None)
        }
    }
}

/// The id of a topic that exists.
async fn id_of(client: &Client, name: &str) -> Result<Option<Uuid>, Lost> {
    let wanted = MetadataRequestTopic { topic_id: Uuid::ZERO, name: Some(name.to_owned()) };
    let request = MetadataRequest {
        topics: Some(vec![wanted]),
        allow_auto_topic_creation: false,
        ..MetadataRequest::default()
    };
    let answer: MetadataResponse = client.ask(12, &request).await?;
    let id =
        answer.topics.first().filter(|topic| topic.error_code == 0).map(|topic| topic.topic_id);
    // Ignore the id of a deleted topic with the same name, which a broker with stale metadata may
    // return.
    Ok(id.filter(|id| client.history.borrow().topics.get(id).is_none_or(|topic| !topic.deleted)))
}

/// Adds partitions to a topic, with unlimited retries; false if the scenario ends first.
pub async fn grow(client: &Client, switch: &Switch, topic: &mut Topic, count: i32) -> bool {
    if let Some(history) = client.history.borrow_mut().topics.get_mut(&topic.id) {
        history.growing_to = count;
    }
    while switch.stage() != Stage::Over {
        match try_grow(client, topic, count).await {
            Ok(true) => {
                if let Some(history) = client.history.borrow_mut().topics.get_mut(&topic.id) {
                    history.partitions = count;
                }
                topic.partitions = count;
                client.tell(format_args!("{} {} has {count} partitions", topic.name, topic.id));
                return true;
            }
            Ok(false) | Err(_) => client.pause(RETRY_PAUSE).await,
        }
    }
    false
}

async fn try_grow(client: &Client, topic: &Topic, count: i32) -> Result<bool, Lost> {
    let more = CreatePartitionsTopic { name: topic.name.clone(), count, assignments: None };
    let request =
        CreatePartitionsRequest { topics: vec![more], timeout_ms: 2_000, validate_only: false };
    let answer: CreatePartitionsResponse = client.ask(3, &request).await?;
    let Some(result) = answer.results.first() else {
        return Err(Lost("an empty response".to_owned()));
    };
    let there = format!("Topic already has {count} partition(s).");
    match ErrorCode::from_code(result.error_code) {
        ErrorCode::None => Ok(true),
        // Treat this error as success: an earlier CreatePartitions request succeeded, but its
        // response was lost.
        ErrorCode::InvalidPartitions if result.error_message.as_ref() == Some(&there) => Ok(true),
        // Retry INVALID_REPLICATION_FACTOR, which occurs while the only broker is fenced during
        // shutdown.
        ErrorCode::InvalidReplicationFactor => Ok(false),
        code if is_passing(code) && code != ErrorCode::UnknownTopicOrPartition => Ok(false),
        code => {
            let what =
                format!("CreatePartitions returned {} {:?}", code.name(), result.error_message);
            client.history.borrow_mut().unexplained.push(what);
            Ok(false)
        }
    }
}

/// Deletes a topic, with unlimited retries; false if the scenario ends first.
pub async fn delete(client: &Client, switch: &Switch, topic: &Topic) -> bool {
    if let Some(history) = client.history.borrow_mut().topics.get_mut(&topic.id) {
        history.deleting = true;
    }
    while switch.stage() != Stage::Over {
        match try_delete(client, topic).await {
            Ok(true) => {
                if let Some(history) = client.history.borrow_mut().topics.get_mut(&topic.id) {
                    history.deleted = true;
                }
                client.tell(format_args!("deleted {} {}", topic.name, topic.id));
                return true;
            }
            Ok(false) | Err(_) => client.pause(RETRY_PAUSE).await,
        }
    }
    false
}

async fn try_delete(client: &Client, topic: &Topic) -> Result<bool, Lost> {
    let state = DeleteTopicState { name: None, topic_id: topic.id };
    let request =
        DeleteTopicsRequest { topics: vec![state], timeout_ms: 2_000, ..Default::default() };
    let answer: DeleteTopicsResponse = client.ask(6, &request).await?;
    let Some(result) = answer.responses.first() else {
        return Err(Lost("an empty response".to_owned()));
    };
    match ErrorCode::from_code(result.error_code) {
        ErrorCode::None | ErrorCode::UnknownTopicId => Ok(true),
        code if is_passing(code) => Ok(false),
        code => {
            client
                .history
                .borrow_mut()
                .unexplained
                .push(format!("DeleteTopics returned {}", code.name()));
            Ok(false)
        }
    }
}
