//! The producer of `headwater produce`, and what it needs to know of its topic.

use std::cell::RefCell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::poll_immediate;
use headwater_base::key_versions;
use headwater_client::admin::NewTopic;
use headwater_client::config::{ClientConfig, Properties};
use headwater_client::{Admin, Error, ErrorCode, ErrorKind, Producer, Record, Runtime};
use headwater_records::Codec;
use headwater_runtime::Tick;
use headwater_tools::diagnosis::Topics;
use headwater_topic_profile::{KeyPlacer, SAMPLE_TIMEOUT};

use crate::failure::Failure;
use crate::remote::admin::READ_ALL;
use crate::remote::ownership::{OwnerLookup, Ownership, refusal};
use crate::remote::servers::ServerOption;
use crate::remote::topic::{self, TopicSettings};
use crate::remote::watch::Watch;

/// The default of `max.request.size`.
const DEFAULT_REQUEST_BYTES: usize = 1 << 20;
/// The default of `buffer.memory`, which must hold the largest record.
const DEFAULT_BUFFER_MEMORY: usize = 32 << 20;
/// An upper bound of the bytes that a batch adds to the key and the value of its only record.
const BATCH_OVERHEAD_BYTES: usize = 128;
const REQUEST_SIZE_KEY: &str = "max.request.size";
const COMPRESSION_KEY: &str = "compression.type";
/// The largest record of a compressed copy. It is also the default limit of a request.
const MAX_UNCOMPRESSED_BYTES: usize = 100 << 20;
/// How long a partition count is used to choose partitions.
const MAX_COUNT_AGE: Duration = Duration::from_secs(5);
/// How long a broker may take to learn of a new topic.
const PROPAGATION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the first record waits for the settings that show whether its topic has an owner.
const OWNER_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// A producer that fails fast if records cannot be written, and accepts records as large as the
/// topic allows.
pub struct Writer<'a> {
    runtime: Runtime,
    given: Properties,
    pub topic: &'a str,
    producer: Producer,
    watch: Watch,
    failures: Rc<RefCell<Vec<Error>>>,
    /// The number of records that were passed to [`Self::send`].
    pub lines: u64,
    /// 0 until a record names its partition.
    partition_count: i32,
    counted_at: Tick,
    /// What the messages call a record: a line, unless the input has none.
    unit: &'static str,
    has_created_topic: bool,
    /// The settings that a new topic gets after its records.
    deferred_settings: Vec<(String, Option<String>)>,
}

impl<'a> Writer<'a> {
    pub fn new(runtime: Runtime, given: Properties, topic: &'a str) -> Result<Self, Failure> {
        let producer = Producer::from_properties(&runtime, &given)?;
        let watch = Watch::new(&runtime, &given, Topics::Named(vec![topic.to_owned()]))?
            .of_producer(&producer);
        Ok(Self {
            counted_at: runtime.now(),
            runtime,
            given,
            topic,
            producer,
            watch,
            failures: Rc::default(),
            lines: 0,
            partition_count: 0,
            unit: "line",
            has_created_topic: false,
            deferred_settings: Vec::new(),
        })
    }

    /// Makes the messages count records instead of lines.
    pub fn of_records(self) -> Self {
        Self { unit: "record", ..self }
    }

    /// Runs `work` under the watchdog. Its large future is boxed, because it would otherwise be a
    /// part of those that are created and copied for each record.
    fn watched<T>(
        &self,
        work: impl Future<Output = Result<T, Failure>>,
    ) -> impl Future<Output = Result<T, Failure>> {
        Box::pin(self.watch.run(work))
    }

    /// Runs admin requests under the watchdog.
    async fn administer<T>(
        &self,
        work: impl AsyncFnOnce(&Admin) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        // The warnings would be about the producer's settings.
        let (config, _) = ClientConfig::from_properties(&self.given)?;
        let admin = Admin::new(&self.runtime, config);

        let outcome = self.watched(work(&admin)).await;
        admin.close();
        outcome
    }

    /// Fails the command because of invalid input, after flushing the records from the preceding
    /// input lines.
    pub async fn refuse(&self, problem: impl std::fmt::Display) -> Result<(), Failure> {
        self.flush().await?;
        let written = if self.lines == 0 {
            "Nothing was written.".to_owned()
        } else {
            format!("The {}s before it were written.", self.unit)
        };

        // A repeated import finds the topic, and so does not add these settings.
        let lacking = self.deferred_settings.iter().filter_map(|(name, value)| {
            Some(format!("\nAfter the import, set {name}={} on the new topic.", value.as_ref()?))
        });
        Err(Failure(format!("{problem}\n{written}{}", String::from_iter(lacking))))
    }

    /// Waits until all records are written, and closes the producer.
    pub async fn finish(&mut self) -> Result<(), Failure> {
        self.flush().await?;
        self.producer.close().await;

        let settings = std::mem::take(&mut self.deferred_settings);
        if settings.is_empty() {
            return Ok(());
        }
        let missing =
            settings.iter().filter_map(|(name, it)| Some(format!("{name}={}", it.as_ref()?)));
        let missing = Vec::from_iter(missing).join(" ");
        let outcome = self
            .administer(async |admin| topic::configure(admin, self.topic, settings).await)
            .await;
        outcome.map_err(|failure| {
            Failure(format!(
                "{failure}\nAll records were written, but these settings are missing: {missing}"
            ))
        })
    }

    /// Refuses the topic of a source or a view. An unknown owner only causes a warning, because an
    /// export carries the settings of such a topic to clusters without SQL.
    pub async fn require_no_owner(&self, server: &ServerOption) -> Result<(), Failure> {
        let Self { runtime, given, topic, .. } = self;

        self.administer(async |admin| {
            let lookup = OwnerLookup { runtime, given, admin, server };
            match runtime.timeout_at(runtime.now() + OWNER_TIMEOUT, lookup.by_settings(topic)).await
            {
                Ok(Ownership::Owned(explanation)) => return Err(refusal(&explanation)),
                Ok(Ownership::Unknown(explanation)) => eprintln!("Warning: {explanation}"),
                Ok(Ownership::Free) | Err(_) => {}
            }
            Ok(())
        })
        .await
    }

    pub async fn is_topic_missing(&self) -> Result<bool, Failure> {
        self.administer(async |admin| {
            let described = admin.describe_topics(&[self.topic.to_owned()]).await?.pop();
            Ok(described.is_some_and(|(_, topic)| {
                topic.is_err_and(|error| error.is(ErrorCode::UnknownTopicOrPartition))
            }))
        })
        .await
    }

    /// Creates the topic, and returns the broker's answer. The settings that would refuse or
    /// replace old timestamps, or refuse marks and gaps in versions, are left to [`Self::finish`].
    pub async fn create_topic(
        &mut self,
        mut topic: NewTopic,
    ) -> Result<Result<(), Error>, Failure> {
        let deferred = topic.configs.extract_if(.., |(name, value)| {
            name.starts_with("message.timestamp.")
                || name == key_versions::SETTING && key_versions::is_enabled(value.as_deref())
        });
        let deferred = Vec::from_iter(deferred);

        let create = async |admin: &Admin| Ok(admin.create_topics(vec![topic], false).await?);
        let (_, outcome) = self.administer(create).await?.swap_remove(0);
        if outcome.is_ok() {
            self.has_created_topic = true;
            self.deferred_settings.extend(deferred);
        }
        Ok(outcome.map(drop))
    }

    /// Leaves a setting to [`Self::finish`].
    pub fn defer(&mut self, name: &str, value: String) {
        self.deferred_settings.push((name.to_owned(), Some(value)));
    }

    /// The topic's settings; none if it does not exist or the user may not read them.
    pub async fn settings(&self) -> Result<TopicSettings, Failure> {
        let deadline = self.runtime.now() + PROPAGATION_TIMEOUT;
        self.administer(async |admin| {
            loop {
                match TopicSettings::request(admin, self.topic).await {
                    Err(error)
                        if error.is(ErrorCode::UnknownTopicOrPartition)
                            && self.has_created_topic
                            && self.runtime.now() < deadline =>
                    {
                        self.runtime.sleep(RETRY_INTERVAL).await;
                    }
                    outcome => return Ok(outcome.unwrap_or_default()),
                }
            }
        })
        .await
    }

    /// Samples the topic's keys; `None` if they cannot be read. Any fault that also prevents the
    /// write is left for the producer to report.
    pub async fn key_placer(&self) -> Result<Option<KeyPlacer>, Failure> {
        self.administer(async |admin| {
            let Ok(topic) = topic::describe(admin, self.topic).await else { return Ok(None) };
            let sample = topic::key_placer(&self.runtime, &self.given, admin, &topic).await;

            if let Err(failure) = &sample
                && topic.partitions.len() > 1
            {
                eprintln!(
                    "Warning: the topic's partitioner is unknown, so murmur2 is used. {failure}"
                );
            }
            Ok(sample.unwrap_or_default())
        })
        .await
    }

    /// Searches the topic for a key. The placer reports a failure as an incomplete search.
    pub async fn search(&self, placer: &mut KeyPlacer, key: &[u8]) -> Result<(), Failure> {
        let consumer = topic::consumer(&self.runtime, &self.given, READ_ALL)?;
        let deadline = self.runtime.now() + SAMPLE_TIMEOUT;
        _ = self.runtime.timeout_at(deadline, placer.search(&consumer, key)).await;
        Ok(consumer.close().await?)
    }

    /// Whether the user's properties decide where a key goes.
    pub fn has_own_partitioner(&self) -> bool {
        ["partitioner.class", "partitioner.ignore.keys"]
            .iter()
            .any(|it| self.given.contains_key(*it))
    }

    pub fn now_ms(&self) -> i64 {
        self.runtime.wall_clock_ms()
    }

    /// The partition count, with the partitions that were added while the command runs.
    pub async fn current_partition_count(&mut self) -> Result<i32, Failure> {
        let is_stale = self.runtime.now() >= self.counted_at + MAX_COUNT_AGE;
        self.partition_count(if is_stale { i32::MAX } else { 0 }).await
    }

    /// The topic's partition count. It is read again unless the topic is known to have `partition`.
    pub async fn partition_count(&mut self, partition: i32) -> Result<i32, Failure> {
        if partition >= self.partition_count {
            let topic =
                self.watched(async { Ok(self.producer.partitions_for(self.topic).await?) }).await?;
            self.partition_count = topic.partitions.len() as i32;
            self.counted_at = self.runtime.now();
        }
        Ok(self.partition_count)
    }

    /// Fails if the partition does not exist, because the producer would wait for it.
    async fn require_partition(&mut self, line: u64, partition: i32) -> Result<(), Failure> {
        if (0..self.partition_count(partition).await?).contains(&partition) {
            return Ok(());
        }
        let topic = self.topic;
        self.refuse(format!(
            "line {line}: the topic {topic} has no partition {partition}. For an export, \
             --repartition chooses partitions by key."
        ))
        .await
    }

    pub async fn send(&mut self, line: u64, record: Record) -> Result<(), Failure> {
        if let Some(partition) = record.partition {
            self.require_partition(line, partition).await?;
        }
        let bytes = [&record.key, &record.value].into_iter().flatten().map(Vec::len).sum::<usize>();
        if bytes + BATCH_OVERHEAD_BYTES > DEFAULT_REQUEST_BYTES
            && !self.given.contains_key(REQUEST_SIZE_KEY)
        {
            Box::pin(self.adopt_topic_limit()).await?;
        }
        let kept = self.failures.clone();
        let settled = move |outcome: Result<_, Error>| kept.borrow_mut().extend(outcome.err());
        let sent = {
            // Only a record that waits for metadata or memory needs the watchdog.
            let mut sending = pin!(self.producer.send_with(record, settled));
            match poll_immediate(&mut sending).await {
                Some(sent) => sent,
                None => self.watched(async { Ok(sending.await) }).await?,
            }
        };
        match sent {
            Err(error) if error.kind() == ErrorKind::RecordTooLarge => {
                let problem = format!(
                    "{} {line}: {error}\nUnless --command-config sets {REQUEST_SIZE_KEY}, the \
                     limit is the topic's max.message.bytes.",
                    self.unit
                );
                self.refuse(problem).await
            }
            sent => {
                self.lines += 1;
                Ok(sent?)
            }
        }
    }

    pub async fn flush(&self) -> Result<(), Failure> {
        let flushed = async {
            self.producer.flush().await;
            Ok(())
        };
        self.watched(flushed).await?;
        self.check()
    }

    /// Fails if any record so far could not be produced. The message has the first error.
    pub fn check(&self) -> Result<(), Failure> {
        let failures = self.failures.borrow();
        let Some(first) = failures.first() else { return Ok(()) };
        Err(Failure(format!(
            "{first:#}\n{} of {} {}s were not written.",
            failures.len(),
            self.lines,
            self.unit
        )))
    }

    /// Replaces the producer by one whose `max.request.size` is the topic's `max.message.bytes`,
    /// where that is larger.
    async fn adopt_topic_limit(&mut self) -> Result<(), Failure> {
        self.flush().await?;
        let limit = self.settings().await?.get("max.message.bytes").and_then(|it| it.parse().ok());
        let limit: usize = limit.unwrap_or(0).max(DEFAULT_REQUEST_BYTES);
        let mut given = self.given.clone();
        given.insert(REQUEST_SIZE_KEY.to_owned(), limit.to_string());
        given
            .entry("buffer.memory".to_owned())
            .or_insert_with(|| limit.max(DEFAULT_BUFFER_MEMORY).to_string());
        self.replace_producer(given).await
    }

    /// Compresses a copy from its first compressed record on, which may not fit the topic otherwise.
    pub async fn adopt_compression(&mut self, codec: Codec) -> Result<(), Failure> {
        if codec == Codec::None || self.given.contains_key(COMPRESSION_KEY) {
            return Ok(());
        }

        // The producer limits a record before compression, and a topic only after it.
        let mut given = self.given.clone();
        given.insert(COMPRESSION_KEY.to_owned(), codec.name().to_owned());
        for name in [REQUEST_SIZE_KEY, "buffer.memory"] {
            given.insert(name.to_owned(), MAX_UNCOMPRESSED_BYTES.to_string());
        }

        self.flush().await?;
        self.replace_producer(given).await
    }

    async fn replace_producer(&mut self, given: Properties) -> Result<(), Failure> {
        self.producer.close().await;
        Self { given: self.given, producer: self.producer, watch: self.watch, .. } =
            Self::new(self.runtime.clone(), given, self.topic)?;
        Ok(())
    }
}
