//! BrokerHeartbeat, key 63 (`ReplicationControlManager.processBrokerHeartbeat`,
//! `BrokerHeartbeatManager`).
//!
//! | state | the broker wants | next |
//! |---|---|---|
//! | fenced | to shut down | shutdown now |
//! | fenced | to be unfenced, and has replayed its registration | unfenced |
//! | fenced | anything else | fenced |
//! | unfenced | to be fenced and to shut down | shutdown now |
//! | unfenced | to be fenced | fenced |
//! | unfenced | to shut down, and leads partitions | controlled shutdown |
//! | unfenced | to shut down, and leads nothing | shutdown now |
//! | unfenced | nothing | unfenced |
//! | controlled shutdown | (leads partitions, or others have not replayed that it does not) | controlled shutdown |
//! | controlled shutdown | (otherwise) | shutdown now |
//!
//! A broker that is told to shut down now is also fenced. Heartbeats that change nothing write no
//! metadata records.
//!
//! Differs from Kafka:
//! - Controlled shutdown is read from the broker's registration, so that it survives a controller
//!   failover.
//! - "Shutdown now" ends the broker's session.
//! - The failure of a broker's last directory writes no registration change (Kafka writes a no-op
//!   one at each heartbeat).
//! - A replica in a failed directory is not an eligible leader replica.

use headwater_base::{ErrorCode, NodeId, Offset, Uuid};
use headwater_metadata::BrokerRegistration;
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::broker_registration_change_record::BrokerRegistrationChangeRecord;

use crate::decision::{Context, Decision};
use crate::election::AvailabilityChange;
use crate::error::ApiError;
use crate::sessions::Soft;
use crate::state::Controller;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ControlState {
    Fenced,
    Unfenced,
    ControlledShutdown,
    ShutdownNow,
}

impl ControlState {
    const fn of(broker: &BrokerRegistration) -> Self {
        if broker.fenced {
            ControlState::Fenced
        } else if broker.in_controlled_shutdown {
            ControlState::ControlledShutdown
        } else {
            ControlState::Unfenced
        }
    }

    const fn is_fenced(self) -> bool {
        matches!(self, ControlState::Fenced | ControlState::ShutdownNow)
    }
}

impl Controller {
    /// The registration of a broker, or STALE_BROKER_EPOCH if it has none with this epoch.
    pub(crate) fn broker_of_epoch(
        &self,
        broker: i32,
        epoch: i64,
    ) -> Result<&BrokerRegistration, ApiError> {
        let stale = |message| Err(ApiError::new(ErrorCode::StaleBrokerEpoch, message));
        match self.state.image.cluster.broker(NodeId(broker)) {
            None => stale(format!("No broker registration found for broker id {broker}")),
            Some(registration) if registration.epoch != epoch => stale(format!(
                "Expected broker epoch {}, but got broker epoch {epoch}",
                registration.epoch
            )),
            Some(registration) => Ok(registration),
        }
    }

    pub(crate) fn broker_heartbeat(
        &self,
        context: &Context,
        request: &BrokerHeartbeatRequest,
    ) -> Decision<BrokerHeartbeatResponse> {
        let broker = match self.broker_of_epoch(request.broker_id, request.broker_epoch) {
            Ok(broker) => broker,
            Err(error) => {
                let error_code = error.code.code();
                return Decision::answer(BrokerHeartbeatResponse {
                    error_code,
                    ..Default::default()
                });
            }
        };

        let registered_at =
            self.state.registered_at.get(&broker.id).copied().unwrap_or(Offset::ZERO);
        let caught_up = request.current_metadata_offset >= registered_at.0;
        let next = self.next_state(broker, request, caught_up);

        let mut records = Vec::new();
        // Repeat the transition to controlled shutdown if the broker still leads partitions: the
        // previous controller may have failed partway through moving them.
        if ControlState::of(broker) != next
            || (next == ControlState::ControlledShutdown && self.has_leaderships(broker.id))
        {
            self.enter(broker, next, &mut records);
        } else if next == ControlState::Unfenced && !self.sessions.was_heard(broker.id) {
            // This heartbeat shows that the broker is alive, so remove fenced brokers from the ISRs
            // that it is in. They had stayed only because no other ISR member was known to be
            // alive.
            let places = self.in_sync_with_inactive(broker.id);
            self.leader_and_isr_updates(
                &places,
                AvailabilityChange::Unfenced(broker.id),
                &mut records,
            );
        }

        self.mark_directories_offline(broker, &request.offline_log_dirs, &mut records);
        self.update_cordoned_directories(
            broker,
            request.cordoned_log_dirs.as_deref(),
            &mut records,
        );

        let mut decision = Decision::records(
            records,
            BrokerHeartbeatResponse {
                throttle_time_ms: 0,
                error_code: ErrorCode::None.code(),
                is_caught_up: caught_up,
                is_fenced: next.is_fenced(),
                should_shut_down: next == ControlState::ShutdownNow,
            },
        );
        if next == ControlState::ShutdownNow {
            decision.soft.push(Soft::Gone { broker: broker.id, epoch: broker.epoch });
        } else {
            decision.soft.push(Soft::Contact {
                broker: broker.id,
                epoch: broker.epoch,
                metadata_offset: request.current_metadata_offset,
                now_ms: context.now_ms,
            });
        }

        if next == ControlState::Unfenced && self.sessions.is_presumed_dead(broker.id) {
            decision.soft.push(Soft::PresumptionEnded { broker: broker.id });
        }
        if next == ControlState::ControlledShutdown {
            decision.soft.push(Soft::ControlledShutdown { broker: broker.id });
        }

        decision
    }

    fn next_state(
        &self,
        broker: &BrokerRegistration,
        request: &BrokerHeartbeatRequest,
        caught_up: bool,
    ) -> ControlState {
        use ControlState::{ControlledShutdown, Fenced, ShutdownNow, Unfenced};
        match ControlState::of(broker) {
            Fenced if request.want_shut_down => ShutdownNow,
            Fenced if !request.want_fence && caught_up => Unfenced,
            Fenced => Fenced,
            Unfenced if request.want_fence && request.want_shut_down => ShutdownNow,
            Unfenced if request.want_fence => Fenced,
            Unfenced if request.want_shut_down && self.has_leaderships(broker.id) => {
                ControlledShutdown
            }
            Unfenced if request.want_shut_down => ShutdownNow,
            Unfenced => Unfenced,
            ControlledShutdown if self.has_leaderships(broker.id) => ControlledShutdown,
            ControlledShutdown if self.others_know_shutdown_of(broker.id) => ShutdownNow,
            ControlledShutdown | ShutdownNow => ControlledShutdown,
        }
    }

    /// Whether all active brokers have replayed the records that moved this broker's leaderships.
    fn others_know_shutdown_of(&self, broker: NodeId) -> bool {
        let active = self.state.image.cluster.brokers().filter(|other| other.is_active());
        let lowest = active.map(|other| self.sessions.metadata_offset(other.id)).min();
        match (self.sessions.controlled_shutdown_offset(broker), lowest) {
            (Some(offset), Some(lowest)) => offset.0 <= lowest,
            _ => true,
        }
    }

    fn enter(
        &self,
        broker: &BrokerRegistration,
        next: ControlState,
        records: &mut Vec<MetadataRecord>,
    ) {
        match next {
            ControlState::Fenced | ControlState::ShutdownNow => self.fence(broker, records),
            ControlState::Unfenced => {
                records.push(change(broker, |record| record.fenced = -1));
                let mut places =
                    [self.led_by(NodeId::NONE), self.in_sync_with_inactive(broker.id)].concat();
                places.sort_unstable();
                places.dedup();
                self.leader_and_isr_updates(
                    &places,
                    AvailabilityChange::Unfenced(broker.id),
                    records,
                );
            }
            ControlState::ControlledShutdown => {
                if !broker.in_controlled_shutdown {
                    records.push(change(broker, |record| record.in_controlled_shutdown = 1));
                }
                let movement = AvailabilityChange::Inactive(broker.id);
                self.leader_and_isr_updates(&self.in_sync_on(broker.id), movement, records);
            }
        }
    }

    /// Takes a broker out of leaderships and ISRs, and fences it.
    fn fence(&self, broker: &BrokerRegistration, records: &mut Vec<MetadataRecord>) {
        let movement = AvailabilityChange::Inactive(broker.id);
        self.leader_and_isr_updates(&self.in_sync_on(broker.id), movement, records);
        if !broker.fenced {
            records.push(fencing(broker));
        }
    }

    fn mark_directories_offline(
        &self,
        broker: &BrokerRegistration,
        offline: &[Uuid],
        records: &mut Vec<MetadataRecord>,
    ) {
        let gone: Vec<Uuid> = broker
            .directories
            .iter()
            .copied()
            .filter(|directory| offline.contains(directory))
            .collect();
        if gone.is_empty() {
            return;
        }

        let mut places = [self.in_sync_on(broker.id), self.eligible_on(broker.id)].concat();
        places.sort_unstable();
        places.retain(|(topic, index)| {
            let partition = self.state.image.topics.partition(*topic, *index);
            let directory = partition.and_then(|partition| partition.directory(broker.id));
            directory.is_some_and(|directory| gone.contains(&directory))
        });
        self.leader_and_isr_updates(&places, AvailabilityChange::Crashed(broker.id), records);

        let online: Vec<Uuid> = broker
            .directories
            .iter()
            .copied()
            .filter(|directory| !gone.contains(directory))
            .collect();
        // Skip the registration change if all log directories are offline, because an empty
        // `log_dirs` means no change. Such a broker shuts itself down.
        if !online.is_empty() {
            records.push(change(broker, |record| record.log_dirs = online));
        }
    }

    fn update_cordoned_directories(
        &self,
        broker: &BrokerRegistration,
        cordoned: Option<&[Uuid]>,
        records: &mut Vec<MetadataRecord>,
    ) {
        let Some(cordoned) =
            cordoned.filter(|_| self.metadata_version().has_cordoned_directories())
        else {
            return;
        };
        let sorted = |list: &[Uuid]| {
            let mut list = list.to_vec();
            list.sort_unstable();
            list.dedup();
            list
        };
        let before = broker.cordoned_directories.as_deref().map(sorted);
        if before.as_deref() != Some(&*sorted(cordoned)) {
            records
                .push(change(broker, |record| record.cordoned_log_dirs = Some(cordoned.to_vec())));
        }
    }
}

/// The record that fences a broker.
pub(crate) fn fencing(broker: &BrokerRegistration) -> MetadataRecord {
    change(broker, |record| record.fenced = 1)
}

/// Builds a `BrokerRegistrationChangeRecord` for this broker; `set` fills in the changed fields.
fn change(
    broker: &BrokerRegistration,
    set: impl FnOnce(&mut BrokerRegistrationChangeRecord),
) -> MetadataRecord {
    let mut record = BrokerRegistrationChangeRecord {
        broker_id: broker.id.0,
        broker_epoch: broker.epoch,
        ..BrokerRegistrationChangeRecord::default()
    };
    set(&mut record);
    record.into()
}
