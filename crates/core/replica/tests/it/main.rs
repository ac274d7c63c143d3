//! Integration tests of the replication logic.

mod fetching;
mod quota;
mod random;
mod script;
mod simulation;
mod world;
