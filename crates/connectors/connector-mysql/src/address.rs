//! Checks whether a source can continue at another address.

use std::time::Duration;

use headwater_change_events::partition;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::SourceOffsets;
use tokio::time::timeout;

use crate::offset::Offset;
use crate::server::{Connection, Server};
use crate::settings::Settings;
use crate::startup;

/// The former server is often gone.
const FORMER_TIMEOUT: Duration = Duration::from_secs(3);

/// Fails with the reason unless the server of `settings` continues the binlog of `offsets`.
pub async fn check(
    former: Option<&Settings>,
    settings: &Settings,
    offsets: &SourceOffsets,
) -> Result<()> {
    let refusal = |reason: &str| Err(ConnectError::config(reason));
    if former.is_some_and(|former| former.url_database != settings.url_database) {
        return refusal("The URL names another database.");
    }

    let mut connection = Connection::open(settings).await?;
    let server = Server::inspect(&mut connection).await?;
    let (present, _) = instance(&mut connection).await?;
    let former = match former {
        Some(former) => timeout(FORMER_TIMEOUT, former_instance(former)).await.ok(),
        None => None,
    };

    match former.and_then(Result::ok) {
        Some((former, _)) if former == present => return Ok(()),
        // Unrelated servers can have equal server ids, and so equal GTIDs.
        _ if server.is_mariadb => {
            return refusal("A MariaDB server is recognized only while its former address works.");
        }
        Some((_, true)) if !connection.is_replicating(&server).await? => {
            return refusal("The former server still accepts writes, so that one is a copy of it.");
        }
        _ => {}
    }

    let Some(fields) = offsets.get(&partition(&settings.common.prefix)) else {
        return refusal("The source has no position by which to recognize that server.");
    };
    let reason =
        startup::missing(&mut connection, settings, &server, &Offset::parse(fields)?).await?;
    reason.map_or(Ok(()), |reason| refusal(&reason))
}

/// What tells a running server from all others, and whether it accepts writes.
async fn instance(connection: &mut Connection) -> Result<(String, bool)> {
    let sql = "SELECT CONCAT_WS(' ', @@hostname, @@port, @@datadir, @@server_id), @@read_only + 0";
    let [name, is_read_only] = connection.row(sql).await?;
    Ok((name, is_read_only == "0"))
}

async fn former_instance(former: &Settings) -> Result<(String, bool)> {
    instance(&mut Connection::open(former).await?).await
}
