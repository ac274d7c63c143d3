//! Tests of the console's record browser: paging in both directions, searches, offset gaps,
//! transactions and live tailing.

use std::io::BufRead as _;

use headwater_client::Record;
use headwater_client::shared::{Codec, SharedProducer};
use headwater_test_broker::TestBroker;
use headwater_testkit::wait_for;
use headwater_testkit::{Random, seeds};
use serde_json::{Value, json};

use crate::support::{World, block_on, encoded, now_ms, number};

/// The topic has 64 partitions, which limits each read to 256 KiB. The test records therefore take
/// many reads, and some are larger than one read.
#[test]
fn pages_in_either_direction_have_every_record_once_in_the_order_of_time() {
    for seed in seeds(2) {
        let world = World::new(TestBroker::builder().topic("t", 64), &[]);
        let mut random = Random::new(seed);

        let mut expected = Vec::new();
        let mut next = [0; 3];
        let base = now_ms() - 10_000;
        for codec in [Codec::None, Codec::Zstd, Codec::Lz4] {
            let record = |_| {
                let partition = random.below(3);
                let size = if random.one_in(60) { 300_000 } else { random.below(1_500) };
                expected.push((partition as i64, next[partition]));
                next[partition] += 1;
                Record::new("t", vec![b'x'; size])
                    .with_partition(partition as i32)
                    .with_timestamp(base + expected.len() as i64)
            };
            world.produce_with(codec, (0..300).map(record).collect::<Vec<_>>());
        }

        let limit = 100 + random.below(400);
        assert_eq!(
            world.scan_all("t", "oldest", &format!("limit={limit}")).positions(),
            expected,
            "seed {seed}"
        );

        let from_time = world.scan("t", &format!("start=time:{}&limit=3", base + 401));
        assert_eq!(from_time.positions(), expected[400..403]);
        let before = format!(
            "start=cursor:{}&direction=backward&limit=2",
            from_time.0[0]["cursor"].as_str().unwrap()
        );
        assert_eq!(world.scan("t", &before).positions(), [expected[399], expected[398]]);

        let range = world.scan("t", &format!("start=oldest&from={}&to={}", base + 11, base + 21));
        assert_eq!(
            (range.positions(), &range.0[0]["total"]),
            (expected[10..20].to_vec(), &json!(10))
        );
        assert_eq!(
            world.scan("t", "start=offset:7&partitions=2&limit=2").positions(),
            [(2, 7), (2, 8)]
        );

        let timeline = world.get("/topics/t/timeline?buckets=9").ok();
        assert_eq!(timeline, json!({"from": base + 1, "bucket_ms": 100, "counts": vec![100; 9]}));

        expected.reverse();
        let backward = world.scan_all("t", "newest", &format!("direction=backward&limit={limit}"));
        assert_eq!(backward.positions(), expected, "seed {seed}");
        assert!(
            backward.of_type("gap").is_empty()
                && backward.0.iter().all(|event| event.to_string().len() < 2_500)
        );
    }
}

#[test]
fn filters_find_words_keys_and_expressions() {
    let world = World::new(TestBroker::builder().topic("t", 12), &[]);
    let flight = |n: i64| {
        json!({"id": 9_007_199_254_740_990 + n, "to": if n == 7 { "Köln" } else { "Rome" }})
            .to_string()
    };
    world.produce((0..40).map(|n| {
        Record::new("t", flight(n))
            .with_key(format!("k{}", n % 10))
            .with_header("n", format!("h{n}."))
    }));
    // The partition that librdkafka's CRC-32 partitioner chooses for the key "123456789".
    let by_crc = (0xCBF4_3926_u32 % 12) as i32;
    world.produce([
        Record::new("t", "a").with_key("123456789").with_partition(by_crc),
        Record::new("t", "b").with_key(42_i64.to_be_bytes()),
    ]);
    let search = |text: &str| world.scan("t", &format!("filter={}", encoded(text)));
    for (text, count) in [
        ("KÖLN", 1),
        ("rome h12.", 1),
        ("key:k3", 4),
        ("key:123456789", 1),
        ("key:42", 1),
        ("value.gate == 1", 0),
    ] {
        assert_eq!(search(text).offsets().len(), count, "{text}");
    }
    let exact = search("value.id == 9007199254740993 && headers.n == 'h3.'");
    assert_eq!(
        exact.of_type("row")[0]["value"]["fields"][0],
        json!({"path": ["id"], "kind": "number", "text": "9007199254740993"})
    );
    assert_eq!(exact.end()["progress"]["scanned"], 42);

    let by_hash = || world.scan("t", "filter=key:k3&all_partitions=false");
    let narrowed = by_hash().0[0]["key_partitions"].clone();
    let elsewhere = (0..12).find(|it| !narrowed.as_array().unwrap().contains(&json!(it))).unwrap();
    world.produce([Record::new("t", "stray").with_key("k3").with_partition(elsewhere)]);
    assert_eq!((by_hash().offsets().len(), search("key:k3").offsets().len()), (4, 5));

    let (partition, offset) = exact.positions()[0];
    let history = world.get(&format!("/topics/t/records/{partition}/{offset}/history")).ok();
    let versions: Vec<_> = history["versions"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["value"]["text"].clone())
        .collect();
    assert_eq!(
        (versions, &history["complete"]),
        ([33, 23, 13, 3].map(|n| json!(flight(n))).to_vec(), &json!(true))
    );
    let refusal = world
        .get(&format!("/filter?text={}", encoded("key == '😀' || delay > 1")))
        .error(400, "value.delay");
    assert_eq!(refusal["span"], json!({"start": 15, "end": 20}));
}

#[test]
fn a_compacted_topic_shows_its_gaps_and_its_latest_values() {
    let world = World::new(TestBroker::builder().set("log.cleaner.backoff.ms", "100"), &[]);
    let settings = json!({
        "cleanup.policy": "compact",
        "segment.ms": "1000",
        "min.cleanable.dirty.ratio": "0.001"
    });
    world.send("POST /topics", json!({"name": "t", "partitions": 64, "settings": settings})).ok();

    let old = now_ms() - 3_600_000;
    let record = |key: &str, size: usize| {
        Record::new("t", vec![b'v'; size]).with_key(key).with_partition(0).with_timestamp(old)
    };

    // Write more than two chunks of records just before the compaction gap, so that a backward scan
    // must shrink its fetch window after crossing the gap.
    world.produce(
        (0..800)
            .map(|n| record(&format!("k{n}"), 2_000))
            .chain((0..5_000).map(|_| record("busy", 1))),
    );
    let now = |record: Record| record.with_timestamp(now_ms());
    world.produce([now(record("k0", 3))]);
    wait_for("the log is compacted", || {
        (world.scan("t", "start=offset:800&limit=1").offsets() == [5_799]).then_some(())
    });
    world.produce([now(record("k1", 3)), Record { value: None, ..now(record("k2", 0)) }]);

    let expected: Vec<i64> = (0..800).chain(5_799..5_803).collect();
    let forward = world.scan_all("t", "oldest", "limit=500");
    let mut backward = world.scan_all("t", "newest", "direction=backward&limit=500");
    backward.0.reverse();
    for page in [forward, backward] {
        assert_eq!(page.offsets(), expected);
        assert_eq!(
            page.of_type("gap"),
            [&json!({"type": "gap", "partition": 0, "first_offset": "800", "count": 4_999})]
        );
    }

    let latest =
        world.scan_all("t", "newest", "direction=backward&latest=true&limit=300").offsets();
    assert_eq!(latest, [5_801, 5_800, 5_799].into_iter().chain((3..800).rev()).collect::<Vec<_>>());

    world.get("/topics/t/records/0/900").error(404, "compacted");
    world.send("POST /topics/t/empty", json!({})).error(400, "cleanup.policy");
}

#[test]
fn aborted_and_open_transactions_are_shown_only_on_request() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    block_on(async {
        let mut producer = SharedProducer::builder(world.broker.bootstrap_servers())
            .build_transactional("tx/1")
            .await
            .unwrap();
        for commits in [true, false, true] {
            let transaction = producer.begin().await.unwrap();
            transaction.send(Record::new("t", "a")).await.unwrap();
            if commits { transaction.commit().await } else { transaction.abort().await }.unwrap();
        }
        let open = producer.begin().await.unwrap();
        open.send(Record::new("t", "a")).await.unwrap();

        let committed = world.scan("t", "");
        assert_eq!((committed.offsets(), committed.of_type("gap").len()), (vec![4, 0], 0));
        let all = world.scan("t", "start=oldest&uncommitted=true");
        let outcomes: Vec<_> =
            all.of_type("row").iter().map(|row| row["transaction"].clone()).collect();
        assert_eq!(outcomes, ["committed", "aborted", "committed", "open"]);
        assert_eq!(world.get("/topics/t/records/0/2").ok()["transaction"], "aborted");
        world.get("/topics/t/records/0/1").error(404, "marker");
        let producers = world.get("/topics/t/producers").ok();
        assert_eq!(
            (
                &producers[0]["transactional_id"],
                &producers[0]["open_transactions"][0]["start_offset"]
            ),
            (&json!("tx/1"), &json!("6"))
        );
        assert_eq!(
            world.get("/transactions").ok()[0]["partitions"],
            json!([{"topic": "t", "partition": 0}])
        );

        let mut seen = world.get("/transactions").ok()[0].take();
        world.send("POST /transactions/abort", seen.clone()).ok();
        world.send("POST /transactions/abort", seen.clone()).error(409, "already aborted");
        seen["transactional_id"] = "other".into();
        world.send("POST /transactions/abort", seen).error(404, "TRANSACTIONAL_ID_NOT_FOUND");
        wait_for("it is aborted", || {
            (world.get("/topics/t/records/0/6").ok()["transaction"] == "aborted").then_some(())
        });
        assert!(open.commit().await.is_err());
    });
}

#[test]
fn an_abort_applies_only_to_the_transaction_that_was_seen() {
    for version in [2, 1] {
        let world = World::new(TestBroker::builder().topic("t", 1), &[]);
        set_transaction_version(&world, version);
        let list = || world.get("/transactions").ok()[0].take();
        let abort = |seen: &Value| world.send("POST /transactions/abort", seen.clone());

        block_on(async {
            let builder = SharedProducer::builder(world.broker.bootstrap_servers());
            let mut producer = builder.build_transactional("tx").await.unwrap();
            let first = producer.begin().await.unwrap();
            first.send(Record::new("t", "a")).await.unwrap();
            let seen = list();
            first.commit().await.unwrap();
            abort(&seen).error(409, "has committed meanwhile");

            let second = producer.begin().await.unwrap();
            second.send(Record::new("t", "b")).await.unwrap();
            abort(&seen).error(409, "Nothing was aborted");
            second.commit().await.unwrap();

            let third = producer.begin().await.unwrap();
            third.send(Record::new("t", "c")).await.unwrap();
            abort(&list()).ok();
            assert!(third.commit().await.is_err());
        });
        wait_for("it is aborted", || (list()["state"] == "CompleteAbort").then_some(()));
        assert_eq!(world.scan("t", "").offsets(), [2, 0]);
    }
}

fn set_transaction_version(world: &World, level: i16) {
    use headwater_client::messages::update_features_request::{
        FeatureUpdateKey, UpdateFeaturesRequest,
    };
    use headwater_client::{Admin, Target};

    const FEATURE: &str = "transaction.version";
    const SAFE_DOWNGRADE: i8 = 2;
    let admin = || {
        headwater_client::shared::SharedAdmin::builder(world.broker.bootstrap_servers())
            .build()
            .unwrap()
    };
    let update = FeatureUpdateKey {
        feature: FEATURE.to_owned(),
        max_version_level: level,
        upgrade_type: SAFE_DOWNGRADE,
        ..Default::default()
    };
    let request = UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() };
    let work = async move |admin: &Admin| admin.call(&Target::Any, &request).await;
    assert_eq!(block_on(admin().run(work)).unwrap().unwrap().error_code, 0);

    wait_for("the broker has the level", || {
        let work = async |admin: &Admin| admin.api_versions(&Target::Any).await;
        let features = block_on(admin().run(work)).unwrap().unwrap().finalized_features;
        features.iter().any(|it| it.name == FEATURE && it.max_version_level == level).then_some(())
    });
}

#[test]
fn a_live_tail_accounts_for_every_record() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    world.produce((0..1_000).map(|n| Record::new("t", format!("{n}"))));
    let tail = |query: &str| {
        let lines = world.open(&format!("GET /api/topics/t/tail?{query}"), "", b"").1.lines();
        lines.map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap())
    };
    let (mut live, mut filtered) = (tail(""), tail("filter=wanted"));
    assert_eq!(
        live.next().unwrap(),
        json!({"type": "rows", "rows": [], "skipped": 0, "cursor": "0:1000"})
    );
    world.produce(["other", "wanted"].map(|text| Record::new("t", text)));
    assert_eq!(filtered.find_map(|event| event["rows"].get(0).cloned()).unwrap()["offset"], "1001");
    let rows = live.flat_map(|event| event["rows"].as_array().unwrap().clone());
    assert_eq!(rows.take(2).map(|row| number(&row["offset"])).collect::<Vec<_>>(), [1_000, 1_001]);

    let behind = tail("start=cursor:0:2").next().unwrap();
    let rows = behind["rows"].as_array().unwrap();
    assert!(rows.len() <= 100 && rows.last().unwrap()["offset"] == "1001");
    assert_eq!(behind["skipped"], 1_000 - rows.len());
}
