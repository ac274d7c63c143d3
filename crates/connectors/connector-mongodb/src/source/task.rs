//! The source task shared by the Debezium and MongoDB connector classes. It resumes a snapshot or a
//! change stream from the stored offset.

use std::time::Instant;

use headwater_connect_data::{Record, Result};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::silence::SilenceWatch;
use headwater_connector_api::{Context, SourceBatch, SourceOffsets, SourceTask, async_trait};

use super::cursor::POLL_TIME;
use super::position::{Position, Resume, SnapshotPosition};
use super::snapshot::Snapshot;
use super::stream::{Stream, StreamError};
use super::{SnapshotMode, Source};
use crate::connection::Connection;

/// A MongoDB source task. It opens its snapshot and its change stream lazily from `position`.
pub struct Task {
    source: Source,
    connection: Connection,
    context: Context,
    /// The position after the last record that a poll has returned.
    position: Position,
    /// The position in the last source offset that the task returned to the worker.
    reported: Option<Position>,
    snapshot: Option<Snapshot>,
    stream: Option<Stream>,
    last_heartbeat: Instant,
}

impl Task {
    pub async fn start(source: Source, offsets: &SourceOffsets, context: Context) -> Result<Self> {
        let connection = source.deployment.connect().await?;

        let stored = match offsets.get(&source.format.partition()) {
            Some(offset) => source.format.position(offset)?,
            None => None,
        };
        let position = match (stored.clone(), source.snapshot_mode, source.start_time) {
            (Some(stored), SnapshotMode::NoData, _) => Position { snapshot: None, ..stored },
            (None, SnapshotMode::NoData, Some(time)) => {
                Position { resume: Resume::At(time), snapshot: None }
            }
            (Some(stored), mode, _)
                if mode != SnapshotMode::Always || stored.snapshot.is_some() =>
            {
                stored
            }
            (stored, ..) => {
                let position = current_position(&connection, &source).await?;
                if let Some(stored) = stored {
                    let cause =
                        "With snapshot.mode=always, the task does not continue at its offset.";
                    context.report_gap(missed_deletes(cause, &stored));
                }
                position
            }
        };

        tracing::info!(
            has_offset = stored.is_some(),
            needs_snapshot = position.snapshot.is_some(),
            "connected to MongoDB"
        );

        let last_heartbeat = Instant::now();
        Ok(Self {
            source,
            connection,
            context,
            position,
            reported: stored,
            snapshot: None,
            stream: None,
            last_heartbeat,
        })
    }

    async fn poll_snapshot(
        &mut self,
        position: SnapshotPosition,
        out: &mut Vec<Record>,
    ) -> Result<()> {
        let client = &self.connection.client;
        let format = &mut *self.source.format;
        let mut snapshot = match self.snapshot.take() {
            Some(snapshot) => snapshot,
            None => Snapshot::start(client, &self.source.stream.scope, format, position).await?,
        };
        snapshot.poll(client, format, out).await?;
        self.context.set_progress(snapshot.progress.clone());
        self.position.snapshot.clone_from(&snapshot.position);
        if snapshot.position.is_none() {
            tracing::info!("the snapshot is complete");
        }
        self.snapshot = snapshot.position.is_some().then_some(snapshot);
        Ok(())
    }

    async fn poll_stream(&mut self, out: &mut Vec<Record>) -> Result<(), StreamError> {
        let mut stream = match self.stream.take() {
            Some(stream) if !stream.is_closed() => stream,
            _ => {
                tracing::info!("opening the change stream");
                Stream::open(&self.connection, &self.source.stream, Some(&self.position.resume))
                    .await?
            }
        };
        for event in stream.next_events().await? {
            self.source.format.change(&event, out)?;
        }
        self.position.resume.clone_from(&stream.resume);
        self.stream = Some(stream);
        if self
            .source
            .heartbeat_interval
            .is_some_and(|interval| self.last_heartbeat.elapsed() >= interval)
        {
            self.last_heartbeat = Instant::now();
            out.extend(self.source.format.heartbeat(&self.position));
        }
        Ok(())
    }
}

/// The gap of a snapshot that takes the place of the changes after `position`.
fn missed_deletes(cause: &str, position: &Position) -> Gap {
    let place = match position.resume.time() {
        Some(time) => format!("cluster time {}.{}", time.time, time.increment),
        None => format!("{:?}", position.resume),
    };
    let cause = format!(
        "{cause} A new snapshot follows, and documents that were deleted meanwhile have no events."
    );
    Gap::new(GapSubject::Connector, kinds::MISSED_DELETES, cause)
        .at(place)
        .with_remedy("Delete the documents that no longer exist from each destination.")
}

/// A start position at the current end of the oplog, with a pending snapshot if the snapshot mode
/// has one.
async fn current_position(connection: &Connection, source: &Source) -> Result<Position> {
    let resume = Stream::open(connection, &source.stream, None).await?.resume;
    Ok(Position {
        resume,
        snapshot: (source.snapshot_mode != SnapshotMode::NoData).then(SnapshotPosition::default),
    })
}

/// A task whose polls fail when its connection is silent.
pub struct WatchedTask(pub Task, pub SilenceWatch);

#[async_trait]
impl SourceTask for WatchedTask {
    async fn poll(&mut self) -> Result<SourceBatch> {
        self.1.answer(self.0.poll()).await?
    }
}

impl Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        let mode = self.source.snapshot_mode;
        if let Some(position) = self.position.snapshot.clone() {
            self.poll_snapshot(position, &mut batch.records).await?;
        } else if mode == SnapshotMode::InitialOnly {
            tokio::time::sleep(POLL_TIME).await;
        } else {
            match self.poll_stream(&mut batch.records).await {
                Err(StreamError::PositionLost(_)) if mode == SnapshotMode::WhenNeeded => {
                    let cause = "The stored position has left the oplog.";
                    self.context.report_gap(missed_deletes(cause, &self.position));
                    self.position = current_position(&self.connection, &self.source).await?;
                }
                outcome => outcome?,
            }
        }
        if self.reported.as_ref() != Some(&self.position)
            && let Some(offset) = self.source.format.offset(&self.position)
        {
            batch.offsets.set(self.source.format.partition(), offset);
            self.reported = Some(self.position.clone());
        }
        Ok(batch)
    }
}
