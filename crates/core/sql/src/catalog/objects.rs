//! Schemas, plain views, new names and comments (decision 181).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Catalog, Change, Command, PersistentQuery};
use crate::ast::Subject;
use crate::collection::Collection;
use crate::error::{Condition, Error, Result};
use crate::identifier::{PUBLIC_SCHEMA, RelationName, is_reserved_schema};

/// A view of CREATE VIEW. It stores no rows: the parser replaces its name by its query.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlainView {
    pub key: String,
    /// Its CREATE, in which every relation has its schema. So no search path changes its meaning.
    pub statement: String,
    /// The keys of the relations that it reads, also through other views and functions.
    pub inputs: BTreeSet<String>,
    /// The functions of the catalog that it calls.
    pub calls: BTreeSet<String>,
    /// The zone in which its constant times without an offset are read, if it has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ObjectChange {
    CreateSchema(String),
    DropSchema(String),
    /// Creates or replaces a plain view, and updates the inputs of those that read it.
    PutView(RelationName, Vec<PlainView>),
    DropView(String),
    /// Gives the view with this key another name, also in the statements that have the old one.
    Rename {
        key: String,
        name: RelationName,
        /// The new statements of plain views, by their keys.
        views: BTreeMap<String, String>,
        /// Those of materialized views, by the ids of their queries.
        queries: BTreeMap<String, String>,
    },
    Comment(Subject, Option<String>),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Objects {
    /// The schemas of CREATE SCHEMA, which also exist while they are empty.
    schemas: BTreeSet<String>,
    views: BTreeMap<String, Arc<PlainView>>,
    comments: BTreeMap<Subject, Arc<str>>,
    /// By query id, its statement with the names that RENAME has given since. The query itself
    /// stays equal, so no server restarts it.
    restated: BTreeMap<String, Arc<str>>,
}

fn refuse(condition: Condition, message: String) -> Result<()> {
    Err(Error::new(message).with_cause(condition))
}

impl Catalog {
    pub fn plain_view(&self, key: &str) -> Option<&PlainView> {
        self.objects.views.get(key).map(|view| &**view)
    }

    pub fn plain_views(&self) -> impl Iterator<Item = &PlainView> {
        self.objects.views.values().map(|view| &**view)
    }

    /// Whether a stream, a table or a view of either kind has this key.
    pub fn has_relation(&self, key: &str) -> bool {
        self.collections.contains_key(key) || self.objects.views.contains_key(key)
    }

    /// The relation with this key if it has a topic, or else those that its query reads.
    pub fn collections_behind(&self, key: &str) -> Vec<&Collection> {
        let inputs = self.plain_view(key).into_iter().flat_map(|view| &view.inputs);
        inputs.map(String::as_str).chain([key]).filter_map(|it| self.collection(it)).collect()
    }

    pub fn created_schemas(&self) -> impl Iterator<Item = &str> {
        self.objects.schemas.iter().map(String::as_str)
    }

    /// A schema also exists while a relation is in it.
    pub fn has_schema(&self, name: &str) -> bool {
        name == PUBLIC_SCHEMA
            || self.objects.schemas.contains(name)
            || self.keys_in(name).next().is_some()
    }

    pub fn comment(&self, subject: &Subject) -> Option<&str> {
        self.objects.comments.get(subject).map(|text| &**text)
    }

    pub fn comments(&self) -> impl Iterator<Item = (&Subject, &str)> {
        self.objects.comments.iter().map(|(subject, text)| (subject, &**text))
    }

    /// The statement of a query, with the present names of its relations.
    pub fn query_statement<'a>(&'a self, query: &'a PersistentQuery) -> &'a str {
        self.objects.restated.get(&query.id).map_or(&query.statement, |text| text)
    }

    /// The same for the statement that has created a stream, table or materialized view.
    pub fn statement_of<'a>(&'a self, source: &'a Collection) -> &'a str {
        let restated = self.keeper(&source.name).and_then(|it| self.objects.restated.get(&it.id));
        restated.map_or(&source.statement, |text| text)
    }

    /// The keys of the views of either kind that read the relation `key`.
    pub(crate) fn dependent_views<'a>(&'a self, key: &str) -> BTreeSet<&'a str> {
        let plain = self.plain_views().filter(|view| view.inputs.contains(key));
        let materialized = self.queries().filter(|query| query.plan.is_view() && query.reads(key));
        let owners = materialized.filter_map(|query| query.owner.as_deref());
        plain.map(|view| view.key.as_str()).chain(owners).filter(|it| *it != key).collect()
    }

    pub(super) fn check_objects(&self, command: &Command) -> Result<()> {
        for key in command.query().iter().flat_map(|query| &query.plain_views) {
            self.require_relation(key)?;
        }
        for key in self.dropped_by(&command.change) {
            if let Some(reader) = self.plain_views().find(|view| view.inputs.contains(key)) {
                return Err(self.in_use(key, &reader.key));
            }
        }

        match &command.change {
            Change::Create { source, .. } if self.plain_view(&source.name).is_some() => {
                Err(self.duplicate(&source.name))
            }
            Change::PutConnector(connector, _) => self.check_captured_names(connector),
            Change::Object(change) => self.check_object_change(change),
            _ => Ok(()),
        }
    }

    fn check_object_change(&self, change: &ObjectChange) -> Result<()> {
        match change {
            ObjectChange::CreateSchema(name) if self.has_schema(name) => {
                refuse(Condition::DuplicateSchema, format!("The schema {name} exists already."))
            }
            ObjectChange::CreateSchema(name) => require_own_schema(name),
            ObjectChange::DropSchema(name) => self.check_dropped_schema(name),
            ObjectChange::PutView(name, views) => {
                let view = views.first().ok_or_else(|| Error::new("The command has no view."))?;
                view.inputs.iter().try_for_each(|input| self.require_relation(input))?;
                if self.collection(&view.key).is_some() {
                    return Err(self.duplicate(&view.key));
                }
                self.require_free(name, Some(&view.key))?;
                self.require_no_copy(&view.key)
            }
            ObjectChange::DropView(key) => {
                self.require_relation(key)?;
                match self.dependent_views(key).first() {
                    Some(reader) => Err(self.in_use(key, reader)),
                    None => Ok(()),
                }
            }
            ObjectChange::Rename { key, name, .. } => {
                self.require_relation(key)?;
                require_own_schema(&name.schema)?;
                self.require_free(name, None)
            }
            ObjectChange::Comment(Subject::Schema(name), _) => self.require_schema(name),
            ObjectChange::Comment(Subject::Relation(key) | Subject::Column(key, _), _) => {
                self.require_relation(key)
            }
        }
    }

    fn check_dropped_schema(&self, name: &str) -> Result<()> {
        self.require_schema(name)?;
        if name == PUBLIC_SCHEMA {
            return refuse(Condition::Unsupported, "The schema public cannot be dropped.".into());
        } else if self.keys_in(name).next().is_some() || self.functions_in(name).next().is_some() {
            let message = format!("The schema {name} is not empty. CASCADE drops its objects.");
            return refuse(Condition::DependentObjects, message);
        }
        Ok(())
    }

    /// A materialized view or a function has a copy of the query of each plain view that it reads.
    fn require_no_copy(&self, key: &str) -> Result<()> {
        let queries = self.queries().filter(|query| query.plain_views.contains(key));
        let functions = self.functions().filter(|function| function.inputs.contains(key));
        let mut users = queries.flat_map(|it| &it.owner).chain(functions.map(|it| &it.name));

        users.next().map_or(Ok(()), |user| {
            let message = format!(
                "{} is computed from the present query of the view {}. Create the new view under \
                 another name and replace that, or DROP it first.",
                self.shown_name(user),
                self.shown_name(key)
            );
            refuse(Condition::DependentObjects, message)
        })
    }

    pub(crate) fn require_schema(&self, name: &str) -> Result<()> {
        match self.has_schema(name) {
            true => Ok(()),
            false => refuse(Condition::UndefinedSchema, format!("There is no schema {name}.")),
        }
    }

    /// It suggests no other name, because the caller may not be allowed to see that.
    pub(crate) fn require_relation(&self, key: &str) -> Result<()> {
        match self.has_relation(key) {
            true => Ok(()),
            false => {
                let message = format!("There is no stream, table or view {key}.");
                refuse(Condition::UndefinedRelation, message)
            }
        }
    }

    pub(super) fn require_free(&self, name: &RelationName, own: Option<&str>) -> Result<()> {
        let holder = self.key_of(name).filter(|key| Some(*key) != own);
        holder.map_or(Ok(()), |key| Err(self.duplicate(key)))
    }

    pub(crate) fn duplicate(&self, key: &str) -> Error {
        Error::new(format!("The relation {} exists already.", self.shown_name(key)))
            .with_cause(Condition::DuplicateRelation)
    }

    fn in_use(&self, key: &str, reader: &str) -> Error {
        let (name, reader) = (self.shown_name(key), self.shown_name(reader));
        Error::new(format!("{name} is used by the view {reader}. DROP that first."))
            .with_cause(Condition::DependentObjects)
    }

    pub(super) fn change_object(&mut self, change: &ObjectChange) {
        let Objects { schemas, views, comments, restated } = Arc::make_mut(&mut self.objects);
        match change.clone() {
            ObjectChange::CreateSchema(name) => _ = schemas.insert(name),
            ObjectChange::DropSchema(name) => _ = schemas.remove(&name),
            ObjectChange::PutView(_, new) => {
                views.extend(new.into_iter().map(|view| (view.key.clone(), Arc::new(view))));
            }
            ObjectChange::DropView(key) => drop(views.remove(&key)),
            ObjectChange::Rename { views: statements, queries, .. } => {
                for (key, statement) in statements {
                    views.entry(key).and_modify(|it| Arc::make_mut(it).statement = statement);
                }
                restated.extend(queries.into_iter().map(|(id, text)| (id, text.into())));
            }
            ObjectChange::Comment(subject, Some(text)) => {
                comments.insert(subject, text.into());
            }
            ObjectChange::Comment(subject, None) => drop(comments.remove(&subject)),
        }
    }

    /// Forgets the comments and the statements of what has been dropped.
    pub(super) fn drop_orphaned_objects(&mut self) {
        let is_orphan = |subject: &&Subject| match subject {
            Subject::Schema(name) => !self.has_schema(name),
            Subject::Relation(key) | Subject::Column(key, _) => !self.has_relation(key),
        };
        let orphans = Vec::from_iter(self.objects.comments.keys().filter(is_orphan).cloned());
        let has_ended = self.objects.restated.keys().any(|id| !self.queries.contains_key(id));

        if has_ended || !orphans.is_empty() {
            let Objects { comments, restated, .. } = Arc::make_mut(&mut self.objects);
            orphans.iter().for_each(|subject| drop(comments.remove(subject)));
            restated.retain(|id, _| self.queries.contains_key(id));
        }
    }
}

fn require_own_schema(name: &str) -> Result<()> {
    match is_reserved_schema(name) || name.starts_with("pg_") {
        true => Err(Error::new(format!("The name of the schema {name} is reserved."))),
        false => Ok(()),
    }
}
