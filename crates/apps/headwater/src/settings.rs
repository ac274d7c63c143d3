//! Reads raw settings from a file and from the command line.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_base::config::node::NodeConfig;
use headwater_client::config::providers;
use headwater_tools::files::parse_properties;
use headwater_tools::jaas_file::{complete_client, kafka_opts};

use crate::failure::Failure;
use crate::kerberos;
use crate::security_profile;
use crate::services::state::SCHEMAS_TOPIC;
use crate::services::{self, Plan};

/// The hint for a ZooKeeper-mode configuration file of Kafka 3 or earlier.
const ZOOKEEPER: &str = "\
This file is for a broker with ZooKeeper, which Kafka 4 does not have either. For new data, begin with the file in docs/start/install.md.
To keep the data, move the cluster to KRaft in Kafka 3.9 first.";

/// Reads a server.properties file.
pub fn read(file: &Path) -> Result<BTreeMap<String, String>, Failure> {
    let bytes = std::fs::read(file).map_err(|error| Failure::about(file.display(), error))?;
    parse_properties(&bytes).map_err(|error| Failure::about(file.display(), error))
}

/// Reads a file with the properties of a client.
pub fn read_client(file: &Path) -> Result<BTreeMap<String, String>, Failure> {
    providers::resolve_for_client(read(file)?)
        .and_then(complete_client)
        .map_err(|error| Failure::about(file.display(), error))
}

/// Extracts the hosted services' configuration from a node's settings, and loads the client
/// properties file that it names, if any.
pub fn services(texts: &BTreeMap<String, String>) -> Result<Plan, Failure> {
    let mut plan = Plan::of_node(texts)?;
    if let Some(file) = plan.get(services::COMMAND_CONFIG) {
        plan.client = read_client(Path::new(file))?;
    }
    Ok(plan)
}

/// Applies `KEY=VALUE` arguments, replacing existing values.
pub fn apply_overrides(
    texts: &mut BTreeMap<String, String>,
    overrides: &[String],
) -> Result<(), Failure> {
    for pair in overrides {
        let (key, value) = pair
            .split_once('=')
            .filter(|(key, _)| !key.trim().is_empty())
            .ok_or_else(|| Failure(format!("--override {pair}: expected KEY=VALUE")))?;
        texts.insert(key.trim().to_owned(), value.to_owned());
    }
    Ok(())
}

/// Applies the security profile, validates the configuration, and warns of settings that have no
/// effect.
pub fn check(texts: &BTreeMap<String, String>) -> Result<NodeConfig, Failure> {
    let of_zookeeper =
        texts.contains_key("zookeeper.connect") && !texts.contains_key("process.roles");
    let (mut texts, unknown) = providers::resolve(texts)?;
    security_profile::apply(&mut texts);
    kerberos::apply_jaas_file(&mut texts, &kafka_opts())?;

    // Remove the services' settings, except the name of the registry's topic, which broker-side
    // schema validation reads.
    texts.retain(|key, _| !services::is_setting(key) || key == SCHEMAS_TOPIC);
    let (config, mut warnings) = NodeConfig::parse(&texts).map_err(|error| match of_zookeeper {
        true => Failure(format!("{error}\n{ZOOKEEPER}")),
        false => error.into(),
    })?;
    // The node's parser would warn that this setting is unknown, so use the warnings of the
    // configuration without it.
    if texts.remove(SCHEMAS_TOPIC).is_some() {
        (_, warnings) = NodeConfig::parse(&texts)?;
    }
    for warning in unknown.into_iter().chain(warnings).chain(directory_warnings(&texts)) {
        tracing::warn!("{warning}");
    }
    Ok(config)
}

/// Warnings for shell syntax in the names of log directories, which a properties file takes
/// literally.
fn directory_warnings(texts: &BTreeMap<String, String>) -> Vec<String> {
    let settings = ["log.dirs", "log.dir", "metadata.log.dir"].into_iter();
    let settings = settings.filter_map(|key| Some((key, texts.get(key)?)));
    let directories =
        settings.flat_map(|(key, value)| value.split(',').map(move |it| (key, it.trim())));
    let warnings = directories.filter_map(|(key, directory)| {
        let reason = match directory {
            _ if directory.starts_with(['"', '\'']) || directory.ends_with(['"', '\'']) => {
                "quotes are not removed"
            }
            _ if directory.starts_with('~') => "~ is not expanded",
            _ if directory.contains(" #") || directory.contains("\t#") => {
                "# begins a comment only at the start of a line"
            }
            _ => return None,
        };
        Some(format!("{key}: the directory is literally named `{directory}`, because {reason}"))
    });
    warnings.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zookeeper_configuration_is_recognized() {
        let of = |key: &str| {
            check(&BTreeMap::from([(key.to_owned(), "a:1".to_owned())])).expect_err("no roles")
        };
        assert!(of("zookeeper.connect").0.ends_with(ZOOKEEPER));
        assert!(!of("log.dirs").0.contains("ZooKeeper"));
    }

    #[test]
    fn overrides_win() {
        let mut texts = BTreeMap::from([("a".to_owned(), "1".to_owned())]);
        apply_overrides(&mut texts, &["a=2".to_owned(), "b = x=y".to_owned()]).expect("pairs");
        let expected =
            [("a", "2"), ("b", " x=y")].map(|(key, value)| (key.to_owned(), value.to_owned()));
        assert_eq!(texts, expected.into());
        for bad in ["a", "=1", ""] {
            assert!(apply_overrides(&mut texts, &[bad.to_owned()]).is_err(), "{bad}");
        }
    }

    #[test]
    fn shell_syntax_in_a_directory_name_is_a_warning() {
        let warnings = |value: &str| {
            directory_warnings(&BTreeMap::from([("log.dirs".to_owned(), value.to_owned())]))
        };
        for (value, reason) in
            [("\"data\"", "quotes"), ("/a, ~/data", "~ is not"), ("data # the big disk", "comment")]
        {
            assert!(matches!(&warnings(value)[..], [only] if only.contains(reason)), "{value}");
        }
        assert_eq!(warnings("/var/lib/it's~1,/disk#2"), [""; 0]);
    }
}
