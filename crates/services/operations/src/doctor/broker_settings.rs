//! The `headwater doctor` checks for dynamic broker settings that are stored but have no effect.

use headwater_base::config::topic;
use headwater_base::extensions::IGNORED_SETTINGS_KEY;
use headwater_client::Admin;
use headwater_client::admin::{ConfigResource, ResourceType};

use super::facts::{Ignored, IgnoredSettings};
use super::{Facts, Finding, word};

/// `ConfigSource.DYNAMIC_BROKER_CONFIG` in a DescribeConfigs response.
const PER_BROKER: i8 = 2;

impl IgnoredSettings {
    pub(super) async fn of(admin: &Admin, brokers: &[i32]) -> Self {
        let wanted = brokers.iter().map(|id| {
            let broker = ConfigResource::new(ResourceType::Broker, &id.to_string());
            (broker, Some(vec![IGNORED_SETTINGS_KEY.to_owned()]))
        });

        let mut found = Self::default();
        for (broker, entries) in admin.describe_configs(wanted.collect(), true, false).await {
            let Ok(entries) = entries else {
                found.unread_brokers.push(broker.name);
                continue;
            };

            for mut entry in entries {
                let owner = (entry.config_source == PER_BROKER).then(|| broker.name.clone());
                let first = Ignored { reason: entry.value, suspends: None };
                let ignored = found.settings.entry((entry.name, owner)).or_insert(first);
                if let Some(synonym) = entry.synonyms.pop() {
                    ignored.suspends = Some(synonym.name);
                }
            }
        }
        found
    }
}

pub(super) fn ignored_settings(facts: &Facts) -> Vec<Finding> {
    let settings = facts.ignored_settings.settings.iter();
    settings.map(|((name, broker), it)| finding(facts, name, broker.as_deref(), it)).collect()
}

fn finding(facts: &Facts, name: &str, broker: Option<&str>, ignored: &Ignored) -> Finding {
    let (title, entity) = match broker {
        Some(id) => (format!("{name} of broker {id} is ignored"), format!("--entity-name {id}")),
        None => (format!("The cluster-wide {name} is ignored"), "--entity-default".to_owned()),
    };
    let reason = ignored.reason.as_deref().unwrap_or("The broker's log has the reason");
    let reason = reason.trim_end_matches('.');
    let alter = |change: String| {
        facts.command("kafka-configs", &format!("--alter --entity-type brokers {entity} {change}"))
    };

    let Some(topic_setting) = &ignored.suspends else {
        return Finding {
            check: "ignored-setting",
            title,
            evidence: format!("{reason}."),
            advice: "Correct the setting, or delete it:".to_owned(),
            command: alter(format!("--delete-config {}", word(name))),
        };
    };

    let default = topic::synonyms(topic_setting).first().map_or(name, |it| it.name);
    Finding {
        check: "suspended-retention",
        title,
        evidence: format!(
            "{reason}. Deletion by {topic_setting} is suspended in the topics that do not set it, \
             so the disks can fill up."
        ),
        advice: "Set the intended value. Deleting the setting would apply the default, which may \
                 keep fewer records:"
            .to_owned(),
        command: alter(format!("--add-config {}=VALUE", word(default))),
    }
}
