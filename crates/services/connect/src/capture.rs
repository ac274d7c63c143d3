//! What the worker needs to know of a source that captures tables.

use headwater_connect_data::transforms::TransformChain;
use headwater_connect_data::{Properties, Record};
use headwater_connector_api::Plugin;
use headwater_connector_api::gaps::Gap;
use headwater_connector_api::gaps::kinds::Losses;
use headwater_connector_api::provisioning::OWNER;
use headwater_connector_api::routing::makes_events_of_rows;

use crate::config::ConnectorConfig;
use crate::config::common::TRUNCATE_AS_TOMBSTONES;
use crate::settings::WorkerConfig;

/// The header of a change event that identifies one start of its task.
pub(crate) const RUN_HEADER: &str = "__debezium.context.runId";

/// The header, without a value, of a row that a repair's snapshot writes again. It stands for an
/// update, which neither its `op` nor an unwrapped row shows.
pub(crate) const REPEATED_HEADER: &str = "__headwater.repair.repeated";

/// A table's topic keeps tombstones for 100 years, so that a consumer misses no delete however long
/// it was away.
pub(crate) const TOMBSTONE_RETENTION_MS: &str = "3153600000000";

pub(crate) const SKIPPED_OPERATIONS: &str = "skipped.operations";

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

/// The gaps that are repaired without a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AutomaticRepairs {
    None,
    /// Those whose repair deletes nothing, because a copy may be an archive.
    WithoutDeletes,
    All,
}

impl AutomaticRepairs {
    /// The default of a source that captures tables. `is_copy` says whether it has a
    /// [note](crate::store::notes::NoteType::Copy) that its topics are no archive.
    pub(crate) fn by_default(properties: &Properties, is_copy: bool) -> Self {
        let skips = |operation| skips(properties, operation);
        if makes_events_of_rows(properties) || skips("c") || skips("u") {
            Self::None
        } else if !is_copy || skips("d") || skips("t") {
            Self::WithoutDeletes
        } else {
            Self::All
        }
    }

    pub(crate) fn includes(self, gap: &Gap) -> bool {
        match self {
            Self::None => false,
            Self::WithoutDeletes => !Losses::of(gap).deletes,
            Self::All => true,
        }
    }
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

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;

    use super::*;

    #[test]
    fn a_default_repair_repeats_no_event_and_empties_no_archive() {
        use AutomaticRepairs::{All, None, WithoutDeletes};
        const TYPE: &str = "transforms.a.type";

        for (setting, is_copy, expected) in [
            ((TYPE, "io.debezium.transforms.ExtractNewRecordState"), true, All),
            ((TYPE, "io.debezium.transforms.ExtractNewRecordState"), false, WithoutDeletes),
            ((TYPE, "io.debezium.transforms.outbox.EventRouter"), true, None),
            ((TYPE, "org.apache.kafka.connect.transforms.TimestampRouter"), true, None),
            (("transforms.a.route.by.field", "kind"), true, None),
            (("transforms.unlisted.type", "io.debezium.transforms.outbox.EventRouter"), true, All),
            ((SKIPPED_OPERATIONS, "none"), true, All),
            ((SKIPPED_OPERATIONS, "t"), true, WithoutDeletes),
            ((SKIPPED_OPERATIONS, "d"), true, WithoutDeletes),
            ((SKIPPED_OPERATIONS, "d, U"), true, None),
        ] {
            let given = properties([("transforms", "a"), setting]);
            assert_eq!(AutomaticRepairs::by_default(&given, is_copy), expected, "{setting:?}");
        }
    }
}
