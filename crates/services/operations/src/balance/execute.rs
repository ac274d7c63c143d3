//! Carries out a balancing plan.
//!
//! The balance command keeps no local state. If it is interrupted, started reassignments continue,
//! still throttled; the next run waits for them, plans the remaining moves, and removes the
//! throttles.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, ElectionType, ResourceType,
};
use headwater_client::{Admin, ErrorCode, Runtime, TopicPartition};
use headwater_health::View;
use headwater_health::unknown::probed_view;
use headwater_health::words::things;

use super::{DirectoryMove, Plan, Reassignment, stall};
use crate::Observer;
use crate::error::{Error, Result};
use crate::inventory::{Inventory, TopicSettings, topic_names};
use crate::loss::check_copyable;

/// The default throttle for replica moves: the bytes per second that each broker may send, receive,
/// or copy between its log directories.
pub const DEFAULT_THROTTLE: u64 = 50 * 1024 * 1024;
/// The maximum number of partitions that are moved concurrently. It limits the extra disk space
/// used while both the old and the new replicas exist.
const MOVES_AT_ONCE: usize = 100;
/// The maximum number of partitions per request. The controller rejects a request that needs more
/// than 10,000 metadata records.
const ELECTIONS_AT_ONCE: usize = 1_000;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const STALL_CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// How long to wait for blocked partition reassignments, which gives a broker time to restart.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of metadata polls while waiting for newly elected leaders to appear.
const ELECTION_POLLS: usize = 50;
const RATES: [&str; 3] = [
    "leader.replication.throttled.rate",
    "follower.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];
const THROTTLED_REPLICAS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// Plans and executes the replica moves that balance the cluster. `show` receives the plan before
/// any change. Returns the resulting cluster state.
pub async fn execute(
    runtime: &Runtime,
    admin: &Admin,
    throttle: u64,
    observer: &mut dyn Observer,
    show: impl FnOnce(&Plan, &mut dyn Observer),
) -> Result<Inventory> {
    execute_with(runtime, admin, Plan::of, throttle, observer, show).await
}

/// Rebalances the cluster like [`execute`], but with a custom planning function.
pub async fn execute_with(
    runtime: &Runtime,
    admin: &Admin,
    planner: fn(&Inventory) -> Result<Plan>,
    throttle: u64,
    observer: &mut dyn Observer,
    show: impl FnOnce(&Plan, &mut dyn Observer),
) -> Result<Inventory> {
    let mut mover = Mover { runtime, admin, observer };
    let inventory = Inventory::complete(admin).await?;
    let earlier = admin.list_partition_reassignments(None).await?;
    if let Some(cause) = stall::cause(&inventory, &earlier) {
        return Err(stalled(&cause));
    }

    if !earlier.is_empty() {
        let count = earlier.len() as u64;
        mover
            .observer
            .say(&format!("Waiting for {} that began earlier.", things(count, "reassignment")));
        // Apply this run's replication throttle to the reassignments already in progress, because
        // the run that started them may have set a lower one.
        mover.set_rates(&inventory.view.brokers(), Some(throttle)).await?;
        mover.wait_for_reassignments(0, count).await?;
    }

    let inventory = mover.settled_inventory().await?;
    let plan = planner(&inventory)?;
    let brokers = inventory.view.brokers();
    show(&plan, mover.observer);

    if plan.copies().0 > 0 {
        let copied = plan.reassignments.iter().filter(|it| it.added().next().is_some());
        let copied: BTreeSet<_> = copied.map(|it| &it.partition).collect();
        check_copyable(admin, &|name| copied.contains(name)).await?;
        mover.set_rates(&brokers, Some(throttle)).await?;
    }
    let total = plan.reassignments.len() as u64;
    for (done, moves) in (0..).step_by(MOVES_AT_ONCE).zip(plan.reassignments.chunks(MOVES_AT_ONCE))
    {
        mover.reassign(moves).await?;
        mover.wait_for_reassignments(done + moves.len() as u64, total).await?;
    }

    let inventory = mover.settled_inventory().await?;
    let within =
        inventory.directories.iter().flat_map(|(id, all)| super::directories::even_out(*id, all));
    let within: Vec<_> = within.collect();
    if !within.is_empty() {
        mover.set_rates(&brokers, Some(throttle)).await?;
        mover.move_within_brokers(&within).await?;
    }

    mover.remove_throttles(&inventory.view).await?;
    mover.elect_preferred_leaders().await?;
    Inventory::of(admin).await
}

/// Cancels the reassignments of these partitions, which return to their previous replicas, and
/// removes all replication throttles.
pub async fn cancel(
    runtime: &Runtime,
    admin: &Admin,
    partitions: &[TopicPartition],
    observer: &mut dyn Observer,
) -> Result<()> {
    let (mut view, silent) = probed_view(admin).await?;
    // Skip unresponsive brokers. They keep their throttle rates, which have no effect once no topic
    // has throttled replicas.
    silent.into_iter().for_each(|id| view.mark_down(id));
    for partitions in partitions.chunks(ELECTIONS_AT_ONCE) {
        let targets = partitions.iter().map(|name| (name.clone(), None)).collect();
        for (partition, outcome) in admin.alter_partition_reassignments(targets, true).await? {
            if !outcome.as_ref().is_err_and(|error| error.is(ErrorCode::NoReassignmentInProgress)) {
                unless_deleted(&partition, outcome)?;
            }
        }
    }
    Mover { runtime, admin, observer }.remove_throttles(&view).await?;
    let count = things(partitions.len() as u64, "reassignment");
    observer.say(&format!("Cancelled {count} and removed the replication throttles."));
    Ok(())
}

/// The topics with throttled replicas, among those whose settings the user may read.
pub async fn throttled_topics(admin: &Admin, view: &View) -> Result<Vec<String>> {
    Ok(overriding(
        TopicSettings::of_readable(admin, &topic_names(view), Some(&THROTTLED_REPLICAS)).await?,
    ))
}

fn overriding(settings: BTreeMap<String, TopicSettings>) -> Vec<String> {
    settings
        .into_iter()
        .filter(|(_, it)| !it.overridden.is_empty())
        .map(|(topic, _)| topic)
        .collect()
}

fn stalled(cause: &str) -> Error {
    Error::Refused(format!(
        "The reassignments cannot finish: {cause}.\n\
         Fix that and repeat this command, or cancel them with `headwater cluster balance \
         --cancel`."
    ))
}

struct Mover<'a> {
    runtime: &'a Runtime,
    admin: &'a Admin,
    observer: &'a mut dyn Observer,
}

impl Mover<'_> {
    async fn reassign(&self, moves: &[Reassignment]) -> Result<()> {
        let mut throttled = BTreeMap::<&str, [Vec<String>; 2]>::new();
        for it in moves.iter().filter(|it| it.added().next().is_some()) {
            let [senders, receivers] = throttled.entry(&it.partition.topic).or_default();
            let entry = |id: i32| format!("{}:{id}", it.partition.partition.0);
            senders.extend(it.from.iter().copied().map(entry));
            receivers.extend(it.added().map(entry));
        }
        let changes = throttled.into_iter().map(|(topic, lists)| {
            let changes = THROTTLED_REPLICAS
                .iter()
                .zip(lists)
                .map(|(name, list)| change(name, Some(list.join(","))));
            (ConfigResource::new(ResourceType::Topic, topic), changes.collect())
        });
        self.configure(changes.collect()).await?;
        let targets = moves.iter().map(|it| (it.partition.clone(), Some(it.to.clone())));
        for (partition, outcome) in
            self.admin.alter_partition_reassignments(targets.collect(), true).await?
        {
            unless_deleted(&partition, outcome)?;
        }
        Ok(())
    }

    /// Waits until the running partition reassignments complete, and times out only if they stay
    /// blocked. For progress reports, `begun` is how many of the `total` reassignments have been
    /// started.
    async fn wait_for_reassignments(&mut self, begun: u64, total: u64) -> Result<()> {
        let mut checked_at = self.runtime.now();
        let mut stalled_since = None;

        loop {
            let moves = self.admin.list_partition_reassignments(None).await?;
            if self.runtime.now().since(checked_at) >= STALL_CHECK_INTERVAL {
                let inventory = Inventory::survey(self.admin).await?.inventory;
                checked_at = self.runtime.now();
                match (stall::cause(&inventory, &moves), stalled_since) {
                    (None, _) => {
                        stalled_since = None;
                        // Check again for corrupt ranges, which may be detected only when the new
                        // replica fetches them.
                        check_copyable(self.admin, &|name| moves.iter().any(|(it, _)| it == name))
                            .await?;
                    }
                    (Some(cause), None) => {
                        self.observer.say(&format!("The reassignments are blocked: {cause}."));
                        stalled_since = Some(checked_at);
                    }
                    (Some(cause), Some(since)) if checked_at.since(since) >= STALL_TIMEOUT => {
                        return Err(stalled(&cause));
                    }
                    (Some(_), Some(_)) => {}
                }
            }

            let left = moves.len() as u64;
            self.observer.progress(
                "partitions",
                begun.max(left).min(total).saturating_sub(left),
                total,
            );

            // Waits after the last reassignment too, because brokers learn of its completion a
            // moment after the controller.
            self.runtime.sleep(POLL_INTERVAL).await;
            if left == 0 {
                return Ok(());
            }
        }
    }

    /// Waits until no replica is moving between log directories, and then returns the cluster's
    /// inventory of replicas and directories.
    async fn settled_inventory(&self) -> Result<Inventory> {
        loop {
            let inventory = Inventory::of(self.admin).await?;
            if !inventory.directories.values().flatten().any(|it| it.has_future_replica) {
                return Ok(inventory);
            }
            self.runtime.sleep(POLL_INTERVAL).await;
        }
    }

    async fn move_within_brokers(&mut self, moves: &[DirectoryMove]) -> Result<()> {
        let total = moves.len() as u64;
        self.observer.say(&format!("Moving {} between log directories.", things(total, "replica")));
        for (done, moves) in (0..).step_by(MOVES_AT_ONCE).zip(moves.chunks(MOVES_AT_ONCE)) {
            self.observer.progress("replicas", done, total);
            let targets = moves.iter().map(|it| (it.partition.clone(), it.broker, it.to.clone()));
            for ((partition, _), outcome) in
                self.admin.alter_replica_log_dirs(targets.collect()).await
            {
                unless_deleted(&partition, outcome)?;
            }
            self.runtime.sleep(POLL_INTERVAL).await;
            self.settled_inventory().await?;
        }
        Ok(())
    }

    /// Elects the preferred leaders that are in sync. The others are elected later by
    /// `auto.leader.rebalance.enable`.
    async fn elect_preferred_leaders(&self) -> Result<()> {
        for _ in 0..ELECTION_POLLS {
            let mut due = View::of(self.admin).await?.partitions;
            due.retain(|it| {
                it.replicas
                    .first()
                    .is_some_and(|first| *first != it.leader && it.isr.contains(first))
            });
            let due: Vec<_> = due.into_iter().map(|it| it.name).collect();
            if due.is_empty() {
                break;
            }
            for partitions in due.chunks(ELECTIONS_AT_ONCE) {
                self.admin.elect_leaders(ElectionType::Preferred, Some(partitions)).await?;
            }
            self.runtime.sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Removes all replication throttles, as `kafka-reassign-partitions --verify` does: some may be
    /// from an interrupted run.
    async fn remove_throttles(&self, view: &View) -> Result<()> {
        let throttled = overriding(
            TopicSettings::of(self.admin, &topic_names(view), Some(&THROTTLED_REPLICAS)).await?,
        );
        let removal = |topic: &String| {
            (
                ConfigResource::new(ResourceType::Topic, topic),
                THROTTLED_REPLICAS.map(|name| change(name, None)).into(),
            )
        };
        self.configure(throttled.iter().map(removal).collect()).await?;
        self.set_rates(&view.brokers(), None).await
    }

    async fn set_rates(&self, brokers: &[i32], rate: Option<u64>) -> Result<()> {
        let changes = RATES.map(|name| change(name, rate.map(|rate| rate.to_string())));
        let of_broker = |id: &i32| {
            (ConfigResource::new(ResourceType::Broker, &id.to_string()), changes.to_vec())
        };
        self.configure(brokers.iter().map(of_broker).collect()).await
    }

    async fn configure(&self, changes: Vec<(ConfigResource, Vec<AlterConfig>)>) -> Result<()> {
        for changes in changes.chunks(ELECTIONS_AT_ONCE) {
            for (resource, outcome) in
                self.admin.incremental_alter_configs(changes.to_vec(), false).await
            {
                if let Some(error) =
                    outcome.err().filter(|error| !error.is(ErrorCode::UnknownTopicOrPartition))
                {
                    return Err(Error::about(format!("the throttle of {}", resource.name), &error));
                }
            }
        }
        Ok(())
    }
}

fn change(name: &str, value: Option<String>) -> AlterConfig {
    let operation = if value.is_some() { AlterOperation::Set } else { AlterOperation::Delete };
    AlterConfig { name: name.to_owned(), operation, value }
}

fn unless_deleted(partition: &TopicPartition, outcome: headwater_client::Result<()>) -> Result<()> {
    match outcome {
        Err(error) if !error.is(ErrorCode::UnknownTopicOrPartition) => {
            Err(Error::about(partition, &error))
        }
        _ => Ok(()),
    }
}
