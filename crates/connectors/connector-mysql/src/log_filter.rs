//! The server's `binlog-do-db` and `binlog-ignore-db`. They are copied into the source offset, so
//! that a restarted task can report the tables whose changes a removed filter has hidden.

use headwater_change_events::gaps;
use headwater_connect_data::Result;
use headwater_connector_api::{Context, Fields};
use serde::{Deserialize, Serialize};

use crate::offset::Offset;
use crate::server::{Connection, Server};
use crate::settings::Settings;

/// The source offset field that has the [`LogFilter`] as JSON, if the server has one.
const FIELD: &str = "headwater_log_filter";

/// Two lists of database names, separated by commas.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogFilter {
    ignored: String,
    only: String,
}

impl LogFilter {
    pub async fn read(connection: &mut Connection, server: &Server) -> Result<Self> {
        let [_, _, only, ignored, _] = connection.log_status(server).await?;
        Ok(Self { only, ignored })
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn hides(&self, database: &str, server: &Server) -> bool {
        let has = |list: &str| {
            list.split(',').any(|name| *server.table_id(name, "").database == *database)
        };
        // Ignore `binlog-ignore-db` if `binlog-do-db` is set, as the server does.
        if self.only.is_empty() { has(&self.ignored) } else { !has(&self.only) }
    }

    pub fn add_to_offset(&self, offset: Fields) -> Fields {
        match self.is_empty() {
            true => offset,
            false => offset.with(FIELD, serde_json::json!(self).to_string()),
        }
    }

    /// Reports the captured tables that the filter in the `stored` offset has hidden and this one
    /// does not. A listed table that this one hides fails the task before the filter is stored, so
    /// it is reported at once.
    pub async fn report_gaps(
        &self,
        stored: &Fields,
        connection: &mut Connection,
        (settings, server): (&Settings, &Server),
        context: &Context,
    ) -> Result<()> {
        let previous: Self =
            stored.text(FIELD).and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default();
        if previous == *self || !settings.streams() {
            return Ok(());
        }

        let position = Offset::parse(stored)?.position;
        for (id, _) in connection.tables(server).await? {
            let has_gap = match self.hides(&id.database, server) {
                true => settings.include_list().is_some(),
                false => previous.hides(&id.database, server),
            };
            if has_gap && settings.captures(&id) {
                let cause = format!(
                    "binlog-do-db or binlog-ignore-db has kept changes of {id} out of the binary \
                     log."
                );
                let after = format!("after {}:{}", position.file, position.offset);
                context.report_gap(gaps::missed_changes(&id, cause).at(after));
            }
        }
        Ok(())
    }
}
