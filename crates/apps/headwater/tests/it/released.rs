//! Data directories that released builds wrote (`tests/released`): what is stored once is read by every later build.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use headwater_records::{Codec, Record, Scratch, batches, crc32c, decompress};

use crate::node::{Folder, Node, command};
use crate::status::{line, said, status};

/// What the archive of a directory may hold, in bytes.
const UNPACKED_MAX: usize = 64 << 20;

/// Committed offsets of a group without members expire a week after their time, and these directories grow old.
pub const KEEP_OFFSETS: &str = "offsets.retention.minutes=2147483647";

/// A producer is forgotten at once, but not one with an open transaction.
const FORGET_PRODUCERS: &str = "producer.id.expiration.ms=1";

pub fn unpack(archive: &Path, into: &Path) {
    let packed = std::fs::read(archive).unwrap();
    let files = decompress(Codec::Zstd, &packed, UNPACKED_MAX).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["-x", "--no-same-owner", "-C"]).arg(into).stdin(Stdio::piped());
    let mut tar = tar.spawn().unwrap();
    tar.stdin.take().unwrap().write_all(&files).unwrap();
    assert!(tar.wait().unwrap().success(), "{}", archive.display());
}

/// Opens what `headwater start` stored, or, where there is a `server.properties`, `headwater server`.
fn open(folder: &Folder, name: &str) -> Node {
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
    for text in [KEEP_OFFSETS, &directory, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"] {
        server.args(["--override", text]);
    }
    server.stdin(Stdio::null()).stdout(Stdio::null());
    Node::start_as(folder, server)
}

/// What a tool says on its standard output.
fn tool(node: &Node, words: &str) -> String {
    let mut tool = Command::new(env!("CARGO_BIN_EXE_headwater"));
    let (name, words_behind) = words.split_once(' ').unwrap();
    // Tools with commands want it in front of them.
    tool.arg(name).arg(format!("--bootstrap-server={}", node.address)).args(words_behind.split(' '));
    tool.stdin(Stdio::null());
    let output = tool.output().unwrap();
    assert!(output.status.success(), "{words}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn shown(record: &Record<'_>) -> (String, String) {
    let text =
        |bytes: Option<&[u8]>| bytes.map_or("null".to_owned(), |it| String::from_utf8_lossy(it).into());
    let mut line = format!("{} {}", record.offset, text(record.value));
    for header in record.headers() {
        write!(line, " {}:{}", String::from_utf8_lossy(header.key), text(header.value)).unwrap();
    }
    (text(record.key), line)
}

/// Keys and records of a partition from an offset on.
fn records(node: &Node, topic: &str, partition: i32, start: i64) -> Vec<(String, String)> {
    let (mut client, mut next, mut found) = (node.client(), start, Vec::new());
    loop {
        let part = client.fetch(topic, partition, next);
        assert_eq!(part.error_code, 0, "{topic}-{partition} from {next}");
        let bytes = part.records.bytes().unwrap_or_default();
        if bytes.is_empty() {
            return found;
        }
        for batch in batches(bytes) {
            let batch = batch.unwrap();
            batch.verify_crc().unwrap();
            let mut space = Vec::new();
            let all = batch.records(&mut Scratch::new(), &mut space, UNPACKED_MAX).unwrap();
            let all = all.map(|record| record.unwrap()).filter(|record| record.offset.0 >= next);
            found.extend(all.map(|record| shown(&record)));
            next = batch.next_offset().0;
        }
    }
}

/// How many there are, a checksum over all of them, and how the last one begins.
fn summary(lines: &[String]) -> String {
    let last: String = lines.last().map_or("", String::as_str).chars().take(60).collect();
    format!("{} records, checksum {:08x}, the last: {last}", lines.len(), crc32c(lines.join("\n").as_bytes()))
}

/// The first columns of a table whose rows come in any order.
fn sorted(table: &str, columns: usize) -> String {
    let row = |line: &str| line.split_whitespace().take(columns).collect::<Vec<_>>().join(" ") + "\n";
    let mut rows: Vec<String> = table.lines().map(row).collect();
    rows.sort_unstable();
    rows.concat()
}

/// Everything that a user can read of a node, in a form that does not depend on when it is read.
fn contents(node: &Node) -> String {
    let mut text = tool(node, "kafka-topics --describe --exclude-internal");
    let starts = tool(node, "kafka-get-offsets --exclude-internal-topics --time earliest");
    for line in starts.lines() {
        let [topic, partition, start] = line.split(':').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let found = records(node, topic, partition.parse().unwrap(), start.parse().unwrap());
        let lines: Vec<String> = if topic == "compacted" {
            // The last record of each key that is not deleted, whatever was compacted since, tombstones included.
            let mut last: BTreeMap<String, String> = found.into_iter().collect();
            last.retain(|_, record| record.split(' ').nth(1) != Some("null"));
            last.into_iter().map(|(key, record)| format!("{key} {record}")).collect()
        } else {
            found.into_iter().map(|(key, record)| format!("{key} {record}")).collect()
        };
        writeln!(text, "{topic}-{partition} from {start}: {}", summary(&lines)).unwrap();
    }
    text += &tool(node, "kafka-get-offsets --exclude-internal-topics");
    text += &sorted(&tool(node, "kafka-groups --list"), 3);
    // Group, topic, partition, committed offset, end of the log, lag.
    text += &sorted(&tool(node, "kafka-consumer-groups --describe --all-groups"), 6);
    for entity in ["topics", "brokers --entity-default"] {
        for line in tool(node, &format!("kafka-configs --describe --entity-type {entity}")).lines() {
            // What follows are the defaults of whoever reads.
            text += line.split(" sensitive=").next().unwrap_or_default();
            text.push('\n');
        }
    }
    text.lines().map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// The archives of all releases, in the order of their names.
fn archives() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released");
    let entries = |folder: &Path| std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let releases = entries(&root).filter(|path| path.is_dir());
    let mut archives: Vec<PathBuf> =
        releases.flat_map(|release| entries(&release).collect::<Vec<_>>()).collect();
    archives.retain(|path| path.extension().is_some_and(|it| it == "zst"));
    archives.sort();
    archives
}

fn check(archive: &Path) {
    let name = archive.file_name().unwrap().to_str().unwrap().strip_suffix(".tar.zst").unwrap();
    let folder = Folder::new();
    unpack(archive, folder.path());
    let node = open(&folder, name);
    let found = contents(&node);
    node.stop();
    let expected = archive.with_file_name(format!("{name}.expected"));
    if std::env::var_os("UPDATE").is_some() && !expected.exists() {
        std::fs::write(&expected, &found).unwrap();
    }
    let expected = std::fs::read_to_string(&expected).unwrap();
    let other = expected.lines().zip(found.lines()).find(|(expected, found)| expected != found);
    assert!(expected == found, "{}: {other:#?}\n{found}", archive.display());
}

#[test]
fn what_a_release_stored_is_read_by_every_later_build() {
    let archives = archives();
    assert!(archives.len() >= 3, "{archives:?}");
    std::thread::scope(|scope| {
        for archive in &archives {
            scope.spawn(move || check(archive));
        }
    });
}

/// That release let anybody begin a transaction that nobody ends, and readers of committed records wait for it.
#[test]
fn a_transaction_that_a_release_left_open_is_found_and_ended() {
    const TOPIC: &str = "plain";
    const PARTITION: i32 = 1;
    let folder = Folder::new();
    let name = "start-hanging";
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/ac9e3a4");
    unpack(&root.join(format!("{name}.tar.zst")), folder.path());
    let node = open(&folder, name);
    let mut client = node.client();
    let part = client.fetch_committed(TOPIC, PARTITION, 0);
    let begun = part.last_stable_offset;
    assert_eq!(part.high_watermark - begun, 2, "the record of the transaction, and one behind it");
    let found = tool(&node, "kafka-transactions find-hanging --broker-id 1");
    let found: Vec<Vec<&str>> = found.lines().skip(1).map(|row| row.split_whitespace().collect()).collect();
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
    assert_eq!(tool(&node, &format!("kafka-transactions abort {partition} --start-offset {start}")), "");
    let part = client.fetch_committed(TOPIC, PARTITION, begun);
    assert_eq!(part.last_stable_offset, part.high_watermark);
    let aborted = part.aborted_transactions.clone().unwrap_or_default();
    assert_eq!(
        aborted.iter().map(|it| (it.producer_id, it.first_offset)).collect::<Vec<_>>(),
        [(4242, begun)]
    );
    let left = tool(&node, &format!("kafka-transactions find-hanging --topic {TOPIC}"));
    assert_eq!(left.lines().count(), 1, "{left}");
    let seen = said(&status(&["--metrics", &metrics]));
    assert!(!seen.contains("transaction"), "{seen}");
    // It stays so over a restart.
    node.stop();
    let node = Node::start(&folder);
    let part = node.client().fetch_committed(TOPIC, PARTITION, 0);
    assert_eq!(part.last_stable_offset, part.high_watermark);
}
