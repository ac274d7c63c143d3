//! The other queries on which a running query's configuration depends.

use std::sync::Arc;

use headwater_sql::{Host, PersistentQuery, Plan};
use headwater_streams::Upstream;

use super::cuts::CutLinks;
use crate::catalog::State;
use crate::server::Server;

/// The format level from which views hold their results back. Once the catalog has a command of
/// that level, no server runs that would lose them.
const HELD_RESULTS_FORMAT: u32 = 5;

/// A query's [`Links`](headwater_sql::Links), without what can change while it runs, such as
/// whether an upstream query is paused.
#[derive(PartialEq)]
pub(super) struct Chain {
    writers: Vec<Writer>,
    pub keeps_versions: bool,
    /// See [`Tuning::holds_results`](headwater_sql::Tuning::holds_results).
    pub holds_results: bool,
    pub cuts: Option<CutLinks>,
}

#[derive(PartialEq)]
struct Writer {
    application: String,
    plan: Plan,
    followed_topics: Vec<String>,
}

impl Chain {
    pub(super) fn of(state: &State, query: &PersistentQuery) -> Chain {
        let links = state.catalog.links(query);
        let writer = |writer: &&PersistentQuery| Writer {
            application: state.application(&writer.id),
            plan: writer.plan.clone(),
            followed_topics: state.catalog.derived_topics(writer),
        };
        Chain {
            writers: links.upstream.iter().map(writer).collect(),
            keeps_versions: links.keeps_versions,
            // The rows of a staging topic replace those of the view, so they must not be missing.
            holds_results: query.plan.is_view()
                && query.replacement.is_none()
                && state.format_level >= HELD_RESULTS_FORMAT,
            cuts: CutLinks::of(state, query),
        }
    }

    /// Describes the upstream queries to the Streams library. It can block on the registry.
    pub(super) fn upstream(
        &self,
        server: &Server,
        host: &Arc<dyn Host>,
    ) -> Result<Vec<Upstream>, headwater_sql::Error> {
        let describe = |Writer { application, plan, followed_topics }: &Writer| {
            let application_id = server.name(application);
            Ok(Upstream {
                source_topics: plan.sources().iter().map(|it| it.topic.clone()).collect(),
                followed_topics: followed_topics.clone(),
                repartition_topics: plan.repartition_topics(&application_id, host)?,
                sink_topic: plan.sink.as_ref().expect("a writer has a sink").topic.clone(),
                application_id,
            })
        };
        self.writers.iter().map(describe).collect()
    }
}
