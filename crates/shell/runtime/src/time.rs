//! Timers of both runtime backends.

use crate::real::alarms::RealSleep;
use crate::simulated::clock::SimSleep;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

/// The error that [`crate::Runtime::timeout`] returns when the timeout expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the time allowed is over")]
pub struct Elapsed;

/// A future that completes at a deadline. The real backend rounds up to the next millisecond.
pub struct Sleep {
    pub(crate) inner: SleepInner,
}

pub(crate) enum SleepInner {
    Real(RealSleep),
    Sim(SimSleep),
    Never,
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        match &mut self.inner {
            SleepInner::Real(sleep) => sleep.poll(context),
            SleepInner::Sim(sleep) => sleep.poll(context),
            SleepInner::Never => Poll::Pending,
        }
    }
}
