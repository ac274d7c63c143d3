//! Stores in the catalog that a query of streams has stopped, and that it has passed that place or
//! its backlog. Every server that runs the query watches it, so this depends on no single one.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::{PartitionIndex, TopicPartition};
use headwater_host::platform::RecordLocation;
use headwater_sql::PersistentQuery;
use tokio::time::{Instant, sleep};

use super::catch_up::{CatchUp, Ends, Goal, has_reached};
use super::offsets::committed;
use crate::catalog::State;
use crate::catalog::unfinished::{Progress, Stop};
use crate::failure::Result;
use crate::server::Server;

const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// A running query that has read its backlog, and then commits no other offset for this long, holds
/// the rest back for a window or a join.
const HOLD_TIME: Duration = Duration::from_secs(10);

/// The offsets that the inputs of a query had reached at its creation.
fn backlog(query: &PersistentQuery) -> Ends {
    let topics = query.plan.sources().into_iter();
    let ends =
        topics.filter_map(|it| query.topics.get_key_value(&it.topic)).flat_map(|(topic, it)| {
            (0..).zip(&it.end_offsets).map(|(index, end)| {
                (TopicPartition { topic: topic.clone(), partition: PartitionIndex(index) }, *end)
            })
        });
    ends.collect()
}

/// The limits with which a wait for a query ends after one record. Without a record there are none.
fn past(record: Option<&RecordLocation>, query: &PersistentQuery) -> Ends {
    let Some(RecordLocation { topic, partition, offset }) = record else { return Ends::new() };
    let mut ends = Ends::from_iter(backlog(query).into_keys().map(|partition| (partition, 0)));
    let partition = TopicPartition { topic: topic.clone(), partition: PartitionIndex(*partition) };
    ends.insert(partition, offset.parse().map_or(i64::MAX, |offset: i64| offset + 1));
    ends
}

/// Ends once the catalog has the stop of this server's instance.
pub(super) async fn store_stop(server: &Arc<Server>, application: &str) {
    let record = server.persistent.get(application).and_then(|it| it.bad_records.failed);
    let stop = Progress::Stopped(Stop { application: application.to_owned(), record });
    while let Err(failure) = async { server.catalog().await?.note_progress(&stop).await }.await {
        tracing::debug!(application, error = failure.message, "cannot store a query's stop yet");
        sleep(RETRY_INTERVAL).await;
    }
}

/// Runs while this server's instance does.
pub(super) async fn watch(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
) -> Infallible {
    loop {
        if let Err(failure) = finish_next(server, application, query).await {
            tracing::debug!(application, error = failure.message, "cannot follow a query yet");
            sleep(RETRY_INTERVAL).await;
        }
    }
}

async fn finish_next(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
) -> Result<()> {
    let catalog = server.catalog().await?;
    let mut states = catalog.subscribe();
    let is_unfinished = |state: &Arc<State>| state.unfinished.has(application);
    let Ok(state) = states.wait_for(is_unfinished).await.map(|state| Arc::clone(&state)) else {
        return std::future::pending().await;
    };

    let catch_up = CatchUp { server, authorization: None, goal: Goal::Build };
    let progress = if let Some(stop) = state.unfinished.stops.get(application) {
        catch_up.await_query_up_to(&state, query, &past(stop.record.as_ref(), query)).await?;
        Progress::PassedStop(stop.clone())
    } else {
        let ends = backlog(query);
        tokio::select! {
            outcome = catch_up.await_query_up_to(&state, query, &ends) => outcome?,
            outcome = until_held(server, application, &ends) => outcome?,
        }
        Progress::PassedBacklog(application.to_owned())
    };
    catalog.note_progress(&progress).await
}

async fn until_held(server: &Server, application: &str, backlog: &Ends) -> Result<()> {
    let (mut earlier, mut since) = (Vec::new(), Instant::now());
    while since.elapsed() < HOLD_TIME {
        sleep(RETRY_INTERVAL).await;
        let offsets = committed(server, application).await?;
        let positions = Vec::from_iter(offsets.values().map(|it| it.offset));
        let has_started = server.persistent.get(application).is_some_and(|it| it.has_started);
        if !has_started || !has_reached(&offsets, backlog) || positions != earlier {
            (earlier, since) = (positions, Instant::now());
        }
    }
    Ok(())
}
