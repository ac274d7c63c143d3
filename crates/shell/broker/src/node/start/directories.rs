//! Opening the log directories.

use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_runtime::Runtime;
use headwater_storage::data::{DataDirectories, DataError};

/// How long startup waits for the lock on a log directory. It retries every `LOCK_RETRY`.
const LOCK_WAIT: Duration = Duration::from_secs(3);
const LOCK_RETRY: Duration = Duration::from_millis(10);

/// Opens the log directories. If one is locked, it waits briefly, because a process that was just
/// killed holds its lock until its last disk write has returned.
pub(super) async fn open(
    runtime: &Runtime,
    config: &NodeConfig,
) -> Result<DataDirectories, DataError> {
    let deadline = runtime.now() + LOCK_WAIT;
    loop {
        match DataDirectories::open(runtime, config) {
            Err(DataError::Locked(_)) if runtime.now() < deadline => {
                runtime.sleep(LOCK_RETRY).await
            }
            outcome => return outcome,
        }
    }
}
