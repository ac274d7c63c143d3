//! Translates the record of already redriven dead letters (the ledger) to topics restored from a
//! backup, which have new topic ids and offsets.

use std::collections::BTreeMap;

use headwater_client::{Error, ErrorKind, Record, Result, Uuid};

use super::{LEDGER_TOPIC, Ledger};

/// The records of [`LEDGER_TOPIC`], read from a backup.
#[derive(Debug, Default)]
pub struct LedgerCopy(BTreeMap<String, Ledger>);

impl LedgerCopy {
    /// Extracts the topic id from the key of a redrive progress record: the text before the first
    /// `/`.
    #[must_use]
    pub fn topic_id(key: &[u8]) -> Option<&str> {
        Some(str::from_utf8(key).ok()?.split_once('/')?.0)
    }

    /// Applies the next record of the redrive ledger topic to the ledger of the dead-letter topic
    /// that its key identifies.
    pub fn add(&mut self, key: &[u8], value: Option<&[u8]>) {
        if let Some(text) = Self::topic_id(key)
            && let Ok(id) = text.parse()
        {
            self.0
                .entry(text.to_owned())
                .or_insert_with(|| Ledger::new("", id))
                .replay(&String::from_utf8_lossy(key), value);
        }
    }

    /// The partitions and offsets of the dead letters already redriven from the dead-letter topic
    /// with this id.
    ///
    /// # Errors
    /// An entry of the topic is damaged or from a newer version.
    pub fn sent(&self, topic_id: &str) -> Result<Vec<(i32, i64)>> {
        let Some(ledger) = self.0.get(topic_id) else { return Ok(Vec::new()) };
        if let Some(key) = &ledger.unreadable {
            return Err(Error::new(
                ErrorKind::IllegalState,
                format!("The entry {key} of {LEDGER_TOPIC} cannot be read."),
            ));
        }
        let blocks = ledger.blocks.iter();
        Ok(blocks
            .flat_map(|(&(partition, first), block)| {
                block.offsets(first).map(move |it| (partition, it))
            })
            .collect())
    }

    /// Builds the redrive ledger records that mark the dead letters at these partitions and offsets
    /// as redriven. The topic must have no ledger entries yet.
    #[must_use]
    pub fn records(topic: &str, id: Uuid, letters: &[(i32, i64)]) -> Vec<Record> {
        let ledger = Ledger::new(topic, id);
        ledger.records(&ledger.update(letters.iter().copied()))
    }
}
