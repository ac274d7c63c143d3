//! Finds out how a topic's producers write: their partitioner, key format and schemas. The
//! commands, the console and SQL use this, so that a manual write fits the topic's other records.
//! It also finds the offsets that they need to read for a time range.
//!
//! **Invariants.** Everything is read with the caller's own clients, and nothing is written or
//! committed. Memory has a bound that does not depend on the size of the topic.
//!
//! **Out of scope:** writing, and the decision whether the caller may read the topic.

mod placer;
mod ranges;
mod sample;
mod search;
mod times;

pub use headwater_keys::{
    Doubt, KeyFormat, KeySample, Partitioner, Placement, encodes_integer, integer_key,
};
use headwater_serdes::{Part, RegistryClient, SubjectVersion, Version, topic_subject};
pub use placer::{Compaction, KeyPlacer, PlacedKeys, SEARCH_TIME, place_keys};
pub use ranges::{CONSUMER_SETTINGS, RangeReader, Ranges, shared_consumer, whole_ranges};
pub use sample::{SAMPLE_TIMEOUT, SampledEnds, sample_keys};
pub use search::LiveKeys;
pub use times::{end_of_times, next_in_times};

/// The latest schema of a topic's keys or values, by the default subject name strategy.
pub async fn latest_schema(
    registry: &RegistryClient,
    topic: &str,
    part: Part,
) -> headwater_serdes::Result<Option<SubjectVersion>> {
    match registry.version(&topic_subject(topic, part), Version::Latest).await {
        Err(error) if error.is_not_found() => Ok(None),
        outcome => outcome.map(Some),
    }
}
