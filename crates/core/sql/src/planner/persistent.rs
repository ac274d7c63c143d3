//! Planning shared by all persistent queries: choosing the sources to repartition, and the rules
//! for replacing a query.

use std::collections::BTreeSet;

use headwater_topology::Part;

use super::query::{Mode, QueryBody};
use super::{Planner, Prepared};
use crate::ast::Query;
use crate::catalog::{Change, PersistentQuery};
use crate::collection::{Collection, CollectionKind};
use crate::dialect::Dialect;
use crate::error::{Error, ErrorKind, Result};
use crate::host::{Host, KeyPlacement};
use crate::plan::{Options, Pipeline, Step};
use crate::policy::altered_properties;
use crate::record::KeyRewriter;
use crate::types::Type;

/// The number of records whose keys show how a topic's writer serializes them.
const SAMPLED_KEYS: usize = 20;

/// Whether JSON libraries agree on some values of a source's key, and differ on others. Python
/// escapes `ë`, Go `&` and PHP `/`, and JavaScript writes the double 1.0 as `1`.
fn has_value_dependent_form(source: &Collection) -> bool {
    let varies =
        |ty: &Type| matches!(ty, Type::String | Type::Bytes | Type::Double | Type::Decimal { .. });
    source.fields(Part::Key).iter().any(|column| column.ty.contains(&varies))
}

impl Planner<'_> {
    pub(super) fn new_options(&self, first_source: &Collection) -> Result<Options> {
        let topic = self.topics.describe(&first_source.topic)?;
        Ok(Options { partitions: topic.map(|it| it.partitions), ..Options::default() })
    }

    pub(super) fn alter_query(&self, id: &str, name: &str, value: &str) -> Result<Prepared> {
        let query = self.catalog.require_query(id)?;
        let properties = altered_properties(&query.properties, name, value)?;
        self.prepare(Change::SetProperties(query.id.clone(), properties), "Query altered")
    }

    /// Plans a new persistent query. A source whose partitioning the query would rely on is
    /// repartitioned, unless its keys were partitioned with Kafka's default murmur2 hash.
    pub(super) fn shape_persistent(&self, query: &Query) -> Result<(QueryBody, Options)> {
        let mut examined = BTreeSet::new();
        let mut unhashed_topics = BTreeSet::new();
        // Plan again until no further source needs repartitioning: repartitioning one side of a
        // join can make the query depend on the other side's partitioning, which must then be
        // checked too.
        loop {
            let shaped = self.shape(query, Mode::Persistent, &unhashed_topics)?;
            let before = unhashed_topics.len();
            let is_keyed = shaped.flow.pipeline.keyed_inputs(false).next().is_some();
            for source in shaped.flow.pipeline.keyed_inputs(true) {
                if examined.insert(source.topic.clone()) && !self.is_hashed(source, is_keyed)? {
                    unhashed_topics.insert(source.topic.clone());
                }
            }
            if unhashed_topics.len() == before {
                let pipeline = &shaped.flow.pipeline;
                let sources = pipeline.all().map(|it| &it.source);
                let followed: Vec<_> =
                    sources.filter(|it| self.catalog.time_writers(it).next().is_some()).collect();
                let delayed = followed.iter().filter(|source| self.catalog.is_delayed(source));
                let options = Options {
                    unhashed_topics,
                    followed_topics: followed.iter().map(|it| it.topic.clone()).collect(),
                    delayed_topics: delayed.map(|it| it.topic.clone()).collect(),
                    has_standard_values: self.dialect() == Dialect::Postgres,
                    backfill_until_ms: self.backfill_until_ms(),
                    counts_ungrouped_rows: self.dialect() == Dialect::Ksqldb
                        && pipeline.all().flat_map(|it| &it.steps).any(Step::groups)
                        && self.catalog.has_outer_join_of_tables(pipeline, &mut BTreeSet::new()),
                    ..self.new_options(&pipeline.source)?
                };
                return Ok((shaped, options));
            }
        }
    }

    /// The current time, if the session asks for a backfill of joins with tables.
    fn backfill_until_ms(&self) -> Option<i64> {
        let setting = self.properties.get("ksql.source.table.backfill")?;
        setting.eq_ignore_ascii_case("true").then(|| self.host.now_ms())
    }

    /// Whether a query may rely on the murmur2 partitioning of a source. `is_keyed` says whether it
    /// joins or groups by the source's key.
    fn is_hashed(&self, source: &Collection, is_keyed: bool) -> Result<bool> {
        let has_writer = || self.has_writer(source);
        match self.properties.get("ksql.source.partitioner").map(|it| it.to_lowercase()).as_deref()
        {
            // The setting names the hash function, and says nothing about the bytes that are hashed.
            Some("murmur2") => {
                return Ok(self.has_own_key_bytes(source)?.unwrap_or_else(has_writer));
            }
            Some("any") => return Ok(false),
            _ => {}
        }

        // A table that is not joined is valid with any mix of partitioners, so a sample of its
        // present producers must not make the query fail on the keys of a later one.
        if !is_keyed
            && !has_writer()
            && self.topics.describe(&source.topic)?.is_some_and(|it| it.partitions > 1)
        {
            return Ok(false);
        }

        Ok(match self.topics.key_placement(&source.topic)? {
            KeyPlacement::Murmur2 => self.has_own_key_bytes(source)?.unwrap_or(true),
            KeyPlacement::Other => false,
            KeyPlacement::Unknown => has_writer(),
        })
    }

    fn has_writer(&self, source: &Collection) -> bool {
        self.catalog.writers(&source.name).any(|query| query.owner.is_some())
    }

    /// Whether a topic's sampled keys show that its writer serializes keys as a query would; `None`
    /// if it might not, and there is no sample.
    fn has_own_key_bytes(&self, source: &Collection) -> Result<Option<bool>> {
        let Some(rewriter) = KeyRewriter::new(source, self.dialect(), self.host)? else {
            return Ok(Some(true));
        };
        let records = match self.topics.sample(&source.topic, SAMPLED_KEYS) {
            // EXPLAIN needs no permission to read the topic.
            Err(error) if error.kind == ErrorKind::Forbidden => return Ok(None),
            records => records?,
        };

        let keys = records.iter().filter_map(|record| record.key.as_deref());
        match keys.map(|key| rewriter.rewritten(key).is_none()).reduce(|all, next| all && next) {
            // Only with one partition does the form of a later key make no difference.
            Some(true) if has_value_dependent_form(source) && !self.has_writer(source) => {
                Ok(Some(self.topics.describe(&source.topic)?.is_some_and(|it| it.partitions == 1)))
            }
            are_own => Ok(are_own),
        }
    }
}

/// Builds the persistent query that replaces `old`. It has the statement and plan of `new`, but
/// keeps the id of `old` and any properties that `new` does not set.
pub(super) fn replacement(
    old: &PersistentQuery,
    mut new: PersistentQuery,
    host: &dyn Host,
) -> Result<PersistentQuery> {
    if old.plan.dialect() != new.plan.dialect() && old.plan.is_stateful() {
        return Err(Error::new(format!(
            "The state of the query has {}'s values, so OR REPLACE cannot change its dialect. To \
             keep that, UNSET '{}'.",
            old.plan.dialect().name(),
            Dialect::PROPERTY
        )));
    }
    check_upgrade(&old.plan.pipeline, &new.plan.pipeline)?;
    if let Some(sink) = new.plan.sink.as_ref().filter(|sink| sink.kind == CollectionKind::Table)
        && old.plan.pipeline.steps != new.plan.pipeline.steps
    {
        host.warn(format!(
            "The topic {} keeps the rows of the old query until their keys are next updated, so \
             its consumers and the queries that read {} can get other rows than a SELECT. To \
             compute all rows again, DROP the table with DELETE TOPIC, and create it with \
             'auto.offset.reset' = 'earliest'.",
            sink.topic, sink.name
        ));
    }

    new.plan.options.has_replaced_filter |=
        filters(&old.plan.pipeline.steps) != filters(&new.plan.pipeline.steps);
    let mut properties = old.properties.clone();
    properties.extend(new.properties);
    Ok(PersistentQuery { statement: new.statement, plan: new.plan, properties, ..old.clone() })
}

fn filters(steps: &[Step]) -> Vec<&Step> {
    steps.iter().filter(|step| matches!(step, Step::Filter(_))).collect()
}

/// The filter steps that precede a table aggregation. They matter because a table update must
/// subtract exactly the rows that were added to the aggregate.
fn filters_of_added_rows(pipeline: &Pipeline) -> Vec<&Step> {
    let aggregate =
        pipeline.steps.iter().rposition(|step| matches!(step, Step::Aggregate(it) if it.of_table));
    filters(&pipeline.steps[..aggregate.unwrap_or(0)])
}

/// The steps up to the last projection whose rows are stored or repartitioned.
fn steps_into_state(pipeline: &Pipeline) -> &[Step] {
    let steps = &pipeline.steps;
    let is_stateless = |step: &Step| {
        matches!(
            step,
            Step::Filter(_) | Step::Explode(_) | Step::Project(_) | Step::PartitionBy { .. }
        )
    };
    let last_stateful = steps.iter().rposition(|step| !is_stateless(step)).unwrap_or(0);
    let projection = steps[..last_stateful].iter().rposition(|it| matches!(it, Step::Project(_)));
    &steps[..projection.map_or(0, |index| index + 1)]
}

/// Checks that a new plan can replace a running query. The query keeps its offsets and state, so
/// the plan must read the same topics and store the same rows under the same keys.
fn check_upgrade(old: &Pipeline, new: &Pipeline) -> Result<()> {
    let stateful = |pipeline: &Pipeline| {
        let steps = pipeline
            .steps
            .iter()
            .filter(|step| !matches!(step, Step::Filter(_) | Step::Explode(_) | Step::Project(_)));
        let steps: Vec<Step> = steps.cloned().collect();
        let stores_rows = steps.iter().any(|step| !matches!(step, Step::PartitionBy { .. }));
        (pipeline.source.topic.clone(), stores_rows.then(|| pipeline.source.columns.clone()), steps)
    };

    if stateful(old) != stateful(new) {
        let mut sources =
            old.all().zip(new.all()).filter(|(old, new)| old.source.name == new.source.name);
        if let Some(added) =
            sources.find_map(|(old, new)| new.source.columns.get(old.source.columns.len()))
        {
            return Err(Error::new(format!(
                "The state of the query has no place for the added column {}. OR REPLACE can \
                 change only its WHERE and SELECT, and cannot use that column.",
                added.name
            )));
        }
        let rule = "OR REPLACE cannot change the sources, joins, keys, windows or aggregates of a \
                    query, or a condition on one table of an inner join, because its state would \
                    not fit";
        return Err(Error::new(format!("{rule}.")));
    }

    if steps_into_state(old) != steps_into_state(new) {
        return Err(Error::new(
            "OR REPLACE cannot change the rows that a subquery, MIN or MAX passes to a step with \
             state, because that has the rows of the old query.",
        ));
    }

    if filters_of_added_rows(old) != filters_of_added_rows(new) {
        return Err(Error::new(
            "OR REPLACE cannot change the WHERE of an aggregated table, because its groups have \
             the rows of the old one.",
        ));
    }

    Ok(())
}
