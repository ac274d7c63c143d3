//! A finding, and the table of its codes.

use headwater_host::platform::{ProblemKind, RecordLocation};
use headwater_sql::{Collection, PersistentQuery, SourceOrSink};

use super::facts::{Skipped, Unknown};
use super::scope::Target;
use crate::api::FreshnessState;
use crate::diagnostics::warnings::QueryWarning;

pub(super) struct Finding<'a> {
    pub subject: Subject<'a>,
    pub reach: Reach<'a>,
    pub code: Code,
    pub severity: Severity,
    /// The kind under which the report has the finding, if it raises an alarm. Connect itself reports
    /// the errors and gaps of connectors.
    pub kind: Option<ProblemKind>,
    pub evidence: Evidence<'a>,
    /// Empty if the condition ends by itself, or if the evidence has the remedy.
    pub remedy: String,
}

#[derive(Clone, Copy)]
pub(super) enum Subject<'a> {
    Query(&'a PersistentQuery),
    Connector(&'a SourceOrSink),
}

/// Whose rows a finding concerns.
#[derive(Clone, Copy)]
pub(super) enum Reach<'a> {
    /// Everything that is computed from the subject's results.
    Downstream,
    /// One table of a source, and everything that is computed from it.
    Table(&'a Collection),
    Only(&'a Collection),
}

/// What a finding means for those rows, from the mildest to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    Advice,
    /// They are current, but some can be wrong or missing.
    Inexact,
    Behind,
    Building,
    Stopped,
}

impl Severity {
    pub(super) fn freshness(self) -> FreshnessState {
        match self {
            Severity::Advice | Severity::Inexact => FreshnessState::Current,
            Severity::Behind => FreshnessState::Behind,
            Severity::Building => FreshnessState::Building,
            Severity::Stopped => FreshnessState::Stopped,
        }
    }
}

pub(super) enum Evidence<'a> {
    None,
    /// Sentences that quote no record.
    Text(String),
    /// It can quote a record, and often has a more exact remedy than the finding.
    Error(String, Option<RecordLocation>),
    Warning(QueryWarning),
    /// The query for which the subject waits, and what has stopped it.
    Awaited(&'a PersistentQuery, Code),
    Skipped(Skipped),
    Unknown(Unknown),
}

macro_rules! codes {
    ($($code:ident = $name:literal: $severity:ident, $kind:expr, $words:literal, $remedy:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Code {
            $($code,)*
        }

        impl Code {
            pub(super) fn name(self) -> &'static str {
                match self {
                    $(Code::$code => $name,)*
                }
            }

            fn row(self) -> (Severity, Option<ProblemKind>, &'static str, &'static str) {
                use ProblemKind::*;
                match self {
                    $(Code::$code => (Severity::$severity, $kind, $words, $remedy),)*
                }
            }
        }
    };
}

// A row has the usual severity and kind, the words that follow the subject, and the remedy, in which
// `{object}` stands for the subject as a statement names it.
codes! {
    // Sources and sinks.
    UnfinishedStatement = "unfinished-statement": Stopped, None, "has an unfinished statement", "";
    UnfinishedAddition = "unfinished-addition": Advice, None, "has an unfinished statement", "";
    UnfinishedRemoval = "unfinished-removal": Advice, None, "has an unfinished statement", "";
    Missing = "missing": Stopped, Some(SourceStopped), "is not in Connect",
        "Run DROP {object}, and create it again.";
    Copied = "copied": Stopped, Some(SourceStopped),
        "was copied from another cluster, so it is paused",
        "When it no longer runs there, run ALTER {object} ADOPT.";
    Failed = "failed": Stopped, Some(SourceStopped), "has failed",
        "Remove the cause that DESCRIBE {object} shows, and run ALTER {object} RESUME.";
    Paused = "paused": Stopped, Some(SourceStopped),
        "is paused", "To continue, run ALTER {object} RESUME.";
    StoppedTable = "stopped-table": Stopped, Some(SourceStopped), "skips the changes of a table",
        "DESCRIBE {object} shows its gap, with the cause and the remedy.";
    Snapshot = "snapshot": Building, None, "has not finished its snapshot", "";
    Retrying = "retrying": Behind, None, "is retrying after an outage", "";
    SourceBehind = "source-behind": Behind, None,
        "has not confirmed for 15 seconds that it has all changes of its database", "";
    SourceStarting = "source-starting": Behind, None,
        "has not yet confirmed that it has all changes of its database", "";
    OpenGap = "open-gap": Behind, None, "has an open gap", "DESCRIBE {object} shows the remedy.";
    RepairingGap = "repairing-gap": Behind, None, "is repairing a gap", "";
    ConnectUnreachable = "connect-unreachable": Behind, None,
        "may have stopped, because Connect does not respond", "";
    ConnectClosed = "connect-closed": Advice, None,
        "is not checked, because this server cannot ask Connect",
        "The services need headwater.sql.connect.url, or a user with DESCRIBE on the cluster.";
    PartialTransaction = "partial-transaction": Inexact, None,
        "has had to commit before it had caught up", "";
    UncapturedTables = "uncaptured-tables": Advice, None, "leaves out tables of its database", "";
    TaskWarning = "task-warning": Advice, None, "has a warning", "";
    OwnerDenied = "owner-denied": Advice, Some(ConnectorDenied), "has an owner who is denied",
        "A user with ALTER on the cluster can take it over with ALTER {object} ADOPT.";
    OwnerRemoved = "owner-removed": Advice, Some(ConnectorOwnerRemoved),
        "has an owner who could no longer create it",
        "A user with ALTER on the cluster can take it over with ALTER {object} ADOPT.";

    // Queries.
    QueryPaused = "query-paused": Stopped, None, "is paused", "To continue, run RESUME {object}.";
    QueryDenied = "query-denied": Stopped, Some(QueryDenied),
        "is paused, because its owner is denied", "";
    QueryFailed = "query-failed": Stopped, Some(QueryFailed),
        "has failed", "Remove the cause, and RESUME {object}.";
    FirstResult = "first-result": Building, None, "has not read all its input yet", "";
    SplitCommit = "split-commit": Behind, None,
        "has published part of a transaction or backlog", "";
    BeforeEndOfGap = "before-end-of-gap": Behind, None,
        "has a backlog that can include the repair of a gap in its source", "";
    Switching = "switching": Behind, None, "is being replaced", "";
    AwaitsReplacement = "awaits-replacement": Advice, None,
        "continues until the query that replaces it has caught up", "";
    Backlog = "backlog": Behind, None, "has a backlog", "";
    LagUnknown = "lag-unknown": Behind, None, "has a lag that cannot be read", "";
    Waiting = "waiting": Advice, Some(QueryWaiting), "waits for another query", "";
    FailedRows = "failed-rows": Behind, None, "cannot compute some rows",
        "It continues when they change.";
    LeavesOutRows = "leaves-out-rows": Inexact, None, "cannot compute some rows", "";
    Damage = "damage": Inexact, Some(QueryInexact), "may have wrong results", "";
    QueryWarning = "query-warning": Advice, None, "has a warning", "";
    SkipsRecords = "skips-records": Inexact, Some(QuerySkipsRecords), "has skipped records", "";
    QueryOwnerRemoved = "query-owner-removed": Advice, Some(QueryOwnerRemoved),
        "has an owner who could no longer create it", "";

    // Both.
    TopicDamaged = "topic-damaged": Behind, Some(TopicDamaged), "has a damaged topic", "";
    CheckFailed = "check-failed": Behind, None, "could not be checked", "";
}

impl Code {
    pub(super) fn predicate(self) -> &'static str {
        self.row().2
    }
}

impl<'a> Subject<'a> {
    pub(super) fn is(self, other: Subject<'_>) -> bool {
        match (self, other) {
            (Subject::Query(own), Subject::Query(other)) => own.id == other.id,
            (Subject::Connector(own), Subject::Connector(other)) => own.name == other.name,
            _ => false,
        }
    }

    /// The beginning of a sentence about the subject.
    pub(super) fn name(self) -> String {
        match self {
            Subject::Query(query) => format!("The query {}", query.id),
            Subject::Connector(it) => format!("The {} {}", it.kind, it.name),
        }
    }

    pub(super) fn finding(self, code: Code) -> Finding<'a> {
        let (severity, kind, _, remedy) = code.row();
        let object = match self {
            Subject::Query(query) => query.id.clone(),
            Subject::Connector(it) => format!("{} {}", it.kind.keyword(), it.name),
        };
        let (reach, evidence) = (Reach::Downstream, Evidence::None);
        let remedy = remedy.replace("{object}", &object);
        Finding { subject: self, reach, code, severity, kind, evidence, remedy }
    }
}

impl<'a> Finding<'a> {
    pub(super) fn with(self, evidence: Evidence<'a>) -> Finding<'a> {
        Finding { evidence, ..self }
    }

    pub(super) fn within(self, reach: Reach<'a>) -> Finding<'a> {
        Finding { reach, ..self }
    }

    pub(super) fn affects(&self, Target { collection, lineage }: &Target<'_>) -> bool {
        match (self.reach, self.subject) {
            (Reach::Only(only), _) => only.name == collection.name,
            (Reach::Table(own), _) => lineage.tables.iter().any(|(it, _)| it.name == own.name),
            (_, Subject::Query(own)) => lineage.queries.iter().any(|it| it.id == own.id),
            (_, Subject::Connector(own)) => {
                lineage.tables.iter().any(|(_, it)| it.name == own.name)
            }
        }
    }
}

/// The refusal of a statement about a source or sink that is in this condition.
pub(crate) fn explain(connector: &SourceOrSink, code: Code) -> String {
    let Finding { subject, remedy, .. } = Subject::Connector(connector).finding(code);
    format!("{} {}. {remedy}", subject.name(), code.predicate())
}
