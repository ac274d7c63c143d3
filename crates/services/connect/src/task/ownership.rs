//! What precedes each start of a task whose connector owns something in its database.

use headwater_connect_data::Result;
use headwater_connector_api::Plugin;
use headwater_host::platform::provisioning::{OWNER, OWNER_CLUSTER};

use super::Attempt;
use crate::clients::connect_error;
use crate::provisioning::provisioner;
use crate::store::statuses::RunState;

/// Never returns in another cluster than the connector's own. A change of that setting replaces the
/// task.
pub(super) async fn prepare(attempt: &Attempt<'_>) -> Result<()> {
    let Attempt { task, connector, properties, .. } = attempt;
    if task.worker.is_of_other_cluster(properties).await? {
        task.status.context.warn(format!(
            "The connector is paused, because it was created in another cluster. Once it has stopped \
             there, adopt it with ALTER SOURCE or ALTER SINK, which sets {OWNER_CLUSTER}."
        ));
        task.status.set_state(RunState::Paused);
        return std::future::pending().await;
    }

    if matches!(connector.plugin, Plugin::Sink(_)) && properties.contains_key(OWNER) {
        let (admin, group) = task.worker.sink_group(connector)?;
        let offsets = admin.last_committed_offsets(&group).await.map_err(connect_error)?;
        let has_offsets = offsets.into_iter().any(|(_, committed)| committed.offset > 0);
        provisioner(connector)?.prepare(properties, has_offsets, &task.status.context).await?;
    }
    Ok(())
}
