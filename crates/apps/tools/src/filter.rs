//! Selects topics by pattern (`org.apache.kafka.tools.filter.TopicFilter`).

use headwater_group::regex::Pattern;

use crate::console::Thrown;

/// Kafka's internal topics (`Topic.isInternal`).
pub const INTERNAL_TOPICS: [&str; 3] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// A regular expression for topic names, in which a comma means `|`.
///
/// The syntax is RE2's. Unlike the Java syntax that Kafka uses, it has no backreferences or
/// lookaround.
pub struct IncludeList(Pattern);

impl IncludeList {
    pub fn new(raw: &str) -> Result<Self, Thrown> {
        let quotes = ['"', '\''];
        let regex = raw.trim().replace(',', "|").replace(' ', "");
        let regex = regex.trim_start_matches(quotes).trim_end_matches(quotes);
        Pattern::new(regex).map(Self).map_err(|_| {
            Thrown::new("java.lang.RuntimeException", format!("{regex} is an invalid regex."))
        })
    }

    /// Whether a topic matches.
    pub fn allows(&self, topic: &str, exclude_internal: bool) -> bool {
        self.0.matches(topic) && !(exclude_internal && INTERNAL_TOPICS.contains(&topic))
    }
}
