//! Script-driven tests of the state machines, and tests of clients and programs against an
//! in-memory broker.
#![allow(clippy::unwrap_used, clippy::expect_used)]

#[rustfmt::skip]
mod api_e51ce38;
#[rustfmt::skip]
mod api_ec0ba18;
mod assignors;
mod classic_member;
mod consumer_member;
mod consumers;
mod coordinator;
mod database;
mod mock;
mod producers;
mod released;
mod script;
mod shared;
mod transactions;
