//! Rebalances as events between polls, for programs that do asynchronous work when partitions are
//! assigned or revoked.

use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_runtime::Tick;

use super::group::Member;
use super::{Batch, Consumer, Core};
use crate::error::Result;

/// An event returned by [`Consumer::next_event`]. After a rebalance event, the rebalance pauses
/// until that method is called again, so the application can do async work for up to
/// `max.poll.interval.ms`. Heartbeats continue meanwhile.
#[derive(Debug)]
pub enum ConsumerEvent {
    /// Records, as a poll returns them.
    Records(Batch),
    /// A rebalance has added these partitions, possibly none. Nothing is fetched for them before
    /// the next call, so the program can restore state, seek or pause first.
    Assigned(Vec<TopicPartition>),
    /// These partitions will be revoked when the program requests the next event. Until then this
    /// member still owns them, so the program can flush its work and commit.
    Revoking(Vec<TopicPartition>),
    /// The member was removed from its group. These partitions may have other owners already, and
    /// commits for them fail.
    Lost(Vec<TopicPartition>),
}

impl ConsumerEvent {
    /// The event's records, or an empty batch for a rebalance event.
    pub(crate) fn into_records(self) -> Batch {
        match self {
            ConsumerEvent::Records(batch) => batch,
            _ => Batch::default(),
        }
    }
}

impl Consumer {
    /// Waits for records or for a step of a rebalance, with either group protocol. Dropping the
    /// future loses nothing. Closing and unsubscribing give up all partitions without an event.
    ///
    /// # Errors
    /// As [`Consumer::poll`].
    pub async fn next_event(&self) -> Result<ConsumerEvent> {
        self.wait(Tick::NEVER, true, Core::collect, || false).await
    }

    /// Waits for records or a rebalance event like [`Consumer::next_event`], but returns an empty
    /// batch after `timeout`.
    ///
    /// # Errors
    /// As [`Consumer::poll`].
    pub async fn poll_event(&self, timeout: Duration) -> Result<ConsumerEvent> {
        self.wait(self.core.cluster.now() + timeout, true, Core::collect, || false).await
    }

    /// Whether a rebalance of the classic protocol cannot continue until the next poll.
    #[doc(hidden)]
    #[must_use]
    pub fn delays_classic_rebalance(&self) -> bool {
        let member = self.core.member.as_ref().map(|group| group.borrow());
        matches!(member.as_deref(), Some(Member::Classic(it)) if it.awaits_poll())
    }

    /// Whether a later poll will report that a broker has refused the credentials.
    #[doc(hidden)]
    #[must_use]
    pub fn has_authentication_error(&self) -> bool {
        self.core.state.borrow().errors.iter().any(|it| it.is(ErrorCode::SaslAuthenticationFailed))
    }
}
