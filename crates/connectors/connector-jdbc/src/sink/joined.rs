//! Keeps one database transaction open over several `put` calls, so that the table of a view shows
//! only states that the view has committed.
//!
//! The transaction is committed early before DDL and before a row that the database rejects. The
//! usual writer then finds that row, and defers or reports it.

use std::collections::HashSet;

use headwater_connect_data::{ErrorKind, Result};
use headwater_connector_api::PutContext;
use headwater_database::{Connection, TableName};

use super::mapping::Change;
use super::transaction;
use super::writer::Writer;

#[derive(Default)]
pub(super) struct JoinedTransaction {
    is_open: bool,
}

impl JoinedTransaction {
    pub(super) fn is_open(&self) -> bool {
        self.is_open
    }

    /// Writes changes without committing them. Returns false, and writes none of them, if the
    /// database rejects one.
    pub(super) async fn append<'a>(
        &mut self,
        mut writer: Writer<'a>,
        changes: &[Change],
        independent: HashSet<&'a TableName>,
    ) -> Result<bool> {
        if !std::mem::replace(&mut self.is_open, true) {
            writer.begin(changes).await?;
        }

        writer.connection.run("SAVEPOINT headwater_put").await?;
        let is_written = match writer.append(changes, independent).await {
            Ok(()) => true,
            Err(error) if error.kind() == ErrorKind::Data => {
                writer.connection.run("ROLLBACK TO SAVEPOINT headwater_put").await?;
                false
            }
            Err(error) => return Err(error),
        };
        writer.connection.run("RELEASE SAVEPOINT headwater_put").await?;
        Ok(is_written)
    }

    /// Commits the transaction, if it is open.
    pub(super) async fn commit(
        &mut self,
        connection: &mut Connection,
        put: &PutContext,
    ) -> Result<()> {
        if self.is_open {
            transaction::confirm_and_commit(connection, put).await?;
            self.is_open = false;
        }
        Ok(())
    }

    pub(super) async fn roll_back(&mut self, connection: &mut Connection) -> Result<()> {
        if std::mem::take(&mut self.is_open) {
            transaction::roll_back(connection).await?;
        }
        Ok(())
    }
}
