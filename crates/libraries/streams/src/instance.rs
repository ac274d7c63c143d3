//! What the threads of one running instance share.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};

use headwater_client::messages::streams_group_heartbeat_request::{
    self as wire, StreamsGroupHeartbeatRequest,
};
use headwater_client::{Admin, Runtime, TopicPartition};
use headwater_runtime::Incoming;
use headwater_runtime::sync::{Notify, lock, oneshot, watch};
use headwater_topology::Topology;

use crate::config::{Config, with_client_id};
use crate::error::{Error, Result};
use crate::machine::assignment::{Endpoint, HostMap, TaskId};
use crate::machine::join::wire_topology;
use crate::machine::member::{Member, TaskOffsets};
use crate::metrics::{Metrics, TaskStatus};
use crate::state::State;

/// The lifecycle state of a streams application instance, such as rebalancing, running or stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Status {
    /// A thread is joining the group, or an active task is being restored. The other tasks keep
    /// running.
    Rebalancing,
    /// All threads are members of the group, and all their active tasks process records.
    Running,
    /// The threads are committing and leaving the group.
    Stopping,
    /// The instance has stopped on request.
    Stopped,
    /// The instance has stopped because of this error.
    Failed(Error),
}

impl Status {
    pub(crate) fn has_ended(&self) -> bool {
        matches!(self, Status::Stopped | Status::Failed(_))
    }
}

/// Receives the input partitions of the tasks that have been drained.
pub(crate) type DrainRequest = oneshot::Sender<Vec<TopicPartition>>;

/// The state and wake-up signals that a stream thread shares with its group member, whose
/// heartbeats run on the control thread.
pub(crate) struct ThreadLink {
    member: Mutex<Member>,
    pub(crate) wake_thread: Notify,
    pub(crate) wake_member: Notify,
    is_running: AtomicBool,
    /// The callers of [`Running::drain`](crate::Running::drain) who wait for this thread.
    drains: Mutex<Vec<DrainRequest>>,
}

impl ThreadLink {
    pub(crate) fn member(&self) -> MutexGuard<'_, Member> {
        lock(&self.member)
    }

    pub(crate) fn request_drain(&self) -> oneshot::Receiver<Vec<TopicPartition>> {
        let (sender, receiver) = oneshot::channel();
        let mut drains = lock(&self.drains);
        drains.retain(|earlier| !earlier.is_closed());
        drains.push(sender);
        self.wake_thread.notify_one();
        receiver
    }

    pub(crate) fn take_drain_requests(&self) -> Vec<DrainRequest> {
        std::mem::take(&mut *lock(&self.drains))
    }

    /// Updates the stream thread's group member state, and wakes its heartbeat task to act on the
    /// update.
    pub(crate) fn update_member(&self, change: impl FnOnce(&mut Member)) {
        change(&mut self.member());
        self.wake_member.notify_one();
    }
}

pub(crate) struct Instance {
    pub(crate) runtime: Runtime,
    pub(crate) topology: Topology,
    pub(crate) config: Config,
    pub(crate) state: State,
    /// The advertised endpoint.
    pub(crate) endpoint: Option<Endpoint>,
    pub(crate) threads: Vec<ThreadLink>,
    pub(crate) status: watch::Sender<Status>,
    pub(crate) hosts: Mutex<HostMap>,
    /// The partition counts of the input topics, once they exist.
    pub(crate) partition_counts: Mutex<BTreeMap<String, i32>>,
    /// The id of each input partition's topic at this instance's last commit.
    pub(crate) committed_topic_ids: Mutex<BTreeMap<TopicPartition, headwater_client::Uuid>>,
    /// For each partition of an internal topic that awaits purging, the offset below which its
    /// records can be deleted.
    pub(crate) purgeable: Mutex<BTreeMap<TopicPartition, i64>>,
    /// For each changelog partition that the application purges, the timestamp from which its
    /// committed store still needs the records.
    pub(crate) changelogs_needed_from: Mutex<BTreeMap<TopicPartition, i64>>,
    /// The changelogs whose time limit the instance has not been allowed to remove.
    pub(crate) expiring_changelogs: Mutex<BTreeSet<String>>,
    /// Idle connections to the query listeners of other instances.
    pub(crate) connections: Mutex<BTreeMap<Endpoint, Vec<Incoming>>>,
    metrics: Mutex<Metrics>,
    failure: Mutex<Option<Error>>,
}

impl Instance {
    pub(crate) fn new(
        runtime: Runtime,
        topology: Topology,
        config: Config,
        state: State,
        endpoint: Option<Endpoint>,
        session_timeout_ms: u64,
    ) -> Instance {
        let link = |index: usize| {
            let join = StreamsGroupHeartbeatRequest {
                group_id: topology.application_id().to_owned(),
                // Use a stable member id, so that a restarted process gets its tasks back without
                // waiting for the session timeout. The host name keeps a copied state directory
                // from taking over a running process's members.
                member_id: format!("{}-{}-{}", state.process_id, runtime.host_name(), index + 1),
                rebalance_timeout_ms: config.max_poll_interval_ms,
                topology: Some(wire_topology(&topology, config.topology_epoch, &config.topics)),
                process_id: Some(state.process_id.to_string()),
                user_endpoint: endpoint
                    .clone()
                    .map(|Endpoint { host, port }| wire::Endpoint { host, port }),
                client_tags: Some(Vec::new()),
                ..StreamsGroupHeartbeatRequest::default()
            };

            ThreadLink {
                member: Mutex::new(Member::new(
                    join,
                    session_timeout_ms,
                    runtime.now().as_millis(),
                )),
                wake_thread: Notify::new(),
                wake_member: Notify::new(),
                is_running: AtomicBool::new(false),
                drains: Mutex::default(),
            }
        };

        Instance {
            threads: (0..config.threads).map(link).collect(),
            status: watch::channel(Status::Rebalancing).0,
            hosts: Mutex::default(),
            partition_counts: Mutex::default(),
            committed_topic_ids: Mutex::default(),
            purgeable: Mutex::default(),
            changelogs_needed_from: Mutex::default(),
            expiring_changelogs: Mutex::default(),
            connections: Mutex::default(),
            metrics: Mutex::default(),
            failure: Mutex::default(),
            runtime,
            topology,
            config,
            state,
            endpoint,
        }
    }

    /// The core of a stream thread. A simulated node may have fewer cores than threads.
    pub(crate) fn thread_core(&self, index: usize) -> usize {
        self.config
            .placement
            .as_ref()
            .map_or(index % self.runtime.cores().max(1), |it| it.cores[index])
    }

    /// The core for global tables, queries and cleanup, which may block on the disk and so must not
    /// delay heartbeats.
    pub(crate) fn background_core(&self) -> usize {
        match &self.config.placement {
            Some(placement) => placement.pool.background_core(),
            None => self.thread_core(self.config.threads),
        }
    }

    pub(crate) fn client_id(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.config.client_id)
    }

    pub(crate) fn admin(&self, suffix: &str) -> Result<Admin> {
        let clients = &self.config.clients;
        Ok(clients
            .base
            .local_admin(&self.runtime, &with_client_id(&clients.admin, self.client_id(suffix)))?)
    }

    /// Returns the admin client that a pool's instances share on this thread, or without a pool a
    /// new one from [`Instance::admin`].
    pub(crate) fn shared_admin(&self, suffix: &str) -> Result<Rc<Admin>> {
        match &self.config.placement {
            Some(placement) => placement.pool.admin(),
            None => self.admin(suffix).map(Rc::new),
        }
    }

    pub(crate) fn metrics(&self) -> MutexGuard<'_, Metrics> {
        lock(&self.metrics)
    }

    /// The number of tasks of a subtopology, once all its input topics exist.
    pub(crate) fn task_count(&self, subtopology: usize) -> Option<i32> {
        let counts = lock(&self.partition_counts);
        let inputs = &self.topology.subtopologies()[subtopology].inputs;
        inputs.iter().try_fold(1, |most, topic| Some(most.max(*counts.get(topic)?)))
    }

    pub(crate) fn task_offsets(&self) -> TaskOffsets {
        let mut sums = TaskOffsets::new();
        for (id, checkpoint) in self.state.checkpoints() {
            let subtopology = self.topology.store(&id.name).and_then(|spec| spec.subtopology);
            if let (Some(subtopology), Some(offset)) =
                (subtopology, checkpoint.offsets.get(&id.partition))
            {
                *sums.entry(TaskId { subtopology, partition: id.partition }).or_default() += offset;
            }
        }
        sums
    }

    /// Publishes the tasks of one thread, and whether all of them are running.
    pub(crate) fn publish_thread(&self, index: usize, is_running: bool, tasks: Vec<TaskStatus>) {
        let mut metrics = self.metrics();
        metrics.tasks.retain(|task| task.thread != index);
        metrics.tasks.extend(tasks);
        metrics.tasks.sort_by_key(|task| task.id);
        drop(metrics);
        if self.threads[index].is_running.swap(is_running, Ordering::SeqCst) == is_running {
            return;
        }
        self.status.modify(|status| {
            if matches!(status, Status::Rebalancing | Status::Running) {
                let all =
                    self.threads.iter().all(|thread| thread.is_running.load(Ordering::SeqCst));
                *status = if all { Status::Running } else { Status::Rebalancing };
            }
        });
    }

    /// Asks all threads to commit and end.
    pub(crate) fn stop(&self) {
        self.status.modify(|status| {
            if !status.has_ended() {
                *status = Status::Stopping;
            }
        });
        self.threads.iter().for_each(|thread| thread.wake_thread.notify_one());
    }

    /// Stops the Streams instance because of an error. If several errors occur, the first is the
    /// one returned to the application.
    pub(crate) fn fail(&self, error: Error) {
        tracing::error!(
            application = self.topology.application_id(), %error, "the application is stopping"
        );
        lock(&self.failure).get_or_insert(error);
        self.stop();
    }

    pub(crate) fn is_stopping(&self) -> bool {
        !matches!(self.status.get(), Status::Rebalancing | Status::Running)
    }

    /// Waits for a status that satisfies `condition`.
    pub(crate) async fn wait_for(&self, condition: impl FnMut(&Status) -> bool) -> Status {
        self.status.subscribe().wait_for(condition).await.expect("this instance owns the sender")
    }

    pub(crate) async fn stopping(&self) {
        self.wait_for(|status| !matches!(status, Status::Rebalancing | Status::Running)).await;
    }

    pub(crate) fn set_ended(&self) {
        self.metrics().tasks.clear();
        self.status.send(lock(&self.failure).clone().map_or(Status::Stopped, Status::Failed));
    }
}
