//! The epoch by which a run of a task recognizes the database sessions of its predecessors.
//!
//! Its upper half is the generation of the workers' group in which the task was started here. A
//! worker that was frozen keeps that number, so it never outranks the task's next owner. The lower
//! half counts the runs in this process, which orders the restarts and retries of one generation.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};

use headwater_connect_data::Result;
use headwater_connector_api::TaskEpoch;

use super::Task;

static RUNS: AtomicU32 = AtomicU32::new(0);
static PROCESS: LazyLock<u64> = LazyLock::new(|| RandomState::new().hash_one(()));

pub(super) async fn next(task: &Task) -> Result<TaskEpoch> {
    let config = &task.worker.config;
    let workers = match config.is_distributed() {
        true => format!("{}/{}", task.worker.cluster_id().await?, config.text("group.id")),
        // Several standalone workers can run a connector of the same name side by side.
        false => PROCESS.to_string(),
    };

    let run = RUNS.fetch_add(1, Ordering::Relaxed);
    let number = u64::from(task.generation.cast_unsigned()) << u32::BITS | u64::from(run);
    Ok(TaskEpoch::new(&[&workers, &task.id.to_string()], number))
}
