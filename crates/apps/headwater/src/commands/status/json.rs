//! The JSON output of `status`.

use std::fmt::Write as _;

use super::health::{Health, Severity};
use super::rows::ROWS;

/// Formats the `headwater status` report as one multi-line JSON object. Unknown values are `null`.
pub fn text(health: &Health) -> String {
    let mut out = Object::default();
    out.field("healthy", health.is_healthy().to_string());
    out.field("node_id", optional(health.node_id.as_ref().and_then(|id| id.parse::<i32>().ok())));
    out.field("version", health.version.as_ref().map_or_else(null, quoted));
    out.field("cluster_id", quoted(&health.cluster_id));
    let roles = health.roles.split(',').filter(|role| !role.is_empty());
    out.field("roles", list(roles.map(quoted)));
    out.field("uptime_seconds", optional(health.uptime_s));
    ROWS.iter().for_each(|row| (row.fields)(health, &mut out));
    let of = |wanted: Severity| {
        let found = health.findings.iter().filter(move |(severity, _)| *severity == wanted);
        list(found.map(|(_, text)| quoted(text)))
    };
    out.field("unknown", list(health.unknown.iter().map(|it| quoted(it.to_string()))));
    out.field("problems", of(Severity::Problem));
    out.field("warnings", of(Severity::Warning));
    out.text()
}

/// A JSON object that is being built, as lines of output.
#[derive(Default)]
pub struct Object {
    lines: Vec<String>,
}

impl Object {
    pub fn field(&mut self, name: &str, value: String) {
        self.lines.push(format!("  {}: {value}", quoted(name)));
    }

    fn text(&self) -> String {
        format!("{{\n{}\n}}\n", self.lines.join(",\n"))
    }
}

pub fn null() -> String {
    "null".to_owned()
}

pub fn optional(value: Option<impl ToString>) -> String {
    value.map_or_else(null, |value| value.to_string())
}

pub fn float(value: f64) -> String {
    if value.is_finite() { format!("{}", (value * 1e3).round() / 1e3) } else { null() }
}

pub fn object(fields: &[(&str, String)]) -> String {
    let fields: Vec<String> =
        fields.iter().map(|(name, value)| format!("{}: {value}", quoted(name))).collect();
    format!("{{{}}}", fields.join(", "))
}

pub fn list(values: impl Iterator<Item = String>) -> String {
    format!("[{}]", values.collect::<Vec<_>>().join(", "))
}

pub fn quoted(text: impl AsRef<str>) -> String {
    let mut out = String::from('"');
    for c in text.as_ref().chars() {
        match c {
            '"' | '\\' => {
                out.push('\\');
                out.push(c);
            }
            c if c < ' ' => {
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out.push('"');
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_values_are_null() {
        let mut health = Health { cluster_id: "a\"b\n".to_owned(), ..Health::default() };
        health.problem("bad".to_owned());
        let text = text(&health);
        assert!(text.contains("\"healthy\": false,\n  \"node_id\": null,"), "{text}");
        assert!(text.contains("\"cluster_id\": \"a\\\"b\\u000a\""), "{text}");
        assert!(text.contains("\"problems\": [\"bad\"],\n  \"warnings\": []\n}\n"), "{text}");
    }
}
