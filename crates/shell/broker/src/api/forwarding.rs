//! Forwards client requests to the active controller on another node (KIP-590,
//! `ForwardingManager`).
//!
//! The request is sent in an Envelope with the client's identity, in the client's version. Error
//! codes and messages are the controller's. Most requests and responses pass unchanged
//! ([`forward`]); a handler that answers a part itself sends the rest with a [`Forwarder`].

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_protocol::data::default_principal_data::DefaultPrincipalData;
use headwater_protocol::header::{read_response_header, write_request_header};
use headwater_protocol::messages::envelope_request::EnvelopeRequest;
use headwater_protocol::{ApiKey, EncodeError, Message, Reader, Request, Writer};

use super::{ControllerRequest, Reply, ResponseEncoder, Scope, forwarded_principal};
use crate::request::Peer;
use crate::request::Response;
use crate::shared_server::SharedServer;

/// How long a response waits for the change to become visible on this broker, which the client is
/// likely to query next.
const EFFECT_WAIT: Duration = Duration::from_secs(1);

/// Forwards a whole request to the active controller. The local handler's reply is used instead if
/// it is immediate, or if no controller on another node responds.
pub(super) fn forward(request: &ControllerRequest<'_>, body: &[u8], local: Reply) -> Reply {
    let forwarder = Forwarder::new(request);
    match local {
        Reply::Later(local) if forwarder.is_needed() => {
            let body = body.to_vec();
            Reply::Later(Box::pin(async move {
                match forwarder.send(&body).await {
                    Some(data) => framed(forwarder.answerer, &data),
                    None => local.await,
                }
            }))
        }
        local => local,
    }
}

/// Sends one client's request to the active controller on another node.
pub(super) struct Forwarder {
    server: Arc<SharedServer>,
    peer: Rc<Peer>,
    answerer: ResponseEncoder,
    client_id: Option<String>,
}

impl Forwarder {
    pub(super) fn new(request: &ControllerRequest<'_>) -> Self {
        Self {
            server: Arc::clone(request.server),
            peer: Rc::clone(request.peer),
            answerer: request.answerer,
            client_id: request.client_id.clone(),
        }
    }

    /// Whether the request came to a broker listener of a node that is not the active controller.
    fn is_needed(&self) -> bool {
        self.peer.scope == Scope::Broker && self.server.quorum.controller().is_some()
    }

    /// Forwards `request` in place of the client's. Returns `None` if this node's controller has to
    /// answer, because the request needs no forwarding or has got no response.
    pub(super) async fn ask<R: Request>(&self, request: &R) -> Option<R::Response> {
        if !self.is_needed() {
            return None;
        }

        let ResponseEncoder { key, version, .. } = self.answerer;
        let mut body = Writer::new();
        request.encode_message(&mut body, version).inspect_err(log_encode_error).ok()?;
        let data = self.send(&body.into_bytes()).await?;

        let mut reader = Reader::new(&data);
        read_response_header(&mut reader, key, version)
            .and_then(|_| Message::decode_message(&mut reader, version))
            .inspect_err(|error| tracing::warn!(%error, "cannot decode the controller's response"))
            .ok()
    }

    /// Sends a request body, and returns the response with its header.
    async fn send(&self, body: &[u8]) -> Option<Vec<u8>> {
        let Self { server, peer, answerer, client_id } = self;
        let envelope = envelope(peer, *answerer, client_id.as_deref(), body);
        let envelope = envelope.inspect_err(log_encode_error).ok()?;

        let answer = server.quorum.controller()?.ask(envelope).await.ok()?;
        if answer.error_code != 0 {
            tracing::warn!(code = answer.error_code, "the controller rejected a forwarded request");
            return None;
        }

        let data = answer.response_data?;
        let _ = server.runtime.timeout(EFFECT_WAIT, server.quorum.published()).await;
        Some(data)
    }
}

fn log_encode_error(error: &EncodeError) {
    tracing::warn!(%error, "cannot forward a request");
}

fn envelope(
    peer: &Peer,
    answerer: ResponseEncoder,
    client_id: Option<&str>,
    body: &[u8],
) -> Result<EnvelopeRequest, EncodeError> {
    let mut request = Writer::with_capacity(64 + body.len());
    write_request_header(
        &mut request,
        answerer.key,
        answerer.version,
        answerer.correlation_id,
        client_id,
    )?;
    let mut request_data = request.into_bytes();
    request_data.extend_from_slice(body);

    let principal = DefaultPrincipalData {
        type_: peer.principal.kind.to_string(),
        name: peer.principal.name.to_string(),
        token_authenticated: peer.by_delegation_token,
    };
    let request_principal = forwarded_principal::encode(&principal, peer.authorizer.groups())?;

    let client_host_address = match peer.address.ip().to_canonical() {
        std::net::IpAddr::V4(address) => address.octets().to_vec(),
        std::net::IpAddr::V6(address) => address.octets().to_vec(),
    };

    Ok(EnvelopeRequest {
        request_data,
        request_principal: Some(request_principal),
        client_host_address,
    })
}

/// Adds the length prefix to a response that already has its header.
fn framed(answerer: ResponseEncoder, data: &[u8]) -> Response {
    let len = u32::try_from(data.len()).unwrap_or(u32::MAX);
    let response = Response::bytes([len.to_be_bytes().as_slice(), data].concat());
    Response { throttle_time_at: throttle_time_at(answerer, response.len() as usize), ..response }
}

/// The position of `throttle_time_ms` in a controller response of `len` bytes. It is usually the
/// first field.
pub(super) fn throttle_time_at(
    ResponseEncoder { key, version, .. }: ResponseEncoder,
    len: usize,
) -> Option<usize> {
    // The response body follows the length prefix, the correlation id and, in flexible versions,
    // one byte for the empty tagged fields.
    let tags = usize::from(key.response_header_version(version) > 0);
    match key {
        ApiKey::DescribeQuorum => None,
        ApiKey::CreateDelegationToken
        | ApiKey::RenewDelegationToken
        | ApiKey::ExpireDelegationToken => len.checked_sub(size_of::<i32>() + tags),
        _ => Some(8 + tags),
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use headwater_protocol::header::{ParsedHeader, read_request_header};
    use headwater_protocol::messages::delete_topics_request::DeleteTopicsRequest;

    use super::*;
    use crate::authorizer::Authorizer;

    #[test]
    fn the_envelope_contains_the_request_unchanged() {
        let address: SocketAddr = "[::ffff:10.1.2.3]:5555".parse().expect("an address");
        let peer = Peer::accepted(address, "PLAINTEXT".into(), Scope::Broker, Authorizer::AllowAll);
        let message = DeleteTopicsRequest { timeout_ms: 77, ..DeleteTopicsRequest::default() };
        let mut body = Writer::new();
        message.encode_message(&mut body, 6).expect("encoded");
        let body = body.into_bytes();
        let answerer =
            ResponseEncoder { key: ApiKey::DeleteTopics, version: 6, correlation_id: 4711 };

        let envelope = envelope(&peer, answerer, Some("me"), &body).expect("an envelope");
        assert_eq!(envelope.client_host_address, [10, 1, 2, 3]);
        // The principal must be encoded as by Kafka's `DefaultKafkaPrincipalBuilder.serialize`:
        // version 0, then compact strings.
        assert_eq!(
            envelope.request_principal.as_deref(),
            Some(b"\0\0\x05User\x0aANONYMOUS\0\0".as_slice())
        );

        let mut reader = Reader::new(&envelope.request_data);
        let ParsedHeader::Known { key, header } =
            read_request_header(&mut reader).expect("a header")
        else {
            panic!("the key is known")
        };
        assert_eq!(
            (key, header.request_api_version, header.correlation_id),
            (ApiKey::DeleteTopics, 6, 4711)
        );
        assert_eq!(header.client_id.as_deref(), Some("me"));
        assert_eq!(&envelope.request_data[reader.position()..], body);
    }
}
