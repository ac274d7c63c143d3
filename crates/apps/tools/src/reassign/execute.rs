//! Implements `kafka-reassign-partitions --execute` and `--cancel`, which start and cancel the
//! reassignments in a JSON file.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition};
use headwater_client::Admin;
use headwater_runtime::Runtime;

use super::generate::{current, places_of};
use super::plan::{Plan, Replica};
use super::verify::{MoveState, moving};
use super::{execution, failed, failures, joined, plural, terse, throttles};
use crate::console::{Console, Stop};
use crate::java::hash_order;

/// The retry interval of a log directory move, which fails until the replica exists on its broker.
const PAUSE: Duration = Duration::from_millis(100);

/// The options of `--execute`.
pub(super) struct ExecuteOptions {
    pub(super) additional: bool,
    pub(super) may_change_factor: bool,
    /// The inter-broker throttle in bytes per second; negative for no limit.
    pub(super) throttle: i64,
    /// The throttle for moves between log directories; negative for no limit.
    pub(super) directory_throttle: i64,
    /// How long moves between log directories may take to begin.
    pub(super) timeout_ms: u64,
}

/// Starts the plan's reassignments (`--execute`).
pub(super) async fn execute(
    runtime: &Runtime,
    admin: &Admin,
    plan: &Plan,
    asked: &ExecuteOptions,
    console: &mut Console,
) -> Result<(), Stop> {
    plan.check()?;
    let ongoing = admin.list_partition_reassignments(None).await.map_err(execution)?;
    if !asked.additional && !ongoing.is_empty() {
        return Err(terse(
            "Cannot execute because there is an existing partition assignment.  Use --additional \
             to override this and create a new partition assignment in addition to the existing \
             one. The --additional flag can also be used to change the throttle by resubmitting \
             the current reassignment.",
        ));
    }

    let cluster = admin.describe_cluster(false).await.map_err(execution)?;
    let known = |broker: &i32| cluster.brokers.iter().any(|it| it.broker_id == *broker);
    let brokers: BTreeSet<i32> =
        plan.partitions.iter().flat_map(|(_, replicas)| replicas).copied().collect();
    let brokers = hash_order(brokers.into_iter().collect(), |broker| *broker);
    if let Some(broker) = brokers.iter().find(|broker| !known(broker)) {
        return Err(failed(format!("Unknown broker id {broker}")).into());
    }

    let mut partitions: Vec<TopicPartition> =
        plan.partitions.iter().map(|(it, _)| it.clone()).collect();
    let now = places_of(admin, &partitions).await?;
    console.line(format!(
        "Current partition replica assignment\n\n{}\n\nSave this to use as the \
         --reassignment-json-file option during rollback",
        current(admin, &now).await?
    ));

    if asked.throttle >= 0 || asked.directory_throttle >= 0 {
        console.line(
            "Warning: You must run --verify periodically, until the reassignment completes, to \
             ensure the throttle is removed.",
        );
    }
    if asked.throttle >= 0 {
        throttles::between_brokers(admin, &ongoing, plan, &now, asked.throttle, console).await?;
    }
    if asked.directory_throttle >= 0 {
        throttles::between_directories(admin, plan, asked.directory_throttle, console).await?;
    }

    let moves =
        plan.partitions.iter().map(|(it, replicas)| (it.clone(), Some(replicas.clone()))).collect();
    let results = admin.alter_partition_reassignments(moves, asked.may_change_factor).await;
    let errors = failures(results.map_err(execution)?);
    if !errors.is_empty() {
        return Err(terse(format!("Error reassigning partition(s):\n{}", errors.join("\n"))));
    }

    partitions.sort();
    let s = plural(partitions.len());
    let all = joined(&partitions);
    console.line(format!("Successfully started partition reassignment{s} for {all}"));

    move_replicas(runtime, admin, plan.directories.clone(), asked.timeout_ms, console).await
}

/// Starts moves between log directories, and returns when all have started.
async fn move_replicas(
    runtime: &Runtime,
    admin: &Admin,
    mut pending: BTreeMap<Replica, String>,
    timeout_ms: u64,
    console: &mut Console,
) -> Result<(), Stop> {
    let end = runtime.now() + Duration::from_millis(timeout_ms);
    while !pending.is_empty() {
        let moves = pending
            .iter()
            .map(|((broker, it), path)| (it.clone(), *broker, path.clone()))
            .collect();
        let mut begun = Vec::new();
        for ((partition, broker), result) in admin.alter_replica_log_dirs(moves).await {
            match result {
                Ok(()) => begun.push((broker, partition)),
                Err(error) if error.is(ErrorCode::ReplicaNotAvailable) => {}
                Err(_) => {
                    return Err(
                        failed(format!("Failed to alter dir for {partition}-{broker}")).into()
                    );
                }
            }
        }

        begun.sort();
        for replica in begun {
            let path = pending.remove(&replica).unwrap_or_default();
            let (broker, partition) = replica;
            console.line(format!(
                "Successfully started moving log directory to {path} for replica {partition} with \
                 broker {broker} "
            ));
        }

        if !pending.is_empty() && runtime.now() >= end {
            let replicas: Vec<String> =
                pending.keys().map(|(broker, it)| format!("{it}-{broker}")).collect();
            let s = plural(replicas.len());
            let all = replicas.join(",");
            return Err(terse(format!(
                "Timed out before log directory move{s} could be started for: {all}"
            )));
        }
        if !pending.is_empty() {
            runtime.sleep(PAUSE).await;
        }
    }
    Ok(())
}

/// Cancels the plan's reassignments (`--cancel`).
pub(super) async fn cancel(
    runtime: &Runtime,
    admin: &Admin,
    plan: &Plan,
    preserve_throttles: bool,
    timeout_ms: u64,
    console: &mut Console,
) -> Result<(), Stop> {
    let partitions: Vec<TopicPartition> =
        plan.partitions.iter().map(|(it, _)| it.clone()).collect();
    let found = admin.list_partition_reassignments(Some(&partitions)).await.map_err(execution)?;
    let mut active: Vec<TopicPartition> = found
        .into_iter()
        .filter(|(_, it)| !it.adding_replicas.is_empty() || !it.removing_replicas.is_empty())
        .map(|(partition, _)| partition)
        .collect();
    active.sort();

    if active.is_empty() {
        console.line("None of the specified partition reassignments are active.");
    } else {
        let back = active.iter().map(|partition| (partition.clone(), None)).collect();
        let results = admin.alter_partition_reassignments(back, true).await.map_err(execution)?;
        let errors = failures(results);
        if !errors.is_empty() {
            let s = plural(errors.len());
            let all = errors.join("\n");
            return Err(terse(format!("Error cancelling partition reassignment{s} for:\n{all}")));
        }

        let s = plural(active.len());
        let all = joined(&active);
        console.line(format!("Successfully cancelled partition reassignment{s} for: {all}"));
    }

    let back: BTreeMap<Replica, String> = moving(admin, plan)
        .await?
        .into_iter()
        .filter_map(|(replica, state)| match state {
            MoveState::Active { current, .. } => Some((replica, current)),
            _ => None,
        })
        .collect();
    if back.is_empty() {
        // Omit the trailing newline to match Kafka's output.
        console.text("None of the specified partition moves are active.");
    } else {
        move_replicas(runtime, admin, back, timeout_ms, console).await?;
    }
    if preserve_throttles { Ok(()) } else { throttles::clear(admin, plan, console).await }
}
