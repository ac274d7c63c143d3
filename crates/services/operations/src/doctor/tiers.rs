//! Rules about tiered storage.

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_health::words::{size, things};

use super::durability::{REPLICAS, replicas};
use super::{Facts, Finding};

pub(super) fn problems(facts: &Facts) -> Vec<Finding> {
    let findings = facts.tiers.problems.iter().map(|problem| {
        let advice = match problem.kind.as_str() {
            "disabled" => {
                "Restart those brokers with the cluster's tiered storage settings. Until then they \
                 serve no remote records and copy no segments."
            }
            "gap" | "read" => {
                "Consumers wait at those offsets. Check the object store, and compare it with the \
                 metadata by running `headwater tiered verify LOCATION`. `headwater tiered \
                 rebuild` restores lost metadata. If the records are gone, `kafka-delete-records` \
                 moves the log start past them."
            }
            "retention" => {
                "Check that __remote_log_metadata is online. Until then the brokers keep all local \
                 segments."
            }
            "copy" => {
                "Check the object store and the brokers' credentials. Segments stay on disk until \
                 they are copied, and a full disk empties itself afterwards."
            }
            "store" => {
                "Check that all brokers have the same location, that it is mounted, and their \
                 credentials. If the store's objects are gone for good, `headwater tiered adopt \
                 LOCATION` lets the brokers upload what they still have."
            }
            "owner" => {
                "If this cluster is a rehearsal, nothing is needed. If it replaces the one that \
                 used the store before, run `headwater tiered adopt LOCATION`."
            }
            _ => "Check the object store and the brokers' credentials.",
        };

        Finding {
            check: "tiered-storage",
            title: format!("Tiered storage: {}", problem.summary()),
            evidence: format!("{}.{}", problem.example, sizes(facts).unwrap_or_default()),
            advice: advice.to_owned(),
            command: None,
        }
    });
    findings.collect()
}

fn sizes(facts: &Facts) -> Option<String> {
    let total = facts.tiers.total(&facts.inventory.view)?;
    let [local, remote, lag] =
        [total.local_bytes, total.remote_bytes?, total.copy_lag_bytes?].map(|it| size(it as f64));
    Some(format!(
        " The tiered partitions have {local} on disk, {remote} in remote storage, and a copy lag \
         of {lag}."
    ))
}

/// Reports tiered topics that are compacted. A topic's own settings cannot cause this, but the
/// brokers' `log.cleanup.policy` can.
pub(super) fn compacted(facts: &Facts) -> Vec<Finding> {
    let topics = facts.settings.iter().filter(|(_, settings)| {
        settings.is_tiered()
            && settings.values.get("cleanup.policy").is_some_and(|it| it.contains("compact"))
    });
    let findings = topics.map(|(topic, _)| Finding {
        check: "tiered-compaction",
        title: format!("The tiered topic {topic} is compacted"),
        evidence: "It inherits log.cleanup.policy from the brokers. Tiered storage supports only \
                   cleanup.policy=delete."
            .to_owned(),
        advice: "Set the topic's own policy. Its retention limits then apply:".to_owned(),
        command: facts.command(
            "kafka-configs",
            &format!("--alter --topic {topic} --add-config cleanup.policy=delete"),
        ),
    });
    findings.collect()
}

/// Reports if the remote log metadata topic is configured so that it can lose records that tiered
/// topics still need.
pub(super) fn fragile_metadata(facts: &Facts) -> Vec<Finding> {
    let Some((_, partitions)) = facts.topics().find(|(name, _)| *name == METADATA_TOPIC) else {
        return Vec::new();
    };

    let finding = |title: String, advice: &str, command| Finding {
        check: "remote-log-metadata",
        title: format!("{METADATA_TOPIC} has {title}"),
        evidence:
            "The topic lists all remote segments. If it loses a record, the brokers cannot read \
             that segment."
                .to_owned(),
        advice: advice.to_owned(),
        command,
    };

    let mut findings = Vec::new();
    let tiered = facts
        .topics()
        .filter(|(name, _)| facts.settings.get(*name).is_some_and(|it| it.is_tiered()));
    let wanted = tiered.map(|(_, all)| replicas(all)).max().unwrap_or(0).min(REPLICAS);
    if replicas(partitions) < wanted {
        findings.push(finding(
            format!(
                "{}, fewer than a tiered topic",
                things(replicas(partitions) as u64, "replica")
            ),
            "Add replicas:",
            facts.command("headwater topics", &format!("replicate {wanted} {METADATA_TOPIC}")),
        ));
    }

    let Some(settings) = facts.settings.get(METADATA_TOPIC) else { return findings };
    for (name, safe) in [
        ("retention.ms", "-1"),
        ("retention.bytes", "-1"),
        ("unclean.leader.election.enable", "false"),
    ] {
        if let Some(value) = settings.values.get(name).filter(|it| !it.eq_ignore_ascii_case(safe)) {
            findings.push(finding(
                format!("{name}={value}"),
                "Keep all of its records:",
                facts.command(
                    "kafka-configs",
                    &format!("--alter --topic {METADATA_TOPIC} --add-config {name}={safe}"),
                ),
            ));
        }
    }
    findings
}
