//! The dynamic configuration of topics, brokers, the cluster, groups and client metrics.

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;

use crate::changes::Changes;
use crate::records::{ConfigRecord, MetadataRecord};

/// The type of a configurable resource (`ConfigResource.Type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ResourceType(pub i8);

impl ResourceType {
    /// A topic.
    pub const TOPIC: ResourceType = ResourceType(2);
    /// A broker by its id, or all of them when the name is empty.
    pub const BROKER: ResourceType = ResourceType(4);
    /// The loggers of a broker.
    pub const BROKER_LOGGER: ResourceType = ResourceType(8);
    /// A subscription to client metrics.
    pub const CLIENT_METRICS: ResourceType = ResourceType(16);
    /// The configuration resource type for a group's settings.
    pub const GROUP: ResourceType = ResourceType(32);
}

/// The type and name of a resource that has dynamic configuration, such as a topic or a broker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConfigResource {
    pub kind: ResourceType,
    /// The resource name; empty for the cluster-wide broker defaults.
    pub name: Arc<str>,
}

impl ConfigResource {
    /// The config resource of a topic.
    #[must_use]
    pub fn topic(name: &str) -> Self {
        Self { kind: ResourceType::TOPIC, name: name.into() }
    }

    /// The config resource of one broker.
    #[must_use]
    pub fn broker(id: headwater_base::NodeId) -> Self {
        Self { kind: ResourceType::BROKER, name: id.to_string().into() }
    }

    /// Returns the config resource for the cluster-wide default broker settings.
    #[must_use]
    pub fn cluster() -> Self {
        Self { kind: ResourceType::BROKER, name: "".into() }
    }
}

/// The settings of one resource.
pub type Configs = BTreeMap<String, String>;

/// All dynamic configuration. A resource without settings is not listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfigsImage {
    resources: OrdMap<ConfigResource, Arc<Configs>>,
}

impl ConfigsImage {
    /// The dynamic settings of a resource.
    #[must_use]
    pub fn of(&self, resource: &ConfigResource) -> Option<&Arc<Configs>> {
        self.resources.get(resource)
    }

    /// The value of a resource's dynamic setting.
    #[must_use]
    pub fn value(&self, resource: &ConfigResource, key: &str) -> Option<&str> {
        self.resources.get(resource)?.get(key).map(String::as_str)
    }

    /// All resources with configuration, in order.
    pub fn iter(&self) -> impl Iterator<Item = (&ConfigResource, &Arc<Configs>)> {
        self.resources.iter()
    }

    /// The resources of one type that have configuration, in order.
    pub fn of_type(
        &self,
        kind: ResourceType,
    ) -> impl Iterator<Item = (&ConfigResource, &Arc<Configs>)> {
        let first = ConfigResource { kind, name: Arc::default() };
        self.resources.range(first..).take_while(move |(resource, _)| resource.kind == kind)
    }

    /// Whether no resource has dynamic configuration.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    pub(crate) fn set(&mut self, record: &ConfigRecord, changes: &mut Changes) {
        let resource = ConfigResource {
            kind: ResourceType(record.resource_type),
            name: record.resource_name.as_str().into(),
        };
        changes.configs.insert(resource.clone());
        match (&record.value, self.resources.get_mut(&resource)) {
            (Some(value), Some(configs)) => {
                Arc::make_mut(configs).insert(record.name.clone(), value.clone());
            }
            (Some(value), None) => {
                let configs = Configs::from([(record.name.clone(), value.clone())]);
                self.resources.insert(resource, Arc::new(configs));
            }
            (None, Some(configs)) => {
                Arc::make_mut(configs).remove(&record.name);
                if configs.is_empty() {
                    self.resources.remove(&resource);
                }
            }
            (None, None) => {}
        }
    }

    /// Forgets the configuration of a deleted topic.
    pub(crate) fn topic_removed(&mut self, name: &Arc<str>, changes: &mut Changes) {
        let resource = ConfigResource { kind: ResourceType::TOPIC, name: name.clone() };
        if self.resources.remove(&resource).is_some() {
            changes.configs.insert(resource);
        }
    }

    pub(crate) fn records(&self, out: &mut Vec<MetadataRecord>) {
        for (resource, configs) in &self.resources {
            for (name, value) in configs.iter() {
                let record = ConfigRecord {
                    resource_type: resource.kind.0,
                    resource_name: resource.name.to_string(),
                    name: name.clone(),
                    value: Some(value.clone()),
                };
                out.push(record.into());
            }
        }
    }

    /// Adds the differences from `base` to `changes`.
    pub(crate) fn compare(&self, base: &ConfigsImage, changes: &mut Changes) {
        changes
            .configs
            .extend(crate::changes::changed_keys(&base.resources, &self.resources).cloned());
    }
}
