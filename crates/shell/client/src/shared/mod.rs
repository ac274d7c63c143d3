//! Clients for programs whose tasks move between threads, such as services on tokio.
//!
//! [`SharedProducer`], [`SharedConsumer`], [`SharedShareConsumer`] and [`SharedAdmin`] are handles:
//! their futures are `Send` and run on any executor. The clients themselves live on a
//! [`ClientThread`]. All handles share one, unless a builder is given another.
//!
//! ```no_run
//! use headwater_client::shared::{SharedConsumer, SharedProducer};
//! use headwater_client::{Record, Result, consumer::ResetPolicy};
//!
//! # async fn f() -> Result<()> {
//! let producer = SharedProducer::builder("localhost:9092").build()?;
//! producer.send(Record::new("orders", "tea").with_key("alice").with_header("source", "web")).await?;
//!
//! let mut consumer = SharedConsumer::builder("localhost:9092")
//!     .group("billing")
//!     .start_at(ResetPolicy::Earliest)
//!     .commit_by_hand()
//!     .build()?;
//! consumer.subscribe(["orders"]).await?;
//! loop {
//!     let order = consumer.next().await?;
//!     println!("{}", order.text());
//!     consumer.commit_record(&order).await?;
//! }
//! # }
//! ```
//!
//! For services there are [`BaseConfig`] (one configuration for the clients of many users),
//! [`TopicLog`] (a compacted topic as a table), [`GroupMember`] (a group with its own protocol) and
//! [`SharedConsumer::next_event`] (rebalances that can wait).
//!
//! For operations that the shared handles lack, [`ClientThread::run`] runs a closure on the client
//! thread and returns its result.

mod admin;
mod base_config;
mod consumer;
mod descriptions;
mod discontinuity;
mod event_store;
mod group_member;
mod packed;
mod producer;
mod records;
mod remote;
mod settings;
mod share_consumer;
mod topic_log;
mod transactions;
mod unread;

use std::fmt;
use std::future::Future;
use std::io;
use std::sync::{Mutex, PoisonError};

use headwater_runtime::sync::{mpsc, oneshot};
use headwater_runtime::{RealConfig, RealGround, Runtime};

pub use admin::{AdminBuilder, SharedAdmin};
pub use base_config::BaseConfig;
pub use consumer::{ConsumerBuilder, ConsumerStream, SharedConsumer};
pub use descriptions::{
    BrokerDescription, ClusterDescription, ConfigEntry, ConsumerGroupDescription, GroupListing,
    MemberDescription,
};
pub use event_store::{EventStore, EventStoreBuilder, KeyHistory};
pub use group_member::{GroupMember, GroupMemberBuilder};
pub use headwater_base::key_versions::KeyStart;
pub use headwater_records::Codec;
pub use producer::{Acks, ProducerBuilder, SharedDelivery, SharedProducer, TryEnqueueError};
pub use records::{ConsumerRecord, ConsumerRecords};
pub use share_consumer::{ShareConsumerBuilder, SharedShareConsumer};
pub use topic_log::{ExclusiveWriter, LogEntry, TopicLog, TopicLogBuilder, TopicLogWriter};
pub use transactions::{SharedTransaction, SharedTransactionalProducer};

pub use crate::config::{Credentials, SaslMechanism};
use crate::error::{Error, ErrorKind, Result};
#[doc(inline)]
pub use crate::machine::member::custom::{Generation, GroupEvent, MemberMetadata};

type Job = Box<dyn FnOnce(&Runtime) + Send>;

/// The maximum number of calls queued for the thread.
const MAX_JOBS: usize = 1_024;

/// A thread that runs clients. It ends when its last handle and its last client are dropped;
/// operations in progress then fail.
#[derive(Clone)]
pub struct ClientThread {
    jobs: mpsc::Sender<Job>,
}

async fn serve(runtime: Runtime, mut waiting: mpsc::Receiver<Job>) {
    while let Some(job) = waiting.recv().await {
        job(&runtime);
    }
}

impl fmt::Debug for ClientThread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClientThread")
    }
}

/// The default client thread. It runs until the process ends.
static COMMON: Mutex<Option<ClientThread>> = Mutex::new(None);

impl ClientThread {
    /// Returns the process-wide default client thread, which runs every client that is not given
    /// its own thread.
    ///
    /// # Errors
    /// [`ErrorKind::IllegalState`] if the thread cannot be started.
    pub fn common() -> Result<ClientThread> {
        let mut common = COMMON.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(thread) = common.as_ref().filter(|thread| !thread.jobs.is_closed()) {
            return Ok(thread.clone());
        }
        let thread = ClientThread::start("kafka-clients")
            .map_err(|error| Error::new(ErrorKind::IllegalState, format!("no thread: {error}")))?;
        Ok(common.insert(thread).clone())
    }

    /// Runs clients on the calling task's executor instead of a new thread, for programs under
    /// [`crate::run`].
    #[must_use]
    pub fn on(runtime: &Runtime) -> ClientThread {
        let (jobs, waiting) = mpsc::channel(MAX_JOBS);
        runtime.spawn_detached("client-thread", serve(runtime.clone(), waiting));
        ClientThread { jobs }
    }

    /// Starts a background thread with the given name, on which Kafka clients run.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub fn start(name: &str) -> io::Result<ClientThread> {
        let (jobs, waiting) = mpsc::channel(MAX_JOBS);
        RealGround::start_beside(name, RealConfig { data_cores: 1 }, move |runtime| {
            serve(runtime, waiting)
        })?;
        Ok(ClientThread { jobs })
    }

    /// Runs `work` on the client's background thread and returns its result. Dropping the future
    /// does not cancel the work.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the thread has ended.
    pub async fn run<T, F>(&self, work: impl FnOnce(Runtime) -> F + Send + 'static) -> Result<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let job: Job = Box::new(move |runtime| {
            let work = work(runtime.clone());
            runtime.spawn_detached("client-thread", async move {
                // Ignore a failure to send the result: the caller may have dropped its future.
                let _ = sender.send(work.await);
            });
        });
        self.jobs.send(job).await.map_err(|_| Error::closed())?;
        receiver.await.map_err(|_| Error::closed())
    }

    /// Spawns a task on the client's background thread without waiting. Fails if that thread's job
    /// queue is full.
    fn begin<F: Future<Output = ()> + 'static>(
        &self,
        task: impl FnOnce(Runtime) -> F + Send + 'static,
    ) -> Result<()> {
        let job: Job =
            Box::new(move |runtime| runtime.spawn_detached("client-thread", task(runtime.clone())));
        self.jobs.try_send(job).map_err(|_| Error::closed())
    }
}
