//! Integration tests of the JDBC connectors against SQLite, and against any database servers
//! specified in environment variables.

mod each_database;
mod settings;
