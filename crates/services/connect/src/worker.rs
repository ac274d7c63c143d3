//! The state of a running worker: its stores, clients and assignment.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use headwater_client::shared::{BaseConfig, ClientThread, SharedAdmin};
use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::gaps::GapLedger;
use headwater_host::DefaultSessionTimeout;
use headwater_host::platform::provisioning::OWNER_CLUSTER;
use headwater_host::platform::releases::Release;
use tokio::sync::{OnceCell, watch};
use tokio::time::{Instant, sleep};

use crate::clients::{ClientSettings, connect_error};
use crate::config::ConnectorConfig;
use crate::iceberg::CatalogStore;
use crate::settings::{Mode, WorkerConfig};
use crate::status::{LiveStatus, LocalStatuses};
use crate::store::configs::{ConfigStore, Request};
use crate::store::gaps::GapStore;
use crate::store::offsets::{ConnectorOffsets, OffsetStore};
use crate::store::statuses::{RunState, Status, Statuses, Subject};
use crate::store::{self, Table, TaskId, startup};

/// How long a request waits for the tasks of a stopped connector to end.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long after a rebalance a task may be unassigned before that is reported as a problem.
const MOVE_TIMEOUT: Duration = Duration::from_secs(30);

/// The result of the last Connect rebalance for this worker: its tasks, the generation and the
/// leader.
#[derive(Clone, Debug, Default)]
pub(crate) struct Assignment {
    /// Incremented whenever the assignment changes.
    pub epoch: u64,
    pub generation: i32,
    /// Whether the worker is a member of the Connect group; false before the first rebalance and
    /// after the membership was lost.
    pub is_member: bool,
    pub is_leader: bool,
    /// The URL of the leader's REST API.
    pub leader_url: String,
    pub tasks: BTreeSet<TaskId>,
    /// The tasks of lost workers that are not assigned again yet.
    pub waiting: BTreeSet<TaskId>,
    /// When this worker received the assignment from its group.
    pub received: Option<Instant>,
    /// The reason why this worker cannot join the Connect group, if any.
    pub refusal: Option<String>,
}

impl Assignment {
    /// Whether a connector's unassigned tasks are just being moved or started after a rebalance,
    /// rather than waiting for a lost worker.
    pub(crate) fn is_moving(&self, connector: &str) -> bool {
        self.received.is_some_and(|it| it.elapsed() < MOVE_TIMEOUT)
            && !self.waiting.iter().any(|id| id.connector == connector)
    }
}

pub(crate) struct Worker {
    pub config: Arc<WorkerConfig>,
    /// The worker id: `HOST:PORT` of its REST API.
    pub id: String,
    /// The URL of this worker's REST API; empty if the worker has none.
    pub url: String,
    pub release: Release,
    pub base: BaseConfig,
    pub admin: SharedAdmin,
    /// A separate thread for the tasks' producers and consumers, so that their load does not delay
    /// the worker's heartbeats.
    pub task_thread: ClientThread,
    pub configs: ConfigStore,
    pub statuses: Table<Statuses>,
    pub offsets: Arc<OffsetStore>,
    pub gaps: GapStore,
    pub catalog: Arc<CatalogStore>,
    pub local: LocalStatuses,
    pub assignment: watch::Sender<Assignment>,
    /// The last `Assignment::epoch` for which all revoked tasks have stopped.
    pub settled_epoch: watch::Sender<u64>,
    pub is_rebalancing: AtomicBool,
    /// `session.timeout.ms`, or else what determines its default.
    session_timeout: SessionTimeout,
    cluster_id: OnceCell<String>,
}

enum SessionTimeout {
    Configured(Duration),
    Default(DefaultSessionTimeout),
}

impl Worker {
    /// The session timeout of the worker's group member, or of a sink's consumer, that sends
    /// heartbeats at this interval.
    pub(crate) fn session_timeout(&self, heartbeat_interval: Duration) -> Duration {
        match self.session_timeout {
            SessionTimeout::Configured(timeout) => timeout,
            SessionTimeout::Default(default) => default.with_heartbeat(heartbeat_interval),
        }
    }

    /// Opens the worker's config, offset and status stores, creating their topics if they do not
    /// exist.
    pub(crate) async fn open(
        config: Arc<WorkerConfig>,
        base: BaseConfig,
        id: String,
    ) -> Result<Self> {
        let topic = |kind| {
            store::topic(&base, &config, kind, config.text(&format!("{kind}.storage.topic")))
        };
        let admin = base.admin().client_id("headwater-connect").build().map_err(connect_error)?;

        let offsets = Arc::new(match config.mode {
            Mode::Standalone => {
                OffsetStore::in_file(config.text("offset.storage.file.filename").into())?
            }
            _ => OffsetStore::in_topic(config.text("offset.storage.topic"), topic("offset")),
        });
        startup::prepare_offsets(&offsets, &admin).await?;

        let (configs, statuses) = match config.is_distributed() {
            true => tokio::try_join!(
                startup::open_configs(topic("config"), &admin, config.config_transactional_id()),
                Table::open(topic("status"))
            )
            .map_err(connect_error)?,
            false => (Table::in_memory(), Table::in_memory()),
        };
        let session_timeout = match config.settings.is_null("session.timeout.ms") {
            true => SessionTimeout::Default(DefaultSessionTimeout::read(&admin).await),
            false => SessionTimeout::Configured(config.settings.millis("session.timeout.ms")),
        };
        let task_thread = ClientThread::start("clients-tasks").map_err(|error| {
            ConnectError::fatal(format!("no thread: {error}")).with_source(error)
        })?;

        let catalog_topic = store::topic(&base, &config, "config", &config.catalog_topic());
        let catalog =
            Arc::new(CatalogStore::new(catalog_topic, admin.clone(), config.text("group.id")));
        config.catalog.get_or_init(|| Arc::clone(&catalog) as _);

        let worker = Self {
            id,
            url: String::new(),
            release: Release::CURRENT,
            admin,
            task_thread,
            configs: ConfigStore::new(configs, config.config_transactional_id()),
            statuses,
            gaps: GapStore(Arc::clone(&offsets)),
            offsets,
            catalog,
            local: LocalStatuses::default(),
            assignment: watch::Sender::new(Assignment {
                is_member: config.mode == Mode::Standalone,
                ..Assignment::default()
            }),
            settled_epoch: watch::Sender::new(0),
            is_rebalancing: AtomicBool::new(false),
            session_timeout,
            cluster_id: OnceCell::new(),
            base,
            config,
        };

        // A task that is taken over needs the id while a broker may be frozen.
        if worker.config.is_distributed() {
            worker.cluster_id().await?;
        }

        // Discard the restart and log level requests that were written before this worker started.
        worker.take_requests();
        Ok(worker)
    }

    /// Whether this worker generates the connectors' task configurations: in distributed mode only
    /// the group leader does, otherwise every worker generates its own.
    pub(crate) fn is_leader(&self) -> bool {
        !self.config.is_distributed() || self.assignment.borrow().is_leader
    }

    pub(crate) fn take_requests(&self) -> Vec<Request> {
        let mut requests = Vec::new();
        self.configs.table.state.send_if_modified(|configs| {
            requests.append(&mut configs.requests);
            false
        });
        requests
    }

    pub(crate) fn exists(&self, subject: &Subject) -> bool {
        self.configs.table.read(|configs| match subject {
            Subject::Connector(name) => configs.connectors.contains_key(name),
            Subject::Task(id) => configs.has_task(id),
        })
    }

    /// The latest status of a connector or task that this worker knows; UNASSIGNED if it knows
    /// none.
    pub(crate) fn status(&self, subject: &Subject) -> Status {
        if let Some(live) = self.local.get(subject) {
            return self.snapshot(&live);
        }
        let stored =
            self.statuses.read(|stored| stored.statuses.get(subject).cloned()).unwrap_or_default();
        // Report a lost worker's tasks as UNASSIGNED, because a killed worker cannot write that
        // status itself.
        let is_waiting =
            matches!(subject, Subject::Task(id) if self.assignment.borrow().waiting.contains(id));
        if is_waiting { Status { state: RunState::Unassigned, ..stored } } else { stored }
    }

    /// The current status of a connector or task that runs on this worker.
    pub(crate) fn snapshot(&self, live: &LiveStatus) -> Status {
        let generation = self.assignment.borrow().generation;
        live.snapshot(&self.id, generation)
    }

    /// Copies the stored gaps of a task's connector into the task's ledger.
    pub(crate) fn load_gaps(&self, id: &TaskId, ledger: &GapLedger) {
        let task_count =
            self.configs.table.read(|it| it.connectors.get(&id.connector).map(|it| it.tasks.len()));
        self.gaps.read(&id.connector, |mut gaps| {
            // The first task inherits the gaps of tasks that no longer exist.
            for gap in gaps.iter_mut().filter(|gap| Some(gap.task as usize) >= task_count) {
                gap.task = 0;
            }
            ledger.load(gaps);
        });
    }

    pub(crate) fn load_local_gaps(&self) {
        for (subject, status) in self.local.all() {
            if let Subject::Task(id) = subject {
                self.load_gaps(&id, status.context.gap_ledger());
            }
        }
    }

    /// Passes each change of the stored gaps, such as a request for a repair, to the local tasks.
    pub(crate) async fn follow_gaps(&self) -> ! {
        let mut version = 0;
        loop {
            version = self.gaps.until_changed(version).await;
            self.load_local_gaps();
        }
    }

    /// Whether any task of the connector is running or still stopping. Tasks on other workers are
    /// judged by their reported status.
    pub(crate) fn has_active_tasks(&self, connector: &str) -> bool {
        let is_active = |(subject, status): (&Subject, &Status)| {
            matches!(subject, Subject::Task(id) if id.connector == connector)
                && status.worker_id != self.id
                && status.state != RunState::Unassigned
        };
        self.local.has_tasks_of(connector)
            || self.statuses.read(|stored| stored.statuses.iter().any(is_active))
    }

    pub(crate) async fn await_stopped_tasks(&self, connector: &str) {
        let deadline = Instant::now() + STOP_TIMEOUT;
        while Instant::now() < deadline && self.has_active_tasks(connector) {
            sleep(STOP_CHECK_INTERVAL).await;
        }
    }

    /// The native sinks. One whose settings cannot be read does not run, and is left out.
    pub(crate) fn sinks(&self) -> Vec<ConnectorConfig> {
        let configs = self.configs.table.read(|configs| {
            Vec::from_iter(configs.connectors.values().map(|stored| Arc::clone(&stored.config)))
        });
        configs.iter().filter_map(|it| ConnectorConfig::read_sink(&self.config, it)).collect()
    }

    /// An admin client with the connector's `admin.override.*`.
    pub(crate) fn connector_admin(&self, connector: &ConnectorConfig) -> Result<SharedAdmin> {
        let mut settings = ClientSettings::new(&self.base, &self.config, connector, "admin")?;
        settings.set_default("client.id", format!("connector-adminclient-{}", connector.name()));
        settings
            .base
            .admin()
            .thread(&self.task_thread)
            .set_all(&settings.overrides)
            .build()
            .map_err(connect_error)
    }

    /// The name of a sink's consumer group, with an admin client for it.
    pub(crate) fn sink_group(&self, connector: &ConnectorConfig) -> Result<(SharedAdmin, String)> {
        let mut settings = ClientSettings::new(&self.base, &self.config, connector, "consumer")?;
        let group = settings.overrides.remove("group.id").unwrap_or_default();
        Ok((self.connector_admin(connector)?, group))
    }

    pub(crate) async fn cluster_id(&self) -> Result<String> {
        let describe = async || Ok(self.admin.describe_cluster().await.map_err(connect_error)?.id);
        self.cluster_id.get_or_try_init(describe).await.cloned()
    }

    /// Whether a connector was restored or mirrored from the cluster that owns its slot or table.
    pub(crate) async fn is_of_other_cluster(&self, connector: &Properties) -> Result<bool> {
        let Some(owner) = connector.get(OWNER_CLUSTER) else { return Ok(false) };
        Ok(owner.trim() != self.cluster_id().await?)
    }

    pub(crate) fn connector_offsets(
        &self,
        connector: &ConnectorConfig,
    ) -> Result<ConnectorOffsets> {
        let of_worker = Arc::clone(&self.offsets);
        // With exactly-once support, store the offsets in the cluster that the producer writes to,
        // because a transaction cannot span clusters.
        let is_remote = self.config.is_exactly_once()
            && connector.overrides("producer").contains_key("bootstrap.servers");
        let topic = connector.source.offsets_topic.as_deref().unwrap_or(of_worker.topic());
        let mut own = None;
        if self.config.mode != Mode::Standalone && (is_remote || topic != of_worker.topic()) {
            let ClientSettings { base, overrides } =
                ClientSettings::new(&self.base, &self.config, connector, "producer")?
                    .connection_only();
            let log = store::topic(&base, &self.config, "offset", topic).set_all(&overrides);
            own = Some(OffsetStore::in_topic(topic, log));
        }
        Ok(ConnectorOffsets { connector: connector.name().to_owned(), of_worker, own })
    }
}
