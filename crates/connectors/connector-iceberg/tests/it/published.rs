//! Configurations of Apache's sink, each of which gives its table or a refusal of the right setting.

use headwater_connect_data::{Properties, SchemaAndValue, SchemaBuilder, Value};
use headwater_connector_api::Connector;
use headwater_connector_iceberg::IcebergSink;
use headwater_http_client::test_server::{Reply, Request, TestServer};

use crate::{Lake, commit, int, record, row, text};

fn full_name(short: &str) -> String {
    match short.split_at(2) {
        ("C.", rest) => format!("iceberg.catalog.{rest}"),
        ("T.", rest) => format!("iceberg.tables.{rest}"),
        _ => short.to_owned(),
    }
}

fn parse(text: &str) -> Properties {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let pairs = lines.flat_map(str::split_whitespace).map(|it| it.split_once('=').expect(it));
    pairs.map(|(name, value)| (full_name(name), value.to_owned())).collect()
}

fn item() -> SchemaAndValue {
    let cdc = row(&[text("op", "I"), text("target", "shop.captured")]);
    row(&[
        int("id", 1),
        text("kind", "items"),
        text("target", "shop.routed"),
        ("created", SchemaBuilder::timestamp().build(), Value::Timestamp(0)),
        ("_cdc", cdc.schema.expect("a struct"), cdc.value),
    ])
}

/// The tables that get a row, with their partitioning. The worker's catalog replaces the named one.
async fn written_tables(mut settings: Properties) -> String {
    let mut lake = Lake::new(&[("iceberg.tables", "")]);
    settings
        .retain(|name, _| !name.starts_with("iceberg.catalog") && !name.contains("create-enabled"));
    lake.settings.extend(settings);
    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &[record(0, 1, item())]).await.expect("a commit");

    let names = Vec::from_iter(lake.catalog.entries.lock().expect("no panic").keys().cloned());
    let described = names.iter().filter(|name| lake.total(name, "records") == 1).map(|name| {
        let table = lake.metadata(name);
        let fields = &table.spec(table.default_spec_id).expect("a spec").fields;
        let transforms = fields.iter().map(|it| format!("({})", it.transform));
        [name.clone()].into_iter().chain(transforms).collect::<String>()
    });
    Vec::from_iter(described).join(" ")
}

#[tokio::test]
async fn a_published_configuration_gives_its_table_or_a_true_refusal() {
    let cases = include_str!("../../testdata/configurations.txt").split("\n\n").skip(1);
    for case in cases {
        let (settings, expected) = case.split_once("\n=> ").expect(case);
        let settings = parse(settings);
        let problems = IcebergSink.validate(&settings, &Lake::new(&[]).context);
        let refused = Vec::from_iter(problems.into_iter().map(|it| it.setting));

        match expected.trim().strip_prefix("refused ") {
            Some(setting) => assert_eq!(refused, [full_name(setting)], "{case}"),
            None => {
                assert_eq!(refused, [""; 0], "{case}");
                assert_eq!(written_tables(settings).await, expected.trim(), "{case}");
            }
        }
    }
}

#[tokio::test]
async fn the_catalog_has_an_access_key_of_its_own() {
    let server = TestServer::start(String::new(), |seen: &mut String, request: Request| {
        *seen = request.header("authorization").to_owned();
        Reply::new(403, "{}")
    })
    .await;

    let mut lake = Lake::new(&[("iceberg.catalog.uri", server.url())]);
    lake.settings.extend(parse(
        "C.type=rest C.rest.auth.type=sigv4 C.rest.signing-name=s3 C.rest.signing-region=here \
         C.rest.access-key-id=catalog C.rest.secret-access-key=a C.s3.access-key-id=bucket \
         C.s3.secret-access-key=b",
    ));
    assert!(lake.start().await.is_err());
    let seen = server.state().clone();
    assert!(seen.contains("Credential=catalog/") && seen.contains("/here/s3/"), "{seen}");
}
