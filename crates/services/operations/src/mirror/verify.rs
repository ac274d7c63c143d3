//! Compares the records and offsets of both clusters by checksums. Producers may run meanwhile.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;

use futures_util::future::try_join;
use headwater_client::TopicPartition;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use serde::Serialize;

use super::schemas::SchemaMerge;
use super::{COPY_AGAIN, Mirror};
use crate::error::Result;
use crate::exact::PartitionLog;
use crate::exact::digest::{Digest, checksum};
use crate::partition_log::RETRY_TIMEOUT;

/// The result of comparing a mirror with its source, with one message for each partition.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Comparison {
    pub results: Vec<String>,
    pub failures: Vec<String>,
}

impl Mirror<'_> {
    /// Compares all mirrored records with the source cluster. Unless `allows_lag`, each target
    /// partition must also have the source's end offset.
    pub async fn verify(&mut self, allows_lag: bool) -> Result<Comparison> {
        self.read_topics().await?;
        self.list_offsets(RETRY_TIMEOUT).await;

        let status = self.status();
        let mut comparison = Comparison {
            results: Vec::from_iter(self.schemas.as_ref().and_then(SchemaMerge::note)),
            failures: status.failures.into_iter().chain(status.outages).collect(),
        };
        if status.topics == 0 {
            comparison.failures.push("No topic of the source matches.".to_owned());
        }

        for (name, mirrored) in &self.partitions {
            let topic = &self.topics[&name.topic];
            if topic.failure.is_some() {
                continue;
            }
            if topic.copy_id.is_zero() || topic.target_partition_count <= name.partition.0 as usize
            {
                comparison.failures.push(format!("{name} has no copy in the target."));
            } else if mirrored.copy.end > mirrored.source.end
                || (mirrored.lag() > 0 && !allows_lag)
                || (mirrored.copy.start > mirrored.source.start && !topic.is_promoted)
            {
                comparison.failures.push(format!(
                    "{name} has offsets {:?} in the source, and {:?} in the target.",
                    mirrored.source, mirrored.copy
                ));
            } else {
                self.compare_records(name, &mut comparison).await;
            }
        }

        Ok(comparison)
    }

    pub(super) async fn compare_records(&self, name: &TopicPartition, comparison: &mut Comparison) {
        let topic = &self.topics[&name.topic];
        let is_compacted = topic.saved.tombstone_lifetime_ms().is_some();
        let unit = if is_compacted { "keys" } else { "records" };
        let remedy = if topic.is_promoted {
            "The topic is promoted and may have its own records, so send the missing ones to the \
             target yourself."
        } else {
            COPY_AGAIN
        };
        match digests(self.clusters.logs(name, topic), self.partitions[name].copy.end, is_compacted)
            .await
        {
            Ok([source, copy]) if source == copy => {
                comparison.results.push(format!("{name}: {} {unit} are equal.", source.records))
            }
            Ok([source, copy]) => comparison.failures.push(format!(
                "{name}: the checksums differ. The source has {} {unit}, and the target {}. \
                 {remedy}",
                source.records, copy.records
            )),
            Err(error) => comparison.failures.push(format!("{name} was not compared: {error}")),
        }
    }
}

async fn digests(logs: [PartitionLog<'_>; 2], end: i64, is_compacted: bool) -> Result<[Digest; 2]> {
    let mut start = 0;
    for log in logs {
        start = log
            .list_offset(OffsetSpec::Earliest, IsolationLevel::ReadUncommitted)
            .await?
            .max(start);
    }
    if is_compacted {
        return latest_values(logs, start..end).await;
    }
    Ok(try_join(logs[0].digest(start..end), logs[1].digest(start..end)).await?.into())
}

/// Checksums the last record of each key within `offsets` in both clusters, skipping keys that have
/// newer records after that range. Only a key's latest record can be compared, because the clusters
/// compact at different times.
async fn latest_values(logs: [PartitionLog<'_>; 2], offsets: Range<i64>) -> Result<[Digest; 2]> {
    let hasher = RandomState::new();
    let mut by_key = HashMap::<u64, [Option<u64>; 2]>::new();
    for (side, log) in logs.iter().enumerate() {
        log.for_each_record(offsets.clone(), |record| {
            by_key.entry(hasher.hash_one(record.key)).or_default()[side] =
                record.key.and(record.value).map(|_| checksum(record));
        })
        .await?;
    }
    for log in logs {
        let later = offsets.end.max(offsets.start)
            ..log.list_offset(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        log.for_each_record(later, |record| {
            by_key.remove(&hasher.hash_one(record.key));
        })
        .await?;
    }
    Ok([0, 1].map(|side| {
        let mut digest = Digest::default();
        by_key
            .values()
            .filter_map(|checksums| checksums[side])
            .for_each(|checksum| digest.add(checksum));
        digest
    }))
}
