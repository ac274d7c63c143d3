//! What the leader does for each connector: it makes the task configurations, and fences the
//! producers of earlier tasks.

use std::sync::Arc;

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::Plugin;
use tokio::time::{Instant, sleep};

use crate::clients::connect_error;
use crate::config::ConnectorConfig;
use crate::retained_log;
use crate::retry::Backoff;
use crate::status::LiveStatus;
use crate::store::configs::{Configs, StoredConnector, TargetState, fencing_entry, task_entries};
use crate::store::statuses::RunState;
use crate::worker::Worker;

/// Generates task configurations and fences old producers for one version of a connector. It also
/// watches a source's retained log. Returns when no work remains or the connector has failed.
pub(crate) async fn run(
    worker: Arc<Worker>,
    name: String,
    stored: StoredConnector,
    status: Arc<LiveStatus>,
) -> Result<()> {
    let connector = match (stored.target, ConnectorConfig::read(&worker.config, &stored.config)) {
        // Invalid settings do not fail a stopped connector, because users often stop it to correct
        // them.
        (TargetState::Stopped, Err(_)) => {
            status.set_state(RunState::Stopped);
            return Ok(());
        }
        (_, connector) => connector?,
    };

    status.set_secrets(connector.secrets.clone());
    status.set_state(match stored.target {
        TargetState::Started => RunState::Running,
        TargetState::Paused => RunState::Paused,
        TargetState::Stopped => RunState::Stopped,
    });

    let configure = configure(&worker, &name, &stored, &connector, &status);
    let watch = async {
        retained_log::watch(&worker, &connector, &status).await;
        Ok(())
    };
    tokio::try_join!(configure, watch).map(drop)
}

async fn configure(
    worker: &Worker,
    name: &str,
    stored: &StoredConnector,
    connector: &ConnectorConfig,
    status: &LiveStatus,
) -> Result<()> {
    let interval = connector.plugin.connector().reconfigure_interval(connector.properties());
    let mut backoff = Backoff::default();
    loop {
        let round = async {
            if stored.target == TargetState::Started
                && worker.is_of_other_cluster(connector.properties()).await?
            {
                status.set_state(RunState::Paused);
            }

            // Fence old producers first, so that existing tasks can run even if an outage of the
            // external system prevents generating new task configurations.
            fence(worker, name, connector).await?;
            configure_tasks(worker, name, stored, connector, status).await?;
            fence(worker, name, connector).await
        };

        let delay = match round.await {
            Err(error) => backoff.after(connector, error, status, Instant::now())?,
            Ok(()) => {
                backoff.reset(status);
                let Some(interval) = interval.filter(|_| stored.target == TargetState::Started)
                else {
                    return Ok(());
                };
                interval
            }
        };
        sleep(delay).await;
    }
}

async fn configure_tasks(
    worker: &Worker,
    name: &str,
    stored: &StoredConnector,
    connector: &ConnectorConfig,
    status: &LiveStatus,
) -> Result<()> {
    let tasks = match stored.target {
        TargetState::Started => task_configs(stored, connector, status).await?,
        TargetState::Paused => return Ok(()),
        TargetState::Stopped => Vec::new(),
    };
    let decide = |configs: &Configs| {
        let current =
            configs.connectors.get(name).filter(|current| current.version == stored.version);
        let differs = |it: &StoredConnector| {
            *it.tasks != tasks || (!tasks.is_empty() && it.applied_config != stored.config)
        };
        Ok(if current.is_some_and(differs) { task_entries(name, &tasks) } else { Vec::new() })
    };
    worker.configs.update(decide).await.map_err(connect_error)
}

/// Generates the task configurations. Each has all settings of the connector, as Java connectors
/// expect. Variables stay unresolved, so no secret is stored.
async fn task_configs(
    stored: &StoredConnector,
    connector: &ConnectorConfig,
    status: &LiveStatus,
) -> Result<Vec<Properties>> {
    let class = connector.plugin.connector();
    let max_tasks = connector.common.max_tasks;
    let overlays = class.task_configs(connector.properties(), max_tasks, &status.context).await?;
    if overlays.len() > max_tasks {
        let count = overlays.len();
        return Err(ConnectError::fatal(format!(
            "The connector has generated {count} tasks, which is more than tasks.max={max_tasks}."
        )));
    }
    let complete = |overlay: Properties| {
        let mut task = Properties::clone(&stored.config);
        task.extend(
            overlay
                .into_iter()
                .filter(|(key, value)| connector.properties().get(key) != Some(value)),
        );
        task.insert("task.class".to_owned(), class.task_class().to_owned());
        task
    };
    Ok(overlays.into_iter().map(complete).collect())
}

/// Whether the connector's tasks must wait until the producers of its earlier tasks are fenced.
pub(crate) fn needs_fencing(worker: &Worker, connector: &StoredConnector) -> bool {
    let class = connector.applied_config.get("connector.class");
    let is_sink =
        class.is_some_and(|class| matches!(worker.config.plugin(class), Ok(Plugin::Sink(_))));
    worker.config.is_exactly_once() && connector.awaits_fencing && !is_sink
}

/// Fences the producers of all of a connector's previous tasks, and records the fencing. A new task
/// fences only the task with the same id, but may have taken over source partitions from any of
/// them.
pub(crate) async fn fence(worker: &Worker, name: &str, connector: &ConnectorConfig) -> Result<()> {
    let (stored, previous_count) = worker
        .configs
        .table
        .read(|it| (it.connectors.get(name).cloned(), it.task_counts.get(name).copied()));
    let Some(stored) = stored.filter(|stored| needs_fencing(worker, stored)) else { return Ok(()) };
    let previous_count = previous_count.unwrap_or(0);
    if previous_count > 1 || (previous_count == 1 && stored.tasks.len() != 1) {
        let ids: Vec<_> = (0..previous_count)
            .map(|task| worker.config.task_transactional_id(name, task))
            .collect();
        let admin = worker.connector_admin(connector)?;
        let fence = admin.run(async move |admin| {
            admin.fence_producers(&ids).await.into_iter().try_for_each(|(_, it)| it.map(drop))
        });
        fence.await.flatten().map_err(|error| {
            connect_error(error).context("Cannot fence the connector's earlier tasks")
        })?;
    }
    let decide = |configs: &Configs| {
        let is_due = configs
            .connectors
            .get(name)
            .is_some_and(|it| it.tasks_version == stored.tasks_version && it.awaits_fencing);
        Ok(Vec::from_iter(is_due.then(|| fencing_entry(name, stored.tasks.len()))))
    };
    worker.configs.update(decide).await.map_err(connect_error)
}
