//! GetTelemetrySubscriptions (key 71) and PushTelemetry (key 72), version 0 (KIP-714).
//!
//! Both need no permission, as in Kafka, and are advertised only with
//! `headwater.client.metrics.enable`.
//!
//! Kafka asks clients for deltas. Headwater asks for cumulative sums, which stay correct when a push
//! is lost, a broker restarts, or a client turns to another broker.

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::get_telemetry_subscriptions_request::GetTelemetrySubscriptionsRequest;
use headwater_protocol::messages::get_telemetry_subscriptions_response::GetTelemetrySubscriptionsResponse;
use headwater_protocol::messages::push_telemetry_request::PushTelemetryRequest;
use headwater_protocol::messages::push_telemetry_response::PushTelemetryResponse;
use headwater_telemetry::{ACCEPTED_CODECS, Client, Push, PushHeader};

use super::{ApiHandler, Close, Reply, Request, Row};

pub const GET_SUBSCRIPTIONS: Row =
    Row { key: ApiKey::GetTelemetrySubscriptions, decides: ApiHandler::Broker(handle_subscribe) };
pub const PUSH: Row = Row { key: ApiKey::PushTelemetry, decides: ApiHandler::Broker(handle_push) };

fn handle_subscribe(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: GetTelemetrySubscriptionsRequest = request.decode(body)?;
    let response = subscribe(request, message.client_instance_id).unwrap_or_else(|error| {
        GetTelemetrySubscriptionsResponse { error_code: error.code(), ..Default::default() }
    });
    Ok(request.answerer.now(&response))
}

fn subscribe(
    request: &Request<'_>,
    mut instance_id: Uuid,
) -> Result<GetTelemetrySubscriptionsResponse, ErrorCode> {
    let runtime = &request.server.runtime;
    let metrics = request.server.client_metrics.as_ref().ok_or(ErrorCode::UnsupportedVersion)?;
    if instance_id.is_zero() {
        instance_id = Uuid::from_random(runtime.random_u64(), runtime.random_u64());
    }

    let client = client(request, instance_id);
    let assignment = metrics.assignment(&request.server.image(), &client);
    metrics.registry().subscribe(runtime.now().as_millis(), &client, &assignment)?;

    Ok(GetTelemetrySubscriptionsResponse {
        client_instance_id: instance_id,
        subscription_id: assignment.subscription_id,
        accepted_compression_types: ACCEPTED_CODECS.map(|it| it.id().cast_signed()).to_vec(),
        push_interval_ms: assignment.interval_ms.cast_signed(),
        telemetry_max_bytes: i32::try_from(metrics.config.max_push_bytes).unwrap_or(i32::MAX),
        delta_temporality: false,
        requested_metrics: assignment.prefixes,
        ..Default::default()
    })
}

fn handle_push(request: &Request<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: PushTelemetryRequest = request.decode(body)?;
    let error_code = push(request, &message).err().unwrap_or(ErrorCode::None).code();
    Ok(request.answerer.now(&PushTelemetryResponse { throttle_time_ms: 0, error_code }))
}

fn push(request: &Request<'_>, message: &PushTelemetryRequest) -> Result<(), ErrorCode> {
    let metrics = request.server.client_metrics.as_ref().ok_or(ErrorCode::UnsupportedVersion)?;
    let now_ms = request.server.runtime.now().as_millis();
    let client = client(request, message.client_instance_id);
    let assignment = metrics.assignment(&request.server.image(), &client);

    let header = PushHeader {
        subscription_id: message.subscription_id,
        is_terminating: message.terminating,
    };
    metrics.registry().admit(now_ms, &client, &assignment, header)?;

    // Decode without the lock, which all cores share.
    let max_bytes = metrics.config.max_push_bytes;
    let push = Push::decode(&message.metrics, message.compression_type, max_bytes, &assignment)?;
    metrics.registry().store(now_ms, &client, push);
    Ok(())
}

fn client<'a>(request: &'a Request<'_>, instance_id: Uuid) -> Client<'a> {
    let peer = request.peer;
    let (software_name, software_version) = peer.metric_labels.software();

    Client {
        instance_id,
        user: &peer.principal.name,
        client_id: request.client_id.as_deref().unwrap_or_default(),
        software_name,
        software_version,
        address: &peer.host,
        port: peer.address.port(),
    }
}
