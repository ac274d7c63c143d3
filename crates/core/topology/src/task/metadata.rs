//! The metadata string committed with a task's offset: the Base64 of a format version, the
//! partition's stream time, and named integers that operators persist.
//!
//! The offset metadata format is that of Kafka Streams, which ignores the extra bytes that a
//! Headwater runtime appends.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::dataflow::WatermarkKind;
use crate::reader::{Reader, put_nullable};

const VERSION: u8 = 2;

/// The name of the offset metadata entry that holds the task's watermark for closing windows.
pub(super) const WATERMARK: &str = "headwater:watermark";
/// The offset metadata key for the timestamp of the earliest record that the task buffers to align
/// join inputs by time.
pub(super) const EARLIEST_HELD: &str = "headwater:held";
/// The timestamp of the earliest record that waits for a partner in an outer join of streams.
pub(super) const EARLIEST_DELAYED: &str = "headwater:delayed";
/// The watermark of the operators after such a join, if it is earlier than [`WATERMARK`].
pub(super) const DELAYED_WATERMARK: &str = "headwater:delayed-watermark";
/// The time that closes windows while the task's stream time is ahead of the clock.
pub(super) const CAPPED_TIME: &str = "headwater:capped";

/// What precedes a warning's text in the name of its entry, whose value is a time.
const WARNING_PREFIX: &str = "headwater:warning:";
/// The limit for a task's warnings, which keeps its metadata within the default
/// `offset.metadata.max.bytes`. Above it, the oldest ones become [`OTHER_WARNINGS`].
const MAX_WARNINGS_BYTES: usize = 900;
const MAX_WARNING_BYTES: usize = 300;
const OTHER_WARNINGS: &str = "There are further warnings.";
/// The size of an entry without its name: the name's length, and the number.
const ENTRY_BYTES: usize = size_of::<i32>() + size_of::<i64>();

/// How an input topic has lost records, so that a task's results no longer follow from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum InputLoss {
    /// The log was truncated below the task's position.
    Truncated,
    /// Records were deleted before the task had read them.
    Deleted,
}

impl InputLoss {
    /// What precedes the topic in the name of the metadata entry, whose value is an offset.
    pub(super) fn prefix(self) -> &'static str {
        match self {
            InputLoss::Truncated => "headwater:truncated:",
            InputLoss::Deleted => "headwater:deleted:",
        }
    }
}

/// The decoded metadata of a committed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetMetadata {
    /// The largest record timestamp in the partition before the committed offset, or −1 if there is
    /// none.
    pub partition_time: i64,
    /// The extra bytes that the runtime passed to
    /// [`Task::offset_metadata`](super::Task::offset_metadata).
    pub extension: Vec<u8>,
    pub(super) operators: BTreeMap<String, i64>,
}

pub(super) fn encode(
    partition_time: i64,
    operators: &BTreeMap<String, i64>,
    extension: &[u8],
) -> String {
    let mut bytes = vec![VERSION];
    bytes.extend_from_slice(&partition_time.to_be_bytes());
    if !operators.is_empty() || !extension.is_empty() {
        bytes.extend_from_slice(&(operators.len() as i32).to_be_bytes());
    }
    for (name, number) in operators {
        put_nullable(&mut bytes, Some(name.as_bytes()));
        bytes.extend_from_slice(&number.to_be_bytes());
    }
    bytes.extend_from_slice(extension);
    STANDARD.encode(bytes)
}

pub(super) fn note_warning(entries: &mut BTreeMap<String, i64>, text: &str, time_ms: i64) {
    let (kept, rest) = text.split_at(text.floor_char_boundary(MAX_WARNING_BYTES));
    let name = [WARNING_PREFIX, kept, if rest.is_empty() { "" } else { "…" }].concat();
    raise(entries, name, time_ms);

    while let Some((oldest, time_ms)) = excess_warning(entries) {
        entries.remove(&oldest);
        raise(entries, [WARNING_PREFIX, OTHER_WARNINGS].concat(), time_ms);
    }
}

fn raise(entries: &mut BTreeMap<String, i64>, name: String, number: i64) {
    let kept = entries.entry(name).or_insert(number);
    *kept = number.max(*kept);
}

/// The entry of the oldest warning, if the warnings exceed their limit.
fn excess_warning(entries: &BTreeMap<String, i64>) -> Option<(String, i64)> {
    let warnings = entries.iter().filter(|(name, _)| {
        name.strip_prefix(WARNING_PREFIX).is_some_and(|text| text != OTHER_WARNINGS)
    });
    let bytes: usize = warnings.clone().map(|(name, _)| name.len() + ENTRY_BYTES).sum();
    let (name, time_ms) = warnings.min_by_key(|(_, time_ms)| **time_ms)?;
    (bytes > MAX_WARNINGS_BYTES).then(|| (name.clone(), *time_ms))
}

impl OffsetMetadata {
    /// Decodes a committed offset's metadata; `None` for another format, such as the empty string
    /// after an offset reset.
    pub fn decode(metadata: &str) -> Option<OffsetMetadata> {
        let bytes = STANDARD.decode(metadata).ok()?;
        let mut reader = Reader(&bytes);
        reader.u8().filter(|version| (1..=VERSION).contains(version))?;
        let partition_time = reader.i64()?;
        let mut operators = BTreeMap::new();
        for _ in 0..reader.i32().unwrap_or(0) {
            operators.insert(String::from_utf8(reader.sized()?.to_vec()).ok()?, reader.i64()?);
        }
        Some(OffsetMetadata { partition_time, extension: reader.0.to_vec(), operators })
    }

    /// The input topics that have lost records in this way since the task first ran.
    pub fn topics_with_loss(&self, loss: InputLoss) -> impl Iterator<Item = &str> {
        self.operators.keys().filter_map(move |name| name.strip_prefix(loss.prefix()))
    }

    /// The texts given to [`Task::note_warning`](super::Task::note_warning) since the task first
    /// ran, each with its latest time. A shortened text ends with an ellipsis.
    #[doc(hidden)]
    pub fn warnings(&self) -> impl Iterator<Item = (&str, i64)> {
        (self.operators.iter())
            .filter_map(|(name, time_ms)| Some((name.strip_prefix(WARNING_PREFIX)?, *time_ms)))
    }

    /// Returns the upper limit for the event-time watermark of downstream tasks, which must not
    /// pass records that this task has read but not yet emitted.
    pub fn watermark_limit(&self, kind: WatermarkKind) -> i64 {
        let own = self.operators.get(WATERMARK).filter(|_| kind == WatermarkKind::Windows);
        self.buffer_limit(kind).min(own.copied().unwrap_or(i64::MAX))
    }

    /// Like [`OffsetMetadata::watermark_limit`], but only for the records that the task buffers.
    /// It suffices for a reader that gets no results of the task's windowed aggregations.
    pub fn buffer_limit(&self, kind: WatermarkKind) -> i64 {
        // Delayed records do not hold an alignment back, because it would then also hold the join's
        // matches, even after the input has ended.
        let delayed =
            self.operators.get(EARLIEST_DELAYED).filter(|_| kind == WatermarkKind::Windows);
        let earliest = self.operators.get(EARLIEST_HELD).into_iter().chain(delayed).min();
        earliest.map_or(i64::MAX, |time| time.saturating_sub(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_warning_has_its_latest_time() {
        let stored = "AgAAAAAAAAAJAAAAAQAAABZoZWFkd2F0ZXI6d2FybmluZzpPZGQuAAAAAAAAAAc=";
        let mut entries = BTreeMap::new();
        for time_ms in [5, 7, 6] {
            note_warning(&mut entries, "Odd.", time_ms);
        }

        assert_eq!(encode(9, &entries, &[]), stored);
        let metadata = OffsetMetadata::decode(stored).expect("valid");
        assert_eq!(Vec::from_iter(metadata.warnings()), [("Odd.", 7)]);
    }

    #[test]
    fn warnings_take_a_third_of_the_default_metadata_limit_at_most() {
        for length in [0, 40, 149, 5_000] {
            let mut entries = BTreeMap::new();
            for number in 0..100 {
                note_warning(&mut entries, &format!("{number}{}", "é".repeat(length)), number);
            }

            let stored = encode(0, &entries, &[]);
            assert!(stored.len() < 4_096 / 3, "{length}");
            let metadata = OffsetMetadata::decode(&stored).expect("valid");
            assert!(metadata.warnings().any(|it| it.0.starts_with("99")), "{length}");
            assert!(metadata.warnings().any(|it| it.0 == OTHER_WARNINGS), "{length}");
        }
    }

    #[test]
    fn stored_losses_name_their_topics() {
        let stored = "AgAAAAAAAAAJAAAAAgAAABNoZWFkd2F0ZXI6ZGVsZXRlZDphAAAAAAAAAAMA\
                      AAAVaGVhZHdhdGVyOnRydW5jYXRlZDpiAAAAAAAAAAU=";
        let metadata = OffsetMetadata::decode(stored).expect("valid");
        let topics = |loss| metadata.topics_with_loss(loss).collect::<Vec<_>>();
        assert_eq!([InputLoss::Deleted, InputLoss::Truncated].map(topics), [["a"], ["b"]]);
    }
}
