//! Which objects an entrance asks about, and how much it may spend on the answer.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_sql::{Collection, CollectionKind, PersistentQuery, SourceOrSink};

use crate::catalog::State;
use crate::persistent::lineage::{Lineage, view_of};

/// A stream, table or view whose freshness is asked for.
pub(super) struct Target<'a> {
    pub collection: &'a Collection,
    pub lineage: Lineage<'a>,
}

impl Target<'_> {
    pub(super) fn is_view_of(&self, id: &str) -> bool {
        self.collection.is_view && self.is_made_by(id)
    }

    pub(super) fn is_made_by(&self, id: &str) -> bool {
        let own = self.lineage.state.catalog.keeper(&self.collection.name);
        own.is_some_and(|query| query.id == id)
    }
}

pub(super) struct Scope<'a> {
    pub state: &'a State,
    pub targets: Vec<Target<'a>>,
    /// The queries, sources and sinks that are asked about themselves.
    pub queries: Vec<&'a PersistentQuery>,
    pub connectors: Vec<&'a SourceOrSink>,
}

impl<'a> Scope<'a> {
    fn of_targets(state: &'a State, all: impl IntoIterator<Item = &'a Collection>) -> Scope<'a> {
        let target = |collection: &'a Collection| Target {
            collection,
            lineage: Lineage::of(state, &collection.topic),
        };
        let targets = all.into_iter().map(target).collect();
        Scope { state, targets, queries: Vec::new(), connectors: Vec::new() }
    }

    /// What a SELECT reads. The records of a stream are never out of date.
    pub(super) fn of_input(state: &'a State, input: &'a Collection) -> Scope<'a> {
        let table = Some(input).filter(|it| it.kind == CollectionKind::Table);
        let queries = state.catalog.writers(&input.name).collect();
        Scope { queries, ..Scope::of_targets(state, table) }
    }

    pub(super) fn of_views(state: &'a State, queries: &[&'a PersistentQuery]) -> Scope<'a> {
        let current = queries.iter().copied().filter(|query| query.keeps_view());
        Scope::of_targets(state, current.filter_map(view_of))
    }

    pub(super) fn of_queries(state: &'a State, queries: &[&'a PersistentQuery]) -> Scope<'a> {
        Scope { queries: queries.to_vec(), ..Scope::of_targets(state, []) }
    }

    pub(super) fn of_connectors(state: &'a State, all: &[&'a SourceOrSink]) -> Scope<'a> {
        let tables = all.iter().flat_map(|connector| state.catalog.tables_of(connector));
        Scope { connectors: all.to_vec(), ..Scope::of_targets(state, tables) }
    }

    pub(super) fn of_all(state: &'a State) -> Scope<'a> {
        let catalog = &state.catalog;
        let maintained = catalog.collections().filter(|it| it.is_view || it.capture.is_some());
        Scope {
            queries: catalog.queries().collect(),
            connectors: catalog.connectors().collect(),
            ..Scope::of_targets(state, maintained)
        }
    }

    /// Also those of the targets' lineages, each once and after those whose results it reads.
    pub(super) fn all_queries(&self) -> Vec<&'a PersistentQuery> {
        let upstream = self.targets.iter().flat_map(|target| &target.lineage.queries);
        distinct(upstream.chain(&self.queries).copied(), |query| &query.id)
    }

    pub(super) fn all_connectors(&self) -> Vec<&'a SourceOrSink> {
        let upstream = self.captured_tables().into_iter().map(|(_, source)| source);
        distinct(upstream.chain(self.connectors.iter().copied()), |connector| &connector.name)
    }

    pub(super) fn captured_tables(&self) -> Vec<(&'a Collection, &'a SourceOrSink)> {
        let tables = self.targets.iter().flat_map(|target| &target.lineage.tables);
        distinct(tables.copied(), |(table, _)| &table.name)
    }
}

/// The first item with each key.
pub(super) fn distinct<T: Copy, K: Ord>(
    items: impl IntoIterator<Item = T>,
    key: impl Fn(T) -> K,
) -> Vec<T> {
    let mut seen = BTreeSet::new();
    items.into_iter().filter(|item| seen.insert(key(*item))).collect()
}

/// A group of facts that costs requests. The catalog, the queries' instances on this server and
/// Connect's statuses are always consulted.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Check {
    /// Whether a view shows a state that its database never had.
    Transactions,
    /// The settings, id and offsets of a target's topic.
    Topics,
    /// The records of other producers in a view's topic.
    ForeignRecords,
    /// Whether a view cannot compute some rows.
    Rows,
    /// The warnings that a query has committed with its offsets.
    StoredWarnings,
    Lag,
    /// The stopped queries for which a query waits.
    Waits,
    /// The warnings about a query's results that raise an alarm.
    Damage,
    /// The other warnings about a query.
    Advice,
    SkippedRecords,
    Owners,
}

#[derive(Clone, Copy)]
pub(super) struct Depth {
    pub checks: &'static [Check],
    /// The checks that may use a cached fact. `Transactions` stands for all uses of a query's offsets.
    pub cached: &'static [Check],
    /// After this time, an unanswered request to the brokers makes its fact unknown.
    pub time_limit: Duration,
    /// After this time, the last comparison with the registry's schemas is used.
    pub registry_wait: Duration,
    /// Whether Connect is asked with the caller's credentials, so that it authorizes the request and
    /// withholds the errors that the caller may not read.
    pub asks_as_caller: bool,
}

use Check::*;

impl Depth {
    /// Whether waiting is useless, because something has stopped.
    pub(super) const STOPS: Depth = Depth {
        checks: &[],
        cached: &[Topics],
        time_limit: Duration::from_secs(5),
        registry_wait: Duration::from_secs(1),
        asks_as_caller: false,
    };
    pub(super) const REFRESH: Depth = Depth { checks: &[Transactions, Rows], ..Depth::STOPS };
    /// A lookup by key or index, which should cost no request.
    pub(super) const LOOKUP: Depth = Depth {
        checks: &[Transactions, Topics, Rows],
        cached: &[Transactions, Topics, Rows],
        ..Depth::STOPS
    };
    pub(super) const SCAN: Depth =
        Depth { checks: &[Transactions, Topics, Rows, StoredWarnings], ..Depth::STOPS };
    pub(super) const REPEATED_SCAN: Depth = Depth { cached: Depth::LOOKUP.cached, ..Depth::SCAN };
    pub(super) const VIEWS: Depth =
        Depth { checks: &[Transactions, Topics, ForeignRecords, Rows, Lag], ..Depth::STOPS };
    pub(super) const CONNECTORS: Depth = Depth {
        checks: &[Transactions, Topics, Rows, Owners],
        asks_as_caller: true,
        ..Depth::STOPS
    };
    pub(super) const WARNINGS: Depth = Depth {
        checks: &[Waits, Damage, Advice],
        time_limit: Duration::from_secs(2),
        registry_wait: Duration::from_secs(2),
        ..Depth::STOPS
    };
    pub(super) const ACKNOWLEDGEMENT: Depth =
        Depth { checks: &[Damage], registry_wait: Duration::from_secs(5), ..Depth::REPORT };
    /// The host serves the previous report meanwhile, and gives up after 30 seconds.
    pub(super) const REPORT: Depth = Depth {
        checks: &[
            Transactions,
            Topics,
            ForeignRecords,
            Rows,
            Lag,
            Waits,
            Damage,
            SkippedRecords,
            Owners,
        ],
        cached: &[],
        time_limit: Duration::from_secs(20),
        ..Depth::STOPS
    };

    pub(super) fn has(&self, check: Check) -> bool {
        self.checks.contains(&check)
    }
}
