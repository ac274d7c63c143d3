//! Records the reasons for recent group rebalances, which the Kafka protocol does not expose. The
//! metrics endpoint serves them at `/rebalances`.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};

use headwater_group::{EventKind, GroupEvent};
use headwater_runtime::Tick;
use headwater_runtime::metrics::text::{Format, Kind, Text};
use headwater_runtime::sync::lock;

const MAX_GROUPS: usize = 512;
const MAX_EVENTS_PER_GROUP: usize = 10;
/// The length limit in bytes for text in the rebalance log. Groups with a longer id are not
/// recorded, and longer rebalance reasons are truncated.
const MAX_TEXT_BYTES: usize = 400;

type Events = VecDeque<(Tick, String)>;

/// The latest rebalance-related events of the most recently rebalanced groups, using about 2 MB of
/// memory at most.
#[derive(Debug, Default)]
pub struct RebalanceLog(Mutex<BTreeMap<Arc<str>, Events>>);

impl RebalanceLog {
    /// Adds a group event to the group's recent history if it is a rebalance, or a member's
    /// eviction or departure, which can explain a rebalance.
    pub(super) fn record(&self, event: &GroupEvent, now: Tick) {
        let is_cause =
            matches!(event.kind, EventKind::Rebalance | EventKind::Evicted | EventKind::Left);
        if !is_cause || event.group.len() > MAX_TEXT_BYTES {
            return;
        }
        let mut groups = lock(&self.0);
        if groups.len() >= MAX_GROUPS && !groups.contains_key(&event.group) {
            let quietest =
                groups.iter().min_by_key(|(_, events)| events.back().map(|(time, _)| *time));
            if let Some(group) = quietest.map(|(group, _)| Arc::clone(group)) {
                groups.remove(&group);
            }
        }
        let events = groups.entry(Arc::clone(&event.group)).or_default();
        let reason = &event.reason[..event.reason.floor_char_boundary(MAX_TEXT_BYTES)];
        // Skip a duplicate event: a classic group's rebalance has the same time and reason as the
        // eviction that caused it.
        if events.back().is_some_and(|(time, last)| *time == now && last == reason) {
            return;
        }
        if events.len() == MAX_EVENTS_PER_GROUP {
            events.pop_front();
        }
        events.push_back((now, reason.to_owned()));
    }

    /// Formats the rebalance events in Prometheus' text format, oldest first within a group.
    #[must_use]
    pub fn report(&self, now: Tick, wall_clock_ms: i64) -> String {
        const NAME: &str = "headwater_group_rebalance_time_ms";
        let mut text = Text::new(Format::Plain);
        text.family(NAME, Kind::Gauge, "When a group rebalanced, and why.");
        for (group, events) in lock(&self.0).iter() {
            for (time, reason) in events {
                let time_ms = wall_clock_ms - now.since(*time).as_millis() as i64;
                text.sample(NAME, &[("group", group), ("reason", reason)], time_ms);
            }
        }
        text.take()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_log_is_bounded_and_forgets_the_quietest_group() {
        let log = RebalanceLog::default();
        let at = |ms: usize| Tick::default() + Duration::from_millis(ms as u64);
        let record = |group: &str, ms| {
            let kind = EventKind::Rebalance;
            let reason = "ä".repeat(MAX_TEXT_BYTES);
            log.record(
                &GroupEvent { kind, group: group.into(), generation: 1, eviction: None, reason },
                at(ms),
            );
        };
        record("quiet", 0);
        (1..=20).for_each(|ms| record("busy", ms));
        (1..MAX_GROUPS).for_each(|index| record(&format!("g{index}"), 30));
        let report = log.report(at(30), 1_030);
        let busy: Vec<_> = report.lines().filter(|line| line.contains("busy")).collect();
        assert_eq!(busy.len(), MAX_EVENTS_PER_GROUP);
        assert!(busy[9].ends_with(" 1020") && busy[9].len() < MAX_TEXT_BYTES + 100, "{}", busy[9]);
        assert!(!report.contains("quiet"));
    }
}
