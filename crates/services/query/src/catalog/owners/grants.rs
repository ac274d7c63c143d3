//! The ACLs that GRANT SELECT has created (decision 177).
//!
//! They are matched here and not by a broker, for which a wildcard, a prefix or
//! `allow.everyone.if.no.acl.found` would open their resources as well.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::admin::{AclBinding, AclBindingFilter, AclPermissionType, PatternType};
use headwater_host::{AclOperation, Caller, CancellationToken, Clients, Context, TaskResult};
use tokio::sync::watch;
use tokio::time::Instant;

use super::GRANT_PREFIX;
use super::acls::decides;
use super::rights::{matching_acls, topic_acls, topic_filter};
use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;

/// How long a REVOKE on another server can go unnoticed.
pub(crate) const MAX_AGE: Duration = Duration::from_secs(1);
/// How long a running query can go on reading after its grant has been deleted, with a margin for
/// the brokers to learn of that. See `Call::while_permitted`.
pub(crate) const LEASE: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct SelectGrants {
    /// The principals that have a grant, by resource.
    principals: BTreeMap<String, BTreeSet<String>>,
    /// The DENY ACLs on topics. They are read only if there is a grant.
    denials: Vec<AclBinding>,
}

/// Matches the grants on one resource, or on all.
pub(crate) fn grant_filter(resource: Option<&str>) -> AclBindingFilter {
    AclBindingFilter {
        name: resource.map(str::to_owned),
        pattern_type: PatternType::Literal,
        host: Some("*".to_owned()),
        operation: AclOperation::Read,
        ..topic_filter(AclPermissionType::Allow)
    }
}

pub(crate) fn includes(principal: &str, caller: &Caller) -> bool {
    includes_user(principal, (caller.name(), caller.groups()))
}

fn includes_user(principal: &str, (user, groups): (&str, &[String])) -> bool {
    match principal.split_once(':') {
        Some(("User", name)) => name == "*" || name == user,
        Some(("Group", name)) => groups.iter().any(|group| group == name),
        _ => false,
    }
}

impl SelectGrants {
    async fn read(context: &Context) -> Result<SelectGrants> {
        let mut grants = SelectGrants::default();
        let acls = matching_acls(context, grant_filter(None)).await?.unwrap_or_default();
        for AclBinding { pattern, entry } in acls {
            if pattern.name.starts_with(GRANT_PREFIX) {
                grants.principals.entry(pattern.name).or_default().insert(entry.principal);
            }
        }
        if grants.principals.is_empty() {
            return Ok(grants);
        }

        // Without the denials, no grant can be known to apply.
        let denials = topic_acls(context, AclPermissionType::Deny).await?;
        Ok(denials.map(|denials| SelectGrants { denials, ..grants }).unwrap_or_default())
    }

    pub(crate) fn principals(&self, resource: &str) -> impl Iterator<Item = &String> {
        self.principals.get(resource).into_iter().flatten()
    }

    /// Whether a grant lets `caller` read the relation with this resource and topic. A DENY on the
    /// topic wins, whatever its host.
    pub(crate) fn allow(&self, caller: &Caller, resource: &str, topic: &str) -> bool {
        self.allow_user((caller.name(), caller.groups()), resource, topic)
    }

    /// The same for the name and the groups of a user.
    pub(crate) fn allow_user(&self, user: (&str, &[String]), resource: &str, topic: &str) -> bool {
        let denies = |acl: &AclBinding| {
            let operations = [AclOperation::Read, AclOperation::Describe];
            includes_user(&acl.entry.principal, user)
                && operations.into_iter().any(|operation| decides(acl, operation, topic))
        };
        self.principals(resource).any(|it| includes_user(it, user))
            && !self.denials.iter().any(denies)
    }
}

/// The grants as this server last read them, with the time at which it began to.
#[derive(Default)]
pub(crate) struct GrantCache(Mutex<Option<(Instant, Arc<SelectGrants>)>>);

impl GrantCache {
    pub(crate) async fn get(
        &self,
        context: &Context,
        max_age: Duration,
    ) -> Result<Arc<SelectGrants>> {
        if !context.authenticates() {
            return Ok(Arc::default());
        }
        let cached = lock(&self.0).clone();
        if let Some((_, grants)) = cached.filter(|(began, _)| began.elapsed() < max_age) {
            return Ok(grants);
        }

        let began = Instant::now();
        let grants = Arc::new(SelectGrants::read(context).await?);
        let mut cached = lock(&self.0);
        if cached.as_ref().is_none_or(|(other, _)| *other <= began) {
            *cached = Some((began, Arc::clone(&grants)));
        }
        Ok(grants)
    }
}

/// Deletes the ACLs of dropped relations. They open nothing, so after a failure they remain until
/// the next DROP or restart.
pub(crate) async fn delete_ended(
    context: Context,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        let mut seen = 0;
        while context.authenticates() {
            let ended = states.wait_for(|state| state.owners.ended_grants.len() > seen).await;
            let Ok(ended) = ended.map(|state| state.owners.ended_grants.clone()) else { return };
            seen = ended.len();

            let deletion = async {
                delete_grants(context.clients(), &SelectGrants::read(&context).await?, &ended).await
            };
            if let Err(failure) = deletion.await {
                tracing::warn!(error = failure.message, "cannot delete the grants of a relation");
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

/// Deletes those of `grants` that are on one of these resources.
pub(crate) async fn delete_grants(
    clients: &Clients,
    grants: &SelectGrants,
    resources: &[String],
) -> Result<()> {
    let granted = resources.iter().filter(|resource| grants.principals.contains_key(*resource));
    let filters = Vec::from_iter(granted.map(|resource| grant_filter(Some(resource))));
    if filters.is_empty() {
        return Ok(());
    }

    let admin = clients.admin()?;
    let outcomes = admin.run(async move |admin| admin.delete_acls(filters).await).await??;
    outcomes.into_iter().try_for_each(|(_, outcome)| Ok(outcome.map(drop)?))
}
