//! The `traffic` section of `headwater status`: records, bytes, requests and errors per second.

use super::{Row, line, no_findings};
use crate::commands::status::health::Health;
use crate::commands::status::json::{Object, float, null, object};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::{Paint, Style};
use crate::commands::status::text::{rate, size};

pub const ROW: Row = Row { read, lines, fields, findings: no_findings };

/// Current rates per second.
#[derive(Debug)]
pub struct Traffic {
    pub records_in: f64,
    pub bytes_in: f64,
    pub bytes_out: f64,
    pub requests: f64,
    pub errors: f64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let topics = |name: &str| {
        let name = format!("kafka_server_brokertopicmetrics_{name}_total");
        metrics.rate(&name, |label| label("topic").is_none())
    };
    // Every fetch is counted under `Fetch`, and again by its sender.
    let once = |label: &dyn Fn(&str) -> Option<String>| {
        label("request").is_none_or(|it| it != "FetchConsumer" && it != "FetchFollower")
    };
    let error = |label: &dyn Fn(&str) -> Option<String>| {
        once(label) && label("error").is_some_and(|error| error != "NONE")
    };
    health.traffic = Some(Traffic {
        records_in: topics("messagesin"),
        bytes_in: topics("bytesin"),
        bytes_out: topics("bytesout"),
        requests: metrics.rate("kafka_network_requestmetrics_requests_total", once),
        errors: metrics.rate("kafka_network_requestmetrics_errors_total", error),
    });
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let Some(now) = &health.traffic else { return Vec::new() };
    let errors = format!("{} errors/s", rate(now.errors));
    let errors = if now.errors > 0.0 { paint.text(Style::Warning, errors) } else { errors };
    let records = rate(now.records_in);
    let bytes_in = size(now.bytes_in);
    let bytes_out = size(now.bytes_out);
    vec![
        line(
            paint,
            "traffic",
            &format!("in {records} records/s, {bytes_in}/s   out {bytes_out}/s"),
        ),
        line(paint, "", &format!("{} requests/s   {errors}", rate(now.requests))),
    ]
}

fn fields(health: &Health, out: &mut Object) {
    let traffic = health.traffic.as_ref().map_or_else(null, |now| {
        object([
            ("records_in", float(now.records_in)),
            ("bytes_in", float(now.bytes_in)),
            ("bytes_out", float(now.bytes_out)),
            ("requests", float(now.requests)),
            ("errors", float(now.errors)),
        ])
    });
    out.insert("per_second", traffic);
}
