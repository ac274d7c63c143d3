//! Fetch (key 1), versions 4–18.
//!
//! Fetch version 4 adds the isolation level, 5 the log start offset, 7 sessions (KIP-227), 9 leader
//! epochs, 11 the rack, 12 diverging epochs, 13 topic ids instead of names, 15 the replica state,
//! 16 node endpoints, 17 directory ids, and 18 the fetcher's high watermark.
//!
//! A consumer may read from a follower, up to the follower's high watermark. If
//! `replica.selector.class` selects a follower, the leader returns it as the preferred read
//! replica, without records.
//!
//! Difference from Kafka: consumers read *committed* records, which here means synced. So a fetch
//! at the end of a partition with records that only await a sync requests that sync and allows it
//! at least [`SYNC_WAIT`], even if `max_wait_ms` is 0.
//!
//! Extensions: a special isolation level reads the records of one key (`by_key.rs`), and a special
//! rack asks for the offsets of a time range (`by_time.rs`).

mod answer;
mod aside;
mod by_key;
mod by_time;
mod fillers;
mod idle;
mod read;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::key_versions::READ_ISOLATION;
use headwater_base::{AclOperation, LeaderEpoch, NodeId, Resource};
use headwater_log::ReadMode;
use headwater_metadata::BrokerRegistration;
use headwater_protocol::Records;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest};
use headwater_protocol::messages::fetch_response::{
    FetchResponse, FetchableTopicResponse, PartitionData,
};
use headwater_storage::partition::{FetchBound, ParkedFetch};

use super::{ApiHandler, Close, Reply, Request, ResponseEncoder, Row};
use crate::broker::Broker;
use crate::fetch_session::{self, Context, PartitionKey, PartitionRequest, Reader};
use crate::request::{Response, SYNC_WAIT};
use read::Reads;

pub const ROW: Row = Row {
    key: ApiKey::Fetch,
    decides: ApiHandler::Each { broker: handle, controller: super::fetch_metadata::handle },
};

/// The first version with topic ids.
const TOPIC_IDS_FROM: i16 = 13;
/// The first version whose consumers know that they may read from followers.
const FOLLOWERS_FROM: i16 = 11;

/// A Fetch request in progress: its partitions, size limits, session context and response encoder.
struct Fetch {
    broker: Arc<Broker>,
    answerer: ResponseEncoder,
    context: Context,
    /// The partitions to read: all that are requested, except the idle ones of a session.
    wanted: Vec<PartitionRequest>,
    /// The requested partitions that the client is not authorized to read, each with its error.
    denied: BTreeMap<PartitionKey, ErrorCode>,
    bound: FetchBound,
    max_bytes: u64,
    min_bytes: u64,
    /// The node and the broker epoch of a replica that fetches.
    replica: Option<(NodeId, i64)>,
    /// The brokers in the consumer's rack, if it should read from the closest replica (KIP-392).
    nearby: Option<BTreeSet<NodeId>>,
}

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: FetchRequest = request.decode(body)?;
    if message.isolation_level == READ_ISOLATION {
        return Ok(by_key::handle(request, &message));
    }
    if let Some(lookup) = headwater_times::TimeLookup::of_request(&message) {
        return Ok(by_time::handle(request, &message, lookup));
    }
    if !(0..=1).contains(&message.isolation_level) {
        return Ok(request.answerer.now(&unknown_isolation(request.version, message)));
    }
    let max_wait = Duration::from_millis(u64::try_from(message.max_wait_ms).unwrap_or(0));
    let fetch = match begin(request, message) {
        Ok(fetch) => fetch,
        Err(error) => {
            let answer = FetchResponse { error_code: error.code(), ..FetchResponse::default() };
            return Ok(request.answerer.now(&answer));
        }
    };
    if fetch.is_long() {
        return Ok(Reply::Later(Box::pin(fetch.aside(max_wait))));
    }
    let Ok(reads) = fetch.read(ReadMode::CachedOnly, None) else {
        return Ok(Reply::Later(Box::pin(fetch.aside(max_wait))));
    };
    fetch.note_progress(&reads);
    if fetch.is_over(&reads, max_wait) {
        return Ok(match fetch.try_answer(reads) {
            Ok(response) => Reply::Now(response),
            Err((fetch, reads)) => Reply::Later(Box::pin(async move { fetch.answer(reads).await })),
        });
    }
    let min_wait = fetch.min_wait(&reads);
    Ok(Reply::Later(Box::pin(fetch.wait(min_wait, max_wait))))
}

/// The response to an invalid isolation level. Before version 13 the error is also set on every
/// partition.
fn unknown_isolation(version: i16, message: FetchRequest) -> FetchResponse {
    let error_code = ErrorCode::UnknownServerError.code();
    let partition = |wanted: &FetchPartition| PartitionData {
        partition_index: wanted.partition,
        error_code,
        high_watermark: -1,
        aborted_transactions: Some(Vec::new()),
        records: Records::Bytes(Vec::new()),
        ..PartitionData::default()
    };
    let topics = message.topics.into_iter().filter(|_| version < TOPIC_IDS_FROM);
    let responses = topics.map(|topic| FetchableTopicResponse {
        partitions: topic.partitions.iter().map(partition).collect(),
        topic: topic.topic,
        ..FetchableTopicResponse::default()
    });
    FetchResponse {
        error_code,
        session_id: message.session_id,
        responses: responses.collect(),
        ..FetchResponse::default()
    }
}

fn begin(request: &Request<'_>, message: FetchRequest) -> Result<Fetch, ErrorCode> {
    let broker = request.broker;
    let uses_topic_ids = request.version >= TOPIC_IDS_FROM;
    let replica =
        if request.version >= 15 { message.replica_state.replica_id } else { message.replica_id };
    let bound = match message.isolation_level {
        _ if replica >= 0 => FetchBound::LogEnd,
        1 => FetchBound::LastStable,
        _ => FetchBound::HighWatermark,
    };
    let replica = (replica >= 0).then_some((NodeId(replica), message.replica_state.replica_epoch));
    request.peer.metric_labels.note_fetch(replica.is_some());

    // Limit the response size for a client with a quota, so that it is never throttled for long.
    let limits = request.limits().filter(|_| replica.is_none());
    let at_a_time = limits.and_then(|limits| Some(limits.fetch.as_ref()?.at_a_time() as u64));
    let max_bytes =
        u64::try_from(message.max_bytes).unwrap_or(0).min(broker.limits.fetch_max_bytes);
    let max_bytes = max_bytes.min(at_a_time.unwrap_or(u64::MAX));
    let min_bytes = u64::try_from(message.min_bytes).unwrap_or(0).min(max_bytes);

    let nearby = if replica.is_none() { nearby(request, &message.rack_id) } else { None };
    let reader = (message.session_epoch > 0).then(|| Reader {
        version: request.version,
        bound,
        replica,
        nearby: nearby.clone(),
        rights: idle::rights(request),
    });
    let session = session_request(message, uses_topic_ids, reader);
    let now_ms = broker.runtime.now().as_millis();
    let (context, wanted) =
        broker.fetch_sessions().begin(now_ms, broker.runtime.random_u64(), session)?;

    let denied = wanted.iter().filter_map(|PartitionRequest { key, .. }| {
        check_read(request, replica.is_some(), key).err().map(|error| (key.clone(), error))
    });
    let fetch = Fetch {
        denied: denied.collect(),
        broker: Arc::clone(broker),
        answerer: request.answerer,
        context,
        wanted,
        bound,
        max_bytes,
        min_bytes,
        replica,
        nearby,
    };
    fetch.assert_skips_nothing(Some(request));
    Ok(fetch)
}

/// The reachable brokers in a consumer's rack, or `None` if consumers are configured to read only
/// from leaders.
fn nearby(request: &Request<'_>, rack: &str) -> Option<BTreeSet<NodeId>> {
    if rack.is_empty() || !request.broker.config.file().selects_replicas_by_rack() {
        return None;
    }
    let image = request.broker.image();
    let is_near = |broker: &&Arc<BrokerRegistration>| {
        !broker.fenced
            && broker.rack.as_deref() == Some(rack)
            && broker.listeners.contains_key(&*request.peer.listener)
    };
    Some(image.cluster.brokers().filter(is_near).map(|broker| broker.id).collect())
}

/// Authorizes a fetch from one partition. Followers need CLUSTER_ACTION on the cluster, and
/// consumers need READ on the topic.
fn check_read(
    request: &Request<'_>,
    from_replica: bool,
    key: &PartitionKey,
) -> Result<(), ErrorCode> {
    if !from_replica {
        request.check_topic(AclOperation::Read, &key.topic, key.topic_id)
    } else if request.allows(AclOperation::ClusterAction, Resource::Cluster) {
        Ok(())
    } else {
        Err(ErrorCode::TopicAuthorizationFailed)
    }
}

fn session_request(
    message: FetchRequest,
    uses_topic_ids: bool,
    reader: Option<Reader>,
) -> fetch_session::Request {
    let mut partitions = Vec::new();
    for topic in message.topics {
        let name: Arc<str> = topic.topic.into();
        partitions.extend(topic.partitions.iter().map(|partition| PartitionRequest {
            key: PartitionKey {
                topic_id: topic.topic_id,
                topic: Arc::clone(&name),
                partition: partition.partition,
            },
            fetch_offset: partition.fetch_offset,
            max_bytes: partition.partition_max_bytes,
            // Fetch treats any negative leader epoch as absent, unlike ListOffsets and
            // OffsetForLeaderEpoch.
            current_leader_epoch: partition.current_leader_epoch.max(LeaderEpoch::NONE.0),
            last_fetched_epoch: partition.last_fetched_epoch.max(LeaderEpoch::NONE.0),
            log_start_offset: partition.log_start_offset,
        }));
    }

    let mut forgotten = Vec::new();
    for topic in message.forgotten_topics_data {
        let name: Arc<str> = topic.topic.into();
        forgotten.extend(topic.partitions.iter().map(|partition| PartitionKey {
            topic_id: topic.topic_id,
            topic: Arc::clone(&name),
            partition: *partition,
        }));
    }

    fetch_session::Request {
        session_id: message.session_id,
        epoch: message.session_epoch,
        uses_topic_ids,
        partitions,
        forgotten,
        reader,
    }
}

impl Fetch {
    /// Kafka's rule for responding immediately (`DelayedFetch`): enough bytes, no partitions, an
    /// error or a diverging epoch.
    ///
    /// `min_bytes` is compared with the bytes available in the logs, not only those that fit into
    /// the response: batches rarely fill a limit exactly, so a fetch with `min_bytes` equal to
    /// `max_bytes` would wait despite a large backlog. A read that ends at a segment boundary also
    /// completes the fetch, because waiting would add nothing to it.
    fn is_enough(&self, reads: &Reads) -> bool {
        let there = reads.bytes.max(reads.available);
        // Do not complete a fetch with `min_bytes` of 0 while its only records are being
        // downloaded, or its client would spin.
        there >= self.min_bytes.max(u64::from(reads.is_downloading))
            || reads.goes_on
            || (self.wanted.is_empty() && !self.is_incremental())
            || reads.urgent
    }

    /// Whether the fetch should respond now: it has read enough, or `max_wait` is zero and no disk
    /// sync or remote download is pending.
    fn is_over(&self, reads: &Reads, max_wait: Duration) -> bool {
        self.is_enough(reads) || (max_wait.is_zero() && self.min_wait(reads).is_zero())
    }

    /// The time that the fetch allows for a pending sync or download, even if its `max_wait_ms` is
    /// shorter.
    fn min_wait(&self, reads: &Reads) -> Duration {
        if reads.unsynced {
            SYNC_WAIT
        } else if reads.is_downloading && reads.bytes == 0 {
            self.broker.config.current().remote_log().fetch_wait
        } else {
            Duration::ZERO
        }
    }

    /// Waits until enough data is available or the wait times out.
    async fn wait(self, min_wait: Duration, max_wait: Duration) -> Response {
        let deadline = self.broker.runtime.now() + max_wait.max(min_wait);
        let of_replica = self.replica.is_some();
        let parked = Arc::new(ParkedFetch { of_replica, ..ParkedFetch::default() });
        let mut fetch = self;
        let reads = loop {
            let is_superseded = !fetch.add_changed_partitions(Some(&parked));
            let reads;
            (fetch, reads) = fetch.look(Some(Arc::clone(&parked))).await;
            // Stop waiting once the fetch can complete. A fetch with a `max_wait` of zero waits
            // only for the pending disk sync.
            if is_superseded || fetch.is_over(&reads, max_wait) {
                break reads;
            }
            let progress = fetch.broker.runtime.timeout_at(deadline, parked.progress.notified());
            if progress.await.is_err() {
                fetch.add_changed_partitions(None);
                let reads;
                (fetch, reads) = fetch.look(None).await;
                break reads;
            }
        };
        fetch.unpark(&parked);
        fetch.answer(reads).await
    }
}
