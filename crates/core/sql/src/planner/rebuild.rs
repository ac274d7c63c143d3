//! Explains how to make a change that OR REPLACE refuses.

use std::collections::BTreeSet;

use crate::catalog::{Catalog, PersistentQuery};
use crate::error::Error;
use crate::reserved::quoted;

/// Appends to a refusal of OR REPLACE the statements that rebuild the stream or table `name`.
pub(super) fn with_rebuild_steps(refusal: Error, catalog: &Catalog, name: &str) -> Error {
    let mut removal = Removal::new(catalog);
    removal.remove(name);
    let repeating = removal.inserts_into_kept_topics();
    let Removal { mut steps, mut others, deletes_table, .. } = removal;

    others.retain(|other| other != name && !repeating.contains(&other.as_str()));
    others.reverse();
    let is_derived = catalog.materializer(name).is_some();
    if is_derived || !others.is_empty() {
        steps.push("SET 'auto.offset.reset' = 'earliest';".to_owned());
    }

    let mut message = format!(
        "{} To rebuild {name}, run: {} Then run this statement again",
        refusal.message,
        steps.join(" ")
    );
    if !others.is_empty() {
        let others = others.join(", ");
        message +=
            &format!(", and those of {others}, which SHOW QUERIES has until they are dropped");
    }
    message.push('.');
    if is_derived || !others.is_empty() {
        message += " The new results cover only the records that the source topics still have.";
    }
    if deletes_table {
        message += " A running consumer can create a deleted topic again, so give each table \
                    without windows CLEANUP_POLICY = 'compact'.";
    }
    if !repeating.is_empty() {
        message += &format!(
            " The earlier results of {} stay in their topic, so 'earliest' would write them twice. \
             Run those statements last, when no query has a lag, after SET 'auto.offset.reset' = \
             'latest'; they then omit the records that arrived in between.",
            repeating.join(", ")
        );
    }
    Error { message, ..refusal }
}

/// Lists the statements that remove a stream or table, after all that depends on it.
struct Removal<'a> {
    catalog: &'a Catalog,
    /// The streams, tables and query ids that have been reached.
    visited: BTreeSet<&'a str>,
    steps: Vec<String>,
    /// The removed streams, tables and INSERT queries, in the order of the steps.
    others: Vec<String>,
    /// The terminated INSERT queries.
    inserts: Vec<&'a PersistentQuery>,
    deleted_topics: BTreeSet<&'a str>,
    /// Whether a deleted topic has to be compacted.
    deletes_table: bool,
}

impl<'a> Removal<'a> {
    fn new(catalog: &'a Catalog) -> Removal<'a> {
        Removal {
            catalog,
            visited: BTreeSet::new(),
            steps: Vec::new(),
            others: Vec::new(),
            inserts: Vec::new(),
            deleted_topics: BTreeSet::new(),
            deletes_table: false,
        }
    }

    /// The ids of the terminated INSERT queries whose results the steps do not delete.
    fn inserts_into_kept_topics(&self) -> Vec<&'a str> {
        let is_kept = |query: &PersistentQuery| {
            query.plan.sink.as_ref().is_some_and(|it| !self.deleted_topics.contains(&*it.topic))
        };
        self.inserts.iter().filter(|query| is_kept(query)).map(|query| query.id.as_str()).collect()
    }

    fn remove(&mut self, name: &'a str) {
        let catalog = self.catalog;
        let Some(source) = catalog.collection(name).filter(|_| self.visited.insert(name)) else {
            return;
        };

        for query in catalog.readers(name).chain(catalog.writers(name)) {
            match &query.owner {
                Some(owner) => self.remove(owner),
                None if self.visited.insert(&query.id) => {
                    self.steps.push(format!("TERMINATE {};", query.id));
                    self.others.push(query.id.clone());
                    self.inserts.push(query);
                }
                None => {}
            }
        }

        // The topic of a declared stream or table has the original records, so it must stay.
        let is_derived = catalog.materializer(name).is_some_and(|query| query.plan.sink.is_some());
        let kind = source.kind.to_string().to_uppercase();
        let topic = if is_derived { " DELETE TOPIC" } else { "" };
        self.deleted_topics.extend(is_derived.then_some(source.topic.as_str()));
        self.deletes_table |= is_derived && source.keeps_rows();
        self.steps.push(match catalog.written_name(name).filter(|_| source.is_view) {
            Some(view) => format!("DROP MATERIALIZED VIEW {view}{topic};"),
            None => format!("DROP {kind} {}{topic};", quoted(name)),
        });
        self.others.push(name.to_owned());
    }
}
