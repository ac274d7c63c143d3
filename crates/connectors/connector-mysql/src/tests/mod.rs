//! Tests of the whole connector, without a worker.

mod binlog_server;
mod cascades;
mod column_lists;
mod database;
mod migrations;
mod representation;
mod rollbacks;
mod settings;
