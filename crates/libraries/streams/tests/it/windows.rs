//! Tests what an application does with closed and expired windows.

use std::collections::BTreeMap;

use headwater_base::AclOperation::{self, All, AlterConfigs, Delete};
use headwater_client::admin::OffsetSpec;
use headwater_client::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_client::{Record, Target};
use headwater_streams::prelude::*;

use crate::support::*;

const DAY_MS: i64 = 86_400_000;

#[tokio::test]
async fn a_changelog_is_purged_by_stream_time_and_late_records_are_counted() {
    let app = Builder::new("app");
    let store = Materialized::new("daily").retention(days(3));
    app.stream(&text_topic("lines"))
        .group_by_key()
        .windowed_by(TimeWindows::tumbling(days(1)).grace(days(0)))
        .count(store);

    let cluster = Cluster::start(&[("lines", 1)]);
    let on_day = |day: i64| Record::new("lines", "").with_key("a").with_timestamp(day * DAY_MS);
    cluster.write((0..20).chain([0]).map(on_day)).await;
    let application = cluster.application(app.build().unwrap());
    let running = application.set("repartition.purge.interval.ms", 100).start().await.unwrap();
    eventually(1, async || running.metrics().late_records).await;

    // A cached store keeps two more segments, from day 12 on, and its changelog one more day.
    let first_day = async || {
        let asked = vec![(partition("app-daily-changelog", 0), OffsetSpec::Earliest)];
        let listed = cluster.admin().list_offsets(asked).await;
        listed.unwrap()[0].1.as_ref().unwrap().offset
    };
    eventually(11, first_day).await;
}

/// Counts the records of `lines` for each key and day.
fn daily_count() -> Topology {
    let app = Builder::new("app");
    let lines = app.stream(&text_topic("lines")).group_by_key();
    lines
        .windowed_by(TimeWindows::tumbling(days(1)))
        .count("daily")
        .to_stream()
        .map(|_, count| (String::new(), count.to_string()))
        .to(&text_topic("counts"));
    app.build().unwrap()
}

fn old_line() -> [Record; 1] {
    [Record::new("lines", "").with_key("a").with_timestamp(DAY_MS)]
}

async fn retention_ms(cluster: &Cluster, topic: &str) -> Option<i64> {
    let settings = cluster.admin().topic_config(topic).await.ok()?;
    settings.into_iter().find(|it| it.name == "retention.ms")?.value?.parse().ok()
}

#[tokio::test]
async fn the_state_of_a_backfill_outlasts_the_brokers_retention() {
    let checks = [("log.retention.check.interval.ms", "50"), ("log.initial.task.delay.ms", "0")];
    let cluster = Cluster::with_settings(&[("lines", 1), ("counts", 1), ("clock", 1)], &checks);
    cluster.write(old_line()).await;
    let running = cluster.application(daily_count()).start().await.unwrap();
    eventually(1, async || cluster.committed("lines").await).await;
    running.close().await.unwrap();

    // Two records that expire one after the other show that retention has visited every log.
    let admin = cluster.admin();
    admin.set_topic_config("clock", &[("retention.ms", Some("1"))]).await.unwrap();
    for end in 1..=2 {
        cluster.write([Record::new("clock", "").with_timestamp(DAY_MS)]).await;
        let asked = vec![(partition("clock", 0), OffsetSpec::Earliest)];
        let start = async || admin.list_offsets(asked.clone()).await.unwrap().remove(0).1.unwrap();
        eventually(end, async || start().await.offset).await;
    }

    cluster.write(old_line()).await;
    let elsewhere = headwater_testkit::TempDir::new("streams");
    let _running = cluster.application(daily_count()).state_dir(&elsewhere).start().await.unwrap();
    assert_eq!(text(&cluster.read("counts", 2).await[1].value), "2");
}

#[tokio::test]
async fn an_application_with_a_limited_changelog_removes_the_limit_beside_its_earlier_instance() {
    const CHANGELOG: &str = "app-daily-changelog";

    let cluster = Cluster::start(&[("lines", 2), ("counts", 1)]);
    cluster.write(old_line()).await;
    let earlier = cluster.application(daily_count()).set("changelog.purge.enable", false);
    let _earlier = earlier.start().await.unwrap();
    eventually(1, async || cluster.committed("lines").await).await;
    assert_eq!(retention_ms(&cluster, CHANGELOG).await, Some(2 * DAY_MS));

    let _running = cluster.application(daily_count()).start().await.unwrap();
    eventually(Some(-1), async || retention_ms(&cluster, CHANGELOG).await).await;
}

#[tokio::test]
async fn an_application_that_may_not_remove_the_limit_fails_only_at_old_input() {
    let acls = [
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("allow.everyone.if.no.acl.found", "true"),
    ];
    for (denied, is_old) in [(AlterConfigs, false), (AlterConfigs, true), (Delete, true)] {
        let cluster = Cluster::with_settings(&[("lines", 1), ("counts", 1)], &acls);
        let acl = |operation: AclOperation, permission_type| AclCreation {
            resource_type: 2,
            resource_name: "app-daily-changelog".to_owned(),
            resource_pattern_type: 3,
            principal: "User:*".to_owned(),
            host: "*".to_owned(),
            operation: operation.code(),
            permission_type,
        };
        let request = CreateAclsRequest { creations: vec![acl(All, 3), acl(denied, 2)] };
        let admin = cluster.admin();
        let created = admin.run(async move |it| it.call(&Target::Any, &request).await);
        assert!(created.await.unwrap().unwrap().results.iter().all(|it| it.error_code == 0));

        let new_line = [Record::new("lines", "").with_key("a")];
        cluster.write(if is_old { old_line() } else { new_line }).await;
        let mut application = cluster.application(daily_count());
        if is_old {
            let running = application.start().await.unwrap();
            let error = within_limit(running.until_stopped()).await.unwrap_err();
            assert!(error.to_string().contains("changelog.purge.enable=false"), "{error}");
            assert_eq!(cluster.committed("lines").await, 0);
            application = cluster.application(daily_count()).set("changelog.purge.enable", false);
        }
        let _running = application.start().await.unwrap();
        eventually(1, async || cluster.committed("lines").await).await;
    }
}

#[tokio::test]
async fn a_repartitioned_backlog_is_counted_in_full_without_any_setting() {
    const PARTITIONS: i32 = 4;
    const SECONDS: i64 = 1_500;

    let app = Builder::new("app");
    app.stream(&text_topic("lines"))
        .group_by("by-word", Text, |_, word| word.clone())
        .windowed_by(TimeWindows::tumbling(seconds(100)))
        .count("words")
        .to_stream()
        .map(|key, count| (key.unwrap().window.start.to_string(), count.to_string()))
        .to(&text_topic("counts"));
    let cluster = Cluster::start(&[("lines", PARTITIONS), ("counts", 1)]);
    let line = |partition, second: i64| {
        Record::new("lines", "word").with_partition(partition).with_timestamp(second * 1_000)
    };
    cluster.write((0..PARTITIONS).flat_map(|it| (0..SECONDS).map(move |at| line(it, at)))).await;

    let running = cluster.application(app.build().unwrap()).start().await.unwrap();
    let records = i64::from(PARTITIONS) * SECONDS;
    eventually(records * 2, async || running.metrics().processed_records.cast_signed()).await;
    assert_eq!(running.metrics().late_records, 0);

    // The number of results depends on how many commits the backlog has taken.
    let (mut results, mut total) = (Vec::new(), 0);
    while total < records {
        results = cluster.read("counts", results.len() + 1).await;
        let counts =
            results.iter().map(|it| (text(&it.key), text(&it.value).parse::<i64>().unwrap()));
        total = BTreeMap::from_iter(counts).values().sum();
    }
    assert_eq!(total, records);
    assert!(results.iter().all(|it| it.headers.is_empty()));
}
