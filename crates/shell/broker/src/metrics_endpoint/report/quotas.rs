//! The usage and throttle times of clients with quotas.

use headwater_quota::QuotaKind;

use super::text::{Kind, Text};
use crate::broker::Broker;
use crate::client_quotas::QuotaUsage;

/// A metric family's name, help text and value function.
type Family = (&'static str, &'static str, fn(QuotaKind, QuotaUsage) -> Option<f64>);

const FAMILIES: &[Family] = &[
    ("kafka_server_quota_byte_rate", "Bytes a second of clients with a quota.", |kind, it| {
        (kind != QuotaKind::Request).then_some(it.rate)
    }),
    (
        "kafka_server_quota_request_time",
        "Percent of a thread that clients with a quota use.",
        |kind, it| (kind == QuotaKind::Request).then_some(it.rate),
    ),
    (
        "kafka_server_quota_throttle_time",
        "Milliseconds that such clients were told to wait, on average.",
        |_, it| Some(it.throttle_time_ms),
    ),
];

/// Writes the quota metrics, if any client has a quota.
pub(super) fn write(text: &mut Text, broker: &Broker) {
    let measured = broker.client_quotas.measured(broker.runtime.now());
    if measured.is_empty() {
        return;
    }
    for (name, help, value) in FAMILIES {
        text.family(name, Kind::Gauge, help);
        for (kind, user, client_id, it) in &measured {
            let Some(value) = value(*kind, *it) else { continue };
            let labels = [("resource", kind.name()), ("user", user), ("clientId", client_id)];
            let labels: Vec<_> = labels.into_iter().filter(|(_, text)| !text.is_empty()).collect();
            text.sample(name, &labels, value);
        }
    }
}
