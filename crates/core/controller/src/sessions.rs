//! Broker liveness (`BrokerHeartbeatManager`, `BrokerHeartbeatTracker`). Not replicated: a new
//! controller gives every unfenced broker a full session, and presumes every fenced one dead for
//! one session timeout.

use std::collections::BTreeMap;

use headwater_base::{NodeId, Offset, PlantedBug, planted};
use headwater_metadata::Image;
use headwater_quota::TokenBucket;

/// A change to the controller's unreplicated, in-memory state, such as broker sessions. The caller
/// applies it after the operation's metadata records.
#[derive(Clone, Debug, PartialEq)]
pub enum Soft {
    /// A broker contacted the controller, which renews its session.
    Contact {
        /// The id of the broker that contacted the controller.
        broker: NodeId,
        /// The broker epoch.
        epoch: i64,
        /// The metadata offset that the broker has replayed.
        metadata_offset: i64,
        /// The monotonic time at which the broker contacted the controller.
        now_ms: i64,
    },
    /// A broker has entered controlled shutdown. It may stop once the other brokers have replayed
    /// the metadata log up to the offset that the controller has applied at this point.
    ControlledShutdown {
        /// The id of the broker that is shutting down.
        broker: NodeId,
    },
    /// Ends a broker's heartbeat session with the controller.
    Gone {
        /// The id of the broker whose session has ended.
        broker: NodeId,
        /// The broker epoch.
        epoch: i64,
    },
    /// A broker's process appears to have exited. Its session ends now, but unclean leader
    /// elections are delayed until the session would have timed out.
    PresumedDead {
        /// The id of the broker that is presumed dead.
        broker: NodeId,
        /// The broker epoch.
        epoch: i64,
    },
    /// Stops treating a broker that was fenced before its session timeout as presumed dead, because
    /// it is back or the timeout has now passed.
    PresumptionEnded {
        /// The id of the broker that is no longer presumed dead.
        broker: NodeId,
    },
    /// Updates a client's controller mutation quota after it created or deleted partitions.
    PartitionsCounted {
        /// The user and client id that share the quota; each is empty if the quota does not depend
        /// on it.
        shared_by: (String, String),
        /// The token bucket after the controller mutation was charged to it, and the mutation
        /// quota.
        left: (TokenBucket, f64),
        /// The monotonic time of the partition mutation that is charged to the controller mutation
        /// quota.
        now_ms: i64,
    },
}

/// The heartbeat state of a broker, which the active controller keeps in memory and does not write
/// to the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Liveness {
    /// This controller has had a heartbeat from the current incarnation.
    was_heard: bool,
    metadata_offset: i64,
    controlled_shutdown_offset: Option<Offset>,
}

const UNHEARD: Liveness =
    Liveness { was_heard: false, metadata_offset: -1, controlled_shutdown_offset: None };

/// The controller's broker liveness state: when each broker and epoch last made contact, and how
/// far each broker has replayed the metadata log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    contacts: BTreeMap<(NodeId, i64), i64>,
    brokers: BTreeMap<NodeId, Liveness>,
    /// The time of the last contact with each broker that was fenced as presumably dead before its
    /// session expired.
    presumed_dead: BTreeMap<NodeId, i64>,
}

impl Sessions {
    /// Initializes the broker sessions when a controller becomes active. Each unfenced broker gets
    /// a session that starts at `now_ms`.
    pub(crate) fn begin(image: &Image, planted: PlantedBug, now_ms: i64) -> Self {
        let mut sessions = Self::default();
        for broker in image.cluster.brokers() {
            sessions.registered(broker.id);
            planted!(planted, FailoverWithoutSessions, continue);
            if broker.fenced {
                sessions.presumed_dead.insert(broker.id, now_ms);
            } else {
                sessions.heard(broker.id, broker.epoch, now_ms);
            }
        }
        sessions
    }

    pub(crate) fn registered(&mut self, broker: NodeId) {
        self.brokers.insert(broker, UNHEARD);
    }

    pub(crate) fn heard(&mut self, broker: NodeId, epoch: i64, now_ms: i64) {
        self.contacts.insert((broker, epoch), now_ms);
    }

    pub(crate) fn apply(&mut self, soft: &Soft, last_applied: Offset) {
        match soft {
            Soft::Contact { broker, epoch, metadata_offset, now_ms } => {
                self.heard(*broker, *epoch, *now_ms);
                let liveness = self.brokers.entry(*broker).or_insert(UNHEARD);
                (liveness.was_heard, liveness.metadata_offset) = (true, *metadata_offset);
            }
            Soft::ControlledShutdown { broker } => {
                let liveness = self.brokers.entry(*broker).or_insert(UNHEARD);
                liveness.controlled_shutdown_offset.get_or_insert(last_applied);
            }
            Soft::Gone { broker, epoch } => {
                self.end(*broker, *epoch);
            }
            Soft::PresumedDead { broker, epoch } => {
                let heard_ms = self.end(*broker, *epoch);
                self.presumed_dead.extend(heard_ms.map(|heard_ms| (*broker, heard_ms)));
            }
            Soft::PresumptionEnded { broker } => {
                self.presumed_dead.remove(broker);
            }
            // Ignore mutation quota usage here: it does not affect broker sessions, and
            // `MutationQuotas` applies it.
            Soft::PartitionsCounted { .. } => {}
        }
    }

    /// Ends a broker's session. Returns the time of its last contact.
    fn end(&mut self, broker: NodeId, epoch: i64) -> Option<i64> {
        let heard_ms = self.contacts.remove(&(broker, epoch));
        // Reset the broker's liveness state only if it has no other session, which could belong to
        // a later incarnation.
        if self.contacts.keys().all(|(other, _)| *other != broker) {
            self.brokers.insert(broker, UNHEARD);
        }
        heard_ms
    }

    pub(crate) fn is_valid(
        &self,
        broker: NodeId,
        epoch: i64,
        now_ms: i64,
        timeout_ms: i64,
    ) -> bool {
        self.contacts
            .get(&(broker, epoch))
            .is_some_and(|heard| heard.saturating_add(timeout_ms) >= now_ms)
    }

    pub(crate) fn first_expired(&self, now_ms: i64, timeout_ms: i64) -> Option<(NodeId, i64)> {
        let expired = |heard: i64| heard.saturating_add(timeout_ms) < now_ms;
        self.contacts.iter().find(|(_, heard)| expired(**heard)).map(|(key, _)| *key)
    }

    pub(crate) fn next_expiry_ms(&self, timeout_ms: i64) -> Option<i64> {
        let oldest = self.contacts.values().chain(self.presumed_dead.values()).min();
        // Add 1 ms, because a broker session expires only after its full timeout has passed.
        oldest.map(|heard| heard.saturating_add(timeout_ms).saturating_add(1))
    }

    pub(crate) fn first_expired_presumption(&self, now_ms: i64, timeout_ms: i64) -> Option<NodeId> {
        let expired =
            self.presumed_dead.iter().find(|(_, heard)| heard.saturating_add(timeout_ms) < now_ms);
        expired.map(|(broker, _)| *broker)
    }

    pub(crate) fn is_presumed_dead(&self, broker: NodeId) -> bool {
        self.presumed_dead.contains_key(&broker)
    }

    pub(crate) fn was_heard(&self, broker: NodeId) -> bool {
        self.brokers.get(&broker).is_some_and(|liveness| liveness.was_heard)
    }

    pub(crate) fn metadata_offset(&self, broker: NodeId) -> i64 {
        self.brokers.get(&broker).unwrap_or(&UNHEARD).metadata_offset
    }

    pub(crate) fn controlled_shutdown_offset(&self, broker: NodeId) -> Option<Offset> {
        self.brokers.get(&broker).unwrap_or(&UNHEARD).controlled_shutdown_offset
    }
}
