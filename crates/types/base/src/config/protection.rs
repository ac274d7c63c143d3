//! The settings that protect the state of Headwater's services in a cluster with ACLs.

use crate::acl::AclResourceType;

/// The setting that selects a node's security profile: `kafka` or [`SECURED`].
pub const PROFILE: &str = "headwater.security.profile";
/// The profile that protects the services' state and enables the audit log.
pub const SECURED: &str = "secured";
/// The cluster-wide setting that protects the [`shared_names`].
pub const PROTECT_SHARED_NAMES: &str = "headwater.acl.protect.shared.names";

/// The names of the services' resources that other applications use too: another Schema Registry,
/// ksqlDB, another Connect cluster, `headwater outbox` and `headwater mirror`. Protecting them in
/// an existing cluster could lock these out. An entry that ends with `*` is a prefix.
#[must_use]
pub const fn shared_names(kind: AclResourceType) -> &'static [&'static str] {
    match kind {
        AclResourceType::Topic => {
            &["_schemas", "_headwater-connect-offsets", "default_ksql_processing_log"]
        }
        // A commit in the group of a sink connector makes the sink skip records.
        AclResourceType::Group => &["schema-registry", "connect-*"],
        _ => &[],
    }
}
