//! A node's background tasks. Log maintenance is implemented in the storage crate.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_base::error_code::ErrorCode;
use headwater_runtime::TaskHandle;
use headwater_runtime::sync::select2;
use headwater_storage::data::DataDirectories;
use headwater_storage::housekeeping;
use headwater_storage::log_directory::LogDirectory;

use super::overrides;
use crate::broker::Broker;
use crate::controller_calls::assign_replicas_to_dirs::assign_replicas_to_dirs;
use crate::controller_calls::heartbeat;
use crate::{audit_writer, replication};

/// The setting that lists the log directories that must not receive new partitions.
const CORDONED: &str = "cordoned.log.dirs";
/// The retry delay after a failed AssignReplicasToDirs request.
const ASSIGN_AGAIN: Duration = Duration::from_secs(1);

/// Starts all background tasks.
pub(super) fn spawn(broker: &Arc<Broker>, config: &NodeConfig) -> Vec<TaskHandle<()>> {
    let runtime = &broker.runtime;
    let shared = || Arc::clone(broker);
    let mut tasks = vec![runtime.spawn_local("limits of addresses", overrides::follow(shared()))];
    if broker.audit.is_some() {
        tasks.push(runtime.spawn_local("audit log", audit_writer::run(shared())));
    }

    let tokens = broker.image().tokens.iter().count();
    if tokens > 0 && broker.logins.delegation_tokens.is_none() {
        tracing::warn!(tokens, "delegation tokens are stored but not used");
    }

    if !config.roles.broker {
        return tasks;
    }

    let interval = u64::try_from(config.broker_heartbeat_interval_ms()).unwrap_or(2_000).max(1);
    tasks.extend([
        runtime.spawn_local("heartbeat", heartbeat::run(shared(), Duration::from_millis(interval))),
        runtime.spawn_local("cordons", follow_cordons(shared())),
    ]);
    for directory in broker.data.watched() {
        let closing = close_with(shared(), Arc::clone(directory));
        tasks.push(runtime.spawn_local("directory failure", closing));
    }

    tasks.extend([
        runtime.spawn_local("placements", report_placements(shared())),
        runtime.spawn_local("assignments of moves", assign_moved(shared())),
        runtime.spawn_local("replication", replicate(shared())),
        runtime.spawn_local("impaired replicas", replication::handover::run(shared())),
    ]);
    if let Some(remote) = &broker.remote {
        tasks.push(
            runtime.spawn_local("tiered storage", Arc::clone(remote).run(broker.quorum.images())),
        );
        tasks.push(
            runtime.spawn_local("store handover", replication::store_handover::run(shared())),
        );
    }
    tasks.extend(broker.storage.spawn_tasks(config));

    tasks
}

/// Starts the replication tasks once a second broker has registered, so that a single-node cluster
/// does no needless polling.
async fn replicate(broker: Arc<Broker>) {
    let mut images = broker.quorum.images();
    // Wait for a second broker to register. The wait fails only when the node is stopping.
    if images.wait_for(|image| image.cluster.brokers().nth(1).is_some()).await.is_ok() {
        let checkpoints = housekeeping::checkpoint_high_watermarks(Arc::clone(&broker.storage));
        let replicas =
            select2(replication::run(Arc::clone(&broker)), replication::isr::run(broker));
        select2(replicas, checkpoints).await;
    }
}

/// Sends a heartbeat as soon as the set of cordoned directories changes.
async fn follow_cordons(broker: Arc<Broker>) {
    let mut changes = broker.config.subscribe();
    let mut told = broker.config.file().value(CORDONED);
    loop {
        let now = broker.config.current().value(CORDONED);
        if now != told {
            told = now;
            heartbeat::send(&broker).await;
        }
        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// When a directory goes offline, immediately fails the requests that wait on its partitions, and
/// notifies the controller so that clients are no longer routed to them.
async fn close_with(broker: Arc<Broker>, directory: Arc<LogDirectory>) {
    directory.failed().await;
    for partition in broker.partitions.all() {
        if Arc::ptr_eq(&partition.directory(), &directory) {
            partition.close(ErrorCode::KafkaStorageError).wake();
        }
    }
    broker.data.failures.notify_one();
    heartbeat::send(&broker).await;
}

/// Reports to the controller the directories that this broker chose for its replicas.
async fn report_placements(broker: Arc<Broker>) {
    loop {
        let placed = broker.data.placed().await;
        while let Err(why) = assign_replicas_to_dirs(&broker, &placed).await {
            tracing::warn!(
                %why, "cannot report the directories of replicas to the controller; retrying"
            );
            broker.runtime.sleep(ASSIGN_AGAIN).await;
        }
    }
}

/// Sends AssignReplicasToDirs to the controller for each replica that moves to another log
/// directory.
async fn assign_moved(broker: Arc<Broker>) {
    loop {
        for assignment in broker.storage.moves.assignments().await {
            let outcome = assign_replicas_to_dirs(&broker, &[assignment.placed]).await;
            assignment.answer(outcome.map_err(Into::into));
        }
    }
}

/// Resolves when the metadata directory or all log directories have failed.
pub(super) async fn directories_failed(data: &DataDirectories) -> String {
    loop {
        if let Some(why) = data.metadata.failure() {
            return format!(
                "the directory of the metadata log failed: {}: {why}",
                data.metadata.path
            );
        }
        if data.all().all(|directory| directory.failure().is_some()) {
            return "all log directories are offline".to_owned();
        }
        data.failures.notified().await;
    }
}
