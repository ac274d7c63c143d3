//! Explains why a persistent query's results can differ from those of its definition, and what to
//! do about it.

use std::collections::BTreeSet;

use headwater_topology::Part;

use crate::catalog::{Catalog, PersistentQuery};
use crate::collection::{Collection, CollectionKind};
use crate::format::Format;
use crate::plan::{Join, JoinMethod, Pipeline, Plan, Step};
use crate::planner::volatile::retracts_volatile_results;
use crate::temporal::DAY_MS;
use crate::types::Type;
use crate::warning::{Warning, WarningCode};

const RECREATE: &str = "DROP or TERMINATE it, and create it again";
/// Timestamps begin in 1970, so no window is older than this retention.
const CENTURY_MS: i64 = 36_500 * DAY_MS;

impl Catalog {
    /// Advice about the limits of a query's plan, and of the way in which it is chained with
    /// other queries. They name only the query's own sources.
    pub fn cautions(&self, query: &PersistentQuery) -> Vec<Warning> {
        let mut cautions = Vec::from_iter(query.plan.faults_of_format().map(|fault| {
            WarningCode::OldPlan
                .with(format!("The query's plan has an earlier format, so {fault}. {RECREATE}."))
        }));

        let pipeline = &query.plan.pipeline;
        let first_delay = pipeline.joins().position(Join::delays_records);
        if let Some(index) = first_delay
            && let Some(effect) =
                pipeline.effect_of_delays(index + 1, query.plan.format().expects_delays())
        {
            cautions.push(WarningCode::TimingDependent.with(format!(
                "The query's outer join of streams delays each record without a partner. {effect}"
            )));
        }

        // A query in a cycle cannot wait for its own results, whenever it is created.
        let mut downstream = BTreeSet::new();
        self.add_downstream(query, &mut downstream);
        for source in query.plan.sources() {
            let mut writers = self.topic_writers(&source.topic);
            if writers.any(|writer| !downstream.contains(writer.id.as_str())) {
                let caution = self.caution_about_writers(&query.plan, source);
                cautions.extend(caution.map(|it| WarningCode::TimingDependent.with(it)));
            }
        }
        cautions
    }

    fn caution_about_writers(&self, plan: &Plan, source: &Collection) -> Option<String> {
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
                     original tables, or create the query of {name} again if its plan has an \
                     earlier format."
                )
            });
        }

        let expects_delays = plan.options.delayed_topics.contains(&source.topic);
        let effect = plan.pipeline.effect_of_delays(0, expects_delays)?;
        self.is_delayed(source).then(|| {
            format!("An outer join before {name} delays each record without a partner. {effect}")
        })
    }

    /// Whether a stream gets records that an outer join of streams has delayed.
    pub(crate) fn is_delayed(&self, stream: &Collection) -> bool {
        let mut seen = BTreeSet::new();
        let mut waiting = vec![stream];
        while let Some(source) = waiting.pop() {
            if source.kind == CollectionKind::Table || !seen.insert(&source.topic) {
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
    fn has_all_versions<'a>(&'a self, table: &'a Collection, seen: &mut BTreeSet<&'a str>) -> bool {
        if !seen.insert(&table.topic) {
            return true;
        }

        self.topic_writers(&table.topic).all(|PersistentQuery { plan, .. }| {
            let is_derived =
                |source: &Collection| self.topic_writers(&source.topic).next().is_some();
            let sources = plan.sources();
            let is_mixed = plan.pipeline.repartitions() || sources.iter().any(|it| is_derived(it));

            plan.computes_in_time_order(is_mixed)
                && !plan.emits_on_close()
                && sources.into_iter().all(|source| match source.kind {
                    _ if !is_derived(source) => true,
                    _ if !plan.options.followed_topics.contains(&source.topic) => false,
                    CollectionKind::Table => self.has_all_versions(source, seen),
                    CollectionKind::Stream => !self.is_delayed(source),
                })
        })
    }
}

impl Pipeline {
    /// Explains how records that arrive after newer ones change the results of the aggregation, or of
    /// a join from the one with the index `first_join` on. `expects_delays` says whether the plan has
    /// the state for such records.
    fn effect_of_delays(&self, first_join: usize, expects_delays: bool) -> Option<String> {
        let mut joins = self.joins().skip(first_join);
        if joins.any(Join::emits_unmatched_at_once) {
            return Some(
                "A later outer join without GRACE PERIOD can meanwhile emit that record's partner \
                 alone. Give it a GRACE PERIOD too."
                    .to_owned(),
            );
        }

        let needs_state =
            self.joins().skip(first_join).any(|it| it.method == JoinMethod::StreamTable)
                || self.aggregate().is_some_and(|it| it.lists_by_arrival());
        (needs_state && !expects_delays).then(|| {
            format!(
                "This query's join with a table, COLLECT_LIST or COLLECT_SET takes that record for \
                 a newer one. {RECREATE}."
            )
        })
    }
}

impl Plan {
    /// Whether each step can apply its input in time order. `is_mixed` says whether an input is
    /// repartitioned or written by another query.
    fn computes_in_time_order(&self, is_mixed: bool) -> bool {
        let pipeline = &self.pipeline;
        let can_reorder = self.format().restores_order();
        let steps: Vec<&Step> = pipeline.all().flat_map(|it| &it.steps).collect();
        let regroups = steps.iter().any(|step| match step {
            Step::Aggregate(it) => it.of_table,
            step => matches!(step, Step::Rank(_)),
        });

        steps.iter().enumerate().all(|(index, step)| match step {
            Step::Join(join) => match join.method {
                JoinMethod::Tables => {
                    can_reorder && pipeline.joins_plain_tables() || !is_mixed && !regroups
                }
                JoinMethod::ForeignKey => false,
                _ => true,
            },
            Step::Aggregate(it) => can_reorder || !it.of_table && !is_mixed,
            // Numbered rows pass another repartition, which keeps only the order of each key.
            Step::Rank(_) => !steps[index + 1..].iter().any(|later| later.groups()),
            Step::RepartitionTable(_) | Step::View(_) => false,
            _ => true,
        })
    }

    /// The faults that the plan has had or still has, because its format lacks a property.
    fn faults_of_format(&self) -> impl Iterator<Item = &'static str> {
        let (pipeline, format) = (&self.pipeline, self.format());
        let aggregate = pipeline.aggregate();
        let is_repartitioned = pipeline.repartitions();
        let loses_order = is_repartitioned && !format.restores_order();

        let joins_tables = (pipeline.joins())
            .any(|join| matches!(join.method, JoinMethod::Tables | JoinMethod::ForeignKey));
        let has_unchecked_table = self.sink.is_some()
            && pipeline.source.kind == CollectionKind::Table
            && pipeline.joins().next().is_none()
            && !is_repartitioned
            && self.options.partitions != Some(1);
        let has_object_key = |source: &Collection| {
            let key = source.key_format.record_type(&source.fields(Part::Key));
            source.key_format.format == Format::Json
                && matches!(key, Type::Struct(fields) if !fields.is_empty())
        };
        let window = aggregate.and_then(|it| it.window);
        let retention_ms = window.map(|it| it.retention_ms.or(self.options.retention_ms));
        let has_expiring_windows = retention_ms.is_some_and(|ms| ms < Some(CENTURY_MS))
            || pipeline.joins().any(|join| matches!(join.method, JoinMethod::Streams(_)));

        let waits_for_table =
            |join: &Join| join.method == JoinMethod::StreamTable && join.right.repartitions();
        let joins_after_waiting =
            pipeline.joins().skip_while(|it| !waits_for_table(it)).count() > 1;

        let faults = [
            (
                !format.joins_all_deletions() && joins_tables,
                "its join of tables may have kept deleted rows",
            ),
            (
                !format.keeps_exact_sums() && aggregate.is_some_and(|it| it.subtracts_doubles()),
                "its floating-point aggregates keep the rounding errors of updated and deleted rows",
            ),
            (
                !format.checks_all_keys()
                    && self.options.partitions != Some(1)
                    && pipeline.keyed_inputs(true).any(has_object_key),
                "its joins and lookups by key miss the JSON keys that a connector has written",
            ),
            (
                !format.stores_volatile_results() && retracts_volatile_results(pipeline),
                "it may have kept deleted rows of a table, because it reads the clock or a random \
                 number",
            ),
            (
                !format.restores_order() && joins_after_waiting,
                "after a backlog its later joins can get rows of another time",
            ),
            (
                !format.checks_all_keys() && has_unchecked_table,
                "it has a row twice if the source has its key in two partitions",
            ),
            (
                loses_order && aggregate.is_some_and(|it| it.selects_by_position()),
                "a backlog may have left wrong values of LATEST_BY_OFFSET or EARLIEST_BY_OFFSET",
            ),
            (
                loses_order && aggregate.is_some_and(|it| it.lists_by_arrival()),
                "the order of its collected values depends on timing",
            ),
            (
                !format.purges_changelogs()
                    && has_expiring_windows
                    && pipeline.all().any(|it| it.source.timestamp.is_some()),
                "its changelog loses the windows whose time is older than their retention",
            ),
        ];
        faults.into_iter().filter_map(|(applies, fault)| applies.then_some(fault))
    }

    /// If results wait for the end of a window, and each partition closes its own windows: how
    /// much event time must pass for that, in milliseconds.
    pub fn wait_within_partitions_ms(&self) -> Option<i64> {
        let pipeline = &self.pipeline;
        let last = pipeline.steps.iter().rposition(|step| window_wait_ms(step).is_some())?;
        let (steps, later_steps) = pipeline.steps.split_at(last + 1);
        let emits_on_close = match &steps[last] {
            Step::Aggregate(aggregate) => aggregate.emit_final,
            step => delays_records(step),
        };

        // Watermarks close the last window if a stream is repartitioned or followed before it. Such
        // a table counts only if streams are joined too.
        let is_mixed = |stream: &Pipeline, steps: &[Step]| {
            self.options.followed_topics.contains(&stream.source.topic)
                || steps.iter().any(|step| matches!(step, Step::Repartition { .. }))
        };
        let joins_streams = pipeline.joins().any(|it| matches!(it.method, JoinMethod::Streams(_)));
        let joins_mixed =
            |step: &Step| matches!(step, Step::Join(it) if is_mixed(&it.right, &it.right.steps));
        let has_mixed_input =
            is_mixed(pipeline, steps) || joins_streams && steps.iter().any(joins_mixed);

        // So they do if it gets delayed records, or if a later table keeps its earlier rows for them.
        let is_lookup =
            |step: &Step| matches!(step, Step::Join(it) if it.method == JoinMethod::StreamTable);
        let holds_time = steps[..last].iter().any(delays_records)
            || self.format().expects_delays() && later_steps.iter().any(is_lookup);

        window_wait_ms(&steps[last]).filter(|_| emits_on_close && !has_mixed_input && !holds_time)
    }
}

/// The event time for which a step keeps a window open; `None` if it has no windows.
fn window_wait_ms(step: &Step) -> Option<i64> {
    match step {
        Step::Join(join) => match join.method {
            JoinMethod::Streams(within) => {
                Some(within.before_ms.max(within.after_ms) + within.grace_ms.unwrap_or(0))
            }
            _ => None,
        },
        Step::Aggregate(aggregate) => {
            aggregate.window.map(|it| it.shape.length_ms() + it.grace_ms.unwrap_or(0))
        }
        _ => None,
    }
}

fn delays_records(step: &Step) -> bool {
    matches!(step, Step::Join(join) if join.delays_records())
}
