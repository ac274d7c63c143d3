//! Admin operations on the cluster: brokers, features, the metadata quorum, API versions and log
//! directories.

use std::time::Duration;

use headwater_base::{ErrorCode, TopicPartition, Uuid};
use headwater_link::Link;
use headwater_macros::boxed;
use headwater_protocol::messages::add_raft_voter_request::{AddRaftVoterRequest, Listener};
use headwater_protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::messages::describe_cluster_request::DescribeClusterRequest;
use headwater_protocol::messages::describe_cluster_response::{
    DescribeClusterBroker, DescribeClusterResponse,
};
use headwater_protocol::messages::describe_log_dirs_request::{
    DescribableLogDirTopic, DescribeLogDirsRequest,
};
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_protocol::messages::describe_quorum_request::{self, DescribeQuorumRequest};
use headwater_protocol::messages::describe_quorum_response::{
    DescribeQuorumResponse, PartitionData,
};
use headwater_protocol::messages::metadata_response::{MetadataResponse, MetadataResponseBroker};
use headwater_protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use headwater_protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use headwater_protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use headwater_protocol::messages::update_features_request::{
    FeatureUpdateKey, UpdateFeaturesRequest,
};
use headwater_protocol::{ApiKey, Message};
use headwater_runtime::Tick;
use std::collections::BTreeMap;

use super::{Admin, Each};
use crate::error::{Result, check_with};
use crate::net::cluster::Topics;
use crate::net::routing::Target;
use crate::net::spread::by_topic;
use crate::net::together::together;

/// A change of a feature's level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureUpdate {
    /// The name of the feature.
    pub feature: String,
    /// The new level; 0 disables the feature.
    pub level: i16,
    /// The kind of feature level change that is allowed: 1 for an upgrade, 2 for a safe downgrade,
    /// 3 for an unsafe downgrade.
    pub upgrade_type: i8,
}

/// Converts a Metadata response to a DescribeCluster response.
fn of_metadata(response: MetadataResponse) -> DescribeClusterResponse {
    let node = |it: MetadataResponseBroker| DescribeClusterBroker {
        broker_id: it.node_id,
        host: it.host,
        port: it.port,
        rack: it.rack,
        is_fenced: false,
    };
    DescribeClusterResponse {
        brokers: response.brokers.into_iter().map(node).collect(),
        cluster_id: response.cluster_id.unwrap_or_default(),
        controller_id: response.controller_id,
        ..DescribeClusterResponse::default()
    }
}

impl Admin {
    /// Describes the cluster: its id, the reported controller id and the brokers, optionally
    /// including fenced ones.
    ///
    /// # Errors
    /// No broker responds in time.
    #[boxed]
    pub async fn describe_cluster(
        &self,
        include_fenced_brokers: bool,
    ) -> Result<DescribeClusterResponse> {
        let deadline = self.api_deadline();
        self.cluster
            .attempts("listNodes", deadline, async || {
                let link = self.cluster.route(&Target::Any, deadline).await?;
                let known = link.ready().await?.offered(ApiKey::DescribeCluster).is_some();
                if !known && !include_fenced_brokers && !self.cluster.config().controllers {
                    // Brokers before Kafka 2.8 lack DescribeCluster, so use a Metadata request.
                    return self
                        .cluster
                        .refresh(&Topics::None, false, deadline)
                        .await
                        .map(of_metadata);
                }
                let request =
                    DescribeClusterRequest { include_fenced_brokers, ..Default::default() };
                self.cluster.describe(&link, request, deadline).await
            })
            .await
    }

    /// The number of brokers that can get a replica of a new topic. It includes the fenced ones, so
    /// that a topic which is created during an outage gets as many replicas as any other.
    ///
    /// # Errors
    /// No broker responds in time.
    #[boxed]
    pub async fn count_brokers_for_replicas(&self) -> Result<usize> {
        let running = self.brokers(self.api_deadline()).await?.len();

        // A single broker cannot satisfy a minimum ISR of two, and the others may be gone for good.
        if running < 2 {
            return Ok(running);
        }

        // Brokers before Kafka 4.0 do not list the fenced ones.
        let described = self.describe_cluster(true).await;
        Ok(described.map_or(running, |cluster| cluster.brokers.len().max(running)))
    }

    /// Compares the metadata of two brokers, and stops using a broker that the cluster has fenced.
    /// Call it before lookups that must see every acknowledged change, such as those of end
    /// offsets: a broker that is cut off from its cluster answers them from its old state.
    ///
    /// # Errors
    /// No broker returns metadata.
    #[boxed]
    pub async fn confirm_brokers(&self) -> Result<()> {
        self.cluster.look_up_leaders(&Topics::None).await.map(drop)
    }

    /// Waits until most brokers have answered, or three of a cluster of more than five. A client
    /// that is cut off from the cluster together with a broker cannot otherwise tell that this
    /// broker's offsets are outdated.
    ///
    /// # Errors
    /// Too few brokers answer within `timeout`.
    #[boxed]
    pub async fn confirm_majority(&self, timeout: Duration) -> Result<()> {
        self.cluster.confirm_majority(self.cluster.now() + timeout).await
    }

    /// A node's API versions and its supported and finalized features.
    ///
    /// # Errors
    /// The node does not respond in time.
    #[boxed]
    pub async fn api_versions(&self, target: &Target) -> Result<ApiVersionsResponse> {
        let deadline = self.api_deadline();
        self.cluster
            .attempts("apiVersions", deadline, async || {
                let link = self.cluster.route(target, deadline).await?;
                Ok(link.ready().await?.response.clone())
            })
            .await
    }

    /// Changes levels of features.
    ///
    /// # Errors
    /// The controller rejects the whole request, or does not respond in time.
    #[boxed]
    pub async fn update_features(
        &self,
        updates: Vec<FeatureUpdate>,
        validate_only: bool,
    ) -> Result<Each<String, ()>> {
        let update = |it: &FeatureUpdate| FeatureUpdateKey {
            feature: it.feature.clone(),
            max_version_level: it.level,
            allow_downgrade: false,
            upgrade_type: it.upgrade_type,
        };
        let make = |timeout_ms| UpdateFeaturesRequest {
            timeout_ms,
            feature_updates: updates.iter().map(update).collect(),
            validate_only,
        };

        let response = self.of_controller("updateFeatures", make).await?;
        let whole = check_with(response.error_code, response.error_message.as_deref());

        // From version 2 the response has no per-feature results, because the update is atomic; the
        // top-level result then applies to each feature.
        let mut answers: BTreeMap<String, Result<()>> = response
            .results
            .into_iter()
            .map(|it| (it.feature, check_with(it.error_code, it.error_message.as_deref())))
            .collect();
        Ok(updates
            .into_iter()
            .map(|it| {
                let answer = answers.remove(&it.feature).unwrap_or_else(|| whole.clone());
                (it.feature, answer)
            })
            .collect())
    }

    /// Describes the metadata quorum: leader, voters, observers and their replication progress.
    ///
    /// # Errors
    /// No broker responds in time, or the quorum has no leader until the timeout.
    #[boxed]
    pub async fn describe_quorum(&self) -> Result<(PartitionData, DescribeQuorumResponse)> {
        let deadline = self.api_deadline();
        let request = DescribeQuorumRequest {
            topics: vec![describe_quorum_request::TopicData {
                topic_name: "__cluster_metadata".to_owned(),
                partitions: vec![describe_quorum_request::PartitionData { partition_index: 0 }],
            }],
        };
        self.of_quorum("describeMetadataQuorum", deadline, async |link| {
            let response = self.cluster.ask(&link, &request, deadline).await?;
            check_with(response.error_code, response.error_message.as_deref())?;
            let partition =
                response.topics.first().and_then(|topic| topic.partitions.first()).cloned();
            let partition = partition.ok_or_else(super::groups::no_answer)?;
            check_with(partition.error_code, partition.error_message.as_deref())?;
            Ok((partition, response))
        })
        .await
    }

    /// Runs `attempt` with retries against any broker, or against the controllers until it reaches
    /// the quorum leader.
    async fn of_quorum<T>(
        &self,
        name: &str,
        deadline: Tick,
        attempt: impl AsyncFn(Link) -> Result<T>,
    ) -> Result<T> {
        self.cluster
            .attempts(name, deadline, async || {
                let link = self.cluster.route(&Target::Any, deadline).await?;
                self.invalidate_target_on_error(&Target::Any, attempt(link).await)
            })
            .await
    }

    /// Adds a controller to the voters; `listeners` are name, host and port.
    ///
    /// # Errors
    /// The controller's error.
    #[boxed]
    pub async fn add_raft_voter(
        &self,
        cluster_id: Option<String>,
        voter_id: i32,
        voter_directory_id: Uuid,
        listeners: Vec<(String, String, u16)>,
    ) -> Result<()> {
        let listener = |(name, host, port): &(String, String, u16)| Listener {
            name: name.clone(),
            host: host.clone(),
            port: *port,
        };
        let make = |timeout_ms| AddRaftVoterRequest {
            cluster_id: cluster_id.clone(),
            timeout_ms,
            voter_id,
            voter_directory_id,
            listeners: listeners.iter().map(listener).collect(),
            ..AddRaftVoterRequest::default()
        };
        let response = self.of_controller("addRaftVoter", make).await?;
        check_with(response.error_code, response.error_message.as_deref())
    }

    /// Removes a controller from the voters.
    ///
    /// # Errors
    /// The controller's error.
    #[boxed]
    pub async fn remove_raft_voter(
        &self,
        cluster_id: Option<String>,
        voter_id: i32,
        voter_directory_id: Uuid,
    ) -> Result<()> {
        let make = |_| RemoveRaftVoterRequest {
            cluster_id: cluster_id.clone(),
            voter_id,
            voter_directory_id,
        };
        let response = self.of_controller("removeRaftVoter", make).await?;
        check_with(response.error_code, response.error_message.as_deref())
    }

    /// Removes the registration of a broker that has been shut down.
    ///
    /// # Errors
    /// The controller's error.
    #[boxed]
    pub async fn unregister_broker(&self, broker_id: i32) -> Result<()> {
        let deadline = self.api_deadline();
        self.of_quorum("unregisterBroker", deadline, async |link| {
            let response =
                self.cluster.ask(&link, &UnregisterBrokerRequest { broker_id }, deadline).await?;
            check_with(response.error_code, response.error_message.as_deref())
        })
        .await
    }

    /// Removes the registration of a controller that has left the quorum. The cluster needs
    /// `metadata.version` 4.4-IV2.
    ///
    /// # Errors
    /// The controller's error.
    #[boxed]
    pub async fn unregister_controller(&self, controller_id: i32) -> Result<()> {
        let deadline = self.api_deadline();
        self.of_quorum("unregisterController", deadline, async |link| {
            let request = UnregisterControllerRequest { controller_id };
            let response = self.cluster.ask(&link, &request, deadline).await?;
            check_with(response.error_code, response.error_message.as_deref())
        })
        .await
    }

    /// The log directories of brokers, with the partitions in them; those of the named partitions,
    /// or all with `None`.
    #[boxed]
    pub async fn describe_log_dirs(
        &self,
        brokers: &[i32],
        partitions: Option<&[TopicPartition]>,
    ) -> Each<i32, Vec<DescribeLogDirsResult>> {
        let topics = partitions.map(|partitions| {
            by_topic(partitions.iter().map(|it| (it.clone(), ())).collect())
                .into_iter()
                .map(|(topic, partitions)| DescribableLogDirTopic {
                    topic,
                    partitions: partitions.into_iter().map(|(index, ())| index).collect(),
                })
                .collect::<Vec<_>>()
        });
        let request = DescribeLogDirsRequest { topics };

        together(brokers.iter().map(async |broker| {
            let answer = self.call(&Target::Node(*broker), &request).await;
            let answer = answer.and_then(|response| {
                // Treat an empty result for all topics as an authorization failure, which is how
                // brokers report one before version 3.
                let refused = response.results.is_empty() && response.error_code == 0;
                let code = if refused && request.topics.is_none() {
                    ErrorCode::ClusterAuthorizationFailed.code()
                } else {
                    response.error_code
                };
                check_with(code, None).map(|()| response.results)
            });
            (*broker, answer)
        }))
        .await
    }

    /// Moves replicas to other log directories on their brokers. Each entry of `moves` has the
    /// partition, the broker id and the target directory.
    #[boxed]
    pub async fn alter_replica_log_dirs(
        &self,
        moves: Vec<(TopicPartition, i32, String)>,
    ) -> Each<(TopicPartition, i32), ()> {
        let mut by_broker: BTreeMap<i32, BTreeMap<String, Vec<(TopicPartition, ())>>> =
            BTreeMap::new();
        for (partition, broker, path) in moves {
            by_broker.entry(broker).or_default().entry(path).or_default().push((partition, ()));
        }

        let mut results = Vec::new();
        for (broker, dirs) in by_broker {
            let keys: Vec<TopicPartition> =
                dirs.values().flatten().map(|(key, ())| key.clone()).collect();
            let topic = |(name, partitions): (String, Vec<(i32, ())>)| AlterReplicaLogDirTopic {
                name,
                partitions: partitions.into_iter().map(|(index, ())| index).collect(),
            };
            let dirs = dirs.into_iter().map(|(path, partitions)| AlterReplicaLogDir {
                path,
                topics: by_topic(partitions).into_iter().map(topic).collect(),
            });
            let request = AlterReplicaLogDirsRequest { dirs: dirs.collect() };

            match self.call(&Target::Node(broker), &request).await {
                Ok(response) => {
                    for topic in response.results {
                        for it in topic.partitions {
                            let key = super::partition(&topic.topic_name, it.partition_index);
                            results.push(((key, broker), check_with(it.error_code, None)));
                        }
                    }
                }
                Err(error) => {
                    results.extend(keys.into_iter().map(|key| ((key, broker), Err(error.clone()))))
                }
            }
        }

        results
    }

    /// Collects all nonzero error codes in a response.
    pub(super) fn codes_of(response: &impl Message) -> Vec<ErrorCode> {
        let mut codes = Vec::new();
        response.visit_error_codes(&mut |code| {
            if code != 0 {
                codes.push(ErrorCode::from_code(code));
            }
        });
        codes
    }
}
