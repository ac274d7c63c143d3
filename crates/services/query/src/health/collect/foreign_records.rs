//! Finds the records that another producer has written to the topic of a view.
//!
//! A view writes only in transactions, and the coordinators know the transactional id of each
//! producer id. The view's own state is right, so only SHOW VIEWS and the reports start a search,
//! and each continues where the last one has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, TopicOrigins, TransactionFilter};
use headwater_client::consumer::ResetPolicy;
use headwater_sql::{Collection, PersistentQuery, TopicState};
use tokio::time::timeout;

use super::{Collector, topics};
use crate::catalog::State;
use crate::failure::Result;
use crate::health::facts::TopicDamage;
use crate::mutex::lock;
use crate::persistent::is_exactly_once;
use crate::server::Server;
use crate::topics::offsets::ranges;
use crate::topics::topic_settings::TopicSettings;

/// A longer search continues in the background.
const SEARCH_WAIT: Duration = Duration::from_millis(700);
/// A search that has not ended by then leaves the rest to the next one.
const MAX_SEARCH_TIME: Duration = Duration::from_secs(60);
const POLL_TIMEOUT: Duration = Duration::from_millis(20);
const MAX_REMEMBERED_WRITERS: usize = 1_000;

/// By the application of a view's query.
pub(super) type Searches = Mutex<BTreeMap<String, Arc<RecordSearch>>>;

#[derive(Default)]
pub(super) struct RecordSearch {
    /// A running search holds the lock.
    progress: Arc<tokio::sync::Mutex<SearchProgress>>,
    /// The partition and the offset of the first record of another producer.
    found: OnceLock<(i32, i64)>,
}

#[derive(Default)]
struct SearchProgress {
    /// The id of the topic that is searched.
    topic_id: String,
    /// The offset at which each partition's search continues.
    positions: Vec<i64>,
    /// The partitions of a copied topic in which the view's own records have not begun yet.
    copied: BTreeSet<usize>,
    /// The writers of recent transactions, by their producer ids.
    writers: BTreeMap<i64, RecordWriter>,
}

/// Who has written a record of a view's topic.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RecordWriter {
    Own,
    Foreign,
    /// No coordinator lists the producer id. A view's own ids expire and are replaced too.
    Unknown,
}

impl Collector<'_> {
    pub(super) async fn foreign_record(&self, view: &Collection) -> Option<TopicDamage> {
        let (server, state) = (self.server, self.scope.state);
        let Collection { name, topic, .. } = view;
        let query = state.catalog.materializer(name).filter(|query| {
            view.is_view
                && query.replacement.is_none()
                && query.exactly_once
                && is_exactly_once(server, query)
        })?;

        let search = search_of(&self.memory.record_searches, state, query);
        if search.found.get().is_none()
            && let Ok(mut progress) = Arc::clone(&search.progress).try_lock_owned()
        {
            let (server, search) = (Arc::clone(server), Arc::clone(&search));
            let (topic, original) = (topic.clone(), query.topics.get(topic)?.clone());

            let task = tokio::spawn(async move {
                let reading = read_on(&server, &topic, &original, &mut progress);
                if let Ok(Ok(Some(place))) = timeout(MAX_SEARCH_TIME, reading).await {
                    search.found.get_or_init(|| place);
                }
            });
            drop(timeout(SEARCH_WAIT, task).await);
        }

        let (partition, offset) = search.found.get()?;
        let description = format!(
            "The topic {topic} of {name} has a record of another producer, at offset {offset} of \
             partition {partition}, so its consumers and sinks can have wrong rows."
        );
        Some(TopicDamage { description, remedy: topics::view_remedy(name) })
    }
}

fn search_of(searches: &Searches, state: &State, query: &PersistentQuery) -> Arc<RecordSearch> {
    let application = state.application(&query.id);
    let mut searches = lock(searches);
    if !searches.contains_key(&application) {
        searches
            .retain(|key, _| state.catalog.queries().any(|it| state.application(&it.id) == *key));
    }
    Arc::clone(searches.entry(application).or_default())
}

/// Where the search of a topic begins, which was `original` when the view got it; `None` while a
/// restore or a mirror is filling it.
async fn start_of(
    server: &Server,
    (topic, topic_id): (&str, String),
    original: &TopicState,
) -> Result<Option<SearchProgress>> {
    let positions = original.end_offsets.clone();
    let mut start = SearchProgress { topic_id, positions, ..SearchProgress::default() };
    if start.topic_id == original.id {
        return Ok(Some(start));
    }

    // A copy has the producer ids of another cluster, or no transactions. Only a restore or a mirror
    // notes where it ends.
    let settings = TopicSettings::read(server, topic).await?;
    let origins =
        TopicOrigins::parse(settings.as_ref().map_or("", |it| it.get(TopicOrigins::SETTING)));
    for (partition, position) in start.positions.iter_mut().enumerate() {
        let end = origins.nearest().and_then(|id| origins.end_offset(id, partition as i32));
        if origins.nearest().is_some() && end.is_none() {
            return Ok(None);
        }
        *position = end.unwrap_or(0);
        start.copied.extend(end.is_none().then_some(partition));
    }
    Ok(Some(start))
}

/// Reads the topic up to its present end, and advances `progress`.
async fn read_on(
    server: &Server,
    topic: &str,
    original: &TopicState,
    progress: &mut SearchProgress,
) -> Result<Option<(i32, i64)>> {
    let admin = server.context.clients().admin()?;
    let topic_id = admin.describe_topic(topic).await?.id.to_string();
    if progress.topic_id != topic_id {
        let Some(start) = start_of(server, (topic, topic_id), original).await? else {
            return Ok(None);
        };
        *progress = start;
    }

    let SearchProgress { positions, copied, writers, .. } = progress;
    let partitions = ranges(&admin, topic).await?.into_iter().zip(positions).enumerate();
    let mut unread = Vec::from_iter(partitions);
    unread.retain(|(_, (range, position))| range.start.max(**position) < range.end);
    if unread.is_empty() {
        return Ok(None);
    }

    let builder = server.context.clients().config()?.consumer().client_id("headwater-sql");
    let builder = builder.isolation(IsolationLevel::ReadCommitted).start_at(ResetPolicy::Earliest);
    let builder = builder.set("allow.auto.create.topics", false).set("fetch.max.wait.ms", 20);
    let mut consumer = builder.build()?;

    for (index, (range, position)) in unread {
        consumer.assign(vec![range.partition.clone()]).await?;
        consumer.seek(&range.partition, range.start.max(*position)).await?;

        while *position < range.end {
            // The first offset of each run of one transactional producer's records, or of others.
            let batch = consumer.poll_batch(POLL_TIMEOUT).await?;
            let mut runs = Vec::from_iter(batch.records().map(|record| {
                let info = record.batch_info();
                (record.offset(), info.is_transactional.then_some(info.producer_id))
            }));
            runs.dedup_by_key(|(_, producer_id)| *producer_id);

            for (offset, producer_id) in runs {
                let writer = match producer_id {
                    Some(producer_id) => writer_of(server, producer_id, writers).await?,
                    None => RecordWriter::Foreign,
                };
                if writer == RecordWriter::Own {
                    copied.remove(&index);
                } else if writer == RecordWriter::Foreign && !copied.contains(&index) {
                    return Ok(Some((range.partition.partition.0, offset)));
                }
                *position = offset;
            }
            *position = consumer.position(&range.partition).await?;
        }
    }
    Ok(None)
}

/// The transactional ids of a view's threads and of its replacements begin with the service's prefix.
async fn writer_of(
    server: &Server,
    producer_id: i64,
    known: &mut BTreeMap<i64, RecordWriter>,
) -> Result<RecordWriter> {
    if let Some(writer) = known.get(&producer_id) {
        return Ok(*writer);
    }

    let filter = TransactionFilter { producer_ids: vec![producer_id], ..Default::default() };
    let admin = server.context.clients().admin()?;
    let listed = admin.run(async move |admin| admin.list_transactions(&filter).await).await??;
    let writer = match listed.first() {
        Some(it) if it.transactional_id.starts_with(&server.name("")) => RecordWriter::Own,
        Some(_) => RecordWriter::Foreign,
        None => RecordWriter::Unknown,
    };

    if known.len() >= MAX_REMEMBERED_WRITERS {
        known.pop_first();
    }
    known.insert(producer_id, writer);
    Ok(writer)
}
