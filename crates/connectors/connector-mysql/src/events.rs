//! The `source` block of MySQL and MariaDB change events.

use std::sync::Arc;

use headwater_change_events::{Envelopes, SnapshotMarker, source_schema};
use headwater_connect_data::SchemaType::{Int32, Int64, String as Text};
use headwater_connect_data::{Schema, Struct, Value};
use headwater_connector_api::Context;

use crate::settings::Settings;

/// The fields of a change event's `source` block that vary between events.
#[derive(Clone, Debug, Default)]
pub struct Source {
    pub time_us: i64,
    pub snapshot: Option<SnapshotMarker>,
    pub server_id: u32,
    pub gtid: Value,
    pub file: Arc<str>,
    /// The position in the binlog file at which the event starts.
    pub offset: u64,
    pub row: i32,
    pub thread: Option<i64>,
    pub query: Value,
}

pub struct Events {
    pub envelopes: Envelopes,
    pub source_schema: Schema,
}

impl Events {
    pub fn new(settings: &Settings, context: &Context) -> Self {
        let connector = settings.class.short_name();
        let source_schema = source_schema(connector)
            .field("table", Schema::optional(Text))
            .field("server_id", Schema::required(Int64))
            .field("gtid", Schema::optional(Text))
            .field("file", Schema::string())
            .field("pos", Schema::required(Int64))
            .field("row", Schema::required(Int32))
            .field("thread", Schema::optional(Int64))
            .field("query", Schema::optional(Text));
        Self {
            envelopes: Envelopes::new(connector, &settings.common, context),
            source_schema: source_schema.build(),
        }
    }

    pub fn source(&self, source: &Source, database: &Arc<str>, table: Value) -> Value {
        let Source { time_us, snapshot, server_id, gtid, file, offset, row, thread, query } =
            source.clone();
        let mut values = self.envelopes.source(
            &self.source_schema,
            time_us,
            snapshot,
            database.clone().into(),
            Value::Null,
        );
        values.extend([
            table,
            i64::from(server_id).into(),
            gtid,
            file.into(),
            offset.cast_signed().into(),
        ]);
        values.extend([row.into(), thread.into(), query]);
        Struct::from_values(self.source_schema.clone(), values).into()
    }
}
