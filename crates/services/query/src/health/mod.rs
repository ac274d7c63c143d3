//! The health of a pipeline: what keeps its sources, views, queries and sinks from being current and
//! exact.
//!
//! ```text
//! Scope, Depth ─▶ collect ─▶ Facts ─▶ rules::derive ─▶ findings ─▶ Audience ─▶ an entrance
//! ```
//!
//! | Path | Job |
//! | --- | --- |
//! | `scope.rs` | which objects an entrance asks about, and how much it may spend |
//! | `collect/` | asks Connect, the brokers and the registry, and caches their answers |
//! | `facts.rs` | those answers |
//! | `rules.rs` | the pure function from facts to findings |
//! | `age.rs` | how old the rows of a source or view are |
//! | `finding.rs` | a finding, and the table of its codes with their words, severities and remedies |
//! | `audience.rs` | puts a finding into words, with only the names that the caller may see |
//! | `readers.rs` | the entrance of SELECT and REFRESH: their waits and warnings |
//! | `failed_rows.rs` | their error while a view cannot compute a row |
//! | `listings.rs` | the entrance of SHOW, DESCRIBE and ACKNOWLEDGE |
//! | `report.rs` | the entrance of `/platform`, and so of `status`, `doctor`, the metrics and the console |
//!
//! **Invariants.** Only `collect` does I/O for a fact, and only `rules` makes a finding. An entrance
//! selects findings by their subjects, codes and severities, and never by their texts. A check that
//! got no answer is a finding too, and makes a view BEHIND. A check that this server may not make
//! is only noted, because that lasts while all is well. A summary quotes no error, because an error
//! can quote a record. While Connect and the brokers respond, a cached fact is at most a second old.
//!
//! A new check is a field of the facts, its collector, a row of the codes and a rule.

mod age;
mod audience;
mod collect;
mod facts;
mod failed_rows;
mod finding;
pub(crate) mod listings;
pub(crate) mod readers;
pub(crate) mod report;
mod rules;
mod scope;

use std::sync::Arc;

use axum::http::HeaderValue;

use crate::api::{Freshness, FreshnessState};
use crate::server::Server;
use audience::Audience;
use collect::Collector;
use facts::Facts;
pub(crate) use finding::{Code, explain};
use finding::{Finding, Severity};
use scope::{Depth, Scope, Target};

/// The facts about a scope, and what follows from them.
struct Health<'a> {
    scope: Scope<'a>,
    facts: Facts,
    /// The most severe come first, and among equal ones those that are further upstream.
    findings: Vec<Finding<'a>>,
}

impl<'a> Health<'a> {
    /// `authorization` has the caller's credentials, which are used if the services have none.
    async fn check(
        server: &Arc<Server>,
        authorization: Option<&HeaderValue>,
        scope: Scope<'a>,
        depth: Depth,
    ) -> Health<'a> {
        let collector = Collector::new(server, authorization, &scope, depth);
        let mut facts = Box::pin(collector.facts()).await;
        let mut findings = rules::derive(&scope, &facts);

        // A backlog is found by waiting, which is useless where something else explains it. Behind
        // a delayed source it is still looked for, because the view's age depends on it.
        let is_explained =
            |it: &Finding| it.severity >= Severity::Behind && !age::is_in_source_delay(it);
        let is_open =
            |target: &&Target| !findings.iter().any(|it| is_explained(it) && it.affects(target));
        let open = Vec::from_iter(scope.targets.iter().filter(is_open));
        if Box::pin(collector.add_backlogs(&open, &mut facts)).await {
            findings = rules::derive(&scope, &facts);
        }
        Health { scope, facts, findings }
    }

    /// The findings that keep the rows of `target` from being current.
    fn delays(&self, target: &Target) -> impl Iterator<Item = &Finding<'a>> {
        self.findings.iter().filter(|it| it.severity >= Severity::Behind && it.affects(target))
    }

    /// The freshness of the view that the query `id` maintains.
    fn freshness(&self, id: &str, audience: &Audience) -> Option<Freshness> {
        let view = self.scope.targets.iter().find(|target| target.is_view_of(id))?;
        let worst = self.delays(view).next();

        // A deleted topic stalls its view, so the damage is the better cause.
        let damage = self.delays(view).find(|it| it.code == Code::TopicDamaged);
        let summary = |finding| audience.summary(finding, Some(view));
        let unchecked = || {
            let mut findings = self.findings.iter();
            let closed = findings.find(|it| it.code == Code::ConnectClosed && it.affects(view))?;
            Some(format!("{} {}", summary(closed), closed.remedy))
        };
        let is_replaced = |it: &&Finding| {
            it.code == Code::AwaitsReplacement
                && matches!(it.subject, finding::Subject::Query(query) if query.id == id)
        };
        Some(Freshness {
            state: worst.map_or(FreshnessState::Current, |it| it.severity.freshness()),
            cause: (damage.map(|it| audience.details(it)))
                .or_else(|| worst.map(summary))
                .or_else(unchecked)
                .or_else(|| self.findings.iter().find(is_replaced).map(summary)),
            age_ms: age::of_view(view, self.delays(view), &self.facts),
        })
    }
}
