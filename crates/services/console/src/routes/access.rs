//! Users, ACLs and quotas.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Query;
use axum::http::StatusCode;
use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclPermissionType, AclResourceType,
    PatternType, ResourcePattern,
};
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::admin::{QuotaEntity, QuotaEntityType};
use headwater_operations::acls::refusal;
use headwater_operations::passwords::{self, MECHANISMS, Mechanisms, NODE_USERS, NewPassword};

use super::DONE;
use super::session::COLON_IN_NAME;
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
pub(super) fn named<T: Copy>(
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
        $crate::routes::access::named($what, $text, <$kind>::ALL.iter().map(|it| (it.name(), *it)))
    };
}
pub(super) use acl_word;

pub(super) fn principal(text: &str) -> String {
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

pub(super) fn acl(AclBinding { pattern, entry }: &AclBinding) -> Acl {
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
pub(super) async fn acls(
    call: &Call,
    resource: Option<(AclResourceType, String)>,
) -> Result<Vec<AclBinding>> {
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
    if request.name.contains(':') && !users(&call).await?.contains_key(&request.name) {
        return Err(ApiError::invalid(format!(
            "{COLON_IN_NAME} `headwater users create` makes such a user for Kafka clients."
        )));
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
    if let Some(refusal) = bindings.iter().find_map(refusal) {
        return Err(ApiError::invalid(refusal));
    }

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
