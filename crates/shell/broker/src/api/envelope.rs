//! Envelope (key 58), version 0 (KIP-590): a broker forwards a client's request together with the
//! client's identity.
//!
//! The embedded request is handled as if the client had sent it directly, and the response is
//! returned unchanged. NOT_CONTROLLER becomes an error of the envelope, so that the broker retries
//! at the active controller and the client does not see it.

use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, Principal};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::envelope_request::EnvelopeRequest;
use headwater_protocol::messages::envelope_response::EnvelopeResponse;

use super::{
    ApiHandler, Close, ControllerRequest, ROWS, Reply, RequestHeader, Row, Scope, Server, dispatch,
};
use crate::authorizer::java_host;
use crate::request::{Peer, Piece, Response};

pub const ROW: Row = Row { key: ApiKey::Envelope, decides: ApiHandler::Controller(handle) };

fn refused(error: ErrorCode) -> EnvelopeResponse {
    EnvelopeResponse { error_code: error.code(), ..EnvelopeResponse::default() }
}

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: EnvelopeRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::ClusterAction) {
        return Ok(request.answerer.now(&refused(error.code)));
    }
    Ok(match dispatch_enveloped(request, message) {
        Ok((_, Reply::Now(response))) => request.answerer.now(&refused_or_sealed(None, response)),
        Ok((key, Reply::Later(answer))) => {
            request.answerer.later(async move { refused_or_sealed(Some(key), answer.await) })
        }
        Ok((_, Reply::Silent)) => request.answerer.now(&refused(ErrorCode::InvalidRequest)),
        Err(error) => request.answerer.now(&refused(error)),
    })
}

/// Decodes and dispatches the embedded request.
fn dispatch_enveloped(
    request: &ControllerRequest<'_>,
    message: EnvelopeRequest,
) -> Result<(ApiKey, Reply), ErrorCode> {
    let EnvelopeRequest { mut request_data, request_principal, client_host_address } = message;
    let (principal, groups) =
        super::forwarded_principal::decode(request_principal.as_deref().unwrap_or_default())
            .ok_or(ErrorCode::PrincipalDeserializationFailure)?;
    let address = address(&client_host_address).ok_or(ErrorCode::InvalidRequest)?;
    let peer = Peer {
        address: SocketAddr::new(address, 0),
        host: java_host(address).into(),
        principal: Principal { kind: principal.type_.into(), name: principal.name.into() },
        by_delegation_token: principal.token_authenticated,
        is_forwarded: true,
        authorizer: request.peer.authorizer.for_forwarded(groups),
        ..Peer::clone(request.peer)
    };

    let (header, body) =
        RequestHeader::read(&mut request_data).map_err(|_| ErrorCode::UnsupportedVersion)?;
    let key = header.answerer.key;
    if !is_forwardable(key) {
        return Err(ErrorCode::InvalidRequest);
    }

    let server = Server::Controller(Arc::clone(request.server));
    // A malformed request is the client's fault, so keep the forwarding broker's connection open.
    let reply = dispatch(&server, &Rc::new(peer), header, body)
        .map_err(|_| ErrorCode::UnsupportedVersion)?;
    Ok((key, reply))
}

/// Whether brokers accept this API and forward it to the controller.
fn is_forwardable(key: ApiKey) -> bool {
    let mut rows = ROWS.iter().filter(|row| row.key == key);
    rows.any(|row| row.is_for_controller() && row.serves(Scope::Broker))
}

fn address(bytes: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
}

/// Wraps the response to a forwarded request in an EnvelopeResponse. Returns NOT_CONTROLLER instead
/// if this node is not the active controller.
fn refused_or_sealed(key: Option<ApiKey>, response: Response) -> EnvelopeResponse {
    let elsewhere = match key {
        Some(ApiKey::DescribeQuorum | ApiKey::AddRaftVoter | ApiKey::RemoveRaftVoter) => {
            ErrorCode::NotLeaderOrFollower
        }
        _ => ErrorCode::NotController,
    };
    if response.errors.has(elsewhere) {
        return refused(ErrorCode::NotController);
    }
    let mut data = Vec::with_capacity(response.len() as usize);
    for piece in response.pieces {
        match piece {
            Piece::Bytes(bytes) => data.extend(bytes),
            Piece::File { .. } => {
                unreachable!("a controller answers without records of partitions")
            }
        }
    }
    // Strip the length prefix of the embedded response.
    EnvelopeResponse {
        response_data: Some(data.split_off(size_of::<i32>())),
        ..EnvelopeResponse::default()
    }
}
