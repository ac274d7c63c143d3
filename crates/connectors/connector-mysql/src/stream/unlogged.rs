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
use crate::schema::{Column, Definition, Family, TableId, is_same_name};
use crate::server::{Connection, literal};
use crate::session::Session;

/// The name of the primary key that MySQL can generate, and can hide from the catalog.
const GENERATED_KEY: &str = "my_row_id";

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

/// The definition to use if the catalog's contradicts the tracked one. Columns that agree stay as
/// they are, because the catalog spells some types differently, such as BOOLEAN.
pub fn corrected(tracked: &Definition, catalog: &Definition) -> Option<Definition> {
    let agreeing = |column: &Column| {
        let known = &tracked.columns[tracked.position(&column.name)?];
        (!contradicts(known, column)).then_some(known)
    };
    let is_hidden = catalog.position(GENERATED_KEY) < tracked.position(GENERATED_KEY);
    let is_same = tracked.columns.len() == catalog.columns.len()
        && tracked.columns.iter().zip(&catalog.columns).all(|(known, column)| {
            is_same_name(&known.name, &column.name) && !contradicts(known, column)
        });

    (!is_same && !is_hidden).then(|| Definition {
        columns: catalog.columns.iter().map(|it| agreeing(it).unwrap_or(it).clone()).collect(),
        former_columns: tracked.former_columns.clone(),
        added_columns: tracked.added_columns.clone(),
        ..catalog.clone()
    })
}

/// Whether two descriptions of a column differ in more than spelling. The catalog can show `?` for
/// a character of a label that is not ASCII.
pub fn contradicts(left: &Column, right: &Column) -> bool {
    let charset = |column: &Column| column.charset.as_ref().map(|it| it.replace("utf8mb3", "utf8"));
    let is_plain = |label: &String| label.is_ascii() && !label.contains(['?', '\\']);
    match (left.family(), right.family()) {
        (Family::Integer { .. }, Family::Integer { .. }) => {
            left.family() != right.family() || left.is_unsigned() != right.is_unsigned()
        }
        (Family::Decimal, Family::Decimal) => left.scale != right.scale,
        (Family::Text, Family::Text) => charset(left) != charset(right),
        (Family::Enum, Family::Enum) | (Family::Set, Family::Set) => {
            left.labels.len() != right.labels.len()
                || (left.labels.iter().zip(&right.labels))
                    .any(|(left, right)| is_plain(left) && is_plain(right) && left != right)
        }
        _ => false,
    }
}
