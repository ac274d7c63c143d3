//! The table of controller operations, with their result types and handlers.

use headwater_base::ErrorCode;
use headwater_protocol::messages::allocate_producer_ids_request::AllocateProducerIdsRequest;
use headwater_protocol::messages::allocate_producer_ids_response::AllocateProducerIdsResponse;
use headwater_protocol::messages::alter_client_quotas_response::AlterClientQuotasResponse;
use headwater_protocol::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;
use headwater_protocol::messages::alter_partition_reassignments_response::AlterPartitionReassignmentsResponse;
use headwater_protocol::messages::alter_partition_request::AlterPartitionRequest;
use headwater_protocol::messages::alter_partition_response::AlterPartitionResponse;
use headwater_protocol::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;
use headwater_protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResponse;
use headwater_protocol::messages::assign_replicas_to_dirs_request::AssignReplicasToDirsRequest;
use headwater_protocol::messages::assign_replicas_to_dirs_response::AssignReplicasToDirsResponse;
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use headwater_protocol::messages::broker_registration_request::BrokerRegistrationRequest;
use headwater_protocol::messages::broker_registration_response::BrokerRegistrationResponse;
use headwater_protocol::messages::controller_registration_request::ControllerRegistrationRequest;
use headwater_protocol::messages::controller_registration_response::ControllerRegistrationResponse;
use headwater_protocol::messages::create_partitions_request::CreatePartitionsRequest;
use headwater_protocol::messages::create_partitions_response::CreatePartitionsResponse;
use headwater_protocol::messages::create_topics_request::CreateTopicsRequest;
use headwater_protocol::messages::create_topics_response::CreateTopicsResponse;
use headwater_protocol::messages::delete_topics_response::DeleteTopicsResponse;
use headwater_protocol::messages::elect_leaders_request::ElectLeadersRequest;
use headwater_protocol::messages::elect_leaders_response::ElectLeadersResponse;
use headwater_protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsRequest;
use headwater_protocol::messages::list_partition_reassignments_response::ListPartitionReassignmentsResponse;
use headwater_protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use headwater_protocol::messages::unregister_broker_response::UnregisterBrokerResponse;
use headwater_protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use headwater_protocol::messages::update_features_response::UpdateFeaturesResponse;

use crate::activate::Activate;
use crate::alter_client_quotas::AlterClientQuotas;
use crate::alter_configs::AlterConfigs;
use crate::balance_leaders::BalanceLeaders;
use crate::create_acls::{CreateAcls, CreatedAcls};
use crate::decision::{Context, Decision};
use crate::delegation_tokens::{
    CreateDelegationToken, CreatedToken, ExpireDelegationToken, RemoveExpiredTokens,
    RenewDelegationToken,
};
use crate::delete_acls::{DeleteAcls, DeletedAcls};
use crate::delete_topics::DeleteTopics;
use crate::elect_missing_leaders::ElectMissingLeaders;
use crate::error::ApiError;
use crate::features::UnsupportedFeature;
use crate::fence_broker::{FenceDeadBroker, FenceStaleBroker};
use crate::incremental_alter_configs::{IncrementalAlterConfigs, Results};
use crate::lower_features::LowerFeatures;
use crate::mutation_quota::OfClient;
use crate::register_broker::RegisterRemoteBroker;
use crate::state::Controller;
use crate::update_features::UpdateFeatures;

/// A decoded and authorized request to the controller, with its result type.
pub trait Operation: Send + 'static {
    /// The controller operation's result type. The result is returned once the operation's metadata
    /// records are committed.
    type Answer: Send + 'static;

    /// Calls the controller method that handles this operation. See [`Controller::decide`].
    fn decide(&self, controller: &Controller, context: &Context) -> Decision<Self::Answer>;
}

/// Implements `Operation` for each listed controller operation, given its type, result type and
/// handler.
macro_rules! operations {
    ($($operation:ty => $answer:ty: |$controller:ident, $context:ident, $input:ident| $decide:expr;)*) => {
        $(impl Operation for $operation {
            type Answer = $answer;

            fn decide(&self, $controller: &Controller, $context: &Context) -> Decision<$answer> {
                let $input = self;
                $decide
            }
        })*
    };
}

operations! {
    Activate => String: |controller, _context, it| controller.activate(&it.0);
    LowerFeatures => Vec<UnsupportedFeature>: |controller, _context, it| controller.lower_features(&it.0);
    FenceStaleBroker => bool: |controller, context, _it| controller.fence_stale_broker(context);
    FenceDeadBroker => bool: |controller, _context, it| controller.fence_dead_broker(*it);
    ElectMissingLeaders => bool: |controller, _context, _it| controller.elect_missing_leaders();
    BalanceLeaders => bool: |controller, _context, _it| controller.balance_leaders();
    AlterConfigs => Results: |controller, _context, it| controller.alter_configs(&it.replacements, it.mode);
    IncrementalAlterConfigs => Results:
        |controller, _context, it| controller.incremental_alter_configs(&it.changes, it.mode);
    AlterClientQuotas => AlterClientQuotasResponse: |controller, _context, it| controller.alter_client_quotas(it);
    CreateAcls => CreatedAcls: |controller, context, it| controller.create_acls(context, &it.0);
    DeleteAcls => DeletedAcls: |controller, _context, it| controller.delete_acls(&it.0);
    CreateDelegationToken => Result<CreatedToken, ErrorCode>: |controller, context, it| controller.create_token(context, it);
    RenewDelegationToken => Result<i64, ErrorCode>: |controller, _context, it| controller.renew_token(&it.0);
    ExpireDelegationToken => Result<i64, ErrorCode>: |controller, _context, it| controller.expire_token(&it.0);
    RemoveExpiredTokens => usize: |controller, _context, it| controller.remove_expired_tokens(it.wall_clock_ms);
    DeleteTopics => DeleteTopicsResponse:
        |controller, context, it| controller.delete_topics(context, it, None);
    OfClient<DeleteTopics> => DeleteTopicsResponse:
        |controller, context, it| controller.delete_topics(context, &it.operation, Some(&it.client));
    UpdateFeatures => UpdateFeaturesResponse:
        |controller, _context, it| controller.update_features(&it.request, it.version);
    CreateTopicsRequest => CreateTopicsResponse: |controller, context, it| controller.create_topics(context, it, None);
    OfClient<CreateTopicsRequest> => CreateTopicsResponse:
        |controller, context, it| controller.create_topics(context, &it.operation, Some(&it.client));
    CreatePartitionsRequest => CreatePartitionsResponse:
        |controller, context, it| controller.create_partitions(context, it, None);
    OfClient<CreatePartitionsRequest> => CreatePartitionsResponse:
        |controller, context, it| controller.create_partitions(context, &it.operation, Some(&it.client));
    BrokerRegistrationRequest => BrokerRegistrationResponse:
        |controller, context, it| controller.register_local_broker(context, it);
    RegisterRemoteBroker => (BrokerRegistrationResponse, Option<ApiError>):
        |controller, context, it| controller.register_remote_broker(context, it);
    BrokerHeartbeatRequest => BrokerHeartbeatResponse:
        |controller, context, it| controller.broker_heartbeat(context, it);
    UnregisterBrokerRequest => UnregisterBrokerResponse:
        |controller, _context, it| controller.unregister_broker(it);
    UnregisterControllerRequest => Result<(), ApiError>:
        |controller, _context, it| controller.unregister_controller(it);
    ControllerRegistrationRequest => ControllerRegistrationResponse:
        |controller, _context, it| controller.register_controller(it);
    AllocateProducerIdsRequest => AllocateProducerIdsResponse:
        |controller, _context, it| controller.allocate_producer_ids(it);
    AssignReplicasToDirsRequest => AssignReplicasToDirsResponse:
        |controller, _context, it| controller.assign_replicas_to_dirs(it);
    AlterPartitionRequest => AlterPartitionResponse: |controller, _context, it| controller.alter_partition(it);
    ElectLeadersRequest => ElectLeadersResponse: |controller, _context, it| controller.elect_leaders(it);
    AlterPartitionReassignmentsRequest => AlterPartitionReassignmentsResponse:
        |controller, _context, it| controller.alter_partition_reassignments(it);
    AlterUserScramCredentialsRequest => AlterUserScramCredentialsResponse:
        |controller, _context, it| controller.alter_user_scram_credentials(it);
    ListPartitionReassignmentsRequest => ListPartitionReassignmentsResponse:
        |controller, _context, it| controller.list_partition_reassignments(it);
}

impl Controller {
    /// Computes an operation's metadata records and result. The controller's state does not change
    /// until the caller applies the returned decision.
    #[must_use]
    pub fn decide<O: Operation>(&self, context: &Context, operation: &O) -> Decision<O::Answer> {
        operation.decide(self, context)
    }
}
