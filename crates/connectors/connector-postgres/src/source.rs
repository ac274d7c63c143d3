//! The PostgreSQL-specific `source` metadata block of a Debezium change event.

use std::sync::{Arc, LazyLock};

use headwater_change_events::{SnapshotMarker, source_schema};
use headwater_connect_data::Schema;
use headwater_connect_data::SchemaType::{Int64, String as Text};

use crate::wire::Lsn;

/// The fields of a change event's `source` block that vary between events.
#[derive(Clone, Debug, Default)]
pub struct Source {
    pub time_us: i64,
    pub snapshot: Option<SnapshotMarker>,
    pub last_commit: Option<Lsn>,
    pub lsn: Option<Lsn>,
    pub xid: Option<i64>,
    pub origin: Option<(Arc<str>, Lsn)>,
}

pub static SOURCE: LazyLock<Schema> = LazyLock::new(|| {
    source_schema("postgresql")
        .field("schema", Schema::string())
        .field("table", Schema::string())
        .field("txId", Schema::optional(Int64))
        .field("lsn", Schema::optional(Int64))
        .field("xmin", Schema::optional(Int64))
        .field("origin", Schema::optional(Text))
        .field("origin_lsn", Schema::optional(Int64))
        .build()
});
