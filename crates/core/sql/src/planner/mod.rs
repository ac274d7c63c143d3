//! Turns parsed SQL statements into catalog changes and query plans. Planning reads the catalog,
//! the topics and the Schema Registry, and changes none of them.

pub(crate) mod analyzer;
mod bounds;
mod captured;
mod comma_join;
mod compare;
mod create;
mod declaration;
mod from;
mod insert;
mod join;
mod labels;
mod lineage;
mod nested;
mod objects;
mod outdated;
mod parity;
mod persistent;
mod projection;
mod properties;
mod pushdown;
mod query;
mod rebuild;
mod replace_view;
mod restate;
mod row_number;
mod select;
mod sink;
mod text_order;
mod time_units;
mod undeclared;
mod unmatched;
mod usage;
mod using;
mod view;
pub(crate) mod volatile;
mod warnings;

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_schema::Schema;

use crate::ast::{Create, Name, Statement};
use crate::catalog::{Catalog, Change, Command, PersistentQuery};
use crate::collection::{Collection, CollectionKind};
use crate::dialect::Dialect;
use crate::error::{Error, Result};
use crate::expr::postgres::session_zone::TIME_ZONE;
use crate::expr::scope::Scope;
use crate::host::{Host, Topics};
use crate::value::Row;
use analyzer::Analyzer;

pub use bounds::Bounds;
pub use captured::CapturedColumn;
pub use compare::is_altered;
pub use outdated::Outdated;
pub(crate) use pushdown::own_conditions;
pub(crate) use query::check_scalar;
pub(crate) use select::KeyPart;
pub use select::{Input, Select};
pub use undeclared::{PROCESSING_LOG, processing_log_collection};
pub use view::{Description, GenericPlan, LookupCondition};

/// Plans the statements of one user.
#[derive(Clone, Copy)]
pub struct Planner<'a> {
    pub catalog: &'a Catalog,
    pub topics: &'a dyn Topics,
    pub host: &'a Arc<dyn Host>,
    /// The server and session properties. A persistent query keeps a copy.
    pub properties: &'a BTreeMap<String, String>,
}

/// The result of planning a statement.
#[derive(Debug)]
pub enum Planned {
    Command(Box<Prepared>),
    /// The statement is a no-op because of its IF EXISTS or IF NOT EXISTS clause. Holds the message
    /// for the user.
    Nothing(String),
    Insert(Box<Insert>),
    Select(Box<Select>),
}

/// A planned change to the SQL catalog, with the topic to create or delete, the schemas to
/// register, and the topic permissions that it requires.
#[derive(Debug)]
pub struct Prepared {
    pub command: Command,
    /// The success message that the user gets once the statement has been applied to the SQL
    /// catalog.
    pub message: String,
    /// The Kafka topic to create, if any, before the statement's change is applied to the SQL
    /// catalog.
    pub create_topic: Option<NewTopic>,
    /// The topics whose retention the new topic must at least have, if the statement names none.
    pub retention_inputs: Vec<String>,
    /// The subjects and schemas to register in the schema registry before the statement is applied
    /// to the SQL catalog.
    pub schemas: Vec<(String, Schema)>,
    /// The topic to delete once a `DROP … DELETE TOPIC` statement has been applied to the SQL
    /// catalog.
    pub delete_topic: Option<String>,
    /// The topics that the user must be allowed to read.
    pub reads: Vec<String>,
    /// The topics that the user must be allowed to write.
    pub writes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewTopic {
    pub name: String,
    pub partitions: i32,
    /// The replication factor; `None` uses the broker's default.
    pub replicas: Option<i16>,
    pub configs: Vec<(String, String)>,
}

impl NewTopic {
    /// The settings of the topic of a view or a captured table.
    pub fn table_configs() -> Vec<(String, String)> {
        const CENTURY_MS: i64 = 36_500 * crate::temporal::DAY_MS;
        vec![
            ("cleanup.policy".to_owned(), "compact".to_owned()),
            // A reader that misses a tombstone keeps a deleted row, however long it was away.
            ("delete.retention.ms".to_owned(), CENTURY_MS.to_string()),
            ("max.message.bytes".to_owned(), crate::limits::MAX_VIEW_RECORD_BYTES.to_string()),
        ]
    }
}

/// A planned INSERT … VALUES: the target stream or table, and the rows to write.
#[derive(Clone, Debug)]
pub struct Insert {
    pub source: Collection,
    /// Each has a value for every column of the source, and its ROWTIME if that was given.
    pub rows: Vec<(Row, Option<i64>)>,
}

impl Planner<'_> {
    /// Plans a statement. `text` is its SQL text, which the catalog stores.
    pub fn plan(&self, statement: &Statement, text: &str) -> Result<Planned> {
        self.check_use_of_view(statement)?;

        let id = |id: &Option<String>| {
            id.as_ref().map(|id| self.catalog.query(id).map_or(id, |query| &query.id).clone())
        };
        let has_type = |name: &Name| self.catalog.types().any(|(known, _)| known == name.text);

        let prepared = match statement {
            Statement::Select(it) => return Ok(Planned::Select(self.either(it, text)?.into())),
            Statement::PostgresSelect(select) => {
                return Ok(Planned::Select(Box::new(self.postgres_select(&select.query)?)));
            }
            Statement::InsertValues { target, columns, rows } => {
                return Ok(Planned::Insert(Box::new(self.insert_values(target, columns, rows)?)));
            }
            Statement::Object(statement) => return self.plan_object(statement, text),
            Statement::Drop { name, is_view, .. }
                if self.catalog.plain_view(&name.text).is_some() =>
            {
                return self.drop_plain_view(name, *is_view);
            }
            Statement::Create(create) => return self.plan_create(create, text),
            Statement::InsertSelect { target, properties, query } => {
                self.insert_select(target, properties, query, text)
            }
            Statement::Drop { name, if_exists, .. }
                if name.text == PROCESSING_LOG
                    && self.catalog.collection(PROCESSING_LOG).is_none() =>
            {
                let message =
                    format!("{PROCESSING_LOG} is a built-in stream and cannot be dropped.");
                if *if_exists {
                    return Ok(Planned::Nothing(message));
                }
                Err(Error::at(name.position, message))
            }
            Statement::Drop { kind, name, if_exists: true, .. }
                if self.catalog.collection(&name.text).is_none() =>
            {
                return Ok(Planned::Nothing(format!("There is no {kind} {}.", name.text)));
            }
            Statement::Drop { kind, name, delete_topic, .. } => {
                self.drop_collection(*kind, name, *delete_topic)
            }
            Statement::Alter { kind, name, added } => self.alter(*kind, name, added),
            Statement::CreateType { name, if_not_exists: true, .. } if has_type(name) => {
                return Ok(Planned::Nothing(format!("The type {} exists already.", name.text)));
            }
            Statement::CreateType { name, ty, .. } => {
                self.prepare(Change::CreateType(name.text.clone(), ty.clone()), "Type created")
            }
            Statement::DropType { name, if_exists: true } if !has_type(name) => {
                return Ok(Planned::Nothing(format!("There is no type {}.", name.text)));
            }
            Statement::DropType { name, .. } => {
                self.prepare(Change::DropType(name.text.clone()), "Type dropped")
            }
            Statement::CreateFunction(create) => self.create_function(create, text),
            Statement::DropFunction { name, if_exists: true }
                if self.catalog.function(&name.text).is_none() =>
            {
                return Ok(Planned::Nothing(format!("There is no function {}.", name.text)));
            }
            Statement::DropFunction { name: Name { text, .. }, .. } => self.prepare(
                Change::DropFunction(text.clone()),
                format!("Dropped the function {text}"),
            ),
            Statement::Terminate(query) => {
                self.prepare(Change::Terminate(id(query)), "Query terminated")
            }
            Statement::Pause(query) => {
                self.prepare(Change::SetPaused(id(query), true), "Query paused")
            }
            Statement::Resume(query) => {
                self.prepare(Change::SetPaused(id(query), false), "Query resumed")
            }
            Statement::AlterQuery { id, name, value } => self.alter_query(id, name, value),
            _ => Err(Error::new("This statement has no plan.")),
        };

        prepared.map(|prepared| Planned::Command(Box::new(prepared)))
    }

    fn plan_create(&self, create: &Create, text: &str) -> Result<Planned> {
        let key = &create.name.text;
        let prepared = match (self.catalog.collection(key), &create.query) {
            (Some(Collection { kind, name, .. }), _) if create.if_not_exists => {
                return Ok(Planned::Nothing(format!("The {kind} {name} exists already.")));
            }
            (None, _) if self.catalog.has_relation(key) => match self.catalog.duplicate(key) {
                error if create.if_not_exists => return Ok(Planned::Nothing(error.message)),
                error => Err(error),
            },
            (Some(old), _) if create.or_replace && create.view.is_some() => {
                self.replace_view(old, create, text)
            }
            // The query may read the relation with this name, which is no loop.
            (Some(_), _)
                if create
                    .view
                    .as_ref()
                    .is_some_and(|it| it.inputs.iter().any(|it| it.text == *key)) =>
            {
                Err(self.catalog.duplicate(key))
            }
            _ if let Some(view) = &create.view => self.create_view(create, view, text, None),
            (_, Some(query)) => self.create_or_replace_as(create, query, text),
            (_, None) => self.create(create, text),
        };
        let prepared = prepared.map_err(|error| error.or_at(create.name.position))?;
        Ok(Planned::Command(Box::new(prepared)))
    }

    fn dialect(&self) -> Dialect {
        Dialect::of(self.properties)
    }

    fn analyzer<'a>(&'a self, scope: &'a Scope) -> Analyzer<'a> {
        let mut analyzer = Analyzer::new(scope, self.dialect(), self.host);
        analyzer.planner = Some(self);
        analyzer
    }

    /// The properties for a statement that stands for `query`. It keeps that query's dialect and
    /// time zone, unless the session names others.
    fn properties_for(&self, query: Option<&PersistentQuery>) -> BTreeMap<String, String> {
        let mut properties = self.properties.clone();
        let kept = query.map(|it| it.plan.dialect().name().to_owned());
        properties.extend(kept.map(|name| (Dialect::DEFAULT_PROPERTY.to_owned(), name)));
        if let Some(zone) = query.and_then(|it| it.properties.get(TIME_ZONE)) {
            properties.entry(TIME_ZONE.to_owned()).or_insert_with(|| zone.clone());
        }
        properties
    }

    fn prepare(&self, change: Change, message: impl Into<String>) -> Result<Prepared> {
        let command = Command::from(change);
        self.catalog.check(&command)?;
        let plan = command.query().map(|query| &query.plan);
        plan.map_or(Ok(()), sink::check_backfill)?;
        let reads = match &command.change {
            Change::Create { source, query: None, .. } => vec![source.topic.clone()],
            _ => plan
                .iter()
                .flat_map(|plan| plan.sources())
                .map(|source| source.topic.clone())
                .collect(),
        };
        let writes =
            plan.iter().flat_map(|plan| &plan.sink).map(|sink| sink.topic.clone()).collect();
        Ok(Prepared {
            command,
            message: message.into(),
            create_topic: None,
            retention_inputs: Vec::new(),
            schemas: Vec::new(),
            delete_topic: None,
            reads,
            writes,
        })
    }

    /// Looks up a stream or table, and checks that it has the kind that the statement specifies.
    fn collection_of_kind(&self, kind: CollectionKind, name: &Name) -> Result<&Collection> {
        let source =
            self.catalog.require(&name.text).map_err(|error| error.or_at(name.position))?;
        if source.kind != kind {
            return Err(Error::at(
                name.position,
                format!("{} is a {}, not a {kind}.", source.name, source.kind),
            ));
        }
        Ok(source)
    }

    fn drop_collection(
        &self,
        kind: CollectionKind,
        name: &Name,
        delete_topic: bool,
    ) -> Result<Prepared> {
        let Collection { name, topic, read_only, is_view, .. } =
            self.collection_of_kind(kind, name)?;
        let what = if *is_view { "materialized view".to_owned() } else { kind.to_string() };
        let mut prepared = self.prepare(
            Change::Drop(name.clone()),
            format!("Dropped the {what} {}", self.catalog.shown_name(name)),
        )?;
        if delete_topic && *read_only {
            return Err(Error::new(format!(
                "The topic of the SOURCE {kind} {name} cannot be deleted. Leave out DELETE TOPIC."
            )));
        }
        if let Some(other) = self
            .catalog
            .collections()
            .find(|other| delete_topic && other.topic == *topic && other.name != *name)
        {
            return Err(Error::new(format!(
                "The topic {topic} is also that of {}. Leave out DELETE TOPIC.",
                other.name
            )));
        }
        prepared.delete_topic = delete_topic.then(|| topic.clone());
        Ok(prepared)
    }
}
