//! The rarer cases of the everyday tasks. The manual's page of them is a test of the common ones.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader};

use headwater_client::Record;
use headwater_client::config::properties;
use headwater_client::producer::TransactionalProducer;
use headwater_topic_profile::Partitioner;
use serde_json::{Value, json};

use super::{Cluster, Reader};
use crate::membership::{User, ended, succeeded};
use crate::operations::on_terminal;

impl Cluster {
    fn sql(&self, statements: &str) -> String {
        succeeded(self.0.command("sql --format csv").arg(statements).spawn().unwrap())
    }

    /// The partitions of the keys whose last record in that partition has a value.
    fn live_keys(&self, topic: &str) -> BTreeSet<(String, i64)> {
        let mut last = BTreeMap::new();
        for record in self.decoded(topic) {
            let key = record[1].as_str().map_or_else(|| record[1].to_string(), str::to_owned);
            last.insert((key, record[0].as_i64().unwrap()), record[2].is_null());
        }
        last.into_iter().filter(|(_, is_deleted)| !is_deleted).map(|it| it.0).collect()
    }

    fn produce_in_console(&self, topic: &str, key: &str, value: &Value) {
        let record = json!({"key": {"type": "text", "text": key}, "value": value});
        let (is_ok, body) =
            self.http("POST", &format!("/api/topics/{topic}/records"), &record.to_string());
        assert!(is_ok, "{body}");
    }
}

#[test]
fn every_manual_write_follows_the_partitioner_and_a_deletion_reaches_every_partition() {
    let cluster = Cluster::start();
    let crc32 = |key: &str, count| i64::from(Partitioner::Crc32.partition(key.as_bytes(), count));
    cluster.0.ok("topics create t:50 -c cleanup.policy=compact");
    for key in ["a", "b", "c"] {
        cluster.produce(&format!("t --key {key} -p {}", crc32(key, 50)), "{}");
    }

    assert_eq!(cluster.pipe("produce t --key command", "{}"), (true, String::new()));
    cluster.produce_in_console("t", "console", &json!({"type": "text", "text": "{}"}));
    cluster.sql(
        "CREATE TABLE t (k STRING PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='JSON'); \
         INSERT INTO t VALUES ('sql', 1);",
    );
    let keys = ["a", "b", "c", "command", "console", "sql"];
    let placed = |keys: &[&str], count| {
        BTreeSet::from_iter(keys.iter().map(|it| (it.to_string(), crc32(it, count))))
    };
    assert_eq!(cluster.live_keys("t"), placed(&keys, 50));

    cluster.0.ok("topics copy t seven --partitions 7");
    assert_eq!(cluster.live_keys("seven"), placed(&keys, 7));

    cluster.produce("t -p 0 --key-separator =", "a={}\nb={}");
    cluster
        .0
        .refused("topics delete-key t a", "2 records in 2 partitions of the topic t. Add --yes");
    cluster.0.ok("topics delete-key t a --yes");
    cluster.produce_in_console("t", "b", &json!({"type": "null"}));
    assert_eq!(cluster.live_keys("t"), placed(&keys[2..], 50));
    cluster.0.refused("topics delete-key t a --yes", "has no value");
}

#[test]
fn an_erasure_names_the_queries_and_the_spelling_that_it_does_not_reach() {
    let cluster = Cluster::start();
    cluster.0.ok("topics create t:1 -c headwater.key.versions=true");
    cluster.produce("t --key-separator =", "ada={\"n\":1}\n\"ada\"={\"n\":2}");
    cluster.sql(
        "CREATE SOURCE TABLE t (k STRING PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='t', \
         VALUE_FORMAT='JSON'); \
         CREATE MATERIALIZED VIEW sums AS SELECT k, SUM(n) AS n FROM t GROUP BY k; \
         CREATE MATERIALIZED VIEW large AS SELECT k, n FROM sums WHERE n > 0;",
    );

    let preview = cluster.0.until("topics erase-key t ada", "What the query LARGE has stored");
    for line in ["What the query CST_T", "What the query SUMS has stored, such as SUMS."] {
        assert!(preview.contains(line), "{preview}");
    }

    // The console erases exactly the key of a record.
    let (_, preview) = cluster.http("POST", "/api/topics/t/erasure-preview", r#"{"key":"YWRh"}"#);
    assert!(preview.contains("Another key has 1 record in partition 0 of t"), "{preview}");

    cluster.0.ok("topics erase-key t ada --execute");
    let (is_ok, output) = cluster.import(Reader::Console, "t", &cluster.0.ok("consume t --export"));
    assert!(!is_ok && output.contains("--input-format export"), "{output}");
}

#[test]
fn a_key_keeps_its_partition_after_another_client_has_written_many_records() {
    let cluster = Cluster::start();
    cluster.0.ok("topics create t:6");
    cluster.produce("t --key ann", "first");

    let others = String::from_iter((0..2_000).map(|number| format!("k{number}=x\n")));
    cluster.produce("t --key-separator = --partitioner crc32", &others);
    cluster.produce("t --key ann", "second");
    assert_eq!(cluster.0.ok("consume t --partition 2 --filter key:ann"), "first\nsecond\n");
}

#[test]
fn a_key_of_a_compacted_topic_stays_in_its_partition_although_no_sample_has_it() {
    let cluster = Cluster::start();
    let lines = |prefix: &str, numbers: std::ops::Range<i32>| {
        String::from_iter(numbers.map(|number| format!("{prefix}-{number}={{}}\n")))
    };
    let fill = |topic: &str, partitioner: &str, text: String| {
        cluster.produce(&format!("{topic} --key-separator = --partitioner {partitioner}"), &text);
    };

    // In the first topic only the middle has keys of murmur2, and in the second only the end.
    cluster.0.ok("topics create middle:6 tail:6 -c cleanup.policy=compact");
    fill("middle", "crc32", lines("app", 0..1_500));
    fill("middle", "murmur2", lines("cfg", 0..24));
    fill("middle", "crc32", lines("app", 1_500..3_000));
    fill("tail", "crc32", lines("app", 0..1_500) + &lines("cfg", 0..24) + &lines("b", 0..1_500));
    fill("tail", "murmur2", lines("tool", 0..1_500));

    let partitions_of_keys = |topic: &str| {
        let lines = cluster.0.ok(&format!("consume {topic} --format json --filter cfg-"));
        let records = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        BTreeSet::from_iter(records.map(|it| format!("{} {}", it["key"], it["partition"])))
    };

    for topic in ["middle", "tail"] {
        let before = partitions_of_keys(topic);
        assert_eq!(before.len(), 24);

        let command = format!("produce {topic} --key-separator =");
        assert_eq!(cluster.pipe(&command, &lines("cfg", 0..8)), (true, String::new()));

        let mut script = format!(
            "CREATE TABLE {topic}_rows (k STRING PRIMARY KEY, n INT) \
             WITH (KAFKA_TOPIC='{topic}', VALUE_FORMAT='JSON');"
        );
        for number in 8..16 {
            script += &format!("INSERT INTO {topic}_rows VALUES ('cfg-{number}', 1);");
            let value = json!({"type": "text", "text": "{}"});
            cluster.produce_in_console(topic, &format!("cfg-{}", number + 8), &value);
        }
        cluster.sql(&script);

        assert_eq!(partitions_of_keys(topic), before, "{topic}");
    }

    // No partition is certain for a new key of a mixed topic.
    let doubt = "do not identify one partitioner";
    assert!(cluster.pipe("produce tail --key ann", "{}").1.contains(doubt));
    let mut insert = cluster.0.command("sql");
    let insert = insert.arg("INSERT INTO tail_rows VALUES ('bob', 1);").spawn().unwrap();
    assert!(succeeded(insert).contains(doubt));
    let record =
        json!({"key": {"type": "text", "text": "eve"}, "value": {"type": "text", "text": ""}});
    // A preview whose search has timed out knows neither the partition nor a doubt.
    let (_, preview) = cluster.http("POST", "/api/topics/tail/check", &record.to_string());
    assert!(preview.contains(doubt) || preview.contains(r#""partition":null"#), "{preview}");
    assert!(
        cluster.http("POST", "/api/topics/tail/records", &record.to_string()).1.contains(doubt)
    );
}

#[test]
fn keys_and_values_in_another_encoding_are_found_and_warned_of() {
    let cluster = Cluster::start();
    cluster.produce("longs --key 1001 --key-format int64", "x");
    assert_eq!(cluster.0.ok("consume longs --filter key:1001"), "x\n");
    assert_eq!(cluster.0.ok("consume longs --filter key>1000"), "x\n");
    assert_eq!(cluster.0.ok("consume longs --filter key.size()>4"), "x\n");
    assert!(cluster.pipe("produce longs --key 1001", "y").1.contains("--key-format int64"));
    assert!(cluster.0.ok("topics delete-key longs 1001 --yes").contains("with 2 records"));

    // The bytes of the first number are the text `abcd`.
    cluster.produce("ints --key-separator = --key-format int32", "1633837924=x\n1=y");
    assert_eq!(cluster.0.ok("consume ints --filter key:1633837924"), "x\n");
    cluster.0.ok("topics delete-key ints 1633837924 --yes");

    // The same key under two schema ids is two keys for compaction.
    for kind in ["int", "long"] {
        let schema =
            json!({"type": "record", "name": "K", "fields": [{"name": "id", "type": kind}]});
        cluster.register("t-key", &json!({"schema": schema.to_string()}));
        cluster.produce(r#"t --key-schema t-key --key {"id":7}"#, "x");
    }
    cluster.0.ok(r#"topics delete-key t {"id":7} --yes"#);
    assert!(cluster.0.ok("topics count t --format json").contains(r#""tombstones":2"#));

    cluster.register("t-value", &json!({"schema": "\"string\""}));
    headwater_testkit::wait_until("the registry responds in time", || {
        let (_, output) = cluster.pipe("produce t --input-format csv --key-column id", "id,n\n1,2");
        output.contains("--key-schema t-key --schema t-value")
    });
}

#[test]
fn a_copy_outlives_its_source_and_the_subject_of_that() {
    let cluster = Cluster::start();
    cluster.0.ok("topics create t:2 -c retention.ms=-1 -c message.timestamp.type=LogAppendTime");
    cluster.register("t-value", &json!({"schema": "\"int\""}));
    cluster.produce("t --schema t-value -p 1 -H a=b", "1");

    let export = cluster.0.ok("consume t --export");
    let (is_ok, output) = cluster.pipe("produce imported --input-format export", &export);
    assert!(is_ok && !output.contains("Warning"), "{output}");

    assert!(cluster.http("PUT", "/registry/config/t-value", r#"{"compatibility":"NONE"}"#).0);
    for (schema, value) in [("\"boolean\"", "true"), ("\"double\"", "1.5")] {
        cluster.register("t-value", &json!({"schema": schema}));
        cluster.produce("t --schema t-value -p 1", value);
    }
    assert!(cluster.http("DELETE", "/registry/subjects/t-value/versions/2", "").0);
    cluster.0.ok("topics copy t copy");
    cluster.0.refused("topics copy t copy", "already exists");

    let records = cluster.0.ok("consume t --format json --omit-bytes");
    let settings = cluster.0.ok("topics config t");
    cluster.0.ok("topics delete t");
    cluster.0.ok("schemas delete t-value");
    cluster.0.ok("schemas delete t-value --permanent");

    assert_eq!(
        cluster.0.ok("consume copy --format json --omit-bytes"),
        records.replace("\"t\"", "\"copy\"")
    );
    assert_eq!(cluster.http("GET", "/registry/subjects/copy-value/versions", "").1, "[1,3]");
    assert_eq!(cluster.latest_schema("imported-value"), "\"int\"");
    cluster.0.until("topics config copy", &settings);
    cluster.0.until("topics config imported", &settings);
}

#[test]
fn a_copy_guesses_no_partitioner_and_takes_records_that_only_fit_compressed() {
    let cluster = Cluster::start();
    let settings = "compression.type=zstd\nmax.request.size=4000000";
    std::fs::write(cluster.0.folder.path().join("zstd"), settings).unwrap();
    cluster.produce("t --key ann", "small");
    cluster.produce("t --key ann --command-config zstd", &"x".repeat(2_000_000));

    cluster.0.refused("topics copy t copy --partitions 6", "Add --partitioner");
    assert!(
        cluster.0.ok("topics copy t copy --partitions 6 --partitioner crc32").contains("2 records")
    );
    assert_eq!(cluster.0.ok("consume copy --partition 3 -n 1"), "small\n");

    cluster.produce("copy --key ann --partitioner murmur2", "chosen");
    assert_eq!(cluster.0.ok("consume copy --partition 2"), "chosen\n");
}

#[test]
fn the_first_export_with_settings_stays_readable() {
    let cluster = Cluster::start();
    cluster.produce("t --input-format export", include_str!("settings.jsonl"));

    assert_eq!(cluster.decoded("t"), [json!([1, "ann", "Oslo"])]);
    assert!(
        cluster.0.ok("consume t --export").contains(r#""settings":{"cleanup.policy":"compact"}"#)
    );
}

#[test]
fn a_purge_asks_and_leaves_a_compacted_topic_with_its_settings() {
    let cluster = Cluster::start();
    let user = &cluster.0;
    user.ok("topics create purge -c cleanup.policy=compact -c retention.ms=5");
    cluster.produce("purge --key-separator = --null-marker -", "a=1\nb=-\nc=");
    assert_eq!(user.ok("consume purge --keys --null-marker NULL"), "a\t1\nb\tNULL\nc\t\n");
    user.refused("consume purge --null-marker 1", "Choose another marker");

    assert_eq!(user.ok("topics purge"), user.ok("topics describe purge"));
    assert!(on_terminal(user, "topics", "").contains("~3"));
    assert!(!user.ok("topics").contains('~'));

    let settings = user.ok("topics config purge");
    assert!(user.ok("topics purge purge --before 1d").contains("no records to delete"));
    user.refused("topics purge purge --before-offset 4 --yes", "ends at offset 3");
    assert!(on_terminal(user, "topics purge purge", "n").contains("Nothing was changed"));
    assert!(on_terminal(user, "topics purge purge", "y").contains("Deleted up to 3 records"));

    // Other systems' terminals refuse such a line themselves.
    if cfg!(target_os = "linux") {
        let output = on_terminal(user, "produce purge --key k", &"x".repeat(4_200));
        assert!(output.contains("this line was not written"), "{output}");
    }
    assert_eq!(user.ok("consume purge"), "");
    user.until("topics config purge", &settings);
}

#[test]
fn numbers_that_were_imported_as_text_are_named() {
    let cluster = Cluster::start();
    let file = "code,n\n007,9.4\n012,35.6\n";
    cluster.produce("t --input-format csv", file);

    for query in
        ["SELECT MAX(n) FROM t", "SELECT n FROM t ORDER BY n", "SELECT code FROM t ORDER BY n"]
    {
        assert_eq!(cluster.sql(query).matches("has numbers as text").count(), 1, "{query}");
    }
    assert_eq!(cluster.sql("SELECT MAX(code) AS m FROM t"), "M\n012\n");
    assert!(cluster.0.ok("consume t --filter value.n!=0").contains("Write double(value.n)"));
    let (_, scan) = cluster.http("GET", "/api/topics/t/records?filter=value.n%3E30", "");
    assert!(scan.contains("Write double(value.n)"), "{scan}");

    cluster.create("typed");
    assert!(cluster.http("POST", "/api/topics/typed/import?infer_types=true", file).0);
    assert_eq!(
        cluster.0.ok("consume typed --filter value.n>30"),
        "{\"code\":\"012\",\"n\":35.6}\n"
    );
}

#[test]
fn records_behind_an_open_transaction_are_not_left_out_silently() {
    let cluster = Cluster::start();
    cluster.produce("t", "before");

    let server = format!("{}:9092", cluster.0.host);
    let settings = properties([
        ("bootstrap.servers", &*server),
        ("transactional.id", "crashed"),
        ("transaction.timeout.ms", "900000"),
    ]);
    headwater_client::run(async |runtime| {
        let mut producer = TransactionalProducer::from_properties(&runtime, &settings).await?;
        let transaction = producer.begin().await?;
        transaction.send(Record::new("t", "open")).await?;
        // Dropping the transaction would abort it.
        std::mem::forget(transaction);
        Ok::<_, headwater_client::Error>(())
    })
    .unwrap();
    assert_eq!(cluster.0.ok("consume t"), "before\n");

    cluster.produce("t", "behind");
    for command in ["consume t --export", "topics count t"] {
        cluster.0.until(command, "open transaction at offset 1 of t-0");
    }
    cluster.0.refused("topics copy t copy", "Nothing was copied");
}

#[test]
fn a_wrong_advertised_address_is_named() {
    let user = User::with_own_address();
    let start = "start --background --data node --listen HOST:9092 --services off";
    user.ok(&format!("{start} --topic t"));
    user.ok("stop --data node");
    user.ok(&format!("{start} --override advertised.listeners=PLAINTEXT://HOST:9099"));

    user.refused("consume t -s HOST:9092", ":9099, which cannot be reached from here");
    assert!(user.ok("status -s HOST:9092").contains(":9099, which the cluster advertises"));
}

#[test]
fn the_topic_of_a_view_shows_its_sums_and_is_protected_from_the_commands() {
    let cluster = Cluster::start();
    cluster.sql(
        "CREATE TABLE pay (id INT PRIMARY KEY, amount DECIMAL(9, 2)) \
         WITH (KAFKA_TOPIC='pay', PARTITIONS=1, VALUE_FORMAT='AVRO'); \
         INSERT INTO pay VALUES (1, 125.92); \
         CREATE MATERIALIZED VIEW v AS SELECT SUM(amount) AS total FROM pay;",
    );
    headwater_testkit::wait_until("the view has its row", || {
        let found = cluster.0.ok("consume V --decode --filter value.TOTAL>5");
        found.contains(r#""TOTAL":125.92"#)
    });
    cluster.0.refused("consume v", "Did you mean V?");
    assert!(cluster.http("GET", "/api/topics/V/download?format=csv", "").1.contains("125.92"));

    assert!(cluster.http("GET", "/api/sql/names", "").1.contains(r#""kind":"VIEW""#));
    assert!(cluster.http("GET", "/api/sql/queries", "").1.contains(r#""view":"V""#));

    let statement = "DROP MATERIALIZED VIEW V DELETE TOPIC";
    for command in [
        "topics purge V --yes",
        "topics delete-key V 1 --yes",
        "topics config V --partitions 9",
        "topics config V cleanup.policy=delete",
        "topics delete pay V",
    ] {
        cluster.0.refused(command, statement);
    }
    let (is_ok, output) = cluster.pipe("produce V", "x");
    assert!(!is_ok && output.contains(statement), "{output}");

    let record = json!({"key": {"type": "null"}, "value": {"type": "null"}}).to_string();
    for (method, path, body) in [
        ("DELETE", "/api/topics/V", ""),
        ("POST", "/api/topics/V/records?force=false", &record),
        ("PATCH", "/api/topics/V/settings", r#"{"changes": {"cleanup.policy": null}}"#),
    ] {
        let (is_ok, response) = cluster.http(method, path, body);
        assert!(!is_ok && response.contains(statement), "{response}");
    }

    assert!(cluster.0.ok("topics purge V --yes --force").starts_with("Deleted"));
    headwater_testkit::wait_until("doctor reports the purge as advisory", || {
        let (is_ok, findings) = cluster.pipe("doctor --interval-s 0", "");
        is_ok && findings.contains("The topic V of V has lost records")
    });
    cluster.sql("DROP VIEW v;");
    cluster.0.ok("topics delete pay V");
}

#[test]
fn sql_warns_of_the_nested_values_that_it_leaves_out() {
    let cluster = Cluster::start();
    let schema = r#"syntax = "proto3"; import "google/protobuf/struct.proto";
        message M { google.protobuf.Struct extra = 1; }"#;
    cluster.register("t-value", &json!({"schema": schema, "schemaType": "PROTOBUF"}));
    cluster.produce("t --schema t-value", r#"{"extra":{"size":{"w":3}}}"#);

    for statement in [
        "SELECT * FROM t;",
        "PRINT t FROM BEGINNING LIMIT 1;",
        "CREATE STREAM s WITH (KAFKA_TOPIC='t', VALUE_FORMAT='PROTOBUF');",
    ] {
        let output = succeeded(cluster.0.command("sql").arg(statement).spawn().unwrap());
        assert!(output.contains("has a type that contains itself"), "{statement} {output}");
    }
}

#[test]
fn the_connector_of_a_source_is_only_redefined_or_deleted_by_force() {
    let cluster = Cluster::start();
    let config =
        json!({"connector.class": "DatagenConnector", "kafka.topic": "t", "quickstart": "users"});
    let mut request = json!({"name": "shop", "config": config, "initial_state": "STOPPED"});
    let file = cluster.0.folder.path().join("shop.json");
    std::fs::write(&file, request.to_string()).unwrap();

    request["config"]["headwater.owner"] = json!("token1234");
    let (_, created) = cluster.http("POST", "/connect/connectors", &request.to_string());
    assert!(!created.contains("error_code"), "{created}");

    cluster.0.refused("connectors delete shop", "DROP SOURCE shop");
    cluster.0.refused(&format!("connectors apply {}", file.display()), "DROP SOURCE shop");
    let (is_ok, response) = cluster.http("DELETE", "/api/connect/connectors/shop", "");
    assert!(!is_ok && response.contains("DROP SOURCE shop"), "{response}");

    let patch = |query: &str, settings: &str| {
        cluster.http("PATCH", &format!("/connect/connectors/shop/config{query}"), settings)
    };
    let (is_ok, response) = patch("", r#"{"topics": "other", "headwater.owner": null}"#);
    assert!(!is_ok && response.contains("may change headwater.owner, topics."), "{response}");
    assert!(patch("", r#"{"errors.retry.timeout": "1000"}"#).0);
    assert!(patch("?force=true", r#"{"topics": "other"}"#).0);
    cluster.0.ok("connectors delete shop --force");
}

#[test]
fn the_offsets_of_a_group_are_copied_and_deleted_for_one_topic() {
    let cluster = Cluster::start();
    for topic in ["a", "b"] {
        cluster.produce(&format!("{topic} --null-header empty"), "1\n2\n3\n4\n5");
        cluster.0.ok(&format!("consume {topic} --group old -n 1"));
    }
    assert_eq!(cluster.0.ok("consume a -n 1 --filter headers.empty==null"), "1\n");

    cluster.0.refused("groups reset new --to-group nobody", "no committed offset to copy");
    cluster.0.ok("groups reset new --to-group old --execute");
    cluster.0.ok("groups delete new --topic a");
    cluster.0.refused("groups delete new --topic a", "no offsets of the topic a");
    assert_eq!(cluster.0.ok("consume a --group new -n 1"), "1\n");
    assert_eq!(cluster.0.ok("consume b --group new -n 1"), "2\n");

    cluster.0.ok("topics purge a --before-offset 3 --yes");
    for command in ["groups old", "groups"] {
        let (_, output) = cluster.pipe(command, "");
        let expected = if command == "groups" { "include deleted offsets" } else { "so 6 remain" };
        assert!(output.contains(expected), "{output}");
    }
}

#[test]
fn several_topics_are_consumed_together() {
    let cluster = Cluster::start();
    cluster.0.ok("topics create a:2 b:3");
    cluster.produce("a -p 1", "a1\na2");
    cluster.produce("b -p 2", "b1");
    let sorted = |command: &str| {
        Vec::from_iter(BTreeSet::from_iter(cluster.0.ok(command).lines().map(str::to_owned)))
    };

    assert_eq!(sorted("consume a b a"), ["a1", "a2", "b1"]);
    assert_eq!(sorted("consume --topic a --topic b --tail 1"), ["a2", "b1"]);
    assert_eq!(sorted("consume a b --group g").len(), 3);
    cluster.produce("b -p 0", "b2");
    assert_eq!(sorted("consume a b --group g"), ["b2"]);

    let json = cluster.0.ok("consume a b --format json");
    assert!(json.contains(r#""topic":"b""#) && !json.contains("partitionCount"), "{json}");
    cluster.0.refused("consume a b --export", "one topic");
    cluster.0.refused("consume a missing", "missing");

    // The follower has printed a record before the topic grows.
    let mut follower = cluster.0.spawn("consume a b --follow -n 5");
    let mut lines = BufReader::new(follower.stdout.take().unwrap()).lines().map(Result::unwrap);
    lines.next().unwrap();
    cluster.0.ok("topics config a --partitions 3");
    cluster.produce("a -p 2", "a3");
    assert!(lines.any(|line| line == "a3"));
    drop(lines);
    ended(follower);
}

#[test]
fn the_members_of_a_group_are_listed_with_their_partitions() {
    let cluster = Cluster::start();
    cluster.0.ok("topics create t:2");
    cluster.0.refused("groups describe g --members", "no consumer group g");

    let command = "kafka-console-consumer --bootstrap-server HOST:9092 --topic t --group g";
    let mut member = cluster.0.spawn(command);
    headwater_testkit::wait_until("the member has its partitions", || {
        cluster.pipe("groups describe g --members", "").1.contains("t:0,1")
    });
    member.kill().unwrap();
    member.wait().unwrap();
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "other systems report no unread bytes")]
fn a_slow_reader_in_a_pipeline_loses_no_record() {
    let cluster = Cluster::start();
    cluster.produce("t", &String::from_iter((1..=300).map(|number| format!("{number}\n"))));

    let mut consume = cluster.0.spawn("consume t --group g");
    let mut reader = std::process::Command::new("sh");
    reader.args(["-c", "sleep 1; read first; sleep 1; read second"]);
    let mut reader_process = reader.stdin(consume.stdout.take().unwrap()).spawn().unwrap();
    // The builder still has the pipe's reading end.
    drop(reader);

    assert!(reader_process.wait().unwrap().success());
    assert_eq!(succeeded(consume), "");
    assert_eq!(cluster.0.ok("consume t --group g -n 1"), "3\n");
}
