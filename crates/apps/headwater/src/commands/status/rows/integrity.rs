//! Damaged ranges, truncated committed records, and directories without space. They appear only as findings.

use super::Row;
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, list, object, quoted};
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
    let damaged = samples.of("headwater_partition_damaged_offsets").iter().filter_map(|(labels, offsets)| {
        let first_offset: i64 = labels.get("first_offset")?.parse().ok()?;
        let (topic, partition) = (labels.get("topic")?.clone(), labels.get("partition")?.clone());
        Some(Damaged { topic, partition, first_offset, last_offset: first_offset + *offsets as i64 - 1 })
    });
    let truncated =
        samples.of("headwater_partition_truncated_committed_bytes").iter().filter_map(|(labels, bytes)| {
            let (topic, partition) = (labels.get("topic")?.clone(), labels.get("partition")?.clone());
            Some(Truncated { topic, partition, bytes: *bytes as u64 })
        });
    let full = samples.of("headwater_log_directory_full").iter().filter(|(_, full)| *full > 0.0);
    let full = full.filter_map(|(labels, _)| labels.get("directory").cloned());
    health.integrity =
        Integrity { damaged: damaged.collect(), truncated: truncated.collect(), full: full.collect() };
}

fn fields(health: &Health, out: &mut Object) {
    let damaged = health.integrity.damaged.iter().map(|it| {
        object(&[
            ("topic", quoted(&it.topic)),
            ("partition", it.partition.clone()),
            ("first_offset", it.first_offset.to_string()),
            ("last_offset", it.last_offset.to_string()),
        ])
    });
    out.field("damaged", list(damaged));
    let truncated = health.integrity.truncated.iter().map(|it| {
        object(&[
            ("topic", quoted(&it.topic)),
            ("partition", it.partition.clone()),
            ("bytes", it.bytes.to_string()),
        ])
    });
    out.field("truncated_committed", list(truncated));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let Integrity { damaged, truncated, .. } = &health.integrity;
    let damaged = damaged.iter().map(|Damaged { topic, partition, first_offset, last_offset }| {
        format!("{topic}-{partition}: offsets {first_offset} to {last_offset} are damaged and not yet repaired from another replica")
    });
    let truncated = truncated.iter().map(|Truncated { topic, partition, bytes }| {
        let bytes = size(*bytes as f64);
        format!(
            "{topic}-{partition}: the leader lacked committed records; {bytes} are set aside in {topic}-{partition}/headwater-truncated-*"
        )
    });
    first_few(damaged, "damaged ranges").chain(first_few(truncated, "truncated partitions")).collect()
}

fn first_few(
    all: impl ExactSizeIterator<Item = String>,
    what: &str,
) -> impl Iterator<Item = (Severity, String)> {
    let rest = (all.len() > SHOWN).then(|| format!("more {what}: {}; see --format json", all.len() - SHOWN));
    all.take(SHOWN).chain(rest).map(|text| (Severity::Problem, text))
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
            "u-0: the leader lacked committed records; 512 B are set aside in u-0/headwater-truncated-*",
        ] {
            assert!(
                health.findings.contains(&(Severity::Problem, expected.to_owned())),
                "{:?}",
                health.findings
            );
        }
    }
}
