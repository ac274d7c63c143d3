//! ShareFetch (key 78), versions 1–2: acknowledges records, and acquires new ones from the
//! partitions of a share session.
//!
//! Version 2 adds the acquire mode `record_limit` (KIP-1206), and requests that renew acquisition
//! locks without fetching (KIP-1222).
//!
//! Acknowledging and fetching run concurrently, and each partition has an error code for each. The
//! response waits for both. A fetch that finds no records is woken by an append, by an expired lock
//! or back-off, and, unlike in Kafka, by a release.

mod response;

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, TopicIdPartition};
use headwater_log::ReadMode;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::share_fetch_request::{FetchPartition, ShareFetchRequest};
use headwater_protocol::messages::share_fetch_response::ShareFetchResponse;
use headwater_runtime::sync::yield_now;
use headwater_share::{Acknowledgement, AcquireMode, AcquireRequest, SessionFetch, SessionKey};
use headwater_storage::partition::{NotCached, ParkedFetch};

use super::RequestError;
use super::partitions::{Acknowledged, FINAL_EPOCH, partition_id};
use crate::api::{ApiHandler, Close, Reply, Request, ResponseEncoder, Row};
use crate::broker::Broker;
use crate::share::{Delivery, Demand, LeaderSharePartition};

pub const ROW: Row = Row { key: ApiKey::ShareFetch, decides: ApiHandler::Broker(handle) };

/// One share partition that a ShareFetch reads, with the records delivered from it or its error.
struct Source {
    id: TopicIdPartition,
    /// The share partition; `None` if the request failed for this partition before any read.
    partition: Option<Arc<LeaderSharePartition>>,
    outcome: Result<Option<Delivery>, ErrorCode>,
}

struct ShareFetch {
    broker: Arc<Broker>,
    answerer: ResponseEncoder,
    listener: Arc<str>,
    session: SessionKey,
    sources: Vec<Source>,
    acquire: AcquireRequest,
    min_bytes: u64,
    max_bytes: u64,
    parked: Arc<ParkedFetch>,
    is_waiting: bool,
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ShareFetchRequest = request.decode(body)?;
    let max_wait = Duration::from_millis(u64::try_from(message.max_wait_ms).unwrap_or(0));
    match begin(request, &message) {
        Ok((fetch, acknowledged)) => Ok(Reply::Later(Box::pin(async move {
            let fetch = fetch.wait(max_wait).await;
            fetch.respond(acknowledged.outcomes().await).await
        }))),
        Err((error, error_message)) => {
            // Delay SHARE_SESSION_LIMIT_REACHED by `max_wait`; a client that retries at once would
            // keep the broker busy until a session is free.
            let pause = (error == ErrorCode::ShareSessionLimitReached)
                .then(|| request.broker.runtime.sleep(max_wait));
            Ok(request.answerer.later(async move {
                if let Some(pause) = pause {
                    pause.await;
                }
                ShareFetchResponse {
                    error_code: error.code(),
                    error_message,
                    ..ShareFetchResponse::default()
                }
            }))
        }
    }
}

/// Validates a ShareFetch request, advances its share session's epoch, and applies the
/// acknowledgements that it carries.
fn begin(
    request: &Request<'_>,
    message: &ShareFetchRequest,
) -> Result<(ShareFetch, Acknowledged), RequestError> {
    let broker = request.broker;
    let shares = &request.broker.shares;
    let session = request.session_key(message.group_id.as_deref(), message.member_id.as_deref())?;

    let limits = [message.max_bytes, message.min_bytes, message.max_records, message.max_wait_ms];
    if message.is_renew_ack && limits != [0; 4] {
        return Err((ErrorCode::InvalidRequest, None));
    }
    let mode = AcquireMode::from_id(message.share_acquire_mode)
        .ok_or((ErrorCode::InvalidRequest, None))?;

    let has_acknowledgements =
        named(message).any(|(_, partition)| !partition.acknowledgement_batches.is_empty());
    let mut partitions = advance_session(request, message, &session, has_acknowledgements)?;
    let acknowledgements =
        named(message).filter(|_| has_acknowledgements).map(|(id, partition)| {
            (
                id,
                partition
                    .acknowledgement_batches
                    .iter()
                    .cloned()
                    .map(Acknowledgement::from)
                    .collect(),
            )
        });
    let acknowledged = request.acknowledge(&session, acknowledgements, message.is_renew_ack);
    if message.share_session_epoch == FINAL_EPOCH {
        shares.close_session(&session);
    }

    // Limit the response size for a client with a quota, so that it is never throttled for long.
    let quota = request.limits().and_then(|limits| Some(limits.fetch.as_ref()?.at_a_time() as u64));
    let max_bytes =
        u64::try_from(message.max_bytes).unwrap_or(0).min(broker.limits.fetch_max_bytes);
    let max_bytes = max_bytes.min(quota.unwrap_or(u64::MAX));

    if message.max_records <= 0 || message.max_bytes <= 0 {
        partitions.clear();
    }
    let sources = partitions.into_iter().map(|id| match request.readable_partition(id) {
        Ok(log) => Source { id, partition: Some(shares.join(&session, log)), outcome: Ok(None) },
        Err(error) => Source { id, partition: None, outcome: Err(error) },
    });

    let member = Arc::clone(&session.member);
    let max_records = message.max_records;
    let batch_size = message.batch_size;
    let fetch = ShareFetch {
        broker: Arc::clone(broker),
        answerer: request.answerer,
        listener: Arc::clone(&request.peer.listener),
        sources: sources.collect(),
        session,
        acquire: AcquireRequest { member, mode, max_records, batch_size },
        min_bytes: u64::try_from(message.min_bytes).unwrap_or(0).min(max_bytes),
        max_bytes,
        parked: Arc::default(),
        is_waiting: true,
    };
    Ok((fetch, acknowledged))
}

fn named(message: &ShareFetchRequest) -> impl Iterator<Item = (TopicIdPartition, &FetchPartition)> {
    message.topics.iter().flat_map(|topic| {
        topic
            .partitions
            .iter()
            .map(|partition| (partition_id(topic.topic_id, partition.partition_index), partition))
    })
}

/// Opens or updates the share session from a ShareFetch request, and returns its partitions in the
/// order in which to read them.
fn advance_session(
    request: &Request<'_>,
    message: &ShareFetchRequest,
    key: &SessionKey,
    has_acknowledgements: bool,
) -> Result<Vec<TopicIdPartition>, RequestError> {
    let shares = &request.broker.shares;
    let forgotten = message.forgotten_topics_data.iter();
    let forgotten = forgotten.flat_map(|topic| {
        topic.partitions.iter().map(|index| partition_id(topic.topic_id, *index))
    });
    let fetch = SessionFetch {
        key,
        epoch: message.share_session_epoch,
        connection: shares.connection(&request.peer.share_sessions),
        has_acknowledgements,
        partitions: &named(message).map(|(id, _)| id).collect::<Vec<_>>(),
        forgotten: &forgotten.collect::<Vec<_>>(),
    };
    let max_sessions = request.broker.config.groups().share.max_sessions;
    shares.sessions().fetch(fetch, max_sessions).map_err(|error| (error, None))
}

impl ShareFetch {
    /// Tries to acquire records until some are acquired, every partition has failed, or `max_wait`
    /// has passed.
    async fn wait(mut self, max_wait: Duration) -> Self {
        let runtime = self.broker.runtime.clone();
        let deadline = runtime.now() + max_wait;
        loop {
            let is_last = runtime.now() >= deadline;
            if self.try_acquire(ReadMode::CachedOnly, is_last).is_err() {
                let cold_reads = self.broker.cold_reads.clone();
                let acquire = move || {
                    self.try_acquire(ReadMode::MayWait, is_last)
                        .expect("this mode waits for the disk");
                    self
                };
                self = cold_reads.run(acquire).await;
            }

            let has_records =
                self.sources.iter().any(|source| matches!(source.outcome, Ok(Some(_))));
            if is_last || has_records || self.sources.iter().all(|source| source.outcome.is_err()) {
                self.unpark();
                return self;
            }

            // Ignore whether the wait ended by a wake-up or a timeout; the next iteration handles
            // both.
            let _ = runtime.timeout_at(deadline, self.parked.progress.notified()).await;
            yield_now().await;
            if !self.broker.shares.sessions().contains(&self.session) {
                // Stop fetching if the share session has closed, because records acquired now would
                // not be released.
                self.unpark();
                return self;
            }
        }
    }

    /// Tries once to acquire records from each partition. The last attempt ignores
    /// `fetch.min.bytes`.
    fn try_acquire(&mut self, mode: ReadMode, is_last: bool) -> Result<(), NotCached> {
        let request = self.acquire.clone();
        let max_bytes = self.max_bytes;
        let mut demand =
            Demand { request, max_bytes, min_one_batch: true, mode, parked: &self.parked };

        if self.min_bytes > 1 && !is_last {
            let mut available: u64 = 0;
            for partition in self
                .sources
                .iter()
                .filter(|it| it.outcome.is_ok())
                .filter_map(|it| it.partition.as_ref())
            {
                available = available.saturating_add(partition.available_bytes(&demand)?);
            }
            if available < self.min_bytes {
                return Ok(());
            }
        }

        for source in self.sources.iter_mut().filter(|source| source.outcome.is_ok()) {
            let Some(partition) = &source.partition else { continue };
            source.outcome = match partition.acquire(&demand) {
                Ok(outcome) => outcome,
                // Skip a partition whose data is not in the page cache if the response already has
                // records. The share session rotates its partitions, so a later fetch reads this
                // one first.
                Err(NotCached) if !demand.min_one_batch => continue,
                Err(NotCached) => return Err(NotCached),
            };

            if let Ok(Some(delivery)) = &source.outcome {
                demand.min_one_batch = false;
                demand.max_bytes = demand.max_bytes.saturating_sub(delivery.slice.len);
                demand.request.max_records -=
                    i32::try_from(delivery.record_count()).unwrap_or(i32::MAX);
                if demand.max_bytes == 0 || demand.request.max_records <= 0 {
                    break;
                }
            }
        }

        Ok(())
    }

    /// Removes this fetch from the wait queues of its partitions, if it is still waiting.
    fn unpark(&mut self) {
        if std::mem::take(&mut self.is_waiting) {
            self.sources
                .iter()
                .filter_map(|it| it.partition.as_ref())
                .for_each(|it| it.unpark(&self.parked));
        }
    }
}

/// Unregisters a waiting share fetch when its connection closes, and passes any wake-up that it
/// received on to the next waiting fetch.
impl Drop for ShareFetch {
    fn drop(&mut self) {
        self.unpark();
    }
}
