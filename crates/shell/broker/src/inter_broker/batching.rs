//! Sends per-partition operations of one kind to other brokers (`InterBrokerSendThread`), with one
//! connection and one in-flight request per broker. Operations that arrive meanwhile are batched
//! into the next request.
//!
//! A broker that is frozen or unplugged closes no connection. Operations stop waiting for it once it
//! is fenced, so that their callers can turn to its successor.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::config::node::NodeConfig;
use headwater_base::{ErrorCode, NodeId, TopicPartition};
use headwater_link::{Backoff, Destination, Link, LinkConfig, LinkError};
use headwater_metadata::Image;
use headwater_protocol::Request;
use headwater_runtime::Runtime;
use headwater_runtime::sync::{Either, lock, mpsc, oneshot, select2};

use super::RemoteBroker;
use crate::tls::links::LinkSecurity;

/// The queue capacity per broker. Further operations fail as if the broker were unreachable.
pub(super) const QUEUE: usize = 4_096;
/// The initial and maximum reconnect back-off.
pub(super) const RECONNECT_MS: (u64, u64) = (50, 1_000);
/// The defaults of `socket.connection.setup.timeout.ms` and
/// `socket.connection.setup.timeout.max.ms`.
pub(super) const SETUP_MS: (u64, u64) = (10_000, 30_000);
/// The response size limit, well above any real response.
pub(super) const MAX_RESPONSE_BYTES: usize = 64 << 20;

/// How often a waiting operation checks whether its broker is fenced, and a waiting request whether
/// it still has a caller.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The operations batched into one inter-broker request: the parameters and partitions of each
/// request entry, by the entry's key.
pub(super) type BatchedOperations<K> = BTreeMap<
    <K as OperationKind>::Key,
    (<K as OperationKind>::Parameters, BTreeSet<TopicPartition>),
>;

/// The error code in the response for each key and partition.
pub(super) type Verdicts<K> = BTreeMap<(<K as OperationKind>::Key, TopicPartition), ErrorCode>;

/// A kind of per-partition operation that can be batched.
pub(crate) trait OperationKind: 'static {
    /// Identifies an entry of the request; unique within one request.
    type Key: Ord + Clone + Send + 'static;
    /// The request parameters that all partitions batched under one `Key` share.
    type Parameters: PartialEq + Clone + Send + 'static;
    type Request: Request;

    /// The name of this kind of operation, used in the sender's client id: `broker-ID-NAME`.
    const NAME: &'static str;
    /// The lowest usable request version.
    const LOWEST: i16;

    fn request(asked: &BatchedOperations<Self>) -> Self::Request;

    /// Extracts the per-partition error codes, or the top-level error.
    fn verdicts(
        response: <Self::Request as Request>::Response,
    ) -> Result<Verdicts<Self>, ErrorCode>;
}

/// An operation on one partition.
pub(crate) struct PartitionOperation<K: OperationKind + ?Sized> {
    pub(crate) key: K::Key,
    pub(crate) terms: K::Parameters,
    pub(crate) partition: TopicPartition,
}

struct Waiting<K: OperationKind> {
    errand: PartitionOperation<K>,
    to: RemoteBroker,
    reply: oneshot::Sender<ErrorCode>,
}

pub(crate) struct BatchSenders<K: OperationKind> {
    runtime: Runtime,
    node_id: NodeId,
    timeout: Duration,
    /// The security settings for inter-broker connections.
    security: LinkSecurity,
    queues: Mutex<BTreeMap<NodeId, mpsc::Sender<Waiting<K>>>>,
}

impl<K: OperationKind> BatchSenders<K> {
    pub(crate) fn new(runtime: Runtime, config: &NodeConfig, security: LinkSecurity) -> Self {
        let node_id = config.node_id;
        let timeout = config.request_timeout();
        Self { runtime, node_id, timeout, security, queues: Mutex::default() }
    }

    /// Sends an operation. Returns the broker's error code, or NETWORK_EXCEPTION if it is unknown
    /// whether the broker received it. `image` returns the current metadata.
    pub(crate) fn send<I: Fn() -> Arc<Image>>(
        &self,
        to: RemoteBroker,
        errand: PartitionOperation<K>,
        image: I,
    ) -> impl Future<Output = ErrorCode> + use<K, I> {
        let (runtime, id) = (self.runtime.clone(), to.id);
        let (reply, outcome) = oneshot::channel();
        let mut queues = lock(&self.queues);
        let queue = queues.entry(to.id).or_insert_with(|| self.begin(to.id));
        // If the queue is full, the operation is dropped and its closed reply channel yields
        // NETWORK_EXCEPTION.
        drop(queue.try_send(Waiting { errand, to, reply }));

        async move {
            let is_fenced = || image().cluster.broker(id).is_none_or(|broker| broker.fenced);
            match select2(outcome, until(&runtime, is_fenced)).await {
                Either::First(Ok(verdict)) => verdict,
                Either::First(Err(_)) | Either::Second(()) => ErrorCode::NetworkException,
            }
        }
    }

    /// Spawns the task that sends batched requests to the broker `to`, and returns its queue. The
    /// task ends when the queue is dropped.
    fn begin(&self, to: NodeId) -> mpsc::Sender<Waiting<K>> {
        let (sender, queue) = mpsc::channel(QUEUE);
        let timeout = self.timeout;
        let client_id = format!("broker-{}-{}", self.node_id, K::NAME);
        let security = self.security.clone();
        let core = usize::try_from(to.0).unwrap_or(0) % self.runtime.cores().max(1);
        self.runtime.spawn_on(core, K::NAME, move |runtime| {
            let link = LinkConfig {
                client_id,
                asks_versions: true,
                max_in_flight: 1,
                request_timeout_ms: timeout.as_millis() as u64,
                setup_timeout: Backoff::new(SETUP_MS.0, SETUP_MS.1),
                max_idle_ms: None,
                max_response_bytes: MAX_RESPONSE_BYTES,
                security: security.security(),
            };
            BatchSender { runtime, link: Rc::new(link), timeout, destination: None }.run(queue)
        });
        sender
    }
}

/// The task that sends batched operations to one broker.
struct BatchSender {
    runtime: Runtime,
    link: Rc<LinkConfig>,
    timeout: Duration,
    destination: Option<Destination>,
}

impl BatchSender {
    async fn run<K: OperationKind>(mut self, mut queue: mpsc::Receiver<Waiting<K>>) {
        let mut waiting: Vec<Waiting<K>> = Vec::new();
        loop {
            if waiting.is_empty() {
                let Some(first) = queue.recv().await else { return };
                waiting.push(first);
            }
            while let Ok(next) = queue.try_recv() {
                waiting.push(next);
            }

            let (asked, together, others) = gather(waiting);
            waiting = others;
            let Some(last) = together.last() else { continue };

            let link = self.link_to(&last.to).await;
            let is_abandoned = || together.iter().all(|one| one.reply.is_closed());
            if is_abandoned() {
                continue;
            }

            let asking = self.ask::<K>(&link, K::request(&asked));
            let Either::First(outcome) = select2(asking, until(&self.runtime, is_abandoned)).await
            else {
                // A marker must not be retransmitted after the broker has returned, because it
                // could then end the producer's next transaction.
                link.abort("no operation waits for the response".to_owned());
                self.destination = None;
                continue;
            };

            let outcome = match outcome {
                Ok(response) => K::verdicts(response),
                Err(error) => {
                    tracing::debug!(
                        broker = %last.to.id,
                        %error,
                        "a broker does not respond to a transaction request"
                    );
                    Err(ErrorCode::NetworkException)
                }
            };

            for Waiting { errand, reply, .. } in together {
                let verdict = match &outcome {
                    Ok(verdicts) => verdicts.get(&(errand.key, errand.partition)).copied(),
                    Err(error) => Some(*error),
                };
                // Ignore a failure to send the result: the caller may have timed out.
                let _ = reply.send(verdict.unwrap_or(ErrorCode::UnknownServerError));
            }
        }
    }

    async fn link_to(&mut self, to: &RemoteBroker) -> Link {
        if self.destination.as_ref().is_none_or(|known| *known.address() != to.address) {
            self.destination = None;
        }
        let destination =
            self.destination.get_or_insert_with(|| Destination::new(to.address.clone()));
        let backoff = Backoff::new(RECONNECT_MS.0, RECONNECT_MS.1);
        loop {
            match destination.link(&self.runtime, &self.link, backoff) {
                Ok(link) => return link,
                Err(retry_at) => self.runtime.sleep_until(retry_at).await,
            }
        }
    }

    async fn ask<K: OperationKind>(
        &self,
        link: &Link,
        request: K::Request,
    ) -> Result<<K::Request as Request>::Response, LinkError> {
        let version =
            link.ready().await?.pick(<K::Request as Request>::API, K::LOWEST, i16::MAX)?;
        let answer = link.send(version, &request, &[], self.runtime.now() + self.timeout)?;
        answer.await.map_err(|_| LinkError::closed())??.decode::<K::Request>()
    }
}

/// Waits until `condition` holds at one of its periodic checks.
async fn until(runtime: &Runtime, condition: impl Fn() -> bool) {
    loop {
        runtime.sleep(CHECK_INTERVAL).await;
        if condition() {
            return;
        }
    }
}

/// Batches waiting operations into one request. An operation is deferred if the request already has
/// its key with different parameters, and dropped if its caller has stopped waiting.
#[allow(clippy::type_complexity)] // A tuple of three related collections.
fn gather<K: OperationKind>(
    waiting: Vec<Waiting<K>>,
) -> (BatchedOperations<K>, Vec<Waiting<K>>, Vec<Waiting<K>>) {
    let mut asked = BatchedOperations::<K>::new();
    let mut together = Vec::new();
    let mut others = Vec::new();
    for one in waiting.into_iter().filter(|one| !one.reply.is_closed()) {
        let PartitionOperation { key, terms, partition } = &one.errand;
        let (known, partitions) =
            asked.entry(key.clone()).or_insert_with(|| (terms.clone(), BTreeSet::new()));
        if known == terms {
            partitions.insert(partition.clone());
            together.push(one);
        } else {
            others.push(one);
        }
    }
    (asked, together, others)
}

#[cfg(test)]
mod tests {
    use headwater_base::config::host_port::HostPort;
    use headwater_base::{PartitionIndex, ProducerEpoch, ProducerId};

    use super::*;
    use crate::inter_broker::Markers;
    use crate::transaction_end::TransactionEnd;

    fn waiting(
        producer: i64,
        epoch: i16,
        index: i32,
    ) -> (Waiting<Markers>, oneshot::Receiver<ErrorCode>) {
        let end = TransactionEnd {
            producer_id: ProducerId(producer),
            producer_epoch: ProducerEpoch(epoch),
            committed: true,
            coordinator_epoch: 3,
            transaction_version: 2,
        };
        let partition = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(index) };
        let errand = PartitionOperation { key: end.producer_id, terms: end, partition };
        let to =
            RemoteBroker { id: NodeId(2), address: HostPort { host: "other".to_owned(), port: 1 } };
        let (reply, outcome) = oneshot::channel();
        (Waiting { errand, to, reply }, outcome)
    }

    #[test]
    fn a_request_has_at_most_one_marker_per_producer() {
        let asked = [(1, 0, 0), (1, 0, 1), (2, 5, 0), (1, 1, 0), (3, 0, 0)];
        let (asked, mut outcomes): (Vec<_>, Vec<_>) = asked
            .into_iter()
            .map(|(producer, epoch, index)| waiting(producer, epoch, index))
            .unzip();
        // Drop the last operation's receiver, as a caller that has timed out does; `gather` must
        // discard that operation.
        drop(outcomes.pop());
        let (asked, together, others) = gather(asked);
        assert_eq!((together.len(), others.len()), (3, 1));
        assert_eq!(others[0].errand.terms.producer_epoch, ProducerEpoch(1));
        let request = Markers::request(&asked);
        let said = request
            .markers
            .iter()
            .map(|it| (it.producer_id, it.topics[0].partition_indexes.clone()));
        assert_eq!(said.collect::<Vec<_>>(), [(1, vec![0, 1]), (2, vec![0])]);
    }
}
