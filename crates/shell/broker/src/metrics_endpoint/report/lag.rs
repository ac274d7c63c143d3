//! Consumer group lag metrics, with the metric names of `kafka_exporter`: the number of records
//! after a group's committed offset, and how long the first of them has waited.

use std::io;

use super::text::Kind;
use super::{Observed, ReportWriter, Sink};
use crate::metrics_endpoint::consumer_lag::Lag;

/// A lag metric family's name, help text, and value at a wall-clock time.
type Family = (&'static str, &'static str, fn(&Lag, i64) -> Option<f64>);

const FAMILIES: &[Family] = &[
    ("kafka_consumergroup_current_offset", "Offset that a group has committed.", |lag, _| {
        Some(lag.committed.0 as f64)
    }),
    ("kafka_consumergroup_lag", "Records after the committed offset.", |lag, _| {
        lag.records().map(|records| records as f64)
    }),
    (
        "kafka_consumergroup_lag_seconds",
        "Age of the record at the committed offset; 0 without one.",
        Lag::seconds,
    ),
];

/// Writes the consumer lag metrics.
pub(super) async fn write<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    observed: &Observed,
) -> io::Result<()> {
    let (lags, omitted) = observed.lag.read().await;
    let now_ms = observed.broker.runtime.wall_clock_ms();

    for (name, help, value) in FAMILIES {
        out.text.family(name, Kind::Gauge, help);
        for lag in &lags {
            let Some(value) = value(lag, now_ms) else { continue };
            let index = lag.partition.partition.0.to_string();
            let labels = [
                ("consumergroup", &*lag.group),
                ("topic", &lag.partition.topic),
                ("partition", &index),
            ];
            out.text.sample(name, &labels, value);
            out.flush().await?;
        }
    }

    const UNKNOWN: &str = "headwater_consumergroup_lag_unknown";
    let records = lags.iter().filter(|lag| lag.records().is_none()).count();
    let seconds = lags.iter().filter(|lag| lag.seconds(now_ms).is_none()).count();
    out.text.family(UNKNOWN, Kind::Gauge, "Committed offsets whose lag is not reported, by unit.");
    out.text.sample(UNKNOWN, &[("unit", "records")], omitted + records);
    out.text.sample(UNKNOWN, &[("unit", "seconds")], omitted + seconds);
    Ok(())
}
