//! The settings that protect the state of Headwater's services in a cluster with ACLs.

use crate::acl::AclResourceType;

/// The setting that selects a node's security profile: `kafka` or [`SECURED`].
pub const PROFILE: &str = "headwater.security.profile";
/// The profile that protects the services' state and enables the audit log.
pub const SECURED: &str = "secured";
/// The cluster-wide setting that protects the [`shared_names`].
pub const PROTECT_SHARED_NAMES: &str = "headwater.acl.protect.shared.names";
/// The setting in which a node lists the services' own topics.
pub const SERVICE_TOPICS: &str = "headwater.acl.services.topics";
/// The setting in which a node lists the services' own groups.
pub const SERVICE_GROUPS: &str = "headwater.acl.services.groups";
/// The setting that names the principals for which an ALLOW on `*` covers those topics and groups.
pub const SERVICE_PRINCIPALS: &str = "headwater.acl.services.principals";
/// The cluster-wide list to which the services add their principal, for nodes that do not know it.
pub const SERVICE_REGISTRATIONS: &str = "headwater.acl.services.registrations";
/// The entry for which the controller stores the principal of the client that appends it.
pub const REGISTER_SELF: &str = "self";
/// The entry that ends the registration, and so excludes every principal that is not listed.
pub const REGISTRATION_COMPLETE: &str = "complete";

/// Whether an entry of a list of names matches `name`. An entry that ends with `*` is a prefix.
#[must_use]
pub fn entry_matches(entry: &str, name: &str) -> bool {
    entry.strip_suffix('*').map_or(entry == name, |prefix| name.starts_with(prefix))
}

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
