//! Configurations of brokers, topics, groups, loggers and client metrics.

use headwater_macros::boxed;
use headwater_protocol::messages::alter_configs_request::{self, AlterConfigsRequest};
use headwater_protocol::messages::describe_configs_request::{
    DescribeConfigsRequest, DescribeConfigsResource,
};
use headwater_protocol::messages::describe_configs_response::DescribeConfigsResourceResult;
use headwater_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use headwater_protocol::messages::list_config_resources_request::ListConfigResourcesRequest;
use std::collections::BTreeMap;

use super::{Admin, Each};
use crate::error::{Error, ErrorKind, Result, check, check_with};
use crate::net::routing::Target;

/// The type of a configuration resource (`ConfigResource.Type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(i8)]
#[non_exhaustive]
pub enum ResourceType {
    /// A topic's configuration.
    Topic = 2,
    /// The configuration of one broker or, if the resource name is empty, the cluster-wide default
    /// for all brokers.
    Broker = 4,
    /// A broker's loggers.
    BrokerLogger = 8,
    /// A subscription to client metrics.
    ClientMetrics = 16,
    /// A group's configuration.
    Group = 32,
}

/// A resource that has a configuration.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConfigResource {
    /// The resource type.
    pub kind: ResourceType,
    /// The resource name; for a broker, its node id.
    pub name: String,
}

impl ConfigResource {
    /// Creates a resource from its type and name.
    #[must_use]
    pub fn new(kind: ResourceType, name: &str) -> ConfigResource {
        ConfigResource { kind, name: name.to_owned() }
    }

    /// The target of requests for this resource. Requests about a specific broker go to that
    /// broker.
    fn target(&self) -> Result<Target> {
        match self.kind {
            ResourceType::Broker if self.name.is_empty() => Ok(Target::Any),
            ResourceType::Broker | ResourceType::BrokerLogger => {
                let node = self.name.parse().map_err(|_| {
                    Error::new(ErrorKind::Config, format!("Illegal broker id: {}", self.name))
                })?;
                Ok(Target::Node(node))
            }
            _ => Ok(Target::Any),
        }
    }
}

/// An operation on a setting (`AlterConfigOp.OpType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum AlterOperation {
    /// Sets the value.
    Set = 0,
    /// Reverts the setting to its default.
    Delete = 1,
    /// Add the value to the list.
    Append = 2,
    /// Removes the value from a list-valued setting.
    Subtract = 3,
}

/// One change of a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterConfig {
    /// The name of the setting.
    pub name: String,
    /// The operation to apply.
    pub operation: AlterOperation,
    /// The value for the setting, if the alter operation takes one.
    pub value: Option<String>,
}

/// Setting names and values. A setting without a value reverts to its default.
pub type ConfigEntries = Vec<(String, Option<String>)>;

/// Extracts one resource's result. AlterConfigs and IncrementalAlterConfigs responses have the same
/// fields but different types.
macro_rules! altered {
    ($answer:ident, $resource:ident) => {
        $answer.as_ref().map_err(Clone::clone).and_then(|responses| {
            let is_it =
                |kind: i8, name: &str| kind == $resource.kind as i8 && name == $resource.name;
            let found = responses.iter().find(|it| is_it(it.resource_type, &it.resource_name));
            let it = found.ok_or_else(missing)?;
            check_with(it.error_code, it.error_message.as_deref())
        })
    };
}

impl Admin {
    /// Describes the named settings of each resource, or all its settings with `None`.
    #[boxed]
    pub async fn describe_configs(
        &self,
        resources: Vec<(ConfigResource, Option<Vec<String>>)>,
        include_synonyms: bool,
        include_documentation: bool,
    ) -> Each<ConfigResource, Vec<DescribeConfigsResourceResult>> {
        let mut results = Vec::new();
        for (target, batch) in by_target(resources, &mut results) {
            let wanted = batch.iter().map(|(resource, keys)| DescribeConfigsResource {
                resource_type: resource.kind as i8,
                resource_name: resource.name.clone(),
                configuration_keys: keys.clone(),
            });
            let request = DescribeConfigsRequest {
                resources: wanted.collect(),
                include_synonyms,
                include_documentation,
            };

            let mut answer = self.call(&target, &request).await;
            for (resource, _) in batch {
                let result = answer.as_mut().map_err(|error| error.clone()).and_then(|response| {
                    let at = response.results.iter().position(|it| {
                        it.resource_type == resource.kind as i8 && it.resource_name == resource.name
                    });
                    let it = response.results.swap_remove(at.ok_or_else(missing)?);
                    check_with(it.error_code, it.error_message.as_deref()).map(|()| it.configs)
                });
                results.push((resource, result));
            }
        }

        results
    }

    /// Changes individual settings.
    #[boxed]
    pub async fn incremental_alter_configs(
        &self,
        changes: Vec<(ConfigResource, Vec<AlterConfig>)>,
        validate_only: bool,
    ) -> Each<ConfigResource, ()> {
        let mut results = Vec::new();
        for (target, batch) in by_target(changes, &mut results) {
            let config = |it: &AlterConfig| AlterableConfig {
                name: it.name.clone(),
                config_operation: it.operation as i8,
                value: it.value.clone(),
            };
            let resources = batch.iter().map(|(resource, changes)| AlterConfigsResource {
                resource_type: resource.kind as i8,
                resource_name: resource.name.clone(),
                configs: changes.iter().map(config).collect(),
            });
            let request =
                IncrementalAlterConfigsRequest { resources: resources.collect(), validate_only };
            let answer = self.call(&target, &request).await.map(|response| response.responses);
            results.extend(batch.into_iter().map(|(resource, _)| {
                let result = altered!(answer, resource);
                (resource, result)
            }));
        }
        results
    }

    /// Replaces whole configurations with the older AlterConfigs API: omitted settings revert to
    /// their defaults.
    #[boxed]
    pub async fn alter_configs(
        &self,
        configs: Vec<(ConfigResource, ConfigEntries)>,
        validate_only: bool,
    ) -> Each<ConfigResource, ()> {
        let mut results = Vec::new();
        for (target, batch) in by_target(configs, &mut results) {
            let config = |(name, value): &(String, Option<String>)| {
                alter_configs_request::AlterableConfig { name: name.clone(), value: value.clone() }
            };
            let resources = batch.iter().map(|(resource, configs)| {
                alter_configs_request::AlterConfigsResource {
                    resource_type: resource.kind as i8,
                    resource_name: resource.name.clone(),
                    configs: configs.iter().map(config).collect(),
                }
            });
            let request = AlterConfigsRequest { resources: resources.collect(), validate_only };
            let answer = self.call(&target, &request).await.map(|response| response.responses);
            results.extend(batch.into_iter().map(|(resource, _)| {
                let result = altered!(answer, resource);
                (resource, result)
            }));
        }
        results
    }

    /// Lists configuration resources as (type, name) pairs. An empty `kinds` selects all types.
    ///
    /// # Errors
    /// No broker responds in time, or the broker supports only client metrics and other types were
    /// requested.
    #[boxed]
    pub async fn list_config_resources(&self, kinds: &[ResourceType]) -> Result<Vec<(i8, String)>> {
        let request = ListConfigResourcesRequest {
            resource_types: kinds.iter().map(|kind| *kind as i8).collect(),
        };
        let response = self.call(&Target::Any, &request).await?;
        check(response.error_code)?;
        Ok(response
            .config_resources
            .into_iter()
            .map(|it| (it.resource_type, it.resource_name))
            .collect())
    }
}

fn missing() -> Error {
    Error::new(ErrorKind::Protocol, "the response does not name the resource")
}

/// Groups resources by target broker. Those with an invalid broker id get an error in `results`.
fn by_target<Q, T>(
    resources: Vec<(ConfigResource, Q)>,
    results: &mut Each<ConfigResource, T>,
) -> Vec<(Target, Vec<(ConfigResource, Q)>)> {
    let mut targets: BTreeMap<Option<i32>, Vec<(ConfigResource, Q)>> = BTreeMap::new();
    for (resource, question) in resources {
        match resource.target() {
            Ok(Target::Node(node)) => {
                targets.entry(Some(node)).or_default().push((resource, question))
            }
            Ok(_) => targets.entry(None).or_default().push((resource, question)),
            Err(error) => results.push((resource, Err(error))),
        }
    }
    targets
        .into_iter()
        .map(|(node, batch)| (node.map_or(Target::Any, Target::Node), batch))
        .collect()
}
