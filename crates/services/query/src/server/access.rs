//! Decides whether a caller may read a relation, by a grant or by the ACLs of its topic.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::StatusCode;
use headwater_host::{AclOperation, Clients, Login};
use headwater_sql::Collection;

use super::Call;
use super::recent::RecentChecks;
use crate::catalog::State;
use crate::catalog::owners::grants::{MAX_AGE, SelectGrants};
use crate::failure::{Failure, Result};
use crate::mutex::lock;

/// By topic, the resources of the grants on which the current statement relies.
#[derive(Clone, Default)]
pub(crate) struct UsedGrants(Arc<Mutex<BTreeMap<String, String>>>);

impl UsedGrants {
    pub(crate) fn clear(&self) {
        lock(&self.0).clear();
    }

    pub(crate) fn is_empty(&self) -> bool {
        lock(&self.0).is_empty()
    }

    pub(crate) fn has(&self, topic: &str) -> bool {
        lock(&self.0).contains_key(topic)
    }
}

/// `None` for a topic that is read by inference, whatever its name.
pub(crate) fn grant_resource<'a>(state: &'a State, source: &Collection) -> Option<&'a str> {
    let declared = state.catalog.collection(&source.name)?;
    let is_same = declared.topic == source.topic && declared.statement == source.statement;
    let ownership = state.owners.sources.get(&source.name).filter(|_| is_same)?;
    Some(&ownership.grant_resource)
}

impl Call {
    pub(crate) async fn grants(&self, max_age: Duration) -> Result<Arc<SelectGrants>> {
        self.server.grants.get(&self.server.context, max_age).await
    }

    /// The keys of the relations that a grant opens to the caller.
    pub(crate) async fn granted_relations(&self, state: &State) -> Result<BTreeSet<String>> {
        let grants = self.grants(Duration::ZERO).await?;
        let is_granted = |source: &&Collection| {
            grant_resource(state, source)
                .is_some_and(|resource| grants.allow(&self.caller, resource, &source.topic))
        };
        Ok(state.catalog.collections().filter(is_granted).map(|it| it.name.clone()).collect())
    }

    /// Requires the right to see a relation's columns.
    pub(crate) async fn require_visible(&self, state: &State, source: &Collection) -> Result<()> {
        let resource = grant_resource(state, source);
        self.require_or_grant(AclOperation::Describe, &source.topic, resource).await
    }

    /// Requires the right to read a relation's rows. A grant opens no earlier rows of a table.
    pub(crate) async fn require_select(&self, state: &State, source: &Collection) -> Result<()> {
        self.require_or_grant(AclOperation::Read, &source.topic, grant_resource(state, source))
            .await
    }

    /// Looks for a grant first, because a broker audits each refusal as a denial.
    async fn require_or_grant(
        &self,
        operation: AclOperation,
        topic: &str,
        resource: Option<&str>,
    ) -> Result<()> {
        let recent = self.extensions.get::<RecentChecks>();
        let has_passed = recent.is_some_and(|recent| recent.has_passed(operation, topic));
        let Some(resource) = resource.filter(|_| self.caller.is_authenticated() && !has_passed)
        else {
            return self.require(operation, topic).await;
        };

        let allows = async |max_age| {
            Ok::<_, Failure>(self.grants(max_age).await?.allow(&self.caller, resource, topic))
        };
        if !allows(MAX_AGE).await? {
            match self.require(operation, topic).await {
                // Another server may have just run the GRANT.
                Err(it)
                    if it.status() == StatusCode::FORBIDDEN && allows(Duration::ZERO).await? => {}
                outcome => return outcome,
            }
        }
        lock(&self.used_grants.0).insert(topic.to_owned(), resource.to_owned());
        Ok(())
    }

    /// The clients that read the inputs of a SELECT, after [`Call::require_select`] for each of them.
    pub(crate) fn reading_clients(&self) -> &Clients {
        match self.used_grants.is_empty() {
            true => self.caller.clients(),
            false => self.server.context.clients(),
        }
    }

    /// Waits until the caller may no longer read one of a push query's topics. A broker ends the
    /// query itself if that reads with the caller's credentials.
    pub(crate) async fn until_revoked(&self, topics: &[String]) -> Failure {
        let resources = lock(&self.used_grants.0).clone();
        if resources.is_empty() {
            return std::future::pending().await;
        }

        let login =
            Login { caller: self.caller.clone(), authorization: self.authorization.clone() };
        let mut signed_out = std::pin::pin!(self.server.context.until_revoked(&login));
        while tokio::time::timeout(MAX_AGE, &mut signed_out).await.is_err() {
            for topic in topics {
                let resource = resources.get(topic).map(String::as_str);
                if let Err(failure) =
                    self.require_or_grant(AclOperation::Read, topic, resource).await
                    && failure.status().is_client_error()
                {
                    return failure;
                }
            }
        }
        Failure::http(StatusCode::UNAUTHORIZED, "The credentials are no longer valid.")
    }
}
