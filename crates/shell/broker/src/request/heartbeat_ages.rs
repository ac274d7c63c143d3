//! How long each broker has gone without a heartbeat at this controller.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::NodeId;
use headwater_runtime::sync::lock;

/// The time since each broker's last heartbeat. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct HeartbeatAges(Arc<Mutex<BTreeMap<NodeId, HeartbeatAge>>>);

#[derive(Debug, Default)]
struct HeartbeatAge {
    pending_heartbeats: usize,
    duration: Duration,
}

/// A guard for a heartbeat that awaits its response. The broker cannot send the next one meanwhile,
/// so its failover timeout is paused until this is dropped.
pub(crate) struct PendingHeartbeat {
    heartbeat_ages: HeartbeatAges,
    broker: NodeId,
}

impl HeartbeatAges {
    /// Records a heartbeat from `broker`, which resets its time without heartbeats.
    pub(crate) fn heartbeat(&self, broker: NodeId) -> PendingHeartbeat {
        let mut heartbeat_ages = lock(&self.0);
        let age = heartbeat_ages.entry(broker).or_default();
        *age = HeartbeatAge {
            pending_heartbeats: age.pending_heartbeats + 1,
            duration: Duration::ZERO,
        };
        PendingHeartbeat { heartbeat_ages: self.clone(), broker }
    }

    /// Adds `elapsed` to the time since `broker` last sent a heartbeat, and returns the total.
    pub(crate) fn advance(&self, broker: NodeId, elapsed: Duration) -> Duration {
        let mut heartbeat_ages = lock(&self.0);
        let age = heartbeat_ages.entry(broker).or_default();
        if age.pending_heartbeats == 0 {
            age.duration += elapsed;
        }
        age.duration
    }

    /// Restarts the failover timeout of every broker.
    pub(crate) fn reset(&self) {
        lock(&self.0).retain(|_, age| age.pending_heartbeats > 0);
    }
}

impl Drop for PendingHeartbeat {
    fn drop(&mut self) {
        let mut heartbeat_ages = lock(&self.heartbeat_ages.0);
        match heartbeat_ages.get_mut(&self.broker) {
            Some(age) if age.pending_heartbeats > 1 => age.pending_heartbeats -= 1,
            _ => {
                heartbeat_ages.remove(&self.broker);
            }
        }
    }
}
