//! The topic setting with which the cluster refuses to delete a topic or its records on request.

/// The setting's name.
pub const SETTING: &str = "headwater.delete.protection";

/// Whether a topic with this value of [`SETTING`] is protected. The value may be spelled in any way
/// that a boolean setting accepts.
#[must_use]
pub fn is_enabled(value: Option<&str>) -> bool {
    // Java's `trim`, with which settings are parsed, also removes control characters.
    value.is_some_and(|it| it.trim_matches(|c| c <= ' ').eq_ignore_ascii_case("true"))
}

/// Why `topic` or its records were not deleted. A DeleteRecords response has no message, so clients
/// that explain its refusal use this one too.
#[must_use]
pub fn refusal(topic: &str) -> String {
    format!(
        "The topic {topic} is protected against deletion. To delete it or its records, first set \
         {SETTING}=false on it."
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Value, topic};

    #[test]
    fn every_accepted_spelling_of_true_protects() {
        let row = topic::definition(SETTING).expect("the setting has a row");

        for value in ["true", "TRUE", " True\t", "\u{1}true", "false", " FALSE", "yes", ""] {
            let is_true = matches!(row.parse(value), Ok(Value::Boolean(true)));
            assert_eq!(is_enabled(Some(value)), is_true, "{value:?}");
        }
        assert!(!is_enabled(None));
    }
}
