//! Forwards client requests to the active controller on another node (KIP-590,
//! `ForwardingManager`).
//!
//! The request is sent unchanged in an Envelope with the client's identity. The response is
//! returned unchanged, so versions, error codes and messages are the controller's.

use std::sync::Arc;
use std::time::Duration;

use headwater_metadata::ResourceType;
use headwater_protocol::data::default_principal_data::DefaultPrincipalData;
use headwater_protocol::header::write_request_header;
use headwater_protocol::messages::envelope_request::EnvelopeRequest;
use headwater_protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;
use headwater_protocol::{ApiKey, EncodeError, Message, Reader, Writer};

use super::{Reply, ResponseEncoder, forwarded_principal};
use crate::request::Peer;
use crate::request::Response;
use crate::shared_server::SharedServer;

/// How long a response waits for the change to become visible on this broker, which the client is
/// likely to query next.
const EFFECT_WAIT: Duration = Duration::from_secs(1);

/// Forwards a request to the active controller. `unreached` is the fallback: the local handler's
/// reply, which has not been computed yet. The fallback is used if the request is rejected locally,
/// the active controller is on this node, or no controller responds in time.
pub(super) fn forward(
    server: &Arc<SharedServer>,
    peer: &Peer,
    answerer: ResponseEncoder,
    client_id: Option<&str>,
    body: &[u8],
    unreached: Reply,
) -> Reply {
    let Some(controller) = server.quorum.controller() else { return unreached };
    let Reply::Later(unreached) = unreached else { return unreached };
    if changes_loggers(answerer, body) {
        return Reply::Later(unreached);
    }

    let envelope = match envelope(peer, answerer, client_id, body) {
        Ok(envelope) => envelope,
        Err(error) => {
            tracing::warn!(%error, "cannot forward a request");
            return Reply::Later(unreached);
        }
    };

    let controller = controller.clone();
    let server = Arc::clone(server);
    Reply::Later(Box::pin(async move {
        match controller.ask(envelope).await {
            Ok(answer) if answer.error_code == 0 => match answer.response_data {
                Some(data) => {
                    let _ = server.runtime.timeout(EFFECT_WAIT, server.quorum.published()).await;
                    framed(answerer, &data)
                }
                None => unreached.await,
            },
            Ok(answer) => {
                tracing::warn!(
                    code = answer.error_code,
                    "the controller rejected a forwarded request"
                );
                unreached.await
            }
            Err(_) => unreached.await,
        }
    }))
}

/// Whether the request changes log levels, which are local to a node. Kafka's tools put no other
/// changes in such a request.
fn changes_loggers(answerer: ResponseEncoder, body: &[u8]) -> bool {
    let is_logger = |kind: i8| ResourceType(kind) == ResourceType::BROKER_LOGGER;
    let mut reader = Reader::new(body);
    match answerer.key {
        ApiKey::IncrementalAlterConfigs => {
            IncrementalAlterConfigsRequest::decode_message(&mut reader, answerer.version).is_ok_and(
                |request| {
                    request.resources.iter().any(|resource| is_logger(resource.resource_type))
                },
            )
        }
        _ => false,
    }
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
    use crate::api::Scope;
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
