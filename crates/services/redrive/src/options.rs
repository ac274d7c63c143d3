//! The options of a redrive: which dead letters it selects, and how it resends them.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use headwater_filter::Filter;
use headwater_serdes::RegistryClient;

use crate::Edit;
use crate::letter::Letter;

/// The options of a redrive. The default selects every dead letter that was not sent yet, and sends
/// it unchanged.
#[derive(Default)]
pub struct Options {
    /// Selects only dead letters whose cause or message contains this text, ignoring case.
    pub cause: Option<String>,
    /// Selects only dead letters from this source topic.
    pub source: Option<String>,
    /// Selects only dead letters with this timestamp or a later one.
    pub since_ms: Option<i64>,
    /// Selects only dead letters before this timestamp.
    pub until_ms: Option<i64>,
    /// Selects only dead letters that match all these filters. The filters see the original
    /// record's key and value, and the dead letter's headers, partition, offset and timestamp.
    pub filters: Vec<Filter>,
    /// Limits the redrive to dead letters below these offsets, by partition. Pass the
    /// [`crate::Report::end_offsets`] of an earlier preview run.
    pub end_offsets: Option<BTreeMap<i32, i64>>,
    /// The redrive ends after selecting this many dead letters.
    pub max_letters: Option<u64>,
    /// The target topic for dead letters that name no source topic.
    pub to: Option<String>,
    /// Whether all dead letters go to the topic `to`, even those that name a source topic.
    pub ignores_source: bool,
    /// The maximum number of times that a dead letter may already have been resent and still be
    /// resent again. With 0, a record that failed again after being resent is skipped.
    pub earlier_redrives: u32,
    /// Applies to dead letters that hold only the failed record's offset: whether to resend the
    /// record now at that offset, even if it may not be the one that failed.
    pub trusts_offsets: bool,
    /// Whether to also resend dead letters that may already have been redriven before their topic
    /// was restored from a backup.
    pub allows_duplicates: bool,
    /// The edits that are applied, in order, to each record before it is resent.
    pub edits: Vec<Edit>,
    /// Records keep their original timestamp instead of getting the current time.
    pub keeps_timestamps: bool,
    /// The maximum number of records sent per second.
    pub rate: Option<NonZeroU32>,
    /// The schema registry client. If it is set, keys and values that have a schema id are decoded
    /// to JSON for filters and edits.
    pub registry: Option<RegistryClient>,
}

impl Options {
    /// Whether a dead letter passes the time, source topic and cause filters, which need only its
    /// headers and timestamp.
    pub(crate) fn selects(&self, letter: &Letter<'_>) -> bool {
        let timestamp = letter.record.timestamp;
        let has_cause = |wanted: &String| {
            let wanted = wanted.to_lowercase();
            [&letter.cause, &letter.message]
                .iter()
                .any(|text| text.to_lowercase().contains(&wanted))
        };
        self.since_ms.is_none_or(|since| timestamp >= since)
            && self.until_ms.is_none_or(|until| timestamp < until)
            && self.source.as_deref().is_none_or(|source| letter.topic == Some(source))
            && self.cause.as_ref().is_none_or(has_cause)
    }
}
