//! Protected resources: only a super user, or an ACL with their name or a prefix of it, gives
//! access to them.
//!
//! The services store passwords in their internal topics, and execute the contents of those topics
//! as a super user. A wildcard ACL meant for user data must not grant access to them.

use headwater_base::Resource;
use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType, WILDCARD,
};
use headwater_base::config::node::NodeConfig;
use headwater_metadata::acls::AclsImage;

use super::{Identity, Rule, StandardAuthorizer, matching};

/// Names of resources. An entry that ends with `*` is a prefix.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameList(Vec<String>);

impl NameList {
    /// Parses a comma-separated list of resource names and prefixes.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        Self(
            text.split(',')
                .map(str::trim)
                .filter(|entry| !entry.is_empty())
                .map(str::to_owned)
                .collect(),
        )
    }

    /// Whether the list contains `name`, either exactly or through a prefix entry that ends with
    /// `*`.
    #[must_use]
    pub fn contains(&self, name: &str) -> bool {
        self.0
            .iter()
            .any(|entry| entry.strip_suffix('*').map_or(entry == name, |it| name.starts_with(it)))
    }
}

/// The resources that the settings `headwater.acl.protected.*` name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProtectedResources(Vec<(AclResourceType, NameList)>);

impl ProtectedResources {
    /// The setting that lists the protected resources of each resource type.
    pub const SETTINGS: [(AclResourceType, &str); 3] = [
        (AclResourceType::Topic, "headwater.acl.protected.topics"),
        (AclResourceType::Group, "headwater.acl.protected.groups"),
        (AclResourceType::TransactionalId, "headwater.acl.protected.transactional.ids"),
    ];

    /// Reads the `headwater.acl.protected.*` settings through the lookup function `value`.
    #[must_use]
    pub fn read<'a>(value: impl Fn(&str) -> Option<&'a str>) -> Self {
        let list = |(kind, setting)| Some((kind, NameList::parse(value(setting)?)));
        Self(Self::SETTINGS.into_iter().filter_map(list).collect())
    }

    /// Reads the protected resources from a node's configuration.
    #[must_use]
    pub fn of_node(config: &NodeConfig) -> Self {
        Self::read(|setting| config.file_texts().get(setting).map(String::as_str))
    }

    /// Whether a resource is protected. The audit topic always is.
    #[must_use]
    pub fn contains(&self, kind: AclResourceType, name: &str) -> bool {
        kind == AclResourceType::Topic && name == headwater_audit::TOPIC
            || self.0.iter().any(|(listed, names)| *listed == kind && names.contains(name))
    }
}

impl StandardAuthorizer {
    /// Authorizes an operation like [`Self::authorize`], but a wildcard ACL does not grant access
    /// to a protected resource.
    #[must_use]
    pub fn authorize_protecting<'a>(
        &self,
        protected: &ProtectedResources,
        acls: &'a AclsImage,
        client: impl Identity,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Rule<'a> {
        if protected.contains(resource.kind(), resource.name()) {
            self.authorize_protected_by(matching(acls, resource), client, operation)
        } else {
            self.authorize(acls, client, operation, resource)
        }
    }

    /// Authorizes an operation on a protected resource like [`Self::authorize_by`], except that a
    /// wildcard ACL does not grant access.
    #[must_use]
    pub fn authorize_protected_by<'a>(
        &self,
        acls: impl Iterator<Item = &'a AclBinding>,
        client: impl Identity,
        operation: AclOperation,
    ) -> Rule<'a> {
        match self.authorize_by(acls.filter(|acl| !is_wildcard_allow(acl)), client, operation) {
            Rule::NoAcl { .. } => Rule::NoMatchingAcl,
            rule => rule,
        }
    }
}

fn is_wildcard_allow(acl: &AclBinding) -> bool {
    acl.entry.permission_type == AclPermissionType::Allow
        && acl.pattern.pattern_type == PatternType::Literal
        && acl.pattern.name == WILDCARD
}
