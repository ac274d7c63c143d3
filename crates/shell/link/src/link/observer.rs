//! Observes whether the peer of a connection responds, and closes the connection if it is gone.

use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use headwater_runtime::Tick;
use headwater_runtime::sync::select2;

use super::{Inner, Link, LinkState};
use crate::error::{LinkError, LinkErrorKind};

/// The observer of a [`Link`]. Unlike a `Link`, it does not keep the connection open.
pub struct LinkWatch {
    inner: Rc<Inner>,
}

impl Link {
    /// Closes the connection as if the peer had closed it. Pending requests fail with
    /// [`LinkErrorKind::Disconnected`] and `message`, and may have been executed. Those that have
    /// not reached the peer are discarded, so that they cannot arrive long after their retries.
    pub fn abort(&self, message: String) {
        self.inner.abort(message);
    }

    /// Returns the link's only observer; `None` after the first call.
    #[must_use]
    pub fn take_watch(&self) -> Option<LinkWatch> {
        let is_taken = self.inner.is_watched.replace(true);
        (!is_taken).then(|| LinkWatch { inner: Rc::clone(&self.inner) })
    }

    /// Whether the peer has sent nothing for `margin` after a response or the connection setup was
    /// due.
    #[must_use]
    pub fn is_overdue(&self, margin: Duration) -> bool {
        self.inner.is_overdue(margin)
    }
}

impl LinkWatch {
    /// The socket address of the peer; `None` until the socket is connected.
    #[must_use]
    pub fn peer(&self) -> Option<SocketAddr> {
        self.inner.peer.get()
    }

    /// As [`Link::is_overdue`].
    #[must_use]
    pub fn is_overdue(&self, margin: Duration) -> bool {
        self.inner.is_overdue(margin)
    }

    /// Waits until [`Link::is_overdue`] holds. On a busy connection it wakes once per `margin`, and
    /// on an idle one never.
    pub async fn overdue(&self, margin: Duration) {
        let inner = &self.inner;
        loop {
            let due_earlier = inner.due_earlier.notified();
            let due = inner.response_due();
            let overdue_at = due.map_or(Tick::NEVER, |due| due + margin);
            if overdue_at <= inner.runtime.now() {
                return;
            }

            inner.watched_due.set(due.unwrap_or(Tick::NEVER));
            select2(due_earlier, inner.runtime.sleep_until(overdue_at)).await;
        }
    }

    /// Waits until the connection is closed.
    pub async fn closed(&self) {
        let mut state = self.inner.state.subscribe();
        // The wait cannot fail, because `inner` owns the sender.
        let _ = state.wait_for(|state| matches!(state, LinkState::Closed(_))).await;
    }

    /// As [`Link::abort`].
    pub fn abort(&self, message: String) {
        self.inner.abort(message);
    }
}

impl Inner {
    fn abort(&self, message: String) {
        *self.aborted.borrow_mut() = Some(LinkError::new(LinkErrorKind::Disconnected, message));
        self.wake.notify_one();
    }

    fn is_overdue(&self, margin: Duration) -> bool {
        self.response_due().is_some_and(|due| due + margin <= self.runtime.now())
    }

    /// The time at which a healthy peer without latency would have sent its next bytes; `None` if
    /// nothing waits for the peer.
    fn response_due(&self) -> Option<Tick> {
        let is_waiting = match self.state.get() {
            LinkState::Connecting => true,
            LinkState::Ready => !self.is_idle(),
            LinkState::Closed(_) => false,
        };

        // Responses arrive in order, so only the oldest request counts.
        let waiting = self.waiting.borrow();
        let wait = waiting.first_key_value().map_or(Duration::ZERO, |(_, request)| request.wait);
        is_waiting.then(|| self.silent_since.get() + wait)
    }

    /// Restarts the peer's time to respond.
    pub(super) fn restart_silence(&self) {
        self.silent_since.set(self.runtime.now());
    }

    /// Wakes the observer if a response is now due before the one that it waits for.
    pub(super) fn wake_watch(&self) {
        if self.is_watched.get()
            && let Some(due) = self.response_due()
            && due < self.watched_due.get()
        {
            self.watched_due.set(due);
            self.due_earlier.notify_waiters();
        }
    }
}
