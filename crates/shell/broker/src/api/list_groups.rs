//! ListGroups (key 16), versions 0–5: the groups that this broker coordinates, as far as the client
//! may describe them.
//!
//! ListGroups version 4 adds a filter by group state, and version 5 a filter by group type.

use std::rc::Rc;

use headwater_base::{AclOperation, Resource};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::list_groups_response::ListGroupsResponse;

use super::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::ListGroups, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ListGroupsRequest = request.decode(body)?;
    let asked = request.broker.groups.ask_all(&message);
    let peer = Rc::clone(request.peer);
    let allows_all = request.allows_silently(AclOperation::Describe, Resource::Cluster);
    Ok(request.answerer.later(async move {
        match asked.await {
            Ok(answers) => {
                let groups = answers.into_iter().flatten();
                let groups = groups.filter(|group| {
                    allows_all
                        || peer.allows_silently(
                            AclOperation::Describe,
                            Resource::Group(&group.group_id),
                        )
                });
                ListGroupsResponse { groups: groups.collect(), ..ListGroupsResponse::default() }
            }
            Err(error) => {
                ListGroupsResponse { error_code: error.code(), ..ListGroupsResponse::default() }
            }
        }
    }))
}
