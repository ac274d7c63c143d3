//! The warnings that a persistent query commits with its offsets. Like the results that they are
//! about, they outlast a restart and are visible on every server.
//!
//! They are no problems of the platform's report, because several also occur while the results are
//! right, such as that about a column which older records lack.

use std::collections::BTreeMap;

use headwater_streams::topology::OffsetMetadata;
use jiff::Timestamp;

use super::offsets::CommittedOffsets;
use crate::engine::QueryHost;
use crate::mutex::lock;

/// The time of a warning whose occurrences are not counted, such as one about ksqlDB's rules for
/// NULL.
const UNCOUNTED: i64 = -1;

/// The warnings of this server's instance of a query, for its next commit.
pub(super) fn to_commit(host: &QueryHost) -> Vec<(String, i64)> {
    let mut warnings = host.warning_counts.times();
    warnings.extend(lock(&host.diagnostics).warnings.iter().map(|it| (it.clone(), UNCOUNTED)));
    warnings
}

/// The texts of a query's warnings, each with the time of its last occurrence.
pub(crate) struct StoredWarnings(BTreeMap<String, i64>);

impl StoredWarnings {
    pub(crate) fn of(offsets: &CommittedOffsets) -> StoredWarnings {
        let mut warnings = BTreeMap::new();
        for metadata in offsets.values().filter_map(|it| OffsetMetadata::decode(&it.metadata)) {
            for (text, time_ms) in metadata.warnings() {
                let latest = warnings.entry(text.to_owned()).or_insert(time_ms);
                *latest = time_ms.max(*latest);
            }
        }
        StoredWarnings(warnings)
    }

    pub(crate) fn has_counted(&self) -> bool {
        self.0.values().any(|time_ms| *time_ms != UNCOUNTED)
    }

    /// The warnings that are not among `shown`, with their times.
    pub(super) fn other_than(&self, shown: &[String]) -> Vec<String> {
        let is_shown =
            |text: &str| shown.iter().any(|it| it.starts_with(text.trim_end_matches('…')));

        (self.0.iter().filter(|(text, _)| !is_shown(text)))
            .map(|(text, &time_ms)| match Timestamp::from_millisecond(time_ms) {
                Ok(time) if time_ms != UNCOUNTED => format!("{text} Last occurrence: {time:.0}."),
                _ => text.clone(),
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_is_shown_once_even_if_its_stored_text_is_shortened() {
        let warnings = [("New and lo…", 5_000_000), ("Old.", 1_500), ("Uncounted.", UNCOUNTED)];
        let stored = StoredWarnings(warnings.map(|(text, ms)| (text.to_owned(), ms)).into());

        assert_eq!(
            stored.other_than(&["New and long. Occurrences: 2.".to_owned()]),
            ["Old. Last occurrence: 1970-01-01T00:00:01Z.", "Uncounted."]
        );
    }
}
