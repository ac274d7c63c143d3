//! The commits of an instance that does not name `enable.auto.commit`.
//!
//! Only a further request for records shows that the client has processed a response. Kafka's
//! automatic commits also happen when a consumer leaves its group, as it does after a crash of its
//! client. So they are turned off, and the instance commits during requests for records.

use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_client::consumer::Offsets;
use tokio::time::{Instant, timeout};

use super::{Instance, LOOKUP_TIMEOUT};

/// The errors with which a rebalance refuses a commit. The next owner repeats the records.
const OF_REBALANCE: [ErrorCode; 3] =
    [ErrorCode::RebalanceInProgress, ErrorCode::IllegalGeneration, ErrorCode::UnknownMemberId];

pub(crate) struct AutoCommit {
    /// How often unchanged offsets are committed. That repeats a failed commit, and keeps the
    /// offsets of manually assigned partitions from expiring.
    interval: Duration,
    /// The offsets and the time of the last attempt.
    last: Option<(Offsets, Instant)>,
    /// The offsets after the last response before an eviction, until the instance has joined again.
    late: Offsets,
}

impl AutoCommit {
    pub(crate) fn new(interval: Duration) -> AutoCommit {
        AutoCommit { interval, last: None, late: Offsets::new() }
    }
}

impl Instance {
    /// Begins a request for records, with which the client confirms the previous response.
    pub(super) async fn commit_previous_response(&mut self) {
        match (&mut self.auto_commit, &self.evicted_at) {
            (Some(auto_commit), Some(positions)) => auto_commit.late.clone_from(positions),
            _ => self.commit_processed().await,
        }
    }

    /// Commits the positions before the records of the current request. That includes the start of
    /// a partition without a committed offset, which `auto.offset.reset=latest` would move.
    pub(super) async fn commit_processed(&mut self) {
        let Some(auto_commit) = &mut self.auto_commit else { return };
        let Ok(mut offsets) = self.consumer.positions().await else { return };
        for (partition, first) in &self.undelivered {
            offsets.entry(partition.clone()).and_modify(|position| position.offset = *first);
        }

        let is_recent = |(last, time): &(Offsets, Instant)| {
            *last == offsets && time.elapsed() < auto_commit.interval
        };
        if !auto_commit.last.as_ref().is_some_and(is_recent) {
            auto_commit.last = Some((offsets.clone(), Instant::now()));
            self.try_commit(offsets).await;
        }
    }

    /// Commits the last response before an eviction, unless the group is past it. It must run
    /// between the new assignment and the next poll, which looks up the positions.
    pub(super) async fn commit_after_eviction(&mut self) {
        let late = self.auto_commit.as_mut().map(|it| std::mem::take(&mut it.late));
        let Some(mut offsets) = late.filter(|offsets| !offsets.is_empty()) else { return };

        let compared = timeout(LOOKUP_TIMEOUT, self.drop_passed(&mut offsets)).await;
        if matches!(compared, Ok(Ok(()))) {
            self.try_commit(offsets).await;
        }
    }

    /// A failed commit can only repeat records, so it does not fail the request.
    async fn try_commit(&self, offsets: Offsets) {
        match timeout(LOOKUP_TIMEOUT, self.consumer.commit_offsets(offsets)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) if OF_REBALANCE.iter().any(|code| error.is(*code)) => {
                tracing::debug!(%error, "cannot commit offsets during a rebalance");
            }
            Ok(Err(error)) => tracing::warn!(%error, "cannot commit offsets"),
            Err(error) => tracing::warn!(%error, "cannot commit offsets"),
        }
    }
}
