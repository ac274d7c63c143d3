//! The sender task. It drains ready batches from the state machine, groups them by broker, and
//! handles the responses.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::{PartitionProduceResponse, ProduceResponse};
use headwater_protocol::{ApiKey, Records};
use headwater_runtime::Tick;
use headwater_runtime::sync::{oneshot, select2};

use super::Core;
use crate::error::{Error, ErrorKind, Result, check};
use crate::machine::metadata::Broker;
use crate::machine::producer::{Identity, Outcome, Ready, Sent};
use crate::net::cluster::Topics;
use crate::net::routing::Target;
use headwater_link::{Answer, Link};

/// The highest Produce version that uses topic names.
const BY_NAME: i16 = 12;
/// The delay between metadata refreshes, and after a failed connection attempt.
const METADATA_PAUSE_MS: u64 = 50;
/// The maximum delay before a batch is retried at the new leader named in an error response
/// (KIP-951). That broker may learn of its election slightly later than the old leader did.
const NEW_LEADER_PAUSE_MS: u64 = 20;
/// The number of failed attempts of a batch after which another broker is asked for its leader.
const ATTEMPTS_BEFORE_SUSPICION: u32 = 3;

/// The sender's connections and background requests in flight.
#[derive(Default)]
struct InFlightRequests {
    /// The number of in-flight requests per broker.
    requests: BTreeMap<i32, usize>,
    /// Brokers to which a connection is being made.
    connecting: BTreeSet<i32>,
    links: BTreeMap<i32, Link>,
    refreshing: bool,
    /// For each broker, when batches were last ready and when they were last drained, in
    /// milliseconds.
    latency: BTreeMap<i32, Latency>,
    /// Whether an InitProducerId request is in progress.
    identifying: bool,
}

#[derive(Clone, Copy)]
struct Latency {
    ready_ms: u64,
    drained_ms: u64,
}

type Shared = Rc<RefCell<InFlightRequests>>;

/// Sends until the producer is closed.
pub(super) async fn run(core: Rc<Core>) {
    let busy = Shared::default();
    loop {
        let woken = core.wake.notified();
        let now_ms = core.cluster.now().as_millis();
        let expired = core.machine.borrow_mut().expire(now_ms);
        for mut settled in expired {
            core.explain(&mut settled);
            core.tell(settled);
        }

        if core.machine.borrow().incomplete() > 0
            && core.may_send.borrow().as_ref().is_some_and(|may| !may())
        {
            core.closing.set(true);
        }
        if core.closing.get() {
            break;
        }

        if core.machine.borrow().wants_identity() && !busy.borrow().identifying {
            busy.borrow_mut().identifying = true;
            let task = acquire_producer_id(core.clone(), busy.clone());
            core.cluster.runtime().spawn_detached("producer-identity", task);
        }
        send_ready(&core, &busy, now_ms);

        let stale = refresh_if_old(&core, &busy, now_ms);
        let due = core.machine.borrow().next_due_after_ms(now_ms).into_iter().chain(stale).min();
        let at = due.map_or(Tick::NEVER, |ms| {
            let soon = core.cluster.now() + Duration::from_millis(1);
            Tick(ms.saturating_mul(1_000_000)).max(soon)
        });
        select2(woken, core.cluster.runtime().sleep_until(at)).await;
    }

    let rest = core.machine.borrow_mut().fail_all(&Error::closed());
    rest.into_iter().for_each(|settled| core.tell(settled));
    core.cluster.close();
}

/// Sends all ready batches to the brokers that are connected and below their in-flight limit.
fn send_ready(core: &Rc<Core>, busy: &Shared, now_ms: u64) {
    let hurry = core.memory.waiting() > 0;
    loop {
        core.give_up_failed();
        let ready = core.machine.borrow_mut().ready(now_ms, hurry);
        let ready = core.added(ready);
        note_loads(core, busy);

        let mut by_node: BTreeMap<i32, Vec<Ready>> = BTreeMap::new();
        let mut homeless = BTreeSet::new();
        for it in ready {
            match core.cluster.known_leader(&it.topic, it.partition) {
                Some(node) => by_node.entry(node).or_default().push(it),
                None => {
                    homeless.insert(it.topic);
                }
            }
        }
        if !homeless.is_empty() {
            refresh(core, busy, homeless, false);
        }

        let mut sent_any = false;
        for (node, partitions) in by_node {
            let link = ready_link_or_connect(core, busy, node);
            let under_way = busy.borrow().requests.get(&node).copied().unwrap_or(0);
            let link = link.filter(|_| under_way < core.config.limits.max_in_flight);

            let mut seen = busy.borrow_mut();
            let begin = Latency { ready_ms: now_ms, drained_ms: now_ms };
            let latency = seen.latency.entry(node).or_insert(begin);
            latency.ready_ms = now_ms;
            if link.is_some() {
                latency.drained_ms = now_ms;
            }
            drop(seen);

            let Some(link) = link else { continue };
            let batches = core.machine.borrow_mut().drain(now_ms, hurry, &partitions);
            if !batches.is_empty() {
                sent_any = true;
                produce(core, busy, node, &link, batches);
            }
        }

        if !sent_any {
            return;
        }
    }
}

/// Updates the adaptive partitioner with queue lengths and broker availability.
fn note_loads(core: &Core, busy: &Shared) {
    if !core.config.adaptive {
        return;
    }
    let (limit, busy) = (core.config.availability_timeout_ms, busy.borrow());
    let is_reached = |node: i32| {
        let latency = busy.latency.get(&node);
        limit == 0 || latency.is_none_or(|it| it.ready_ms.saturating_sub(it.drained_ms) <= limit)
    };
    let mut choice = core.choice.borrow_mut();
    let (metadata, machine) = (core.cluster.inner.metadata.borrow(), core.machine.borrow());
    let names: Vec<String> = choice.topics().map(str::to_owned).collect();
    for name in names {
        let Some(topic) = metadata.topic(&name) else { continue };
        let leader = |index| topic.partition(index).and_then(|partition| partition.leader);
        let waiting: Vec<(i32, usize)> = machine.waiting(&name).collect();
        let all = waiting.len() >= topic.partitions.len();
        let reached =
            waiting.into_iter().filter(|(index, _)| leader(*index).is_some_and(is_reached));
        let reached: Option<Vec<_>> = all.then(|| reached.collect());
        choice.set_loads(&name, reached.as_deref(), topic.partitions.len());
    }
}

/// Returns the open connection to a broker, or starts connecting.
fn ready_link_or_connect(core: &Rc<Core>, busy: &Shared, node: i32) -> Option<Link> {
    let known = busy.borrow().links.get(&node).cloned();
    if let Some(link) = known.filter(|link| link.is_ready()) {
        return Some(link);
    }

    if busy.borrow_mut().connecting.insert(node) {
        let core = core.clone();
        let busy = busy.clone();
        let runtime = core.cluster.runtime().clone();
        runtime.spawn_detached("producer-connect", async move {
            let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
            let link = core.cluster.connection(node, deadline).await;
            core.troubles.borrow_mut().connected(node, &link);
            match link {
                Ok(link) => {
                    busy.borrow_mut().links.insert(node, link);
                }
                Err(error) => {
                    tracing::debug!(%node, %error, "cannot reach a leader");
                    forget_leaders(&core, node);
                    core.wake.notify_one();
                    core.cluster.runtime().sleep(Duration::from_millis(METADATA_PAUSE_MS)).await;
                }
            }

            busy.borrow_mut().connecting.remove(&node);
            core.wake.notify_one();
        });
    }

    None
}

/// Invalidates the cached leader of every partition that an unreachable broker led.
fn forget_leaders(core: &Core, node: i32) {
    let mut metadata = core.cluster.inner.metadata.borrow_mut();
    let led: Vec<(String, i32)> = metadata
        .topic_names()
        .filter_map(|name| metadata.topic(name))
        .flat_map(|topic| {
            let led = topic.partitions.iter().filter(|partition| partition.leader == Some(node));
            led.map(|partition| (topic.name.clone(), partition.index))
        })
        .collect();
    for (topic, partition) in led {
        metadata.forget_leader(&topic, partition);
    }
}

/// Refreshes the metadata if it has reached `metadata.max.age.ms`. Otherwise returns when it will.
fn refresh_if_old(core: &Rc<Core>, busy: &Shared, now_ms: u64) -> Option<u64> {
    let metadata = core.cluster.inner.metadata.borrow();
    let old_at = metadata.updated_at_ms?.saturating_add(core.config.client.metadata_max_age_ms);
    if now_ms < old_at {
        return Some(old_at);
    }
    let topics = metadata.topic_names().map(str::to_owned).collect();
    drop(metadata);
    refresh(core, busy, topics, true);
    None
}

/// Refreshes metadata unless a refresh is in flight. `all` means that `topics` covers every topic
/// written to.
fn refresh(core: &Rc<Core>, busy: &Shared, topics: BTreeSet<String>, all: bool) {
    if std::mem::replace(&mut busy.borrow_mut().refreshing, true) {
        return;
    }
    let core = core.clone();
    let busy = busy.clone();
    let runtime = core.cluster.runtime().clone();
    runtime.spawn_detached("producer-metadata", async move {
        let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
        let topics = Topics::Named(topics.into_iter().collect());
        let outcome = core.cluster.refresh(&topics, false, deadline).await;
        core.troubles.borrow_mut().learned(&outcome);
        match outcome {
            Ok(_) if all => core.cluster.renewed(),
            Ok(_) => {}
            Err(error) => tracing::debug!(%error, "cannot refresh the metadata"),
        }
        core.wake.notify_one();
        core.cluster.runtime().sleep(Duration::from_millis(METADATA_PAUSE_MS)).await;
        busy.borrow_mut().refreshing = false;
        core.wake.notify_one();
    });
}

impl Core {
    /// Sends one InitProducerId request.
    async fn ask_identity(
        &self,
        request: &InitProducerIdRequest,
        deadline: Tick,
    ) -> Result<Identity> {
        let link = self.cluster.route(&Target::Any, deadline).await?;
        let response = self.cluster.ask(&link, request, deadline).await?;
        check(response.error_code)?;
        Ok(Identity { id: response.producer_id, epoch: response.producer_epoch })
    }
}

/// Requests a producer id, with retries.
async fn acquire_producer_id(core: Rc<Core>, busy: Shared) {
    let deadline = core.cluster.after_ms(core.config.limits.delivery_timeout_ms);
    let request = InitProducerIdRequest {
        transactional_id: None,
        transaction_timeout_ms: i32::MAX,
        producer_id: -1,
        producer_epoch: -1,
        ..InitProducerIdRequest::default()
    };

    let outcome = core
        .cluster
        .attempts("initProducerId", deadline, async || {
            let outcome =
                core.ask_identity(&request, core.cluster.request_deadline(deadline)).await;
            core.troubles.borrow_mut().identified(&outcome);
            outcome
        })
        .await;

    busy.borrow_mut().identifying = false;
    match outcome {
        Ok(identity) => core.machine.borrow_mut().set_identity(identity),
        Err(error) if error.retriable() => tracing::debug!(%error, "cannot get a producer id"),
        Err(error) => {
            let failed = core.machine.borrow_mut().fail_all(&error);
            failed.into_iter().for_each(|settled| core.tell(settled));

            // As in Java, the next record asks again, because the ACL may exist by then.
            if !error.is(ErrorCode::ClusterAuthorizationFailed) {
                *core.fatal.borrow_mut() = Some(error);
            }
        }
    }
    core.wake.notify_one();
}

/// Sends one Produce request and spawns a task that handles its response.
fn produce(core: &Rc<Core>, busy: &Shared, node: i32, link: &Link, batches: Vec<Sent>) {
    let receiver = match send_produce_request(core, link, &batches) {
        Ok(receiver) => receiver,
        Err(error) => {
            settle_all(core, &batches, &error);
            return;
        }
    };

    *busy.borrow_mut().requests.entry(node).or_default() += 1;
    batches.iter().for_each(|sent| core.count_batch(sent));

    let core = core.clone();
    let busy = busy.clone();
    let runtime = core.cluster.runtime().clone();
    runtime.spawn_detached("producer-answer", async move {
        let answer = match receiver {
            PendingProduce::Answered(receiver) => match receiver.await {
                Ok(answer) => answer
                    .and_then(|answer| answer.decode::<ProduceRequest>())
                    .map(Some)
                    .map_err(Error::from),
                Err(_) => Err(Error::closed()),
            },
            PendingProduce::Unanswered(receiver) => match receiver.await {
                Ok(sent) => sent.map(|()| None).map_err(Error::from),
                Err(_) => Err(Error::closed()),
            },
        };

        if let Some(count) = busy.borrow_mut().requests.get_mut(&node) {
            *count -= 1;
        }
        match answer {
            Ok(Some(response)) => take_response(&core, node, &batches, response),
            Ok(None) => {
                for sent in &batches {
                    settle(&core, sent, Outcome::Written { base_offset: -1, log_append_time: -1 });
                }
            }
            Err(error) => {
                core.cluster.suspect(node);
                forget_leaders(&core, node);
                core.wake.notify_one();
                settle_all(&core, &batches, &error);
            }
        }
        core.wake.notify_one();
    });
}

enum PendingProduce {
    Answered(oneshot::Receiver<headwater_link::Result<Answer>>),
    /// A Produce request with `acks=0`, which gets no response. It completes once it is written to
    /// the socket, so the limits on memory and in-flight requests still apply.
    Unanswered(oneshot::Receiver<headwater_link::Result<()>>),
}

fn send_produce_request(core: &Core, link: &Link, batches: &[Sent]) -> Result<PendingProduce> {
    let versions = link.versions().ok_or_else(Error::closed)?;
    let ids: Vec<Uuid> = {
        let metadata = core.cluster.inner.metadata.borrow();
        batches
            .iter()
            .map(|sent| metadata.topic(&sent.topic).map_or(Uuid::ZERO, |topic| topic.id))
            .collect()
    };

    let transactional_id = core.transaction.as_ref().map(|transaction| transaction.id.clone());
    let highest = if ids.iter().any(|id| id.is_zero()) { BY_NAME } else { i16::MAX };
    let range = core
        .transaction
        .as_ref()
        .map_or(0..=i16::MAX, |transaction| transaction.protocol().produce());
    let version =
        versions.pick(ApiKey::Produce, (*range.start()).max(3), highest.min(*range.end()))?;

    let mut topics: BTreeMap<&str, TopicProduceData> = BTreeMap::new();
    let mut shared = Vec::new();
    for (sent, id) in batches.iter().zip(ids) {
        let topic = topics.entry(&sent.topic).or_insert_with(|| {
            let by_id = version > BY_NAME;
            let name = if by_id { String::new() } else { sent.topic.clone() };
            TopicProduceData {
                name,
                topic_id: if by_id { id } else { Uuid::ZERO },
                partition_data: Vec::new(),
            }
        });
        let records =
            Records::External { len: sent.bytes.len() as u32, token: shared.len() as u64 };
        topic.partition_data.push(PartitionProduceData { index: sent.partition, records });
        shared.push(sent.bytes.clone());
    }

    let timeout_ms = core.config.client.request_timeout_ms;
    let request = ProduceRequest {
        transactional_id,
        acks: core.config.acks,
        timeout_ms: i32::try_from(timeout_ms).unwrap_or(i32::MAX),
        topic_data: topics.into_values().collect(),
    };

    if core.config.acks == 0 {
        return Ok(PendingProduce::Unanswered(link.send_unanswered(version, &request, &shared)?));
    }
    let deadline = core.cluster.after_ms(timeout_ms);
    Ok(PendingProduce::Answered(link.send(version, &request, &shared, deadline)?))
}

fn take_response(core: &Core, leader: i32, batches: &[Sent], response: ProduceResponse) {
    for node in response.node_endpoints {
        if let Ok(port) = u16::try_from(node.port) {
            let broker = Broker { id: node.node_id, host: node.host, port, rack: node.rack };
            core.cluster.inner.metadata.borrow_mut().add_broker(broker);
        }
    }

    let mut answers: BTreeMap<(String, i32), PartitionProduceResponse> = BTreeMap::new();
    for topic in response.responses {
        let by_id = || {
            let metadata = core.cluster.inner.metadata.borrow();
            metadata.topic_by_id(topic.topic_id).map(|topic| topic.name.clone())
        };
        let name = if topic.name.is_empty() { by_id().unwrap_or_default() } else { topic.name };
        for partition in topic.partition_responses {
            answers.insert((name.clone(), partition.index), partition);
        }
    }

    for sent in batches {
        let outcome = match answers.remove(&(sent.topic.clone(), sent.partition)) {
            Some(answer) => outcome_of(core, leader, sent, answer),
            None => {
                // The partition is missing from the response, so invalidate its cached leader. This
                // happens if the topic was recreated meanwhile: the response then has a topic id
                // that is no longer cached.
                core.cluster.lost(&Target::Leader(sent.topic.clone(), sent.partition));
                Outcome::Lost(Error::new(
                    ErrorKind::Disconnected,
                    "the response does not name the partition",
                ))
            }
        };
        settle(core, sent, outcome);
    }
}

fn outcome_of(core: &Core, leader: i32, sent: &Sent, answer: PartitionProduceResponse) -> Outcome {
    let code = ErrorCode::from_code(answer.error_code);
    if code == ErrorCode::None {
        return Outcome::Written {
            base_offset: answer.base_offset,
            log_append_time: answer.log_append_time_ms,
        };
    }

    // An isolated leader does not know that it was replaced, so ask another broker.
    let attempts = core.machine.borrow().attempts((&sent.topic, sent.partition), sent.id);
    let may_be_isolated = code == ErrorCode::RequestTimedOut
        || (code.is_retriable() && attempts >= ATTEMPTS_BEFORE_SUSPICION);
    if may_be_isolated {
        core.cluster.suspect(leader);
    }

    let stale = matches!(
        code,
        ErrorCode::NotLeaderOrFollower
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::UnknownTopicOrPartition
            | ErrorCode::UnknownTopicId
            | ErrorCode::InconsistentTopicId
            | ErrorCode::LeaderNotAvailable
            | ErrorCode::KafkaStorageError
            | ErrorCode::ReplicaNotAvailable
    );
    let hint = answer.current_leader;
    let mut metadata = core.cluster.inner.metadata.borrow_mut();
    if (stale || may_be_isolated)
        && !metadata.leader_hint(&sent.topic, sent.partition, hint.leader_id, hint.leader_epoch)
    {
        metadata.forget_leader(&sent.topic, sent.partition);
    }

    let records = answer
        .record_errors
        .into_iter()
        .map(|it| (it.batch_index, it.batch_index_error_message))
        .collect();
    let error = Error::api(code, answer.error_message);
    let error = match &core.transaction {
        Some(transaction) => transaction.refused(error),
        None => error,
    };
    Outcome::Refused { error, records }
}

fn settle_all(core: &Core, batches: &[Sent], error: &Error) {
    for sent in batches {
        settle(core, sent, Outcome::Lost(error.clone()));
    }
}

fn settle(core: &Core, sent: &Sent, outcome: Outcome) {
    let random = core.cluster.runtime().random_u64();
    let place = (sent.topic.as_str(), sent.partition);
    let attempts = core.machine.borrow().attempts(place, sent.id).max(1);
    let mut wait = core.config.client.retry_backoff.after(attempts, random);
    // Shorten the retry back-off if the NOT_LEADER_OR_FOLLOWER response named a new leader
    // (KIP-951); only then is a leader still cached.
    if matches!(
        &outcome, Outcome::Refused { error, .. } if error.is(ErrorCode::NotLeaderOrFollower)
    ) && core.cluster.known_leader(&sent.topic, sent.partition).is_some()
    {
        wait = wait.min(NEW_LEADER_PAUSE_MS);
    }
    match &outcome {
        Outcome::Refused { error, .. } => core.troubles.borrow_mut().responded(place, Some(error)),
        Outcome::Written { .. } => core.troubles.borrow_mut().responded(place, None),
        _ => {}
    }
    let retry_at_ms = core.cluster.now().as_millis() + wait;
    let settled = core.machine.borrow_mut().answered(place, sent.id, outcome, retry_at_ms);
    if let Some(settled) = settled {
        core.tell(settled);
    }
}
