//! Incremental fetch sessions (KIP-227; Kafka's `FetchSession.scala`).
//!
//! A client that repeatedly fetches the same partitions lists them once. The first request
//! (epoch 0) opens a session; later requests and responses contain only the partitions that
//! changed.
//!
//! | request (id, epoch) | state              | result                                                        |
//! |---------------------|--------------------|---------------------------------------------------------------|
//! | (_, −1)             | any                | session `id` closed, sessionless response                     |
//! | (_, 0)              | any                | session `id` closed, a new one opened if a slot can be had    |
//! | (id, n > 0)         | unknown id         | FETCH_SESSION_ID_NOT_FOUND                                    |
//! | (id, n > 0)         | epoch is not n     | INVALID_FETCH_SESSION_EPOCH                                   |
//! | (id, n > 0)         | ids ↔ names differ | FETCH_SESSION_TOPIC_ID_ERROR                                  |
//! | (id, n > 0)         | epoch is n         | updated, epoch becomes n + 1; closed if nothing is left in it |
//!
//! A fetch reads only the *active* partitions of its session. A partition becomes *idle* when an
//! incremental fetch finds nothing in it, and active again when the client lists it, when its
//! [`Watch`] reports a change, or when the [`Reader`] is another.
//!
//! Invariants: a partition is either active or has a watch. Only the session's latest request
//! takes changes and makes partitions idle.
//!
//! Limits: at most `slots` sessions. A full cache evicts a session that has been unused for the
//! eviction time, or one that is older than that and smaller than the new one. Otherwise the
//! request gets no session.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{NodeId, Principal, Uuid};
use headwater_metadata::ConfigsImage;
use headwater_metadata::acls::AclsImage;
use headwater_security::acl::Groups;
use headwater_storage::partition::{FetchBound, ParkedFetch, Watch, WatchLink, Watcher};

/// How long a session must be unused, or have lived, before it can be evicted
/// (`MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS`).
pub const EVICTION_MS: u64 = 120_000;

/// Epoch of a request that opens a session.
pub const INITIAL_EPOCH: i32 = 0;
/// The fetch session epoch with which a request closes its session without opening a new one.
pub const FINAL_EPOCH: i32 = -1;

/// A partition as a client named it: by id since Fetch version 13, by name before.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionKey {
    /// The topic id; zero in Fetch versions that identify topics by name.
    pub topic_id: Uuid,
    /// The topic's name; empty where ids are used.
    pub topic: Arc<str>,
    /// Index inside the topic.
    pub partition: i32,
}

/// The fetch parameters of one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionRequest {
    pub key: PartitionKey,
    pub fetch_offset: i64,
    /// The size limit, which the first batch may exceed.
    pub max_bytes: i32,
    /// The client's view of the leader epoch; −1 if it has none.
    pub current_leader_epoch: i32,
    /// The leader epoch of the client's last record; −1 if not given.
    pub last_fetched_epoch: i32,
    /// Where the log of a follower begins; −1 for consumers.
    pub log_start_offset: i64,
}

/// The parts of a partition's response that a session tracks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResponseSummary {
    /// Kafka's error code; 0 is none.
    pub error_code: i16,
    /// The size of the returned records.
    pub records_bytes: usize,
    pub high_watermark: i64,
    pub log_start_offset: i64,
    /// The response has a diverging epoch or a preferred read replica.
    pub redirects: bool,
    /// The read has found nothing, so later fetches may skip the partition until it changes.
    pub may_be_idle: bool,
}

/// What a response does with one partition.
#[derive(Debug)]
pub struct Outcome {
    pub is_included: bool,
    /// Set if the partition is now idle. The caller must give the link to the partition.
    pub watch: Option<Arc<WatchLink>>,
}

/// Everything outside a partition that decides what a fetch gets from it.
#[derive(Clone, Debug, PartialEq)]
pub struct Reader {
    pub version: i16,
    pub bound: FetchBound,
    /// The node and the broker epoch of a follower.
    pub replica: Option<(NodeId, i64)>,
    /// The brokers in a consumer's rack.
    pub nearby: Option<BTreeSet<NodeId>>,
    /// `None` if the client may do everything.
    pub rights: Option<Rights>,
}

/// What the authorizer's decisions about a client depend on.
#[derive(Clone, Debug, PartialEq)]
pub struct Rights {
    pub principal: Principal,
    pub groups: Groups,
    pub host: Arc<str>,
    pub acls: AclsImage,
    /// A dynamic setting decides which topics a wildcard ACL covers.
    pub configs: ConfigsImage,
}

#[derive(Debug)]
struct Cached {
    wanted: PartitionRequest,
    high_watermark: i64,
    log_start_offset: i64,
    /// Set while the partition is idle. Its token is the partition's place in the order.
    watch: Option<Watch>,
}

impl Cached {
    fn new(wanted: PartitionRequest) -> Self {
        Self { wanted, high_watermark: -1, log_start_offset: -1, watch: None }
    }

    /// Updates the cached offsets. Returns whether an incremental response must include the
    /// partition.
    fn update(&mut self, answer: ResponseSummary) -> bool {
        let moved = self.high_watermark != answer.high_watermark
            || self.log_start_offset != answer.log_start_offset;
        self.high_watermark = answer.high_watermark;
        self.log_start_offset = answer.log_start_offset;
        if answer.error_code != 0 {
            // Reset the cached high watermark, so that the first response after the error includes
            // the partition.
            self.high_watermark = -1;
        }
        moved || answer.records_bytes > 0 || answer.error_code != 0 || answer.redirects
    }
}

#[derive(Debug)]
struct Session {
    epoch: i32,
    uses_topic_ids: bool,
    created_ms: u64,
    last_used_ms: u64,
    next_order: u64,
    order: BTreeMap<u64, Cached>,
    index: BTreeMap<PartitionKey, u64>,
    /// The places in `order` of the partitions that are not idle.
    active: BTreeSet<u64>,
    watcher: Arc<Watcher>,
    /// The reader of the latest incremental fetch.
    reader: Option<Reader>,
}

impl Drop for Session {
    /// Wakes the waiting fetch, which would hear of no further changes.
    fn drop(&mut self) {
        self.watcher.take_changes(None);
    }
}

impl Session {
    fn put(&mut self, wanted: PartitionRequest) {
        if let Some(&order) = self.index.get(&wanted.key) {
            if let Some(cached) = self.activate(order) {
                cached.wanted = wanted;
            }
            return;
        }
        let order = self.next_order;
        self.next_order += 1;
        self.index.insert(wanted.key.clone(), order);
        self.order.insert(order, Cached::new(wanted));
        self.active.insert(order);
    }

    fn forget(&mut self, key: &PartitionKey) {
        if let Some(order) = self.index.remove(key) {
            self.order.remove(&order);
            self.active.remove(&order);
        }
    }

    /// Makes the partition at a place active, unless it has been forgotten or has moved.
    fn activate(&mut self, order: u64) -> Option<&mut Cached> {
        let cached = self.order.get_mut(&order)?;
        if cached.watch.take().is_some() {
            self.active.insert(order);
        }
        Some(cached)
    }

    fn activate_all(&mut self) {
        self.order.values_mut().for_each(|cached| cached.watch = None);
        self.active = self.order.keys().copied().collect();
    }

    /// Makes the partitions active that have reported a change. The next report wakes `park`.
    fn activate_changed(&mut self, park: Option<&Arc<ParkedFetch>>) {
        for order in self.watcher.take_changes(park) {
            self.activate(order);
        }
    }

    /// Records a partition's part of a response.
    fn answered(
        &mut self,
        key: &PartitionKey,
        answer: ResponseSummary,
        context: Context,
    ) -> Outcome {
        let mut outcome = Outcome { is_included: true, watch: None };
        let Some(&order) = self.index.get(key) else { return outcome };
        let is_latest = self.is_latest(context);
        let watcher = Arc::clone(&self.watcher);
        let cached = self.activate(order).expect("the index lists only cached partitions");

        let has_news = cached.update(answer);
        if !matches!(context, Context::Incremental { .. }) {
            return outcome;
        }

        outcome.is_included = has_news;
        if answer.records_bytes > 0 {
            self.move_to_end(key);
        } else if answer.may_be_idle && is_latest {
            outcome.watch = Some(cached.watch.insert(watcher.watch(order)).link());
            self.active.remove(&order);
        }
        outcome
    }

    /// Whether `context` belongs to an incremental fetch that no other has followed.
    fn is_latest(&self, context: Context) -> bool {
        matches!(context, Context::Incremental { next_epoch, .. } if next_epoch == self.epoch)
    }

    /// Moves a partition that returned data to the end, so that the longest-waiting partition is
    /// read first next time.
    fn move_to_end(&mut self, key: &PartitionKey) {
        let Some(order) = self.index.get_mut(key) else { return };
        if let Some(cached) = self.order.remove(order) {
            let was_active = self.active.remove(order);
            debug_assert!(was_active && cached.watch.is_none(), "a watch names its place");

            *order = self.next_order;
            self.order.insert(self.next_order, cached);
            self.active.insert(self.next_order);
            self.next_order += 1;
        }
    }

    /// The active partitions, in the order in which they are read.
    fn wanted(&self) -> Vec<PartitionRequest> {
        self.active.iter().map(|order| self.order[order].wanted.clone()).collect()
    }
}

/// An idle partition of a session, with the offsets that the client has been sent.
#[derive(Debug)]
pub struct IdlePartition {
    pub wanted: PartitionRequest,
    pub high_watermark: i64,
    pub log_start_offset: i64,
    pub watch: Arc<WatchLink>,
}

/// The state of the session of a waiting fetch.
#[derive(Debug, PartialEq, Eq)]
pub enum Refreshed {
    /// No further partition is active.
    Unchanged,
    /// These partitions are active now. They include all that were.
    Active(Vec<PartitionRequest>),
    /// The session is closed or has had a later request, so the fetch would hear of no changes.
    Superseded,
}

/// Whether a Fetch response is sessionless, opens a fetch session, or is incremental.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context {
    /// A full response without a session.
    Sessionless,
    /// A full response that opens the session with this id.
    Full(i32),
    /// A response with only the changed partitions.
    Incremental {
        id: i32,
        /// The epoch that the session's next request must have.
        next_epoch: i32,
    },
}

impl Context {
    /// The session id for the response; 0 means none.
    #[must_use]
    pub const fn session_id(self) -> i32 {
        match self {
            Context::Sessionless => 0,
            Context::Full(id) | Context::Incremental { id, .. } => id,
        }
    }
}

/// The session-related fields of a Fetch request.
#[derive(Debug)]
pub struct Request {
    /// The session that the client names; 0 is none.
    pub session_id: i32,
    /// The session epoch that the client names.
    pub epoch: i32,
    /// Whether the request identifies topics by id, as Fetch does from version 13.
    pub uses_topic_ids: bool,
    /// Partitions that the request lists.
    pub partitions: Vec<PartitionRequest>,
    /// Partitions that leave the session.
    pub forgotten: Vec<PartitionKey>,
    /// Who fetches, and how. Only an incremental fetch needs it.
    pub reader: Option<Reader>,
}

/// The sessions of one broker.
#[derive(Debug)]
pub struct FetchSessions {
    slots: usize,
    sessions: BTreeMap<i32, Session>,
    by_last_use: BTreeMap<(u64, i32), ()>,
    evictions: u64,
}

impl FetchSessions {
    /// An empty cache for at most `slots` sessions.
    #[must_use]
    pub fn new(slots: usize) -> Self {
        Self { slots, sessions: BTreeMap::new(), by_last_use: BTreeMap::new(), evictions: 0 }
    }

    /// The number of sessions that were evicted to make room for others.
    #[must_use]
    pub fn evictions(&self) -> u64 {
        self.evictions
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.sessions.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sessions.is_empty()
    }

    /// Applies a Fetch request to the fetch session cache. Returns the kind of response to send,
    /// such as full or incremental, and the active partitions. `random` provides the id of a new
    /// session.
    ///
    /// # Errors
    /// FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH or FETCH_SESSION_TOPIC_ID_ERROR.
    pub fn begin(
        &mut self,
        now_ms: u64,
        random: u64,
        request: Request,
    ) -> Result<(Context, Vec<PartitionRequest>), ErrorCode> {
        if request.epoch == INITIAL_EPOCH || request.epoch == FINAL_EPOCH {
            self.remove(request.session_id);
            if request.epoch == FINAL_EPOCH {
                return Ok((Context::Sessionless, request.partitions));
            }
            let context = self.open(now_ms, random, request.uses_topic_ids, &request.partitions);
            return Ok((context, request.partitions));
        }
        self.resume(now_ms, request)
    }

    fn resume(
        &mut self,
        now_ms: u64,
        request: Request,
    ) -> Result<(Context, Vec<PartitionRequest>), ErrorCode> {
        let id = request.session_id;
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::FetchSessionIdNotFound)?;
        if session.epoch != request.epoch {
            return Err(ErrorCode::InvalidFetchSessionEpoch);
        }
        if session.uses_topic_ids != request.uses_topic_ids {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }

        for wanted in request.partitions {
            session.put(wanted);
        }
        for key in &request.forgotten {
            session.forget(key);
        }
        if session.order.is_empty() {
            self.remove(id);
            return Ok((Context::Sessionless, Vec::new()));
        }

        self.by_last_use.remove(&(session.last_used_ms, id));
        session.last_used_ms = now_ms;
        self.by_last_use.insert((now_ms, id), ());
        session.epoch = if session.epoch == i32::MAX { 1 } else { session.epoch + 1 };

        if session.reader != request.reader {
            session.activate_all();
        }
        session.reader = request.reader;
        // This fetch covers the partitions that are still idle, and no others.
        session.activate_changed(None);
        session.watcher.fetched(now_ms.cast_signed());

        Ok((Context::Incremental { id, next_epoch: session.epoch }, session.wanted()))
    }

    /// Takes the changes of idle partitions for a waiting fetch that has `known` partitions. The
    /// next change wakes `park`.
    pub fn refresh(
        &mut self,
        context: Context,
        known: usize,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Refreshed {
        let session = self.sessions.get_mut(&context.session_id());
        let Some(session) = session.filter(|session| session.is_latest(context)) else {
            return Refreshed::Superseded;
        };

        session.activate_changed(park);
        match session.active.len() == known {
            true => Refreshed::Unchanged,
            false => Refreshed::Active(session.wanted()),
        }
    }

    /// The partitions that a fetch skips.
    #[must_use]
    pub fn idle_partitions(&self, context: Context) -> Vec<IdlePartition> {
        let Some(session) = self.sessions.get(&context.session_id()) else { return Vec::new() };
        let mut idle = Vec::new();
        for (order, Cached { wanted, high_watermark, log_start_offset, watch }) in &session.order {
            assert_ne!(session.active.contains(order), watch.is_some(), "{:?}", wanted.key);
            idle.extend(watch.as_ref().map(|watch| IdlePartition {
                wanted: wanted.clone(),
                high_watermark: *high_watermark,
                log_start_offset: *log_start_offset,
                watch: watch.link(),
            }));
        }
        idle
    }

    fn open(
        &mut self,
        now_ms: u64,
        random: u64,
        uses_topic_ids: bool,
        partitions: &[PartitionRequest],
    ) -> Context {
        if self.sessions.len() >= self.slots && !self.evict(now_ms, partitions.len()) {
            return Context::Sessionless;
        }

        // A session id is positive; 0 means "none".
        let mut id = ((random & 0x7FFF_FFFF) as i32).max(1);
        while self.sessions.contains_key(&id) {
            id = if id == i32::MAX { 1 } else { id + 1 };
        }

        let mut session = Session {
            epoch: 1,
            uses_topic_ids,
            created_ms: now_ms,
            last_used_ms: now_ms,
            next_order: 0,
            order: BTreeMap::new(),
            index: BTreeMap::new(),
            active: BTreeSet::new(),
            watcher: Arc::default(),
            reader: None,
        };
        for wanted in partitions {
            session.put(wanted.clone());
        }

        self.sessions.insert(id, session);
        self.by_last_use.insert((now_ms, id), ());
        Context::Full(id)
    }

    /// Frees a slot for a session of `size` partitions. Returns false if no session can be evicted.
    fn evict(&mut self, now_ms: u64, size: usize) -> bool {
        let Some((&(last_used_ms, id), ())) = self.by_last_use.first_key_value() else {
            return false;
        };
        if now_ms.saturating_sub(last_used_ms) > EVICTION_MS {
            self.remove(id);
            self.evictions += 1;
            return true;
        }
        let smallest = self
            .sessions
            .iter()
            .filter(|(_, session)| now_ms.saturating_sub(session.created_ms) > EVICTION_MS)
            .map(|(id, session)| (session.order.len(), *id))
            .min();
        match smallest {
            Some((partitions, id)) if partitions < size => {
                self.remove(id);
                self.evictions += 1;
                true
            }
            _ => false,
        }
    }

    fn remove(&mut self, id: i32) {
        if let Some(session) = self.sessions.remove(&id) {
            self.by_last_use.remove(&(session.last_used_ms, id));
        }
    }

    /// Updates the fetch session with a response, and decides on each partition. A full response
    /// includes all partitions, and an incremental one only those that changed.
    pub fn finish<'a>(
        &mut self,
        context: Context,
        answers: impl Iterator<Item = (&'a PartitionKey, ResponseSummary)>,
    ) -> Vec<Outcome> {
        match self.sessions.get_mut(&context.session_id()) {
            Some(session) => {
                answers.map(|(key, answer)| session.answered(key, answer, context)).collect()
            }
            // The request has no session, or another request of the same client has closed it.
            None => answers.map(|_| Outcome { is_included: true, watch: None }).collect(),
        }
    }
}

#[cfg(test)]
mod tests;
