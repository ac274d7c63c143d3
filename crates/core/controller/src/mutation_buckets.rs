//! The token buckets of the controller mutation quota. They are not replicated.

use std::collections::BTreeMap;

use headwater_quota::{TokenBucket, Windows};

/// The number of token buckets at which idle ones start to be evicted.
const SWEEP_FROM: usize = 1_000;

/// A client's token bucket, and the quota that it was last updated with.
type BucketAndLimit = (TokenBucket, f64);

/// Token buckets, by the user and client id that share a quota.
#[derive(Clone, Debug, Default)]
pub(crate) struct MutationQuotas(BTreeMap<(String, String), BucketAndLimit>);

impl MutationQuotas {
    pub(crate) fn bucket(&self, shared_by: &(String, String)) -> Option<TokenBucket> {
        self.0.get(shared_by).map(|(bucket, _)| *bucket)
    }

    pub(crate) fn apply(
        &mut self,
        windows: Windows,
        shared_by: &(String, String),
        left: BucketAndLimit,
        now_ms: i64,
    ) {
        if self.0.len() >= SWEEP_FROM {
            self.0.retain(|_, (bucket, limit)| !bucket.is_idle(windows, *limit, now_ms));
        }
        self.0.insert(shared_by.clone(), left);
    }
}
