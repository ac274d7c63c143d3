//! ShareAcknowledge (key 79), versions 1–2: accepts, releases or rejects acquired records. The
//! response waits until the share coordinator has committed that.
//!
//! Version 2 can renew the acquisition locks of records (KIP-1222).

use std::sync::Arc;

use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::share_acknowledge_request::ShareAcknowledgeRequest;
use headwater_protocol::messages::share_acknowledge_response::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionData, ShareAcknowledgeResponse,
    ShareAcknowledgeTopicResponse,
};
use headwater_share::{Acknowledgement, SessionKey};

use super::RequestError;
use super::partitions::{Endpoint, FINAL_EPOCH, LeaderHints, lock_duration_ms, partition_id};
use crate::api::{ApiHandler, Close, Reply, Request, Row};

pub const ROW: Row = Row { key: ApiKey::ShareAcknowledge, decides: ApiHandler::Broker(handle) };

fn handle(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: ShareAcknowledgeRequest = request.decode(body)?;
    let session = match advance_session(request, &message) {
        Ok(session) => session,
        Err((error, error_message)) => {
            let response = ShareAcknowledgeResponse {
                error_code: error.code(),
                error_message,
                ..Default::default()
            };
            return Ok(request.answerer.now(&response));
        }
    };

    let partitions = message.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(|partition| {
            let batches =
                partition.acknowledgement_batches.iter().cloned().map(Acknowledgement::from);
            (partition_id(topic.topic_id, partition.partition_index), batches.collect())
        })
    });
    let acknowledged = request.acknowledge(&session, partitions, message.is_renew_ack);
    if message.share_session_epoch == FINAL_EPOCH {
        request.broker.shares.close_session(&session);
    }

    let broker = Arc::clone(request.broker);
    let listener = Arc::clone(&request.peer.listener);

    Ok(request.answerer.later(async move {
        let mut responses = Vec::<ShareAcknowledgeTopicResponse>::new();
        let mut hints = LeaderHints::new(&broker, &listener);
        for (id, (error, error_message)) in acknowledged.outcomes().await {
            let (leader_id, leader_epoch) = hints.leader(id, error);
            let data = PartitionData {
                partition_index: id.partition.0,
                error_code: error.code(),
                error_message,
                current_leader: LeaderIdAndEpoch { leader_id, leader_epoch },
            };
            match responses.last_mut() {
                Some(last) if last.topic_id == id.topic_id => last.partitions.push(data),
                _ => responses.push(ShareAcknowledgeTopicResponse {
                    topic_id: id.topic_id,
                    partitions: vec![data],
                }),
            }
        }

        let endpoint =
            |(node_id, Endpoint { host, port, rack })| NodeEndpoint { node_id, host, port, rack };
        ShareAcknowledgeResponse {
            acquisition_lock_timeout_ms: lock_duration_ms(&broker, &session),
            responses,
            node_endpoints: hints.endpoints.into_iter().map(endpoint).collect(),
            ..ShareAcknowledgeResponse::default()
        }
    }))
}

fn advance_session(
    request: &Request<'_>,
    message: &ShareAcknowledgeRequest,
) -> Result<SessionKey, RequestError> {
    let session = request.session_key(message.group_id.as_deref(), message.member_id.as_deref())?;
    let advanced =
        request.broker.shares.sessions().acknowledge(&session, message.share_session_epoch);
    advanced.map(|()| session).map_err(|error| (error, None))
}
