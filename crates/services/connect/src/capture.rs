//! What the worker needs to know of a source that captures tables.

use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{Properties, Record};
use headwater_connector_api::Plugin;
use headwater_connector_api::provisioning::OWNER;

use crate::config::ConnectorConfig;
use crate::config::common::TRUNCATE_AS_TOMBSTONES;
use crate::settings::WorkerConfig;

/// The header of a change event that identifies one start of its task.
pub(crate) const RUN_HEADER: &str = "__debezium.context.runId";

/// A table's topic keeps tombstones for 100 years, so that a consumer misses no delete however long
/// it was away.
pub(crate) const TOMBSTONE_RETENTION_MS: &str = "3153600000000";

const SKIPPED_OPERATIONS: &str = "skipped.operations";

/// Whether the user has listed this operation in `skipped.operations`.
fn skips(properties: &Properties, operation: &str) -> bool {
    let skipped = properties.get(SKIPPED_OPERATIONS).map_or("", String::as_str);
    skipped.split(',').any(|code| code.trim().eq_ignore_ascii_case(operation))
}

/// Whether the user has asked for truncate events in the topics.
pub(crate) fn has_truncate_events(properties: &Properties) -> bool {
    let are_tombstones = properties.get(TRUNCATE_AS_TOMBSTONES);
    properties.contains_key(SKIPPED_OPERATIONS)
        && !skips(properties, "t")
        && !are_tombstones.is_some_and(|it| it.trim().eq_ignore_ascii_case("true"))
}

/// Whether the connector is a source of SQL, whose ADD TABLES includes the tables' snapshots.
pub(crate) fn expects_added_tables(properties: &Properties) -> bool {
    properties.contains_key(OWNER)
        && properties.get("gaps.auto.repair").is_some_and(|it| it == "true")
}

/// The settings that decide how a gap is repaired. All are false for other connectors.
#[derive(Clone, Copy, Default)]
pub(crate) struct Capture {
    /// Whether the topics get update events, and no transform changes their envelopes.
    pub has_update_events: bool,
    /// Whether the topics should lack the rows from before their tables were captured.
    pub omits_existing_rows: bool,
}

impl Capture {
    pub(crate) fn of(worker: &WorkerConfig, connector: &ConnectorConfig) -> Self {
        let Plugin::Source(source) = connector.plugin else { return Self::default() };
        let Some(tables) = source.tables() else { return Self::default() };

        let (properties, context) = (connector.properties(), connector.context(worker));
        Self {
            has_update_events: !skips(properties, "u")
                && TransformChain::new(properties).is_ok_and(|chain| chain.is_empty()),
            omits_existing_rows: !tables.captures_existing_rows(properties, &context),
        }
    }
}

pub(crate) fn run_id(event: &Record) -> Option<&str> {
    event.header(RUN_HEADER)?.value.as_str()
}

/// Whether a consumer may add and subtract the connector's records. A connector that SQL owns writes
/// plain rows, so repeating one changes nothing.
pub(crate) fn may_be_summed(connector: &ConnectorConfig) -> bool {
    !connector.properties().contains_key(OWNER)
}
