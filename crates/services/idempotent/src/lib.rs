//! An idempotent consumer: each record changes a PostgreSQL database once, however often it is delivered.
//!
//! A handler opens a transaction, claims the record in it, and makes its changes only if the claim succeeds. The claim is a row, so it
//! commits or rolls back with those changes. Of two concurrent claims, the second waits for the end of the first transaction.
//!
//! ```no_run
//! # async fn f(database: &mut tokio_postgres::Client, id: &[u8]) -> Result<(), tokio_postgres::Error> {
//! let transaction = database.transaction().await?;
//! if headwater_idempotent::claim_id(&transaction, "billing", id).await? {
//!     transaction.execute("UPDATE accounts SET balance = balance - 5 WHERE name = 'ann'", &[]).await?;
//! }
//! transaction.commit().await
//! # }
//! ```
//!
//! | | [`claim_id`] | [`claim_offset`] |
//! | --- | --- | --- |
//! | recognizes | any copy of an event, also one that was produced twice | another delivery of the same offset |
//! | needs | a unique id in each event | each partition's records in order |
//! | stores | a row for each event, until [`forget_ids`] | a row for each partition |
//!
//! `consumer` names what must happen once, usually the group. Each statement is one round trip and prepares nothing, so it also works
//! through a pooler in transaction mode. `examples/balances.rs` is a whole program, which `conformance/scenarios/errors` kills.
//!
//! **It does not know** how records are consumed, or how the connection is made.

// This crate is a public library, so its API must be documented.
#![warn(missing_docs)]

use std::time::Duration;

use headwater_client::shared::ConsumerRecord;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, Transaction};

/// The statements that create the tables, for a migration tool.
pub const TABLES: &str = "\
CREATE TABLE IF NOT EXISTS consumed_ids (
    consumer text NOT NULL,
    id bytea NOT NULL,
    consumed_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (consumer, id)
);
CREATE INDEX IF NOT EXISTS consumed_ids_by_time ON consumed_ids (consumer, consumed_at);
CREATE TABLE IF NOT EXISTS consumed_offsets (
    consumer text NOT NULL,
    topic text NOT NULL,
    partition integer NOT NULL,
    last_offset bigint NOT NULL,
    PRIMARY KEY (consumer, topic, partition)
);
";

/// Creates the tables if they do not exist. Several instances of a consumer may call it at the same time.
///
/// # Errors
/// The database's error.
pub async fn create_tables(database: &Client) -> Result<(), Error> {
    // Concurrent `CREATE TABLE IF NOT EXISTS` can fail. The statements of one query are one transaction, which holds the lock.
    database.batch_execute(&format!("SELECT pg_advisory_xact_lock(hashtext('consumed_ids')); {TABLES}")).await
}

/// Records an event's id, and returns false if it was recorded before. An id can have about 2,000 bytes.
///
/// # Errors
/// The database's error, after which the transaction can only be rolled back.
pub async fn claim_id(
    transaction: &Transaction<'_>,
    consumer: &str,
    id: impl AsRef<[u8]>,
) -> Result<bool, Error> {
    let (insert, id) =
        ("INSERT INTO consumed_ids (consumer, id) VALUES ($1, $2) ON CONFLICT DO NOTHING", id.as_ref());
    Ok(transaction.execute_typed(insert, &[(&consumer, Type::TEXT), (&id, Type::BYTEA)]).await? == 1)
}

/// Records a record's offset, and returns false unless it is after the last one of its partition.
///
/// A record that is handled after a later one counts as seen, so do not use this with parallel keys. Delete a topic's rows of
/// `consumed_offsets` when you delete the topic: the offsets of a new one start again at 0. After a restore from a backup, lower
/// `last_offset` to the restored end offset minus 1, or new records are skipped.
///
/// # Errors
/// As [`claim_id`].
pub async fn claim_offset(
    transaction: &Transaction<'_>,
    consumer: &str,
    record: &ConsumerRecord,
) -> Result<bool, Error> {
    let upsert = "INSERT INTO consumed_offsets AS seen (consumer, topic, partition, last_offset) VALUES ($1, $2, $3, $4) \
                  ON CONFLICT (consumer, topic, partition) DO UPDATE SET last_offset = $4 WHERE seen.last_offset < $4";
    let (topic, partition, offset) = (&*record.topic, record.partition, record.offset);
    let changed = transaction
        .execute_typed(
            upsert,
            &[(&consumer, Type::TEXT), (&topic, Type::TEXT), (&partition, Type::INT4), (&offset, Type::INT8)],
        )
        .await?;
    Ok(changed == 1)
}

/// Deletes the ids that were recorded more than `age` ago, and returns their number. Choose an age above the retention of the topic
/// and of its dead letters.
///
/// # Errors
/// The database's error.
pub async fn forget_ids(database: &Client, consumer: &str, age: Duration) -> Result<u64, Error> {
    let delete =
        "DELETE FROM consumed_ids WHERE consumer = $1 AND consumed_at < now() - make_interval(secs => $2)";
    database.execute_typed(delete, &[(&consumer, Type::TEXT), (&age.as_secs_f64(), Type::FLOAT8)]).await
}
