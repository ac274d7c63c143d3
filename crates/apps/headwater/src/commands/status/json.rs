//! The JSON output of `status`.

pub use headwater_tools::json::Object;
use headwater_tools::json::{Json, Rules};
use serde::Serialize;

use super::health::{Health, Severity};
use super::rows::ROWS;

/// Formats the `headwater status` report as one multi-line JSON object. Unknown values are `null`.
pub fn text(health: &Health) -> String {
    let mut out = Object::default();
    out.insert("healthy", value(health.is_healthy()));
    out.insert("node_id", health.node_id.as_deref().map_or_else(null, integer_label));
    out.insert("version", value(&health.version));
    out.insert("cluster_id", value(&health.cluster_id));
    let roles = health.roles.split(',').filter(|role| !role.is_empty());
    out.insert("roles", list(roles.map(value)));
    out.insert("uptime_seconds", health.uptime_s.map_or_else(null, float));

    ROWS.iter().for_each(|row| (row.fields)(health, &mut out));

    let findings = |wanted: Severity| {
        let found = health.findings.iter().filter(move |(severity, _)| *severity == wanted);
        list(found.map(|(_, text)| value(text)))
    };
    out.insert("unknown", list(health.unknown.iter().map(|it| value(it.to_string()))));
    out.insert("problems", findings(Severity::Problem));
    out.insert("warnings", findings(Severity::Warning));
    serde_json::to_string_pretty(&Json::Object(out)).expect("the numbers are valid") + "\n"
}

pub fn value(value: impl Serialize) -> Json {
    let text = serde_json::to_string(&value).expect("all keys are strings");
    Rules::DEFAULT.read(&text).unwrap_or(Json::Null)
}

pub fn null() -> Json {
    Json::Null
}

/// A number that is rounded to three decimals, or `null` if it is not finite. A whole number has no
/// fraction.
pub fn float(number: f64) -> Json {
    let rounded = (number * 1e3).round() / 1e3;
    if rounded.is_finite() { Json::Number(rounded.to_string()) } else { Json::Null }
}

/// The integer in a metric's label, or `null` if the label has other text.
pub fn integer_label(label: &str) -> Json {
    label.parse().map_or(Json::Null, Json::integer)
}

pub fn object<'a>(fields: impl IntoIterator<Item = (&'a str, Json)>) -> Json {
    Json::object(fields)
}

pub fn list(values: impl Iterator<Item = Json>) -> Json {
    Json::Array(values.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_rounded_and_fields_keep_their_order() {
        let numbers = [2.0, 0.12345, 1e17, f64::NAN].into_iter().map(float);
        let report = object([("b", list(numbers)), ("a", object([]))]);
        let expected = r#"{"b":[2,0.123,100000000000000000,null],"a":{}}"#;
        assert_eq!(serde_json::to_string(&report).unwrap(), expected);
    }

    #[test]
    fn unknown_values_are_null() {
        let mut health = Health { cluster_id: "a\"b\n".to_owned(), ..Health::default() };
        health.problem("bad".to_owned());
        let text = text(&health);
        assert!(text.contains("\"healthy\": false,\n  \"node_id\": null,"), "{text}");
        assert!(text.contains("\"cluster_id\": \"a\\\"b\\n\""), "{text}");
        assert!(
            text.contains("\"problems\": [\n    \"bad\"\n  ],\n  \"warnings\": []\n}\n"),
            "{text}"
        );
    }
}
