//! Takes over the expiry of the changelogs of windows from the brokers.
//!
//! A broker deletes records by its own clock, and so deletes the live state of a backfill or of an
//! application that was stopped. An instance therefore removes a changelog's time limit before it
//! writes to it, and `housekeeping` deletes the records by stream time. The topology still declares
//! the limit, because a group refuses a member whose topology differs from its own.

use std::collections::BTreeSet;

use headwater_base::AclOperation;
use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_runtime::sync::lock;
use headwater_topology::StoreSpec;

use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;

const RETENTION: &str = "retention.ms";
const UNLIMITED: &str = "-1";
/// How much longer than its store a changelog with a time limit keeps its records.
const MARGIN_MS: i64 = 86_400_000;

/// Removes the time limits of these stores' changelogs, and notes those that keep theirs.
pub(crate) async fn take_over(
    instance: &Instance,
    admin: &Admin,
    stores: impl Iterator<Item = &StoreSpec>,
) -> Result<()> {
    if !instance.config.purges_changelogs {
        return Ok(());
    }

    for topic in BTreeSet::from_iter(stores.filter_map(StoreSpec::changelog_with_default_expiry)) {
        let is_unlimited = match remove_limit(admin, topic).await {
            Err(error) if error.retriable() => return Err(Error::from(error).context(topic)),
            Err(error) => {
                tracing::debug!(topic, %error, "a changelog keeps its time limit");
                false
            }
            Ok(is_unlimited) => is_unlimited,
        };

        let mut expiring = lock(&instance.expiring_changelogs);
        if is_unlimited {
            expiring.remove(topic);
        } else {
            expiring.insert(topic.clone());
        }
    }
    Ok(())
}

/// Returns whether the topic is without a limit now. It keeps the limit if the application may not
/// delete its records, because it would grow without an end.
async fn remove_limit(admin: &Admin, topic: &str) -> headwater_client::Result<bool> {
    let resource = ConfigResource::new(ResourceType::Topic, topic);
    let wanted = vec![(resource.clone(), Some(vec![RETENTION.to_owned()]))];
    let described = admin.describe_configs(wanted, false, false).await;
    let mut entries = described.into_iter().filter_map(|(_, entries)| entries.ok()).flatten();
    if entries.any(|it| it.name == RETENTION && it.value.as_deref() == Some(UNLIMITED)) {
        return Ok(true);
    }

    for (_, described) in admin.describe_topics(&[topic.to_owned()]).await? {
        let allowed = described?.authorized_operations;
        if allowed != i32::MIN && allowed & (1 << AclOperation::Delete.code()) == 0 {
            return Ok(false);
        }
    }

    let (name, value) = (RETENTION.to_owned(), Some(UNLIMITED.to_owned()));
    let changes =
        vec![(resource, vec![AlterConfig { name, operation: AlterOperation::Set, value }])];
    admin.incremental_alter_configs(changes, false).await.into_iter().try_for_each(|it| it.1)?;
    Ok(true)
}

/// Whether the instance leaves the expired records of a store's changelog to the brokers.
pub(crate) fn is_left_to_brokers(instance: &Instance, store: &StoreSpec) -> bool {
    store.changelog_with_default_expiry().is_some_and(|topic| {
        !instance.config.purges_changelogs || lock(&instance.expiring_changelogs).contains(topic)
    })
}

/// Fails if the brokers would delete state that a subtopology needs at `stream_time`.
pub(crate) fn check(instance: &Instance, subtopology: usize, stream_time: i64) -> Result<()> {
    if !(0..instance.runtime.wall_clock_ms() - MARGIN_MS).contains(&stream_time) {
        return Ok(());
    }

    let expiring = lock(&instance.expiring_changelogs);
    let mut changelogs = instance.topology.subtopologies()[subtopology].changelog_topics.iter();
    let Some(topic) = changelogs.find(|it| expiring.contains(&it.name)) else { return Ok(()) };
    let message = format!(
        "the input is over a day old, so the brokers would delete the state of its windows from {}; \
         grant ALTER_CONFIGS and DELETE on that topic, or accept the loss with \
         changelog.purge.enable=false",
        topic.name
    );
    Err(Error::new(ErrorKind::Broker, message))
}
