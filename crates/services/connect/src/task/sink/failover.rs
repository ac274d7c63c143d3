//! Requests a check when a sink's database gets another identity. A promoted standby can lack the
//! last writes, whose offsets are already committed.

use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{Properties, Result};
use headwater_connector_api::destination::Destination;
use headwater_connector_api::{Context, Plugin};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tracing::Instrument as _;

use crate::store::checks::CheckKind;
use crate::store::offsets::OffsetStore;
use crate::task::Attempt;

/// A proxy can hide a failover from the task's connection, so the identity is read regularly.
const INTERVAL: Duration = Duration::from_secs(15);
/// The reads stop this long after the last write, so that an idle serverless database can sleep.
const ACTIVE_TIME: Duration = Duration::from_secs(600);

/// Watches in the background until it is dropped.
pub(super) struct FailoverWatch {
    last_write: watch::Sender<Instant>,
    _reader: JoinSet<()>,
}

impl FailoverWatch {
    pub(super) fn start(attempt: &Attempt<'_>) -> Option<Self> {
        let Plugin::Sink(sink) = attempt.connector.plugin else { return None };
        let destination = sink.destination()?;
        let store = Arc::clone(&attempt.task.worker.offsets);
        let properties = attempt.properties.clone();
        let context = attempt.connector.context(&attempt.task.worker.config);

        let (last_write, mut writes) = watch::channel(Instant::now());
        let read = async move {
            while writes.wait_for(|it| it.elapsed() < ACTIVE_TIME).await.is_ok() {
                // The task itself reports an outage, and not every compatible server has an identity.
                if let Err(error) = compare(destination, &properties, &context, &store).await {
                    tracing::debug!(kind = ?error.kind(), "cannot identify the sink's database");
                }
                sleep(INTERVAL).await;
            }
        };

        let mut reader = JoinSet::new();
        reader.spawn(read.in_current_span());
        Some(Self { last_write, _reader: reader })
    }

    pub(super) fn note_write(&self) {
        self.last_write.send_replace(Instant::now());
    }
}

async fn compare(
    destination: &dyn Destination,
    properties: &Properties,
    context: &Context,
    store: &OffsetStore,
) -> Result<()> {
    let Some(identity) = destination.identity(properties, context).await? else { return Ok(()) };
    let name = context.connector_name();
    store.set_database(name, &identity, store.request_check(name, CheckKind::Destination)).await
}
