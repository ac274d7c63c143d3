//! Reports unknown connector settings. Each is a warning, or an error if it requests a security
//! feature that would silently be missing.

use headwater_connect_data::{ConfigDef, Properties};
use headwater_connector_api::{Plugin, Problem};

use super::ROLES;
use crate::converters::Part;
use crate::local_registry;

/// Words that, when they occur in a setting's name, indicate that the setting encrypts or masks
/// data.
const DATA_PROTECTION: [&str; 9] =
    ["csfle", "encrypt", "encrypted", "encryption", "kms", "mask", "masking", "redact", "sse"];
/// Words in the names of settings that secure a connection.
const CONNECTION_PROTECTION: [&str; 3] = ["ssl", "sslmode", "tls"];
const OFF: [&str; 6] = ["", "disable", "disabled", "false", "none", "off"];
/// Prefixes of setting values that enable connection security.
const ON: [&str; 4] = ["enable", "require", "true", "verify"];
/// The name prefixes of the settings that a converter passes to its schema registry client.
const REGISTRY_CLIENT: [&str; 9] = [
    "basic.auth.",
    "bearer.auth.",
    "cache.capacity",
    "http.",
    "max.retries",
    "missing.id.",
    "retries.",
    "sasl.jaas.config",
    "schema.registry.",
];

pub(super) fn problems(
    plugin: Plugin,
    definition: &ConfigDef,
    properties: &Properties,
) -> Vec<Problem> {
    let is_known = |name: &str| {
        definition.setting(name).is_some()
            || plugin.connector().passes_on(name)
            || name.split_once(".override.").is_some_and(|(role, _)| ROLES.contains(&role))
            || matches!(plugin, Plugin::Source(_)) && name.starts_with("topic.creation.")
            || Part::ALL
                .iter()
                .any(|part| is_of_converter(part.setting(), name, definition, properties))
    };
    let problem = |(name, value): (&String, &String)| match asks_for_protection(name, value) {
        true => Problem::error(
            name,
            format!(
                "The setting {name} is unknown, so the protection that it asks for would be \
                 missing. Correct or remove it."
            ),
        ),
        false => {
            Problem::warning(name, format!("The setting {name} is unknown and has no effect."))
        }
    };
    properties.iter().filter(|(name, _)| !is_known(name)).map(problem).collect()
}

fn is_of_converter(
    converter: &str,
    name: &str,
    definition: &ConfigDef,
    properties: &Properties,
) -> bool {
    let Some(rest) = name.strip_prefix(converter).and_then(|rest| rest.strip_prefix('.')) else {
        return false;
    };
    let has_registry =
        definition.setting(&format!("{converter}.{}", local_registry::URL)).is_some();
    // Do not report a converter's settings as unknown if the converter class is not set; that case
    // gets its own warning.
    !properties.contains_key(converter)
        || has_registry && REGISTRY_CLIENT.iter().any(|start| rest.starts_with(start))
}

fn asks_for_protection(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let value = value.trim().to_ascii_lowercase();
    // Exempt the settings of transforms and predicates: their names contain a user-chosen alias, in
    // which a word such as `mask` does not request a security feature.
    let has_alias = name.starts_with("transforms.") || name.starts_with("predicates.");
    let has_word = |words: &[&str]| name.split(['.', '_', '-']).any(|word| words.contains(&word));
    let protects_data = has_word(&DATA_PROTECTION) && !OFF.contains(&&*value);
    let protects_connection =
        has_word(&CONNECTION_PROTECTION) && ON.iter().any(|start| value.starts_with(start));
    !has_alias && (protects_data || protects_connection)
}
