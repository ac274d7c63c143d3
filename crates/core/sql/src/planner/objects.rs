//! Plans the statements about schemas, plain views, names and comments.

use std::collections::BTreeSet;

use super::restate::restate;
use super::{Planned, Planner};
use crate::ast::view::ViewDefinition;
use crate::ast::{Name, ObjectStatement, Statement, Subject};
use crate::catalog::{Catalog, Change, ObjectChange, PlainView};
use crate::error::{Condition, Error, Result};
use crate::identifier::RelationName;
use crate::parser::parse_postgres;
use crate::types::Field;

/// The first column of `old` that `new` does not have in its place and with its type.
fn changed_column<'a>(old: &'a [Field], new: &[Field]) -> Option<&'a Field> {
    old.iter().enumerate().find(|(at, column)| new.get(*at) != Some(column)).map(|it| it.1)
}

impl Planner<'_> {
    pub(super) fn plan_object(&self, statement: &ObjectStatement, text: &str) -> Result<Planned> {
        let catalog = self.catalog;
        match statement {
            ObjectStatement::CreateSchema { name, if_not_exists: true }
                if catalog.has_schema(name) =>
            {
                Ok(Planned::Nothing(format!("The schema {name} exists already.")))
            }
            ObjectStatement::CreateSchema { name, .. } => self.command(
                ObjectChange::CreateSchema(name.clone()),
                format!("Created the schema {name}"),
            ),
            ObjectStatement::DropSchemas { names, if_exists, .. } if let [name] = &names[..] => {
                if *if_exists && !catalog.has_schema(name) {
                    return Ok(Planned::Nothing(format!("There is no schema {name}.")));
                }
                let message = format!("Dropped the schema {name}");
                self.command(ObjectChange::DropSchema(name.clone()), message)
            }
            ObjectStatement::CreateView { view, name, or_replace, query } => {
                if !or_replace && catalog.has_relation(&view.text) {
                    return Err(catalog.duplicate(&view.text).or_at(view.position));
                }
                self.put_view(&view.text, name, query, text).map_err(|it| it.or_at(view.position))
            }
            ObjectStatement::Rename { view, if_exists: true, .. }
                if !catalog.has_relation(&view.text) =>
            {
                Ok(Planned::Nothing(format!("There is no view {}.", view.text)))
            }
            ObjectStatement::Rename { view, schema, identifier, .. } => self
                .rename(&view.text, schema.as_deref(), identifier.as_deref())
                .map_err(|error| error.or_at(view.position)),
            ObjectStatement::Comment { subject, text } => {
                let subject = self.resolve_subject(subject)?;
                if text.is_some() && catalog.comment(&subject) == text.as_deref() {
                    return Ok(Planned::Nothing("The comment has this text already.".to_owned()));
                }
                let change = ObjectChange::Comment(subject, text.clone());
                self.command(change, "Changed the comment".to_owned())
            }
            ObjectStatement::DropSchemas { .. } | ObjectStatement::DropViews { .. } => {
                Err(Error::new("This statement has no plan."))
            }
        }
    }

    fn command(&self, change: ObjectChange, message: String) -> Result<Planned> {
        Ok(Planned::Command(Box::new(self.prepare(Change::Object(change), message)?)))
    }

    pub(super) fn drop_plain_view(&self, name: &Name, is_view: bool) -> Result<Planned> {
        let shown = self.catalog.shown_name(&name.text);
        if !is_view {
            let error = Error::at(name.position, format!("{shown} is a view. Use DROP VIEW."));
            return Err(error.with_cause(Condition::WrongObjectType));
        }
        self.command(ObjectChange::DropView(name.text.clone()), format!("Dropped the view {shown}"))
    }

    /// The columns of `SELECT *` from the relation `key` of `catalog`.
    fn columns_in(&self, catalog: &Catalog, key: &str) -> Result<Vec<Field>> {
        let text = format!("SELECT * FROM `{}`", key.replace('`', "``"));
        let described = parse_postgres(&text, &catalog.into(), &[])
            .and_then(|select| Planner { catalog, ..*self }.describe(&select));
        Ok(described.map_err(|error| Error { position: None, ..error })?.columns)
    }

    fn put_view(
        &self,
        key: &str,
        name: &RelationName,
        definition: &ViewDefinition,
        text: &str,
    ) -> Result<Planned> {
        let catalog = self.catalog;
        for input in &definition.inputs {
            if input.text == key && catalog.has_relation(key) {
                return Err(Error::at(input.position, "The view would read its own rows."));
            } else if !catalog.has_relation(&input.text) {
                catalog.require(&input.text).map_err(|error| error.or_at(input.position))?;
            }
        }
        // Only here do the errors of the query have their positions.
        self.describe(&Statement::PostgresSelect(Box::new(definition.clone())))?;

        let written =
            |it: &str| if it == key { Some(name.to_string()) } else { catalog.written_name(it) };
        let (old, shown) = (catalog.plain_view(key), name.to_string());
        let earlier_zone = old.and_then(|old| old.time_zone.as_deref());
        let view = PlainView {
            time_zone: self.zone_of_constants(&definition.query, earlier_zone)?,
            key: key.to_owned(),
            statement: restate(text, (key, definition), written),
            inputs: definition.inputs.iter().map(|input| input.text.clone()).collect(),
            calls: definition.calls.clone(),
        };
        if let Some(old) = old
            && old.time_zone == view.time_zone
            && catalog.plain_definition(old).ok() == Some(catalog.plain_definition(&view)?)
        {
            return Ok(Planned::Nothing(format!("The view {shown} has this query already.")));
        }

        let mut after = catalog.clone();
        after.apply(
            &Change::Object(ObjectChange::PutView(name.clone(), vec![view.clone()])).into(),
        )?;
        self.check_view_columns(&after, key)?;
        self.check_plain_readers(&after, key)?;

        let mut views = vec![view];
        for reader in catalog.plain_views().filter(|reader| reader.inputs.contains(key)) {
            let inputs = after.plain_definition(reader)?.inputs.into_iter().map(|it| it.text);
            views.push(PlainView { inputs: inputs.collect(), ..reader.clone() });
        }
        let verb = if old.is_some() { "Replaced" } else { "Created" };
        self.command(ObjectChange::PutView(name.clone(), views), format!("{verb} the view {shown}"))
    }

    /// As in PostgreSQL, the columns have different names, and OR REPLACE can only append some.
    fn check_view_columns(&self, after: &Catalog, key: &str) -> Result<()> {
        let columns = self.columns_in(after, key)?;
        let mut names = BTreeSet::new();
        if let Some(Field { name, .. }) = columns.iter().find(|it| !names.insert(&it.name)) {
            let message = format!("The view would have two columns {name}. Use AS.");
            return Err(Error::new(message).with_cause(Condition::AmbiguousColumn));
        }

        // A view whose input has lost a column can get any query.
        let old =
            self.catalog.plain_view(key).and_then(|_| self.columns_in(self.catalog, key).ok());
        changed_column(&old.unwrap_or_default(), &columns).map_or(Ok(()), |Field { name, ty }| {
            Err(Error::new(format!(
                "OR REPLACE must keep the column {name} in its place, and as {ty}. Append new \
                 columns, or DROP the view and create it again."
            )))
        })
    }

    /// Refuses a new definition of `key`, which `after` has, if a plain view could no longer read it.
    pub(super) fn check_plain_readers(&self, after: &Catalog, key: &str) -> Result<()> {
        for reader in self.catalog.plain_views().filter(|view| view.inputs.contains(key)) {
            if let Err(error) = self.columns_in(after, &reader.key)
                && self.columns_in(self.catalog, &reader.key).is_ok()
            {
                let name = self.catalog.shown_name(&reader.key);
                let message = format!("The view {name} would fail. {}", error.message);
                return Err(Error::new(message).with_cause(Condition::DependentObjects));
            }
        }
        Ok(())
    }

    fn rename(&self, key: &str, schema: Option<&str>, identifier: Option<&str>) -> Result<Planned> {
        let catalog = self.catalog;
        catalog.require_relation(key)?;
        let shown = catalog.shown_name(key);
        let refuse = |message| Err(Error::new(message).with_cause(Condition::Unsupported));

        if catalog.collection(key).is_some_and(|source| !source.is_view) {
            return refuse(format!("Only views can be renamed. CREATE a VIEW that reads {shown}."));
        }
        let functions = catalog.functions().filter(|it| it.inputs.contains(key));
        let queries = catalog.readers(key).filter(|query| !query.plan.is_view());
        if let Some(user) = functions.map(|it| &it.name).chain(queries.map(|it| &it.id)).next() {
            return refuse(format!(
                "{user} reads {shown} by this name. DROP or TERMINATE it first."
            ));
        }

        let old = catalog.own_name(key).expect("the relation exists");
        let name =
            RelationName::new(schema.unwrap_or(&old.schema), identifier.unwrap_or(&old.name));
        if schema.is_some() && name == *old {
            return Ok(Planned::Nothing(format!("{shown} is in this schema already.")));
        }
        let [views, queries] = catalog.restated_for(key, &name.to_string())?;
        let message = format!("Renamed the view {shown} to {name}");
        self.command(ObjectChange::Rename { key: key.to_owned(), name, views, queries }, message)
    }

    /// Gives a column the spelling that it has in its relation.
    fn resolve_subject(&self, subject: &Subject) -> Result<Subject> {
        let Subject::Column(key, written) = subject else { return Ok(subject.clone()) };
        self.catalog.require_relation(key)?;

        let columns = self.columns_in(self.catalog, key)?;
        let exact = columns.iter().find(|it| it.name == *written);
        let found =
            exact.or_else(|| columns.iter().find(|it| it.name.eq_ignore_ascii_case(written)));
        found.map(|it| Subject::Column(key.clone(), it.name.clone())).ok_or_else(|| {
            Error::new(format!("{} has no column {written}.", self.catalog.shown_name(key)))
                .with_cause(Condition::UndefinedColumn)
        })
    }
}
