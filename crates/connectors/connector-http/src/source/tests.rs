use std::ops::Range;

use headwater_connector_api::FileAccess;
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_http_client::test_server::{Reply, Request, TestServer};
use serde_json::json;

use super::settings::{Mode, URL};
use super::*;

/// A mock API handler that returns items in pages of 30. Items share timestamps in groups of three.
fn list(count: &mut u64, request: Request) -> Reply {
    let number = |name: &str| {
        request.parameter(name).map(|text| text.trim_start_matches("a/&+").parse().unwrap_or(0))
    };
    let first = number("skip")
        .or_else(|| number("since").map(|time: u64| (time * 3).max(1) - 1))
        .expect("an offset parameter");
    let items =
        Vec::from_iter((first + 1..=*count).take(30).map(|id| json!({"id": id, "time": id / 3})));
    let next = (first + 30 < *count).then(|| format!("a/&+{}", first + 30));
    Reply::new(200, json!({"data": {"items": items}, "next": next}))
}

struct Fixture(TestServer<u64>, &'static [(&'static str, &'static str)]);

impl SourceFixture for Fixture {
    fn properties(&self) -> Properties {
        let common = [
            (URL, self.0.url()),
            ("topic.name.pattern", "api-${entityName}"),
            ("entity.names", "items"),
            ("request.interval.ms", "5"),
            ("http.response.data.json.pointer", "/data/items"),
            ("http.key.json.pointer", "/id"),
        ];
        common.iter().chain(self.1).map(|&(name, value)| (name.into(), value.into())).collect()
    }

    async fn append(&mut self, ids: Range<u64>) {
        *self.0.state() = ids.end - 1;
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        let id = record.value.value.get("id")?.as_i64()?;
        assert_eq!(
            (&*record.topic, record.key.value.as_str()),
            ("api-items", Some(&*id.to_string()))
        );
        id.try_into().ok()
    }
}

async fn fixture(settings: &'static [(&str, &str)]) -> Fixture {
    Fixture(TestServer::start(0, list).await, settings)
}

#[tokio::test]
async fn counting_passes_the_shared_suite() {
    check_source(&HttpSource, &mut fixture(&[("http.request.parameters", "skip=${offset}")]).await)
        .await;
}

#[tokio::test]
async fn chaining_by_an_inclusive_time_with_ties_passes_the_shared_suite() {
    let settings = &[
        ("http.request.parameters", "since=${offset}"),
        ("http.offset.mode", "CHAINING"),
        ("http.offset.json.pointer", "/time"),
    ];
    check_source(&HttpSource, &mut fixture(settings).await).await;
}

#[tokio::test]
async fn a_cursor_in_a_form_with_a_growing_last_page_passes_the_shared_suite() {
    let settings = &[
        ("http.request.method", "POST"),
        ("http.request.body", "skip=${offset}"),
        ("http.offset.mode", "CURSOR_PAGINATION"),
        ("http.next.page.json.pointer", "/next"),
    ];
    check_source(&HttpSource, &mut fixture(settings).await).await;
}

#[tokio::test]
async fn without_an_offset_the_whole_response_is_written_once_in_an_interval() {
    let mut fixture =
        fixture(&[("http.request.parameters", "skip=0"), ("request.interval.ms", "3600000")]).await;
    fixture.append(1..4).await;
    let properties = fixture.properties();
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    assert!(!HttpSource.supports_exactly_once(&properties));
    let mut task = HttpSource
        .start(&properties, &SourceOffsets::new(), context)
        .await
        .expect("the call succeeds");
    assert_eq!(
        [
            task.poll().await.expect("the call succeeds").records.len(),
            task.poll().await.expect("the call succeeds").records.len()
        ],
        [3, 0]
    );
}

#[tokio::test]
async fn a_data_pointer_that_finds_nothing_is_a_warning() {
    let fixture = fixture(&[
        ("http.request.parameters", "skip=0"),
        ("http.response.data.json.pointer", "/item"),
    ])
    .await;
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    let task =
        HttpSource.start(&fixture.properties(), &SourceOffsets::new(), context.clone()).await;
    assert!(task.expect("valid settings").poll().await.expect("a response").records.is_empty());
    assert!(context.report().warnings[0].contains("nothing at /item"));
}

/// Reads each of `pages` from a mock HTTP server with a new source task. Each character of a page
/// is the id of one record, and all records have the same timestamp. Returns the produced ids and
/// the warnings.
async fn read_pages(mode: &str, stored: Fields, pages: &[&str]) -> Result<(String, Vec<String>)> {
    let server = TestServer::start(String::new(), |page, _| {
        Reply::new(200, json!(Vec::from_iter(page.chars().map(|id| json!({"id": id, "time": 1})))))
    })
    .await;
    let settings = [
        (URL, server.url()),
        ("topic.name.pattern", "t"),
        ("entity.names", "items"),
        ("http.request.parameters", "from=${offset}"),
        ("http.offset.mode", mode),
        ("http.offset.json.pointer", "/time"),
        ("http.next.page.json.pointer", "/next"),
        ("http.key.json.pointer", "/id"),
    ];
    let properties = settings.map(|(name, value)| (name.into(), value.into())).into();
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    let mut offsets = SourceOffsets::new();
    offsets.set(partition("items"), stored);
    let mut ids = String::new();
    for page in pages {
        *server.state() = (*page).to_owned();
        let batch = HttpSource.start(&properties, &offsets, context.clone()).await?.poll().await?;
        ids.extend(batch.records.iter().map(|record| record.key.value.to_string()));
        offsets.merge(batch.offsets);
    }
    Ok((ids, context.report().warnings))
}

#[tokio::test]
async fn the_records_of_a_changing_page_are_identified_also_after_an_offset_without_hashes()
-> Result<()> {
    for mode in ["CURSOR_PAGINATION", "CHAINING"] {
        let stored = Fields::new().with("offset", "1").with("skipped", 1);
        assert_eq!(
            read_pages(mode, stored, &["bdf", "dfg", "", "adfg", "adfgg"]).await?.0,
            "dfgag",
            "{mode}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_page_that_is_too_large_for_hashes_may_only_grow_at_its_end() -> Result<()> {
    let large = "a".repeat(super::seen::MAX_HASHES + 1);
    for mode in ["CURSOR_PAGINATION", "CHAINING"] {
        let read = async |page: String| {
            read_pages(mode, Fields::new().with("offset", "1"), &[&large, &page]).await
        };
        assert_eq!(read(format!("{large}b")).await?, (format!("{large}b"), Vec::new()), "{mode}");

        let error = read(format!("b{large}")).await.expect_err("the new record is not found");
        assert!(error.message().contains("no longer begins with them"), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn stored_hashes_stay_valid_and_a_page_of_equal_offsets_is_a_warning() -> Result<()> {
    let stored =
        Fields::new().with("offset", "1").with("skipped", 1).with("hashes", "3a30ffe6a0592368");
    let (ids, warnings) = read_pages("CHAINING", stored, &["abc", "abc"]).await?;
    assert_eq!(ids, "ac");
    assert!(
        warnings.concat().starts_with("All 3 records of a response have the offset 1."),
        "{warnings:?}"
    );
    Ok(())
}

#[test]
fn a_record_with_a_key_is_not_repeated_when_another_field_changes() {
    let seen = seen::SeenRecords::of(&[r#"{"id":1,"age":1}"#], Some("/id"));
    let page = [r#"{"id":2,"age":0}"#, r#"{"id":1,"age":2}"#];
    assert_eq!(seen.unseen(&page, Some("/id")), [page[0]]);
}

#[tokio::test]
async fn a_change_of_a_repeated_key_is_counted_once_or_written_as_a_setting_says() -> Result<()> {
    let cases = ["CURSOR_PAGINATION", "CHAINING"].map(|it| [(it, false, 1, 2), (it, true, 3, 0)]);
    for (mode, writes_changes, written, skipped) in cases.concat() {
        let server = TestServer::start(0, |price, _| {
            Reply::new(200, json!([{"id": "a", "time": 1, "price": price}]))
        })
        .await;
        let settings = [
            (URL, server.url()),
            ("topic.name.pattern", "t"),
            ("http.request.parameters", "from=${offset}"),
            ("http.offset.mode", mode),
            ("http.initial.offset", "0"),
            ("http.offset.json.pointer", "/time"),
            ("http.next.page.json.pointer", "/next"),
            ("http.key.json.pointer", "/id"),
            ("http.key.changes.enable", if writes_changes { "true" } else { "false" }),
        ];
        let mut properties =
            Properties::from(settings.map(|(name, value)| (name.into(), value.into())));
        let context = Context::new("test", 0, FileAccess::Unrestricted);

        let mut offsets = SourceOffsets::new();
        let mut records = 0;
        for price in [5, 5, 6, 6, 7] {
            *server.state() = price;
            let mut task = HttpSource.start(&properties, &offsets, context.clone()).await?;
            let batch = task.poll().await?;
            records += batch.records.len();
            offsets.merge(batch.offsets);
        }

        let report = context.report();
        let counted = report.gauges.get("skipped_changes").copied().unwrap_or(0);
        assert_eq!((records, counted), (written, skipped), "{mode}");

        // Without the setting, the task stops at the next change.
        properties.remove("http.key.changes.enable");
        let mut offsets = SourceOffsets::new();
        for (price, stops) in [(5, false), (5, false), (6, true)] {
            *server.state() = price;
            let mut task = HttpSource.start(&properties, &offsets, context.clone()).await?;
            match task.poll().await {
                Ok(batch) if !stops => offsets.merge(batch.offsets),
                Err(error) if stops && !error.is_retriable() => {
                    assert!(error.message().contains("http.key.changes.enable"), "{error}");
                }
                outcome => panic!("{mode} at {price}: {outcome:?}"),
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_number_is_rounded_only_if_a_setting_accepts_that() -> Result<()> {
    let server = TestServer::start((), |(), _| Reply::new(200, json!([u64::MAX]))).await;
    for setting in [None, Some(("headwater.round.numbers", "true"))] {
        let given = [(URL, server.url()), ("topic.name.pattern", "t")].into_iter().chain(setting);
        let properties = given.map(|(name, value)| (name.into(), value.into())).collect();
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let mut task = HttpSource.start(&properties, &SourceOffsets::new(), context).await?;

        match task.poll().await {
            Ok(batch) => assert!(setting.is_some() && batch.records.len() == 1),
            Err(error) => {
                assert!(setting.is_none() && error.message().contains("headwater.round.numbers"));
                assert!(!error.is_retriable());
            }
        }
    }
    Ok(())
}

#[test]
fn an_opaque_cursor_is_not_logged() {
    let cursor = Mode::Cursor("/next".into());
    let chaining = Mode::Chaining("/id".into());
    for (mode, offset, logged) in [
        (&cursor, "/items?token=secret", "[hidden]"),
        (&cursor, "12", "12"),
        (&cursor, "", ""),
        (&chaining, "order-7", "order-7"),
        (&chaining, "token", "[initial]"),
    ] {
        assert_eq!(Position::at(offset.to_owned()).loggable_offset(mode, "token"), logged);
    }
}
