//! Applies the ACLs to the owners of persistent queries, which run as the services' principal.
//!
//! A DENY pauses a query for as long as it exists. The pause is derived from the ACLs on each
//! server, and is not stored. An owner who has only lost a credential or an ALLOW is reported,
//! because an employee's departure should not stop a pipeline.

use std::sync::{Arc, Once};
use std::time::Duration;

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclPermissionType, AclResourceType, ConfigResource, PatternType,
    ResourceType,
};
use headwater_host::{AclOperation, CancellationToken, Context, TaskResult};
use tokio::sync::watch;

use crate::catalog::owners::acls::{Denials, Needs, covers, owned_connectors, owned_queries};
use crate::catalog::{CatalogLog, State};
use crate::failure::Result;

/// How often a server with persistent queries reads the DENY ACLs, and how long it waits for them.
const INTERVAL: Duration = Duration::from_secs(3);
const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";

/// Follows the catalog like [`CatalogLog::subscribe`], with the denied queries paused. No query
/// appears before the ACLs have been read once.
pub(crate) fn subscribe(
    context: &Context,
    denials: &Arc<Denials>,
    log: &CatalogLog,
) -> watch::Receiver<Arc<State>> {
    if !context.authenticates() {
        return log.subscribe();
    }
    let (sender, receiver) = watch::channel(Arc::default());
    context.spawn("denials", |stop| {
        follow(context.clone(), Arc::clone(denials), log.subscribe(), sender, stop)
    });
    receiver
}

async fn follow(
    context: Context,
    denials: Arc<Denials>,
    mut states: watch::Receiver<Arc<State>>,
    sender: watch::Sender<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        let mut has_acls = false;
        loop {
            let state = Arc::clone(&states.borrow_and_update());
            let needs_acls = owned_queries(&state).next().is_some()
                || state.catalog.connectors().next().is_some();
            // After a failure, the ACLs that were read last still apply.
            if needs_acls
                && let Ok(Ok(acls)) = tokio::time::timeout(INTERVAL, pausing_acls(&context)).await
            {
                denials.replace(acls);
                has_acls = true;
            }

            if has_acls || !needs_acls {
                publish(&sender, denials.apply(state));
            }
            if let Ok(Err(_)) = tokio::time::timeout(INTERVAL, states.changed()).await {
                return;
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

fn publish(sender: &watch::Sender<Arc<State>>, state: Arc<State>) {
    sender.send_if_modified(|last| {
        for (query, reason) in state.denied.iter().filter(|(id, _)| !last.denied.contains_key(*id))
        {
            tracing::warn!(query, reason, "pausing a persistent query");
        }
        let is_changed = last.sequence() != state.sequence()
            || last.denied != state.denied
            || last.denied_connectors != state.denied_connectors;
        *last = state;
        is_changed
    });
}

/// Reads the DENY ACLs on topics, and the others too if one of them names a group.
pub(super) async fn pausing_acls(context: &Context) -> Result<Vec<AclBinding>> {
    let mut acls = topic_acls(context, AclPermissionType::Deny).await?.unwrap_or_default();
    if acls.iter().any(|it| it.entry.principal.starts_with("Group:")) {
        acls.extend(topic_acls(context, AclPermissionType::Allow).await?.unwrap_or_default());
    }
    Ok(acls)
}

/// Matches all ACLs on topics that have this permission.
pub(crate) fn topic_filter(permission_type: AclPermissionType) -> AclBindingFilter {
    AclBindingFilter {
        resource_type: AclResourceType::Topic,
        name: None,
        pattern_type: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type,
    }
}

/// Reads the ACLs on topics; `None` without an authorizer, or if the services may not read them.
pub(crate) async fn topic_acls(
    context: &Context,
    permission_type: AclPermissionType,
) -> Result<Option<Vec<AclBinding>>> {
    matching_acls(context, topic_filter(permission_type)).await
}

pub(crate) async fn matching_acls(
    context: &Context,
    filter: AclBindingFilter,
) -> Result<Option<Vec<AclBinding>>> {
    static WARNING: Once = Once::new();

    let admin = context.clients().admin()?;
    match admin.run(async move |admin| admin.describe_acls(&filter).await).await? {
        Ok(acls) => Ok(Some(acls)),
        Err(error) if error.retriable() => Err(error.into()),
        Err(error) => {
            if !error.is(ErrorCode::SecurityDisabled) {
                WARNING.call_once(|| {
                    tracing::warn!(
                        %error,
                        "the SQL service cannot read the ACLs, so no DENY pauses a query and no \
                         GRANT applies; its principal needs DESCRIBE on the cluster"
                    );
                });
            }
            Ok(None)
        }
    }
}

/// The users and the ALLOW ACLs, as far as the services may read them.
#[derive(Default)]
pub(crate) struct Grants {
    users: Option<Vec<String>>,
    allows: Option<Vec<AclBinding>>,
    allows_everyone: bool,
}

impl Grants {
    pub(crate) async fn read(context: &Context, state: &State) -> Result<Grants> {
        let of_queries = owned_queries(state).map(|owned| owned.needs);
        let of_connectors = owned_connectors(state).map(|owned| owned.needs);
        if !of_queries.chain(of_connectors).any(|needs| needs.can_be_lost()) {
            return Ok(Grants::default());
        }

        let admin = context.clients().admin()?;
        let users =
            admin.run(async |admin| admin.describe_user_scram_credentials(&[]).await).await?;
        Ok(Grants {
            users: users.ok().map(|users| users.into_iter().map(|(name, _)| name).collect()),
            allows: topic_acls(context, AclPermissionType::Allow).await?,
            allows_everyone: may_allow_everyone(context).await?,
        })
    }

    /// The sentence about a credential or a right that an owner has lost.
    pub(crate) fn loss(&self, needs: &Needs<'_>) -> Option<String> {
        let user = needs.user;
        if needs.owner.is_scram_user
            && self.users.as_ref().is_some_and(|users| users.iter().all(|name| name != user))
        {
            return Some(format!("User:{user} no longer exists."));
        }

        let allows = self.allows.as_ref().filter(|_| needs.depends_on_allows)?;
        let is_open =
            |topic: &str| self.allows_everyone && !allows.iter().any(|acl| covers(acl, topic));
        let (operation, topic) =
            needs.missing_rights(allows).into_iter().find(|(_, topic)| !is_open(topic))?;
        Some(format!("User:{user} no longer has {operation} on topic {topic}."))
    }
}

/// Whether topics without ACLs may be open to all users. A broker hides the setting's value, but
/// lists it only if it is set.
async fn may_allow_everyone(context: &Context) -> Result<bool> {
    let admin = context.clients().admin()?;
    let brokers = admin.describe_cluster().await?.brokers.into_iter().take(1);
    let wanted = Vec::from_iter(brokers.map(|broker| {
        let resource = ConfigResource::new(ResourceType::Broker, &broker.id.to_string());
        (resource, Some(vec![ALLOW_EVERYONE.to_owned()]))
    }));
    let described =
        admin.run(async move |admin| admin.describe_configs(wanted, false, false).await).await?;
    Ok(described.iter().any(|(_, settings)| match settings {
        Ok(settings) => settings.iter().any(|it| it.value.as_deref() != Some("false")),
        Err(_) => true,
    }))
}
