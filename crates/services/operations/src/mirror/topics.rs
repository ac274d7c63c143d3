//! Finds the topics to mirror, creates their copies, and copies their settings.

use std::collections::BTreeMap;

use headwater_client::admin::{
    IsolationLevel, NewPartitions, NewTopic, OffsetSpec, TopicDescription, TopicOrigins,
};
use headwater_client::{Admin, ErrorCode, Uuid};
use headwater_health::unknown::Unknown;

use super::schemas::SchemaMerge;
use super::{COPY_AGAIN, Clusters, Mirror};
use crate::backup::{manifest, settings};
use crate::error::{Error, Result, all};
use crate::exact;
use crate::inventory::{Inventory, Survey, TopicSettings, offsets, partition};
use crate::registry::SCHEMAS_TOPIC;

#[derive(Default)]
pub(super) struct MirroredTopic {
    pub source_id: Uuid,
    /// The topic id in the target cluster; zero until the copy exists.
    pub copy_id: Uuid,
    pub partition_count: usize,
    /// The partition count of the target cluster's topic with this name, whether or not it is a
    /// mirror.
    pub target_partition_count: usize,
    /// The leader of each partition in the source and in the target, when they were last described.
    pub source_leaders: BTreeMap<i32, Option<i32>>,
    pub target_leaders: BTreeMap<i32, Option<i32>>,
    /// The topic's name and settings in the source cluster.
    pub saved: manifest::Topic,
    /// The ids of the topics from which the mirror topic was copied, as stored in its
    /// configuration.
    pub origins: TopicOrigins,
    pub is_promoted: bool,
    /// Why mirroring of this topic has stopped. The failure persists until the source or target
    /// topic is recreated.
    pub failure: Option<String>,
    pub refused_settings: Vec<String>,
    has_current_settings: bool,
    /// The id of a conflicting topic in the target cluster: one with the same name that holds
    /// records that were not mirrored.
    occupied_id: Option<Uuid>,
}

impl MirroredTopic {
    pub(super) fn is_copying(&self) -> bool {
        self.failure.is_none() && !self.is_promoted && !self.copy_id.is_zero()
    }

    /// Whether a switchover has ever promoted this mirror topic to a normal topic, which records
    /// its end offsets at that time.
    pub(super) fn has_promotion_offsets(&self) -> bool {
        self.origins.end_offset(self.source_id, 0).is_some()
    }

    fn stop(&mut self, cause: &str) {
        self.failure = Some(format!("Topic {} is not mirrored: {cause}", self.saved.name));
    }
}

/// A topic's description and its settings; the settings are `None` if the user may not read them.
type Described = (TopicDescription, Option<TopicSettings>);

fn leaders(topic: &TopicDescription) -> BTreeMap<i32, Option<i32>> {
    topic.partitions.iter().map(|it| (it.index, it.leader)).collect()
}

/// The selected topics of a cluster, and the names of the others.
async fn describe(
    admin: &Admin,
    is_selected: &dyn Fn(&str) -> bool,
) -> Result<(BTreeMap<String, Described>, Vec<String>)> {
    let names = admin.list_topics(false).await?.into_iter().map(|it| it.name);
    let (selected, others): (Vec<_>, _) =
        names.partition(|name| !name.starts_with("__") && is_selected(name));
    let mut topics = BTreeMap::new();
    if !selected.is_empty() {
        let mut settings = TopicSettings::of_readable(admin, &selected, None).await?;
        for (name, described) in admin.describe_topics(&selected).await? {
            topics.insert(name.clone(), (described?, settings.remove(&name)));
        }
    }
    Ok((topics, others))
}

/// Warns of mirrored topics that are less durable than their source topics, because they use the
/// target cluster's default replication factor or `min.insync.replicas`.
fn durability_notes(
    sources: &BTreeMap<String, Described>,
    targets: &BTreeMap<String, Described>,
) -> Vec<String> {
    let replicas =
        |topic: &TopicDescription| topic.partitions.iter().map(|it| it.replicas.len()).min();

    let mut differences = BTreeMap::<String, Vec<&str>>::new();
    for (name, (source, settings)) in sources {
        let Some((target, target_settings)) = targets.get(name) else { continue };

        // Compare `min.insync.replicas` only if it is inherited from the brokers, because a
        // topic-level value is copied.
        let inherited =
            settings.as_ref().filter(|it| !it.overridden.contains("min.insync.replicas"));
        let min_in_sync = inherited
            .map(TopicSettings::min_in_sync)
            .zip(target_settings.as_ref().map(TopicSettings::min_in_sync));
        let compared = [
            ("The replication factor", replicas(source).zip(replicas(target))),
            ("min.insync.replicas", min_in_sync),
        ];
        for (subject, values) in compared {
            if let Some((original, copy)) = values.filter(|(original, copy)| original > copy) {
                let difference =
                    format!("{subject} is {original} in the source and {copy} in the target");
                differences.entry(difference).or_default().push(name.as_str());
            }
        }
    }

    differences
        .into_iter()
        .map(|(difference, names)| format!("{difference} for {}.", names.join(", ")))
        .collect()
}

/// Checks why `_schemas` is missing from a cluster's topic list. Fails if the topic exists but is
/// protected from this user. Returns a warning if the user lacks DESCRIBE permission on it.
async fn check_unlisted_schemas(admin: &Admin, cluster: &str) -> Result<Option<String>> {
    match admin.describe_topics(&[SCHEMAS_TOPIC.to_owned()]).await?.pop() {
        // No authorized operations means that `_schemas` is protected: the user may see only its
        // replicas and settings.
        Some((_, Ok(topic))) if topic.authorized_operations == 0 => Err(Error::Refused(format!(
            "{SCHEMAS_TOPIC} is protected in the {cluster}, so an ACL on * does not cover it. Give \
             the user an ACL that names it, or leave it out with --set \
             topics.exclude={SCHEMAS_TOPIC}."
        ))),
        Some((_, Err(error))) if error.is(ErrorCode::TopicAuthorizationFailed) => {
            Ok(Some(format!(
                "No schemas are mirrored, because the user lacks DESCRIBE on {SCHEMAS_TOPIC} in \
                 the {cluster}."
            )))
        }
        _ => Ok(None),
    }
}

impl Mirror<'_> {
    /// Reads the topics of both clusters, and changes neither.
    pub(super) async fn read_topics(&mut self) -> Result<()> {
        // A deposed leader of the source would hide its successor's records from a switch-over.
        self.clusters.source.confirm_brokers().await?;
        self.clusters.target.confirm_brokers().await?;

        let (sources, mut omitted) =
            describe(&self.clusters.source, self.options.has_topic).await?;
        let (mut targets, _) = describe(&self.clusters.target, self.options.has_topic).await?;
        let schemas_note =
            match [&sources, &targets].map(|topics| topics.contains_key(SCHEMAS_TOPIC)) {
                [false, _] if (self.options.has_topic)(SCHEMAS_TOPIC) => {
                    check_unlisted_schemas(&self.clusters.source, "source").await?
                }
                [true, false] => check_unlisted_schemas(&self.clusters.target, "target").await?,
                _ => None,
            };
        let durability = durability_notes(&sources, &targets);

        self.topics.retain(|name, _| sources.contains_key(name));
        // Drop the partitions of vanished source topics now, so that none is left without an entry
        // in `topics` if a request below fails.
        self.partitions.retain(|name, _| sources.contains_key(&name.topic));

        let mut schema_topic_ids = None;
        for (name, source) in sources {
            let mut topic = self.compare(&name, source, targets.remove(&name)).await?;
            if name == SCHEMAS_TOPIC
                && let Some(target_id) = self.merges_into(&topic).await?
            {
                schema_topic_ids = Some([topic.source_id, target_id]);
                self.topics.remove(&name);
                self.partitions.retain(|it, _| it.topic != name);
                continue;
            }

            let identity = |it: &MirroredTopic| (it.source_id, it.copy_id, it.is_promoted);
            let known = self
                .topics
                .remove(&name)
                .filter(|it| identity(it) == identity(&topic) && !it.copy_id.is_zero());
            for index in 0..topic.partition_count as i32 {
                let mirrored = self.partitions.entry(partition(&name, index)).or_default();
                if known.is_none() {
                    mirrored.checkpoint = None;
                }
            }
            if let Some(known) = known {
                topic.failure = topic.failure.or(known.failure);
                topic.refused_settings = known.refused_settings;
                topic.has_current_settings = known.has_current_settings
                    && known.saved.settings == topic.saved.settings
                    && known.saved.inherited_settings == topic.saved.inherited_settings;
            }
            self.topics.insert(name, topic);
        }

        self.partitions.retain(|name, _| {
            self.topics
                .get(&name.topic)
                .is_some_and(|it| (name.partition.0 as usize) < it.partition_count)
        });

        targets.retain(|_, (_, settings)| settings.as_ref().is_some_and(TopicSettings::is_marked));
        self.notes = targets
            .keys()
            .map(|name| format!("The source has no topic {name}, so its copy is not promoted."))
            .chain(schemas_note)
            .chain(durability)
            .collect();
        if !omitted.is_empty() {
            omitted.sort();
            self.notes.insert(format!("These topics are not mirrored: {}.", omitted.join(", ")));
        }
        self.omitted_topics = omitted;
        if self.hidden_topics.is_none() {
            self.hidden_topics = Some(Vec::from_iter(self.hidden_topics_note().await));
        }
        self.notes.extend(self.hidden_topics.iter().flatten().cloned());

        match schema_topic_ids {
            Some(ids) => self.schemas.get_or_insert_default().refresh(&self.clusters, ids).await?,
            None => self.schemas = None,
        }
        self.notes.extend(self.schemas.as_ref().and_then(SchemaMerge::note));
        Ok(())
    }

    /// The id of the target's schemas topic, if the source's schemas are merged into it: it has its
    /// own records, or the source has added some since its promotion.
    async fn merges_into(&self, topic: &MirroredTopic) -> Result<Option<Uuid>> {
        let promoted_at =
            topic.origins.end_offset(topic.source_id, 0).filter(|_| topic.is_promoted);
        let Some(promoted_at) = promoted_at else { return Ok(topic.occupied_id) };

        let name = partition(SCHEMAS_TOPIC, 0);
        let [source, _] = self.clusters.logs(&name, topic);
        let end = source.list_offset(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
        Ok((end > promoted_at).then_some(topic.copy_id))
    }

    /// Reports the selected topics that the source's user may not describe. A listing omits them,
    /// but the brokers' log directories show them.
    async fn hidden_topics_note(&self) -> Option<String> {
        let Survey { mut protected, unknown, .. } =
            match Inventory::survey(&self.clusters.source).await {
                Ok(survey) => survey,
                Err(error) => {
                    return Some(format!(
                        "Topics that the source's user may not describe cannot be reported: {error}"
                    ));
                }
            };

        for it in unknown {
            if let Unknown::HiddenTopics(names) = it {
                protected.extend(names);
            }
        }
        protected.retain(|name| !name.starts_with("__") && (self.options.has_topic)(name));
        (!protected.is_empty()).then(|| {
            format!(
                "These topics are not mirrored, because the source's user lacks DESCRIBE: {}.",
                protected.join(", ")
            )
        })
    }

    async fn compare(
        &self,
        name: &str,
        (source, settings): Described,
        target: Option<Described>,
    ) -> Result<MirroredTopic> {
        let mut topic = MirroredTopic {
            source_id: source.id,
            partition_count: source.partitions.len(),
            source_leaders: leaders(&source),
            saved: manifest::Topic { name: name.to_owned(), ..manifest::Topic::default() },
            ..MirroredTopic::default()
        };
        match settings {
            Some(settings) => settings::save(&settings, &mut topic.saved),
            None => topic.stop("the user lacks DESCRIBE_CONFIGS in the source."),
        }

        let Some((target, settings)) = target else { return Ok(topic) };
        // Detect the same cluster by topic id, not by cluster id: many clusters are formatted with
        // the id from an example.
        if target.id == source.id {
            return Err(Error::Refused(format!(
                "The source and the target are the same cluster: {name} has the same topic id in \
                 both."
            )));
        }
        let Some(settings) = settings else {
            topic.stop("the user lacks DESCRIBE_CONFIGS in the target.");
            return Ok(topic);
        };

        topic.target_partition_count = target.partitions.len();
        topic.target_leaders = leaders(&target);
        topic.origins = exact::origins(&settings.values);
        if topic.origins.nearest() == Some(source.id) {
            topic.copy_id = target.id;
            topic.is_promoted = !settings.is_marked();
        } else if let Some(id) = topic.origins.nearest().filter(|_| settings.is_marked()) {
            topic.stop(&format!(
                "it was recreated in the source, or the copy has another source: its origin is \
                 {id}. {COPY_AGAIN}"
            ));
        } else {
            let partitions =
                Vec::from_iter(target.partitions.iter().map(|it| partition(name, it.index)));
            let ends = offsets(
                &self.clusters.target,
                &partitions,
                OffsetSpec::Latest,
                IsolationLevel::ReadUncommitted,
            )
            .await?;
            if ends.values().any(|end| end.offset > 0) {
                topic.occupied_id = Some(target.id);
                topic.stop(&format!(
                    "the target has its own records. Delete the topic there, or leave it out with \
                     --set topics.exclude={name}."
                ));
            }
        }

        if topic.failure.is_none()
            && !topic.is_promoted
            && topic.target_partition_count > topic.partition_count
        {
            topic.stop(&format!(
                "it has more partitions in the target, so keys would move. {COPY_AGAIN}"
            ));
        }
        Ok(topic)
    }

    /// Ensures that each mirrored topic exists in the target cluster, with the source topic's
    /// partitions and settings.
    pub(super) async fn update_topics(&mut self) -> Result<()> {
        self.read_topics().await?;
        self.create_copies().await?;
        for topic in
            self.topics.values_mut().filter(|it| it.is_copying() && !it.has_current_settings)
        {
            let saved = [settings::while_mirrored(&topic.saved)];
            topic.refused_settings = settings::restore(&self.clusters.target, &saved).await?;
            topic.has_current_settings = true;
        }
        Ok(())
    }

    async fn create_copies(&mut self) -> Result<()> {
        let Clusters { runtime, target, .. } = &self.clusters;
        let incomplete = self.topics.iter().filter(|(_, it)| {
            it.failure.is_none()
                && !it.is_promoted
                && (it.copy_id.is_zero() || it.target_partition_count < it.partition_count)
        });
        let names = Vec::from_iter(incomplete.map(|(name, _)| name.clone()));
        if names.is_empty() {
            return Ok(());
        }

        if let Some(obstacle) = exact::obstacle(target, &names).await? {
            return Err(Error::Refused(format!(
                "The target cannot keep the source's offsets: {obstacle}."
            )));
        }

        let mut created = Vec::new();
        let mut refused = BTreeMap::new();
        let stopped_broker = exact::stopped_broker(target).await?;
        for name in names {
            if let Some(cause) =
                stopped_broker.as_ref().filter(|_| self.topics[&name].copy_id.is_zero())
            {
                refused.insert(name, format!("a copy, because {cause}."));
                continue;
            }
            match self.create_copy(&name).await {
                Err(Error::Refused(cause)) => refused.extend([(name, cause)]),
                outcome => {
                    created.push(outcome.map(|()| (name.clone(), self.topics[&name].source_id))?)
                }
            }
        }

        exact::mark(runtime, target, &created).await?;
        self.read_topics().await?;

        for (name, cause) in refused {
            if let Some(topic) = self.topics.get_mut(&name) {
                topic.stop(&format!("the target cannot create {cause}"));
            }
        }
        Ok(())
    }

    async fn create_copy(&self, name: &str) -> Result<()> {
        let target = &self.clusters.target;
        let topic = &self.topics[name];
        let total = topic.partition_count as i32;
        if topic.target_partition_count == 0 {
            let new = NewTopic {
                partitions: Some(total),
                replication_factor: self.options.replication_factor,
                configs: vec![(exact::MARK.to_owned(), Some(true.to_string()))],
                ..NewTopic::new(name)
            };
            all(target.create_topics(vec![new], false).await?)?;
        } else if topic.target_partition_count < topic.partition_count {
            let more = NewPartitions { topic: name.to_owned(), total, assignments: None };
            let mut outcomes = target.create_partitions(vec![more], false).await?;
            // Ignore INVALID_PARTITIONS: the partitions may already exist, if the topic was
            // described by a broker with stale metadata.
            outcomes.retain(|(_, it)| {
                !it.as_ref().is_err_and(|error| error.is(ErrorCode::InvalidPartitions))
            });
            all(outcomes)?;
        }
        Ok(())
    }
}
