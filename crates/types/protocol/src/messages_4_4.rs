//! The requests and responses that Kafka 4.4 extended, in all their versions.

// Written by `cargo xtask codegen` from `spec/`.

pub mod api_versions_request;
pub mod api_versions_response;
pub mod delete_groups_request;
pub mod delete_groups_response;
pub mod streams_group_describe_request;
pub mod streams_group_describe_response;
pub mod streams_group_heartbeat_request;
pub mod streams_group_heartbeat_response;
pub mod txn_offset_commit_request;
pub mod txn_offset_commit_response;
