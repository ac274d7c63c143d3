//! The `disk` section of `headwater status`, which reports on the log directories.

use headwater_health::Directory;

use super::{Row, line};
use crate::commands::status::health::{Health, Severity};
use crate::commands::status::json::{Object, list, object, value};
use crate::commands::status::metrics::Metrics;
use crate::commands::status::paint::{Paint, Style};
use crate::commands::status::text::size;

pub const ROW: Row = Row { read, lines, fields, findings };

fn read(health: &mut Health, metrics: &Metrics<'_>) {
    let samples = metrics.second;
    let offline = samples.of("kafka_log_logmanager_logdirectoryoffline");
    let paths =
        offline.iter().filter_map(|(labels, value)| Some((labels.get("logDirectory")?, *value)));
    health.directories = paths
        .map(|(path, offline)| {
            let of = |name: &str| {
                let name = format!("headwater_log_directory_{name}_bytes");
                samples.get(&name, &[("directory", path)]).map_or(0, |value| value as u64)
            };
            Directory {
                path: path.clone(),
                online: offline == 0.0,
                log_bytes: of("log"),
                total_bytes: of("total"),
                available_bytes: of("available"),
            }
        })
        .collect();
}

fn lines(health: &Health, paint: Paint) -> Vec<String> {
    let mut lines = Vec::new();
    for (number, directory) in health.directories.iter().enumerate() {
        let title = if number == 0 { "disk" } else { "" };
        lines.push(line(paint, title, &usage(directory, paint)));
        lines.push(line(paint, "", &paint.text(Style::Faint, &directory.path)));
    }
    lines
}

fn usage(directory: &Directory, paint: Paint) -> String {
    let logs = format!("logs {}", size(directory.log_bytes as f64));
    if !directory.online {
        return paint.text(Style::Bad, "OFFLINE");
    }
    if directory.total_bytes == 0 {
        return logs;
    }
    let used = directory.total_bytes.saturating_sub(directory.available_bytes);
    let share = used as f64 / directory.total_bytes as f64;
    let total = size(directory.total_bytes as f64);
    format!("{} {:>3.0} % of {total}   {logs}", paint.bar(20, share), share * 100.0)
}

fn fields(health: &Health, out: &mut Object) {
    let directories = health.directories.iter().map(|directory| {
        object([
            ("path", value(&directory.path)),
            ("online", value(directory.online)),
            ("log_bytes", value(directory.log_bytes)),
            ("total_bytes", value(directory.total_bytes)),
            ("available_bytes", value(directory.available_bytes)),
        ])
    });
    out.insert("directories", list(directories));
}

fn findings(health: &Health) -> Vec<(Severity, String)> {
    let of =
        |directory: &Directory| directory.finding(health.integrity.full.contains(&directory.path));
    health.directories.iter().filter_map(of).collect()
}
