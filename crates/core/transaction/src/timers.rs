//! Deadlines, in monotonic milliseconds so that a wall-clock jump cannot abort a transaction.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Identifies a timer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimerKey {
    /// The timeout of an open transaction.
    Transaction(Arc<str>),
    /// The timer that resends the markers of a transaction that a previous coordinator prepared.
    Markers(Arc<str>),
    /// The deadline of the requests that wait for a transaction's markers.
    MarkerWait(Arc<str>),
    /// The periodic check for expired transactional ids.
    ExpiredIds,
}

/// All deadlines of a shard.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timers {
    by_key: BTreeMap<TimerKey, i64>,
    by_time: BTreeSet<(i64, TimerKey)>,
}

impl Timers {
    pub(crate) fn set(&mut self, key: TimerKey, at_ms: Option<i64>) {
        let before = match at_ms {
            Some(at_ms) => self.by_key.insert(key.clone(), at_ms),
            None => self.by_key.remove(&key),
        };
        if let Some(before) = before {
            self.by_time.remove(&(before, key.clone()));
        }
        if let Some(at_ms) = at_ms {
            self.by_time.insert((at_ms, key));
        }
        debug_assert_eq!(self.by_key.len(), self.by_time.len(), "each timer has one deadline");
    }

    pub(crate) fn first(&self) -> Option<&(i64, TimerKey)> {
        self.by_time.first()
    }
}
