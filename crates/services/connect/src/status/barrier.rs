//! Pauses a source task so that its tables can be compared with its topics. The task pauses when it
//! has caught up with its database and all its records are in Kafka.

use std::sync::Weak;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::LiveStatus;
use crate::encoded::EncodedRecords;
use crate::store::statuses::RunState;

/// The longest time that a verification may pause a source task. After that the task resumes and
/// rejects the verification's repair records.
const MAX_STOP: Duration = Duration::from_secs(30);
const STATE_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Repair records for a paused source task to produce, and the channel for the result.
type Write = (EncodedRecords, oneshot::Sender<Result<()>>);

/// What a source task must have written before it pauses.
#[derive(Clone, Copy)]
pub(crate) enum BarrierKind {
    /// All earlier changes, and all rows of its snapshots.
    Complete,
    /// All earlier changes. An incremental snapshot may still be running.
    Streamed,
}

/// A request that a source task pause, so that its tables can be verified against their topics. The
/// task replies with a [`Barrier`].
pub(crate) struct BarrierRequest(oneshot::Sender<Barrier>);

impl BarrierRequest {
    pub(crate) fn is_cancelled(&self) -> bool {
        self.0.is_closed()
    }

    /// Reports that the source task has paused at `position`, so that its tables can be compared
    /// with its topics. Returns when the task may resume, with any repair records that it must
    /// produce first.
    pub(crate) async fn grant(self, position: Fields) -> Option<Write> {
        let (sender, receiver) = oneshot::channel();
        self.0.send(Barrier { position, writes: sender }).ok()?;
        timeout(MAX_STOP, receiver).await.ok()?.ok()
    }
}

/// Keeps a source task paused for a verification, which compares the task's topics with its source
/// system. Dropping it resumes the task.
pub(crate) struct Barrier {
    /// The position in the source system that the task had caught up to when it paused at this
    /// barrier.
    pub position: Fields,
    writes: oneshot::Sender<Write>,
}

impl Barrier {
    pub(crate) async fn reach(task: &Weak<LiveStatus>) -> Result<Self> {
        Self::reach_as(task, BarrierKind::Complete).await
    }

    pub(crate) async fn reach_as(task: &Weak<LiveStatus>, kind: BarrierKind) -> Result<Self> {
        let (sender, mut receiver) = oneshot::channel();
        let running_task = || {
            task.upgrade().filter(|task| task.state() == RunState::Running).ok_or_else(interrupted)
        };
        running_task()?.verification.request_barrier(kind, BarrierRequest(sender));
        loop {
            if let Ok(granted) = timeout(STATE_CHECK_INTERVAL, &mut receiver).await {
                return granted.map_err(|_| interrupted());
            }
            running_task()?;
        }
    }

    /// Makes the paused source task commit `records` to Kafka and then resume. Fails if the task
    /// has already resumed.
    pub(crate) async fn release(self, records: EncodedRecords) -> Result<()> {
        let (sender, receiver) = oneshot::channel();
        self.writes.send((records, sender)).map_err(|_| interrupted())?;
        receiver.await.map_err(|_| interrupted())?
    }
}

fn interrupted() -> ConnectError {
    ConnectError::retriable(
        "The task was paused, had an outage, reached another database server, or could not wait \
         for the verification. See its status, and try again.",
    )
}
