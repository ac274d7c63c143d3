//! Helpers that build the warning messages shared by the change data capture connectors.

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
