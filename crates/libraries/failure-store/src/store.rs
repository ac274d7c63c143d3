//! The SQLite database of the failure store, which keeps records that could not be sent to Kafka.
//! Every call blocks, and every change is synced before it returns.

use std::collections::BTreeMap;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::time::Duration;

use headwater_client::Record;
use rusqlite::{Connection, OptionalExtension as _, Params, params};

use crate::Error;

/// The SQLite application id in the file's header: `HWFS` in ASCII.
const APPLICATION_ID: i32 = 0x4857_4653;
const VERSION: i32 = 1;
/// The SQLite tables of the failure store. The column `rejection` is null for a record that is
/// still to be sent. `AUTOINCREMENT` prevents reuse of a rejected record's id.
const SCHEMA: &str = "
    CREATE TABLE records (
        id INTEGER PRIMARY KEY AUTOINCREMENT, topic TEXT NOT NULL, partition INTEGER, timestamp INTEGER, key BLOB, value BLOB,
        bytes INTEGER NOT NULL, rejection TEXT);
    CREATE INDEX waiting ON records (topic, id) WHERE rejection IS NULL;
    CREATE TABLE headers (
        record INTEGER NOT NULL REFERENCES records ON DELETE CASCADE, position INTEGER NOT NULL, name TEXT NOT NULL, value BLOB,
        PRIMARY KEY (record, position)) WITHOUT ROWID;";
const COLUMNS: &str = "id, topic, partition, timestamp, key, value, bytes, rejection";
/// The approximate storage overhead of one SQLite row.
const ROW_OVERHEAD_BYTES: usize = 32;
/// The size in bytes at which one read of the failure store stops adding records. A read returns at
/// least one record, however large.
const MAX_READ_BYTES: u64 = 1 << 20;
pub(crate) const MAX_READ_RECORDS: usize = 500;

pub(crate) struct Stored {
    pub id: i64,
    pub record: Record,
    pub bytes: u64,
    rejection: Option<String>,
}

/// A stored record that the cluster has rejected. It stays in the store until
/// [`crate::DurableProducer::discard`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RejectedRecord {
    /// The record that the cluster rejected.
    pub record: Record,
    /// Why the cluster rejected the record.
    pub reason: String,
    pub(crate) id: i64,
}

/// Totals of the records in the store's file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Totals {
    /// The number of stored records that wait to be resent, for each topic that has any.
    pub waiting: BTreeMap<String, u64>,
    pub rejected: u64,
    pub bytes: u64,
}

pub(crate) struct Store(Connection);

/// The number of bytes that a record counts toward the store's size limit, including row overhead.
pub(crate) fn size(record: &Record) -> u64 {
    let len = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
    let headers: usize = record
        .headers
        .iter()
        .map(|(name, value)| ROW_OVERHEAD_BYTES + name.len() + len(value))
        .sum();
    // Count the topic name twice in a stored record's size, because the SQLite index holds a copy
    // of it.
    (ROW_OVERHEAD_BYTES + 2 * record.topic.len() + len(&record.key) + len(&record.value) + headers)
        as u64
}

impl Store {
    /// Creates the file if it does not exist, and locks it until the store is dropped.
    pub fn open(path: &Path) -> Result<Self, Error> {
        // Create the file with `create_new`, so that an existing one is not opened: closing a
        // descriptor would release the file lock that another store in this process holds.
        match std::fs::File::options().write(true).create_new(true).mode(0o600).open(path) {
            Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => {
                return Err(Error::Store(error.to_string()));
            }
            _ => {}
        }

        let connection = Connection::open(path)?;
        connection.busy_timeout(Duration::ZERO)?;
        connection.execute_batch(
            "PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL; PRAGMA foreign_keys = ON; \
             BEGIN EXCLUSIVE",
        )?;

        let number = |query: &str| connection.query_row(query, [], |row| row.get::<_, i32>(0));
        match (number("PRAGMA application_id")?, number("PRAGMA user_version")?) {
            (APPLICATION_ID, VERSION) => {}
            (APPLICATION_ID, version) => {
                return Err(Error::Store(format!("the file has the unknown version {version}")));
            }
            (0, 0) if number("SELECT count(*) FROM sqlite_schema")? == 0 => connection
                .execute_batch(&format!(
                    "{SCHEMA} PRAGMA application_id = {APPLICATION_ID}; PRAGMA user_version = \
                     {VERSION}"
                ))?,
            _ => {
                return Err(Error::Store("the file is the database of another program".to_owned()));
            }
        }

        connection.execute_batch("COMMIT; PRAGMA journal_mode = WAL")?;
        Ok(Self(connection))
    }

    pub fn totals(&self) -> Result<Totals, Error> {
        let mut totals = Totals::default();
        let mut statement = self.0.prepare(
            "SELECT topic, count(*), count(rejection), sum(bytes) FROM records GROUP BY topic",
        )?;
        let mut rows = statement.query([])?;
        while let Some(row) = rows.next()? {
            let count = |column: usize| row.get::<_, i64>(column).map(i64::unsigned_abs);
            let (all, rejected) = (count(1)?, count(2)?);
            if all > rejected {
                totals.waiting.insert(row.get(0)?, all - rejected);
            }
            totals.rejected += rejected;
            totals.bytes += count(3)?;
        }
        Ok(totals)
    }

    /// Appends all records or none.
    pub fn insert<'a>(&mut self, records: impl Iterator<Item = &'a Record>) -> Result<(), Error> {
        let transaction = self.0.transaction()?;
        {
            let mut insert = transaction.prepare(&format!(
                "INSERT INTO records ({COLUMNS}) VALUES (NULL, ?, ?, ?, ?, ?, ?, NULL)"
            ))?;
            let mut insert_header =
                transaction.prepare("INSERT INTO headers VALUES (?, ?, ?, ?)")?;
            for record in records {
                let Record { topic, partition, timestamp, key, value, headers } = record;
                let id = insert.insert(params![
                    topic,
                    partition,
                    timestamp,
                    key,
                    value,
                    size(record) as i64
                ])?;
                for (position, (name, value)) in (0_i64..).zip(headers) {
                    insert_header.execute(params![id, position, name, value])?;
                }
            }
        }
        Ok(transaction.commit()?)
    }

    /// Reads the first `max_records` stored records that still have to be sent to `topic`,
    /// excluding rejected ones.
    pub fn waiting(&self, topic: &str, max_records: usize) -> Result<Vec<Stored>, Error> {
        self.read("topic = ? AND rejection IS NULL", [topic], max_records)
    }

    /// Reads the stored records that were rejected, with the reasons, up to a fixed limit.
    pub fn rejected(&self) -> Result<Vec<RejectedRecord>, Error> {
        let describe = |it: Stored| RejectedRecord {
            id: it.id,
            record: it.record,
            reason: it.rejection.unwrap_or_default(),
        };
        Ok(self
            .read("rejection IS NOT NULL", [], MAX_READ_RECORDS)?
            .into_iter()
            .map(describe)
            .collect())
    }

    fn read(
        &self,
        condition: &str,
        parameters: impl Params,
        max_records: usize,
    ) -> Result<Vec<Stored>, Error> {
        let mut select = self
            .0
            .prepare(&format!("SELECT {COLUMNS} FROM records WHERE {condition} ORDER BY id"))?;
        let mut select_headers =
            self.0.prepare("SELECT name, value FROM headers WHERE record = ? ORDER BY position")?;
        let mut rows = select.query(parameters)?;

        let mut found = Vec::new();
        let mut total_bytes = 0;
        while found.len() < max_records
            && total_bytes < MAX_READ_BYTES
            && let Some(row) = rows.next()?
        {
            let id = row.get(0)?;
            let bytes = row.get::<_, i64>(6)?.unsigned_abs();
            let headers = select_headers.query_map([id], |row| Ok((row.get(0)?, row.get(1)?)))?;
            let record = Record {
                topic: row.get(1)?,
                partition: row.get(2)?,
                timestamp: row.get(3)?,
                key: row.get(4)?,
                value: row.get(5)?,
                headers: headers.collect::<Result<_, _>>()?,
            };
            total_bytes += bytes;
            found.push(Stored { id, record, bytes, rejection: row.get(7)? });
        }

        Ok(found)
    }

    /// Deletes the acknowledged records, and stores the reason for each rejected one.
    pub fn settle<'a>(
        &mut self,
        records: impl Iterator<Item = (i64, Option<&'a str>)>,
    ) -> Result<(), Error> {
        let transaction = self.0.transaction()?;
        {
            let mut delete = transaction.prepare("DELETE FROM records WHERE id = ?")?;
            for (id, rejection) in records {
                match rejection {
                    None => delete.execute([id])?,
                    Some(reason) => transaction.execute(
                        "UPDATE records SET rejection = ? WHERE id = ?",
                        params![reason, id],
                    )?,
                };
            }
        }
        Ok(transaction.commit()?)
    }

    /// Deletes a rejected record and returns its size; `None` if it was already discarded.
    pub fn discard(&mut self, id: i64) -> Result<Option<u64>, Error> {
        let transaction = self.0.transaction()?;
        let delete = "DELETE FROM records WHERE id = ? AND rejection IS NOT NULL RETURNING bytes";
        let bytes = transaction.query_row(delete, [id], |row| row.get(0)).optional()?;
        transaction.commit()?;
        Ok(bytes.map(i64::unsigned_abs))
    }
}
