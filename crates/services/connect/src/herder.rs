//! Reconciles this worker's running connectors and tasks with the stored configurations and the
//! assignment. It does no I/O, so it keeps working while the brokers are unreachable.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_connector_api::Context;
use headwater_host::CancellationToken;
use tokio::sync::watch;
use tokio::task::{AbortHandle, Id, JoinSet};
use tracing::Instrument as _;

use crate::leader;
use crate::settings::Mode;
use crate::status::LiveStatus;
use crate::store::TaskId;
use crate::store::configs::{Request, Restart, StoredConnector, TargetState};
use crate::store::statuses::{RunState, Subject};
use crate::task::{Command, Task};
use crate::worker::Worker;

struct LocalTask {
    version: u64,
    command: watch::Sender<Command>,
    status: Arc<LiveStatus>,
    /// The id of the tokio task; `None` after it has ended. A failed task keeps its entry until it
    /// is restarted or revoked.
    running: Option<Id>,
}

/// The background job and the status that the group leader keeps for one version of a connector's
/// configuration.
struct LocalConnector {
    version: u64,
    status: Arc<LiveStatus>,
    job: AbortHandle,
}

pub(crate) struct Herder {
    worker: Arc<Worker>,
    tasks: BTreeMap<TaskId, LocalTask>,
    connectors: BTreeMap<String, LocalConnector>,
    running: JoinSet<()>,
}

impl Herder {
    /// Runs the herder's reconciliation loop until `stop` is cancelled and all tasks have ended.
    pub(crate) async fn run(worker: Arc<Worker>, stop: CancellationToken) {
        let mut configs = worker.configs.table.state.subscribe();
        let mut assignment = worker.assignment.subscribe();
        let mut herder = Self {
            worker,
            tasks: BTreeMap::new(),
            connectors: BTreeMap::new(),
            running: JoinSet::new(),
        };
        loop {
            let is_stopping = stop.is_cancelled();
            herder.reconcile(is_stopping);
            if is_stopping && herder.tasks.is_empty() {
                return;
            }
            tokio::select! {
                _ = configs.changed() => {}
                _ = assignment.changed() => {}
                Some(ended) = herder.running.join_next_with_id() => {
                    let id = Some(ended.map_or_else(|error| error.id(), |(id, ())| id));
                    herder.tasks.values_mut().filter(|task| task.running == id).for_each(|task| task.running = None);
                }
                () = stop.cancelled(), if !is_stopping => {}
            }
        }
    }

    fn reconcile(&mut self, is_stopping: bool) {
        for request in self.worker.take_requests() {
            match request {
                Request::Restart(name, restart) => self.restart(&name, restart),
                Request::LogLevel { logger, level } => {
                    drop(crate::loggers::set_level(&logger, &level))
                }
            }
        }

        let assignment = self.worker.assignment.borrow().clone();
        let stored = self.worker.configs.table.read(|configs| configs.connectors.clone());
        let stored = if is_stopping { BTreeMap::new() } else { stored };
        let is_assigned = |id: &TaskId| {
            self.worker.config.mode == Mode::Standalone || assignment.tasks.contains(id)
        };

        let mut wanted = BTreeMap::new();
        for (name, connector) in
            stored.iter().filter(|(_, connector)| self.may_run_tasks(connector))
        {
            wanted.extend(
                connector.task_ids(name).into_iter().filter(is_assigned).map(|id| (id, connector)),
            );
        }

        self.reconcile_tasks(&wanted);
        let none = BTreeMap::new();
        self.reconcile_connectors(if self.worker.is_leader() { &stored } else { &none });

        if self.tasks.keys().all(|id| assignment.tasks.contains(id)) {
            self.worker.settled_epoch.send_replace(assignment.epoch);
        }
    }

    fn may_run_tasks(&self, connector: &StoredConnector) -> bool {
        connector.target != TargetState::Stopped && !leader::needs_fencing(&self.worker, connector)
    }

    fn reconcile_tasks(&mut self, wanted: &BTreeMap<TaskId, &StoredConnector>) {
        let mut replaced = Vec::new();
        self.tasks.retain(|id, task| {
            let current =
                wanted.get(id).filter(|connector| connector.tasks_version == task.version);
            let next = current
                .filter(|_| *task.command.borrow() != Command::Stop)
                .map_or(Command::Stop, |it| next_command(it, *task.command.borrow()));
            task.command.send_if_modified(|command| std::mem::replace(command, next) != next);
            let is_over = next == Command::Stop && task.running.is_none();
            match (is_over, wanted.contains_key(id)) {
                (true, true) => replaced.push(id.clone()),
                (true, false) => self.worker.local.remove(&Subject::Task(id.clone())),
                (false, _) => {}
            }
            !is_over
        });
        for (id, connector) in wanted {
            if !self.tasks.contains_key(id) {
                let state =
                    if replaced.contains(id) { RunState::Restarting } else { RunState::Unassigned };
                self.start_task(id, connector, next_command(connector, Command::Pause), state);
            }
            let task = &self.tasks[id];
            let is_paused = *task.command.borrow() == Command::Pause;
            task.status.set_awaits_config(is_paused && connector.target == TargetState::Started);
        }
    }

    fn start_task(
        &mut self,
        id: &TaskId,
        connector: &StoredConnector,
        command: Command,
        state: RunState,
    ) {
        tracing::info!(task = %id, "starting a task");
        let context = self.worker.config.context(&id.connector, id.task);
        let subject = Subject::Task(id.clone());
        // What an earlier run has proved remains true, so a restart makes no view BEHIND.
        let complete_at_ms = self.worker.status(&subject).details.complete_at_ms;
        let status = self.worker.local.insert(subject, context, state);
        status.note_complete_at(complete_at_ms);
        status.tasks_version.get_or_init(|| connector.tasks_version);
        let command = watch::Sender::new(command);
        let task = Task {
            worker: Arc::clone(&self.worker),
            id: id.clone(),
            version: connector.tasks_version,
            generation: self.worker.assignment.borrow().generation,
            connector_config: Arc::clone(&connector.applied_config),
            task_config: connector.tasks[id.task as usize].clone(),
            command: command.subscribe(),
            status: Arc::clone(&status),
        };
        let running = Some(self.running.spawn(task.supervise()).id());
        self.tasks.insert(
            id.clone(),
            LocalTask { version: connector.tasks_version, command, status, running },
        );
    }

    fn reconcile_connectors(&mut self, wanted: &BTreeMap<String, StoredConnector>) {
        self.connectors.retain(|name, local| {
            let is_current =
                wanted.get(name).is_some_and(|connector| connector.version == local.version);
            if !is_current {
                local.job.abort();
            }
            if !wanted.contains_key(name) {
                self.worker.local.remove(&Subject::Connector(name.clone()));
            }
            is_current
        });

        for (name, connector) in wanted {
            if self.connectors.contains_key(name) {
                continue;
            }

            let context = Context::new(name, 0, self.worker.config.files.clone());
            let status = self.worker.local.insert(
                Subject::Connector(name.clone()),
                context,
                RunState::Unassigned,
            );
            let run = leader::run(
                Arc::clone(&self.worker),
                name.clone(),
                connector.clone(),
                Arc::clone(&status),
            );
            let job =
                tokio::spawn(run.instrument(tracing::error_span!("leader", connector = %name)));

            self.connectors.insert(
                name.clone(),
                LocalConnector {
                    version: connector.version,
                    status: Arc::clone(&status),
                    job: job.abort_handle(),
                },
            );
            self.running.spawn(async move { status.finish(job.await) });
        }
    }

    /// Stops the connector and tasks that a restart request names. The next reconciliation starts
    /// them again.
    fn restart(&mut self, name: &str, restart: Restart) {
        let applies =
            |task, status: &LiveStatus| restart.applies(task, status.state() == RunState::Failed);
        for (id, task) in self.tasks.iter().filter(|(id, _)| id.connector == name) {
            if applies(Some(id.task), &task.status) {
                task.status.set_state(RunState::Restarting);
                task.command.send_replace(Command::Stop);
            }
        }
        if let Some(connector) =
            self.connectors.get_mut(name).filter(|it| applies(None, &it.status))
        {
            // Force a restart of the connector by setting its version to 0, which no stored
            // connector has.
            connector.version = 0;
        }
    }
}

/// Decides whether a task runs or pauses. A task with outdated settings does not start or resume
/// until the leader's new task configurations replace it.
fn next_command(connector: &StoredConnector, current: Command) -> Command {
    match connector.target {
        TargetState::Paused => Command::Pause,
        _ if connector.applied_config != connector.config => current,
        _ => Command::Run,
    }
}
