//! The producer of `headwater produce`, and what it needs to know of its topic.

use std::cell::RefCell;
use std::rc::Rc;

use headwater_client::admin::{ConfigResource, NewTopic, ResourceType};
use headwater_client::config::Properties;
use headwater_client::{Admin, Error, ErrorCode, ErrorKind, Producer, Record, Runtime};
use headwater_import::retention_warning;
use headwater_tools::diagnosis::Topics;

use crate::failure::Failure;
use crate::remote::watch::Watch;

/// The default of `max.request.size`.
const DEFAULT_REQUEST_BYTES: usize = 1 << 20;
/// The default of `buffer.memory`, which must hold the largest record.
const DEFAULT_BUFFER_MEMORY: usize = 32 << 20;
/// An upper bound of the bytes that a batch adds to the key and the value of its only record.
const BATCH_OVERHEAD_BYTES: usize = 128;
const REQUEST_SIZE_KEY: &str = "max.request.size";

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
}

impl<'a> Writer<'a> {
    pub fn new(runtime: Runtime, given: Properties, topic: &'a str) -> Result<Self, Failure> {
        let producer = Producer::from_properties(&runtime, &given)?;
        let watch = Watch::new(&runtime, &given, Topics::Named(vec![topic.to_owned()]))?
            .of_producer(&producer);
        Ok(Self {
            runtime,
            given,
            topic,
            producer,
            watch,
            failures: Rc::default(),
            lines: 0,
            partition_count: 0,
        })
    }

    /// Fails the command because of invalid input, after flushing the records from the preceding
    /// input lines.
    pub async fn refuse(&self, problem: impl std::fmt::Display) -> Result<(), Failure> {
        self.flush().await?;
        let written = if self.lines == 0 {
            "Nothing was written."
        } else {
            "The lines before it were written."
        };
        Err(Failure(format!("{problem}\n{written}")))
    }

    pub async fn close(&self) {
        self.producer.close().await;
    }

    pub async fn is_topic_missing(&self) -> Result<bool, Failure> {
        let admin = Admin::from_properties(&self.runtime, &self.given)?;
        let describe = async {
            let described = admin.describe_topics(&[self.topic.to_owned()]).await?.pop();
            Ok(described.is_some_and(|(_, topic)| {
                topic.is_err_and(|error| error.is(ErrorCode::UnknownTopicOrPartition))
            }))
        };

        let outcome = self.watch.run(describe).await;
        admin.close();
        outcome
    }

    /// Creates the topic, and returns whether it did. Without the right to do so, the topic is left
    /// to the broker's automatic creation.
    pub async fn create_topic(&self, partitions: i32) -> Result<bool, Failure> {
        let admin = Admin::from_properties(&self.runtime, &self.given)?;
        let create = async {
            let topic = NewTopic { partitions: Some(partitions), ..NewTopic::new(self.topic) };
            let created = admin.create_topics(vec![topic], false).await?.pop();
            Ok(created.is_some_and(|(_, outcome)| outcome.is_ok()))
        };

        let outcome = self.watch.run(create).await;
        admin.close();
        outcome
    }

    /// The topic's partition count. It is read again unless the topic is known to have `partition`.
    pub async fn partition_count(&mut self, partition: i32) -> Result<i32, Failure> {
        if partition >= self.partition_count {
            let topic = self
                .watch
                .run(async { Ok(self.producer.partitions_for(self.topic).await?) })
                .await?;
            self.partition_count = topic.partitions.len() as i32;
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
            self.adopt_topic_limit().await?;
        }
        let kept = self.failures.clone();
        let settled = move |outcome: Result<_, Error>| kept.borrow_mut().extend(outcome.err());
        let sent =
            self.watch.run(async { Ok(self.producer.send_with(record, settled).await) }).await?;
        match sent {
            Err(error) if error.kind() == ErrorKind::RecordTooLarge => {
                self.flush().await?;
                Err(Failure(format!(
                    "line {line}: {error}\nThe lines before it were written. Unless \
                     --command-config sets {REQUEST_SIZE_KEY}, the limit is the topic's \
                     max.message.bytes."
                )))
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
        self.watch.run(flushed).await?;
        check(&self.failures.borrow(), self.lines)
    }

    pub async fn check_retention(&self, oldest_ms: i64) -> Result<(), Failure> {
        let admin = Admin::from_properties(&self.runtime, &self.given)?;
        let wanted = vec![(ConfigResource::new(ResourceType::Topic, self.topic), None)];
        let mut described = admin.describe_configs(wanted, false, false).await;
        admin.close();
        let settings = described.pop().and_then(|(_, settings)| settings.ok()).unwrap_or_default();
        let age_ms = self.runtime.wall_clock_ms() - oldest_ms;
        let warning = retention_warning(age_ms, |name| {
            settings.iter().find(|it| it.name == name)?.value.as_deref()
        });
        if let Some(warning) = warning {
            eprintln!("Warning: {warning} Raise it, or use --new-timestamps.");
        }
        Ok(())
    }

    /// Replaces the producer by one whose `max.request.size` is the topic's `max.message.bytes`,
    /// where that is larger.
    async fn adopt_topic_limit(&mut self) -> Result<(), Failure> {
        self.flush().await?;
        let admin = Admin::from_properties(&self.runtime, &self.given)?;
        let asked = (
            ConfigResource::new(ResourceType::Topic, self.topic),
            Some(vec!["max.message.bytes".to_owned()]),
        );
        let mut described = self
            .watch
            .run(async { Ok(admin.describe_configs(vec![asked], false, false).await) })
            .await?;
        admin.close();
        // Use the default request size if the topic does not exist yet or the user may not describe
        // it.
        let limit =
            described.pop().and_then(|(_, settings)| settings.ok()?.pop()?.value?.parse().ok());
        let limit: usize = limit.unwrap_or(0).max(DEFAULT_REQUEST_BYTES);
        let mut given = self.given.clone();
        given.insert(REQUEST_SIZE_KEY.to_owned(), limit.to_string());
        given
            .entry("buffer.memory".to_owned())
            .or_insert_with(|| limit.max(DEFAULT_BUFFER_MEMORY).to_string());
        self.producer.close().await;
        *self = Self { lines: self.lines, ..Self::new(self.runtime.clone(), given, self.topic)? };
        Ok(())
    }
}

/// Fails if any record could not be produced. The message has the first error and the number of
/// failed records.
fn check(failures: &[Error], lines: u64) -> Result<(), Failure> {
    match failures {
        [] => Ok(()),
        [first, ..] => Err(Failure(format!(
            "{first:#}\n{} of {lines} lines were not written.",
            failures.len()
        ))),
    }
}
