//! Settings that nothing reads. Each is a warning, or an error if it asks for a protection that the user would then lack.

use headwater_connect_data::{ConfigDef, Properties};
use headwater_connector_api::{Plugin, Problem};

use super::ROLES;
use crate::converters::Part;
use crate::local_registry;

/// Words in the names of settings that encrypt or hide data.
const DATA_PROTECTION: [&str; 9] =
    ["csfle", "encrypt", "encrypted", "encryption", "kms", "mask", "masking", "redact", "sse"];
/// Words in the names of settings that secure a connection.
const CONNECTION_PROTECTION: [&str; 3] = ["ssl", "sslmode", "tls"];
const OFF: [&str; 6] = ["", "disable", "disabled", "false", "none", "off"];
/// The starts of values that turn on a connection's protection.
const ON: [&str; 4] = ["enable", "require", "true", "verify"];
/// The starts of the settings that a converter passes to its registry client.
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

pub(super) fn problems(plugin: Plugin, definition: &ConfigDef, properties: &Properties) -> Vec<Problem> {
    let is_known = |name: &str| {
        definition.setting(name).is_some()
            || plugin.connector().passes_on(name)
            || name.split_once(".override.").is_some_and(|(role, _)| ROLES.contains(&role))
            || matches!(plugin, Plugin::Source(_)) && name.starts_with("topic.creation.")
            || Part::ALL.iter().any(|part| is_of_converter(part.setting(), name, definition, properties))
    };
    let problem = |(name, value): (&String, &String)| match asks_for_protection(name, value) {
        true => Problem::error(
            name,
            format!(
                "The setting {name} is unknown, so the protection that it asks for would be missing. Correct or remove it."
            ),
        ),
        false => Problem::warning(name, format!("The setting {name} is unknown and has no effect.")),
    };
    properties.iter().filter(|(name, _)| !is_known(name)).map(problem).collect()
}

fn is_of_converter(converter: &str, name: &str, definition: &ConfigDef, properties: &Properties) -> bool {
    let Some(rest) = name.strip_prefix(converter).and_then(|rest| rest.strip_prefix('.')) else {
        return false;
    };
    let has_registry = definition.setting(&format!("{converter}.{}", local_registry::URL)).is_some();
    // Converter settings without the converter's class setting get a separate warning.
    !properties.contains_key(converter)
        || has_registry && REGISTRY_CLIENT.iter().any(|start| rest.starts_with(start))
}

fn asks_for_protection(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let value = value.trim().to_ascii_lowercase();
    // The user chooses the alias of a transform or predicate, so words such as `mask` in it mean nothing.
    let has_alias = name.starts_with("transforms.") || name.starts_with("predicates.");
    let has_word = |words: &[&str]| name.split(['.', '_', '-']).any(|word| words.contains(&word));
    let protects_data = has_word(&DATA_PROTECTION) && !OFF.contains(&&*value);
    let protects_connection =
        has_word(&CONNECTION_PROTECTION) && ON.iter().any(|start| value.starts_with(start));
    !has_alias && (protects_data || protects_connection)
}
