//! Keeps local copies of the tables of sources and of the views over them, so that a SELECT can
//! read all of them at one cut (decision 180).
//!
//! A copy begins when a query first needs it, and ends an hour after the last one. It reads its
//! topic as the services' principal, so a query must have checked its caller's rights before.

mod directory;
mod erasures;
mod follower;
mod history;
mod placement;
mod source_cuts;
mod tail;

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_sql::{Collection, Consistency, RowKeys, SourceOrSink};
use tokio::time::Instant;

use crate::catalog::State;
use crate::mutex::lock;
use crate::persistent::cuts;
use crate::server::Server;
use crate::server::copies::{LocalCopy, SourceCuts, Status};
pub(crate) use directory::resume;
pub(crate) use follower::explain;
pub(crate) use history::{delay_compaction, protect_next_states};
pub(crate) use tail::{Fetched, Tail, only_partition, partition_of};

/// How long a copy stays without a reader.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3_600);
/// Each copy has a consumer and some open files. Beyond this number, unread ones are deleted.
const MAX_COPIES: usize = 256;
/// A copy that has been read within this time is not deleted in favour of another.
const MIN_IDLE_TIME: Duration = Duration::from_secs(60);

/// The source whose states a relation has.
pub(crate) struct Origin<'a> {
    pub source: &'a SourceOrSink,
    /// The cut topic of a view.
    pub cut_topic: Option<String>,
}

impl<'a> Origin<'a> {
    /// `None` unless `table` is of a source that writes cuts, or a view with whole transactions.
    pub(crate) fn of(server: &Server, state: &'a State, table: &Collection) -> Option<Origin<'a>> {
        if table.capture.is_some() {
            let source = state.catalog.capturer(&table.name)?;
            let is_copied = state.catalog.has_copied_table(&table.name);
            return is_copied.then_some(Origin { source, cut_topic: None });
        }

        let query = table.is_view.then(|| state.catalog.keeper(&table.name))??;
        let Consistency::WholeTransactions { source, .. } = state.catalog.consistency(&query.plan)
        else {
            return None;
        };
        Some(Origin { source, cut_topic: Some(server.name(&cuts::of_query(state, query))) })
    }
}

/// The name of a copy's directory, which changes with the keys of its rows, and with its source.
fn name_of(table: &Collection, source_token: &str) -> String {
    let mut hasher = DefaultHasher::new();
    (RowKeys::identity(table), source_token).hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

pub(crate) fn source_cut_topic(server: &Server, source: &SourceOrSink) -> String {
    server.name(&cuts::of_source(source))
}

/// The cuts of a source. The first call begins to follow them.
pub(crate) fn cuts_of(server: &Arc<Server>, source: &SourceOrSink) -> Arc<SourceCuts> {
    let mut sources = lock(&server.copies.sources);
    let cuts = sources.entry(source.token.clone()).or_insert_with(|| {
        let cuts = Arc::new(SourceCuts {
            token: source.token.clone(),
            cut_topic: source_cut_topic(server, source),
            timeline: Mutex::default(),
            changed: Default::default(),
            protection: Mutex::default(),
        });
        let (own, followed) = (Arc::clone(server), Arc::clone(&cuts));
        server.context.spawn("cuts", |stop| source_cuts::run(own, followed, stop));
        cuts
    });
    Arc::clone(cuts)
}

/// The copy of a table or view of the source with these cuts. The first call begins to build it.
pub(crate) fn copy_of(
    server: &Arc<Server>,
    cuts: &Arc<SourceCuts>,
    table: &Collection,
) -> Arc<LocalCopy> {
    let mut tables = lock(&server.copies.tables);
    // Computing the name would take longer than a lookup.
    let is_same = |it: &&Arc<LocalCopy>| it.cuts.token == cuts.token && it.table == *table;
    let known = tables.values().find(is_same);
    if let Some(copy) = known.or_else(|| tables.get(&name_of(table, &cuts.token))) {
        *lock(&copy.read_at) = Instant::now();
        return Arc::clone(copy);
    }

    let name = name_of(table, &cuts.token);
    let copy = Arc::new(LocalCopy {
        table: table.clone(),
        cuts: Arc::clone(cuts),
        status: Mutex::new(Status::Building),
        began: Instant::now(),
        read_at: Mutex::new(Instant::now()),
        advanced_at: Mutex::new(Instant::now()),
        stalled_at: (-1).into(),
        is_subscribed: false.into(),
        indexes: Mutex::default(),
        evict: Default::default(),
    });
    tables.insert(name.clone(), Arc::clone(&copy));
    let is_full = tables.len() > MAX_COPIES;
    drop(tables);

    if is_full {
        evict_one(server);
    }
    let (own, followed) = (Arc::clone(server), Arc::clone(&copy));
    server.context.spawn("copies", |stop| follower::run(own, name, followed, stop));
    copy
}

/// The copy of a relation that has subscribers, with or without cuts.
pub(crate) fn subscribed_copy_of(
    server: &Arc<Server>,
    origin: Option<&Origin<'_>>,
    table: &Collection,
) -> Arc<LocalCopy> {
    let cuts = origin.map(|origin| cuts_of(server, origin.source)).unwrap_or_default();
    let copy = copy_of(server, &cuts, table);
    copy.is_subscribed.store(true, Ordering::Relaxed);
    copy
}

/// Ends the copy that has been unread for longest. Returns false if all have been read recently.
fn evict_one(server: &Server) -> bool {
    let tables = lock(&server.copies.tables);
    let running = tables.values().filter(|copy| !copy.evict.is_cancelled());
    let oldest = running.min_by_key(|copy| *lock(&copy.read_at));
    let idle = oldest.filter(|copy| lock(&copy.read_at).elapsed() > MIN_IDLE_TIME);
    idle.inspect(|copy| copy.evict.cancel()).is_some()
}
