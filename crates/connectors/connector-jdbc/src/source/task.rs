//! The JDBC source task. A query result can be larger than memory, so a background task keeps the
//! database cursor open between polls.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::tables::ScanInterrupted;
use headwater_connector_api::{Context, SourceBatch, SourceTask, async_trait};
use headwater_database::Connection;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until, timeout};

use super::poller::{Batches, Poller};
use super::settings::Settings;

/// How long the source task's `poll` waits for records before it returns to the Connect worker.
const MAX_WAIT: Duration = Duration::from_millis(500);

pub(super) struct Task {
    batches: mpsc::Receiver<Result<SourceBatch>>,
    reader: JoinHandle<()>,
    is_interrupted: bool,
}

impl Task {
    pub(super) fn spawn(
        connection: Connection,
        pollers: Vec<Poller>,
        settings: Settings,
        context: Context,
    ) -> Self {
        let (sender, batches) = mpsc::channel(1);
        let reader = tokio::spawn(async move {
            if let Err(error) = run(connection, pollers, &settings, &context, &sender).await {
                // Pass the error to the source task, ignoring a closed channel: the task may have
                // been dropped.
                let _ = sender.send(Err(error)).await;
            }
        });
        Self { batches, reader, is_interrupted: false }
    }
}

async fn run(
    mut connection: Connection,
    mut pollers: Vec<Poller>,
    settings: &Settings,
    context: &Context,
    batches: &Batches,
) -> Result<()> {
    while let Some(poller) = pollers.iter_mut().min_by_key(|poller| poller.due) {
        sleep_until(poller.due).await;
        let has_more = poller.poll(&mut connection, settings, context, batches).await?;
        poller.due =
            Instant::now() + if has_more { Duration::ZERO } else { settings.poll_interval };
    }
    Err(ConnectError::config("The task has no table to poll."))
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        if self.is_interrupted {
            return Err(ConnectError::retriable("The poll was interrupted by a pause."));
        }

        match timeout(MAX_WAIT, self.batches.recv()).await {
            Ok(Some(Err(error))) if error.find_source::<ScanInterrupted>().is_some() => {
                self.is_interrupted = true;
                Err(error)
            }
            Ok(batch) => {
                batch.unwrap_or_else(|| Err(ConnectError::fatal("The task's reader has panicked.")))
            }
            Err(_) => Ok(SourceBatch::default()),
        }
    }

    /// Once the channel is full, the reader can wait in the middle of a query, which locks its table.
    /// The next task reads the waiting batch again, because its offsets were not stored.
    async fn pause(&mut self) -> Result<()> {
        if !self.batches.is_empty() {
            self.reader.abort();
            self.is_interrupted = true;
        }
        Ok(())
    }

    fn is_interrupted(&self) -> bool {
        self.is_interrupted
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        self.reader.abort();
    }
}
