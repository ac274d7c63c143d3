//! Brokers that were not heard for `broker.session.timeout.ms` are fenced
//! (`ReplicationControlManager.maybeFenceOneStaleBroker`). One at a time: what the second one's partitions become
//! depends on the first one's being gone.
//!
//! Differs from Kafka: a broker whose process is known to have ended is fenced at once.

use headwater_base::NodeId;

use crate::decide::{Context, Decision};
use crate::sessions::Soft;
use crate::state::Controller;

/// The time of [`Controller::next_expiry_ms`] has come.
#[derive(Clone, Copy, Debug)]
pub struct FenceStaleBroker;

/// The process of a broker has ended. If that is wrong, its next heartbeat unfences it.
#[derive(Clone, Copy, Debug)]
pub struct FenceDeadBroker {
    /// The broker.
    pub broker: NodeId,
    /// The epoch of that process.
    pub epoch: i64,
}

impl Controller {
    /// Answers whether to ask again.
    pub(crate) fn fence_stale_broker(&self, context: &Context) -> Decision<bool> {
        let expired = self.sessions.first_expired(context.now_ms, self.config.session_timeout_ms());
        let Some((broker, epoch)) = expired else { return Decision::answer(false) };
        self.fence_dead_broker(FenceDeadBroker { broker, epoch }).map(|_| true)
    }

    /// Answers whether it was not fenced before.
    pub(crate) fn fence_dead_broker(
        &self,
        FenceDeadBroker { broker, epoch }: FenceDeadBroker,
    ) -> Decision<bool> {
        let mut records = Vec::new();
        // The end of an earlier incarnation means nothing.
        let unfenced = self.state.image.cluster.broker(broker).filter(|it| it.epoch == epoch && !it.fenced);
        if let Some(registration) = unfenced {
            self.fence(registration, &mut records);
        }
        let mut decision = Decision::records(records, unfenced.is_some());
        decision.soft.push(Soft::Gone { broker, epoch });
        decision
    }
}
