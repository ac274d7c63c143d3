//! The transforms of one connector, with their predicates.

use crate::{
    Config, ConfigDef, ConfigProblem, ConnectError, Plugin, Predicate, Properties, Record, Result, Setting,
    Transform, Validator, predicates,
};

/// The transforms and predicates configured by a connector's `transforms` and `predicates` settings.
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

impl TransformChain {
    /// Creates the chain from a connector's settings. The error names every invalid setting.
    pub fn new(properties: &Properties) -> Result<Self> {
        let config = Self::config_def(properties).parse(properties)?;
        let stages = aliases(properties, "transforms").map(|alias| {
            Stage::new(&config, alias).map_err(|error| error.context(format_args!("Transform {alias}")))
        });
        Ok(Self { stages: stages.collect::<Result<_>>()? })
    }

    /// The settings of the transforms and predicates that a connector's settings name.
    pub fn config_def(properties: &Properties) -> ConfigDef {
        let mut def = ConfigDef::new();
        for alias in aliases(properties, "transforms") {
            let prefix = format!("transforms.{alias}.");
            let class = properties.get(&format!("{prefix}type"));
            let settings = ConfigDef::new()
                .define(class_setting(|name| known(super::ALL, super::find(name), name)))
                .define(
                    Setting::string("predicate")
                        .doc("The alias of a predicate that selects the records to transform."),
                )
                .define(
                    Setting::boolean("negate")
                        .default(false)
                        .doc("Whether the predicate selects the records not to transform."),
                )
                .embed("", plugin_settings(class.and_then(|class| super::find(class))));
            def = def.group(format!("Transforms: {alias}")).embed(&prefix, settings);
        }
        for alias in aliases(properties, "predicates") {
            let prefix = format!("predicates.{alias}.");
            let class = properties.get(&format!("{prefix}type"));
            let settings = ConfigDef::new()
                .define(class_setting(|name| known(predicates::ALL, predicates::find(name), name)))
                .embed("", plugin_settings(class.and_then(|class| predicates::find(class))));
            def = def.group(format!("Predicates: {alias}")).embed(&prefix, settings);
        }
        def
    }

    /// Returns all validation errors. An error that concerns several settings of a transform is reported for its `type`.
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

    pub fn is_empty(&self) -> bool {
        self.stages.is_empty()
    }

    /// None if a transform dropped the record. The error comes with the class of the transform that failed.
    pub fn apply(&mut self, mut record: Record) -> Result<Option<Record>, (&'static str, ConnectError)> {
        for stage in &mut self.stages {
            if stage.predicate.as_ref().is_some_and(|predicate| predicate.test(&record) == stage.negate) {
                continue;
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
    /// `config` has been validated, so the classes exist.
    fn new(config: &Config, alias: &str) -> Result<Self> {
        let prefix = format!("transforms.{alias}.");
        let plugin = super::find(config.string(&format!("{prefix}type"))).expect("a validated class");
        let negate = format!("{prefix}negate");
        let predicate = match config.optional_string(&format!("{prefix}predicate")) {
            Some(name) if aliases(config.originals(), "predicates").all(|alias| alias != name) => {
                return Err(ConnectError::config(format!(
                    "The predicate {name} is not listed in the setting predicates"
                )));
            }
            Some(name) => {
                let plugin = predicates::find(config.string(&format!("predicates.{name}.type")))
                    .expect("a validated class");
                Some(plugin.create(&config.with_prefix(&format!("predicates.{name}.")))?)
            }
            None if config.boolean(&negate) => {
                return Err(ConnectError::config(format!("{negate} is set, but {prefix}predicate is not")));
            }
            None => None,
        };
        let transform = plugin.create(&config.with_prefix(&prefix))?;
        Ok(Self { class: plugin.class, transform, predicate, negate: config.boolean(&negate) })
    }
}

fn aliases<'a>(properties: &'a Properties, setting: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    properties
        .get(setting)
        .into_iter()
        .flat_map(|list| list.split(','))
        .map(str::trim)
        .filter(|alias| !alias.is_empty())
}

fn class_setting(check: fn(&str) -> Result<(), String>) -> Setting {
    Setting::class("type").required().validator(Validator::Custom(check)).doc("The class name.")
}

fn plugin_settings<T: ?Sized>(plugin: Option<&Plugin<T>>) -> ConfigDef {
    plugin.map_or_else(ConfigDef::new, |plugin| (plugin.config_def)())
}

fn known<T: ?Sized>(all: &[Plugin<T>], found: Option<&Plugin<T>>, name: &str) -> Result<(), String> {
    match found {
        Some(_) => Ok(()),
        None if all.iter().any(|plugin| plugin.class.ends_with(&format!("{name}$Key"))) => {
            Err(format!("This class is abstract. Did you mean {name}$Key or {name}$Value?"))
        }
        None => Err(format!("Class {name} could not be found.")),
    }
}
