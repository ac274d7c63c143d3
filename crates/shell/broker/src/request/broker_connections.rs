//! Tracks which brokers are connected to this controller. A connection counts as a broker's from
//! its first accepted heartbeat.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_base::NodeId;
use headwater_runtime::sync::{lock, watch};

/// One process of a broker: its id and its epoch.
pub type Incarnation = (NodeId, i64);

/// The number of open connections per broker process. Cheap to clone.
#[derive(Clone, Debug)]
pub struct BrokerConnections(watch::Sender<BTreeMap<Incarnation, usize>>);

/// The brokers whose heartbeats have come over one connection. They count as connected until all
/// clones of this are dropped.
#[derive(Clone, Debug, Default)]
pub struct HeartbeatingBrokers(Arc<Mutex<BTreeMap<NodeId, ConnectionGuard>>>);

#[derive(Debug)]
struct ConnectionGuard {
    incarnation: Incarnation,
    connections: BrokerConnections,
}

impl Default for BrokerConnections {
    fn default() -> Self {
        Self(watch::channel(BTreeMap::new()).0)
    }
}

impl BrokerConnections {
    /// Counts a connection as belonging to a broker incarnation, after a heartbeat on it was
    /// accepted. `heard` records the brokers for which this connection is already counted.
    pub fn count(&self, heard: &HeartbeatingBrokers, incarnation: Incarnation) {
        let mut heard = lock(&heard.0);
        if heard.get(&incarnation.0).is_none_or(|known| known.incarnation != incarnation) {
            self.0.modify(|open| *open.entry(incarnation).or_default() += 1);
            heard.insert(incarnation.0, ConnectionGuard { incarnation, connections: self.clone() });
        }
    }

    /// The highest broker epoch among the open connections from `broker`.
    #[must_use]
    pub fn epoch_of(&self, broker: NodeId) -> Option<i64> {
        self.0.get().into_keys().filter(|(id, _)| *id == broker).map(|(_, epoch)| epoch).max()
    }

    /// Waits until a broker process is connected or disconnected, according to `is_connected`.
    pub async fn until(&self, incarnation: Incarnation, is_connected: bool) {
        // Ignore the result: waiting on the watch channel cannot fail, because `self` holds its
        // sender.
        let _ = self
            .0
            .subscribe()
            .wait_for(|open| open.contains_key(&incarnation) == is_connected)
            .await;
    }
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.connections.0.modify(|open| {
            if let Some(count @ 2..) = open.remove(&self.incarnation) {
                open.insert(self.incarnation, count - 1);
            }
        });
    }
}
