//! The `clients` row of `headwater status`, which shows the connections of each listener.

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::Paint;

pub const ROW: Row = Row { read, lines, fields, findings };

#[derive(Debug, Default)]
pub struct Connections {
    pub by_listener: Vec<(String, u64)>,
    /// Connections refused between the two scrapes because a limit was reached.
    pub refused: f64,
    /// Connections closed between the two scrapes because of malformed requests.
    pub broken: f64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let known = metrics.second.of("kafka_server_socket_server_metrics_connection_count").iter();
    let each =
        known.filter_map(|(labels, value)| Some((labels.get("listener")?.clone(), *value as u64)));
    health.connections = Connections {
        by_listener: each.collect(),
        refused: metrics.growth("headwater_connections_refused_total"),
        broken: metrics.growth("headwater_connections_broken_total"),
    };
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let known = &health.connections.by_listener;
    if known.is_empty() {
        return Vec::new();
    }
    let each: Vec<String> =
        known.iter().map(|(listener, count)| format!("{count} {listener}")).collect();
    vec![line(paint, "clients", &each.join("   "))]
}

fn fields(health: &Health, out: &mut Object) {
    let known = health.connections.by_listener.iter();
    let each = known.map(|(listener, count)| (listener.as_str(), value(count)));
    out.insert("connections", object(each));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let Connections { refused, broken, .. } = health.connections;
    let mut found = Vec::new();
    if refused > 0.0 {
        found.push(format!("{refused:.0} connections were refused just now: a limit is reached"));
    }
    if broken > 0.0 {
        found.push(format!(
            "{broken:.0} connections were closed just now for bytes that are no requests, or for a \
             failed authentication"
        ));
    }
    found.into_iter().map(|text| (Severity::Warning, text)).collect()
}
