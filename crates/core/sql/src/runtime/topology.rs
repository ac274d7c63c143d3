//! Builds the topology of a continuous query. Its values are [`Row`]s, and its keys are rows or
//! windowed rows.
//!
//! State stores and internal topics are numbered in the order of the query plan's steps, so a
//! topology rebuilt from the same plan finds its existing state.

mod aggregate;
mod guards;
mod join;
mod lookup;
mod null_groups;
mod positions;
mod sorted;
mod view;

use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

use headwater_topology::graph::{self, AnyFormat, AnyRecord, AnyTopic, Flow, Formats, Graph};
use headwater_topology::{Cause, FormatError, Materialized, Topology, Window, Windowed, millis};

use super::explode;
use super::sink::{ExpiredResults, SinkWriter, TableStore, WriteLimits, remove_key_version};
use super::source::{
    Envelope, NULL_PRIMARY_KEY, RowBuilder, TopicFormat, is_null_key, key_format, split_key,
};
use crate::aggregation::Aggregation;
use crate::collection::CollectionKind;
use crate::dialect::Dialect;
use crate::error::Result;
use crate::expr::Expr;
use crate::expr::eval::{Program, eval_all, eval_all_or_fail};
use crate::format::internal::{Internal, read_row};
use crate::host::Host;
use crate::plan::{
    ComparedColumns, KeyEncoding, Options, Pipeline, Plan, PlanFormat, Step, Tuning,
};
use crate::record::migration::{MigrationCheck, Verdict, removes_former_key};
use crate::timestamp::TimestampReader;
use crate::value::{Row, Value};
use null_groups::NullGroups;
pub use view::{Completeness, ViewFailures};

/// A persistent SQL query compiled to a topology that the Streams library can run.
pub struct Built {
    pub topology: Topology,
    /// The store for pull queries. `None` if they must read the topic instead: for a stream, and
    /// for a table whose store contains results that have not been emitted.
    pub table: Option<TableStore>,
}

impl Plan {
    /// Builds the query's topology, and registers the sink's schemas if they are missing.
    pub fn build(
        &self,
        application_id: &str,
        host: &Arc<dyn Host>,
        limits: WriteLimits,
    ) -> Result<Built> {
        self.build_tuned(application_id, host, limits, Tuning::default())
    }

    /// The query's repartition topics, each after those that feed it.
    pub fn repartition_topics(
        &self,
        application_id: &str,
        host: &Arc<dyn Host>,
    ) -> Result<Vec<String>> {
        let mut builder =
            Builder::new(application_id, host, self.options.clone(), WriteLimits::NONE);
        builder.pipeline(&self.pipeline)?;
        Ok(builder.graph.build()?.repartition_topics().to_vec())
    }

    /// Like [`Plan::build`], with other than the default [`Tuning`].
    pub fn build_tuned(
        &self,
        application_id: &str,
        host: &Arc<dyn Host>,
        limits: WriteLimits,
        tuning: Tuning,
    ) -> Result<Built> {
        let mut builder = Builder::new(application_id, host, self.options.clone(), limits);
        builder.tuning = tuning;
        if tuning.closes_idle_partitions && self.format().uses_watermarks() {
            builder.graph.always_use_watermarks();
        }
        builder.stores_timestamps = self.is_stateful();
        builder.sink_topic = self.sink.as_ref().map(|sink| sink.topic.clone());
        builder.looked_up_topics = self.looked_up_tables().map(|it| it.topic.clone()).collect();
        let rows = builder.pipeline(&self.pipeline)?;
        let target = self.sink.as_ref().unwrap_or(&self.pipeline.source);
        let sink = Arc::new(SinkWriter::new(target, host)?.for_view(self.pipeline.view()));

        if self.sink.is_some() {
            let stream = builder.updates(&rows);
            let is_windowed = rows.is_windowed;
            let writer = sink.clone();
            let host = host.clone();
            let expired = ExpiredResults::new(&target.topic, limits);
            let serialized = builder.graph.transform(&stream, false, move |mut record, out| {
                let raw = writer.record(
                    split_key(record.key.as_ref(), is_windowed),
                    row(&record),
                    record.timestamp,
                );
                match raw
                    .and_then(|raw| limits.check_result(raw, record.headers.as_slice(), &*host))
                {
                    Ok(raw) => {
                        expired.check(raw.timestamp, &*host);
                        record.key = raw.key.map(graph::Value::new);
                        record.value = raw.value.map(graph::Value::new);
                        record.timestamp = raw.timestamp;
                        remove_key_version(&mut record.headers);
                        out.emit(record)
                    }
                    Err(error) => out.refuse(&record, Cause::Unwritable, error.to_string()),
                }
            });
            let topic = self.options.staging_topic.as_ref().unwrap_or(&target.topic);
            builder.graph.sink(&serialized, &AnyTopic::new(topic, sink.formats()));
        }

        let topology = builder.graph.build()?;
        let spec = rows
            .store
            .filter(|_| self.serves_pull_queries())
            .and_then(|name| topology.store(&name).cloned());
        let is_hashed = |spec: &headwater_topology::StoreSpec| {
            let mut sources = spec
                .subtopology
                .iter()
                .flat_map(|index| &topology.subtopologies()[*index].source_topics);
            sources.all(|topic| {
                self.format().checks_partitioning()
                    && self.hashed_topics().contains(&topic.as_str())
            })
        };

        Ok(Built {
            table: spec.map(|spec| TableStore {
                is_hashed: is_hashed(&spec) && !self.is_view(),
                spec: spec.into(),
                steps: rows.steps,
                sink,
            }),
            topology,
        })
    }
}

fn duration(ms: i64) -> Duration {
    millis(ms as u64)
}

fn row(record: &AnyRecord) -> Option<&[Value]> {
    record.value.as_ref().map(|value| &value.get::<Row>()[..])
}

fn stored_row(bytes: &[u8]) -> Result<Row, headwater_topology::Error> {
    read_row(bytes).map_err(|error| {
        headwater_topology::Error::Format(format!("A stored row cannot be deserialized: {error}"))
    })
}

/// A query step that transforms a table's rows. A pull query reapplies it to the rows that it reads
/// from the state store.
pub(super) enum TableStep {
    Filter(Program),
    Project(Vec<Program>),
    Results(Arc<Aggregation>),
}

impl TableStep {
    pub fn apply(&self, (key, window): (&[Value], Option<Window>), row: &[Value]) -> Option<Row> {
        match self {
            TableStep::Filter(condition) => condition.is_true(row).then(|| row.to_vec()),
            TableStep::Project(columns) => Some(eval_all(columns, row)),
            TableStep::Results(aggregation) => Some(aggregation.row(key, window, row)),
        }
    }
}

/// A stream or table of SQL rows in the topology that is being built.
pub(super) struct Rows {
    flow: Flow,
    is_table: bool,
    is_windowed: bool,
    /// The name of the table's underlying state store, if any. Applying `steps` to the store's
    /// entries gives the table's rows.
    store: Option<String>,
    steps: Vec<Arc<TableStep>>,
}

impl Rows {
    fn stream(flow: Flow, is_windowed: bool) -> Rows {
        let flow = with_formats(flow, None);
        Rows { flow, is_table: false, is_windowed, store: None, steps: Vec::new() }
    }

    fn table(flow: Flow, is_windowed: bool, store: String) -> Rows {
        Rows { is_table: true, store: Some(store), ..Rows::stream(flow, is_windowed) }
    }
}

fn with_formats(mut flow: Flow, key: Option<AnyFormat>) -> Flow {
    (flow.key_format, flow.value_format) =
        (key.or(flow.key_format.take()), Some(AnyFormat::new(Internal)));
    flow
}

pub(super) struct Builder {
    pub graph: Graph,
    host: Arc<dyn Host>,
    /// For a push query, which processes all partitions in one task: the partition of the current
    /// record.
    local: Option<Arc<AtomicI32>>,
    names: usize,
    plan: Options,
    limits: WriteLimits,
    tuning: Tuning,
    /// Whether the rows so far include some that an outer join of a persistent query emits after
    /// newer ones.
    delays_records: bool,
    /// Whether the updates of the query's tables have stores that can put them into one time order.
    interleaves_tables: bool,
    /// Whether the query writes source timestamps to a state store, in which case they are checked
    /// against `limits`. The check also keeps a far-future timestamp from closing all windows.
    stores_timestamps: bool,
    dialect: Dialect,
    compared: Option<ComparedColumns>,
    null_groups: NullGroups,
    /// The topics of the tables with which a stream is joined.
    looked_up_topics: Vec<String>,
    sink_topic: Option<String>,
}

impl Builder {
    fn new(
        application_id: &str,
        host: &Arc<dyn Host>,
        plan: Options,
        limits: WriteLimits,
    ) -> Builder {
        let mut graph = Graph::new(application_id);
        if plan.format.uses_watermarks() {
            graph.use_watermarks();
        }
        if let Some(count) = plan.partitions {
            graph.default_partitions(count);
        }
        Builder {
            graph,
            host: host.clone(),
            local: None,
            names: 0,
            null_groups: NullGroups::of_persistent(&plan),
            dialect: if plan.has_standard_values { Dialect::Postgres } else { Dialect::Ksqldb },
            plan,
            limits,
            tuning: Tuning::default(),
            delays_records: false,
            interleaves_tables: false,
            stores_timestamps: false,
            compared: None,
            looked_up_topics: Vec::new(),
            sink_topic: None,
        }
    }

    pub fn for_push(host: &Arc<dyn Host>, partition: Arc<AtomicI32>, dialect: Dialect) -> Builder {
        let plan = Options { format: PlanFormat::LOCAL, ..Options::default() };
        let builder = Builder::new("push", host, plan, WriteLimits::NONE);
        Builder { local: Some(partition), dialect, ..builder }
    }

    /// Adds an operator that drops and reports rows that are too large for a state store or an
    /// internal topic.
    fn storable(&mut self, flow: &Flow, is_windowed: bool) -> Flow {
        let limits = self.limits;
        let flow = self.graph.transform(flow, false, move |record, out| {
            let (key, _) = split_key(record.key.as_ref(), is_windowed);
            match limits.check_internal(
                key,
                row(&record).unwrap_or_default(),
                record.headers.as_slice(),
            ) {
                Ok(()) => out.emit(record),
                Err(error) => out.refuse(&record, Cause::Unwritable, error.to_string()),
            }
        });
        with_formats(flow, None)
    }

    fn name(&mut self, kind: &str) -> String {
        self.names += 1;
        format!("{kind}-{}", self.names)
    }

    fn options(&self, name: &str) -> Materialized {
        let mut options = Materialized::new(name);
        if self.local.is_some() {
            options = options.without_changelog();
        }
        if self.plan.format.purges_changelogs() {
            options = options.purge_changelog();
        }
        if self.tuning.keeps_versions {
            options = options.without_cache();
        }
        options
    }

    /// See [`Graph::restore_order`].
    fn restore_order(&mut self, flow: &Flow, is_enabled: bool) -> Flow {
        if !self.plan.format.restores_order() {
            return flow.clone();
        }
        self.graph.restore_order(flow, is_enabled, self.order_store())
    }

    fn order_store(&self) -> Materialized {
        Materialized::new(format!("order-{}", self.names))
    }

    /// Orders the records of a table's topic before they are stored.
    fn order_updates(&mut self, rows: &Rows, topic: &str, is_repartitioned: bool) -> Flow {
        // A key can be in two partitions of a table's topic, and its later row must win. A query
        // that writes the topic puts each key into one.
        let may_be_split = is_repartitioned && !self.plan.followed_topics.contains(topic);
        let keeps_versions = self.tuning.keeps_versions;

        if self.interleaves_tables && (keeps_versions || !may_be_split) {
            let updates = self.storable(&rows.flow, rows.is_windowed);
            self.graph.interleave(&updates, keeps_versions, self.order_store())
        } else if may_be_split {
            self.restore_order(&rows.flow, true)
        } else {
            rows.flow.clone()
        }
    }

    pub fn updates(&mut self, rows: &Rows) -> Flow {
        if rows.is_table { self.graph.to_stream(&rows.flow) } else { rows.flow.clone() }
    }

    pub fn pipeline(&mut self, pipeline: &Pipeline) -> Result<Rows> {
        if let Some(view) = pipeline.view() {
            return self.view(pipeline, view);
        }

        let is_mixed = pipeline.repartitions() || !self.plan.followed_topics.is_empty();
        let combines_rows =
            pipeline.steps.iter().any(|it| it.groups() || matches!(it, Step::Join(_)));
        self.interleaves_tables = self.plan.format.restores_order()
            && is_mixed
            && combines_rows
            && pipeline.joins_plain_tables();
        self.compared = ComparedColumns::of(pipeline, 0..0, self.dialect);
        if self.local.is_some() {
            self.null_groups = NullGroups::of_push(pipeline);
        }

        self.first_steps(pipeline, &pipeline.steps)
    }

    /// Reads a pipeline's source, and applies `steps`, with which the pipeline begins.
    fn first_steps(&mut self, pipeline: &Pipeline, steps: &[Step]) -> Result<Rows> {
        let mut rows = self.source(pipeline)?;
        for (index, step) in steps.iter().enumerate() {
            if index == 1 && self.stores_positions(pipeline, steps) {
                rows = self.positioned_table(&rows);
                continue;
            }
            if !rows.is_table && matches!(step, Step::ToTable | Step::ToFilteredTable(_)) {
                let is_repartitioned = matches!(steps[..index], [.., Step::Repartition { .. }]);
                let ordered = self.order_updates(&rows, &pipeline.source.topic, is_repartitioned);
                rows.flow = self.without_backdated(pipeline, &steps[..index], ordered);
            }
            rows = self.step(rows, step, &steps[index + 1..])?;
        }
        Ok(rows)
    }

    fn source(&mut self, pipeline: &Pipeline) -> Result<Rows> {
        let mut formats = TopicFormat::of_source(pipeline, self.compared.as_ref(), &self.host)?;
        let is_per_row =
            |it: &&Step| matches!(it, Step::Filter(_) | Step::Project(_) | Step::Explode(_));
        let keeps_key = match pipeline.steps.iter().find(|it| !is_per_row(it)) {
            Some(Step::PartitionBy { .. } | Step::Repartition { keys: Some(_), .. }) => false,
            Some(_) => true,
            None => self.local.is_none(),
        };
        TopicFormat::refuse_invalid_text(&mut formats, pipeline, keeps_key);
        self.read(pipeline, formats)
    }

    fn read(&mut self, pipeline: &Pipeline, [mut key, value]: [TopicFormat; 2]) -> Result<Rows> {
        let source = &pipeline.source;
        let host = self.host.clone();
        // A push query checks only the keys, as a history query does.
        let checks_values = value.reader.notes_migrations;
        let migrations =
            MigrationCheck::new(source).filter(|_| checks_values || self.local.is_some());
        key.reader.notes_migrations |= migrations.is_some();
        let formats = Formats { key: key_format(key, source.window), value: AnyFormat::new(value) };
        let topic = AnyTopic::new(&source.topic, formats);

        let is_windowed = source.window.is_some();
        let is_table = source.kind == CollectionKind::Table;
        let reader = TimestampReader::new(source)?;
        let limits = if self.stores_timestamps { self.limits } else { WriteLimits::NONE };
        let backfill_until_ms =
            self.plan.backfill_until_ms.filter(|_| self.looked_up_topics.contains(&source.topic));
        let read_timestamp = move |record: &AnyRecord| {
            let (key, _) = split_key(record.key.as_ref(), is_windowed);
            let value = row(record).filter(|row| !row.is_empty());
            let time = reader
                .as_ref()
                .map_or(Ok(record.timestamp), |it| it.read(key, value, record.timestamp));
            time.and_then(|time| limits.check_timestamp(time, &*host))
                .map(|time| backfill_until_ms.map_or(time, |ms| lookup::backfill_time(time, ms)))
                .map_err(FormatError::from)
        };
        let stream = self.graph.stream_with_timestamps(&topic, Arc::new(read_timestamp));
        if self.plan.followed_topics.contains(&source.topic) {
            self.graph.follow_writers(&source.topic);
        }
        self.delays_records |= self.plan.delayed_topics.contains(&source.topic);

        let builder = RowBuilder::new(pipeline);
        let local = self.local.clone();
        let flow = self.graph.transform(&stream, false, move |mut record, out| {
            if let Some(migrations) = &migrations {
                if record.value.is_none() && removes_former_key(record.headers.as_slice()) {
                    return Ok(());
                }

                let offset = record.offset();
                let mut unchecked = Row::new();
                let value = match &mut record.value {
                    Some(value) if checks_values => Some(value.get_mut::<Row>()),
                    Some(_) => Some(&mut unchecked),
                    None => None,
                };
                match migrations.check(offset, split_key(record.key.as_ref(), false).0, value) {
                    Verdict::Use => {}
                    Verdict::Skip => return Ok(()),
                    Verdict::Stop(reason) if local.is_some() => {
                        let message = format!("{reason} Run ALTER SOURCE … REFRESH.");
                        return Err(headwater_topology::Error::Processor(message));
                    }
                    Verdict::Stop(reason) => return out.refuse(&record, Cause::Unreadable, reason),
                }
            }

            record.key.take_if(|key| is_null_key(split_key(Some(key), is_windowed).0));
            let mut value =
                record.value.take().filter(|value| !builder.is_null(value.get::<Row>()));
            if let Some(value) = &mut value {
                let partition = local
                    .as_ref()
                    .map_or(record.partition(), |partition| partition.load(Ordering::Relaxed));
                let key = split_key(record.key.as_ref(), is_windowed);
                let headers = record.headers.as_slice();
                builder.complete(
                    value.get_mut(),
                    &Envelope {
                        key,
                        headers,
                        timestamp: record.timestamp,
                        partition,
                        offset: record.offset(),
                    },
                );
            }
            record.value = value;
            if is_table && record.key.is_none() {
                return out.refuse(&record, Cause::NullKey, NULL_PRIMARY_KEY.to_owned());
            }
            out.emit(record)
        });

        Ok(Rows::stream(flow, is_windowed))
    }

    fn step(&mut self, mut rows: Rows, step: &Step, later_steps: &[Step]) -> Result<Rows> {
        let host = &self.host;
        let flow = match step {
            Step::Filter(condition) if rows.is_table => {
                let step = TableStep::Filter(Program::new(condition, host)?);
                self.guard_table(&rows.flow, [condition])?;
                return Ok(self.table_step(rows, step));
            }
            Step::Project(columns) if rows.is_table => {
                let step = TableStep::Project(Program::all(columns, host)?);
                self.guard_table(&rows.flow, columns)?;
                return Ok(self.table_step(rows, step));
            }
            Step::Filter(condition) => {
                let condition = Program::new(condition, host)?;
                self.graph.transform(&rows.flow, false, move |record, out| {
                    match row(&record).map(|row| condition.is_true_or_fail(row)) {
                        Some(Ok(true)) => out.emit(record),
                        Some(Err(failed)) => guards::refuse(&record, &failed, out),
                        _ => Ok(()),
                    }
                })
            }
            Step::Project(columns) => {
                let columns = Program::all(columns, host)?;
                self.graph.transform(&rows.flow, false, move |mut record, out| {
                    if let Some(row) = record.value.as_mut().map(graph::Value::get_mut::<Row>) {
                        match eval_all_or_fail(&columns, row) {
                            Ok(projected) => *row = projected,
                            Err(failed) => return guards::refuse(&record, &failed, out),
                        }
                    }
                    out.emit(record)
                })
            }
            Step::Explode(calls) => {
                let calls = Program::all(calls, host)?;
                self.graph.transform(&rows.flow, false, move |record, out| {
                    match row(&record).map(|row| explode(&calls, row)) {
                        Some(Ok(mut rows)) => rows.try_for_each(|row| {
                            out.emit(record.with(record.key.clone(), Some(graph::Value::new(row))))
                        }),
                        Some(Err(failed)) => guards::refuse(&record, &failed, out),
                        None => Ok(()),
                    }
                })
            }
            Step::PartitionBy { keys, from_key } => {
                return self.partition_by(&rows, keys, from_key);
            }
            Step::Repartition { keys, encoding } => {
                // Before the repartition, a record is read again after a change of the policy, and
                // so its dead letter has its key and value.
                if let Some(Step::Aggregate(aggregate)) = later_steps.first() {
                    rows.flow = self.guard_stream(&rows.flow, aggregate.computed_arguments())?;
                }
                let is_grouping =
                    matches!(later_steps.first(), Some(Step::Aggregate(_) | Step::Rank(_)));
                return self.repartition(&rows, keys.as_deref(), encoding, is_grouping);
            }
            Step::View(_) => unreachable!("a view is the only step of its pipeline"),
            Step::ToTable => return self.table(&rows, None),
            Step::ToFilteredTable(condition) => return self.table(&rows, Some(condition)),
            Step::Join(join) => return self.join(&rows, join),
            Step::Aggregate(aggregate) => return self.aggregate(&rows, aggregate, later_steps),
            Step::Rank(rank) => return self.rank(&rows, rank),
            Step::RepartitionTable(encoding) => {
                let updates = Rows::stream(self.updates(&rows), false);
                let moved = self.repartition(&updates, None, encoding, false)?;
                return self.table(&moved, None);
            }
        };

        Ok(Rows::stream(flow, rows.is_windowed))
    }

    fn table(&mut self, rows: &Rows, condition: Option<&Expr>) -> Result<Rows> {
        let input = self.storable(&rows.flow, rows.is_windowed);
        self.guard_stream(&input, condition)?;
        let name = self.name("table");
        let options = self.options(&name);
        let flow = match condition.map(|it| Program::new(it, &self.host)).transpose()? {
            Some(condition) => {
                let keep =
                    move |_: &graph::Value, row: &graph::Value| condition.is_true(row.get::<Row>());
                self.graph.to_filtered_table(&input, options, Arc::new(keep))
            }
            None => self.graph.to_table(&input, options),
        };
        Ok(Rows::table(flow, rows.is_windowed, name))
    }

    fn table_step(&mut self, mut rows: Rows, step: TableStep) -> Rows {
        let step = Arc::new(step);
        let is_windowed = rows.is_windowed;
        rows.steps.push(step.clone());
        let flow = if matches!(*step, TableStep::Filter(_)) && !self.plan.has_replaced_filter {
            self.graph.filter_table(
                &rows.flow,
                Arc::new(move |_, row| {
                    matches!(
                        &*step, TableStep::Filter(it) if it.is_true(row.get::<Row>())
                    )
                }),
            )
        } else {
            let map = move |key: &graph::Value, row: &graph::Value| {
                step.apply(split_key(Some(key), is_windowed), row.get::<Row>())
            };
            self.graph.map_table(
                &rows.flow,
                Arc::new(move |key, row| map(key, row).map(graph::Value::new)),
            )
        };
        Rows { flow: with_formats(flow, None), ..rows }
    }

    fn partition_by(
        &mut self,
        rows: &Rows,
        keys: &[Expr],
        from_key: &[Option<Expr>],
    ) -> Result<Rows> {
        let key_width =
            from_key.iter().flatten().flat_map(Expr::columns).max().map_or(0, |last| last + 1);
        let null_key = vec![Value::Null; key_width];
        let from_key = from_key
            .iter()
            .map(|key| key.as_ref().map(|key| Program::new(key, &self.host)).transpose());
        let from_key = from_key.collect::<Result<Vec<_>>>()?;

        let input = self.guard_stream(&rows.flow, keys)?;
        let keys = Program::all(keys, &self.host)?;
        let is_windowed = rows.is_windowed;
        let keeps_window = is_windowed && !keys.is_empty();

        let flow = self.graph.transform(&input, true, move |mut record, out| {
            let (old, window) = split_key(record.key.as_ref(), is_windowed);
            let old = if old.is_empty() { &null_key } else { old };
            let key = match row(&record) {
                Some(row) => eval_all(&keys, row),
                None => from_key
                    .iter()
                    .map(|key| key.as_ref().map_or(Value::Null, |it| it.eval(old)))
                    .collect(),
            };
            record.key = match window {
                _ if is_null_key(&key) => None,
                Some(window) => Some(graph::Value::new(Windowed { key, window })),
                None => (!keeps_window).then(|| graph::Value::new(key)),
            };
            out.emit(record)
        });

        Ok(Rows::stream(flow, keeps_window))
    }

    fn repartition(
        &mut self,
        rows: &Rows,
        keys: Option<&[Expr]>,
        KeyEncoding { format, window }: &KeyEncoding,
        is_grouping: bool,
    ) -> Result<Rows> {
        let format = match format {
            Some((spec, columns)) => {
                key_format(TopicFormat::key(spec, columns.clone(), &self.host)?, *window)
            }
            None => key_format(Internal, *window),
        };
        let mut flow = self.guard_stream(&rows.flow, keys.unwrap_or_default())?;
        // A NULL matches nothing in a join.
        let nulls = if is_grouping { self.null_groups } else { NullGroups::Refused };
        if let Some(keys) = keys.map(|keys| Program::all(keys, &self.host)).transpose()? {
            flow = self.graph.transform(&flow, false, move |mut record, out| {
                let Some(row) = row(&record) else { return Ok(()) };
                record.key = nulls.key(&keys, row);
                out.emit(record)
            });
        }
        // The repartition would drop a record without a key before the aggregation can report it.
        if is_grouping && nulls != NullGroups::Kept {
            flow = self.graph.transform(&flow, false, |record, out| match record.key {
                None if record.value.is_some() => null_groups::refuse(&record, out),
                _ => out.emit(record),
            });
        }
        let flow = with_formats(self.storable(&flow, window.is_some()), Some(format));
        let name = self.name("key");
        let flow =
            if self.local.is_some() { flow } else { self.graph.repartition(&flow, &name, None) };
        Ok(Rows::stream(flow, window.is_some()))
    }

    /// Returns the function that computes the new key of a row of `table`. A row whose new key is
    /// too large is reported, and is skipped both when it is added and when it is removed.
    fn key_of_table_row(
        &mut self,
        table: &Flow,
        keys: &[Expr],
        nulls: NullGroups,
    ) -> Result<impl Fn(&graph::Value) -> Option<graph::Value> + use<>> {
        self.guard_new_key(table, keys)?;
        let (keys, limits) = (Program::all(keys, &self.host)?, self.limits);
        Ok(move |row: &graph::Value| {
            let key = nulls.key(&keys, row.get::<Row>())?;
            limits.check_internal(key.get::<Row>(), &[], &[]).is_ok().then_some(key)
        })
    }
}
