//! The streams, tables, types and queries that exist, and the commands that change them.

mod cascade;
mod consistency;
mod declarations;
mod functions;
mod indexes;
mod managed;
mod names;
mod objects;
mod replacement;
mod sink_groups;
mod table_keys;
mod upgrade;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::collection::Collection;
use crate::error::{Condition, Error, Result, suggestion};
use crate::plan::Plan;
use crate::types::Type;
use crate::warning::Warning;
pub use consistency::Consistency;
pub use functions::SqlFunction;
pub use indexes::{Index, IndexColumn};
pub use managed::{ConnectorPhase, SourceOrSink, is_mysql};
pub(crate) use names::Resolver;
pub use names::{FormerView, Namespace};
pub use objects::{ObjectChange, PlainView};
pub use replacement::{Replacement, Switch};
pub use sink_groups::SinkGroup;
pub(crate) use table_keys::qualify_tables;
pub use upgrade::PLAN_VERSION;

/// A query that runs until it is terminated.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PersistentQuery {
    pub id: String,
    pub statement: String,
    /// The properties that were set when the query was created.
    pub properties: BTreeMap<String, String>,
    pub paused: bool,
    pub plan: Plan,
    /// The stream or table that the query was created with; `None` for INSERT INTO.
    pub owner: Option<String>,
    /// Whether the query runs exactly-once, unless a property or a server setting specifies the
    /// processing guarantee.
    pub exactly_once: bool,
    /// The state of the source and sink topics when the query was created. Empty if its command did
    /// not record that.
    pub topics: BTreeMap<String, TopicState>,
    /// The warnings of the query's statement that stay true as long as it runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// Whether DROP deletes the topic of the view that the query is created with, unless another
    /// program reads it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub owns_topic: bool,
    /// The plain views whose queries are a part of its plan.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub plain_views: BTreeSet<String>,
    /// Set while the query is the next one of its view, and does not write the view's topic yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replacement: Option<Replacement>,
}

impl PersistentQuery {
    /// Whether it reads the stream, table or view with this key.
    pub(crate) fn reads(&self, key: &str) -> bool {
        self.plain_views.contains(key) || self.plan.sources().iter().any(|it| it.name == key)
    }
}

/// A topic's id and end offsets at one point in time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicState {
    pub id: String,
    /// The end offset of each partition.
    pub end_offsets: Vec<i64>,
}

/// A self-contained change to the SQL catalog. Applying it needs no request to the schema registry
/// or the Kafka cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "upgrade::StoredCommand")]
pub struct Command {
    /// The format in which it is written, which every server of the catalog must know.
    pub version: u32,
    pub change: Change,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Change {
    /// Creates or replaces a stream or table. ALTER is stored as a replacement.
    Create {
        source: Box<Collection>,
        query: Option<Box<PersistentQuery>>,
        replace: bool,
    },
    Insert(Box<PersistentQuery>),
    /// Drops a stream or table, and terminates the query that it was created with.
    Drop(String),
    CreateType(String, Type),
    DropType(String),
    /// Terminates the persistent query with this id. Without an id, it applies to all queries
    /// except those of SOURCE tables, as `SetPaused` does.
    Terminate(Option<String>),
    SetPaused(Option<String>, bool),
    /// Sets these properties of the query with this id, which restarts with its state.
    SetProperties(String, BTreeMap<String, String>),
    /// Starts the next query of a view, and terminates an earlier next one.
    BuildView(Box<PersistentQuery>),
    /// Terminates a view's query and stops its next one, which has this id.
    SwitchView(String, Switch),
    /// Makes the query with this id that of its view. Its rows begin at these offsets of the topic.
    ReplaceView(String, TopicState),
    /// Creates or changes a source or sink, and declares or redeclares these tables of a source.
    /// The tables that a source no longer lists are dropped.
    PutConnector(Box<SourceOrSink>, Vec<Collection>),
    /// Drops a sink, or a source with its tables.
    DropConnector(String),
    /// Creates or changes the sink of a whole source.
    PutSinkGroup(SinkGroup),
    DropSinkGroup(String),
    /// Creates or replaces a function.
    PutFunction(SqlFunction),
    DropFunction(String),
    Object(ObjectChange),
}

impl From<Change> for Command {
    fn from(change: Change) -> Command {
        let mut command = Command { version: 4, change };
        if matches!(command.change, Change::SetProperties(..) | Change::Object(_))
            || matches!(command.change, Change::PutSinkGroup(_) | Change::DropSinkGroup(_))
            || matches!(&command.change, Change::PutConnector(it, _) if it.needs_format_5())
            || command.query().is_some_and(PersistentQuery::inherits_topic)
            || command.query().is_some_and(|query| query.plan.has_values_of_format_5())
        {
            command.version = 5;
        }
        command
    }
}

impl Command {
    pub fn query_mut(&mut self) -> Option<&mut PersistentQuery> {
        match &mut self.change {
            Change::Create { query, .. } => query.as_deref_mut(),
            Change::Insert(query) | Change::BuildView(query) => Some(query),
            _ => None,
        }
    }

    /// The persistent query that this catalog change starts, if any.
    pub fn query(&self) -> Option<&PersistentQuery> {
        match &self.change {
            Change::Create { query, .. } => query.as_deref(),
            Change::Insert(query) | Change::BuildView(query) => Some(query),
            _ => None,
        }
    }
}

/// The streams, tables, types and persistent queries that SQL statements have created. Clones share
/// the entries.
#[derive(Clone, Debug, Default)]
pub struct Catalog {
    collections: BTreeMap<String, Arc<Collection>>,
    queries: BTreeMap<String, Arc<PersistentQuery>>,
    types: Arc<BTreeMap<String, Type>>,
    connectors: BTreeMap<String, Arc<SourceOrSink>>,
    /// The last sinks that were dropped, oldest first. A new sink can return to their tables.
    dropped_sinks: Arc<Vec<Arc<SourceOrSink>>>,
    sink_groups: Arc<BTreeMap<String, SinkGroup>>,
    indexes: Arc<BTreeMap<String, Arc<Index>>>,
    names: Arc<names::Names>,
    functions: Arc<BTreeMap<String, SqlFunction>>,
    objects: Arc<objects::Objects>,
    /// The number of queries ever started. It is the suffix of query ids, so a new query never
    /// reuses the state of an old one.
    pub(crate) started_queries: u64,
}

impl Catalog {
    pub fn collection(&self, name: &str) -> Option<&Collection> {
        self.collections.get(name).map(|source| &**source)
    }

    pub fn collections(&self) -> impl Iterator<Item = &Collection> {
        self.collections.values().map(|source| &**source)
    }

    /// Looks up a persistent query by its id, ignoring case.
    pub fn query(&self, id: &str) -> Option<&PersistentQuery> {
        self.queries
            .get(id)
            .map(|query| &**query)
            .or_else(|| self.queries().find(|query| query.id.eq_ignore_ascii_case(id)))
    }

    pub(crate) fn require_query(&self, id: &str) -> Result<&PersistentQuery> {
        self.query(id).ok_or_else(|| {
            Error::new(format!("There is no persistent query {id}. SHOW QUERIES lists them."))
        })
    }

    pub fn queries(&self) -> impl Iterator<Item = &PersistentQuery> {
        self.queries.values().map(|query| &**query)
    }

    pub fn types(&self) -> impl Iterator<Item = (&str, &Type)> {
        self.types.iter().map(|(name, ty)| (name.as_str(), ty))
    }

    /// Returns a copy of the catalog in which the streams and tables that `plan` reads have the
    /// definitions stored in that plan.
    pub(crate) fn as_seen_by(&self, plan: &Plan) -> Catalog {
        let mut catalog = self.clone();
        catalog
            .collections
            .extend(plan.sources().into_iter().map(|it| (it.name.clone(), Arc::new(it.clone()))));
        catalog
    }

    pub(crate) fn shared_types(&self) -> Arc<BTreeMap<String, Type>> {
        self.types.clone()
    }

    pub fn readers<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a PersistentQuery> {
        self.queries()
            .filter(move |query| query.plan.sources().iter().any(|source| source.name == name))
    }

    pub fn writers<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a PersistentQuery> {
        self.queries()
            .filter(move |query| query.plan.sink.as_ref().is_some_and(|sink| sink.name == name))
    }

    /// Returns the persistent query that was created together with the stream or table `name`, if
    /// that query still exists.
    pub fn materializer(&self, name: &str) -> Option<&PersistentQuery> {
        self.queries().find(|it| it.owner.as_deref() == Some(name) && it.replacement.is_none())
    }

    /// As [`Catalog::collection`], but an unknown name gives an error that suggests a similar one.
    pub fn require(&self, name: &str) -> Result<&Collection> {
        self.collection(name).ok_or_else(|| {
            if self.plain_view(name).is_some() {
                let message = format!(
                    "{} is a view that stores no rows. Only views and a SELECT without EMIT can \
                     read it.",
                    self.shown_name(name)
                );
                return Error::new(message).with_cause(Condition::WrongObjectType);
            }
            let hint = suggestion(name, self.collections.keys().map(String::as_str));
            Error::new(format!("There is no stream or table {name}.{hint}"))
                .with_cause(Condition::UndefinedRelation)
        })
    }

    /// A copy in which a statement can be planned as if the name `name` were still free.
    #[must_use]
    pub fn without_collection(&self, name: &str) -> Self {
        let mut catalog = self.clone();
        catalog.collections.remove(name);
        catalog.queries.retain(|_, query| query.owner.as_deref() != Some(name));
        catalog
    }

    /// Marks a query as paused in this copy of the catalog, without a command.
    pub fn pause(&mut self, id: &str) {
        if let Some(query) = self.queries.get_mut(id) {
            Arc::make_mut(query).paused = true;
        }
    }

    /// Applies a planned SQL statement to the catalog, or rejects it without changing anything. It
    /// is validated again, because other statements may have been applied since it was planned; all
    /// servers that apply the same sequence therefore agree.
    pub fn apply(&mut self, command: &Command) -> Result<()> {
        self.check(command)?;

        if let Some(query) = command.query() {
            self.started_queries +=
                u64::from(self.queries.insert(query.id.clone(), Arc::new(query.clone())).is_none());
        }

        let is_chosen = |id: &Option<String>, query: &PersistentQuery| match id {
            Some(id) => *id == query.id,
            None => query.plan.sink.is_some(),
        };
        match &command.change {
            Change::Create { source, .. } => {
                drop(self.collections.insert(source.name.clone(), Arc::new((**source).clone())))
            }
            Change::Insert(_) => {}
            Change::Drop(name) => {
                self.collections.remove(name);
                self.queries.retain(|_, query| query.owner.as_ref() != Some(name));
            }
            Change::CreateType(name, ty) => {
                drop(Arc::make_mut(&mut self.types).insert(name.clone(), ty.clone()))
            }
            Change::DropType(name) => drop(Arc::make_mut(&mut self.types).remove(name)),
            Change::PutFunction(function) => {
                Arc::make_mut(&mut self.functions).insert(function.name.clone(), function.clone());
            }
            Change::DropFunction(name) => drop(Arc::make_mut(&mut self.functions).remove(name)),
            Change::Object(change) => self.change_object(change),
            Change::Terminate(id) => {
                self.queries.retain(|_, query| !is_chosen(id, query) || query.keeps_view())
            }
            Change::PutConnector(connector, tables) => self.put_connector(connector, tables),
            Change::DropConnector(name) => self.drop_connector(name),
            Change::PutSinkGroup(group) => {
                Arc::make_mut(&mut self.sink_groups).insert(group.name.clone(), group.clone());
            }
            Change::DropSinkGroup(name) => drop(Arc::make_mut(&mut self.sink_groups).remove(name)),
            Change::BuildView(next) => self.build_view(next),
            Change::SwitchView(id, switch) => self.switch_view(id, switch),
            Change::ReplaceView(id, start) => self.replace_view(id, start),
            Change::SetProperties(id, properties) => {
                let query = self.queries.get_mut(id).map(Arc::make_mut);
                query.into_iter().for_each(|it| it.properties.extend(properties.clone()));
            }
            Change::SetPaused(id, paused) => {
                self.queries
                    .values_mut()
                    .filter(|query| is_chosen(id, query))
                    .for_each(|it| Arc::make_mut(it).paused = *paused);
            }
        }

        self.update_names(&command.change);
        self.drop_orphaned_indexes();
        self.drop_orphaned_objects();
        Ok(())
    }

    pub(crate) fn check(&self, command: &Command) -> Result<()> {
        let refuse = |message: String| Err(Error::new(message));
        command.query().map_or(Ok(()), |query| self.check_query(query))?;
        self.check_replacements(command)?;
        self.check_sink_groups(&command.change)?;
        self.check_connectors(command)?;
        self.check_functions(&command.change)?;
        self.check_objects(command)?;

        match &command.change {
            Change::Create { source, replace: false, .. } => {
                self.collection(&source.name).map_or(Ok(()), |Collection { kind, name, .. }| {
                    let name = self.shown_name(name);
                    let message = format!(
                        "The {kind} {name} exists already. Use IF NOT EXISTS or OR REPLACE, or \
                         DROP it."
                    );
                    Err(Error::new(message).with_cause(Condition::DuplicateRelation))
                })
            }
            Change::Drop(name) => {
                let kind = self.require(name)?.kind;
                let users = self
                    .readers(name)
                    .chain(self.writers(name))
                    .filter(|query| query.owner.as_ref() != Some(name));
                match users.map(|query| query.id.as_str()).collect::<Vec<_>>().join(", ") {
                    users if users.is_empty() => Ok(()),
                    users => Err(Error::new(format!(
                        "The {kind} {} is used by {users}. TERMINATE or DROP those first.",
                        self.shown_name(name)
                    ))
                    .with_cause(Condition::DependentObjects)),
                }
            }
            Change::CreateType(name, _) if self.types.contains_key(name) => {
                refuse(format!("The type {name} exists already."))
            }
            Change::DropType(name) if !self.types.contains_key(name) => refuse(format!(
                "There is no type {name}.{}",
                suggestion(name, self.types.keys().map(String::as_str))
            )),
            Change::SetProperties(id, _) => self.require_query(id).map(drop),
            Change::Terminate(Some(id)) if self.query(id).is_some_and(|it| it.keeps_view()) => {
                refuse(format!("{id} keeps a materialized view and ends when that is dropped."))
            }
            Change::Terminate(Some(id)) | Change::SetPaused(Some(id), _) => {
                match self.queries.get(id) {
                    None => self.require_query(id).map(drop),
                    // The query that maintains a SOURCE table cannot be paused or terminated.
                    // RESUME is allowed, because it also restarts a failed query.
                    Some(query)
                        if query.plan.sink.is_none()
                            && !matches!(command.change, Change::SetPaused(_, false)) =>
                    {
                        refuse(format!("{id} keeps a SOURCE table and ends when that is dropped."))
                    }
                    Some(_) => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }

    fn check_query(&self, query: &PersistentQuery) -> Result<()> {
        let is_replacement = query
            .owner
            .as_ref()
            .and_then(|name| self.materializer(name))
            .is_some_and(|old| old.id == query.id);
        let read = query
            .plan
            .sources()
            .into_iter()
            .filter(|source| query.owner.as_ref() != Some(&source.name));
        let mut used = read.chain(query.plan.sink.as_ref().filter(|_| query.owner.is_none()));
        let kept = self.queries.get(&query.id).map(|old| old.plan.sources()).unwrap_or_default();
        // Skip the catalog check for a source without a CREATE statement: that is the processing
        // log, which is not in the catalog.
        if used.all(|source| {
            source.statement.is_empty()
                || self.collection(&source.name) == Some(source)
                || kept.contains(&source)
        }) && (is_replacement || !self.queries.contains_key(&query.id))
        {
            return Ok(());
        }
        Err(Error::new(
            "Another statement changed the catalog at the same time. Run this one again.",
        ))
    }
}
