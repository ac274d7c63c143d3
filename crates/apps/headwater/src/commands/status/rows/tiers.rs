//! The `tiered` line of `headwater status`: the sizes and problems of tiered partitions. If there
//! are no such partitions, the line and its JSON field are omitted.
//!
//! With `--allow-damage` the problems are warnings, because restarting a node does not repair its
//! object store.

use headwater_health::unknown::Unknown;
use headwater_health::{TierProblem, TierSizes};

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::Paint;
use crate::commands::status::text::size;

pub const ROW: Row = Row { read, lines, fields, findings };

/// Tiered storage sizes and problems: of the whole cluster if its brokers were queried, otherwise
/// of one node.
#[derive(Debug, Default)]
pub struct Tiers {
    pub sizes: Option<TierSizes>,
    pub problems: Vec<TierProblem>,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let samples = metrics.second;
    let value = |name: &str| samples.plain(name).map(|value| value as u64);
    let Some(local_bytes) = value("headwater_tiered_local_bytes") else { return };
    let unknown =
        Unknown::unread_remote_logs(value("headwater_tiered_unknown_replicas").unwrap_or(0));
    let remote = |name: &str| value(name).filter(|_| unknown.is_none());
    let sizes = TierSizes {
        local_bytes,
        remote_bytes: remote("kafka_server_brokertopicmetrics_remotelogsizebytes"),
        copy_lag_bytes: remote("kafka_server_brokertopicmetrics_remotecopylagbytes"),
    };
    let problems = samples.of("headwater_tiered_problems").iter().filter(|(_, count)| *count > 0.0);
    let problems = problems.map(|(labels, count)| TierProblem {
        kind: labels.get("kind").cloned().unwrap_or_default(),
        replicas: *count as u64,
        brokers: Vec::new(),
        example: "see the node's log".to_owned(),
    });
    health.tiers = Some(Tiers { sizes: Some(sizes), problems: problems.collect() });
    health.unknown.extend(unknown);
}

fn sizes(health: &Health) -> Option<TierSizes> {
    health.tiers.as_ref()?.sizes
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let Some(it) = sizes(health) else { return Vec::new() };
    let [local, remote, lag] = [Some(it.local_bytes), it.remote_bytes, it.copy_lag_bytes]
        .map(|bytes| bytes.map_or_else(|| "unknown".to_owned(), |bytes| size(bytes as f64)));
    vec![line(paint, "tiered", &format!("local {local}   remote {remote}   copy lag {lag}"))]
}

fn fields(health: &Health, out: &mut Object) {
    let Some(it) = sizes(health) else { return };
    let fields = [
        ("local_bytes", value(it.local_bytes)),
        ("remote_bytes", value(it.remote_bytes)),
        ("copy_lag_bytes", value(it.copy_lag_bytes)),
    ];
    out.insert("tiered", object(fields));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let problems = health.tiers.iter().flat_map(|tiers| &tiers.problems);
    problems
        .map(|it| (health.integrity.damage_severity(), format!("{}; {}", it.summary(), it.example)))
        .collect()
}

#[cfg(test)]
mod tests {
    use headwater_health::Samples;

    use super::*;

    #[test]
    fn a_store_outage_is_a_problem_except_in_a_health_check() {
        let samples = Samples::parse(
            r#"headwater_tiered_local_bytes 512
headwater_tiered_problems{kind="copy"} 2
headwater_tiered_problems{kind="read"} 0
"#,
        );
        let mut health = Health::of_metrics(&samples, &samples, 1.0);
        let text = "copies to remote storage fail for 2 tiered replicas; see the node's log";
        assert_eq!(findings(&health), [(Severity::Problem, text.to_owned())]);
        health.integrity.allows_damage = true;
        assert_eq!(findings(&health), [(Severity::Warning, text.to_owned())]);
    }
}
