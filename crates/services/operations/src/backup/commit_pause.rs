//! Asks Headwater's brokers to pause transaction commits, when a backup finds no commit-free
//! interval in which to read consistent offsets.

use std::time::Duration;

use futures_util::future::join_all;
use headwater_base::extensions::PAUSE_COMMITS_FILTER;
use headwater_client::messages::list_transactions_request::ListTransactionsRequest;
use headwater_client::{Admin, Runtime, Target};

/// How long brokers are asked to delay transaction commits during a backup. They resume
/// automatically after this time.
const PAUSE_MS: u64 = 2_000;
/// The minimum time that producers run undisturbed before each pause of transaction commits.
const INTERVAL_MS: u64 = 1_000;

pub(super) struct CommitPause<'a> {
    runtime: &'a Runtime,
    admin: &'a Admin,
    /// When the brokers stop, or last stopped, delaying transaction commits for this backup, in
    /// milliseconds on the runtime's clock.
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

    /// Asks all brokers to pause transaction commits. Failures are ignored, because the backup
    /// verifies the consistency of its offsets independently.
    async fn send(&mut self, duration_ms: u64) {
        let request = ListTransactionsRequest {
            state_filters: vec![PAUSE_COMMITS_FILTER.to_owned()],
            duration_filter: duration_ms.cast_signed(),
            ..ListTransactionsRequest::default()
        };
        let brokers =
            self.admin.describe_cluster(false).await.map(|it| it.brokers).unwrap_or_default();
        let timeout = Duration::from_millis(PAUSE_MS);
        join_all(brokers.iter().map(async |it| {
            self.admin.call_once(&Target::Node(it.broker_id), &request, timeout).await
        }))
        .await;
        self.end_ms = self.runtime.now().as_millis() + duration_ms;
    }
}
