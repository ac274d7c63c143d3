//! The summary report of a redrive. Its size does not grow with the number of dead letters.

use std::collections::BTreeMap;

use headwater_client::Error;
use serde::Serialize;

use crate::letter::Letter;

/// The maximum number of rows in the redrive report, which has one row per failure cause and source
/// topic. Any further combinations are summed in a single row.
const MAX_CAUSES: usize = 200;
const OTHER_CAUSES: &str = "(other causes)";
const MAX_TEXT_BYTES: usize = 300;

/// The progress of a redrive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of offsets read so far from the dead-letter topic, out of `total_offsets`.
    pub read_offsets: u64,
    pub total_offsets: u64,
    /// The number of redriven records whose transactions have committed.
    pub sent: u64,
}

/// The result of a redrive or its preview.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Report {
    /// The number of dead letters that an earlier redrive has sent.
    pub already_sent: u64,
    /// The number of dead letters that the filters exclude.
    pub filtered_out: u64,
    /// The number of dead letters selected for sending.
    pub selected: u64,
    /// The number of dead letters that this redrive has sent.
    pub sent: u64,
    /// The counts of selected and skipped dead letters by failure cause and source, the most
    /// frequent first.
    pub causes: Vec<Cause>,
    pub skipped: Vec<Skipped>,
    pub targets: Vec<Target>,
    /// The number of selected dead letters whose original record is fetched by offset without
    /// verification, because the dead letter has no data to compare with that record.
    pub unverified: u64,
    /// The number of share group dead letters that are redriven without the original headers,
    /// because the original record is no longer in the source topic.
    pub without_headers: u64,
    /// An example of the redrive's edits: the first record value that they changed.
    pub edit_example: Option<EditExample>,
    /// Whether the redrive reached the end of the dead-letter topic.
    pub is_complete: bool,
    /// The offset up to which each partition of the dead-letter topic was read.
    pub end_offsets: BTreeMap<i32, i64>,
}

/// The dead letters with one cause from one source topic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Cause {
    /// The cause of the failure; empty if the dead letters name none.
    pub cause: String,
    pub source: Option<String>,
    /// The error message of the first dead letter with this cause.
    pub message: String,
    pub letters: u64,
    pub oldest_ms: i64,
    pub newest_ms: i64,
}

/// Why a dead letter that matches the filters is not redriven. A later redrive considers it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SkipReason {
    FailedAgain,
    NoSource,
    UnknownTopic,
    ProtectedTopic,
    NotAuthorized,
    RecordGone,
    NoKey,
    CannotEdit,
    FilterTooCostly,
    Rejected,
    Unidentified,
    MaybeSent,
}

/// The dead letters that are skipped for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Skipped {
    pub reason: SkipReason,
    pub letters: u64,
    /// The position and error message of the first skipped dead letter.
    pub partition: i32,
    pub offset: i64,
    pub message: String,
}

/// A topic to which a redrive sends dead letters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Target {
    pub topic: String,
    pub records: u64,
    /// Whether the topic is compacted; `None` if its settings may not be read.
    pub is_compacted: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct EditExample {
    pub before: String,
    pub after: String,
}

/// Why a dead letter is not resent.
#[derive(Debug)]
pub(crate) enum NotSent {
    FilteredOut,
    Skipped(SkipReason, String),
    /// The dead letter was not resent because of an error that aborts the whole redrive.
    Failed(Error),
}

impl From<Error> for NotSent {
    fn from(error: Error) -> Self {
        Self::Failed(error)
    }
}

pub(crate) fn shortened(text: &str) -> String {
    let end = text.floor_char_boundary(MAX_TEXT_BYTES);
    format!("{}{}", &text[..end], if end < text.len() { "…" } else { "" })
}

impl Report {
    /// Warnings about the selected dead letters, as sentences.
    pub fn warnings(&self) -> Vec<String> {
        let counts = [
            (
                self.unverified,
                "Letters that name their record only by its offset, which is wrong if the source \
                 topic was restored or recreated since",
            ),
            (
                self.without_headers,
                "Records that lose their headers, because the source topic no longer has them and \
                 a share group copies none",
            ),
        ];
        counts
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, what)| format!("{what}: {count}."))
            .collect()
    }

    /// The report as one JSON object.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("all keys are strings or numbers")
    }

    pub(crate) fn count_cause(&mut self, letter: &Letter<'_>) {
        let find = |causes: &[Cause], (cause, source): (&str, Option<&str>)| {
            causes.iter().position(|row| row.cause == cause && row.source.as_deref() == source)
        };
        let mut key = (letter.cause.as_str(), letter.topic);
        let timestamp = letter.record.timestamp;
        if self.causes.len() >= MAX_CAUSES && find(&self.causes, key).is_none() {
            key = (OTHER_CAUSES, None);
        }
        let index = find(&self.causes, key).unwrap_or_else(|| {
            self.causes.push(Cause {
                cause: key.0.to_owned(),
                source: key.1.map(str::to_owned),
                message: shortened(&letter.message),
                letters: 0,
                oldest_ms: timestamp,
                newest_ms: timestamp,
            });
            self.causes.len() - 1
        });
        let row = &mut self.causes[index];
        row.letters += 1;
        (row.oldest_ms, row.newest_ms) =
            (row.oldest_ms.min(timestamp), row.newest_ms.max(timestamp));
    }

    pub(crate) fn count_skipped(
        &mut self,
        (partition, offset): (i32, i64),
        reason: SkipReason,
        message: &str,
    ) {
        match self.skipped.iter_mut().find(|row| row.reason == reason) {
            Some(row) => row.letters += 1,
            None => self.skipped.push(Skipped {
                reason,
                letters: 1,
                partition,
                offset,
                message: shortened(message),
            }),
        }
    }

    pub(crate) fn count_selected(&mut self, topic: &str, is_compacted: Option<bool>) {
        self.selected += 1;
        match self.targets.binary_search_by(|row| row.topic.as_str().cmp(topic)) {
            Ok(index) => self.targets[index].records += 1,
            Err(index) => self
                .targets
                .insert(index, Target { topic: topic.to_owned(), records: 1, is_compacted }),
        }
    }

    /// Sorts the report's causes and skip reasons, so that their order does not depend on which
    /// partition was fetched first.
    pub(crate) fn sort(&mut self) {
        self.causes.sort_by(|a, b| {
            (b.letters, &a.cause, &a.source).cmp(&(a.letters, &b.cause, &b.source))
        });
        self.skipped.sort_by_key(|row| row.reason as u8);
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::shared::ConsumerRecord;

    use super::*;

    #[test]
    fn many_different_causes_are_all_counted_in_a_bounded_number_of_rows() {
        let mut report = Report::default();
        let record = ConsumerRecord::default();
        for number in 0..3 * MAX_CAUSES {
            let mut letter = Letter::parse(&record);
            letter.cause = number.to_string();
            report.count_cause(&letter);
        }
        report.sort();
        assert_eq!(report.causes.len(), MAX_CAUSES + 1);
        assert_eq!(
            (&*report.causes[0].cause, report.causes[0].letters),
            (OTHER_CAUSES, 2 * MAX_CAUSES as u64)
        );
    }
}
