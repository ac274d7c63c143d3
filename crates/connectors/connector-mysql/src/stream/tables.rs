//! Resolves each table map event in the binlog to its table's definition.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_change_events::definitions::FailureMode;
use headwater_change_events::gaps;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::kinds::STOPPED_TABLE;
use headwater_connector_api::gaps::{GapState, GapSubject};

use super::migrations::Reporter;
use crate::binlog::{self, Layout, TableMap};
use crate::contradictions::contradicts;
use crate::history::Schemas;
use crate::listed_columns;
use crate::offset::Position;
use crate::schema::{Definition, TableId};
use crate::server::Connection;
use crate::session::Session;
use crate::settings::SnapshotMode;
use crate::table::Table;

/// The maximum number of cached table maps. The limit is needed because a table gets a new binlog
/// id each time the server opens it.
const MAX_MAPPINGS: usize = 4096;

pub struct MappedTable {
    pub table: Arc<Table>,
    pub layout: Layout,
    pub is_signal_table: bool,
}

struct Mapping {
    event: Vec<u8>,
    captured: Option<Arc<MappedTable>>,
    /// A captured table whose rows are skipped, with the reason.
    stopped: Option<(TableId, ConnectError)>,
}

#[derive(Default)]
pub struct Tables {
    /// The table mappings, by the table's numeric id in the binlog.
    mappings: HashMap<u64, Mapping>,
    tables: HashMap<TableId, Arc<Table>>,
}

impl Tables {
    /// Looks up a table by its numeric id in the binlog; `None` if it is not captured.
    pub fn captured(&self, number: u64) -> Result<Option<Arc<MappedTable>>> {
        let mapping = self.mappings.get(&number);
        let error = || {
            ConnectError::fatal(
                "The binary log has rows without a table map. The offset must be at the start of a \
                 transaction.",
            )
        };
        Ok(mapping.ok_or_else(error)?.captured.clone())
    }

    /// Reports that rows of the table with this number are skipped, if it is stopped.
    pub fn report_if_stopped(&self, number: u64, session: &Session) {
        if let Some((id, reason)) = self.mappings.get(&number).and_then(|it| it.stopped.as_ref()) {
            session.context.report_stopped_table(GapSubject::Table(id.to_string()), reason);
        }
    }

    /// Clears the table map cache if it is too large. That is safe between statements, because each
    /// statement repeats its table maps.
    pub fn limit(&mut self) {
        if self.mappings.len() > MAX_MAPPINGS {
            self.mappings.clear();
        }
    }

    pub fn forget(&mut self, id: &TableId) {
        self.mappings.clear();
        self.tables
            .retain(|known, _| known != id && !(id.is_database() && known.database == id.database));
    }

    pub fn table(
        &mut self,
        id: &TableId,
        definition: &Arc<Definition>,
        session: &Session,
    ) -> Result<Arc<Table>> {
        if let Some(table) = self.tables.get(id).filter(|table| table.definition == *definition) {
            return Ok(table.clone());
        }
        let table = Arc::new(Table::new(id.clone(), definition.clone(), session)?);
        self.tables.insert(id.clone(), table.clone());
        Ok(table)
    }

    pub async fn map(
        &mut self,
        event: &[u8],
        map: TableMap<'_>,
        position: &Position,
        schemas: &mut Schemas,
        session: &Session,
    ) -> Result<()> {
        let number = map.number;
        let known = self.mappings.get(&number).filter(|known| known.event == event);

        // The cause of a stop can end without DDL, as a missing privilege does. The next attempt
        // waits for the gap's repair, because it needs a connection.
        if known.is_some_and(|known| {
            known.stopped.as_ref().is_none_or(|(id, _)| is_stopped(id, session))
        }) {
            return Ok(());
        }

        let id = session.server.table_id(map.database, map.name);
        let (captured, stopped) =
            match self.resolve(id.clone(), map, position, schemas, session).await {
                Err(error) if session.settings.common.isolates(&error) => (None, Some((id, error))),
                outcome => (outcome?, None),
            };
        self.mappings.insert(number, Mapping { event: event.to_vec(), captured, stopped });
        Ok(())
    }

    async fn resolve(
        &mut self,
        id: TableId,
        map: TableMap<'_>,
        position: &Position,
        schemas: &mut Schemas,
        session: &Session,
    ) -> Result<Option<Arc<MappedTable>>> {
        let mut captured = None;
        if session.settings.captures(&id) {
            let unsupported = || {
                ConnectError::fatal(format!(
                    "{id} has a column whose form in the binary log is not supported, such as a \
                     COMPRESSED one."
                ))
            };
            let layout = map.layout().ok_or_else(unsupported)?;

            let tracked = schemas.get(&id).cloned();
            if let Some(definition) = definition(&id, &layout, position, schemas, session).await? {
                let mut logged = Definition::clone(&definition);
                layout.metadata.correct(
                    &mut logged.columns,
                    &session.server.charsets,
                    session.server.is_mariadb,
                );
                if logged != *definition {
                    tracing::info!(
                        table = %id,
                        "corrected the table definition from the binary log's metadata"
                    );
                }

                listed_columns::confirm(&id, &mut logged, position, session)?;
                let definition = Arc::new(logged);
                let is_outdated = |tracked: &Arc<Definition>| {
                    let mut columns = tracked.columns.iter().zip(&definition.columns);
                    !layout.fits(tracked, session.server.is_mariadb)
                        || columns.any(|(known, logged)| contradicts(known, logged))
                };
                if let Some(tracked) = tracked.filter(is_outdated) {
                    let reporter =
                        Reporter { session, file: &position.file, offset: position.offset };
                    reporter.unlogged_ddl(&id, &tracked, &definition)?;
                }

                schemas.set(&id, Some(definition.clone()));
                let is_signal_table = session.settings.common.is_signal_table(&id);
                captured = Some(Arc::new(MappedTable {
                    table: self.table(&id, &definition, session)?,
                    layout,
                    is_signal_table,
                }));
            }
        }

        Ok(captured)
    }
}

/// Whether the table has the gap of a stop, and that is not being repaired.
fn is_stopped(id: &TableId, session: &Session) -> bool {
    let subject = GapSubject::Table(id.to_string());
    session.context.open_gaps().iter().any(|open| {
        open.gap.kind == STOPPED_TABLE
            && open.gap.subject == subject
            && open.state == GapState::Open
    })
}

/// The table definition for decoding row events; `None` if the rows must be skipped.
async fn definition(
    id: &TableId,
    layout: &Layout,
    position: &Position,
    schemas: &mut Schemas,
    session: &Session,
) -> Result<Option<Arc<Definition>>> {
    let Session { settings, server, context, .. } = session;
    if let Some(known) = schemas.get(id).filter(|it| layout.fits(it, server.is_mariadb)) {
        return Ok(Some(known.clone()));
    }

    // Read the table's current definition first and scan the binlog for DDL afterwards, so that no
    // schema change is missed between the two steps.
    let present = Connection::open(settings).await?.definition(id).await;
    let is_trusted = settings.config.snapshot_mode == SnapshotMode::Recovery;
    let is_changed =
        !is_trusted && binlog::changed_since(settings, server, position).await?.contains(id);
    let usable = if is_changed { None } else { Some(present?.1) };
    if let Some(definition) = usable.filter(|it| layout.fits(it, server.is_mariadb)) {
        let definition = listed_columns::adopt(id, definition, schemas.get(id), session).await?;
        schemas.set(id, Some(definition.clone()));
        return Ok(Some(definition));
    }

    let cause = format!(
        "The definition of {id} at {}:{} is not known, and its present one does not apply there.",
        position.file, position.offset
    );
    match settings.config.unknown_definitions {
        FailureMode::Fail if settings.common.isolates_tables => {
            return Err(ConnectError::fatal(cause));
        }
        FailureMode::Fail => {
            return Err(ConnectError::fatal(format!(
                "{cause} Reset the offsets for a new snapshot, or see \
                 inconsistent.schema.handling.mode."
            )));
        }
        FailureMode::Warn => {
            let gap = gaps::missed_changes(id, format!("{cause} Its rows are left out."));
            context.report_gap(gap.at(format_args!("{}:{}", position.file, position.offset)));
        }
        FailureMode::Skip => {}
    }
    Ok(None)
}
