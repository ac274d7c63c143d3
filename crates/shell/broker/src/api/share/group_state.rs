//! The steps between the group coordinator and the share coordinator: initializing and deleting the
//! state of a group's partitions.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{ErrorCode, Offset, PartitionIndex, Uuid, planted};
use headwater_group::assignor::TopicPartitions;
use headwater_group::share::{
    Initialization, InitializedPartitions, StateDeleted, StateInitialized,
};
use headwater_share::SharePartitionKey;
use headwater_share::state::{DeleteState, InitializeState, ReadState};

use crate::broker::Broker;
use crate::concurrent::join_all;

pub(super) fn key(group: &str, topic_id: Uuid, index: i32) -> SharePartitionKey {
    SharePartitionKey { group: Arc::from(group), topic_id, partition: PartitionIndex(index) }
}

fn each(partitions: &TopicPartitions) -> impl Iterator<Item = (Uuid, i32)> {
    partitions.iter().flat_map(|(topic, indexes)| indexes.iter().map(|index| (*topic, *index)))
}

/// The error code of each failed partition, by topic id and partition index.
type Errors = BTreeMap<(Uuid, i32), ErrorCode>;

/// Initializes the share coordinator state of the subscribed partitions for which a share group
/// heartbeat found none.
///
/// For a topic that is new to the share group, the start offset stays unset until the first fetch
/// applies `share.auto.offset.reset`. Partitions added to a known topic start at offset 0, because
/// producers may write to them before the first fetch (KAFKA-20742).
pub(super) async fn initialize_subscribed(
    broker: &Broker,
    group: &str,
    Initialization { state_epoch, partitions }: Initialization,
) -> Errors {
    let known = match broker.groups.ask(InitializedPartitions { group: group.to_owned() }).await {
        Ok(known) => known,
        Err(error) => return each(&partitions).map(|partition| (partition, error)).collect(),
    };

    let calls = each(&partitions).map(|(topic, index)| {
        let mut start_offset = if known.contains_key(&topic) { Offset::ZERO } else { Offset::NONE };
        planted!(broker.runtime.planted(), ShareHolesSkipped, start_offset = Offset::NONE);
        broker.shares.context.persist(InitializeState {
            key: key(group, topic, index),
            state_epoch,
            start_offset,
        })
    });
    let mut errors = errors_of(&partitions, join_all(calls).await);

    // If share state initialization fails for one partition of a newly subscribed topic, mark all
    // its partitions as failed. Otherwise the retry would treat the failed ones as partitions added
    // to an already initialized topic.
    for (&topic, indexes) in partitions.iter().filter(|(topic, _)| !known.contains_key(*topic)) {
        if let Some(error) = indexes.iter().find_map(|index| errors.get(&(topic, *index)).copied())
        {
            errors.extend(indexes.iter().map(|index| ((topic, *index), error)));
        }
    }

    record_initialization(broker, group, &partitions, errors).await
}

/// Gives partitions new start offsets, stored with their current leader epochs so that a later
/// truncation is detected.
pub(super) async fn reset_state(
    broker: &Broker,
    group: &str,
    Initialization { state_epoch, partitions }: Initialization,
    start_offset: impl Fn(Uuid, i32) -> Offset,
) -> Errors {
    let shares = &broker.shares.context;
    let calls = each(&partitions).map(|(topic, index)| {
        let key = key(group, topic, index);
        let start_offset = start_offset(topic, index);
        async move {
            shares.persist(InitializeState { key: key.clone(), state_epoch, start_offset }).await?;
            let leader_epoch =
                broker.image().topics.partition(topic, key.partition).map(|it| it.leader_epoch);
            if let Some(leader_epoch) = leader_epoch.filter(|epoch| epoch.0 > 0) {
                // Read the share state back only to make the share coordinator store the leader
                // epoch. Ignore a failure: the offset reset has already succeeded, and the first
                // ShareFetch also stores the epoch.
                let _ = shares.persist(ReadState { key, leader_epoch }).await;
            }
            Ok(())
        }
    });
    let errors = errors_of(&partitions, join_all(calls).await);
    record_initialization(broker, group, &partitions, errors).await
}

fn errors_of(partitions: &TopicPartitions, outcomes: Vec<Result<(), ErrorCode>>) -> Errors {
    each(partitions)
        .zip(outcomes)
        .filter_map(|(partition, outcome)| Some((partition, outcome.err()?)))
        .collect()
}

/// Reports to the group coordinator for which partitions the share state initialization succeeded
/// or failed.
async fn record_initialization(
    broker: &Broker,
    group: &str,
    partitions: &TopicPartitions,
    mut errors: Errors,
) -> Errors {
    let mut succeeded = TopicPartitions::new();
    let mut failed = TopicPartitions::new();
    for (topic, index) in each(partitions) {
        let list = if errors.contains_key(&(topic, index)) { &mut failed } else { &mut succeeded };
        list.entry(topic).or_default().push(index);
    }
    if let Err(error) =
        broker.groups.ask(StateInitialized { group: group.to_owned(), succeeded, failed }).await
    {
        // Report all partitions as failed. The group still lists them as initializing, so a
        // heartbeat will initialize them again.
        errors.extend(each(partitions).map(|partition| (partition, error)));
    }
    errors
}

/// Deletes the state of partitions and records the outcome in the group. Returns the outcome of
/// each topic.
pub(in crate::api) async fn delete_state(
    broker: &Broker,
    group: &str,
    partitions: &TopicPartitions,
) -> BTreeMap<Uuid, Result<(), ErrorCode>> {
    let delete = |(topic, index)| {
        broker.shares.context.persist(DeleteState { key: key(group, topic, index) })
    };
    let mut outcomes: BTreeMap<_, _> = partitions.keys().map(|topic| (*topic, Ok(()))).collect();
    for ((topic, _), outcome) in each(partitions).zip(join_all(each(partitions).map(delete)).await)
    {
        outcomes.entry(topic).and_modify(|of_topic| *of_topic = of_topic.and(outcome));
    }
    let topics =
        outcomes.iter().filter(|(_, outcome)| outcome.is_ok()).map(|(topic, _)| *topic).collect();
    if let Err(error) = broker.groups.ask(StateDeleted { group: group.to_owned(), topics }).await {
        outcomes.values_mut().for_each(|outcome| *outcome = Err(error));
    }
    outcomes
}
