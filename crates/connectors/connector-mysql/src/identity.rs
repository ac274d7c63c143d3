//! Tells a table that has [grants](headwater_change_events::identities) from a later one with its name.
//!
//! MySQL's tables have no identity, so the setting has a [`version`] with a
//! position in the binlog. The stream marks the definition of each table that gets the name after that
//! position. The shadow table of an online schema change counts as its original.

use std::sync::Arc;

use headwater_change_events::identities;
use headwater_connect_data::Result;
use headwater_connector_api::now_us;

use crate::binlog;
use crate::offset::Position;
use crate::schema::{Definition, TableId};
use crate::server::Server;
use crate::session::Session;

/// Names a moment in the life of a table. The time makes each version unique, also on an idle server.
pub fn version(server: &Server, Position { file, offset, .. }: &Position) -> String {
    format!("{} {} {offset} {file}", now_us(), server.identity())
}

/// The version's position, if it belongs to this server's binlog.
fn position_of(version: &str, server: &Server) -> Option<Position> {
    let parts = Vec::from_iter(version.splitn(4, ' '));
    let [_, identity, offset, file] = parts[..] else { return None };
    let position = Position { file: file.to_owned(), offset: offset.parse().ok()?, gtids: None };
    (identity == server.identity()).then_some(position)
}

/// Whether a position precedes the version. A source moves to another server only after that
/// server has its changes, so the version of a former server counts as passed.
pub fn precedes(version: &str, (file, offset): (&str, u64), server: &Server) -> bool {
    position_of(version, server).is_some_and(|it| !it.is_reached_at(file, offset))
}

/// Whether the binlog proves that no statement has changed the table since the version.
pub async fn is_unchanged(id: &TableId, version: &str, session: &Session) -> Result<bool> {
    let Session { settings, server, .. } = session;
    let Some(position) = position_of(version, server) else { return Ok(false) };
    Ok(binlog::missing(settings, server, &position).await?.is_none()
        && !binlog::changed_since(settings, server, &position).await?.contains(id))
}

/// Notes that the table may not be the one that had the name `id`.
pub fn mark(id: &TableId, definition: &mut Arc<Definition>, session: &Session) {
    if let Some(identity) = session.settings.common.identity(id) {
        Arc::make_mut(definition).replaced_table = Some(identity.to_owned());
    }
}

pub fn require_same(id: &TableId, definition: &Definition, session: &Session) -> Result<()> {
    let identity = session.settings.common.identity(id);
    match identity.is_some() && identity == definition.replaced_table.as_deref() {
        true => Err(identities::replaced(id, &session.context)),
        false => Ok(()),
    }
}

/// Marks a table whose statements the stream has not followed, unless there were none.
pub async fn adopt(id: &TableId, catalog: &mut Arc<Definition>, session: &Session) -> Result<()> {
    if let Some(identity) = session.settings.common.identity(id)
        && !is_unchanged(id, identity, session).await?
    {
        mark(id, catalog, session);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_mark_is_read_and_written() {
        let stored = include_str!("../testdata/stored-replaced-table.json").trim_end();
        let definition: Definition = serde_json::from_str(stored).expect("a definition");

        let identity = "1799099211000000 1 4711 binlog.000002";
        assert_eq!(definition.replaced_table.as_deref(), Some(identity));
        assert_eq!(serde_json::to_string(&definition).expect("JSON"), stored);
    }
}
