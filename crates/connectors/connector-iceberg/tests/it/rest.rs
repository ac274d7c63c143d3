//! A REST catalog with a prefix, tokens that expire, and responses that do not tell the truth.

use headwater_connector_api::catalog::CatalogEntry;
use headwater_http_client::test_server::{Reply, Request, TestServer};
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::request::Request as Commit;
use serde_json::{Value, json};

use crate::{Lake, commit, int, record, row};

#[derive(Default)]
struct State {
    location: String,
    table: Option<Metadata>,
    token: usize,
    /// The statuses with which the next commits are answered after they have succeeded.
    false_statuses: Vec<u16>,
}

fn serve(state: &mut State, request: Request) -> Reply {
    if request.target == "/v1/oauth/tokens" {
        assert_eq!(request.parameter("client_secret").as_deref(), Some("se:cret"));
        return Reply::new(200, json!({"access_token": state.token.to_string()}));
    }
    if request.header("authorization") != format!("Bearer {}", state.token) {
        return Reply::new(401, "{}");
    }

    let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
    let mut status = 200;
    match (&*request.method, &*request.target, &state.table) {
        ("GET", "/v1/config?warehouse=main", _) => {
            return Reply::new(200, json!({"overrides": {"prefix": "ws/1"}}));
        }
        ("GET", "/v1/ws/1/namespaces/shop", _) => return Reply::new(200, "{}"),
        ("GET", "/v1/ws/1/namespaces/shop/tables/items", Some(_)) => {}
        ("POST", "/v1/ws/1/namespaces/shop/tables", None) => {
            let schema = serde_json::from_value(body["schema"].clone()).expect("a schema");
            let mut table =
                Metadata::new("uuid".into(), state.location.clone(), schema, Default::default());
            table.properties =
                serde_json::from_value(body["properties"].clone()).expect("properties");
            state.table = Some(table);
        }
        ("POST", "/v1/ws/1/namespaces/shop/tables/items", Some(table)) => {
            let commit: Commit = serde_json::from_value(body).expect("a commit");
            let Some(next) = commit.apply(table, 0) else { return Reply::new(409, "{}") };
            state.table = Some(next);
            status = state.false_statuses.pop().unwrap_or(200);
        }
        _ => return Reply::new(404, json!({"error": {"type": "NoSuchTableException"}})),
    }
    Reply::new(status, json!({"metadata": state.table}))
}

async fn start() -> (TestServer<State>, Lake) {
    let server = TestServer::start(State::default(), serve).await;
    let lake = Lake::new(&[
        (
            "iceberg.url",
            &format!("iceberg+{}?warehouse=main", server.url().replace("://", "://client@")),
        ),
        ("iceberg.password", "se:cret"),
        ("iceberg.tables.record-columns-enabled", "true"),
    ]);
    server.state().location = format!("file:{}/items", lake.directory.display());
    (server, lake)
}

#[tokio::test]
async fn commits_that_the_catalog_has_lost_are_a_gap_unless_their_records_are_read_again() {
    let records = Vec::from_iter((0..3).map(|offset| record(offset, 0, row(&[int("id", offset)]))));
    for (is_dropped, first_offset, gaps) in
        [(true, 2, 1), (true, 0, 0), (false, 2, 1), (false, 1, 0)]
    {
        let (server, lake) = start().await;
        let mut task = lake.start().await.expect("a task");
        commit(&mut *task, &records[..1]).await.expect("a commit");
        let backup = server.state().table.clone();
        commit(&mut *task, &records[1..2]).await.expect("a commit");

        server.state().table = backup.filter(|_| !is_dropped);
        let mut task = lake.start().await.expect("a task");
        commit(&mut *task, &records[first_offset..]).await.expect("a commit");
        assert_eq!(lake.context.open_gaps().len(), gaps, "{is_dropped} {first_offset}");
    }
}

#[tokio::test]
async fn a_stored_receipt_stays_readable() {
    let (_server, lake) = start().await;
    let stored: Value =
        serde_json::from_str(include_str!("../../testdata/stored-receipt.json")).expect("JSON");
    let text = |name: &str| stored["value"][name].as_str().expect("a text").to_owned();
    let key = stored["key"].as_str().and_then(|it| it.strip_prefix("table:")).expect("a key");
    let entry = CatalogEntry::new(text("metadata-location"), text("metadata"), Vec::new());
    lake.catalog.entries.lock().expect("no panic").insert(key.to_owned(), entry);

    let records = [record(5, 0, row(&[int("id", 5)]))];
    commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");
    assert!(lake.context.open_gaps()[0].gap.cause.contains("was dropped"));

    let entries = lake.catalog.entries.lock().expect("no panic");
    assert_eq!(entries[key].metadata_location, r#"{"first":{"0":6,"1":7}}"#);
}

#[tokio::test]
async fn a_commit_that_is_reported_as_failed_is_not_repeated() {
    let (server, lake) = start().await;
    server.state().false_statuses = vec![504, 409];
    let records = Vec::from_iter((0..4).map(|offset| record(offset, 0, row(&[int("id", offset)]))));

    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &records[..1]).await.expect("the conflict was its own commit");
    server.state().token += 1;
    let error = commit(&mut *task, &records[1..3]).await.expect_err("the outcome is unknown");
    assert!(error.is_retriable(), "{error}");

    commit(&mut *lake.start().await.expect("a task"), &records[1..]).await.expect("a commit");
    lake.assert_rows(&records, "after the restart").await;
    assert_eq!(server.state().table.as_ref().map(|it| it.snapshots.len()), Some(3));
}
