//! Counts the dead-letter records that have not been redriven, by running a redrive preview.
//!
//! Offsets cannot give the number of pending dead letters, because they include transaction markers
//! and redriven records. They only determine when a topic is recounted.

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use headwater_client::Uuid;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_health::words::{duration, things};
use headwater_host::Clients;
use headwater_host::platform::{DeadLetterTopic, Problem, ProblemKind, Subject, SubjectKind};
use headwater_redrive::{Cause, LEDGER_TOPIC, Options};
use headwater_runtime::sync::lock;
use tokio::runtime::Handle;

use crate::clock::now_ms;
use crate::error::Result;
use crate::kafka::{
    Kafka, Offsets, TopicMetadata, is_internal, name_of, offset_in, partitions_of, within_timeout,
};

/// The approximate time limit for counting one dead-letter topic. A refresh that has run for this
/// long starts no further topic.
const READ_TIME: Duration = Duration::from_secs(1);
/// The minimum time before the console recounts a dead-letter topic that already has pending
/// records and has received more.
const RECOUNT_INTERVAL: Duration = Duration::from_secs(30);

/// The summed start and end offsets of a dead-letter topic, and the end of the topic that tracks
/// redrives. A change invalidates the cached dead-letter count.
#[derive(Clone, Copy, PartialEq)]
struct Position {
    start: i64,
    end: i64,
    ledger_end: i64,
}

struct Count {
    position: Position,
    taken: Instant,
    /// The redrive preview; `None` if the dead-letter topic could not be read.
    preview: Option<headwater_redrive::Report>,
}

impl Count {
    /// The failure causes of the topic's dead letters. A record that names no source topic counts
    /// only if something is configured to write dead letters there: Connect adds no headers by
    /// default, whereas a topic's name alone may mislead.
    fn causes(&self, has_writers: bool) -> impl Iterator<Item = &Cause> {
        let causes = self.preview.iter().flat_map(|it| &it.causes);
        causes.filter(move |cause| has_writers || cause.source.is_some())
    }

    fn is_current(&self, position: Position) -> bool {
        let is_recent = self.taken.elapsed() < RECOUNT_INTERVAL;
        let has_only_grown = Position { end: position.end, ..self.position } == position;
        match &self.preview {
            Some(preview) => {
                self.position == position
                    || has_only_grown && is_recent && !preview.causes.is_empty()
            }
            None => is_recent,
        }
    }
}

/// A cache of the dead-letter counts of each dead-letter topic, keyed by topic id.
#[derive(Default)]
pub(crate) struct LetterCounts(Mutex<HashMap<Uuid, Count>>);

fn has_dead_letter_name(topic: &str) -> bool {
    let name = topic.to_ascii_lowercase();
    name.split(['.', '_', '-']).any(|word| {
        word == "dead"
            || word.contains("deadletter")
            || word.ends_with("dlq")
            || word.ends_with("dlt")
    })
}

/// Lists the dead-letter topics: those in `writers`, and those with a conventional dead-letter
/// topic name.
pub(crate) async fn list(
    cache: &LetterCounts,
    clients: &Clients,
    kafka: &Kafka,
    mut writers: BTreeMap<String, Vec<Subject>>,
) -> Result<Vec<DeadLetterTopic>> {
    let mut topics = kafka.metadata(None).await?.topics;
    let ledger = Vec::from_iter(topics.extract_if(.., |topic| name_of(topic) == LEDGER_TOPIC));
    topics.retain(|it| {
        writers.contains_key(name_of(it)) || !is_internal(it) && has_dead_letter_name(name_of(it))
    });
    update_counts(cache, clients, kafka, &topics, &ledger).await;
    let counts = lock(&cache.0);
    let describe = |topic: &TopicMetadata| {
        let count = counts.get(&topic.topic_id);
        let preview = count.and_then(|count| count.preview.as_ref());
        let has_writers = writers.contains_key(name_of(topic));
        let causes = || count.into_iter().flat_map(|count| count.causes(has_writers));
        DeadLetterTopic {
            topic: name_of(topic).to_owned(),
            waiting: preview.map(|_| causes().map(|cause| cause.letters).sum()),
            is_lower_bound: preview.is_some_and(|it| !it.is_complete),
            newest_ms: causes().map(|cause| cause.newest_ms).filter(|time| *time >= 0).max(),
            sources: causes().filter_map(|cause| cause.source.clone()).collect(),
            writers: writers.remove(name_of(topic)).unwrap_or_default(),
        }
    };
    Ok(topics.iter().map(describe).collect())
}

/// Recounts the dead letters of the topics whose cached counts are outdated, oldest count first.
async fn update_counts(
    cache: &LetterCounts,
    clients: &Clients,
    kafka: &Kafka,
    topics: &[TopicMetadata],
    ledger: &[TopicMetadata],
) {
    let (starts, ends, ledger_ends) = tokio::join!(
        kafka.offsets(topics, OffsetSpec::Earliest, IsolationLevel::ReadCommitted),
        kafka.offsets(topics, OffsetSpec::Latest, IsolationLevel::ReadCommitted),
        kafka.offsets(ledger, OffsetSpec::Latest, IsolationLevel::ReadCommitted),
    );

    let sum = |offsets: &Offsets, topic: &TopicMetadata| {
        partitions_of(topic).map(|it| offset_in(offsets, &it)).sum::<Option<i64>>()
    };
    let ledger_end = ledger.first().and_then(|topic| sum(&ledger_ends, topic)).unwrap_or(0);

    let mut outdated = Vec::new();
    {
        let mut counts = lock(&cache.0);
        *counts = topics.iter().filter_map(|topic| counts.remove_entry(&topic.topic_id)).collect();
        for topic in topics {
            let Some((start, end)) = sum(&starts, topic).zip(sum(&ends, topic)) else { continue };
            let position = Position { start, end, ledger_end };
            let count = counts.get(&topic.topic_id);
            if !count.is_some_and(|count| count.is_current(position)) {
                outdated.push((count.map(|count| count.taken), topic, position));
            }
        }
    }

    outdated.sort_by_key(|(taken, ..)| *taken);
    let started = Instant::now();
    for (_, topic, position) in outdated {
        let preview = match position.start == position.end {
            true => Ok(headwater_redrive::Report { is_complete: true, ..Default::default() }),
            false if started.elapsed() < READ_TIME => {
                preview(clients, name_of(topic).to_owned()).await
            }
            false => continue,
        };

        let preview = preview.inspect_err(|error| {
            tracing::warn!(
                topic = name_of(topic),
                error = error.message,
                "cannot count dead letters"
            )
        });
        lock(&cache.0).insert(
            topic.topic_id,
            Count { position, taken: Instant::now(), preview: preview.ok() },
        );
    }
}

async fn preview(clients: &Clients, topic: String) -> Result<headwater_redrive::Report> {
    let clients = clients.config()?;
    let read = move || {
        let mut first_read = None;
        let on_progress = |progress: headwater_redrive::Progress| {
            let is_under_way = (1..progress.total_offsets).contains(&progress.read_offsets);
            match is_under_way && first_read.get_or_insert_with(Instant::now).elapsed() >= READ_TIME
            {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            }
        };
        Handle::current().block_on(within_timeout(headwater_redrive::preview(
            &clients,
            &topic,
            &Options::default(),
            on_progress,
        )))
    };
    tokio::task::spawn_blocking(read).await?
}

pub(crate) fn problem(letters: &DeadLetterTopic) -> Option<Problem> {
    let count = things(letters.waiting.filter(|count| *count > 0)?, "waiting dead letter");
    let bound = if letters.is_lower_bound { "at least " } else { "" };
    let detail = match letters.newest_ms.filter(|_| !letters.is_lower_bound) {
        Some(time) => {
            format!("The newest is {} old.", duration((now_ms() - time).max(0) as f64 / 1_000.0))
        }
        None => "No redrive has sent them back.".to_owned(),
    };
    Some(Problem::new(
        ProblemKind::DeadLetters,
        &SubjectKind::Topic.named(&letters.topic),
        &format!("has {bound}{count}"),
        &detail,
    ))
}
