//! The deadline for the answer of a server on a long-lived connection.
//!
//! TCP does not notice a proxy that acknowledges packets and forwards none, and needs a quarter of
//! an hour for a host that has lost its power. A plain timeout would end each long statement and
//! each wait for a lock. So a [`SilenceWatch`] asks the server on a second connection what the
//! session is doing, and gives up only if it is not working.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::Duration;

use async_trait::async_trait;
use headwater_connect_data::{ConnectError, Result};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// How long a connection may be silent while the server is not working for it.
pub const SILENCE_LIMIT: Duration = Duration::from_secs(20);
/// A probe runs after each half of the limit. One that finds the session idle is not enough,
/// because the answer can be on its way, and because this process may have been frozen.
const IDLE_PROBES: u32 = 2;
/// The probes after which a session is given up that none of them has found working.
const UNKNOWN_PROBES: u32 = 30;
/// The slowest link over which a request still arrives in time.
const MIN_BYTES_PER_SECOND: f64 = 32_768.0;

/// What a server says about a session whose answer is awaited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    /// It runs a statement, or waits for a lock.
    Working,
    /// It is sending a large answer, or the server has refused to tell.
    Unknown,
    /// It waits for its client or has ended, or the server cannot be reached.
    Idle,
}

/// Asks about one session on a new connection.
#[async_trait]
pub trait Probe: Send + Sync {
    /// The activity of the session, whose client has `waited` this long for its answer.
    async fn activity(&self, waited: Duration) -> Activity;
}

/// Watches the waits of one connection.
pub struct SilenceWatch {
    probe: Box<dyn Probe>,
    limit: Duration,
    /// Set once the connection was given up, so that no later call waits for it again.
    is_lost: bool,
}

impl SilenceWatch {
    /// A watch with this `limit`, which is usually [`SILENCE_LIMIT`].
    pub fn new(probe: impl Probe + 'static, limit: Duration) -> Self {
        Self { probe: Box::new(probe), limit, is_lost: false }
    }

    /// Awaits the server's next answer. One that has already arrived costs no timer.
    ///
    /// # Errors
    /// A retriable error if the connection is silent, after which it must be dropped.
    pub async fn answer<T>(&mut self, answer: impl Future<Output = T>) -> Result<T> {
        self.answer_to(0, answer).await
    }

    /// Like [`Self::answer`], for a request of this size. The server is idle while it travels.
    ///
    /// # Errors
    /// As for [`Self::answer`].
    pub async fn answer_to<T>(
        &mut self,
        request_bytes: usize,
        answer: impl Future<Output = T>,
    ) -> Result<T> {
        if !self.is_lost {
            let mut answer = pin!(answer);
            let mut silence = None;
            let answered = poll_fn(|context| match answer.as_mut().poll(context) {
                Poll::Ready(answer) => Poll::Ready(Some(answer)),
                Poll::Pending => {
                    let silence = silence.get_or_insert_with(|| self.until_silent(request_bytes));
                    silence.as_mut().poll(context).map(|()| None)
                }
            });
            if let Some(answer) = answered.await {
                return Ok(answer);
            }
        }

        Err(self.give_up())
    }

    /// For a task that awaits an answer in short steps, so that it can be paused meanwhile: adds a
    /// step without an answer to the `wait`, and probes if that is due.
    ///
    /// # Errors
    /// As for [`Self::answer`].
    pub async fn extend(&mut self, wait: &mut Wait, step: Duration) -> Result<()> {
        let interval = self.limit / 2;
        wait.total += step;
        if wait.total < wait.probed_at + interval {
            return Ok(());
        }

        let (began, probed_at) = (Instant::now(), wait.total);
        let activity = self.activity(wait.total).await;
        (wait.total, wait.probed_at) = (probed_at + began.elapsed(), probed_at);
        if wait.evidence.is_conclusive_with(activity) { Err(self.give_up()) } else { Ok(()) }
    }

    async fn activity(&self, waited: Duration) -> Activity {
        timeout(self.limit / 2, self.probe.activity(waited)).await.unwrap_or(Activity::Idle)
    }

    fn give_up(&mut self) -> ConnectError {
        self.is_lost = true;
        ConnectError::retriable(format!(
            "The server has not answered for {} s, and a second connection did not find it \
             working on the request.",
            self.limit.as_secs_f32()
        ))
    }

    fn until_silent(&self, request_bytes: usize) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async move {
            let (began, interval) = (Instant::now(), self.limit / 2);
            let travel = Duration::from_secs_f64(request_bytes as f64 / MIN_BYTES_PER_SECOND);
            let mut evidence = Evidence::default();
            sleep(interval + travel).await;

            loop {
                let next_probe = Instant::now() + interval;
                if evidence.is_conclusive_with(self.activity(began.elapsed()).await) {
                    return;
                }
                sleep_until(next_probe).await;
            }
        })
    }
}

/// A wait in steps, for [`SilenceWatch::extend`]. Each answer begins a new one.
#[derive(Default)]
pub struct Wait {
    total: Duration,
    /// The total at the start of the last probe.
    probed_at: Duration,
    evidence: Evidence,
}

/// The numbers of probes in a row that have found a session idle, and not working.
#[derive(Default)]
struct Evidence {
    idle: u32,
    without_work: u32,
}

impl Evidence {
    fn is_conclusive_with(&mut self, activity: Activity) -> bool {
        self.idle = if activity == Activity::Idle { self.idle + 1 } else { 0 };
        self.without_work = if activity == Activity::Working { 0 } else { self.without_work + 1 };
        self.idle >= IDLE_PROBES || self.without_work >= UNKNOWN_PROBES
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::Activity::{Idle, Unknown, Working};
    use super::*;

    /// `None` stands for a probe that gets no answer either.
    struct Fixed(Option<Activity>);

    #[async_trait]
    impl Probe for Fixed {
        async fn activity(&self, _: Duration) -> Activity {
            let Some(activity) = self.0 else { return pending().await };
            activity
        }
    }

    #[tokio::test]
    async fn a_wait_in_steps_has_the_same_limit() {
        for (activity, expected) in [(Idle, Some(SILENCE_LIMIT.as_secs())), (Working, None)] {
            let mut watch = SilenceWatch::new(Fixed(Some(activity)), SILENCE_LIMIT);
            let (mut wait, mut given_up_at) = (Wait::default(), None);
            for second in 1..=1000 {
                if watch.extend(&mut wait, Duration::from_secs(1)).await.is_err() {
                    given_up_at = Some(second);
                    break;
                }
            }
            assert_eq!(given_up_at, expected);
        }
    }

    #[test]
    fn the_probes_that_end_a_wait() {
        let last_probe = |cycle: &[Activity]| {
            let mut evidence = Evidence::default();
            let mut probes = cycle.iter().cycle().take(1000);
            probes.position(|it| evidence.is_conclusive_with(*it)).map(|index| index + 1)
        };
        assert_eq!(last_probe(&[Idle]), Some(2));
        assert_eq!(last_probe(&[Working, Working, Idle, Idle]), Some(4));
        assert_eq!(last_probe(&[Unknown, Idle]), Some(30));
        assert_eq!(last_probe(&[Idle, Working]), None);
    }

    #[tokio::test]
    async fn a_connection_is_given_up_for_good_unless_the_server_works_or_the_request_travels() {
        let watch = |activity| SilenceWatch::new(Fixed(activity), Duration::from_millis(2));
        for mut silent in [watch(Some(Idle)), watch(None)] {
            assert!(silent.answer(pending::<()>()).await.unwrap_err().is_retriable());
            assert!(silent.answer(ready(())).await.is_err());
        }

        let slow_answer = || sleep(Duration::from_millis(200));
        assert!(watch(Some(Working)).answer(slow_answer()).await.is_ok());
        assert!(watch(Some(Idle)).answer_to(32 << 20, slow_answer()).await.is_ok());
    }
}
