//! The controller as a replicated machine: it decides the records of `__cluster_metadata`.
//!
//! [`Controller::decide`] looks at the state and answers with records, an answer and soft changes; it changes nothing.
//! The driver appends the records as one batch (or several, when the decision is not atomic), calls
//! [`Controller::apply`] with the offsets that they got, then [`Controller::apply_soft`], and gives the answer out when
//! everything that was applied before the decision, and its own records, are committed. A standby only applies.
//!
//! Invariants: only `apply` changes what is replicated; replaying the log, or loading the records of a snapshot, gives
//! the same state as having decided it; partitions are led by active brokers of their ISR or by nobody, except after
//! an unclean election that the topic's configuration allowed; a new incarnation of a broker begins a new leader epoch
//! on every partition that it led, because its registration takes it out of the leadership before it is given back.
//!
//! What it does not know: the quorum, the log, connections, who may do what (callers have authorized), wall-clock
//! time. Time is a monotonic number handed in, random numbers too.
//!
//! One file per operation. A rule and its message come from the class that the file's header names; where we differ
//! the header says so.

mod activate;
mod allocate_producer_ids;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition;
mod alter_partition_reassignments;
mod alter_user_scram_credentials;
mod apply;
mod assign_replicas_to_dirs;
mod balance_leaders;
mod broker_heartbeat;
pub mod config;
mod config_rules;
mod cordons;
mod create_acls;
mod create_partitions;
mod create_topics;
mod decide;
mod delegation_tokens;
mod delete_acls;
mod delete_topics;
mod effective_config;
pub mod elect_leaders;
mod elect_missing_leaders;
mod election;
mod eligible_leaders;
mod error;
pub mod features;
mod fence_broker;
mod incremental_alter_configs;
pub mod java_hash_map;
mod list_partition_reassignments;
mod lower_features;
pub mod missing;
mod mutation_quota;
mod new_partition;
mod partition_change;
mod placement;
pub mod quota_entity;
mod random;
pub mod recovery;
mod register_broker;
mod register_controller;
mod sessions;
mod spellings;
mod state;
pub mod topic_name;
mod unregister_broker;
mod update_features;

pub use activate::{Activate, Bootstrap};
pub use alter_client_quotas::AlterClientQuotas;
pub use alter_configs::{AlterConfigs, ConfigReplacement};
pub use alter_partition::LEAVING_EPOCH;
pub use apply::ApplyError;
pub use balance_leaders::BalanceLeaders;
pub use config::ControllerConfig;
pub use create_acls::{CreateAcls, CreatedAcls};
pub use decide::{Context, Decision, Operation};
pub use delegation_tokens::{
    CreateDelegationToken, CreatedToken, ExpireDelegationToken, RemoveExpiredTokens, RenewDelegationToken,
    TokenChange,
};
pub use delete_acls::{DeleteAcls, DeletedAcls};
pub use delete_topics::DeleteTopics;
pub use effective_config::ConfigSource;
pub use elect_missing_leaders::ElectMissingLeaders;
pub use error::ApiError;
pub use fence_broker::{FenceDeadBroker, FenceStaleBroker};
pub use incremental_alter_configs::{
    AlterConfigOp, AlterMode, ConfigChange, IncrementalAlterConfigs, Results,
};
pub use lower_features::LowerFeatures;
pub use mutation_quota::{MutatingClient, OfClient};
pub use register_broker::RegisterRemoteBroker;
pub use sessions::Soft;
pub use state::Controller;
pub use update_features::UpdateFeatures;
