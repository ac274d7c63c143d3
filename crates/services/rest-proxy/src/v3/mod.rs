//! The routes of API v3.

mod produce;
mod resources;
mod topics;

use axum::Router;
use axum::routing::{get, post};

use crate::call::Proxy;

pub(crate) fn routes() -> Router<Proxy> {
    let topic = |path: &str| format!("/v3/clusters/{{cluster}}/topics/{{topic}}{path}");
    Router::new()
        .route("/v3/clusters", get(resources::clusters))
        .route("/v3/clusters/", get(resources::clusters))
        .route("/v3/clusters/{cluster}", get(resources::cluster))
        .route("/v3/clusters/{cluster}/topics", get(topics::list).post(topics::create))
        .route(
            &topic(""),
            get(topics::describe).patch(topics::add_partitions).delete(topics::delete),
        )
        .route(&topic("/records"), post(produce::stream))
        .route(&topic("/records:batch"), post(produce::batch))
}
