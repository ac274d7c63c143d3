//! The requests of a connection that are under way, and their answers in the order of the requests.
//!
//! This is the one place where an answer is held back: [`Response::delay`] says for how long, and all answers behind it
//! wait too. A client that has used up its quota gets its answers, and is not read for a while ([`ResponseQueue::mute`]).

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use headwater_protocol::ApiKey;
use headwater_runtime::{Runtime, Sleep, Tick};

use super::throttle::Metered;
use crate::api::{Answer, Answerer};
use crate::metrics::requests::RequestTimings;
use crate::request::Response;

/// A request under way: its answer's place in the order.
pub(super) struct Slot {
    pub(super) request: Answerer,
    pub(super) timings: RequestTimings,
    /// Where clients have quotas.
    pub(super) metered: Option<Metered>,
    pub(super) answer: Pending,
}

/// The answer to a request under way.
pub(super) enum Pending {
    Ready(Response),
    Waiting(Answer),
}

#[derive(Default)]
pub(super) struct ResponseQueue {
    slots: VecDeque<Slot>,
    /// Ends when the first answer, which is ready, may leave.
    delay: Option<Pin<Box<Sleep>>>,
    /// Ends when the client may ask again, and that moment.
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

    /// The APIs of the requests under way.
    pub(super) fn keys(&self) -> impl Iterator<Item = ApiKey> {
        self.slots.iter().map(|slot| slot.request.key)
    }

    /// Whether an answer is held back although it is ready.
    pub(super) fn is_delayed(&self) -> bool {
        self.delay.is_some()
    }

    /// Whether the client has to wait before it is read again.
    pub(super) fn is_muted(&self) -> bool {
        self.mute.is_some()
    }

    /// Nothing more is read until then.
    pub(super) fn mute(&mut self, runtime: &Runtime, until: Tick) {
        if self.mute.as_ref().is_none_or(|(_, known)| *known < until) {
            self.mute = Some((Box::pin(runtime.sleep_until(until)), until));
        }
    }

    /// Has the client read again when its time is over.
    pub(super) fn unmute(&mut self, cx: &mut Context<'_>) {
        self.mute.take_if(|(sleep, _)| sleep.as_mut().poll(cx).is_ready());
    }

    /// Whether what is under way waits for the disk at most. A fetch or a join may take minutes.
    pub(super) fn is_soon_done(&self) -> bool {
        self.slots.iter().all(|slot| match &slot.answer {
            Pending::Ready(response) => response.delay.is_zero(),
            Pending::Waiting(_) => slot.request.key == ApiKey::Produce,
        })
    }

    /// The next answer whose turn has come. `now` is the moment, once it was looked at.
    pub(super) fn next(
        &mut self,
        runtime: &Runtime,
        now: &mut Option<Tick>,
        cx: &mut Context<'_>,
    ) -> Option<(Answerer, RequestTimings, Option<Metered>, Response)> {
        let front = self.slots.front_mut()?;
        if let Pending::Waiting(answer) = &mut front.answer {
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
            Slot { answer: Pending::Waiting(_), .. } => None,
        }
    }
}
