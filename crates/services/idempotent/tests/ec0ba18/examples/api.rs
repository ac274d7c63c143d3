//! The public API of `headwater_idempotent` at release ec0ba18. Written by the client's
//! `tests/api/api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

fn send(_: impl Send) {}
fn sync(_: impl Sync) {}
fn unpin(_: impl Unpin) {}

use headwater_idempotent::TABLES;
use headwater_idempotent::claim_id as _;
use headwater_idempotent::claim_offset as _;
use headwater_idempotent::create_tables as _;
use headwater_idempotent::forget_ids as _;

// headwater_idempotent::TABLES
fn tables() -> &'static str {
    TABLES
}

// headwater_idempotent::create_tables
fn create_tables(
    database: &tokio_postgres::Client,
) -> impl Future<Output = Result<(), tokio_postgres::Error>> {
    headwater_idempotent::create_tables(database)
}
fn create_tables_is_send(database: &tokio_postgres::Client) {
    send(headwater_idempotent::create_tables(database))
}
fn create_tables_is_sync(database: &tokio_postgres::Client) {
    sync(headwater_idempotent::create_tables(database))
}

// headwater_idempotent::claim_id
fn claim_id(
    transaction: &tokio_postgres::Transaction<'_>,
    consumer: &str,
    id: impl AsRef<[u8]>,
) -> impl Future<Output = Result<bool, tokio_postgres::Error>> {
    headwater_idempotent::claim_id(transaction, consumer, id)
}
fn claim_id_is_send(
    transaction: &tokio_postgres::Transaction<'_>,
    consumer: &str,
    id: impl AsRef<[u8]> + Send + Sync,
) {
    send(headwater_idempotent::claim_id(transaction, consumer, id))
}
fn claim_id_is_sync(
    transaction: &tokio_postgres::Transaction<'_>,
    consumer: &str,
    id: impl AsRef<[u8]> + Send + Sync,
) {
    sync(headwater_idempotent::claim_id(transaction, consumer, id))
}

// headwater_idempotent::claim_offset
fn claim_offset(
    transaction: &tokio_postgres::Transaction<'_>,
    consumer: &str,
    record: &headwater_client::shared::ConsumerRecord,
) -> impl Future<Output = Result<bool, tokio_postgres::Error>> {
    headwater_idempotent::claim_offset(transaction, consumer, record)
}
fn claim_offset_is_send(
    transaction: &tokio_postgres::Transaction<'_>,
    consumer: &str,
    record: &headwater_client::shared::ConsumerRecord,
) {
    send(headwater_idempotent::claim_offset(transaction, consumer, record))
}
fn claim_offset_is_sync(
    transaction: &tokio_postgres::Transaction<'_>,
    consumer: &str,
    record: &headwater_client::shared::ConsumerRecord,
) {
    sync(headwater_idempotent::claim_offset(transaction, consumer, record))
}

// headwater_idempotent::forget_ids
fn forget_ids(
    database: &tokio_postgres::Client,
    consumer: &str,
    age: std::time::Duration,
) -> impl Future<Output = Result<u64, tokio_postgres::Error>> {
    headwater_idempotent::forget_ids(database, consumer, age)
}
fn forget_ids_is_send(database: &tokio_postgres::Client, consumer: &str, age: std::time::Duration) {
    send(headwater_idempotent::forget_ids(database, consumer, age))
}
fn forget_ids_is_sync(database: &tokio_postgres::Client, consumer: &str, age: std::time::Duration) {
    sync(headwater_idempotent::forget_ids(database, consumer, age))
}
