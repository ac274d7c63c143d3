//! Updates the topics and topic settings in a backup's manifest from the cluster.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::acl::AclResourceType;
use headwater_base::config::protection::{self, PROTECT_SHARED_NAMES, shared_names};
use headwater_base::config::remote::{METADATA_TOPIC, is_system_topic};
use headwater_client::admin::TopicDescription;
use headwater_client::{Admin, ErrorCode};
use headwater_health::unknown::Unknown;
use headwater_redrive::LEDGER_TOPIC;

use super::manifest::{Partition, Topic};
use super::save::Run;
use super::{SERVICE_TOPICS, settings};
use crate::broker_lists;
use crate::error::{Error, Result};
use crate::groups::MARKER_GROUP;
use crate::inventory::{Inventory, Survey, TopicSettings, partition};
use crate::planner::groups::internal_user;
use crate::registry::SCHEMAS_TOPIC;

const PROTECTED_TOPICS: &str = "headwater.acl.protected.topics";
/// The prefix of the default names of the state topics of Connect and SQL.
pub(super) const SERVICE_PREFIX: &str = "_headwater-";

/// The topics that a backup run copies, and those that it must skip.
#[derive(Default)]
pub(super) struct Listing {
    topics: BTreeMap<String, TopicDescription>,
    /// The topics that the backup skips although they may still exist, each with the reason why it
    /// cannot be copied.
    skipped: BTreeMap<String, String>,
    /// Messages that the topic listing may be incomplete. They are reported as failures of the
    /// backup.
    unlisted: Vec<String>,
}

impl Listing {
    pub(super) fn has_same_partitions(&self, other: &Self) -> bool {
        let shape = |topic: &TopicDescription| (topic.id, topic.partitions.len());
        self.topics.values().map(shape).eq(other.topics.values().map(shape))
    }

    /// Whether no topic of `earlier` has been deleted or recreated.
    pub(super) fn has_all_topics(&self, earlier: &Self) -> bool {
        let remains = |(name, topic): (&String, &TopicDescription)| {
            self.topics.get(name).is_some_and(|it| it.id == topic.id)
        };
        earlier.topics.iter().all(remains)
    }
}

/// Lists the topics whose restore is unfinished. They have only some of their records, and
/// temporary settings instead of their original ones.
pub async fn being_restored(admin: &Admin) -> Result<BTreeSet<String>> {
    // A restore marks its unfinished topics with offsets in a special group. Check that this group
    // exists first, because requesting its offsets could create the offsets topic. A ListGroups
    // failure is reported when the backup reads group offsets.
    if admin
        .list_groups(&[], &[])
        .await
        .unwrap_or_default()
        .iter()
        .all(|it| it.group_id != MARKER_GROUP)
    {
        return Ok(BTreeSet::new());
    }
    Ok(admin
        .list_group_offsets(MARKER_GROUP, None, false)
        .await?
        .into_iter()
        .map(|(name, _)| name.topic)
        .collect())
}

/// Reads the names and prefixes of the protected topics from the brokers' settings. They include
/// services' state topics that have non-default names.
async fn protected_topics(
    admin: &Admin,
) -> std::result::Result<Vec<String>, headwater_client::Error> {
    let settings = [PROTECTED_TOPICS, protection::SERVICE_TOPICS, PROTECT_SHARED_NAMES];
    let mut lists = broker_lists::read(admin, &settings).await?;

    let flag = lists.remove(PROTECT_SHARED_NAMES).unwrap_or_default();
    let has_shared = flag.iter().any(|it| it.eq_ignore_ascii_case("true"));
    let shared = if has_shared { shared_names(AclResourceType::Topic) } else { &[] };

    let listed = lists.into_values().flatten();
    let entries = BTreeSet::from_iter(listed.chain(shared.iter().map(|it| (*it).to_owned())));
    Ok(Vec::from_iter(entries))
}

/// Adds the topics that the cluster's configuration lists as protected to `names` and `prefixes`.
/// Returns a warning for each protected name prefix that the user may not describe, because the
/// backup may then miss topics.
async fn add_protected(
    admin: &Admin,
    names: &mut BTreeSet<String>,
    prefixes: &mut Vec<String>,
) -> Result<Vec<String>> {
    let entries = match protected_topics(admin).await {
        Ok(entries) => entries,
        Err(error) => {
            return Ok(vec![format!(
                "Topics may be missing, because {PROTECTED_TOPICS} could not be read: {error}"
            )]);
        }
    };

    let mut messages = Vec::new();
    for entry in entries {
        let Some(prefix) = entry.strip_suffix('*') else {
            names.insert(entry);
            continue;
        };
        prefixes.push(prefix.to_owned());

        // Test for DESCRIBE permission on the protected prefix by describing it as a topic name: a
        // prefixed ACL that matches it also matches every topic with that prefix.
        let described = admin.describe_topics(&[prefix.to_owned()]).await?;
        if described
            .iter()
            .any(|(_, it)| it.as_ref().is_err_and(|it| it.is(ErrorCode::TopicAuthorizationFailed)))
        {
            messages.push(format!(
                "Topics may be missing, because the user lacks DESCRIBE on the protected prefix \
                 {prefix}."
            ));
        }
    }
    Ok(messages)
}

/// Finds the existing topics that the user cannot list, in the brokers' log directories. Returns
/// `None` unless every broker reports all of its directories.
async fn unlisted_topics(admin: &Admin) -> Option<UnlistedTopics> {
    let Survey { inventory, protected, unknown } = Inventory::survey(admin).await.ok()?;
    let has_fenced_broker = !inventory.view.those(|it| !it.is_up && it.broker.is_some()).is_empty();
    // An offline directory lists no replicas.
    let has_offline_directory = inventory
        .directories
        .values()
        .flatten()
        .any(|it| !it.takes_replicas && it.replicas.is_empty());
    if has_fenced_broker || has_offline_directory {
        return None;
    }

    match unknown.as_slice() {
        [] => Some(UnlistedTopics { protected, hidden: Vec::new() }),
        [Unknown::HiddenTopics(hidden)] => {
            Some(UnlistedTopics { protected, hidden: hidden.clone() })
        }
        _ => None,
    }
}

struct UnlistedTopics {
    /// The protected topics that the user may describe only by name.
    protected: Vec<String>,
    /// The topics that the user may not describe at all.
    hidden: Vec<String>,
}

impl Run<'_> {
    /// Adds the topics of the services to `names`, so that the backup reports those that the user
    /// may not read. Returns a listing that has only the findings about unlisted topics.
    async fn add_service_topics(&self, names: &mut BTreeSet<String>) -> Result<Listing> {
        let mut expected = BTreeSet::from_iter(
            SERVICE_TOPICS.into_iter().chain([SCHEMAS_TOPIC, LEDGER_TOPIC]).map(str::to_owned),
        );
        let mut prefixes = vec![SERVICE_PREFIX.to_owned()];
        let mut listing = Listing::default();
        if self.only.is_empty() {
            listing.unlisted = add_protected(self.admin, &mut expected, &mut prefixes).await?;
        }

        // A broker denies access to a name whether or not the topic exists. The log directories
        // show which topics the backup really lacks.
        if !listing.unlisted.is_empty()
            && let Some(UnlistedTopics { protected, hidden }) = unlisted_topics(self.admin).await
        {
            let of_services = hidden.into_iter().filter(|name| {
                expected.contains(name) || prefixes.iter().any(|it| name.starts_with(it.as_str()))
            });
            expected = protected
                .into_iter()
                .chain(of_services)
                .filter(|name| self.is_wanted(name))
                .collect();
            if expected.is_empty() {
                listing.unlisted.clear();
            }
        }

        names.extend(expected);
        Ok(listing)
    }

    /// Returns a message if a full backup lacks topics that the user may not describe, other than
    /// those that `listing` reports.
    pub(super) async fn hidden_topics(&self, listing: &Listing) -> Option<String> {
        if !self.only.is_empty() {
            return None;
        }

        // While a broker is down, the others still show the topics that they store.
        let unknown = Inventory::survey(self.admin).await.ok()?.unknown;
        let mut hidden = unknown.into_iter().find_map(|it| match it {
            Unknown::HiddenTopics(names) => Some(names),
            _ => None,
        })?;

        hidden.retain(|name| {
            self.is_wanted(name) && !is_system_topic(name) && !listing.skipped.contains_key(name)
        });
        (!hidden.is_empty())
            .then(|| format!("The backup omits topics, because {}.", Unknown::HiddenTopics(hidden)))
    }

    /// Notes the changelog and repartition topics that a backup of selected topics lacks, although it
    /// has the offsets of their groups. A restore cannot know of them.
    pub(super) async fn note_omitted_state(&mut self) {
        if self.only.is_empty() {
            return;
        }

        let topics = &self.manifest.topics;
        let partitions = self.current.values().flat_map(|index| &topics[*index].partitions);
        let groups = BTreeMap::from_iter(partitions.flat_map(Partition::groups));
        // The run has just listed the topics, and a failure now must not discard what it has copied.
        for listed in self.admin.list_topics(false).await.unwrap_or_default() {
            let name = &listed.name;
            if let Some(group) = internal_user(name, &groups)
                && topics.iter().all(|it| it.name != *name || it.missing_since_ms.is_some())
            {
                self.notes.insert(format!(
                    "The backup has offsets of group {}, but not its state in {name}. To restore \
                     the application in another cluster, add --topic {name}.",
                    group.id
                ));
            }
        }
    }

    fn is_wanted(&self, name: &String) -> bool {
        // Do not back up coordinator or tiered storage topics: their producer ids, topic ids and
        // offsets are cluster-specific.
        (self.only.is_empty() || self.only.contains(name))
            && !name.starts_with("__headwater")
            && name != METADATA_TOPIC
    }

    pub(super) async fn list_topics(&self) -> Result<Listing> {
        // Each round begins here, and must not read topics or groups from a broker that is cut off.
        self.admin.confirm_brokers().await?;

        let mut names = BTreeSet::from_iter(
            self.admin.list_topics(false).await?.into_iter().map(|topic| topic.name),
        );
        let is_known = |name: &String| {
            names.contains(name) || self.manifest.topics.iter().any(|it| it.name == *name)
        };
        if let Some(name) = self.only.iter().find(|name| !(is_known(name) && self.is_wanted(name)))
        {
            return Err(Error::Refused(format!(
                "There is no topic {name} that can be backed up. `headwater topics` lists them."
            )));
        }

        let listed = names.clone();
        // Also describe previously backed-up topics by name. A listing omits unauthorized topics,
        // which would then appear to be deleted.
        names.extend(
            self.manifest
                .topics
                .iter()
                .filter(|it| it.missing_since_ms.is_none())
                .map(|it| it.name.clone()),
        );
        let mut listing = self.add_service_topics(&mut names).await?;
        names.retain(|name| self.is_wanted(name));

        let restoring = being_restored(self.admin).await?;
        for (name, described) in self.admin.describe_topics(&Vec::from_iter(names)).await? {
            match described {
                Ok(_) if restoring.contains(&name) => listing.skipped.extend([(
                    name,
                    format!(
                        "its restore has not ended. Repeat the restore. If it is complete or \
                         abandoned, check the topic's retention and cleanup.policy, and run \
                         `headwater groups delete {MARKER_GROUP}`."
                    ),
                )]),
                // Skip a protected topic as unauthorized if the user may see only its replicas and
                // settings.
                Ok(topic) if topic.authorized_operations == 0 && !listed.contains(&name) => {
                    let error =
                        headwater_client::Error::api(ErrorCode::TopicAuthorizationFailed, None);
                    listing.skipped.extend([(name, error.to_string())]);
                }
                Ok(topic) => listing.topics.extend([(name, topic)]),
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {}
                Err(error) => listing.skipped.extend([(name, error.to_string())]),
            }
        }
        Ok(listing)
    }

    /// Updates the topics and partitions to back up from a new topic listing.
    pub(super) async fn update_topics(&mut self, listing: &Listing) -> Result<()> {
        self.failures.extend(
            listing
                .skipped
                .iter()
                .map(|(name, cause)| format!("Topic {name} was not copied: {cause}")),
        );
        self.failures.extend(listing.unlisted.iter().cloned());
        self.find_current(listing);

        let names = Vec::from_iter(listing.topics.keys().cloned());
        let settings = TopicSettings::of_readable(self.admin, &names, None).await?;

        self.partitions.clear();
        for (name, description) in &listing.topics {
            let topics = &mut self.manifest.topics;
            let index = *self.current.entry(name.clone()).or_insert_with(|| {
                topics.push(Topic {
                    name: name.clone(),
                    id: description.id.to_string(),
                    ..Topic::default()
                });
                topics.len() - 1
            });
            let topic = &mut topics[index];
            topic.last_seen_ms = self.manifest.time_ms;
            // Use the smallest replica count, because a partition under reassignment has both its
            // old and its new replicas.
            topic.replication_factor =
                description.partitions.iter().map(|it| it.replicas.len()).min().unwrap_or(1);
            topic.partitions.resize_with(
                description.partitions.len().max(topic.partitions.len()),
                Partition::default,
            );

            match settings.get(name) {
                Some(settings) => settings::save(settings, topic),
                None => self.failures.extend([format!(
                    "The settings of {name} were not copied: the user needs DESCRIBE_CONFIGS."
                )]),
            }
            for it in &description.partitions {
                let name = partition(name, it.index);
                match it.leader {
                    Some(_) => self.partitions.extend([(name, description.id)]),
                    None => {
                        self.failures.extend([format!("{name} was not copied: it is offline.")])
                    }
                }
            }
        }

        Ok(())
    }

    /// Matches the cluster's current topics to their entries in the backup manifest. Entries whose
    /// topic no longer exists are marked as deleted.
    fn find_current(&mut self, listing: &Listing) {
        self.current.clear();
        // Search the manifest backward, because the last entry with a topic id is that topic's
        // current version.
        for index in (0..self.manifest.topics.len()).rev() {
            let name = self.manifest.topics[index].name.clone();
            if !self.is_wanted(&name) || listing.skipped.contains_key(&name) {
                continue;
            }
            let topic = &mut self.manifest.topics[index];
            let found = listing.topics.get(&name);
            if found.is_some_and(|found| found.id.to_string() == topic.id)
                && !self.current.contains_key(&name)
            {
                topic.missing_since_ms = None;
                self.current.insert(name, index);
            } else if topic.missing_since_ms.is_none() {
                topic.missing_since_ms = Some(self.manifest.time_ms);
                let fate = if found.is_some() {
                    "was deleted and created again"
                } else {
                    "no longer exists"
                };
                self.notes.insert(format!("{name} {fate}. The backup keeps its earlier records."));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::Uuid;

    use super::*;

    fn listing(topics: &[(&str, u64)]) -> Listing {
        let topic = |(name, id): &(&str, u64)| {
            let id = Uuid::from_random(*id, *id);
            ((*name).to_owned(), TopicDescription { id, ..TopicDescription::default() })
        };
        Listing { topics: topics.iter().map(topic).collect(), ..Listing::default() }
    }

    #[test]
    fn a_recreated_topic_counts_as_deleted() {
        let earlier = listing(&[("a", 1), ("b", 2)]);

        assert!(listing(&[("a", 1), ("b", 2), ("c", 3)]).has_all_topics(&earlier));
        assert!(!listing(&[("a", 1)]).has_all_topics(&earlier));
        assert!(!listing(&[("a", 1), ("b", 3)]).has_all_topics(&earlier));
    }
}
