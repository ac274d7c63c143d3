//! Describes each administrative request. Only the fields that are named here reach the audit log.

use std::collections::BTreeSet;

use headwater_base::acl::{AclOperation, AclPermissionType, AclResourceType, PatternType};
use headwater_base::config;
use headwater_base::extensions::accepted_loss_end;
use headwater_key_marks::requests::ERASE_OFFSET;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::add_raft_voter_request::AddRaftVoterRequest;
use headwater_protocol::messages::alter_client_quotas_request::AlterClientQuotasRequest;
use headwater_protocol::messages::alter_configs_request::AlterConfigsRequest;
use headwater_protocol::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;
use headwater_protocol::messages::alter_replica_log_dirs_request::AlterReplicaLogDirsRequest;
use headwater_protocol::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequest;
use headwater_protocol::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;
use headwater_protocol::messages::create_acls_request::CreateAclsRequest;
use headwater_protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use headwater_protocol::messages::create_partitions_request::CreatePartitionsRequest;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::delete_acls_request::DeleteAclsRequest;
use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::delete_records_request::DeleteRecordsRequest;
use headwater_protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest;
use headwater_protocol::messages::delete_topics_request::DeleteTopicsRequest;
use headwater_protocol::messages::elect_leaders_request::ElectLeadersRequest;
use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use headwater_protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;
use headwater_protocol::messages::offset_delete_request::OffsetDeleteRequest;
use headwater_protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;
use headwater_protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use headwater_protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use headwater_protocol::messages::update_features_request::UpdateFeaturesRequest;

use crate::changes::{Audited, Change, ChangeList, Changes, Results};

/// The protocol's config resource type codes.
const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const BROKER_LOGGER: i8 = 8;
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

/// The resource name logged for every delegation token, because requests identify a token by its
/// secret.
const TOKEN: &str = "DELEGATION_TOKEN";

type ReadRequest = fn(i16, &[u8]) -> Option<Changes>;

/// The decoder of an API's requests; `None` if the API is not administrative.
pub(crate) fn reader(api: ApiKey) -> Option<ReadRequest> {
    Some(match api {
        ApiKey::CreateTopics => Changes::read::<CreateTopicsRequest>,
        ApiKey::DeleteTopics => Changes::read::<DeleteTopicsRequest>,
        ApiKey::CreatePartitions => Changes::read::<CreatePartitionsRequest>,
        ApiKey::DeleteRecords => Changes::read::<DeleteRecordsRequest>,
        ApiKey::AlterPartitionReassignments => Changes::read::<AlterPartitionReassignmentsRequest>,
        ApiKey::AlterReplicaLogDirs => Changes::read::<AlterReplicaLogDirsRequest>,
        ApiKey::ElectLeaders => Changes::read::<ElectLeadersRequest>,
        ApiKey::AlterConfigs => Changes::read::<AlterConfigsRequest>,
        ApiKey::IncrementalAlterConfigs => Changes::read::<IncrementalAlterConfigsRequest>,
        ApiKey::CreateAcls => Changes::read::<CreateAclsRequest>,
        ApiKey::DeleteAcls => Changes::read::<DeleteAclsRequest>,
        ApiKey::AlterUserScramCredentials => Changes::read::<AlterUserScramCredentialsRequest>,
        ApiKey::AlterClientQuotas => Changes::read::<AlterClientQuotasRequest>,
        ApiKey::CreateDelegationToken => Changes::read::<CreateDelegationTokenRequest>,
        ApiKey::RenewDelegationToken => Changes::read::<RenewDelegationTokenRequest>,
        ApiKey::ExpireDelegationToken => Changes::read::<ExpireDelegationTokenRequest>,
        ApiKey::DeleteGroups => Changes::read::<DeleteGroupsRequest>,
        ApiKey::OffsetDelete => Changes::read::<OffsetDeleteRequest>,
        ApiKey::AlterShareGroupOffsets => Changes::read::<AlterShareGroupOffsetsRequest>,
        ApiKey::DeleteShareGroupOffsets => Changes::read::<DeleteShareGroupOffsetsRequest>,
        ApiKey::UpdateFeatures => Changes::read::<UpdateFeaturesRequest>,
        ApiKey::UnregisterBroker => Changes::read::<UnregisterBrokerRequest>,
        ApiKey::UnregisterController => Changes::read::<UnregisterControllerRequest>,
        ApiKey::AddRaftVoter => Changes::read::<AddRaftVoterRequest>,
        ApiKey::RemoveRaftVoter => Changes::read::<RemoveRaftVoterRequest>,
        _ => return None,
    })
}

pub(crate) fn change(resource: String, detail: String) -> Change {
    Change { key: resource.clone(), resource, detail }
}

/// The audit entry for a change of a group's offsets. The group id is truncated, because it is
/// repeated for each partition.
pub(crate) fn of_group(group: &str, key: String, suffix: &str) -> Change {
    Change { resource: format!("GROUP {group:.255}"), detail: format!("{key}{suffix}"), key }
}

fn list(items: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(items).join(", ")
}

fn topic(name: &str) -> String {
    format!("TOPIC {name}")
}

/// The resource name of a partition. Only topic names that are too long to be valid are truncated.
pub(crate) fn partition(topic: &str, index: i32) -> String {
    format!("TOPIC {topic:.255} partition {index}")
}

fn configured(kind: i8, name: &str) -> String {
    let kind = match kind {
        TOPIC => "TOPIC",
        BROKER if name.is_empty() => return "CLUSTER".to_owned(),
        BROKER => "BROKER",
        BROKER_LOGGER => "BROKER_LOGGER",
        CLIENT_METRICS => "CLIENT_METRICS",
        GROUP => "GROUP",
        _ => "UNKNOWN",
    };
    format!("{kind} {name}")
}

/// Formats a setting as `name=value` for the audit log. The value is hidden for unknown settings,
/// passwords, and URLs, which can contain a password.
fn setting(kind: i8, name: &str, value: Option<&str>) -> String {
    let definition = match kind {
        TOPIC => config::topic::definition(name),
        BROKER => config::node::definition(name),
        CLIENT_METRICS => config::client_metrics::definition(name),
        GROUP => config::group::definition(name),
        _ => None,
    };
    let is_public = kind == BROKER_LOGGER
        || definition.is_some_and(|it| !it.is_sensitive()) && !name.ends_with(".url");
    format!("{name}={}", if is_public { value.unwrap_or_default() } else { "[hidden]" })
}

fn pattern(kind: i8, name: &str, pattern: i8) -> String {
    match PatternType::of(pattern) {
        PatternType::Literal => format!("{} {name}", AclResourceType::of(kind)),
        pattern => format!("{} {name} ({pattern})", AclResourceType::of(kind)),
    }
}

fn entry(permission: i8, principal: &str, operation: i8, host: &str) -> String {
    format!(
        "{} {principal} to {} from {host}",
        AclPermissionType::of(permission),
        AclOperation::of(operation)
    )
}

fn quota<'a>(entity: impl Iterator<Item = (&'a String, &'a Option<String>)>) -> String {
    let parts =
        entity.map(|(kind, name)| format!("{kind}={}", name.as_deref().unwrap_or("(default)")));
    format!("QUOTA {}", list(BTreeSet::from_iter(parts)))
}

impl Audited for CreateTopicsRequest {
    fn changes(&self) -> ChangeList {
        let describe = |it: &CreatableTopic| {
            let sizes =
                [("partitions", it.num_partitions), ("replicas", it.replication_factor.into())];
            let sizes = sizes
                .into_iter()
                .filter(|(_, size)| *size > 0)
                .map(|(name, size)| format!("{name}={size}"));
            let settings =
                it.configs.iter().map(|it| setting(TOPIC, &it.name, it.value.as_deref()));
            change(topic(&it.name), list(sizes.chain(settings)))
        };
        self.topics.iter().map(describe).collect()
    }

    fn validates_only(&self) -> bool {
        self.validate_only
    }

    fn results(response: Self::Response, results: &mut Results) {
        response.topics.iter().for_each(|it| results.add(topic(&it.name), it.error_code));
    }
}

impl Audited for DeleteTopicsRequest {
    fn changes(&self) -> ChangeList {
        let names =
            self.topics.iter().map(|it| it.name.clone().unwrap_or_else(|| it.topic_id.to_string()));
        names
            .chain(self.topic_names.iter().cloned())
            .map(|name| change(topic(&name), String::new()))
            .collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        for it in response.responses {
            let by_id = topic(&it.topic_id.to_string());
            results.add(&by_id, it.error_code);
            if let Some(name) = it.name {
                results.add(topic(&name), it.error_code);
                results.resources.insert(by_id, topic(&name));
            }
        }
    }
}

impl Audited for CreatePartitionsRequest {
    fn changes(&self) -> ChangeList {
        self.topics
            .iter()
            .map(|it| change(topic(&it.name), format!("partitions={}", it.count)))
            .collect()
    }

    fn validates_only(&self) -> bool {
        self.validate_only
    }

    fn results(response: Self::Response, results: &mut Results) {
        response.results.iter().for_each(|it| results.add(topic(&it.name), it.error_code));
    }
}

impl Audited for DeleteRecordsRequest {
    fn changes(&self) -> ChangeList {
        let partitions =
            self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |it| (topic, it)));
        partitions
            .map(|(topic, it)| {
                let detail = match accepted_loss_end(it.offset) {
                    Some(end) => format!("the damaged range before offset {end}"),
                    None if it.offset == ERASE_OFFSET => "the records of one key".to_owned(),
                    None => format!("before offset {}", it.offset),
                };
                change(partition(&topic.name, it.partition_index), detail)
            })
            .collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        for topic in &response.topics {
            topic.partitions.iter().for_each(|it| {
                results.add(partition(&topic.name, it.partition_index), it.error_code)
            });
        }
    }
}

impl Audited for AlterPartitionReassignmentsRequest {
    fn changes(&self) -> ChangeList {
        let target = |replicas: Option<&Vec<i32>>| {
            replicas.map_or("cancel".to_owned(), |it| format!("replicas={it:?}"))
        };
        let partitions =
            self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |it| (topic, it)));
        partitions
            .map(|(topic, it)| {
                change(partition(&topic.name, it.partition_index), target(it.replicas.as_ref()))
            })
            .collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        results.overall = response.error_code;
        for topic in &response.responses {
            topic.partitions.iter().for_each(|it| {
                results.add(partition(&topic.name, it.partition_index), it.error_code)
            });
        }
    }
}

impl Audited for AlterReplicaLogDirsRequest {
    fn changes(&self) -> ChangeList {
        let mut changes = ChangeList::default();
        for directory in &self.dirs {
            for topic in &directory.topics {
                let moved = |index: &i32| {
                    change(partition(&topic.name, *index), format!("{:.255}", directory.path))
                };
                changes.extend(topic.partitions.iter().map(moved));
            }
        }
        changes
    }

    fn results(response: Self::Response, results: &mut Results) {
        for topic in &response.results {
            topic.partitions.iter().for_each(|it| {
                results.add(partition(&topic.topic_name, it.partition_index), it.error_code)
            });
        }
    }
}

impl Audited for ElectLeadersRequest {
    fn changes(&self) -> ChangeList {
        let kind = if self.election_type == 0 { "preferred" } else { "unclean" };
        let Some(topics) = &self.topic_partitions else {
            return ChangeList::from_iter([change("CLUSTER".to_owned(), kind.to_owned())]);
        };
        let partitions = topics
            .iter()
            .flat_map(|it| it.partitions.iter().map(|index| partition(&it.topic, *index)));
        partitions.map(|it| change(it, kind.to_owned())).collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        results.overall = response.error_code;
        for topic in &response.replica_election_results {
            topic.partition_result.iter().for_each(|it| {
                results.add(partition(&topic.topic, it.partition_id), it.error_code)
            });
        }
    }
}

impl Audited for AlterConfigsRequest {
    fn changes(&self) -> ChangeList {
        let changes = self.resources.iter().map(|resource| {
            let settings = resource
                .configs
                .iter()
                .map(|it| setting(resource.resource_type, &it.name, it.value.as_deref()));
            change(configured(resource.resource_type, &resource.resource_name), list(settings))
        });
        changes.collect()
    }

    fn validates_only(&self) -> bool {
        self.validate_only
    }

    fn results(response: Self::Response, results: &mut Results) {
        response.responses.iter().for_each(|it| {
            results.add(configured(it.resource_type, &it.resource_name), it.error_code)
        });
    }
}

impl Audited for IncrementalAlterConfigsRequest {
    fn changes(&self) -> ChangeList {
        let changes = self.resources.iter().map(|resource| {
            let settings = resource.configs.iter().map(|it| {
                let setting = setting(resource.resource_type, &it.name, it.value.as_deref());
                match it.config_operation {
                    1 => format!("delete {}", it.name),
                    2 => format!("append {setting}"),
                    3 => format!("subtract {setting}"),
                    _ => setting,
                }
            });
            change(configured(resource.resource_type, &resource.resource_name), list(settings))
        });
        changes.collect()
    }

    fn validates_only(&self) -> bool {
        self.validate_only
    }

    fn results(response: Self::Response, results: &mut Results) {
        response.responses.iter().for_each(|it| {
            results.add(configured(it.resource_type, &it.resource_name), it.error_code)
        });
    }
}

impl Audited for CreateAclsRequest {
    fn changes(&self) -> ChangeList {
        let changes = self.creations.iter().enumerate().map(|(index, it)| Change {
            key: index.to_string(),
            resource: pattern(it.resource_type, &it.resource_name, it.resource_pattern_type),
            detail: entry(it.permission_type, &it.principal, it.operation, &it.host),
        });
        changes.collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        response
            .results
            .iter()
            .enumerate()
            .for_each(|(index, it)| results.add(index, it.error_code));
    }
}

impl Audited for DeleteAclsRequest {
    fn changes(&self) -> ChangeList {
        let changes = self.filters.iter().enumerate().map(|(index, it)| {
            let [name, principal, host] =
                [&it.resource_name_filter, &it.principal_filter, &it.host_filter]
                    .map(|it| it.as_deref().unwrap_or("(any)"));
            Change {
                key: index.to_string(),
                resource: pattern(it.resource_type_filter, name, it.pattern_type_filter),
                detail: format!(
                    "the filter {}",
                    entry(it.permission_type, principal, it.operation, host)
                ),
            }
        });
        changes.collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        for (index, filter) in response.filter_results.iter().enumerate() {
            results.add(index, filter.error_code);
            filter.matching_acls.iter().for_each(|it| results.add(index, it.error_code));
            results.effects.extend(filter.matching_acls.iter().map(|it| Change {
                key: index.to_string(),
                resource: pattern(it.resource_type, &it.resource_name, it.pattern_type),
                detail: entry(it.permission_type, &it.principal, it.operation, &it.host),
            }));
        }
    }
}

impl Audited for AlterUserScramCredentialsRequest {
    fn changes(&self) -> ChangeList {
        let deleted = self.deletions.iter().map(|it| (&it.name, "delete", it.mechanism));
        let set = self.upsertions.iter().map(|it| (&it.name, "set", it.mechanism));
        let changes = deleted.chain(set).map(|(user, verb, mechanism)| {
            let bits = if mechanism == 1 { 256 } else { 512 };
            change(format!("USER {user}"), format!("{verb} the SCRAM-SHA-{bits} credential"))
        });
        changes.collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        response
            .results
            .iter()
            .for_each(|it| results.add(format!("USER {}", it.user), it.error_code));
    }
}

impl Audited for AlterClientQuotasRequest {
    fn changes(&self) -> ChangeList {
        let changes = self.entries.iter().map(|entry| {
            let values = entry.ops.iter().map(|it| match it.remove {
                true => format!("delete {}", it.key),
                false => format!("{}={}", it.key, it.value),
            });
            change(
                quota(entry.entity.iter().map(|it| (&it.entity_type, &it.entity_name))),
                list(values),
            )
        });
        changes.collect()
    }

    fn validates_only(&self) -> bool {
        self.validate_only
    }

    fn results(response: Self::Response, results: &mut Results) {
        for entry in response.entries {
            results.add(
                quota(entry.entity.iter().map(|it| (&it.entity_type, &it.entity_name))),
                entry.error_code,
            );
        }
    }
}

impl Audited for CreateDelegationTokenRequest {
    fn changes(&self) -> ChangeList {
        let owner = self
            .owner_principal_name
            .iter()
            .filter(|it| !it.is_empty())
            .map(|it| format!("owner={it}"));
        ChangeList::from_iter([change(TOKEN.to_owned(), list(owner))])
    }
}

impl Audited for RenewDelegationTokenRequest {
    fn changes(&self) -> ChangeList {
        ChangeList::from_iter([change(
            TOKEN.to_owned(),
            format!("for {} ms", self.renew_period_ms),
        )])
    }
}

impl Audited for ExpireDelegationTokenRequest {
    fn changes(&self) -> ChangeList {
        ChangeList::from_iter([change(
            TOKEN.to_owned(),
            format!("in {} ms", self.expiry_time_period_ms),
        )])
    }
}

impl Audited for DeleteGroupsRequest {
    fn changes(&self) -> ChangeList {
        self.groups_names.iter().map(|it| change(format!("GROUP {it}"), String::new())).collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        response
            .results
            .iter()
            .for_each(|it| results.add(format!("GROUP {}", it.group_id), it.error_code));
    }
}

impl Audited for OffsetDeleteRequest {
    fn changes(&self) -> ChangeList {
        let partitions =
            self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |it| (topic, it)));
        partitions
            .map(|(topic, it)| {
                of_group(&self.group_id, partition(&topic.name, it.partition_index), "")
            })
            .collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        results.overall = response.error_code;
        for topic in &response.topics {
            topic.partitions.iter().for_each(|it| {
                results.add(partition(&topic.name, it.partition_index), it.error_code)
            });
        }
    }
}

impl Audited for AlterShareGroupOffsetsRequest {
    fn changes(&self) -> ChangeList {
        let partitions =
            self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |it| (topic, it)));
        partitions
            .map(|(topic, it)| {
                of_group(
                    &self.group_id,
                    partition(&topic.topic_name, it.partition_index),
                    &format!(" to offset {}", it.start_offset),
                )
            })
            .collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        results.overall = response.error_code;
        for topic in &response.responses {
            topic.partitions.iter().for_each(|it| {
                results.add(partition(&topic.topic_name, it.partition_index), it.error_code)
            });
        }
    }
}

impl Audited for DeleteShareGroupOffsetsRequest {
    fn changes(&self) -> ChangeList {
        self.topics.iter().map(|it| of_group(&self.group_id, topic(&it.topic_name), "")).collect()
    }

    fn results(response: Self::Response, results: &mut Results) {
        results.overall = response.error_code;
        response.responses.iter().for_each(|it| results.add(topic(&it.topic_name), it.error_code));
    }
}

impl Audited for UpdateFeaturesRequest {
    fn changes(&self) -> ChangeList {
        self.feature_updates
            .iter()
            .map(|it| {
                change(format!("FEATURE {}", it.feature), format!("level={}", it.max_version_level))
            })
            .collect()
    }

    fn validates_only(&self) -> bool {
        self.validate_only
    }
}

impl Audited for UnregisterBrokerRequest {
    fn changes(&self) -> ChangeList {
        ChangeList::from_iter([change(format!("BROKER {}", self.broker_id), String::new())])
    }
}

impl Audited for UnregisterControllerRequest {
    fn changes(&self) -> ChangeList {
        ChangeList::from_iter([change(format!("CONTROLLER {}", self.controller_id), String::new())])
    }
}

impl Audited for AddRaftVoterRequest {
    fn changes(&self) -> ChangeList {
        ChangeList::from_iter([change(format!("CONTROLLER {}", self.voter_id), String::new())])
    }
}

impl Audited for RemoveRaftVoterRequest {
    fn changes(&self) -> ChangeList {
        ChangeList::from_iter([change(format!("CONTROLLER {}", self.voter_id), String::new())])
    }
}
