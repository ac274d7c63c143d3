//! Computes quantiles over a sliding time window. Dashboards built for Kafka expect recent values,
//! because Kafka's histograms discount old samples.
//!
//! The histograms are cumulative, so the values of the last one to two minutes are computed by
//! subtracting an earlier snapshot. Two snapshots are kept, and metrics scrapes rotate them;
//! without scrapes no work is done.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_runtime::Tick;

use super::Distribution;

/// The interval at which the metrics snapshots rotate, which advances the sliding window.
const STEP: Duration = Duration::from_secs(60);

/// Identifies a histogram by kind and index.
pub type Key = (&'static str, i32);

#[derive(Debug, Default)]
struct States {
    moved: Tick,
    older: BTreeMap<Key, Distribution>,
    younger: BTreeMap<Key, Distribution>,
    busy: [(Tick, Duration); 2],
}

#[derive(Debug, Default)]
pub struct Windows {
    states: Mutex<States>,
}

/// The earlier metric snapshots from which values over a recent time window are computed, locked
/// for the duration of one scrape.
pub struct ScrapeWindows<'a> {
    states: MutexGuard<'a, States>,
    now: Tick,
    moving: bool,
}

impl Windows {
    /// Begins a metrics scrape, and advances the histograms' sliding time window if that is due.
    /// The scrape must read every histogram once.
    pub fn look(&self, now: Tick) -> ScrapeWindows<'_> {
        let mut states = self.states.lock().unwrap_or_else(PoisonError::into_inner);
        let moving = now.since(states.moved) >= STEP;
        if moving {
            states.moved = now;
            states.older = std::mem::take(&mut states.younger);
        }
        ScrapeWindows { states, now, moving }
    }
}

impl ScrapeWindows<'_> {
    /// The samples added to the cumulative distribution `all` since the start of the scrape window.
    pub fn lately(&mut self, key: Key, all: &Distribution) -> Distribution {
        let lately = match self.states.older.get(&key) {
            Some(older) => all.since(older),
            None => all.clone(),
        };
        if self.moving {
            self.states.younger.insert(key, all.clone());
        }
        lately
    }

    /// The recent idle fraction of `cores` threads whose total CPU time is `busy`.
    pub fn idle_share(&mut self, busy: Duration, cores: usize) -> f64 {
        let (since, before) = self.states.busy[0];
        let available = self.now.since(since).as_secs_f64() * cores as f64;
        let used = busy.saturating_sub(before).as_secs_f64();
        if self.moving {
            self.states.busy[0] = self.states.busy[1];
            self.states.busy[1] = (self.now, busy);
        }
        if available > 0.0 { (1.0 - used / available).clamp(0.0, 1.0) } else { 1.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::Histogram;

    #[test]
    fn old_samples_leave_the_window() {
        let windows = Windows::default();
        let histogram = Histogram::default();
        let at = |seconds: u64| Tick(seconds * 1_000_000_000);
        let count = |seconds| {
            let mut all = Distribution::default();
            histogram.add_to(&mut all);
            windows.look(at(seconds)).lately(("t", 0), &all).count()
        };
        histogram.record(1);
        assert_eq!((count(1), count(59), count(60)), (1, 1, 1));
        histogram.record(1);
        assert_eq!(count(119), 2);
        assert_eq!(count(120), 1, "the first one is older than a step");
        assert_eq!(count(121), 1);
        assert_eq!(count(180), 0);
        assert_eq!(count(240), 0);
        let mut look = windows.look(at(250));
        assert!((look.idle_share(Duration::from_secs(125), 2) - 0.75).abs() < 1e-9);
    }
}
