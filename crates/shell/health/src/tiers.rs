//! The sizes and problems of tiered replicas, as the brokers report them. Apache Kafka and releases
//! without tiered storage report nothing.

use std::collections::BTreeMap;

use headwater_base::extensions::tier_report::{COPY_LAG, LOCAL, PROBLEM, REMOTE, TOPIC};
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::{Admin, PartitionIndex, Result, TopicPartition};

use crate::View;
use crate::integrity::sections_of_any_broker;
use crate::unknown::Unknown;
use crate::words::{nodes, things};

/// The tiered storage status collected from brokers: the state of each tiered replica, and the
/// problems that they report.
#[derive(Clone, Debug, Default)]
pub struct TierReport {
    /// The tiered replicas, by partition and broker.
    pub replicas: BTreeMap<(TopicPartition, i32), TieredReplica>,
    /// The tiered storage problems that the brokers reported, grouped into one entry per kind.
    pub problems: Vec<TierProblem>,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct TieredReplica {
    /// The first offset on disk; `None` while the replica is offline.
    pub local_start_offset: Option<i64>,
    pub sizes: TierSizes,
}

/// The local size, remote size and copy lag of tiered logs, in bytes. An uploaded segment counts in
/// both tiers until local retention deletes it. A size is `None` if the broker has not read the
/// remote log metadata.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TierSizes {
    pub local_bytes: u64,
    pub remote_bytes: Option<u64>,
    /// The size of the closed segments that are not copied yet.
    pub copy_lag_bytes: Option<u64>,
}

/// One kind of tiered storage problem, with the number of affected replicas, their brokers, and an
/// example.
#[derive(Clone, Debug, Default)]
pub struct TierProblem {
    /// The kind of tiered storage problem: `copy`, `delete`, `read`, `retention`, `gap`,
    /// `disabled`, `store`, `owner`, or one added by a later release.
    pub kind: String,
    pub replicas: u64,
    /// The ids of the brokers that have this tiered storage problem; empty if the problem was read
    /// from metrics.
    pub brokers: Vec<i32>,
    /// An example of the problem: the partition and error message of the first affected replica.
    pub example: String,
}

impl TierProblem {
    /// Describes the tiered storage problem and the affected replicas. The text has no initial
    /// capital or full stop, so that it can be part of a sentence.
    pub fn summary(&self) -> String {
        let what = match self.kind.as_str() {
            "copy" => "copies to remote storage fail",
            "delete" => "deletions from remote storage fail",
            "read" => "reads from remote storage fail",
            "retention" => "the retention of remote logs fails",
            "gap" => "remote segments are missing",
            "disabled" => "tiered storage is not enabled",
            "store" => "the object store is unavailable or the wrong one",
            "owner" => "a copied or rolled-back data directory deletes no remote segments",
            _ => "tiered storage fails",
        };
        let place = if self.brokers.is_empty() {
            String::new()
        } else {
            format!(" on {}", nodes(&self.brokers))
        };
        format!("{what} for {}{place}", things(self.replicas, "tiered replica"))
    }
}

impl TierReport {
    /// The reserved topic partition that a client lists in a DescribeLogDirs request to get the
    /// broker's tiered storage report.
    pub fn request_marker() -> TopicPartition {
        TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
    }

    /// Requests the tiered storage status of `brokers` with DescribeLogDirs, which requires
    /// DESCRIBE on the cluster.
    pub async fn of(admin: &Admin, brokers: &[i32]) -> Result<Self> {
        let mut report = Self::default();
        let requested = [Self::request_marker()];
        for (broker, sections) in admin.describe_log_dirs(brokers, Some(requested.as_slice())).await
        {
            report.add(broker, &sections?);
        }
        Ok(report)
    }

    /// Requests the report of a cluster's only broker over any connection, without using its
    /// advertised address.
    pub async fn of_sole_broker(admin: &Admin, broker: i32) -> Result<Self> {
        let mut report = Self::default();
        report.add(broker, &sections_of_any_broker(admin, TOPIC).await?);
        Ok(report)
    }

    /// Adds the tiered storage sizes and problems that a broker reports as extra entries in its
    /// DescribeLogDirs response. Entries for real log directories are ignored.
    pub fn add(&mut self, broker: i32, sections: &[DescribeLogDirsResult]) {
        for section in sections {
            let title = section.log_dir.as_str();
            for topic in &section.topics {
                for entry in &topic.partitions {
                    let name = TopicPartition {
                        topic: topic.name.clone(),
                        partition: PartitionIndex(entry.partition_index),
                    };

                    if let Some((kind, cause)) =
                        title.strip_prefix(PROBLEM).and_then(|it| it.split_once(':'))
                    {
                        self.add_problem(
                            broker,
                            kind,
                            format!("{name}: {}", cause.trim_end_matches('.')),
                        );
                    } else if [LOCAL, REMOTE, COPY_LAG].contains(&title) {
                        let replica = self.replicas.entry((name, broker)).or_default();
                        let bytes = entry.partition_size.unsigned_abs();
                        match title {
                            REMOTE => replica.sizes.remote_bytes = Some(bytes),
                            COPY_LAG => replica.sizes.copy_lag_bytes = Some(bytes),
                            _ => {
                                replica.sizes.local_bytes = bytes;
                                replica.local_start_offset =
                                    Some(entry.offset_lag).filter(|it| *it >= 0);
                            }
                        }
                    }
                }
            }
        }
    }

    fn add_problem(&mut self, broker: i32, kind: &str, example: String) {
        let Some(problem) = self.problems.iter_mut().find(|it| it.kind == kind) else {
            self.problems.push(TierProblem {
                kind: kind.to_owned(),
                replicas: 1,
                brokers: vec![broker],
                example,
            });
            return;
        };
        problem.replicas += 1;
        if let Err(index) = problem.brokers.binary_search(&broker) {
            problem.brokers.insert(index, broker);
        }
    }

    /// Sums the local, remote and not yet uploaded bytes over the leader replicas of all tiered
    /// partitions; `None` if no leader has reported its sizes.
    pub fn total(&self, view: &View) -> Option<TierSizes> {
        let leaders = view
            .partitions
            .iter()
            .filter_map(|it| self.replicas.get(&(it.name.clone(), it.leader)));
        let add = |one: Option<u64>, other: Option<u64>| Some(one?.saturating_add(other?));
        leaders.map(|it| it.sizes).reduce(|sum, it| TierSizes {
            local_bytes: sum.local_bytes.saturating_add(it.local_bytes),
            remote_bytes: add(sum.remote_bytes, it.remote_bytes),
            copy_lag_bytes: add(sum.copy_lag_bytes, it.copy_lag_bytes),
        })
    }

    /// The partitions whose remote records only `node` can read: the brokers of their other in-sync
    /// replicas cannot use the object store.
    pub fn readable_only_on(&self, view: &View, node: i32) -> Vec<TopicPartition> {
        let lacks_store = |broker: &i32| {
            let mut problems = self.problems.iter();
            problems
                .any(|it| matches!(&*it.kind, "store" | "disabled") && it.brokers.contains(broker))
        };
        let has_remote_records = |name: &TopicPartition| {
            let replica = self.replicas.get(&(name.clone(), node));
            replica.is_some_and(|it| it.sizes.remote_bytes.is_some_and(|bytes| bytes > 0))
        };

        let needing = view.partitions.iter().filter(|it| {
            let mut others = it.isr.iter().filter(|id| **id != node);
            it.isr.len() > 1 && it.isr.contains(&node) && others.all(lacks_store)
        });
        let needing = needing.filter(|it| !lacks_store(&node) && has_remote_records(&it.name));
        needing.map(|it| it.name.clone()).collect()
    }

    /// Returns a health finding with the number of replicas whose remote log size is unknown, if
    /// there are any.
    pub fn unknown(&self) -> Option<Unknown> {
        Unknown::unread_remote_logs(
            self.replicas.values().filter(|it| it.sizes.remote_bytes.is_none()).count() as u64,
        )
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::messages::describe_log_dirs_response::{
        DescribeLogDirsPartition, DescribeLogDirsTopic,
    };

    use super::*;

    fn section(name: &str, partition_index: i32, partition_size: i64) -> DescribeLogDirsResult {
        let partitions = vec![DescribeLogDirsPartition {
            partition_index,
            partition_size,
            ..Default::default()
        }];
        let topics = vec![DescribeLogDirsTopic { name: "t".to_owned(), partitions }];
        DescribeLogDirsResult { log_dir: name.to_owned(), topics, ..Default::default() }
    }

    #[test]
    fn only_leaders_count_and_an_unread_remote_log_is_unknown() {
        let view = View::sample("vvv", &[&[1, 2], &[2, 1]]);
        let mut report = TierReport::default();
        report.add(1, &[section("/data", 0, 99)]);
        assert_eq!((report.total(&view), report.unknown()), (None, None));
        for broker in [1, 2] {
            report.add(
                broker,
                &[section(LOCAL, 0, 10), section(REMOTE, 0, 500), section(COPY_LAG, 0, 3)],
            );
        }
        let known = TierSizes { local_bytes: 10, remote_bytes: Some(500), copy_lag_bytes: Some(3) };
        assert_eq!((report.total(&view), report.unknown()), (Some(known), None));
        report.add(2, &[section(LOCAL, 1, 5)]);
        assert_eq!(
            report.total(&view),
            Some(TierSizes { local_bytes: 15, ..TierSizes::default() })
        );
        assert!(report.unknown().is_some());
    }

    #[test]
    fn a_node_is_needed_if_no_other_in_sync_replica_can_use_the_store() {
        let view = View::sample("vvv", &[&[1, 2, 3]]);
        let mut report = TierReport::default();
        (1..=3).for_each(|broker| report.add(broker, &[section(REMOTE, 0, 500)]));
        for (failing, needed) in [(3, 0), (2, 1), (1, 0)] {
            report.add(failing, &[section(&format!("{PROBLEM}store:timed out"), 0, 0)]);
            assert_eq!(report.readable_only_on(&view, 1).len(), needed, "node {failing}");
        }
    }

    #[test]
    fn problems_are_grouped_by_kind() {
        let mut report = TierReport::default();
        for (broker, partition) in [(2, 0), (1, 1), (1, 2)] {
            report.add(
                broker,
                &[section(&format!("{PROBLEM}copy:object a: timed out"), partition, 0)],
            );
        }
        let [problem] = report.problems.as_slice() else { panic!("{report:?}") };
        assert_eq!(
            problem.summary(),
            "copies to remote storage fail for 3 tiered replicas on nodes 1 and 2"
        );
        assert_eq!(problem.example, "t-0: object a: timed out");
    }
}
