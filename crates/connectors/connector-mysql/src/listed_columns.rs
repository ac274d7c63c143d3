//! Keeps a column list from capturing another column that takes a listed name.
//!
//! MySQL's columns have no identity, so the stream marks such a column in the table's definition
//! when it reads the rename. The mark has the version of the list's baseline, which is a binlog
//! position. A newer baseline confirms the column, but only for the changes after its position.
//! Statements that cannot be read may have replaced any column, so all listed ones are marked then.

use std::sync::Arc;

use headwater_change_events::captured_columns::Baseline;
use headwater_connect_data::Result;

use crate::contradictions::corrected;
use crate::identity::{self, is_unchanged, precedes, version};
use crate::offset::Position;
use crate::schema::{Definition, TableId};
use crate::server::Server;
use crate::session::Session;

/// `position` must have been read before `definition`.
pub fn baseline(server: &Server, position: &Position, definition: &Definition) -> Baseline {
    Baseline {
        version: version(server, position),
        columns: definition.columns.iter().map(|column| column.name.clone()).collect(),
    }
}

/// Marks all `listed` columns, so that the table stops until it gets a newer list.
pub fn mark_all(definition: &mut Definition, listed: &[String], baseline: &Baseline) {
    for name in listed {
        if definition.position(name).is_some() {
            definition.replaced_columns.insert(name.clone(), baseline.version.clone());
        }
    }
}

/// Fails if a column has taken a listed name since the list was given.
pub fn require_confirmed(id: &TableId, definition: &Definition, session: &Session) -> Result<()> {
    let common = &session.settings.common;
    let Some(baseline) = common.captured_columns.baseline(&id.to_string()) else { return Ok(()) };

    let existing = Vec::from_iter(definition.columns.iter().map(|column| column.name.as_str()));
    let marks = definition.replaced_columns.iter();
    let replaced = marks.filter(|(_, version)| **version == baseline.version);
    let replaced = Vec::from_iter(replaced.map(|(name, _)| name.as_str()));
    common.require_confirmed((&id.database, &id.name), &replaced, &existing, &session.context)
}

/// Like [`require_confirmed`], for the changes at `position`. It removes the confirmed marks.
pub fn confirm(
    id: &TableId,
    definition: &mut Definition,
    position: &Position,
    session: &Session,
) -> Result<()> {
    require_confirmed(id, definition, session)?;

    let common = &session.settings.common;
    let baseline = common.captured_columns.baseline(&id.to_string());
    let is_earlier = baseline.is_some_and(|it| {
        precedes(&it.version, (&position.file, position.offset), &session.server)
    });
    let is_listed = |name: &&String| common.captured_columns.includes(&id.to_string(), name);
    if let Some(column) = definition.replaced_columns.keys().find(is_listed).filter(|_| is_earlier)
    {
        return Err(common.uncertain_column(id, column));
    }

    definition.replaced_columns.clear();
    Ok(())
}

/// Prepares a definition from the server's catalog to replace the `tracked` one. Without that, the
/// stream has not followed the table's statements, so there must have been none.
pub async fn adopt(
    id: &TableId,
    mut catalog: Arc<Definition>,
    tracked: Option<&Arc<Definition>>,
    session: &Session,
) -> Result<Arc<Definition>> {
    if let Some(tracked) = tracked {
        return Ok(replace(id, catalog, tracked, session));
    }

    identity::adopt(id, &mut catalog, session).await?;
    let lists = &session.settings.common.captured_columns;
    if let Some(baseline) = lists.baseline(&id.to_string())
        && !is_unchanged(id, &baseline.version, session).await?
    {
        mark_all(Arc::make_mut(&mut catalog), lists.list(&id.to_string()), baseline);
    }
    Ok(catalog)
}

/// Like [`adopt`], for a tracked table. If its columns have changed without a statement in the
/// binlog, any of them may have a listed name now.
pub fn replace(
    id: &TableId,
    mut catalog: Arc<Definition>,
    tracked: &Definition,
    session: &Session,
) -> Arc<Definition> {
    if catalog.replaced_table != tracked.replaced_table {
        Arc::make_mut(&mut catalog).replaced_table.clone_from(&tracked.replaced_table);
    }

    let lists = &session.settings.common.captured_columns;
    let Some(baseline) = lists.baseline(&id.to_string()) else { return catalog };

    let mut marks = tracked.replaced_columns.clone();
    marks.retain(|name, _| catalog.position(name).is_some());
    let mut adopted = Definition { replaced_columns: marks, ..Arc::unwrap_or_clone(catalog) };

    if corrected(tracked, &adopted).is_some() {
        mark_all(&mut adopted, lists.list(&id.to_string()), baseline);
    }
    Arc::new(adopted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_mark_is_read_and_written() {
        let stored = include_str!("../testdata/stored-replaced-columns.json").trim_end();
        let definition: Definition = serde_json::from_str(stored).expect("a definition");

        assert_eq!(definition.replaced_columns["note"], "1799099211000000 1 4711 binlog.000002");
        assert_eq!(serde_json::to_string(&definition).expect("JSON"), stored);
    }
}
