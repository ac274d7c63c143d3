//! Authorization by ACLs, with the rules of
//! `org.apache.kafka.metadata.authorizer.StandardAuthorizer`.
//!
//! | Condition | Outcome |
//! | the principal is one of `super.users` | allowed |
//! | an ACL for the resource denies the request | denied |
//! | none does, and one allows it | allowed |
//! | the resource has ACLs, but none matches the request | denied |
//! | there is no ACL for the resource | as `allow.everyone.if.no.acl.found` says |
//!
//! An ACL applies to a resource by exact name, by prefix (`PREFIXED`), or by wildcard (`*`).
//! Kafka's search misses the wildcard ACL if the resource's own name begins with `*`; here it
//! applies.

pub mod advice;
mod by_resource_type;
mod dead_letters;
mod identity;
mod protected;
mod registrations;
#[cfg(test)]
mod tests;

use std::fmt;

use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType, WILDCARD,
};
use headwater_base::config::node::AuthorizerConfig;
use headwater_base::{Principal, Resource};
use headwater_metadata::acls::AclsImage;

pub use identity::{Groups, Identity, Member, group};
pub use protected::{NameList, NodeProtection, ProtectedResources, Protection};
pub use registrations::Registrations;

/// The principal and host of a request.
#[derive(Clone, Copy, Debug)]
pub struct Client<'a> {
    pub principal: &'a Principal,
    /// The client's IP address in Java's format.
    pub host: &'a str,
}

/// Authorizes requests by the node's authorizer settings and the ACLs in the metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StandardAuthorizer(pub AuthorizerConfig);

/// The reason for an authorization decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule<'a> {
    /// The principal is a super user.
    SuperUser,
    /// This ACL allowed or denied the request.
    Acl(&'a AclBinding),
    /// The resource has ACLs, but none matches the request.
    NoMatchingAcl,
    /// There is no ACL for the resource.
    NoAcl {
        /// Whether access to the resource without ACLs is allowed, as set by
        /// `allow.everyone.if.no.acl.found`.
        allows: bool,
    },
}

impl Rule<'_> {
    /// Whether the request is allowed.
    #[must_use]
    pub fn allows(&self) -> bool {
        match self {
            Self::SuperUser => true,
            Self::Acl(acl) => acl.entry.permission_type == AclPermissionType::Allow,
            Self::NoMatchingAcl => false,
            Self::NoAcl { allows } => *allows,
        }
    }
}

impl fmt::Display for Rule<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SuperUser => f.write_str("a super user"),
            Self::Acl(acl) => write!(f, "the ACL {acl}"),
            Self::NoMatchingAcl => f.write_str("no ACL allows it"),
            Self::NoAcl { .. } => f.write_str("there is no ACL for the resource"),
        }
    }
}

impl StandardAuthorizer {
    /// Authorizes one operation on one resource.
    #[must_use]
    pub fn authorize<'a>(
        &self,
        acls: &'a AclsImage,
        client: impl Identity,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Rule<'a> {
        self.authorize_by(matching(acls, resource), client, operation)
    }

    /// Authorizes an operation like [`Self::authorize`], using the given ACLs, whose patterns must
    /// match the resource.
    #[must_use]
    pub fn authorize_by<'a>(
        &self,
        acls: impl Iterator<Item = &'a AclBinding>,
        client: impl Identity,
        operation: AclOperation,
    ) -> Rule<'a> {
        if self.0.super_users.iter().any(|user| client.is(user)) {
            return Rule::SuperUser;
        }
        let mut has_acls = false;
        let mut allowing = None;
        for acl in acls {
            has_acls = true;
            if !client.is_matched_by(acl) || !covers(acl, operation) {
                continue;
            }
            match acl.entry.permission_type {
                AclPermissionType::Allow => allowing = allowing.or(Some(acl)),
                // Every permission type other than ALLOW denies, as in Kafka.
                _ => return Rule::Acl(acl),
            }
        }
        match allowing {
            Some(acl) => Rule::Acl(acl),
            None if has_acls => Rule::NoMatchingAcl,
            None => Rule::NoAcl { allows: self.0.allow_everyone_if_no_acl_found },
        }
    }
}

/// Iterates over the ACLs whose patterns match a resource. The iterator is lazy, so authorizing a
/// super user needs no ACL lookup.
fn matching<'a: 'n, 'n>(
    acls: &'a AclsImage,
    resource: Resource<'n>,
) -> impl Iterator<Item = &'a AclBinding> {
    let kind = resource.kind();
    let name = resource.name();
    let prefixed = std::iter::once_with(move || acls.prefixes_of(kind, name)).flatten();
    std::iter::once_with(move || literal(acls, kind, name)).flatten().chain(prefixed)
}

/// The literal ACLs for this resource name and for the wildcard.
fn literal<'a>(
    acls: &'a AclsImage,
    kind: AclResourceType,
    name: &str,
) -> impl Iterator<Item = &'a AclBinding> {
    let own = acls.literal_or_prefixed(kind, PatternType::Literal, name);
    let for_all =
        (name != WILDCARD).then(|| acls.literal_or_prefixed(kind, PatternType::Literal, WILDCARD));
    own.chain(for_all.into_iter().flatten())
}

/// Whether an ACL matches the client's principal and host.
fn matches_client(acl: &AclBinding, client: Client<'_>) -> bool {
    let is_named = acl.entry.principal.split_once(':').is_some_and(|(kind, name)| {
        (kind == client.principal.kind && name == client.principal.name)
            || (kind == "User" && name == WILDCARD)
    });
    let host = &acl.entry.host;
    is_named
        && (host == WILDCARD || host == client.host || crate::cidr::is_in_range(client.host, host))
}

/// Whether an ACL covers an operation. An ALLOW ACL can imply Describe or DescribeConfigs; a DENY
/// ACL covers only the operation that it names.
fn covers(acl: &AclBinding, operation: AclOperation) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
    let named = acl.entry.operation;
    if named == All || named == operation {
        return true;
    }
    acl.entry.permission_type == AclPermissionType::Allow
        && match operation {
            Describe => matches!(named, Read | Write | Delete | Alter),
            DescribeConfigs => named == AlterConfigs,
            _ => false,
        }
}
