//! Adjusts the default replication factors and minimum ISR sizes to the size of the cluster.

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_broker::coordinator::{SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC};
use headwater_client::ErrorCode;
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};

use super::session::Session;
use crate::failure::Failure;

/// The cluster's replication factor settings, which are changed together. Messages to the user
/// report the first setting.
pub const FACTORS: &[&str] = &[
    "default.replication.factor",
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
    "share.coordinator.state.topic.replication.factor",
];
pub const IN_SYNC: &[&str] = &[
    "min.insync.replicas",
    "transaction.state.log.min.isr",
    "share.coordinator.state.topic.min.isr",
];

/// Updates the cluster-wide broker settings named in `keys` by applying the function `bound` to
/// each current value. Returns the new value of the first setting, if it changed.
pub async fn of_brokers(
    session: &Session,
    keys: &[&str],
    bound: impl Fn(usize) -> usize,
) -> Result<Option<usize>, Failure> {
    let all = ConfigResource::new(ResourceType::Broker, "");
    // Read one broker's values as a fallback: a setting without a cluster-wide value comes from the
    // broker's configuration file or Kafka's default.
    let one = session.view().await?.brokers().first().map(i32::to_string).unwrap_or_default();
    let mut values =
        numbers(session, ConfigResource::new(ResourceType::Broker, &one), keys).await?;
    values.extend(numbers(session, all.clone(), keys).await?);
    Ok(alter(session, all, values, bound).await?.get(keys[0]).copied())
}

/// Updates `min.insync.replicas` of the transaction state, share state and remote log metadata
/// topics by applying the function `bound` to its current value. These topics override the cluster
/// default.
pub async fn of_state_topics(
    session: &Session,
    bound: impl Fn(usize) -> usize,
) -> Result<(), Failure> {
    for name in [TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC, METADATA_TOPIC] {
        let topic = ConfigResource::new(ResourceType::Topic, name);
        let values = numbers(session, topic.clone(), &IN_SYNC[..1]).await?;
        alter(session, topic, values, &bound).await?;
    }
    Ok(())
}

type Numbers = std::collections::BTreeMap<String, usize>;

async fn numbers(
    session: &Session,
    resource: ConfigResource,
    keys: &[&str],
) -> Result<Numbers, Failure> {
    let keys = keys.iter().map(|key| (*key).to_owned()).collect();
    let mut numbers = Numbers::new();
    for (_, described) in
        session.admin.describe_configs(vec![(resource, Some(keys))], false, false).await
    {
        match described {
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {}
            described => numbers.extend(
                described?.into_iter().filter_map(|it| Some((it.name, it.value?.parse().ok()?))),
            ),
        }
    }
    Ok(numbers)
}

/// Replaces each of a resource's numeric settings with `bound(value)` through
/// IncrementalAlterConfigs. Returns the settings that changed.
async fn alter(
    session: &Session,
    resource: ConfigResource,
    mut values: Numbers,
    bound: impl Fn(usize) -> usize,
) -> Result<Numbers, Failure> {
    values.retain(|_, value| std::mem::replace(value, bound(*value)) != *value);
    let set = |(name, value): (&String, &usize)| AlterConfig {
        name: name.clone(),
        operation: AlterOperation::Set,
        value: Some(value.to_string()),
    };
    if !values.is_empty() {
        let changes = vec![(resource, values.iter().map(set).collect())];
        for (_, outcome) in session.admin.incremental_alter_configs(changes, false).await {
            outcome?;
        }
    }
    Ok(values)
}
