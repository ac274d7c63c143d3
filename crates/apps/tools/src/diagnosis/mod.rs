//! Finds out why requests to a cluster do not complete, while the client keeps retrying them.
//!
//! The diagnosis uses its own connections with short timeouts. It starts only after an operation
//! has stalled, so a healthy cluster never sees it.

mod cause;
mod probe;

use std::cell::Cell;
use std::convert::Infallible;
use std::io::Write as _;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_client::config::ClientConfig;
use headwater_client::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Admin, ErrorKind, Producer, Target, TopicPartition};
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Tick};

pub use cause::Cause;
pub use probe::{Listener, probe};

/// The timeout of each request of a diagnosis.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How long a tool waits for an operation before it first tries to diagnose the delay.
const FIRST_INTERVAL: Duration = Duration::from_secs(2);
/// The wait between two diagnoses of a fault.
const INTERVAL: Duration = Duration::from_secs(1);
/// The maximum interval between attempts to diagnose a stalled command while no cause is found.
const MAX_INTERVAL: Duration = Duration::from_secs(8);
/// The controller replaces a leader that has stopped. One that is unreachable for this long is
/// running, and so has a wrong address.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(25);

/// The topics that an operation depends on.
#[derive(Clone, Debug)]
pub enum Topics {
    /// These topics must exist, and their partitions need leaders.
    Named(Vec<String>),
    /// The operation depends on all topics, so any partition without a leader can block it.
    All,
}

/// Diagnoses the stalls of one client.
pub struct Watchdog {
    runtime: Runtime,
    config: ClientConfig,
    topics: Topics,
    producer: Option<Producer>,
    /// A leader that accepts no connection, with the first and the last time that this was seen.
    unreachable_leader: Cell<Option<(i32, Tick, Tick)>>,
}

impl Watchdog {
    /// Creates a watchdog for a client with this configuration.
    pub fn new(runtime: &Runtime, config: &ClientConfig, topics: Topics) -> Self {
        let timeout_ms = TIMEOUT.as_secs() * 1_000;
        let mut config = config.clone();
        config.api_timeout_ms = timeout_ms;
        config.request_timeout_ms = timeout_ms;
        Self {
            runtime: runtime.clone(),
            config,
            topics,
            producer: None,
            unreachable_leader: Cell::new(None),
        }
    }

    /// Makes the watchdog also report the errors that `producer` retries.
    #[must_use]
    pub fn of_producer(self, producer: &Producer) -> Self {
        Self { producer: Some(producer.clone()), ..self }
    }

    /// Runs `work`, and aborts it once a diagnosed cause of a stall has lasted for its timeout
    /// ([`Cause::patience`]). Before that, the cause is only printed as a warning.
    pub async fn abort_if_stuck<T>(&self, work: impl Future<Output = T>) -> Result<T, Cause> {
        let watch = self.watch(|cause, lasted, is_new| {
            if lasted >= cause.patience() {
                return Some(cause.clone());
            }
            if is_new {
                warn(cause);
            }
            None
        });
        match select2(work, watch).await {
            Either::First(outcome) => Ok(outcome),
            Either::Second(cause) => Err(cause),
        }
    }

    /// Runs `work` to completion. While it is stalled, prints each newly diagnosed cause that
    /// `is_wanted` accepts to standard error.
    pub async fn warn_if_stuck<T>(
        &self,
        work: impl Future<Output = T>,
        is_wanted: fn(&Cause) -> bool,
    ) -> T {
        let watch = self.watch(|cause, _, is_new| {
            if is_new && is_wanted(cause) {
                warn(cause);
            }
            None::<Infallible>
        });
        match select2(work, watch).await {
            Either::First(outcome) => outcome,
            Either::Second(never) => match never {},
        }
    }

    /// Diagnoses the cluster repeatedly until the callback `judge` returns a value. The callback
    /// gets the problem found, how long it has lasted, and whether it is new.
    async fn watch<T>(&self, judge: impl Fn(&Cause, Duration, bool) -> Option<T>) -> T {
        let mut current = None;
        let mut delays = Delays::new(FIRST_INTERVAL, MAX_INTERVAL);
        loop {
            self.runtime.sleep(delays.next_delay()).await;
            let Some(cause) = self.diagnose().await else {
                current = None;
                continue;
            };
            let now = self.runtime.now();
            let kind = std::mem::discriminant(&cause);
            let since = current.filter(|(earlier, _)| *earlier == kind).map(|(_, since)| since);
            current = Some((kind, since.unwrap_or(now)));
            delays = Delays::new(INTERVAL, MAX_INTERVAL);
            if let Some(verdict) = judge(&cause, now - since.unwrap_or(now), since.is_none()) {
                return verdict;
            }
        }
    }

    /// Probes the cluster and returns the root cause of stalled requests, if one can be found.
    pub async fn diagnose(&self) -> Option<Cause> {
        if self.config.controllers {
            return self.listener_fault().await;
        }
        let admin = CloseOnDrop(Admin::new(&self.runtime, self.config.clone()));
        // The command continues through other brokers if its bootstrap server fails.
        admin.0.use_brokers_of_process();

        let metadata = match admin.0.call(&Target::Any, &self.metadata_request()).await {
            Ok(metadata) => metadata,
            Err(error) if !error.retriable() => return None,
            Err(error) => {
                let last_error = std::error::Error::source(&error).unwrap_or(&error).to_string();
                return Some(
                    self.listener_fault().await.unwrap_or(Cause::NoResponse { last_error }),
                );
            }
        };
        let brokers = brokers(&admin.0, &metadata).await;
        let addresses: Vec<String> = brokers.iter().map(|(_, address)| address.clone()).collect();
        let quorum = admin.0.describe_quorum().await;
        let is_up = probe::each(addresses, |address| probe::accepts(address, TIMEOUT)).await;
        if quorum.is_err_and(|error| error.kind() == ErrorKind::Timeout) {
            return Some(Cause::without_controller(&brokers, &is_up));
        }
        if let Some(address) = self.wrong_address(&metadata, &brokers, &is_up) {
            // The only broker may also have stopped since it responded.
            return Some(self.listener_fault().await.unwrap_or(Cause::Advertised(address)));
        }

        let refusal = self.producer.as_ref().and_then(Producer::last_refusal);
        Cause::in_topics(&metadata)
            .or(refusal.map(|(partition, error)| Cause::Refused { partition, error }))
    }

    /// The advertised address of a running broker that this client needs and cannot reach.
    fn wrong_address(
        &self,
        metadata: &MetadataResponse,
        brokers: &[(i32, String)],
        is_up: &[bool],
    ) -> Option<String> {
        let earlier = self.unreachable_leader.take();
        if !is_up.contains(&true) {
            let (_, address) = brokers.first()?;
            let has_responded = self.config.bootstrap.iter().any(|it| it.to_string() == *address);
            return (!has_responded).then(|| address.clone());
        }

        let partitions = || metadata.topics.iter().flat_map(|topic| &topic.partitions);
        let mut down = brokers.iter().zip(is_up).filter(|(_, is_up)| !**is_up).map(|it| it.0);
        let (id, address) = down.find(|(id, _)| partitions().any(|it| it.leader_id == *id))?;

        let now = self.runtime.now();
        let earlier =
            earlier.filter(|(other, _, last)| other == id && now - *last < FAILOVER_TIMEOUT);
        let since = earlier.map_or(now, |(_, first, _)| first);
        self.unreachable_leader.set(Some((*id, since, now)));
        (now - since >= FAILOVER_TIMEOUT).then(|| address.clone())
    }

    fn metadata_request(&self) -> MetadataRequest {
        let topic =
            |name: &String| MetadataRequestTopic { name: Some(name.clone()), ..Default::default() };
        let topics = match &self.topics {
            Topics::Named(names) => Some(names.iter().map(topic).collect()),
            Topics::All => None,
        };
        MetadataRequest { topics, allow_auto_topic_creation: false, ..MetadataRequest::default() }
    }

    /// Probes all bootstrap addresses. If none is usable, returns the reason for one of them;
    /// otherwise `None`.
    async fn listener_fault(&self) -> Option<Cause> {
        let addresses: Vec<String> =
            self.config.bootstrap.iter().map(ToString::to_string).collect();
        let found = probe::each(addresses.clone(), |address| probe(address, TIMEOUT)).await;
        let is_encrypted = self.config.bootstrap.is_encrypted();
        let faults = addresses
            .into_iter()
            .zip(found)
            .map(|(at, it)| Cause::of_listener(at, it, is_encrypted));
        faults.collect::<Option<Vec<Cause>>>()?.into_iter().max_by_key(Cause::patience)
    }
}

/// Runs `work` on `partitions`. If it stalls because one of them does not exist, says so on
/// standard error.
pub(crate) async fn warn_if_missing<T>(
    admin: &Admin,
    partitions: &[TopicPartition],
    work: impl Future<Output = T>,
) -> T {
    let check = async {
        let topics: std::collections::BTreeSet<_> =
            partitions.iter().map(|it| it.topic.clone()).collect();
        let described = admin.describe_topics(&Vec::from_iter(topics)).await.unwrap_or_default();
        Cause::missing(&described, partitions).iter().for_each(warn);
        std::future::pending::<Infallible>().await
    };
    match select2(work, check).await {
        Either::First(outcome) => outcome,
        Either::Second(never) => match never {},
    }
}

/// Prints on standard error why this producer retries a batch. Never returns.
pub(crate) async fn warn_of_refusals(runtime: Runtime, producer: Producer) {
    let mut reported = None;
    loop {
        runtime.sleep(INTERVAL).await;
        let refusal = producer.last_refusal();
        let code = refusal.as_ref().map(|(_, error)| error.kind());
        if let Some((partition, error)) = refusal.filter(|_| code != reported) {
            warn(&Cause::Refused { partition, error });
        }
        reported = code;
    }
}

/// The ids and addresses of all brokers, fenced ones included where the cluster reports them.
async fn brokers(admin: &Admin, metadata: &MetadataResponse) -> Vec<(i32, String)> {
    let address = |host: &str, port: i32| {
        headwater_base::config::host_port::HostPort {
            host: host.to_owned(),
            port: u16::try_from(port).unwrap_or(0),
        }
        .to_string()
    };
    match admin.describe_cluster(true).await {
        Ok(cluster) => {
            cluster.brokers.iter().map(|it| (it.broker_id, address(&it.host, it.port))).collect()
        }
        Err(_) => {
            metadata.brokers.iter().map(|it| (it.node_id, address(&it.host, it.port))).collect()
        }
    }
}

fn warn(cause: &Cause) {
    let _ = writeln!(std::io::stderr(), "WARN {cause}; trying again");
}

/// Closes its connections when a diagnosis is cancelled.
struct CloseOnDrop(Admin);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        self.0.close();
    }
}
