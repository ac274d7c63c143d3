//! The database and table include and exclude lists. They are copied into the source offset, so
//! that a restarted task can report newly included tables.

use headwater_change_events::gaps;
use headwater_connect_data::{Properties, Result};
use headwater_connector_api::Fields;

use crate::offset::Offset;
use crate::server::Connection;
use crate::session::Session;
use crate::settings::Settings;

/// The source offset field that records the connector's table selection: a JSON object of the
/// [`SETTINGS`] that are set.
pub const FIELD: &str = "headwater_selection";

const SETTINGS: [&str; 6] = [
    "database.include.list",
    "database.exclude.list",
    "database.whitelist",
    "table.include.list",
    "table.exclude.list",
    "table.ignore.builtin",
];

pub fn to_text(settings: &Settings) -> String {
    let mut lists = settings.config.properties.clone();
    lists.retain(|name, _| SETTINGS.contains(&name.as_str()));
    serde_json::json!(lists).to_string()
}

/// Reports the newly selected tables when a task resumes streaming from `offset`.
pub async fn report_added_tables(offset: &Fields, session: &Session) -> Result<()> {
    let Session { settings, server, context, .. } = session;
    let stored = offset.text(FIELD).filter(|stored| *stored != to_text(settings));
    let Some(lists) = stored.and_then(|text| serde_json::from_str::<Properties>(text).ok()) else {
        return Ok(());
    };
    let mut properties = settings.config.properties.clone();
    properties.retain(|name, _| !SETTINGS.contains(&name.as_str()));
    properties.extend(lists);
    let previous = Settings::parse(settings.class, &properties, context)?;
    let tables = Connection::open(settings).await?.tables(server).await?;
    let added = tables.iter().filter(|(id, _)| settings.captures(id) && !previous.captures(id));

    let position = Offset::parse(offset)?.position;
    for (id, _) in added {
        let gap = gaps::unread(id);
        context.report_gap(gap.at(format_args!("{}:{}", position.file, position.offset)));
    }
    Ok(())
}
