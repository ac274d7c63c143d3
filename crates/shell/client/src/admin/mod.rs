//! Administration: one file per group of operations.

mod acls;
mod cluster;
mod configs;
mod delegation_tokens;
mod describe_topics;
pub(crate) mod group_offsets;
mod groups;
mod offset_reset;
mod offsets;
mod partitions;
mod producers;
mod quotas;
mod scram;
mod share_groups;
mod streams_groups;
mod topics;
mod transactions;

use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_protocol::Message;
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Tick};

use crate::config::{ClientConfig, Properties};
use crate::error::{Error, ErrorKind, Result};
use crate::net::cluster::{Cluster, Topics};
use crate::net::routing::Target;
use crate::net::together::together;
use headwater_link::Link;
use headwater_protocol::Request;

#[doc(inline)]
pub use crate::machine::metadata::{Partition as PartitionMetadata, Topic as TopicMetadata};
pub use crate::origin::TopicOrigins;
pub use cluster::FeatureUpdate;
pub use configs::{AlterConfig, AlterOperation, ConfigEntries, ConfigResource, ResourceType};
pub use delegation_tokens::DelegationToken;
pub use describe_topics::{PartitionDescription, TopicDescription};
pub use group_offsets::CommittedOffset;
pub use groups::{GroupDescription, MemberToRemove};
pub use headwater_base::Principal;
pub use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermissionType,
    AclResourceType, PatternType, ResourcePattern,
};
pub use offset_reset::{OffsetReset, OffsetResetPlan};
pub use offsets::{IsolationLevel, ListedOffset, OffsetSpec};
pub use partitions::ElectionType;
pub use quotas::{QuotaChanges, QuotaEntity, QuotaEntityType, QuotaMatch};
pub use scram::{ScramAlteration, ScramCredentialInfo};
pub use share_groups::ShareOffset;
pub use topics::{NewPartitions, NewTopic, TopicListing};
pub use transactions::{
    AbortTransaction, ProducerIdAndEpoch, TransactionDescription, TransactionFilter,
    TransactionListing, TransactionState,
};

/// A result for each requested item.
pub type Each<K, T> = Vec<(K, Result<T>)>;

/// Extracts the only result of an admin request for a single item. An empty response is a protocol
/// error.
pub(crate) fn only<K, T>(each: Each<K, T>) -> Result<T> {
    let missing =
        || Error::new(ErrorKind::Protocol, "the response says nothing about what was asked");
    each.into_iter().next().ok_or_else(missing)?.1
}

pub(crate) fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// How often a call that waits for every broker checks whether they are all still in the cluster.
const DEPARTURE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The admin client. Cheap to clone; bound to the core on which it was created.
#[derive(Clone)]
pub struct Admin {
    pub(crate) cluster: Cluster,
}

impl Admin {
    /// An admin client with this configuration; connections are made when they are needed.
    #[must_use]
    pub fn new(runtime: &Runtime, config: ClientConfig) -> Admin {
        Admin { cluster: Cluster::new(runtime, config).counted_in(&crate::traffic::ADMINS) }
    }

    /// Creates an admin client like [`Admin::new`], from Kafka properties. Configuration warnings
    /// are logged.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] with Apache Kafka's message.
    pub fn from_properties(runtime: &Runtime, properties: &Properties) -> Result<Admin> {
        let (config, warnings) = ClientConfig::from_properties(properties)?;
        for warning in warnings {
            tracing::warn!("{warning}");
        }
        Ok(Admin::new(runtime, config))
    }

    /// Sends a request to a target in the highest version that both sides support, and returns the
    /// raw response. Retries after disconnects and request timeouts until `default.api.timeout.ms`
    /// expires. The caller handles error codes in the response.
    ///
    /// # Errors
    /// Timeout, an unsupported version, a target that cannot be found.
    pub async fn call<R: Request>(&self, target: &Target, request: &R) -> Result<R::Response> {
        let name = R::API.row().name;
        let deadline = self.cluster.after_ms(self.cluster.config().api_timeout_ms);
        self.cluster
            .attempts(name, deadline, async || {
                let link = self.cluster.route(target, deadline).await?;
                let answer = self.cluster.ask(&link, request, deadline).await;
                if answer.as_ref().is_err_and(crate::Error::retriable) {
                    self.cluster.lost(target);
                }
                answer
            })
            .await
    }

    /// Sends a request like [`Admin::call`], but only once, for callers that do their own retries.
    /// After a retriable error in the response or on the connection, the next call looks up the
    /// destination node again.
    ///
    /// # Errors
    /// A lost connection, a timeout, an unsupported version, a target that cannot be found.
    pub async fn call_once<R: Request>(
        &self,
        target: &Target,
        request: &R,
        timeout: Duration,
    ) -> Result<R::Response> {
        self.call_once_up_to(R::MAX_VERSION, target, request, timeout).await
    }

    /// As [`Admin::call_once`], in a version no higher than `highest`.
    ///
    /// # Errors
    /// As [`Admin::call_once`].
    pub async fn call_once_up_to<R: Request>(
        &self,
        highest: i16,
        target: &Target,
        request: &R,
        timeout: Duration,
    ) -> Result<R::Response> {
        let deadline = self.cluster.now() + timeout;
        let link = self.cluster.route(target, deadline).await?;
        let exchange = async {
            let version = link.ready().await?.pick(R::API, 0, highest)?;
            self.cluster.exchange(&link, version, request, deadline).await
        };
        let response = self.invalidate_target_on_error(target, exchange.await)?;
        if Admin::codes_of(&response).iter().any(|code| code.is_retriable()) {
            self.cluster.lost(target);
        }
        Ok(response)
    }

    fn api_deadline(&self) -> Tick {
        self.cluster.after_ms(self.cluster.config().api_timeout_ms)
    }

    /// The node ids of all brokers.
    async fn brokers(&self, deadline: Tick) -> Result<Vec<i32>> {
        self.cluster
            .attempts("findAllBrokers", deadline, async || {
                self.cluster.refresh(&Topics::None, false, deadline).await.map(|_| ())
            })
            .await?;
        Ok(self.cluster.inner.metadata.borrow().brokers().map(|broker| broker.id).collect())
    }

    /// Asks every broker. Begins again if one leaves the cluster meanwhile, because it will never
    /// answer, and the others have taken over its coordinators.
    async fn ask_all_brokers<T>(
        &self,
        deadline: Tick,
        ask: impl AsyncFn(i32) -> Result<T>,
    ) -> Result<Vec<T>> {
        loop {
            let nodes = self.brokers(deadline).await?;
            let answers = together(nodes.iter().map(|node| ask(*node)));
            let departure = async {
                loop {
                    self.cluster.runtime().sleep(DEPARTURE_CHECK_INTERVAL).await;
                    let now = self.brokers(deadline).await;
                    if now.is_ok_and(|now| nodes.iter().any(|node| !now.contains(node))) {
                        return;
                    }
                }
            };

            if let Either::First(answers) = select2(answers, departure).await {
                return answers.into_iter().collect();
            }
        }
    }

    /// The value for a request's `timeout_ms` field.
    fn timeout_ms(&self, deadline: Tick) -> i32 {
        let left = self.cluster.request_deadline(deadline).since(self.cluster.now());
        i32::try_from(left.as_millis()).unwrap_or(i32::MAX)
    }

    /// Runs `attempt` with retries until it reaches the active controller.
    async fn controlled<T: Message>(
        &self,
        name: &str,
        deadline: Tick,
        mut attempt: impl AsyncFnMut(Link, i32) -> Result<T>,
    ) -> Result<T> {
        let target = Target::Controller;
        self.cluster
            .attempts(name, deadline, async || {
                let link = self.cluster.route(&target, deadline).await?;
                let response = attempt(link, self.timeout_ms(deadline)).await;
                let response = self.invalidate_target_on_error(&target, response)?;
                let codes = Admin::codes_of(&response);
                // Treat NOT_LEADER_OR_FOLLOWER from a controller like NOT_CONTROLLER: an inactive
                // controller returns it for quorum requests.
                let has_resigned = self.cluster.config().controllers
                    && codes.contains(&ErrorCode::NotLeaderOrFollower);
                if has_resigned || codes.contains(&ErrorCode::NotController) {
                    self.cluster.lost(&target);
                    return Err(Error::api(ErrorCode::NotController, None));
                }
                Ok(response)
            })
            .await
    }

    async fn of_controller<R: Request>(
        &self,
        name: &str,
        make: impl Fn(i32) -> R,
    ) -> Result<R::Response> {
        let deadline = self.api_deadline();
        self.controlled(name, deadline, async |link, timeout_ms| {
            self.cluster.ask(&link, &make(timeout_ms), deadline).await
        })
        .await
    }

    /// Sends a request with retries until it reaches the group's current coordinator.
    async fn of_group<R: Request, T>(
        &self,
        name: &str,
        group: &str,
        make: impl Fn() -> R,
        read: impl Fn(R::Response) -> Result<T>,
    ) -> Result<T> {
        let deadline = self.api_deadline();
        let target = Target::Group(group.to_owned());
        self.cluster
            .attempts(name, deadline, async || {
                let link = self.cluster.route(&target, deadline).await?;
                let answer = self.cluster.ask(&link, &make(), deadline).await.and_then(&read);
                self.invalidate_target_on_error(&target, answer)
            })
            .await
    }

    /// Forgets which node serves `target`, such as a coordinator, if the error suggests that it has
    /// moved.
    fn invalidate_target_on_error<T>(&self, target: &Target, answer: Result<T>) -> Result<T> {
        if let Err(error) = &answer
            && error.retriable()
            && !error.is(ErrorCode::CoordinatorLoadInProgress)
            && !error.is(ErrorCode::ConcurrentTransactions)
        {
            self.cluster.lost(target);
        }
        answer
    }

    /// Waits for the throttle time after THROTTLING_QUOTA_EXCEEDED, if that fits the API timeout.
    /// Returns whether to retry.
    async fn wait_if_throttled(&self, response: &impl Message, throttle_time_ms: i32) -> bool {
        if !Admin::codes_of(response).contains(&ErrorCode::ThrottlingQuotaExceeded) {
            return false;
        }
        let rest = Duration::from_millis(u64::try_from(throttle_time_ms).unwrap_or(0).max(1));
        let possible = rest.as_millis() < u128::from(self.cluster.config().api_timeout_ms);
        if possible {
            self.cluster.runtime().sleep(rest).await;
        }
        possible
    }

    /// Lets the client use the brokers that other clients of the process know, whenever its
    /// bootstrap servers do not respond. It is for a client that diagnoses those other clients.
    #[doc(hidden)]
    pub fn use_brokers_of_process(&self) {
        self.cluster.inner.adopts_any_brokers.set(true);
    }

    /// Closes the connections. Calls in progress finish first.
    pub fn close(&self) {
        self.cluster.close();
    }

    /// The runtime on which the client runs.
    #[must_use]
    pub fn runtime(&self) -> &Runtime {
        self.cluster.runtime()
    }
}
