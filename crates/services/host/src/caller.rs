//! The user behind a request, and what Kafka's ACLs allow that user.
//!
//! Authorization is delegated to the broker: a client with the caller's credentials requests the
//! resource's authorized operations. So super users, prefixed ACLs, DENY rules and custom
//! authorizers apply. Host-based ACLs match the services' address, not the caller's.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::StatusCode;
use axum::http::request::Parts;
use headwater_base::AclOperation;
use headwater_client::Target;
use headwater_client::messages::describe_cluster_request::DescribeClusterRequest;
use headwater_client::messages::metadata_request::MetadataRequest;
use headwater_client::shared::SaslMechanism;
use headwater_macros::boxed;

use crate::audit::{Auditor, Event};
use crate::clients::{Clients, metadata_request};
use crate::error::HttpError;

/// A resource of Kafka's ACLs for which the broker reports authorized operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource<'a> {
    /// A topic name. The topic need not exist.
    Topic(&'a str),
    /// The cluster resource, which ACLs name to authorize cluster-wide operations.
    Cluster,
}

impl fmt::Display for Resource<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Resource::Topic(name) => write!(f, "topic {name}"),
            Resource::Cluster => f.write_str("the cluster"),
        }
    }
}

/// The caller of a request; an axum extractor. Without authentication it is `ANONYMOUS`, may do
/// everything, and has the service's own clients.
#[derive(Clone)]
pub struct Caller {
    name: Option<Arc<str>>,
    groups: Arc<[String]>,
    groups_issued_ms: Option<i64>,
    expires_at_ms: Option<i64>,
    is_scram_user: bool,
    clients: Clients,
    auditor: Auditor,
}

impl Caller {
    pub(crate) fn anonymous(clients: Clients) -> Self {
        Self {
            name: None,
            groups: Arc::default(),
            groups_issued_ms: None,
            expires_at_ms: None,
            is_scram_user: false,
            clients,
            auditor: Auditor::default(),
        }
    }

    pub(crate) fn authenticated(name: &str, clients: Clients) -> Self {
        Self { name: Some(name.into()), ..Self::anonymous(clients) }
    }

    pub(crate) fn with_groups(self, groups: Arc<[String]>, issued_ms: i64) -> Self {
        Self { groups, groups_issued_ms: Some(issued_ms), ..self }
    }

    pub(crate) fn with_expiry(self, expires_at_ms: Option<i64>) -> Self {
        Self { expires_at_ms, ..self }
    }

    pub(crate) fn with_mechanism(self, mechanism: SaslMechanism) -> Self {
        let is_scram_user =
            matches!(mechanism, SaslMechanism::ScramSha256 | SaslMechanism::ScramSha512);
        Self { is_scram_user, ..self }
    }

    pub(crate) fn with_clients(self, clients: Clients) -> Self {
        Self { clients, ..self }
    }

    pub(crate) fn with_auditor(self, auditor: Auditor) -> Self {
        Self { auditor, ..self }
    }

    /// The groups in the caller's token, without `Group:`.
    #[must_use]
    pub fn groups(&self) -> &[String] {
        &self.groups
    }

    /// When the token with these groups was issued; `None` without a token or a groups claim.
    #[must_use]
    pub fn groups_issued_ms(&self) -> Option<i64> {
        self.groups_issued_ms
    }

    /// When the caller's token expires; `None` without a token.
    #[must_use]
    pub fn expires_at_ms(&self) -> Option<i64> {
        self.expires_at_ms
    }

    /// Whether the caller has authenticated with a SCRAM credential, which the cluster stores.
    #[must_use]
    pub fn is_scram_user(&self) -> bool {
        self.is_scram_user
    }

    /// Records an action of this caller in the audit log.
    pub fn audit(&self, event: Event) {
        self.auditor.record(Some(self.name()), event);
    }

    /// The principal's name, without `User:`.
    #[must_use]
    pub fn name(&self) -> &str {
        self.name.as_deref().unwrap_or("ANONYMOUS")
    }

    /// Whether the broker has checked this caller's credentials.
    #[must_use]
    pub fn is_authenticated(&self) -> bool {
        self.name.is_some()
    }

    /// Clients with the caller's own credentials. Do not keep them after the request.
    #[must_use]
    pub fn clients(&self) -> &Clients {
        &self.clients
    }

    /// Whether the ACLs allow an operation; one request to a broker. The caller also needs
    /// `DESCRIBE` on the resource, which `READ`, `WRITE`, `DELETE` and `ALTER` imply.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed(Send)]
    pub async fn may(
        &self,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Result<bool, HttpError> {
        match resource {
            Resource::Topic(name) => Ok(self.may_on_topics(operation, &[name]).await? == [true]),
            Resource::Cluster => Ok(self.operations_on_cluster().await?.include(operation)),
        }
    }

    pub(crate) async fn operations_on_cluster(&self) -> Result<Operations, HttpError> {
        if !self.is_authenticated() {
            return Ok(Operations::ALL);
        }
        let request = DescribeClusterRequest {
            include_cluster_authorized_operations: true,
            ..Default::default()
        };
        let admin = self.clients.admin()?;
        let response =
            admin.run(async move |admin| admin.call(&Target::Any, &request).await).await??;
        Ok(Operations(response.cluster_authorized_operations))
    }

    /// [`Caller::may`] for many topics in one request; the results are in the order of the names.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed(Send)]
    pub async fn may_on_topics(
        &self,
        operation: AclOperation,
        names: &[&str],
    ) -> Result<Vec<bool>, HttpError> {
        let operations = self.operations_on_topics(names).await?;
        Ok(operations.into_iter().map(|it| it.include(operation)).collect())
    }

    /// [`Caller::may_on_topics`] for the topics by which a list is filtered. The broker audits no
    /// denial for those that exist, because the caller has not asked for them. `own` are the
    /// service's clients.
    ///
    /// # Errors
    /// No broker responds.
    #[boxed(Send)]
    pub async fn may_on_listed_topics(
        &self,
        operation: AclOperation,
        names: &[&str],
        own: &Clients,
    ) -> Result<Vec<bool>, HttpError> {
        if names.is_empty() {
            return Ok(Vec::new());
        }

        let on_cluster = self.operations_on_cluster().await?;
        let operations = self.operations_from_listing(names, on_cluster, own).await?;
        Ok(operations.into_iter().map(|it| it.include(operation)).collect())
    }

    async fn operations_on_topics(&self, names: &[&str]) -> Result<Vec<Operations>, HttpError> {
        if !self.is_authenticated() || names.is_empty() {
            return Ok(vec![Operations::ALL; names.len()]);
        }
        // Skip topic names that are too long for the protocol, so that they do not fail the
        // Metadata request for the others.
        let sendable = names.iter().copied().filter(|name| i16::try_from(name.len()).is_ok());
        let request = MetadataRequest {
            include_topic_authorized_operations: true,
            ..metadata_request(sendable)
        };
        let reported = operations_by_topic(&self.clients, request).await?;
        Ok(names.iter().map(|name| reported.get(*name).copied().unwrap_or_default()).collect())
    }

    /// As [`Self::operations_on_topics`], for names that the caller has not asked for. A broker
    /// audits a denial for each forbidden topic that a request names, but none for those that it
    /// omits from a listing. So only topics that do not exist are named. `own` are the service's
    /// clients, which find those.
    pub(crate) async fn operations_from_listing(
        &self,
        names: &[&str],
        on_cluster: Operations,
        own: &Clients,
    ) -> Result<Vec<Operations>, HttpError> {
        // An administrator is rarely denied a topic, and so is spared the listing of all topics.
        if names.is_empty() || on_cluster.include(AclOperation::Alter) {
            return self.operations_on_topics(names).await;
        }

        let listing = |include_topic_authorized_operations| MetadataRequest {
            topics: None,
            include_topic_authorized_operations,
            ..metadata_request(std::iter::empty())
        };
        let mut reported = operations_by_topic(&self.clients, listing(true)).await?;

        let mut missing =
            Vec::from_iter(names.iter().copied().filter(|it| !reported.contains_key(*it)));
        if !missing.is_empty() {
            let existing = operations_by_topic(own, listing(false)).await?;
            missing.retain(|name| !existing.contains_key(*name));

            let operations = self.operations_on_topics(&missing).await?;
            reported.extend(missing.into_iter().map(str::to_owned).zip(operations));
        }
        Ok(names.iter().map(|name| reported.get(*name).copied().unwrap_or_default()).collect())
    }

    /// Returns a 403 error unless [`Caller::may`] allows the operation.
    ///
    /// # Errors
    /// 403 with the missing permission, or no broker responds.
    pub async fn require(
        &self,
        operation: AclOperation,
        resource: Resource<'_>,
    ) -> Result<(), HttpError> {
        if self.may(operation, resource).await? {
            return Ok(());
        }
        let message =
            format!("User:{} is not authorized for {operation} on {resource}.", self.name());
        Err(HttpError::new(StatusCode::FORBIDDEN, message))
    }
}

async fn operations_by_topic(
    clients: &Clients,
    request: MetadataRequest,
) -> Result<HashMap<String, Operations>, HttpError> {
    let admin = clients.admin()?;
    let response = admin.run(async move |admin| admin.call(&Target::Any, &request).await).await??;
    let topics = response.topics.into_iter();
    Ok(topics
        .filter_map(|it| Some((it.name?, Operations(it.topic_authorized_operations))))
        .collect())
}

impl<S: Sync> FromRequestParts<S> for Caller {
    type Rejection = HttpError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, HttpError> {
        let missing = || {
            HttpError::new(StatusCode::INTERNAL_SERVER_ERROR, "The request did not pass the host.")
        };
        parts.extensions.get::<Self>().cloned().ok_or_else(missing)
    }
}

/// The bit set of authorized operations in a broker's response. `i32::MIN`, which means "not
/// reported", includes no operation.
#[derive(Clone, Copy, Default)]
pub(crate) struct Operations(i32);

impl Operations {
    const ALL: Self = Self(i32::MAX);

    pub(crate) fn include(self, operation: AclOperation) -> bool {
        self.0 & (1 << operation.code()) != 0
    }
}
