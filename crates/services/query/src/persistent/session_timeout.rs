//! Sets the session timeout of a persistent query's group, after which a failed server's partitions
//! are reassigned.
//!
//! For a streams group, the session timeout is a group configuration on the brokers, not a client
//! setting. Kafka's default and default minimum are both 45 seconds.

use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::{Admin, Result};

use crate::server::Server;

const SETTINGS: [(&str, &str); 2] =
    [("streams.session.timeout.ms", "10000"), ("streams.heartbeat.interval.ms", "2000")];
/// The `config_source` code in a DescribeConfigs response for a value that is set on the group
/// itself.
const DYNAMIC_GROUP_CONFIG: i8 = 8;

/// Shortens the session timeout of a query's group, unless the group already overrides it. If the
/// brokers reject the change, their default applies.
pub(crate) async fn shorten(server: &Server, application: &str) {
    if let Err(error) = change(server, application, AlterOperation::Set).await {
        tracing::info!(
            query = application, %error, "cannot shorten the session timeout of a query's group"
        );
    }
}

/// Deletes the group configuration of a terminated query, which the brokers would otherwise keep.
pub(crate) async fn forget(server: &Server, application: &str) {
    if let Err(error) = change(server, application, AlterOperation::Delete).await {
        tracing::info!(
            query = application, %error, "cannot delete the settings of a query's group"
        );
    }
}

async fn change(server: &Server, application: &str, operation: AlterOperation) -> Result<()> {
    let group = ConfigResource::new(ResourceType::Group, &server.name(application));
    let sets = operation == AlterOperation::Set;
    let change = async move |admin: &Admin| {
        let names = SETTINGS.map(|(name, _)| name.to_owned()).to_vec();
        let (group, described) =
            admin.describe_configs(vec![(group, Some(names))], false, false).await.swap_remove(0);
        if described?.iter().any(|it| it.config_source == DYNAMIC_GROUP_CONFIG) == sets {
            return Ok(());
        }
        let changes = SETTINGS.map(|(name, value)| AlterConfig {
            name: name.to_owned(),
            operation,
            value: sets.then(|| value.to_owned()),
        });
        admin
            .incremental_alter_configs(vec![(group, changes.to_vec())], false)
            .await
            .swap_remove(0)
            .1
    };
    server.context.clients().admin()?.run(change).await?
}
