//! The lease of a broker: the time during which it assumes that the controller has not fenced it,
//! and that its metadata is therefore current.
//!
//! Each periodic heartbeat renews the lease for less time than the controller waits before it
//! fences a silent broker.

use std::ops::Range;
use std::sync::Mutex;
use std::time::Duration;

use headwater_runtime::Tick;
use headwater_runtime::sync::lock;

#[derive(Default)]
pub(crate) struct Lease(Mutex<Range<Tick>>);

impl Lease {
    /// Records that a heartbeat, which was sent at `sent`, has found the broker unfenced.
    pub(crate) fn renew(&self, sent: Tick, now: Tick, interval: Duration) {
        let mut lease = lock(&self.0);
        // After a gap, this heartbeat may have unfenced the broker. It gets one interval to fetch
        // the metadata that it has missed.
        if now >= lease.end {
            lease.start = now + interval;
        }
        lease.end = sent + interval * 3 / 2;
    }

    pub(crate) fn end(&self) {
        *lock(&self.0) = Range::default();
    }

    pub(crate) fn holds_at(&self, now: Tick) -> bool {
        lock(&self.0).contains(&now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> Tick {
        Tick::default() + Duration::from_millis(ms)
    }

    #[test]
    fn a_lease_begins_one_interval_after_a_gap_and_ends_without_heartbeats() {
        let lease = Lease::default();
        let renew = |ms| lease.renew(at(ms), at(ms + 10), Duration::from_secs(1));
        let holds = |times: [u64; 2]| times.map(|ms| lease.holds_at(at(ms)));

        renew(0);
        assert_eq!(holds([1_009, 1_010]), [false, true]);
        renew(1_010);
        assert_eq!(holds([1_020, 2_510]), [true, false]);

        renew(9_000);
        assert_eq!(holds([9_010, 10_010]), [false, true]);
        lease.end();
        assert!(!lease.holds_at(at(10_010)));
    }
}
