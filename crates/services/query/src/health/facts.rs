//! What the collectors have seen. A check that was not made leaves its field empty.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use headwater_host::platform::connect::{ConnectorStatus, Listing};
use headwater_host::platform::{JobState, RecordLocation};
use headwater_sql::{Completeness, PersistentQuery, SourceOrSink};

use crate::catalog::owners::rights::Grants;
use crate::diagnostics::warnings::QueryWarning;
use crate::failure::Failure;

pub(super) type Fact<T> = Result<T, Unknown>;

/// Why a fact could not be seen.
#[derive(Clone, Debug)]
pub(super) enum Unknown {
    TimedOut,
    Failed(Failure),
}

impl From<Unknown> for Failure {
    fn from(unknown: Unknown) -> Failure {
        match unknown {
            Unknown::TimedOut => Failure::unavailable("A check has timed out."),
            Unknown::Failed(failure) => failure,
        }
    }
}

#[derive(Default)]
pub(super) struct Facts {
    pub connect: Option<Fact<Arc<Connect>>>,
    /// How long ago Connect gave that answer.
    pub connect_age_ms: i64,
    /// The sources and sinks whose last statement began too long ago to be still running.
    pub settled: BTreeSet<String>,
    /// By query id.
    pub queries: BTreeMap<String, QueryFacts>,
    /// By the name of a target, what another tool has done to its topic.
    pub topics: BTreeMap<String, Fact<Option<TopicDamage>>>,
    /// By the name of a target, the first query of its lineage that has not passed the end of a gap.
    pub before_end_of_gap: BTreeMap<String, String>,
    pub grants: Option<Fact<Grants>>,
    /// By the name of a sink, why this server could not pause it for a DENY.
    pub pause_errors: BTreeMap<String, String>,
    /// By the name of a source or sink of all tables, why it leaves some out.
    pub uncaptured_tables: BTreeMap<String, Vec<String>>,
}

pub(super) struct Connect {
    pub listing: Listing,
    pub received_at: Instant,
    /// The id of this cluster, which a copied source or sink does not have.
    pub cluster_id: String,
}

impl Connect {
    pub(super) fn status(&self, connector: &SourceOrSink) -> Option<&ConnectorStatus> {
        self.listing.get(&connector.connector_name())?.status.as_ref()
    }
}

#[derive(Clone)]
pub(super) struct TopicDamage {
    pub description: String,
    pub remedy: String,
}

#[derive(Default)]
pub(super) struct QueryFacts {
    /// Whether this server's instance runs.
    pub is_running: bool,
    /// Why that instance has failed, and at which record.
    pub error: Option<String>,
    pub failed_record: Option<RecordLocation>,
    /// The ids of the queries whose progress it follows.
    pub followed: Vec<String>,
    /// Whether the last commit was within a transaction of the database.
    pub is_between_cuts: bool,
    pub completeness: Completeness,
    /// Whether it commits its present input within a second.
    pub keeps_up: Option<Fact<bool>>,
    pub warnings: Vec<QueryWarning>,
    pub skipped: Option<Skipped>,
    /// The checks that got no answer, and have left their fields empty.
    pub unknown: Vec<Unknown>,
}

impl QueryFacts {
    pub(super) fn state(&self, query: &PersistentQuery) -> JobState {
        match self {
            _ if query.paused => JobState::Paused,
            QueryFacts { error: Some(_), .. } => JobState::Failed,
            QueryFacts { is_running: true, .. } => JobState::Running,
            _ => JobState::Starting,
        }
    }

    /// The value of `fact`, or else an empty one and a note that it is unknown.
    pub(super) fn note<T: Default>(&mut self, fact: Fact<T>) -> T {
        fact.unwrap_or_else(|unknown| {
            self.unknown.push(unknown);
            T::default()
        })
    }
}

/// The records that a query has recently left out of its results.
#[derive(Clone)]
pub(super) struct Skipped {
    pub count: u64,
    pub explanation: String,
    pub last_record: Option<RecordLocation>,
}
