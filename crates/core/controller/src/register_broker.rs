//! BrokerRegistration, key 62 (`ClusterControlManager.registerBroker`,
//! `ReplicationControlManager.handleBrokerShutdown`).
//!
//! A restarted broker is registered as fenced, with the offset of the registration's first record
//! as its new broker epoch. In the same operation, its previous incarnation first loses all
//! leaderships and leaves every ISR that has another live member (`election.rs`). So each restart
//! bumps the leader epoch wherever the broker led, whether or not it had been fenced. The broker
//! stays an eligible leader replica only if it sends its previous broker epoch, which shows that it
//! has lost no records.
//!
//! Differs from Kafka: a restarted broker need not wait for its old incarnation's session to expire
//! if the old incarnation completed a controlled shutdown, if the broker runs in the controller's
//! process, or if it has the old incarnation's listeners and one of its directories and the old
//! connections are closed.

use std::collections::BTreeSet;

use headwater_base::{ErrorCode, NodeId, Uuid, planted};
use headwater_metadata::{BrokerRegistration, MetadataVersion, directory};
use headwater_protocol::messages::broker_registration_request::{
    BrokerRegistrationRequest, Feature,
};
use headwater_protocol::messages::broker_registration_response::BrokerRegistrationResponse;
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::register_broker_record::{
    BrokerEndpoint, BrokerFeature, RegisterBrokerRecord,
};

use crate::decision::{Context, Decision};
use crate::election::AvailabilityChange;
use crate::error::ApiError;
use crate::sessions::Soft;
use crate::state::Controller;
use crate::{features, key_versions};

fn invalid(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::InvalidRegistration, message)
}

/// The registration of a broker on another node. The response has no error message, so the reason
/// for a rejection is returned separately, for the controller to log.
#[derive(Clone, Debug)]
pub struct RegisterRemoteBroker {
    pub request: BrokerRegistrationRequest,
    /// The highest broker epoch among the registering broker's open connections to this controller.
    pub connected_epoch: Option<i64>,
}

/// Whether a broker's new registration has the same listener addresses as its old one and shares a
/// log directory with it. Two live processes cannot share these, so the old process must have
/// exited.
fn takes_place_of(request: &BrokerRegistrationRequest, old: &BrokerRegistration) -> bool {
    let same_listeners = request.listeners.iter().all(|new| {
        old.listeners
            .get(&new.name)
            .is_some_and(|old| (&old.host, old.port) == (&new.host, new.port))
    });
    same_listeners && request.log_dirs.iter().any(|directory| old.directories.contains(directory))
}

impl Controller {
    pub(crate) fn register_local_broker(
        &self,
        context: &Context,
        request: &BrokerRegistrationRequest,
    ) -> Decision<BrokerRegistrationResponse> {
        let is_restart = self.config.is_broker && request.broker_id == self.config.node_id.0;
        self.register_broker(context, request, is_restart).map(|(response, _)| response)
    }

    pub(crate) fn register_remote_broker(
        &self,
        context: &Context,
        RegisterRemoteBroker { request, connected_epoch }: &RegisterRemoteBroker,
    ) -> Decision<(BrokerRegistrationResponse, Option<ApiError>)> {
        let is_restart =
            self.state.image.cluster.broker(NodeId(request.broker_id)).is_some_and(|old| {
                // Infer from a closed connection that the broker's old process has exited, unless
                // the broker runs in the controller's own process, where it never has a connection.
                old.id != self.config.node_id
                    && *connected_epoch != Some(old.epoch)
                    && takes_place_of(request, old)
            });
        self.register_broker(context, request, is_restart)
    }

    /// Registers a broker. With `is_restart`, its previous incarnation is known to have exited,
    /// even if its session is still valid.
    fn register_broker(
        &self,
        context: &Context,
        request: &BrokerRegistrationRequest,
        is_restart: bool,
    ) -> Decision<(BrokerRegistrationResponse, Option<ApiError>)> {
        let response = BrokerRegistrationResponse::default();
        match self.registration(context, request, is_restart) {
            Ok((records, broker_epoch)) => {
                let response = BrokerRegistrationResponse { broker_epoch, ..response };
                let mut decision = Decision::records(records, (response, None));
                let old = self.state.image.cluster.broker(NodeId(request.broker_id));
                let replaced = old.filter(|old| old.epoch != broker_epoch && !old.fenced);
                decision.soft.extend(
                    replaced.map(|old| Soft::PresumedDead { broker: old.id, epoch: old.epoch }),
                );
                decision
            }
            Err(error) => Decision::answer((
                BrokerRegistrationResponse { error_code: error.code.code(), ..response },
                Some(error),
            )),
        }
    }

    fn registration(
        &self,
        context: &Context,
        request: &BrokerRegistrationRequest,
        is_restart: bool,
    ) -> Result<(Vec<MetadataRecord>, i64), ApiError> {
        let broker = NodeId(request.broker_id);
        if request.cluster_id != self.config.cluster_id {
            let message = format!(
                "Expected cluster ID {}, but got cluster ID {}",
                self.config.cluster_id, request.cluster_id
            );
            return Err(ApiError::new(ErrorCode::InconsistentClusterId, message));
        }

        let existing = self.state.image.cluster.broker(broker);
        let same_incarnation =
            existing.filter(|existing| existing.incarnation_id == request.incarnation_id);
        if let (Some(existing), None) = (existing, same_incarnation)
            && !is_restart
            && self.sessions.is_valid(
                broker,
                existing.epoch,
                context.now_ms,
                self.config.session_timeout_ms(),
            )
        {
            let message = "Another broker is registered with that broker id. If the broker was \
                           recently restarted this should self-resolve once the heartbeat manager \
                           expires the broker's session.";
            return Err(ApiError::new(ErrorCode::DuplicateBrokerRegistration, message));
        }

        if request.is_migrating_zk_broker {
            let message = "Controller does not support registering ZK brokers.";
            return Err(ApiError::new(ErrorCode::BrokerIdNotRegistered, message));
        }
        self.check_directories(request)?;
        let features = self.check_features(request)?;

        let mut record = RegisterBrokerRecord {
            broker_id: request.broker_id,
            incarnation_id: request.incarnation_id,
            end_points: end_points(request),
            features,
            rack: request.rack.clone(),
            log_dirs: request.log_dirs.clone(),
            ..RegisterBrokerRecord::default()
        };
        let mut records = Vec::new();
        if let Some(existing) = same_incarnation {
            record.fenced = existing.fenced;
            record.in_controlled_shutdown = existing.in_controlled_shutdown;
            record.broker_epoch = existing.epoch;
        } else {
            record.broker_epoch = context.next_offset.0;
            let is_intact =
                existing.is_some_and(|existing| existing.epoch == request.previous_broker_epoch);
            self.end_incarnation(broker, is_intact, &mut records);
        }

        let epoch = record.broker_epoch;
        records.push(record.into());
        Ok((records, epoch))
    }

    /// Updates leaders and ISRs for a restarted broker. With `is_intact`, it has all records that
    /// its old incarnation acknowledged.
    fn end_incarnation(&self, broker: NodeId, is_intact: bool, records: &mut Vec<MetadataRecord>) {
        let in_sync = self.in_sync_on(broker);
        planted!(
            self.planted,
            EligibleAfterCrash,
            return self.clean_leader_and_isr_updates(
                &in_sync,
                AvailabilityChange::Inactive(broker),
                records
            )
        );
        if is_intact {
            return self.clean_leader_and_isr_updates(
                &in_sync,
                AvailabilityChange::Unavailable(broker),
                records,
            );
        }
        for places in [in_sync, self.eligible_on(broker)] {
            self.clean_leader_and_isr_updates(
                &places,
                AvailabilityChange::Crashed(broker),
                records,
            );
        }
    }

    fn check_directories(&self, request: &BrokerRegistrationRequest) -> Result<(), ApiError> {
        if request.log_dirs.is_empty() {
            return Err(invalid("No directories specified in request"));
        }
        if request.log_dirs.iter().any(|directory| directory::is_reserved(*directory)) {
            return Err(invalid("Reserved directory ID in request"));
        }
        let distinct: BTreeSet<Uuid> = request.log_dirs.iter().copied().collect();
        if distinct.len() != request.log_dirs.len() {
            return Err(invalid("Duplicate directory ID in request"));
        }
        for broker in
            self.state.image.cluster.brokers().filter(|broker| broker.id.0 != request.broker_id)
        {
            if let Some(directory) =
                broker.directories.iter().find(|directory| distinct.contains(directory))
            {
                let id = broker.id;
                return Err(invalid(format!(
                    "Broker {id} is already registered with directory {directory}"
                )));
            }
        }
        Ok(())
    }

    /// Checks that a registering broker supports the finalized level of every feature. If the
    /// broker does not list a feature, it is assumed to support only level 0.
    fn check_features(
        &self,
        request: &BrokerRegistrationRequest,
    ) -> Result<Vec<BrokerFeature>, ApiError> {
        let finalized = features::finalized(&self.state.image, self.config.kraft_version);
        let level = |name: &str| finalized.get(name).copied().unwrap_or(0);
        for feature in &request.features {
            check_range(feature, level(&feature.name))?;
        }
        let mentions = |name: &str| request.features.iter().any(|feature| feature.name == name);
        if !mentions(MetadataVersion::FEATURE) {
            return Err(invalid("Request features do not contain 'metadata.version'"));
        }
        if !mentions(headwater_base::key_versions::SETTING) {
            key_versions::check_unsupporting_broker(&self.state.image)?;
        }
        for (name, level) in
            finalized.iter().filter(|(name, level)| **level != 0 && !mentions(name))
        {
            let none =
                Feature { name: name.clone(), min_supported_version: 0, max_supported_version: 0 };
            check_range(&none, *level)?;
        }
        let feature = |feature: &Feature| BrokerFeature {
            name: feature.name.clone(),
            min_supported_version: feature.min_supported_version,
            max_supported_version: feature.max_supported_version,
        };
        Ok(request.features.iter().map(feature).collect())
    }
}

fn end_points(request: &BrokerRegistrationRequest) -> Vec<BrokerEndpoint> {
    let end_point =
        |listener: &headwater_protocol::messages::broker_registration_request::Listener| {
            BrokerEndpoint {
                name: listener.name.clone(),
                host: listener.host.clone(),
                port: listener.port,
                security_protocol: listener.security_protocol,
            }
        };
    request.listeners.iter().map(end_point).collect()
}

fn check_range(feature: &Feature, finalized: i16) -> Result<(), ApiError> {
    let Feature { name, min_supported_version: min, max_supported_version: max } = feature;
    if (*min..=*max).contains(&finalized) {
        return Ok(());
    }
    let message = format!(
        "Unable to register because the broker does not support finalized version {finalized} of \
         {name}. The broker wants a version between {min} and {max}, inclusive."
    );
    Err(ApiError::new(ErrorCode::UnsupportedVersion, message))
}
