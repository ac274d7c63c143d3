//! The connectors on SQLite, and on the servers that the environment names.

mod each_database;
mod settings;
