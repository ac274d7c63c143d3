//! Metrics of the group coordinators.

use std::collections::BTreeMap;
use std::sync::Mutex;

use headwater_group::{EventKind, GroupEvent};
use headwater_runtime::sync::lock;

use super::rebalance_log::RebalanceLog;
use crate::metrics::Counter;

/// Event counts by group protocol, event kind, and exceeded limit.
pub type EventCounts = BTreeMap<(&'static str, &'static str, &'static str), u64>;

/// Counts of all group coordinators of a node since its start.
#[derive(Debug, Default)]
pub struct GroupMetrics {
    /// A log of recent group rebalances and their reasons.
    pub rebalance_log: RebalanceLog,
    /// Offsets that were committed.
    pub offset_commits: Counter,
    /// Offsets that were deleted by request.
    pub offset_deletions: Counter,
    /// Offsets that expired.
    pub offset_expirations: Counter,
    /// Completed rebalances of classic groups.
    pub classic_rebalances: Counter,
    /// The number of streams group rebalances, counted as group epoch bumps.
    pub streams_rebalances: Counter,
    /// The number of consumer group rebalances, counted as group epoch bumps.
    pub consumer_rebalances: Counter,
    events: Mutex<EventCounts>,
}

impl GroupMetrics {
    /// Counts a group event.
    pub(super) fn event(&self, protocol: &'static str, event: &GroupEvent) {
        match (protocol, event.kind) {
            ("classic", EventKind::Stable) => self.classic_rebalances.add_shared(1),
            ("streams", EventKind::Rebalance) => self.streams_rebalances.add_shared(1),
            ("consumer", EventKind::Rebalance) => self.consumer_rebalances.add_shared(1),
            _ => {}
        }
        *lock(&self.events).entry((protocol, event.kind.name(), event.limit())).or_default() += 1;
    }

    /// Returns the cumulative counts of group coordinator events.
    #[must_use]
    pub fn events(&self) -> EventCounts {
        lock(&self.events).clone()
    }
}

/// The current numbers of groups and offsets on a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupCounts {
    /// Groups by protocol and state.
    pub groups: BTreeMap<(&'static str, &'static str), usize>,
    /// The number of committed offsets that this node's group coordinators store.
    pub offsets: usize,
}
