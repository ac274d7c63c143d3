//! Plans CREATE STREAM … AS SELECT and CREATE TABLE … AS SELECT, whose queries write their results
//! to a new stream or table.

use headwater_schema::Schema;
use headwater_topology::Part;

use super::create::to_columns;
use super::lineage::Lineage;
use super::persistent::replacement;
use super::projection::Item;
use super::properties::{WithClause, of_part};
use super::query::{self, Mode, QueryBody};
use super::rebuild::with_rebuild_steps;
use super::{NewTopic, Planner, Prepared, volatile};
use crate::ast::{Create, Query};
use crate::catalog::Change;
use crate::collection::{Collection, CollectionKind};
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::expr::meaning::Meaning;
use crate::expr::{Expr, joined};
use crate::format::{self, Format, FormatSpec, ProtobufNulls};
use crate::limits::MAX_DURATION_MS;
use crate::plan::{JoinMethod, Options, Pipeline, Plan, Step, retention_ms};
use crate::record::holds;
use crate::types::Field;

/// Gives the topic of a query without RETENTION_MS the retention of its windows. Returns
/// [`Prepared::retention_inputs`].
fn default_retention(
    topic: &mut NewTopic,
    query: &Query,
    pipeline: &Pipeline,
    sink: &Collection,
) -> Vec<String> {
    if sink.keeps_rows() {
        return Vec::new();
    }

    // A joined table does not determine the timestamps of the results.
    let streams = pipeline.all().filter(|it| it.source.kind == CollectionKind::Stream);
    let streams = Vec::from_iter(streams.map(|it| &it.source));

    // With a TIMESTAMP column a new result can have any age, and the broker would delete it at once.
    let has_own_times = streams.iter().chain([&sink]).any(|it| it.timestamp.is_some());
    let is_named = query.window.is_some_and(|window| window.retention_ms.is_some());
    let own_ms = match query.window {
        _ if has_own_times && !is_named => Some(-1),
        window => window.as_ref().map(retention_ms),
    };
    topic.configs.extend(own_ms.map(|ms| ("retention.ms".to_owned(), ms.to_string())));
    if has_own_times || is_named {
        return Vec::new();
    }
    streams.iter().map(|it| it.topic.clone()).collect()
}

impl QueryBody {
    /// Removes the key columns from the SELECT items and returns them. A persistent query must
    /// select each key column once.
    pub(super) fn take_keys(&mut self) -> Result<Vec<Item>> {
        let mut keys = Vec::new();
        for key in &self.flow.keys {
            let Some(chosen) =
                key.names.iter().find(|name| self.items.iter().any(|item| item.expr == **name))
            else {
                let entry =
                    self.flow.scope.entry(&key.names[0]).filter(|entry| entry.source.is_empty());
                let choices =
                    entry.map_or_else(|| joined(&key.names, " or "), |entry| entry.name.clone());
                return Err(Error::new(format!(
                    "The key of the result is missing. Add {choices} to SELECT."
                )));
            };

            let mut found = self.items.extract_if(.., |item| item.expr == *chosen);
            keys.extend(found.next());
            if let Some(again) = found.next() {
                return Err(Error::at(
                    again.position,
                    format!(
                        "The key {chosen} is selected twice. Use AS_VALUE({chosen}) for a copy."
                    ),
                ));
            }
        }

        if self.items.is_empty() {
            return Err(Error::new(
                "The result has only a key. Select another column, or copy the key with AS_VALUE.",
            ));
        }
        Ok(keys)
    }
}

fn fields(items: &[Item]) -> Vec<Field> {
    items.iter().map(|item| Field::new(&item.name, item.expr.ty.clone())).collect()
}

impl Planner<'_> {
    /// Plans a CREATE [OR REPLACE] … AS SELECT. If a replacement fails to plan, retries without the
    /// source columns added since the original query was created, because its state cannot hold
    /// them.
    pub(super) fn create_or_replace_as(
        &self,
        create: &Create,
        query: &Query,
        text: &str,
    ) -> Result<Prepared> {
        let old = self.catalog.materializer(&create.name.text).filter(|_| create.or_replace);
        let planner = Planner { properties: &self.properties_for(old), ..*self };
        planner.create_as(create, query, text).or_else(|error| {
            let Some(old) = old else { return Err(error) };
            let catalog = &self.catalog.as_seen_by(&old.plan);
            let prepared =
                Planner { catalog, ..planner }.create_as(create, query, text).map_err(|_| error)?;
            self.host.warn(
                "The query does not read the columns that were added to its sources after it was \
                 created."
                    .to_owned(),
            );
            Ok(prepared)
        })
    }

    /// Plans the persistent query that writes a new stream or table. With CREATE OR REPLACE, the
    /// options of the old plan are kept.
    fn shape_sink(
        &self,
        query: &Query,
        with: WithClause<'_>,
        old: Option<&Options>,
    ) -> Result<(QueryBody, Options)> {
        if let Some(options) = old {
            return Ok((
                self.shape(query, Mode::Persistent, &options.unhashed_topics)?,
                Options {
                    has_standard_values: self.dialect() == Dialect::Postgres,
                    ..options.clone()
                },
            ));
        }
        let (shaped, options) = self.shape_persistent(query)?;
        let retention_ms = with
            .number::<i64>("RETENTION_MS", -1)?
            .map(|ms| if ms < 0 { MAX_DURATION_MS } else { ms.min(MAX_DURATION_MS) });
        Ok((shaped, Options { retention_ms, ..options }))
    }

    /// Ends the pipeline of a persistent query with the values that it writes.
    pub(super) fn with_results(&self, pipeline: Pipeline, values: Vec<Expr>) -> Pipeline {
        let width = values.len();
        let mut pipeline = query::finish(pipeline, values);
        self.print_reals(&mut pipeline, &[], width);

        let zone = self.zone_of_statement().ok().filter(|zone| zone != "UTC");
        if let Some(zone) = zone.filter(|_| self.dialect() == Dialect::Postgres)
            && Lineage::new(self)
                .of_pipeline(&pipeline, &[])
                .values()
                .any(|it| *it == Meaning::Instant)
        {
            self.host.warn(format!(
                "A TIMESTAMPTZ becomes a TIMESTAMP with the time of UTC here. For its dates in {zone}, \
                 readers must append ::timestamptz. A materialized view keeps the type."
            ));
        }
        pipeline
    }

    fn create_as(&self, create: &Create, query: &Query, text: &str) -> Result<Prepared> {
        let with = WithClause::new(&create.properties)?;
        let name = &create.name.text;
        if with.window()?.is_some() {
            return Err(with.error(
                "WINDOW_TYPE",
                "The query determines the windows of its result. Leave out WINDOW_TYPE.",
            ));
        }

        let old = self.catalog.materializer(name).filter(|_| create.or_replace);
        let (mut shaped, mut options) =
            self.shape_sink(query, with, old.map(|old| &old.plan.options))?;
        if shaped.flow.kind != create.kind {
            let kind = shaped.flow.kind;
            return Err(Error::new(format!(
                "The query gives a {kind}. Write CREATE {}.",
                kind.to_string().to_uppercase()
            )));
        }

        let keys = fields(&shaped.take_keys()?);
        let values = fields(&shaped.items);
        let columns = shaped.items.into_iter().map(|item| self.result(item.expr)).collect();
        let mut pipeline = self.with_results(shaped.flow.pipeline, columns);
        volatile::prepare_persistent(&mut pipeline, &mut options);

        let prefix =
            self.properties.get("ksql.output.topic.name.prefix").map_or("", String::as_str);
        let replaced = self
            .catalog
            .collection(name)
            .filter(|_| create.or_replace)
            .map(|old| old.topic.clone());
        let sink = Collection {
            name: name.clone(),
            kind: create.kind,
            topic: with
                .text("KAFKA_TOPIC")
                .or(replaced)
                .unwrap_or_else(|| format!("{prefix}{name}")),
            key_format: self.sink_format(name, with, Part::Key, &pipeline, &keys)?,
            value_format: self.sink_format(name, with, Part::Value, &pipeline, &values)?,
            columns: to_columns(keys, Part::Key).chain(to_columns(values, Part::Value)).collect(),
            window: shaped.flow.window,
            timestamp: with.timestamp()?,
            read_only: false,
            is_view: false,
            capture: None,
            spellings: Default::default(),
            statement: text.to_owned(),
        };

        options.keeps_null_groups |= old.is_none() && keeps_null_groups(&pipeline, &options, &sink);
        self.check_unmatched_groups(&pipeline, &options)?;

        self.check_source(&sink)?;
        self.check_replacement(create, &sink)?;
        let schemas = [
            self.sink_schema(&sink, Part::Key, with, Some(&pipeline))?,
            self.sink_schema(&sink, Part::Value, with, Some(&pipeline))?,
        ];

        let like = self.topics.describe(&pipeline.source.topic)?;
        let like = like.ok_or_else(|| {
            Error::new(format!("The topic {} no longer exists.", pipeline.source.topic))
        })?;
        let mut create_topic = self.topic_to_create(&sink, with, Some(like))?;
        let retention_inputs = match (&mut create_topic, with.text("RETENTION_MS")) {
            (Some(topic), None) => default_retention(topic, query, &pipeline, &sink),
            _ => Vec::new(),
        };

        let prefix =
            format!("C{}AS_{name}", if create.kind == CollectionKind::Stream { 'S' } else { 'T' });
        let plan = check_loop(Plan { pipeline, sink: Some(sink.clone()), options })?;
        let mut query = self.persistent_query(prefix, plan, Some(name), text);
        if let Some(old) = old {
            query = replacement(old, query, &**self.host)
                .map_err(|refusal| with_rebuild_steps(refusal, self.catalog, name))?;
        }
        if create.kind == CollectionKind::Table && sink.window.is_none() {
            self.warn_of_stale_rows(&mut query)?;
        }

        let message = format!("Created query with ID {}", query.id);
        let change = Change::Create {
            source: Box::new(sink),
            query: Some(Box::new(query)),
            replace: create.or_replace,
        };
        Ok(Prepared {
            create_topic,
            retention_inputs,
            schemas: schemas.into_iter().flatten().collect(),
            ..self.prepare(change, message)?
        })
    }

    /// Chooses the key or value format of a query's output. By default, the format, delimiter and
    /// NULL representation are inherited from the first source that has a format.
    fn sink_format(
        &self,
        name: &str,
        with: WithClause<'_>,
        part: Part,
        pipeline: &Pipeline,
        columns: &[Field],
    ) -> Result<FormatSpec> {
        let inherited = pipeline
            .all()
            .map(|it| it.source.format(part))
            .find(|spec| spec.format != Format::None);
        let has_lost_key = columns.is_empty()
            && pipeline.steps.iter().any(|step| matches!(step, Step::PartitionBy { .. }));
        let format = match (with.format(part)?, inherited) {
            (Some(format), _)
                if has_lost_key && format != Format::None && with.text("KEY_FORMAT").is_some() =>
            {
                return Err(with.error(
                    "KEY_FORMAT",
                    "PARTITION BY NULL leaves no key. Leave out KEY_FORMAT.",
                ));
            }
            (None, None) if columns.is_empty() => Format::None,
            _ if has_lost_key => Format::None,
            (Some(format), _) => format,
            (None, Some(inherited)) => inherited.format,
            (None, None) => self.default_format(part)?.unwrap_or(Format::Json),
        };

        let mut base = match inherited.filter(|inherited| inherited.format == format) {
            Some(&FormatSpec { delimiter, protobuf_nulls, .. }) => {
                FormatSpec { delimiter, protobuf_nulls, ..FormatSpec::new(format) }
            }
            None => FormatSpec::new(format),
        };
        if part == Part::Value {
            self.keep_protobuf_nulls(name, &mut base, true);
        }
        let mut spec = with.options(part, base)?;
        self.wrap(with, part, &mut spec, columns)?;

        spec.check(columns).map_err(|error| {
            Error::new(format!("{error} Set {} in WITH.", of_part(part, "FORMAT")))
        })?;
        Ok(spec)
    }

    /// Gives new Protobuf values `optional` fields, because otherwise a NULL is read as 0. A
    /// replacement keeps what the records of its topic have.
    pub(super) fn keep_protobuf_nulls(&self, name: &str, spec: &mut FormatSpec, is_new: bool) {
        if spec.format.is_protobuf() && spec.protobuf_nulls == ProtobufNulls::Default {
            spec.protobuf_nulls = match self.catalog.collection(name) {
                Some(old) => old.value_format.protobuf_nulls,
                None if is_new && self.dialect() == Dialect::Postgres => ProtobufNulls::Optional,
                None => ProtobufNulls::Default,
            };
        }
    }

    /// Derives the key or value schema to register for a query's output topic. If the statement
    /// names an existing schema instead, checks that this schema can represent the output columns.
    /// `pipeline` is that of a query of streams.
    pub(super) fn sink_schema(
        &self,
        sink: &Collection,
        part: Part,
        with: WithClause<'_>,
        pipeline: Option<&Pipeline>,
    ) -> Result<Option<(String, Schema)>> {
        let spec = sink.format(part);
        let columns = sink.fields(part);
        let Some(id) = spec.schema_id else {
            let has_microseconds =
                pipeline.is_some_and(|it| self.needs_microseconds(sink, part, it));
            let derived = format::derive_schema_with(spec, &columns, has_microseconds)?;
            return Ok(derived
                .filter(|_| spec.format.uses_registry())
                .map(|schema| (format::subject(&sink.topic, part), schema)));
        };
        let known =
            self.schema_type(spec, &*self.schema_by_id(&format::subject(&sink.topic, part), id)?)?;
        let needed = spec.record_type(&columns);
        if !holds(&known, &needed) {
            return Err(with.error(
                &of_part(part, "SCHEMA_ID"),
                format!("The schema {id} is {known}, which does not hold {needed}."),
            ));
        }
        Ok(None)
    }
}

/// Whether the query groups by several columns, and its topic tells their NULLs from values. ksqlDB
/// has no group for a NULL.
fn keeps_null_groups(pipeline: &Pipeline, options: &Options, sink: &Collection) -> bool {
    let has_composite_key = |step: &Step| match step {
        Step::Aggregate(aggregate) => aggregate.keys.len() > 1,
        Step::Rank(rank) => rank.partition_count > 1,
        _ => false,
    };
    let has_nulls = match sink.key_format.format {
        Format::Json | Format::JsonSr | Format::Avro => true,
        Format::Protobuf | Format::ProtobufNoSr => {
            sink.key_format.protobuf_nulls != ProtobufNulls::Default
        }
        // A single column comes from a later grouping, which refuses a NULL.
        _ => sink.fields(Part::Key).len() < 2,
    };
    let mut steps = pipeline.all().flat_map(|it| &it.steps);
    options.has_standard_values && has_nulls && steps.any(has_composite_key)
}

/// A backfill changes the times of a table's records, so the query must not use them.
pub(super) fn check_backfill(plan: &Plan) -> Result<()> {
    let lookups = plan.pipeline.joins().filter(|join| join.method == JoinMethod::StreamTable);
    for Pipeline { source, used, .. } in lookups.map(|join| &join.right) {
        if plan.options.backfill_until_ms.is_some() && used[source.columns.len()] {
            return Err(Error::new(format!(
                "With 'ksql.source.table.backfill', a query cannot use the ROWTIME of {}.",
                source.name
            )));
        }
    }
    Ok(())
}

pub(super) fn check_loop(plan: Plan) -> Result<Plan> {
    match plan
        .sink
        .as_ref()
        .filter(|sink| plan.sources().iter().any(|source| source.topic == sink.topic))
    {
        Some(sink) => Err(Error::new(format!(
            "The query would read its own results from the topic {}.",
            sink.topic
        ))),
        None => Ok(plan),
    }
}
