//! Shows in a source task's status that its producer waits for the brokers. The producer retries
//! without a limit, so the task would otherwise look healthy while it copies nothing.

use std::pin::pin;
use std::time::Duration;

use headwater_client::Runtime;
use headwater_connector_api::Context;

use crate::status::LiveStatus;

/// Longer than the election of a leader, and shorter than the timeout of a transaction.
const SILENT_WAIT: Duration = Duration::from_secs(20);

pub(super) async fn showing_wait<T>(
    runtime: &Runtime,
    status: &LiveStatus,
    write: impl Future<Output = T>,
) -> T {
    let mut write = pin!(write);
    tokio::select! {
        biased;
        outcome = &mut write => return outcome,
        () = async { runtime.sleep(SILENT_WAIT).await } => {}
    }

    let message = format!(
        "The brokers have not acknowledged the task's records for more than {} s. A partition may \
         have no leader, or fewer replicas in sync than its min.insync.replicas; headwater status \
         names such partitions.",
        SILENT_WAIT.as_secs()
    );
    status.context.warn(&message);

    // The task's stop drops this future.
    let _shown = Shown(&status.context, message);
    write.await
}

struct Shown<'a>(&'a Context, String);

impl Drop for Shown<'_> {
    fn drop(&mut self) {
        self.0.withdraw_warning(&self.1);
    }
}
