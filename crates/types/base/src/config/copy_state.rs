//! The topic settings that hold the state of an exact copy.
//!
//! They are facts about the log, not choices of the topic's owner. Tools that manage topics delete
//! each override that they do not know, so DescribeConfigs reports these as read-only defaults.

/// The setting that marks a copy until its promotion.
pub const MARK: &str = "headwater.copy";
/// The setting that lists the origins of a copy as `TOPIC_ID:END,END,…;…`, the nearest first.
pub const ORIGIN: &str = "headwater.copy.origin";
/// The `config_source` of a setting that is set on the topic itself.
const TOPIC_SOURCE: i8 = 1;

/// Whether a topic setting is part of a copy's state.
#[must_use]
pub fn is_copy_setting(name: &str) -> bool {
    name == MARK || name == ORIGIN
}

/// Where the value of a DescribeConfigs entry is stored: in the topic for the state of a copy, and
/// otherwise in the entry's `config_source`.
#[must_use]
pub fn stored_source(name: &str, read_only: bool, config_source: i8) -> i8 {
    if read_only && is_copy_setting(name) { TOPIC_SOURCE } else { config_source }
}
