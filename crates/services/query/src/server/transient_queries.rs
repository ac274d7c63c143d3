//! The transient queries that run on this server, and the limits on their number.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_host::{AclOperation, CancellationToken, Resource, Settings};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::Call;
use crate::failure::{Failure, Result, TOO_MANY_PUSH_QUERIES, TOO_MANY_REQUESTS};
use crate::mutex::lock;

/// How long a one-time query over stored records waits for another to finish, when the limit on
/// concurrent queries is reached.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(crate) struct Description {
    pub statement: String,
    pub is_push: bool,
    pub skipped_records: Arc<AtomicU64>,
    kind: QueryKind,
    user: String,
    cancel: CancellationToken,
}

type Queries = Arc<Mutex<BTreeMap<String, Description>>>;

pub(crate) struct TransientQueries {
    queries: Queries,
    push_slots: Slots,
    scan_slots: Slots,
    subscription_slots: Slots,
}

/// The limit on one kind of query. A single user may take all of it, as applications that share an
/// account do. While one has more than three quarters, the others get a reserve of one quarter more.
struct Slots {
    limit: usize,
    common: Arc<Semaphore>,
    reserve: Arc<Semaphore>,
}

impl Slots {
    fn new(limit: usize) -> Slots {
        let [common, reserve] = [limit, limit / 4].map(|count| Arc::new(Semaphore::new(count)));
        Slots { limit, common, reserve }
    }
}

/// Keeps a query listed, and counted against its limit, until it is dropped.
pub(crate) struct Registration {
    pub id: String,
    pub cancel: CancellationToken,
    queries: Queries,
    _slot: Option<OwnedSemaphorePermit>,
}

impl Drop for Registration {
    fn drop(&mut self) {
        lock(&self.queries).remove(&self.id);
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum QueryKind {
    Push,
    Scan,
    Lookup,
    Subscription,
}

impl TransientQueries {
    pub(crate) fn new(settings: &Settings) -> TransientQueries {
        let slots = |name| Slots::new(settings.size(name));
        TransientQueries {
            queries: Queries::default(),
            push_slots: slots("max.push.queries"),
            scan_slots: slots("max.history.queries"),
            subscription_slots: slots("max.subscriptions"),
        }
    }

    pub(crate) fn count(&self) -> usize {
        lock(&self.queries).len()
    }

    /// The places of `max.subscriptions` that are free, without the reserve.
    pub(crate) fn free_subscriptions(&self) -> usize {
        self.subscription_slots.common.available_permits()
    }

    fn try_acquire(
        &self,
        slots: &Slots,
        kind: QueryKind,
        user: &str,
    ) -> Option<OwnedSemaphorePermit> {
        if let Ok(slot) = Arc::clone(&slots.common).try_acquire_owned() {
            return Some(slot);
        }

        let queries = lock(&self.queries);
        let mut counts = BTreeMap::<&str, usize>::new();
        for query in queries.values().filter(|it| it.kind == kind && it.user != user) {
            *counts.entry(&query.user).or_default() += 1;
        }
        counts.values().find(|count| 4 * **count > 3 * slots.limit)?;
        Arc::clone(&slots.reserve).try_acquire_owned().ok()
    }

    pub(crate) async fn admit(
        &self,
        call: &Call,
        id: &str,
        skipped_records: &Arc<AtomicU64>,
        statement: &str,
        kind: QueryKind,
    ) -> Result<Registration> {
        self.admit_as((call, call.caller.name()), id, skipped_records, statement, kind).await
    }

    /// Lists and counts the query as one of `user`.
    pub(crate) async fn admit_as(
        &self,
        (call, user): (&Call, &str),
        id: &str,
        skipped_records: &Arc<AtomicU64>,
        statement: &str,
        kind: QueryKind,
    ) -> Result<Registration> {
        let refusal = |code, what: &str, setting: &str| {
            let limit = call.server.context.settings().size(setting);
            Failure::new(
                code,
                format!(
                    "This server already runs {limit} {what} (headwater.sql.{setting}). End one, \
                     or try again later."
                ),
            )
        };

        let slot = match kind {
            QueryKind::Lookup => None,
            QueryKind::Push => {
                let slot = self.try_acquire(&self.push_slots, kind, user);
                Some(slot.ok_or_else(|| {
                    refusal(TOO_MANY_PUSH_QUERIES, "push queries", "max.push.queries")
                })?)
            }
            QueryKind::Subscription => {
                let slot = self.try_acquire(&self.subscription_slots, kind, user);
                Some(slot.ok_or_else(|| {
                    refusal(TOO_MANY_REQUESTS, "subscriptions", "max.subscriptions")
                })?)
            }
            QueryKind::Scan => {
                let mut slot = self.try_acquire(&self.scan_slots, kind, user);
                if slot.is_none() {
                    let queued = Arc::clone(&self.scan_slots.common).acquire_owned();
                    slot = tokio::time::timeout(QUEUE_TIMEOUT, queued)
                        .await
                        .ok()
                        .and_then(|it| it.ok());
                }
                Some(slot.ok_or_else(|| {
                    refusal(TOO_MANY_REQUESTS, "history queries", "max.history.queries")
                })?)
            }
        };

        let cancel = CancellationToken::new();
        let description = Description {
            statement: statement.to_owned(),
            is_push: matches!(kind, QueryKind::Push | QueryKind::Subscription),
            skipped_records: Arc::clone(skipped_records),
            kind,
            user: user.to_owned(),
            cancel: cancel.clone(),
        };
        lock(&self.queries).insert(id.to_owned(), description);

        Ok(Registration {
            id: id.to_owned(),
            cancel,
            queries: Arc::clone(&self.queries),
            _slot: slot,
        })
    }

    /// The caller's own queries; for a caller with ALTER on the cluster, those of all users.
    pub(crate) async fn visible(&self, call: &Call) -> Result<BTreeMap<String, Description>> {
        let mut queries = lock(&self.queries).clone();
        let is_own = |query: &Description| query.user == call.caller.name();
        if !queries.values().all(is_own)
            && !call.caller.may(AclOperation::Alter, Resource::Cluster).await?
        {
            queries.retain(|_, query| is_own(query));
        }
        Ok(queries)
    }

    /// Cancels a query. Returns false if no query with this id is visible to the caller.
    pub(crate) async fn cancel(&self, call: &Call, id: &str) -> Result<bool> {
        let queries = self.visible(call).await?;
        Ok(queries
            .iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(id))
            .map(|(_, query)| query.cancel.cancel())
            .is_some())
    }
}
