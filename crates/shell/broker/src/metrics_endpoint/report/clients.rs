//! The metrics that clients have pushed to this broker (KIP-714).

use std::collections::BTreeMap;
use std::io;

use super::text::Kind;
use super::{ReportWriter, Sink};
use crate::broker::Broker;

const PUSH_AGE: &str = "headwater_client_push_age_seconds";

pub(super) async fn write(
    out: &mut ReportWriter<'_, impl Sink>,
    broker: &Broker,
) -> io::Result<()> {
    let Some(metrics) = &broker.client_metrics else { return Ok(()) };
    let now_ms = broker.runtime.now().as_millis();
    let reports = metrics.registry().reports(now_ms);
    let dropped = metrics.registry().dropped_points();

    out.text.single(
        "headwater_client_metrics_dropped_total",
        Kind::Counter,
        "Data points of clients that were invalid or beyond a limit.",
        dropped,
    );

    // The samples of one metric must be adjacent.
    let mut families: BTreeMap<_, Vec<_>> = BTreeMap::new();
    out.text.family(PUSH_AGE, Kind::Gauge, "Time since a client last pushed its metrics.");
    for report in &reports {
        let labels: Vec<_> = pairs(&report.identity).chain(pairs(&report.attributes)).collect();
        out.text.sample(
            PUSH_AGE,
            &labels,
            now_ms.saturating_sub(report.pushed_ms) as f64 / 1_000.0,
        );
        out.flush().await?;

        for (series, value) in &report.values {
            let family = families.entry((&series.name, series.is_counter())).or_default();
            family.push((&report.identity, &series.labels, *value));
        }
    }

    for ((name, is_counter), samples) in families {
        let kind = if is_counter { Kind::Counter } else { Kind::Gauge };
        out.text.family(name, kind, "A metric that clients push.");

        for (identity, own, value) in samples {
            let labels: Vec<_> = pairs(identity).chain(pairs(own)).collect();
            out.text.sample(name, &labels, value);
            out.flush().await?;
        }
    }
    Ok(())
}

fn pairs(labels: &[(impl AsRef<str>, String)]) -> impl Iterator<Item = (&str, &str)> {
    labels.iter().map(|(key, value)| (key.as_ref(), value.as_str()))
}
