//! The processing log: a topic with a JSON record for each record that a query could not process,
//! in ksqlDB's layout.
//!
//! Queries never block on the processing log. When its queue is full, new entries are dropped and
//! counted.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, OnceLock};

use headwater_client::admin::NewTopic;
use headwater_client::shared::SharedAdmin;
use headwater_client::{ErrorCode, Record};
use headwater_host::metrics_text::{Kind, Text};
use headwater_host::{CancellationToken, Context, TaskResult};
use headwater_sql::{Catalog, ProcessingError, ProcessingErrorKind, dead_letter_topic};
use serde_json::json;
use tokio::sync::mpsc;

use crate::mutex::lock;

const MAX_QUEUED: usize = 4_096;
const MAX_MESSAGE_CHARS: usize = 1_000;

pub(crate) struct ProcessingLog {
    context: Context,
    pub topic: String,
    /// The topics that persistent queries derive from the processing log, directly or through other
    /// queries.
    derived_topics: Mutex<BTreeSet<String>>,
    queue: OnceLock<mpsc::Sender<String>>,
    errors: AtomicU64,
    dropped: AtomicU64,
}

impl ProcessingLog {
    pub(crate) fn new(context: &Context, service_id: &str) -> ProcessingLog {
        let named = context
            .settings()
            .text("logging.processing.topic.name")
            .filter(|name| !name.is_empty());
        ProcessingLog {
            context: context.clone(),
            topic: named.map_or_else(|| format!("{service_id}ksql_processing_log"), str::to_owned),
            derived_topics: Mutex::default(),
            queue: OnceLock::new(),
            errors: AtomicU64::new(0),
            dropped: AtomicU64::new(0),
        }
    }

    pub(crate) fn update_derived_topics(&self, catalog: &Catalog) {
        let mut derived = BTreeSet::new();
        let mut pending = vec![self.topic.as_str()];
        while let Some(topic) = pending.pop() {
            for query in catalog
                .queries()
                .filter(|it| it.plan.sources().iter().any(|source| source.topic == topic))
            {
                let sink = query.plan.sink.iter().map(|sink| sink.topic.as_str());
                let outputs = sink.chain(dead_letter_topic(&query.properties));
                pending.extend(outputs.filter(|output| derived.insert((*output).to_owned())));
            }
        }
        *lock(&self.derived_topics) = derived;
    }

    /// Whether `topic` is the processing log topic or is derived from it, so that a log entry can
    /// cause a record there.
    pub(crate) fn reaches(&self, topic: &str) -> bool {
        topic == self.topic || lock(&self.derived_topics).contains(topic)
    }

    pub(crate) fn count_error(&self) {
        self.errors.fetch_add(1, Ordering::Relaxed);
    }

    /// Queues an error for the processing log. The first entry creates the log's topic.
    pub(crate) fn write(&self, query_id: &str, error: &ProcessingError) {
        self.count_error();
        let queue = self.queue.get_or_init(|| {
            let (sender, receiver) = mpsc::channel(MAX_QUEUED);
            self.context.spawn("processing-log", |stop| {
                produce(self.context.clone(), self.topic.clone(), receiver, stop)
            });
            sender
        });
        match queue.try_reserve() {
            Ok(permit) => permit.send(entry(query_id, error)),
            Err(_) => _ = self.dropped.fetch_add(1, Ordering::Relaxed),
        }
    }

    pub(crate) fn write_metrics(&self, text: &mut Text) {
        for (name, help, count) in [
            (
                "headwater_sql_processing_errors_total",
                "Records that a query could not process.",
                &self.errors,
            ),
            (
                "headwater_sql_processing_log_dropped_total",
                "Errors that came too fast for the processing log.",
                &self.dropped,
            ),
        ] {
            text.single(name, Kind::Counter, help, count.load(Ordering::Relaxed));
        }
    }
}

fn entry(query_id: &str, error: &ProcessingError) -> String {
    let (code, field) = match error.kind {
        ProcessingErrorKind::Deserialization => (0, "deserializationError"),
        ProcessingErrorKind::Processing => (1, "recordProcessingError"),
        ProcessingErrorKind::Serialization => (3, "serializationError"),
    };
    let message: String = error.message.chars().take(MAX_MESSAGE_CHARS).collect();
    let time_ms = jiff::Timestamp::now().as_millisecond();
    let details = json!({"type": code, field: {"errorMessage": message, "topic": error.topic}});
    json!({
        "logger": format!("processing.{query_id}"),
        "level": "ERROR",
        "time": time_ms,
        "message": details
    })
    .to_string()
}

pub(crate) async fn create_topic(admin: &SharedAdmin, topic: &str) -> headwater_client::Result<()> {
    match admin.create_topic(NewTopic { partitions: Some(1), ..NewTopic::new(topic) }).await {
        Err(error) if !error.is(ErrorCode::TopicAlreadyExists) => Err(error),
        _ => Ok(()),
    }
}

async fn produce(
    context: Context,
    topic: String,
    mut queue: mpsc::Receiver<String>,
    stop: CancellationToken,
) -> TaskResult {
    let producer =
        context.clients().config()?.producer().client_id("headwater-sql-processing-log").build()?;
    let admin = context.clients().admin()?;

    let mut entries = Vec::new();
    let mut exists = false;
    let work = async {
        while queue.recv_many(&mut entries, MAX_QUEUED).await > 0 {
            let written = async {
                if !exists {
                    create_topic(&admin, &topic).await?;
                    exists = true;
                }

                let mut last = None;
                for entry in std::mem::take(&mut entries) {
                    last = Some(producer.enqueue(Record::new(&topic, entry)).await?);
                }
                if let Some(delivery) = last { delivery.await.map(drop) } else { Ok(()) }
            };

            if let Err(error) = written.await {
                tracing::warn!(
                    topic,
                    error = format!("{error:#}"),
                    "cannot write the processing log"
                );
                (entries, exists) = (Vec::new(), false);
            }
        }
    };

    stop.run_until_cancelled(work).await;
    Ok(())
}
