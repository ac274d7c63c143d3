//! Waits until sink connectors have committed given offsets.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Result, java};
use tokio::time::{sleep, timeout};

use super::Job;
use super::topics::Offsets;
use crate::clients::{ClientSettings, connect_error};
use crate::config::ConnectorConfig;
use crate::worker::Worker;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The wait fails if a sink's lag has not decreased in this many checks.
const MAX_STALLED_CHECKS: u32 = 240;
/// The same for a repair, which then continues with the keys that need not wait.
const MAX_STALLED_CHECKS_OF_REPAIR: u32 = 60;
/// A running sink commits at least once a second.
const BRIEF_WAIT: Duration = Duration::from_secs(3);

/// The topics that a sink consumes.
pub(super) async fn topics(worker: &Worker, sink: &ConnectorConfig) -> Result<Vec<String>> {
    let Some(pattern) = &sink.sink.topics_regex else {
        return Ok(sink.sink.topics.iter().filter(|name| !name.is_empty()).cloned().collect());
    };
    let pattern = java::full_match_regex(pattern)?;
    let topics = worker.connector_admin(sink)?.list_topics().await.map_err(connect_error)?;
    Ok(topics.into_iter().map(|topic| topic.name).filter(|name| pattern.is_match(name)).collect())
}

/// Waits until the job's own sink has committed `ends`, and returns its committed offsets.
pub(super) async fn await_own(job: &Job, ends: &Offsets) -> Result<Offsets> {
    job.begin("waiting for the tasks to catch up");
    await_commits(&job.worker, &job.connector, ends, MAX_STALLED_CHECKS).await?.map_err(|lag| {
        ConnectError::retriable(format!(
            "The sink has a lag of {lag} and makes no progress. See its status, and try again."
        ))
    })
}

/// Gives the job's own sink the time to commit what it has just written, and returns its committed
/// offsets. The sink need not reach `ends`, because it can be paused or have lost its database.
pub(super) async fn await_own_briefly(job: &Job, ends: &Offsets) -> Result<Offsets> {
    match timeout(BRIEF_WAIT, await_own(job, ends)).await {
        Ok(committed) => committed,
        Err(_) => await_own(job, &Offsets::new()).await,
    }
}

/// Waits until each sink of this Connect cluster that consumes `topic` has committed its `ends`.
/// Returns the name of a sink that makes no progress.
pub(super) async fn await_sinks(job: &Job, topic: &str, ends: &Offsets) -> Result<Option<String>> {
    job.begin("waiting for the sinks to pass the records of moved keys");

    let worker = &job.worker;
    let mut ends = ends.clone();
    ends.retain(|partition, _| partition.topic == topic);

    for sink in worker.sinks() {
        if topics(worker, &sink).await?.iter().any(|name| name == topic)
            && await_commits(worker, &sink, &ends, MAX_STALLED_CHECKS_OF_REPAIR).await?.is_err()
        {
            return Ok(Some(sink.name().to_owned()));
        }
    }
    Ok(None)
}

/// Returns the sink's committed offsets once they have reached `ends`, or its lag if it stalls.
async fn await_commits(
    worker: &Worker,
    sink: &ConnectorConfig,
    ends: &Offsets,
    max_stalled_checks: u32,
) -> Result<Result<Offsets, i64>> {
    let admin = worker.connector_admin(sink)?;
    let settings = ClientSettings::new(&worker.base, &worker.config, sink, "consumer")?;
    let mut least_lag = i64::MAX;
    let mut stalled_checks = 0;

    loop {
        let committed = admin
            .last_committed_offsets(&settings.overrides["group.id"])
            .await
            .map_err(connect_error)?;
        let committed: Offsets =
            committed.into_iter().map(|(partition, it)| (partition, it.offset)).collect();
        let lag: i64 = ends
            .iter()
            .map(|(partition, end)| (end - committed.get(partition).unwrap_or(&0)).max(0))
            .sum();
        if lag == 0 {
            return Ok(Ok(committed));
        }

        stalled_checks = if lag < least_lag { 0 } else { stalled_checks + 1 };
        least_lag = least_lag.min(lag);
        if stalled_checks == max_stalled_checks {
            return Ok(Err(lag));
        }

        sleep(CHECK_INTERVAL).await;
    }
}
