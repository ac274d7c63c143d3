//! Measures CPU time, so that a limit on the cost of an algorithm holds on a busy machine.

use std::time::{Duration, Instant};

/// A stopwatch for the CPU time of the current thread, with a resolution of a few milliseconds. It
/// measures elapsed time on a system that lacks Linux's scheduler statistics.
#[derive(Debug, Clone, Copy)]
pub struct CpuTimer {
    cpu: Option<Duration>,
    wall: Instant,
}

impl CpuTimer {
    /// Starts to measure.
    #[must_use]
    pub fn start() -> CpuTimer {
        CpuTimer { cpu: thread_cpu_time(), wall: Instant::now() }
    }

    /// The CPU time since the start. Call it on the thread that started the timer.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        match (self.cpu, thread_cpu_time()) {
            (Some(start), Some(now)) => now.saturating_sub(start),
            _ => self.wall.elapsed(),
        }
    }
}

fn thread_cpu_time() -> Option<Duration> {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;

    // A kernel that does not collect the statistics reports only zeros.
    if text.trim() == "0 0 0" {
        return None;
    }
    text.split(' ').next()?.parse().ok().map(Duration::from_nanos)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computing_counts_and_sleeping_counts_only_without_statistics() {
        const SPAN: Duration = Duration::from_millis(100);
        let timer = CpuTimer::start();

        std::thread::sleep(SPAN);
        assert_eq!(timer.elapsed() < SPAN, timer.cpu.is_some());

        while timer.elapsed() < SPAN {
            assert!(timer.wall.elapsed() < Duration::from_secs(60), "the timer does not advance");
        }
    }
}
