//! A connection's in-flight requests and their responses, in request order.
//!
//! Responses are delayed only here: [`Response::delay`] gives the duration, and all later responses
//! wait too. A throttled client still gets its responses, but is not read for a while
//! ([`ResponseQueue::mute`]).

use std::collections::VecDeque;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use headwater_protocol::ApiKey;
use headwater_runtime::{Runtime, Sleep, Tick};

use super::throttle::Metered;
use crate::api::{Answer, Close, Reply, RequestHeader, ResponseEncoder, Server, faults};
use crate::metrics::requests::RequestTimings;
use crate::request::{Peer, Response, SYNC_WAIT};

/// An in-flight request's entry in the response queue.
pub(super) struct Slot {
    pub(super) request: ResponseEncoder,
    pub(super) timings: RequestTimings,
    /// The request's quota accounting, if any client has a quota.
    pub(super) metered: Option<Metered>,
    pub(super) answer: Pending,
}

/// The response to an in-flight request.
pub(super) enum Pending {
    Ready(Response),
    Waiting(Answer),
    /// A request that starts only when it is first in the queue; see [`ResponseQueue::must_defer`].
    Deferred(Answer),
}

impl Pending {
    /// The response of a request that has started; `None` if it has none.
    pub(super) fn of(reply: Reply) -> Option<Self> {
        match reply {
            Reply::Now(response) => Some(Self::Ready(response)),
            Reply::Later(answer) => Some(Self::Waiting(answer)),
            Reply::Silent => None,
        }
    }

    /// Keeps a read, which starts when its response is first polled and its connection's records are
    /// readable.
    pub(super) fn deferred(
        runtime: &Runtime,
        server: &Server,
        peer: &Rc<Peer>,
        header: RequestHeader,
        body: &[u8],
    ) -> Self {
        let (server, peer, mut body) = (server.clone(), Rc::clone(peer), body.to_vec());
        let runtime = runtime.clone();
        Self::Deferred(Box::pin(async move {
            let _ = runtime.timeout(SYNC_WAIT, peer.unsynced_appends.sync()).await;
            match faults::dispatch(&server, &peer, header, &mut body) {
                Ok(Reply::Now(response)) => response,
                Ok(Reply::Later(answer)) => answer.await,
                Ok(Reply::Silent) => unreachable!("only Produce has no response"),
                Err(Close(why)) => {
                    tracing::debug!(host = &*peer.host, why, "closing a connection");
                    Response::disconnect()
                }
            }
        }))
    }
}

#[derive(Default)]
pub(super) struct ResponseQueue {
    slots: VecDeque<Slot>,
    /// The timer that delays sending the response at the front of the queue.
    delay: Option<Pin<Box<Sleep>>>,
    /// The timer and end time of the client's throttling.
    mute: Option<(Pin<Box<Sleep>>, Tick)>,
}

impl ResponseQueue {
    pub(super) fn len(&self) -> usize {
        self.slots.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    pub(super) fn push(&mut self, slot: Slot) {
        self.slots.push_back(slot);
    }

    /// The APIs of the in-flight requests.
    pub(super) fn keys(&self) -> impl Iterator<Item = ApiKey> {
        self.slots.iter().map(|slot| slot.request.key)
    }

    /// Whether a request must not start before the earlier ones have completed. As in Kafka, a read
    /// sees the records of each Produce that precedes it on its connection. Later Produce requests
    /// still start at once, and later reads keep their order, which their sessions need.
    pub(super) fn must_defer(&self, key: ApiKey, peer: &Peer) -> bool {
        use ApiKey::{Fetch, ListOffsets, ShareAcknowledge, ShareFetch};
        let is_pending = |slot: &Slot| match slot.answer {
            Pending::Ready(_) => false,
            Pending::Waiting(_) => slot.request.key == ApiKey::Produce,
            Pending::Deferred(_) => true,
        };
        matches!(key, Fetch | ListOffsets | ShareFetch | ShareAcknowledge)
            && (self.slots.iter().any(is_pending) || !peer.unsynced_appends.is_empty())
    }

    /// Whether a ready response is being delayed.
    pub(super) fn is_delayed(&self) -> bool {
        self.delay.is_some()
    }

    /// Whether the connection is muted for throttling, so that no further requests are read from it
    /// yet.
    pub(super) fn is_muted(&self) -> bool {
        self.mute.is_some()
    }

    /// Mutes the connection for throttling: no further requests are read before `until`.
    pub(super) fn mute(&mut self, runtime: &Runtime, until: Tick) {
        if self.mute.as_ref().is_none_or(|(_, known)| *known < until) {
            self.mute = Some((Box::pin(runtime.sleep_until(until)), until));
        }
    }

    /// Resumes reading once the throttle time has passed.
    pub(super) fn unmute(&mut self, cx: &mut Context<'_>) {
        self.mute.take_if(|(sleep, _)| sleep.as_mut().poll(cx).is_ready());
    }

    /// Whether all pending responses on the connection will be sent soon: each is either ready and
    /// not delayed, or belongs to a Produce request. Other requests, such as Fetch or JoinGroup,
    /// may take minutes.
    pub(super) fn is_soon_done(&self) -> bool {
        self.slots.iter().all(|slot| match &slot.answer {
            Pending::Ready(response) => response.delay.is_zero(),
            Pending::Waiting(_) => slot.request.key == ApiKey::Produce,
            Pending::Deferred(_) => false,
        })
    }

    /// Takes the first response if it can be sent. `now` caches the clock reading.
    pub(super) fn next(
        &mut self,
        runtime: &Runtime,
        now: &mut Option<Tick>,
        cx: &mut Context<'_>,
    ) -> Option<(ResponseEncoder, RequestTimings, Option<Metered>, Response)> {
        let front = self.slots.front_mut()?;
        if let Pending::Waiting(answer) | Pending::Deferred(answer) = &mut front.answer {
            let polled = match &mut front.metered {
                None => answer.as_mut().poll(cx),
                Some(metered) => metered.busy_with(runtime, || answer.as_mut().poll(cx)),
            };
            let Poll::Ready(response) = polled else { return None };
            front.timings.ready = *now.get_or_insert_with(|| runtime.now());
            front.answer = Pending::Ready(response);
        }

        if let Pending::Ready(response) = &front.answer
            && !response.delay.is_zero()
        {
            let due = front.timings.ready + response.delay;
            let delay = self.delay.get_or_insert_with(|| Box::pin(runtime.sleep_until(due)));
            if delay.as_mut().poll(cx).is_pending() {
                return None;
            }
            self.delay = None;
        }

        match self.slots.pop_front()? {
            Slot { request, timings, metered, answer: Pending::Ready(response) } => {
                let queued = *now.get_or_insert_with(|| runtime.now());
                Some((request, RequestTimings { queued, ..timings }, metered, response))
            }
            Slot { answer: Pending::Waiting(_) | Pending::Deferred(_), .. } => None,
        }
    }
}
