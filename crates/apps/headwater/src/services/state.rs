//! The topics, groups and transactional ids in which the services keep their state.
//!
//! These names are defined here and not imported from the service crates, because a node built
//! without services must protect them too. A test checks that both define the same defaults.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use headwater_base::acl::AclResourceType::{self, Group, Topic, TransactionalId};
use headwater_base::config::protection::{SERVICE_GROUPS, SERVICE_TOPICS, shared_names};
use headwater_client::config::Properties;
use headwater_security::acl::{NameList, ProtectedResources};

/// The setting that names the registry's topic.
pub const SCHEMAS_TOPIC: &str = "headwater.registry.kafkastore.topic";
const REGISTRY_GROUP: &str = "headwater.registry.schema.registry.group.id";
/// A shared name that is protected like the services' own, because its messages quote records.
const PROCESSING_LOG: &str = "default_ksql_processing_log";

/// A service setting, and the topic, group and transactional id names derived from it. In a name
/// template, `{}` is the setting's value, and a trailing `*` marks a prefix.
pub(super) struct Row {
    pub setting: &'static str,
    pub default: Option<&'static str>,
    names: &'static [(AclResourceType, &'static str)],
}

#[rustfmt::skip]
pub(super) const ROWS: &[Row] = &[
    Row { setting: SCHEMAS_TOPIC, default: Some("_schemas"), names: &[(Topic, "{}"), (TransactionalId, "headwater-registry-{}")] },
    Row { setting: REGISTRY_GROUP, default: Some("schema-registry"), names: &[(Group, "{}")] },
    Row { setting: "headwater.connect.config.storage.topic", default: Some("_headwater-connect-configs"), names: &[(Topic, "{}"), (Topic, "{}-java"), (Topic, "{}-iceberg")] },
    Row { setting: "headwater.connect.status.storage.topic", default: Some("_headwater-connect-status"), names: &[(Topic, "{}"), (Topic, "{}-java")] },
    Row { setting: "headwater.connect.offset.storage.topic", default: Some("_headwater-connect-offsets"), names: &[(Topic, "{}")] },
    Row { setting: "headwater.connect.group.id", default: Some("headwater-connect"), names: &[
        (Group, "{}"), (Group, "{}-java"), (TransactionalId, "{}-*"), (TransactionalId, "connect-cluster-{}"), (TransactionalId, "connect-cluster-{}-java"),
    ] },
    Row { setting: "headwater.connect.java.worker.config.storage.topic", default: None, names: &[(Topic, "{}")] },
    Row { setting: "headwater.connect.java.worker.status.storage.topic", default: None, names: &[(Topic, "{}")] },
    Row { setting: "headwater.connect.java.worker.offset.storage.topic", default: None, names: &[(Topic, "{}")] },
    Row { setting: "headwater.connect.java.worker.group.id", default: None, names: &[(Group, "{}"), (TransactionalId, "{}-*"), (TransactionalId, "connect-cluster-{}")] },
    Row { setting: "headwater.sql.service.id", default: Some("default_"), names: &[
        (Topic, "_headwater-sql-*"), (Group, "_headwater-sql-*"), (TransactionalId, "_headwater-sql-*"), (Topic, "{}ksql_processing_log"),
    ] },
    Row { setting: "headwater.sql.logging.processing.topic.name", default: None, names: &[(Topic, "{}")] },
];

impl Row {
    /// The names of the ACL resources, such as topics or groups, that a service derives from this
    /// setting. Covers both the configured and the default value, because the default resources
    /// keep their records after the setting is changed.
    fn names(&self, kind: AclResourceType, settings: &Properties) -> Vec<String> {
        let configured =
            settings.get(self.setting).map(|value| value.trim()).filter(|value| !value.is_empty());
        let values = self.default.into_iter().chain(configured);
        let names = self.names.iter().filter(|(listed, _)| *listed == kind);
        values
            .flat_map(|value| names.clone().map(move |(_, name)| name.replace("{}", value)))
            .collect()
    }
}

/// The names of the services' resources of one kind, except the [`shared_names`].
fn own_names(kind: AclResourceType, settings: &Properties) -> String {
    let mut names: Vec<String> = ROWS.iter().flat_map(|row| row.names(kind, settings)).collect();
    names.retain(|name| !shared_names(kind).contains(&name.as_str()));
    names.join(",")
}

/// Adds the services' own names to a node's `headwater.acl.protected.*` settings.
pub fn protect(settings: &Properties, node: &mut Properties) {
    for (kind, setting) in ProtectedResources::SETTINGS {
        add_names(node, setting, &own_names(kind, settings));
    }
}

/// Lists the services' own topics and groups in a node's settings, for its authorizer and for
/// mirrors and backups.
pub fn declare(node: &mut Properties) {
    // Other registries share a topic of schemas under any name, and a mirror must copy it.
    let mut settings = node.clone();
    settings.remove(SCHEMAS_TOPIC);
    settings.remove(REGISTRY_GROUP);

    for (kind, setting) in [(Topic, SERVICE_TOPICS), (Group, SERVICE_GROUPS)] {
        add_names(node, setting, &own_names(kind, &settings));
    }
    add_names(node, SERVICE_TOPICS, PROCESSING_LOG);
}

/// Adds the [`shared_names`] to a node's `headwater.acl.protected.*` settings.
pub fn protect_shared_names(node: &mut Properties) {
    for (kind, setting) in ProtectedResources::SETTINGS {
        add_names(node, setting, &shared_names(kind).join(","));
    }
}

/// Builds the `headwater.acl.protected.*` settings that list the services' resources, such as
/// internal topics, to which `settings` gives non-default names.
pub fn configured_names(settings: &Properties) -> Properties {
    let mut lists = Properties::new();
    for (kind, setting) in ProtectedResources::SETTINGS {
        for row in ROWS {
            let defaults = row.names(kind, &Properties::new());
            for name in row.names(kind, settings).iter().filter(|name| !defaults.contains(name)) {
                add_names(&mut lists, setting, name);
            }
        }
    }
    lists
}

/// Adds comma-separated names to a list setting.
pub fn add_names(settings: &mut Properties, setting: &str, names: &str) {
    let list = settings.entry(setting.to_owned()).or_default();
    let names =
        list.split(',').chain(names.split(',')).map(str::trim).filter(|name| !name.is_empty());
    *list = Vec::from_iter(BTreeSet::from_iter(names)).join(",");
}

/// Identifies which service owns an internal topic or group, based on the services' default topic
/// and group names.
pub struct Owners(Vec<(&'static str, NameList)>);

impl Owners {
    pub fn of(kind: AclResourceType) -> Self {
        let owned = |row: &Row| {
            let service = row.setting.split('.').nth(1).unwrap_or_default();
            (service, NameList::parse(&row.names(kind, &Properties::new()).join(",")))
        };
        // List the topic that tracks redriven dead letters as internal, but do not restrict access
        // to it: users write it with their own credentials.
        let redrive = ("redrive", NameList::parse(headwater_redrive::LEDGER_TOPIC));
        let tiers =
            ("tiered storage", NameList::parse(headwater_base::config::remote::METADATA_TOPIC));
        Self(ROWS.iter().map(owned).chain([redrive, tiers]).collect())
    }

    /// As [`Self::find`] for a topic or a group, without building the lists for each name.
    pub fn find_of_kind(kind: AclResourceType, name: &str) -> Option<String> {
        static OF_TOPICS: LazyLock<Owners> = LazyLock::new(|| Owners::of(Topic));
        static OF_GROUPS: LazyLock<Owners> = LazyLock::new(|| Owners::of(Group));

        if kind == Topic { OF_TOPICS.find(name) } else { OF_GROUPS.find(name) }
    }

    /// The owner of an internal resource name: a service such as `registry`, or a query such as
    /// `query DELAYS`. `None` for a user's own resource.
    pub fn find(&self, name: &str) -> Option<String> {
        let (service, _) = self.0.iter().find(|(_, names)| names.contains(name))?;
        Some(query_in(name).map_or_else(|| (*service).to_owned(), |query| format!("query {query}")))
    }
}

/// Extracts the name of a SQL query's output from an internal topic or group name: `DELAYS` from
/// `_headwater-sql-default_-1-CTAS_DELAYS_0`.
fn query_in(name: &str) -> Option<&str> {
    let parts = name.strip_prefix("_headwater-sql-")?.split('-');
    let id = parts.skip(1).skip_while(|part| part.parse::<u64>().is_err()).nth(1)?;
    let sink = ["CSAS_", "CTAS_", "CST_"]
        .iter()
        .find_map(|prefix| id.strip_prefix(prefix)?.rsplit_once('_'));
    Some(sink.map_or(id, |(sink, _)| sink))
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;

    use super::*;

    #[test]
    fn configured_names_are_protected_beside_the_defaults_and_those_of_the_user() {
        let settings = properties([
            ("headwater.connect.config.storage.topic", "configs"),
            ("headwater.connect.java.worker.group.id", "jvm"),
        ]);
        let mut node = properties([("headwater.acl.protected.topics", "hr, _schemas")]);
        protect(&settings, &mut node);
        let protected = ProtectedResources::read(|setting| node.get(setting).map(String::as_str));
        for name in ["hr", "configs", "configs-java", "_headwater-connect-configs"] {
            assert!(protected.contains(Topic, name), "{name}");
        }
        assert!(
            protected.contains(Group, "jvm") && protected.contains(TransactionalId, "jvm-source-0")
        );
        assert!(!protected.contains(Topic, headwater_redrive::LEDGER_TOPIC));
    }

    #[test]
    fn internal_names_have_owners() {
        for (name, owner) in [
            ("_schemas", Some("registry")),
            ("_headwater-sql-default_-catalog", Some("sql")),
            (
                "_headwater-sql-default_-1-CTAS_LONG_DELAYS_0-store-changelog",
                Some("query LONG_DELAYS"),
            ),
            ("_headwater-sql-my-id-12-INSERTQUERY_3", Some("query INSERTQUERY_3")),
            ("_mine", None),
        ] {
            assert_eq!(Owners::of(Topic).find(name).as_deref(), owner);
        }
    }
}
