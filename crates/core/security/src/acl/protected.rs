//! Protected resources: only a super user, or an ACL with their name or a prefix of it, gives
//! access to them.
//!
//! The services store passwords in their internal topics, and execute the contents of those topics
//! as a super user. A wildcard ACL meant for user data must not grant access to them.
//!
//! The services' own names are protected even without a security profile. The services may then
//! depend on a wildcard ACL themselves, so Kafka's rules still apply to their principal.

use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType, WILDCARD,
};
use headwater_base::config::node::NodeConfig;
use headwater_base::config::protection::{
    PROTECT_SHARED_NAMES, SERVICE_GROUPS, SERVICE_PRINCIPALS, SERVICE_REGISTRATIONS,
    SERVICE_TOPICS, entry_matches, shared_names,
};
use headwater_base::{NodeId, Principal, Resource};
use headwater_metadata::acls::AclsImage;
use headwater_metadata::{ConfigResource, ConfigsImage};

use super::{Identity, Registrations, Rule, StandardAuthorizer, dead_letters, matching};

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
        self.0.iter().any(|entry| entry_matches(entry, name))
    }
}

/// The services' own topics and groups, and their principals.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct ServiceState {
    topics: NameList,
    groups: NameList,
    principals: Vec<Principal>,
    registrations: String,
}

impl ServiceState {
    fn read<'a>(value: impl Fn(&str) -> Option<&'a str>) -> Self {
        let text = |setting| value(setting).unwrap_or_default();
        let principals = text(SERVICE_PRINCIPALS).split(';').map(str::trim);
        Self {
            topics: NameList::parse(text(SERVICE_TOPICS)),
            groups: NameList::parse(text(SERVICE_GROUPS)),
            principals: principals.filter_map(Principal::parse).collect(),
            registrations: text(SERVICE_REGISTRATIONS).to_owned(),
        }
    }

    fn contains(&self, kind: AclResourceType, name: &str) -> bool {
        match kind {
            AclResourceType::Topic => self.topics.contains(name),
            AclResourceType::Group => self.groups.contains(name),
            _ => false,
        }
    }

    /// Whether the client is the services. Unless the node knows their principal, that is every
    /// client which the registrations admit, and which has the rights that they cannot work without.
    fn is_owned_by(
        &self,
        registrations: Registrations<'_>,
        client: impl Identity,
        kind: AclResourceType,
        name: &str,
        allows: impl Fn(AclOperation, &str) -> bool,
    ) -> bool {
        if !self.principals.is_empty() {
            return self.principals.iter().any(|it| it.name == WILDCARD || client.is(it));
        }
        if !registrations.admit(client) {
            return false;
        }

        let keeps_state_in = |topic: &str| {
            [AclOperation::Read, AclOperation::Write]
                .into_iter()
                .all(|operation| allows(operation, topic))
        };
        match kind {
            AclResourceType::Topic => keeps_state_in(name),
            _ => self.topics.0.iter().any(|entry| keeps_state_in(entry.trim_end_matches('*'))),
        }
    }
}

/// The resources that the settings `headwater.acl.protected.*` and `headwater.acl.services.*` name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProtectedResources {
    listed: Vec<(AclResourceType, NameList)>,
    services: ServiceState,
}

impl ProtectedResources {
    /// The setting that lists the protected resources of each resource type.
    pub const SETTINGS: [(AclResourceType, &str); 3] = [
        (AclResourceType::Topic, "headwater.acl.protected.topics"),
        (AclResourceType::Group, "headwater.acl.protected.groups"),
        (AclResourceType::TransactionalId, "headwater.acl.protected.transactional.ids"),
    ];

    /// Reads the `headwater.acl.protected.*` settings and [`PROTECT_SHARED_NAMES`] through the
    /// lookup function `value`.
    #[must_use]
    pub fn read<'a>(value: impl Fn(&str) -> Option<&'a str>) -> Self {
        let list = |(kind, setting)| Some((kind, NameList::parse(value(setting)?)));
        let listed = Self {
            listed: Self::SETTINGS.into_iter().filter_map(list).collect(),
            services: ServiceState::read(&value),
        };
        if value(PROTECT_SHARED_NAMES).is_some_and(is_true) {
            listed.with_shared_names()
        } else {
            listed
        }
    }

    fn with_shared_names(mut self) -> Self {
        for (kind, _) in Self::SETTINGS {
            self.listed.push((kind, NameList::parse(&shared_names(kind).join(","))));
        }
        self
    }

    /// Reads the protected resources from a node's configuration.
    #[must_use]
    pub fn of_node(config: &NodeConfig) -> Self {
        Self::read(|setting| config.file_texts().get(setting).map(String::as_str))
    }

    /// Whether a resource is protected from everyone but super users. The audit topic always is.
    #[must_use]
    pub fn contains(&self, kind: AclResourceType, name: &str) -> bool {
        kind == AclResourceType::Topic && name == headwater_audit::TOPIC
            || self.listed.iter().any(|(listed, names)| *listed == kind && names.contains(name))
    }

    /// The names and prefixes of the services' own topics.
    pub fn service_topics(&self) -> impl Iterator<Item = &str> {
        self.services.topics.0.iter().map(String::as_str)
    }
}

/// Protected resources, with the registrations that are in force.
#[derive(Clone, Copy, Debug)]
pub struct Protection<'a> {
    resources: &'a ProtectedResources,
    /// The dynamic settings, which are looked up only for the services' own names.
    configs: Option<&'a ConfigsImage>,
}

impl<'a> From<&'a ProtectedResources> for Protection<'a> {
    fn from(resources: &'a ProtectedResources) -> Self {
        Self { resources, configs: None }
    }
}

impl Protection<'_> {
    /// Whether this client needs an ACL with the name of a resource, or a prefix of it. `allows`
    /// decides an operation on a topic by Kafka's rules.
    #[must_use]
    pub fn applies_to(
        self,
        client: impl Identity,
        kind: AclResourceType,
        name: &str,
        allows: impl Fn(AclOperation, &str) -> bool,
    ) -> bool {
        let services = &self.resources.services;
        let registrations = || {
            let stored = self.configs.and_then(Registrations::stored_in);
            stored.unwrap_or(Registrations(&services.registrations))
        };
        self.resources.contains(kind, name)
            || services.contains(kind, name)
                && !services.is_owned_by(registrations(), client, kind, name, allows)
    }
}

/// The protected resources of a running node, on which [`PROTECT_SHARED_NAMES`] can change.
#[derive(Clone, Debug, Default)]
pub struct NodeProtection {
    node_id: Option<NodeId>,
    listed: ProtectedResources,
    with_shared_names: ProtectedResources,
    /// The value of [`PROTECT_SHARED_NAMES`] in the node's file.
    static_value: bool,
}

impl NodeProtection {
    /// Reads a node's static configuration.
    #[must_use]
    pub fn of_node(config: &NodeConfig) -> Self {
        let texts = config.file_texts();
        let listed = ProtectedResources::read(|setting| {
            texts.get(setting).filter(|_| setting != PROTECT_SHARED_NAMES).map(String::as_str)
        });
        Self {
            node_id: Some(config.node_id),
            with_shared_names: listed.clone().with_shared_names(),
            listed,
            static_value: texts.get(PROTECT_SHARED_NAMES).is_some_and(|text| is_true(text)),
        }
    }

    /// The protected resources with which to authorize `resource`, given the dynamic settings.
    #[must_use]
    pub fn for_resource<'a>(
        &'a self,
        configs: &'a ConfigsImage,
        resource: Resource<'_>,
    ) -> Protection<'a> {
        Protection { resources: self.resources(configs, resource), configs: Some(configs) }
    }

    fn resources(&self, configs: &ConfigsImage, resource: Resource<'_>) -> &ProtectedResources {
        // Requests for ordinary topics and groups do not pay for the lookup of the setting.
        if !self.with_shared_names.contains(resource.kind(), resource.name()) {
            return &self.listed;
        }

        let scopes = self.node_id.map(ConfigResource::broker).into_iter();
        let dynamic = scopes
            .chain([ConfigResource::cluster()])
            .filter_map(|scope| configs.value(&scope, PROTECT_SHARED_NAMES))
            // An invalid stored value must not turn the protection off.
            .find(|text| is_true(text) || text.trim().eq_ignore_ascii_case("false"));
        if dynamic.map_or(self.static_value, is_true) {
            &self.with_shared_names
        } else {
            &self.listed
        }
    }
}

fn is_true(text: &str) -> bool {
    text.trim().eq_ignore_ascii_case("true")
}

impl StandardAuthorizer {
    /// Authorizes an operation like [`Self::authorize`], but a wildcard ACL does not grant access
    /// to a protected resource, and a default dead-letter topic has the readers of its source.
    #[must_use]
    pub fn authorize_protecting<'a>(
        &self,
        protected: Protection<'_>,
        acls: &'a AclsImage,
        client: impl Identity,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Rule<'a> {
        let decide = |resource: Resource<'_>| {
            if self.protects(protected, acls, client, resource) {
                self.authorize_protected_by(matching(acls, resource), client, operation)
            } else {
                self.authorize(acls, client, operation, resource)
            }
        };
        dead_letters::following_source(operation, resource, decide)
    }

    /// [`Protection::applies_to`] with these ACLs.
    #[must_use]
    pub fn protects(
        &self,
        protected: Protection<'_>,
        acls: &AclsImage,
        client: impl Identity,
        resource: Resource<'_>,
    ) -> bool {
        protected.applies_to(client, resource.kind(), resource.name(), |operation, topic| {
            self.authorize(acls, client, operation, Resource::Topic(topic)).allows()
        })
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
