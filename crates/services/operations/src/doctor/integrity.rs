//! The `headwater doctor` checks for records that are missing or corrupt on replicas.

use headwater_health::words::{size, things};

use super::{Facts, Finding, some_of, word};

fn listed(items: impl Iterator<Item = String>) -> String {
    let items: Vec<_> = items.collect();
    some_of(&Vec::from_iter(items.iter().map(String::as_str)))
}

pub(super) fn unreadable_records(facts: &Facts) -> Vec<Finding> {
    let ranges = facts.integrity.unreadable(&facts.inventory.view);
    let findings =
        ranges.chunk_by(|one, other| one.partition.topic == other.partition.topic).map(|ranges| {
            let topic = &ranges[0].partition.topic;
            Finding {
            check: "unreadable-records",
            title: format!("{topic} has records that no in-sync replica can serve"),
            evidence: format!(
                "Missing or corrupt: {}. Such a partition is not compacted, and cannot get a new \
                 replica.",
                listed(ranges.iter().map(ToString::to_string))
            ),
            advice:
                "Start any replica that is down, or restore the segment. If no copy exists, accept \
                 the loss:"
                    .to_owned(),
            command: facts.command("headwater cluster", &format!("accept-loss {}", word(topic))),
        }
        });
    findings.collect()
}

/// Reports partitions with a damaged replica, except those that [`unreadable_records`] reports.
pub(super) fn damaged_replicas(facts: &Facts) -> Vec<Finding> {
    let mut damaged = facts.integrity.damaged.clone();
    for range in facts.integrity.unreadable(&facts.inventory.view) {
        damaged.remove(&range.partition);
    }
    let finding = (!damaged.is_empty()).then(|| Finding {
        check: "damaged-replicas",
        title: format!("{} with a damaged replica", things(damaged.len() as u64, "partition")),
        evidence: format!(
            "{}. Until the repair, some records have fewer copies than the ISR suggests.",
            listed(
                damaged.iter().map(|(name, ranges)| format!("{name} on broker {}", ranges[0].0))
            )
        ),
        advice: "Check the disks of those brokers. This shows the ranges:".to_owned(),
        command: facts.command("headwater status", ""),
    });
    Vec::from_iter(finding)
}

pub(super) fn truncated_records(facts: &Facts) -> Vec<Finding> {
    let truncated = &facts.integrity.truncated;
    let replicas = truncated
        .iter()
        .map(|(name, id, bytes)| format!("{} of {name} on broker {id}", size(*bytes as f64)));
    let finding = (!truncated.is_empty()).then(|| Finding {
        check: "truncated-records",
        title: format!("{} truncated committed records", things(truncated.len() as u64, "replica")),
        evidence: format!(
            "{}. The leader lacked them, as after an unclean election.",
            listed(replicas)
        ),
        advice: "The records are kept for seven days in the partition directory's \
                 headwater-truncated-* files. Recover what you need, and delete the files."
            .to_owned(),
        command: None,
    });
    Vec::from_iter(finding)
}
