//! The cluster state that a [`View`] cannot show: metadata lists a frozen broker as up until its
//! session expires, and omits topics that the user may not describe. An affected health check
//! reports "unknown" instead of passing or failing.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::messages::describe_quorum_response::PartitionData;
use headwater_client::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Admin, Error, ErrorCode, Result, Target};

use crate::View;
use crate::words::{nodes, some_of, things};

/// How long a node may take to respond to a trivial request.
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// The age at which a node's last fetch of the metadata log is stale: four times the longest fetch
/// wait, and less than [`PROBE_TIMEOUT`].
const STALE_FETCH_MS: i64 = 2_000;
const LACKS_CLUSTER_DESCRIBE: &str = "the user lacks DESCRIBE on the cluster";

/// A part of the cluster whose state could not be determined. It is displayed as a sentence
/// fragment, without an initial capital or a final period.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Unknown {
    /// These nodes count as up, but do not respond.
    SilentNodes(Vec<i32>),
    /// Brokers have replicas of these topics, which the user may not describe.
    HiddenTopics(Vec<String>),
    /// The brokers' integrity reports could not be read, for this reason.
    UncheckedReplicas(String),
    /// The state of some tiered replicas is not known, for this reason.
    UncheckedTiers(String),
}

impl fmt::Display for Unknown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SilentNodes(ids) => {
                write!(
                    f,
                    "{} {} not respond",
                    nodes(ids),
                    if ids.len() == 1 { "does" } else { "do" }
                )
            }
            Self::UncheckedReplicas(cause) => {
                write!(f, "the replicas were not checked for damage: {cause}")
            }
            Self::UncheckedTiers(cause) => write!(f, "tiered storage was not checked: {cause}"),
            Self::HiddenTopics(names) => {
                let names: Vec<_> = names.iter().map(String::as_str).collect();
                write!(
                    f,
                    "the user lacks DESCRIBE on {}: {}",
                    things(names.len() as u64, "topic"),
                    some_of(&names)
                )
            }
        }
    }
}

impl Unknown {
    /// Reports that the replicas could not be checked for damage, because the request for an
    /// [`IntegrityReport`](crate::IntegrityReport) failed with `error`.
    pub fn unchecked_replicas(error: &Error) -> Self {
        Self::UncheckedReplicas(match error.is(ErrorCode::ClusterAuthorizationFailed) {
            true => LACKS_CLUSTER_DESCRIBE.to_owned(),
            false => error.to_string().trim_end_matches('.').to_owned(),
        })
    }

    /// Reports that the tiered storage state of `replicas` replicas is unknown, because their
    /// remote log metadata has not been read. Returns `None` for 0 replicas.
    pub fn unread_remote_logs(replicas: u64) -> Option<Self> {
        (replicas > 0).then(|| {
            Self::UncheckedTiers(format!(
                "the remote log metadata of {} has not been read",
                things(replicas, "replica")
            ))
        })
    }

    /// Lists the reasons why the cluster's health is partly unknown: nodes that do not respond, and
    /// topics that the user may not describe. A reason whose list is empty is omitted.
    pub fn list(silent_nodes: Vec<i32>, hidden_topics: Vec<String>) -> Vec<Self> {
        let silent = (!silent_nodes.is_empty()).then_some(Self::SilentNodes(silent_nodes));
        let hidden = (!hidden_topics.is_empty()).then_some(Self::HiddenTopics(hidden_topics));
        silent.into_iter().chain(hidden).collect()
    }
}

fn metadata_request<'a>(topics: impl IntoIterator<Item = &'a str>) -> MetadataRequest {
    let topic =
        |name: &str| MetadataRequestTopic { name: Some(name.to_owned()), ..Default::default() };
    let topics = Some(topics.into_iter().map(topic).collect());
    MetadataRequest { topics, allow_auto_topic_creation: false, ..MetadataRequest::default() }
}

/// Those of the brokers that do not respond within [`PROBE_TIMEOUT`], in ascending order.
///
/// Call this probe before other admin requests: it opens connections to the responsive brokers,
/// which the client then prefers.
pub async fn silent_brokers(admin: &Admin, brokers: &[i32]) -> Vec<i32> {
    let request = metadata_request([]);
    let probes = brokers.iter().map(async |id| {
        admin.call_once(&Target::Node(*id), &request, PROBE_TIMEOUT).await.is_err().then_some(*id)
    });
    let mut silent: Vec<_> = join_all(probes).await.into_iter().flatten().collect();
    silent.sort_unstable();
    silent
}

/// The ids of the unfenced brokers.
pub fn broker_ids(metadata: &MetadataResponse) -> Vec<i32> {
    metadata.brokers.iter().map(|broker| broker.node_id).collect()
}

/// A snapshot of the cluster, and the brokers that it lists as up but that do not respond.
pub async fn probed_view(admin: &Admin) -> Result<(View, Vec<i32>)> {
    let metadata = admin.call(&Target::Any, &metadata_request([])).await?;
    let mut silent = silent_brokers(admin, &broker_ids(&metadata)).await;
    let view = View::of(admin).await.map_err(|error| match error.code() {
        Some(code @ ErrorCode::ClusterAuthorizationFailed) => Error::api(
            code,
            Some(format!("Cluster authorization failed: {LACKS_CLUSTER_DESCRIBE}.")),
        ),
        _ => error,
    })?;
    silent.retain(|id| view.is_up(*id));
    Ok((view, silent))
}

/// Whether a node still fetches from the quorum's leader, or is that leader.
pub fn fetches_metadata(quorum: &PartitionData, node: i32) -> bool {
    let replicas = || quorum.current_voters.iter().chain(&quorum.observers);
    let now_ms = replicas().map(|it| it.last_fetch_timestamp).max().unwrap_or(0);
    replicas().any(|it| {
        it.replica_id == node && now_ms.saturating_sub(it.last_fetch_timestamp) < STALE_FETCH_MS
    })
}

/// The topics that are stored in `directories` but that the user is not authorized to describe.
/// DescribeLogDirs lists them to any user with DESCRIBE on the cluster.
pub async fn hidden_topics(
    admin: &Admin,
    view: &View,
    directories: impl IntoIterator<Item = &DescribeLogDirsResult>,
) -> Result<Vec<String>> {
    let stored =
        directories.into_iter().flat_map(|it| &it.topics).filter(|it| !it.partitions.is_empty());
    let mut missing: BTreeSet<&str> = stored.map(|topic| topic.name.as_str()).collect();
    for partition in &view.partitions {
        missing.remove(partition.name.topic.as_str());
    }
    if missing.is_empty() {
        return Ok(Vec::new());
    }
    // Request the missing topics by name and keep only the unauthorized ones: a topic can also be
    // missing because it was just created or deleted.
    let described = admin.call(&Target::Any, &metadata_request(missing)).await?.topics.into_iter();
    let denied =
        described.filter(|topic| topic.error_code == ErrorCode::TopicAuthorizationFailed.code());
    let mut names: Vec<_> = denied.filter_map(|topic| topic.name).collect();
    names.sort_unstable();
    Ok(names)
}
