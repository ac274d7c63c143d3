//! Limits the partitions that a client may create and delete per second (KIP-599,
//! `ControllerMutationQuotaManager`).
//!
//! A client with tokens left may request any number of partitions, and is then rejected until its
//! bucket is no longer negative. Requests of older versions still succeed, with a throttle time.
//! The token buckets are not replicated: a new active controller starts with full ones.

use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_quota::{Limit, QuotaKind, TokenBucket, Windows, limit};

use crate::decision::Context;
use crate::error::ApiError;
use crate::sessions::Soft;
use crate::state::Controller;

/// The user and client id whose controller mutation quota a request is charged to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MutatingClient {
    /// The user's name.
    pub user: String,
    /// `client.id`.
    pub client_id: String,
    /// Whether the request version supports THROTTLING_QUOTA_EXCEEDED.
    pub knows_refusal: bool,
}

/// An operation that counts against a client's mutation quota.
#[derive(Clone, Debug)]
pub struct OfClient<O> {
    pub operation: O,
    pub client: MutatingClient,
}

/// The mutation quota state while one request is processed.
pub(crate) struct PartitionQuota(Option<QuotaUsage>);

struct QuotaUsage {
    limit: Limit,
    windows: Windows,
    bucket: TokenBucket,
    now_ms: i64,
    knows_refusal: bool,
    wait: Duration,
}

impl Controller {
    /// The mutation quota of a client. Unlimited for clients without a quota and for internal
    /// requests.
    pub(crate) fn partition_quota(
        &self,
        context: &Context,
        client: Option<&MutatingClient>,
    ) -> PartitionQuota {
        let quotas = &self.state.image.quotas;
        let client = client.filter(|_| !quotas.is_empty() && self.config.enforces_quotas());
        let applied = client.and_then(|client| {
            let limit =
                limit(quotas, QuotaKind::ControllerMutation, &client.user, &client.client_id)?;
            let windows = self.config.mutation_windows();
            let now_ms = context.now_ms;
            let known = self.mutations.bucket(&(limit.user.clone(), limit.client_id.clone()));
            let bucket = known.unwrap_or_else(|| TokenBucket::full(windows, limit.value, now_ms));
            let knows_refusal = client.knows_refusal;
            let wait = Duration::ZERO;
            Some(QuotaUsage { limit, windows, bucket, now_ms, knows_refusal, wait })
        });
        PartitionQuota(applied)
    }
}

impl PartitionQuota {
    /// Counts partitions that are created or deleted.
    ///
    /// # Errors
    /// THROTTLING_QUOTA_EXCEEDED: the mutation must not be applied.
    pub(crate) fn take(&mut self, partitions: usize) -> Result<(), ApiError> {
        let Some(it) = &mut self.0 else { return Ok(()) };
        if it.knows_refusal {
            it.wait = it.bucket.debt(it.windows, it.limit.value, it.now_ms);
            if !it.wait.is_zero() {
                return Err(ApiError::of(ErrorCode::ThrottlingQuotaExceeded));
            }
        }
        it.bucket.take(it.windows, partitions as f64, it.limit.value, it.now_ms);
        if !it.knows_refusal {
            it.wait = it.bucket.debt(it.windows, it.limit.value, it.now_ms);
        }
        Ok(())
    }

    /// The throttle time for the response.
    pub(crate) fn throttle_time_ms(&self) -> i32 {
        self.0.as_ref().map_or(0, |it| i32::try_from(it.wait.as_millis()).unwrap_or(i32::MAX))
    }

    /// Returns the in-memory controller state update that saves the client's token bucket after
    /// this request; empty if the client has no mutation quota.
    pub(crate) fn soft(self) -> Vec<Soft> {
        let remembered = self.0.map(|it| Soft::PartitionsCounted {
            shared_by: (it.limit.user, it.limit.client_id),
            left: (it.bucket, it.limit.value),
            now_ms: it.now_ms,
        });
        remembered.into_iter().collect()
    }
}
