//! `memory` and `process`: the resource usage of the node's process.

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, float, null, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::Paint;
use crate::commands::status::text::{number, size};

pub const ROW: Row = Row { read, lines, fields, findings };

#[derive(Debug)]
pub struct Process {
    pub resident_bytes: u64,
    pub request_memory_used: u64,
    pub request_memory_total: u64,
    pub open_files: u64,
    pub max_files: u64,
    /// CPU usage; 1.0 is one fully used core.
    pub cpu: f64,
    /// The fraction of time that the network threads are idle.
    pub idle: f64,
}

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let of_pool =
        |name: &str| metrics.count(&format!("kafka_network_socketserver_memorypool{name}"));
    let (used, free) = (of_pool("used"), of_pool("available"));
    let idle = "kafka_network_socketserver_networkprocessoravgidle_percent";
    health.process = Some(Process {
        resident_bytes: metrics.count("process_resident_memory_bytes"),
        request_memory_used: used,
        request_memory_total: used + free,
        open_files: metrics.count("process_open_fds"),
        max_files: metrics.count("process_max_fds"),
        cpu: metrics.growth("process_cpu_seconds_total") / metrics.seconds,
        idle: metrics.second.plain(idle).unwrap_or(1.0),
    });
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let Some(process) = &health.process else { return Vec::new() };
    let memory = format!(
        "{} resident   {} of {} for requests",
        size(process.resident_bytes as f64),
        size(process.request_memory_used as f64),
        size(process.request_memory_total as f64)
    );
    let threads = format!(
        "cpu {:.0} %   connection threads {:.0} % idle   {} of {} files",
        process.cpu * 100.0,
        process.idle * 100.0,
        number(process.open_files as f64),
        number(process.max_files as f64),
    );
    vec![line(paint, "memory", &memory), line(paint, "process", &threads)]
}

fn fields(health: &Health, out: &mut Object) {
    let process = health.process.as_ref().map_or_else(null, |process| {
        object([
            ("resident_bytes", value(process.resident_bytes)),
            ("request_memory_used_bytes", value(process.request_memory_used)),
            ("request_memory_total_bytes", value(process.request_memory_total)),
            ("open_files", value(process.open_files)),
            ("max_files", value(process.max_files)),
            ("cpus_used", float(process.cpu)),
            ("connection_threads_idle", float(process.idle)),
        ])
    });
    out.insert("process", process);
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let Some(process) = &health.process else { return Vec::new() };
    let share = |part: u64, whole: u64| part as f64 / (whole as f64).max(1.0);
    let (open, most) = (process.open_files, process.max_files);
    let mut found = Vec::new();
    if share(open, most) > 0.8 {
        found.push(format!("{open} of {most} file descriptors are open"));
    }
    if share(process.request_memory_used, process.request_memory_total) > 0.9 {
        found.push("the memory for large requests is used up: producers wait for it".to_owned());
    }
    if process.idle < 0.1 {
        found.push(format!(
            "the threads for connections are {:.0} % busy",
            100.0 * (1.0 - process.idle)
        ));
    }
    found.into_iter().map(|text| (Severity::Warning, text)).collect()
}
