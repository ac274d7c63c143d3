//! The transforms of one connector, with their predicates.

use crate::loss::{Loss, UnwrappedDelete};
use crate::{
    Config, ConfigDef, ConfigProblem, ConnectError, Named, Plugin, Predicate, Properties, Record,
    Result, Transform, parsed_by, predicates, settings,
};

/// The transforms and predicates configured by a connector's `transforms` and `predicates`
/// settings.
#[derive(Default)]
pub struct TransformChain {
    stages: Vec<Stage>,
}

struct Stage {
    class: &'static str,
    transform: Box<dyn Transform>,
    predicate: Option<Box<dyn Predicate>>,
    negate: bool,
}

settings! {
    /// The settings under `transforms.ALIAS.` that every transform has.
    struct StageConfig {
        /// The class name of the transform.
        plugin: TransformPlugin = class("type").required();
        /// The alias of a predicate that selects the records to transform.
        predicate: Named<Option<String>> = string("predicate");
        /// Whether the predicate selects the records not to transform.
        negate: Named<bool> = boolean("negate").default(false);
    }
}

settings! {
    /// The settings under `predicates.ALIAS.` that every predicate has.
    struct PredicateConfig {
        /// The predicate's class name.
        plugin: PredicatePlugin = class("type").required();
    }
}

impl TransformChain {
    /// Creates the chain from a connector's settings. The error names every invalid setting.
    pub fn new(properties: &Properties) -> Result<Self> {
        let config = Self::config_def(properties).parse(properties)?;
        let stages = aliases(properties, "transforms").map(|alias| {
            Stage::new(&config, alias)
                .map_err(|error| error.context(format_args!("Transform {alias}")))
        });
        Ok(Self { stages: stages.collect::<Result<_>>()? })
    }

    /// Builds the setting definitions of all transforms and predicates that a connector's
    /// configuration lists.
    pub fn config_def(properties: &Properties) -> ConfigDef {
        let mut def = ConfigDef::new();
        for alias in aliases(properties, "transforms") {
            let prefix = format!("transforms.{alias}.");
            let class = properties.get(&format!("{prefix}type"));
            let settings = StageConfig::declaration()
                .config_def()
                .embed("", plugin_settings(class.and_then(|class| super::find(class))));
            def = def.group(format!("Transforms: {alias}")).embed(&prefix, settings);
        }
        for alias in aliases(properties, "predicates") {
            let prefix = format!("predicates.{alias}.");
            let class = properties.get(&format!("{prefix}type"));
            let settings = PredicateConfig::declaration()
                .config_def()
                .embed("", plugin_settings(class.and_then(|class| predicates::find(class))));
            def = def.group(format!("Predicates: {alias}")).embed(&prefix, settings);
        }
        def
    }

    /// Returns all validation errors. An error that concerns several settings of a transform is
    /// reported for its `type`.
    pub fn validate(properties: &Properties) -> Vec<ConfigProblem> {
        let def = Self::config_def(properties);
        let Ok(config) = def.parse(properties) else { return def.validate(properties) };
        let problem = |alias| {
            Some(ConfigProblem::new(
                format!("transforms.{alias}.type"),
                Stage::new(&config, alias).err()?.message(),
            ))
        };
        aliases(properties, "transforms").filter_map(problem).collect()
    }

    /// Returns the warnings about the settings of valid transforms, each for the transform's
    /// `type`.
    pub fn warnings(properties: &Properties) -> Vec<ConfigProblem> {
        let Ok(config) = Self::config_def(properties).parse(properties) else { return Vec::new() };
        let warning = |alias| {
            let message = Stage::new(&config, alias).ok()?.transform.config_warning()?;
            Some(ConfigProblem::new(format!("transforms.{alias}.type"), message.as_str()))
        };
        aliases(properties, "transforms").filter_map(warning).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.stages.is_empty()
    }

    /// Applies the transforms to a record in order. Returns `None` if one of them drops the record.
    /// An error includes the class name of the transform that failed.
    pub fn apply(
        &mut self,
        record: Record,
    ) -> Result<Option<Record>, (&'static str, ConnectError)> {
        self.run(record, None)
    }

    /// Like [`Self::apply`], and adds what the transforms lose of the record to `losses`.
    pub fn apply_reporting(
        &mut self,
        record: Record,
        losses: &mut Vec<Loss>,
    ) -> Result<Option<Record>, (&'static str, ConnectError)> {
        let transformed = self.run(record, Some(losses))?;
        if transformed.is_none() {
            losses.retain(|it| matches!(it, Loss::Truncate { .. }));
        }
        Ok(transformed)
    }

    /// Removes the transforms that reduce change events to their rows, and returns what each of them
    /// makes of a delete event.
    pub fn remove_unwrapping(&mut self) -> Vec<UnwrappedDelete> {
        let deletes = self.stages.iter().filter_map(|it| it.transform.unwrapped_delete()).collect();
        self.stages.retain(|it| it.transform.unwrapped_delete().is_none());
        deletes
    }

    fn run(
        &mut self,
        mut record: Record,
        mut losses: Option<&mut Vec<Loss>>,
    ) -> Result<Option<Record>, (&'static str, ConnectError)> {
        for stage in &mut self.stages {
            if let Some(predicate) = &stage.predicate
                && predicate.test(&record).map_err(|error| (stage.class, error))? == stage.negate
            {
                continue;
            }
            if let Some(losses) = &mut losses {
                stage.transform.report_losses(&record, losses);
            }
            match stage.transform.apply(record).map_err(|error| (stage.class, error))? {
                Some(transformed) => record = transformed,
                None => return Ok(None),
            }
        }
        Ok(Some(record))
    }
}

impl Stage {
    fn new(config: &Config, alias: &str) -> Result<Self> {
        let prefix = format!("transforms.{alias}.");
        let StageConfig { plugin, predicate, negate } =
            StageConfig::declaration().prefixed(&prefix).read(config)?;
        let predicate = match predicate.as_deref() {
            Some(name) if aliases(config.originals(), "predicates").all(|alias| alias != name) => {
                return Err(ConnectError::config(format!(
                    "The predicate {name} is not listed in the setting predicates"
                )));
            }
            Some(name) => {
                let prefix = format!("predicates.{name}.");
                let PredicateConfig { plugin } =
                    PredicateConfig::declaration().prefixed(&prefix).read(config)?;
                Some(plugin.create(&config.with_prefix(&prefix))?)
            }
            None if *negate => {
                return Err(ConnectError::config(format!(
                    "{} is set, but {} is not",
                    negate.name, predicate.name
                )));
            }
            None => None,
        };
        let transform = plugin.create(&config.with_prefix(&prefix))?;
        Ok(Self { class: plugin.class, transform, predicate, negate: *negate })
    }
}

fn aliases<'a>(
    properties: &'a Properties,
    setting: &str,
) -> impl Iterator<Item = &'a str> + use<'a> {
    properties
        .get(setting)
        .into_iter()
        .flat_map(|list| list.split(','))
        .map(str::trim)
        .filter(|alias| !alias.is_empty())
}

type TransformPlugin = &'static Plugin<dyn Transform>;
type PredicatePlugin = &'static Plugin<dyn Predicate>;

parsed_by!(TransformPlugin, transform_plugin);
parsed_by!(PredicatePlugin, predicate_plugin);

fn transform_plugin(name: &str) -> Result<TransformPlugin> {
    known(super::ALL, super::find(name), name)
}

fn predicate_plugin(name: &str) -> Result<PredicatePlugin> {
    known(predicates::ALL, predicates::find(name), name)
}

fn plugin_settings<T: ?Sized>(plugin: Option<&Plugin<T>>) -> ConfigDef {
    plugin.map_or_else(ConfigDef::new, |plugin| (plugin.config_def)())
}

fn known<'a, T: ?Sized>(
    all: &[Plugin<T>],
    found: Option<&'a Plugin<T>>,
    name: &str,
) -> Result<&'a Plugin<T>> {
    match found {
        Some(plugin) => Ok(plugin),
        None if all.iter().any(|plugin| plugin.class.ends_with(&format!("{name}$Key"))) => {
            Err(ConnectError::config(format!(
                "This class is abstract. Did you mean {name}$Key or {name}$Value?"
            )))
        }
        None if name.starts_with("io.debezium.connector.mongodb.transforms.") => {
            Err(ConnectError::config(format!(
                "Class {name} is not built in. Run the connector on the Java worker, or capture \
                 the collection with MongoSourceConnector and publish.full.document.only=true, \
                 whose records need no transform."
            )))
        }
        None => Err(ConnectError::config(format!("Class {name} could not be found."))),
    }
}
