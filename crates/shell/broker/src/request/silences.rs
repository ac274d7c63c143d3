//! How long each broker has gone without a heartbeat at this controller.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::NodeId;
use headwater_runtime::sync::lock;

/// The time since each broker's last heartbeat. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Silences(Arc<Mutex<BTreeMap<NodeId, Silence>>>);

#[derive(Debug, Default)]
struct Silence {
    pending_heartbeats: usize,
    duration: Duration,
}

/// A guard for a heartbeat that awaits its response. The broker cannot send the next one meanwhile, so its failover timeout is paused
/// until this is dropped.
pub(crate) struct PendingHeartbeat {
    silences: Silences,
    broker: NodeId,
}

impl Silences {
    /// Records a heartbeat from `broker`, which resets its time without heartbeats.
    pub(crate) fn heartbeat(&self, broker: NodeId) -> PendingHeartbeat {
        let mut silences = lock(&self.0);
        let silence = silences.entry(broker).or_default();
        *silence = Silence { pending_heartbeats: silence.pending_heartbeats + 1, duration: Duration::ZERO };
        PendingHeartbeat { silences: self.clone(), broker }
    }

    /// Adds `elapsed` to the time since `broker` last sent a heartbeat, and returns the total.
    pub(crate) fn advance(&self, broker: NodeId, elapsed: Duration) -> Duration {
        let mut silences = lock(&self.0);
        let silence = silences.entry(broker).or_default();
        if silence.pending_heartbeats == 0 {
            silence.duration += elapsed;
        }
        silence.duration
    }

    /// Gives every broker its full timeout again.
    pub(crate) fn reset(&self) {
        lock(&self.0).retain(|_, silence| silence.pending_heartbeats > 0);
    }
}

impl Drop for PendingHeartbeat {
    fn drop(&mut self) {
        let mut silences = lock(&self.silences.0);
        match silences.get_mut(&self.broker) {
            Some(silence) if silence.pending_heartbeats > 1 => silence.pending_heartbeats -= 1,
            _ => {
                silences.remove(&self.broker);
            }
        }
    }
}
