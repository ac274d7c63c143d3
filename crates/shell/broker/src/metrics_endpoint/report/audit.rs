//! Metrics for the audit log's queued and omitted events.

use super::text::{Kind, Text};
use crate::broker::Broker;

pub(super) fn write(text: &mut Text, broker: &Broker) {
    let Some(totals) = broker.audit.as_ref().map(|log| log.buffer().totals()) else { return };
    let help = "Audit events that exceeded a limit and were only counted.";
    text.single("headwater_audit_omitted_events_total", Kind::Counter, help, totals.omitted);
    text.single(
        "headwater_audit_queued_events",
        Kind::Gauge,
        "Audit events that are not written yet.",
        totals.queued,
    );
}
