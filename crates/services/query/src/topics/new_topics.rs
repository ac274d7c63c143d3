//! Creates the topics of streams, tables and views.

use std::time::Duration;

use headwater_client::shared::SharedAdmin;
use headwater_client::{ErrorCode, admin};
use headwater_sql::NewTopic;
use tokio::time::Instant;

use crate::failure::{Failure, Result};

/// How long a statement waits for the brokers to know a new topic.
const METADATA_TIMEOUT: Duration = Duration::from_secs(10);
const METADATA_INTERVAL: Duration = Duration::from_millis(50);

/// Creates a topic unless it exists.
pub(crate) async fn create(admin: &SharedAdmin, topic: &NewTopic) -> Result<()> {
    let request = admin::NewTopic {
        partitions: Some(topic.partitions),
        replication_factor: topic.replicas,
        configs: topic.configs.iter().cloned().map(|(name, value)| (name, Some(value))).collect(),
        ..admin::NewTopic::new(&topic.name)
    };
    if let Err(error) = admin.create_topic(request).await
        && !error.is(ErrorCode::TopicAlreadyExists)
    {
        let Failure { code, message, .. } = error.into();
        return Err(Failure::new(
            code,
            format!("Cannot create the topic {}: {message}", topic.name),
        ));
    }

    await_topic(admin, &topic.name).await;
    Ok(())
}

/// Gives an existing topic the settings with which it would have been created. A running consumer
/// creates a deleted topic again, with the broker's defaults.
pub(crate) async fn configure(
    admin: &SharedAdmin,
    topic: &str,
    configs: &[(String, String)],
) -> Result<()> {
    let changes = Vec::from_iter(configs.iter().map(|(name, value)| (&**name, Some(&**value))));
    admin.set_topic_config(topic, &changes).await.map_err(|error| {
        let Failure { code, message, .. } = error.into();
        Failure::new(
            code,
            format!("The topic {topic} exists, and needs cleanup.policy=compact: {message}"),
        )
    })
}

pub(crate) async fn await_topic(admin: &SharedAdmin, topic: &str) {
    let deadline = Instant::now() + METADATA_TIMEOUT;
    while admin.describe_topic(topic).await.is_err() && Instant::now() < deadline {
        tokio::time::sleep(METADATA_INTERVAL).await;
    }
}
