//! Runs a worker's loops: the herder, the group membership, the status publisher, and those that
//! pass stored gaps to the tasks and repair them.

use std::sync::Arc;
use std::time::Duration;

use headwater_host::CancellationToken;
use tokio::time::timeout;

use crate::gap_repair;
use crate::group::Membership;
use crate::herder::Herder;
use crate::java::JavaWorker;
use crate::settings::Mode;
use crate::status_publisher::Publisher;
use crate::worker::Worker;

/// How long writing the final statuses may take at shutdown.
const LAST_ROUND_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs until `stop`. Then the tasks stop, their statuses are written, and only then does the
/// worker leave its group.
pub(crate) async fn run(
    worker: Arc<Worker>,
    java: Option<&JavaWorker>,
    stop: CancellationToken,
) -> headwater_client::Result<()> {
    let mut membership =
        (worker.config.mode != Mode::Standalone).then(|| Membership::new(&worker)).transpose()?;
    let mut publisher = Publisher::new(&worker);
    let run_membership = async {
        match &mut membership {
            Some(membership) => membership.run().await,
            None => std::future::pending::<()>().await,
        }
    };
    tokio::select! {
        () = Herder::run(Arc::clone(&worker), stop) => {}
        () = run_membership => {}
        _ = publisher.run() => {}
        _ = worker.follow_gaps() => {}
        _ = gap_repair::run(&worker, java) => {}
    }
    let _ = timeout(LAST_ROUND_TIMEOUT, publisher.round()).await;
    if let Some(membership) = membership {
        membership.leave().await;
    }
    Ok(())
}
