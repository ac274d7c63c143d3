//! The state shared by the snapshot and streaming phases of a task.

use headwater_connector_api::Context;

use crate::events::Events;
use crate::schema_changes::SchemaChanges;
use crate::server::Server;
use crate::settings::Settings;

pub struct Session {
    pub settings: Settings,
    pub server: Server,
    pub context: Context,
    pub events: Events,
    pub schema_changes: Option<SchemaChanges>,
}
