//! The area that fuzzes the parsers. Its parts are the targets of `crates/testing/fuzz`.

use super::{Area, Parts};

pub(super) const PARSERS: Area = Area {
    name: "fuzz",
    what: "our own parsers under libFuzzer, ten minutes each",
    build: &["crates/testing/fuzz/build --quiet"],
    parts: Parts::Named {
        names: &[
            "batches",
            "requests",
            "sql",
            "avro",
            "json-schema",
            "protobuf",
            "csv",
            "mysql-ddl",
            "backup-manifest",
            "segment-manifest",
            "tiered-manifest",
            "iceberg",
            "journal",
            "definitions",
        ],
        run: "crates/testing/fuzz/run $part 600",
    },
};
