//! Compares and restores the settings of topics and groups.

use std::collections::BTreeSet;

use headwater_base::config::delete_protection;
use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, ConfigResource, ResourceType};

use super::comparison::{Comparison, StateKind, StatePlan};
use crate::backup::cluster_state::group_settings;
use crate::backup::history::TopicState;
use crate::backup::manifest::{Settings, Topic};
use crate::backup::settings::{self, is_tiering_setting, set};
use crate::error::{Error, Result};
use crate::exact::is_copy_setting;
use crate::inventory::{REMOTE_STORAGE, TopicSettings};

type Changes = Vec<(ConfigResource, Vec<AlterConfig>)>;

impl Comparison<'_> {
    /// Returns the changes. Those of topics come first, because a group's dead-letter topic must
    /// already accept dead letters.
    pub(super) async fn settings(&self, plan: &mut StatePlan) -> Result<Changes> {
        let mut all = self.topic_settings(plan).await?;

        let groups = Vec::from_iter(self.groups());
        let mut present = group_settings(self.admin, &groups).await?;
        for id in &groups {
            let mut current = present.remove(id).unwrap_or_default();
            let mut changes = Vec::new();
            for (name, value) in self.cluster.group_settings.get(id).into_iter().flatten() {
                let own = current.remove(name);
                if own.as_ref() != Some(value) {
                    plan.add(
                        StateKind::Settings,
                        format!("Group {id}, {name}"),
                        own.as_ref(),
                        Some(value),
                    );
                    changes.push(set(name, value));
                }
            }

            // A run does not record whether its user could read the settings of groups.
            plan.notes.extend(current.iter().map(|(name, value)| {
                format!("Group {id} keeps {name}={value}, which the backup lacks.")
            }));
            if !changes.is_empty() {
                all.push((ConfigResource::new(ResourceType::Group, id), changes));
            }
        }
        Ok(all)
    }

    async fn topic_settings(&self, plan: &mut StatePlan) -> Result<Changes> {
        let defaults = settings::defaults(self.admin).await?;
        let is_selected = |name: &String| self.is_whole() || self.options.topics.contains(name);

        let mut all = Changes::new();
        for (topic, live) in self.live.iter().filter(|(name, _)| is_selected(name)) {
            let (saved, live) = (&self.saved[topic].state, &live.settings);
            if saved.settings.is_empty() && saved.inherited_settings.is_empty() {
                self.leave_out(topic, "has no saved settings", plan);
                continue;
            }

            plan.notes.extend(changed_defaults(saved, live));

            let mut changes = topic_changes(saved, live, &defaults);
            if live.is_tiered() && changes.iter().any(|it| it.name == REMOTE_STORAGE) {
                changes.retain(|it| !is_tiering_setting(&it.name));
                plan.notes.insert(format!(
                    "Topic {topic} stays tiered, because disabling that deletes its remote records."
                ));
            }
            if changes.is_empty() {
                continue;
            }

            for AlterConfig { name, value, .. } in &changes {
                let current = live.values.get(name);
                plan.add(
                    StateKind::Settings,
                    format!("Topic {topic}, {name}"),
                    current,
                    value.as_ref(),
                );

                let restored =
                    value.as_ref().or(defaults.get(name)).or(saved.inherited_settings.get(name));
                if let Some((current, restored)) = current.zip(restored)
                    && keeps_fewer_records(name, current, restored)
                {
                    plan.notes.insert(format!(
                        "With {name}={restored}, the brokers can delete records that {topic} has \
                         now."
                    ));
                }
            }

            let change = (ConfigResource::new(ResourceType::Topic, topic), changes);
            let refusal = alter(self.admin, change.clone(), true).await.err();
            plan.blockers.extend(refusal.map(|error| format!("The cluster refuses {error}")));
            all.push(change);
        }
        Ok(all)
    }
}

/// The changes that give a topic its saved overrides. `defaults` is empty if the user may not create
/// topics.
fn topic_changes(
    saved: &TopicState,
    live: &TopicSettings,
    defaults: &Settings,
) -> Vec<AlterConfig> {
    // This omits what a backup never has, such as the throttles of a reassignment.
    let mut current = Topic::default();
    settings::save(live, &mut current);

    // An override of a value that was inherited is deleted, unless it is needed for that value, as
    // after a restore into a cluster with other defaults.
    let inherited = saved.inherited_settings.iter().filter(|(name, value)| {
        let Some(own) = current.settings.get(*name) else { return false };
        defaults.get(*name).map_or(own == *value, |default| default != *value)
    });
    let mut wanted = saved.settings.clone();
    wanted.extend(inherited.map(|(name, value)| (name.clone(), value.clone())));

    // Only an explicit `false` lifts a deletion protection.
    if settings::is_protected(&current.settings) {
        let name = delete_protection::SETTING;
        wanted.entry(name.to_owned()).or_insert_with(|| current.settings[name].clone());
    }

    let names = BTreeSet::from_iter(wanted.keys().chain(current.settings.keys()));
    names
        .into_iter()
        .filter(|name| !is_copy_setting(name) && wanted.get(*name) != current.settings.get(*name))
        .map(|name| match wanted.get(name) {
            Some(value) => set(name, value),
            None => settings::reset(name.clone()),
        })
        .collect()
}

/// Describes the values that a topic still inherits, but that have changed since the run.
fn changed_defaults(saved: &TopicState, live: &TopicSettings) -> impl Iterator<Item = String> {
    saved.inherited_settings.iter().filter_map(|(name, then)| {
        let now = live.values.get(name).filter(|_| !live.overridden.contains(name))?;
        (now != then).then(|| {
            format!("Topics keep inheriting {name}={now} from the brokers. The backup has {then}.")
        })
    })
}

fn keeps_fewer_records(name: &str, current: &str, restored: &str) -> bool {
    // A negative limit is unlimited.
    let limit = |text: &str| text.parse().unwrap_or(u64::MAX);
    match name {
        "retention.ms" | "retention.bytes" | "delete.retention.ms" | "min.compaction.lag.ms" => {
            limit(restored) < limit(current)
        }
        "cleanup.policy" => restored.split(',').any(|policy| !current.contains(policy.trim())),
        _ => false,
    }
}

pub(super) async fn apply(admin: &Admin, changes: Changes) -> Result<()> {
    for change in changes {
        alter(admin, change, false).await?;
    }
    Ok(())
}

async fn alter(
    admin: &Admin,
    change: (ConfigResource, Vec<AlterConfig>),
    validate_only: bool,
) -> Result<()> {
    match admin.incremental_alter_configs(vec![change], validate_only).await.pop() {
        Some((resource, Err(error))) => {
            Err(Error::about(format!("the settings of {}", resource.name), &error))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_inherited_value_does_not_become_an_override() {
        let retention = |value: &str| Settings::from([("retention.ms".into(), value.into())]);
        let saved = TopicState {
            settings: Settings::new(),
            inherited_settings: retention("7"),
            partitions: Vec::new(),
        };

        for (value, is_own, default, expected) in [
            ("9", false, Some("9"), vec![]),
            ("1", true, Some("7"), vec![None]),
            ("1", true, None, vec![None]),
            ("1", true, Some("3"), vec![Some("7")]),
            ("7", true, None, vec![]),
        ] {
            let values = retention(value);
            let overridden = values.keys().filter(|_| is_own).cloned().collect();
            let live = TopicSettings { values, overridden };

            let changes = topic_changes(&saved, &live, &default.map(retention).unwrap_or_default());
            let found = Vec::from_iter(changes.iter().map(|it| it.value.as_deref()));
            assert_eq!(found, expected, "{value}, {default:?}");
            assert_eq!(changed_defaults(&saved, &live).count(), usize::from(!is_own));
        }
    }
}
