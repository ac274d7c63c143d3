//! How the persistent queries of a catalog depend on each other through their topics.

use std::collections::BTreeSet;

use headwater_topology::Part;

use crate::ast::JoinKind;
use crate::catalog::{Catalog, PersistentQuery};
use crate::collection::{Collection, CollectionKind, TimestampColumn};
use crate::plan::{JoinMethod, Pipeline, Plan, Step};

/// What a query's results depend on besides its own plan. When that changes, the query must be
/// started again.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Links<'a> {
    /// The queries for whose progress this one waits, each after those that it follows itself.
    pub upstream: Vec<&'a PersistentQuery>,
    /// Whether a stream is joined with the query's table, or with one that is derived from it. The
    /// join needs the row of each moment, so no cache may merge updates.
    pub keeps_versions: bool,
}

impl Catalog {
    pub fn links<'a>(&'a self, query: &'a PersistentQuery) -> Links<'a> {
        let keeps_versions = self.keeps_versions(query, &mut BTreeSet::new());
        let mut upstream = Vec::new();

        if query.plan.depends_on_order() || keeps_versions {
            // Queries in a cycle would wait for each other, so this one follows none that reads
            // its results.
            let mut excluded = BTreeSet::new();
            self.add_downstream(query, &mut excluded);

            let followed = &query.plan.options.followed_topics;
            for source in query.plan.sources().into_iter().filter(|it| followed.contains(&it.topic))
            {
                self.add_upstream(source, &mut excluded, &mut upstream);
            }
        }

        Links { upstream, keeps_versions }
    }

    /// The source topics of a query whose event time comes from other queries.
    pub fn derived_topics(&self, query: &PersistentQuery) -> Vec<String> {
        let sources = query.plan.sources().into_iter();
        let derived = sources.filter(|source| self.time_writers(source).next().is_some());
        derived.map(|source| source.topic.clone()).collect()
    }

    /// The queries that write a topic, under any name of a stream or table.
    pub fn topic_writers<'a>(
        &'a self,
        topic: &'a str,
    ) -> impl Iterator<Item = &'a PersistentQuery> {
        let current = self.queries().filter(|it| it.replacement.is_none());
        current.filter(move |it| it.plan.sink.as_ref().is_some_and(|it| it.topic == topic))
    }

    /// The queries that write a source's topic, and whose event time is also that of the source.
    pub(crate) fn time_writers<'a>(
        &'a self,
        source: &'a Collection,
    ) -> impl Iterator<Item = &'a PersistentQuery> {
        self.topic_writers(&source.topic).filter(|writer| writer.plan.passes_time_to(source))
    }

    fn topic_readers<'a>(
        &'a self,
        writer: &'a PersistentQuery,
    ) -> impl Iterator<Item = (&'a PersistentQuery, &'a Collection)> {
        let topic = writer.plan.sink.as_ref().map(|sink| &sink.topic);
        self.queries()
            .flat_map(|query| query.plan.sources().into_iter().map(move |source| (query, source)))
            .filter(move |(_, source)| Some(&source.topic) == topic)
    }

    /// Adds the ids of `query` and of all queries that its results reach.
    pub(crate) fn add_downstream<'a>(
        &'a self,
        query: &'a PersistentQuery,
        ids: &mut BTreeSet<&'a str>,
    ) {
        if ids.insert(&query.id) {
            self.topic_readers(query).for_each(|(reader, _)| self.add_downstream(reader, ids));
        }
    }

    /// Whether a pipeline, or a query that feeds it, has an outer join of tables.
    pub(crate) fn has_outer_join_of_tables<'a>(
        &'a self,
        pipeline: &'a Pipeline,
        seen: &mut BTreeSet<&'a str>,
    ) -> bool {
        let has_own = pipeline.joins().any(|join| {
            join.kind != JoinKind::Inner
                && matches!(join.method, JoinMethod::Tables | JoinMethod::ForeignKey)
        });
        let mut writers = pipeline.all().flat_map(|it| self.topic_writers(&it.source.topic));

        has_own
            || writers.any(|it| {
                seen.insert(&it.id) && self.has_outer_join_of_tables(&it.plan.pipeline, seen)
            })
    }

    fn add_upstream<'a>(
        &'a self,
        source: &'a Collection,
        seen: &mut BTreeSet<&'a str>,
        upstream: &mut Vec<&'a PersistentQuery>,
    ) {
        for writer in self.time_writers(source) {
            if seen.insert(&writer.id) {
                for source in writer.plan.sources() {
                    self.add_upstream(source, seen, upstream);
                }
                upstream.push(writer);
            }
        }
    }

    fn keeps_versions<'a>(
        &'a self,
        query: &'a PersistentQuery,
        seen: &mut BTreeSet<&'a str>,
    ) -> bool {
        query.plan.writes_table()
            && seen.insert(&query.id)
            && self.topic_readers(query).any(|(reader, source)| {
                source.kind == CollectionKind::Table
                    && reader.plan.options.followed_topics.contains(&source.topic)
                    && (reader.plan.looked_up_tables().any(|table| table == source)
                        || self.keeps_versions(reader, seen))
            })
    }
}

impl Plan {
    pub(crate) fn writes_table(&self) -> bool {
        self.sink.as_ref().is_some_and(|sink| sink.kind == CollectionKind::Table)
    }

    /// The tables that are joined with a stream.
    pub fn looked_up_tables(&self) -> impl Iterator<Item = &Collection> {
        self.pipeline.looked_up_tables()
    }

    /// Whether the results depend on the order in which records of different times arrive, so that
    /// the query has to wait for the writers of its sources.
    pub(crate) fn depends_on_order(&self) -> bool {
        self.pipeline.steps.iter().any(|step| match step {
            Step::Join(join) => {
                matches!(join.method, JoinMethod::Streams(_) | JoinMethod::StreamTable)
            }
            Step::Aggregate(it) => it.window.is_some() || !it.of_table && it.lists_by_arrival(),
            _ => false,
        })
    }

    /// Whether `reader`, a stream or table on this query's sink topic, gives each result the event
    /// time that it has in this query.
    fn passes_time_to(&self, reader: &Collection) -> bool {
        let Some(sink) = self.sink.as_ref().filter(|sink| sink.window.is_none()) else {
            return false;
        };
        let column = reader.timestamp.as_ref().or(sink.timestamp.as_ref());
        column.is_none_or(|column| self.copies_time_into(sink, column))
    }

    /// Whether a column of the sink is a copy of the TIMESTAMP column of the query's only source.
    fn copies_time_into(&self, sink: &Collection, column: &TimestampColumn) -> bool {
        let source = &self.pipeline.source;
        let (Some(own), Some(Step::Project(selected))) =
            (&source.timestamp, self.pipeline.steps.last())
        else {
            return false;
        };

        let from = source.row_columns().iter().position(|it| it.name == own.column);
        let to = sink.fields(Part::Value).iter().position(|it| it.name == column.column);
        self.pipeline.joins().next().is_none()
            && self.pipeline.aggregate().is_none()
            && self.pipeline.steps.iter().filter(|it| matches!(it, Step::Project(_))).count() == 1
            && own.pattern == column.pattern
            && from.is_some()
            && to.and_then(|index| selected.get(index)?.as_column()) == from
    }
}
