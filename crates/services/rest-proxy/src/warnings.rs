//! Counts the requests that succeed, although their effect is probably not the intended one.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use headwater_host::metrics_text::{Kind, Text};

/// The most names that are remembered as logged, for each warning.
const MAX_LOGGED: usize = 1_000;

pub(crate) const QUOTED_DECIMAL: &str = "an Avro decimal was sent as a string of digits, which is \
    read as its bytes and gives another number; send it without quotes";

#[derive(Default)]
struct Warning {
    count: AtomicU64,
    logged: Mutex<HashSet<String>>,
}

impl Warning {
    /// Counts an occurrence, and returns whether it is the first for the topic or group `name`.
    fn add(&self, name: &str) -> bool {
        self.count.fetch_add(1, Ordering::Relaxed);

        let mut logged = self.logged.lock().unwrap_or_else(PoisonError::into_inner);
        if logged.len() >= MAX_LOGGED {
            logged.clear();
        }
        !logged.contains(name) && logged.insert(name.to_owned())
    }
}

#[derive(Default)]
pub(crate) struct Warnings {
    ambiguous_decimals: Warning,
    lost_positions: Warning,
}

impl Warnings {
    pub(crate) fn of_ambiguous_decimal(&self, topic: &str) {
        if self.ambiguous_decimals.add(topic) {
            tracing::warn!(topic, "{QUOTED_DECIMAL}");
        }
    }

    pub(crate) fn of_lost_position(&self, group: &str) {
        if self.lost_positions.add(group) {
            tracing::warn!(
                group,
                "a consumer instance gave up a partition that has no committed offset, so the \
                 group continues at its end; set auto.offset.reset=earliest to get every record"
            );
        }
    }

    pub(crate) fn write_metrics(&self, text: &mut Text) {
        for (name, help, warning) in [
            (
                "headwater_rest_ambiguous_decimals_total",
                "Keys and values with an Avro decimal whose string of digits was read as bytes.",
                &self.ambiguous_decimals,
            ),
            (
                "headwater_rest_lost_positions_total",
                "Times that an instance with auto.offset.reset=latest gave up partitions without a \
                 committed offset.",
                &self.lost_positions,
            ),
        ] {
            text.single(name, Kind::Counter, help, warning.count.load(Ordering::Relaxed));
        }
    }
}
