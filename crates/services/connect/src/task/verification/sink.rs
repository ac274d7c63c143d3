//! Compares a sink's topics with its tables.
//!
//! The table scan reflects every record that the sink committed before it, and none produced after
//! it. Records in between count as recent, so their keys are not reported.

use std::io;
use std::sync::Arc;

use headwater_connect_data::Result;
use headwater_connector_api::tables::{Effect, SinkTables};
use headwater_connector_api::{Partition, SinkRecord};
use headwater_table_repair::{Destination, KeyState, Verdict};
use tokio::sync::mpsc;

use super::comparison::{Comparison, KeyVisitor};
use super::events::unless_invalid;
use super::topics::TopicReader;
use super::{Job, commits};
use crate::pipeline::Pipeline;
use crate::task::sink::Decoder;

/// Counts the differing keys that have a record. A row without one may just be older than the topic.
pub(super) struct LostWrites(pub u64);

impl KeyVisitor for LostWrites {
    fn visit(&mut self, _: &str, _: &str, state: &KeyState, verdict: &Verdict) -> io::Result<()> {
        self.0 += u64::from(matches!(verdict, Verdict::Differs(..)) && !state.histories.is_empty());
        Ok(())
    }
}

pub(super) async fn verify<V: KeyVisitor>(
    job: &Job,
    mut tables: Box<dyn SinkTables>,
    awaits_sink: bool,
    visitor: V,
) -> Result<V> {
    let pipeline = Pipeline::new(&job.worker.config, &job.connector)?;
    let mut decoder =
        Decoder::new(pipeline, &job.worker.config, &job.connector)?.keeping_truncates();
    let topics = commits::topics(&job.worker, &job.connector).await?;

    // Read the topics first, because only their records identify the tables and columns to scan.
    let (mut reader, mut comparison) = loop {
        let mut reader = TopicReader::open(job, topics.clone())?;
        reader.extend().await?;
        reader.recent = match awaits_sink {
            true => commits::await_own(job, &reader.ends).await?,
            false => commits::await_own_briefly(job, &reader.ends).await?,
        };

        let mut comparison = Comparison::default();
        read(job, &mut reader, &mut decoder, &mut *tables, &mut comparison).await?;
        if !tables.adopt_newest_keys() {
            break (reader, comparison);
        }
    };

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
    read(job, &mut reader, &mut decoder, &mut *tables, &mut comparison).await?;

    for topic in &reader.unread_topics {
        // The sink cannot have written a row for a topic that never had a record.
        let note = format!("{topic} has no records, so its table was not compared.");
        match reader.ends.iter().any(|(partition, end)| partition.topic == *topic && *end > 0) {
            true => job.omit(&note),
            false => job.note(&note),
        }
    }

    let coverage = tables.coverage();
    coverage.omissions.iter().for_each(|omission| job.omit(omission));
    for (table, column, absence) in &coverage.absences {
        comparison.set_absence(table, column, *absence);
    }
    Ok(comparison.finish_with(Destination::Table, &job.report, visitor).await?.1)
}

/// Reads the sink's topics up to their current end offsets, and collects the records for comparison
/// with the destination tables.
async fn read(
    job: &Job,
    reader: &mut TopicReader<'_>,
    decoder: &mut Decoder,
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
                decoder.decode(&partition.topic, &consumed).await.map_err(|failure| failure.error),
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
