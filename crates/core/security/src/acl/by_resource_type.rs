//! Whether a client may perform an operation on at least one resource of a type
//! (`Authorizer.authorizeByResourceType`).

use std::collections::BTreeSet;

use headwater_base::Resource;
use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType, WILDCARD,
};
use headwater_metadata::acls::AclsImage;

use super::{Identity, StandardAuthorizer};

/// An arbitrary topic name. To decide whether a client may access any topic, this name is
/// authorized first, as in Kafka, so that super users and `allow.everyone.if.no.acl.found` apply.
const SOME_NAME: &str = "hardcode";

impl StandardAuthorizer {
    /// Whether the client may perform `operation` on at least one topic name, whether or not that
    /// topic exists. Unlike in the check for a single resource, implied permissions, such as
    /// DESCRIBE from WRITE, do not count.
    #[must_use]
    pub fn allows_with_some_topic(
        &self,
        acls: &AclsImage,
        client: impl Identity,
        operation: AclOperation,
    ) -> bool {
        if self.authorize(acls, client, operation, Resource::Topic(SOME_NAME)).allows() {
            return true;
        }

        let concerns = |acl: &&AclBinding| {
            client.is_matched_by(acl)
                && [operation, AclOperation::All].contains(&acl.entry.operation)
        };
        let names = |permission, pattern| {
            let acls = acls.of_type(AclResourceType::Topic).filter(concerns);
            let chosen = acls.filter(move |acl| {
                acl.entry.permission_type == permission && acl.pattern.pattern_type == pattern
            });
            chosen.map(|acl| acl.pattern.name.as_str()).collect::<BTreeSet<_>>()
        };

        let denied = names(AclPermissionType::Deny, PatternType::Literal);
        if denied.contains(WILDCARD) {
            return false;
        }

        let denied_prefixes = names(AclPermissionType::Deny, PatternType::Prefixed);
        let is_denied = |name: &str| {
            let ends = name.char_indices().map(|(at, c)| at + c.len_utf8());
            ends.map(|end| &name[..end]).any(|start| denied_prefixes.contains(start))
        };

        let allowed = names(AclPermissionType::Allow, PatternType::Literal);
        allowed.contains(WILDCARD)
            || allowed.difference(&denied).any(|name| !is_denied(name))
            || names(AclPermissionType::Allow, PatternType::Prefixed)
                .into_iter()
                .any(|name| !is_denied(name))
    }
}
