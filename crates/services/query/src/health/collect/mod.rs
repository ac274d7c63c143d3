//! Collects the facts about a scope. All checks run concurrently, and each has a time limit.
//!
//! | File | Job |
//! | --- | --- |
//! | `cache.rs` | the maximum age of a fact, and the wait for a server that hangs |
//! | `connect.rs` | the statuses of connectors |
//! | `queries.rs` | a query's commits, lag, failed rows, skipped records and warnings |
//! | `inputs.rs` | the changes of its input that have damaged a query's results |
//! | `waits.rs` | the windows that wait for a partition or for the clock |
//! | `topics.rs`, `foreign_records.rs` | what other tools have done to the topic of a view or source |
//! | `ended_gaps.rs` | the views that lag behind the end of a gap |

mod cache;
mod connect;
mod ended_gaps;
mod foreign_records;
mod inputs;
mod queries;
mod topics;
mod waits;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderValue;
use futures_util::future::{OptionFuture, join_all};
use headwater_sql::Collection;
use tokio::sync::OnceCell;

use super::facts::{Connect, Fact, Facts, TopicDamage};
use super::scope::{Check, Depth, Scope, Target, distinct};
use crate::catalog::owners::rights::Grants;
use crate::failure::Result;
use crate::mutex::lock;
use crate::persistent::offsets::CommittedOffsets;
use crate::server::Server;
use cache::{Cache, within};
pub(super) use queries::of_instance;

/// How long a step of a statement about a source or sink can take.
const STATEMENT_TIME: Duration = Duration::from_secs(60);
const LAG_TIME_LIMIT: Duration = Duration::from_secs(3);

/// What the collectors of one server keep between requests.
#[derive(Default)]
struct Memory {
    cluster_id: OnceCell<String>,
    connect: Cache<Arc<Connect>>,
    /// By application.
    offsets: Cache<Arc<CommittedOffsets>>,
    failed_rows: Cache<headwater_sql::Completeness>,
    /// By the name of a view or table.
    topics: Cache<Option<TopicDamage>>,
    gap_waits: ended_gaps::Waits,
    record_searches: foreign_records::Searches,
}

impl Memory {
    fn of(server: &Server) -> &Memory {
        let memory = server.health.get_or_init(|| Box::new(Memory::default()));
        memory.downcast_ref().expect("only this function sets it")
    }
}

/// Makes the next check ask again.
pub(super) fn forget(server: &Server) {
    let memory = Memory::of(server);
    memory.connect.clear();
    memory.offsets.clear();
    memory.failed_rows.clear();
    memory.gap_waits.forget();
}

pub(super) struct Collector<'a> {
    server: &'a Arc<Server>,
    memory: &'a Memory,
    authorization: Option<&'a HeaderValue>,
    scope: &'a Scope<'a>,
    depth: Depth,
}

impl<'a> Collector<'a> {
    pub(super) fn new(
        server: &'a Arc<Server>,
        authorization: Option<&'a HeaderValue>,
        scope: &'a Scope<'a>,
        depth: Depth,
    ) -> Collector<'a> {
        Collector { server, memory: Memory::of(server), authorization, scope, depth }
    }

    /// All facts but those of [`Collector::add_backlogs`].
    pub(super) async fn facts(&self) -> Facts {
        let Collector { server, scope, depth, .. } = self;
        let has_connectors = !scope.all_connectors().is_empty();
        let checks_tables = !scope.connectors.is_empty();
        let checks_owners = depth.has(Check::Owners) && server.context.authenticates();
        let read_grants =
            || within(depth.time_limit, Box::pin(Grants::read(&server.context, scope.state)));

        let mut tables = Vec::from_iter(scope.targets.iter().map(|target| target.collection));
        tables.retain(|it| depth.has(Check::Topics) && (it.is_view || it.capture.is_some()));
        let (connect, queries, topics, grants) = tokio::join!(
            OptionFuture::from(has_connectors.then(|| self.connect())),
            self.queries(),
            join_all(Vec::from_iter(tables.iter().map(|table| self.topic(table)))),
            OptionFuture::from(checks_owners.then(read_grants)),
        );

        let changes = scope
            .connectors
            .iter()
            .filter_map(|connector| scope.state.connector_changes.get_key_value(&connector.name));
        let settled = changes.filter(|(_, changed_at)| changed_at.elapsed() > STATEMENT_TIME);
        let connect_age = connect.iter().flatten().next().map(|it| it.received_at.elapsed());
        Facts {
            connect_age_ms: connect_age.unwrap_or_default().as_millis() as i64,
            connect,
            settled: settled.map(|(name, _)| name.clone()).collect(),
            queries,
            topics: tables.iter().map(|table| table.name.clone()).zip(topics).collect(),
            before_end_of_gap: BTreeMap::new(),
            grants,
            pause_errors: lock(&server.sink_pause_errors).clone(),
            uncaptured_tables: match checks_tables {
                true => lock(&server.uncaptured_tables).clone(),
                false => BTreeMap::new(),
            },
        }
    }

    /// Waits briefly for the queries of `targets` to catch up. Returns whether it has added a fact.
    pub(super) async fn add_backlogs(&self, targets: &[&Target<'_>], facts: &mut Facts) -> bool {
        let mut unexplained = Vec::new();
        if let (true, Some(Ok(connect))) = (self.depth.has(Check::Transactions), &facts.connect) {
            let waits = targets.iter().map(|it| self.before_end_of_gap(&it.lineage, connect));
            for (target, lagging) in targets.iter().zip(join_all(Vec::from_iter(waits)).await) {
                match lagging {
                    Some(id) => {
                        _ = facts.before_end_of_gap.insert(target.collection.name.clone(), id)
                    }
                    None => unexplained.push(target),
                }
            }
        } else {
            unexplained.extend(targets);
        }
        if !self.depth.has(Check::Lag) {
            return !facts.before_end_of_gap.is_empty();
        }

        // Views share upstream queries, so each lag is checked once.
        let queries = unexplained.iter().flat_map(|target| &target.lineage.queries);
        let queries = distinct(queries.copied(), |query| &query.id);
        let lags = queries.iter().map(|query| within(LAG_TIME_LIMIT, self.keeps_up(query)));
        for (query, keeps_up) in queries.iter().zip(join_all(Vec::from_iter(lags)).await) {
            facts.queries.entry(query.id.clone()).or_default().keeps_up = Some(keeps_up);
        }
        true
    }

    /// Makes a request for `check`, unless the depth allows its cached answer.
    async fn ask<T: Clone + Send + 'static, F: Future<Output = Result<T>> + Send + 'static>(
        &self,
        check: Check,
        (cache, key): (&Cache<T>, &str),
        request: impl FnOnce(Arc<Server>) -> F,
    ) -> Fact<T> {
        let (limit, request) =
            (self.depth.time_limit, || Box::pin(request(Arc::clone(self.server))));
        match self.depth.cached.contains(&check) {
            true => cache.get(key, self.scope.state.sequence(), limit, request).await,
            false => within(limit, request()).await,
        }
    }

    async fn topic(&self, table: &Collection) -> Fact<Option<TopicDamage>> {
        let request = |server: Arc<Server>| {
            let name = table.name.clone();
            async move { topics::find(&server, &server.catalog().await?.current(), &name).await }
        };
        match self.ask(Check::Topics, (&self.memory.topics, &table.name), request).await? {
            None if self.depth.has(Check::ForeignRecords) => Ok(self.foreign_record(table).await),
            damage => Ok(damage),
        }
    }
}
