//! Sets the session timeout of a persistent query's group, after which a failed server's partitions
//! are reassigned.
//!
//! For a streams group, the session timeout is a group configuration on the brokers, not a client
//! setting. Kafka's default and default minimum are both 45 seconds.

use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::shared::SharedAdmin;
use headwater_client::{Admin, ErrorCode, Result};
use headwater_host::read_broker_numbers;

use crate::server::Server;

const TIMEOUT: &str = "streams.session.timeout.ms";
const INTERVAL: &str = "streams.heartbeat.interval.ms";
const BROKER_MINIMUMS: [&str; 2] =
    ["group.streams.min.session.timeout.ms", "group.streams.min.heartbeat.interval.ms"];

const SHORT_TIMEOUT_MS: u64 = 6_000;
const SHORT_INTERVAL_MS: u64 = 1_000;

/// The `config_source` code in a DescribeConfigs response for a value that is set on the group
/// itself.
const DYNAMIC_GROUP_CONFIG: i8 = 8;

/// A setting in a DescribeConfigs response.
struct Setting {
    value_ms: Option<u64>,
    is_overridden: bool,
}

/// Shortens the session timeout of a query's group to six seconds, or to the brokers' minimum if
/// that is higher, unless the group has members or already overrides it.
/// If the brokers reject the change, their
/// default applies.
pub(crate) async fn shorten(server: &Server, application: &str) {
    let change = async { set(&server.context.clients().admin()?, server.name(application)).await };
    if let Err(error) = change.await {
        tracing::info!(
            query = application, %error, "cannot shorten the session timeout of a query's group"
        );
    }
}

/// Deletes the group configuration of a terminated query, which the brokers would otherwise keep.
pub(crate) async fn forget(server: &Server, application: &str) {
    let group = ConfigResource::new(ResourceType::Group, &server.name(application));
    let change = async {
        server.context.clients().admin()?.run(async move |admin| delete(admin, group).await).await?
    };
    if let Err(error) = change.await {
        tracing::info!(
            query = application, %error, "cannot delete the settings of a query's group"
        );
    }
}

async fn set(admin: &SharedAdmin, id: String) -> Result<()> {
    let group = ConfigResource::new(ResourceType::Group, &id);
    let described = group.clone();
    let current = admin.run(async move |admin| describe(admin, described).await).await??;

    // A member derives its lease from the timeout at its start. After a shorter session it would
    // still write, so neither an override nor the timeout of running members changes.
    if current.iter().any(|setting| setting.is_overridden)
        || admin.run(async move |admin| has_members(admin, id).await).await??
    {
        return Ok(());
    }

    // Without the permission to read the minimums, the brokers refuse a value that is too low.
    let [min_timeout_ms, min_interval_ms] = read_broker_numbers(admin, BROKER_MINIMUMS).await;
    let timeout_ms = SHORT_TIMEOUT_MS.max(min_timeout_ms.unwrap_or(0));
    if current[0].value_ms.is_some_and(|current_ms| current_ms <= timeout_ms) {
        return Ok(());
    }

    let interval_ms = SHORT_INTERVAL_MS.max(min_interval_ms.unwrap_or(0));
    let interval_ms = current[1].value_ms.map_or(interval_ms, |now_ms| now_ms.min(interval_ms));
    admin.run(async move |admin| alter(admin, group, Some([timeout_ms, interval_ms])).await).await?
}

async fn has_members(admin: &Admin, id: String) -> Result<bool> {
    match admin.describe_streams_groups(&[id]).await.swap_remove(0).1 {
        Ok(group) => Ok(!group.members.is_empty()),
        Err(error) if error.is(ErrorCode::GroupIdNotFound) => Ok(false),
        Err(error) => Err(error),
    }
}

async fn delete(admin: &Admin, group: ConfigResource) -> Result<()> {
    let current = describe(admin, group.clone()).await?;
    match current.iter().any(|setting| setting.is_overridden) {
        true => alter(admin, group, None).await,
        false => Ok(()),
    }
}

/// The group's session timeout and heartbeat interval.
async fn describe(admin: &Admin, resource: ConfigResource) -> Result<[Setting; 2]> {
    let names = [TIMEOUT, INTERVAL];
    let wanted = vec![(resource, Some(names.map(str::to_owned).to_vec()))];
    let described = admin.describe_configs(wanted, false, false).await.swap_remove(0).1?;

    Ok(names.map(|name| {
        let entry = described.iter().find(|entry| entry.name == name);
        Setting {
            value_ms: entry.and_then(|entry| entry.value.as_ref()?.parse().ok()),
            is_overridden: entry.is_some_and(|entry| entry.config_source == DYNAMIC_GROUP_CONFIG),
        }
    }))
}

/// Sets the group's session timeout and heartbeat interval, or deletes both.
async fn alter(admin: &Admin, group: ConfigResource, values_ms: Option<[u64; 2]>) -> Result<()> {
    let change = |(index, name): (usize, &str)| AlterConfig {
        name: name.to_owned(),
        operation: if values_ms.is_some() { AlterOperation::Set } else { AlterOperation::Delete },
        value: values_ms.map(|values_ms| values_ms[index].to_string()),
    };
    let changes = [TIMEOUT, INTERVAL].into_iter().enumerate().map(change).collect();
    admin.incremental_alter_configs(vec![(group, changes)], false).await.swap_remove(0).1
}
