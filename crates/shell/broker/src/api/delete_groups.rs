//! DeleteGroups (key 42), versions 0–3: deletes empty groups, including their committed offsets or
//! share state.
//!
//! Version 3 adds an error message, which Kafka sets when its topology description plugin fails.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_group::DeleteGroup;
use headwater_group::share::BeginStateDeletion;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::delete_groups_response::{
    DeletableGroupResult, DeleteGroupsResponse,
};

use super::share::group_state::delete_state;
use super::{ApiHandler, Close, Reply, Request, Row};
use crate::broker::Broker;
use crate::concurrent::join_all;

pub const ROW: Row = Row { key: ApiKey::DeleteGroups, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: DeleteGroupsRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);
    // A group that is listed twice is deleted once and gets one result, as in Kafka.
    let mut seen = std::collections::BTreeSet::new();
    message.groups_names.retain(|group| seen.insert(group.clone()));
    let (allowed, denied): (Vec<_>, Vec<_>) = message
        .groups_names
        .into_iter()
        .partition(|group| request.allows(AclOperation::Delete, Resource::Group(group)));
    let deletions: Vec<_> = allowed.into_iter().map(|group| delete(&broker, group)).collect();
    Ok(request.answerer.later(async move {
        let mut results = join_all(deletions).await;
        let error_code = ErrorCode::GroupAuthorizationFailed.code();
        results.extend(denied.into_iter().map(|group_id| DeletableGroupResult {
            group_id,
            error_code,
            error_message: None,
        }));
        DeleteGroupsResponse { results, ..DeleteGroupsResponse::default() }
    }))
}

/// Queues the group's deletion immediately. The coordinator rejects it for a share group that has
/// share state; the state is then deleted and the deletion retried.
fn delete(
    broker: &Arc<Broker>,
    group: String,
) -> impl Future<Output = DeletableGroupResult> + use<> {
    let share_state = broker.groups.ask(BeginStateDeletion { group: group.clone(), topics: None });
    let deleted = broker.groups.ask(DeleteGroup { group: group.clone() });
    let broker = Arc::clone(broker);
    async move {
        let outcome = async {
            let Ok(partitions) = share_state.await? else { return deleted.await };
            if partitions.is_empty() {
                return deleted.await;
            }
            delete_state(&broker, &group, &partitions)
                .await
                .into_values()
                .collect::<Result<(), _>>()?;
            broker.groups.ask(DeleteGroup { group: group.clone() }).await
        };
        let outcome = outcome.await;
        outcome.unwrap_or_else(|error| DeletableGroupResult {
            group_id: group,
            error_code: error.code(),
            error_message: None,
        })
    }
}
