//! Authorization checks for request handlers, with the operations and resources of `KafkaApis` and
//! `ControllerApis`.

use headwater_base::{AclOperation, ErrorCode, Resource, Uuid};
use headwater_controller::ApiError;
use headwater_metadata::ResourceType;

use super::Request;
use crate::request::Peer;

/// The value of `authorized_operations` if the request did not ask for them.
pub const UNASKED: i32 = i32::MIN;

impl<B> Request<'_, B> {
    /// Whether the client may do an operation with a resource.
    #[must_use]
    pub fn allows(&self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.peer.allows(operation, resource)
    }

    /// Like [`Self::allows`], but does not log a denial: see [`Peer::allows_silently`].
    #[must_use]
    pub fn allows_silently(&self, operation: AclOperation, resource: Resource<'_>) -> bool {
        self.peer.allows_silently(operation, resource)
    }

    /// Authorizes an operation on a topic that the request names by id or, where the id is zero, by
    /// name.
    ///
    /// # Errors
    /// TOPIC_AUTHORIZATION_FAILED, or UNKNOWN_TOPIC_ID if the published image lacks the id. Such an
    /// id must not go further: the partitions of a new topic are served before the image that holds
    /// its name is published.
    pub fn check_topic(
        &self,
        operation: AclOperation,
        name: &str,
        id: Uuid,
    ) -> Result<(), ErrorCode> {
        let allowed = if self.peer.allows_everything() {
            true
        } else if id == Uuid::ZERO {
            self.allows(operation, Resource::Topic(name))
        } else {
            let image = self.server.image();
            let topic = image.topics.by_id(id).ok_or(ErrorCode::UnknownTopicId)?;
            self.allows(operation, Resource::Topic(&topic.name))
        };
        if allowed { Ok(()) } else { Err(ErrorCode::TopicAuthorizationFailed) }
    }

    /// Authorizes an operation on the cluster resource.
    ///
    /// # Errors
    /// CLUSTER_AUTHORIZATION_FAILED, as the top-level error.
    pub fn check_cluster(&self, operation: AclOperation) -> Result<(), ApiError> {
        if self.allows(operation, Resource::Cluster) {
            return Ok(());
        }
        let name = self.answerer.key.row().name;
        let operation = operation.name();
        let message = format!("{name} needs {operation} permission on the cluster.");
        Err(ApiError::new(ErrorCode::ClusterAuthorizationFailed, message))
    }
}

/// Authorizes access to a configuration: by the topic or group for those resource types, otherwise
/// by the cluster.
///
/// # Errors
/// The authorization error for the resource.
pub fn check_config(
    peer: &Peer,
    operation: AclOperation,
    kind: ResourceType,
    name: &str,
) -> Result<(), ApiError> {
    let resource = match kind {
        ResourceType::TOPIC
            if operation == AclOperation::DescribeConfigs
                && peer.allows_inspection(operation, name) =>
        {
            return Ok(());
        }
        ResourceType::TOPIC => Resource::Topic(name),
        ResourceType::GROUP => Resource::Group(name),
        _ => Resource::Cluster,
    };
    let error = || ApiError::with_default_message(resource.authorization_error());
    if peer.allows(operation, resource) { Ok(()) } else { Err(error()) }
}
