//! Saves and restores ACLs, quotas and group settings.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::{
    AclBinding, AclPermissionType, AclResourceType, ConfigResource, QuotaEntity, QuotaEntityType,
    ResourceType,
};
use headwater_client::{Admin, ErrorCode, ErrorKind};

use super::manifest::{Acl, Manifest, Quota, Settings};
use super::settings::set;
use crate::error::{Error, Result};
use crate::planner::acls::describe_acls;

/// The maximum number of entries per admin request. The controller rejects a request that needs
/// more than 10,000 metadata records.
const ENTRIES_PER_REQUEST: usize = 1_000;
/// The `config_source` of a setting that is set on the group itself.
const GROUP_SOURCE: i8 = 8;
const ENTITY_TYPES: [(QuotaEntityType, &str); 3] = [
    (QuotaEntityType::User, "user"),
    (QuotaEntityType::ClientId, "client-id"),
    (QuotaEntityType::Ip, "ip"),
];
const HIDDEN_GROUPS: &str = "Groups may be missing: without DESCRIBE on the cluster, only those \
    that the user may describe are listed.";

/// A part of the cluster's state that could not be read.
pub(crate) struct Omission {
    pub message: String,
    /// Whether a full backup is complete without this part.
    pub is_optional: bool,
}

/// Saves ACLs, quotas and group settings in the manifest. For each kind that cannot be read, keeps
/// the previous backup's data and returns an omission.
pub(crate) async fn save(admin: &Admin, manifest: &mut Manifest) -> Vec<Omission> {
    let is_denied = |error: &Error| {
        matches!(
            error, Error::Client(it) if it.is(ErrorCode::ClusterAuthorizationFailed)
        )
    };
    let not_copied = |part: &str, error: &Error, is_optional| Omission {
        message: format!("The {part} were not copied: {error}"),
        is_optional,
    };
    let mut omissions = Vec::new();

    let saved_acls = acls(admin).await.map(|acls| manifest.acls = acls);
    omissions.extend(saved_acls.as_ref().err().map(|error| not_copied("ACLs", error, false)));

    // Quotas and group settings need DESCRIBE_CONFIGS on the cluster, which a backup's user need
    // not have. If an earlier run has saved some, however, a restore would apply outdated values.
    match quotas(admin).await {
        Ok(quotas) => manifest.quotas = quotas,
        Err(error) => {
            let is_optional = is_denied(&error) && manifest.quotas.is_empty();
            omissions.push(not_copied("quotas", &error, is_optional));
        }
    }
    match all_group_settings(admin).await {
        Ok(settings) => manifest.group_settings = settings,
        Err(error) => {
            let is_optional = is_denied(&error) && manifest.group_settings.is_empty();
            omissions.push(not_copied("group settings", &error, is_optional));
        }
    }

    // If DescribeAcls was denied, the user lacks DESCRIBE on the cluster, so ListGroups may also
    // have omitted groups without an error.
    if saved_acls.as_ref().is_err_and(is_denied) {
        omissions.push(Omission { message: HIDDEN_GROUPS.to_owned(), is_optional: false });
    }
    omissions
}

async fn acls(admin: &Admin) -> Result<Vec<Acl>> {
    match describe_acls(admin).await {
        Err(error) if error.is(ErrorCode::SecurityDisabled) => Ok(Vec::new()),
        described => Ok(described?.into_iter().map(Acl::from).collect()),
    }
}

pub(super) async fn quotas(admin: &Admin) -> Result<Vec<Quota>> {
    let quotas =
        admin.describe_client_quota_entries(&[], false).await?.into_iter().map(|entry| Quota {
            entity: entry
                .entity
                .into_iter()
                .map(|part| (part.entity_type, part.entity_name))
                .collect(),
            values: entry.values.into_iter().map(|it| (it.key, it.value)).collect(),
        });
    Ok(quotas.collect())
}

async fn all_group_settings(admin: &Admin) -> Result<BTreeMap<String, Settings>> {
    let groups = match admin.list_config_resources(&[ResourceType::Group]).await {
        Ok(listed) => Vec::from_iter(listed.into_iter().map(|(_, name)| name)),
        // Before Kafka 4.1, group config resources cannot be listed, so list the consumer groups
        // instead. Classic groups have no settings.
        Err(error) if error.kind() == ErrorKind::UnsupportedVersion => {
            let listed = admin.list_groups(&[], &[]).await?.into_iter();
            listed
                .filter(|it| it.group_type.eq_ignore_ascii_case("consumer"))
                .map(|it| it.group_id)
                .collect()
        }
        Err(error) => return Err(error.into()),
    };
    group_settings(admin, &groups).await
}

pub(super) async fn group_settings(
    admin: &Admin,
    groups: &[String],
) -> Result<BTreeMap<String, Settings>> {
    let mut found = BTreeMap::new();
    for groups in groups.chunks(ENTRIES_PER_REQUEST) {
        let resources =
            groups.iter().map(|id| (ConfigResource::new(ResourceType::Group, id), None)).collect();
        for (group, described) in admin.describe_configs(resources, false, false).await {
            let entries = described.map_err(|error| Error::about(&group.name, &error))?;
            let own = entries.into_iter().filter(|it| it.config_source == GROUP_SOURCE);
            found.insert(
                group.name,
                Settings::from_iter(own.filter_map(|it| Some((it.name, it.value?)))),
            );
        }
    }
    found.retain(|_, settings| !settings.is_empty());
    Ok(found)
}

/// Restores the settings of the groups in `only`, or of all groups. Values already set in the
/// cluster are kept. Returns messages about settings that were not restored.
pub(crate) async fn restore_group_settings(
    admin: &Admin,
    settings: &BTreeMap<String, Settings>,
    only: Option<&BTreeSet<String>>,
) -> Result<Vec<String>> {
    let mut omissions = Vec::new();
    for (group, saved) in
        settings.iter().filter(|(id, _)| only.is_none_or(|only| only.contains(*id)))
    {
        let present = group_settings(admin, std::slice::from_ref(group))
            .await?
            .remove(group)
            .unwrap_or_default();
        let alter = async |changes| {
            let resource = ConfigResource::new(ResourceType::Group, group);
            admin
                .incremental_alter_configs(vec![(resource, changes)], false)
                .await
                .into_iter()
                .try_for_each(|(_, outcome)| outcome)
        };

        let mut missing = Vec::new();
        for (name, value) in saved {
            match present.get(name) {
                None => missing.push(set(name, value)),
                Some(own) if own != value => omissions
                    .push(format!("Group {group} keeps {name}={own}; the backup has {value}.")),
                Some(_) => {}
            }
        }

        if missing.is_empty() || alter(missing.clone()).await.is_ok() {
            continue;
        }
        for change in missing {
            match alter(vec![change.clone()]).await {
                Err(error) if !error.retriable() => omissions
                    .push(format!("Group {group}: {} was not restored: {error}", change.name)),
                outcome => outcome?,
            }
        }
    }

    Ok(omissions)
}

/// Restores the client quotas, and returns messages about those that were not restored.
pub(crate) async fn restore_quotas(admin: &Admin, quotas: &[Quota]) -> Result<Vec<String>> {
    let change = |quota: &Quota| {
        let parts = ENTITY_TYPES
            .iter()
            .filter_map(|(kind, name)| Some((*kind, quota.entity.get(*name)?.clone())));
        (
            QuotaEntity::from_iter(parts),
            quota.values.iter().map(|(name, value)| (name.clone(), Some(*value))).collect(),
        )
    };

    let mut omissions = Vec::new();
    for quotas in quotas.chunks(ENTRIES_PER_REQUEST) {
        for (entity, outcome) in
            admin.alter_client_quotas(quotas.iter().map(change).collect(), false).await
        {
            match outcome {
                Err(error) if !error.retriable() => {
                    let names = Vec::from_iter(
                        entity.values().map(|name| name.as_deref().unwrap_or("<default>")),
                    );
                    omissions.push(format!(
                        "The quotas of {} were not restored: {error}",
                        names.join("/")
                    ));
                }
                outcome => outcome?,
            }
        }
    }
    Ok(omissions)
}

pub(crate) async fn create_acls(admin: &Admin, mut acls: Vec<AclBinding>) -> Result<()> {
    // Send the ACLs on the cluster resource in the last request, because they can revoke this
    // user's permission to create more ACLs. Apart from that, create DENY ACLs before ALLOW ACLs.
    acls.sort_by_key(|it| {
        (
            it.pattern.resource_type == AclResourceType::Cluster,
            it.entry.permission_type == AclPermissionType::Allow,
        )
    });
    for chunk in acls.rchunks(ENTRIES_PER_REQUEST).rev() {
        let outcomes = admin.create_acls(chunk.to_vec()).await;
        outcomes
            .and_then(|each| each.into_iter().try_for_each(|(_, outcome)| outcome))
            .map_err(|error| Error::about("the ACLs", &error))?;
    }
    Ok(())
}
