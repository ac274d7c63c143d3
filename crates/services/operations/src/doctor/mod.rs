//! Checks a cluster for settings and usage patterns that will cause problems. The cluster's state
//! is first collected into [`Facts`], and each rule is then evaluated on that data.

mod access;
mod broker_settings;
mod capacity;
mod certificates;
mod clients;
mod delete_protection;
mod durability;
mod facts;
mod gather;
mod integrity;
mod queues;
#[cfg(test)]
mod tests;
mod tiers;
mod upgrade;

use headwater_health::words::some_of;
use serde::Serialize;

pub use self::facts::Facts;
pub use self::gather::Examination;
pub use self::upgrade::{EarlierServices, Query, Written};

/// A problem found in the cluster, with evidence and advice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The name of the diagnostic check that found the problem, as an identifier for scripts.
    pub check: &'static str,
    /// A heading that states the problem.
    pub title: String,
    /// A description of the problem observed in the cluster and of its consequences.
    pub evidence: String,
    /// The recommended fix.
    pub advice: String,
    /// A shell command that applies the advice, if a change to the cluster can fix the problem.
    pub command: Option<String>,
}

impl Finding {
    /// Whether a healthy cluster can have this finding, because it is a guess or suggests a
    /// stricter setup.
    pub fn is_advisory(&self) -> bool {
        ADVISORY_CHECKS.contains(&self.check)
    }
}

/// The checks that do not change the exit code of `headwater doctor`. A new check belongs here
/// unless it proves a fault, so that an upgrade raises no alarm on a healthy cluster. The
/// problems of SQL's topics and connectors are here so that scripts keep their exit codes.
const ADVISORY_CHECKS: &[&str] = &[
    "connector-denied",
    "connector-owner-removed",
    "group-without-commits",
    "host-acls",
    "ignored-setting",
    "outdated-query",
    "retained-log",
    "source-stopped",
    "topic-damaged",
    "unenforced-delete-protection",
    "unprotected-shared-names",
    upgrade::CHECK,
];

/// The diagnostic rules, the most urgent first.
const RULES: [fn(&Facts) -> Vec<Finding>; 31] = [
    durability::unknown,
    durability::nodes_down,
    durability::leaderless_partitions,
    integrity::unreadable_records,
    integrity::truncated_records,
    integrity::damaged_replicas,
    broker_settings::ignored_settings,
    tiers::problems,
    tiers::compacted,
    tiers::fragile_metadata,
    queues::refused_dead_letters,
    queues::stalled_share_groups,
    durability::expiring_certificates,
    access::exposed_state,
    capacity::filling_disks,
    clients::hanging_transactions,
    durability::replication_factor,
    durability::min_in_sync,
    delete_protection::unenforced,
    access::mixed_profiles,
    access::unprotected_shared_names,
    access::lenient_subject_rights,
    access::host_acls,
    clients::growing_lag,
    capacity::imbalance,
    capacity::hot_partitions,
    capacity::too_many_partitions,
    clients::idle_consumers,
    clients::oversized_records,
    clients::tiny_batches,
    upgrade::of_brokers,
];

/// Applies all diagnostic rules to the facts gathered from the cluster.
pub fn examine(facts: &Facts) -> Vec<Finding> {
    RULES.iter().flat_map(|rule| rule(facts)).collect()
}

/// Quotes a name, if necessary, as one shell argument. Group ids and transactional ids can contain
/// any character.
pub fn word(name: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "._-:,/".contains(it);
    if !name.is_empty() && name.chars().all(is_plain) {
        name.to_owned()
    } else {
        format!("'{}'", name.replace('\'', r"'\''"))
    }
}
