//! Checks whether a source can continue at another address. A copy of a database has the same system
//! id as its original, so the replication slot and the stored position must fit too.

use std::time::Duration;

use headwater_change_events::partition;
use headwater_change_events::provisioning::UNINSPECTABLE_FORMER;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::SourceOffsets;
use tokio::time::timeout;

use crate::catalog::{Catalog, Slot};
use crate::offset::Offset;
use crate::settings::Settings;
use crate::startup;
use crate::timeline::Timeline;
use crate::wire::Connection;

/// The former server is often gone.
const FORMER_TIMEOUT: Duration = Duration::from_secs(3);

/// Fails with the reason unless the server of `settings` continues the stream of `offsets`.
pub async fn check(
    former: Option<&Settings>,
    settings: &Settings,
    offsets: &SourceOffsets,
) -> Result<()> {
    let refusal = |reason: &str| Err(ConnectError::config(format!("{reason}.")));
    let mut catalog = Catalog::new(settings.connect(true).await?);
    let mut timeline = Timeline::default();
    timeline.refresh(&mut catalog.connection).await?;

    let name = &settings.config.slot;
    let slot = catalog.slot(name).await?.filter(|slot| slot.database == settings.server.database);
    let Some(slot) = slot else {
        return refusal(&format!("That database lacks the replication slot {name}"));
    };

    // A running task confirms positions after `offsets` were read, so its slot may be ahead.
    if let Some(fields) = offsets.get(&partition(&settings.common.prefix)) {
        let offset = Offset::parse(fields)?;
        let end = match &offset {
            Offset::Stream(position) => position.end(),
            Offset::Snapshot { lsn, .. } => *lsn,
        };
        let confirmed = if slot.is_active { slot.confirmed.min(end) } else { slot.confirmed };
        let slot = Slot { confirmed, ..slot };

        let gap = startup::gap(name, Some(&slot), end, catalog.end_of_log().await?);
        if let Some(reason) = timeline.divergence(fields, offset.lsn()).or(gap) {
            return refusal(&reason);
        }
    }

    let present = primary_start(&mut catalog.connection).await?;
    catalog.connection.close().await;
    let Some(former) = former else { return Ok(()) };

    match timeout(FORMER_TIMEOUT, former_start(former)).await {
        Ok(Ok(Some(started))) if present.is_some_and(|present| present != started) => {
            refusal("The former server is still a primary, so that one is a copy of it")
        }
        // A server that refuses the connection may still be a primary.
        Ok(Err(error)) if !error.is_retriable() => Err(error.context(UNINSPECTABLE_FORMER)),
        Ok(_) | Err(_) => Ok(()),
    }
}

/// The start time of a primary, which tells it from other servers; `None` for a standby.
async fn primary_start(connection: &mut Connection) -> Result<Option<String>> {
    let sql = "SELECT pg_postmaster_start_time() WHERE NOT pg_is_in_recovery()";
    Ok(connection.query(sql).await?.first().map(|row| row.text(0).to_owned()))
}

async fn former_start(former: &Settings) -> Result<Option<String>> {
    let mut connection = former.connect(false).await?;
    let started = primary_start(&mut connection).await;
    connection.close().await;
    started
}
