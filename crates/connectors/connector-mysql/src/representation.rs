//! The settings that decide which columns events have, and in which form. They are copied into the
//! source offset, because a change of them has the same effect on earlier records as a migration.

use headwater_change_events::captured_columns::CAPTURED_COLUMNS;
use headwater_change_events::gaps::{self, ColumnChange};
use headwater_connect_data::{Properties, Result};
use headwater_connector_api::{Context, Fields, FileAccess};

use crate::events::Events;
use crate::history::Schemas;
use crate::offset::Offset;
use crate::session::Session;
use crate::settings::Settings;
use crate::shadow::is_shadow_table;
use crate::table::Table;

/// The source offset field with a JSON object of those settings that are set.
pub const FIELD: &str = "headwater_representation";

/// The names of the settings, or the starts of the names that contain arguments.
const SETTINGS: [&str; 10] = [
    CAPTURED_COLUMNS,
    "column.include.list",
    "column.exclude.list",
    "column.mask.",
    "column.truncate.",
    "message.key.columns",
    "bigint.unsigned.handling.mode",
    "binary.handling.mode",
    "decimal.handling.mode",
    "time.precision.mode",
];
const SALT: &str = ".with.salt.";

fn is_recorded(name: &str) -> bool {
    SETTINGS.iter().any(|start| name.starts_with(start))
}

pub fn to_text(settings: &Settings) -> String {
    let recorded = settings.config.properties.iter().filter(|(name, _)| is_recorded(name));

    // A salt is a secret, and offsets are not. The index keeps the names apart.
    let unsalted = recorded.enumerate().map(|(index, (name, value))| match name.split_once(SALT) {
        Some((start, _)) => (format!("{start}{SALT}{index}"), value.clone()),
        None => (name.clone(), value.clone()),
    });
    serde_json::json!(Properties::from_iter(unsalted)).to_string()
}

/// Reports the tables whose events have changed their form since `offset` was stored.
pub fn report_changes(offset: &Fields, schemas: &Schemas, session: &Session) -> Result<()> {
    let Session { settings, server, context, .. } = session;
    let stored = offset.text(FIELD).filter(|stored| *stored != to_text(settings));
    let Some(stored) = stored.and_then(|text| serde_json::from_str::<Properties>(text).ok()) else {
        return Ok(());
    };

    let mut properties = settings.config.properties.clone();
    properties.retain(|name, _| !is_recorded(name));
    properties.extend(stored);
    let former_settings = Settings::parse(settings.class, &properties, context)?;

    // A context of its own keeps warnings about the former settings out of the status.
    let unread = Context::new(context.connector_name(), 0, FileAccess::Unrestricted);
    let former = Session {
        events: Events::new(&former_settings, &unread),
        settings: former_settings,
        server: server.clone(),
        context: unread,
        schema_changes: None,
    };

    let position = Offset::parse(offset)?.position;
    let position = format!("{}:{}", position.file, position.offset);
    for (id, definition) in schemas.iter() {
        if id.is_database() || !settings.captures(id) || is_shadow_table(id) {
            continue;
        }

        // The repair of a stopped table compares all its columns.
        let table = |session| {
            let outcome = Table::new(id.clone(), definition.clone(), session);
            settings.common.isolate(outcome, id, context)
        };
        let (Some(after), Some(before)) = (table(session)?, table(&former)?) else { continue };
        if before.key_fingerprint() != after.key_fingerprint() {
            context.report_gap(gaps::keys_moved(id).at(&position));
        }

        let changes = definition.columns.iter().enumerate().filter_map(|(index, column)| {
            match (before.representation(index), after.representation(index)?) {
                (None, _) => Some(ColumnChange::Filled(column.name.clone())),
                (Some(old), new) => {
                    (old != new).then(|| ColumnChange::Converted(column.name.clone()))
                }
            }
        });
        let changes = Vec::from_iter(changes);
        if !changes.is_empty() {
            context.report_gap(gaps::altered(id, &changes).at(&position));
        }
    }
    Ok(())
}
