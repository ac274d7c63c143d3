//! The lock that makes one relay of a table the active one. It ends with the relay's connection or
//! process.

use std::fs::{File, TryLockError};
use std::path::Path;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Context;
use headwater_database::{Connection, Database};

use crate::settings::Settings;

pub(crate) enum TableLock {
    /// An advisory lock held by the database session, with the SQL query that releases it.
    Session(String),
    /// A lock on a file next to the SQLite database, which has no advisory locks. The database file
    /// itself is not used, because closing it would drop SQLite's own locks.
    File(File),
}

impl TableLock {
    /// Acquires the outbox table's lock; `None` if another relay holds it.
    pub(crate) async fn acquire(
        connection: &mut Connection,
        settings: &Settings,
        context: &Context,
    ) -> Result<Option<Self>> {
        let digest = ring::digest::digest(&ring::digest::SHA256, settings.lock_name().as_bytes());
        let number =
            u64::from_be_bytes(*digest.as_ref().first_chunk().expect("a digest has 32 bytes")) >> 1;
        let (acquire, release) = match &settings.database {
            Database::Postgres(_) => {
                (format!("pg_try_advisory_lock({number})"), format!("pg_advisory_unlock({number})"))
            }
            Database::MySql(_) => (
                format!("GET_LOCK('outbox-{number}', 0)"),
                format!("RELEASE_LOCK('outbox-{number}')"),
            ),
            Database::Sqlite(path) => {
                return lock_file(
                    &context.allowed_path(
                        path.with_added_extension(format!("outbox-{number:x}.lock")),
                    )?,
                );
            }
        };
        let is_acquired = connection.query_cell(&format!("SELECT {acquire}")).await?.is_true();
        Ok(is_acquired.then(|| Self::Session(format!("SELECT {release}"))))
    }

    /// Releases the lock. Dropping the connection also releases it, but only a moment later.
    pub(crate) async fn release(&self, connection: &mut Connection) -> Result<()> {
        match self {
            Self::Session(release) => Ok(connection.run(release).await?),
            Self::File(file) => file.unlock().map_err(|error| {
                ConnectError::fatal(format!("Cannot release the outbox's lock: {error}"))
                    .with_source(error)
            }),
        }
    }
}

fn lock_file(path: &Path) -> Result<Option<TableLock>> {
    let failed = |error| {
        ConnectError::fatal(format!("Cannot lock {}: {error}", path.display())).with_source(error)
    };
    let file = File::options().create(true).append(true).open(path).map_err(failed)?;
    match file.try_lock() {
        Ok(()) => Ok(Some(TableLock::File(file))),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(failed(error)),
    }
}
