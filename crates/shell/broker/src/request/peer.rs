//! The identity and permissions of a connection's client.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use headwater_audit::Event;
use headwater_base::{AclOperation, Principal, Resource};
use headwater_security::StoredCredential;
use headwater_security::acl::Client;

use super::{
    ClientLibrary, CloseHook, HeartbeatingBrokers, LastResponseTime, OrderedAppends,
    PipelinedBatches, Scope, Session, UnsyncedAppends,
};
use crate::authorizer::{Authorizer, java_host};
use crate::client_quotas::LimitsCache;
use crate::metrics::ClientLabels;

#[derive(Clone, Debug)]
pub struct Peer {
    /// Address and port of the other end.
    pub address: SocketAddr,
    /// The address in the format that ACLs use.
    pub host: Arc<str>,
    /// The name of the listener that accepted the connection.
    pub listener: Arc<str>,
    /// Whether the listener is a broker listener or a controller listener.
    pub scope: Scope,
    /// The SASL session, on a SASL listener.
    pub session: Option<Session>,
    /// The authenticated principal, or the anonymous one.
    pub principal: Principal,
    /// Whether the client authenticated with a delegation token.
    pub by_delegation_token: bool,
    /// The credential whose revocation closes the connection.
    pub(crate) credential: Option<StoredCredential>,
    /// Whether a broker forwarded the request, after its own validation.
    pub is_forwarded: bool,
    pub authorizer: Authorizer,
    pub metric_labels: Arc<ClientLabels>,
    /// The client's cached quotas.
    pub limits: LimitsCache,
    /// Keeps this connection's appends in order while some wait for a transaction coordinator or
    /// for schema validation.
    pub ordered_appends: OrderedAppends,
    pub pipelined_batches: PipelinedBatches,
    pub unsynced_appends: UnsyncedAppends,
    pub library: ClientLibrary,
    /// The earliest time at which the client can have sent its next request. It is used to detect
    /// transactional requests that were delayed in the network.
    pub last_heard: LastResponseTime,
    /// The brokers that have sent heartbeats on this connection.
    pub heard_brokers: HeartbeatingBrokers,
    /// Ends this connection's share sessions when it closes.
    pub share_sessions: CloseHook,
}

impl Peer {
    /// The unauthenticated peer of a newly accepted connection.
    #[must_use]
    pub fn accepted(
        address: SocketAddr,
        listener: Arc<str>,
        scope: Scope,
        authorizer: Authorizer,
    ) -> Self {
        let session = None;
        let principal = Principal::anonymous();
        let ordered_appends = OrderedAppends::default();
        let host = java_host(address.ip()).into();
        let limits = LimitsCache::default();
        let is_forwarded = false;
        Self {
            address,
            host,
            listener,
            scope,
            session,
            principal,
            by_delegation_token: false,
            credential: None,
            is_forwarded,
            authorizer,
            metric_labels: Arc::default(),
            limits,
            ordered_appends,
            pipelined_batches: PipelinedBatches::default(),
            unsynced_appends: UnsyncedAppends::default(),
            library: ClientLibrary::default(),
            last_heard: LastResponseTime::default(),
            heard_brokers: HeartbeatingBrokers::default(),
            share_sessions: CloseHook::default(),
        }
    }

    /// Whether the client is connected directly to the controller, not through a broker.
    #[must_use]
    pub fn is_at_controller(&self) -> bool {
        self.scope == Scope::Controller && !self.is_forwarded
    }

    /// Whether the client may use the delegation token APIs: it is authenticated, but not by a
    /// token (`KafkaApis.allowTokenRequests`).
    #[must_use]
    pub fn may_ask_for_tokens(&self) -> bool {
        let is_known =
            self.is_forwarded || self.session.is_some() || self.principal != Principal::anonymous();
        is_known && !self.by_delegation_token
    }

    /// Adds this client's principal and host to an audit event.
    pub(crate) fn attribute(&self, event: Event) -> Event {
        event.principal(self.principal.to_string()).client(&*self.host)
    }

    fn client(&self) -> Client<'_> {
        Client { principal: &self.principal, host: &self.host }
    }

    /// Whether the peer may perform an operation on a resource. Logs a denial.
    #[must_use]
    pub fn allows(&self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.authorizer.allows(self.client(), operation, resource, true)
    }

    /// Like [`Self::allows`], but does not log a denial. For checks where another permission may
    /// suffice, or that only filter a list.
    #[must_use]
    pub fn allows_silently(&self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.authorizer.allows(self.client(), operation, resource, false)
    }

    /// Whether the peer may describe a protected topic, or its settings, without an ACL that names
    /// it.
    pub(crate) fn allows_inspection(&self, operation: AclOperation, topic: &str) -> bool {
        self.authorizer.allows_inspection(self.client(), operation, topic)
    }

    /// Whether the peer needs an ACL with the name of this resource, or a prefix of it.
    pub(crate) fn is_protected(&self, resource: Resource<'_>) -> bool {
        self.authorizer.protects(self.client(), resource)
    }

    /// Whether the peer may do everything, so that callers can skip resolving resource names.
    #[must_use]
    pub fn allows_everything(&self) -> bool {
        self.authorizer.allows_everything(&self.principal)
    }

    /// Whether the peer may do an operation with any topic at all
    /// (`Authorizer.authorizeByResourceType`).
    #[must_use]
    pub fn allows_with_some_topic(&self, operation: AclOperation) -> bool {
        self.authorizer.allows_with_some_topic(self.client(), operation)
    }

    /// The topics among `names` on which the peer is not authorized for the operation.
    pub fn denied_topics<'n>(
        &self,
        operation: AclOperation,
        names: impl IntoIterator<Item = &'n str>,
    ) -> BTreeSet<String> {
        if self.allows_everything() {
            return BTreeSet::new();
        }
        let denied =
            names.into_iter().filter(|name| !self.allows(operation, Resource::Topic(name)));
        denied.map(str::to_owned).collect()
    }

    /// Returns the topics among `names` that the client may not create. CREATE on the cluster
    /// authorizes any topic except those in `headwater.acl.protected.topics`.
    pub fn uncreatable_topics<'n>(
        &self,
        names: impl IntoIterator<Item = &'n str>,
    ) -> BTreeSet<String> {
        let has_cluster_acl = self.allows_silently(AclOperation::Create, Resource::Cluster);
        let needs_own_acl =
            |name: &&str| !has_cluster_acl || self.is_protected(Resource::Topic(name));
        self.denied_topics(AclOperation::Create, names.into_iter().filter(needs_own_acl))
    }

    /// The peer's authorized operations on a resource, for Metadata and the Describe APIs
    /// (KIP-430). Bit n is the operation with code n.
    #[must_use]
    pub fn authorized_operations(&self, resource: Resource<'_>) -> i32 {
        let allowed = resource
            .operations()
            .iter()
            .filter(|operation| self.allows_silently(**operation, resource));
        allowed.fold(0, |bits, operation| bits | (1 << operation.code()))
    }

    /// The authorized operations on the cluster; none if the peer may not describe it. The request
    /// itself succeeds either way, so that is no denial.
    #[must_use]
    pub fn cluster_operations(&self) -> i32 {
        let may_describe = self.allows_silently(AclOperation::Describe, Resource::Cluster);
        if may_describe { self.authorized_operations(Resource::Cluster) } else { 0 }
    }
}
