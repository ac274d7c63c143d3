//! The releases of the group's workers, for the gate of new stored formats (decision 163).

use std::sync::Arc;

use axum::http::HeaderValue;
use headwater_host::platform::connect::worker_release;
use headwater_host::platform::releases::{Peer, Role};
use tokio::task::JoinSet;

use crate::group::PROTOCOL_TYPE;
use crate::group::assignor::Member;
use crate::instance::Instance;

/// Does not start this worker. Only the workers that announce nothing get a request.
pub(crate) async fn list(instance: Arc<Instance>, caller: Option<HeaderValue>) -> Vec<Peer> {
    if !instance.config.is_distributed() {
        return Vec::new();
    }

    let group = instance.config.text("group.id").to_owned();
    let members = match instance.context.group_members(group, PROTOCOL_TYPE).await {
        Ok(members) => members,
        Err(error) => return vec![Peer::unlisted(Role::ConnectWorker, format!("{error:#}"))],
    };

    let authorization = caller.or_else(|| instance.context.own_authorization());
    let mut lookups = JoinSet::new();
    for member in members {
        let (context, authorization) = (instance.context.clone(), authorization.clone());
        lookups.spawn(async move {
            if let Some(peer) = Peer::announced(Role::ConnectWorker, &member.client_id) {
                return peer;
            }

            // During a rebalance, the brokers report no metadata.
            let Ok(Member { identity, url, .. }) = serde_json::from_slice(&member.member_metadata)
            else {
                let host = member.client_host.trim_start_matches('/');
                return Peer::silent(Role::ConnectWorker, host, None);
            };
            let address = identity.split_once('/').map_or(&*identity, |(_, id)| id);
            let root = context.probe(&format!("{url}/"), authorization.as_ref()).await;
            Peer::silent(Role::ConnectWorker, address, root.as_ref().and_then(worker_release))
        });
    }

    let mut peers = lookups.join_all().await;
    peers.sort_by(|left, right| left.address.cmp(&right.address));
    peers
}
