//! An idempotent consumer: each record changes a PostgreSQL database once, however often it is
//! delivered.
//!
//! A handler opens a database transaction, claims the record by writing a row that identifies it,
//! and makes its changes only if the record was not claimed before. That row commits or rolls back
//! with the changes. A concurrent claim of the same record waits until the first transaction ends.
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
//! | stores | a row for each event, until [`forget_ids`] | three rows for each partition |
//!
//! The `consumer` argument is the scope of deduplication, usually the group id. Each SQL statement
//! is one round trip and is not prepared, so it also works through a connection pooler in
//! transaction mode. `examples/balances.rs` is a complete program, which
//! `conformance/scenarios/errors` crash-tests.
//!
//! Consuming records and connecting to the database are the caller's responsibility.

// This crate is a public library, so its API must be documented.
#![warn(missing_docs)]

use std::time::Duration;

use headwater_client::shared::ConsumerRecord;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error, Transaction};

/// The SQL statements that create this library's deduplication tables, for use with a database
/// migration tool.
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

/// Creates the tables if they do not exist. Several instances of a consumer may call it at the same
/// time.
///
/// # Errors
/// The database's error.
pub async fn create_tables(database: &Client) -> Result<(), Error> {
    // Take an advisory lock, because concurrent `CREATE TABLE IF NOT EXISTS` can fail. The
    // statements of one query run in one transaction, which holds the lock.
    database
        .batch_execute(&format!("SELECT pg_advisory_xact_lock(hashtext('consumed_ids')); {TABLES}"))
        .await
}

/// Records an event's id, and returns false if it was recorded before. An id can have about 2,000
/// bytes.
///
/// # Errors
/// The database's error, after which the transaction can only be rolled back.
pub async fn claim_id(
    transaction: &Transaction<'_>,
    consumer: &str,
    id: impl AsRef<[u8]>,
) -> Result<bool, Error> {
    let insert = "INSERT INTO consumed_ids (consumer, id) VALUES ($1, $2) ON CONFLICT DO NOTHING";
    let id = id.as_ref();
    Ok(transaction.execute_typed(insert, &[(&consumer, Type::TEXT), (&id, Type::BYTEA)]).await?
        == 1)
}

/// The SQL that records an offset as processed, and returns a row only if the offset is new. The
/// topic id and the leader epoch are stored in extra rows for the topics `NAME@id` and
/// `NAME@epoch`, because adding a column would break existing tables.
const CLAIM_OFFSET: &str = "\
WITH claimed AS (
    INSERT INTO consumed_offsets AS seen (consumer, topic, partition, last_offset) VALUES ($1, $2, $3, $4)
    ON CONFLICT (consumer, topic, partition) DO UPDATE SET last_offset = $4 WHERE seen.last_offset < $4 RETURNING 1
), identified AS (
    INSERT INTO consumed_offsets AS seen (consumer, topic, partition, last_offset) SELECT $1, $2 || '@id', $3, $5 FROM claimed WHERE $5 <> 0
    ON CONFLICT (consumer, topic, partition) DO UPDATE SET last_offset = $5 WHERE seen.last_offset <> $5
), dated AS (
    INSERT INTO consumed_offsets AS seen (consumer, topic, partition, last_offset) SELECT $1, $2 || '@epoch', $3, $6 FROM claimed WHERE $5 <> 0
    ON CONFLICT (consumer, topic, partition) DO UPDATE SET last_offset = $6 WHERE seen.last_offset <> $6
) SELECT 1 FROM claimed";

/// SQL that returns a row if a repeated offset may be a new record: the last claim had another topic
/// id, or an earlier leader epoch. Epochs never decrease within a log, so the second means that it
/// was truncated. The error message goes into a PostgreSQL setting, because the `DO` block that
/// raises it cannot take parameters.
const CHECK_LOG: &str = "\
SELECT set_config('headwater.claim_error', CASE WHEN id.last_offset <> $5 THEN format(
    'Topic %1$s was restored, mirrored or recreated since the last claim, so offset %2$s of partition %3$s may be a new record. \
Stop the consumer. In consumed_offsets, lower last_offset of %1$L to at most the end offset in the topic setting headwater.copy.origin minus 1, \
or to -1 without that setting, and delete the rows of %4$L.', $2, $4, $3, id.topic) ELSE format(
    'Partition %3$s of topic %1$s was truncated since the last claim, so offset %2$s is a new record. \
Stop the consumer. In consumed_offsets, lower last_offset of that partition of %1$L to the last offset before the truncation.', $2, $4, $3) END, true)
FROM consumed_offsets AS id LEFT JOIN consumed_offsets AS epoch ON (epoch.consumer, epoch.topic, epoch.partition) = ($1, $2 || '@epoch', $3)
WHERE (id.consumer, id.topic, id.partition) = ($1, $2 || '@id', $3) AND $5 <> 0 AND (id.last_offset <> $5 OR epoch.last_offset BETWEEN 0 AND $6 - 1)";

const TOPIC_REPLACED_SQLSTATE: &str = "KT001";

/// Stores the record's offset as processed. Returns false for a duplicate: an offset that is not
/// above the last one stored for its partition.
///
/// Do not use this when a partition's keys are processed in parallel: a record handled after one
/// with a higher offset is treated as a duplicate.
///
/// # Errors
/// As [`claim_id`]. It also fails if the offset was claimed under another topic id or in an earlier
/// leader epoch, because a recreated, restored or truncated log uses offsets again; see
/// [`is_topic_replaced`].
pub async fn claim_offset(
    transaction: &Transaction<'_>,
    consumer: &str,
    record: &ConsumerRecord,
) -> Result<bool, Error> {
    let topic = &*record.topic;
    // Store only 64 bits of the random topic id, which is enough to detect a change.
    let topic_id = record.topic_id.0 as i64;
    let parameters: [(&(dyn ToSql + Sync), Type); 6] = [
        (&consumer, Type::TEXT),
        (&topic, Type::TEXT),
        (&record.partition, Type::INT4),
        (&record.offset, Type::INT8),
        (&topic_id, Type::INT8),
        (&record.leader_epoch, Type::INT4),
    ];
    if transaction.execute_typed(CLAIM_OFFSET, &parameters).await? == 1 {
        return Ok(true);
    }
    // Check whether the log is still the same. Use a separate SQL statement, so that it also sees
    // the changes of a concurrent transaction that the offset update had to wait for.
    if transaction.execute_typed(CHECK_LOG, &parameters).await? == 1 {
        let raise = format!(
            "DO $$ BEGIN RAISE SQLSTATE '{TOPIC_REPLACED_SQLSTATE}' USING MESSAGE = \
             current_setting('headwater.claim_error'); END $$"
        );
        transaction.execute_typed(&raise, &[]).await?;
    }
    Ok(false)
}

/// Whether [`claim_offset`] failed because the topic id has changed or the log was truncated. The
/// error's source explains how to recover. In that case, stop the consumer instead of sending the
/// record to a dead-letter topic: it may already have been applied, and a redrive would apply it
/// again.
#[must_use]
pub fn is_topic_replaced(error: &Error) -> bool {
    error.code().is_some_and(|state| state.code() == TOPIC_REPLACED_SQLSTATE)
}

/// Deletes the deduplication ids that were recorded more than `age` ago, and returns how many were
/// deleted. `age` should exceed the retention of the topic and of its dead-letter topic.
///
/// # Errors
/// The database's error.
pub async fn forget_ids(database: &Client, consumer: &str, age: Duration) -> Result<u64, Error> {
    let delete = "DELETE FROM consumed_ids WHERE consumer = $1 AND consumed_at < now() - \
                  make_interval(secs => $2)";
    database
        .execute_typed(delete, &[(&consumer, Type::TEXT), (&age.as_secs_f64(), Type::FLOAT8)])
        .await
}
