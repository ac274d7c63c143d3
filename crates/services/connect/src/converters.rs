//! The converters of a task: Kafka's own, and those that use a schema registry.

use headwater_client::ConsumedRecord;
use headwater_connect_data::loss::Loss;
use headwater_connect_data::{
    ConfigDef, ConnectError, Converter, Plugin, Properties, Result, SchemaAndValue, Setting,
    Written, converters,
};
use headwater_connector_api::Problem;
use headwater_registry_converters::{self as registry, RegistryConverter, RegistryPlugin};

use crate::local_registry;
use crate::settings::WorkerConfig;

/// The settings of converters that change the bytes of a key, or the schema whose id they contain.
const FORMAT_SETTINGS: [&str; 10] = [
    "connect.meta.data",
    "converter.encoding",
    "decimal.format",
    "object.additional.properties",
    "optional.for.nullables",
    "schemas.enable",
    "scrub.invalid.names",
    "use.latest.version",
    "use.schema.id",
    "wrapper.for.nullables",
];

/// The part of a record that a converter handles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Key,
    Value,
    Header,
}

impl Part {
    pub(crate) const ALL: [Self; 3] = [Self::Key, Self::Value, Self::Header];

    /// The setting that names the converter class.
    pub(crate) fn setting(self) -> &'static str {
        match self {
            Self::Key => "key.converter",
            Self::Value => "value.converter",
            Self::Header => "header.converter",
        }
    }

    /// The name of this converter's processing stage, for the headers of a dead-letter record.
    pub(crate) fn stage(self) -> &'static str {
        match self {
            Self::Key => "KEY_CONVERTER",
            Self::Value => "VALUE_CONVERTER",
            Self::Header => "HEADER_CONVERTER",
        }
    }
}

/// A converter implementation: either self-contained or backed by a Schema Registry.
#[derive(Clone, Copy)]
pub(crate) enum Class {
    Local(&'static Plugin<dyn Converter>),
    Registry(&'static RegistryPlugin),
}

impl Class {
    /// The available converter classes for `part`: the header converters, or the key and value
    /// converters.
    pub(crate) fn all(part: Part) -> Vec<Self> {
        match part {
            Part::Header => converters::HEADER.iter().map(Self::Local).collect(),
            _ => registry::ALL
                .iter()
                .map(Self::Registry)
                .chain(converters::ALL.iter().map(Self::Local))
                .collect(),
        }
    }

    pub(crate) fn find(name: &str, part: Part) -> Option<Self> {
        match part {
            Part::Header => converters::find_header(name).map(Self::Local),
            _ => converters::find(name)
                .map(Self::Local)
                .or_else(|| registry::find(name).map(Self::Registry)),
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Local(plugin) => plugin.class,
            Self::Registry(plugin) => plugin.class,
        }
    }

    pub(crate) fn definition(self) -> ConfigDef {
        match self {
            Self::Local(plugin) => (plugin.config_def)(),
            Self::Registry(plugin) => plugin.config_def(),
        }
    }

    fn create(self, settings: &Properties, part: Part) -> Result<Instance> {
        match self {
            Self::Local(plugin) => plugin.create(settings).map(Instance::Local),
            Self::Registry(plugin) => plugin
                .create(settings, part == Part::Key)
                .map(|it| Instance::Registry(Box::new(it))),
        }
    }
}

enum Instance {
    Local(Box<dyn Converter>),
    Registry(Box<RegistryConverter>),
}

/// A task's key, value or header converter.
pub(crate) struct TaskConverter {
    pub(crate) part: Part,
    pub(crate) class: &'static str,
    /// The settings that the connector or the worker gives it.
    pub(crate) settings: Properties,
    instance: Instance,
}

impl TaskConverter {
    pub(crate) fn new(class: Class, part: Part, settings: Properties) -> Result<Self> {
        let instance = class.create(&settings, part)?;
        Ok(Self { part, class: class.name(), settings, instance })
    }

    pub(crate) fn write_losses(&self, data: &SchemaAndValue) -> Vec<Loss> {
        let mut losses = Vec::new();
        if let Instance::Registry(converter) = &self.instance {
            converter.report_write_losses(data, &mut losses);
        }
        losses
    }

    /// Makes [`Self::has_lost`] work.
    pub(crate) fn watch_reads(&mut self) {
        if let Instance::Registry(converter) = &mut self.instance {
            converter.watch_reads();
        }
    }

    /// Whether the last deserialized key or value has this loss.
    pub(crate) fn has_lost(&self, loss: registry::ReadLoss) -> bool {
        matches!(&self.instance, Instance::Registry(it) if it.read_losses().contains(loss))
    }

    /// The class, and those of its [`FORMAT_SETTINGS`] that differ from their defaults, such as
    /// `JsonConverter schemas.enable=false`. The text is stored, so its form must not change.
    pub(crate) fn format(&self) -> String {
        let definition = Class::find(self.class, self.part).expect("it was created").definition();
        let changed = FORMAT_SETTINGS.into_iter().filter_map(|name| {
            let value = self.settings.get(name)?.trim().to_lowercase();
            let default = definition.setting(name)?.default.as_deref().map(str::to_lowercase);
            (default.as_ref() != Some(&value)).then(|| format!(" {name}={value}"))
        });

        let class = self.class.rsplit('.').next().unwrap_or(self.class);
        format!("{class}{}", String::from_iter(changed))
    }

    pub(crate) async fn serialize(
        &mut self,
        topic: &str,
        data: &SchemaAndValue,
        out: &mut Vec<u8>,
    ) -> Result<Written> {
        match &mut self.instance {
            Instance::Local(converter) => converter.serialize(data, out),
            Instance::Registry(converter) => converter.serialize(topic, data, out).await,
        }
    }

    /// Serializes and deserializes a key or value, which gives the data that a consumer would see.
    pub(crate) async fn read_back(
        &mut self,
        topic: &str,
        data: &SchemaAndValue,
    ) -> Result<SchemaAndValue> {
        match &mut self.instance {
            Instance::Local(converter) => {
                let mut bytes = Vec::new();
                let written = converter.serialize(data, &mut bytes)?;
                converter.deserialize((written == Written::Bytes).then_some(&bytes[..]))
            }
            Instance::Registry(converter) => converter.read_back(topic, data).await,
        }
    }

    pub(crate) async fn deserialize(
        &mut self,
        consumed: &ConsumedRecord<'_>,
        bytes: Option<&[u8]>,
    ) -> Result<SchemaAndValue> {
        match &mut self.instance {
            Instance::Local(converter) => converter.deserialize(bytes),
            Instance::Registry(converter) => {
                let part = if self.part == Part::Key {
                    headwater_serdes::Part::Key
                } else {
                    headwater_serdes::Part::Value
                };
                let id_header = headwater_serdes::header_in(part, consumed.headers());
                converter.deserialize(consumed.topic, bytes, id_header).await
            }
        }
    }
}

/// The setting definitions of the converter class that a connector configures; empty if it uses the
/// worker's converter.
pub(crate) fn definition(
    worker: &WorkerConfig,
    connector: &Properties,
    part: Part,
) -> std::result::Result<ConfigDef, Problem> {
    let Some(name) = connector.get(part.setting()) else { return Ok(ConfigDef::new()) };
    let class = Class::find(name, part)
        .ok_or_else(|| Problem::error(part.setting(), not_found(name, part)))?;
    let definition = class.definition();
    Ok(
        match definition.setting(local_registry::URL).filter(|_| worker.registry.is_some()).cloned()
        {
            Some(url) => definition.define(Setting { required: false, ..url }),
            None => definition,
        },
    )
}

/// Creates a key, value or header converter. As in Kafka, it uses the connector's converter
/// settings if the connector sets the class, and otherwise the worker's.
pub(crate) fn create(
    worker: &WorkerConfig,
    connector: &Properties,
    part: Part,
) -> Result<TaskConverter> {
    let prefix = format!("{}.", part.setting());
    let (name, mut settings) = match connector.get(part.setting()) {
        Some(name) => {
            let own = connector.iter().filter_map(|(key, value)| {
                Some((key.strip_prefix(&prefix)?.to_owned(), value.clone()))
            });
            (name.as_str(), own.collect())
        }
        None => (worker.text(part.setting()), worker.settings.with_prefix(&prefix)),
    };
    settings.insert(
        "converter.type".to_owned(),
        part.setting().trim_end_matches(".converter").to_owned(),
    );
    let class =
        Class::find(name, part).ok_or_else(|| ConnectError::config(not_found(name, part)))?;
    if let (Class::Registry(_), Some(registry)) = (class, &worker.registry) {
        registry.complete(&mut settings);
    }
    TaskConverter::new(class, part, settings)
}

fn not_found(name: &str, part: Part) -> String {
    format!(
        "Invalid value {name} for configuration {}: Class {name} could not be found.",
        part.setting()
    )
}
