//! Reports the records that a partition's only replica has lost. A fetch skips them without an
//! error, as it skips compacted records.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_client::{Result, TopicPartition};
use headwater_health::unknown::Unknown;
use headwater_health::{IntegrityReport, PartitionRange};

use super::save::Run;
use crate::inventory::partition;

impl Run<'_> {
    /// Finds the offset ranges that no in-sync replica has intact, stores them in `unreadable`, and
    /// adds a note about each to the backup report.
    pub(super) async fn find_unreadable(&mut self) {
        match self.damage_of_sole_replicas().await {
            Ok(ranges) => self.unreadable = ranges,
            Err(error) => {
                let cause = Unknown::unchecked_replicas(&error);
                self.notes.insert(format!("Lost records cannot be reported, because {cause}."));
            }
        }
        for range in &self.unreadable {
            self.notes.insert(format!("No in-sync replica has {range}."));
        }
    }

    async fn damage_of_sole_replicas(&self) -> Result<Vec<PartitionRange>> {
        let mut topics: Vec<_> = self.partitions.keys().map(|name| name.topic.clone()).collect();
        topics.dedup();
        if topics.is_empty() {
            return Ok(Vec::new());
        }
        let mut leaders = BTreeMap::new();
        for (topic, described) in self.admin.describe_topics(&topics).await? {
            for it in
                described.into_iter().flat_map(|it| it.partitions).filter(|it| it.isr.len() == 1)
            {
                let name = partition(&topic, it.index);
                if let Some(leader) = it.leader.filter(|_| self.partitions.contains_key(&name)) {
                    leaders.insert(name, leader);
                }
            }
        }
        let brokers = Vec::from_iter(BTreeSet::from_iter(leaders.values().copied()));
        let report = IntegrityReport::of(self.admin, &brokers, &[]).await?;
        let mut ranges = Vec::new();
        for (name, leader) in &leaders {
            let damage = report.damage_of(name, *leader).into_iter();
            ranges
                .extend(damage.map(|offsets| PartitionRange { partition: name.clone(), offsets }));
        }
        Ok(ranges)
    }

    /// Records a gap for each unreadable range among offsets for which a fetch returned no records.
    pub(super) fn note_skipped(&mut self, name: &TopicPartition, skipped: Range<i64>) {
        let ranges = self.unreadable.iter().filter(|it| it.partition == *name);
        let gaps =
            ranges.map(|it| (it.offsets.start.max(skipped.start), it.offsets.end.min(skipped.end)));
        for (start, end) in Vec::from_iter(gaps.filter(|(start, end)| start < end)) {
            let known = &mut self.stored(name).gaps;
            // Skip gaps already recorded: each backup run rereads the offsets after the last record
            // or after an open transaction.
            if !known.iter().any(|gap| gap.0 <= start && end <= gap.1) {
                known.push((start, end));
                self.manifest.unreported.insert(format!(
                    "{name}: offsets {start} to {} were lost before they were copied.",
                    end - 1
                ));
            }
        }
    }
}
