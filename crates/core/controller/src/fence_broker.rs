//! Fences brokers that sent no heartbeat for `broker.session.timeout.ms`
//! (`ReplicationControlManager.maybeFenceOneStaleBroker`). One at a time, because the partition
//! changes for each broker depend on those for the previous one.
//!
//! Differs from Kafka: a broker whose process appears to have exited is fenced immediately. The
//! detection can be wrong, so unclean elections for its partitions still wait until its session
//! would have expired.

use headwater_base::NodeId;
use headwater_metadata::BrokerRegistration;

use crate::broker_heartbeat::fencing;
use crate::decision::{Context, Decision};
use crate::election::AvailabilityChange;
use crate::sessions::Soft;
use crate::state::Controller;

/// Fences a broker whose session has expired. Runs at [`Controller::next_expiry_ms`].
#[derive(Clone, Copy, Debug)]
pub struct FenceStaleBroker;

/// Fences a broker whose process appears to have exited. If it is alive, its next heartbeat
/// unfences it.
#[derive(Clone, Copy, Debug)]
pub struct FenceDeadBroker {
    pub broker: NodeId,
    /// The broker epoch of the process that exited.
    pub epoch: i64,
}

impl Controller {
    /// Handles one expired broker session. The result is whether to run the operation again.
    pub(crate) fn fence_stale_broker(&self, context: &Context) -> Decision<bool> {
        let now_ms = context.now_ms;
        let timeout_ms = self.config.session_timeout_ms();
        let mut records = Vec::new();
        let soft = if let Some((broker, epoch)) = self.sessions.first_expired(now_ms, timeout_ms) {
            if let Some(registration) = self.unfenced(broker, epoch) {
                self.leader_and_isr_updates(
                    &self.in_sync_on(broker),
                    AvailabilityChange::Unavailable(broker),
                    &mut records,
                );
                records.push(fencing(registration));
            }
            Soft::Gone { broker, epoch }
        } else if let Some(broker) = self.sessions.first_expired_presumption(now_ms, timeout_ms) {
            self.leader_and_isr_updates(
                &self.led_by(NodeId::NONE),
                AvailabilityChange::Unavailable(broker),
                &mut records,
            );
            Soft::PresumptionEnded { broker }
        } else {
            return Decision::answer(false);
        };
        let mut decision = Decision::records(records, true);
        decision.soft.push(soft);
        decision
    }

    /// Fences a broker whose process has exited. The result is true if this call fenced it.
    pub(crate) fn fence_dead_broker(
        &self,
        FenceDeadBroker { broker, epoch }: FenceDeadBroker,
    ) -> Decision<bool> {
        let mut records = Vec::new();
        let unfenced = self.unfenced(broker, epoch);
        if let Some(registration) = unfenced {
            self.clean_leader_and_isr_updates(
                &self.in_sync_on(broker),
                AvailabilityChange::Unavailable(broker),
                &mut records,
            );
            records.push(fencing(registration));
        }
        let mut decision = Decision::records(records, unfenced.is_some());
        decision.soft.push(if unfenced.is_some() {
            Soft::PresumedDead { broker, epoch }
        } else {
            Soft::Gone { broker, epoch }
        });
        decision
    }

    /// Returns the broker's registration if it is unfenced and has this broker epoch. The epoch
    /// check keeps the exit of an earlier broker process from fencing the current one.
    fn unfenced(&self, broker: NodeId, epoch: i64) -> Option<&BrokerRegistration> {
        let registration = self.state.image.cluster.broker(broker)?;
        (registration.epoch == epoch && !registration.fenced).then_some(registration)
    }
}
