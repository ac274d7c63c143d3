//! Helpers that build the warning messages shared by the change data capture connectors.

use headwater_connect_data::Properties;

use crate::patterns::Patterns;

const MAX_LISTED: usize = 5;

/// Lists the first few names for a warning, and counts the rest.
pub fn list(names: &[String]) -> String {
    match names.split_at_checked(MAX_LISTED) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

/// Builds the warning about the entries of `table.include.list` that match no captured table.
pub fn unmatched_entries_warning(include: &Patterns, captured: &[String]) -> Option<String> {
    let entries = include.unmatched(captured);
    (!entries.is_empty()).then(|| {
        format!(
            "No captured table matches these entries of table.include.list: {}.",
            list(&entries)
        )
    })
}

/// Builds the warning that the value converter may replace NULL with a column's default value. The
/// caller appends the list of affected columns. Returns `None` if the connector's value converter
/// is known to preserve NULL.
pub fn null_default_warning(properties: &Properties) -> Option<String> {
    const JSON: (&str, &str) = ("value.converter.replace.null.with.default", "false");
    const REGISTRY: (&str, &str) = ("value.converter.ignore.default.for.nullables", "true");
    let given = |name: &str| properties.get(name).map(|value| value.trim());
    if given("headwater.omit.column.defaults").is_some_and(|it| it.eq_ignore_ascii_case("true")) {
        return None;
    }

    let class = given("value.converter").unwrap_or_default().rsplit('.').next().unwrap_or_default();
    let missing = |(name, value): (&str, &str)| {
        (!given(name).is_some_and(|given| given.eq_ignore_ascii_case(value)))
            .then(|| format!("{name}={value}"))
    };
    let setting = match class.trim_end_matches("Converter") {
        "Json" => missing(JSON)?,
        "Avro" | "Protobuf" | "JsonSchema" => missing(REGISTRY)?,
        // The connector has no `value.converter` and cannot see the worker's default, so suggest
        // the settings for both JSON and Schema Registry converters.
        "" => format!(
            "value.converter with {}={} (JSON) or {}={} (Schema Registry)",
            JSON.0, JSON.1, REGISTRY.0, REGISTRY.1
        ),
        _ => return None,
    };
    Some(format!(
        "Unless both source and sink have {setting}, their converters put the default in place of \
         NULL for"
    ))
}
