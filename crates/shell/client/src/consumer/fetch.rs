//! The fetch task. It keeps at most one request in flight per broker and prefetches ahead of polls.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition, Uuid};
use headwater_protocol::messages::fetch_request::{
    FetchPartition, FetchRequest, FetchTopic, ForgottenTopic,
};
use headwater_protocol::messages::fetch_response::{FetchResponse, PartitionData};
use headwater_protocol::{ApiKey, Reader};
use headwater_runtime::sync::select2;

use super::schedule::{BrokerFetches, Round, Schedule};
use super::{Core, positions};
use crate::admin::{IsolationLevel, partition};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::decode::BatchReader;
use crate::machine::metadata::Broker;
use crate::machine::session::Asked;
use crate::net::cluster::Topics;
use crate::net::routing::Target;
use headwater_link::{Answer, Link};

/// The highest Fetch version that uses topic names.
const BY_NAME: i16 = 12;
/// The interval at which expired partition backoffs and stale metadata are checked.
const TICK: Duration = Duration::from_millis(100);
/// The interval at which stale metadata is checked while no partition can be in a backoff.
const IDLE_TICK: Duration = Duration::from_secs(30);

/// The fetch sessions and the background requests in flight.
#[derive(Default)]
pub(super) struct InFlightRequests {
    schedule: Schedule,
    resolving: bool,
    refreshing: bool,
}

impl InFlightRequests {
    fn broker(&mut self, node: i32) -> &mut BrokerFetches {
        self.schedule.brokers.entry(node).or_default()
    }
}

type Shared = Rc<RefCell<InFlightRequests>>;

/// Fetches until the consumer is closed.
pub(super) async fn run(core: Rc<Core>) {
    let busy = Shared::default();
    while !core.closing.get() {
        let woken = core.wake.notified();
        let next_check = schedule_fetches(&core, &busy);
        select2(woken, core.cluster.runtime().sleep(next_check)).await;
    }
    close_sessions(&core, &busy).await;
    core.cluster.close();
}

/// Starts the position lookups, metadata refreshes and fetches that are due. Returns the time after
/// which more can be due without an event that wakes the fetch task.
fn schedule_fetches(core: &Rc<Core>, busy: &Shared) -> Duration {
    if !busy.borrow().resolving {
        busy.borrow_mut().resolving = true;
        let core = core.clone();
        let busy = busy.clone();
        let runtime = core.cluster.runtime().clone();
        runtime.spawn_detached("consumer-positions", async move {
            let any = positions::resolve(&core).await;
            if any {
                core.cluster.runtime().sleep(Duration::from_millis(1)).await;
            }
            busy.borrow_mut().resolving = false;
            if any {
                core.wake.notify_one();
                core.arrived.notify_waiters();
            }
        });
    }

    let now = core.cluster.now();
    let Round { due, mut leaderless, needs_timer } = {
        let (mut busy, mut state) = (busy.borrow_mut(), core.state.borrow_mut());
        let metadata = core.cluster.inner.metadata.borrow();
        let round = busy.schedule.run_round(&mut state, &metadata, now);
        if core.cluster.runtime().is_simulated() {
            busy.schedule.assert_idle_entries(&state, &metadata, now);
        }
        round
    };

    let old = core.cluster.inner.metadata.borrow().updated_at_ms.is_some_and(|at| {
        now.as_millis() >= at.saturating_add(core.config.client.metadata_max_age_ms)
    });
    if old {
        leaderless.extend(core.state.borrow().partitions.keys().map(|key| key.topic.clone()));
    }
    if !leaderless.is_empty() {
        refresh(core, busy, leaderless, old);
    }

    due.into_iter().for_each(|node| spawn_fetch(core, busy, node));
    if needs_timer { TICK } else { IDLE_TICK }
}

/// Refreshes metadata unless a refresh is in flight. `all` means that `topics` covers the whole
/// assignment.
fn refresh(core: &Rc<Core>, busy: &Shared, topics: BTreeSet<String>, all: bool) {
    if std::mem::replace(&mut busy.borrow_mut().refreshing, true) {
        return;
    }
    let core = core.clone();
    let busy = busy.clone();
    let runtime = core.cluster.runtime().clone();
    runtime.spawn_detached("consumer-metadata", async move {
        let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
        let topics = Topics::Named(topics.into_iter().collect());
        let outcome = core.cluster.refresh(&topics, core.config.create_topics, deadline).await;
        match outcome {
            Ok(response) => {
                core.report_topic_errors(&response);
                if all {
                    // The only connection may be to a deposed leader, which still names itself.
                    core.cluster.confirm_leaders(&topics, core.fetch_wait(), deadline).await;
                    core.cluster.renewed();
                }
            }
            // Without a leader, no fetch would report it.
            Err(error) if error.is(ErrorCode::SaslAuthenticationFailed) => {
                core.state.borrow_mut().tell(error);
                core.arrived.notify_waiters();
            }
            Err(error) => tracing::debug!(%error, "cannot refresh the metadata"),
        }
        core.cluster.runtime().sleep(positions::PAUSE).await;
        busy.borrow_mut().refreshing = false;
        core.wake.notify_one();
    });
}

fn spawn_fetch(core: &Rc<Core>, busy: &Shared, node: i32) {
    let core = core.clone();
    let busy = busy.clone();
    let runtime = core.cluster.runtime().clone();
    runtime.spawn_detached("consumer-fetch", async move {
        let outcome = fetch(&core, &busy, node).await;
        if let Ok((_, response)) = &outcome {
            confirm_leaders_if_out_of_range(&core, &busy, node, response).await;
        }

        core.counters.borrow_mut().fetches += 1;
        match outcome {
            Ok((answer, response)) => {
                take_response(&core, busy.borrow_mut().broker(node), node, answer, response)
            }
            Err(error) => {
                tracing::debug!(%node, %error, "fetch failed");
                core.counters.borrow_mut().failed_fetches += 1;
                failed(&core, busy.borrow_mut().broker(node), node, error);
                core.cluster.runtime().sleep(positions::PAUSE).await;
            }
        }

        busy.borrow_mut().broker(node).is_in_flight = false;
        core.wake.notify_one();
        core.arrived.notify_waiters();
    });
}

/// A deposed leader returns OFFSET_OUT_OF_RANGE for the offsets of its successor. Looks for newer
/// leaders, so that such a response resets no position.
async fn confirm_leaders_if_out_of_range(
    core: &Core,
    busy: &Shared,
    node: i32,
    response: &FetchResponse,
) {
    let mut partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    if !partitions.any(|it| it.error_code == ErrorCode::OffsetOutOfRange.code()) {
        return;
    }

    let topics: BTreeSet<String> =
        busy.borrow_mut().broker(node).requested.keys().map(|key| key.topic.clone()).collect();
    let topics = Topics::Named(topics.into_iter().collect());
    let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
    core.cluster.confirm_leaders(&topics, core.fetch_wait(), deadline).await;
}

/// Handles a fetch without a response. The partitions' leaders may have changed.
fn failed(core: &Core, fetches: &mut BrokerFetches, node: i32, error: Error) {
    fetches.session.lost();

    let mut state = core.state.borrow_mut();
    for key in fetches.requested.keys() {
        let Some(it) = state.partitions.get_mut(key) else { continue };
        // Another broker may serve the partition at once, while this one is backing off.
        it.fetched_from.take_if(|from| *from == node);
        if it.preferred.take().is_none_or(|(preferred, _)| preferred != node) {
            core.cluster.lost(&Target::Leader(key.topic.clone(), key.partition.0));
        }
    }
    if !error.retriable() {
        state.tell(error);
    }
}

async fn fetch(core: &Core, busy: &Shared, node: i32) -> Result<(Answer, FetchResponse)> {
    let deadline = core.cluster.after_ms(core.config.client.request_timeout_ms);
    let link = core.cluster.connection(node, deadline).await?;
    let versions = link.ready().await?;
    let with_ids = busy.borrow_mut().broker(node).session.has_topic_ids();
    let version = versions.pick(ApiKey::Fetch, 4, if with_ids { i16::MAX } else { BY_NAME })?;
    let asked = busy.borrow_mut().broker(node).session.ask_for_changes();
    let request = request(core, version, asked);
    let wait = core.fetch_wait();
    let answer = core.cluster.exchange_raw(&link, version, &request, wait, deadline).await?;
    let mut reader = Reader::new(&answer.frame[answer.body..]).records_in_place();
    let response = FetchResponse::decode(&mut reader, version)
        .map_err(|error| Error::new(ErrorKind::Protocol, format!("Fetch response: {error}")))?;
    Ok((answer, response))
}

fn request(core: &Core, version: i16, asked: Asked) -> FetchRequest {
    let config = &core.config;
    let mut topics: BTreeMap<String, FetchTopic> = BTreeMap::new();
    for ((topic, partition), wanted) in asked.named {
        let entry = topics.entry(topic).or_insert_with_key(|topic| FetchTopic {
            topic: if version > BY_NAME { String::new() } else { topic.clone() },
            topic_id: if version > BY_NAME { wanted.topic_id } else { Uuid::ZERO },
            partitions: Vec::new(),
        });
        entry.partitions.push(FetchPartition {
            partition,
            current_leader_epoch: if version >= 9 { wanted.leader_epoch } else { -1 },
            fetch_offset: wanted.offset,
            partition_max_bytes: config.partition_max_bytes,
            ..FetchPartition::default()
        });
    }

    let mut forgotten: BTreeMap<(String, Uuid), ForgottenTopic> = BTreeMap::new();
    for ((topic, partition), id) in asked.forgotten {
        let entry = forgotten.entry((topic, id)).or_insert_with_key(|(topic, id)| ForgottenTopic {
            topic: if version > BY_NAME { String::new() } else { topic.clone() },
            topic_id: if version > BY_NAME { *id } else { Uuid::ZERO },
            partitions: Vec::new(),
        });
        entry.partitions.push(partition);
    }

    let with_session = version >= 7;
    FetchRequest {
        max_wait_ms: core.fetch_wait().as_millis() as i32,
        min_bytes: config.fetch_min_bytes,
        max_bytes: config.fetch_max_bytes,
        isolation_level: i8::from(config.isolation == IsolationLevel::ReadCommitted),
        session_id: if with_session { asked.id } else { 0 },
        session_epoch: if with_session { asked.epoch } else { -1 },
        topics: topics.into_values().collect(),
        forgotten_topics_data: if with_session {
            forgotten.into_values().collect()
        } else {
            Vec::new()
        },
        rack_id: if version >= 11 { config.rack.clone() } else { String::new() },
        ..FetchRequest::default()
    }
}

fn take_response(
    core: &Rc<Core>,
    fetches: &mut BrokerFetches,
    node: i32,
    answer: Answer,
    response: FetchResponse,
) {
    let code = ErrorCode::from_code(response.error_code);
    fetches.session.answered(code, response.session_id);

    if code.is_error() {
        tracing::debug!(%node, %code, "fetch refused");
        if code == ErrorCode::FetchSessionTopicIdError {
            // The client's or the broker's topic ids are stale. Refresh metadata before the next
            // fetch.
            for key in fetches.requested.keys() {
                core.cluster.lost(&Target::Leader(key.topic.clone(), key.partition.0));
            }
        }
        return;
    }

    for endpoint in response.node_endpoints {
        if let Ok(port) = u16::try_from(endpoint.port) {
            let broker =
                Broker { id: endpoint.node_id, host: endpoint.host, port, rack: endpoint.rack };
            core.cluster.inner.metadata.borrow_mut().add_broker(broker);
        }
    }

    let source = Arc::new(answer.frame);
    for topic in response.responses {
        let name = if topic.topic.is_empty() {
            fetches.session.topic(topic.topic_id).map(str::to_owned)
        } else {
            Some(topic.topic)
        };
        let Some(name) = name else { continue };
        for data in topic.partitions {
            let key = partition(&name, data.partition_index);
            if let Some((offset, version)) = fetches.requested.get(&key) {
                take_partition(
                    core,
                    &key,
                    topic.topic_id,
                    data,
                    (&source, answer.body),
                    (*offset, *version),
                );
            }
        }
    }
}

fn take_partition(
    core: &Core,
    key: &TopicPartition,
    topic_id: Uuid,
    data: PartitionData,
    (source, body): (&Arc<Vec<u8>>, usize),
    (offset, version): (i64, u64),
) {
    let mut state = core.state.borrow_mut();
    let is_polled_by_partition = state.is_polled_by_partition;
    let Some(it) = state.partitions.get_mut(key).filter(|it| it.version == version) else { return };

    let code = ErrorCode::from_code(data.error_code);
    if code.is_error() {
        drop(state);
        handle_partition_error(core, key, code, &data, offset);
        return;
    }

    it.high_watermark = Some(data.high_watermark);
    it.last_stable_offset = Some(data.last_stable_offset);
    if data.preferred_read_replica >= 0 {
        let until = core.cluster.after_ms(core.config.client.metadata_max_age_ms);
        it.preferred = Some((data.preferred_read_replica, until));
    }

    let Some(range) = data.records.range().filter(|range| !range.is_empty()) else { return };
    core.counters.borrow_mut().fetched_bytes += range.len() as u64;
    let range: Range<usize> = range.start + body..range.end + body;
    let aborted = (core.config.isolation == IsolationLevel::ReadCommitted).then(|| {
        let aborted = data.aborted_transactions.unwrap_or_default();
        aborted.into_iter().map(|it| (it.producer_id, it.first_offset)).collect()
    });

    // Copy the partition's records if partitions are polled separately. Otherwise each slow
    // partition would keep whole Fetch responses in memory.
    let (source, range) = match is_polled_by_partition {
        true => (Arc::new(source[range.clone()].to_vec()), 0..range.len()),
        false => (source.clone(), range),
    };
    let mut fetched = BatchReader::new(source, range, offset, aborted, core.config.check_crcs);
    fetched.topic_id = topic_id;
    it.fetched.push_back(fetched);
}

fn handle_partition_error(
    core: &Core,
    key: &TopicPartition,
    code: ErrorCode,
    data: &PartitionData,
    offset: i64,
) {
    let rest = core
        .cluster
        .after_ms(core.config.client.retry_backoff.after(1, core.cluster.runtime().random_u64()));
    let mut state = core.state.borrow_mut();
    let Some(it) = state.partitions.get_mut(key) else { return };

    match code {
        ErrorCode::OffsetOutOfRange => match it.preferred.take() {
            // The preferred read replica may only be lagging, so fetch from the leader again
            // instead of resetting the offset.
            Some(_) => {}
            // Only the current leader's log decides.
            None if core.cluster.known_leader_epoch(key) > it.fetch_epoch => {}
            // Postpone the offset reset until the application has consumed the buffered records.
            None if !it.fetched.is_empty() => it.rest_until = rest,
            None => {
                drop(state);
                positions::apply_policy(core, key, Some(offset));
            }
        },
        ErrorCode::TopicAuthorizationFailed => {
            it.rest_until = rest;
            state.tell(Error::api(
                code,
                Some(format!("Not authorized to access topics: [{}]", key.topic)),
            ));
        }
        _ if code.is_retriable() || code == ErrorCode::UnknownServerError => {
            it.preferred = None;
            it.rest_until = rest;

            let hint = &data.current_leader;
            let mut metadata = core.cluster.inner.metadata.borrow_mut();
            let known = metadata.leader_hint(
                &key.topic,
                key.partition.0,
                hint.leader_id,
                hint.leader_epoch,
            );
            if !known && code != ErrorCode::OffsetNotAvailable {
                metadata.forget_leader(&key.topic, key.partition.0);
            }
        }
        _ => {
            it.failed = true;
            state.tell(Error::api(code, None));
        }
    }
}

/// Closes the fetch sessions on the brokers, with a short timeout.
async fn close_sessions(core: &Core, busy: &Shared) {
    let sessions: Vec<(i32, Asked)> = {
        let busy = busy.borrow();
        let brokers = busy.schedule.brokers.iter();
        brokers.filter_map(|(node, fetches)| Some((*node, fetches.session.close()?))).collect()
    };
    let soon = core.cluster.after_ms(200);
    for (node, asked) in sessions {
        if let Ok(link) = core.cluster.connection(node, soon).await {
            end_session(core, &link, asked);
        }
    }
}

fn end_session(core: &Core, link: &Link, asked: Asked) {
    let version =
        link.versions().and_then(|versions| versions.pick(ApiKey::Fetch, 7, i16::MAX).ok());
    if let Some(version) = version {
        let mut request = request(core, version, asked);
        request.max_wait_ms = 0;
        // Send the Fetch request that closes the session, without waiting for its response.
        drop(link.send(version, &request, &[], core.cluster.after_ms(1_000)));
    }
}
