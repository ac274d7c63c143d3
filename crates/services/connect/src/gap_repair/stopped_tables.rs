//! Requests the repair of a stopped table again and again, because only an attempt shows whether the
//! cause is gone. The pauses bound the load on the database while it is not.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use headwater_connector_api::gaps::GapState;
use headwater_connector_api::gaps::kinds::STOPPED_TABLE;
use headwater_connector_api::now_us;

use crate::capture::Capture;
use crate::status::LiveStatus;
use crate::worker::Worker;

const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// A pause is also this many times as long as the attempt before it.
const PAUSE_FACTOR: u32 = 5;

/// The attempts for one gap. Its clock advances only while the task runs.
struct Attempts {
    pause: Duration,
    /// The time since the last attempt, and that of the running one.
    idle: Duration,
    busy: Duration,
}

impl Default for Attempts {
    fn default() -> Self {
        Self { pause: FIRST_PAUSE, idle: Duration::ZERO, busy: Duration::ZERO }
    }
}

impl Attempts {
    /// Returns whether the next attempt is due after the gap has been in `state` for `time`.
    /// `last_pass` is the time since its last pass began. An attempt also waits for other repairs,
    /// which puts no load on the database.
    fn advance(&mut self, state: GapState, time: Duration, last_pass: Duration) -> bool {
        if state == GapState::Repairing {
            (self.idle, self.busy) = (Duration::ZERO, self.busy + time);
            return false;
        }

        let busy = std::mem::take(&mut self.busy);
        if !busy.is_zero() {
            self.pause = (2 * self.pause).min(MAX_PAUSE).max(PAUSE_FACTOR * busy.min(last_pass));
        }

        self.idle += time;
        if state != GapState::Open && self.idle >= self.pause {
            *self = Self::default();
        }
        state == GapState::Open && self.idle >= self.pause
    }
}

/// The attempts by connector and gap. New settings mean a new task, with which they begin again.
#[derive(Default)]
pub(super) struct Schedule(BTreeMap<String, (Weak<LiveStatus>, BTreeMap<String, Attempts>)>);

impl Schedule {
    /// Requests the repairs that are due for a task that has run for `time` since the last call.
    pub(super) async fn advance(
        &mut self,
        worker: &Worker,
        name: &str,
        task: &Arc<LiveStatus>,
        time: Duration,
    ) {
        self.0.retain(|_, (task, _)| task.strong_count() > 0);
        if !task.retries_stopped_tables.load(Ordering::Relaxed) {
            return;
        }

        let mut gaps = worker.gaps.of(name).unwrap_or_default();
        gaps.retain(|stored| stored.gap.kind == STOPPED_TABLE);
        for gap in gaps {
            let new = || (Arc::downgrade(task), BTreeMap::new());
            let (_, attempts) = self.0.entry(name.to_owned()).or_insert_with(new);
            let attempts = attempts.entry(gap.id.clone()).or_default();
            let began_ms = worker.gaps.details(name, &gap.id).began_ms;
            let last_pass_ms = began_ms.map_or(0, |ms| (now_us() / 1000 - ms).unsigned_abs());
            if !attempts.advance(gap.state, time, Duration::from_millis(last_pass_ms)) {
                continue;
            }

            attempts.advance(GapState::Repairing, time, Duration::ZERO);
            if let Err(error) =
                worker.gaps.request_repair(name, gap, Capture::default(), false).await
            {
                tracing::info!(%error, "cannot request the repair of a stopped table");
            }
            worker.load_local_gaps();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn seconds_until_due(attempts: &mut Attempts) -> usize {
        let is_due = |_: &usize| attempts.advance(GapState::Open, SECOND, 100 * SECOND);
        (1..1000).find(is_due).expect("an attempt is due")
    }

    #[test]
    fn pauses_grow_with_the_attempts_and_with_their_cost() {
        let mut attempts = Attempts::default();
        let mut after_attempt_of = |time| {
            attempts.advance(GapState::Repairing, time, Duration::ZERO);
            seconds_until_due(&mut attempts)
        };

        let quick = [SECOND / 10; 7].map(&mut after_attempt_of);
        assert_eq!(quick, [2, 4, 8, 16, 32, 60, 60]);
        assert_eq!(after_attempt_of(900 * SECOND), 500);

        assert!(!attempts.advance(GapState::Repaired, SECOND, Duration::ZERO));
        assert_eq!(seconds_until_due(&mut attempts), 1);
    }
}
