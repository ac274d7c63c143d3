//! The HTTP routes of the REST Proxy's v2 API: cluster metadata, producing, and consumer instances.

mod consumers;
mod keys;
mod metadata;
mod offsets;
mod produce;
mod records;

use axum::http::{HeaderValue, header};
use axum::response::Response;
use axum::routing::{delete, get, post};
use axum::{Json, Router};

use crate::call::Proxy;

pub(crate) fn routes() -> Router<Proxy> {
    let instance = |path: &str| format!("/consumers/{{group}}/instances/{{name}}{path}");
    Router::new()
        .route("/", get(async || Json(serde_json::Map::new())))
        .route("/brokers", get(metadata::brokers))
        .route("/topics", get(metadata::topics))
        .route("/topics/", get(metadata::topics))
        .route("/topics/{topic}", get(metadata::topic).post(produce::to_topic))
        .route("/topics/{topic}/", get(metadata::topic).post(produce::to_topic))
        .route("/topics/{topic}/keys/{key}", get(keys::read))
        .route("/topics/{topic}/partitions", get(metadata::partitions))
        .route(
            "/topics/{topic}/partitions/{index}",
            get(metadata::partition).post(produce::to_partition),
        )
        .route("/topics/{topic}/partitions/{index}/offsets", get(metadata::offsets))
        .route("/consumers/{group}", post(consumers::create))
        .route("/consumers/{group}/", post(consumers::create))
        .route(&instance(""), delete(consumers::delete))
        .route(
            &instance("/subscription"),
            get(consumers::subscription).post(consumers::subscribe).delete(consumers::unsubscribe),
        )
        .route(&instance("/assignments"), get(consumers::assignment).post(consumers::assign))
        .route(&instance("/records"), get(records::fetch))
        .route(&instance("/offsets"), get(offsets::committed).post(offsets::commit))
        .route(&instance("/positions"), post(offsets::seek))
        .route(&instance("/positions/beginning"), post(offsets::seek_to_beginning))
        .route(&instance("/positions/end"), post(offsets::seek_to_end))
        .route_layer(axum::middleware::map_response(with_v2_media_type))
}

async fn with_v2_media_type(mut response: Response) -> Response {
    if let Some(value) = response.headers_mut().get_mut(header::CONTENT_TYPE)
        && *value == "application/json"
    {
        *value = HeaderValue::from_static("application/vnd.kafka.v2+json");
    }
    response
}
