//! Ends a snapshot's transaction before it harms the database's other sessions.
//!
//! A snapshot locks the table that it reads against DDL. A migration that waits for this lock blocks
//! every later statement on that table, and the open transaction also holds back vacuum. The guard is
//! a tokio task with a connection of its own, so it also acts while the source task waits for Kafka
//! or for the schema registry.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::tables::ScanInterrupted;
use headwater_connector_api::{Context, async_trait};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};
use tracing::Instrument as _;

/// How long a task waits after it could not get a lock whose request blocks the application.
pub const LOCK_BACKOFF: Duration = Duration::from_secs(10);
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// How long a snapshot may go without a poll. It exceeds the time of a broker's failover, because
/// some tables are read from their beginning after an interruption.
const STALL_LIMIT: Duration = Duration::from_secs(30);
const TERMINATE_TIMEOUT: Duration = Duration::from_secs(5);
const REPEATED_SCANS: &str = "repeated_scans";
const REPEATED_SCANS_FOR_WARNING: i64 = 3;

/// Counts an interruption after which `table` is read from its beginning. If that happens
/// periodically, the snapshot never ends.
pub fn count_repeated_scan(table: &dyn Display, context: &Context) {
    context.add_to_gauge(REPEATED_SCANS, 1);
    if context.report().gauges[REPEATED_SCANS] >= REPEATED_SCANS_FOR_WARNING {
        context.warn(format!(
            "The snapshot was interrupted repeatedly, and reads {table} from its beginning again. \
             It ends only if no migration, pause or outage interrupts it for that long."
        ));
    }
}

/// The database session of a snapshot, as a second connection sees it.
#[async_trait]
pub trait SnapshotSession: Send + 'static {
    /// Whether another session has been waiting for one of the snapshot's locks.
    async fn is_blocking(&mut self) -> Result<bool>;

    /// Ends the snapshot's session on the server. A busy server would not notice a closed socket.
    async fn terminate(&mut self) -> Result<()>;
}

#[derive(Clone)]
enum State {
    Watching,
    /// The snapshot is complete, or it needs no guard.
    Disarmed,
    /// The transaction is ended on purpose, for this reason.
    Interrupted(&'static str),
    /// The guard's connection has failed.
    Failed(ConnectError),
}

/// Watches one snapshot. Dropping it ends the snapshot's session, unless the guard is disarmed.
pub struct SnapshotGuard {
    state: Arc<watch::Sender<State>>,
    last_poll: watch::Sender<Option<Instant>>,
    task: Option<JoinHandle<()>>,
}

impl SnapshotGuard {
    /// A guard that never acts, for a snapshot whose settings ask it to keep its locks.
    pub fn disarmed() -> Self {
        let state = Arc::new(watch::Sender::new(State::Disarmed));
        Self { state, last_poll: watch::Sender::new(None), task: None }
    }

    pub fn start(session: impl SnapshotSession) -> Self {
        Self::with_stall_limit(session, STALL_LIMIT)
    }

    fn with_stall_limit(session: impl SnapshotSession, limit: Duration) -> Self {
        let state = Arc::new(watch::Sender::new(State::Watching));
        let (last_poll, polls) = watch::channel(None);
        let task = tokio::spawn(run(session, Arc::clone(&state), polls, limit).in_current_span());
        Self { state, last_poll, task: Some(task) }
    }

    /// Restarts the time limit for the next poll. There is none before the first call.
    pub fn note_poll(&self) {
        self.last_poll.send_replace(Some(Instant::now()));
    }

    /// Leaves a complete snapshot's connection open. [`Self::check`] says whether that was in time.
    pub fn disarm(&self) {
        finish(&self.state, State::Disarmed);
    }

    /// Ends the snapshot's transaction, and waits until the server has been told.
    pub async fn interrupt(&mut self, reason: &'static str) {
        finish(&self.state, State::Interrupted(reason));
        if let Some(task) = self.task.take() {
            // If the server does not respond, the caller can only close the snapshot's connection.
            let _ = timeout(TERMINATE_TIMEOUT, task).await;
        }
    }

    pub fn has_interrupted(&self) -> bool {
        matches!(*self.state.borrow(), State::Interrupted(_))
    }

    /// Fails if the snapshot cannot go on. This error explains any error of its own connection.
    pub fn check(&self) -> Result<()> {
        match &*self.state.borrow() {
            State::Watching | State::Disarmed => Ok(()),
            State::Interrupted(reason) => Err(ConnectError::retriable(format!(
                "The read of the tables was interrupted, because {reason}."
            ))
            .with_source(ScanInterrupted)),
            State::Failed(error) => Err(error.clone()),
        }
    }
}

impl Drop for SnapshotGuard {
    fn drop(&mut self) {
        finish(&self.state, State::Interrupted("it was cancelled"));
    }
}

/// Only the first outcome counts, so a disarmed guard never ends a connection that is in use.
fn finish(state: &watch::Sender<State>, outcome: State) {
    state.send_if_modified(|state| {
        let is_first = matches!(state, State::Watching);
        if is_first {
            *state = outcome;
        }
        is_first
    });
}

async fn run(
    mut session: impl SnapshotSession,
    state: Arc<watch::Sender<State>>,
    last_poll: watch::Receiver<Option<Instant>>,
    stall_limit: Duration,
) {
    let mut changes = state.subscribe();
    while matches!(*changes.borrow_and_update(), State::Watching) {
        tokio::select! {
            _ = changes.changed() => continue,
            () = sleep(CHECK_INTERVAL) => {}
        }

        let is_stalled = last_poll.borrow().is_some_and(|time| time.elapsed() >= stall_limit);
        let outcome = match session.is_blocking().await {
            Ok(true) => State::Interrupted("another session waited for one of its locks"),
            Ok(false) if is_stalled => State::Interrupted("it has made no progress"),
            Ok(false) => continue,
            Err(error) => State::Failed(error.context("Cannot watch the snapshot's locks")),
        };
        finish(&state, outcome);
    }

    let State::Interrupted(reason) = state.borrow().clone() else { return };
    tracing::info!(reason, "ending the snapshot's transaction");
    if let Ok(Err(error)) = timeout(TERMINATE_TIMEOUT, session.terminate()).await {
        tracing::info!(%error, "the server did not end the snapshot's session");
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;

    #[derive(Default)]
    struct Database {
        has_waiter: AtomicBool,
        is_down: AtomicBool,
        is_terminated: AtomicBool,
    }

    #[async_trait]
    impl SnapshotSession for Arc<Database> {
        async fn is_blocking(&mut self) -> Result<bool> {
            if self.is_down.load(Ordering::SeqCst) {
                return Err(ConnectError::retriable("the connection is lost"));
            }
            Ok(self.has_waiter.load(Ordering::SeqCst))
        }

        async fn terminate(&mut self) -> Result<()> {
            self.is_terminated.store(true, Ordering::SeqCst);
            Ok(())
        }
    }

    fn start() -> (Arc<Database>, SnapshotGuard) {
        let database = Arc::<Database>::default();
        (Arc::clone(&database), SnapshotGuard::with_stall_limit(database, Duration::ZERO))
    }

    /// Whether the guard's task has ended the session when it drops its reference to `database`.
    async fn is_terminated_at_end(database: &Arc<Database>) -> bool {
        while Arc::strong_count(database) > 1 {
            sleep(CHECK_INTERVAL / 10).await;
        }
        database.is_terminated.load(Ordering::SeqCst)
    }

    #[tokio::test]
    async fn a_waiting_session_ends_the_snapshot_without_a_poll() {
        let (database, guard) = start();
        database.has_waiter.store(true, Ordering::SeqCst);
        assert!(is_terminated_at_end(&database).await);

        guard.disarm();
        assert!(guard.has_interrupted() && guard.check().is_err());
    }

    #[tokio::test]
    async fn the_time_limit_begins_with_the_first_poll() {
        let (database, guard) = start();
        sleep(3 * CHECK_INTERVAL).await;
        assert!(guard.check().is_ok());

        guard.note_poll();
        assert!(is_terminated_at_end(&database).await && guard.has_interrupted());
    }

    #[tokio::test]
    async fn only_an_incomplete_snapshot_loses_its_session_when_it_is_dropped() {
        let (complete, guard) = start();
        guard.disarm();
        drop(guard);
        let (incomplete, guard) = start();
        drop(guard);

        assert!(is_terminated_at_end(&incomplete).await);
        assert!(!is_terminated_at_end(&complete).await);
    }

    #[tokio::test]
    async fn a_snapshot_does_not_go_on_without_its_guard() {
        let (database, guard) = start();
        database.is_down.store(true, Ordering::SeqCst);
        assert!(!is_terminated_at_end(&database).await);

        assert!(guard.check().is_err_and(|error| error.is_retriable()));
        assert!(!guard.has_interrupted());
    }
}
