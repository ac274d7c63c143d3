//! The topic settings that hold the state of an exact copy.
//!
//! They are facts about the log, not choices of the topic's owner. Tools that manage topics delete
//! each override that they do not know, so DescribeConfigs reports these to them as defaults.

/// The setting that marks a copy until its promotion.
pub const MARK: &str = "headwater.copy";
/// The setting that lists the origins of a copy as `TOPIC_ID:END,END,…;…`, the nearest first.
pub const ORIGIN: &str = "headwater.copy.origin";

/// Whether a topic setting is part of a copy's state.
#[must_use]
pub fn is_copy_setting(name: &str) -> bool {
    name == MARK || name == ORIGIN
}
