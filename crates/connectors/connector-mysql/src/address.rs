//! Checks whether a source can continue at another address.

use std::time::Duration;

use headwater_change_events::partition;
use headwater_change_events::provisioning::UNINSPECTABLE_FORMER;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{SourceOffsets, now_us};
use tokio::time::timeout;

use crate::offset::Offset;
use crate::server::{Connection, Server, literal};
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
    let lock = literal(&format!("headwater-address-{}-{}", std::process::id(), now_us()));
    let mut former = match former {
        Some(former) => Former::open(former, &lock).await?,
        None => None,
    };

    // Clones can have equal names, ports and ids, but a lock is visible only on its own server.
    let is_same = match &mut former {
        Some(former) => former.is_reached_by(&mut connection, &lock).await?,
        None => false,
    };

    match former {
        Some(_) if is_same => return Ok(()),
        // Unrelated servers can have equal server ids, and so equal GTIDs.
        _ if server.is_mariadb => {
            return refusal("A MariaDB server is recognized only while its former address works.");
        }
        Some(Former { is_writable: true, .. }) if !connection.is_replicating(&server).await? => {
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

/// A connection to the server at the former address, which holds a named lock.
struct Former {
    connection: Connection,
    is_writable: bool,
}

impl Former {
    /// Returns `None` if the server is down. One that refuses the connection may still be running.
    async fn open(settings: &Settings, lock: &str) -> Result<Option<Self>> {
        let open = async {
            let mut connection = Connection::open(settings).await?;
            let sql = format!("SELECT GET_LOCK({lock}, 0), @@read_only + 0");
            let [_, is_read_only] = connection.row(&sql).await?;
            Ok::<_, ConnectError>(Self { connection, is_writable: is_read_only == "0" })
        };

        match timeout(FORMER_TIMEOUT, open).await {
            Ok(Ok(former)) => Ok(Some(former)),
            Ok(Err(error)) if !error.is_retriable() => Err(error.context(UNINSPECTABLE_FORMER)),
            Ok(Err(_)) | Err(_) => Ok(None),
        }
    }

    async fn is_reached_by(&mut self, other: &mut Connection, lock: &str) -> Result<bool> {
        let [is_used] = other.row(&format!("SELECT IS_USED_LOCK({lock}) IS NOT NULL")).await?;
        self.connection.run(&format!("DO RELEASE_LOCK({lock})")).await?;
        Ok(is_used == "1")
    }
}
