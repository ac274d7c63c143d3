//! Ends a polling query whose lock keeps a migration waiting, and with it the application.
//!
//! A query lasts until the worker has taken its last row, so an outage of Kafka would prolong it
//! without a limit.

use std::future::pending;
use std::time::Duration;

use headwater_connect_data::ConnectError;
use headwater_connector_api::tables::ScanInterrupted;
use headwater_database::{Connection, Database, Dialect};
use tokio::time::{Instant, sleep, timeout};

use super::tables::Subject;

/// How long a query may wait for the worker. It exceeds the time of a broker's failover, because a
/// poll in the mode `bulk` begins again. The open query also holds back vacuum.
pub(super) const STALL_LIMIT: Duration = Duration::from_secs(30);
/// A shorter query needs no second connection.
const FIRST_PROBE: Duration = Duration::from_secs(1);
const PROBE_INTERVAL: Duration = Duration::from_millis(200);
const PROBE_LIMIT: Duration = Duration::from_secs(1);

/// The error after which the next task continues at the stored offset, without an outage.
pub(super) fn interruption(reason: &str) -> ConnectError {
    ConnectError::retriable(format!("The query was interrupted, because {reason}."))
        .with_source(ScanInterrupted)
}

/// Returns when another session waits for an exclusive lock on a table of `subject`. Other sessions
/// are visible only with a privilege, but a query of that table queues behind such a request.
pub(super) async fn until_blocking(database: &Database, subject: &Subject) {
    let dialect = database.dialect();
    if dialect == Dialect::Sqlite {
        return pending().await;
    }

    sleep(FIRST_PROBE).await;
    let Ok(mut connection) = Connection::open(database).await else { return pending().await };
    let probe = format!("SELECT 1 FROM {} LIMIT 0", subject.relation(dialect));

    loop {
        // The time of a query without a table tells a slow server from a lock.
        let began = Instant::now();
        if connection.run("SELECT 1").await.is_err() {
            return pending().await;
        }

        match timeout(PROBE_LIMIT + 2 * began.elapsed(), connection.run(&probe)).await {
            Err(_) => return,
            Ok(Ok(())) => sleep(PROBE_INTERVAL).await,
            // A user's query may not be valid as a subquery. The stall limit still applies.
            Ok(Err(_)) => return pending().await,
        }
    }
}
