//! Plans CREATE MATERIALIZED VIEW, whose query has PostgreSQL's meaning (decision 120).
//!
//! The [`Binder`] resolves names and types, and gives a tree of relational algebra, which `lower`
//! turns into the operators of the stored plan. A history query with PostgreSQL's rules has the
//! same operators.

mod addresses;
mod aggregates;
mod barrier;
mod binder;
mod calls;
mod chars;
mod clock;
mod collate;
mod decorrelate;
mod derivation;
mod describe;
mod enums;
mod expr;
mod failures;
mod from;
mod functions;
mod generic;
mod history;
mod index;
mod index_scan;
mod input;
mod interval_style;
mod join_order;
mod json_numbers;
mod lateral;
mod lookup;
mod lower;
mod monotonic;
mod opaque;
mod operators;
mod output;
mod overloads;
mod plain;
mod precision;
mod reals;
mod relation;
mod scope;
mod select;
mod selection;
mod sets;
mod subquery;
mod subscription;
mod time_zone;
mod traversal;
mod types;
mod windows;
mod zones;

use std::mem::take;

use headwater_topology::Part;

use super::create::to_columns;
use super::properties::WithClause;
use super::sink::check_loop;
use super::{Planner, Prepared};
use crate::ast::view::ViewDefinition;
use crate::ast::{Create, Properties, Statement};
use crate::catalog::Change;
use crate::collection::{Collection, CollectionKind};
use crate::error::{Condition, Error, Result};
use crate::expr::Expr;
use crate::expr::postgres::LOCAL_TIMESTAMP;
use crate::format::{Format, FormatSpec, derive_schema};
use crate::host::TopicInfo;
use crate::identifier::Spellings;
use crate::plan::view::View;
use crate::plan::{Options, Pipeline, Plan, Step};
use crate::types::{Field, Type};
use binder::{Binder, Bound};
pub(super) use calls::function as postgres_function;
pub(super) use collate::{collation_key, follow_search, is_search, keyed_text};
pub use describe::Description;
pub use generic::{GenericPlan, LookupCondition};
use precision::Columns;
pub(super) use types::{cast as postgres_cast, to_decimal};

/// The key column of every view.
const KEY_COLUMN: &str = "ROWID";

/// The replication factor with which the brokers choose their own.
const DEFAULT_REPLICAS: i16 = -1;

const INCOMPLETE_INPUT: &str = "ALLOW_INCOMPLETE_INPUT";
const TIME_ZONE: &str = "TIME_ZONE";
const PROPERTIES: [&str; 6] =
    ["KAFKA_TOPIC", "PARTITIONS", "REPLICAS", "VALUE_FORMAT", INCOMPLETE_INPUT, TIME_ZONE];

/// The properties that are not those of the view's topic.
#[derive(Default)]
struct OwnProperties {
    allows_incomplete_input: bool,
    names_time_zone: bool,
    /// `None` for UTC.
    time_zone: Option<String>,
}

/// Splits the WITH clause into the properties of the topic and the others.
fn split_properties(properties: &Properties) -> Result<(Properties, OwnProperties)> {
    let mut of_topic = Vec::new();
    let mut own = OwnProperties::default();
    for (name, value) in properties {
        if !PROPERTIES.contains(&name.text.as_str()) {
            let message = format!("A materialized view takes only {}.", PROPERTIES.join(", "));
            return Err(Error::at(name.position, message));
        } else if name.text == INCOMPLETE_INPUT {
            own.allows_incomplete_input = value.text().to_lowercase().parse().map_err(|_| {
                Error::at(name.position, format!("{INCOMPLETE_INPUT} must be TRUE or FALSE."))
            })?;
        } else if name.text == TIME_ZONE {
            own.names_time_zone = true;
            own.time_zone = time_zone::checked(&value.text(), TIME_ZONE)
                .map_err(|error| error.or_at(name.position))?;
        } else {
            of_topic.push((name.clone(), value.clone()));
        }
    }
    Ok((of_topic, own))
}

/// The positions of the columns that are written without a time zone. A column that the
/// replaced view has written with `Z` keeps that form, because the topic has its earlier values.
fn local_timestamps(names: &[String], types: &[Type], earlier: Option<&Plan>) -> Vec<usize> {
    let had_zone = |name: &String| {
        let columns = earlier.and_then(|plan| plan.sink.as_ref()).map(Collection::row_columns);
        let position = columns.and_then(|all| all.iter().position(|it| it.name == *name));
        let view = earlier.and_then(|plan| plan.pipeline.view());
        view.zip(position).is_some_and(|(view, at)| !view.local_timestamps.contains(&at))
    };
    let is_local = |at: &usize| *types[*at].item_or_self() == LOCAL_TIMESTAMP;
    (0..names.len()).filter(|at| is_local(at) && !had_zone(&names[*at])).collect()
}

/// The types of the columns that a view reads from an input.
fn used_types(input: &Pipeline) -> impl Iterator<Item = &Type> {
    let columns = input.source.row_columns().into_iter().zip(&input.used);
    columns.filter(|(_, is_used)| **is_used).map(|(column, _)| &column.ty)
}

/// Casts a whole number back to BIGINT if the replaced view has it as that. The SUM of a column
/// becomes a decimal when a migration widens that column from INTEGER to BIGINT.
fn keep_bigints(names: &[String], exprs: Vec<Expr>, earlier: Option<&Plan>) -> Result<Vec<Expr>> {
    let keep =
        |(name, expr): (&String, Expr)| match earlier.and_then(|it| it.view_column_type(name)) {
            Some(ty @ Type::BigInt) if expr.ty == types::fixed(0) => types::cast(expr, ty),
            _ => Ok(expr),
        };
    names.iter().zip(exprs).map(keep).collect()
}

impl Planner<'_> {
    /// `earlier` is the plan of the view that this one replaces.
    pub(super) fn create_view(
        &self,
        create: &Create,
        definition: &ViewDefinition,
        text: &str,
        earlier: Option<&Plan>,
    ) -> Result<Prepared> {
        let name = &create.name.text;
        let (properties, mut own) = split_properties(&create.properties)?;
        if !own.names_time_zone
            && let Some(kept) = earlier.and_then(time_zone::kept_zone)
        {
            (own.names_time_zone, own.time_zone) = (true, kept);
        }
        let with = WithClause::new(&properties)?;

        let (mut pipeline, columns, spellings) = self.view_pipeline(definition, own, earlier)?;
        let sink = self.view_table(name, columns, &pipeline.source, with, text)?;
        let sink = Collection { spellings, ..sink };
        let schemas =
            Vec::from_iter(self.sink_schema(&sink.as_written(), Part::Value, with, None)?);

        let (options, widest) = if pipeline.has_no_input() {
            pipeline.source.topic.clone_from(&sink.topic);
            self.options_without_input(&pipeline.source, with)?
        } else {
            self.view_options(&pipeline)?
        };
        let sends_holds = options.partitions != Some(1);
        let options = Options { has_large_rows: true, sends_holds, ..options };
        let mut create_topic = self.topic_to_create(&sink, with, Some(widest))?;
        if let Some(topic) = &mut create_topic {
            topic.configs = super::NewTopic::table_configs();
        }

        let plan = check_loop(Plan { pipeline, sink: Some(sink.clone()), options })?;
        let mut query = self.persistent_query(format!("CMV_{name}"), plan, Some(name), text);
        let inputs = definition.inputs.iter().map(|input| input.text.clone());
        query.plain_views = inputs.filter(|it| self.catalog.plain_view(it).is_some()).collect();
        let message = format!("Created the materialized view {name} with the query {}", query.id);
        let change =
            Change::Create { source: sink.into(), query: Some(query.into()), replace: false };
        Ok(Prepared { create_topic, schemas, ..self.prepare(change, message)? })
    }

    fn view_pipeline(
        &self,
        definition: &ViewDefinition,
        OwnProperties { allows_incomplete_input, names_time_zone, time_zone }: OwnProperties,
        earlier: Option<&Plan>,
    ) -> Result<(Pipeline, Vec<Field>, Spellings)> {
        let mut binder = Binder::new(self, None);
        binder.time_zone.clone_from(&time_zone);

        let Bound { mut relation, mut names, exprs, .. } = binder.statement(&definition.query)?;
        from::rename(&mut names, &definition.columns)?;
        scope::ColumnName::tell_apart(&mut names);
        let mut spellings = Spellings::default();
        names.iter().for_each(|name| spellings.insert(&name.text, &name.spelling));
        let names = Vec::from_iter(names.into_iter().map(|name| name.text));
        let exprs: Vec<_> = exprs.into_iter().map(types::typed).collect();
        // The zone decides the types of some inputs, so the query is bound again.
        if !names_time_zone && let time_zone @ Some(_) = binder.zone_of_inputs(&relation, &exprs)? {
            let own = OwnProperties { allows_incomplete_input, names_time_zone: true, time_zone };
            return self.view_pipeline(definition, own, earlier);
        }
        let exprs = keep_bigints(&names, exprs, earlier)?;
        let column_types = Vec::from_iter(exprs.iter().map(|expr| expr.ty.clone()));
        let local_timestamps = local_timestamps(&names, &column_types, earlier);

        let position = |id: &usize| exprs.iter().position(|expr| expr.as_column() == Some(*id));
        let unique_key: Option<Vec<usize>> =
            relation.unique_keys().iter().find_map(|key| key.iter().map(position).collect());

        let (mut fields, mut exprs) = output::stored_columns(&names, exprs)?;
        let columns = Columns {
            fields: &mut fields,
            exprs: &mut exprs,
            unique_key: unique_key.iter().flatten().copied().collect(),
        };
        let earlier_table = earlier.and_then(|plan| plan.sink.as_ref());
        let narrowed_columns = binder.narrow_decimals(&relation, columns, earlier_table);

        binder.apply_time_zone(&mut relation, &mut exprs)?;
        binder.follow_clock(&mut relation, exprs.iter_mut().collect())?;

        let (orders, functions) = (take(&mut binder.orders), take(&mut binder.functions));
        let (mut inputs, operators) = binder.lower(&relation, exprs)?;
        let has_no_input = inputs.is_empty();
        if has_no_input {
            let source = Collection::undeclared("VALUES", "", Vec::new());
            let source = Collection { value_format: FormatSpec::new(Format::None), ..source };
            inputs.push(Pipeline { source, used: Vec::new(), steps: Vec::new() });
        }

        let keeps_end_of_day =
            inputs.iter().flat_map(used_types).any(|ty| ty.contains(&|it| *it == Type::Time));

        let first = inputs.remove(0);
        let view = View {
            other_inputs: inputs,
            has_no_input,
            operators,
            unique_key,
            column_types,
            allows_incomplete_input,
            narrowed_columns,
            local_timestamps,
            keeps_end_of_day,
            time_zone,
            functions,
            uses_collations: true,
            default_collation: orders.default_collation,
            column_orders: orders.of_result,
            ordered_enums: orders.ordered_enums,
            ordered_texts: orders.ordered_texts,
        };
        Ok((Pipeline { steps: vec![Step::View(Box::new(view))], ..first }, fields, spellings))
    }

    fn view_table(
        &self,
        name: &str,
        columns: Vec<Field>,
        first_input: &Collection,
        with: WithClause<'_>,
        text: &str,
    ) -> Result<Collection> {
        // Avro allows no space in a name.
        let fits_avro = || derive_schema(&FormatSpec::new(Format::Avro), &columns).is_ok();
        // The other formats cannot tell NULL from an empty value.
        let format = match with.format(Part::Value)? {
            Some(format @ (Format::Json | Format::Avro)) => format,
            Some(_) => return Err(with.error("VALUE_FORMAT", "A view's format is JSON or AVRO.")),
            None if first_input.value_format.format.uses_registry() && fits_avro() => Format::Avro,
            None => Format::Json,
        };
        let value_format = FormatSpec::new(format);
        value_format.check(&columns)?;

        let prefix =
            self.properties.get("ksql.output.topic.name.prefix").map_or("", String::as_str);
        let topic = with.text("KAFKA_TOPIC").unwrap_or_else(|| format!("{prefix}{name}"));
        if let Some(other) =
            self.catalog.collections().find(|it| it.topic == topic && it.name != name)
        {
            return Err(Error::new(format!(
                "The topic {topic} is that of {}. Set another KAFKA_TOPIC.",
                other.name
            )));
        }

        let key = to_columns(vec![Field::new(KEY_COLUMN, Type::String)], Part::Key);
        let table = Collection {
            name: name.to_owned(),
            kind: CollectionKind::Table,
            columns: key.chain(to_columns(columns, Part::Value)).collect(),
            topic,
            key_format: FormatSpec::new(Format::Kafka),
            value_format,
            window: None,
            timestamp: None,
            read_only: false,
            is_view: true,
            capture: None,
            spellings: Default::default(),
            statement: text.to_owned(),
        };
        self.check_source(&table).map(|()| table)
    }

    /// The options of a view's plan, and the sizes of its input with the most partitions.
    fn view_options(&self, pipeline: &Pipeline) -> Result<(Options, TopicInfo)> {
        let mut options = self.new_options(&pipeline.source)?;
        let mut sizes = Vec::new();
        for Pipeline { source, .. } in pipeline.all() {
            let missing = || Error::new(format!("The topic {} no longer exists.", source.topic));
            let size = self.topics.describe(&source.topic)?.ok_or_else(missing)?;
            sizes.push(size);

            // Only a view is known to write each key to one partition.
            if source.kind == CollectionKind::Table && size.partitions > 1 && !source.is_view {
                options.unhashed_topics.insert(source.topic.clone());
            }
        }

        let widest = sizes.into_iter().max_by_key(|it| it.partitions).expect("a view has an input");
        Ok((Options { partitions: Some(widest.partitions), ..options }, widest))
    }

    /// The same for a view without an input, whose task belongs to its own topic.
    fn options_without_input(
        &self,
        own_topic: &Collection,
        with: WithClause<'_>,
    ) -> Result<(Options, TopicInfo)> {
        let options = self.new_options(own_topic)?;
        let partitions = options.partitions.or(with.number("PARTITIONS", 1)?).unwrap_or(1);
        let size = TopicInfo { partitions, replicas: DEFAULT_REPLICAS };
        Ok((Options { partitions: Some(partitions), ..options }, size))
    }

    /// Refuses a statement that would make a view differ from its query, or that takes something
    /// else for a view.
    pub(super) fn check_use_of_view(&self, statement: &Statement) -> Result<()> {
        let (name, needs_view) = match statement {
            Statement::Drop { name, is_view: true, .. }
            | Statement::Create(Create { name, or_replace: true, view: Some(_), .. }) => {
                (name, true)
            }
            Statement::Create(Create { name, or_replace: true, .. })
            | Statement::Alter { name, .. } => (name, false),
            _ => return Ok(()),
        };

        let problem = match self.catalog.collection(&name.text) {
            Some(source) if source.is_view && !needs_view => {
                "a materialized view, which changes only with its inputs"
            }
            Some(source) if !source.is_view && needs_view => "not a materialized view",
            _ => return Ok(()),
        };
        let error = Error::at(name.position, format!("{} is {problem}.", name.text));
        Err(error.with_cause(Condition::WrongObjectType))
    }
}
