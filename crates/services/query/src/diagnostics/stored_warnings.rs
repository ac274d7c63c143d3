//! The warnings that a persistent query commits with its offsets. Like the results that they are
//! about, they outlast a restart and are visible on every server.

use std::collections::BTreeMap;

use headwater_client::admin::CommittedOffset;
use headwater_sql::WarningCode;
use headwater_streams::topology::{CommittedWarning, OffsetMetadata};

use super::warnings::{QueryWarning, WarningCounts};

/// The time of a warning whose occurrences are not counted, such as one about ksqlDB's rules for
/// NULL.
const UNCOUNTED: i64 = -1;

/// The warnings of this server's instance of a query, for its next commit.
pub(crate) fn to_commit(counts: &WarningCounts) -> Vec<CommittedWarning> {
    let committed = |warning: QueryWarning| CommittedWarning {
        code: warning.code.name().to_owned(),
        is_severe: warning.is_damage(),
        text: warning.message,
        time_ms: warning.latest_ms.unwrap_or(UNCOUNTED),
    };
    counts.all().into_iter().map(committed).collect()
}

pub(crate) struct StoredWarnings(Vec<CommittedWarning>);

impl StoredWarnings {
    pub(crate) fn of<'a>(offsets: impl Iterator<Item = &'a CommittedOffset>) -> StoredWarnings {
        let mut warnings = Vec::new();
        for metadata in offsets.filter_map(|it| OffsetMetadata::decode(&it.metadata)) {
            warnings.extend(metadata.warnings());
        }
        StoredWarnings(warnings)
    }

    /// Each warning once, with its latest time. The `local` ones are those of this server, which
    /// have their whole texts and their counts.
    pub(crate) fn merge(self, local: Vec<QueryWarning>) -> Vec<QueryWarning> {
        let mut merged: BTreeMap<_, _> =
            local.into_iter().map(|it| (CommittedWarning::shorten(&it.message), it)).collect();

        for CommittedWarning { code, text, time_ms, .. } in self.0 {
            let warning =
                merged.entry(text).or_insert_with_key(|text| WarningCode::Other.with(text).into());
            if warning.code == WarningCode::Other {
                warning.code = code.into();
            }
            warning.latest_ms = warning.latest_ms.max((time_ms != UNCOUNTED).then_some(time_ms));
        }
        merged.into_values().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_is_shown_once_even_if_it_is_stored_shortened_or_without_a_code() {
        let long = "Long. ".repeat(99);
        let counts = WarningCounts::default();
        counts.add(WarningCode::NullLost, &long);

        let stored = [
            ("null-lost", long.as_str(), 5_000),
            ("", "Old.", 1_500),
            ("", "Repeated.", 1_000),
            ("integer-overflow", "Repeated.", 2_000),
            ("", "Uncounted.", UNCOUNTED),
        ];
        let stored = stored.map(|(code, text, time_ms)| CommittedWarning {
            code: code.to_owned(),
            is_severe: false,
            text: CommittedWarning::shorten(text),
            time_ms,
        });

        let merged = StoredWarnings(stored.into()).merge(counts.all());
        assert_eq!(
            Vec::from_iter(merged.iter().map(|it| format!("{} {it}", it.code.name()))),
            [
                format!("null-lost {long} Occurrences: 1.").as_str(),
                "other Old. Last occurrence: 1970-01-01T00:00:01Z.",
                "integer-overflow Repeated. Last occurrence: 1970-01-01T00:00:02Z.",
                "other Uncounted.",
            ]
        );
    }
}
