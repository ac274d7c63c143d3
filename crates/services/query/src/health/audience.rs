//! Puts findings into words, with only the names that the caller may see.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_host::AclOperation;
use headwater_host::platform::NEEDS_READ;
use headwater_sql::PersistentQuery;
use tokio::time::timeout;

use super::Health;
use super::finding::{Evidence, Finding, Reach, Subject};
use super::scope::Target;
use crate::failure::Failure;
use crate::server::Call;

const TIME_LIMIT: Duration = Duration::from_secs(3);

/// The default audience may see no name. It is that of the report, which the host filters by the
/// subject of each entry, so that no entry may name another one.
#[derive(Default)]
pub(super) struct Audience {
    /// The topics that the caller may describe, as far as they matter.
    pub visible: BTreeSet<String>,
}

fn topics_of(query: &PersistentQuery) -> Vec<&str> {
    let used = query.plan.sources().into_iter().chain(&query.plan.sink);
    used.map(|collection| collection.topic.as_str()).collect()
}

fn is_of_own_query(finding: &Finding<'_>, target: &Target<'_>) -> bool {
    matches!(finding.subject, Subject::Query(query) if target.is_made_by(&query.id))
}

/// The topics through which a reader of `target` can know the subject of a finding.
fn revealing_topics<'a>(finding: &Finding<'a>, target: &Target<'a>) -> Vec<&'a str> {
    match (finding.subject, finding.reach) {
        (Subject::Query(query), _) => topics_of(query),
        (_, Reach::Table(table) | Reach::Only(table)) => vec![&table.topic],
        (Subject::Connector(source), Reach::Downstream) => {
            let tables = target.lineage.tables.iter().filter(|(_, it)| it.name == source.name);
            tables.map(|(table, _)| table.topic.as_str()).collect()
        }
    }
}

impl Audience {
    /// It asks the brokers only about the topics that the findings can reveal. If they do not
    /// respond, no name is visible.
    pub(super) async fn of(call: &Call, health: &Health<'_>) -> Audience {
        let mut topics = BTreeSet::new();
        for finding in &health.findings {
            if let Evidence::Awaited(writer, _) = finding.evidence {
                topics.extend(topics_of(writer));
            }
            for target in &health.scope.targets {
                if finding.affects(target) && !is_of_own_query(finding, target) {
                    topics.extend(revealing_topics(finding, target));
                }
            }
        }

        let topics = Vec::from_iter(topics);
        let request = call.may_on_listed_topics(AclOperation::Describe, &topics);
        let Ok(Ok(allowed)) = timeout(TIME_LIMIT, request).await else {
            return Audience::default();
        };
        let visible = topics.into_iter().zip(allowed).filter(|(_, is_allowed)| *is_allowed);
        Audience { visible: visible.map(|(topic, _)| topic.to_owned()).collect() }
    }

    fn sees(&self, topics: &[&str]) -> bool {
        topics.iter().all(|topic| self.visible.contains(*topic))
    }

    /// The one sentence that states a finding. A finding that is shown for a `target` can be about
    /// another object; otherwise the caller has asked for its subject, and may see that.
    pub(super) fn summary(&self, finding: &Finding<'_>, target: Option<&Target<'_>>) -> String {
        let is_visible = target.is_none_or(|it| self.sees(&revealing_topics(finding, it)));
        let name = match finding.subject {
            _ if target.is_some_and(|it| is_of_own_query(finding, it)) => "Its query".to_owned(),
            subject if is_visible => subject.name(),
            Subject::Query(_) => "An upstream query".to_owned(),
            Subject::Connector(_) => "A source".to_owned(),
        };
        format!("{name} {}.", finding.code.predicate())
    }

    /// The evidence and the remedy, for a caller who may see the finding's subject.
    pub(super) fn details(&self, finding: &Finding<'_>) -> String {
        let evidence = match &finding.evidence {
            Evidence::None => String::new(),
            Evidence::Error(error, _) => return error.clone(),
            Evidence::Text(text) => text.clone(),
            Evidence::Warning(warning) => warning.message.clone(),
            Evidence::Skipped(skipped) => skipped.explanation.clone(),
            Evidence::Unknown(unknown) => Failure::from(unknown.clone()).message,
            Evidence::Awaited(writer, code) => format!(
                "The query waits for {}, which {}. Results that depend on that query's unprocessed \
                 records are held back until it is resumed or terminated.",
                if self.sees(&topics_of(writer)) { &writer.id } else { "an upstream query" },
                code.predicate()
            ),
        };
        format!("{evidence} {}", finding.remedy).trim().to_owned()
    }
}

/// The error of a query, if the caller may read the records that it can quote.
pub(super) async fn disclose(call: &Call, query: &PersistentQuery, error: String) -> String {
    let topics = Vec::from_iter(query.plan.sources().into_iter().map(|it| it.topic.as_str()));
    match call.caller.may_on_topics(AclOperation::Read, &topics).await {
        Ok(allowed) if !allowed.contains(&false) => error,
        _ => NEEDS_READ.to_owned(),
    }
}
