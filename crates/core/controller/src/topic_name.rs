//! Which names a topic may have (`org.apache.kafka.common.internals.Topic`).

/// The name of the KRaft metadata topic, which clients cannot create.
pub const CLUSTER_METADATA: &str = "__cluster_metadata";

/// The internal topics, which the coordinators write (`org.apache.kafka.common.internals.Topic`).
pub(crate) const INTERNAL: [&str; 3] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// True for a topic that coordinators write and clients only read.
#[must_use]
pub fn is_internal(topic: &str) -> bool {
    INTERNAL.contains(&topic)
}

/// The maximum length, which leaves room for the partition index and a suffix in a directory name.
pub const MAX_NAME_LENGTH: usize = 249;

/// Why a topic name is invalid, with Kafka's message for `INVALID_TOPIC_EXCEPTION`.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidTopicName {
    #[error("Topic name is invalid: the empty string is not allowed")]
    Empty,
    #[error("Topic name is invalid: '.' is not allowed")]
    Dot,
    #[error("Topic name is invalid: '..' is not allowed")]
    TwoDots,
    #[error(
        "Topic name is invalid: the length of '{name}' is longer than the max allowed length \
         {MAX_NAME_LENGTH}"
    )]
    TooLong { name: String },
    #[error(
        "Topic name is invalid: '{name}' contains one or more characters other than ASCII \
         alphanumerics, '.', '_' and '-'"
    )]
    IllegalCharacter { name: String },
}

/// Validates a topic name.
///
/// # Errors
/// The first rule that the name violates.
pub fn validate(name: &str) -> Result<(), InvalidTopicName> {
    // Count the length in UTF-16 units, as Java does.
    let length = name.encode_utf16().count();
    if name.is_empty() {
        Err(InvalidTopicName::Empty)
    } else if name == "." {
        Err(InvalidTopicName::Dot)
    } else if name == ".." {
        Err(InvalidTopicName::TwoDots)
    } else if length > MAX_NAME_LENGTH {
        Err(InvalidTopicName::TooLong { name: name.to_owned() })
    } else if !name
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-'))
    {
        Err(InvalidTopicName::IllegalCharacter { name: name.to_owned() })
    } else {
        Ok(())
    }
}

/// Whether the topic name contains a dot or an underscore. Metric names replace dots with
/// underscores, so topic names that differ only in those characters collide.
#[must_use]
pub fn has_collision_chars(name: &str) -> bool {
    name.contains(['.', '_'])
}

/// Normalizes the dots and underscores in a topic name, so that topics whose metric names collide
/// compare equal.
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
            (
                "a b",
                "'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' \
                 and '-'",
            ),
            (
                "ä",
                "'ä' contains one or more characters other than ASCII alphanumerics, '.', '_' and \
                 '-'",
            ),
        ] {
            assert_eq!(
                validate(bad).map_err(|error| error.to_string()),
                Err(format!("Topic name is invalid: {reason}"))
            );
        }

        let long = "x".repeat(250);
        let message = format!(
            "Topic name is invalid: the length of '{long}' is longer than the max allowed length \
             249"
        );
        assert_eq!(validate(&long).map_err(|error| error.to_string()), Err(message));
    }
}
