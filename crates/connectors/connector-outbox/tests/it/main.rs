//! Integration tests of the outbox relay against SQLite, and against any database servers
//! configured in environment variables.

mod each_database;
