//! Restores a state store from its changelog topic. Standby tasks and global tables use the same
//! code, and follow the changelog indefinitely.

use headwater_client::{Consumer, ErrorKind as ClientErrorKind, TopicPartition};
use headwater_topology::{Restorer, StoreSpec};

use crate::error::{Error, ErrorKind, Result};
use crate::lookup::{LogRanges, Topics};
use crate::state::BufferedStore;

/// The maximum number of changelog records of one partition that are written to a state store in
/// one batch during restoration.
const RECORDS_PER_BATCH: usize = 4_000;

struct Changelog {
    partition: TopicPartition,
    /// The high watermark when the restore began.
    restore_end: i64,
    /// The largest end offset seen so far for the changelog partition, from which the restore lag
    /// is computed.
    latest_end: i64,
}

pub(crate) struct RestoringStore {
    pub(crate) store: BufferedStore,
    restorer: Restorer,
    changelogs: Vec<Changelog>,
}

impl RestoringStore {
    /// Prepares to restore a state store from its checkpoint. The store is cleared first if the
    /// checkpoint is outside the offset ranges of its changelog `partitions`.
    pub(crate) fn new(
        spec: &StoreSpec,
        mut store: BufferedStore,
        partitions: Vec<TopicPartition>,
        topics: &Topics,
        ranges: &LogRanges,
    ) -> Result<RestoringStore> {
        if let Some(topic) = spec.changelog.as_ref().and_then(|name| topics.get(name)) {
            let is_in_range = |partition: &TopicPartition| {
                let offset = store.checkpoint.offsets.get(&partition.partition.0);
                let range = &ranges[partition];
                offset.is_none_or(|offset| (range.start..=range.end).contains(offset))
            };
            if store.checkpoint.topic_id != topic.id || !partitions.iter().all(is_in_range) {
                if !store.checkpoint.offsets.is_empty() {
                    tracing::warn!(
                        store = spec.name,
                        "the local state does not match the changelog; restoring all of it"
                    );
                }
                store.clear()?;
                store.checkpoint.topic_id = topic.id;
            }
        }

        let changelog = |partition: TopicPartition| {
            let range = &ranges[&partition];
            store.checkpoint.offsets.entry(partition.partition.0).or_insert(range.start);
            Changelog { partition, restore_end: range.end, latest_end: range.end }
        };
        let changelogs = partitions.into_iter().map(changelog).collect();
        Ok(RestoringStore { store, restorer: Restorer::new(spec), changelogs })
    }

    pub(crate) fn partitions(&self) -> impl Iterator<Item = TopicPartition> {
        self.changelogs.iter().map(|changelog| changelog.partition.clone())
    }

    fn position(&self, changelog: &Changelog) -> i64 {
        self.store.checkpoint.offsets[&changelog.partition.partition.0]
    }

    /// Seeks the consumer to the store's changelog positions. It must already be assigned
    /// [`RestoringStore::partitions`].
    pub(crate) fn seek(&self, consumer: &Consumer) -> Result<()> {
        self.changelogs
            .iter()
            .try_for_each(|it| Ok(consumer.seek(&it.partition, self.position(it))?))
    }

    pub(crate) fn is_restored(&self) -> bool {
        self.changelogs.iter().all(|changelog| self.position(changelog) >= changelog.restore_end)
    }

    pub(crate) fn lag(&self) -> i64 {
        self.changelogs
            .iter()
            .map(|changelog| (changelog.latest_end - self.position(changelog)).max(0))
            .sum()
    }

    /// See [`Restorer::cap_time`].
    pub(crate) fn cap_time(&mut self, time: i64) {
        self.restorer.cap_time(time);
    }

    /// Applies and commits records that have been fetched. Returns their number.
    pub(crate) fn poll(&mut self, consumer: &Consumer) -> Result<usize> {
        let mut count = 0;
        for changelog in &mut self.changelogs {
            let batch = consumer.poll_partition(&changelog.partition, RECORDS_PER_BATCH).map_err(
                |error| {
                    match error.kind() {
                        // Treat an invalid changelog offset as a temporary error: the next restore
                        // attempt finds the checkpoint out of range and clears the store.
                        ClientErrorKind::NoOffset => {
                            Error::new(ErrorKind::Unavailable, error.to_string())
                        }
                        _ => error.into(),
                    }
                },
            )?;

            for record in batch.records.records() {
                let Some(key) = record.key() else { continue };
                let headers = record.owned_headers();
                let applied = self.restorer.apply(
                    &mut self.store,
                    key,
                    record.value(),
                    record.timestamp(),
                    &headers,
                );
                applied.map_err(|error| {
                    let partition = &changelog.partition;
                    let offset = record.offset();
                    Error::from(error)
                        .context(format_args!("cannot restore offset {offset} of {partition}"))
                })?;
            }

            count += batch.records.len();
            changelog.latest_end = changelog.latest_end.max(batch.end_offset.unwrap_or(0));
            if let Some(position) = batch.position {
                self.store.checkpoint.offsets.insert(changelog.partition.partition.0, position);
            }
            self.store.commit()?;
        }

        Ok(count)
    }
}
