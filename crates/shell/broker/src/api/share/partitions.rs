//! Code shared by ShareFetch and ShareAcknowledge: the session key, acknowledgements, and the
//! leader hints of KIP-951.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, PartitionIndex, TopicIdPartition, Uuid};
use headwater_share::{Acknowledgement, SessionKey, validate_acknowledgements};
use headwater_storage::partition::Partition;

use super::{RequestError, check_member_id};
use crate::api::Request;
use crate::broker::Broker;
use crate::share::{PendingAcknowledgement, ShareSettings};

/// The session epoch that closes a session.
pub(super) const FINAL_EPOCH: i32 = -1;
/// The first version that can renew locks.
const RENEW_FROM: i16 = 2;

pub(super) fn partition_id(topic_id: Uuid, index: i32) -> TopicIdPartition {
    TopicIdPartition { topic_id, partition: PartitionIndex(index) }
}

/// `share.record.lock.duration.ms` of a group.
pub(super) fn lock_duration_ms(broker: &Broker, session: &SessionKey) -> i32 {
    let settings =
        ShareSettings::of(&broker.image(), &broker.config.groups().share, &session.group);
    i32::try_from(settings.partition.lock_duration_ms).unwrap_or(i32::MAX)
}

/// For each partition, the applied acknowledgements, which may still await the share coordinator,
/// or the error that rejected them.
pub(super) struct Acknowledged(Vec<(TopicIdPartition, Result<PendingAcknowledgement, ErrorCode>)>);

impl Acknowledged {
    /// Waits until the share acknowledgements of all partitions are committed or have failed, and
    /// returns each partition's error code and message.
    pub(super) async fn outcomes(self) -> BTreeMap<TopicIdPartition, (ErrorCode, Option<String>)> {
        let mut outcomes = BTreeMap::new();
        for (id, pending) in self.0 {
            let outcome = match pending {
                Ok(pending) => pending
                    .outcome()
                    .await
                    .map_err(|error| (error.code, Some(error.message.into()))),
                Err(error) => Err((error, None)),
            };
            outcomes.insert(id, outcome.err().unwrap_or((ErrorCode::None, None)));
        }
        outcomes
    }
}

impl Request<'_> {
    /// The share session key for a request's group and member id. Fails unless the client has READ
    /// permission on the group.
    pub(super) fn session_key(
        &self,
        group: Option<&str>,
        member: Option<&str>,
    ) -> Result<SessionKey, RequestError> {
        let group = group.ok_or((ErrorCode::InvalidRequest, None))?;
        let member = member.unwrap_or_default();
        self.check_share_group(AclOperation::Read, group)?;
        check_member_id(member)?;
        Ok(SessionKey { group: Arc::from(group), member: Arc::from(member) })
    }

    /// Looks up a partition that this broker leads, after checking that the client is authorized to
    /// read its topic.
    pub(super) fn readable_partition(
        &self,
        id: TopicIdPartition,
    ) -> Result<Arc<Partition>, ErrorCode> {
        self.check_topic(AclOperation::Read, "", id.topic_id)?;
        self.broker.partition_by_id(id.topic_id, id.partition.0)
    }

    /// Applies the acknowledgements of each partition.
    pub(super) fn acknowledge(
        &self,
        session: &SessionKey,
        partitions: impl Iterator<Item = (TopicIdPartition, Vec<Acknowledgement>)>,
        is_renewal: bool,
    ) -> Acknowledged {
        let apply = |id, batches: &[Acknowledgement]| {
            validate_acknowledgements(batches, self.version >= RENEW_FROM, is_renewal)?;
            match self.readable_partition(id) {
                Ok(_) | Err(ErrorCode::NotLeaderOrFollower) if batches.is_empty() => {
                    return Ok(PendingAcknowledgement::Done(Ok(())));
                }
                found => found?,
            };
            let partition = self
                .broker
                .shares
                .get(&session.group, id)
                .ok_or(ErrorCode::UnknownTopicOrPartition)?;
            Ok(partition.acknowledge(&session.member, batches))
        };
        Acknowledged(partitions.map(|(id, batches)| (id, apply(id, &batches))).collect())
    }
}

/// A broker's address on one listener, and its rack.
pub(super) struct Endpoint {
    pub(super) host: String,
    pub(super) port: i32,
    pub(super) rack: Option<String>,
}

/// Collects the leaders of partitions for which this broker returned NOT_LEADER_OR_FOLLOWER.
pub(super) struct LeaderHints<'a> {
    broker: &'a Broker,
    listener: &'a str,
    pub(super) endpoints: BTreeMap<i32, Endpoint>,
}

impl<'a> LeaderHints<'a> {
    pub(super) fn new(broker: &'a Broker, listener: &'a str) -> Self {
        Self { broker, listener, endpoints: BTreeMap::new() }
    }

    /// The current leader's id and epoch for a partition that failed with NOT_LEADER_OR_FOLLOWER;
    /// zeros for other errors, as in Kafka.
    pub(super) fn leader(&mut self, id: TopicIdPartition, error: ErrorCode) -> (i32, i32) {
        if error != ErrorCode::NotLeaderOrFollower {
            return (0, 0);
        }
        let image = self.broker.image();
        let Some(partition) = image.topics.partition(id.topic_id, id.partition) else {
            return (-1, -1);
        };
        if let Some(leader) = image.cluster.broker(partition.leader)
            && let Some(endpoint) = leader.listeners.get(self.listener)
        {
            let host = endpoint.host.clone();
            let port = endpoint.port.into();
            self.endpoints.insert(leader.id.0, Endpoint { host, port, rack: leader.rack.clone() });
        }
        (partition.leader.0, partition.leader_epoch.0)
    }
}
