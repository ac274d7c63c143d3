//! A stream thread: it processes its running tasks in turn, restores the state of its other tasks
//! in between, and commits all tasks together.
//!
//! There is one way to recover. Whenever the thread is fenced, or the outcome of a write or commit
//! is an error, it aborts, drops its clients and tasks with their uncommitted changes, and opens
//! the tasks again from the committed offsets and the changelogs. That is correct whether or not
//! the commit took effect, and cheap because the committed state is still there.

mod active;
mod cuts;
mod drain;
mod fencing;
mod opening;
mod output;
mod probe;
mod schema_wait;
mod unusable;
mod watermarks;
mod worker;

use std::sync::Arc;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_runtime::sync::{Either, select2};

use crate::error::Result;
use crate::instance::Instance;
use crate::machine::member::Member;
use crate::machine::transaction_timeout::TransactionTimeout;
use output::ThreadProducer;
pub use unusable::is_misplaced;
use worker::Worker;

const MIN_BACKOFF: Duration = Duration::from_millis(50);
const MAX_BACKOFF: Duration = Duration::from_secs(2);

struct AbortOnDrop(headwater_runtime::TaskHandle<()>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Runs until the instance stops, or until an error that a retry cannot fix.
pub(crate) async fn run(instance: &Arc<Instance>, index: usize) -> Result<()> {
    let runtime = &instance.runtime;
    let link = &instance.threads[index];
    let mut delays = Delays::new(MIN_BACKOFF, MAX_BACKOFF);
    let mut timeout = instance.config.clients.transaction_timeout;
    loop {
        let began = runtime.now();
        let outcome = run_session(instance, index, &mut timeout).await;
        instance.publish_thread(index, false, Vec::new());
        match outcome {
            Err(error) if error.is_temporary() && instance.is_stopping() => {
                tracing::warn!(thread = index + 1, %error, "stopping without a commit");
                return Ok(());
            }
            Err(error) if error.is_temporary() => {
                tracing::warn!(thread = index + 1, %error, "rolling back to the last commit");
                instance.metrics().rollbacks += 1;
            }
            outcome => return outcome,
        }
        link.update_member(Member::tasks_dropped);
        let backoff = delays.after_run(runtime.now() - began);
        select2(instance.stopping(), runtime.sleep(backoff)).await;
    }
}

/// Processes with one set of tasks until the instance stops or an error occurs.
async fn run_session(
    instance: &Arc<Instance>,
    index: usize,
    timeout: &mut TransactionTimeout,
) -> Result<()> {
    let connect = async |timeout: Duration| match select2(
        instance.stopping(),
        ThreadProducer::connect(instance, index, timeout),
    )
    .await
    {
        Either::First(()) => Ok(None),
        Either::Second(producer) => producer.map(Some),
    };

    instance.threads[index].member().polled(instance.runtime.now().as_millis());
    let Some(mut producer) = connect(timeout.current()).await? else { return Ok(()) };
    let mut worker = Worker::new(instance, index)?;
    while !instance.is_stopping() {
        worker.reconcile();
        let outcome = worker
            .run_until_commit(producer.begin(instance.runtime.random_u64() as u32).await?, *timeout)
            .await;
        let has_changed = instance.config.exactly_once
            && timeout.observe(instance.runtime.now() - worker.clean_at);
        outcome?;
        let has_changed = has_changed | timeout.raise(worker.wanted_timeout());

        // The coordinator learns a timeout only from a new producer.
        if has_changed && let Some(new) = connect(timeout.current()).await? {
            producer = new;
        }
    }
    Ok(())
}
