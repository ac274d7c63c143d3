//! Finds DDL that is not in the binlog, as with `sql_log_bin=0`, by comparing the tracked definitions
//! with the server's catalog.
//!
//! The catalog is ahead of the stream. So a definition that was read from it is held until the
//! stream reaches the position of that moment, and is discarded if logged DDL arrives first.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use headwater_connect_data::Result;

use crate::history::Schemas;
use crate::offset::Position;
use crate::schema::{Definition, TableId};
use crate::server::{Connection, literal};
use crate::session::Session;

#[derive(Default)]
pub struct CatalogCheck {
    /// A hash of each captured table's columns when its definition was last read.
    hashes: BTreeMap<TableId, u64>,
    held: BTreeMap<TableId, Arc<Definition>>,
    /// The end of the binlog after the held definitions were read.
    end: Position,
}

impl CatalogCheck {
    /// Reads the definitions of the captured tables whose columns have changed since the last call.
    pub async fn read(
        &mut self,
        connection: &mut Connection,
        schemas: &Schemas,
        session: &Session,
    ) -> Result<()> {
        let Session { settings, server, .. } = session;
        let captured = schemas.tables().filter(|id| settings.captures(id));
        let databases = BTreeSet::from_iter(captured.map(|id| literal(&id.database)));
        if !self.held.is_empty() || databases.is_empty() {
            return Ok(());
        }

        let sql = format!(
            "SELECT table_schema, table_name, column_name, column_type, character_set_name FROM \
             information_schema.columns WHERE table_schema IN ({}) ORDER BY ordinal_position",
            Vec::from_iter(databases).join(", ")
        );
        let mut hashers = BTreeMap::<_, DefaultHasher>::new();
        for [database, name, column @ ..] in connection.rows::<5>(&sql).await? {
            column.hash(hashers.entry(server.table_id(&database, &name)).or_default());
        }
        hashers.retain(|id, _| settings.captures(id) && schemas.get(id).is_some());
        self.hashes.retain(|id, _| hashers.contains_key(id));

        connection.run("SET lock_wait_timeout = 1").await?;
        for (id, hasher) in hashers {
            // A table that is locked or gone is left to the next call.
            if self.hashes.get(&id) != Some(&hasher.finish())
                && let Ok((_, definition)) = connection.definition(&id).await
            {
                self.hashes.insert(id.clone(), hasher.finish());
                self.held.insert(id, definition);
            }
        }
        self.end = connection.position(server).await?;
        Ok(())
    }

    /// Discards what was read of a table or a database that a logged statement changes.
    pub fn forget(&mut self, id: &TableId) {
        let is_other = |it: &TableId| it != id && !(id.is_database() && it.database == id.database);
        self.held.retain(|it, _| is_other(it));
        self.hashes.retain(|it, _| is_other(it));
    }

    /// Takes the held definitions once the stream has reached their position.
    pub fn take_reached(&mut self, file: &str, offset: u64) -> BTreeMap<TableId, Arc<Definition>> {
        match self.end.is_reached_at(file, offset) {
            true => std::mem::take(&mut self.held),
            false => BTreeMap::new(),
        }
    }
}
