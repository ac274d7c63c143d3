//! The state shared by the snapshot and streaming phases of a task.

use std::sync::Arc;

use headwater_connector_api::Context;

use crate::catalog::Catalog;
use crate::events::Events;
use crate::settings::Settings;

pub struct Session {
    pub settings: Arc<Settings>,
    pub context: Context,
    /// The catalog reader. It has its own connection, because the snapshot or the replication
    /// stream occupies the first.
    pub catalog: Catalog,
    pub events: Events,
}
