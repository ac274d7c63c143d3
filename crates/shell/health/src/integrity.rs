//! Collects the brokers' reports of damaged offset ranges and of committed records that were
//! truncated. The cluster metadata does not show damage, because a damaged replica stays in the
//! ISR. Apache Kafka sends no such reports.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use headwater_base::extensions::integrity_report::{DAMAGED, LOG_ENDS, TOPIC, TRUNCATED};
use headwater_client::messages::describe_log_dirs_request::{
    DescribableLogDirTopic, DescribeLogDirsRequest,
};
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::{Admin, Error, ErrorCode, PartitionIndex, Result, Target, TopicPartition};

use crate::View;

/// The log integrity information collected from brokers: damaged offset ranges, truncations of
/// committed records, and log end offsets.
#[derive(Clone, Debug, Default)]
pub struct IntegrityReport {
    /// The damaged ranges of each partition, with the broker that cannot serve them.
    pub damaged: BTreeMap<TopicPartition, Vec<(i32, Range<i64>)>>,
    /// The replicas that have truncated committed records, each as its partition, its broker id and
    /// the number of truncated bytes saved in separate files.
    pub truncated: Vec<(TopicPartition, i32, u64)>,
    /// The log end offsets of the replicas of the requested partitions.
    pub log_ends: BTreeMap<(TopicPartition, i32), i64>,
}

/// Offsets of a partition. Its text is `offsets 3 to 5 of orders-0`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionRange {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
}

impl fmt::Display for PartitionRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "offsets {} to {} of {}",
            self.offsets.start,
            self.offsets.end - 1,
            self.partition
        )
    }
}

impl IntegrityReport {
    /// Fetches the log integrity reports of `brokers`, including the log end offsets of
    /// `partitions`. Requires DESCRIBE on the cluster.
    pub async fn of(admin: &Admin, brokers: &[i32], partitions: &[TopicPartition]) -> Result<Self> {
        let mut requested = partitions.to_vec();
        requested.push(TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) });
        let mut report = Self::default();
        for (broker, sections) in admin.describe_log_dirs(brokers, Some(&requested)).await {
            sections?.iter().for_each(|section| report.add(broker, section));
        }
        Ok(report)
    }

    /// Requests the report of a cluster's only broker over any connection, without using its
    /// advertised address.
    pub async fn of_sole_broker(admin: &Admin, broker: i32) -> Result<Self> {
        let mut report = Self::default();
        sections_of_any_broker(admin, TOPIC)
            .await?
            .iter()
            .for_each(|section| report.add(broker, section));
        Ok(report)
    }

    fn add(&mut self, broker: i32, section: &DescribeLogDirsResult) {
        for topic in &section.topics {
            for entry in &topic.partitions {
                let partition = PartitionIndex(entry.partition_index);
                let name = TopicPartition { topic: topic.name.clone(), partition };
                let value = entry.partition_size;
                match section.log_dir.as_str() {
                    DAMAGED => {
                        let offsets = value..value.saturating_add(entry.offset_lag);
                        self.damaged.entry(name).or_default().push((broker, offsets));
                    }
                    TRUNCATED => self.truncated.push((name, broker, value.unsigned_abs())),
                    LOG_ENDS => drop(self.log_ends.insert((name, broker), value)),
                    _ => {}
                }
            }
        }
    }

    /// The damaged ranges of one replica, in offset order.
    pub fn damage_of(&self, partition: &TopicPartition, broker: i32) -> Vec<Range<i64>> {
        let all = self.damaged.get(partition).into_iter().flatten();
        all.filter(|(id, _)| *id == broker).map(|(_, offsets)| offsets.clone()).collect()
    }

    /// Returns the offset ranges that are damaged on every in-sync replica. They can be neither
    /// repaired nor copied to a new replica.
    pub fn unreadable(&self, view: &View) -> Vec<PartitionRange> {
        self.damaged_on_all(view, |_| true)
    }

    /// Returns the offset ranges that only `broker` can serve, because they are damaged on all
    /// other in-sync replicas.
    pub fn readable_only_on(&self, view: &View, broker: i32) -> Vec<PartitionRange> {
        let unreadable = self.unreadable(view);
        let mut ranges = self.damaged_on_all(view, |id| id != broker);
        ranges.retain(|range| {
            let within = unreadable.iter().filter(|it| it.partition == range.partition);
            let lost = within.filter_map(|it| overlap(&it.offsets, &range.offsets));
            lost.map(|it| it.end - it.start).sum::<i64>() < range.offsets.end - range.offsets.start
        });
        ranges
    }

    fn damaged_on_all(&self, view: &View, counts: impl Fn(i32) -> bool) -> Vec<PartitionRange> {
        let mut found = Vec::new();
        for partition in view.partitions.iter().filter(|it| self.damaged.contains_key(&it.name)) {
            let replicas = partition.isr.iter().filter(|id| counts(**id) && view.is_up(**id));
            let common =
                replicas.map(|id| self.damage_of(&partition.name, *id)).reduce(|common, own| {
                    common
                        .iter()
                        .flat_map(|one| own.iter().filter_map(|other| overlap(one, other)))
                        .collect()
                });
            let named = |offsets| PartitionRange { partition: partition.name.clone(), offsets };
            found.extend(common.into_iter().flatten().map(named));
        }
        found
    }
}

/// Requests a Headwater-specific report from any broker, by sending DescribeLogDirs for the
/// reserved topic name `topic`.
pub(crate) async fn sections_of_any_broker(
    admin: &Admin,
    topic: &str,
) -> Result<Vec<DescribeLogDirsResult>> {
    let topics =
        Some(vec![DescribableLogDirTopic { topic: topic.to_owned(), partitions: vec![0] }]);
    let response = admin.call(&Target::Any, &DescribeLogDirsRequest { topics }).await?;
    if response.error_code != 0 {
        return Err(Error::api(ErrorCode::from_code(response.error_code), None));
    }
    Ok(response.results)
}

fn overlap(one: &Range<i64>, other: &Range<i64>) -> Option<Range<i64>> {
    Some(one.start.max(other.start)..one.end.min(other.end)).filter(|it| !it.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_is_unreadable_only_where_all_in_sync_replicas_are_damaged() {
        let mut view = View::sample("vvv", &[&[1, 2, 3]]);
        let damage =
            vec![(1, 10..30), (2, 0..20), (2, 50..60), (3, 10..15), (3, 15..20), (3, 50..55)];
        let damaged = [(view.partitions[0].name.clone(), damage)].into();
        let report = IntegrityReport { damaged, ..IntegrityReport::default() };
        let offsets = |ranges: Vec<PartitionRange>| {
            Vec::from_iter(ranges.iter().map(|it| (it.offsets.start, it.offsets.end)))
        };
        assert_eq!(offsets(report.unreadable(&view)), [(10, 15), (15, 20)]);
        assert_eq!(offsets(report.readable_only_on(&view, 1)), [(50, 55)]);
        assert_eq!(offsets(report.readable_only_on(&view, 3)), []);
        view.mark_down(1);
        assert_eq!(offsets(report.unreadable(&view)), [(10, 15), (15, 20), (50, 55)]);
    }
}
