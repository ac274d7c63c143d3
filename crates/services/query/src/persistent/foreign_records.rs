//! Finds the records that another producer has written to the topic of a view.
//!
//! A view writes only in transactions, which tools do not use. Its own state is right, so only
//! SHOW VIEWS and the reports start a search, and each continues where the last one has ended.

use std::sync::Arc;
use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_client::consumer::ResetPolicy;
use headwater_sql::{PersistentQuery, Source};
use tokio::time::timeout;

use super::creation::is_exactly_once;
use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::{RecordSearch, Server};
use crate::topics::offsets::ranges;

/// A longer search continues in the background.
const SEARCH_WAIT: Duration = Duration::from_millis(700);
/// A search that has not ended by then leaves the rest to the next one.
const MAX_SEARCH_TIME: Duration = Duration::from_secs(60);
const POLL_TIMEOUT: Duration = Duration::from_millis(20);

/// The sentences that describe such a record in the topic of `view`, and the repair.
pub(crate) async fn find(server: &Arc<Server>, state: &State, view: &Source) -> Option<String> {
    let Source { name, topic, .. } = view;
    let query = state.catalog.materializer(name).filter(|query| {
        view.is_view
            && query.replacement.is_none()
            && query.exactly_once
            && is_exactly_once(server, query)
    })?;

    let search = search_of(server, state, query);
    if search.found.get().is_none()
        && let Ok(mut positions) = Arc::clone(&search.positions).try_lock_owned()
    {
        let (server, search) = (Arc::clone(server), Arc::clone(&search));
        let (topic, original) = (topic.clone(), query.topics.get(topic)?.clone());
        if positions.is_empty() {
            *positions = original.end_offsets;
        }

        let task = tokio::spawn(async move {
            let reading = read_on(&server, (&topic, &original.id), &mut positions);
            if let Ok(Ok(Some(place))) = timeout(MAX_SEARCH_TIME, reading).await {
                search.found.get_or_init(|| place);
            }
        });
        drop(timeout(SEARCH_WAIT, task).await);
    }

    let (partition, offset) = search.found.get()?;
    Some(format!(
        "The topic {topic} of {name} has a record of another producer, at offset {offset} of \
         partition {partition}, so its consumers and sinks can have wrong rows. To repair it, run \
         CREATE OR REPLACE MATERIALIZED VIEW with the query that DESCRIBE {name} EXTENDED shows."
    ))
}

fn search_of(server: &Server, state: &State, query: &PersistentQuery) -> Arc<RecordSearch> {
    let application = state.application(&query.id);
    let mut searches = lock(&server.record_searches);
    if !searches.contains_key(&application) {
        searches
            .retain(|key, _| state.catalog.queries().any(|it| state.application(&it.id) == *key));
    }
    Arc::clone(searches.entry(application).or_default())
}

/// Reads the topic with this name and id from `positions`, which it advances, up to its present end.
async fn read_on(
    server: &Server,
    (topic, id): (&str, &str),
    positions: &mut [i64],
) -> Result<Option<(i32, i64)>> {
    // A migration by other tools copies the records without their transactions.
    let admin = server.context.clients().admin()?;
    if admin.describe_topic(topic).await?.id.to_string() != id {
        return Ok(None);
    }

    let mut unread = Vec::from_iter(ranges(&admin, topic).await?.into_iter().zip(positions));
    unread.retain(|(range, position)| range.start.max(**position) < range.end);
    if unread.is_empty() {
        return Ok(None);
    }

    let builder = server.context.clients().config()?.consumer().client_id("headwater-sql");
    let builder = builder.isolation(IsolationLevel::ReadCommitted).start_at(ResetPolicy::Earliest);
    let builder = builder.set("allow.auto.create.topics", false).set("fetch.max.wait.ms", 20);
    let mut consumer = builder.build()?;

    for (range, position) in unread {
        consumer.assign(vec![range.partition.clone()]).await?;
        consumer.seek(&range.partition, range.start.max(*position)).await?;

        while *position < range.end {
            let batch = consumer.poll_batch(POLL_TIMEOUT).await?;
            if let Some(record) = batch.records().find(|it| !it.batch_info().is_transactional) {
                return Ok(Some((record.partition, record.offset())));
            }
            *position = consumer.position(&range.partition).await?;
        }
    }
    Ok(None)
}
