//! Tests the PostgreSQL connector directly, without a Connect worker. The ignored tests need the
//! server that `conformance/services/postgres/run connector` starts.

mod connections;
mod coverage;
mod database;
mod definitions;
mod migrations;
mod settings;
mod shared_rows;
mod slots;
mod snapshots;
mod streams;
mod values;
