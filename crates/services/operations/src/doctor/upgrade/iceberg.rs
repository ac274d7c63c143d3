//! The changes for stored Iceberg sinks, both plain ones and those of SQL.

use super::{Change, Written};

const ICEBERG_SINK: &str = "org.apache.iceberg.connect.IcebergSinkConnector";

/// Whether the sink may read JSON without a schema. The worker's converter is unknown.
fn may_read_json(sink: &Written) -> bool {
    let converter = sink.get("value.converter");
    sink.is_of(&[ICEBERG_SINK])
        && (converter.is_empty()
            || ["JsonConverter", "StringConverter"].iter().any(|it| converter.ends_with(it)))
}

pub(super) const CHANGES: &[Change<Written>] = &[
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[ICEBERG_SINK], "iceberg.tables.replace-null-with-default")
        },
        effect: "an Iceberg sink writes a null instead of its field's default",
        step: "To get the default, set iceberg.tables.replace-null-with-default=true.",
    },
    Change {
        affects: |it| it.is_plain() && it.leaves(&[ICEBERG_SINK], "behavior.on.null.values"),
        effect: "an Iceberg sink stops at a tombstone that it cannot apply, or at a key that \
                 differs from its id columns",
        step: "To skip all tombstones, set behavior.on.null.values=ignore. In upsert mode, check \
               key.converter instead.",
    },
    Change {
        affects: |it| {
            let names_ids = |name: &String| name.ends_with("id-columns");
            it.is_of(&[ICEBERG_SINK])
                && it.is("iceberg.tables.upsert-mode-enabled", "true")
                && it.0.keys().any(names_ids)
        },
        effect: "an Iceberg sink stops at an update that changes its id columns",
        step: "Name the columns of the primary key, or flatten the events to keep both rows.",
    },
    Change {
        affects: |it| {
            it.is_of(&[ICEBERG_SINK]) && it.is("iceberg.tables.evolve-schema-enabled", "true")
        },
        effect: "an Iceberg sink also adds columns for JSON without a schema",
        step: "To leave such fields out, set iceberg.tables.evolve-schema-enabled=false.",
    },
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[ICEBERG_SINK], "iceberg.tables.evolve-schema-enabled")
        },
        effect: "an Iceberg sink stops at a value without a column",
        step: "Set iceberg.tables.evolve-schema-enabled=true, or keep dropping such values with \
               false.",
    },
    Change {
        affects: |it| {
            it.is_plain() && it.leaves(&[ICEBERG_SINK], "iceberg.tables.schema-case-insensitive")
        },
        effect: "an Iceberg sink writes a field to a column that differs only in case",
        step: "To keep them apart, set iceberg.tables.schema-case-insensitive=false.",
    },
    Change {
        affects: |it| {
            it.is_of(&[ICEBERG_SINK])
                && it.get("value.converter").ends_with("AvroConverter")
                && it.lacks("value.converter.headwater.keep.logical.types")
        },
        effect: "a new Iceberg column for an Avro time with microseconds is no longer a long",
        step: "To keep that type, set value.converter.headwater.keep.logical.types=false.",
    },
    Change {
        affects: |it| it.is_plain() && it.is_of(&[ICEBERG_SINK]),
        effect: "an Iceberg sink stops at nested names that differ only in case, and at a field \
                 with the name of a record column such as _timestamp",
        step: "One of the two values was lost. Rename one of the fields.",
    },
    Change {
        affects: |it| {
            it.is_plain()
                && it.leaves(&[ICEBERG_SINK], "headwater.round.numbers")
                && (it.lacks("value.converter")
                    || it.get("value.converter").ends_with("StringConverter"))
        },
        effect: "an Iceberg sink stops at a JSON number with more digits than its float or double",
        step: "To keep rounding it in the table, set headwater.round.numbers=true.",
    },
    Change {
        affects: |it| !it.is_plain() && may_read_json(it),
        effect: "an Iceberg sink of SQL stops at a number in a TIMESTAMP column that is not \
                 milliseconds of the years 0 to 9999",
        step: "Declare such a column as BIGINT, and write it into a new table.",
    },
    Change {
        affects: |it| it.is_of(&[ICEBERG_SINK]),
        effect: "a new Iceberg column for PostgreSQL's numeric without a scale is a string",
        step: "To get a decimal, add the column to the table yourself. Existing columns do not \
               change.",
    },
    Change {
        affects: |it| {
            const VERSION: &str = "iceberg.tables.auto-create-props.format-version";
            it.is_of(&[ICEBERG_SINK]) && it.has(VERSION) && !it.is(VERSION, "2")
        },
        effect: "an Iceberg sink refuses a format version other than 2",
        step: "Remove iceberg.tables.auto-create-props.format-version, which had no effect.",
    },
    Change {
        affects: |it| it.is_of(&[ICEBERG_SINK]) && it.has("iceberg.catalog.rest.auth.type"),
        effect: "an Iceberg sink follows the kind of authentication that it names",
        step: "Remove iceberg.catalog.rest.auth.type, which had no effect, unless it is the right \
               one of none, oauth2 and sigv4.",
    },
    Change {
        affects: |it| it.leaves(&[ICEBERG_SINK], "iceberg.buffer-bytes"),
        effect: "the Iceberg sinks of a worker share 512 MiB for their buffers",
        step: "To give a sink its own, set iceberg.buffer-bytes.",
    },
];
