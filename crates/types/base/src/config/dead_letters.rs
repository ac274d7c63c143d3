//! The names of the default dead-letter topics of share groups.
//!
//! Each source topic has its own, and the name alone says which. So every node can decide who may
//! read the letters, before the topic exists and whatever its settings are.

use crate::Uuid;

const PREFIX: &str = "headwater-dlq.";
/// The prefix for a source whose name is too long to be repeated. Its topic id follows.
const ID_PREFIX: &str = "headwater-dlq-id.";
/// Kafka's limit on the length of a topic name.
const MAX_NAME_LENGTH: usize = 249;

/// The settings of a default dead-letter topic. Its letters stay until someone deletes them. Its
/// size limit is high because a letter is not compressed, and its source's limit can be raised.
pub const DEFAULT_TOPIC_SETTINGS: [(&str, &str); 4] = [
    ("cleanup.policy", "delete"),
    ("retention.ms", "-1"),
    ("retention.bytes", "-1"),
    ("max.message.bytes", "83886080"),
];

/// The default dead-letter topic for the records of a topic.
#[must_use]
pub fn default_topic(source: &str, source_id: Uuid) -> String {
    if PREFIX.len() + source.len() <= MAX_NAME_LENGTH {
        format!("{PREFIX}{source}")
    } else {
        format!("{ID_PREFIX}{source_id}")
    }
}

/// Whether a name is that of a default dead-letter topic.
#[must_use]
pub fn is_default_topic(name: &str) -> bool {
    name.starts_with(PREFIX) || name.starts_with(ID_PREFIX)
}

/// The source of a default dead-letter topic, unless its name is too long to be part of `name`.
#[must_use]
pub fn source_of(name: &str) -> Option<&str> {
    name.strip_prefix(PREFIX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_source_has_a_valid_name() {
        for (length, is_named) in [(1, true), (235, true), (236, false), (249, false)] {
            let source = "s".repeat(length);
            let name = default_topic(&source, Uuid::ZERO);

            assert!(name.len() <= MAX_NAME_LENGTH && is_default_topic(&name));
            assert_eq!(source_of(&name), is_named.then_some(&*source));
        }
    }
}
