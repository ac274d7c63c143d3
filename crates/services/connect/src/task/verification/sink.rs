//! Compares a sink's topics with its tables.
//!
//! The table scan reflects every record that the sink committed before it, and none produced after
//! it. Records in between count as recent, so their keys are not reported.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result, java};
use headwater_connector_api::tables::{Effect, SinkTables};
use headwater_connector_api::{Partition, SinkRecord};
use tokio::sync::mpsc;
use tokio::time::sleep;

use super::Job;
use super::comparison::{Comparison, Destination};
use super::events::unless_invalid;
use super::topics::{Offsets, TopicReader};
use crate::clients::{ClientSettings, connect_error};
use crate::pipeline::Pipeline;

const COMMIT_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A sink connector's verification fails if the connector's lag has not decreased in this many
/// checks.
const MAX_STALLED_CHECKS: u32 = 240;

pub(super) async fn verify(job: &Job, mut tables: Box<dyn SinkTables>) -> Result<()> {
    let mut pipeline = Pipeline::new(&job.worker.config, &job.connector)?;
    let mut reader = TopicReader::open(job, topics(job).await?)?;
    reader.extend().await?;
    reader.recent = await_commits(job, &reader.ends).await?;
    let mut comparison = Comparison::default();
    // Read the topics first, because only their records identify the tables and columns to scan.
    read(job, &mut reader, &mut pipeline, &mut *tables, &mut comparison).await?;
    job.begin("reading the tables");
    let (sender, mut batches) = mpsc::channel(1);
    let scan = tables.scan(sender);
    tokio::try_join!(scan, async {
        while let Some(batch) = batches.recv().await {
            job.report.send_modify(|report| report.rows_read += batch.len() as u64);
            for row in batch {
                comparison.add_row(row).await?;
            }
        }
        Ok(())
    })?;
    read(job, &mut reader, &mut pipeline, &mut *tables, &mut comparison).await?;
    for topic in &reader.unread_topics {
        job.note(&format!("{topic} has no records, so its table was not compared."));
    }
    comparison.finish(Destination::Table, &job.report).await.map(drop)
}

async fn topics(job: &Job) -> Result<Vec<String>> {
    let config = &job.connector.sink;
    let Some(pattern) = &config.topics_regex else {
        return Ok(config.topics.iter().filter(|name| !name.is_empty()).cloned().collect());
    };
    let pattern = java::full_match_regex(pattern)?;
    let topics =
        job.worker.connector_admin(&job.connector)?.list_topics().await.map_err(connect_error)?;
    Ok(topics.into_iter().map(|topic| topic.name).filter(|name| pattern.is_match(name)).collect())
}

/// Waits until the sink's consumer group has committed the end offsets `ends`, and returns its
/// committed offsets.
async fn await_commits(job: &Job, ends: &Offsets) -> Result<Offsets> {
    job.begin("waiting for the tasks to catch up");

    let admin = job.worker.connector_admin(&job.connector)?;
    let settings =
        ClientSettings::new(&job.worker.base, &job.worker.config, &job.connector, "consumer")?;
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
            return Ok(committed);
        }

        stalled_checks = if lag < least_lag { 0 } else { stalled_checks + 1 };
        least_lag = least_lag.min(lag);
        if stalled_checks == MAX_STALLED_CHECKS {
            return Err(ConnectError::retriable(format!(
                "The sink has a lag of {lag} and makes no progress. See its status, and try again."
            )));
        }

        sleep(COMMIT_CHECK_INTERVAL).await;
    }
}

/// Reads the sink's topics up to their current end offsets, and collects the records for comparison
/// with the destination tables.
async fn read(
    job: &Job,
    reader: &mut TopicReader<'_>,
    pipeline: &mut Pipeline,
    tables: &mut dyn SinkTables,
    comparison: &mut Comparison,
) -> Result<()> {
    job.begin("reading the topics");
    reader.extend().await?;

    while let Some(batch) = reader.next().await? {
        let mut records = Vec::new();
        let mut positions = Vec::new();
        for consumed in Vec::from_iter(batch.records()) {
            let partition =
                Partition { topic: Arc::from(consumed.topic), index: consumed.partition };
            let position = reader.position(&consumed);
            match unless_invalid(
                pipeline.decode(&partition.topic, &consumed).await.map_err(|failure| failure.error),
            )? {
                Some(Some(record)) => {
                    records.push(SinkRecord { record, partition, offset: position.offset });
                    positions.push(position);
                }
                Some(None) => {}
                None => comparison.add_record(Effect::Invalid, position).await?,
            }
        }

        for (effect, position) in tables.effects(&records).await?.into_iter().zip(positions) {
            comparison.add_record(effect, position).await?;
        }
    }
    Ok(())
}
