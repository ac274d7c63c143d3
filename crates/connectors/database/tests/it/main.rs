//! URLs, and sessions with each database.

mod each_database;
mod urls;
