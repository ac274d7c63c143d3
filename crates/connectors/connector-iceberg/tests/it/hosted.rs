//! Stand-ins for the catalogs that the manual names. None of them is the real service: each enforces
//! the rules that the service's documentation or its users report, with the reported messages.

use std::path::Path;

use headwater_connect_data::{Result, Schema, SchemaType};
use headwater_connector_api::Connector;
use headwater_connector_iceberg::IcebergSink;
use headwater_http_client::test_server::{Reply, Request, TestServer};
use headwater_iceberg::metadata::Metadata;
use headwater_iceberg::request::Request as Commit;
use serde_json::{Value, json};

use crate::{Lake, STREAM, commit, int, record, row};

const SNAPSHOT_AGE: &str = "history.expire.max-snapshot-age-ms";
const TABLE_BUCKET: &str = "warehouse=arn:aws:s3tables:eu-west-1:123456789012:bucket/lake";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Service {
    Glue,
    S3Tables,
    Nessie,
    /// With a storage that has no token service, and without `DROP_WITH_PURGE_ENABLED`.
    Polaris,
}

struct StandIn {
    service: Service,
    /// The location of the namespace, below which a catalog that chooses puts the table.
    location: Option<String>,
    table: Option<Metadata>,
    /// The body of the 404 with which a gateway answers in place of the catalog.
    outage: Option<&'static str>,
}

fn error(code: u16, kind: &str, message: &str) -> Reply {
    Reply::new(code, json!({"error": {"code": code, "type": kind, "message": message}}))
}

fn refusal(
    StandIn { service, table, .. }: &StandIn,
    request: &Request,
    body: &Value,
) -> Option<Reply> {
    let creates = request.target.ends_with("/tables");
    let purges = request.parameter("purgeRequested").as_deref() == Some("true");
    let delegates = !request.header("x-iceberg-access-delegation").is_empty();
    let (code, message) = match service {
        Service::S3Tables | Service::Nessie if creates && body["stage-create"].is_null() => {
            (400, "stage-create is a required field")
        }
        Service::S3Tables | Service::Glue if body["stage-create"] == true => {
            (400, "Stage create is not supported")
        }
        Service::S3Tables if request.method == "DELETE" && !purges => {
            (400, "S3 Tables only supports dropping tables with purge enabled.")
        }
        Service::Glue if creates && body["location"].is_null() => {
            (400, "Location information cannot be null while creating an iceberg table")
        }
        Service::Glue if purges => (400, "PurgeRequested cannot be true for Glue iceberg tables."),
        Service::Polaris if delegates && (creates || table.is_some()) => (
            400,
            "Credential vending was requested for table shop.items, but no credentials are available",
        ),
        Service::Polaris if purges => (403, "Unable to purge entity: items."),
        _ => return None,
    };
    Some(error(code, "BadRequestException", message))
}

fn serve(state: &mut StandIn, request: Request) -> Reply {
    let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
    let outage = state.outage.map(|text| Reply::new(404, text));
    if let Some(reply) = outage.or_else(|| refusal(state, &request, &body)) {
        return reply;
    }

    let path = request.target.split('?').next().unwrap_or_default();
    match (&*request.method, path, &state.table) {
        ("GET", "/v1/config", _) => return Reply::new(200, "{}"),
        ("GET", "/v1/namespaces/shop", _) => {
            let properties = state.location.as_ref().map(|it| json!({"location": it}));
            return Reply::new(200, json!({"namespace": ["shop"], "properties": properties}));
        }
        ("POST", "/v1/namespaces/shop/tables", None) => {
            let chosen = || format!("{}/chosen", state.location.as_deref().unwrap_or_default());
            let location = body["location"].as_str().map_or_else(chosen, str::to_owned);
            let schema = serde_json::from_value(body["schema"].clone()).expect("a schema");
            let mut table = Metadata::new("uuid".into(), location, schema, Default::default());
            table.properties = serde_json::from_value(body["properties"].clone()).expect("a map");
            state.table = Some(table);
        }
        (_, _, None) => return error(404, "NoSuchTableException", "The table does not exist."),
        ("POST", _, Some(table)) => {
            let commit: Commit = serde_json::from_value(body).expect("a commit");
            let Some(next) = commit.apply(table, 0) else { return Reply::new(409, "{}") };
            state.table = Some(next);
        }
        ("DELETE", ..) => {
            state.table = None;
            return Reply::new(204, "");
        }
        _ => {}
    }
    Reply::new(200, json!({"metadata": state.table}))
}

/// A sink of a stream whose table is not created yet. `DIR` in `parameters` is the lake's directory.
async fn start(service: Service, parameters: &str) -> (TestServer<StandIn>, Lake) {
    let mut lake = Lake::new(&[("headwater.owner", "0123456789abcdef"), ("topics", "items")]);
    let directory = format!("file://{}", lake.directory.display());
    let location = Some(format!("{directory}/shop.db/"));
    let server =
        TestServer::start(StandIn { service, location, table: None, outage: None }, serve).await;

    let url = format!("iceberg+{}?{}", server.url(), parameters.replace("DIR", &directory));
    lake.declare(&[("id", Schema::optional(SchemaType::Int32))], &[STREAM, ("iceberg.url", &url)]);
    (server, lake)
}

async fn prepare(lake: &Lake) -> Result<()> {
    let provisioner = IcebergSink.provisioner().expect("a provisioner");
    provisioner.prepare(&lake.settings, false, &lake.context).await
}

fn table(server: &TestServer<StandIn>) -> Metadata {
    server.state().table.clone().expect("a table")
}

fn files(table: &Metadata, directory: &str) -> Vec<std::path::PathBuf> {
    let location = Path::new(table.location.trim_start_matches("file://"));
    let entries = std::fs::read_dir(location.join(directory)).expect("a directory");
    entries.map(|entry| entry.expect("an entry").path()).collect()
}

#[tokio::test]
async fn a_table_is_created_written_and_dropped_in_each_service() {
    for (service, parameters, location, deletes_files) in [
        (Service::Glue, "", "/shop.db/items", true),
        (Service::Glue, "location=DIR/own/", "/own/shop/items", true),
        (Service::S3Tables, TABLE_BUCKET, "/chosen", false),
        (Service::Nessie, "", "/chosen", false),
        (Service::Polaris, "", "/chosen", true),
    ] {
        let (server, lake) = start(service, parameters).await;
        prepare(&lake).await.unwrap_or_else(|error| panic!("{service:?}: {error}"));
        let records = [record(0, 0, row(&[int("id", 7)]))];
        commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");
        lake.assert_rows(&records, &format!("{service:?}")).await;

        let table = table(&server);
        assert!(table.location.ends_with(location), "{service:?}: {}", table.location);
        assert_eq!(table.properties.contains_key(SNAPSHOT_AGE), service != Service::S3Tables);

        let provisioner = IcebergSink.provisioner().expect("a provisioner");
        provisioner.remove(&lake.settings, &lake.context).await.expect("a removal");
        assert!(server.state().table.is_none(), "{service:?}");
        assert_eq!(files(&table, "data").is_empty(), deletes_files, "{service:?}");
        assert_eq!(lake.context.report().warnings, [""; 0]);
    }
}

#[tokio::test]
async fn a_table_without_a_usable_location_is_refused_and_not_left_behind() {
    for (service, location, advice) in [
        (Service::Glue, None, "needs a location for the table shop.items"),
        (Service::Polaris, Some("hdfs://host"), "puts the table shop.items at hdfs://host/chosen"),
    ] {
        let (server, lake) = start(service, "").await;
        server.state().location = location.map(str::to_owned);
        let error = prepare(&lake).await.expect_err("no location");
        assert!(error.message().contains(advice) && !error.is_retriable(), "{error}");
        assert!(server.state().table.is_none());
    }
}

#[tokio::test]
async fn the_404_of_a_gateway_is_an_outage_and_no_dropped_table() {
    for body in [
        "404 page not found",
        r#"{"message": "no Route matched with those values"}"#,
        r#"{"status": 404, "error": "Not Found"}"#,
        r#"{"error": {"code": 404, "type": "NotFoundException", "message": "No such file"}}"#,
    ] {
        let (server, lake) = start(Service::Nessie, "").await;
        prepare(&lake).await.expect("a table");
        let records = [0, 1].map(|offset| record(offset, 0, row(&[int("id", offset)])));
        let mut task = lake.start().await.expect("a task");
        commit(&mut *task, &records[..1]).await.expect("a commit");

        server.state().outage = Some(body);
        assert!(
            commit(&mut *task, &records[1..]).await.is_err_and(|it| it.is_retriable()),
            "{body}"
        );
        assert!(prepare(&lake).await.is_err_and(|it| it.is_retriable()), "{body}");

        server.state().outage = None;
        commit(&mut *lake.start().await.expect("a task"), &records[1..]).await.expect("a commit");
        lake.assert_rows(&records, body).await;
        assert!(lake.context.open_gaps().is_empty(), "{body}");
    }
}

#[tokio::test]
async fn a_job_of_maintenance_that_fails_leaves_the_others_running() {
    let (server, lake) = start(Service::Nessie, &format!("table.{SNAPSHOT_AGE}=0")).await;
    prepare(&lake).await.expect("a table");
    let mut task = lake.start().await.expect("a task");

    for offset in 0..15 {
        commit(&mut *task, &[record(offset, 0, row(&[int("id", offset)]))])
            .await
            .expect("a commit");
        if offset == 0 {
            let file = &files(&table(&server), "data")[0];
            let length = std::fs::metadata(file).expect("a file").len() as usize;
            std::fs::write(file, vec![0; length]).expect("a damaged file");
        }
    }

    let warnings = lake.context.report().warnings;
    assert!(matches!(&warnings[..], [only] if only.contains("no longer merges")), "{warnings:?}");
    assert!(table(&server).snapshots.len() <= 3, "the snapshots are no longer expired");
}
