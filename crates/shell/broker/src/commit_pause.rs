//! A short pause of transaction commits, during which a backup reads its offsets.
//!
//! The pause is best effort, and is neither replicated nor stored. The backup verifies with
//! DescribeTransactions that no transaction committed while it read its offsets.

use std::sync::atomic::{AtomicU64, Ordering};

use headwater_runtime::Tick;

const MAX_PAUSE_MS: i64 = 2_000;

#[derive(Default)]
pub(crate) struct CommitPause {
    until_ms: AtomicU64,
}

impl CommitPause {
    /// Pauses transaction commits for `duration_ms`, at most `MAX_PAUSE_MS`, replacing any current
    /// pause. A duration of 0 resumes commits.
    pub(crate) fn set(&self, now: Tick, duration_ms: i64) {
        self.until_ms.store(
            now.as_millis() + duration_ms.clamp(0, MAX_PAUSE_MS).cast_unsigned(),
            Ordering::Relaxed,
        );
    }

    pub(crate) fn is_active(&self, now: Tick) -> bool {
        now.as_millis() < self.until_ms.load(Ordering::Relaxed)
    }
}
