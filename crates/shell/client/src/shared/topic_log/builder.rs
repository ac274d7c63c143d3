//! The settings of a [`TopicLog`], and opening it.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_macros::boxed;

use super::super::remote::Remote;
use super::super::settings::{Options, common_settings, warn};
use super::super::{AdminBuilder, ConsumerBuilder, ConsumerRecord, ProducerBuilder};
use super::TopicLog;
use super::reader::{Clients, Reader};
use super::topic::{CLEANUP_POLICY, TopicSpec};
use crate::config::Role;
use crate::error::Result;

/// Settings of a [`TopicLog`]. `set` accepts admin client, producer and consumer settings. The log
/// always writes with `acks=all` and idempotence, and reads with `isolation.level=read_committed`
/// and without a group.
#[derive(Clone, Debug)]
#[must_use = "`open` makes the log"]
pub struct TopicLogBuilder {
    options: Options,
    spec: TopicSpec,
}

common_settings!(TopicLogBuilder);

impl TopicLogBuilder {
    pub(in super::super) fn new(options: Options, topic: &str) -> TopicLogBuilder {
        let configs = BTreeMap::from([(CLEANUP_POLICY.to_owned(), "compact".to_owned())]);
        let spec = TopicSpec {
            name: topic.to_owned(),
            partitions: None,
            replication_factor: None,
            configs,
        };
        TopicLogBuilder { options, spec }
    }

    /// Creates the topic with this many partitions, and accepts an existing one with any number.
    /// Without this call the topic must have exactly one partition, which orders all its records.
    pub fn partitions(mut self, count: i32) -> TopicLogBuilder {
        self.spec.partitions = Some(count);
        self
    }

    /// The replication factor of a new topic; -1 is the broker's default. Without this call it is
    /// 3, or the number of brokers if there are fewer.
    pub fn replication_factor(mut self, replicas: i16) -> TopicLogBuilder {
        self.spec.replication_factor = Some(replicas);
        self
    }

    /// Adds a topic setting that is used if the topic has to be created. For an existing topic,
    /// only `cleanup.policy` is verified: it must be `compact`, or the value given here.
    pub fn topic_config(mut self, key: &str, value: impl std::fmt::Display) -> TopicLogBuilder {
        self.spec.configs.insert(key.to_owned(), value.to_string());
        self
    }

    /// How long one step of a call may take (`default.api.timeout.ms`).
    pub fn timeout(self, timeout: Duration) -> TopicLogBuilder {
        self.set("default.api.timeout.ms", timeout.as_millis())
    }

    /// Creates the topic if it does not exist, verifies it, and reads it to its end. `apply` runs
    /// on the client thread and must not block.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting, also of an existing topic; those of
    /// [`TopicLog::read_to_end`].
    pub async fn open(
        self,
        apply: impl FnMut(ConsumerRecord) + Send + 'static,
    ) -> Result<TopicLog> {
        let log = self.start(Box::new(apply))?;
        log.create_topic().await?;
        log.read_to_end().await.map(|()| log)
    }

    /// As [`TopicLogBuilder::open`], but a missing topic is created only by the first write. Until
    /// then the log is empty. It starts to follow the topic as soon as any client has created it.
    ///
    /// # Errors
    /// As [`TopicLogBuilder::open`].
    pub async fn open_lazily(
        self,
        apply: impl FnMut(ConsumerRecord) + Send + 'static,
    ) -> Result<TopicLog> {
        let log = self.start(Box::new(apply))?;
        log.read_to_end().await.map(|()| log)
    }

    fn start(mut self, apply: Box<dyn FnMut(ConsumerRecord) + Send>) -> Result<TopicLog> {
        warn(self.options.settings.prepare()?);
        for key in ["group.id", "group.instance.id", "enable.auto.commit", "transactional.id"] {
            self.options.settings.take(key);
        }
        let consumer = ConsumerBuilder { options: self.options.for_role(Role::Consumer) }
            .set("isolation.level", "read_committed")
            .set("auto.offset.reset", "earliest")
            .set("allow.auto.create.topics", false);
        let mut producer = ProducerBuilder { options: self.options.for_role(Role::Producer) }
            .set("acks", "all")
            .set("enable.idempotence", true);
        if !producer.options.settings.properties().contains_key("linger.ms") {
            // Default `linger.ms` to 0: every write is awaited, so lingering would only delay it.
            producer = producer.linger(Duration::ZERO);
        }
        let admin = AdminBuilder { options: self.options.for_role(Role::Admin) };
        let has_own_fetch_wait =
            consumer.options.settings.properties().contains_key("fetch.max.wait.ms");
        let clients = Clients {
            has_own_fetch_wait,
            admin: admin.config()?,
            consumer: consumer.config()?,
            producer: producer.config()?,
        };
        let topic = Arc::from(self.spec.name.as_str());
        let spec = self.spec;
        let thread = self.options.thread_or_common()?;
        let reader =
            Remote::start(&thread, move |runtime| Reader::start(runtime, spec, clients, apply))?;
        Ok(TopicLog { reader, topic, producer: Arc::new(producer.options) })
    }
}

impl TopicLog {
    /// Creates the topic if it does not exist.
    #[boxed(Send)]
    pub(super) async fn create_topic(&self) -> Result<()> {
        self.reader
            .ask("create_topic", async |reader: Rc<Reader>| reader.create_topic().await)
            .await?
    }
}
