//! The warnings that follow from the definition of a persistent query.

use headwater_sql::{Catalog, PersistentQuery, Warning, WarningCode};

use super::creation::is_exactly_once;
use crate::server::Server;

/// The warnings that follow from a query's plan and from those of the queries that it reads.
pub(crate) fn of_definition(
    server: &Server,
    catalog: &Catalog,
    query: &PersistentQuery,
) -> Vec<Warning> {
    let mut warnings = catalog.cautions(query);
    for source in query.plan.sources().into_iter().filter(|_| is_exactly_once(server, query)) {
        if catalog.topic_writers(&source.topic).any(|writer| !is_exactly_once(server, writer)) {
            warnings.push(WarningCode::WriterAtLeastOnce.with(format!(
                "The query runs exactly once, but the query that writes {} runs at least once, so \
                 a failure can repeat records. Run CREATE OR REPLACE for that one with \
                 'processing.guarantee' = 'exactly_once_v2'.",
                source.name
            )));
        }
    }
    warnings
}

/// The warnings for a statement that starts `query`, and so changes the catalog from `before` to
/// `after`.
pub(crate) fn of_statement(
    server: &Server,
    [before, after]: [&Catalog; 2],
    query: &PersistentQuery,
) -> Vec<String> {
    let mut warnings =
        Vec::from_iter(of_definition(server, after, query).into_iter().map(|it| it.message));
    let Some(sink) = &query.plan.sink else { return warnings };

    let mut readers = (before.queries())
        .filter(|reader| reader.plan.sources().iter().any(|source| source.topic == sink.topic));
    if readers.any(|reader| after.cautions(reader).len() > before.cautions(reader).len()) {
        warnings.push(format!(
            "An older query reads {}, and cannot follow the progress of this one. SHOW QUERIES \
             has the remedy.",
            sink.name
        ));
    }
    warnings
}
