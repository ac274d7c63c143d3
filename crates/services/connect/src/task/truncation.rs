//! Finds the keys that a truncated table's topic still has, for their tombstones.
//!
//! A key is identified by its partition and its bytes, so compaction removes every earlier record,
//! also those from before a change of the key's schema. The keys are sorted on disk.

use std::cmp::Reverse;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::admin::OffsetSpec;
use headwater_connect_data::{Header, Result};

use super::Attempt;
use super::verification::sorter::{Sorter, on_disk};
use super::verification::{list_offsets, partitions_of};
use crate::clients::{ClientSettings, connect_error};
use crate::encoded::{EncodedRecord, EncodedRecords};

const POLL_TIMEOUT: Duration = Duration::from_millis(100);
/// The most tombstones of one batch.
const BATCH_RECORDS: usize = 4096;

/// A partition, and the bytes of a key in it.
type Key = (i32, Vec<u8>);
/// A record's key, its offset, and whether it has a value. A key's last record sorts first.
type Entry = (Key, Reverse<i64>, bool);

/// The keys whose last record has a value.
pub(super) struct LiveKeys {
    topic: Arc<str>,
    keys: Box<dyn Iterator<Item = io::Result<Key>> + Send>,
}

impl LiveKeys {
    /// Reads the whole topic. The task must have committed its earlier records.
    pub(super) async fn read(attempt: &Attempt<'_>, topic: Arc<str>) -> Result<Self> {
        let sorter = read_entries(attempt, &topic).await?;
        let entries = on_disk(move || sorter.sorted()).await?;

        let mut previous = None;
        let keys = entries.filter_map(move |entry| match entry {
            Ok((key, _, has_value)) => {
                let is_last_record = previous.replace(key.clone()).as_ref() != Some(&key);
                (is_last_record && has_value).then_some(Ok(key))
            }
            Err(error) => Some(Err(error)),
        });
        Ok(Self { topic, keys: Box::new(keys) })
    }

    /// The next tombstones; `None` after the last. They get the text `headers` of the truncate event,
    /// by which a repair recognizes the connector's records.
    pub(super) async fn next_tombstones(
        &mut self,
        headers: &[Header],
    ) -> Result<Option<EncodedRecords>> {
        let mut keys = std::mem::replace(&mut self.keys, Box::new(std::iter::empty()));
        let batch: Vec<Key>;
        (batch, self.keys) = on_disk(move || {
            Ok((keys.by_ref().take(BATCH_RECORDS).collect::<io::Result<_>>()?, keys))
        })
        .await?;

        let mut encoded = EncodedRecords::default();
        let mut append = |bytes: &[u8]| {
            encoded.bytes.extend_from_slice(bytes);
            encoded.bytes.len() - bytes.len()..encoded.bytes.len()
        };
        for Header { key, value } in headers {
            encoded
                .headers
                .push((Arc::clone(key), value.value.as_str().map(|it| append(it.as_bytes()))));
        }
        for (index, (partition, key)) in batch.iter().enumerate() {
            encoded.records.push(EncodedRecord {
                index,
                topic: Arc::clone(&self.topic),
                partition: Some(*partition),
                source_offset: None,
                timestamp_ms: None,
                key: Some(append(key)),
                value: None,
                headers: 0..headers.len(),
            });
        }
        Ok((!batch.is_empty()).then_some(encoded))
    }
}

async fn read_entries(attempt: &Attempt<'_>, topic: &str) -> Result<Sorter<Entry>> {
    let mut sorter = Sorter::default();
    let admin = attempt.topic_admin()?;
    let partitions = partitions_of(&admin, topic).await?;
    if partitions.is_empty() {
        return Ok(sorter);
    }

    let worker = &attempt.task.worker;
    let ClientSettings { base, mut overrides } =
        ClientSettings::for_reader(&worker.base, &worker.config, attempt.connector, "truncate")?;
    for (name, value) in [("isolation.level", "read_committed"), ("auto.offset.reset", "earliest")]
    {
        overrides.insert(name.to_owned(), value.to_owned());
    }
    let consumer = base.consumer().thread(&worker.task_thread).set_all(&overrides);
    let mut consumer = consumer.commit_by_hand().build().map_err(connect_error)?;

    let starts = list_offsets(&admin, &partitions, OffsetSpec::Earliest).await?;
    let ends = list_offsets(&admin, &partitions, OffsetSpec::Latest).await?;
    let assign = consumer.run(async move |consumer| {
        consumer.assign(starts.keys().cloned().collect());
        starts.iter().try_for_each(|(partition, offset)| consumer.seek(partition, *offset))
    });
    assign.await.flatten().map_err(connect_error)?;

    loop {
        let positions = consumer.positions().await.map_err(connect_error)?;
        if ends
            .iter()
            .all(|(partition, end)| positions.get(partition).is_some_and(|it| it.offset >= *end))
        {
            return Ok(sorter);
        }

        let batch = consumer.poll_batch(POLL_TIMEOUT).await.map_err(connect_error)?;
        let mut is_full = false;
        for record in batch.records() {
            let Some(key) = record.key() else { continue };
            let entry = (
                (record.partition, key.to_vec()),
                Reverse(record.offset()),
                record.value().is_some(),
            );
            is_full |= sorter.push(entry, key.len());
        }
        if is_full {
            sorter = on_disk(move || sorter.spill().map(|()| sorter)).await?;
        }
    }
}
