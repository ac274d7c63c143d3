//! Replication traffic to and from other brokers: counters and throttles
//! (`leader.replication.throttled.replicas`, `follower.replication.throttled.replicas`).

use std::sync::{Arc, Mutex};

use headwater_base::config::node::ReplicationQuotaValues;
use headwater_replica::{CopyRate, Quota};
use headwater_runtime::Runtime;
use headwater_runtime::metrics::Counter;
use headwater_runtime::sync::lock;

use crate::live_config::LiveConfig;

pub(crate) struct ReplicationTraffic {
    /// The byte counter and throttle for replication traffic that this broker sends to followers.
    pub(crate) sent: Direction,
    /// The replication traffic that this broker fetches as a follower, to which the follower
    /// throttle rate applies.
    pub(crate) received: Direction,
    /// Replicas that joined the ISR of a partition that this broker leads.
    pub(crate) isr_expands: Counter,
    /// The number of ISR shrinks.
    pub(crate) isr_shrinks: Counter,
}

/// The byte counter and the throttle for either inbound or outbound replication traffic.
pub(crate) struct Direction {
    runtime: Runtime,
    config: Arc<LiveConfig>,
    /// The total replication bytes transferred in this direction, whether throttled or not.
    pub(crate) bytes: Counter,
    throttled: Mutex<CopyRate>,
    rate: fn(&ReplicationQuotaValues) -> i64,
}

impl ReplicationTraffic {
    pub(crate) fn new(runtime: &Runtime, config: &Arc<LiveConfig>) -> Self {
        let direction = |rate| Direction {
            runtime: runtime.clone(),
            config: Arc::clone(config),
            bytes: Counter::default(),
            throttled: Mutex::default(),
            rate,
        };
        Self {
            sent: direction(|values| values.leader_rate),
            received: direction(|values| values.follower_rate),
            isr_expands: Counter::default(),
            isr_shrinks: Counter::default(),
        }
    }
}

impl Direction {
    /// Records replicated bytes. Throttled replicas in the ISR are never delayed, but count toward
    /// the rate.
    pub(crate) fn copied(&self, bytes: u64, is_throttled: bool) {
        self.bytes.add_shared(bytes);
        if is_throttled {
            let (quota, now_ms) = self.quota();
            lock(&self.throttled).record(bytes, quota, now_ms);
        }
    }

    /// Whether throttled replicas have exceeded the replication quota.
    pub(crate) fn is_exceeded(&self) -> bool {
        let (quota, now_ms) = self.quota();
        lock(&self.throttled).is_exceeded(quota, now_ms)
    }

    fn quota(&self) -> (Quota, i64) {
        let values = self.config.current().replication_quota();
        let quota = Quota {
            rate: (self.rate)(&values),
            windows: values.windows,
            window_ms: values.window_ms,
        };
        (quota, self.runtime.now().as_millis() as i64)
    }
}
