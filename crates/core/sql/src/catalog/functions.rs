//! The functions of CREATE FUNCTION (decision 160).
//!
//! A view has a copy of each function's body in its plan. So a function cannot change while a view
//! or another function uses it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Catalog, Change, ObjectChange};
use crate::error::{Condition, Error, Result, suggestion};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SqlFunction {
    pub name: String,
    /// The schema with which it was created, in upper case.
    pub schema: Option<String>,
    /// The statement that has created it, which each call parses again.
    pub statement: String,
    /// The streams, tables and views that it reads, also through other functions.
    pub inputs: BTreeSet<String>,
    /// The other functions that it calls.
    pub calls: BTreeSet<String>,
    pub has_subquery: bool,
}

impl Catalog {
    pub fn function(&self, name: &str) -> Option<&SqlFunction> {
        self.functions.get(name)
    }

    pub fn functions(&self) -> impl Iterator<Item = &SqlFunction> {
        self.functions.values()
    }

    pub(crate) fn shared_functions(&self) -> Arc<BTreeMap<String, SqlFunction>> {
        self.functions.clone()
    }

    /// Refuses to change or drop a function that is in use, and to drop what a function reads.
    pub(super) fn check_functions(&self, change: &Change) -> Result<()> {
        match change {
            Change::PutFunction(new) if self.function(&new.name) == Some(new) => return Ok(()),
            Change::PutFunction(new) => return self.require_no_caller(&new.name),
            Change::DropFunction(name) if self.function(name).is_none() => {
                let hint = suggestion(name, self.functions.keys().map(String::as_str));
                return Err(Error::new(format!("There is no function {name} to drop.{hint}"))
                    .with_cause(Condition::UndefinedFunction));
            }
            Change::DropFunction(name) => return self.require_no_caller(name),
            _ => {}
        }

        for name in self.dropped_by(change) {
            if let Some(reader) = self.functions().find(|function| function.inputs.contains(name)) {
                let message =
                    format!("{name} is used by the function {}. DROP that first.", reader.name);
                return Err(Error::new(message));
            }
        }
        Ok(())
    }

    /// The keys of the relations that a change drops.
    pub(super) fn dropped_by<'a>(&'a self, change: &'a Change) -> Vec<&'a String> {
        match change {
            Change::Drop(key) | Change::Object(ObjectChange::DropView(key)) => vec![key],
            Change::DropConnector(name) => self.tables_of_source(name).collect(),
            Change::PutConnector(new, _) => {
                self.tables_of_source(&new.name).filter(|it| new.table(it).is_none()).collect()
            }
            _ => Vec::new(),
        }
    }

    /// The functions that were created in a schema other than `public`.
    pub(super) fn functions_in<'a>(
        &'a self,
        schema: &'a str,
    ) -> impl Iterator<Item = &'a SqlFunction> {
        self.functions().filter(move |it| it.schema == Some(schema.to_uppercase()))
    }

    fn tables_of_source<'a>(&'a self, source: &'a str) -> impl Iterator<Item = &'a String> {
        let tables = self.collections().filter(move |table| {
            table.capture.as_ref().is_some_and(|capture| capture.source == source)
        });
        tables.map(|table| &table.name)
    }

    fn require_no_caller(&self, name: &str) -> Result<()> {
        let views = self.queries().filter_map(|query| {
            query.owner.as_deref().filter(|_| {
                query.plan.pipeline.view().is_some_and(|view| view.functions.contains(name))
            })
        });
        let plain = self.plain_views().filter(|it| it.calls.contains(name)).map(|it| &*it.key);
        let callers = self.functions().filter(|it| it.calls.contains(name)).map(|it| &*it.name);

        match Vec::from_iter(BTreeSet::from_iter(views.chain(plain).chain(callers))).join(", ") {
            users if users.is_empty() => Ok(()),
            users => Err(Error::new(format!(
                "The function {name} is used by {users}. Create the new one under another name and \
                 replace those, or DROP them first."
            ))),
        }
    }
}
