//! The warnings about a query's results. Each has a stable code, which determines its severity.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The results may be what their user wants, so the warning raises no alarm.
    Advice,
    /// A value is wrong, or input is lost. The query is reported as `query-inexact`.
    Damage,
}

macro_rules! codes {
    ($($(#[$comment:meta])* $code:ident = $name:literal, $severity:ident;)*) => {
        /// The kind of a warning. Its name is stored, and clients can rely on it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(from = "String", into = "&'static str")]
        pub enum WarningCode {
            $($(#[$comment])* $code,)*
        }

        impl WarningCode {
            pub const ALL: &[WarningCode] = &[$(WarningCode::$code),*];

            pub fn name(self) -> &'static str {
                match self {
                    $(WarningCode::$code => $name,)*
                }
            }

            pub fn severity(self) -> Severity {
                match self {
                    $(WarningCode::$code => Severity::$severity,)*
                }
            }
        }
    };
}

// `docs/reference/sql/server.md` explains each code.
codes! {
    IntegerOverflow = "integer-overflow", Damage;
    CollectionFull = "collection-full", Damage;
    RowLeftOut = "row-left-out", Damage;
    RowNotComputed = "row-not-computed", Damage;
    UnavailableValue = "unavailable-value", Damage;
    ColumnRemoved = "column-removed", Damage;
    SourceReplaced = "source-replaced", Damage;
    RecordsSkipped = "records-skipped", Damage;
    InputLost = "input-lost", Damage;
    TombstonesExpired = "tombstones-expired", Damage;

    ColumnMissing = "column-missing", Advice;
    ColumnMismatch = "column-mismatch", Advice;
    TimeTruncated = "time-truncated", Advice;
    NullLost = "null-lost", Advice;
    ExpressionFailed = "expression-failed", Advice;
    NonstandardResult = "nonstandard-result", Advice;
    EmptyGroups = "empty-groups", Advice;
    NullGroupKey = "null-group-key", Advice;
    LateTableRow = "late-table-row", Advice;
    TopicRetention = "topic-retention", Advice;
    OldResults = "old-results", Advice;
    OldPlan = "old-plan", Advice;
    TimingDependent = "timing-dependent", Advice;
    WriterAtLeastOnce = "writer-at-least-once", Advice;
    WriterStopped = "writer-stopped", Advice;
    WindowsWaiting = "windows-waiting", Advice;
    CheckFailed = "check-failed", Advice;
    /// A warning that was stored without a code, or with one that this build does not know.
    Other = "other", Advice;
}

impl From<String> for WarningCode {
    fn from(name: String) -> WarningCode {
        let known = WarningCode::ALL.iter().find(|code| code.name() == name);
        known.copied().unwrap_or(WarningCode::Other)
    }
}

impl From<WarningCode> for &'static str {
    fn from(code: WarningCode) -> &'static str {
        code.name()
    }
}

impl WarningCode {
    pub fn with(self, message: impl Into<String>) -> Warning {
        Warning { code: self, message: message.into() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Warning {
    pub code: WarningCode,
    /// Names the subject, such as a column or a topic, and the remedy. It quotes no data.
    pub message: String,
}
