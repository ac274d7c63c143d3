//! The principals of a client: its user, and the groups that its token lists.

use std::collections::BTreeSet;

use headwater_base::Principal;
use headwater_base::acl::AclBinding;

use super::{Client, matches_client};

/// The principal type of a group of users.
const GROUP: &str = "Group";

/// The [`group`] principals of a client.
pub type Groups = BTreeSet<Principal>;

/// The principal `Group:NAME`.
#[must_use]
pub fn group(name: &str) -> Principal {
    Principal { kind: GROUP.into(), name: name.to_owned().into() }
}

/// A client's identity, against which ACLs and `super.users` are matched.
pub trait Identity: Copy {
    /// Whether this is one of the client's principals.
    fn is(self, principal: &Principal) -> bool;

    /// Whether an ACL applies to one of the client's principals, and to its host.
    fn is_matched_by(self, acl: &AclBinding) -> bool;
}

impl Identity for Client<'_> {
    fn is(self, principal: &Principal) -> bool {
        self.principal == principal
    }

    fn is_matched_by(self, acl: &AclBinding) -> bool {
        matches_client(acl, self)
    }
}

/// A client together with the user groups that it belongs to. For ACLs, it also has the principal
/// `Group:NAME` for each group. A DENY on any of its principals overrides every ALLOW.
#[derive(Clone, Copy, Debug)]
pub struct Member<'a> {
    pub client: Client<'a>,
    pub groups: &'a Groups,
}

impl Identity for Member<'_> {
    fn is(self, principal: &Principal) -> bool {
        self.client.is(principal) || self.groups.contains(principal)
    }

    fn is_matched_by(self, acl: &AclBinding) -> bool {
        let as_group = |principal| matches_client(acl, Client { principal, ..self.client });
        matches_client(acl, self.client)
            || acl.entry.principal.starts_with(GROUP) && self.groups.iter().any(as_group)
    }
}
