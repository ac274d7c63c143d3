//! Splits a DROP of several objects into statements that each drop one.

use super::Catalog;
use crate::ast::{Name, ObjectStatement, Statement};
use crate::collection::CollectionKind;
use crate::error::{Position, Result};

impl Catalog {
    /// The statements that together do what `statement` does, each before those that it would
    /// hinder. `None` if it is planned as it is.
    pub fn steps_of(&self, statement: &Statement) -> Result<Option<Vec<Statement>>> {
        Ok(Some(match statement {
            Statement::Drop { name, cascades: true, .. } => {
                let mut steps = self.drops(&[&name.text], true);
                *steps.last_mut().expect("the view is the last") = statement.clone();
                steps
            }
            Statement::Object(object) => match &**object {
                ObjectStatement::DropViews { views, if_exists, cascades } => {
                    let keys = Vec::from_iter(views.iter().map(|view| view.text.as_str()));
                    for key in keys.iter().filter(|_| !if_exists) {
                        self.require_relation(key)?;
                    }
                    self.drops(&keys, *cascades)
                }
                ObjectStatement::DropSchemas { names, if_exists, cascades } => {
                    for name in names.iter().filter(|_| !if_exists) {
                        self.require_schema(name)?;
                    }
                    self.schema_drops(names, *cascades)
                }
                _ => return Ok(None),
            },
            _ => return Ok(None),
        }))
    }

    /// Drops the views `keys`, and with `cascades` also those that read them.
    fn drops(&self, keys: &[&str], cascades: bool) -> Vec<Statement> {
        let mut ordered = self.with_dependents(keys);
        ordered.retain(|key| cascades || keys.contains(key));
        ordered.into_iter().map(|key| drop_of(key, CollectionKind::Table, true)).collect()
    }

    /// `keys` and the views that read them, each after its own readers.
    fn with_dependents<'a>(&'a self, keys: &[&'a str]) -> Vec<&'a str> {
        let mut ordered = Vec::new();
        let mut waiting = Vec::from_iter(keys.iter().map(|key| (*key, false)));
        let mut seen = std::collections::BTreeSet::new();

        while let Some((key, has_readers_before)) = waiting.pop() {
            if has_readers_before {
                ordered.push(key);
            } else if seen.insert(key) {
                waiting.push((key, true));
                waiting.extend(self.dependent_views(key).into_iter().map(|it| (it, false)));
            }
        }
        ordered
    }

    fn schema_drops(&self, names: &[String], cascades: bool) -> Vec<Statement> {
        let emptied = || names.iter().filter(|_| cascades);
        let keys = Vec::from_iter(emptied().flat_map(|name| self.keys_in(name)));
        let relations = self.with_dependents(&keys).into_iter().map(|key| {
            let source = self.collection(key).filter(|source| !source.is_view);
            drop_of(key, source.map_or(CollectionKind::Table, |it| it.kind), source.is_none())
        });
        let functions = emptied().flat_map(|name| self.functions_in(name)).map(|function| {
            Statement::DropFunction { name: unplaced(&function.name), if_exists: true }
        });

        // A schema that was never created ends with its last relation.
        let schemas = names.iter().map(|name| {
            let names = vec![name.clone()];
            ObjectStatement::DropSchemas { names, if_exists: true, cascades: false }.into()
        });
        relations.chain(functions).chain(schemas).collect()
    }
}

fn unplaced(text: &str) -> Name {
    Name { text: text.to_owned(), position: Position::default() }
}

fn drop_of(key: &str, kind: CollectionKind, is_view: bool) -> Statement {
    let name = unplaced(key);
    Statement::Drop { kind, name, if_exists: true, delete_topic: false, is_view, cascades: false }
}
