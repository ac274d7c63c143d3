//! The queries and sources from which a topic is computed.

use std::collections::BTreeSet;

use headwater_sql::{Collection, PersistentQuery, SourceOrSink};

use crate::catalog::State;

pub(crate) struct Lineage<'a> {
    pub state: &'a State,
    /// Each query comes after those whose results it reads.
    pub queries: Vec<&'a PersistentQuery>,
    /// The captured tables, each with its source.
    pub tables: Vec<(&'a Collection, &'a SourceOrSink)>,
}

impl<'a> Lineage<'a> {
    pub(crate) fn of(state: &'a State, topic: &'a str) -> Lineage<'a> {
        let mut lineage = Lineage { state, queries: Vec::new(), tables: Vec::new() };
        lineage.add(topic, &mut BTreeSet::new());
        lineage
    }

    /// Writers are found by topic, because several streams and tables can be declared on one.
    fn add(&mut self, topic: &'a str, seen: &mut BTreeSet<&'a str>) {
        if !seen.insert(topic) {
            return;
        }

        let catalog = &self.state.catalog;
        for table in catalog.collections().filter(|source| source.topic == topic) {
            self.tables.extend(catalog.capturer(&table.name).map(|source| (table, source)));
        }
        let switching = catalog.queries().filter(|it| it.switch().is_some() || it.inherits_topic());
        let switching =
            switching.filter(|query| view_of(query).is_some_and(|it| it.topic == topic));
        for writer in catalog.topic_writers(topic).chain(switching) {
            writer.plan.sources().into_iter().for_each(|input| self.add(&input.topic, seen));
            self.queries.push(writer);
        }
    }

    /// The names of the captured tables and views.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'a str> {
        let views = self.queries.iter().filter_map(|query| Some(view_of(query)?.name.as_str()));
        self.tables.iter().map(|(table, _)| table.name.as_str()).chain(views)
    }

    pub(crate) fn is_building(&self) -> bool {
        self.names().any(|name| self.state.builds.contains_key(name))
    }
}

/// The view that a query computes.
pub(crate) fn view_of(query: &PersistentQuery) -> Option<&Collection> {
    query.plan.sink.as_ref().filter(|sink| sink.is_view)
}
