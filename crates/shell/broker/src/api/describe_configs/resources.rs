//! The configuration of topics, groups and subscriptions to client metrics.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use headwater_base::config::copy_state::is_copy_setting;
use headwater_base::config::delete_protection;
use headwater_base::config::{Value, client_metrics as metrics, group as groups, topic as topics};
use headwater_base::key_versions;
use headwater_metadata::{ConfigResource, Configs, ResourceType};
use headwater_protocol::messages::describe_configs_response::DescribeConfigsSynonym;

use super::Entries;
use super::entry::{NodeSources, Source, entry, synonym, text};
use crate::request::{Library, Peer};
use crate::shared_server::SharedServer;

fn overrides(server: &SharedServer, kind: ResourceType, name: &str) -> Configs {
    let image = server.image();
    let resource = ConfigResource { kind, name: name.into() };
    image.configs.of(&resource).map_or_else(Configs::new, |configs| (**configs).clone())
}

/// By name, a topic setting's value and synonyms for a topic that does not set it. They cost far
/// more than the rest of an entry, so all topics of a request share them.
pub(super) type TopicDefaults = BTreeMap<&'static str, (Value, Vec<DescribeConfigsSynonym>)>;

/// The settings `keys` of a topic, or all if that is empty, with their effective values. `None` if
/// the topic does not exist.
pub(super) fn topic(
    server: &SharedServer,
    name: &str,
    keys: &[String],
    defaults: &mut TopicDefaults,
) -> Option<Entries> {
    let image = server.image();
    image.topics.id_of(name)?;
    let overrides = overrides(server, ResourceType::TOPIC, name);
    let node = server.config.current();
    let sources = LazyCell::new(|| NodeSources::new(server.config.file(), &image));

    let rows = topics::definitions()
        .filter(|row| keys.is_empty() || keys.iter().any(|key| key == row.name))
        .filter(|row| !row.internal || overrides.contains_key(row.name));
    let entries = rows.map(|row| {
        let (default, inherited) = defaults.entry(row.name).or_insert_with(|| {
            // Look up only the first broker setting that this topic setting falls back to; its
            // synonyms include the other fallbacks.
            let behind = topics::synonyms(row.name).first();
            let synonyms = behind.map(|behind| sources.synonyms(behind.name)).unwrap_or_default();
            (topics::default(row.name, &|key| node.value(key)), synonyms)
        });

        let set = overrides.get(row.name).and_then(|value| row.parse(value).ok());
        let own = set.as_ref().map(|value| synonym(row.name, text(value), Source::Topic));
        let synonyms = own.into_iter().chain(inherited.iter().cloned()).collect();

        let mut entry = entry(row, set.as_ref().unwrap_or(default), synonyms);
        entry.read_only |= is_copy_setting(row.name) && overrides.contains_key(row.name);
        entry
    });
    Some(entries.collect())
}

/// Reports a copy's state, an enabled deletion protection and key versions as defaults to a client
/// that may be a tool that manages topics, which would try to delete overrides that it does not know.
/// Headwater's commands of every release see the overrides. So does `kafka-configs --describe`,
/// which asks for synonyms, unlike Strimzi.
pub(super) fn report_as_defaults(entries: &mut Entries, peer: &Peer, include_synonyms: bool) {
    let must_stay = |name: &str, value: Option<&str>| {
        is_copy_setting(name)
            || name == delete_protection::SETTING && delete_protection::is_enabled(value)
            || name == key_versions::SETTING && key_versions::is_enabled(value)
    };

    match peer.library.get() {
        Some(Library::Headwater) => {}
        Some(Library::Java) if include_synonyms => {}
        _ => {
            for entry in entries.iter_mut().filter(|it| must_stay(&it.name, it.value.as_deref())) {
                entry.config_source = Source::Default as i8;
            }
        }
    }
}

/// All settings of a group, whether or not the group exists.
pub(super) fn group(server: &SharedServer, name: &str) -> Entries {
    let overrides = overrides(server, ResourceType::GROUP, name);
    let node = server.config.current();
    let sources = NodeSources::new(server.config.file(), &server.image());
    let rows =
        groups::definitions().filter(|row| !row.internal || overrides.contains_key(row.name));
    let entries = rows.map(|row| {
        let set = overrides.get(row.name).and_then(|value| row.parse(value).ok());
        let mut synonyms = Vec::new();
        synonyms.extend(set.as_ref().map(|value| synonym(row.name, text(value), Source::Group)));
        let default = groups::default(row, &|key| node.value(key));
        match groups::synonym(row.name) {
            Some(behind) => synonyms.extend(sources.synonyms(behind.name)),
            None => synonyms.push(synonym(row.name, text(&default), Source::Default)),
        }
        entry(row, &set.unwrap_or(default), synonyms)
    });
    entries.collect()
}

/// All settings of a client metrics subscription, whether or not it exists.
pub(super) fn client_metrics(server: &SharedServer, name: &str) -> Entries {
    let overrides = overrides(server, ResourceType::CLIENT_METRICS, name);
    let entries = metrics::definitions().map(|row| {
        let set: Option<Value> = overrides.get(row.name).and_then(|value| row.parse(value).ok());
        let own = set.as_ref().map(|value| synonym(row.name, text(value), Source::ClientMetrics));
        entry(row, &set.unwrap_or_else(|| row.default_value()), own.into_iter().collect())
    });
    entries.collect()
}
