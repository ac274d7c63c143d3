//! Asks Headwater's brokers to hold back transaction commits, when the search for a cut finds no interval without one.

use std::time::Duration;

use futures_util::future::join_all;
use headwater_base::extensions::PAUSE_COMMITS_FILTER;
use headwater_client::messages::list_transactions_request::ListTransactionsRequest;
use headwater_client::{Admin, Runtime, Target};

/// Brokers end a pause by themselves after this time.
const PAUSE_MS: u64 = 2_000;
/// Producers run at least this long before each pause.
const INTERVAL_MS: u64 = 1_000;

pub(super) struct CommitPause<'a> {
    runtime: &'a Runtime,
    admin: &'a Admin,
    /// When the last pause ends or has ended, on the runtime's clock.
    end_ms: u64,
}

impl<'a> CommitPause<'a> {
    pub(super) fn new(runtime: &'a Runtime, admin: &'a Admin) -> Self {
        Self { runtime, admin, end_ms: runtime.now().as_millis() }
    }

    pub(super) async fn begin_if_due(&mut self) {
        if self.runtime.now().as_millis() >= self.end_ms + INTERVAL_MS {
            self.send(PAUSE_MS).await;
        }
    }

    pub(super) async fn end(&mut self) {
        if self.runtime.now().as_millis() < self.end_ms {
            self.send(0).await;
        }
    }

    /// Asks all brokers to pause transaction commits. Failures are ignored, because the backup verifies the consistency of its offsets
    /// independently.
    async fn send(&mut self, duration_ms: u64) {
        let request = ListTransactionsRequest {
            state_filters: vec![PAUSE_COMMITS_FILTER.to_owned()],
            duration_filter: duration_ms.cast_signed(),
            ..ListTransactionsRequest::default()
        };
        let brokers = self.admin.describe_cluster(false).await.map(|it| it.brokers).unwrap_or_default();
        let timeout = Duration::from_millis(PAUSE_MS);
        join_all(
            brokers
                .iter()
                .map(async |it| self.admin.call_once(&Target::Node(it.broker_id), &request, timeout).await),
        )
        .await;
        self.end_ms = self.runtime.now().as_millis() + duration_ms;
    }
}
