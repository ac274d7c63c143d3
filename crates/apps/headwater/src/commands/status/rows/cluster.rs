//! The `brokers` and `topics` lines of `headwater status`: cluster-wide counts of brokers, topics
//! and partitions.

use super::{Row, line, things};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::{Paint, Style};
use crate::commands::status::text::number;

pub const ROW: Row = Row { read, lines, fields, findings };

#[derive(Debug, Default)]
pub struct Cluster {
    pub brokers: u64,
    pub fenced: Option<u64>,
    pub topics: u64,
    pub partitions: u64,
    pub offline: u64,
    pub under_replicated: u64,
    /// Replicas of this node that cannot be served.
    pub offline_replicas: u64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let of = |name: &str| metrics.count(&format!("kafka_controller_kafkacontroller_{name}"));
    let of_node = |name: &str| metrics.count(&format!("kafka_server_replicamanager_{name}"));
    health.cluster = Cluster {
        brokers: of("activebrokercount"),
        fenced: Some(of("fencedbrokercount")),
        topics: of("globaltopiccount"),
        partitions: of("globalpartitioncount"),
        offline: of("offlinepartitionscount"),
        under_replicated: of_node("underreplicatedpartitions"),
        offline_replicas: of_node("offlinereplicacount"),
    };
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let known = &health.cluster;
    let alarm = |count: u64, what: &str| match count {
        0 => format!("0 {what}"),
        count => paint.text(Style::Bad, format!("{} {what}", number(count as f64))),
    };
    let fenced =
        known.fenced.map_or_else(String::new, |fenced| format!("   {}", alarm(fenced, "fenced")));
    let topics = format!(
        "{}   {} partitions   {}   {}",
        number(known.topics as f64),
        number(known.partitions as f64),
        alarm(known.offline, "offline"),
        alarm(known.under_replicated, "under-replicated"),
    );
    vec![
        line(paint, "brokers", &format!("{} active{fenced}", known.brokers)),
        line(paint, "topics", &topics),
    ]
}

fn fields(health: &Health, out: &mut Object) {
    let known = &health.cluster;
    out.insert(
        "brokers",
        object([("active", value(known.brokers)), ("fenced", value(known.fenced))]),
    );
    out.insert("topics", value(known.topics));
    out.insert(
        "partitions",
        object([
            ("total", value(known.partitions)),
            ("offline", value(known.offline)),
            ("under_replicated", value(known.under_replicated)),
        ]),
    );
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let Cluster { fenced, offline, under_replicated, offline_replicas, .. } = health.cluster;
    let found = [
        (offline, "partition", "without a leader"),
        (under_replicated, "partition", "with too few replicas in sync"),
        (fenced.unwrap_or(0), "broker", "fenced"),
        (offline_replicas, "replica", "of this node cannot be served"),
    ];
    let found = found.into_iter().filter(|(count, ..)| *count > 0);
    found
        .map(|(count, thing, why)| (Severity::Problem, format!("{} {why}", things(count, thing))))
        .collect()
}
