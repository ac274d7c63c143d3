//! Compares captured tables with their topics.
//!
//! The source task catches up and pauses before and after the table scan. The scan sees every
//! change produced before the first pause, and every change that it sees is produced before the
//! second. So a key without a record after the first pause must match the scanned row.

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::Context;
use headwater_connector_api::tables::{Effect, SourceTables};
use headwater_host::platform::verification::Counts;
use tokio::sync::mpsc;

use super::Job;
use super::comparison::{Comparison, Destination};
use super::events::Events;
use super::repair::{Repair, unreadable};
use super::topics::TopicReader;
use super::writers::{exclude_shared_topics, exclude_suspect_topics};
use crate::config::ROLES;
use crate::pipeline::EncodedRecords;

pub(super) async fn verify(
    job: &Job,
    tables: &dyn SourceTables,
    context: &Context,
    repairs: bool,
) -> Result<()> {
    let properties = job.connector.properties();
    require_one_cluster(properties)?;
    job.begin("listing the tables");
    let mut events = Events::new(job, tables.list(properties, context).await?).await?;
    let topics: Vec<_> = events.topics.keys().map(ToString::to_string).collect();
    if topics.is_empty() {
        return Ok(());
    }
    job.report.send_modify(|report| {
        report.destinations = topics.iter().map(|name| (name.clone(), Counts::default())).collect()
    });
    let mut reader = TopicReader::open(job, topics)?;
    let barrier = job.reach_barrier().await?;
    reader.extend().await?;
    reader.recent = reader.ends.clone();
    let task_position = barrier.position.clone();
    barrier.release(EncodedRecords::default()).await?;
    if repairs {
        tables.check_repair(properties, context, &task_position).await?;
    }

    job.begin("reading the tables");
    let mut comparison = Comparison::default();
    let names: Vec<_> = events
        .topics
        .values()
        .flat_map(|topic| &topic.tables)
        .map(|table| table.name.clone())
        .collect();
    let (sender, mut batches) = mpsc::channel(1);
    let scan = tables.scan(properties, context, &names, &task_position, sender);
    tokio::try_join!(scan, async {
        while let Some(batch) = batches.recv().await {
            job.report.send_modify(|report| report.rows_read += batch.len() as u64);
            for event in batch {
                comparison.add_row(events.of_scanned(event).await?).await?;
            }
        }
        Ok(())
    })?;
    drop(job.reach_barrier().await?);

    job.begin("reading the topics");
    // Read to the end of the topics, then continue to their new end: compaction may have removed
    // unread records during the first pass in favor of newer ones.
    for _ in 0..2 {
        reader.extend().await?;
        while let Some(batch) = reader.next().await? {
            for record in Vec::from_iter(batch.records()) {
                let position = reader.position(&record);
                match events.of_consumed(&record).await? {
                    Effect::Invalid if position.is_recent => return Err(unreadable(&record)),
                    effect => comparison.add_record(effect, position).await?,
                }
            }
        }
    }
    let mut keys = comparison.finish(Destination::Topic, &job.report).await?;
    if repairs {
        exclude_shared_topics(job, &mut keys).await?;
        exclude_suspect_topics(job, &events, &mut keys);
    }
    if repairs && !keys.is_empty() {
        Repair::new(job, events, reader).run(keys, tables, context, &task_position).await?;
    }
    Ok(())
}

fn require_one_cluster(properties: &Properties) -> Result<()> {
    let clusters = ROLES.map(|role| properties.get(&format!("{role}.override.bootstrap.servers")));
    if clusters.iter().any(|cluster| *cluster != clusters[0]) {
        return Err(ConnectError::config(
            "A verification needs the same override of bootstrap.servers for producer, consumer \
             and admin.",
        ));
    }
    Ok(())
}
