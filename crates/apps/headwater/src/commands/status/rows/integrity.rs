//! The `headwater status` checks for corrupt log ranges, truncated committed records and full log
//! directories. They have no status line of their own, and appear only as problems or warnings.
//!
//! Damage in the node's own metrics has the severity `Problem`. Damage that another replica reports
//! is a warning, unless no in-sync replica has the records. With `--allow-damage`, all damage is a
//! warning.

use headwater_health::{IntegrityReport, PartitionRange};

use super::Row;
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, integer_label, list, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::text::size;

pub const ROW: Row = Row { read, lines: |_, _| Vec::new(), fields, findings };

/// The maximum number of findings of one kind on the screen; JSON has all.
const SHOWN: usize = 5;

#[derive(Debug, Default)]
pub struct Integrity {
    damaged: Vec<Damaged>,
    truncated: Vec<Truncated>,
    /// Paths of the log directories that refuse records.
    pub full: Vec<String>,
    /// The log integrity reports of all brokers in the cluster.
    pub of_cluster: IntegrityReport,
    pub allows_damage: bool,
}

impl Integrity {
    pub(super) fn damage_severity(&self) -> Severity {
        if self.allows_damage { Severity::Warning } else { Severity::Problem }
    }
}

#[derive(Debug)]
struct Damaged {
    topic: String,
    partition: String,
    first_offset: i64,
    last_offset: i64,
}

#[derive(Debug)]
struct Truncated {
    topic: String,
    partition: String,
    bytes: u64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let samples = metrics.second;
    let damaged =
        samples.of("headwater_partition_damaged_offsets").iter().filter_map(|(labels, offsets)| {
            let first_offset: i64 = labels.get("first_offset")?.parse().ok()?;
            let topic = labels.get("topic")?.clone();
            let partition = labels.get("partition")?.clone();
            Some(Damaged {
                topic,
                partition,
                first_offset,
                last_offset: first_offset + *offsets as i64 - 1,
            })
        });

    let truncated = samples.of("headwater_partition_truncated_committed_bytes").iter().filter_map(
        |(labels, bytes)| {
            let topic = labels.get("topic")?.clone();
            let partition = labels.get("partition")?.clone();
            Some(Truncated { topic, partition, bytes: *bytes as u64 })
        },
    );

    let full = samples.of("headwater_log_directory_full").iter().filter(|(_, full)| *full > 0.0);
    let full = full.filter_map(|(labels, _)| labels.get("directory").cloned());

    health.integrity = Integrity {
        damaged: damaged.collect(),
        truncated: truncated.collect(),
        full: full.collect(),
        ..Integrity::default()
    };
}

fn fields(health: &Health, out: &mut Object) {
    let damaged = health.integrity.damaged.iter().map(|it| {
        object([
            ("topic", value(&it.topic)),
            ("partition", integer_label(&it.partition)),
            ("first_offset", value(it.first_offset)),
            ("last_offset", value(it.last_offset)),
        ])
    });
    out.insert("damaged", list(damaged));
    let truncated = health.integrity.truncated.iter().map(|it| {
        object([
            ("topic", value(&it.topic)),
            ("partition", integer_label(&it.partition)),
            ("bytes", value(it.bytes)),
        ])
    });
    out.insert("truncated_committed", list(truncated));
    let unreadable = health.integrity.of_cluster.unreadable(&health.nodes.view);
    let unreadable = unreadable.iter().map(|PartitionRange { partition, offsets }| {
        object([
            ("topic", value(&partition.topic)),
            ("partition", value(partition.partition.0)),
            ("first_offset", value(offsets.start)),
            ("last_offset", value(offsets.end - 1)),
        ])
    });
    out.insert("unreadable", list(unreadable));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let Integrity { damaged, truncated, .. } = &health.integrity;
    let damaged = damaged.iter().map(|Damaged { topic, partition, first_offset, last_offset }| {
        format!(
            "{topic}-{partition}: offsets {first_offset} to {last_offset} are damaged and not yet \
             repaired from another replica"
        )
    });
    let truncated = truncated.iter().map(|Truncated { topic, partition, bytes }| {
        let bytes = size(*bytes as f64);
        format!(
            "{topic}-{partition}: the leader lacked committed records; {bytes} are set aside in \
             {topic}-{partition}/headwater-truncated-*"
        )
    });
    let own = first_few(damaged, "damaged ranges", health.integrity.damage_severity())
        .chain(first_few(truncated, "truncated partitions", Severity::Problem));
    own.chain(cluster_findings(health)).collect()
}

fn cluster_findings(health: &Health) -> Vec<(Severity, String)> {
    let report = &health.integrity.of_cluster;
    let unreadable = report.unreadable(&health.nodes.view);
    let is_other = |broker: &i32| health.node_id != Some(broker.to_string());

    let mut warnings = Vec::new();
    for (name, ranges) in
        report.damaged.iter().filter(|(name, _)| unreadable.iter().all(|it| it.partition != **name))
    {
        for (broker, offsets) in ranges.iter().filter(|(broker, _)| is_other(broker)) {
            let range = PartitionRange { partition: name.clone(), offsets: offsets.clone() };
            warnings.push(format!(
                "node {broker}: {range} are damaged and not yet repaired from another replica"
            ));
        }
    }
    for (name, broker, bytes) in report.truncated.iter().filter(|(_, broker, _)| is_other(broker)) {
        warnings.push(format!(
            "node {broker} has truncated {} of committed records of {name}",
            size(*bytes as f64)
        ));
    }

    if warnings.len() > SHOWN {
        let rest = warnings.split_off(SHOWN).len();
        warnings
            .push(format!("more damaged or truncated ranges: {rest}; see the status of each node"));
    }

    let problems = unreadable.iter().map(|range| {
        format!(
            "no in-sync replica has {range}; see `headwater cluster accept-loss {}`",
            range.partition.topic
        )
    });
    let warnings = warnings.into_iter().map(|text| (Severity::Warning, text));
    first_few(problems, "unreadable ranges", health.integrity.damage_severity())
        .chain(warnings)
        .collect()
}

fn first_few(
    all: impl ExactSizeIterator<Item = String>,
    what: &str,
    severity: Severity,
) -> impl Iterator<Item = (Severity, String)> {
    let rest = (all.len() > SHOWN)
        .then(|| format!("more {what}: {}; see --format json", all.len() - SHOWN));
    all.take(SHOWN).chain(rest).map(move |text| (severity, text))
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_health::Samples;

    #[test]
    fn damage_truncation_and_a_full_disk_are_problems() {
        let samples = Samples::parse(
            r#"headwater_partition_damaged_offsets{topic="t",partition="2",first_offset="30"} 3
headwater_partition_truncated_committed_bytes{topic="u",partition="0"} 512
kafka_log_logmanager_logdirectoryoffline{logDirectory="/data"} 0
headwater_log_directory_full{directory="/data"} 1
"#,
        );
        let mut health = Health::of_metrics(&samples, &samples, 1.0);
        health.judge();
        for expected in [
            "/data is full: records are refused until there is more free space",
            "t-2: offsets 30 to 32 are damaged and not yet repaired from another replica",
            "u-0: the leader lacked committed records; 512 B are set aside in \
             u-0/headwater-truncated-*",
        ] {
            assert!(
                health.findings.contains(&(Severity::Problem, expected.to_owned())),
                "{:?}",
                health.findings
            );
        }
    }
}
