//! Translates a source offset that no offset sync covers into a target offset, by comparing both
//! clusters' records between the two nearest offset syncs.

use std::collections::BTreeMap;

use headwater_client::TopicPartition;
use headwater_connector_api::Result;

use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::offset_map::{Gap, Location};
use crate::scanner::Scanner;

/// The maximum number of cached offset translations. A full cache is cleared.
const MAX_CACHED: usize = 100_000;

/// A source offset translated to the target cluster. A consumer that starts there skips no record.
#[derive(Clone, Copy)]
pub(crate) struct Translation {
    pub offset: i64,
    /// Whether the offset translation is exact: a consumer that resumes at `offset` in the target
    /// neither skips nor repeats a record.
    pub is_exact: bool,
}

pub(crate) struct Locator {
    pub source: Scanner,
    pub target: Scanner,
    translations: BTreeMap<(TopicPartition, Gap), Translation>,
    presence: BTreeMap<(TopicPartition, Gap), bool>,
}

impl Locator {
    pub(crate) fn new(flow: &Flow) -> Result<Self> {
        Ok(Self {
            source: Scanner::new(flow, Cluster::Source)?,
            target: Scanner::new(flow, Cluster::Target)?,
            translations: BTreeMap::new(),
            presence: BTreeMap::new(),
        })
    }

    /// Translates a source offset to a target offset, given its `location` among the offset syncs.
    /// Returns `None` if that location is beyond the target's end offset, `target_end`: the syncs
    /// were then written after `target_end` was read, or belong to a deleted topic.
    pub(crate) async fn translate(
        &mut self,
        flow: &Flow,
        partition: &TopicPartition,
        location: Location,
        target_end: i64,
    ) -> Result<Option<Translation>> {
        let gap = match location {
            Location::At(offset) | Location::End(offset) => {
                return Ok((offset <= target_end).then_some(Translation { offset, is_exact: true }));
            }
            Location::Between(gap) if gap.downstream_end > target_end => return Ok(None),
            Location::Between(gap) => gap,
        };

        let key = (partition.clone(), gap);
        if let Some(known) = self.translations.get(&key) {
            return Ok(Some(*known));
        }

        let mut consumed = self.source.scan(partition, gap.upstream_start..gap.upstream).await?;
        let remote = flow.remote_partition(partition);
        let mut copies =
            self.target.scan(&remote, gap.downstream_start..gap.downstream_end).await?;

        let mut translation = Translation { offset: gap.downstream_start, is_exact: true };
        while translation.is_exact
            && let Some(record) = consumed.next().await?
        {
            // Skip the target's copies of records that the source has since deleted. Stop at the
            // first copy with the source record's timestamp, because searching further could match
            // a later, identical record.
            let mut copy = copies.next().await?;
            while copy.is_some_and(|copy| copy.timestamp != record.timestamp) {
                copy = copies.next().await?;
            }
            match copy.filter(|copy| copy.content == record.content) {
                Some(copy) => translation.offset = copy.offset + 1,
                None => translation.is_exact = false,
            }
        }

        self.source.stop().await?;
        self.target.stop().await?;
        Ok(Some(remember(&mut self.translations, key, translation)))
    }

    /// Whether the target partition, whose log start offset is `target_start`, still contains the
    /// first mirrored record at or after `location`.
    pub(crate) async fn is_present(
        &mut self,
        flow: &Flow,
        partition: &TopicPartition,
        location: Location,
        target_start: i64,
    ) -> Result<bool> {
        let gap = match location {
            Location::At(offset) => return Ok(offset >= target_start),
            Location::End(_) => return Ok(true),
            Location::Between(gap) => {
                Gap { downstream_start: gap.downstream_start.max(target_start), ..gap }
            }
        };

        let key = (partition.clone(), gap);
        if let Some(known) = self.presence.get(&key) {
            return Ok(*known);
        }

        let Some(record) = self.source.first(partition, gap.upstream..gap.upstream_end).await?
        else {
            return Ok(remember(&mut self.presence, key, gap.downstream_end >= target_start));
        };

        let remote = flow.remote_partition(partition);
        let mut copies =
            self.target.scan(&remote, gap.downstream_start..gap.downstream_end).await?;
        let mut is_present = false;
        while !is_present && let Some(copy) = copies.next().await? {
            is_present = copy.content == record.content;
        }

        self.target.stop().await?;
        Ok(remember(&mut self.presence, key, is_present))
    }
}

fn remember<K: Ord, V: Copy>(cache: &mut BTreeMap<K, V>, key: K, value: V) -> V {
    if cache.len() >= MAX_CACHED {
        cache.clear();
    }
    cache.insert(key, value);
    value
}
