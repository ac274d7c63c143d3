//! The `headwater doctor` checks for risks of data loss or downtime at the next failure.

use headwater_health::Placed;
use headwater_health::unknown::Unknown;
use headwater_health::words::{duration, nodes, things};

use super::{Facts, Finding, some_of, word};

pub(super) const REPLICAS: usize = 3;
const CERTIFICATE_WARNING_MS: i64 = 30 * 86_400_000;

pub(super) fn unknown(facts: &Facts) -> Vec<Finding> {
    let findings = facts.unknown.iter().map(|unknown| {
        let (evidence, advice) = if matches!(unknown, Unknown::SilentNodes(_)) {
            (
                "The partitions led there, the balance, and all groups and transactions were not \
                 checked.",
                "Check whether the process is frozen or its advertised address is unreachable from \
                 here.",
            )
        } else if matches!(unknown, Unknown::UncheckedTiers(_)) {
            (
                "The remote logs of those replicas and the balance were not checked.",
                "Repeat the check. If this remains, check that __remote_log_metadata is online.",
            )
        } else {
            (
                "Those topics and the balance were not checked.",
                "Repeat the check as a user who has DESCRIBE on all topics.",
            )
        };
        Finding {
            check: "unknown",
            title: format!("Part of the cluster's state is unknown: {unknown}"),
            evidence: evidence.to_owned(),
            advice: advice.to_owned(),
            command: None,
        }
    });
    findings.collect()
}

/// Reports leaderless partitions. While a node is down, [`nodes_down`] counts them instead.
pub(super) fn leaderless_partitions(facts: &Facts) -> Vec<Finding> {
    let view = &facts.inventory.view;
    let names: Vec<_> =
        view.partitions.iter().filter(|it| it.leader < 0).map(|it| it.name.to_string()).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    let finding = (!names.is_empty() && view.members.values().all(|member| member.is_up)).then(|| Finding {
        check: "leaderless-partitions",
        title: format!("{} without a leader", things(names.len() as u64, "partition")),
        evidence: format!(
            "{} cannot be read or written, although all nodes are up.", some_of(&names)
        ),
        advice: "A log directory may be offline, or no replica may be complete. This shows the cause:"
            .to_owned(),
        command: facts.command("headwater status", ""),
    });
    Vec::from_iter(finding)
}

pub(super) fn nodes_down(facts: &Facts) -> Vec<Finding> {
    let view = &facts.inventory.view;
    let down = view.those(|member| !member.is_up);
    let count = |holds: fn(&&Placed) -> bool| {
        things(view.partitions.iter().filter(holds).count() as u64, "partition")
    };
    let finding = (!down.is_empty()).then(|| Finding {
        check: "nodes-down",
        title: format!("The cluster runs without {}", nodes(&down)),
        evidence: format!(
            "{} under-replicated, {} without a leader.",
            count(|it| it.isr.len() < it.replicas.len()),
            count(|it| it.leader < 0)
        ),
        advice: "Start each such node, or remove it with `headwater cluster remove`. This shows \
                 the cause:"
            .to_owned(),
        command: facts.command("headwater status", ""),
    });
    Vec::from_iter(finding)
}

pub(super) fn expiring_certificates(facts: &Facts) -> Vec<Finding> {
    let expiring =
        facts.certificates.iter().filter(|it| it.until_ms - facts.now_ms < CERTIFICATE_WARNING_MS);
    let findings = expiring.map(|it| Finding {
        check: "certificate-expiry",
        title: format!("A certificate of broker {} expires soon", it.broker),
        evidence: format!(
            "{} is valid for {}. After that no client can connect.",
            it.subject,
            duration((it.until_ms - facts.now_ms).max(0) as f64 / 1_000.0)
        ),
        advice: "Renew the certificate in the broker's key store. Apache Kafka reads it when its \
                 location is set again."
            .to_owned(),
        command: None,
    });
    findings.collect()
}

pub(super) fn replicas(partitions: &[Placed]) -> usize {
    partitions.iter().map(|it| it.replicas.len()).min().unwrap_or(0)
}

/// Reports topics with fewer than three replicas. A cluster with fewer than three brokers is
/// assumed to be for development, and is exempt.
pub(super) fn replication_factor(facts: &Facts) -> Vec<Finding> {
    let brokers = facts.inventory.view.those(|member| member.broker.is_some()).len();
    let thin: Vec<_> =
        facts.topics().filter(|(_, all)| replicas(all) < REPLICAS).map(|(name, _)| name).collect();
    let finding = (brokers >= REPLICAS && !thin.is_empty()).then(|| Finding {
        check: "replication-factor",
        title: format!(
            "{} with fewer than {REPLICAS} replicas",
            things(thin.len() as u64, "topic")
        ),
        evidence: format!(
            "{}. With one replica a failed disk loses the records; with two, either that risk or \
             refused writes follow each restart.",
            some_of(&thin)
        ),
        advice: format!("Give all topics {REPLICAS} replicas:"),
        command: facts.command("headwater topics", &format!("replicate {REPLICAS}")),
    });
    Vec::from_iter(finding)
}

pub(super) fn min_in_sync(facts: &Facts) -> Vec<Finding> {
    let (mut findings, mut inherited) = (Vec::new(), Vec::new());

    for (topic, partitions) in facts.topics().filter(|(_, all)| replicas(all) >= REPLICAS) {
        let Some(settings) = facts.settings.get(topic) else { continue };
        let needed = settings.min_in_sync();
        let replicas = replicas(partitions);
        let evidence = match needed {
            1 if !settings.overridden.contains("min.insync.replicas") => {
                inherited.push(topic);
                continue;
            }
            1 => "While followers are down, acks=all is satisfied by the leader alone.",
            _ if needed >= replicas => {
                "The restart of any one of its brokers stops all writes with acks=all."
            }
            _ => continue,
        };

        findings.push(Finding {
            check: "min-insync-replicas",
            title: format!("{topic} has {replicas} replicas and min.insync.replicas={needed}"),
            evidence: evidence.to_owned(),
            advice: "Require one replica less than there are:".to_owned(),
            command: facts.command(
                "kafka-configs",
                &format!(
                    "--alter --topic {} --add-config min.insync.replicas={}",
                    word(topic),
                    replicas - 1
                ),
            ),
        });
    }

    findings.extend((!inherited.is_empty()).then(|| Finding {
        check: "min-insync-replicas",
        title: format!(
            "{} with the default min.insync.replicas=1",
            things(inherited.len() as u64, "replicated topic")
        ),
        evidence: format!(
            "{}. While followers are down, acks=all is satisfied by the leader alone.",
            some_of(&inherited)
        ),
        advice: "Raise the default:".to_owned(),
        command: facts.command(
            "kafka-configs",
            "--alter --entity-type brokers --entity-default --add-config min.insync.replicas=2",
        ),
    }));
    findings
}
