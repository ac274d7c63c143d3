//! Counts and latencies of a run (`ProducerPerformance.Stats`).

/// How many latencies are kept at most.
const MAX_SAMPLES: u64 = 500_000;

/// The statistics of a run and of its current reporting window.
pub struct Stats {
    started_ms: i64,
    latencies: Vec<i64>,
    sampling: u64,
    interval_ms: i64,
    total: Sum,
    window: Sum,
    window_started_ms: i64,
    steady: bool,
    /// Suppresses the periodic progress lines.
    pub silent: bool,
}

#[derive(Clone, Copy, Default)]
struct Sum {
    count: u64,
    bytes: u64,
    latency_ms: i64,
    max_latency_ms: i64,
}

impl Sum {
    fn add(&mut self, latency_ms: i64, bytes: u64) {
        self.count += 1;
        self.bytes += bytes;
        self.latency_ms += latency_ms;
        self.max_latency_ms = self.max_latency_ms.max(latency_ms);
    }

    #[expect(clippy::cast_precision_loss, reason = "figures for people")]
    fn rates(&self, elapsed_ms: i64) -> (f64, f64, f64) {
        let per_second = |count: u64| 1000.0 * count as f64 / elapsed_ms as f64;
        let megabytes = per_second(self.bytes) / (1024.0 * 1024.0);
        (per_second(self.count), megabytes, self.latency_ms as f64 / self.count as f64)
    }
}

/// Formats a number with `digits` decimal places, like Java's `printf`.
fn decimal(value: f64, digits: usize) -> String {
    if value.is_infinite() { "Infinity".to_owned() } else { format!("{value:.digits$}") }
}

impl Stats {
    /// Starts the statistics for a run of `records` records.
    pub fn new(records: u64, interval_ms: i64, steady: bool, now_ms: i64) -> Self {
        Self {
            started_ms: now_ms,
            latencies: Vec::new(),
            sampling: records / records.clamp(1, MAX_SAMPLES),
            interval_ms,
            total: Sum::default(),
            window: Sum::default(),
            window_started_ms: now_ms,
            steady,
            silent: false,
        }
    }

    /// Counts an acknowledged record, and adds any progress lines that are due to `lines`.
    pub fn record(&mut self, latency_ms: i64, bytes: u64, now_ms: i64, lines: &mut Vec<String>) {
        if self.total.count.is_multiple_of(self.sampling.max(1)) {
            self.latencies.push(latency_ms);
        }
        self.total.add(latency_ms, bytes);
        self.window.add(latency_ms, bytes);

        let elapsed_ms = now_ms - self.window_started_ms;
        if elapsed_ms < self.interval_ms {
            return;
        }

        if self.steady && self.total.count == self.window.count {
            lines.push("In steady state.".to_owned());
        }
        if !self.silent {
            let (records, megabytes, average) = self.window.rates(elapsed_ms);
            lines.push(format!(
                "{} records sent, {} records/sec ({} MB/sec), {} ms avg latency, {}.0 ms max \
                 latency.",
                self.window.count,
                decimal(records, 1),
                decimal(megabytes, 2),
                decimal(average, 1),
                self.window.max_latency_ms
            ));
        }

        self.window = Sum::default();
        self.window_started_ms = now_ms;
    }

    /// The number of acknowledged records and their total bytes.
    pub fn sent(&self) -> (u64, u64) {
        (self.total.count, self.total.bytes)
    }

    /// The final summary line.
    pub fn summary(&mut self, now_ms: i64) -> String {
        let (records, megabytes, average) = self.total.rates(now_ms - self.started_ms);
        self.latencies.sort_unstable();
        // Returns the latency at a percentile given in thousandths, such as 999 for p99.9.
        let percentile = |part: usize| {
            let index = self.latencies.len() * part / 1000;
            self.latencies.get(index).copied().unwrap_or_default()
        };
        format!(
            "{}{} records sent, {} records/sec ({} MB/sec), {} ms avg latency, {}.00 ms max \
             latency, {} ms 50th, {} ms 95th, {} ms 99th, {} ms 99.9th.",
            self.total.count,
            if self.steady { " steady state" } else { "" },
            decimal(records, 6),
            decimal(megabytes, 2),
            decimal(average, 2),
            self.total.max_latency_ms,
            percentile(500),
            percentile(950),
            percentile(990),
            percentile(999)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_as_the_reference_writes_them() {
        let mut stats = Stats::new(1000, 5000, false, 0);
        let mut lines = Vec::new();
        for latency in 0..999 {
            stats.record(latency, 100, 1000, &mut lines);
        }
        assert!(lines.is_empty());

        stats.record(2000, 100, 5000, &mut lines);
        assert_eq!(
            lines,
            ["1000 records sent, 200.0 records/sec (0.02 MB/sec), 500.5 ms avg latency, 2000.0 \
                 ms max latency."]
        );
        assert_eq!(
            stats.summary(10_000),
            "1000 records sent, 100.000000 records/sec (0.01 MB/sec), 500.50 ms avg latency, \
             2000.00 ms max latency, 500 ms 50th, 950 ms 95th, 990 ms 99th, 2000 ms 99.9th."
        );
    }
}
