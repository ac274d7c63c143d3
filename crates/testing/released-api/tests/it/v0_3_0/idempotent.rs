//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_idempotent::TABLES
fn tables() -> &'static str { TABLES }

// headwater_idempotent::claim_id
fn claim_id(transaction: &tokio_postgres::Transaction<'_>, consumer: &str, id: impl AsRef<[u8]>) -> impl Future<Output = Result<bool, tokio_postgres::Error>> { headwater_idempotent::claim_id(transaction, consumer, id) }
fn claim_id_is_send(transaction: &tokio_postgres::Transaction<'_>, consumer: &str, id: impl AsRef<[u8]> + Send + Sync) { send(headwater_idempotent::claim_id(transaction, consumer, id)) }
fn claim_id_is_sync(transaction: &tokio_postgres::Transaction<'_>, consumer: &str, id: impl AsRef<[u8]> + Send + Sync) { sync(headwater_idempotent::claim_id(transaction, consumer, id)) }

// headwater_idempotent::claim_offset
fn claim_offset(transaction: &tokio_postgres::Transaction<'_>, consumer: &str, record: &ConsumerRecord) -> impl Future<Output = Result<bool, tokio_postgres::Error>> { headwater_idempotent::claim_offset(transaction, consumer, record) }
fn claim_offset_is_send(transaction: &tokio_postgres::Transaction<'_>, consumer: &str, record: &ConsumerRecord) { send(headwater_idempotent::claim_offset(transaction, consumer, record)) }
fn claim_offset_is_sync(transaction: &tokio_postgres::Transaction<'_>, consumer: &str, record: &ConsumerRecord) { sync(headwater_idempotent::claim_offset(transaction, consumer, record)) }

// headwater_idempotent::create_tables
fn create_tables(database: &tokio_postgres::Client) -> impl Future<Output = Result<(), tokio_postgres::Error>> { headwater_idempotent::create_tables(database) }
fn create_tables_is_send(database: &tokio_postgres::Client) { send(headwater_idempotent::create_tables(database)) }
fn create_tables_is_sync(database: &tokio_postgres::Client) { sync(headwater_idempotent::create_tables(database)) }

// headwater_idempotent::forget_ids
fn forget_ids(database: &tokio_postgres::Client, consumer: &str, age: std::time::Duration) -> impl Future<Output = Result<u64, tokio_postgres::Error>> { headwater_idempotent::forget_ids(database, consumer, age) }
fn forget_ids_is_send(database: &tokio_postgres::Client, consumer: &str, age: std::time::Duration) { send(headwater_idempotent::forget_ids(database, consumer, age)) }
fn forget_ids_is_sync(database: &tokio_postgres::Client, consumer: &str, age: std::time::Duration) { sync(headwater_idempotent::forget_ids(database, consumer, age)) }

// headwater_idempotent::is_topic_replaced
fn is_topic_replaced(error: &tokio_postgres::Error) -> bool { headwater_idempotent::is_topic_replaced(error) }
