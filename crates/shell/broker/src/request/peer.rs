//! What a connection knows of its other end, and what that may do.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use headwater_base::{AclOperation, Principal, Resource};
use headwater_security::acl::Client;

use super::{CloseHook, HeardBrokers, LastHeard, OrderedAppends, Scope, Session};
use crate::authorizer::{Authorizer, java_host};
use crate::client_quotas::KnownLimits;

#[derive(Clone, Debug)]
pub struct Peer {
    /// Address and port of the other end.
    pub address: SocketAddr,
    /// The address as ACLs have it.
    pub host: Arc<str>,
    /// Name of the listener that accepted it.
    pub listener: Arc<str>,
    /// What the peer reaches through that listener.
    pub scope: Scope,
    /// Its login, where the listener asks for one.
    pub session: Option<Session>,
    /// Who it is.
    pub principal: Principal,
    /// It has shown that by a delegation token.
    pub by_delegation_token: bool,
    /// A broker passes on what it asks, and has looked at that as brokers do.
    pub is_forwarded: bool,
    /// What decides what it may do.
    pub authorizer: Authorizer,
    /// What is known of its quotas.
    pub limits: KnownLimits,
    /// Appends that wait for a transaction coordinator.
    pub ordered_appends: OrderedAppends,
    /// How old its next request about a transaction can be.
    pub last_heard: LastHeard,
    /// The broker that it is, where it sends heartbeats.
    pub heard_brokers: HeardBrokers,
    /// Ends its share sessions when the connection closes.
    pub share_sessions: CloseHook,
}

impl Peer {
    /// The other end of a connection that a listener has accepted. It has not said who it is.
    #[must_use]
    pub fn accepted(address: SocketAddr, listener: Arc<str>, scope: Scope, authorizer: Authorizer) -> Self {
        let (session, principal) = (None, Principal::anonymous());
        let ordered_appends = OrderedAppends::default();
        let (host, limits) = (java_host(address.ip()).into(), KnownLimits::default());
        let is_forwarded = false;
        Self {
            address,
            host,
            listener,
            scope,
            session,
            principal,
            by_delegation_token: false,
            is_forwarded,
            authorizer,
            limits,
            ordered_appends,
            last_heard: LastHeard::default(),
            heard_brokers: HeardBrokers::default(),
            share_sessions: CloseHook::default(),
        }
    }

    /// Whether it has come to the controller itself, not through a broker.
    #[must_use]
    pub fn is_at_controller(&self) -> bool {
        self.scope == Scope::Controller && !self.is_forwarded
    }

    /// Whether it may ask about delegation tokens: it has said who it is, and not by one (`KafkaApis.allowTokenRequests`).
    #[must_use]
    pub fn may_ask_for_tokens(&self) -> bool {
        let is_known =
            self.is_forwarded || self.session.is_some() || self.principal != Principal::anonymous();
        is_known && !self.by_delegation_token
    }

    fn client(&self) -> Client<'_> {
        Client { principal: &self.principal, host: &self.host }
    }

    /// Whether the peer may do an operation with a resource. If not, it is told so, and the log too.
    #[must_use]
    pub fn allows(&self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.authorizer.allows(self.client(), operation, resource, true)
    }

    /// The same where a refusal is none: the peer has another right that will do, or a list just has less in it.
    #[must_use]
    pub fn allows_silently(&self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.authorizer.allows(self.client(), operation, resource, false)
    }

    /// Whether the peer may do everything: then nothing has to be looked up in order to ask.
    #[must_use]
    pub fn allows_everything(&self) -> bool {
        self.authorizer.allows_everything(&self.principal)
    }

    /// Whether the peer may do an operation with any topic at all (`Authorizer.authorizeByResourceType`).
    #[must_use]
    pub fn allows_with_some_topic(&self, operation: AclOperation) -> bool {
        self.authorizer.allows_with_some_topic(self.client(), operation)
    }

    /// Those of the topics with which the peer may not do an operation.
    pub fn denied_topics<'n>(
        &self,
        operation: AclOperation,
        names: impl IntoIterator<Item = &'n str>,
    ) -> BTreeSet<String> {
        if self.allows_everything() {
            return BTreeSet::new();
        }
        let denied = names.into_iter().filter(|name| !self.allows(operation, Resource::Topic(name)));
        denied.map(str::to_owned).collect()
    }

    /// Those of the topics that the peer may not create. CREATE on the cluster covers all topics but the protected ones.
    pub fn uncreatable_topics<'n>(&self, names: impl IntoIterator<Item = &'n str>) -> BTreeSet<String> {
        let has_cluster_acl = self.allows_silently(AclOperation::Create, Resource::Cluster);
        let needs_own_acl = |name: &&str| !has_cluster_acl || self.authorizer.protects(Resource::Topic(name));
        self.denied_topics(AclOperation::Create, names.into_iter().filter(needs_own_acl))
    }

    /// The operations that the peer may do with a resource, as Metadata and the Describe APIs tell them (KIP-430): bit n
    /// stands for the operation with Kafka's number n.
    #[must_use]
    pub fn authorized_operations(&self, resource: Resource<'_>) -> i32 {
        let allowed =
            resource.operations().iter().filter(|operation| self.allows_silently(**operation, resource));
        allowed.fold(0, |bits, operation| bits | (1 << operation.code()))
    }

    /// The same for the cluster; none for a peer that may not describe it.
    #[must_use]
    pub fn cluster_operations(&self) -> i32 {
        let may_describe = self.allows(AclOperation::Describe, Resource::Cluster);
        if may_describe { self.authorized_operations(Resource::Cluster) } else { 0 }
    }
}
