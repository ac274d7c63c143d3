//! The counts of injected faults, with which a test checks that its application has met them.

use super::text::{Kind, Text};
use crate::broker::Broker;

pub(super) fn write(text: &mut Text, broker: &Broker) {
    const NAME: &str = "headwater_faults_injected_total";

    let faults = &broker.limits.faults;
    if faults.is_empty() {
        return;
    }

    text.family(NAME, Kind::Counter, "Faults that each rule of headwater.faults has injected.");
    for (rule, count) in faults.injected() {
        text.sample(NAME, &[("rule", rule)], count);
    }
}
