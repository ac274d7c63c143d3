//! Makes a view's topic equal to a staging topic. Repeating the copy gives the same rows.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use headwater_client::Record;
use headwater_client::shared::{SharedTransaction, SharedTransactionalProducer};
use headwater_host::Clients;
use headwater_sql::limits::MAX_VIEW_RECORD_BYTES;
use tokio::time::Instant;

use crate::failure::{Failure, Result};
use crate::server::Server;
use crate::topics::offsets::Range;
use crate::topics::scan::Scan;

/// The most keys of one topic that are held in memory. A partition with more is copied in shards.
const MAX_SHARD_KEYS: usize = 1 << 20;
/// A copy that takes longer than this commits between its shards.
const COMMIT_INTERVAL: Duration = Duration::from_secs(300);
const TRANSACTION_TIMEOUT_MS: u32 = 600_000;

pub(super) async fn producer(server: &Server, id: &str) -> Result<SharedTransactionalProducer> {
    let builder = server.context.clients().config()?.producer();
    let builder = builder
        .set("transaction.timeout.ms", TRANSACTION_TIMEOUT_MS)
        .set("max.request.size", MAX_VIEW_RECORD_BYTES)
        .set("buffer.memory", MAX_VIEW_RECORD_BYTES);
    Ok(builder.build_transactional(id).await?)
}

/// Writes each row of `staged` to the topic of `earlier`, and deletes that topic's other rows.
pub(super) async fn replace_rows(
    clients: &Clients,
    producer: &mut SharedTransactionalProducer,
    staged: &[Range],
    earlier: &[Range],
) -> Result<()> {
    if staged.len() != earlier.len() {
        return Err(Failure::statement("The view's topic has got more partitions."));
    }

    let hasher = RandomState::new();
    let whole = |(staged, earlier)| Shard {
        clients,
        staged,
        earlier,
        hasher: &hasher,
        modulus: 1,
        remainder: 0,
    };
    let mut shards = Vec::from_iter(staged.iter().zip(earlier).map(whole));

    while !shards.is_empty() {
        let transaction = producer.begin().await?;
        let deadline = Instant::now() + COMMIT_INTERVAL;
        while let Some(shard) = shards.pop_if(|_| Instant::now() < deadline) {
            if !shard.copy(&transaction).await? {
                shards.extend(shard.halves());
            }
        }
        transaction.commit().await?;
    }
    Ok(())
}

/// The keys of one partition whose hashes have the same remainder.
#[derive(Clone, Copy)]
struct Shard<'a> {
    clients: &'a Clients,
    staged: &'a Range,
    earlier: &'a Range,
    hasher: &'a RandomState,
    modulus: u64,
    remainder: u64,
}

impl Shard<'_> {
    fn halves(self) -> [Self; 2] {
        [self.remainder, self.remainder + self.modulus].map(|remainder| Shard {
            modulus: 2 * self.modulus,
            remainder,
            ..self
        })
    }

    /// The offset of each row that is not deleted; `None` if there are too many.
    async fn rows(&self, range: &Range) -> Result<Option<HashMap<Vec<u8>, i64>>> {
        let is_own = |key: &&[u8]| self.hasher.hash_one(key) % self.modulus == self.remainder;
        let mut rows = HashMap::new();

        let mut scan = Scan::open(self.clients, vec![range.clone()], false).await?;
        while let Some(records) = scan.next().await? {
            for record in records.iter() {
                match (record.key().filter(is_own), record.value()) {
                    (Some(key), Some(_)) => rows.insert(key.to_vec(), record.offset()),
                    (Some(key), None) => rows.remove(key),
                    (None, _) => continue,
                };
            }
            if rows.len() > MAX_SHARD_KEYS {
                return Ok(None);
            }
        }
        Ok(Some(rows))
    }

    /// Returns false, and writes nothing, if the shard has too many keys.
    async fn copy(&self, transaction: &SharedTransaction<'_>) -> Result<bool> {
        let Some(new) = self.rows(self.staged).await? else { return Ok(false) };
        let Some(old) = self.rows(self.earlier).await? else { return Ok(false) };
        let update = |key, value| Record {
            topic: self.earlier.partition.topic.clone(),
            partition: Some(self.earlier.partition.partition.0),
            key: Some(key),
            value,
            ..Record::default()
        };

        // The commit fails if a record is not delivered.
        for key in old.into_keys().filter(|key| !new.contains_key(key)) {
            drop(transaction.enqueue(update(key, None)).await?);
        }

        // Unchanged rows are written too, so that a new reader can skip all earlier records.
        let mut scan = Scan::open(self.clients, vec![self.staged.clone()], false).await?;
        while let Some(records) = scan.next().await? {
            let latest = Vec::from_iter(records.iter().filter_map(|record| {
                let key = record.key().filter(|key| new.get(*key) == Some(&record.offset()))?;
                Some(update(key.to_vec(), record.value().map(<[u8]>::to_vec)))
            }));
            for record in latest {
                drop(transaction.enqueue(record).await?);
            }
        }
        Ok(true)
    }
}
