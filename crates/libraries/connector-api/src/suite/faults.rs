//! Conformance checks for a sink connector whose destination is slow, rate-limits requests, or
//! fails in the middle of a `put`.

use std::ops::Range;
use std::time::{Duration, Instant};

use super::{PATIENCE, SinkFixture, check_settings, context, sink_record, stored};
use crate::{Properties, PutContext, SinkConnector};

/// Decides which requests a mock destination refuses.
#[derive(Clone, Debug, Default)]
pub struct Faults {
    requests: usize,
    /// The sequence numbers of the requests to which the mock responds with HTTP 503.
    outage: Range<usize>,
    is_rate_limited: bool,
}

impl Faults {
    /// Counts a write request. Returns the HTTP status with which to refuse it, if any.
    pub fn next_status(&mut self) -> Option<u16> {
        self.requests += 1;
        let is_throttled = self.is_rate_limited && self.requests.is_multiple_of(2);
        self.outage.contains(&self.requests).then_some(503).or(is_throttled.then_some(429))
    }
}

/// A sink test fixture whose mock destination can inject faults. Its connector settings must limit
/// a request to at most 30 records.
pub trait FaultySinkFixture: SinkFixture {
    /// Sets the faults that the mock destination system injects into the sink's writes.
    fn set_faults(&mut self, faults: Faults);
}

/// Injects faults into a sink's destination. Checks that the sink returns within its time limit,
/// reports exactly the records that it has stored, and writes none of them again.
pub async fn check_sink_under_faults(
    connector: &dyn SinkConnector,
    fixture: &mut impl FaultySinkFixture,
) {
    let properties = check_settings(connector, fixture.properties()).await;
    let rate_limit = Faults { is_rate_limited: true, ..Faults::default() };
    let outage = Faults { outage: 3..20, ..Faults::default() };
    let mut expected = Vec::new();
    for (faults, ids) in [(Faults::default(), 1..101), (rate_limit, 101..201), (outage, 201..301)] {
        fixture.set_faults(faults);
        deliver(connector, &properties, fixture, ids, &mut expected).await;
    }
}

/// Writes test records to a sink task as the worker does, including one invalid record, and
/// compares the destination with `expected` after each `put`.
async fn deliver(
    connector: &dyn SinkConnector,
    properties: &Properties,
    fixture: &mut impl SinkFixture,
    ids: Range<u64>,
    expected: &mut Vec<u64>,
) {
    let bad_id = fixture.bad_record().map(|_| ids.start + 70);
    let record = |id| {
        fixture.bad_record().filter(|_| Some(id) == bad_id).unwrap_or_else(|| fixture.record(id))
    };
    let records = Vec::from_iter(ids.map(|id| sink_record(record(id), id)));

    let start = async || connector.start(properties, context()).await.expect("a task starts");
    let mut task = start().await;
    let mut rest = records.as_slice();
    let mut reported = Vec::new();
    let deadline = Instant::now() + PATIENCE;

    while !rest.is_empty() {
        assert!(
            Instant::now() < deadline,
            "the sink makes progress; {} records are left",
            rest.len()
        );

        // A time budget of zero simulates a slow destination.
        let mut put = PutContext::new(true).with_budget(Duration::ZERO);
        let count = match task.put(rest, &mut put).await {
            Ok(_) if put.is_deferred() => put.acknowledged(),
            Ok(_) => rest.len(),
            Err(error) => {
                assert!(error.is_retriable(), "an outage is retriable: {error}");
                task = start().await;
                put.acknowledged()
            }
        };
        assert!(count < records.len(), "a put ends after its time budget");

        let ids = Vec::from_iter(rest[..count].iter().map(|record| record.offset.cast_unsigned()));
        reported.extend(put.iter().filter_map(|(index, _)| ids.get(index).copied()));
        expected.extend(ids.into_iter().filter(|id| Some(*id) != bad_id));
        assert_eq!(
            stored(fixture).await,
            *expected,
            "exactly the acknowledged items are stored, each once"
        );

        rest = &rest[count..];
    }

    assert_eq!(reported, Vec::from_iter(bad_id), "an outage makes no record bad");
}
