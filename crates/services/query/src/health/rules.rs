//! Derives the findings from the catalog and the facts. Nothing here does I/O or reads a clock.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;

use axum::http::StatusCode;
use headwater_host::platform::ProblemKind;
use headwater_host::platform::connect::{ConnectorStatus, PARTIAL_TRANSACTION, RunState};
use headwater_host::platform::gaps::{ConnectorGap, GapState};
use headwater_sql::ast::ConnectorKind;
use headwater_sql::{
    Collection, Completeness, ConnectorPhase, ErrorPolicy, PersistentQuery, SourceOrSink,
};

use super::age::{MAX_SOURCE_DELAY_MS, source_delay_ms};
use super::facts::{Facts, QueryFacts, Unknown};
use super::finding::{Code, Evidence, Finding, Reach, Severity, Subject};
use super::scope::{Scope, Target};
use crate::catalog::State;
use crate::catalog::owners::acls::{owned_connectors, owned_queries};
use crate::ksql::entity::ManagedState;
use crate::persistent::lineage::view_of;

/// The kind of the gap of a table whose changes a source skips.
const STOPPED_TABLE: &str = "stopped-table";

/// The most severe findings come first, and among equal ones those that are further upstream.
pub(super) fn derive<'a>(scope: &Scope<'a>, facts: &Facts) -> Vec<Finding<'a>> {
    let mut rules = Rules { state: scope.state, facts, found: Vec::new() };
    for connector in scope.all_connectors() {
        rules.connector(connector);
    }
    for (table, source) in scope.captured_tables() {
        rules.captured_table(table, source);
    }
    for query in scope.all_queries() {
        if let Some(seen) = facts.queries.get(&query.id) {
            rules.progress(query, seen);
            rules.results(query, seen);
        }
    }
    scope.targets.iter().for_each(|target| rules.target(target));
    rules.owners(scope);

    rules.found.sort_by_key(|finding| Reverse(finding.severity));
    rules.found
}

pub(super) fn connector_state(it: &SourceOrSink, status: Option<&ConnectorStatus>) -> ManagedState {
    match status {
        _ if it.phase != ConnectorPhase::Ready => ManagedState::Incomplete,
        status => run_state(status),
    }
}

fn run_state(status: Option<&ConnectorStatus>) -> ManagedState {
    let Some(status) = status else { return ManagedState::Missing };
    let is_in = |state| status.first_in(state).is_some();

    if is_in(RunState::Failed) {
        ManagedState::Failed
    } else if is_in(RunState::Paused) {
        ManagedState::Paused
    } else if is_in(RunState::Stopped) {
        ManagedState::Stopped
    } else if status.runs().any(|run| run.details.retrying.is_some()) {
        ManagedState::Retrying
    } else if status.tasks.iter().any(|task| task.state == RunState::Running) {
        ManagedState::Running
    } else {
        ManagedState::Starting
    }
}

/// Whether a gap with this subject is in a table of a source.
pub(super) fn is_gap_in(
    (table, source): (&Collection, &SourceOrSink),
    (subject_type, subject): (&str, &str),
) -> bool {
    let Some(name) = source.table(&table.name).map(|it| it.qualified_table()) else { return false };
    match subject_type {
        "table" => subject == name,
        "topic" => subject == table.topic,
        // The name of a column follows that of its table.
        "resource" => subject.strip_prefix(&name).is_some_and(|it| it.starts_with('.')),
        _ => true,
    }
}

/// Whether the connector may not exist yet, or not any more.
fn is_transient(connector: &SourceOrSink) -> bool {
    matches!(connector.phase, ConnectorPhase::Creating | ConnectorPhase::Dropping)
}

struct Rules<'a, 'f> {
    state: &'a State,
    facts: &'f Facts,
    found: Vec<Finding<'a>>,
}

impl<'a> Rules<'a, '_> {
    fn connector(&mut self, connector: &'a SourceOrSink) {
        let (subject, first) = (Subject::Connector(connector), self.found.len());
        self.found.extend(self.unfinished_statement(connector));
        let reasons = self.facts.uncaptured_tables.get(&connector.name).filter(|it| !it.is_empty());
        let evidence = reasons.map(|reasons| Evidence::Text(reasons.join("\n")));
        self.found.extend(evidence.map(|it| subject.finding(Code::UncapturedTables).with(it)));

        match &self.facts.connect {
            Some(Ok(connect)) => {
                let is_copy = connector.cluster_id != connect.cluster_id;
                self.found.extend(is_copy.then(|| subject.finding(Code::Copied)));
                match connect.status(connector) {
                    // The task of a copy does not start, and can only say why.
                    Some(_) if is_copy => {}
                    Some(status) => {
                        self.tasks(connector, status);
                        self.delay(connector, status);
                    }
                    None if is_transient(connector) => {}
                    None => self.found.push(subject.finding(Code::Missing)),
                }
            }
            Some(Err(Unknown::Failed(failure))) if failure.status() == StatusCode::FORBIDDEN => {
                self.found.push(subject.finding(Code::ConnectClosed));
            }
            Some(Err(_)) => self.found.push(subject.finding(Code::ConnectUnreachable)),
            None => {}
        }

        // Nothing is computed from a sink, and a statement may stop a source for a moment.
        if connector.kind == ConnectorKind::Sink || connector.phase != ConnectorPhase::Ready {
            for finding in &mut self.found[first..] {
                finding.kind.take_if(|kind| *kind == ProblemKind::SourceStopped);
            }
        }
    }

    fn unfinished_statement(&self, connector: &'a SourceOrSink) -> Option<Finding<'a>> {
        let remedy = connector.unfinished_statement()?;
        let code = match connector.phase {
            ConnectorPhase::Adding(_) => Code::UnfinishedAddition,
            ConnectorPhase::Removing(_) => Code::UnfinishedRemoval,
            _ => Code::UnfinishedStatement,
        };
        let is_interrupted = self.facts.settled.contains(&connector.name);
        let kind = is_interrupted.then_some(ProblemKind::ConnectorFailed);
        Some(Finding { kind, remedy, ..Subject::Connector(connector).finding(code) })
    }

    fn tasks(&mut self, connector: &'a SourceOrSink, status: &ConnectorStatus) {
        let finding = |code| Subject::Connector(connector).finding(code);

        // A DENY explains the pause of a sink, and RESUME does not end it.
        let is_denied = connector.kind == ConnectorKind::Sink
            && self.state.denied_connectors.contains_key(&connector.name);
        if matches!(run_state(Some(status)), ManagedState::Paused | ManagedState::Stopped) {
            self.found.extend((!is_denied).then(|| finding(Code::Paused)));
        }

        for run in status.runs() {
            let error = |text: &str| Evidence::Error(text.to_owned(), None);
            if run.state == RunState::Failed {
                let causes = Vec::from_iter(run.causes()).join("\n");
                self.found.push(finding(Code::Failed).with(error(&causes)));
            }
            let outage = run.details.retrying.iter();
            self.found.extend(outage.map(|cause| finding(Code::Retrying).with(error(cause))));
            let warnings = run.warnings_besides(&status.gaps).iter();
            self.found.extend(warnings.map(|text| finding(Code::TaskWarning).with(error(text))));
        }

        if status.runs().any(|run| run.details.gauges.contains_key(PARTIAL_TRANSACTION)) {
            let effect = "Its table can have part of a transaction until it has.".to_owned();
            self.found.push(finding(Code::PartialTransaction).with(Evidence::Text(effect)));
        }
    }

    /// The absence of an error does not make a source current, because its database can be silent.
    fn delay(&mut self, source: &'a SourceOrSink, status: &ConnectorStatus) {
        let is_built = |table: &&Collection| !self.state.builds.contains_key(&table.name);
        // Each other state has a finding of its own.
        if source.kind != ConnectorKind::Source
            || !matches!(run_state(Some(status)), ManagedState::Running | ManagedState::Starting)
            || !self.state.catalog.tables_of(source).iter().any(is_built)
        {
            return;
        }

        let code = match source_delay_ms(self.facts, source) {
            None => Code::SourceStarting,
            Some(delay_ms) if delay_ms > MAX_SOURCE_DELAY_MS => Code::SourceBehind,
            Some(_) => return,
        };
        self.found.push(Subject::Connector(source).finding(code));
    }

    fn captured_table(&mut self, table: &'a Collection, source: &'a SourceOrSink) {
        let reach = Reach::Table(table);
        let finding = |code| Subject::Connector(source).finding(code).within(reach);

        if self.state.builds.contains_key(&table.name) {
            // No build of a source ends before its last statement has.
            let stop = self.unfinished_statement(source).filter(|_| !is_transient(source));
            self.found.extend(stop.map(|it| Finding { severity: Severity::Stopped, reach, ..it }));
            self.found.push(finding(Code::Snapshot));
        }

        let Some(Ok(connect)) = &self.facts.connect else { return };
        let gaps = connect.status(source).into_iter().flat_map(|status| &status.gaps);
        let own = gaps.filter(|gap| is_gap_in((table, source), (&gap.subject_type, &gap.subject)));
        let code = |gap: &ConnectorGap| match gap.state {
            GapState::Open if gap.kind == STOPPED_TABLE => Some(Code::StoppedTable),
            GapState::Open => Some(Code::OpenGap),
            GapState::Repairing => Some(Code::RepairingGap),
            GapState::Acknowledged | GapState::Repaired => None,
        };
        self.found.extend(own.filter_map(code).min().map(finding));
    }

    fn stop(&self, query: &'a PersistentQuery) -> Option<Finding<'a>> {
        let finding = |code| Subject::Query(query).finding(code);
        if let Some(reason) = self.state.denied.get(&query.id) {
            return Some(finding(Code::QueryDenied).with(Evidence::Text(reason.clone())));
        }
        if self.state.holds.contains_key(&query.id) {
            return None;
        }
        if query.paused {
            return Some(finding(Code::QueryPaused));
        }

        let seen = self.facts.queries.get(&query.id)?;
        let error = Evidence::Error(seen.error.clone()?, seen.failed_record.clone());
        Some(finding(Code::QueryFailed).with(error))
    }

    fn progress(&mut self, query: &'a PersistentQuery, seen: &QueryFacts) {
        let finding = |code| Subject::Query(query).finding(code);
        self.found.extend(self.stop(query));

        let next = view_of(query).and_then(|view| self.state.catalog.next_query(&view.name));
        if self.state.is_switching(query) {
            self.found.push(finding(Code::Switching));
        } else if next.is_some_and(|next| next.id != query.id) {
            self.found.push(finding(Code::AwaitsReplacement));
        }

        if view_of(query).is_some_and(|view| self.state.builds.contains_key(&view.name)) {
            self.found.push(finding(Code::FirstResult));
        } else if seen.is_between_cuts {
            self.found.push(finding(Code::SplitCommit));
        }

        let followed = seen.followed.iter().filter_map(|id| self.state.catalog.query(id));
        for writer in followed.filter(|_| !query.paused) {
            let awaited = self.stop(writer).map(|stop| Evidence::Awaited(writer, stop.code));
            self.found.extend(awaited.map(|awaited| finding(Code::Waiting).with(awaited)));
        }

        match seen.keeps_up {
            Some(Ok(false)) => self.found.push(finding(Code::Backlog)),
            Some(Err(_)) => self.found.push(finding(Code::LagUnknown)),
            Some(Ok(true)) | None => {}
        }
    }

    fn results(&mut self, query: &'a PersistentQuery, seen: &QueryFacts) {
        let finding = |code| Subject::Query(query).finding(code);
        self.found.extend(match seen.completeness {
            Completeness::Complete => None,
            Completeness::Recovering => Some(finding(Code::SplitCommit)),
            // A view stores its policy, whatever the server's is.
            Completeness::Failed(_) => {
                Some(finding(match ErrorPolicy::of_select(&query.properties) {
                    ErrorPolicy::Skip => Code::LeavesOutRows,
                    _ => Code::FailedRows,
                }))
            }
        });

        for mut warning in seen.warnings.iter().cloned() {
            let accepted = self.state.acknowledgements.get(&self.state.application(&query.id));
            warning.is_acknowledged =
                warning.is_damage() && accepted.is_some_and(|it| it.covers(&warning));

            let is_alarm = warning.is_damage() && !warning.is_acknowledged;
            let code = if is_alarm { Code::Damage } else { Code::QueryWarning };
            self.found.push(finding(code).with(Evidence::Warning(warning)));
        }

        let skipped = seen.skipped.clone().map(Evidence::Skipped);
        self.found.extend(skipped.map(|skipped| finding(Code::SkipsRecords).with(skipped)));
        let unknown = seen.unknown.iter().cloned().map(Evidence::Unknown);
        self.found.extend(unknown.map(|unknown| finding(Code::CheckFailed).with(unknown)));
    }

    fn target(&mut self, &Target { collection, .. }: &Target<'a>) {
        let (catalog, name) = (&self.state.catalog, &collection.name);
        let finding =
            |subject: Subject<'a>, code| subject.finding(code).within(Reach::Only(collection));

        let lagging = self.facts.before_end_of_gap.get(name).and_then(|id| catalog.query(id));
        self.found.extend(lagging.map(|it| finding(Subject::Query(it), Code::BeforeEndOfGap)));

        let Some(topic) = self.facts.topics.get(name) else { return };
        let source = catalog.capturer(name).map(Subject::Connector);
        let Some(writer) = source.or(catalog.materializer(name).map(Subject::Query)) else {
            return;
        };
        self.found.extend(match topic.clone() {
            Ok(None) => None,
            Ok(Some(damage)) => Some(Finding {
                evidence: Evidence::Text(damage.description),
                remedy: damage.remedy,
                ..finding(writer, Code::TopicDamaged)
            }),
            Err(unknown) => {
                Some(finding(writer, Code::CheckFailed).with(Evidence::Unknown(unknown)))
            }
        });
    }

    /// A DENY pauses a query or a sink. For a source it is only reported, because a paused source
    /// makes its database retain the log. An owner who has lost a credential or an ALLOW stops
    /// nothing, because an employee's departure should not stop a pipeline.
    fn owners(&mut self, scope: &Scope<'a>) {
        let Some(grants) = &self.facts.grants else { return };
        let loss = |subject: Subject<'a>, code, needs, noun: &str| match grants {
            Ok(grants) => grants.loss(&needs).map(|loss| {
                subject
                    .finding(code)
                    .with(Evidence::Text(format!("{loss} The {noun} keeps running.")))
            }),
            Err(unknown) => needs.can_be_lost().then(|| Finding {
                severity: Severity::Advice,
                ..subject.finding(Code::CheckFailed).with(Evidence::Unknown(unknown.clone()))
            }),
        };

        for owned in owned_connectors(self.state) {
            let SourceOrSink { kind, name, .. } = owned.connector;
            let subject = Subject::Connector(owned.connector);
            if scope.connectors.iter().all(|it| it.name != *name) {
                continue;
            }

            let Some(denial) = self.state.denied_connectors.get(name) else {
                self.found.extend(loss(
                    subject,
                    Code::OwnerRemoved,
                    owned.needs,
                    &kind.to_string(),
                ));
                continue;
            };
            let effect = match self.facts.pause_errors.get(name) {
                _ if !owned.can_be_paused => format!("The {kind} keeps running."),
                Some(error) => format!("The sink could not be paused. {error}"),
                None => "The sink is paused until that ACL is deleted.".to_owned(),
            };
            let evidence = Evidence::Text(format!("{denial} {effect}"));
            self.found.push(subject.finding(Code::OwnerDenied).with(evidence));
        }

        for owned in owned_queries(self.state).filter(|owned| !owned.query.paused) {
            if scope.queries.iter().any(|it| it.id == owned.query.id) {
                let (subject, remedy) = (Subject::Query(owned.query), owned.takeover_advice());
                let found = loss(subject, Code::QueryOwnerRemoved, owned.needs, "query");
                self.found.extend(found.map(|it| Finding { remedy: remedy.to_owned(), ..it }));
            }
        }
    }
}
