//! Users, ACLs and quotas, and the answer to "may X read Y?".

use std::collections::{BTreeMap, BTreeSet};

use axum::Json;
use axum::extract::Query;
use axum::http::StatusCode;
use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclPermissionType, AclResourceType,
    CLUSTER_NAME, PatternType, ResourcePattern, WILDCARD,
};
use headwater_base::config::node::AuthorizerConfig;
use headwater_base::{AclOperation, Principal, Resource};
use headwater_client::Admin;
use headwater_client::admin::{ConfigResource, QuotaEntity, QuotaEntityType, ResourceType};
use headwater_operations::passwords::{self, MECHANISMS, Mechanisms, NODE_USERS, NewPassword};
use headwater_security::acl::{
    Client, Groups, Member, ProtectedResources, Rule, StandardAuthorizer, group,
};

use super::DONE;
use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::{all, only};

const DESCRIBE: (AclOperation, Resource<'_>) = (AclOperation::Describe, Resource::Cluster);
const ALTER: (AclOperation, Resource<'_>) = (AclOperation::Alter, Resource::Cluster);
const ENTITY_TYPES: [(&str, QuotaEntityType); 3] = [
    ("user", QuotaEntityType::User),
    ("client-id", QuotaEntityType::ClientId),
    ("ip", QuotaEntityType::Ip),
];

fn name_in<T: PartialEq>(table: &[(&str, T)], value: &T) -> Option<String> {
    table.iter().find(|it| it.1 == *value).map(|it| it.0.to_owned())
}

/// Parses an ACL enum value by name, ignoring case. Rejects UNKNOWN and the filter-only values ANY
/// and MATCH.
fn named<T: Copy>(
    what: &str,
    text: &str,
    table: impl IntoIterator<Item = (&'static str, T)>,
) -> Result<T> {
    let table: Vec<_> =
        table.into_iter().filter(|it| !matches!(it.0, "UNKNOWN" | "ANY" | "MATCH")).collect();
    table.iter().find(|it| it.0.eq_ignore_ascii_case(text.trim())).map(|it| it.1).ok_or_else(|| {
        let names: Vec<_> = table.iter().map(|it| it.0).collect();
        ApiError::invalid(format!("The {what} {text} is none of {}.", names.join(", ")))
    })
}

macro_rules! acl_word {
    ($what:literal, $text:expr, $kind:ty) => {
        named($what, $text, <$kind>::ALL.iter().map(|it| (it.name(), *it)))
    };
}

fn principal(text: &str) -> String {
    if text.contains(':') { text.trim().to_owned() } else { format!("User:{}", text.trim()) }
}

fn binding(acl: &Acl) -> Result<AclBinding> {
    let pattern = ResourcePattern {
        resource_type: acl_word!("resource type", &acl.resource_type, AclResourceType)?,
        name: acl.resource_name.clone(),
        pattern_type: acl_word!("pattern type", &acl.pattern_type, PatternType)?,
    };
    let entry = AccessControlEntry {
        principal: principal(&acl.principal),
        host: acl.host.clone(),
        operation: acl_word!("operation", &acl.operation, AclOperation)?,
        permission_type: acl_word!("permission", &acl.permission, AclPermissionType)?,
    };
    Ok(AclBinding { pattern, entry })
}

fn acl(AclBinding { pattern, entry }: &AclBinding) -> Acl {
    Acl {
        principal: entry.principal.clone(),
        host: entry.host.clone(),
        permission: entry.permission_type.name().to_owned(),
        operation: entry.operation.name().to_owned(),
        resource_type: pattern.resource_type.name().to_owned(),
        resource_name: pattern.name.clone(),
        pattern_type: pattern.pattern_type.name().to_owned(),
    }
}

/// All ACLs, or those whose patterns match a resource.
async fn acls(call: &Call, resource: Option<(AclResourceType, String)>) -> Result<Vec<AclBinding>> {
    let filter = AclBindingFilter {
        resource_type: resource.as_ref().map_or(AclResourceType::Any, |it| it.0),
        pattern_type: if resource.is_some() { PatternType::Match } else { PatternType::Any },
        name: resource.map(|it| it.1),
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let mut acls = call
        .kafka
        .run_as(DESCRIBE, async move |admin: &Admin| admin.describe_acls(&filter).await)
        .await?;
    acls.sort_by(|a, b| (&a.entry.principal, a).cmp(&(&b.entry.principal, b)));
    Ok(acls)
}

/// Lists the SCRAM users, each with the SASL mechanisms for which the user has a credential.
async fn users(call: &Call) -> Result<BTreeMap<String, Mechanisms>> {
    call.kafka.run_as(DESCRIBE, async |admin: &Admin| passwords::users(admin).await).await
}

/// Lists all client quotas. IP address quotas need a separate DescribeClientQuotas request.
async fn quotas(call: &Call) -> Result<BTreeMap<QuotaEntity, BTreeMap<String, f64>>> {
    let work = async |admin: &Admin| {
        let of_addresses = [(QuotaEntityType::Ip, headwater_client::admin::QuotaMatch::Any)];
        let all = admin.describe_client_quotas(&[], false).await?;
        Ok(all
            .into_iter()
            .chain(admin.describe_client_quotas(&of_addresses, false).await?)
            .collect())
    };
    call.kafka.run_as((AclOperation::DescribeConfigs, Resource::Cluster), work).await
}

pub(super) async fn list(call: Call) -> Json<Access> {
    let has_node_users =
        call.kafka.run(async |admin: &Admin| passwords::has_node_users(admin).await);
    let (users, acls, quotas, has_node_users) =
        tokio::join!(users(&call), acls(&call, None), quotas(&call), has_node_users);
    let node_users = NODE_USERS.iter().filter(|_| matches!(has_node_users, Ok(true)));

    let user = |(name, mechanisms): (&String, &Mechanisms)| User {
        name: name.clone(),
        mechanisms: mechanisms.iter().map(|it| it.name().to_owned()).collect(),
    };
    let quota = |(entity, values): (&QuotaEntity, &BTreeMap<String, f64>)| Quota {
        entity: entity
            .iter()
            .filter_map(|(kind, name)| Some((name_in(&ENTITY_TYPES, kind)?, name.clone())))
            .collect(),
        values: values.clone(),
    };
    Json(Access {
        users: users.iter().flatten().map(user).collect(),
        node_users: node_users.map(|name| (*name).to_owned()).collect(),
        acls: acls.iter().flatten().map(acl).collect(),
        quotas: quotas.iter().flatten().map(quota).collect(),
        users_error: users.err(),
        acls_error: acls.err(),
        quotas_error: quotas.err(),
    })
}

pub(super) async fn set_password(
    call: Call,
    Json(request): Json<SetPassword>,
) -> Result<StatusCode> {
    if request.password.is_empty() {
        return Err(ApiError::invalid("The password is empty."));
    }
    let mechanisms = match &request.mechanism {
        Some(text) => [named("mechanism", text, MECHANISMS.map(|it| (it.name(), it)))?].into(),
        None => MECHANISMS.into(),
    };

    let new = [NewPassword { user: request.name, password: request.password, mechanisms }];
    let work = async move |admin: &Admin| passwords::only(passwords::set(admin, &new).await?);
    call.kafka.run_as(ALTER, work).await.map(|()| DONE)
}

pub(super) async fn delete_user(
    call: Call,
    Query(UserQuery { name }): Query<UserQuery>,
) -> Result<StatusCode> {
    let mechanisms = users(&call)
        .await?
        .remove(&name)
        .ok_or_else(|| ApiError::not_found(format!("There is no SCRAM user {name}.")))?;

    let work = async move |admin: &Admin| {
        let credentials = Vec::from_iter(mechanisms.into_iter().map(|it| (&*name, it)));
        passwords::only(passwords::remove(admin, &credentials).await?)
    };
    call.kafka.run_as(ALTER, work).await.map(|()| DONE)
}

pub(super) async fn create_acls(call: Call, Json(acls): Json<Vec<Acl>>) -> Result<StatusCode> {
    let bindings = acls.iter().map(binding).collect::<Result<Vec<_>>>()?;
    call.kafka
        .run_as(ALTER, async move |admin: &Admin| all(admin.create_acls(bindings).await?))
        .await
        .map(|()| DONE)
}

pub(super) async fn delete_acl(call: Call, Query(acl): Query<Acl>) -> Result<StatusCode> {
    let AclBinding { pattern, entry } = binding(&acl)?;
    let filter = AclBindingFilter {
        resource_type: pattern.resource_type,
        name: Some(pattern.name),
        pattern_type: pattern.pattern_type,
        principal: Some(entry.principal),
        host: Some(entry.host),
        operation: entry.operation,
        permission_type: entry.permission_type,
    };
    let work = async move |admin: &Admin| all(only(admin.delete_acls(vec![filter]).await?)?);
    call.kafka.run_as(ALTER, work).await.map(|()| DONE)
}

pub(super) async fn set_quota(call: Call, Json(edit): Json<QuotaEdit>) -> Result<StatusCode> {
    if edit.values.is_empty() {
        return Err(ApiError::invalid("Name a limit to change. The value null removes one."));
    }
    let entity = edit
        .entity
        .into_iter()
        .map(|(kind, name)| Ok((named("entity type", &kind, ENTITY_TYPES)?, name)));
    let entity = entity.collect::<Result<QuotaEntity>>()?;

    if let Some(seen) = &edit.seen {
        let current = quotas(&call).await?.remove(&entity).unwrap_or_default();
        if let Some(name) = edit.values.keys().find(|it| current.get(*it) != seen.get(*it)) {
            let now = current.get(name).map_or("no limit".to_owned(), f64::to_string);
            let message = format!("{name} was changed to {now} meanwhile. Nothing was saved.");
            return Err(ApiError::new(ErrorKind::Conflict, message));
        }
    }

    let changes = Vec::from_iter(edit.values);
    let work = async move |admin: &Admin| {
        only(admin.alter_client_quotas(vec![(entity, changes)], false).await)
    };
    call.kafka.run_as((AclOperation::AlterConfigs, Resource::Cluster), work).await.map(|()| DONE)
}

/// Reads the authorizer's configuration from a broker. Also returns a note about any settings that
/// the broker did not report.
async fn authorizer(call: &Call) -> (AuthorizerConfig, ProtectedResources, Option<String>) {
    let settings = async {
        let broker = call.kafka.metadata(Some(Vec::new())).await.ok()?.brokers.first()?.node_id;
        super::settings::describe(
            call,
            ConfigResource::new(ResourceType::Broker, &broker.to_string()),
        )
        .await
        .ok()
    };
    let settings = settings.await.unwrap_or_default();

    let find = |name: &str| settings.iter().find(|it| it.name == name);
    let super_users = find("super.users");
    let allow_everyone = find("allow.everyone.if.no.acl.found");
    let super_user_names =
        super_users.and_then(|it| it.value.as_deref()).unwrap_or_default().split(';');
    let config = AuthorizerConfig {
        super_users: super_user_names.filter_map(|it| Principal::parse(it.trim())).collect(),
        allow_everyone_if_no_acl_found: allow_everyone
            .and_then(|it| it.value.as_deref())
            .is_some_and(|it| it.eq_ignore_ascii_case("true")),
    };

    let hidden = [super_users, allow_everyone]
        .into_iter()
        .flatten()
        .filter(|it| it.sensitive)
        .map(|it| it.name.as_str());
    let hidden: Vec<_> = if settings.is_empty() {
        vec!["super.users", "allow.everyone.if.no.acl.found"]
    } else {
        hidden.collect()
    };

    (
        config,
        ProtectedResources::read(|name| find(name)?.value.as_deref()),
        (!hidden.is_empty()).then(|| {
            format!(
                "The broker does not report {}, which can allow it anyway.",
                hidden.join(" or ")
            )
        }),
    )
}

/// Checks whether a principal may perform an operation, by applying the broker's authorizer logic
/// to the ACLs that the broker lists.
pub(super) async fn check(
    call: Call,
    Query(query): Query<AccessQuery>,
) -> Result<Json<AccessDecision>> {
    let operation = acl_word!("operation", &query.operation, AclOperation)?;
    let kind = acl_word!("resource type", &query.resource_type, AclResourceType)?;
    let name = if kind == AclResourceType::Cluster {
        CLUSTER_NAME.to_owned()
    } else {
        query.resource_name
    };
    let principal = Principal::parse(&principal(&query.principal))
        .ok_or_else(|| ApiError::invalid("A principal is TYPE:NAME."))?;

    let acls = match acls(&call, Some((kind, name.clone()))).await {
        Err(error) if error.kind == ErrorKind::Unsupported => {
            let reason = "The cluster has no authorizer, so everything is allowed.".to_owned();
            return Ok(Json(AccessDecision { allowed: true, reason, acl: None, caveat: None }));
        }
        acls => acls?,
    };

    let (config, protected, caveat) = authorizer(&call).await;
    let client = Client {
        principal: &principal,
        host: query.host.as_deref().filter(|it| !it.is_empty()).unwrap_or(WILDCARD),
    };
    let is_caller = call.caller.is_authenticated()
        && principal == Principal::user(call.caller.name().to_owned());
    // Consider group memberships only for the caller, because those of other users are known only
    // to the identity provider.
    let groups: Groups =
        call.caller.groups().iter().filter(|_| is_caller).map(|name| group(name)).collect();

    let authorizer = StandardAuthorizer(config);
    // For one of the services' groups, its own ACLs stand in for those of their topics.
    let is_protected =
        protected.applies_to(Member { client, groups: &groups }, kind, &name, |operation, _| {
            let operation =
                if kind == AclResourceType::Topic { operation } else { AclOperation::Read };
            authorizer
                .authorize_by(acls.iter(), Member { client, groups: &groups }, operation)
                .allows()
        });
    let authorize = |groups: &Groups| {
        let member = Member { client, groups };
        match is_protected {
            true => authorizer.authorize_protected_by(acls.iter(), member, operation),
            false => authorizer.authorize_by(acls.iter(), member, operation),
        }
    };
    let rule = authorize(&groups);

    // If the checked principal is the caller and the ACLs deny it, also ask the broker, which knows
    // the super users. The broker reports only the caller's own permissions.
    let resource = match kind {
        AclResourceType::Topic => Some(headwater_host::Resource::Topic(&name)),
        AclResourceType::Cluster => Some(headwater_host::Resource::Cluster),
        _ => None,
    };
    if let Some(resource) =
        resource.filter(|_| is_caller && !rule.allows() && client.host == WILDCARD)
        && call.caller.may(operation, resource).await?
    {
        let reason =
            "The broker allows it to you, as a super user or by its own settings.".to_owned();
        return Ok(Json(AccessDecision { allowed: true, reason, acl: None, caveat: None }));
    }

    let reason = match rule {
        Rule::SuperUser => format!("{principal} is a super user."),
        Rule::Acl(_) if rule.allows() => "An ACL allows it, and none denies it.".to_owned(),
        Rule::Acl(_) => "An ACL denies it, and a denial wins.".to_owned(),
        Rule::NoMatchingAcl if is_protected => {
            "The resource is protected: it needs an ACL with its name or a prefix, not one for *."
                .to_owned()
        }
        Rule::NoMatchingAcl => {
            format!("The resource has ACLs, and none allows {principal} to {operation}.")
        }
        Rule::NoAcl { allows } => {
            format!("The resource has no ACL, and allow.everyone.if.no.acl.found is {allows}.")
        }
    };
    let acl = if let Rule::Acl(binding) = rule { Some(acl(binding)) } else { None };

    let of_groups = group_caveat(&acls, rule.allows(), |groups| authorize(groups).allows());
    let caveats = [of_groups.filter(|_| !is_caller), caveat.filter(|_| !rule.allows())];
    let caveat = caveats.into_iter().flatten().reduce(|first, second| format!("{first} {second}"));
    Ok(Json(AccessDecision { allowed: rule.allows(), reason, acl, caveat }))
}

/// Names the groups whose members get the opposite decision.
fn group_caveat(
    acls: &[AclBinding],
    is_allowed: bool,
    allows: impl Fn(&Groups) -> bool,
) -> Option<String> {
    let mut names =
        BTreeSet::from_iter(acls.iter().filter_map(|it| it.entry.principal.strip_prefix("Group:")));
    names.retain(|name| allows(&Groups::from_iter([group(name)])) != is_allowed);

    let opposite = if is_allowed { "denied" } else { "allowed" };
    (!names.is_empty()).then(|| {
        let names = Vec::from_iter(names).join(" or ");
        format!("It is {opposite} if the user's token has the group {names}.")
    })
}
