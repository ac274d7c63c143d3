//! The Connect REST handlers that list this worker's plugin classes, describe their settings, and
//! validate connector configurations.

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use headwater_connect_data::{
    ConfigDef, Properties, Setting, SettingType, Support, predicates, transforms,
};
use headwater_connector_api::{Plugin, Problem};
use headwater_host::platform::connect::{
    PluginInfo, SettingDefinition, SettingValue, ValidatedSetting, ValidationResult,
};

use super::{Parameters, Result, State, bad_request, json_body, not_found};
use crate::config::secrets;
use crate::config::validation::Validation;
use crate::connector_file::texts;
use crate::converters::{Class, Part};
use crate::instance::Instance;
use crate::settings::VERSION;

pub(super) async fn list(instance: State, parameters: Parameters) -> Json<Vec<PluginInfo>> {
    let mut classes: Vec<_> = instance
        .config
        .plugins
        .iter()
        .map(|plugin| (kind(*plugin), plugin.connector().class()))
        .collect();
    classes.sort_unstable();
    if parameters.flag("connectorsOnly") == Some(false) {
        classes.extend(transforms::ALL.iter().map(|plugin| ("transformation", plugin.class)));
        classes.extend(predicates::ALL.iter().map(|plugin| ("predicate", plugin.class)));
        classes
            .extend(Class::all(Part::Value).into_iter().map(|class| ("converter", class.name())));
        classes.extend(
            Class::all(Part::Header).into_iter().map(|class| ("header_converter", class.name())),
        );
    }
    Json(
        classes
            .into_iter()
            .map(|(kind, class)| PluginInfo {
                class: class.to_owned(),
                kind: kind.to_owned(),
                version: Some(VERSION.to_owned()),
            })
            .collect(),
    )
}

pub(super) fn kind(plugin: Plugin) -> &'static str {
    match plugin {
        Plugin::Source(_) => "source",
        Plugin::Sink(_) => "sink",
    }
}

pub(super) async fn definition(
    instance: State,
    Path(name): Path<String>,
) -> Result<Json<Vec<SettingDefinition>>> {
    let definition = (instance.config.plugin(&name).ok())
        .map(|plugin| crate::config::full_definition(plugin, &Properties::new()))
        .or_else(|| {
            Class::find(&name, Part::Value)
                .or(Class::find(&name, Part::Header))
                .map(Class::definition)
        })
        .or_else(|| transforms::find(&name).map(|plugin| (plugin.config_def)()))
        .or_else(|| predicates::find(&name).map(|plugin| (plugin.config_def)()))
        .ok_or_else(|| not_found(format!("Unknown plugin {name}.")))?;
    Ok(Json(listed_settings(&definition).map(|setting| describe(&definition, setting)).collect()))
}

pub(super) async fn validate(
    instance: State,
    Path(name): Path<String>,
    body: Bytes,
) -> Result<Json<ValidationResult>> {
    let (config, nulls) = texts(&json_body(&body)?).map_err(bad_request)?;
    let class = config.get("connector.class");
    let stem = |name: &str| name.strip_suffix("Connector").unwrap_or(name).to_owned();
    if let Some(class) = class.filter(|class| !stem(class).ends_with(&stem(&name))) {
        return Err(bad_request(format!(
            "Included connector type {class} does not match request type {name}"
        )));
    }

    let validation = validation(&instance, &config, &nulls).await?;
    let Validation { definition, problems, .. } = &validation;

    let mut unlisted: Vec<_> = problems
        .iter()
        .map(|it| it.setting.as_str())
        .filter(|name| listed_settings(definition).all(|it| it.name != *name))
        .collect();
    unlisted.sort_unstable();
    unlisted.dedup();
    let entry = |name: &str, setting: Option<&Setting>| ValidatedSetting {
        definition: setting.map(|it| describe(definition, it)),
        value: Some(value(&validation, &config, name, setting)),
    };
    let configs = unlisted
        .into_iter()
        .map(|name| entry(name, None))
        .chain(listed_settings(definition).map(|it| entry(&it.name, Some(it))));

    let mut groups = Vec::new();
    for group in listed_settings(definition).filter_map(|setting| setting.group.as_ref()) {
        groups.extend((!groups.contains(&group)).then_some(group));
    }

    Ok(Json(ValidationResult {
        name: class.cloned(),
        error_count: validation.errors().len(),
        groups: groups.into_iter().cloned().collect(),
        configs: configs.collect(),
    }))
}

/// Validates a connector's configuration, including checks against the external system. Each
/// setting named in `nulls` was null in the request, and is reported as an error.
pub(super) async fn validation(
    instance: &Instance,
    config: &Properties,
    nulls: &[String],
) -> Result<Validation> {
    instance.prepare_files_directory();
    let mut validation = Validation::without_io(&instance.config, config).map_err(bad_request)?;
    validation.problems.extend(nulls.iter().map(|name| {
        Problem::error(name, "Null value can not be supplied as the configuration value.")
    }));
    validation.check_system(&instance.config).await;
    Ok(validation)
}

/// The supported settings of a plugin, excluding name patterns, as listed for configuration forms.
fn listed_settings(definition: &ConfigDef) -> impl Iterator<Item = &Setting> {
    definition
        .settings()
        .iter()
        .filter(|setting| setting.support == Support::Obeyed && !setting.is_pattern())
}

fn describe(definition: &ConfigDef, setting: &Setting) -> SettingDefinition {
    let position = listed_settings(definition)
        .filter(|it| it.group == setting.group)
        .position(|it| it.name == setting.name);
    let order = setting.group.as_ref().and(position).map_or(-1, |position| position as i64 + 1);
    SettingDefinition {
        name: setting.name.clone(),
        kind: setting.setting_type.name().to_owned(),
        required: setting.required,
        default_value: setting.default.clone(),
        importance: setting.importance.name().to_owned(),
        documentation: Some(setting.documentation.clone()),
        group: setting.group.clone(),
        order_in_group: order,
        width: "NONE".to_owned(),
        display_name: Some(setting.display_name.as_ref().unwrap_or(&setting.name).clone()),
        dependents: Vec::new(),
    }
}

/// A setting's validation result, with its variables unresolved. Kafka returns the resolved value,
/// which would let a caller read secrets.
fn value(
    validation: &Validation,
    config: &Properties,
    name: &str,
    setting: Option<&Setting>,
) -> SettingValue {
    let given =
        config.get(name).map(|value| secrets::redact(&validation.definition, name, value.trim()));
    let messages = |is_warning| {
        Vec::from_iter(
            validation
                .problems
                .iter()
                .filter(|it| it.setting == name && it.is_warning == is_warning)
                .map(|it| it.message.clone()),
        )
    };

    let part = Part::ALL.into_iter().find(|part| {
        part.setting() == name && setting.is_some_and(|it| it.setting_type == SettingType::Class)
    });
    let recommended = match part {
        Some(part) => Class::all(part).into_iter().map(Class::name).collect(),
        None => setting.map(Setting::recommended_values).unwrap_or_default().to_vec(),
    };
    let text = given.or_else(|| setting?.default.clone());

    SettingValue {
        name: name.to_owned(),
        value: text,
        recommended_values: recommended.into_iter().map(str::to_owned).collect(),
        errors: messages(false),
        warnings: messages(true),
        visible: true,
    }
}
