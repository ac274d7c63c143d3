//! The `latency` row of `headwater status`: percentiles of client request times and disk sync
//! times.

use super::{Row, line, no_findings};
use crate::commands::status::health::Health;
use crate::commands::status::json::{Object, float, null, object};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::{Paint, Style};
use crate::commands::status::text::{millis, rate};
use headwater_health::Samples;

pub const ROW: Row = Row { read, lines, fields, findings: no_findings };

/// Latency percentiles in milliseconds; `None` without recent samples.
#[derive(Debug)]
pub struct Latency {
    pub p50: Option<f64>,
    pub p99: Option<f64>,
    pub p999: Option<f64>,
    pub per_second: f64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    const TOTAL: &str = "kafka_network_requestmetrics_totaltimems";
    const SYNCS: &str = "kafka_log_logflushstats_logflushrateandtimems";
    let of = |name: &str, labels: &[(&str, &str)]| {
        let quantile = |q| {
            let wanted = [labels, &[("quantile", q)]].concat();
            metrics.second.get(name, &wanted).filter(|value| !value.is_nan())
        };
        let counted = format!("{name}_count");
        let count = |samples: &Samples| samples.get(&counted, labels).unwrap_or(0.0);
        Latency {
            p50: quantile("0.50"),
            p99: quantile("0.99"),
            p999: quantile("0.999"),
            per_second: (count(metrics.second) - count(metrics.first)).max(0.0) / metrics.seconds,
        }
    };
    health.latencies = ["Produce", "Fetch", "Metadata"]
        .into_iter()
        .map(|request| (request.to_owned(), of(TOTAL, &[("request", request)])))
        .collect();
    health.latencies.push(("sync".to_owned(), of(SYNCS, &[])));
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    if health.latencies.is_empty() {
        return Vec::new();
    }
    let heading =
        format!("{:<10}{:>10}{:>10}{:>10}{:>12}", "", "p50 ms", "p99 ms", "p99.9 ms", "per second");
    let mut lines = vec![line(paint, "latency", &paint.text(Style::Faint, heading))];
    for (name, Latency { p50, p99, p999, per_second }) in &health.latencies {
        let cell = |value: &Option<f64>| value.map_or_else(|| "-".to_owned(), millis);
        let p50 = cell(p50);
        let p99 = cell(p99);
        let p999 = cell(p999);
        let per_second = rate(*per_second);
        let row = format!("{name:<10}{p50:>10}{p99:>10}{p999:>10}{per_second:>12}");
        lines.push(line(paint, "", &row));
    }
    lines
}

fn fields(health: &Health, out: &mut Object) {
    let latencies = health.latencies.iter().map(|(name, latency)| {
        let times = [
            ("p50", latency.p50.map_or_else(null, float)),
            ("p99", latency.p99.map_or_else(null, float)),
            ("p999", latency.p999.map_or_else(null, float)),
            ("per_second", float(latency.per_second)),
        ];
        (name.as_str(), object(times))
    });
    out.insert("latency_ms", object(latencies));
}
