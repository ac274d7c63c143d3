//! Explains why a persistent query's results can differ from those of its definition, and what to
//! do about it.

use std::collections::BTreeSet;

use headwater_topology::Part;

use crate::ast::JoinKind;
use crate::catalog::{Catalog, PersistentQuery};
use crate::format::Format;
use crate::plan::{Join, JoinMethod, Pipeline, Plan, Step};
use crate::source::{Source, SourceKind};
use crate::types::Type;

const RECREATE: &str = "DROP or TERMINATE it, and create it again";
const DELAY_EFFECT: &str = "A later join with a table, outer join without GRACE PERIOD, COLLECT_LIST \
    or COLLECT_SET gets that record after newer ones. Join the table first, or put the outer join \
    last.";

impl Catalog {
    /// Sentences about the limits of a query's plan, and of the way in which it is chained with
    /// other queries. They name only the query's own sources.
    pub fn cautions(&self, query: &PersistentQuery) -> Vec<String> {
        let mut cautions = Vec::new();
        if !query.plan.options.source_order {
            let faults = query.plan.faults_of_earlier_formats();
            cautions.extend(faults.map(|fault| {
                format!("The query was created by an earlier release, so {fault}. {RECREATE}.")
            }));
        }

        let pipeline = &query.plan.pipeline;
        let first_delay = pipeline.joins().position(Join::delays_records);
        if first_delay.is_some_and(|index| pipeline.uses_arrival_order(index + 1)) {
            cautions.push(format!(
                "The query's outer join of streams delays each record without a partner. \
                 {DELAY_EFFECT}"
            ));
        }

        // A query in a cycle cannot wait for its own results, whenever it is created.
        let mut downstream = BTreeSet::new();
        self.add_downstream(query, &mut downstream);
        for source in query.plan.sources() {
            let mut writers = self.topic_writers(&source.topic);
            if writers.any(|writer| !downstream.contains(writer.id.as_str())) {
                cautions.extend(self.caution_about_writers(&query.plan, source));
            }
        }
        cautions
    }

    fn caution_about_writers(&self, plan: &Plan, source: &Source) -> Option<String> {
        let name = &source.name;
        let selects_by_position =
            plan.pipeline.aggregate().is_some_and(|it| it.selects_by_position());
        if !plan.depends_on_order() && !selects_by_position {
            return None;
        }

        let problem = format!(
            "The query does not follow the progress of the query that writes {name}, so after a \
             pause or a restart it can get that one's records late or out of order."
        );
        if self.time_writers(source).count() < self.topic_writers(&source.topic).count() {
            return Some(format!(
                "{problem} The writer's event time does not apply to {name}, which has windows or \
                 another TIMESTAMP column. Declare that column on the original stream."
            ));
        } else if !plan.options.followed_topics.contains(&source.topic) {
            return Some(format!("{problem} {RECREATE}."));
        }

        if plan.looked_up_tables().any(|table| table == source) {
            let is_exact = self.has_all_versions(source, &mut BTreeSet::new());
            return (!is_exact).then(|| {
                format!(
                    "The rows of {name} are not computed in time order, so after a backlog a \
                     record can be joined with a row of another time. Join the stream with the \
                     original tables, or create the query of {name} again if it is from an \
                     earlier release."
                )
            });
        }

        let is_delayed = plan.pipeline.uses_arrival_order(0) && self.is_delayed(source);
        is_delayed.then(|| {
            format!(
                "An outer join before {name} delays each record without a partner. {DELAY_EFFECT}"
            )
        })
    }

    /// Whether a stream gets records that an outer join of streams has delayed.
    fn is_delayed(&self, stream: &Source) -> bool {
        let mut seen = BTreeSet::new();
        let mut waiting = vec![stream];
        while let Some(source) = waiting.pop() {
            if source.kind == SourceKind::Table || !seen.insert(&source.topic) {
                continue;
            }
            for writer in self.topic_writers(&source.topic) {
                if writer.plan.emits_on_close() {
                    return true;
                }
                waiting.extend(writer.plan.sources());
            }
        }
        false
    }

    /// Whether a table's topic gets every version of each row, even from a backlog.
    fn has_all_versions<'a>(&'a self, table: &'a Source, seen: &mut BTreeSet<&'a str>) -> bool {
        if !seen.insert(&table.topic) {
            return true;
        }

        self.topic_writers(&table.topic).all(|PersistentQuery { plan, .. }| {
            let pipeline = &plan.pipeline;
            let is_mixed = pipeline.repartitions()
                || pipeline.all().any(|it| self.topic_writers(&it.source.topic).next().is_some());
            let keeps_order = pipeline.steps.iter().all(|step| match step {
                Step::Join(join) => match join.method {
                    JoinMethod::Tables => !is_mixed,
                    JoinMethod::ForeignKey => false,
                    _ => true,
                },
                Step::Aggregate(it) => !it.of_table && (plan.options.source_order || !is_mixed),
                Step::Rank(_) | Step::RepartitionTable { .. } => false,
                _ => true,
            });

            keeps_order
                && !plan.emits_on_close()
                && plan.sources().into_iter().all(|source| match source.kind {
                    SourceKind::Table => self.has_all_versions(source, seen),
                    SourceKind::Stream => !self.is_delayed(source),
                })
        })
    }
}

impl Pipeline {
    /// Whether the aggregation, or a join from the one with the index `first_join` on, gives other
    /// results if a stream's records arrive out of time order.
    fn uses_arrival_order(&self, first_join: usize) -> bool {
        let is_sensitive = |join: &Join| match join.method {
            JoinMethod::Streams(within) => {
                within.grace_ms.is_none() && join.kind != JoinKind::Inner
            }
            _ => join.method == JoinMethod::StreamTable,
        };
        self.joins().skip(first_join).any(is_sensitive)
            || self.aggregate().is_some_and(|it| it.lists_by_arrival())
    }
}

impl Plan {
    /// The faults that a plan of format 1 or 2 has had or still has.
    fn faults_of_earlier_formats(&self) -> impl Iterator<Item = &'static str> {
        let pipeline = &self.pipeline;
        let aggregate = pipeline.aggregate();
        let is_repartitioned = pipeline.repartitions();

        let joins_tables = (pipeline.joins())
            .any(|join| matches!(join.method, JoinMethod::Tables | JoinMethod::ForeignKey));
        let has_unchecked_table = self.sink.is_some()
            && pipeline.source.kind == SourceKind::Table
            && pipeline.joins().next().is_none()
            && !is_repartitioned
            && self.options.partitions != Some(1);
        let has_object_key = |source: &Source| {
            let key = source.key_format.record_type(&source.fields(Part::Key));
            source.key_format.format == Format::Json
                && matches!(key, Type::Struct(fields) if !fields.is_empty())
        };
        let has_windows = aggregate.is_some_and(|it| it.window.is_some())
            || pipeline.joins().any(|join| matches!(join.method, JoinMethod::Streams(_)));

        let faults = [
            (joins_tables, "its join of tables may have kept deleted rows"),
            (
                aggregate.is_some_and(|it| it.subtracts_doubles()),
                "its floating-point aggregates keep the rounding errors of updated and deleted rows",
            ),
            (
                self.options.partitions != Some(1)
                    && pipeline.keyed_sources(true).any(has_object_key),
                "its joins and lookups by key miss the JSON keys that a connector has written",
            ),
            (has_unchecked_table, "it has a row twice if the source has its key in two partitions"),
            (
                is_repartitioned && aggregate.is_some_and(|it| it.selects_by_position()),
                "a backlog may have left wrong values of LATEST_BY_OFFSET or EARLIEST_BY_OFFSET",
            ),
            (
                is_repartitioned && aggregate.is_some_and(|it| it.lists_by_arrival()),
                "the order of its collected values depends on timing",
            ),
            (
                has_windows && pipeline.all().any(|it| it.source.timestamp.is_some()),
                "its changelog loses the windows whose time is older than their retention",
            ),
        ];
        faults.into_iter().filter_map(|(applies, fault)| applies.then_some(fault))
    }

    /// If results wait for the end of a window, and each partition closes its own windows: how
    /// much event time must pass for that, in milliseconds.
    pub fn wait_within_partitions_ms(&self) -> Option<i64> {
        let pipeline = &self.pipeline;
        let delayed_joins = pipeline.joins().filter_map(|join| match join.method {
            JoinMethod::Streams(within) => {
                Some(within.before_ms.max(within.after_ms) + within.grace_ms.unwrap_or(0))
            }
            _ => None,
        });
        let window = pipeline.aggregate().and_then(|it| it.window);
        let mut waits =
            delayed_joins.chain(window.map(|it| it.shape.length_ms() + it.grace_ms.unwrap_or(0)));

        // With a second window, or a stream that is repartitioned or followed, watermarks close the
        // windows. A joined table has no influence on them.
        let (wait_ms, None) = (waits.next()?, waits.next()) else { return None };
        let mut streams = pipeline.all().filter(|it| it.source.kind == SourceKind::Stream);
        let has_watermarks = streams.any(|stream| {
            self.options.followed_topics.contains(&stream.source.topic)
                || stream.steps.iter().any(|step| matches!(step, Step::Repartition { .. }))
        });
        (self.emits_on_close() && !has_watermarks).then_some(wait_ms)
    }
}
