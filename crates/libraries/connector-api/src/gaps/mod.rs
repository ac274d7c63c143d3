//! Gaps: stored reports that a topic or a destination may differ from its source.
//!
//! A task calls [`Context::report_gap`] no later than in the `poll` or `put` that passes the loss.
//! The worker stores the gap before the offsets of that call, and shows it until a repair or an
//! operator's acknowledgement ends it. Use [`Context::warn`] for anything that is only a guess.
//!
//! ```
//! use headwater_connector_api::gaps::{Gap, GapState, GapSubject, Repair, RepairOutcome};
//! use headwater_connector_api::{Context, FileAccess};
//!
//! let context = Context::new("shop", 0, FileAccess::Unrestricted);
//! let table = GapSubject::Table("public.orders".into());
//! let cause = "The column total of public.orders has a new type, which can change its values.";
//! let gap = Gap::new(table, "altered", cause).at("LSN 0/16B3748").repaired_by(Repair::Task);
//! context.report_gap(gap);
//!
//! // A test plays the worker through the ledger. This is what an operator's request does.
//! context.gap_ledger().request_repair(&context.gaps()[0].id);
//!
//! // The task asks for requests in each poll, and reports the outcome with the last records.
//! for request in context.take_repair_requests() {
//!     context.finish_repair(&request.id, request.revision, RepairOutcome::Repaired);
//! }
//! assert_eq!(context.gaps()[0].state, GapState::Repaired);
//! assert!(context.open_gaps().is_empty());
//! ```
//!
//! An operator requests a repair with `headwater connectors repair`. With the worker's connector
//! setting `gaps.auto.repair=true`, each gap that has a [`Repair`] is requested when it is stored.
//! That is the default for a source that captures [tables](crate::tables).
//!
//! [`Context::report_gap`]: crate::Context::report_gap
//! [`Context::warn`]: crate::Context::warn

pub mod kinds;
mod ledger;

use std::fmt;

use crate::offsets::Fields;
pub use ledger::{FinishedRepair, GapLedger, MAX_GAPS};

/// The flag in a gap's details that says that the connector has itself seen the cause of any number
/// of missing rows, such as a dropped table. Later occurrences of an open gap keep it. The repair may
/// then delete as much as a TRUNCATE would.
pub const EXPLAINS_DELETES: &str = "explains_deletes";
/// The field of a gap's details that has the digest of its fingerprint.
const FINGERPRINT: &str = "fingerprint";

/// What may differ from its source.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GapSubject {
    /// A table or collection, by its qualified name.
    Table(String),
    /// A Kafka topic.
    Topic(String),
    /// Anything else that has a name, such as a file or an index.
    Resource(String),
    /// Everything that the connector copies.
    Connector,
}

impl GapSubject {
    /// `table`, `topic`, `resource` or `connector`.
    #[must_use]
    pub fn type_name(&self) -> &'static str {
        match self {
            Self::Table(_) => "table",
            Self::Topic(_) => "topic",
            Self::Resource(_) => "resource",
            Self::Connector => "connector",
        }
    }

    /// The name of the table, topic or resource; empty for the whole connector.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Self::Table(name) | Self::Topic(name) | Self::Resource(name) => name,
            Self::Connector => "",
        }
    }
}

/// What carries out the requested repair of a gap.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Repair {
    /// Nothing does. An operator follows [`Gap::remedy`], and then acknowledges the gap.
    #[default]
    Manual,
    /// The task does, for example by a snapshot. It receives the request from
    /// [`Context::take_repair_requests`](crate::Context::take_repair_requests).
    Task,
    /// The worker does, with the connector's [tables](crate::tables). For a source it compares the
    /// gap's subject, and writes the differing rows and deletes. A sink's gap ends when a
    /// verification finds no difference.
    Verification,
}

/// How a task's repair has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RepairOutcome {
    /// Nothing differs any more, so the gap ends.
    Repaired,
    /// The task has done its part, and the worker continues with [`Repair::Verification`]. A
    /// snapshot needs this if rows may have been deleted.
    NeedsVerification,
    /// The gap stays open, and the status shows this reason.
    Failed(String),
}

/// A task's report that data may be missing, outdated or left over.
///
/// Reports with the same subject and kind are one gap. A report that repeats the gap's latest cause
/// and position changes nothing, so a replayed event or a repeated check does not reopen an
/// acknowledged gap. Any other report is a new occurrence, which does. A
/// [fingerprint](Self::with_fingerprint) takes the place of the cause, and the lasting conditions among
/// the [`kinds`] need none, so that their sentences can change between releases.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gap {
    /// What may differ.
    pub subject: GapSubject,
    /// A short code for the cause that stays the same in later releases, such as `truncated`.
    pub kind: String,
    /// Full sentences that name the subject, what happened to it, and what may differ.
    pub cause: String,
    /// Where the loss is in the source, such as `LSN 0/16B3748`. Leave it empty only for a lasting
    /// condition, because it distinguishes a new loss from one that was acknowledged.
    pub position: String,
    /// Full sentences that tell an operator what to do. The worker adds the commands that repair
    /// and acknowledge the gap.
    pub remedy: String,
    /// What carries out a requested repair.
    pub repair: Repair,
    /// What the task needs for its repair. It is stored and not shown, and should be small.
    pub details: Fields,
}

impl Gap {
    /// A gap without a position or a remedy, which only an acknowledgement ends.
    #[must_use]
    pub fn new(subject: GapSubject, kind: &str, cause: impl Into<String>) -> Self {
        Self {
            subject,
            kind: kind.to_owned(),
            cause: cause.into(),
            position: String::new(),
            remedy: String::new(),
            repair: Repair::Manual,
            details: Fields::new(),
        }
    }

    /// Sets the [position](Self::position).
    #[must_use]
    pub fn at(self, position: impl fmt::Display) -> Self {
        Self { position: position.to_string(), ..self }
    }

    /// Sets the [remedy](Self::remedy).
    #[must_use]
    pub fn with_remedy(self, remedy: impl Into<String>) -> Self {
        Self { remedy: remedy.into(), ..self }
    }

    /// Sets what carries out a requested [repair](Self::repair).
    #[must_use]
    pub fn repaired_by(self, repair: Repair) -> Self {
        Self { repair, ..self }
    }

    /// Sets the [details](Self::details).
    #[must_use]
    pub fn with_details(self, details: Fields) -> Self {
        Self { details, ..self }
    }

    /// Adds the facts that distinguish this report from others of its gap, such as the names of
    /// columns, to the [details](Self::details).
    #[must_use]
    pub fn with_fingerprint(self, facts: &str) -> Self {
        Self { details: self.details.with(FINGERPRINT, digest(&[facts])), ..self }
    }

    /// Whether this report describes the same loss as an earlier one of its gap.
    fn repeats(&self, earlier: &Self) -> bool {
        let has_same_facts = match [self, earlier].map(|it| it.details.text(FINGERPRINT)) {
            [Some(new), Some(old)] => new == old,
            [None, _] if kinds::is_condition(self) => true,
            _ => self.cause == earlier.cause,
        };
        has_same_facts && self.position == earlier.position
    }

    /// The gap's id within its connector, which depends only on its subject and kind.
    #[must_use]
    pub fn id(&self) -> String {
        digest(&[self.subject.type_name(), self.subject.name(), &self.kind])
    }

    /// Whether the gap says only that a newly captured table has still to be read.
    pub(crate) fn is_of_added_table(&self) -> bool {
        [kinds::UNREAD_ROWS, kinds::LATE_TABLE].contains(&&*self.kind)
            && self.repair != Repair::Manual
    }

    /// The cause, followed by the remedy.
    #[must_use]
    pub fn message(&self) -> String {
        match self.remedy.is_empty() {
            true => self.cause.clone(),
            false => format!("{} {}", self.cause, self.remedy),
        }
    }
}

/// Whether a gap has ended, and how.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GapState {
    /// Nothing has been done about the latest occurrence, or its repair has failed.
    Open,
    /// The gap is still open, and its repair is requested or running.
    Repairing,
    /// An operator has accepted the difference, or removed it by other means.
    Acknowledged,
    /// A repair has removed the difference.
    Repaired,
}

impl GapState {
    /// Whether data may still differ without an operator having accepted that.
    #[must_use]
    pub fn is_open(self) -> bool {
        matches!(self, Self::Open | Self::Repairing)
    }
}

/// A gap with its history, as the worker stores it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoredGap {
    /// The gap's [id](Gap::id).
    pub id: String,
    /// The latest report.
    pub gap: Gap,
    /// Whether the gap has ended.
    pub state: GapState,
    /// Identifies the latest occurrence, and grows with each. A repair ends only the revision for
    /// which it began, so a task that resumes repairs keeps it in its source offset. It is the time
    /// of the occurrence in milliseconds, unless the clock has gone back.
    pub revision: i64,
    /// The number of occurrences since the gap was opened.
    pub occurrences: u64,
    /// The position of the first of those occurrences.
    pub first_position: String,
    /// The time of the first of those occurrences.
    pub opened_ms: i64,
    /// The task that reported the latest occurrence, and that receives requests for its repair.
    pub task: u32,
    /// Why the last repair has failed.
    pub repair_error: Option<String>,
}

impl StoredGap {
    /// The first occurrence of a gap.
    #[must_use]
    pub fn new(gap: Gap, task: u32, now_ms: i64) -> Self {
        Self {
            id: gap.id(),
            state: GapState::Open,
            revision: now_ms,
            occurrences: 1,
            first_position: gap.position.clone(),
            opened_ms: now_ms,
            task,
            repair_error: None,
            gap,
        }
    }

    /// Whether the gap stands for the first snapshot of an added table, and that has not failed.
    #[must_use]
    pub fn awaits_first_snapshot(&self) -> bool {
        self.gap.is_of_added_table() && self.repair_error.is_none()
    }

    /// Applies the outcome of a repair of this revision.
    pub fn finish_repair(&mut self, outcome: &RepairOutcome) {
        (self.state, self.repair_error) = match outcome {
            RepairOutcome::Repaired => (GapState::Repaired, None),
            // A repair that fails or continues does not undo an acknowledgement.
            _ if !self.state.is_open() => return,
            RepairOutcome::NeedsVerification => {
                self.gap.repair = Repair::Verification;
                (GapState::Repairing, None)
            }
            RepairOutcome::Failed(reason) => (GapState::Open, Some(reason.clone())),
        };
    }
}

/// The upper 48 bits of the FNV-1a hash of `parts`, in hexadecimal. Ids are stored, so this
/// function must not change.
pub(crate) fn digest(parts: &[&str]) -> String {
    // The byte 0xFF ends each part, because no UTF-8 text contains it.
    let bytes = parts.iter().flat_map(|part| part.bytes().chain([0xFF]));
    let hash = bytes.fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    format!("{:012x}", hash >> 16)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_sentence_is_no_new_occurrence_of_a_lasting_condition() {
        let gap = |kind, cause| Gap::new(GapSubject::Connector, kind, cause);
        let columns = |cause, names| gap(kinds::GENERATED_COLUMNS, cause).with_fingerprint(names);

        assert!(gap(kinds::PARTIAL_KEY, "new").repeats(&gap(kinds::PARTIAL_KEY, "old")));
        assert!(!gap("custom", "new").repeats(&gap("custom", "old")));
        assert!(columns("new", "a").repeats(&columns("old", "a")));
        assert!(!columns("old", "a, b").repeats(&columns("old", "a")));

        // A stored gap may have no fingerprint.
        assert!(columns("old", "a").repeats(&gap(kinds::GENERATED_COLUMNS, "old")));
        assert!(!columns("new", "a, b").repeats(&gap(kinds::GENERATED_COLUMNS, "old")));
    }

    #[test]
    fn a_digest_depends_on_where_its_parts_end() {
        assert_ne!(digest(&["ab", "c"]), digest(&["a", "bc"]));
    }
}
