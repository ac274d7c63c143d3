//! Configuring and starting an instance.

use std::fmt::Display;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::config::{Credentials, Properties};
use headwater_client::shared::BaseConfig;
use headwater_client::{Runtime, Uuid};
use headwater_runtime::sync::oneshot;
use headwater_runtime::{RealConfig, RealGround};
use headwater_topology::{BadRecord, CommittedWarning, Topology, UnusableRecord};

use crate::config::{BadRecords, Config, Connection, Listeners};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::route::Upstream;
use crate::pool::{Placement, Pool};
use crate::running::Running;
use crate::state::State;
use crate::supervisor;

/// Turns a [`Topology`] into an [`Application`].
pub trait Connect {
    /// Creates a streams application for the cluster at `bootstrap_servers` (comma-separated
    /// `host:port` addresses).
    fn connect(self, bootstrap_servers: &str) -> Application;

    /// Creates a Streams application whose Kafka clients use the configuration `base`. Any further
    /// client setting given with [`Application::set`] must have a prefix such as `consumer.`.
    fn connect_with(self, base: &BaseConfig) -> Application;
}

impl Connect for Topology {
    fn connect(self, bootstrap_servers: &str) -> Application {
        let connection = Connection::Properties(None);
        Application {
            topology: self,
            properties: Properties::new(),
            connection,
            listeners: Listeners::default(),
            upstream: Vec::new(),
        }
        .set("bootstrap.servers", bootstrap_servers)
    }

    fn connect_with(self, base: &BaseConfig) -> Application {
        Application {
            topology: self,
            properties: Properties::new(),
            connection: Connection::Base(Box::new(base.clone())),
            listeners: Listeners::default(),
            upstream: Vec::new(),
        }
    }
}

/// A topology with its settings. Each [`Application::start`] starts one instance; instances with
/// the same application id share the work.
#[derive(Clone)]
#[must_use = "an application does nothing until it is started"]
pub struct Application {
    topology: Topology,
    properties: Properties,
    connection: Connection,
    listeners: Listeners,
    upstream: Vec<Upstream>,
}

/// An in-memory replacement for the state directory in simulations. It keeps the state stores and
/// the process id across restarts of a Streams instance.
#[doc(hidden)]
#[derive(Clone)]
pub struct SimulatedState(State);

impl SimulatedState {
    #[must_use]
    pub fn new(process_id: Uuid) -> SimulatedState {
        SimulatedState(State::in_memory(process_id))
    }
}

impl Application {
    /// Sets a property of the streams application or its Kafka clients. The prefixes `consumer.`,
    /// `main.consumer.`, `restore.consumer.`, `producer.` and `admin.` limit it to those clients,
    /// and `topic.` applies it to the internal topics.
    pub fn set(mut self, key: &str, value: impl Display) -> Application {
        self.properties.insert(key.to_owned(), value.to_string());
        self
    }

    /// Sets many settings, such as those of a properties file.
    pub fn set_all(mut self, properties: &Properties) -> Application {
        self.properties.extend(properties.clone());
        self
    }

    /// Authenticates with these credentials in place of `sasl.jaas.config`.
    pub fn login(mut self, credentials: Credentials) -> Application {
        self.connection = match self.connection {
            Connection::Properties(_) => Connection::Properties(Some(credentials)),
            Connection::Base(base) => Connection::Base(Box::new(base.login(credentials))),
        };
        self
    }

    /// Commits output, changelogs and input offsets in one transaction
    /// (`processing.guarantee=exactly_once_v2`). This is the default.
    pub fn exactly_once(self) -> Application {
        self.set("processing.guarantee", "exactly_once_v2")
    }

    /// Uses no transactions (`processing.guarantee=at_least_once`). After a failure, the records
    /// since the last commit are processed again, and can be counted twice.
    pub fn at_least_once(self) -> Application {
        self.set("processing.guarantee", "at_least_once")
    }

    /// The number of stream threads (`num.stream.threads`); the default is 1.
    pub fn threads(self, count: usize) -> Application {
        self.set("num.stream.threads", count)
    }

    /// The directory for stores on disk (`state.dir`); the default is `headwater-streams` in the
    /// temporary directory.
    pub fn state_dir(self, path: impl AsRef<Path>) -> Application {
        self.set("state.dir", path.as_ref().display())
    }

    /// Keeps all stores in memory and uses no directory (`state.in.memory`). Each start then
    /// restores them from their changelogs.
    pub fn in_memory(self) -> Application {
        self.set("state.in.memory", true)
    }

    /// How often work is committed (`commit.interval.ms`); the default is 1 s, and 100 ms with
    /// exactly once.
    pub fn commit_interval(self, interval: Duration) -> Application {
        self.set("commit.interval.ms", interval.as_millis())
    }

    /// The size of the record cache of all tasks together (`statestore.cache.max.bytes`). With 0
    /// every update is emitted.
    pub fn cache_bytes(self, bytes: usize) -> Application {
        self.set("statestore.cache.max.bytes", bytes)
    }

    /// Sets how many other instances keep a standby copy of each task's state stores
    /// (`num.standby.replicas`). The value is written to the streams group's configuration on the
    /// broker.
    pub fn standby_replicas(self, count: u16) -> Application {
        self.set("num.standby.replicas", count)
    }

    /// What happens to records that cannot be deserialized; the default is [`BadRecords::Fail`].
    pub fn bad_records(mut self, policy: BadRecords) -> Application {
        const TOPIC: &str = "errors.dead.letter.queue.topic.name";
        const HANDLER: &str = "deserialization.exception.handler";
        self.properties.remove(TOPIC);
        match policy {
            BadRecords::Fail => self.set(HANDLER, "fail"),
            BadRecords::Skip => self.set(HANDLER, "skip"),
            BadRecords::DeadLetter(topic) => self.set(HANDLER, "skip").set(TOPIC, topic),
        }
    }

    /// Calls `listener` for each record that [`BadRecords::Skip`] skips, in place of the log line.
    /// It runs on the stream thread, and again for a record that is read again after a rollback.
    pub fn on_skipped_record(
        self,
        listener: impl Fn(&BadRecord) + Send + Sync + 'static,
    ) -> Application {
        Application {
            listeners: Listeners { skipped: Some(Arc::new(listener)), ..self.listeners },
            ..self
        }
    }

    /// Calls `handler` for each record that is unreadable, late or otherwise unusable. `Break`
    /// fails the instance. `Continue` skips the record, and writes it to the topic of
    /// [`BadRecords::DeadLetter`] if that is set. It runs on the stream thread, and again for a
    /// record that is read again after a rollback.
    pub fn on_unusable_record(
        mut self,
        handler: impl Fn(&UnusableRecord) -> ControlFlow<()> + Send + Sync + 'static,
    ) -> Application {
        self.listeners.unusable = Some(Arc::new(handler));
        self
    }

    /// Extends `partition.check.topics` to formats in which a key has several forms. `rewrite` takes
    /// a topic and a key, and returns the key as the application serializes it, if that differs.
    #[doc(hidden)]
    pub fn check_rewritten_keys(
        mut self,
        rewrite: impl Fn(&str, &[u8]) -> Option<Vec<u8>> + Send + Sync + 'static,
    ) -> Application {
        self.listeners.key_rewriter = Some(Arc::new(rewrite));
        self
    }

    /// Stores what `warnings` returns with each task's committed offsets, so that no result is
    /// committed without its warning.
    #[doc(hidden)]
    pub fn commit_warnings(
        mut self,
        warnings: impl Fn() -> Vec<CommittedWarning> + Send + Sync + 'static,
    ) -> Application {
        self.listeners.warnings = Some(Arc::new(warnings));
        self
    }

    /// Makes each task commit a note if tombstones may have expired before it read them.
    /// `retention_ms` returns the `delete.retention.ms` of each input topic that is to be watched.
    #[doc(hidden)]
    pub fn watch_tombstones(
        mut self,
        retention_ms: impl Fn(&str) -> Option<i64> + Send + Sync + 'static,
    ) -> Application {
        self.listeners.tombstone_retention = Some(Arc::new(retention_ms));
        self
    }

    /// Makes the application commit only at the cuts of a source. It must run exactly once, and all
    /// its inputs must have one partition.
    #[doc(hidden)]
    pub fn follow_cuts(mut self, topics: Option<crate::config::CutTopics>) -> Application {
        self.listeners.cuts = topics;
        self
    }

    /// Names the applications from whose progress the watermarks of followed topics are derived,
    /// each after those that it follows itself.
    #[doc(hidden)]
    pub fn follow(self, upstream: Vec<Upstream>) -> Application {
        Application { upstream, ..self }
    }

    /// Serves the queries of other instances on this `host:port` (`query.listener`), and advertises
    /// it unless `application.server` is set. An address other than loopback needs `query.secret`.
    pub fn serve_queries(self, address: &str) -> Application {
        self.set("query.listener", address)
    }

    /// Starts an instance on threads of its own. The future works on any executor, and completes
    /// before the instance has tasks.
    ///
    /// # Errors
    /// An invalid setting, a missing topic, an unusable state directory or query address, or a
    /// cluster that cannot be reached.
    pub async fn start(self) -> Result<Running> {
        let config =
            Config::parse(self.topology.application_id(), self.properties, self.connection)?;
        let config = Config { listeners: self.listeners, upstream: self.upstream, ..config };
        let (started, has_started) = oneshot::channel();
        let threads = RealConfig { data_cores: config.threads + 1 };
        let main = move |runtime| run(runtime, self.topology, config, started);
        RealGround::start_beside("streams-control", threads, main).map_err(|error| {
            Error::new(ErrorKind::Config, format!("cannot start the stream threads: {error}"))
        })?;
        has_started.await.map_err(|_| Error::stopped())?
    }

    /// Starts an instance on the threads of a pool. Its stores are in the pool's database, unless
    /// its `state.dir` already has a database.
    ///
    /// # Errors
    /// As [`Application::start`], or the pool already runs an instance with this application's
    /// stores.
    pub async fn start_in(self, pool: &Pool) -> Result<Running> {
        let config =
            Config::parse(self.topology.application_id(), self.properties, self.connection)?;
        let placement = Some(Placement::new(pool, config.threads));
        let config =
            Config { listeners: self.listeners, upstream: self.upstream, placement, ..config };
        let (started, has_started) = oneshot::channel();
        // Run on the pool's background core: opening and closing state stores blocks, and must not
        // delay other instances' heartbeats.
        pool.0.runtime.spawn_on(pool.0.background_core(), "streams-supervisor", move |runtime| {
            run(runtime, self.topology, config, started)
        });
        has_started.await.map_err(|_| Error::stopped())?
    }

    /// Starts an instance on the calling task's simulated node.
    ///
    /// # Errors
    /// As [`Application::start`].
    #[doc(hidden)]
    pub async fn start_simulated(
        self,
        runtime: &Runtime,
        state: &SimulatedState,
    ) -> Result<Running> {
        let config =
            Config::parse(self.topology.application_id(), self.properties, self.connection)?;
        let config = Config { listeners: self.listeners, upstream: self.upstream, ..config };
        let prepared =
            supervisor::prepare(runtime.clone(), self.topology, config, Some(state.0.clone()))
                .await?;
        let instance = Arc::clone(&prepared.instance);
        let running = Running::new(Arc::clone(&instance));
        runtime.spawn_detached("streams-control", async move {
            supervisor::run(prepared).await;
            instance.set_ended();
        });
        Ok(running)
    }
}

/// Runs a Streams instance until it stops. After the startup checks, sends the instance's handle or
/// the startup error to `started`.
async fn run(
    runtime: Runtime,
    topology: Topology,
    config: Config,
    started: oneshot::Sender<Result<Running>>,
) {
    let prepared = match supervisor::prepare(runtime, topology, config, None).await {
        Ok(prepared) => prepared,
        Err(error) => return drop(started.send(Err(error))),
    };
    let instance = Arc::clone(&prepared.instance);
    // Ignore a send error: if the caller is gone, the handle is dropped, which stops the Streams
    // instance.
    drop(started.send(Ok(Running::new(Arc::clone(&instance)))));
    supervisor::run(prepared).await;
    instance.state.close();
    instance.set_ended();
}
