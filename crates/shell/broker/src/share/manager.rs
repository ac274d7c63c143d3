//! The share sessions of a broker and the share partitions that they use (`SharePartitionManager`).
//!
//! A share partition is loaded by the first fetch and unloaded when all its members' sessions have
//! ended; only its redelivery backoffs are kept. The next fetch reloads it, and so sees any offset
//! reset made in between. If a session outlives its group membership, the partition stays loaded
//! and `driver.rs` detects the reset.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use headwater_base::{ErrorCode, TopicIdPartition, planted};
use headwater_remote::RemoteLogManager;
use headwater_runtime::IoPool;
use headwater_runtime::sync::lock;
use headwater_share::{SessionKey, ShareSessions};
use headwater_storage::partition::Partition;
use headwater_storage::partition::table::PartitionTable;

use super::metrics::ShareMetrics;
use super::{DecodedBatches, LEADER_CLIENT, LeaderSharePartition, ShareContext, driver};
use crate::coordinator::ShareCoordinators;
use crate::inter_broker::InterBrokerSender;
use crate::request::CloseHook;
use crate::shared_server::SharedServer;

type GroupPartitions = BTreeMap<TopicIdPartition, Arc<LeaderSharePartition>>;

pub(crate) struct SharePartitionManager {
    pub(crate) context: Arc<ShareContext>,
    sessions: Mutex<ShareSessions>,
    groups: Mutex<BTreeMap<Arc<str>, GroupPartitions>>,
    next_connection: AtomicU64,
}

impl SharePartitionManager {
    pub(crate) fn new(
        server: &Arc<SharedServer>,
        partitions: &Arc<PartitionTable>,
        coordinators: Arc<ShareCoordinators>,
        cold_reads: IoPool,
        remote: Option<Arc<RemoteLogManager>>,
    ) -> Arc<Self> {
        let sender = |name| {
            InterBrokerSender::new(
                server.runtime.clone(),
                server.config.file(),
                server.links.brokers.clone(),
                name,
            )
        };
        let context = Arc::new(ShareContext {
            server: Arc::clone(server),
            partitions: Arc::clone(partitions),
            cold_reads,
            remote,
            decoded: DecodedBatches::default(),
            coordinators,
            metrics: ShareMetrics::default(),
            state_sender: sender("share-state"),
            leader_sender: sender(LEADER_CLIENT),
        });
        let (sessions, groups) = Default::default();
        Arc::new(Self { context, sessions, groups, next_connection: AtomicU64::new(0) })
    }

    pub(crate) fn sessions(&self) -> MutexGuard<'_, ShareSessions> {
        lock(&self.sessions)
    }

    /// The connection's id for share sessions, which end when the connection closes.
    pub(crate) fn connection(self: &Arc<Self>, hook: &CloseHook) -> u64 {
        hook.register(|| {
            let connection = self.next_connection.fetch_add(1, Ordering::Relaxed);
            let manager = Arc::clone(self);
            let on_close = move || {
                let sessions = manager.sessions().disconnected(connection);
                sessions.iter().for_each(|(session, _)| manager.release(session));
            };
            (connection, Box::new(on_close))
        })
    }

    /// Ends a session and releases the records that its member holds.
    pub(crate) fn close_session(&self, session: &SessionKey) {
        self.sessions().close(session);
        self.release(session);
    }

    /// Releases the records that a member has acquired in all of the group's partitions, including
    /// partitions that were removed from its share session.
    fn release(&self, session: &SessionKey) {
        let partitions: Vec<_> = lock(&self.groups)
            .get(&session.group)
            .into_iter()
            .flat_map(|all| all.values().cloned())
            .collect();
        for partition in partitions {
            planted!(
                self.context.server.runtime.planted(),
                ShareReleasesAllMembers,
                partition.members().iter().for_each(|member| partition.leave(member))
            );
            partition.leave(&session.member);
        }
    }

    /// The share partition of a group, if it is in use.
    pub(crate) fn get(
        &self,
        group: &str,
        id: TopicIdPartition,
    ) -> Option<Arc<LeaderSharePartition>> {
        lock(&self.groups).get(group)?.get(&id).cloned()
    }

    /// All share partitions that are in use.
    pub(crate) fn all(&self) -> Vec<Arc<LeaderSharePartition>> {
        lock(&self.groups).values().flat_map(|partitions| partitions.values().cloned()).collect()
    }

    /// Returns the share partition from which a member fetches. If there is none for the current
    /// leader epoch, creates one and starts loading its state.
    pub(crate) fn join(
        self: &Arc<Self>,
        session: &SessionKey,
        log: Arc<Partition>,
    ) -> Arc<LeaderSharePartition> {
        let mut groups = lock(&self.groups);
        let partitions = groups.entry(Arc::clone(&session.group)).or_default();
        let mut kept = None;
        if let Some(known) = partitions.get(&log.id) {
            if !known.serves(&log) {
                known.close(ErrorCode::NotLeaderOrFollower);
            } else if known.join(&session.member) {
                return Arc::clone(known);
            } else {
                kept = known.take_kept_backoffs();
            }
        }

        let created =
            Arc::new(LeaderSharePartition::new(Arc::clone(&self.context), session, log, kept));
        partitions.insert(created.log.id, Arc::clone(&created));
        drop(groups);

        let manager = Arc::clone(self);
        let partition = Arc::clone(&created);
        self.context.server.runtime.spawn_detached("share partition", async move {
            let error = driver::run(&partition).await;
            partition.close(error);
            manager.context.decoded.remove_partition(partition.log.id);
            driver::keep_backoffs(&partition).await;
            manager.remove(&partition);
        });
        created
    }

    /// Removes a share partition, unless a newer one has replaced it.
    fn remove(&self, closed: &Arc<LeaderSharePartition>) {
        let mut groups = lock(&self.groups);
        let Some(partitions) = groups.get_mut(&closed.key.group) else { return };
        if partitions.get(&closed.log.id).is_some_and(|current| Arc::ptr_eq(current, closed)) {
            partitions.remove(&closed.log.id);
        }
        if partitions.is_empty() {
            groups.remove(&closed.key.group);
        }
    }
}
