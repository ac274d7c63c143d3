//! Which names a topic may have (`org.apache.kafka.common.internals.Topic`).

/// The name of the KRaft metadata topic, which clients cannot create.
pub const CLUSTER_METADATA: &str = "__cluster_metadata";

/// The internal topics, which the coordinators write (`org.apache.kafka.common.internals.Topic`).
pub(crate) const INTERNAL: [&str; 3] = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// True for a topic that coordinators write and clients only read.
#[must_use]
pub fn is_internal(topic: &str) -> bool {
    INTERNAL.contains(&topic)
}

/// The maximum length, which leaves room for the partition index and a suffix in a directory name.
pub const MAX_NAME_LENGTH: usize = 249;

/// Validates a topic name.
///
/// # Errors
/// Kafka's message, for `INVALID_TOPIC_EXCEPTION`.
pub fn validate(name: &str) -> Result<(), String> {
    // Count the length in UTF-16 units, as Java does.
    let length = name.encode_utf16().count();
    let reason = if name.is_empty() {
        "the empty string is not allowed".to_owned()
    } else if name == "." {
        "'.' is not allowed".to_owned()
    } else if name == ".." {
        "'..' is not allowed".to_owned()
    } else if length > MAX_NAME_LENGTH {
        format!("the length of '{name}' is longer than the max allowed length {MAX_NAME_LENGTH}")
    } else if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-')) {
        format!("'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")
    } else {
        return Ok(());
    };
    Err(format!("Topic name is invalid: {reason}"))
}

/// Whether the topic name contains a dot or an underscore. Metric names replace dots with underscores, so topic names that differ only in
/// those characters collide.
#[must_use]
pub fn has_collision_chars(name: &str) -> bool {
    name.contains(['.', '_'])
}

/// Normalizes the dots and underscores in a topic name, so that topics whose metric names collide compare equal.
#[must_use]
pub fn unify_collision_chars(name: &str) -> String {
    name.replace('.', "_")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_checked_as_kafka_does() {
        for good in ["a", "a.b_c-D9", &"x".repeat(249), "..."] {
            assert_eq!(validate(good), Ok(()), "{good}");
        }
        for (bad, reason) in [
            ("", "the empty string is not allowed"),
            (".", "'.' is not allowed"),
            ("..", "'..' is not allowed"),
            ("a b", "'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"),
            ("ä", "'ä' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"),
        ] {
            assert_eq!(validate(bad), Err(format!("Topic name is invalid: {reason}")));
        }
        let long = "x".repeat(250);
        let message = format!(
            "Topic name is invalid: the length of '{long}' is longer than the max allowed length 249"
        );
        assert_eq!(validate(&long), Err(message));
    }
}
