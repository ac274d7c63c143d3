//! Looks up the topics named in dead letter headers. Any producer can write those headers, so a
//! topic name is checked before it is used.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_client::admin::{TopicDescription, TopicOrigins};
use headwater_client::shared::SharedAdmin;
use headwater_client::{Error, ErrorCode, ErrorKind, Result, Uuid};

use crate::about;
use crate::report::{NotSent, SkipReason};

/// The topic cache is cleared when it has this many entries.
const MAX_CACHED: usize = 10_000;
/// The masks of ACL operations in a topic's `authorized_operations` bit field.
const READ: i32 = 1 << 3;
const WRITE: i32 = 1 << 4;
/// The suffixes after `connect-` in the conventional names of Kafka Connect's storage topics.
const CONNECT_STORAGE: [&str; 5] = ["configs", "offsets", "status", "statuses", "config"];

#[derive(Clone, Debug)]
pub(crate) struct Topic {
    pub id: Uuid,
    pub partitions: i32,
    pub is_compacted: Option<bool>,
    pub origins: Arc<TopicOrigins>,
    authorized_operations: i32,
}

pub(crate) struct Topics {
    admin: SharedAdmin,
    dead_letter_topic: String,
    cache: HashMap<String, std::result::Result<Topic, SkipReason>>,
}

/// Whether a broker or a service keeps its state in this topic. Kafka's topics, the registry's and
/// ksqlDB's start with an underscore.
fn is_protected(name: &str, is_compacted: Option<bool>) -> bool {
    let is_connects =
        name.replace(['_', '.'], "-").rsplit_once("connect-").is_some_and(|(_, rest)| {
            CONNECT_STORAGE
                .contains(&rest.trim_start_matches("cluster-").trim_start_matches("storage-"))
        });
    name.starts_with('_')
        || is_connects
        || (name.ends_with("-changelog") && is_compacted != Some(false))
}

fn skip(name: &str, reason: SkipReason) -> NotSent {
    let message = match reason {
        SkipReason::UnknownTopic => format!("There is no topic {name}."),
        SkipReason::ProtectedTopic => {
            format!("The topic {name} is internal or holds the state of a service.")
        }
        _ => format!("Not authorized to describe the topic {name}."),
    };
    NotSent::Skipped(reason, message)
}

impl Topics {
    pub fn new(admin: SharedAdmin, dead_letter_topic: &str) -> Self {
        Self { admin, dead_letter_topic: dead_letter_topic.to_owned(), cache: HashMap::new() }
    }

    /// Requests the dead-letter topic's id and partition count from the cluster, bypassing the
    /// cache.
    pub async fn dead_letter_topic(&self) -> Result<(Uuid, i32)> {
        let name = &self.dead_letter_topic;
        match self.admin.describe_topic(name).await {
            Ok(topic) if topic.id == Uuid::ZERO => Err(Error::new(
                ErrorKind::UnsupportedVersion,
                "A redrive needs topic ids, which Kafka has since 2.8.",
            )),
            Ok(topic) => Ok((topic.id, topic.partitions.len() as i32)),
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {
                Err(Error::new(error.kind(), format!("There is no topic {name}.")))
            }
            Err(error) => Err(about(format!("Topic {name}"))(error)),
        }
    }

    /// The topics of which the dead-letter topic is an exact copy. None are known without
    /// DESCRIBE_CONFIGS.
    pub async fn dead_letter_origins(&self) -> Result<TopicOrigins> {
        let name = &self.dead_letter_topic;
        let settings = match self.admin.topic_config(name).await {
            Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => Vec::new(),
            settings => settings.map_err(about(format!("Topic {name}")))?,
        };
        let origin = settings.into_iter().find(|it| it.name == TopicOrigins::SETTING);
        Ok(TopicOrigins::parse(&origin.and_then(|it| it.value).unwrap_or_default()))
    }

    /// Looks up the topic that holds a dead letter's original record, and checks that the caller
    /// has READ permission on it.
    pub async fn source(&mut self, name: &str) -> std::result::Result<Topic, NotSent> {
        self.authorized(name, READ, "read").await
    }

    /// Looks up the destination topic of a redriven record. Fails if it is the dead-letter topic
    /// itself, or the user lacks WRITE on it.
    pub async fn target(&mut self, name: &str) -> std::result::Result<Topic, NotSent> {
        if name == self.dead_letter_topic {
            let message = format!("The topic {name} is the dead-letter topic itself.");
            return Err(NotSent::Skipped(SkipReason::ProtectedTopic, message));
        }
        self.authorized(name, WRITE, "write to").await
    }

    async fn authorized(
        &mut self,
        name: &str,
        operation: i32,
        verb: &str,
    ) -> std::result::Result<Topic, NotSent> {
        if !self.cache.contains_key(name) {
            if self.cache.len() >= MAX_CACHED {
                self.cache.clear();
            }
            let described = self.describe(name).await.map_err(about(format!("Topic {name}")))?;
            self.cache.insert(name.to_owned(), described);
        }
        let topic = self.cache[name].clone().map_err(|reason| skip(name, reason))?;
        // Reject the topic if the user lacks the operation. Skip the check for `i32::MIN`, which
        // means that the broker did not report authorized operations.
        if topic.authorized_operations != i32::MIN && topic.authorized_operations & operation == 0 {
            let message = format!("Not authorized to {verb} the topic {name}.");
            return Err(NotSent::Skipped(SkipReason::NotAuthorized, message));
        }
        Ok(topic)
    }

    async fn describe(&self, name: &str) -> Result<std::result::Result<Topic, SkipReason>> {
        if is_protected(name, Some(false)) {
            return Ok(Err(SkipReason::ProtectedTopic));
        }

        let TopicDescription { id, partitions, authorized_operations, .. } =
            match self.admin.describe_topic(name).await {
                Ok(description) => description,
                Err(error) => {
                    return match error.code() {
                        Some(
                            ErrorCode::UnknownTopicOrPartition | ErrorCode::InvalidTopicException,
                        ) => Ok(Err(SkipReason::UnknownTopic)),
                        Some(ErrorCode::TopicAuthorizationFailed) => {
                            Ok(Err(SkipReason::NotAuthorized))
                        }
                        _ => Err(error),
                    };
                }
            };

        let settings = match self.admin.topic_config(name).await {
            Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => Vec::new(),
            settings => settings?,
        };
        let setting = |name: &str| settings.iter().find(|it| it.name == name)?.value.as_deref();
        let is_compacted = setting("cleanup.policy").map(|policy| policy.contains("compact"));
        let origins =
            Arc::new(TopicOrigins::parse(setting(TopicOrigins::SETTING).unwrap_or_default()));

        let topic = Topic {
            id,
            partitions: partitions.len() as i32,
            is_compacted,
            origins,
            authorized_operations,
        };
        Ok(if is_protected(name, is_compacted) {
            Err(SkipReason::ProtectedTopic)
        } else {
            Ok(topic)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_topics_of_brokers_and_services_are_protected() {
        let protected = [
            "__consumer_offsets",
            "_schemas",
            crate::LEDGER_TOPIC,
            "connect-offsets",
            "headwater-connect-configs",
        ];
        for name in protected.into_iter().chain([
            "my_connect_statuses",
            "connect-cluster-status",
            "app-counts-changelog",
        ]) {
            assert!(is_protected(name, Some(true)), "{name}");
        }
        for name in
            ["orders", "connect-events", "status", "app-counts-repartition", "product-changelog"]
        {
            assert!(!is_protected(name, Some(false)), "{name}");
        }
    }
}
