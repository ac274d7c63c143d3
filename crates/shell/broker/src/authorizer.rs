//! Authorization (`org.apache.kafka.server.authorizer.Authorizer`).
//!
//! Handlers call [`Request::allows`](crate::api::Request::allows). With `authorizer.class.name` the
//! ACLs in the metadata decide, by the rules of `headwater_security::acl`; without it everything is
//! allowed.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

use headwater_audit::{Category, Event, Outcome};
use headwater_base::config::node::{AuthorizerConfig, NodeConfig};
use headwater_base::{AclOperation, Offset, Principal, Resource};
use headwater_runtime::{LineLimit, Runtime};
use headwater_security::acl::{
    Client, Groups, Member, NodeProtection, Rule, StandardAuthorizer, advice,
};

use crate::audit::AuditLog;
use crate::machine::refusals::{DeniedAccess, Refusals};
use crate::quorum::QuorumHandle;

/// Starts each line of the report of denied requests that suggests a command. `headwater why`
/// completes these commands.
pub const ADVICE_LABEL: &str = "  To allow it: ";

/// The authorization policy.
#[derive(Clone, Debug)]
pub enum Authorizer {
    /// Every principal may do everything, as in Kafka without `authorizer.class.name`.
    AllowAll,
    /// Authorizes by the ACLs in the cluster metadata.
    Acls(Arc<AclAuthorizer>),
    /// Authorizes by calling a function; used to test denials.
    Rules(fn(&Principal, AclOperation, Resource<'_>) -> bool),
}

impl Authorizer {
    /// Creates the configured authorizer.
    #[must_use]
    pub fn new(
        config: Option<&AuthorizerConfig>,
        runtime: &Runtime,
        quorum: &QuorumHandle,
    ) -> Self {
        config.map_or(Self::AllowAll, |config| {
            NodeRules::new(config, runtime, quorum).into_authorizer(None)
        })
    }

    /// Creates the configured authorizer like [`Self::new`], adding the node's protected resources
    /// and audit log.
    pub(crate) fn of_node(
        config: &NodeConfig,
        audit: Option<Arc<AuditLog>>,
        runtime: &Runtime,
        quorum: &QuorumHandle,
    ) -> Self {
        let Some(settings) = &config.authorizer else { return Self::AllowAll };
        let protected = NodeProtection::of_node(config);
        NodeRules { protected, ..NodeRules::new(settings, runtime, quorum) }.into_authorizer(audit)
    }

    /// Returns the authorizer for a client that has these `Group:` principals.
    pub(crate) fn with_groups(&self, groups: Groups) -> Self {
        let Self::Acls(acls) = self else { return self.clone() };
        Self::Acls(Arc::new(AclAuthorizer {
            node: Arc::clone(&acls.node),
            groups,
            audit: acls.audit.clone(),
        }))
    }

    /// Returns the authorizer for a forwarded request. Unlike [`Self::with_groups`], it writes no
    /// audit events, because the forwarding broker does.
    pub(crate) fn for_forwarded(&self, groups: Groups) -> Self {
        let Self::Acls(acls) = self else { return self.clone() };
        Self::Acls(Arc::new(AclAuthorizer { node: Arc::clone(&acls.node), groups, audit: None }))
    }

    /// The `Group:` principals of the authenticated client.
    pub(crate) fn groups(&self) -> &Groups {
        static NONE: Groups = Groups::new();
        if let Self::Acls(acls) = self { &acls.groups } else { &NONE }
    }

    /// Whether ACLs are enforced. If not, they cannot be described or changed.
    #[must_use]
    pub const fn has_acls(&self) -> bool {
        matches!(self, Self::Acls(_))
    }

    /// Whether a client may perform an operation on a resource. `is_told` means that a denial is
    /// returned to the client, and therefore logged.
    #[must_use]
    pub fn allows(
        &self,
        client: Client<'_>,
        operation: AclOperation,
        resource: Resource<'_>,
        is_told: bool,
    ) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Acls(acls) => acls.allows(client, operation, resource, is_told),
            Self::Rules(allows) => allows(client.principal, operation, resource),
        }
    }

    pub(crate) fn protects(&self, client: Client<'_>, resource: Resource<'_>) -> bool {
        matches!(self, Self::Acls(acls) if acls.node.protects(acls.member(client), resource))
    }

    /// Whether a wildcard (`*`) topic ACL is enough to describe this existing protected topic by
    /// name. The client must also have DESCRIBE on the cluster, which already reveals the topic's
    /// replicas and sizes. Topic listings still omit it, so pattern subscriptions do not match it.
    pub(crate) fn allows_inspection(
        &self,
        client: Client<'_>,
        operation: AclOperation,
        topic: &str,
    ) -> bool {
        let Self::Acls(acls) = self else { return false };
        let resource = Resource::Topic(topic);
        if !self.protects(client, resource)
            || !acls.allows(client, AclOperation::Describe, Resource::Cluster, false)
        {
            return false;
        }
        let image = acls.node.quorum.image();
        let rule = acls.node.rules.authorize(&image.acls, acls.member(client), operation, resource);
        matches!(rule, Rule::Acl(_)) && rule.allows() && image.topics.by_name(topic).is_some()
    }

    /// Whether a client may perform an operation on at least one topic.
    #[must_use]
    pub fn allows_with_some_topic(&self, client: Client<'_>, operation: AclOperation) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Acls(it) => it.node.rules.allows_with_some_topic(
                &it.node.quorum.image().acls,
                it.member(client),
                operation,
            ),
            // A test's authorization function cannot enumerate topics, so check it with the
            // wildcard topic name.
            Self::Rules(allows) => allows(client.principal, operation, Resource::Topic("*")),
        }
    }

    /// A human-readable report of recent denials.
    #[must_use]
    pub fn report(&self) -> String {
        match self {
            Self::Acls(acls) => acls.node.report(),
            _ => "No ACL is in force: no authorizer is configured (authorizer.class.name).\n"
                .to_owned(),
        }
    }

    /// Whether a principal may do everything, so that callers can skip resolving resource names.
    #[must_use]
    pub fn allows_everything(&self, principal: &Principal) -> bool {
        match self {
            Self::AllowAll => true,
            Self::Acls(acls) => acls.is_super_user(principal),
            Self::Rules(_) => false,
        }
    }
}

/// Authorizes a client by ACLs and records the denials.
pub struct AclAuthorizer {
    node: Arc<NodeRules>,
    groups: Groups,
    audit: Option<Arc<AuditLog>>,
}

impl AclAuthorizer {
    fn member<'a>(&'a self, client: Client<'a>) -> Member<'a> {
        Member { client, groups: &self.groups }
    }

    fn is_super_user(&self, principal: &Principal) -> bool {
        self.node
            .rules
            .0
            .super_users
            .iter()
            .any(|user| user == principal || self.groups.contains(user))
    }

    fn allows(
        &self,
        client: Client<'_>,
        operation: AclOperation,
        resource: Resource<'_>,
        is_told: bool,
    ) -> bool {
        let node = &self.node;
        let image = node.quorum.image();
        if image.provenance.offset == Offset::NONE && !self.is_super_user(client.principal) {
            // Deny all but super users until the metadata is loaded: a controller listener opens
            // before the ACLs are known.
            return false;
        }

        let rule = node.rules.authorize_protecting(
            node.protected.for_resource(&image.configs, resource),
            &image.acls,
            self.member(client),
            operation,
            resource,
        );

        if is_told && !rule.allows() {
            node.record_denial(self.member(client), operation, resource, rule);
            if let Some(audit) = &self.audit {
                let event = Event::new(Category::Denial, Outcome::Denied, operation.name())
                    .principal(client.principal.to_string())
                    .client(client.host)
                    .resource(format!("{} {}", resource.kind(), resource.name()));
                audit.record(event.detail(rule.to_string()));
            }
        }

        rule.allows()
    }
}

/// The authorization rules and state that all clients of a node share.
struct NodeRules {
    rules: StandardAuthorizer,
    protected: NodeProtection,
    runtime: Runtime,
    quorum: QuorumHandle,
    refusals: Mutex<Refusals>,
    lines: LineLimit,
}

impl NodeRules {
    fn new(config: &AuthorizerConfig, runtime: &Runtime, quorum: &QuorumHandle) -> Self {
        Self {
            rules: StandardAuthorizer(config.clone()),
            protected: NodeProtection::default(),
            runtime: runtime.clone(),
            quorum: quorum.clone(),
            refusals: Mutex::default(),
            lines: LineLimit::new(),
        }
    }

    fn protects(&self, member: Member<'_>, resource: Resource<'_>) -> bool {
        let image = self.quorum.image();
        let protected = self.protected.for_resource(&image.configs, resource);
        self.rules.protects(protected, &image.acls, member, resource)
    }

    fn into_authorizer(self, audit: Option<Arc<AuditLog>>) -> Authorizer {
        Authorizer::Acls(Arc::new(AclAuthorizer {
            node: Arc::new(self),
            groups: Groups::new(),
            audit,
        }))
    }

    fn record_denial(
        &self,
        member @ Member { client, .. }: Member<'_>,
        operation: AclOperation,
        resource: Resource<'_>,
        rule: Rule<'_>,
    ) {
        let denied_access = DeniedAccess {
            principal: client.principal.to_string(),
            host: client.host.to_owned(),
            operation: operation.name(),
            resource: format!("{} {}", resource.kind(), resource.name()),
        };
        let cause = || match rule {
            Rule::NoMatchingAcl if self.protects(member, resource) => {
                format!(
                    "{rule}; an ALLOW on * does not cover a resource in headwater.acl.protected.* \
                     or headwater.acl.protect.shared.names, and covers the services' state only \
                     for headwater.acl.services.principals or headwater.acl.services.registrations"
                )
            }
            _ => rule.to_string(),
        };
        let why = || (cause(), advice::command(rule, client.principal, operation, resource));

        let now_ms = self.runtime.wall_clock_ms();
        let mut refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        let Some((count, refusal)) = refusals.note(now_ms, denied_access, why) else { return };

        if let Some(unlogged) = self.lines.admit(self.runtime.now()) {
            // Escape control characters in the logged names, because clients choose them.
            tracing::warn!(
                principal = ?client.principal.to_string(),
                host = client.host,
                operation = operation.name(),
                resource = ?format!("{} {}", resource.kind(), resource.name()),
                because = ?refusal.because,
                to_allow = ?refusal.remedy,
                count,
                unlogged,
                "a client may not do this"
            );
        }
    }

    /// Formats the denials, newest first.
    fn report(&self) -> String {
        let now_ms = self.runtime.wall_clock_ms();
        let refusals = self.refusals.lock().unwrap_or_else(PoisonError::into_inner);
        let mut text = String::new();
        for (denied_access, refusal) in refusals.latest() {
            let frequency = refusal.frequency(now_ms);
            let line = format!(
                "{} from {} may not {} {}: {}\n  {frequency}\n{ADVICE_LABEL}{}\n\n",
                denied_access.principal.escape_debug(),
                denied_access.host,
                denied_access.operation,
                denied_access.resource.escape_debug(),
                refusal.because.escape_debug(),
                refusal.remedy
            );
            text.push_str(&line);
        }
        if text.is_empty() {
            text.push_str("No request has been denied by an ACL since this node started.\n");
        }
        text.push_str(
            "Not recorded: topics, groups and others that are left out of a list for want of the \
             right DESCRIBE.\n",
        );
        text
    }
}

impl std::fmt::Debug for AclAuthorizer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("AclAuthorizer").field(&self.node.rules).finish()
    }
}

/// An address as Java writes it, and so as ACLs have it: all eight groups of an IPv6 address
/// (`InetAddress.getHostAddress`).
#[must_use]
pub fn java_host(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => {
            let groups: Vec<String> =
                address.segments().iter().map(|group| format!("{group:x}")).collect();
            groups.join(":")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_written_as_in_java() {
        let written = |text: &str| java_host(text.parse().expect("an address"));
        assert_eq!(written("::ffff:10.1.2.3"), "10.1.2.3");
        assert_eq!(written("::1"), "0:0:0:0:0:0:0:1");
        assert_eq!(written("2001:db8::ab"), "2001:db8:0:0:0:0:0:ab");
    }
}
