//! The controller as a replicated state machine: it generates the records of `__cluster_metadata`.
//!
//! [`Controller::decide`] reads the state and returns records, a response and soft (unreplicated)
//! changes; it changes nothing. The caller appends the records as one batch (or several, if the
//! decision is not atomic), calls [`Controller::apply`] with their offsets, then
//! [`Controller::apply_soft`], and sends the response once these and all earlier records are
//! committed. A standby controller only applies records.
//!
//! Invariants: only `apply` changes replicated state; replaying the log or loading a snapshot
//! reproduces the active controller's state; a partition's leader, if any, is an active broker from
//! its ISR, except after an unclean election that the topic allows; a new incarnation of a broker
//! starts a new leader epoch on every partition that it led, because its registration first removes
//! its leaderships.
//!
//! Out of scope: the quorum, the log, connections, authorization and the wall clock. The caller
//! supplies monotonic time and random numbers.
//!
//! Each controller operation has its own file. The file's module comment names the Apache Kafka
//! class whose rules and error messages it follows, and lists any differences.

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
mod decision;
mod default_replicas;
mod delegation_tokens;
mod delete_acls;
pub mod delete_protection;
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
mod key_versions;
mod list_partition_reassignments;
mod lower_features;
pub mod missing;
mod mutation_buckets;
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
pub mod tiered;
pub mod topic_name;
mod unregister_broker;
mod unregister_controller;
mod update_features;

pub use activate::{Activate, Bootstrap};
pub use alter_client_quotas::AlterClientQuotas;
pub use alter_configs::{AlterConfigs, ConfigReplacement};
pub use alter_partition::LEAVING_EPOCH;
pub use apply::ApplyError;
pub use balance_leaders::BalanceLeaders;
pub use config::ControllerConfig;
pub use config_rules::DEAD_LETTER_OWNER;
pub use create_acls::{CreateAcls, CreatedAcls};
pub use decide::Operation;
pub use decision::{Context, Decision};
pub use delegation_tokens::{
    CreateDelegationToken, CreatedToken, ExpireDelegationToken, RemoveExpiredTokens,
    RenewDelegationToken, TokenChange,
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
