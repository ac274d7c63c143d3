//! Refuses a new continuous query whose result depends on a choice that its user has not made.

use headwater_sql::{Collection, CollectionKind, PersistentQuery};

use super::lineage::Lineage;
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::properties::{self, BACKFILL, OFFSET_RESET};
use crate::server::Server;
use crate::topics::offsets::{Range, ranges};
use crate::topics::scan::{first_timestamp, newest_record};

/// The topics of the query need not exist yet. A replacement keeps its offsets and its windows.
pub(crate) async fn check(server: &Server, state: &State, query: &PersistentQuery) -> Result<()> {
    if query.plan.is_view() || state.catalog.query(&query.id).is_some() {
        return Ok(());
    }
    query.plan.require_grace()?;

    let properties = properties::effective(server.context.settings(), &query.properties);
    let start = properties.get(OFFSET_RESET);
    if start.is_none() {
        check_start(server, query).await?;
    }
    if start.is_none_or(|it| it == "earliest") && !properties.contains_key(BACKFILL) {
        let tables = query.plan.looked_up_tables().collect();
        check_backlog_join(server, state, query.plan.sources(), tables).await?;
    }
    Ok(())
}

async fn filled_ranges(server: &Server, topic: &str) -> Result<Vec<Range>> {
    let admin = server.context.clients().admin()?;
    match admin.describe_topic(topic).await {
        Err(error) if error.is(headwater_client::ErrorCode::UnknownTopicOrPartition) => {
            return Ok(Vec::new());
        }
        described => drop(described?),
    }
    let mut ranges = ranges(&admin, topic).await?;
    ranges.retain(|range| range.start < range.end);
    Ok(ranges)
}

fn streams(query: &PersistentQuery) -> impl Iterator<Item = &Collection> {
    query.plan.sources().into_iter().filter(|source| source.kind == CollectionKind::Stream)
}

/// A stream that is not new may have the results of the earlier records already.
async fn check_start(server: &Server, query: &PersistentQuery) -> Result<()> {
    let Some(sink) = query.plan.sink.as_ref().filter(|it| it.kind == CollectionKind::Stream) else {
        return Ok(());
    };
    if query.owner.is_some() && filled_ranges(server, &sink.topic).await?.is_empty() {
        return Ok(());
    }

    for Collection { name, topic, .. } in Vec::from_iter(streams(query)) {
        if !filled_ranges(server, topic).await?.is_empty() {
            return Err(Failure::statement(format!(
                "{name} has records, whose results {} may have already. To add them, first run SET \
                 'auto.offset.reset' = 'earliest'; or use 'latest' to leave them out.",
                sink.name
            )));
        }
    }
    Ok(())
}

/// A collection, and those from which queries compute it.
fn with_origins<'a>(state: &'a State, collection: &'a Collection) -> Vec<&'a Collection> {
    let upstream = Lineage::of(state, &collection.topic).queries;
    upstream.into_iter().flat_map(|query| query.plan.sources()).chain([collection]).collect()
}

/// A record finds the row that a table had at its time. If the table has changed since, the topic
/// may no longer have that row, or may have got it only later from a snapshot.
pub(crate) async fn check_backlog_join(
    server: &Server,
    state: &State,
    mut inputs: Vec<&Collection>,
    tables: Vec<&Collection>,
) -> Result<()> {
    let clients = server.context.clients();
    if tables.is_empty() {
        return Ok(());
    }

    // The times in a TIMESTAMP column are unknown here, and count as the worst.
    let mut oldest_ms = i64::MAX;
    inputs.retain(|input| input.kind == CollectionKind::Stream && !tables.contains(input));
    for stream in Vec::from_iter(inputs.iter().flat_map(|stream| with_origins(state, stream))) {
        let ranges = filled_ranges(server, &stream.topic).await?;
        if stream.kind == CollectionKind::Stream
            && let Some(time_ms) = first_timestamp(clients, ranges).await?
        {
            oldest_ms = oldest_ms.min(if stream.timestamp.is_some() { i64::MIN } else { time_ms });
        }
    }
    if oldest_ms == i64::MAX {
        return Ok(());
    }

    for table in tables {
        let mut is_newer = Lineage::of(state, &table.topic).is_building();
        for origin in with_origins(state, table) {
            if !is_newer && !filled_ranges(server, &origin.topic).await?.is_empty() {
                let newest = newest_record(clients, &origin.topic).await?;
                is_newer =
                    newest.is_some_and(|it| origin.timestamp.is_some() || it.timestamp > oldest_ms);
            }
        }

        if is_newer {
            return Err(Failure::statement(format!(
                "The stream can have records from before the rows of {}, which would find no \
                 partner. To join its records so far with the current rows, first run SET \
                 '{BACKFILL}' = 'true'; or use 'false' to give each the row of its own time.",
                table.name
            )));
        }
    }
    Ok(())
}
