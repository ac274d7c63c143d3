//! Sends the share consumer's ShareFetch and ShareAcknowledge requests, and handles their
//! responses.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, TopicIdPartition, Uuid};
use headwater_protocol::messages::share_acknowledge_request::{
    self, AcknowledgePartition, AcknowledgeTopic, ShareAcknowledgeRequest,
};
use headwater_protocol::messages::share_fetch_request::{
    self, FetchPartition, FetchTopic, ForgottenTopic, ShareFetchRequest,
};
use headwater_protocol::messages::share_fetch_response::{PartitionData, ShareFetchResponse};
use headwater_protocol::{ApiKey, Reader};
use headwater_runtime::Tick;

use super::decoding::{AcquiredBatches, Undecoded};
use super::records::Acquired;
use super::{AcquireMode, Core};
use crate::error::{Error, ErrorKind, Result, check_with};
use crate::machine::decode::BatchReader;
use crate::machine::metadata::Broker;
use crate::machine::share::{Acknowledgements, Run, SessionRequest, ShareSession};

/// The first version of ShareFetch and ShareAcknowledge with lock renewal and `record_limit`.
const WITH_RENEWAL: i16 = 2;

/// Where the broker's result for a set of acknowledgements is stored.
pub(super) enum Receiver {
    /// Stores the acknowledgement result with the polled records at these indexes.
    Records(Arc<Acquired>, Vec<usize>),
    /// The acknowledgement renews acquisition locks. If it fails, its error code is stored in this
    /// cell.
    Renewal(Rc<Cell<ErrorCode>>),
}

impl Receiver {
    pub(super) fn complete(self, code: ErrorCode) {
        match self {
            Self::Records(acquired, indexes) => {
                if code.is_error() {
                    let topic = acquired.slots[indexes[0]].record.topic();
                    let records = indexes.len();
                    tracing::warn!(
                        topic,
                        records,
                        %code,
                        "acknowledgements failed: the records may be delivered again"
                    );
                }
                for index in indexes {
                    acquired.slots[index].result.get_or_init(|| code);
                }
            }
            Self::Renewal(failure) if code.is_error() => failure.set(code),
            Self::Renewal(_) => {}
        }
    }
}

/// The consumer's state for one broker.
#[derive(Default)]
pub(super) struct Node {
    pub session: ShareSession<Receiver>,
    /// No fetch is sent before this time. Acknowledgements do not wait.
    backoff_until: Option<Tick>,
    failures: u32,
}

/// The acknowledgement results and acquired records from a share consumer's response that has no
/// top-level error.
#[derive(Default)]
struct Outcome {
    acknowledge_results: BTreeMap<TopicIdPartition, ErrorCode>,
    acquired: Undecoded,
    has_fetch_error: bool,
}

impl Core {
    /// Starts the next share session request on each broker that has work pending and no request in
    /// flight. If `fetch` is true, the requests also fetch the assigned partitions.
    pub(super) fn send_requests(self: &Rc<Self>, fetch: bool) {
        let mut wanted = if fetch { self.assignment_by_leader() } else { BTreeMap::new() };
        let (now, state) = (self.cluster.now(), &mut *self.state.borrow_mut());
        for id in wanted.keys() {
            state.nodes.entry(*id).or_default();
        }
        for (&id, node) in &mut state.nodes {
            let wanted =
                wanted.remove(&id).filter(|_| node.backoff_until.is_none_or(|until| until <= now));
            let request = match state.is_closing {
                true => node.session.closing_request(),
                false => node.session.next_request(&wanted.unwrap_or_default()),
            };
            let Some(request) = request else { continue };
            let core = Rc::clone(self);
            self.cluster.runtime().spawn_detached("share-request", async move {
                let outcome = match request.is_fetch {
                    true => core.fetch(id, &request).await,
                    false => core.acknowledge(id, &request).await,
                };
                core.complete(id, &request, outcome);
                core.send_requests(false);
                core.changed.notify_waiters();
            });
        }
    }

    fn assignment_by_leader(self: &Rc<Self>) -> BTreeMap<i32, BTreeSet<TopicIdPartition>> {
        let mut by_leader = BTreeMap::<_, BTreeSet<_>>::new();
        let mut lacks_leader = false;
        for partition in self.member.borrow().assignment() {
            let metadata = self.cluster.inner.metadata.borrow();
            let found = metadata
                .topic_by_id(partition.topic_id)
                .and_then(|it| it.partition(partition.partition.0));
            match found
                .and_then(|found| found.leader)
                .filter(|leader| metadata.broker(*leader).is_some())
            {
                Some(leader) => drop(by_leader.entry(leader).or_default().insert(*partition)),
                None => lacks_leader = true,
            }
        }
        if lacks_leader {
            self.refresh_metadata();
        }
        by_leader
    }

    fn complete(self: &Rc<Self>, id: i32, request: &SessionRequest, outcome: Result<Outcome>) {
        let mut state = self.state.borrow_mut();
        let node = state.nodes.entry(id).or_default();

        if outcome.as_ref().is_ok_and(|outcome| {
            !outcome.has_fetch_error || !outcome.acquired.partitions.is_empty()
        }) {
            node.failures = 0;
        } else {
            node.failures = node.failures.saturating_add(1);
            let wait_ms = self
                .config
                .client
                .retry_backoff
                .after(node.failures, self.cluster.runtime().random_u64());
            node.backoff_until = Some(self.cluster.after_ms(wait_ms));
        }

        match outcome {
            Ok(Outcome { acknowledge_results, acquired, .. }) => {
                for Acknowledgements { partition, receiver, .. } in node.session.succeeded() {
                    let code = acknowledge_results
                        .get(&partition)
                        .copied()
                        .unwrap_or(ErrorCode::InvalidRecordState);
                    receiver.into_iter().for_each(|receiver| receiver.complete(code));
                }
                if !acquired.partitions.is_empty() {
                    state.undecoded.push_back(Undecoded { node: id, ..acquired });
                    self.decode_next(&mut state);
                }
            }
            Err(error) => {
                tracing::debug!(node = id, %error, "share session lost");
                let code = error.code().unwrap_or(ErrorCode::NetworkException);
                node.session
                    .lost()
                    .into_iter()
                    .filter_map(|it| it.receiver)
                    .for_each(|it| it.complete(code));

                state.undecoded.retain(|response| response.node != id);
                state.decoded.take_if(|acquired| acquired.node == id);
                drop(state);

                if !error.retriable() && request.is_fetch {
                    self.report(error);
                } else if self.check_open().is_ok() {
                    self.refresh_metadata();
                }
            }
        }
    }

    async fn acknowledge(&self, node: i32, session: &SessionRequest) -> Result<Outcome> {
        let deadline = self.cluster.after_ms(self.config.client.request_timeout_ms);
        let link = self.cluster.connection(node, deadline).await?;
        let version = link.ready().await?.pick(ApiKey::ShareAcknowledge, 1, i16::MAX)?;

        let batch = |run: &Run| share_acknowledge_request::AcknowledgementBatch {
            first_offset: run.first,
            last_offset: run.last,
            acknowledge_types: vec![run.kind],
        };
        let partitions =
            by_topic(&session.partitions, |partition_index, runs| AcknowledgePartition {
                partition_index,
                acknowledgement_batches: runs.iter().map(batch).collect(),
            });
        let mut request = ShareAcknowledgeRequest {
            group_id: Some(self.config.group.clone()),
            member_id: Some(self.member_id.clone()),
            share_session_epoch: session.epoch,
            is_renew_ack: session.is_renewal,
            topics: partitions
                .map(|(topic_id, partitions)| AcknowledgeTopic { topic_id, partitions })
                .collect(),
        };

        let mut outcome = Outcome::default();
        // If the broker does not support lock renewal, send an empty request instead, so that the
        // share session and its locks survive.
        if session.is_renewal && version < WITH_RENEWAL {
            (request.is_renew_ack, request.topics) = (false, Vec::new());
            outcome
                .acknowledge_results
                .extend(session.partitions.keys().map(|it| (*it, ErrorCode::UnsupportedVersion)));
        }

        let response = self.cluster.exchange(&link, version, &request, deadline).await?;
        check_with(response.error_code, response.error_message.as_deref())?;

        for topic in response.responses {
            for data in topic.partitions {
                let partition = TopicIdPartition {
                    topic_id: topic.topic_id,
                    partition: PartitionIndex(data.partition_index),
                };
                outcome
                    .acknowledge_results
                    .insert(partition, ErrorCode::from_code(data.error_code));
            }
        }

        Ok(outcome)
    }

    fn fetch_request(&self, session: &SessionRequest) -> ShareFetchRequest {
        let batch = |run: &Run| share_fetch_request::AcknowledgementBatch {
            first_offset: run.first,
            last_offset: run.last,
            acknowledge_types: vec![run.kind],
        };
        let partitions = by_topic(&session.partitions, |partition_index, runs| FetchPartition {
            partition_index,
            acknowledgement_batches: runs.iter().map(batch).collect(),
        });
        let forgotten =
            by_topic(session.forgotten.iter().map(|partition| (partition, ())), |index, ()| index);

        ShareFetchRequest {
            group_id: Some(self.config.group.clone()),
            member_id: Some(self.member_id.clone()),
            share_session_epoch: session.epoch,
            max_wait_ms: self.config.fetch_max_wait_ms,
            min_bytes: self.config.fetch_min_bytes,
            max_bytes: self.config.fetch_max_bytes,
            max_records: self.config.max_poll_records,
            batch_size: self.config.max_poll_records,
            share_acquire_mode: i8::from(self.config.acquire == AcquireMode::RecordLimit),
            is_renew_ack: false,
            topics: partitions
                .map(|(topic_id, partitions)| FetchTopic { topic_id, partitions })
                .collect(),
            forgotten_topics_data: forgotten
                .map(|(topic_id, partitions)| ForgottenTopic { topic_id, partitions })
                .collect(),
        }
    }

    async fn fetch(&self, node: i32, session: &SessionRequest) -> Result<Outcome> {
        let deadline = self.cluster.after_ms(self.config.client.request_timeout_ms);
        let link = self.cluster.connection(node, deadline).await?;
        let lowest = if self.config.acquire == AcquireMode::RecordLimit { WITH_RENEWAL } else { 1 };
        let version = link.ready().await?.pick(ApiKey::ShareFetch, lowest, i16::MAX)?;

        let request = self.fetch_request(session);
        let wait = Duration::from_millis(request.max_wait_ms.unsigned_abs().into());
        let answer = self.cluster.exchange_raw(&link, version, &request, wait, deadline).await?;
        let response = ShareFetchResponse::decode(
            &mut Reader::new(&answer.frame[answer.body..]).records_in_place(),
            version,
        )
        .map_err(|error| {
            Error::new(ErrorKind::Protocol, format!("ShareFetch response: {error}"))
        })?;
        check_with(response.error_code, response.error_message.as_deref())?;

        for endpoint in response.node_endpoints {
            if let Ok(port) = u16::try_from(endpoint.port) {
                let broker =
                    Broker { id: endpoint.node_id, host: endpoint.host, port, rack: endpoint.rack };
                self.cluster.inner.metadata.borrow_mut().add_broker(broker);
            }
        }

        let frame = Arc::new(answer.frame);
        let mut outcome = Outcome::default();
        let lock_ms = u64::try_from(response.acquisition_lock_timeout_ms).unwrap_or(0);
        outcome.acquired.lock_duration = Duration::from_millis(lock_ms);

        for topic in response.responses {
            let name = self
                .cluster
                .inner
                .metadata
                .borrow()
                .topic_by_id(topic.topic_id)
                .map(|it| Arc::from(&*it.name));
            for data in topic.partitions {
                let partition = TopicIdPartition {
                    topic_id: topic.topic_id,
                    partition: PartitionIndex(data.partition_index),
                };
                outcome
                    .acknowledge_results
                    .insert(partition, ErrorCode::from_code(data.acknowledge_error_code));
                outcome.has_fetch_error |= data.error_code != 0;

                // Skip the records of a topic id without a known name, because that topic was
                // deleted meanwhile.
                match &name {
                    Some(name) if data.error_code != 0 => self.partition_failed(name, &data),
                    Some(name) => {
                        let batches =
                            self.acquired_batches((name, partition), (&frame, answer.body), data);
                        outcome.acquired.partitions.extend(batches);
                    }
                    None => {}
                }
            }
        }

        Ok(outcome)
    }

    fn partition_failed(&self, topic: &str, data: &PartitionData) {
        let code = ErrorCode::from_code(data.error_code);
        if code == ErrorCode::TopicAuthorizationFailed {
            self.report(Error::api(
                code,
                Some(format!("Not authorized to access topics: [{topic}]")),
            ));
        } else if code.is_retriable() || code == ErrorCode::UnknownServerError {
            let (mut metadata, leader) =
                (self.cluster.inner.metadata.borrow_mut(), &data.current_leader);
            if !metadata.leader_hint(
                topic,
                data.partition_index,
                leader.leader_id,
                leader.leader_epoch,
            ) {
                metadata.forget_leader(topic, data.partition_index);
            }
        } else {
            self.report(Error::api(code, data.error_message.clone()));
        }
    }

    /// One partition's batches in a ShareFetch response; `None` if no offset was acquired.
    fn acquired_batches(
        &self,
        (topic, partition): (&Arc<str>, TopicIdPartition),
        (frame, body): (&Arc<Vec<u8>>, usize),
        data: PartitionData,
    ) -> Option<AcquiredBatches> {
        let position = data.acquired_records.first()?.first_offset;
        let bytes = data.records.range().map_or(0..0, |range| range.start + body..range.end + body);
        let reader =
            BatchReader::new(Arc::clone(frame), bytes, position, None, self.config.check_crcs);

        let ranges = data.acquired_records.into();
        Some(AcquiredBatches { topic: Arc::clone(topic), partition, reader, ranges })
    }
}

/// Groups partitions by topic, as requests list them.
fn by_topic<'a, V, P>(
    partitions: impl IntoIterator<Item = (&'a TopicIdPartition, V)>,
    make: impl Fn(i32, V) -> P,
) -> impl Iterator<Item = (Uuid, Vec<P>)> {
    let mut topics = BTreeMap::<_, Vec<_>>::new();
    for (partition, value) in partitions {
        topics.entry(partition.topic_id).or_default().push(make(partition.partition.0, value));
    }
    topics.into_iter()
}
