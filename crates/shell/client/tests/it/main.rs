//! Script-driven tests of the state machines, and tests of clients and programs against an
//! in-memory broker.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod assignors;
mod classic_member;
mod consumer_member;
mod consumers;
mod coordinator;
mod database;
mod mock;
mod producers;
mod script;
mod shared;
mod transactions;
