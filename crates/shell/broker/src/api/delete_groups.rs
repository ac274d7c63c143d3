//! DeleteGroups (key 42), versions 0–2: groups without members, with their offsets.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_group::DeleteGroup;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::delete_groups_response::{DeletableGroupResult, DeleteGroupsResponse};

use super::{Close, Decides, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::DeleteGroups, decides: Decides::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: DeleteGroupsRequest = request.decode(body)?;
    let broker = Arc::clone(request.broker);
    // A group that is named twice is deleted once and answered once, as the reference's set does.
    let mut seen = std::collections::BTreeSet::new();
    message.groups_names.retain(|group| seen.insert(group.clone()));
    let (allowed, denied): (Vec<_>, Vec<_>) = message
        .groups_names
        .into_iter()
        .partition(|group| request.allows(AclOperation::Delete, Resource::Group(group)));
    let asked: Vec<_> = allowed
        .into_iter()
        .map(|group| {
            let answer = broker.groups.ask(DeleteGroup { group: group.clone() });
            (group, answer)
        })
        .collect();
    Ok(request.answerer.later(async move {
        let mut results = Vec::new();
        for (group_id, answer) in asked {
            match answer.await {
                Ok(result) => results.push(result),
                Err(error) => results.push(DeletableGroupResult { group_id, error_code: error.code() }),
            }
        }
        let error_code = ErrorCode::GroupAuthorizationFailed.code();
        results.extend(denied.into_iter().map(|group_id| DeletableGroupResult { group_id, error_code }));
        DeleteGroupsResponse { results, ..DeleteGroupsResponse::default() }
    }))
}
