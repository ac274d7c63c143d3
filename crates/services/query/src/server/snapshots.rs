//! The snapshots of local state that this server keeps for the queries of other servers.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_sql::TableStore;
use headwater_streams::StoreSnapshot;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep_until};

use crate::mutex::lock;

/// Beyond this number, the other servers read the tables' topics.
const MAX_LEASES: usize = 64;
/// How long an unread snapshot is kept, in case its reader has crashed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

/// Some partitions of one table.
pub(crate) struct LeasedTable {
    /// The topic on which a reader needs READ.
    pub topic: String,
    pub store: TableStore,
    pub partitions: BTreeMap<i32, StoreSnapshot>,
}

struct Lease {
    table: Arc<LeasedTable>,
    expires_at: Instant,
    expiry: AbortHandle,
}

#[derive(Clone, Default)]
pub(crate) struct Leases(Arc<Mutex<BTreeMap<u64, Lease>>>);

impl Leases {
    /// Returns the id of a new lease; `None` if there are too many.
    pub(crate) fn grant(&self, table: LeasedTable) -> Option<u64> {
        let mut leases = lock(&self.0);
        if leases.len() >= MAX_LEASES {
            return None;
        }

        // The id is random, so that one from before a restart names no other lease.
        let id = RandomState::new().hash_one(());
        let expiry = tokio::spawn(self.clone().expire(id)).abort_handle();
        let expires_at = Instant::now() + IDLE_TIMEOUT;
        leases.insert(id, Lease { table: Arc::new(table), expires_at, expiry });
        Some(id)
    }

    async fn expire(self, id: u64) {
        let expires_at = || lock(&self.0).get(&id).map(|lease| lease.expires_at);
        while let Some(time) = expires_at().filter(|time| *time > Instant::now()) {
            sleep_until(time).await;
        }
        self.release(id);
    }

    /// Looks up a lease, and extends it.
    pub(crate) fn renew(&self, id: u64) -> Option<Arc<LeasedTable>> {
        let mut leases = lock(&self.0);
        let lease = leases.get_mut(&id)?;
        lease.expires_at = Instant::now() + IDLE_TIMEOUT;
        Some(Arc::clone(&lease.table))
    }

    pub(crate) fn release(&self, id: u64) {
        let lease = lock(&self.0).remove(&id);
        if let Some(lease) = lease {
            lease.expiry.abort();
        }
    }

    pub(super) fn count(&self) -> usize {
        lock(&self.0).len()
    }
}
