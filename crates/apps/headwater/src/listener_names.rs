//! Finds the names of listeners in settings that have not been parsed yet.

use std::collections::BTreeMap;

/// Extracts the listener names from a `listeners` or `listener.security.protocol.map` value.
pub fn names(listeners: &str) -> impl Iterator<Item = &str> {
    listeners.split(',').filter_map(|listener| listener.trim().split(':').next())
}

/// The lower-case names of the SASL listeners, including controller listeners that the node
/// connects to but does not bind.
pub fn sasl_listeners(texts: &BTreeMap<String, String>) -> Vec<String> {
    let list = |setting: &str| texts.get(setting).map_or("", String::as_str);
    let protocol_of = |name: &str| {
        let mut entries = list("listener.security.protocol.map")
            .split(',')
            .filter_map(|it| it.trim().split_once(':'));
        entries
            .find(|(listener, _)| listener.eq_ignore_ascii_case(name))
            .map_or(name, |(_, it)| it.trim())
            .to_lowercase()
    };
    let all = names(list("listeners")).chain(names(list("controller.listener.names")));
    all.filter(|name| protocol_of(name).starts_with("sasl_")).map(str::to_lowercase).collect()
}
