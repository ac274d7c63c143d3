//! The credentials that reach Google's and Azure's endpoints. A server that has no objects stands in
//! for both.

use headwater_connect_data::Result;
use headwater_connector_api::{Connector, SinkTask};
use headwater_connector_iceberg::IcebergSink;
use headwater_http_client::test_server::{Reply, Request, TestServer};

use crate::Lake;

const GOOGLE: &str = "iceberg:gs://bucket/lake?gcs.service.host=";
const AZURE: &str = "iceberg:abfss://files@account.dfs.core.windows.net/lake?adls.endpoint=";

/// Starts a sink, and returns the target and the authorization of each of its requests.
async fn start(url: &str, password: Option<&str>) -> (Result<Box<dyn SinkTask>>, Vec<String>) {
    let server = TestServer::start(Vec::new(), |seen: &mut Vec<String>, request: Request| {
        seen.push(format!("{} {}", request.target, request.header("authorization")));
        let is_missing = request.target.starts_with("/missing");
        let code = if is_missing { "ContainerNotFound" } else { "NoSuchKey" };
        Reply::new(404, format!("<Error><Code>{code}</Code></Error>"))
    })
    .await;

    let mut lake = Lake::new(&[("iceberg.url", &format!("{url}{}", server.url()))]);
    lake.settings.extend(password.map(|it| ("iceberg.password".to_owned(), it.to_owned())));
    assert!(IcebergSink.validate(&lake.settings, &lake.context).is_empty());
    let task = lake.start().await;
    let seen = server.state().clone();
    (task, seen)
}

#[tokio::test]
async fn the_form_of_a_password_tells_its_kind() {
    for (url, password, [beginning, part]) in [
        (GOOGLE, "token", ["/bucket/lake", " Bearer token"]),
        (AZURE, "a2V5", ["/files/lake/shop/items/", " SharedKey account:"]),
        (AZURE, "sv=2026&sig=abc", ["/files/lake/shop/items/", "sv=2026&sig=abc"]),
    ] {
        let (task, seen) = start(url, Some(password)).await;
        task.expect("a task");
        assert!(seen[0].starts_with(beginning) && seen[0].contains(part), "{seen:?}");
    }
}

#[tokio::test]
async fn a_sink_without_usable_credentials_sends_nothing() {
    for (url, password, message) in [
        (GOOGLE, None, "needs credentials of its own"),
        (AZURE, None, "needs credentials of its own"),
        (GOOGLE, Some(r#"{"disable_oauth": "hunter2"}"#), "not the JSON key"),
    ] {
        let (task, seen) = start(url, password).await;
        let error = task.err().expect("a refusal");
        assert!(error.message().contains(message) && !error.is_retriable(), "{error}");
        assert!(seen.is_empty() && !format!("{error:?}").contains("hunter2"), "{seen:?}");
    }
}

#[tokio::test]
async fn a_missing_container_is_no_missing_table() {
    let (task, _) = start(&AZURE.replace("files@", "missing@"), Some("a2V5")).await;
    let error = task.err().expect("a refusal");
    assert!(error.message().contains("ContainerNotFound") && !error.is_retriable(), "{error}");
}
