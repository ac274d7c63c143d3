//! The output lines of `kafka-consumer-perf-test`.

use super::RebalanceTimes;
use crate::console::Console;
use crate::java::{DateFormat, fixed4};

const MIB: f64 = 1024.0 * 1024.0;

/// The names of the columns.
pub(super) fn header(detailed: bool) -> String {
    let first = if detailed { "time, threadId" } else { "start.time, end.time" };
    format!(
        "{first}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, \
         fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec"
    )
}

/// The totals of the whole run.
pub(super) struct Totals {
    pub(super) records: i64,
    pub(super) bytes: i64,
    pub(super) begin_ms: i64,
    pub(super) end_ms: i64,
    /// The time spent without assigned partitions.
    pub(super) join_ms: i64,
}

impl Totals {
    pub(super) fn line(&self, format: &DateFormat) -> String {
        let records = self.records as f64;
        let megabytes = self.bytes as f64 / MIB;
        let elapsed_s = (self.end_ms - self.begin_ms) as f64 / 1000.0;
        let fetch_ms = self.end_ms - self.begin_ms - self.join_ms;
        let fetch_s = fetch_ms as f64 / 1000.0;
        let columns = [
            format.format(self.begin_ms),
            format.format(self.end_ms),
            fixed4(megabytes),
            fixed4(megabytes / elapsed_s),
            self.records.to_string(),
            fixed4(records / elapsed_s),
            self.join_ms.to_string(),
            fetch_ms.to_string(),
            fixed4(megabytes / fetch_s),
            fixed4(records / fetch_s),
        ];
        columns.join(", ")
    }
}

/// The time and totals at the last report.
#[derive(Default)]
pub(super) struct Progress {
    pub(super) begin_ms: i64,
    pub(super) records: i64,
    pub(super) bytes: i64,
}

impl Progress {
    /// The line for the interval since the last report. `join_ms` is the part of it spent without
    /// partitions.
    pub(super) fn line(
        &self,
        format: &DateFormat,
        records: i64,
        bytes: i64,
        now_ms: i64,
        join_ms: i64,
    ) -> String {
        let elapsed_ms = (now_ms - self.begin_ms) as f64;
        let megabytes = (bytes - self.bytes) as f64 / MIB;
        let count = (records - self.records) as f64;
        let fetch_ms = now_ms - self.begin_ms - join_ms;
        let per_second =
            |amount: f64| if fetch_ms <= 0 { 0.0 } else { 1000.0 * amount / fetch_ms as f64 };
        let columns = [
            format.format(now_ms),
            "0".to_owned(),
            fixed4(bytes as f64 / MIB),
            fixed4(1000.0 * megabytes / elapsed_ms),
            records.to_string(),
            fixed4(count / elapsed_ms * 1000.0),
            join_ms.to_string(),
            fetch_ms.to_string(),
            fixed4(per_second(megabytes)),
            fixed4(per_second(count)),
        ];
        columns.join(", ")
    }
}

/// Metrics in the form of `ToolsUtils.printMetrics`.
pub(super) fn metrics(
    console: &mut Console,
    client_id: &str,
    records: i64,
    lag: Option<i64>,
    joins: &RebalanceTimes,
) {
    let assigned = joins.assigned.len() as f64;
    let all = [
        ("consumer-coordinator-metrics", "assigned-partitions", assigned),
        ("consumer-coordinator-metrics", "rebalance-total", joins.rebalances as f64),
        ("consumer-fetch-manager-metrics", "records-consumed-total", records as f64),
        (
            "consumer-fetch-manager-metrics",
            "records-lag-max",
            lag.map_or(f64::NAN, |lag| lag as f64),
        ),
    ];
    let names = all.map(|(group, name, _)| format!("{group}:{name}:{{client-id={client_id}}}"));
    let width = names.iter().map(String::len).max().unwrap_or_default();
    console.line(format!("\n{:width$}   Value", "Metric Name"));
    for (name, (_, _, value)) in names.iter().zip(all) {
        console.line(format!("{name:width$} : {value:.3}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_as_the_reference_prints_them() {
        let format = DateFormat::new("'t'").expect("a pattern");
        let totals =
            Totals { records: 2000, bytes: 1 << 20, begin_ms: 1000, end_ms: 3000, join_ms: 1000 };
        assert_eq!(
            totals.line(&format),
            "t, t, 1.0000, 0.5000, 2000, 1000.0000, 1000, 1000, 1.0000, 2000.0000"
        );
        let progress = Progress { begin_ms: 1000, records: 1000, bytes: 0 };
        let line = progress.line(&format, 2000, 1 << 20, 3000, 1000);
        assert_eq!(line, "t, 0, 1.0000, 0.5000, 2000, 500.0000, 1000, 1000, 1.0000, 1000.0000");
        let empty = Totals { records: 0, bytes: 0, begin_ms: 0, end_ms: 0, join_ms: 0 };
        assert_eq!(empty.line(&format), "t, t, 0.0000, NaN, 0, NaN, 0, 0, NaN, NaN");
    }
}
