//! The APIs of share groups (KIP-932). Those of clients return UNSUPPORTED_VERSION while
//! `share.version` is 0.

pub(super) mod acknowledge;
pub(super) mod alter_offsets;
pub(super) mod delete_offsets;
pub(super) mod describe;
pub(super) mod describe_offsets;
pub(super) mod fetch;
pub(super) mod group_state;
pub(super) mod heartbeat;
mod partitions;
pub(super) mod state;

use headwater_base::{AclOperation, ErrorCode, Resource, Uuid};
use headwater_runtime::LineLimit;

use super::Request;
use crate::share::LEADER_CLIENT;

/// Kafka's limit on a member id, in UTF-16 units.
const MAX_MEMBER_ID_LENGTH: usize = 36;

const DISABLED: &str = "Share groups are off in this cluster because share.version is 0. To turn \
                        them on, run: kafka-features --bootstrap-server HOST:PORT upgrade \
                        --feature share.version=1";

/// An error for a whole request or group, with its message if it has one.
type RequestError = (ErrorCode, Option<String>);

/// An error with Kafka's default message.
fn with_message(error: ErrorCode) -> RequestError {
    (error, Some(error.message().to_owned()))
}

impl Request<'_> {
    /// Whether a Produce request carries another broker's dead letters, which need CLUSTER_ACTION
    /// instead of WRITE. The client id grants no access; it is checked first only to skip the ACL
    /// and topic lookups for other producers.
    pub(super) fn is_dead_letter_write(&self, name: &str, id: Uuid) -> bool {
        if !self.client_id.as_deref().is_some_and(|client| client.ends_with(LEADER_CLIENT)) {
            return false;
        }
        let image = self.broker.image();
        let name =
            if id == Uuid::ZERO { Some(name) } else { image.topics.by_id(id).map(|it| &*it.name) };
        self.allows_silently(AclOperation::ClusterAction, Resource::Cluster)
            && name.is_some_and(|name| self.broker.shares.context.accepts_dead_letters(name))
    }

    /// Checks that share groups are on and that the client may do an operation with a group.
    fn check_share_group(&self, operation: AclOperation, group: &str) -> Result<(), RequestError> {
        /// Rate-limits the warning that share groups are disabled. It is logged because the Java
        /// client replaces the response's error message.
        static LINES: LineLimit = LineLimit::new();
        if self.broker.image().features.level("share.version") < 1 {
            if let Some(unlogged) = LINES.admit(self.broker.runtime.now()) {
                tracing::warn!(client = self.client_id.as_deref(), unlogged, "{DISABLED}");
            }
            // A request with an empty group id only probes for the API, so omit the error message,
            // as Kafka does.
            return Err((
                ErrorCode::UnsupportedVersion,
                (!group.is_empty()).then(|| DISABLED.to_owned()),
            ));
        }
        match self.allows(operation, Resource::Group(group)) {
            true => Ok(()),
            false => Err((ErrorCode::GroupAuthorizationFailed, None)),
        }
    }
}

fn check_member_id(member: &str) -> Result<(), RequestError> {
    let is_valid = (1..=MAX_MEMBER_ID_LENGTH).contains(&member.encode_utf16().count());
    if is_valid { Ok(()) } else { Err((ErrorCode::InvalidRequest, None)) }
}
