//! Rewrites the names of relations in the statement of a view, and leaves the rest of its text.

use std::collections::{BTreeMap, BTreeSet};

use crate::ast::view::{Mention, ViewDefinition};
use crate::ast::{Create, ObjectStatement, Statement};
use crate::catalog::{Catalog, PersistentQuery, PlainView};
use crate::error::{Condition, Error, Result};
use crate::identifier::SEARCH_PATH;
use crate::parser::parse;

/// The byte offset of a line and a column, which count characters from 1.
fn offset(text: &str, (line, column): (u64, u64)) -> usize {
    let start: usize = text.split_inclusive('\n').take(line as usize - 1).map(str::len).sum();
    let within = text[start..].char_indices().nth(column as usize - 1);
    within.map_or(text.len(), |(at, _)| start + at)
}

/// Replaces each name in `text` for whose key `new_name` has one. `own` is the key of the view that
/// the statement creates.
pub(super) fn restate(
    text: &str,
    (own, definition): (&str, &ViewDefinition),
    new_name: impl Fn(&str) -> Option<String>,
) -> String {
    let (mut restated, mut copied) = (String::new(), 0);
    for (index, Mention { key, places, has_alias }) in definition.mentions.iter().enumerate() {
        let Some(name) = new_name(if index == 0 { own } else { key }) else { continue };
        let [start, last, end] = places.map(|place| offset(text, place));
        restated.extend([&text[copied..start], &name]);
        copied = end;

        // The rest of the query can still call the relation by its old identifier.
        let identifier = &text[last..end];
        let has_identifier = name.strip_suffix(identifier).is_some_and(|it| it.ends_with('.'));
        if !has_alias && !has_identifier {
            restated.extend([" AS ", identifier]);
        }
    }
    restated + &text[copied..]
}

fn definition_in(statement: Statement) -> Result<ViewDefinition> {
    let definition = match statement {
        Statement::Create(Create { view, .. }) => view,
        Statement::Object(object) => match *object {
            ObjectStatement::CreateView { query, .. } => Some(query),
            _ => None,
        },
        _ => None,
    };
    let no_view =
        || Error::new("The statement creates no view.").with_cause(Condition::WrongObjectType);
    definition.map(|it| *it).ok_or_else(no_view)
}

impl Catalog {
    pub(super) fn plain_definition(&self, view: &PlainView) -> Result<ViewDefinition> {
        definition_in(parse(&view.statement, self)?)
    }

    pub(super) fn query_definition(&self, query: &PersistentQuery) -> Result<ViewDefinition> {
        definition_in(parse(self.query_statement(query), self.namespace_of(&query.properties))?)
    }

    /// The keys of the relations that the query of the view `key` names itself.
    pub fn named_inputs(&self, key: &str) -> Vec<String> {
        let definition = match (self.plain_view(key), self.keeper(key)) {
            (Some(view), _) => self.plain_definition(view).ok(),
            (_, query) => query.and_then(|query| self.query_definition(query).ok()),
        };
        let mentions = definition.into_iter().flat_map(|it| it.mentions).skip(1);
        let keys = BTreeSet::from_iter(mentions.map(|it| it.key));
        keys.into_iter().collect()
    }

    /// The keys of the relations that a SELECT reads other than through one of these plain views.
    pub fn relations_outside(&self, select: &ViewDefinition, views: &[&str]) -> BTreeSet<String> {
        let mut waiting = Vec::from_iter(select.mentions.iter().map(|it| it.key.clone()));
        let mut found = BTreeSet::new();
        while let Some(key) = waiting.pop() {
            let is_open = self.plain_view(&key).is_some() && !views.contains(&key.as_str());
            if found.insert(key.clone()) && is_open {
                waiting.extend(self.named_inputs(&key));
            }
        }
        found
    }

    /// The statements of the plain views and of the queries that name the view `key`, if that were
    /// called `name`.
    pub(super) fn restated_for(
        &self,
        key: &str,
        name: &str,
    ) -> Result<[BTreeMap<String, String>; 2]> {
        let new_name = |it: &str| (it == key).then(|| name.to_owned());
        let [mut views, mut queries] = [BTreeMap::new(), BTreeMap::new()];

        for view in self.plain_views().filter(|it| it.key == key || it.inputs.contains(key)) {
            let definition = (view.key.as_str(), &self.plain_definition(view)?);
            views.insert(view.key.clone(), restate(&view.statement, definition, new_name));
        }
        for query in self.queries().filter(|it| it.plan.is_view()) {
            if let Some(own) = query.owner.as_deref().filter(|own| *own == key || query.reads(key))
            {
                let definition = (own, &self.query_definition(query)?);
                let text = restate(self.query_statement(query), definition, new_name);
                queries.insert(query.id.clone(), text);
            }
        }
        Ok([views, queries])
    }

    /// The statement of the materialized view `key` with the schemas of its names, if it was created
    /// with a search path of its own.
    pub fn statement_for_any_path(&self, key: &str) -> Option<String> {
        let query = self.keeper(key).filter(|it| it.properties.contains_key(SEARCH_PATH))?;
        let definition = (key, &self.query_definition(query).ok()?);
        Some(restate(self.query_statement(query), definition, |it| self.written_name(it)))
    }

    /// Lets the queries on this copy of the catalog compute a materialized view from its inputs.
    /// That is how a transaction reads a view whose topic gets its rows only after COMMIT.
    pub fn compute_on_reading(&mut self, key: &str) -> Result<()> {
        let Some(query) = self.next_query(key).or(self.materializer(key)) else { return Ok(()) };
        let definition = (key, &self.query_definition(query)?);
        let text = restate(self.query_statement(query), definition, |it| self.written_name(it));
        self.inline(key, &text);
        Ok(())
    }
}
