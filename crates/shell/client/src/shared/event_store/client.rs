//! The part of an event store client that runs on the client thread.

use std::cell::RefCell;
use std::collections::BTreeMap;

use headwater_base::key_versions::SETTING;
use headwater_base::{ErrorCode, ProducerEpoch, ProducerId, TopicPartition};
use headwater_protocol::Request;
use headwater_records::partitioner::partition_for_key;
use headwater_runtime::sync::Permits;
use headwater_runtime::{Runtime, Tick};

use crate::admin::partition;
use crate::config::ClientConfig;
use crate::error::{Error, Result, check};
use crate::net::cluster::{Cluster, Topics};
use crate::net::routing::Target;

/// How many calls run at once; further ones wait. It is below a connection's limit of requests.
const MAX_CALLS: u64 = 256;

/// The last version of Produce and Fetch with topic names.
const VERSION: i16 = 12;

/// An idempotent producer's identity. It sends one batch at a time, so that a refusal affects no
/// other append.
pub(super) struct Writer {
    pub id: ProducerId,
    pub epoch: ProducerEpoch,
    pub next_sequences: BTreeMap<TopicPartition, i32>,
}

pub(super) struct Client {
    pub cluster: Cluster,
    pub calls: Permits,
    pub idle_writers: RefCell<Vec<Writer>>,
}

impl Client {
    pub(super) fn new(runtime: &Runtime, config: ClientConfig) -> Self {
        let cluster = Cluster::new(runtime, config).counted_in(&crate::traffic::ADMINS);
        Self { cluster, calls: Permits::new(MAX_CALLS), idle_writers: RefCell::default() }
    }

    pub(super) fn deadline(&self) -> Tick {
        self.cluster.after_ms(self.cluster.config().api_timeout_ms)
    }

    /// How long a broker may wait for a commit.
    pub(super) fn commit_timeout_ms(&self) -> i32 {
        i32::try_from(self.cluster.config().request_timeout_ms).unwrap_or(i32::MAX)
    }

    /// The partition of a key. A missing topic is reported at once.
    pub(super) async fn partition_of(
        &self,
        topic: &str,
        key: &[u8],
        deadline: Tick,
    ) -> Result<TopicPartition> {
        let known = || {
            let count = self.cluster.inner.metadata.borrow().topic(topic)?.partitions.len();
            (count > 0).then(|| partition(topic, partition_for_key(key, count as i32)))
        };
        if let Some(place) = known() {
            return Ok(place);
        }

        let look_up = async || {
            let names = Topics::Named(vec![topic.to_owned()]);
            let response = self.cluster.refresh(&names, false, deadline).await?;
            match check(response.topics.first().map_or(0, |it| it.error_code)) {
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => Ok(Err(error)),
                Err(error) => Err(error),
                Ok(()) => known().map(Ok).ok_or(Error::api(ErrorCode::LeaderNotAvailable, None)),
            }
        };
        self.cluster.attempts("metadata", deadline, look_up).await?
    }

    /// Sends a request to a partition's leader once, and returns what `result` makes of the
    /// response.
    pub(super) async fn ask_leader<R: Request, T>(
        &self,
        place: &TopicPartition,
        deadline: Tick,
        request: impl FnOnce() -> R,
        result: impl FnOnce(R::Response) -> Result<T>,
    ) -> Result<T> {
        let leader = Target::Leader(place.topic.clone(), place.partition.0);
        let link = self.cluster.route(&leader, deadline).await?;
        let exchange = async {
            let version = link.ready().await?.pick(R::API, 0, VERSION)?;
            result(self.cluster.exchange(&link, version, &request(), deadline).await?)
        };

        exchange.await.inspect_err(|error| match error.retriable() {
            true => self.cluster.lost(&leader),
            false if error.current_version().is_some() => {}
            // The topic may have been created again, with another number of partitions.
            false => self.cluster.inner.metadata.borrow_mut().forget_topic(&place.topic),
        })
    }
}

pub(super) fn no_key_versions(topic: &str) -> Error {
    let message = format!("The topic {topic} has no key versions. It needs {SETTING}=true.");
    Error::api(ErrorCode::InvalidRequest, Some(message))
}
