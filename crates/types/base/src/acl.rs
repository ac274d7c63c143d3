//! Principals, operations and resources, as authorizers and ACLs name them
//! (`org.apache.kafka.common.{acl,resource}`).

mod binding;
mod codes;

use std::borrow::Cow;
use std::fmt;

use crate::ErrorCode;
pub use binding::{AccessControlEntry, AclBinding, AclBindingFilter, ResourcePattern, WILDCARD};
pub use codes::{AclOperation, AclPermissionType, AclResourceType, PatternType};

/// The name of the cluster resource in ACLs.
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// A client's identity (`org.apache.kafka.common.security.auth.KafkaPrincipal`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Principal {
    /// The principal type: `User`, or a type from a custom authenticator.
    pub kind: Cow<'static, str>,
    /// The principal's name, such as `alice` in `User:alice`.
    pub name: Cow<'static, str>,
}

impl Principal {
    /// The principal of an unauthenticated client.
    #[must_use]
    pub const fn anonymous() -> Self {
        Self { kind: Cow::Borrowed("User"), name: Cow::Borrowed("ANONYMOUS") }
    }

    /// The principal of an authenticated user.
    #[must_use]
    pub fn user(name: String) -> Self {
        Self { kind: Cow::Borrowed("User"), name: Cow::Owned(name) }
    }

    /// The principal that is written as `TYPE:NAME`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (kind, name) = text.split_once(':')?;
        Some(Self { kind: kind.to_owned().into(), name: name.to_owned().into() })
    }
}

impl Default for Principal {
    fn default() -> Self {
        Self::anonymous()
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind, self.name)
    }
}

/// The target of an operation. The name is borrowed because the authorizer is called for each topic
/// of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Resource<'a> {
    /// A topic, by name.
    Topic(&'a str),
    /// A group, by id.
    Group(&'a str),
    /// The cluster resource.
    Cluster,
    /// A transactional id.
    TransactionalId(&'a str),
    /// A delegation token, by id.
    DelegationToken(&'a str),
    /// A principal, written as `User:name`.
    User(&'a str),
}

impl<'a> Resource<'a> {
    /// The ACL resource type.
    #[must_use]
    pub const fn kind(self) -> AclResourceType {
        match self {
            Self::Topic(_) => AclResourceType::Topic,
            Self::Group(_) => AclResourceType::Group,
            Self::Cluster => AclResourceType::Cluster,
            Self::TransactionalId(_) => AclResourceType::TransactionalId,
            Self::DelegationToken(_) => AclResourceType::DelegationToken,
            Self::User(_) => AclResourceType::User,
        }
    }

    /// The ACL resource name.
    #[must_use]
    pub const fn name(self) -> &'a str {
        match self {
            Self::Topic(name)
            | Self::Group(name)
            | Self::TransactionalId(name)
            | Self::DelegationToken(name)
            | Self::User(name) => name,
            Self::Cluster => CLUSTER_NAME,
        }
    }

    /// Every operation that there is for the type of this resource
    /// (`AclEntry.supportedOperations`).
    #[must_use]
    pub const fn operations(self) -> &'static [AclOperation] {
        use AclOperation::{
            Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe,
            DescribeConfigs, DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Write,
        };
        match self {
            Self::Topic(_) => {
                &[Read, Write, Create, Describe, Delete, Alter, DescribeConfigs, AlterConfigs]
            }
            Self::Group(_) => &[Read, Describe, Delete, DescribeConfigs, AlterConfigs],
            Self::Cluster => &[
                Create,
                ClusterAction,
                DescribeConfigs,
                AlterConfigs,
                IdempotentWrite,
                Alter,
                Describe,
            ],
            Self::TransactionalId(_) => &[Describe, Write, TwoPhaseCommit],
            Self::DelegationToken(_) => &[Describe],
            Self::User(_) => &[CreateTokens, DescribeTokens],
        }
    }

    /// The error code for a denied operation on this resource (`AclEntry.authorizationError`).
    #[must_use]
    pub const fn authorization_error(self) -> ErrorCode {
        match self {
            Self::Topic(_) => ErrorCode::TopicAuthorizationFailed,
            Self::Group(_) => ErrorCode::GroupAuthorizationFailed,
            Self::Cluster => ErrorCode::ClusterAuthorizationFailed,
            Self::TransactionalId(_) => ErrorCode::TransactionalIdAuthorizationFailed,
            // Use the delegation token error for user resources too: Kafka has no code for them,
            // and only delegation token requests use them.
            Self::DelegationToken(_) | Self::User(_) => {
                ErrorCode::DelegationTokenAuthorizationFailed
            }
        }
    }
}
