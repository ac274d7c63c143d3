//! Opens Connect's internal topics at startup, allowing for a transaction that a killed worker left
//! open. A plain read to the end would wait for that transaction's timeout.

use std::sync::Arc;
use std::time::Duration;

use headwater_client::admin::TransactionState;
use headwater_client::shared::{SharedAdmin, TopicLogBuilder};
use headwater_connect_data::{ConnectError, ErrorKind, Result};
use tokio::time::sleep;

use super::Table;
use super::configs::Configs;
use super::offsets::OffsetStore;

/// How long worker startup waits to open an existing offsets topic, so that wrong settings and
/// missing permissions are reported at startup.
const OFFSETS_WAIT: Duration = Duration::from_secs(1);
/// How long a config topic transaction may stay open before it is considered abandoned and is
/// aborted.
const ABANDONED_AFTER: Duration = Duration::from_secs(3);

/// Starts reading the source offsets topic, but does not require reaching its end. Each task waits
/// for that itself, after it is assigned and has fenced its previous instance. A starting worker
/// therefore never has to fence the tasks of a running one.
pub(crate) async fn prepare_offsets(store: &Arc<OffsetStore>, admin: &SharedAdmin) -> Result<()> {
    let reader = Arc::clone(store);
    let read = tokio::spawn(async move { reader.table().await.map(drop) });
    let exists = async {
        sleep(OFFSETS_WAIT).await;
        while admin.describe_topic(store.topic()).await.is_err() {
            sleep(OFFSETS_WAIT).await;
        }
    };
    tokio::select! {
        outcome = read => outcome.map_err(
            |error| ConnectError::from_source(ErrorKind::Fatal, error)
        )?,
        () = exists => Ok(()),
    }
}

/// Loads Connect's config topic, aborting any transaction that a worker has left open there. All
/// workers share `transactional_id`; a live worker that this fences retries its write.
pub(crate) async fn open_configs(
    log: TopicLogBuilder,
    admin: &SharedAdmin,
    transactional_id: Option<String>,
) -> headwater_client::Result<Table<Configs>> {
    let ids = Vec::from_iter(transactional_id);
    let watch = async {
        let mut open_since = None;
        loop {
            sleep(ABANDONED_AFTER).await;
            open_since = fence_if_open_since(admin, ids.clone(), open_since).await;
        }
    };
    tokio::select! {
        table = Table::open(log) => table,
        never = watch => never,
    }
}

/// Fences the config topic's writer if the transaction that started at `earlier` is still open.
/// Returns the start time of the open transaction, if any.
async fn fence_if_open_since(
    admin: &SharedAdmin,
    ids: Vec<String>,
    earlier: Option<i64>,
) -> Option<i64> {
    let check = admin.run(async move |admin| {
        let described = admin.describe_transactions(&ids).await.into_iter().next()?.1.ok()?;
        let start =
            described.start_time_ms.filter(|_| described.state == TransactionState::Ongoing)?;
        if Some(start) == earlier {
            for (id, outcome) in admin.fence_producers(&ids).await {
                tracing::info!(
                    id,
                    is_aborted = outcome.is_ok(),
                    "found an abandoned write to the config topic"
                );
            }
        }
        Some(start)
    });
    check.await.ok()?
}
