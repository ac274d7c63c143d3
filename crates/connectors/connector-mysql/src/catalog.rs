//! Reads the current table definitions from a MySQL server, and checks whether they are also valid
//! at an earlier binlog position.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connect_data::{Record, Result};

use crate::binlog::{self, ChangedTables};
use crate::events::Source;
use crate::history::{Schemas, TableChange};
use crate::identity;
use crate::listed_columns;
use crate::offset::Position;
use crate::schema::{Definition, TableId};
use crate::schema_changes::database_statements;
use crate::server::Connection;
use crate::session::Session;

pub struct Entry {
    pub id: TableId,
    pub definition: Arc<Definition>,
    pub estimated_rows: u64,
    /// Whether the snapshot leaves the table to a repair, which follows the stream's definitions.
    pub is_deferred: bool,
    sql: String,
}

pub struct Catalog {
    /// The tables, sorted by database and name.
    pub tables: Vec<Entry>,
    /// The character set and collation of each database.
    databases: BTreeMap<TableId, (String, String)>,
}

impl Catalog {
    pub async fn read(connection: &mut Connection, session: &Session) -> Result<Self> {
        const DATABASES: &str = "SELECT schema_name, default_character_set_name, \
                                 default_collation_name FROM information_schema.schemata";
        let Session { settings, server, .. } = session;
        let databases =
            connection.rows(DATABASES).await?.into_iter().map(|[name, charset, collation]| {
                (server.table_id(&name, ""), (charset, collation))
            });
        let mut catalog = Self {
            tables: Vec::new(),
            databases: databases.filter(|(id, _)| settings.tracks(id)).collect(),
        };
        for (id, estimated_rows) in connection.tables(server).await? {
            if !settings.tracks(&id) {
                continue;
            }
            match connection.definition(&id).await {
                Ok((sql, definition)) => catalog.tables.push(Entry {
                    id,
                    definition,
                    estimated_rows,
                    is_deferred: false,
                    sql,
                }),
                Err(error) if error.is_retriable() || settings.captures(&id) => {
                    settings.common.isolate::<()>(Err(error), &id, &session.context)?;
                }
                // Ignore a failure to read an uncaptured table's definition, because the user may
                // have no privileges on it.
                Err(_) => {}
            }
        }
        Ok(catalog)
    }

    /// Scans the binlog for tables whose definition may have changed since `position`. Call it
    /// after [`Self::read`].
    pub async fn changed_since(
        connection: &mut Connection,
        session: &Session,
        position: &Position,
    ) -> Result<ChangedTables> {
        let end = connection.position(&session.server).await?;
        if !session.settings.streams()
            || (&end.file, end.offset) == (&position.file, position.offset)
        {
            return Ok(ChangedTables::default());
        }
        binlog::changed_since(&session.settings, &session.server, position).await
    }

    /// Checks the listed columns of the definitions that are about to replace the `tracked` ones.
    pub async fn adopt(&mut self, tracked: &Schemas, session: &Session) -> Result<()> {
        for Entry { id, definition, .. } in &mut self.tables {
            *definition =
                listed_columns::adopt(id, definition.clone(), tracked.get(id), session).await?;
        }
        Ok(())
    }

    /// Marks all listed columns and all tables with an identity, because a lost log may have replaced any of them.
    pub fn mark_listed(&mut self, session: &Session) {
        let lists = &session.settings.common.captured_columns;
        for Entry { id, definition, .. } in &mut self.tables {
            identity::mark(id, definition, session);
            let name = id.to_string();
            if let Some(baseline) = lists.baseline(&name) {
                listed_columns::mark_all(Arc::make_mut(definition), lists.list(&name), baseline);
            }
        }
    }

    /// Defers the tables with a column list or an identity that were altered since an interrupted
    /// snapshot began at `position`. Only the stream can tell what their names mean now.
    pub async fn defer_altered(
        &mut self,
        connection: &mut Connection,
        session: &Session,
        position: &Position,
    ) -> Result<()> {
        let common = &session.settings.common;
        let lists = &common.captured_columns;
        if !lists.has_lists() && common.identities.is_empty() {
            return Ok(());
        }

        let changed = Self::changed_since(connection, session, position).await?;
        for Entry { id, is_deferred, .. } in &mut self.tables {
            *is_deferred = changed.contains(id)
                && (!lists.list(&id.to_string()).is_empty() || common.identity(id).is_some());
        }
        Ok(())
    }

    pub fn schemas(&self, without: &ChangedTables) -> Schemas {
        let database = |charset: &String| {
            Arc::new(Definition { charset: charset.clone(), ..Definition::default() })
        };
        let databases = self.databases.iter().map(|(id, (charset, _))| (id, database(charset)));
        let mut schemas = Schemas::default();
        for (id, definition) in
            databases.chain(self.tables.iter().map(|it| (&it.id, it.definition.clone())))
        {
            schemas.set(id, Some(definition).filter(|_| !without.contains(id)));
        }
        schemas
    }

    /// The schema change records for a snapshot, with DDL that drops and recreates the published
    /// tables and their databases.
    pub fn records(&self, session: &Session, source: &Source) -> Vec<Record> {
        let Session { schema_changes: Some(changes), events, server, settings, .. } = session
        else {
            return Vec::new();
        };

        let record = |ddl: &str, id: &TableId, kind, definition| {
            changes.record(events, source, ddl, &TableChange { id: id.clone(), kind, definition })
        };
        let [charset, collation] = ["character_set_server", "collation_server"]
            .map(|name| format!("{name}={}", server.variable(name)));
        let mut records = vec![record(
            &format!("SET {charset}, {collation}"),
            &TableId::of_database(""),
            "",
            None,
        )];
        let published =
            Vec::from_iter(self.tables.iter().filter(|it| settings.publishes_ddl(&it.id)));
        records.extend(published.iter().map(|it| {
            record(&format!("DROP TABLE IF EXISTS {}", it.id.quoted()), &it.id, "DROP", None)
        }));

        for tables in published.chunk_by(|left, right| left.id.database == right.id.database) {
            let id = TableId::of_database(&tables[0].id.database);
            if let Some((charset, collation)) = self.databases.get(&id) {
                records.extend(
                    database_statements(&id.database, charset, collation)
                        .map(|ddl| record(&ddl, &id, "", None)),
                );
            }
            records.extend(
                tables
                    .iter()
                    .map(|it| record(&it.sql, &it.id, "CREATE", Some(it.definition.clone()))),
            );
        }

        records
    }
}
