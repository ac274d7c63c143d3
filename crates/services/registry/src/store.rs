//! The Schema Registry's storage: builds the registry's state by consuming the schemas topic, and
//! writes changes to that topic.

use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, PoisonError, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use headwater_client::shared::{ConsumerRecord, ExclusiveWriter, LogEntry, TopicLog};
use headwater_client::{Error, ErrorKind, Result};
use headwater_host::Context;
use headwater_subjects::{Record, Registry};
use tokio::sync::{Mutex, MutexGuard};
use tokio::time::Instant;

/// The timeout for one read or write operation on the schemas topic. It is shorter than the HTTP
/// request timeout, so that the error response can name the cause.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a request waits to read the schemas topic to its end before it uses the cached state,
/// so that reads keep working while the brokers are down.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the registry reuses its transactional writer before fencing other writers again.
/// Fencing must be renewed because it lasts only while the brokers remember the transactional id
/// and producer id, by default for days.
const FENCE_LIFETIME: Duration = Duration::from_secs(600);
/// The approximate size of the record batches passed to the loader thread at startup. At most
/// `LOAD_QUEUE` batches are queued.
const LOAD_BATCH_BYTES: usize = 256 << 10;
const LOAD_QUEUE: usize = 16;

/// The state that is updated for each record of the schemas topic.
struct ReplayState {
    state: RwLock<Arc<Registry>>,
    /// The offset of the last record that was skipped.
    skipped: AtomicI64,
}

/// Applies the schemas topic's records on a separate thread while the Kafka client reads the next
/// ones. This nearly halves the registry's startup time.
struct Loader {
    batch: Vec<ConsumerRecord>,
    batch_bytes: usize,
    batches: SyncSender<Vec<ConsumerRecord>>,
    thread: JoinHandle<()>,
}

impl Loader {
    /// Starts the thread that applies the schemas topic's records at startup; `None` if it cannot
    /// be spawned.
    fn start(applied: Arc<ReplayState>) -> Option<Self> {
        let (batches, received) = sync_channel::<Vec<ConsumerRecord>>(LOAD_QUEUE);
        let apply_all =
            move || received.into_iter().flatten().for_each(|record| applied.apply(record));
        let thread =
            std::thread::Builder::new().name("registry-load".to_owned()).spawn(apply_all).ok()?;
        Some(Self { batch: Vec::new(), batch_bytes: 0, batches, thread })
    }

    fn push(&mut self, record: ConsumerRecord) {
        self.batch_bytes += size_of::<ConsumerRecord>() + record.value.as_ref().map_or(0, Vec::len);
        self.batch.push(record);
        if self.batch_bytes >= LOAD_BATCH_BYTES {
            self.batch_bytes = 0;
            // Ignore a send error: it means that the loader thread has panicked, which `finish`
            // reports.
            let _ = self.batches.send(std::mem::take(&mut self.batch));
        }
    }

    /// Waits until the loader thread has applied all records. Returns false if the thread panicked.
    fn finish(self) -> bool {
        let _ = self.batches.send(self.batch);
        drop(self.batches);
        self.thread.join().is_ok()
    }
}

impl ReplayState {
    fn apply(&self, record: ConsumerRecord) {
        let mut state = self.state.write().unwrap_or_else(PoisonError::into_inner);
        let key = record.key.as_deref().unwrap_or_default();
        if let Err(error) =
            Arc::make_mut(&mut state).apply_owned(key, record.value, record.timestamp)
        {
            self.skipped.store(record.offset, Ordering::Release);
            tracing::warn!(
                topic = &*record.topic,
                offset = record.offset,
                reason = error.to_string(),
                "skipping a record of the schemas topic"
            );
        }
    }
}

pub(crate) struct Store {
    log: TopicLog,
    applied: Arc<ReplayState>,
    transactional_id: String,
    /// The writer of the schemas topic, with the time at which it fenced earlier writers.
    writer: Mutex<Option<(ExclusiveWriter, Instant)>>,
    /// Until this time, requests use the cached state without catching up with the schemas topic,
    /// because the last refresh timed out.
    refresh_paused_until: std::sync::Mutex<Instant>,
    /// Whether the schemas topic was deleted and recreated, which invalidates the registry state
    /// loaded from it.
    is_obsolete: AtomicBool,
}

impl Store {
    /// Opens the registry's store by reading the schemas topic to its end. A missing topic counts
    /// as empty, and the first write creates it.
    pub(crate) async fn open(context: &Context) -> Result<Self> {
        let settings = context.settings();
        let level = settings
            .text("schema.compatibility.level")
            .and_then(|name| name.parse().ok())
            .unwrap_or_default();
        let applied = Arc::new(ReplayState {
            state: RwLock::new(Arc::new(Registry::new(level))),
            skipped: AtomicI64::new(-1),
        });

        let topic = settings.text("kafkastore.topic").unwrap_or_default();
        let mut builder = context
            .clients()
            .config()?
            .topic_log(topic)
            .client_id(crate::election::CLIENT_ID)
            .timeout(STEP_TIMEOUT);
        if let Ok(replicas @ 1..) =
            i16::try_from(settings.integer("kafkastore.topic.replication.factor"))
        {
            builder = builder.replication_factor(replicas);
        }

        let loader = Arc::new(std::sync::Mutex::new(Loader::start(Arc::clone(&applied))));
        let follower = Arc::clone(&applied);
        let loading = Arc::clone(&loader);
        let apply = move |record| match &mut *loading.lock().unwrap_or_else(PoisonError::into_inner)
        {
            Some(loader) => loader.push(record),
            None => follower.apply(record),
        };
        let log = builder.open_lazily(apply).await?;

        // Hold the lock while the initial load of the schemas topic finishes, so that newly
        // consumed records are applied after the loaded ones.
        let finish = move || {
            let mut slot = loader.lock().unwrap_or_else(PoisonError::into_inner);
            slot.take().is_none_or(Loader::finish)
        };
        if !tokio::task::spawn_blocking(finish).await.unwrap_or(false) {
            return Err(Error::new(
                ErrorKind::IllegalState,
                format!("cannot apply the records of topic {topic}"),
            ));
        }

        let state = Arc::clone(&applied.state.read().unwrap_or_else(PoisonError::into_inner));
        tokio::task::spawn_blocking(move || state.index_guids());

        let transactional_id = format!("headwater-registry-{topic}");
        Ok(Self {
            log,
            applied,
            transactional_id,
            writer: Mutex::new(None),
            refresh_paused_until: Instant::now().into(),
            is_obsolete: AtomicBool::new(false),
        })
    }

    /// A snapshot of the registry's state. Every change creates a new `Arc`, so comparing pointers
    /// detects changes.
    pub(crate) fn snapshot(&self) -> Arc<Registry> {
        Arc::clone(&self.applied.state.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn is_obsolete(&self) -> bool {
        self.is_obsolete.load(Ordering::Acquire)
    }

    /// Reads the schemas topic to its end, and returns whether that has succeeded in time. The state
    /// then includes all acknowledged writes.
    pub(crate) async fn refresh(&self) -> bool {
        let paused_until =
            || self.refresh_paused_until.lock().unwrap_or_else(PoisonError::into_inner);
        if Instant::now() < *paused_until() {
            return false;
        }

        let Ok(outcome) = tokio::time::timeout(REFRESH_TIMEOUT, self.log.read_to_end()).await
        else {
            *paused_until() = Instant::now() + REFRESH_TIMEOUT;
            return false;
        };
        outcome.inspect_err(|error| self.note(error)).is_ok()
    }

    /// The state after [`Store::refresh`], which is the cached one if the brokers do not respond.
    pub(crate) async fn refreshed(&self) -> Arc<Registry> {
        self.refresh().await;
        self.snapshot()
    }

    fn note(&self, error: &Error) {
        if matches!(error.kind(), ErrorKind::IllegalState) {
            self.is_obsolete.store(true, Ordering::Release);
        }
    }

    /// Creates a writer that fences all earlier ones. It retries if another instance fences it
    /// first, which is safe because its first record is a NOOP.
    async fn fence(&self) -> Result<ExclusiveWriter> {
        let deadline = Instant::now() + STEP_TIMEOUT;
        loop {
            match self.log.exclusive_writer(&self.transactional_id, entry(Record::noop())).await {
                Err(error) if error.is_fenced() && Instant::now() < deadline => {}
                outcome => return outcome,
            }
        }
    }

    /// Takes the write lock for the schemas topic, and fences other writers unless that was done
    /// recently. The local state then includes all earlier writes.
    pub(crate) async fn lock(&self) -> Result<WriteLock<'_>> {
        let mut slot = self.writer.lock().await;
        let (writer, fenced_at) =
            match slot.take().filter(|(_, fenced_at)| fenced_at.elapsed() < FENCE_LIFETIME) {
                Some(current) => current,
                None => (self.fence().await.inspect_err(|error| self.note(error))?, Instant::now()),
            };
        *slot = Some((writer, fenced_at));
        Ok(WriteLock { store: self, slot })
    }
}

pub(crate) struct WriteLock<'a> {
    store: &'a Store,
    slot: MutexGuard<'a, Option<(ExclusiveWriter, Instant)>>,
}

impl WriteLock<'_> {
    /// Appends the records atomically and reads them back. False means that they did not take
    /// effect because another writer came first.
    pub(crate) async fn append(mut self, records: Vec<Record>) -> Result<bool> {
        // Take the topic writer out of its slot, and put it back only after a successful write.
        // After an error or a cancellation, the write's outcome is unknown until a new writer
        // fences this one.
        let (mut writer, fenced_at) = self.slot.take().expect("`lock` has made a writer");
        match writer.write_all(records.into_iter().map(entry)).await {
            Ok(base_offset) => {
                *self.slot = Some((writer, fenced_at));
                // Report a write conflict if any of these records was skipped when read back from
                // the schemas topic. A former leader that runs another registry implementation is
                // not fenced, so it may have written the same schema id first.
                Ok(self.store.applied.skipped.load(Ordering::Acquire) < base_offset)
            }
            Err(error) if error.is_fenced() && !error.may_have_been_written() => Ok(false),
            Err(error) => {
                self.store.note(&error);
                Err(error)
            }
        }
    }
}

fn entry(record: Record) -> LogEntry {
    match record.value {
        Some(value) => LogEntry::put(record.key, value),
        None => LogEntry::delete(record.key),
    }
}
