//! Share groups (KIP-932) at a partition's leader: sessions, share partitions, and their calls to
//! other brokers.
//!
//! ```text
//! manager.rs       the sessions, and the share partitions that they use
//! partition.rs     one share partition: `headwater_share`'s machine under a short lock, and the fetches that wait for it
//! driver.rs        its task: carries out writes and dead letters, expires locks, detects offset resets
//! load.rs          reads its stored state, checks that against the log, and resolves the start offset
//! acquire.rs       reads the log for a fetch and acquires records
//! batches.rs       walks the batches of a file range, for their offsets and, with the extensions, keys and headers
//! decoded.rs       caches the records of batches that are delivered a few at a time
//! dead_letters.rs  writes to a group's dead-letter topic
//! persister.rs     calls the share coordinator, here or on another broker
//! settings.rs      a group's settings
//! ```
//!
//! Invariants: a share partition serves one leader epoch; an acknowledgement succeeds only after
//! the share coordinator has committed it; a dead letter is committed before its record is
//! archived; no lock is held during IO.

mod acquire;
mod batches;
mod dead_letter_owner;
mod dead_letters;
mod decoded;
mod driver;
mod group_topics;
mod load;
mod manager;
mod metrics;
mod partition;
mod persister;
mod settings;

pub(crate) use acquire::{Delivery, Demand};
pub(crate) use dead_letter_owner::DeadLetterOwner;
pub(crate) use manager::SharePartitionManager;
pub(crate) use partition::{LeaderSharePartition, PendingAcknowledgement};
pub(crate) use persister::StateOperation;
pub(crate) use settings::ShareSettings;

use std::sync::Arc;

use headwater_base::{ErrorCode, TopicIdPartition};
use headwater_remote::RemoteLogManager;
use headwater_runtime::IoPool;
use headwater_storage::partition::table::PartitionTable;

use crate::coordinator::ShareCoordinators;
use crate::inter_broker::{InterBrokerSender, Leader};
use crate::shared_server::SharedServer;
use decoded::DecodedBatches;
use metrics::ShareMetrics;

/// The suffix of the client id that a broker uses for share group requests to other partition
/// leaders.
pub(crate) const LEADER_CLIENT: &str = "share-partitions";

/// The state shared by all share partitions of a broker.
pub(crate) struct ShareContext {
    server: Arc<SharedServer>,
    partitions: Arc<PartitionTable>,
    cold_reads: IoPool,
    remote: Option<Arc<RemoteLogManager>>,
    decoded: DecodedBatches,
    pub(crate) coordinators: Arc<ShareCoordinators>,
    pub(crate) metrics: ShareMetrics,
    /// Sends requests to share coordinators. Responses arrive in order, so a slow dead-letter topic
    /// must not share these connections.
    state_sender: InterBrokerSender,
    /// Sends requests to the leaders of partitions on other brokers.
    leader_sender: InterBrokerSender,
}

impl ShareContext {
    fn leader(&self, id: TopicIdPartition) -> Result<Leader, ErrorCode> {
        Leader::find(&self.server.image(), self.server.config.file(), &self.partitions, id)
    }
}
