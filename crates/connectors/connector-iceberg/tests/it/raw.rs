//! The fast path from the bytes of a JSON stream, which must write what the general one writes.

use headwater_connect_data::{Properties, Record, Schema, SchemaBuilder, SchemaType, converters};
use headwater_connector_api::provisioning::{Column, properties};
use headwater_connector_api::{
    Connector, Durable, Flush, Partition, PutContext, RawRecord, SinkRecord, SinkTask,
};
use headwater_connector_iceberg::IcebergSink;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::metrics::Range;
use headwater_testkit::{Random, seeds};

use crate::{Lake, STREAM};

/// Each column with values that it can hold, among which are the limits of the fast conversions.
#[rustfmt::skip]
const MEMBERS: [(&str, &[&str]); 8] = [
    ("small", &["0", "-0", "17", "-2147483648", "2147483647", "1.0", "1e2", r#""12""#]),
    ("a_large_number", &["-5", "999999999999999999", "-99999999999999999", "9223372036854775807"]),
    ("real", &["0", "-0", "-0.0", "0.1", "-2.50", "1.5E-1", "0.12345678901234567890", r#""NaN""#]),
    ("price", &["0", "-0.0", "-1.5", "999999.99", "12", "2.500", "19.990000000000002"]),
    ("label", &[r#""""#, r#""a""#, r#""日本語 and""#, r#""\" \u00e9""#, r#""null""#, "12", "{}"]),
    ("seen", &["0", "1799054100123", r#""2027-01-04T09:15:00.123456789Z""#]),
    ("tags", &["[]", r#"["é", null, "]"]"#]),
    ("undeclared", &["true", r#"{"small": 1}"#, r#""\ud800""#]),
];
const MISFITS: [&str; 7] =
    ["2147483648", "9223372036854775808", "1000000", "0.001", "1e999", "true", r#""\ud800""#];
const ODD_NAMES: [&str; 5] = ["SMALL", "sm\\u0061ll", "id", "schema", ""];
/// No fast path reads an object with this member, which has no column.
const ESCAPED_MEMBER: &[u8] = br#"{"\u007a":0,"#;

fn value(random: &mut Random) -> Option<Vec<u8>> {
    let mut members = Vec::new();
    for (name, values) in MEMBERS {
        let name = if random.one_in(60) { *random.pick(&ODD_NAMES) } else { name };
        let value = match random.below(60) {
            0 => *random.pick(&MISFITS),
            1..6 => "null",
            6..16 => continue,
            _ => *random.pick(values),
        };
        let space = ["", "", " ", "\r\n\t"][random.below(4)];
        let at = if random.one_in(8) { random.below(members.len() + 1) } else { members.len() };
        members.insert(at, format!("{space}\"{name}\"{space}:{space}{value}{space}"));
    }

    let mut bytes = format!("{{{}}}", members.join(",")).into_bytes();
    let at = random.below(bytes.len());
    let damage = *random.pick(b"\"\\{}[],:09+-.e \0\x1f\x80\xc3\xff");
    match random.below(30) {
        0 => _ = bytes.remove(at),
        1 => bytes.insert(at + 1, damage),
        2 => bytes[at] = damage,
        3 => bytes.truncate(at),
        4 => return None,
        _ => {}
    }
    Some(bytes)
}

async fn lake(key_converter: &str, partitioning: &str) -> Lake {
    let of = Schema::optional;
    let price = SchemaBuilder::decimal(2).parameter("connect.decimal.precision", "8");
    let columns = [
        ("id", of(SchemaType::Int64)),
        ("small", of(SchemaType::Int32)),
        ("a_large_number", of(SchemaType::Int64)),
        ("real", of(SchemaType::Float64)),
        ("price", price.optional().build()),
        ("label", of(SchemaType::String)),
        ("seen", SchemaBuilder::timestamp().optional().build()),
        ("tags", SchemaBuilder::array(of(SchemaType::String)).optional().build()),
    ];
    let columns = columns.map(|(name, schema)| Column {
        name: name.to_owned(),
        field: name.to_uppercase(),
        schema,
        is_key: name == "id" && key_converter != "ByteArrayConverter",
    });

    let mut lake = Lake::new(&[STREAM, ("headwater.owner", "0123456789abcdef")]);
    lake.settings.extend(properties([
        ("headwater.table.columns", &*Column::format_list(&columns).expect("columns")),
        ("iceberg.tables.default-partition-by", partitioning),
        ("iceberg.control.commit.interval-ms", "3600000"),
        ("key.converter", key_converter),
        ("value.converter", "StringConverter"),
    ]));
    let provisioner = IcebergSink.provisioner().expect("a provisioner");
    provisioner.prepare(&lake.settings, false, &lake.context).await.expect("a table");
    lake
}

fn partition() -> Partition {
    Partition { topic: "items".into(), index: 0 }
}

/// Converts and puts a record as the worker does. Returns whether it is a bad one.
async fn put(task: &mut dyn SinkTask, key_converter: &str, raw: &RawRecord<'_>) -> bool {
    let read = |class, bytes| {
        let converter = converters::find(class).expect("a class").create(&Properties::new());
        converter.expect("a converter").deserialize(bytes)
    };
    let (Ok(key), Ok(value)) = (read(key_converter, raw.key), read("StringConverter", raw.value))
    else {
        return true;
    };

    let record = Record { timestamp_ms: raw.timestamp_ms, ..Record::new("items", key, value) };
    let records = [SinkRecord { record, partition: partition(), offset: raw.offset }];
    let put = &mut PutContext::new(true).within_transaction(true);
    task.put(&records, put).await.expect("it is tolerant");
    put.iter().next().is_some()
}

/// The bytes of each data file, after a commit.
async fn files(lake: &Lake, task: &mut dyn SinkTask) -> Vec<Vec<u8>> {
    task.put(&[], &mut PutContext::new(true)).await.expect("a put");
    assert_eq!(task.flush(Flush::Final).await, Ok(Durable::All));

    let directory = std::fs::read_dir(lake.directory.join("lake/shop/items/data"));
    let paths = directory.expect("a commit").map(|entry| entry.expect("an entry").path());
    let mut files = Vec::from_iter(paths.map(|path| std::fs::read(path).expect("a file")));
    files.sort();
    files
}

#[tokio::test]
async fn both_paths_write_the_same_files() {
    for seed in seeds(12) {
        let random = &mut Random::new(seed);
        let key_converter = ["ByteArrayConverter", "LongConverter"][seed as usize % 2];
        let partitioning = ["", "label", "bucket(small,2)"][seed as usize % 3];
        let data = Vec::from_iter((0..300).map(|_| {
            let length = if random.one_in(40) { 7 } else { 8 };
            let key = random.next_u64().to_be_bytes()[..length].to_vec();
            let time_ms = *random.pick(&[Some(1_799_054_100_123), Some(0), None]);
            let time_ms = if random.one_in(80) { Some(i64::MAX) } else { time_ms };
            ((!random.one_in(10)).then_some(key), value(random), time_ms)
        }));
        let records =
            Vec::from_iter(data.iter().zip(0..).map(|((key, value, time_ms), offset)| RawRecord {
                offset,
                timestamp_ms: *time_ms,
                key: key.as_deref(),
                value: value.as_deref(),
            }));

        let lakes =
            [lake(key_converter, partitioning).await, lake(key_converter, partitioning).await];
        let mut fast = lakes[0].start().await.expect("a task");
        let mut general = lakes[1].start().await.expect("a task");
        let (mut rest, mut count) = (&records[..], 0);
        while !rest.is_empty() {
            let (taken, others) = rest.split_at(fast.put_raw(&partition(), rest));
            assert!(taken.is_empty() || fast.has_postponed_writes());
            for record in taken {
                let json = record.value.expect("a value").trim_ascii_start();
                let escaped = [ESCAPED_MEMBER, &json[1..]].concat();
                let record = RawRecord { value: Some(&escaped), ..*record };
                let is_bad = put(&mut *general, key_converter, &record).await;
                assert!(!is_bad, "seed {seed}: {}", json.escape_ascii());
            }

            (rest, count) = (others, count + taken.len());
            if let Some(record) = rest.split_off_first() {
                let is_bad = put(&mut *fast, key_converter, record).await;
                assert_eq!(is_bad, put(&mut *general, key_converter, record).await, "seed {seed}");
            }
        }

        assert!((150..300).contains(&count), "seed {seed}: {count} records took the fast path");
        let written = files(&lakes[0], &mut *fast).await;
        assert!(written == files(&lakes[1], &mut *general).await, "seed {seed}");
    }
}

#[test]
fn a_borrowed_text_has_the_bounds_of_a_copied_one() {
    for seed in seeds(50) {
        let random = &mut Random::new(seed);
        let (mut borrowed, mut copied) = (Range::default(), Range::default());
        for text in (0..5).map(|_| *random.pick(&["", "a", "ab", "b", "é"])) {
            borrowed.add_text(text);
            copied.add(&Datum::Text(text.into()));
        }
        assert_eq!(format!("{borrowed:?}"), format!("{copied:?}"), "seed {seed}");
    }
}

#[tokio::test]
async fn records_that_the_table_has_are_not_appended_again() {
    let lake = lake("ByteArrayConverter", "").await;
    let value = Some(&br#"{"small": 1}"#[..]);
    let records =
        [0, 1, 2].map(|offset| RawRecord { offset, timestamp_ms: None, key: None, value });

    let mut task = lake.start().await.expect("a task");
    assert!(task.reads_raw_records());
    assert_eq!(task.put_raw(&partition(), &records[..2]), 2);
    files(&lake, &mut *task).await;

    let mut task = lake.start().await.expect("a task");
    assert_eq!(task.put_raw(&partition(), &records[1..]), 0);
    assert_eq!(task.put_raw(&partition(), &records[2..]), 1);
    files(&lake, &mut *task).await;
    assert_eq!(lake.total("shop.items", "records"), 3);
}
