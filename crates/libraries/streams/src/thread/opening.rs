//! Opens an assigned task: acquires its stores, looks up its offsets and restores its state.
//!
//! The order of the lookups matters. The committed offsets are read first and only once no
//! transaction that changes them is open. The changelogs' end offsets are read after that, so they
//! include all state that belongs to those offsets.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use headwater_client::admin::CommittedOffset;
use headwater_client::{Admin, Consumer, TopicPartition};
use headwater_runtime::sync::{lock, oneshot};
use headwater_topology::{Order, ReadStore as _, StoreSpec};

use super::AbortOnDrop;
use super::fencing::fence_former_members;
use crate::changelog_expiry;
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::lookup::{self, LogRanges, Topics};
use crate::machine::assignment::{Assignment, Role, TaskId};
use crate::machine::commit::{CommitInfo, hash};
use crate::metrics::TaskState;
use crate::restore::RestoringStore;
use crate::state::{BufferedStore, StoreId, StoreStatus};

pub(super) struct TaskInput {
    pub(super) partition: TopicPartition,
    pub(super) exists: bool,
    pub(super) committed: Option<CommittedOffset>,
    /// The leader epoch of the committed offset, if it belongs to this log; otherwise −1.
    pub(super) leader_epoch: i32,
    /// The metadata to store with this input partition's next offset commit. It includes the id of
    /// the topic that the `committed` offset refers to.
    pub(super) info: CommitInfo,
    pub(super) partition_count: i32,
}

/// An active task whose stores are restored.
pub(super) struct RestoredTask {
    pub(super) id: TaskId,
    pub(super) stores: Vec<BufferedStore>,
    pub(super) inputs: Vec<TaskInput>,
}

struct RestoringTask {
    id: TaskId,
    role: Role,
    stores: Vec<RestoringStore>,
    /// The task's input partitions; empty for a standby.
    inputs: Vec<TaskInput>,
}

struct Offsets {
    cluster: i32,
    topics: Topics,
    committed: BTreeMap<TopicPartition, CommittedOffset>,
    changelogs: LogRanges,
}

/// A background lookup of the offsets for stream tasks that are being opened. It runs concurrently
/// with the stream thread's loop.
struct Lookup {
    tasks: Vec<(TaskId, Role, Vec<BufferedStore>)>,
    result: oneshot::Receiver<Result<Offsets>>,
    _running: AbortOnDrop,
}

/// The tasks of a thread that do not process records: standbys, and active tasks that are not
/// ready.
pub(super) struct Opening {
    instance: Arc<Instance>,
    thread: usize,
    admin: Admin,
    pub(super) consumer: Rc<Consumer>,
    waiting: Assignment,
    lookup: Option<Lookup>,
    /// Outlasts the lookup, because a former member can hold back only the output's readers.
    fencing: Option<AbortOnDrop>,
    restoring: Vec<RestoringTask>,
}

fn store_specs(instance: &Instance, task: TaskId) -> impl Iterator<Item = &StoreSpec> {
    let topology = &instance.topology;
    topology.subtopologies()[task.subtopology].stores.iter().map(|index| &topology.stores()[*index])
}

fn changelog(spec: &StoreSpec, task: TaskId) -> Option<TopicPartition> {
    spec.changelog.as_ref().map(|topic| lookup::partition(topic, task.partition))
}

/// The input partitions of an active task, whether they exist or not.
fn inputs(instance: &Instance, task: TaskId, role: Role) -> impl Iterator<Item = TopicPartition> {
    let topics = instance.topology.subtopologies()[task.subtopology].inputs.iter();
    topics
        .filter(move |_| role == Role::Active)
        .map(move |topic| lookup::partition(topic, task.partition))
}

fn exists(topics: &Topics, partition: &TopicPartition) -> bool {
    topics.get(&partition.topic).is_some_and(|topic| partition.partition.0 < topic.partitions)
}

async fn look_up(
    instance: &Instance,
    admin: &Admin,
    consumer: &Consumer,
    tasks: &[(TaskId, Role)],
) -> Result<Offsets> {
    let mut partitions: Vec<_> =
        tasks.iter().flat_map(|&(id, role)| inputs(instance, id, role)).collect();
    let changelogs_of = |&(id, _): &(TaskId, Role)| {
        store_specs(instance, id).filter_map(move |it| changelog(it, id))
    };
    let changelogs: Vec<_> = tasks.iter().flat_map(changelogs_of).collect();
    let names =
        partitions.iter().chain(&changelogs).map(|partition| partition.topic.clone()).collect();
    let topics = lookup::topics(admin, names).await?;

    for &(id, role) in tasks.iter().filter(|(_, role)| *role == Role::Active) {
        if !inputs(instance, id, role).any(|partition| exists(&topics, &partition)) {
            return Err(Error::new(
                ErrorKind::Unavailable,
                format!("no input topic has the partition of task {id}"),
            ));
        }
    }

    let active = tasks.iter().filter(|(_, role)| *role == Role::Active);
    let stores = active.flat_map(|&(id, _)| store_specs(instance, id));
    changelog_expiry::take_over(instance, admin, stores).await?;

    // A query for a key must find its partition as soon as the task runs.
    let count = |it: &TopicPartition| Some((it.topic.clone(), topics.get(&it.topic)?.partitions));
    lock(&instance.partition_counts).extend(partitions.iter().filter_map(count));

    partitions.retain(|partition| exists(&topics, partition));
    let committed =
        lookup::committed_offsets(admin, instance.topology.application_id(), &partitions, true)
            .await?;
    let cluster = hash(&admin.describe_cluster(false).await?.cluster_id);

    // With the end offset of a deposed leader, a store would lack its previous owner's last writes.
    let logged: BTreeSet<&String> = changelogs.iter().map(|partition| &partition.topic).collect();
    if !logged.is_empty() {
        consumer.confirm_leaders(admin, logged.into_iter().cloned().collect()).await?;
    }

    Ok(Offsets {
        cluster,
        topics,
        committed,
        changelogs: lookup::log_ranges(admin, &changelogs).await?,
    })
}

fn inconsistent(id: TaskId, problem: &str) -> Error {
    Error::new(ErrorKind::Inconsistent, format!("task {id} cannot continue: {problem}"))
}

impl Offsets {
    /// Builds a task's input partition with its committed offset. If state checks are enabled,
    /// fails when a changelog topic was recreated since that commit, because the task's state is
    /// lost.
    fn input(
        &self,
        instance: &Instance,
        id: TaskId,
        partition: TopicPartition,
    ) -> Result<TaskInput> {
        let topic = self.topics[&partition.topic];
        let mut committed = self.committed.get(&partition).cloned();
        let stored = committed.as_ref().and_then(CommitInfo::of);
        // Unlike the topic ids, this count is also valid in a copy of the cluster.
        let unusable_records = stored.as_ref().map_or(0, |it| it.unusable_records);
        let stored = stored.filter(|it| it.cluster == self.cluster);

        // The epoch of an offset that was copied from another log says nothing about this one.
        let is_own = stored.as_ref().is_some_and(|it| it.topic_id == topic.id);
        let leader_epoch = committed.as_ref().filter(|_| is_own).map_or(-1, |it| it.leader_epoch);
        let stored = stored.unwrap_or(CommitInfo {
            cluster: self.cluster,
            topic_id: topic.id,
            unusable_records,
            changelogs: Vec::new(),
        });

        let mut changelogs = Vec::new();
        for name in store_specs(instance, id).filter_map(|spec| spec.changelog.as_ref()) {
            let current = (hash(name), self.topics[name].id);
            if instance.config.checks_state
                && stored.changelogs.iter().any(|it| it.0 == current.0 && it.1 != current.1)
            {
                return Err(inconsistent(
                    id,
                    &format!("its state is lost, because the topic {name} was deleted"),
                ));
            }
            changelogs.push(current);
        }

        // Deleting a topic deletes its committed offsets, so read a recreated source topic from
        // offset 0.
        let is_source = instance.topology.subtopologies()[id.subtopology]
            .source_topics
            .contains(&partition.topic);
        let is_recreated = lock(&instance.committed_topic_ids)
            .get(&partition)
            .is_some_and(|known| *known != topic.id);
        let exists = exists(&self.topics, &partition);
        if exists && is_source && is_recreated {
            committed.get_or_insert(0.into());
        }

        Ok(TaskInput {
            exists,
            committed,
            leader_epoch,
            partition,
            info: CommitInfo { changelogs, ..stored },
            partition_count: topic.partitions,
        })
    }
}

impl RestoredTask {
    /// Fails if the task has state in a store with a changelog but no committed offsets. A task
    /// commits offsets before its first record, so they must have been lost.
    pub(super) fn check_offsets(&self, instance: &Instance) -> Result<()> {
        if !instance.config.checks_state
            || self.inputs.iter().any(|input| input.committed.is_some())
        {
            return Ok(());
        }
        let mut has_state = false;
        for (_, store) in store_specs(instance, self.id)
            .zip(&self.stores)
            .filter(|(spec, _)| spec.changelog.is_some())
        {
            store.scan(&[], None, Order::Ascending, &mut |_, _| {
                has_state = true;
                false
            })?;
        }
        if !has_state {
            return Ok(());
        }
        let input = &self.inputs[0].partition;
        let problem = format!(
            "it has state but no committed offset for {input}, and would process records twice; \
             the offsets have expired or were deleted"
        );
        Err(inconsistent(self.id, &problem))
    }
}

impl Opening {
    pub(super) fn new(
        instance: Arc<Instance>,
        thread: usize,
        admin: Admin,
        consumer: Consumer,
    ) -> Opening {
        let consumer = Rc::new(consumer);
        let (waiting, restoring) = (Assignment::new(), Vec::new());
        Opening {
            instance,
            thread,
            admin,
            consumer,
            waiting,
            lookup: None,
            fencing: None,
            restoring,
        }
    }

    /// Applies a new assignment: tasks that are still assigned keep restoring, new ones are queued
    /// for opening, and the rest are closed.
    pub(super) fn assign(&mut self, mut tasks: Assignment) {
        self.restoring.retain(|task| tasks.remove(&(task.id, task.role)));
        if self.instance.config.exactly_once && tasks.iter().any(|it| it.1 == Role::Active) {
            let (instance, admin) = (Arc::clone(&self.instance), self.admin.clone());
            let fence = async move { fence_former_members(&instance, &admin).await };
            self.fencing =
                Some(AbortOnDrop(self.instance.runtime.spawn_local("streams-fencing", fence)));
        }
        (self.waiting, self.lookup) = (tasks, None);
        self.assign_consumer();
    }

    fn assign_consumer(&self) {
        let stores = self.restoring.iter().flat_map(|task| &task.stores);
        self.consumer.assign(stores.flat_map(RestoringStore::partitions).collect());
    }

    /// The tasks that this thread is opening or restoring, each with its state and, if known, its
    /// changelog lag.
    pub(super) fn tasks(&self) -> impl Iterator<Item = (TaskId, TaskState, Option<i64>)> {
        let looked_up =
            self.lookup.iter().flat_map(|lookup| &lookup.tasks).map(|(id, role, _)| (*id, *role));
        let unknown =
            self.waiting.iter().copied().chain(looked_up).map(|(id, role)| (id, role, None));
        let lag = |task: &RestoringTask| task.stores.iter().map(RestoringStore::lag).sum();
        let known = self.restoring.iter().map(move |task| (task.id, task.role, Some(lag(task))));
        let state =
            |role| if role == Role::Active { TaskState::Restoring } else { TaskState::Standby };
        unknown.chain(known).map(move |(id, role, lag)| (id, state(role), lag))
    }

    /// Advances offset lookups and state restoration without blocking. Returns the number of
    /// restored records, and the active tasks that are fully restored.
    pub(super) fn advance(&mut self) -> Result<(usize, Vec<RestoredTask>)> {
        self.finish_lookup()?;
        if self.lookup.is_none() && !self.waiting.is_empty() {
            self.start_lookup()?;
        }

        let mut count = 0;
        for store in self.restoring.iter_mut().flat_map(|task| &mut task.stores) {
            if let Some(max_ahead_ms) = self.instance.config.max_ahead_ms {
                store.cap_time(self.instance.runtime.wall_clock_ms().saturating_add(max_ahead_ms));
            }
            count += store.poll(&self.consumer)?;
        }

        let is_ready = |task: &mut RestoringTask| {
            task.role == Role::Active && task.stores.iter().all(RestoringStore::is_restored)
        };
        let restored = |RestoringTask { id, stores, inputs, .. }| RestoredTask {
            id,
            stores: stores.into_iter().map(|it| it.store).collect(),
            inputs,
        };
        let ready: Vec<_> = self.restoring.extract_if(.., is_ready).map(restored).collect();
        if !ready.is_empty() {
            self.assign_consumer();
        }
        Ok((count, ready))
    }

    /// Acquires the stores of waiting tasks and starts their offset lookup. A task keeps waiting
    /// while a fenced thread of this process still holds its stores.
    fn start_lookup(&mut self) -> Result<()> {
        let mut tasks = Vec::new();
        for (id, role) in self.waiting.clone() {
            let acquire = |spec: &StoreSpec| {
                self.instance.state.acquire(
                    &StoreId { name: spec.name.clone(), partition: id.partition },
                    spec.in_memory,
                )
            };
            if let Some(stores) =
                store_specs(&self.instance, id).map(acquire).collect::<Result<_, _>>()?
            {
                self.waiting.remove(&(id, role));
                tasks.push((id, role, stores));
            }
        }

        if tasks.is_empty() {
            return Ok(());
        }

        let ids: Vec<_> = tasks.iter().map(|(id, role, _)| (*id, *role)).collect();
        let instance = Arc::clone(&self.instance);
        let admin = self.admin.clone();
        let consumer = Rc::clone(&self.consumer);
        let thread = self.thread;
        let (sender, result) = oneshot::channel();
        let running = self.instance.runtime.spawn_local("streams-lookup", async move {
            let attempt = async || look_up(&instance, &admin, &consumer, &ids).await;
            let _ = sender.send(
                lookup::retry(&instance.runtime, "look up the offsets of new tasks", attempt).await,
            );
            instance.threads[thread].wake_thread.notify_one();
        });

        self.lookup = Some(Lookup { tasks, result, _running: AbortOnDrop(running) });
        Ok(())
    }

    fn finish_lookup(&mut self) -> Result<()> {
        let Some(result) = self.lookup.as_mut().and_then(|lookup| lookup.result.try_recv()) else {
            return Ok(());
        };
        let offsets = result.map_err(|_| Error::stopped())??;

        let first_new = self.restoring.len();
        for (id, role, stores) in self.lookup.take().into_iter().flat_map(|lookup| lookup.tasks) {
            // Validate the task's input offsets before restoring its stores. If the changelog has
            // been lost, restoring would erase the only remaining copy of the state.
            let inputs = inputs(&self.instance, id, role)
                .map(|partition| offsets.input(&self.instance, id, partition));
            let inputs = inputs.collect::<Result<_>>()?;

            let restoring = |(spec, store): (&StoreSpec, BufferedStore)| {
                let store = RestoringStore::new(
                    spec,
                    store,
                    changelog(spec, id).into_iter().collect(),
                    &offsets.topics,
                    &offsets.changelogs,
                )?;
                if role != Role::Active {
                    store.store.set_status(StoreStatus::Standby);
                }
                Ok(store)
            };
            let stores: Vec<_> = store_specs(&self.instance, id)
                .zip(stores)
                .map(restoring)
                .collect::<Result<_>>()?;

            let lag: i64 = stores.iter().map(RestoringStore::lag).sum();
            tracing::info!(task = %id, ?role, offsets_to_restore = lag, "opening a task");
            self.restoring.push(RestoringTask { id, role, stores, inputs });
        }

        self.assign_consumer();
        self.restoring[first_new..]
            .iter()
            .flat_map(|task| &task.stores)
            .try_for_each(|store| store.seek(&self.consumer))
    }
}
