//! The names of mirrored and internal topics (Kafka's `ReplicationPolicy`).

use headwater_base::config::protection::entry_matches;

use crate::settings::{FlowConfig, Policy};

pub(crate) const HEARTBEATS_TOPIC: &str = "heartbeats";
/// The prefix of the default names of the topics in which Headwater's services keep their state.
pub(crate) const SERVICE_TOPIC_PREFIX: &str = "_headwater-";

#[derive(Clone, Debug)]
pub(crate) struct Naming {
    pub source_alias: String,
    pub target_alias: String,
    /// Whether `IdentityReplicationPolicy` applies: mirrored topics keep their source names, except
    /// heartbeat topics.
    pub is_identity: bool,
    separator: String,
    internal_separator: String,
}

impl Naming {
    pub(crate) fn new(config: &FlowConfig) -> Self {
        Self {
            source_alias: config.source_alias.clone(),
            target_alias: config.target_alias.clone(),
            is_identity: config.policy == Policy::Identity,
            separator: config.separator.clone(),
            internal_separator: if config.separates_internal_topics {
                &config.separator
            } else {
                "."
            }
            .to_owned(),
        }
    }

    fn has_aliases(&self, topic: &str) -> bool {
        !self.is_identity || topic.ends_with(HEARTBEATS_TOPIC)
    }

    /// The name of a source topic's copy in the target cluster.
    pub(crate) fn remote(&self, topic: &str) -> String {
        match self.has_aliases(topic) {
            true => format!("{}{}{topic}", self.source_alias, self.separator),
            false => topic.to_owned(),
        }
    }

    /// The name of the offset syncs topic. `other_alias` is the alias of the cluster that does not
    /// store it.
    pub(crate) fn offset_syncs_topic(&self, other_alias: &str) -> String {
        ["mm2-offset-syncs", other_alias, "internal"].join(&self.internal_separator)
    }

    pub(crate) fn checkpoints_topic(&self) -> String {
        [self.source_alias.as_str(), "checkpoints", "internal"].join(&self.internal_separator)
    }

    pub(crate) fn is_heartbeats(&self, topic: &str) -> bool {
        topic.rsplit(&self.separator).next() == Some(HEARTBEATS_TOPIC)
    }

    /// Whether a topic has the state of Headwater's services, or is another mirror's copy of such a
    /// topic. `declared` are the names and prefixes that the brokers list as the services'.
    pub(crate) fn is_service_state(&self, topic: &str, declared: &[String]) -> bool {
        let originals = [self.separator.as_str(), "."].into_iter().flat_map(|separator| {
            topic.match_indices(separator).map(|(index, found)| &topic[index + found.len()..])
        });
        declared.iter().any(|entry| entry_matches(entry, topic))
            || originals.chain([topic]).any(|name| name.starts_with(SERVICE_TOPIC_PREFIX))
    }

    /// Whether a topic may be mirrored: false for internal topics, and for topics that came from
    /// the target cluster.
    pub(crate) fn may_mirror(&self, topic: &str) -> bool {
        let stem =
            topic.strip_suffix("internal").and_then(|it| it.strip_suffix(&self.internal_separator));
        let checkpoints = format!("{}checkpoints", self.internal_separator);
        let is_internal = stem
            .is_some_and(|stem| stem.starts_with("mm2") || stem.ends_with(&checkpoints))
            || topic.starts_with("__")
            || topic.starts_with('.');
        let is_cycle = self.has_aliases(topic)
            && topic.match_indices(&self.separator).any(|(index, _)| {
                topic[..index].rsplit(&self.separator).next() == Some(&self.target_alias)
            });
        !is_internal && !is_cycle
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;

    use super::*;

    fn naming(setting: &str, value: &str) -> Naming {
        let given = properties([
            ("source.cluster.alias", "a"),
            ("target.cluster.alias", "b"),
            ("source.cluster.bootstrap.servers", "a:1"),
            ("target.cluster.bootstrap.servers", "b:1"),
            (setting, value),
        ]);
        Naming::new(&FlowConfig::declaration(true).parse(&given).expect("valid settings"))
    }

    #[test]
    fn the_default_policy_adds_the_alias_and_stops_cycles() {
        let it = naming("replication.policy.separator", "_");
        assert_eq!(
            [it.remote("t"), it.checkpoints_topic(), it.offset_syncs_topic("b")],
            ["a_t", "a_checkpoints_internal", "mm2-offset-syncs_b_internal"]
        );
        for topic in ["t", "b", "c_b", "bb_t", "my_internal", "_schemas"] {
            assert!(it.may_mirror(topic), "{topic}");
        }
        for topic in ["b_t", "c_b_t", "__t", "c_checkpoints_internal", "mm2-configs_c_internal"] {
            assert!(!it.may_mirror(topic), "{topic}");
        }
        assert!(it.is_heartbeats("c_d_heartbeats") && !it.is_heartbeats("myheartbeats"));
    }

    #[test]
    fn the_identity_policy_renames_only_heartbeats() {
        let it = naming("replication.policy.class", &Policy::Identity.to_string());
        assert_eq!([it.remote("t"), it.remote("heartbeats")], ["t", "a.heartbeats"]);
        assert_eq!(["b.t", "b.heartbeats"].map(|topic| it.may_mirror(topic)), [true, false]);
    }
}
