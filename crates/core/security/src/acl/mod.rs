//! Who may do what, by ACLs: the rules of `org.apache.kafka.metadata.authorizer.StandardAuthorizer`.
//!
//! | What there is | Outcome |
//! |---|---|
//! | the principal is one of `super.users` | allowed |
//! | an ACL for the resource denies it | denied |
//! | none does, and one allows it | allowed |
//! | there are ACLs for the resource, and none is about this | denied |
//! | there is no ACL for the resource | as `allow.everyone.if.no.acl.found` says |
//!
//! An ACL is for a resource that has its name, whose name begins with it (`PREFIXED`), or that has any name (`*`). Kafka's search
//! misses the ACL for `*` if the resource's own name begins with `*`; here it applies.

pub mod advice;
mod by_resource_type;
mod protected;
#[cfg(test)]
mod tests;

use std::fmt;

use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType, WILDCARD,
};
use headwater_base::config::node::AuthorizerConfig;
use headwater_base::{Principal, Resource};
use headwater_metadata::acls::AclsImage;

pub use protected::{NameList, ProtectedResources};

/// Who asks, and from where.
#[derive(Clone, Copy, Debug)]
pub struct Client<'a> {
    /// Who.
    pub principal: &'a Principal,
    /// The address, as Java writes it.
    pub host: &'a str,
}

/// Decides by what the node's file says about authorization, and by the ACLs of the metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StandardAuthorizer(pub AuthorizerConfig);

/// Why something is allowed or denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule<'a> {
    /// The principal is a super user.
    SuperUser,
    /// This ACL decided.
    Acl(&'a AclBinding),
    /// There are ACLs for the resource, and none of them is about this.
    NoMatchingAcl,
    /// There is no ACL for the resource.
    NoAcl {
        /// `allow.everyone.if.no.acl.found`.
        allows: bool,
    },
}

impl Rule<'_> {
    /// Whether the client may do what it asks for.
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
    /// Decides about one operation with one resource.
    #[must_use]
    pub fn authorize<'a>(
        &self,
        acls: &'a AclsImage,
        client: Client<'_>,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Rule<'a> {
        self.authorize_by(matching(acls, resource), client, operation)
    }

    /// As [`Self::authorize`], given the ACLs whose patterns match the resource.
    #[must_use]
    pub fn authorize_by<'a>(
        &self,
        acls: impl Iterator<Item = &'a AclBinding>,
        client: Client<'_>,
        operation: AclOperation,
    ) -> Rule<'a> {
        if self.0.super_users.contains(client.principal) {
            return Rule::SuperUser;
        }
        let (mut has_acls, mut allowing) = (false, None);
        for acl in acls {
            has_acls = true;
            if !is_about(acl, client) || !covers(acl, operation) {
                continue;
            }
            match acl.entry.permission_type {
                AclPermissionType::Allow => allowing = allowing.or(Some(acl)),
                // Every other permission denies, as in Kafka.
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

/// The ACLs whose patterns match a resource. The search is lazy, so a super user does not start it.
fn matching<'a: 'n, 'n>(acls: &'a AclsImage, resource: Resource<'n>) -> impl Iterator<Item = &'a AclBinding> {
    let kind = resource.kind();
    let name = resource.name();
    let prefixed = std::iter::once_with(move || acls.prefixes_of(kind, name)).flatten();
    std::iter::once_with(move || literal(acls, kind, name)).flatten().chain(prefixed)
}

/// The ACLs for exactly this resource and for every resource.
fn literal<'a>(
    acls: &'a AclsImage,
    kind: AclResourceType,
    name: &str,
) -> impl Iterator<Item = &'a AclBinding> {
    let own = acls.literal_or_prefixed(kind, PatternType::Literal, name);
    let for_all = (name != WILDCARD).then(|| acls.literal_or_prefixed(kind, PatternType::Literal, WILDCARD));
    own.chain(for_all.into_iter().flatten())
}

/// Whether an ACL is about a client.
fn is_about(acl: &AclBinding, client: Client<'_>) -> bool {
    let is_named = acl.entry.principal.split_once(':').is_some_and(|(kind, name)| {
        (kind == client.principal.kind && name == client.principal.name)
            || (kind == "User" && name == WILDCARD)
    });
    is_named && (acl.entry.host == WILDCARD || acl.entry.host == client.host)
}

/// Whether an ACL is about an operation. What allows to do something with a resource also allows to see it; what denies denies
/// only what it names.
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
