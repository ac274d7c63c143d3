//! Tests the S3 sink's object key layout, upload options and configuration errors.

use headwater_connect_data::{ErrorKind, Record, SchemaAndValue, Value};
use headwater_connector_api::Connector;
use headwater_connector_s3::S3Sink;

use crate::mock::Mock;
use crate::{BY_GROUP, PARQUET, Settings, consumed, context, grouped, items};

const TIME_BASED: (&str, &str) =
    ("partitioner.class", "io.confluent.connect.storage.partitioner.TimeBasedPartitioner");
const HOURLY: (&str, &str) =
    ("partitioner.class", "io.confluent.connect.storage.partitioner.HourlyPartitioner");

#[tokio::test]
async fn keys_have_confluents_layout() {
    let mock = Mock::start().await;
    // This timestamp of 2024 falls in the first week of 2025, and on the next day in Tokyo's time
    // zone.
    let mut record = grouped(0, "2024-12-30T22:40:00Z");
    record.timestamp_ms = Some(1_735_598_400_000);

    let quarters =
        [TIME_BASED, ("path.format", "'Y'=YYYY/MM-dd/HHmm/"), ("partition.duration.ms", "900000")];
    let by_field =
        [&quarters[..], &[("timestamp.extractor", "RecordField"), ("timestamp.field", "group")]]
            .concat();
    let cases: [(Settings<'_>, &str); 4] = [
        (&[], "topics/orders/partition=0/orders+0+0000000007.json"),
        (
            &[
                ("topics.dir", " "),
                ("file.delim", "_"),
                ("filename.offset.zero.pad.width", "2"),
                ("s3.compression.type", "gzip"),
            ],
            "orders/partition=0/orders_0_07.json.gz",
        ),
        (
            &[HOURLY, ("timestamp.extractor", "Record"), ("timezone", "Asia/Tokyo")],
            "topics/orders/year=2024/month=12/day=31/hour=07/orders+0+0000000007.json",
        ),
        (&by_field, "topics/orders/Y=2024/12-30/2230/orders+0+0000000007.json"),
    ];

    for (settings, expected) in cases {
        mock.state().objects.clear();
        assert_eq!(mock.write(settings, &consumed(7, [record.clone()])).await.unwrap(), []);
        assert_eq!(mock.files(), [expected]);
    }
}

#[tokio::test]
async fn record_text_stays_one_segment_of_a_key() {
    let mock = Mock::start().await;
    let groups = [
        "../../x".into(),
        "a=b%2F\n?#".into(),
        "Zürich +".into(),
        "SlowDown".into(),
        Value::Null,
        "x".repeat(300).into(),
    ];
    let mut records: Vec<_> =
        groups.into_iter().zip(0..).map(|(group, id)| grouped(id, group)).collect();
    records.push(headwater_connect_data::Record { topic: "..".into(), ..grouped(6, "") });
    let bad = mock.write(BY_GROUP, &consumed(0, records)).await.unwrap();
    assert!(matches!(&bad[..], [(5, message)] if message.contains("255")), "{bad:?}");
    let directories = Vec::from_iter(
        mock.files().into_iter().map(|key| key.rsplit_once('/').unwrap().0.to_owned()),
    );
    let expected = [
        "topics/%2E%2E/group=",
        "topics/orders/group=..%2F..%2Fx",
        "topics/orders/group=SlowDown",
        "topics/orders/group=Zürich +",
        "topics/orders/group=__HIVE_DEFAULT_PARTITION__",
        "topics/orders/group=a%3Db%252F%0A%3F%23",
    ];
    assert_eq!(directories, expected);
    assert_eq!(mock.restored_ids().await, [0, 1, 2, 3, 4, 6]);
}

#[tokio::test]
async fn uploads_have_the_encryption_and_the_tags() {
    let mock = Mock::start().await;
    let settings = [
        ("s3.ssea.name", "aws:kms"),
        ("s3.sse.kms.key.id", "my-key"),
        ("s3.object.tagging", "true"),
        ("s3.object.tagging.key.value.pairs", "team:a"),
    ];
    mock.write(&settings, &items(3..5)).await.unwrap();
    let headers = mock.state().upload_headers.remove(0);
    assert_eq!(headers["x-amz-server-side-encryption-aws-kms-key-id"], "my-key");
    assert_eq!(headers["x-amz-tagging"], "startOffset=3&endOffset=4&recordCount=2&team=a");
}

#[tokio::test]
async fn wrong_settings_are_named() {
    let mock = Mock::start().await;
    let pattern = |text| [TIME_BASED, ("path.format", text), ("partition.duration.ms", "1")];
    let cases: [(Settings<'_>, &str); 7] = [
        (&[("schema.compatibility", "BACKWARD")], "schema.compatibility"),
        (&[("s3.acl.canned", "private")], "s3.acl.canned"),
        (&[("behavior.on.null.values", "write")], "behavior.on.null.values"),
        (&[("aws.secret.access.key", "")], "aws.access.key.id"),
        (&[TIME_BASED], "path.format"),
        (&pattern("year=YYYY"), "path.format"),
        (&pattern("YYYY//MM"), "path.format"),
    ];
    for (settings, expected) in cases {
        let properties = mock.properties(settings);
        let refused =
            S3Sink.config_def().validate(&properties).into_iter().map(|problem| problem.name);
        let names: Vec<_> = refused
            .chain(S3Sink.validate(&properties, &context()).into_iter().map(|it| it.setting))
            .collect();
        assert_eq!(names, [expected]);
    }
    let error = mock.write(&[("s3.bucket.name", "other")], &[]).await.unwrap_err();
    assert!(
        error.kind() == ErrorKind::Fatal && error.message().contains("NoSuchBucket"),
        "{error}"
    );
    let bad = mock.write(&[("format.class", PARQUET)], &items(0..1)).await.unwrap();
    assert!(bad[0].1.starts_with("Parquet needs a schema"), "{bad:?}");
}

#[tokio::test]
async fn a_time_zone_may_be_an_offset_and_milliseconds_may_be_text() {
    let mock = Mock::start().await;
    let settings = [
        ("partitioner.class", "io.confluent.connect.storage.partitioner.HourlyPartitioner"),
        ("timezone", "+08:00"),
        ("timestamp.extractor", "RecordField"),
        ("timestamp.field", "group"),
    ];
    mock.write(&settings, &consumed(0, [grouped(0, "1700000000000")])).await.unwrap();
    assert_eq!(
        mock.files(),
        ["topics/orders/year=2023/month=11/day=15/hour=06/orders+0+0000000000.json"]
    );
}

#[tokio::test]
async fn a_record_with_a_key_needs_a_choice() {
    let mock = Mock::start().await;
    let keyed = Record { key: SchemaAndValue::string("k"), ..grouped(1, 1) };
    let setting = "store.kafka.keys";
    for (given, expected) in [(&[][..], Some(setting)), (&[(setting, "false")], None)] {
        let task = mock.sink(given).await;
        let choice = |record: &Record| task.required_choice(record, false).map(|it| it.setting);
        assert_eq!([choice(&keyed), choice(&grouped(1, 1))], [expected, None]);
    }
}

#[tokio::test]
async fn a_record_with_a_header_needs_a_choice() {
    let mock = Mock::start().await;
    let with = |name| {
        let headers = vec![headwater_connect_data::Header::new(name, SchemaAndValue::string("7"))];
        Record { headers, ..grouped(1, 1) }
    };
    let setting = "store.kafka.headers";
    for (given, expected) in [(&[][..], Some(setting)), (&[(setting, "false")], None)] {
        let task = mock.sink(given).await;
        let choice = |name| task.required_choice(&with(name), false).map(|it| it.setting);
        assert_eq!(["trace", "__debezium.context.runId"].map(choice), [expected, None]);
    }
}
