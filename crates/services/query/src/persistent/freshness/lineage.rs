//! The queries and sources from which a topic is computed, and what keeps each from being current.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::HeaderValue;
use headwater_host::platform::connect::{ConnectorStatus, RunState};
use headwater_host::platform::gaps::{ConnectorGap, GapState};
use headwater_host::platform::sql::FreshnessState::{self, Behind, Building, Stopped};
use headwater_sql::{Collection, ConnectorPhase, Consistency, PersistentQuery, SourceOrSink};

use super::ended_gaps;
use crate::catalog::State;
use crate::server::Server;
use crate::server::connector_statuses::Statuses;

/// The condition of a query whose last commit was between two cuts.
pub(super) const SPLIT_COMMIT: &str = "has published part of a transaction or backlog";
/// The condition of a query that lags behind the end of a gap.
pub(super) const BEFORE_END_OF_GAP: &str =
    "has a backlog that can include the repair of a gap in its source";

/// A reason why a view or table is not current. It quotes no error, which could have a record's
/// data.
pub(super) struct Finding {
    pub state: FreshnessState,
    pub subject: Subject,
    /// The topics that a user must be allowed to describe to learn the subject's name.
    pub topics: Vec<String>,
    pub condition: &'static str,
}

#[derive(PartialEq)]
pub(super) enum Subject {
    Query(String),
    Source(String),
}

impl Finding {
    pub(super) fn of_query(
        state: FreshnessState,
        query: &PersistentQuery,
        condition: &'static str,
    ) -> Finding {
        let used = query.plan.sources().into_iter().chain(&query.plan.sink);
        let topics = used.map(|source| source.topic.clone()).collect();
        Finding { state, subject: Subject::Query(query.id.clone()), topics, condition }
    }

    /// A sentence for a user who may describe the `visible` topics, and asks about the results of
    /// the query `own_id`.
    pub(super) fn cause(&self, own_id: &str, visible: &BTreeSet<String>) -> String {
        let is_visible = self.topics.iter().all(|topic| visible.contains(topic));
        let subject = match &self.subject {
            Subject::Query(id) if id == own_id => "Its query".to_owned(),
            Subject::Query(id) if is_visible => format!("The query {id}"),
            Subject::Query(_) => "An upstream query".to_owned(),
            Subject::Source(name) if is_visible => format!("The source {name}"),
            Subject::Source(_) => "A source".to_owned(),
        };
        format!("{subject} {}.", self.condition)
    }

    /// The sentence that says where the details are.
    pub(super) fn advice(&self) -> &'static str {
        match self.subject {
            Subject::Query(_) => "See SHOW QUERIES.",
            Subject::Source(_) => "See SHOW SOURCES.",
        }
    }
}

pub(super) struct Lineage<'a> {
    pub state: &'a State,
    /// Each query comes after those whose results it reads.
    pub queries: Vec<&'a PersistentQuery>,
    /// The captured tables, each with its source.
    pub tables: Vec<(&'a Collection, &'a SourceOrSink)>,
}

impl<'a> Lineage<'a> {
    pub(super) fn of(state: &'a State, topic: &'a str) -> Lineage<'a> {
        let mut lineage = Lineage { state, queries: Vec::new(), tables: Vec::new() };
        lineage.add(topic, &mut BTreeSet::new());
        lineage
    }

    /// Writers are found by topic, because several streams and tables can be declared on one.
    fn add(&mut self, topic: &'a str, seen: &mut BTreeSet<&'a str>) {
        if !seen.insert(topic) {
            return;
        }

        let catalog = &self.state.catalog;
        for table in catalog.collections().filter(|source| source.topic == topic) {
            self.tables.extend(catalog.capturer(&table.name).map(|source| (table, source)));
        }
        for writer in catalog.topic_writers(topic) {
            writer.plan.sources().into_iter().for_each(|input| self.add(&input.topic, seen));
            self.queries.push(writer);
        }
    }

    /// The names of the captured tables and views.
    pub(super) fn names(&self) -> impl Iterator<Item = &'a str> {
        let views = self.queries.iter().filter_map(|query| view_name(query));
        self.tables.iter().map(|(table, _)| table.name.as_str()).chain(views)
    }

    pub(super) fn is_building(&self) -> bool {
        self.names().any(|name| self.state.builds.contains_key(name))
    }

    /// All findings except a query's lag. The worst come first, and among equal ones those that are
    /// further upstream.
    pub(super) async fn findings(
        &self,
        server: &Arc<Server>,
        authorization: Option<&HeaderValue>,
    ) -> Vec<Finding> {
        let mut findings = Vec::new();
        let mut revisions = Vec::new();
        if !self.tables.is_empty() {
            let statuses = server.connector_statuses(self.state.sequence(), authorization).await;
            for (table, source) in &self.tables {
                revisions.extend(ended_revisions(table, source, &statuses).into_iter().flatten());

                let is_building = self.state.builds.contains_key(&table.name);
                let snapshot = is_building.then_some((Building, "has not finished its snapshot"));
                let conditions = source_condition(table, is_building, source, &statuses)
                    .into_iter()
                    .chain(snapshot);
                findings.extend(conditions.map(|(state, condition)| Finding {
                    state,
                    subject: Subject::Source(source.name.clone()),
                    topics: vec![table.topic.clone()],
                    condition,
                }));
            }
        }

        for query in &self.queries {
            let instance = server.persistent.get(&self.state.application(&query.id));
            if query.paused {
                findings.push(Finding::of_query(Stopped, query, "is paused"));
            } else if instance.is_some_and(|instance| instance.error.is_some()) {
                findings.push(Finding::of_query(Stopped, query, "has failed"));
            }
            if view_name(query).is_some_and(|name| self.state.builds.contains_key(name)) {
                findings.push(Finding::of_query(Building, query, "has not read all its input yet"));
            } else if self.has_split_commit(server, query).await {
                findings.push(Finding::of_query(Behind, query, SPLIT_COMMIT));
            }
        }

        if findings.is_empty()
            && let Some(query) = ended_gaps::lagging_query(
                server,
                authorization,
                self.state,
                &self.queries,
                revisions,
            )
            .await
        {
            findings.push(Finding::of_query(Behind, query, BEFORE_END_OF_GAP));
        }

        findings.sort_by_key(|finding| Reverse(finding.state));
        findings
    }

    async fn has_split_commit(&self, server: &Server, query: &PersistentQuery) -> bool {
        view_name(query).is_some()
            && matches!(
                self.state.catalog.consistency(&query.plan),
                Consistency::WholeTransactions { .. }
            )
            && server.has_split_commit(&self.state.application(&query.id)).await
    }
}

fn view_name(query: &PersistentQuery) -> Option<&str> {
    query.plan.sink.as_ref().filter(|sink| sink.is_view).map(|view| view.name.as_str())
}

fn source_condition(
    table: &Collection,
    is_building: bool,
    source: &SourceOrSink,
    statuses: &Statuses,
) -> Option<(FreshnessState, &'static str)> {
    // No build of a source ends before its last statement has.
    if matches!(source.phase, ConnectorPhase::Creating | ConnectorPhase::Dropping)
        || (is_building && source.phase != ConnectorPhase::Ready)
    {
        return Some((Stopped, "has an unfinished statement"));
    }

    let listing = match statuses {
        Statuses::Known(listing) => listing,
        Statuses::Withheld => return None,
        Statuses::Unreachable => {
            return Some((Behind, "may have stopped, because Connect does not respond"));
        }
    };
    let Some(connector) = listing.get(&source.connector_name()) else {
        return Some((Stopped, "has no connector"));
    };

    let database_table = source.table(&table.name)?.qualified_table();
    connector_condition(connector.status.as_ref()?, &database_table, &table.topic)
}

/// The revisions of the gaps of a table that have ended.
fn ended_revisions(
    table: &Collection,
    source: &SourceOrSink,
    statuses: &Statuses,
) -> Option<Vec<i64>> {
    let Statuses::Known(listing) = statuses else { return None };
    let gaps = &listing.get(&source.connector_name())?.status.as_ref()?.ended_gaps;
    let name = source.table(&table.name)?.qualified_table();

    let own =
        gaps.iter().filter(|it| affects((&it.subject_type, &it.subject), &name, &table.topic));
    Some(own.map(|gap| gap.revision).collect())
}

fn affects((subject_type, subject): (&str, &str), database_table: &str, topic: &str) -> bool {
    match subject_type {
        "table" => subject == database_table,
        "topic" => subject == topic,
        // The name of a column follows that of its table.
        "resource" => subject.strip_prefix(database_table).is_some_and(|it| it.starts_with('.')),
        _ => true,
    }
}

fn connector_condition(
    status: &ConnectorStatus,
    database_table: &str,
    topic: &str,
) -> Option<(FreshnessState, &'static str)> {
    let is_in = |state| status.first_in(state).is_some();
    let affects_table =
        |gap: &&ConnectorGap| affects((&gap.subject_type, &gap.subject), database_table, topic);
    let is_stop = |gap: &ConnectorGap| gap.kind == "stopped-table" && gap.state == GapState::Open;
    let has_gap = |state| status.gaps.iter().filter(affects_table).any(|gap| gap.state == state);

    if is_in(RunState::Failed) {
        Some((Stopped, "has failed"))
    } else if is_in(RunState::Paused) || is_in(RunState::Stopped) {
        Some((Stopped, "is paused"))
    } else if status.gaps.iter().filter(affects_table).any(is_stop) {
        Some((Stopped, "skips the changes of a table"))
    } else if status.runs().any(|run| run.details.retrying.is_some()) {
        Some((Behind, "is retrying after an outage"))
    } else if has_gap(GapState::Open) {
        Some((Behind, "has an open gap"))
    } else {
        has_gap(GapState::Repairing).then_some((Behind, "is repairing a gap"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_affects_only_its_own_table_unless_it_is_the_connectors() {
        let condition = |subject_type: &str, subject: &str| {
            let (subject_type, subject) = (subject_type.to_owned(), subject.to_owned());
            let gaps = vec![ConnectorGap { subject_type, subject, ..ConnectorGap::default() }];
            let status = ConnectorStatus { gaps, ..ConnectorStatus::default() };
            connector_condition(&status, "public.a", "shop.public.a")
        };

        let open = Some((Behind, "has an open gap"));
        assert_eq!(condition("table", "public.a"), open);
        assert_eq!(condition("topic", "shop.public.a"), open);
        assert_eq!(condition("connector", ""), open);
        assert_eq!(condition("resource", "public.a.total"), open);
        assert_eq!(condition("resource", "public.ab.total"), None);
        assert_eq!(condition("table", "public.b"), None);
        assert_eq!(condition("topic", "shop.public.b"), None);
    }
}
