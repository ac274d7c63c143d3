//! Every later build must read the data directories that released builds wrote (`tests/released`).

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use headwater_base::properties;
use headwater_client::admin::OffsetSpec;
use headwater_client::config::Properties;
use headwater_client::shared::{BaseConfig, Credentials, SaslMechanism};
use headwater_client::{ConsumedRecord, Consumer, ErrorCode, PartitionIndex, TopicPartition};
use headwater_records::{Codec, crc32c, decompress};

use crate::living::Home;
use crate::node::{Node, TestDir, command};
use crate::status::{line, said, status};

/// The maximum unpacked size of an archive, in bytes.
const UNPACKED_MAX: usize = 64 << 20;

/// How long reading one partition may take on a busy machine.
pub const READ_LIMIT: Duration = Duration::from_secs(120);

/// The setting that keeps the committed offsets in the archived data of past releases. They would
/// otherwise expire after a week, because their groups are empty.
pub const KEEP_OFFSETS: &str = "offsets.retention.minutes=2147483647";

/// Expires producer state at once, except that of producers with an open transaction.
const FORGET_PRODUCERS: &str = "producer.id.expiration.ms=1";

/// The archives that are more than a data directory with the usual topics.
const WITH_OWN_TESTS: [&str; 10] = [
    "exact-copy",
    "exports",
    "joins",
    "level-33",
    "pipeline",
    "platform",
    "reports",
    "shop",
    "tiered",
    "views",
];

pub fn unpack(archive: &Path, into: &Path) {
    let packed = std::fs::read(archive).unwrap();
    let files = decompress(Codec::Zstd, &packed, UNPACKED_MAX).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["-x", "--no-same-owner", "-C"]).arg(into).stdin(Stdio::piped());
    let mut tar = tar.spawn().unwrap();
    tar.stdin.take().unwrap().write_all(&files).unwrap();
    assert!(tar.wait().unwrap().success(), "{}", archive.display());
}

/// Starts a node on a data directory saved from a released version: with `headwater server` if it
/// has a `server.properties`, otherwise with `headwater start`.
fn open(folder: &TestDir, name: &str) -> Node {
    let stored = folder.path().join(name);
    let properties = stored.join("server.properties");
    if !properties.exists() {
        std::fs::rename(stored, folder.path().join("data")).unwrap();
        return Node::start_as(folder, command(folder, &[KEEP_OFFSETS, FORGET_PRODUCERS]));
    }
    let mut server = Command::new(env!("CARGO_BIN_EXE_headwater"));
    server.args(["--log", "warn", "server", "--config"]).arg(properties);
    server.arg("--port-file").arg(folder.path().join("port"));
    let directory = format!("log.dirs={}", stored.join("logs").display());
    for text in
        [KEEP_OFFSETS, &directory, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"]
    {
        server.args(["--override", text]);
    }
    server.stdin(Stdio::null()).stdout(Stdio::null());
    Node::start_as(folder, server)
}

/// The bootstrap address and client properties file of a node or cluster that runs on an earlier
/// release's data directory.
struct Access {
    address: String,
    /// The `client.properties` of a secured directory.
    client_file: Option<PathBuf>,
}

impl Access {
    fn of(node: &Node) -> Access {
        Access { address: node.address.to_string(), client_file: None }
    }

    fn properties(&self) -> Properties {
        let read = |file: &PathBuf| properties::read(&std::fs::read(file).unwrap()).unwrap();
        let mut properties = self.client_file.as_ref().map(read).unwrap_or_default();
        properties.insert("bootstrap.servers".to_owned(), self.address.clone());
        properties
    }
}

/// Runs a tool and returns its standard output.
fn tool(access: &Access, words: &str) -> String {
    let mut tool = Command::new(env!("CARGO_BIN_EXE_headwater"));
    let (name, words_behind) = words.split_once(' ').unwrap();
    // Tools with subcommands need the server option before the subcommand.
    tool.arg(name).arg(format!("--bootstrap-server={}", access.address));
    if let Some(file) = &access.client_file {
        tool.arg("--command-config").arg(file);
    }
    let output = tool.args(words_behind.split(' ')).stdin(Stdio::null()).output().unwrap();
    assert!(output.status.success(), "{words}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn shown(record: ConsumedRecord<'_>) -> (String, String) {
    let text = |bytes: Option<&[u8]>| {
        bytes.map_or("null".to_owned(), |it| String::from_utf8_lossy(it).into())
    };
    let mut line = format!("{} {}", record.offset(), text(record.value()));
    for (key, value) in record.headers() {
        write!(line, " {}:{}", String::from_utf8_lossy(key), text(value)).unwrap();
    }
    (text(record.key()), line)
}

/// Keys and records of a partition from an offset on. The consumer verifies their CRCs.
fn records(
    access: &Access,
    partition: &TopicPartition,
    start: i64,
    isolation: &str,
) -> Vec<(String, String)> {
    let mut properties = access.properties();
    properties.insert("isolation.level".to_owned(), isolation.to_owned());
    properties.insert("auto.offset.reset".to_owned(), "none".to_owned());

    let read = async |runtime| {
        let consumer = Consumer::from_properties(&runtime, &properties)?;
        let end = consumer
            .list_offsets(vec![(partition.clone(), OffsetSpec::Latest)])
            .await
            .remove(0)
            .1?
            .offset;
        consumer.assign(vec![partition.clone()]);
        consumer.seek(partition, start)?;

        let begun = Instant::now();
        let mut found = Vec::new();
        while consumer.position(partition).await? < end {
            assert!(begun.elapsed() < READ_LIMIT, "{partition} is not read up to {end}");
            found.extend(consumer.poll(Duration::from_millis(50)).await?.records().map(shown));
        }
        Ok::<_, headwater_client::Error>(found)
    };

    headwater_client::run(read)
        .unwrap_or_else(|error| panic!("{partition} from {start}: {error:#}"))
}

/// The number of records, a checksum of all of them, and the start of the last one.
fn summary(lines: &[String]) -> String {
    let last: String = lines.last().map_or("", String::as_str).chars().take(60).collect();
    format!(
        "{} records, checksum {:08x}, the last: {last}",
        lines.len(),
        crc32c(lines.join("\n").as_bytes())
    )
}

/// Keeps the first `columns` columns of a printed table and sorts the rows, so that comparisons
/// ignore row order.
fn sorted(table: &str, columns: usize) -> String {
    let row =
        |line: &str| line.split_whitespace().take(columns).collect::<Vec<_>>().join(" ") + "\n";
    let mut rows: Vec<String> = table.lines().map(row).collect();
    rows.sort_unstable();
    rows.concat()
}

/// Removes the leader, ISR and ELR of replicated partitions from a topic description, because they
/// depend on the order in which the nodes start.
fn without_leaders(description: &str) -> String {
    let row = |line: &str| {
        let is_replicated =
            line.split('\t').any(|cell| cell.starts_with("Replicas: ") && cell.contains(','));
        let varies = |cell: &str| {
            ["Leader:", "Isr:", "Elr:", "LastKnownElr:"].iter().any(|it| cell.starts_with(it))
        };
        line.split('\t')
            .filter(|cell| !(is_replicated && varies(cell)))
            .collect::<Vec<_>>()
            .join("\t")
            + "\n"
    };
    description.lines().map(row).collect()
}

/// Dumps a node's user-visible state, such as topics and records, as text without timing-dependent
/// parts such as leaders and compaction progress.
fn contents(node: &Access) -> String {
    let mut text = without_leaders(&tool(node, "kafka-topics --describe --exclude-internal"));

    let starts = tool(node, "kafka-get-offsets --exclude-internal-topics --time earliest");
    for line in starts.lines() {
        let [topic, partition, start] = line.split(':').collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let key = TopicPartition {
            topic: topic.to_owned(),
            partition: PartitionIndex(partition.parse().unwrap()),
        };
        let read = |isolation| records(node, &key, start.parse().unwrap(), isolation);
        let found = read("read_uncommitted");

        let lines: Vec<String> = if topic == "compacted" {
            // Keep the last record of each key and drop deleted keys, so that the result does not
            // depend on compaction.
            let mut last: BTreeMap<String, String> = found.into_iter().collect();
            last.retain(|_, record| record.split(' ').nth(1) != Some("null"));
            last.into_iter().map(|(key, record)| format!("{key} {record}")).collect()
        } else {
            found.into_iter().map(|(key, record)| format!("{key} {record}")).collect()
        };
        writeln!(text, "{topic}-{partition} from {start}: {}", summary(&lines)).unwrap();

        if topic == "transactions" {
            let lines: Vec<_> = read("read_committed")
                .iter()
                .map(|(key, record)| format!("{key} {record}"))
                .collect();
            writeln!(text, "{key} committed: {}", summary(&lines)).unwrap();
        }
    }

    text += &tool(node, "kafka-get-offsets --exclude-internal-topics");
    text += &sorted(&tool(node, "kafka-groups --list"), 3);
    // Keep six columns: group, topic, partition, committed offset, log end offset and lag.
    text += &sorted(&tool(node, "kafka-consumer-groups --describe --all-groups"), 6);

    for entity in ["topics", "brokers --entity-default", "users", "clients"] {
        let mut is_audit_topic = false;
        for line in tool(node, &format!("kafka-configs --describe --entity-type {entity}")).lines()
        {
            // Skip the audit topic, which a secured node adds to the data that the earlier release
            // stored.
            if !line.starts_with(' ') {
                is_audit_topic = line.contains("topic __headwater_audit ");
            }
            if is_audit_topic {
                continue;
            }

            // Compare only the text before `sensitive=`. The rest of the line lists default values,
            // which can differ between releases.
            text += line.split(" sensitive=").next().unwrap_or_default();
            text.push('\n');
        }
    }

    if node.client_file.is_some() {
        text += &tool(node, "kafka-acls --list");
    }

    text.lines().map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// Lists the archived data directories that released versions wrote, sorted by path: those of
/// clusters if `of_clusters` is true, otherwise those of single brokers.
fn archives(of_clusters: bool) -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    let entries =
        |folder: &Path| std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let releases = entries(&root).filter(|path| path.is_dir());
    let mut archives: Vec<PathBuf> =
        releases.flat_map(|release| entries(&release).collect::<Vec<_>>()).collect();
    archives.retain(|path| path.extension().is_some_and(|it| it == "zst"));
    archives.retain(|path| name_of(path).starts_with("cluster-") == of_clusters);
    archives.retain(|path| !WITH_OWN_TESTS.contains(&name_of(path)));
    archives.sort();
    archives
}

fn name_of(archive: &Path) -> &str {
    archive.file_name().unwrap().to_str().unwrap().strip_suffix(".tar.zst").unwrap()
}

fn check(archive: &Path) {
    let folder = TestDir::new();
    unpack(archive, folder.path());
    let node = open(&folder, name_of(archive));
    let is_secured = folder.path().join("data/client.properties").exists();
    let access = Access {
        client_file: is_secured.then(|| copy_client_file(archive, &folder)),
        ..Access::of(&node)
    };
    let found = contents(&access);
    if is_secured {
        check_authentication(&access);
    }
    node.stop();
    compare(archive, &found);
}

/// Unpacks `client.properties` as the release wrote it, because clients' existing copies of that
/// file must keep working.
fn copy_client_file(archive: &Path, folder: &TestDir) -> PathBuf {
    unpack(archive, folder.path());
    folder.path().join(name_of(archive)).join("client.properties")
}

/// Checks that the stored SCRAM credential and the stored ACLs are still enforced.
fn check_authentication(access: &Access) {
    let base = BaseConfig::from_properties(&access.properties()).unwrap();
    let topics_of_alice = |password: &str| {
        let alice =
            Credentials::password("alice", password).with_mechanism(SaslMechanism::ScramSha256);
        let admin = base.admin().login(alice).build().unwrap();
        let topics = headwater_client::run(async |_| admin.list_topics().await);
        topics.map(|topics| topics.into_iter().map(|topic| topic.name).collect::<Vec<_>>())
    };
    assert_eq!(topics_of_alice("alice-secret").unwrap(), ["plain"]);
    assert_eq!(
        topics_of_alice("wrong").unwrap_err().code(),
        Some(ErrorCode::SaslAuthenticationFailed)
    );
}

pub fn compare(archive: &Path, found: &str) {
    let name = name_of(archive);
    let expected = archive.with_file_name(format!("{name}.expected"));
    if std::env::var_os("UPDATE").is_some() && !expected.exists() {
        std::fs::write(&expected, found).unwrap();
    }
    let expected = std::fs::read_to_string(&expected).unwrap();
    let other = expected.lines().zip(found.lines()).find(|(expected, found)| expected != found);
    assert!(expected == found, "{}: {other:#?}\n{found}", archive.display());
}

#[test]
fn what_a_release_stored_is_read_by_every_later_build() {
    let archives = archives(false);
    assert!(archives.len() >= 32, "{archives:?}");
    std::thread::scope(|scope| {
        for archive in &archives {
            scope.spawn(move || check(archive));
        }
    });
}

#[test]
fn metadata_version_33_is_read_and_its_cidr_acls_apply() {
    let folder = TestDir::new();
    let archive =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/1c28a7d/level-33.tar.zst");
    unpack(&archive, folder.path());
    let node = open(&folder, "level-33");
    let access = Access::of(&node);
    assert!(tool(&access, "kafka-features describe").contains("FinalizedVersionLevel: 4.4-IV2"));
    assert!(tool(&access, "kafka-acls --list").contains("host=2001:db8::/32"));
    // The topic `denied` is not listed, because its ACLs allow only clients from other networks.
    assert_eq!(tool(&access, "kafka-get-offsets --exclude-internal-topics"), "allowed:0:3\n");
    node.stop();
}

/// This build must be able to run clusters from data archived by earlier releases. The test runs in
/// its own network namespace, because those nodes reuse their stored ports.
#[test]
#[ignore = "needs user namespaces"]
fn a_cluster_of_a_release_is_read_by_every_later_build() {
    in_namespace("released::a_cluster_of_a_release_is_read_by_every_later_build", || {
        let archives = archives(true);
        assert!(archives.len() >= 6, "{archives:?}");
        archives.iter().for_each(|archive| check_cluster(archive));
    });
}

/// Reruns the named test in a new network namespace, where it executes `body`. The test also gets
/// its own PID namespace, which guarantees that the nodes that it starts are killed when it ends.
pub fn in_namespace(test: &str, body: impl FnOnce()) {
    const INSIDE: &str = "HEADWATER_TEST_IN_NAMESPACE";
    const NAMESPACES: [&str; 3] = ["-Urnpf", "--mount-proc", "--kill-child"];
    if std::env::var_os(INSIDE).is_some() {
        return body();
    }

    let mut inner = Command::new("unshare");
    // Keep the shell as PID 1 of the namespace, so that it reaps the node processes.
    inner.args(NAMESPACES).args(["sh", "-c", "ip link set lo up && \"$@\"; exit $?", "sh"]);
    inner.arg(std::env::current_exe().unwrap()).env(INSIDE, "1");
    // Use a separate `TMPDIR`: temporary directories are named after the process id, which is the
    // same in each test's PID namespace.
    let temporary = TestDir::new();
    let output = inner
        .env("TMPDIR", temporary.path())
        .args(["--include-ignored", "--exact", test])
        .output()
        .expect("`unshare` is installed");
    let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(said.contains("test result: ok. 1 passed"), "{said}");
}

fn check_cluster(archive: &Path) {
    let home = Home::new();
    unpack(archive, &home.path(""));
    let data = home.path(name_of(archive));
    let (code, said) = home.run(&format!(
        "start --cluster 3 --background --override {KEEP_OFFSETS} --data {}",
        data.display()
    ));
    assert_eq!(code, 0, "{said}");
    let found = contents(&Access { address: "127.0.0.1:9092".to_owned(), client_file: None });
    let (code, said) = home.run("stop --all");
    assert_eq!(code, 0, "{said}");
    compare(archive, &found);
}

/// Release ac9e3a4 let a client leave a hanging transaction, which no coordinator ends and which
/// blocks `read_committed` consumers.
#[test]
fn a_transaction_that_a_release_left_open_is_found_and_ended() {
    const TOPIC: &str = "plain";
    const PARTITION: i32 = 1;

    let folder = TestDir::new();
    let name = "start-hanging";
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/ac9e3a4");
    unpack(&root.join(format!("{name}.tar.zst")), folder.path());
    let node = open(&folder, name);
    let mut client = node.client();

    let part = client.fetch_committed(TOPIC, PARTITION, 0);
    let begun = part.last_stable_offset;
    assert_eq!(part.high_watermark - begun, 2, "the record of the transaction, and one behind it");

    let found = tool(&Access::of(&node), "kafka-transactions find-hanging --broker-id 1");
    let found: Vec<Vec<&str>> =
        found.lines().skip(1).map(|row| row.split_whitespace().collect()).collect();
    let start = begun.to_string();
    assert_eq!(found.len(), 1, "{found:?}");
    assert_eq!(found[0][..6], [TOPIC, "1", "4242", "0", "-1", &start]);

    let metrics = node.metrics(&folder).to_string();
    let seen = said(&status(&["--metrics", &metrics]));
    assert_eq!(line(&seen, "open"), "  open      1 transaction");
    assert!(
        line(&seen, "plain-1 waits").ends_with("for producer 4242, which has no transactional id"),
        "{seen}"
    );
    assert!(seen.contains("hanging transactions hold back 1 partition"), "{seen}");

    let partition = format!("--topic {TOPIC} --partition {PARTITION}");
    assert_eq!(
        tool(
            &Access::of(&node),
            &format!("kafka-transactions abort {partition} --start-offset {start}")
        ),
        ""
    );
    let part = client.fetch_committed(TOPIC, PARTITION, begun);
    assert_eq!(part.last_stable_offset, part.high_watermark);
    let aborted = part.aborted_transactions.clone().unwrap_or_default();
    assert_eq!(
        aborted.iter().map(|it| (it.producer_id, it.first_offset)).collect::<Vec<_>>(),
        [(4242, begun)]
    );

    let left =
        tool(&Access::of(&node), &format!("kafka-transactions find-hanging --topic {TOPIC}"));
    assert_eq!(left.lines().count(), 1, "{left}");
    let seen = said(&status(&["--metrics", &metrics]));
    assert!(!seen.contains("transaction"), "{seen}");

    // The transaction stays ended after a restart.
    node.stop();
    let node = Node::start(&folder);
    let part = node.client().fetch_committed(TOPIC, PARTITION, 0);
    assert_eq!(part.last_stable_offset, part.high_watermark);
}

#[test]
fn a_node_of_a_release_says_how_to_turn_share_and_streams_groups_on() {
    let home = Home::new();
    let name = "start-clean";
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/e51ce38");
    unpack(&root.join(format!("{name}.tar.zst")), &home.path("tmp"));
    let data = home.path("tmp").join(name);
    let start =
        format!("start --background --services off --listen 127.0.0.1:0 --data {}", data.display());
    let (_, first) = home.run(&start);
    let advice = first.lines().find_map(|line| line.find("kafka-features").map(|at| &line[at..]));
    let raised = advice.map(|command| home.run(command));
    home.run("stop --all");
    let (code, second) = home.run(&start);
    home.run("stop --all");
    assert!(first.contains("has share groups and streams groups turned off"), "{first}");
    assert!(matches!(raised, Some((0, _))), "{raised:?}");
    assert!(code == 0 && !second.contains("turned off"), "{second}");
}
