//! Describes broker configuration: this broker's settings, the cluster-wide defaults and the log
//! levels.

use std::collections::BTreeSet;

use headwater_base::config::Scope;
use headwater_base::config::node::{self, IgnoredSetting, definition};
use headwater_protocol::messages::describe_configs_response::DescribeConfigsResourceResult;

use super::Entries;
use super::entry::{NodeSources, Source, is_sensitive, kind_of, synonym, text, type_of};
use crate::shared_server::SharedServer;

/// All settings of this node with their effective values, including unknown settings that have been
/// set.
pub(super) fn this_broker(server: &SharedServer) -> Entries {
    let image = server.image();
    let file = server.config.file();
    let current = server.config.current();
    let sources = NodeSources::new(file, &image);
    let set = || {
        sources.own.keys().chain(sources.all.keys()).chain(sources.file.keys()).map(String::as_str)
    };
    let known =
        node::definitions().filter(|row| !row.internal && !row.dynamic_only).map(|row| row.name);
    let names: BTreeSet<&str> = known.chain(set()).collect();
    let entry = |name: &str| {
        let is_known = definition(name).is_some_and(|row| !row.internal);
        let written =
            || sources.own.get(name).or(sources.all.get(name)).or(sources.file.get(name)).cloned();
        let value = if is_known { text(&current.value(name)) } else { written() };
        shown(name, value, &sources)
    };
    names.into_iter().map(entry).collect()
}

/// Lists the cluster-wide dynamic broker defaults as DescribeConfigs entries.
pub(super) fn all_brokers(server: &SharedServer) -> Entries {
    let image = server.image();
    let sources = NodeSources::new(server.config.file(), &image);
    let entry = |(name, value): (&String, &String)| {
        let mut entry = shown(name, Some(value.clone()), &sources);
        entry.synonyms.retain(|synonym| synonym.source == Source::DynamicDefaultBroker as i8);
        entry.config_source = Source::DynamicDefaultBroker as i8;
        entry
    };
    sources.all.iter().map(entry).collect()
}

/// Lists the stored dynamic settings that this node ignores, with the reasons as their values.
pub(super) fn ignored_settings(server: &SharedServer) -> Entries {
    let entry = |ignored: &IgnoredSetting| {
        let source = if ignored.is_per_broker {
            Source::DynamicBroker
        } else {
            Source::DynamicDefaultBroker
        };
        DescribeConfigsResourceResult {
            name: ignored.name.clone(),
            value: (!ignored.is_sensitive).then(|| ignored.error.to_string()),
            config_source: source as i8,
            is_sensitive: ignored.is_sensitive,
            synonyms: Vec::from_iter(ignored.suspends.map(|it| synonym(it, None, Source::Topic))),
            ..DescribeConfigsResourceResult::default()
        }
    };
    server.config.current().ignored_settings().iter().map(entry).collect()
}

fn shown(
    name: &str,
    value: Option<String>,
    sources: &NodeSources<'_>,
) -> DescribeConfigsResourceResult {
    let row = definition(name);
    let kind = kind_of(name);
    let synonyms = sources.synonyms(name);
    let can_change =
        row.is_some_and(|row| matches!(row.scope, Scope::PerBroker | Scope::ClusterWide));
    DescribeConfigsResourceResult {
        name: name.to_owned(),
        value: value.filter(|_| !is_sensitive(kind)),
        read_only: !can_change,
        config_source: synonyms.first().map_or(Source::Default as i8, |first| first.source),
        is_sensitive: is_sensitive(kind),
        synonyms,
        config_type: type_of(kind),
        // Omit the documentation of dynamic-only settings: Kafka documents only those allowed in
        // the configuration file.
        documentation: row.filter(|row| !row.dynamic_only).map(|row| row.documentation.to_owned()),
    }
}

/// Lists this node's loggers and their levels as DescribeConfigs entries.
pub(super) fn loggers(server: &SharedServer) -> Entries {
    let entry = |(name, level): (String, crate::loggers::LogLevel)| DescribeConfigsResourceResult {
        name,
        value: Some(level.name().to_owned()),
        config_source: Source::DynamicBrokerLogger as i8,
        ..DescribeConfigsResourceResult::default()
    };
    server.loggers.all().into_iter().map(entry).collect()
}
