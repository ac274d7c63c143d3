//! AlterClientQuotas (key 49), versions 0 and 1: changes the quotas of users, client ids and IP
//! addresses.
//!
//! Version 1 uses the flexible encoding (compact types and tagged fields).
//!
//! This handler resolves host names; the controller then validates and applies the quota changes
//! (`alter_client_quotas.rs` in `headwater_controller`).

use std::collections::BTreeSet;
use std::net::IpAddr;

use headwater_base::{AclOperation, Resource};
use headwater_controller::AlterClientQuotas;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_client_quotas_request::AlterClientQuotasRequest;
use headwater_runtime::Runtime;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::AlterClientQuotas, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AlterClientQuotasRequest = request.decode(body)?;
    if !request.allows(AclOperation::AlterConfigs, Resource::Cluster) {
        let code = Resource::Cluster.authorization_error();
        return Ok(request.answerer.now(&AlterClientQuotas::refused(&message, code)));
    }
    let controller = request.controller();
    let runtime = request.server.runtime.clone();
    Ok(request.answerer.later(async move {
        let unknown_hosts = unknown_hosts(&runtime, &message).await;
        let operation = AlterClientQuotas { request: message.clone(), unknown_hosts };
        let answer = controller.ask(operation, None).await;
        answer.unwrap_or_else(|error| AlterClientQuotas::refused(&message, error.code))
    }))
}

async fn unknown_hosts(runtime: &Runtime, message: &AlterClientQuotasRequest) -> BTreeSet<String> {
    let parts = message
        .entries
        .iter()
        .flat_map(|entry| &entry.entity)
        .filter(|part| part.entity_type == "ip");
    let names: BTreeSet<&String> = parts.filter_map(|part| part.entity_name.as_ref()).collect();
    let mut unknown = BTreeSet::new();
    for name in names.into_iter().filter(|name| !name.is_empty() && name.parse::<IpAddr>().is_err())
    {
        if runtime.resolve(name, 0).await.is_err() {
            unknown.insert(name.clone());
        }
    }
    unknown
}
