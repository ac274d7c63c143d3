//! The context in which a coordinator handles an operation: time, randomness, configuration and
//! cluster metadata.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_metadata::Image;

/// The current time, the configuration and the cluster metadata.
#[derive(Debug)]
pub struct Context<'a, C> {
    /// Monotonic time in milliseconds, for deadlines.
    pub now_ms: i64,
    /// Wall-clock time in milliseconds, for timestamps in records.
    pub wall_ms: i64,
    /// A fresh random number from which the coordinator operation can generate ids.
    pub random: u128,
    /// The coordinator's configuration.
    pub config: &'a C,
    /// The cluster metadata.
    pub image: &'a Image,
}

impl<C> Context<'_, C> {
    /// Milliseconds since a wall-clock timestamp from the log. A future timestamp gives `i64::MAX`:
    /// the clock was set back or another node's was ahead, and a wait would otherwise be extended
    /// by the whole skew.
    #[must_use]
    pub fn since_ms(&self, then_wall_ms: i64) -> i64 {
        let since_ms = self.wall_ms.saturating_sub(then_wall_ms);
        if since_ms < 0 { i64::MAX } else { since_ms }
    }
}

/// The topics affected by a metadata update.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChangedTopics {
    /// Topics that were created or deleted, or whose partitions or replicas changed.
    pub names: BTreeSet<Arc<str>>,
    /// At least one topic was created.
    pub created: bool,
    /// At least one topic was deleted. It may have been recreated under the same name.
    pub deleted: bool,
}

impl ChangedTopics {
    /// Merges in the topic changes of a later metadata update.
    pub fn extend(&mut self, later: ChangedTopics) {
        self.names.extend(later.names);
        self.created |= later.created;
        self.deleted |= later.deleted;
    }
}
