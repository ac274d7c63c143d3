//! The metadata string committed with a task's offset: the Base64 of a format version, the
//! partition's stream time, and named integers that operators persist.
//!
//! The offset metadata format is that of Kafka Streams, which ignores the extra bytes that a
//! Headwater runtime appends.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::dataflow::{COUNTER_PREFIX, WatermarkKind};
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

/// What precedes an input's index in the name of the entry for [`Task::caught_up_ms`](super::Task).
pub(super) const CAUGHT_UP_PREFIX: &str = "headwater:caught-up:";

/// What precedes the name of a [`Task::cut_note`](super::Task::cut_note).
pub(super) const CUT_PREFIX: &str = "headwater:cut:";
/// The name of the cut note that is 1 if the commit is between two cuts, and 0 if it is at one.
pub const SPLIT_NOTE: &str = "split";

/// The beginning of a warning's entry, whose value is a time. `[code] `, or `[code!] ` for a severe
/// warning, and then the text follow. A stored entry may have only the text.
const WARNING_PREFIX: &str = "headwater:warning:";
/// The limit for a task's warnings, which keeps its metadata within the default
/// `offset.metadata.max.bytes`. Above it, the oldest ones become [`OTHER_WARNINGS`], the severe
/// ones last.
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
    /// Compaction removed records that the task had left unread for longer than the topic keeps
    /// tombstones.
    Compacted,
}

impl InputLoss {
    /// What precedes the topic in the name of the metadata entry, whose value is an offset.
    pub(super) fn prefix(self) -> &'static str {
        match self {
            InputLoss::Truncated => "headwater:truncated:",
            InputLoss::Deleted => "headwater:deleted:",
            InputLoss::Compacted => "headwater:compacted:",
        }
    }
}

/// A warning about an application's results, which is committed with its offsets.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedWarning {
    /// Empty for a warning that was stored without a code.
    pub code: String,
    /// A severe warning is never displaced by one that is not.
    pub is_severe: bool,
    pub text: String,
    pub time_ms: i64,
}

impl CommittedWarning {
    /// What is stored of a text. A shortened one ends with an ellipsis.
    pub fn shorten(text: &str) -> String {
        let (kept, rest) = text.split_at(text.floor_char_boundary(MAX_WARNING_BYTES));
        [kept, if rest.is_empty() { "" } else { "…" }].concat()
    }

    fn of_entry(name: &str, time_ms: i64) -> Option<CommittedWarning> {
        let stored = name.strip_prefix(WARNING_PREFIX)?;
        let tagged = stored.strip_prefix('[').and_then(|rest| rest.split_once("] "));
        let (tag, text) = tagged.unwrap_or(("", stored));
        Some(CommittedWarning {
            code: tag.trim_end_matches('!').to_owned(),
            is_severe: tag.ends_with('!'),
            text: text.to_owned(),
            time_ms,
        })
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

pub(super) fn note_warning(entries: &mut BTreeMap<String, i64>, warning: &CommittedWarning) {
    let text = CommittedWarning::shorten(&warning.text);
    let mark = if warning.is_severe { "!" } else { "" };

    // The same warning may have been stored without its code.
    entries.remove(&[WARNING_PREFIX, &text].concat());
    raise(entries, format!("{WARNING_PREFIX}[{}{mark}] {text}", warning.code), warning.time_ms);

    while let Some((oldest, time_ms)) = excess_warning(entries) {
        entries.remove(&oldest);
        raise(entries, [WARNING_PREFIX, OTHER_WARNINGS].concat(), time_ms);
    }
}

fn raise(entries: &mut BTreeMap<String, i64>, name: String, number: i64) {
    let kept = entries.entry(name).or_insert(number);
    *kept = number.max(*kept);
}

/// The entry to remove first, if the warnings exceed their limit.
fn excess_warning(entries: &BTreeMap<String, i64>) -> Option<(String, i64)> {
    let warnings = entries.iter().filter(|(name, _)| {
        name.strip_prefix(WARNING_PREFIX).is_some_and(|text| text != OTHER_WARNINGS)
    });
    let bytes: usize = warnings.clone().map(|(name, _)| name.len() + ENTRY_BYTES).sum();
    if bytes <= MAX_WARNINGS_BYTES {
        return None;
    }

    let (name, time_ms) = warnings.min_by_key(|(name, time_ms)| {
        CommittedWarning::of_entry(name, **time_ms).map(|it| (it.is_severe, it.time_ms))
    })?;
    Some((name.clone(), *time_ms))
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
        self.losses(loss).map(|(topic, _)| topic)
    }

    /// Like [`OffsetMetadata::topics_with_loss`], with the offset of each topic's last loss.
    #[doc(hidden)]
    pub fn losses(&self, loss: InputLoss) -> impl Iterator<Item = (&str, i64)> {
        self.entries(loss.prefix())
    }

    /// The warnings given to [`Task::note_warning`](super::Task::note_warning) since the task first
    /// ran, each with its latest time.
    #[doc(hidden)]
    pub fn warnings(&self) -> impl Iterator<Item = CommittedWarning> {
        self.operators.iter().filter_map(|(name, ms)| CommittedWarning::of_entry(name, *ms))
    }

    /// Whether a task that follows cuts has committed part of a transaction of its source.
    #[doc(hidden)]
    pub fn is_between_cuts(&self) -> bool {
        self.entries(CUT_PREFIX).any(|(name, number)| name == SPLIT_NOTE && number != 0)
    }

    /// The task's counters that are above zero. Each name ends with the task's partition.
    #[doc(hidden)]
    pub fn counters(&self) -> impl Iterator<Item = (&str, u64)> {
        self.entries(COUNTER_PREFIX).map(|(name, count)| (name, count.unsigned_abs()))
    }

    fn entries(&self, prefix: &'static str) -> impl Iterator<Item = (&str, i64)> {
        (self.operators.iter())
            .filter_map(move |(name, number)| Some((name.strip_prefix(prefix)?, *number)))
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

    fn warning(text: &str, is_severe: bool, time_ms: i64) -> CommittedWarning {
        CommittedWarning { code: "odd".to_owned(), is_severe, text: text.to_owned(), time_ms }
    }

    #[test]
    fn a_stored_warning_gets_its_code_and_has_its_latest_time() {
        let without_code = "AgAAAAAAAAAJAAAAAQAAABZoZWFkd2F0ZXI6d2FybmluZzpPZGQuAAAAAAAAAAc=";
        let mut metadata = OffsetMetadata::decode(without_code).expect("valid");
        let expected = CommittedWarning { code: String::new(), ..warning("Odd.", false, 7) };
        assert_eq!(Vec::from_iter(metadata.warnings()), [expected]);

        for time_ms in [5, 7, 6] {
            note_warning(&mut metadata.operators, &warning("Odd.", true, time_ms));
        }
        let stored = "AgAAAAAAAAAJAAAAAQAAAB1oZWFkd2F0ZXI6d2FybmluZzpbb2RkIV0gT2RkLgAAAAAAAAAH";
        assert_eq!(encode(9, &metadata.operators, &[]), stored);
        assert_eq!(Vec::from_iter(metadata.warnings()), [warning("Odd.", true, 7)]);
    }

    #[test]
    fn counters_and_the_entries_about_compaction_are_read_as_stored() {
        let stored = "AgAAAAAAAAAJAAAAAwAAABVoZWFkd2F0ZXI6Y2F1Z2h0LXVwOjAAAAAAAAAACAAAABVoZWFkd2\
                      F0ZXI6Y29tcGFjdGVkOmEAAAAAAAAAAwAAABNoZWFkd2F0ZXI6Y291bnQ6bjowAAAAAAAAAAI=";
        let metadata = OffsetMetadata::decode(stored).expect("valid");
        assert_eq!(Vec::from_iter(metadata.counters()), [("n:0", 2)]);
        assert_eq!(Vec::from_iter(metadata.losses(InputLoss::Compacted)), [("a", 3)]);
        assert_eq!(Vec::from_iter(metadata.entries(CAUGHT_UP_PREFIX)), [("0", 8)]);
    }

    #[test]
    fn warnings_take_a_third_of_the_default_metadata_limit_at_most() {
        for length in [0, 40, 149, 5_000] {
            let mut entries = BTreeMap::new();
            note_warning(&mut entries, &warning("Severe.", true, -1));
            for number in 0..100 {
                let text = format!("{number}{}", "é".repeat(length));
                note_warning(&mut entries, &warning(&text, false, number));
            }

            let stored = encode(0, &entries, &[]);
            assert!(stored.len() < 4_096 / 3, "{length}");
            let metadata = OffsetMetadata::decode(&stored).expect("valid");
            assert!(metadata.warnings().any(|it| it.text.starts_with("99")), "{length}");
            assert!(metadata.warnings().any(|it| it.is_severe), "{length}");
            assert!(metadata.warnings().any(|it| it.text == OTHER_WARNINGS), "{length}");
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
