//! The sections of the `headwater status` output, one module each. [`ROWS`] sets their order on the
//! screen, in the JSON object and in the findings.

pub mod cluster;
pub mod connections;
pub mod directories;
pub mod groups;
pub mod integrity;
pub mod latency;
pub mod leaderless;
pub mod nodes;
pub mod process;
pub mod quorum;
pub mod services;
pub mod tiers;
pub mod traffic;
pub mod transactions;

use super::health::{Health, Severity};
use super::json::Object;
use super::metrics::Metrics;
use super::paint::{Paint, Style};
use headwater_health::words::things;

/// One section of the `headwater status` output: the functions that read its metrics, render it as
/// text and JSON, and report its problems.
pub struct Row {
    /// Reads the values for this row of `headwater status` from the node's metrics.
    pub read: fn(&mut Health, &Metrics<'_>),
    /// Renders this row of `headwater status` as terminal lines.
    pub lines: fn(&Health, Paint) -> Vec<String>,
    /// Adds this section's fields to the JSON output of `headwater status`.
    pub fields: fn(&Health, &mut Object),
    /// Returns the problems and warnings that this section of the `headwater status` output
    /// reports.
    pub findings: fn(&Health) -> Vec<(Severity, String)>,
}

/// All sections of the `status` output.
pub const ROWS: &[Row] = &[
    quorum::ROW,
    cluster::ROW,
    nodes::ROW,
    leaderless::ROW,
    groups::ROW,
    transactions::ROW,
    traffic::ROW,
    latency::ROW,
    directories::ROW,
    tiers::ROW,
    integrity::ROW,
    connections::ROW,
    process::ROW,
    services::ROW,
];

/// Formats a status line as a heading followed by text. With an empty heading, the text is still
/// indented to the same column.
fn line(paint: Paint, title: &str, text: &str) -> String {
    format!("  {} {text}", paint.text(Style::Title, format!("{title:<9}"))).trim_end().to_owned()
}

/// Reports no problems. Used as the `findings` callback of `headwater status` sections that have no
/// health checks.
fn no_findings(_: &Health) -> Vec<(Severity, String)> {
    Vec::new()
}
