//! `services`: the node's child process. The node's health does not depend on it.

use super::{Row, line, no_findings};
use crate::commands::status::health::Health;
use crate::commands::status::json::{Object, null, object, optional, quoted};
use crate::commands::status::paint::Paint;

/// The run file has this row's facts; the node's metrics do not.
pub const ROW: Row = Row { read: |_, _| {}, lines, fields, findings: no_findings };

#[derive(Debug)]
pub struct Services {
    pub url: String,
    /// `None` while the process is started or restarted.
    pub pid: Option<u32>,
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let text = health.services.iter().map(|Services { url, pid }| match pid {
        Some(pid) => format!("{url}   process {pid}"),
        None => format!("{url}   restarting"),
    });
    text.map(|text| line(paint, "services", &text)).collect()
}

fn fields(health: &Health, out: &mut Object) {
    let fields =
        |services: &Services| object(&[("url", quoted(&services.url)), ("pid", optional(services.pid))]);
    out.field("services", health.services.as_ref().map_or_else(null, fields));
}
