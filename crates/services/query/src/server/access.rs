//! Decides whether a caller may read a relation, by a grant or by the ACLs of its topic.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::StatusCode;
use headwater_host::{AclOperation, Clients, Login};
use headwater_sql::ast::Statement;
use headwater_sql::{Collection, Select};
use tokio::time::sleep;

use super::Call;
use super::recent::RecentChecks;
use crate::catalog::State;
use crate::catalog::owners::grants::{MAX_AGE, SelectGrants};
use crate::failure::{Failure, Result};
use crate::mutex::lock;

/// The grants on which the current statement relies.
#[derive(Clone, Default)]
pub(crate) struct UsedGrants(Arc<Mutex<Used>>);

#[derive(Default)]
struct Used {
    /// By topic, their resources.
    resources: BTreeMap<String, BTreeSet<String>>,
    /// The keys of its plain views that have one.
    views: BTreeSet<String>,
    ignores_views: bool,
}

impl UsedGrants {
    pub(crate) fn clear(&self) {
        *lock(&self.0) = Used::default();
    }

    pub(crate) fn is_empty(&self) -> bool {
        lock(&self.0).resources.is_empty()
    }

    pub(crate) fn has(&self, topic: &str) -> bool {
        lock(&self.0).resources.contains_key(topic)
    }

    /// Whether the planner is to treat plain views as if they had no grants.
    pub(crate) fn ignore_views(&self, ignores: bool) {
        lock(&self.0).ignores_views = ignores;
    }

    pub(crate) fn has_view(&self, key: &str) -> bool {
        lock(&self.0).views.contains(key)
    }
}

/// The resource of the grants on the relation with this key.
pub(crate) fn resource_of<'a>(state: &'a State, key: &str) -> Option<&'a str> {
    Some(&state.owners.sources.get(key)?.grant_resource)
}

/// `None` for a topic that is read by inference, whatever its name.
pub(crate) fn grant_resource<'a>(state: &'a State, source: &Collection) -> Option<&'a str> {
    let declared = state.catalog.collection(&source.name)?;
    let is_same = declared.topic == source.topic && declared.statement == source.statement;
    resource_of(state, &source.name).filter(|_| is_same)
}

impl Call {
    pub(crate) async fn grants(&self, max_age: Duration) -> Result<Arc<SelectGrants>> {
        self.server.grants.get(&self.server.context, max_age).await
    }

    /// The keys of the relations that a grant opens to the caller.
    pub(crate) async fn granted_relations(&self, state: &State) -> Result<BTreeSet<String>> {
        let grants = self.grants(Duration::ZERO).await?;
        let keys = state.owners.sources.keys();
        Ok(keys.filter(|key| self.is_granted(state, &grants, key)).cloned().collect())
    }

    /// The keys of the relations that the caller may see, with the grants on those in `granted`.
    pub(crate) async fn visible_relations<'a>(
        &self,
        state: &'a State,
        granted: &BTreeSet<String>,
    ) -> Result<Vec<&'a String>> {
        let (catalog, topics) = (&state.catalog, self.visible_topics(state).await?);
        let is_visible =
            |it: &&Collection| topics.contains(&it.topic) || granted.contains(&it.name);

        let mut keys = Vec::from_iter(catalog.collections().map(|source| &source.name));
        keys.extend(catalog.plain_views().map(|view| &view.key));
        keys.retain(|key| {
            granted.contains(*key) || catalog.collections_behind(key).iter().all(is_visible)
        });
        Ok(keys)
    }

    fn is_granted(&self, state: &State, grants: &SelectGrants, key: &str) -> bool {
        resource_of(state, key).is_some_and(|resource| {
            let mut inputs = state.catalog.collections_behind(key).into_iter();
            grants.principals(resource).next().is_some()
                && inputs.all(|input| grants.allow(&self.caller, resource, &input.topic))
        })
    }

    /// Requires the right to see the columns of a statement's relations. A SELECT needs none for the
    /// inputs of a plain view that has a grant, and its planner then protects the hidden rows.
    pub(crate) async fn require_all_visible(&self, state: &State, it: &Statement) -> Result<()> {
        let mut keys = Vec::from_iter(it.relations().into_iter().map(|name| name.text.as_str()));
        let explained = if let Statement::Explain(inner) = it { inner } else { it };
        let mut views = keys.clone();
        views.retain(|key| state.catalog.plain_view(key).is_some());

        if let Statement::PostgresSelect(select) = explained
            && !views.is_empty()
            && self.caller.is_authenticated()
        {
            let grants = self.grants(MAX_AGE).await?;
            // A reader of all inputs needs no protection of hidden rows, which would cost the keys.
            let is_granted = |key: &str| self.is_granted(state, &grants, key);
            let ignores_views = lock(&self.used_grants.0).ignores_views;
            views.retain(|key| {
                !ignores_views
                    && is_granted(key)
                    && !state.catalog.collections_behind(key).iter().all(|it| is_granted(&it.name))
            });
            lock(&self.used_grants.0).views = views.iter().map(|&key| key.to_owned()).collect();
            if !views.is_empty() {
                let outside = state.catalog.relations_outside(select, &views);
                keys.retain(|key| outside.contains(*key));
            }
        }

        for source in keys.into_iter().filter_map(|key| state.catalog.collection(key)) {
            self.require_visible(state, source).await?;
        }
        Ok(())
    }

    /// Requires a right on each input of a SELECT, for each of the ways in which that reads it.
    pub(crate) async fn require_inputs(
        &self,
        operation: AclOperation,
        state: &State,
        select: &Select,
    ) -> Result<()> {
        for source in select.inputs.iter().map(|input| &input.source) {
            for view in select.paths_to(&source.topic) {
                let own = || grant_resource(state, source);
                let resource = view.map_or_else(own, |key| resource_of(state, key));
                self.require_or_grant(operation, &source.topic, resource).await?;
            }
        }
        Ok(())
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
        let mut used = lock(&self.used_grants.0);
        used.resources.entry(topic.to_owned()).or_default().insert(resource.to_owned());
        Ok(())
    }

    /// The clients that read the inputs of a SELECT, after [`Call::require_inputs`].
    pub(crate) fn reading_clients(&self) -> &Clients {
        match self.used_grants.is_empty() {
            true => self.caller.clients(),
            false => self.server.context.clients(),
        }
    }

    /// Runs a query's `work` for as long as the caller may read its topics. A broker ends the query
    /// itself if that reads with the caller's credentials.
    ///
    /// `work` is not polled during a check, so it reads nothing while its grants cannot be confirmed.
    pub(crate) async fn while_permitted<T>(
        &self,
        topics: &[String],
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let resources = lock(&self.used_grants.0).resources.clone();
        let mut work = pin!(work);
        if resources.is_empty() {
            return work.await;
        }

        let mut needs = Vec::new();
        for topic in topics {
            match resources.get(topic) {
                Some(all) => needs.extend(all.iter().map(|it| (topic, Some(it.as_str())))),
                None => needs.push((topic, None)),
            }
        }

        let login =
            Login { caller: self.caller.clone(), authorization: self.authorization.clone() };
        let mut signed_out = pin!(self.server.context.until_revoked(&login));
        loop {
            tokio::select! {
                biased;
                () = &mut signed_out => {
                    let message = "The credentials are no longer valid.";
                    return Err(Failure::http(StatusCode::UNAUTHORIZED, message));
                }
                () = sleep(MAX_AGE) => {}
                outcome = &mut work => return outcome,
            }

            for &(topic, resource) in &needs {
                while let Err(failure) =
                    self.require_or_grant(AclOperation::Read, topic, resource).await
                {
                    if failure.status().is_client_error() {
                        return Err(failure);
                    }
                    sleep(MAX_AGE).await;
                }
            }
        }
    }
}
