//! The types that describe a problem in a service's status report, and the affected object, such as
//! a connector or a query.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A longer detail is truncated. The connector's status or the query's description has the whole
/// text.
const MAX_DETAIL_CHARS: usize = 500;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SubjectKind {
    Service,
    Connector,
    Query,
    Group,
    Topic,
}

/// An object that has a problem, or that owns topics and groups.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Subject {
    pub kind: SubjectKind,
    pub name: String,
}

impl SubjectKind {
    pub fn named(self, name: &str) -> Subject {
        Subject { kind: self, name: name.to_owned() }
    }
}

/// Formats a problem's subject as its kind and name, such as `query DELAYS`. A service is shown by
/// its name only.
impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            SubjectKind::Service => f.write_str(&self.name),
            kind => write!(f, "{} {}", format!("{kind:?}").to_lowercase(), self.name),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    Warning,
    Critical,
}

impl Severity {
    pub fn name(self) -> &'static str {
        match self {
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }
}

/// The kinds of problems in a platform status report, ordered from most to least urgent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "kebab-case")]
pub enum ProblemKind {
    ServiceFailed,
    ConnectorFailed,
    QueryFailed,
    QueryDenied,
    SourceStopped,
    ConnectorGap,
    ConnectorRetrying,
    ConnectorUnassigned,
    ConnectorSkipsRecords,
    QuerySkipsRecords,
    QueryInexact,
    QueryWaiting,
    QueryOwnerRemoved,
    TopicDamaged,
    ConnectorDenied,
    ConnectorOwnerRemoved,
    GroupStuck,
    GroupBehind,
    DeadLetters,
    /// A kind that a later version has added.
    #[cfg_attr(not(test), serde(other))] // ts-rs warns about this attribute.
    Other,
}

impl ProblemKind {
    pub const ALL: [Self; 19] = [
        Self::ServiceFailed,
        Self::ConnectorFailed,
        Self::QueryFailed,
        Self::QueryDenied,
        Self::SourceStopped,
        Self::ConnectorGap,
        Self::ConnectorRetrying,
        Self::ConnectorUnassigned,
        Self::ConnectorSkipsRecords,
        Self::QuerySkipsRecords,
        Self::QueryInexact,
        Self::QueryWaiting,
        Self::QueryOwnerRemoved,
        Self::TopicDamaged,
        Self::ConnectorDenied,
        Self::ConnectorOwnerRemoved,
        Self::GroupStuck,
        Self::GroupBehind,
        Self::DeadLetters,
    ];

    /// The name that identifies this kind of problem in JSON, in metrics and in the findings of
    /// `headwater doctor`.
    pub fn name(self) -> &'static str {
        match self {
            Self::ServiceFailed => "service-failed",
            Self::ConnectorFailed => "connector-failed",
            Self::QueryFailed => "query-failed",
            Self::QueryDenied => "query-denied",
            Self::SourceStopped => "source-stopped",
            Self::ConnectorGap => "connector-gap",
            Self::ConnectorRetrying => "connector-retrying",
            Self::ConnectorUnassigned => "connector-unassigned",
            Self::ConnectorSkipsRecords => "connector-skips-records",
            Self::QuerySkipsRecords => "query-skips-records",
            Self::QueryInexact => "query-inexact",
            Self::QueryWaiting => "query-waiting",
            Self::QueryOwnerRemoved => "query-owner-removed",
            Self::TopicDamaged => "topic-damaged",
            Self::ConnectorDenied => "connector-denied",
            Self::ConnectorOwnerRemoved => "connector-owner-removed",
            Self::GroupStuck => "group-stuck",
            Self::GroupBehind => "group-behind",
            Self::DeadLetters => "dead-letters",
            Self::Other => "other",
        }
    }

    pub fn severity(self) -> Severity {
        match self {
            Self::ServiceFailed | Self::ConnectorFailed | Self::QueryFailed | Self::QueryDenied => {
                Severity::Critical
            }
            _ => Severity::Warning,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RecordLocation {
    pub topic: String,
    pub partition: i32,
    /// The record's offset as a decimal string, because JavaScript numbers are exact only up to 53
    /// bits.
    pub offset: String,
}

impl RecordLocation {
    pub fn new(topic: &str, partition: i32, offset: i64) -> Self {
        Self { topic: topic.to_owned(), partition, offset: offset.to_string() }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Problem {
    pub kind: ProblemKind,
    pub severity: Severity,
    pub subject: Subject,
    /// A one-line summary of the problem, such as "Connector orders has failed".
    pub title: String,
    pub detail: String,
    /// The location of the Kafka record that caused the problem, if any.
    pub record: Option<RecordLocation>,
}

impl Problem {
    /// Creates a problem whose title is the affected object's kind and name, followed by
    /// `predicate`. Control characters are replaced by spaces, because the title and detail can
    /// contain record data.
    pub fn new(kind: ProblemKind, subject: &Subject, predicate: &str, detail: &str) -> Self {
        let mut shortened: String = detail.chars().take(MAX_DETAIL_CHARS).collect();
        if shortened.len() < detail.len() {
            shortened.push('…');
        }
        Self {
            kind,
            severity: kind.severity(),
            subject: subject.clone(),
            title: format!("{:?} {} {predicate}", subject.kind, subject.name)
                .replace(char::is_control, " "),
            detail: shortened.replace(char::is_control, " "),
            record: None,
        }
    }

    pub fn of_service(name: &str, predicate: &str, detail: &str) -> Self {
        Self::new(ProblemKind::ServiceFailed, &SubjectKind::Service.named(name), predicate, detail)
    }

    pub fn of_skipped_records(
        kind: ProblemKind,
        subject: &Subject,
        count: u64,
        detail: &str,
    ) -> Self {
        let noun = if count == 1 { "record" } else { "records" };
        Self::new(kind, subject, &format!("has skipped {count} {noun}"), detail)
    }

    /// Gives the subject another name in the title, such as the one that it has in SQL.
    #[must_use]
    pub fn named(self, name: &str, predicate: &str) -> Self {
        Self { title: format!("{name} {predicate}").replace(char::is_control, " "), ..self }
    }

    #[must_use]
    pub fn at(self, record: Option<RecordLocation>) -> Self {
        Self { record, ..self }
    }
}
