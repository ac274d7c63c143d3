//! Configures, starts and stops a listener, which consumes records and passes them to the
//! application's handler.

use std::error::Error as StdError;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::config::{Properties, properties};
use headwater_client::shared::{BaseConfig, ProducerBuilder};
use headwater_client::typed::AsyncDeserializer;
use headwater_client::{Error, ErrorKind, Result};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;

use crate::commit::Committer;
use crate::handler::{EachBatch, EachRecord, Handler};
use crate::policy::Policy;
use crate::route::Routes;
use crate::stage::{Stage, task_failed};
use crate::topics::prepare_topics;
use crate::worker::Context;
use crate::{Backoff, Failure, Guarantee, Message, Output};

const MAX_REQUEST_SIZE: &str = "max.request.size";
/// The maximum number of retry topics. Each needs its own consumer group and connection.
const MAX_RETRY_TOPICS: usize = 32;
/// The listener's `transaction.timeout.ms`. It is short because a transaction is open only during
/// one commit, and it limits how long the partitions' next owner waits after a crash.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(10);

/// A consumer group with a handler. By default a record is attempted ten times and then written to
/// the topic `SOURCE-dlt`.
#[must_use]
pub struct Listener {
    properties: Properties,
    group: String,
    topics: Vec<String>,
    dead_letter_suffix: String,
    policy: Policy,
}

impl Listener {
    /// A member of `group` that reads `topics`. Without committed offsets it starts at the earliest
    /// record.
    pub fn new<S: Into<String>>(
        bootstrap_servers: &str,
        group: &str,
        topics: impl IntoIterator<Item = S>,
    ) -> Listener {
        Listener {
            properties: properties([
                ("bootstrap.servers", bootstrap_servers),
                ("isolation.level", "read_committed"),
            ]),
            group: group.to_owned(),
            topics: topics.into_iter().map(Into::into).collect(),
            dead_letter_suffix: "-dlt".to_owned(),
            policy: Policy::default(),
        }
    }

    /// Sets a property of the listener's Kafka clients, such as `security.protocol`.
    pub fn set(mut self, name: &str, value: impl ToString) -> Listener {
        self.properties.insert(name.to_owned(), value.to_string());
        self
    }

    /// Enables blocking retries of a failed record. Later records of its partition wait meanwhile;
    /// with [`Listener::parallel_keys`], only those with the same key wait.
    pub fn retry(mut self, backoff: Backoff) -> Listener {
        self.policy.in_place = Some(backoff);
        self
    }

    /// Retries a record in place with `backoff` if the handler's error, or one of its causes, has
    /// type `E`. If several such rules match, the first one added applies.
    pub fn retry_on<E: StdError + 'static>(mut self, backoff: Backoff) -> Listener {
        self.policy.in_place_by_kind.push((|error| error.is::<E>(), backoff));
        self
    }

    /// Sends a record directly to the dead-letter topic, without retries, if its handler fails with
    /// an error of type `E` or an error caused by one.
    pub fn never_retry<E: StdError + 'static>(mut self) -> Listener {
        self.policy.permanent_kinds.push(|error| error.is::<E>());
        self
    }

    /// Retries failed records through retry topics, one for each back-off delay. Later records do
    /// not wait, so per-key ordering is lost. Blocking retries are then disabled, unless
    /// [`Listener::retry`] or [`Listener::retry_on`] configures them.
    pub fn retry_topics(mut self, backoff: Backoff) -> Listener {
        self.policy.retry_topics = Some(backoff);
        self
    }

    /// Sets the suffix that is appended to a topic's name to form its dead-letter topic: `-dlt` by
    /// default, `.DLT` in Spring Kafka before 3.3.
    pub fn dead_letter_suffix(mut self, suffix: &str) -> Listener {
        suffix.clone_into(&mut self.dead_letter_suffix);
        self
    }

    /// Sets the delivery guarantee, which is at least once by default.
    pub fn guarantee(mut self, guarantee: Guarantee) -> Listener {
        self.policy.guarantee = guarantee;
        self
    }

    /// Handles different keys of a partition in parallel, with at most `calls` handler calls at a
    /// time. By default, each partition has only one handler call at a time.
    pub fn parallel_keys(mut self, calls: usize) -> Listener {
        self.policy.parallel_keys = Some(calls.clamp(1, Semaphore::MAX_PERMITS));
        self
    }

    /// Creates the missing retry and dead-letter topics, and calls `handler` for each record from
    /// now on.
    ///
    /// # Errors
    /// Settings that contradict each other, a source topic that does not exist, or the cluster's
    /// error.
    pub async fn start<T, D, F, Fut, O>(self, format: D, handler: F) -> Result<Running>
    where
        T: Send + 'static,
        D: AsyncDeserializer<T> + Send + Sync + 'static,
        F: Fn(Message<T>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = std::result::Result<O, Failure>> + Send,
        O: Output,
    {
        self.start_stages(EachRecord(format, handler, PhantomData)).await
    }

    /// Like [`Listener::start`], but passes the handler a batch of up to 500 consecutive records of
    /// one partition. If a batch fails, the handler is called for each record separately, and only
    /// the records that fail again are retried.
    ///
    /// # Errors
    /// As [`Listener::start`]. Batches cannot be combined with [`Listener::parallel_keys`].
    pub async fn start_batches<T, D, F, Fut, O>(self, format: D, handler: F) -> Result<Running>
    where
        T: Send + 'static,
        D: AsyncDeserializer<T> + Send + Sync + 'static,
        F: Fn(Vec<Message<T>>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = std::result::Result<O, Failure>> + Send,
        O: Output,
    {
        self.start_stages(EachBatch(format, handler, PhantomData)).await
    }

    fn contradiction<H: Handler>(&self) -> Option<String> {
        let policy = &self.policy;
        let retries = policy.in_place.is_some()
            || policy.retry_topics.is_some()
            || !policy.in_place_by_kind.is_empty();
        let delay = |retried| policy.retry_topics?.delay(retried as u32);

        if policy.guarantee == Guarantee::AtMostOnce && retries {
            Some("A listener with the guarantee AtMostOnce cannot retry.".to_owned())
        } else if H::MAX_RECORDS > 1 && policy.parallel_keys.is_some() {
            Some(
                "A batch has the records of many keys, so start_batches cannot be combined with \
                 parallel_keys."
                    .to_owned(),
            )
        } else if self.dead_letter_suffix.is_empty() {
            Some(
                "The dead-letter suffix is empty, so failed records would return to their topic."
                    .to_owned(),
            )
        } else if delay(MAX_RETRY_TOPICS)
            .is_some_and(|next| Some(next) != delay(MAX_RETRY_TOPICS - 1))
        {
            Some(format!(
                "The back-off has more than {MAX_RETRY_TOPICS} different delays, and each needs a \
                 retry topic."
            ))
        } else {
            None
        }
    }

    async fn start_stages<H: Handler>(self, handler: H) -> Result<Running> {
        if let Some(contradiction) = self.contradiction::<H>() {
            return Err(Error::new(ErrorKind::Config, contradiction));
        }

        let Listener { properties, group, topics, dead_letter_suffix, policy } = self;
        let clients = BaseConfig::from_properties(&properties)?;
        let mut routes =
            Routes::new(&group, policy.retry_topics.unwrap_or(Backoff::NONE), &dead_letter_suffix);

        let request_limit =
            properties.get(MAX_REQUEST_SIZE).and_then(|text| text.trim().parse().ok());
        let max_request_bytes =
            prepare_topics(&clients.admin().build()?, &topics, &mut routes, request_limit).await?;
        let producer = clients.producer().set(MAX_REQUEST_SIZE, max_request_bytes);

        let calls = policy.parallel_keys.map(Semaphore::new);
        let context = Arc::new(Context { handler, policy, routes, calls });

        let mut running = Running { stages: JoinSet::new(), shutdown: watch::Sender::new(false) };
        for (index, hop) in context.routes.hops.iter().enumerate() {
            let group = format!("{group}{}", hop.suffix);
            let consumer = clients.consumer().group(&group).commit_by_hand();
            // Retry topics are read from the earliest offset, because a record can be forwarded
            // before their consumer has joined.
            let builder =
                if index == 0 { consumer } else { consumer.set("auto.offset.reset", "earliest") };
            let is_given = properties.contains_key("auto.offset.reset");
            let reset_policy = Some(builder.config()?.reset).filter(|_| is_given);
            let mut consumer = builder.build()?;
            consumer.report_discontinuities().await?;
            consumer.subscribe(topics.iter().map(|topic| format!("{topic}{}", hop.suffix))).await?;

            let committer = committer(producer.clone(), &group, context.policy.guarantee).await?;
            let stage = Stage::new(Arc::clone(&context), index, consumer, reset_policy, committer);
            running.stages.spawn(stage.run(running.shutdown.subscribe()));
        }

        Ok(running)
    }
}

async fn committer(
    producer: ProducerBuilder,
    group: &str,
    guarantee: Guarantee,
) -> Result<Committer> {
    if guarantee != Guarantee::ExactlyOnce {
        return producer.build().map(Committer::Plain);
    }
    // Use a random transactional id. It need not be stable, because the group generation fences a
    // previous owner of the partitions (KIP-447).
    let unique =
        std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), std::process::id());
    let producer = producer.set("transaction.timeout.ms", TRANSACTION_TIMEOUT.as_millis());
    producer
        .build_transactional(&format!("{group}-{unique:016x}"))
        .await
        .map(Committer::Transactional)
}

/// A listener that runs. Dropping it cancels its handlers and commits nothing more.
#[must_use = "a listener ends when it is dropped"]
pub struct Running {
    stages: JoinSet<Result<()>>,
    shutdown: watch::Sender<bool>,
}

impl Running {
    /// Runs until SIGINT or SIGTERM, and then shuts down.
    ///
    /// # Errors
    /// As [`Running::until`].
    pub async fn until_signal(self) -> Result<()> {
        let listen = |kind| {
            signal(kind).map_err(|error| {
                Error::new(ErrorKind::IllegalState, format!("cannot handle signals: {error}"))
            })
        };
        let mut interrupt = listen(SignalKind::interrupt())?;
        let mut terminate = listen(SignalKind::terminate())?;
        self.until(async {
            tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {} }
        })
        .await
    }

    /// Runs until `stop` is ready, and then shuts down.
    ///
    /// # Errors
    /// What ended the listener earlier, such as a dead letter that cannot be written. Its record is
    /// not committed.
    pub async fn until(mut self, stop: impl Future<Output = ()>) -> Result<()> {
        let ended = tokio::select! {
            () = stop => Ok(()),
            Some(ended) = self.stages.join_next() => ended.unwrap_or_else(|error| Err(task_failed(&error))),
        };
        ended.and(self.shutdown().await)
    }

    /// Waits for the handler calls that are running, commits, and leaves the group. Records that
    /// wait for a retry stay uncommitted.
    ///
    /// # Errors
    /// As [`Running::until`].
    pub async fn shutdown(mut self) -> Result<()> {
        self.shutdown.send_replace(true);
        let mut outcome = Ok(());
        while let Some(ended) = self.stages.join_next().await {
            outcome = outcome.and(ended.unwrap_or_else(|error| Err(task_failed(&error))));
        }
        outcome
    }
}
