//! End-to-end tests of replica balancing, rolling restarts, backups and `headwater doctor`, against
//! real node processes.

use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::producer::TransactionalProducer;
use headwater_client::{
    Admin, Consumer, PartitionIndex, Producer, Record, Runtime, TopicPartition,
};
use serde_json::Value;

use crate::membership::{User, ended, says, succeeded};

fn json(user: &User, words: &str) -> Value {
    let (_, said) = ended(user.spawn(&format!("{words} --format json")));
    serde_json::from_str(said.lines().next().unwrap()).unwrap_or_else(|_| panic!("{said}"))
}

/// Runs `work` with the client properties for the test node that listens on `port`, and panics if
/// it fails.
fn client<T>(
    user: &User,
    port: u16,
    work: impl AsyncFnOnce(&Runtime, Properties) -> headwater_client::Result<T>,
) -> T {
    let properties =
        Properties::from([("bootstrap.servers".to_owned(), format!("{}:{port}", user.host))]);
    headwater_client::run(async |runtime| work(&runtime, properties).await).unwrap()
}

fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// Writes numbered records of `bytes` bytes, to the partitions in turn. Record n has the timestamp
/// `FIRST_MS + n`.
fn fill(
    user: &User,
    port: u16,
    topic: &str,
    partitions: i32,
    numbers: std::ops::Range<i64>,
    bytes: usize,
) {
    client(user, port, async |runtime, properties| {
        let producer = Producer::from_properties(runtime, &properties)?;
        let mut deliveries = Vec::new();
        for number in numbers {
            let record = Record::new(topic, vec![number as u8; bytes]).with_key(number.to_string());
            let record =
                record.with_header("n", number.to_string()).with_timestamp(FIRST_MS + number);
            deliveries
                .push(producer.enqueue(record.with_partition(number as i32 % partitions)).await?);
        }
        for delivery in deliveries {
            delivery.await?;
        }
        Ok(())
    });
}

fn create(user: &User, topic: &str, options: &str) {
    user.ok(&format!(
        "kafka-topics --bootstrap-server HOST:9092 --create --topic {topic} --config \
         retention.ms=-1 {options}"
    ));
}

const FIRST_MS: i64 = 1_700_000_000_000;

/// The committed records of a partition, with their offsets.
fn read(user: &User, port: u16, name: &TopicPartition) -> Vec<(i64, String)> {
    client(user, port, async |runtime, mut properties| {
        let latest = vec![(name.clone(), OffsetSpec::Latest)];
        let admin = Admin::from_properties(runtime, &properties)?;
        let end =
            admin.list_offsets(latest, IsolationLevel::ReadCommitted).await.remove(0).1?.offset;
        properties.insert("isolation.level".to_owned(), "read_committed".to_owned());
        let consumer = Consumer::from_properties(runtime, &properties)?;
        let mut found = Vec::new();
        consumer.assign(vec![name.clone()]);
        consumer.seek_to_beginning(std::slice::from_ref(name))?;
        while consumer.position(name).await? < end {
            for it in consumer.poll(Duration::from_millis(100)).await?.records() {
                let value = it.value().map(headwater_records::crc32c);
                found.push((
                    it.offset(),
                    format!(
                        "{:?} {value:?} {:?} {}",
                        it.key(),
                        Vec::from_iter(it.headers()),
                        it.timestamp()
                    ),
                ));
            }
        }
        Ok(found)
    })
}

fn contents(user: &User, port: u16, name: &TopicPartition) -> Vec<String> {
    read(user, port, name).into_iter().map(|(_, content)| content).collect()
}

#[test]
fn a_fourth_node_gets_its_share_although_the_command_is_killed() {
    let user = User::with_own_address();
    user.ok("start --cluster 3 --listen HOST:9092 --background");
    create(&user, "orders", "--partitions 12");
    fill(&user, 9092, "orders", 12, 0..1_200, 40_000);
    let before: Vec<_> =
        (0..12).map(|index| contents(&user, 9092, &partition("orders", index))).collect();
    says(&user.ok("cluster balance"), &["The cluster is balanced."]);
    assert_eq!(user.ok("doctor --interval-s 0"), "No findings.\n");

    let joined = user.ok("start --data four --listen HOST:9095 --join HOST:9092 --background");
    says(&joined, &["`headwater cluster balance` gives it its share"]);
    user.wait_for_metadata(9092..=9095);
    says(&user.ok("cluster balance"), &["0 → 9", "copies 9 replicas", "Nothing was changed."]);
    let mut slow = user.spawn("cluster balance --execute --throttle 100000");
    user.until("cluster balance", "in progress");
    slow.kill().unwrap();
    slow.wait().unwrap();
    fill(&user, 9092, "orders", 12, 1_200..1_320, 40_000);
    says(&user.ok("cluster balance --execute"), &["that began earlier"]);

    user.until("cluster balance", "The cluster is balanced.");
    user.wait_for_metadata(9092..=9095);
    for broker in json(&user, "cluster balance")["brokers"].as_array().unwrap() {
        let load = &broker["before"];
        assert_eq!((&load["replicas"], &load["leaders"]), (&9.into(), &3.into()), "{broker}");
    }
    for entity in ["topics", "brokers"] {
        let settings = user.ok(&format!(
            "kafka-configs --bootstrap-server HOST:9092 --describe --entity-type {entity}"
        ));
        assert!(!settings.contains("throttled"), "{settings}");
    }
    for (index, before) in (0..).zip(before) {
        let after = contents(&user, 9092, &partition("orders", index));
        assert!(after.starts_with(&before) && after.len() == 110);
    }

    user.ok("start --data five --listen HOST:9096 --join HOST:9092 --balance --background");
    user.wait_for_metadata(9092..=9096);
    let fifth = &json(&user, "cluster balance")["brokers"][4]["before"];
    assert!(fifth["replicas"].as_u64() >= Some(7), "{fifth}");
}

/// Runs a command on a pseudo-terminal, and types one line.
pub fn on_terminal(user: &User, words: &str, typed: &str) -> String {
    let terminal = user.folder.path().join("terminal");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/terminal.c");
    let compiler = std::env::var("CC").unwrap_or_else(|_| "cc".to_owned());
    assert!(Command::new(compiler).args([source, "-o"]).arg(&terminal).status().unwrap().success());

    let mut command = Command::new(terminal);
    command.args([typed, env!("CARGO_BIN_EXE_headwater")]).args(words.split(' '));
    command.env("HEADWATER_RUN_DIR", user.folder.path().join("run"));
    ended(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()).1
}

#[test]
fn a_rolling_restart_waits_for_each_node_and_leaders_return() {
    let user = User::with_own_address();
    user.ok("start --cluster 3 --listen HOST:9092 --background");
    user.ok("topics create orders -p 6");
    says(&user.ok("cluster can-stop 3 --wait 60"), &["Node 3 can stop."]);
    assert!(!user.ok("stop 9094").contains("Warning"));
    user.until(
        "cluster can-stop 2 -b HOST:9092",
        "6 partitions, such as orders-0, would fall below min.insync.replicas",
    );
    user.wait_for_metadata(9092..=9093);
    user.refused("cluster can-stop 2 -b HOST:9092", "of 3 voters only node 1 would be up");
    user.refused("cluster can-stop 7 -b HOST:9092", "There is no node 7.");
    user.refused("cluster balance -b HOST:9092", "The replicas on node 3 are down.");
    user.refused("doctor --interval-s 0 -b HOST:9092", "The cluster runs without node 3");
    says(
        &on_terminal(&user, "stop 9093", "n"),
        &["min.insync.replicas", "Stop node 2 anyway?", "keeps running"],
    );
    says(&user.ok("stop 9093"), &["Warning:", "Stopped."]);
    user.ok("start --data headwater-cluster/node-2 --background");

    user.ok("start --data headwater-cluster/node-3 --background");
    user.ok("cluster can-stop 2 --wait 100");
    user.until("cluster balance", "The cluster is balanced.");
}

/// Starts a source node on port 9092 and an empty node on 9093. The source has an aborted
/// transaction and a consumer group, and is backed up twice.
fn backed_up() -> User {
    let user = User::with_own_address();
    user.ok("start --data old --listen HOST:9092 --background");
    user.ok("start --data new --listen HOST:9093 --background");
    create(&user, "orders", "--partitions 2 --config cleanup.policy=compact");
    fill(&user, 9092, "orders", 2, 0..100, 100);
    client(&user, 9092, async |runtime, mut properties| {
        properties.insert("transactional.id".to_owned(), "t".to_owned());
        let mut producer = TransactionalProducer::from_properties(runtime, &properties).await?;
        let transaction = producer.begin().await?;
        transaction.send(Record::new("orders", "aborted").with_key("k").with_partition(0)).await?;
        transaction.abort().await
    });
    fill(&user, 9092, "orders", 2, 100..200, 100);
    says(&user.until("backup saved -b HOST:9092", "has 200 records"), &["SCRAM credentials"]);
    fill(&user, 9092, "orders", 2, 200..3_000, 4_000);
    client(&user, 9092, async |runtime, properties| {
        let offsets =
            vec![(partition("orders", 0), 70.into()), (partition("orders", 1), 1_500.into())];
        Admin::from_properties(runtime, &properties)?
            .alter_group_offsets("billing", offsets)
            .await
            .map(drop)
    });
    says(&user.ok("backup saved -b HOST:9092"), &["Added 2,800 records", "the offsets of 1 group"]);
    user
}

fn committed(user: &User, port: u16) -> Vec<i64> {
    let listed = client(user, port, async |runtime, properties| {
        Admin::from_properties(runtime, &properties)?
            .list_group_offsets("billing", None, false)
            .await
    });
    let mut offsets: Vec<_> =
        listed.into_iter().map(|(name, it)| (name, it.unwrap().unwrap().offset)).collect();
    offsets.sort();
    offsets.into_iter().map(|(_, offset)| offset).collect()
}

#[test]
fn a_restore_that_is_killed_and_repeated_equals_the_original() {
    let user = backed_up();
    assert_eq!(
        user.folder.path().join("saved").metadata().unwrap().permissions().mode() & 0o777,
        0o700
    );
    user.refused("restore saved --execute -b HOST:9092", "The topic orders is not empty.");
    user.refused("backup saved -b HOST:9093", "holds a backup of cluster");
    says(&user.ok("restore saved -b HOST:9093"), &["3,000", "Nothing was changed"]);
    assert!(!user.ok("topics -b HOST:9093").contains("orders"));

    // Slow down the first restore with a producer quota, so that it can be killed before it
    // finishes.
    let slow = "kafka-configs --bootstrap-server HOST:9093 --alter --entity-type clients \
                --entity-name slow";
    user.ok(&format!("{slow} --add-config producer_byte_rate=100000"));
    std::fs::write(user.folder.path().join("slow"), "client.id=slow\n").unwrap();
    let mut first = user.spawn("restore saved --execute --command-config slow -b HOST:9093");
    user.until("consume orders -n 1 -b HOST:9093", "\0\0\0");
    first.kill().unwrap();
    assert!(!first.wait().unwrap().success());
    // Restart the broker, so that in-flight requests of the killed restore cannot arrive during the
    // next restore.
    user.ok("stop 9093");
    user.ok("start --data new --listen HOST:9093 --background");
    says(
        &user.ok("restore saved --execute -b HOST:9093"),
        &["Restored 1 topic with 3,000 records."],
    );

    for name in [partition("orders", 0), partition("orders", 1)] {
        assert!(contents(&user, 9093, &name) == contents(&user, 9092, &name), "{name}");
    }
    // The aborted record and its transaction marker leave a gap in the offsets.
    assert_eq!(committed(&user, 9093), [70, 1_500]);
    let at = |port, offset| {
        read(&user, port, &partition("orders", 0)).into_iter().find(|it| it.0 == offset).unwrap().1
    };
    assert_eq!(at(9093, 70), at(9092, 70));
    let settings = |port| {
        user.ok(&format!("kafka-configs --bootstrap-server HOST:{port} --describe --topic orders"))
    };
    let restored = settings(9093);
    assert!(
        restored
            .lines()
            .filter(|line| !line.contains("headwater.copy.origin="))
            .eq(settings(9092).lines()),
        "{restored}"
    );
    assert!(!user.ok("groups -b HOST:9093").contains("restore"));
}

#[test]
fn a_backup_reports_gaps_and_recreated_topics_and_is_restored_to_a_time() {
    let user = backed_up();
    fill(&user, 9092, "orders", 2, 3_000..3_020, 10);
    user.ok("kafka-configs --bootstrap-server HOST:9092 --alter --topic orders --delete-config \
             cleanup.policy");
    client(&user, 9092, async |runtime, properties| {
        let before = vec![(partition("orders", 1), 1_505)];
        Admin::from_properties(runtime, &properties)?.delete_records(before).await.remove(0).1
    });
    user.refused(
        "backup saved -b HOST:9092",
        "orders-1: offsets 1500 to 1504 were deleted before they were copied.",
    );
    user.ok("topics delete orders -b HOST:9092");
    let mut producer = user.spawn("produce orders -b HOST:9092");
    writeln!(producer.stdin.take().unwrap(), "new").unwrap();
    succeeded(producer);
    says(&user.ok("backup saved -b HOST:9092"), &["orders was deleted and created again."]);

    let restore = "restore saved --set retention.ms=-1 --execute -b HOST:9093";
    let restored = user.ok(&format!("{restore} --until {}", FIRST_MS + 149));
    says(&restored, &["orders-1 lacks offsets 1500 to 1504.", "with 150 records."]);
    assert_eq!(committed(&user, 9093), [70, 75]);

    let topics = std::fs::read_dir(user.folder.path().join("saved/topics")).unwrap();
    for file in topics.map(|topic| topic.unwrap().path().join("0/00000000000000000000.log")) {
        let mut bytes = std::fs::read(&file).unwrap();
        bytes[7] ^= 1;
        std::fs::write(file, bytes).unwrap();
    }
    user.ok("topics delete orders -b HOST:9093");
    user.refused(
        "restore saved --execute -b HOST:9093",
        "00000000000000000000.log is damaged: its checksum is wrong.",
    );
    user.refused("backup old -b HOST:9092", "has other files");
}

#[test]
fn a_backup_of_format_1_is_restored() {
    let user = User::with_own_address();
    let fixture = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/cd40961/backup");
    std::os::unix::fs::symlink(fixture, user.folder.path().join("saved")).unwrap();
    let authorizer =
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    user.ok(&format!(
        "start --listen HOST:9092 --background --override {authorizer} --override \
         super.users=User:ANONYMOUS"
    ));
    says(
        &user.ok("restore saved --execute"),
        &["it has no share groups", "Restored 1 topic with 4 records."],
    );
    let shown = ["timestamp", "headers", "key"]
        .map(|it| format!("--formatter-property print.{it}=true"))
        .join(" ");
    let read = format!("--topic kept --partition 0 --offset 2 --max-messages 2 {shown}");
    let records = user.ok(&format!("kafka-console-consumer --bootstrap-server HOST:9092 {read}"));
    says(
        &records,
        &["CreateTime:1798315606517\th:3\tc\tthree\nCreateTime:1798315606978\th:4\tb\tfour\n"],
    );
    assert_eq!(committed(&user, 9092), [1, 0]);
    user.until("kafka-acls --bootstrap-server HOST:9092 --list", "principal=User:ann");
}

#[test]
fn the_commands_that_doctor_suggests_fix_its_findings() {
    let user = User::with_own_address();
    user.ok("start --cluster 3 --listen HOST:9092 --background");
    user.ok("topics create single -r 1");
    create(&user, "strict", "--config min.insync.replicas=3");
    create(&user, "skewed", "--partitions 3");
    create(&user, "large", "--partitions 1");
    fill(&user, 9092, "skewed", 1, 0..10_000, 1);
    fill(&user, 9092, "large", 1, 0..2, 700_000);
    let findings = || json(&user, "doctor --interval-s 0")["findings"].as_array().unwrap().clone();
    let checks = |findings: &[Value]| {
        findings.iter().map(|it| it["check"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let found = findings();
    assert_eq!(
        checks(&found),
        ["replication-factor", "min-insync-replicas", "hot-partition", "oversized-records"]
    );
    for command in found.iter().filter_map(|it| it["command"].as_str()) {
        user.ok(command.trim_start_matches("headwater "));
    }
    user.until("doctor --interval-s 0", "2 findings.");
}

/// Runs `headwater doctor`, and returns the findings of the check named `check`.
fn findings_of(user: &User, check: &str, options: &str) -> Vec<Value> {
    let report = json(user, &format!("doctor --interval-s 0{options}"));
    report["findings"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["check"] == check)
        .cloned()
        .collect()
}

#[test]
fn the_doctor_aborts_a_hanging_transaction() {
    let user = User::with_own_address();
    let released = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    crate::released::unpack(&released.join("ac9e3a4/start-hanging.tar.zst"), user.folder.path());
    user.ok("start --background --data start-hanging --listen HOST:9092 --services off");
    user.until("doctor --interval-s 0", "A transaction in plain-1 has been open for");
    let found = findings_of(&user, "hanging-transaction", "");
    says(found[0]["evidence"].as_str().unwrap(), &["No coordinator knows it (producer id 4242)"]);
    user.ok(found[0]["command"].as_str().unwrap());
    assert_eq!(findings_of(&user, "hanging-transaction", ""), [Value::Null; 0]);
}

#[test]
fn the_doctor_finds_a_certificate_that_expires_within_a_month() {
    let user = User::with_own_address();
    let write =
        |name: &str, text: &str| std::fs::write(user.folder.path().join(name), text).unwrap();
    write(
        "tls.properties",
        "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=trusted.pem\n",
    );

    for (days, expected) in [(10, 1), (40, 0)] {
        let key = rcgen::KeyPair::generate().unwrap();
        let mut parameters = rcgen::CertificateParams::new([user.host.clone()]).unwrap();
        let now = std::time::UNIX_EPOCH.elapsed().unwrap();
        parameters.not_after =
            rcgen::date_time_ymd(1970, 1, 1) + now + Duration::from_secs(days * 86_400);
        let certificate = parameters.self_signed(&key).unwrap().pem();
        write("trusted.pem", &certificate);
        write("node.pem", &(key.serialize_pem() + &certificate));

        user.ok("start --background --listen HOST:9092 --services off --override \
                 ssl.keystore.type=PEM --override ssl.keystore.location=node.pem --override \
                 listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT \
                 --override \
                 listeners=PLAINTEXT://HOST:9092,SSL://HOST:9094,CONTROLLER://127.0.0.1:0");
        let found = findings_of(
            &user,
            "certificate-expiry",
            " -s HOST:9094 --command-config tls.properties",
        );
        assert_eq!(found.len(), expected, "{found:?}");
        found
            .iter()
            .for_each(|it| says(it["evidence"].as_str().unwrap(), &["is valid for 9 d 23 h"]));
        user.ok("stop");
    }
}
