//! Sets the session timeout of a persistent query's group, after which a failed server's partitions
//! are reassigned.
//!
//! For a streams group, the session timeout is a group configuration on the brokers, not a client
//! setting. Kafka's default and default minimum are both 45 seconds.

use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::{Admin, Result};

use crate::server::Server;

const TIMEOUT: &str = "streams.session.timeout.ms";
const INTERVAL: &str = "streams.heartbeat.interval.ms";
const BROKER_MINIMUMS: [&str; 2] =
    ["group.streams.min.session.timeout.ms", "group.streams.min.heartbeat.interval.ms"];

const SHORT_TIMEOUT_MS: u64 = 6_000;
const SHORT_INTERVAL_MS: u64 = 1_000;
/// The values to try if the brokers refuse the short ones and their minimums are unknown. Nodes
/// that `headwater start` of release 0.4.0 runs accept them.
const FALLBACK_MS: [u64; 2] = [10_000, 2_000];

/// The `config_source` code in a DescribeConfigs response for a value that is set on the group
/// itself.
const DYNAMIC_GROUP_CONFIG: i8 = 8;

/// A setting in a DescribeConfigs response.
#[derive(Default)]
struct Setting {
    value_ms: Option<u64>,
    is_overridden: bool,
}

/// Shortens the session timeout of a query's group to six seconds, or to the brokers' minimum if
/// that is higher, unless the group already overrides it. If the brokers reject the change, their
/// default applies.
pub(crate) async fn shorten(server: &Server, application: &str) {
    let group = ConfigResource::new(ResourceType::Group, &server.name(application));
    let change = async {
        server.context.clients().admin()?.run(async move |admin| set(admin, group).await).await?
    };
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

async fn set(admin: &Admin, group: ConfigResource) -> Result<()> {
    let current = describe(admin, group.clone(), [TIMEOUT, INTERVAL]).await?;
    // An override stays even if an earlier release has set it, because running members derive their
    // leases from it.
    if current.iter().any(|setting| setting.is_overridden) {
        return Ok(());
    }

    // Without the permission to read the minimums, the brokers refuse a value that is too low.
    let minimums = broker_minimums(admin).await.unwrap_or_default();
    let timeout_ms = SHORT_TIMEOUT_MS.max(minimums[0].value_ms.unwrap_or(0));
    if current[0].value_ms.is_some_and(|current_ms| current_ms <= timeout_ms) {
        return Ok(());
    }

    let interval_ms = SHORT_INTERVAL_MS.max(minimums[1].value_ms.unwrap_or(0));
    let interval_ms = current[1].value_ms.map_or(interval_ms, |now_ms| now_ms.min(interval_ms));
    let outcome = alter(admin, group.clone(), Some([timeout_ms, interval_ms])).await;
    if outcome.is_err() && minimums[0].value_ms.is_none() {
        return alter(admin, group, Some(FALLBACK_MS)).await;
    }
    outcome
}

async fn delete(admin: &Admin, group: ConfigResource) -> Result<()> {
    let current = describe(admin, group.clone(), [TIMEOUT, INTERVAL]).await?;
    match current.iter().any(|setting| setting.is_overridden) {
        true => alter(admin, group, None).await,
        false => Ok(()),
    }
}

/// The shortest session timeout and heartbeat interval that a broker accepts.
async fn broker_minimums(admin: &Admin) -> Result<[Setting; 2]> {
    let cluster = admin.describe_cluster(false).await?;
    let Some(broker) = cluster.brokers.first() else { return Ok(Default::default()) };

    let broker = ConfigResource::new(ResourceType::Broker, &broker.broker_id.to_string());
    describe(admin, broker, BROKER_MINIMUMS).await
}

async fn describe(
    admin: &Admin,
    resource: ConfigResource,
    names: [&str; 2],
) -> Result<[Setting; 2]> {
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
