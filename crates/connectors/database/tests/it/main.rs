//! Integration tests of database URL parsing, and of connections to each supported database.

mod each_database;
mod urls;
