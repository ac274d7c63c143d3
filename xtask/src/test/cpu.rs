//! Measures how busy the machine's CPUs are, from `/proc/stat`.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::process::TICKS_PER_SECOND;

/// The utilization is an average over this time, since most suites alternate between computing and
/// waiting.
const WINDOW: Duration = Duration::from_secs(3);

/// Clock ticks of all CPUs since the machine started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CpuTimes {
    foreground: u64,
    /// Used by processes with a low priority.
    background: u64,
    idle: u64,
}

impl CpuTimes {
    /// Returns `None` in a sandbox that hides `/proc/stat`. Fewer suites then run at once.
    pub fn read() -> Option<Self> {
        Self::parse(&std::fs::read_to_string("/proc/stat").ok()?)
    }

    fn parse(text: &str) -> Option<Self> {
        let fields = text.strip_prefix("cpu ")?.split_whitespace();
        let ticks: Vec<u64> = fields.map_while(|field| field.parse().ok()).collect();
        let [user, nice, system, idle, iowait, irq, softirq, ..] = ticks[..] else { return None };
        Some(Self {
            foreground: user + system + irq + softirq,
            background: nice,
            idle: idle + iowait,
        })
    }

    /// The CPU time of all processes since `earlier`.
    pub fn busy_since(self, earlier: Self) -> Duration {
        Duration::from_secs(self.busy().saturating_sub(earlier.busy()) / TICKS_PER_SECOND)
    }

    fn busy(self) -> u64 {
        self.foreground + self.background
    }
}

/// The samples of the last [`WINDOW`].
#[derive(Default)]
pub struct CpuMeter(VecDeque<(Instant, CpuTimes)>);

impl CpuMeter {
    /// Adds a sample. Returns the percentage of CPU time that foreground processes used, once the
    /// samples cover the window.
    pub fn sample(&mut self, now: Instant, times: CpuTimes) -> Option<u64> {
        self.0.push_back((now, times));
        let start = self.0.iter().rposition(|(at, _)| now - *at >= WINDOW)?;
        self.0.drain(..start);
        let (_, earlier) = self.0[0];
        let total = (times.busy() + times.idle).saturating_sub(earlier.busy() + earlier.idle);
        (100 * times.foreground.saturating_sub(earlier.foreground)).checked_div(total)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utilization_covers_the_last_window_and_excludes_background_work() {
        let start = Instant::now();
        let mut meter = CpuMeter::default();
        let mut sample = |seconds, line| {
            meter.sample(start + Duration::from_secs(seconds), CpuTimes::parse(line).expect(line))
        };
        assert_eq!(sample(0, "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 1"), None);
        assert_eq!(sample(1, "cpu  150 0 50 0 0 0 0 0 0 0"), None);
        assert_eq!(sample(3, "cpu  250 200 50 90 10 0 0 0 0 0"), Some(50));
        assert_eq!(sample(6, "cpu  250 740 110 90 10 0 0 0 0 0"), Some(10));
    }
}
