//! DescribeCluster (key 60), versions 0–2 (KIP-700).
//!
//! Version 1 adds the endpoint type, which selects brokers or controllers (KIP-919). Version 2 can
//! include fenced brokers.
//!
//! A broker listener returns brokers, a controller listener returns controllers.

use headwater_base::AclOperation;
use headwater_base::error_code::ErrorCode;
use headwater_metadata::Image;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_cluster_request::DescribeClusterRequest;
use headwater_protocol::messages::describe_cluster_response::{
    DescribeClusterBroker, DescribeClusterResponse,
};

use super::authorization::UNASKED;
use super::{ApiHandler, Close, ControllerRequest, Reply, Row, Scope};

pub const ROW: Row = Row { key: ApiKey::DescribeCluster, decides: ApiHandler::Both(handle) };

const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeClusterRequest = request.decode(body)?;

    // Listing the controllers requires ALTER on the cluster.
    if request.peer.scope == Scope::Controller
        && let Err(error) = request.check_cluster(AclOperation::Alter)
    {
        return Ok(request.answerer.now(&DescribeClusterResponse {
            error_code: error.code.code(),
            error_message: error.message,
            ..DescribeClusterResponse::default()
        }));
    }

    let (here, this) = match request.peer.scope {
        Scope::Broker => (BROKERS, "BROKER"),
        Scope::Controller => (CONTROLLERS, "CONTROLLER"),
    };
    let answer = match message.endpoint_type {
        asked if asked == here => describe(request, &message),
        BROKERS | CONTROLLERS => {
            let wanted = if message.endpoint_type == BROKERS { "BROKER" } else { "CONTROLLER" };
            let why = format!(
                "The request was sent to an endpoint of type {this}, but we wanted an endpoint of \
                 type {wanted}"
            );
            refuse(request.version, ErrorCode::MismatchedEndpointType, why)
        }
        other => {
            let why = format!("Unsupported endpoint type {other}");
            refuse(request.version, ErrorCode::UnsupportedEndpointType, why)
        }
    };
    Ok(request.answerer.now(&answer))
}

/// Builds an error response. Version 0 lacks the endpoint type errors and gets INVALID_REQUEST.
fn refuse(version: i16, error: ErrorCode, why: String) -> DescribeClusterResponse {
    let error = if version == 0 { ErrorCode::InvalidRequest } else { error };
    DescribeClusterResponse {
        error_code: error.code(),
        error_message: Some(why),
        ..DescribeClusterResponse::default()
    }
}

fn describe(
    request: &ControllerRequest<'_>,
    message: &DescribeClusterRequest,
) -> DescribeClusterResponse {
    let image = request.server.image();
    let listener = &*request.peer.listener;
    let nodes = match request.peer.scope {
        Scope::Broker => brokers(&image, listener, message.include_fenced_brokers),
        Scope::Controller => controllers(&image, listener),
    };

    // Choose the controller id to report. A broker reports any live broker, because all of them
    // forward requests; a controller reports the quorum leader. An id outside the returned node
    // list would confuse the client.
    let own = request.server.node_id.0;
    let alive = |wanted: i32| nodes.iter().any(|node| node.broker_id == wanted && !node.is_fenced);
    let controller_id = match request.peer.scope {
        Scope::Broker if alive(own) => own,
        Scope::Broker => {
            nodes.iter().find(|node| !node.is_fenced).map_or(-1, |node| node.broker_id)
        }
        Scope::Controller => request
            .server
            .quorum
            .status()
            .leader_id
            .map(|id| id.0)
            .filter(|id| alive(*id))
            .unwrap_or(-1),
    };

    DescribeClusterResponse {
        cluster_id: request.server.cluster_id.clone(),
        controller_id,
        brokers: nodes,
        endpoint_type: message.endpoint_type,
        cluster_authorized_operations: if message.include_cluster_authorized_operations {
            request.peer.cluster_operations()
        } else {
            UNASKED
        },
        ..DescribeClusterResponse::default()
    }
}

fn brokers(image: &Image, listener: &str, include_fenced: bool) -> Vec<DescribeClusterBroker> {
    let shown = image.cluster.brokers().filter(|broker| !broker.fenced || include_fenced);
    let endpoints = shown.filter_map(|broker| Some((broker, broker.listeners.get(listener)?)));
    let brokers = endpoints.map(|(broker, endpoint)| DescribeClusterBroker {
        broker_id: broker.id.0,
        host: endpoint.host.clone(),
        port: i32::from(endpoint.port),
        rack: broker.rack.clone(),
        is_fenced: broker.fenced,
    });
    brokers.collect()
}

fn controllers(image: &Image, listener: &str) -> Vec<DescribeClusterBroker> {
    let endpoints = image
        .cluster
        .controllers()
        .filter_map(|node| Some((node.id, node.listeners.get(listener)?)));
    let controllers = endpoints.map(|(id, endpoint)| DescribeClusterBroker {
        broker_id: id.0,
        host: endpoint.host.clone(),
        port: i32::from(endpoint.port),
        rack: None,
        is_fenced: false,
    });
    controllers.collect()
}
