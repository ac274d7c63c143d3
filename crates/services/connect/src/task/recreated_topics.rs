//! Reports a gap if a topic that a connector writes or reads is deleted and created again, or
//! if a topic to which a source writes keys gets more partitions or another format of keys. For a
//! sink, a topic that a restore or a mirror has replaced is a gap too.
//!
//! A source's offsets do not depend on its topics, and the brokers delete a sink's offsets with the
//! topic. So the worker stores the id of each topic, and compares it with the present one.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use headwater_base::Uuid;
use headwater_client::admin::TopicOrigins;
use headwater_client::shared::SharedAdmin;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::gaps::kinds::TOPIC_RECREATED;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use headwater_connector_api::tables::KEYS_MOVED;
use headwater_connector_api::{Context, Plugin};
use tokio::sync::mpsc;
use tokio::task::AbortHandle;
use tokio::time::{sleep, timeout};
use tracing::Instrument as _;

use super::{Attempt, deleted_rows};
use crate::clients::connect_error;
use crate::converters::{self, Part};
use crate::settings::Mode;
use crate::store::topic_ids::KnownTopic;
use crate::worker::Worker;

const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// The least time between two checks, and the interval while an id is still to be stored.
const SHORT_INTERVAL: Duration = Duration::from_millis(500);

pub(super) const COMPARE_DESTINATION: &str = "The destination may lack records, or keep some that \
    the topic no longer has. Compare it with the topic, or empty it and reset the connector's \
    offsets.";

/// A topic, and whether the task writes records to it whose keys determine their partitions.
type Usage = (Arc<str>, bool);

/// Checks a task's topics in the background until it is dropped.
pub(super) struct TopicWatch {
    used: HashSet<Usage>,
    /// The channel needs no bound, because it gets each topic at most twice.
    new_topics: mpsc::UnboundedSender<Usage>,
    checker: Option<AbortHandle>,
    has_new_partitions: Arc<AtomicBool>,
}

impl TopicWatch {
    pub(super) fn start(attempt: &Attempt<'_>) -> Result<Self> {
        let worker = &attempt.task.worker;
        let (new_topics, receiver) = mpsc::unbounded_channel();
        let mut watch = Self {
            used: HashSet::new(),
            new_topics,
            checker: None,
            has_new_partitions: Arc::default(),
        };

        // A command's worker has no way to acknowledge a gap, and a mirror checks its own topics.
        if worker.config.mode == Mode::Embedded {
            return Ok(watch);
        }

        let plugin = attempt.connector.plugin;
        let keys = converters::create(&worker.config, attempt.connector.properties(), Part::Key)?;
        let checker = Checker {
            key_format: keys.format(),
            worker: Arc::clone(worker),
            admin: attempt.topic_admin()?,
            context: attempt.task.status.context.clone(),
            plugin,
            used: BTreeMap::new(),
            table_topics: deleted_rows::table_topics(attempt.connector.properties()),
            has_new_partitions: Arc::clone(&watch.has_new_partitions),
        };
        watch.checker = Some(tokio::spawn(checker.run(receiver).in_current_span()).abort_handle());
        Ok(watch)
    }

    /// Fails with a retriable error if the task's producer may not know all partitions. It would
    /// otherwise move keys minutes later, when their gap has been repaired.
    pub(super) fn require_known_partitions(&self) -> Result<()> {
        match self.has_new_partitions.load(Ordering::SeqCst) {
            true => {
                Err(ConnectError::retriable("A topic has new partitions, so the task restarts."))
            }
            false => Ok(()),
        }
    }

    pub(super) fn note(&mut self, topic: &Arc<str>) {
        self.note_usage((Arc::clone(topic), false));
    }

    /// Notes a topic with records that are written to the partitions of their keys.
    pub(super) fn note_keyed(&mut self, topic: &Arc<str>) {
        self.note_usage((Arc::clone(topic), true));
    }

    fn note_usage(&mut self, usage: Usage) {
        if self.checker.is_some() && self.used.insert(usage.clone()) {
            // The checker ends only when this watch is dropped.
            let _ = self.new_topics.send(usage);
        }
    }
}

impl Drop for TopicWatch {
    fn drop(&mut self) {
        self.checker.iter().for_each(AbortHandle::abort);
    }
}

/// Reports that `topic` now has the id `new_id`, unless its gap already says so. A sink learns of
/// one recreation from each partition and from the [`TopicWatch`].
pub(super) fn report(context: &Context, plugin: Plugin, topic: &str, new_id: Uuid) {
    let (consequence, remedy, repair) = match plugin {
        Plugin::Source(source) => (
            "It lacks the records that the connector wrote before.",
            "To write all data again, stop the connector and reset its offsets.",
            source.tables().map_or(Repair::Manual, |_| Repair::Verification),
        ),
        Plugin::Sink(_) => (
            "Any records of the old topic that the connector had not read are lost.",
            COMPARE_DESTINATION,
            Repair::Manual,
        ),
    };

    let cause = format!("The topic {topic} was recreated. {consequence}");
    let gap = Gap::new(GapSubject::Topic(topic.to_owned()), TOPIC_RECREATED, cause)
        .at(format_args!("topic id {new_id}"))
        .with_remedy(remedy)
        .repaired_by(repair);

    if is_new(&gap, context) {
        context.report_gap(gap);
    }
}

/// Reports that a sink now reads a copy of `topic`. Its offsets were copied too, so nothing tells
/// how far it had read the original.
fn report_restored(context: &Context, topic: &str, new_id: Uuid) {
    let cause = format!(
        "The topic {topic} was restored or mirrored, and the connector may have read records that \
         the copy lacks."
    );
    let gap = Gap::new(GapSubject::Topic(topic.to_owned()), kinds::TOPIC_RESTORED, cause)
        .at(format_args!("topic id {new_id}"))
        .with_remedy(
            "If the copy is complete, as after a switch-over, acknowledge this gap. Otherwise \
             compare the destination with the topic, or empty it and reset the connector's offsets.",
        );

    if is_new(&gap, context) {
        context.report_gap(gap);
    }
}

/// The topics of which `topic` is an exact copy. Without DESCRIBE_CONFIGS a copy counts as a
/// recreated topic, as it does for a consumer.
pub(super) async fn origins_of(
    admin: &SharedAdmin,
    topic: &str,
) -> headwater_client::Result<TopicOrigins> {
    let settings = match admin.topic_config(topic).await {
        Err(error) if error.retriable() => return Err(error),
        settings => settings.unwrap_or_default(),
    };
    let setting = settings.into_iter().find(|entry| entry.name == TopicOrigins::SETTING);
    Ok(TopicOrigins::parse(&setting.and_then(|it| it.value).unwrap_or_default()))
}

pub(super) fn is_copy_of(origins: &TopicOrigins, id: Uuid) -> bool {
    origins.nearest() == Some(id) || origins.end_offset(id, 0).is_some()
}

pub(super) fn is_new(gap: &Gap, context: &Context) -> bool {
    let id = gap.id();
    !context.gaps().iter().any(|it| it.id == id && it.gap.position == gap.position)
}

/// The gap of a topic whose keys may now be written to other partitions; `None` if they are not.
fn keys_moved(
    topic: &str,
    earlier: &KnownTopic,
    now: &KnownTopic,
    has_tables: bool,
) -> Option<Gap> {
    let (partitions, id) = (now.partitions?, &now.topic_id);
    let (change, position) = match (&earlier.key_format, &now.key_format) {
        (Some(old), Some(new)) if old != new => (
            format!("gets its keys from {new} instead of {old}"),
            format!("{new} with {partitions} partitions of topic id {id}"),
        ),
        _ if earlier.partitions? < partitions => {
            ("has more partitions".to_owned(), format!("{partitions} partitions of topic id {id}"))
        }
        _ => return None,
    };

    let cause = format!(
        "The topic {topic} {change}, so a key's new records can be in another partition than its \
         earlier ones. A consumer with a backlog can apply them in the wrong order."
    );
    let gap = Gap::new(GapSubject::Topic(topic.to_owned()), KEYS_MOVED, cause).at(position);

    Some(match has_tables {
        true => gap
            .with_remedy("Its repair waits until the sinks have passed the earlier records.")
            .repaired_by(Repair::Verification),
        false => gap.with_remedy(
            "If a consumer had a backlog, or reads the topic from its start, let it catch up and \
             compare its data with the source.",
        ),
    })
}

struct Checker {
    worker: Arc<Worker>,
    admin: SharedAdmin,
    context: Context,
    plugin: Plugin,
    key_format: String,
    /// The topics that the task has used since it started, and whether each has had keys.
    used: BTreeMap<String, bool>,
    table_topics: BTreeSet<String>,
    has_new_partitions: Arc<AtomicBool>,
}

impl Checker {
    async fn run(mut self, mut new_topics: mpsc::UnboundedReceiver<Usage>) {
        loop {
            // The task itself reports an outage of the brokers.
            let is_settled = self.check().await.unwrap_or_else(|error| {
                tracing::debug!(%error, "cannot check the ids of the task's topics");
                true
            });

            sleep(SHORT_INTERVAL).await;
            if is_settled && let Ok(Some(usage)) = timeout(CHECK_INTERVAL, new_topics.recv()).await
            {
                self.add(usage);
            }
            while let Ok(usage) = new_topics.try_recv() {
                self.add(usage);
            }
        }
    }

    fn add(&mut self, (topic, has_keys): Usage) {
        *self.used.entry(topic.to_string()).or_default() |= has_keys;
    }

    /// Compares and stores the ids. Returns false if one is still to be stored.
    async fn check(&self) -> Result<bool> {
        let connector = self.context.connector_name();
        let known = self.worker.offsets.known_topics(connector).await?;

        // The first task also checks the topics that have no new records at present.
        let mut names = BTreeSet::from_iter(self.used.keys().cloned());
        names.extend(known.keys().filter(|_| self.context.task_id() == 0).cloned());
        if names.is_empty() {
            return Ok(true);
        }

        let present = self.present_ids(Vec::from_iter(names)).await?;
        let tables = self.table_topics.iter().filter(|name| present.contains_key(*name));
        let starts = deleted_rows::start_offsets(&self.admin, tables).await?;
        let mut changed = BTreeMap::new();
        let offsets_topic_id = self.offsets_topic_id().await?;
        let has_tables = matches!(self.plugin, Plugin::Source(it) if it.tables().is_some());
        for (name, (id, partitions)) in &present {
            let earlier = known.get(name);
            let has_keys = has_tables
                || self.used.get(name) == Some(&true)
                || earlier.is_some_and(|it| it.partitions.is_some());
            let same_topic = earlier.filter(|it| it.topic_id == id.to_string());
            let known_start = same_topic.and_then(|it| it.start_offset);
            let topic = KnownTopic {
                topic_id: id.to_string(),
                offsets_topic_id: offsets_topic_id.clone(),
                partitions: has_keys.then_some(*partitions),
                key_format: has_keys.then(|| self.key_format.clone()),
                start_offset: starts.get(name).copied().filter(|it| *it > 0).max(known_start),
            };
            if earlier == Some(&topic) {
                continue;
            }

            if let Some(start) = topic.start_offset.filter(|it| Some(*it) > known_start)
                && (same_topic.is_some() || earlier.is_none())
                && let gap = deleted_rows::gap(name, &topic.topic_id, start)
                && is_new(&gap, &self.context)
            {
                self.context.report_gap(gap);
            }

            if let Some(earlier) = earlier
                && matches!(self.plugin, Plugin::Sink(_))
                && earlier.topic_id != topic.topic_id
            {
                if earlier.offsets_topic_id != offsets_topic_id
                    || self.is_copy(name, earlier).await?
                {
                    report_restored(&self.context, name, *id);
                    changed.insert(name.clone(), topic);
                    continue;
                }
                // The sink may no longer subscribe to the topic.
                if !self.used.contains_key(name) {
                    continue;
                }
            }

            let earlier = earlier.filter(|it| it.offsets_topic_id == offsets_topic_id);
            if let Some(earlier) = earlier.filter(|it| it.topic_id == topic.topic_id) {
                // A broker with older metadata can still report the earlier number.
                if topic.partitions < earlier.partitions {
                    continue;
                }

                let gap = keys_moved(name, earlier, &topic, has_tables);
                if let Some(gap) = gap.filter(|gap| is_new(gap, &self.context)) {
                    let has_grown = topic.partitions > earlier.partitions;
                    self.has_new_partitions.fetch_or(has_grown, Ordering::SeqCst);
                    self.context.report_gap(gap);
                }
            } else if earlier.is_some() {
                report(&self.context, self.plugin, name, *id);
            }
            changed.insert(name.clone(), topic);
        }

        // The old id is the only evidence of a gap until the task has stored it.
        if !self.context.gap_ledger().unstored().is_empty() {
            return Ok(changed.is_empty());
        }
        self.worker.offsets.add_known_topics(connector, &changed).await?;
        Ok(self.used.keys().all(|name| known.contains_key(name) || present.contains_key(name)))
    }

    /// The ids and partition counts of those of the topics that exist. Brokers before Kafka 2.8 have
    /// only the zero id.
    async fn present_ids(&self, names: Vec<String>) -> Result<BTreeMap<String, (Uuid, usize)>> {
        let described =
            self.admin.run(async move |admin| admin.describe_topics(&names).await).await;
        let described = described.map_err(connect_error)?.map_err(connect_error)?;
        let existing = described.into_iter().filter_map(|(name, it)| Some((name, it.ok()?)));
        Ok(existing.map(|(name, it)| (name, (it.id, it.partitions.len()))).collect())
    }

    async fn offsets_topic_id(&self) -> Result<String> {
        Ok(match self.worker.offsets.topic() {
            "" => String::new(),
            name => {
                self.worker.admin.describe_topic(name).await.map_err(connect_error)?.id.to_string()
            }
        })
    }

    /// Whether `topic` is an exact copy of the earlier topic, in which a sink's offsets stay valid.
    async fn is_copy(&self, topic: &str, earlier: &KnownTopic) -> Result<bool> {
        let Ok(id) = earlier.topic_id.parse() else { return Ok(false) };
        Ok(is_copy_of(&origins_of(&self.admin, topic).await.map_err(connect_error)?, id))
    }
}
