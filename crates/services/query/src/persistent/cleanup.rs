//! Deletes the consumer group, internal topics and local state of terminated queries. Every SQL
//! server runs this cleanup, including after a restart.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_host::{CancellationToken, TaskResult};
use tokio::sync::watch;

use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::persistent::session_timeout;
use crate::server::Server;

const RETRY_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) async fn run(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        let mut seen = 0;
        let mut pending = Vec::new();
        loop {
            let state = Arc::clone(&states.borrow_and_update());
            pending.extend_from_slice(&state.terminated[seen..]);
            seen = state.terminated.len();

            if pending.is_empty() {
                if states.changed().await.is_err() {
                    return;
                }
                continue;
            }

            match clean_up_queries(&server, &pending).await {
                Ok(remaining) => pending = remaining,
                Err(failure) => tracing::warn!(
                    error = failure.message,
                    "cannot clean up after a terminated query; retrying"
                ),
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    };

    stop.run_until_cancelled(work).await;
    Ok(())
}

/// Deletes the group of a persistent query's streams application. Returns false while the query
/// still runs on any server.
pub(crate) async fn delete_group(server: &Server, application: &str) -> Result<bool> {
    if server.persistent.get(application).is_some() {
        return Ok(false);
    }
    match server.context.clients().admin()?.delete_group(&server.name(application)).await {
        Err(error) if error.is(ErrorCode::NonEmptyGroup) => Ok(false),
        Err(error) if !error.is(ErrorCode::GroupIdNotFound) => Err(error.into()),
        _ => {
            session_timeout::forget(server, application).await;
            Ok(true)
        }
    }
}

/// Deletes the groups, internal topics and local state of terminated queries. Returns the queries
/// that were skipped because they are still running.
async fn clean_up_queries(server: &Server, applications: &[String]) -> Result<Vec<String>> {
    let admin = server.context.clients().admin()?;
    let groups: BTreeSet<String> =
        admin.list_groups().await?.into_iter().map(|group| group.id).collect();
    let topics = admin.list_topics().await?;
    let directory = server.context.state_directory().await.ok();

    let mut remaining = Vec::new();
    for application in applications {
        let id = server.name(application);
        let may_run = groups.contains(&id) || server.persistent.get(application).is_some();
        if may_run && !delete_group(server, application).await? {
            remaining.push(application.clone());
            continue;
        }

        let prefix = format!("{id}-");
        for topic in &topics {
            if topic.name.starts_with(&prefix)
                && let Err(error) = admin.delete_topic(&topic.name).await
                && !error.is(ErrorCode::UnknownTopicOrPartition)
            {
                return Err(error.into());
            }
        }
        if let Some(directory) = &directory
            && let Err(failure) = delete_state(server, &id, &directory.join(&id)).await
        {
            tracing::warn!(
                query = application,
                error = failure.message,
                "cannot delete the state of a terminated query"
            );
        }
    }

    Ok(remaining)
}

/// Deletes a query's state stores from the shared database. The query's directory is deleted last,
/// because its presence shows that the stores may still need to be deleted.
async fn delete_state(server: &Server, application_id: &str, directory: &Path) -> Result<()> {
    if !tokio::fs::try_exists(directory).await.unwrap_or(true) {
        return Ok(());
    }
    let pool = server.pool().await?;
    tokio::task::block_in_place(|| pool.delete_state(application_id))
        .map_err(|error| Failure::unavailable(error.to_string()))?;
    tokio::fs::remove_dir_all(directory)
        .await
        .map_err(|error| Failure::unavailable(error.to_string()))
}
