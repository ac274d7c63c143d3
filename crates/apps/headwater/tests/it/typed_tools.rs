//! The most common commands of Headwater's versions of Kafka's tools, against a new node.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};

use headwater_testkit::wait_for;

use crate::node::{Node, TestDir};

/// A tool's exit code and output.
struct ToolOutput {
    code: Option<i32>,
    out: String,
    err: String,
}

fn command(node: &Node, words: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
    command.args(words.split(' ')).arg(format!("--bootstrap-server={}", node.address));
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn tool_reading(node: &Node, words: &str, input: &str) -> ToolOutput {
    let mut child = command(node, words).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    ToolOutput { code: output.status.code(), out: text(output.stdout), err: text(output.stderr) }
}

/// Runs a tool that has to succeed; gives its standard output.
fn tool(node: &Node, words: &str) -> String {
    let printed = tool_reading(node, words, "");
    assert_eq!(printed.code, Some(0), "{words}: {}{}", printed.out, printed.err);
    printed.out
}

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    lines
}

/// The cells of a table's rows, without its header.
fn rows(table: &str) -> Vec<Vec<&str>> {
    let lines = table.lines().filter(|line| !line.is_empty()).skip(1);
    lines.map(|line| line.split_whitespace().collect()).collect()
}

/// A running console consumer, with the lines that it has printed.
struct Terminal {
    child: Child,
    lines: Arc<Mutex<Vec<String>>>,
}

impl Terminal {
    fn open(node: &Node, words: &str) -> Terminal {
        let mut child = command(node, words).spawn().unwrap();
        let out = BufReader::new(child.stdout.take().unwrap());
        let lines = Arc::new(Mutex::new(Vec::new()));
        let kept = lines.clone();
        std::thread::spawn(move || {
            for line in out.lines() {
                kept.lock().unwrap().push(line.unwrap());
            }
        });
        Terminal { child, lines }
    }

    fn shown(&self) -> Vec<String> {
        self.lines.lock().unwrap().clone()
    }

    /// Sends SIGINT twice, as `timeout` and shells do (to the process and to its group). Returns
    /// the exit code and standard error.
    fn interrupt(mut self) -> (Option<i32>, String) {
        let id = self.child.id().to_string();
        assert!(
            headwater_testkit::kill_command().args(["-INT", &id, &id]).status().unwrap().success()
        );
        let mut said = String::new();
        std::io::Read::read_to_string(&mut self.child.stderr.take().unwrap(), &mut said).unwrap();
        (self.child.wait().unwrap().code(), said)
    }
}

const DESCRIBE: &str = "kafka-consumer-groups --group=x --describe";

/// Records whose keys cover all three partitions.
fn records(name: &str, count: usize) -> (String, Vec<String>) {
    let values: Vec<String> = (0..count).map(|index| format!("{name}{index:03}")).collect();
    (values.iter().map(|value| format!("{value}:{value}\n")).collect(), values)
}

fn produce(node: &Node, name: &str, count: usize) -> Vec<String> {
    let (lines, values) = records(name, count);
    let words = "kafka-console-producer --topic=test --reader-property parse.key=true \
                 --reader-property key.separator=:";
    let printed = tool_reading(node, words, &lines);
    assert_eq!((printed.code, printed.err.as_str()), (Some(0), ""));
    values
}

#[test]
fn topics_are_made_listed_and_described() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    assert_eq!(
        tool(&node, "kafka-topics --create --topic=test --partitions=3"),
        "Created topic test.\n"
    );
    assert_eq!(tool(&node, "kafka-topics --list"), "test\n");

    let described = tool(&node, "kafka-topics --topic=test --describe");
    let lines: Vec<&str> = described.lines().collect();
    assert!(lines[0].starts_with("Topic: test\tTopicId: "), "{described}");
    assert!(lines[0].contains("\tPartitionCount: 3\tReplicationFactor: 1\t"), "{described}");
    assert_eq!(lines.len(), 4);
    for (index, line) in lines[1..].iter().enumerate() {
        let begin = format!("\tTopic: test\tPartition: {index}\tLeader: 1\tReplicas: 1\tIsr: 1");
        assert!(line.starts_with(&begin), "{line}");
    }

    let printed =
        tool_reading(&node, "kafka-topics --create --topic=many --replication-factor=3", "");
    let sentence = "Error while executing topic command : Unable to replicate the partition 3 \
                    time(s): The target replication factor of 3 cannot be reached because only 1 \
                    broker(s) are registered or some brokers have all their log directories \
                    cordoned.\n";
    assert_eq!((printed.code, printed.out.as_str()), (Some(1), sentence));

    // Produce plain lines and consume them without `--group`, which must leave no consumer group in
    // the cluster.
    let lines = "one\ntwo\nthree\n";
    assert_eq!(tool_reading(&node, "kafka-console-producer --topic=test", lines).code, Some(0));
    let words = "kafka-console-consumer --topic=test --from-beginning --max-messages=3";
    let printed = tool_reading(&node, words, "");
    assert_eq!((printed.code, sorted(&printed.out)), (Some(0), sorted(lines)));
    assert!(printed.err.ends_with("Processed a total of 3 messages\n"), "{}", printed.err);
    assert_eq!(tool(&node, "kafka-consumer-groups --list"), "");
}

#[test]
fn console_consumers_share_a_topic_and_reread_it_after_a_reset() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    tool(&node, "kafka-topics --create --topic=test --partitions=3");

    let consumer = "kafka-console-consumer --topic=test --group=x";
    let terminals: Vec<Terminal> =
        (0..3).map(|_| Terminal::open(&node, &format!("{consumer} --from-beginning"))).collect();
    wait_for("three members with a partition each", || {
        let printed = tool_reading(&node, DESCRIBE, "");
        let rows = rows(&printed.out);
        let mut members: Vec<&str> = rows.iter().filter_map(|row| row.get(6)).copied().collect();
        members.sort_unstable();
        members.dedup();
        (rows.len() == 3 && members.len() == 3 && !members.contains(&"-")).then_some(())
    });

    let written = produce(&node, "a", 60);
    wait_for("all records at the terminals", || {
        (terminals.iter().map(|it| it.shown().len()).sum::<usize>() >= written.len()).then_some(())
    });
    let mut shown: Vec<String> = terminals.iter().flat_map(Terminal::shown).collect();
    shown.sort_unstable();
    assert_eq!(shown, written, "each record at one terminal");
    assert!(terminals.iter().all(|it| !it.shown().is_empty()), "each terminal has a part");

    let header =
        "GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID";
    let described = tool(&node, DESCRIBE);
    let found = described.lines().find(|line| !line.is_empty()).unwrap_or_default();
    assert_eq!(found.split_whitespace().collect::<Vec<&str>>().join(" "), header);

    let reset = "kafka-consumer-groups --group=x --reset-offsets --topic=test --execute";
    let refused = tool_reading(&node, &format!("{reset} --to-earliest"), "");
    let state = "Assignments can only be reset if the group 'x' is inactive, but the current state \
                 is Stable.";
    assert!(refused.out.contains(state), "{}{}", refused.out, refused.err);

    for terminal in terminals {
        let count = terminal.shown().len();
        let (code, said) = terminal.interrupt();
        assert_eq!(code, Some(130));
        assert!(said.ends_with(&format!("Processed a total of {count} messages\n")), "{said}");
    }
    // The consumers committed the records that they printed, and left the group.
    let described = tool(&node, DESCRIBE);
    assert!(
        rows(&described).iter().all(|row| row[3] == row[4] && row[5] == "0" && row[6] == "-"),
        "{described}"
    );

    assert!(rows(&tool(&node, &format!("{reset} --to-earliest"))).iter().all(|row| row[3] == "0"));
    let again = tool(&node, &format!("{consumer} --max-messages=60 --timeout-ms=30000"));
    assert_eq!(sorted(&again), written);

    tool(&node, &format!("{reset} --to-earliest"));
    let moved = tool(&node, &format!("{reset} --shift-by=2"));
    assert_eq!(rows(&moved).iter().map(|row| row[3]).collect::<Vec<&str>>(), ["2"; 3]);
    let rest = tool(&node, &format!("{consumer} --max-messages=54 --timeout-ms=30000"));
    assert_eq!(rest.lines().count(), 54);
    assert!(rows(&tool(&node, DESCRIBE)).iter().all(|row| row[5] == "0"));
}

#[test]
fn a_consumer_that_waits_commits_what_it_has_shown() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    tool(&node, "kafka-topics --create --topic=test --partitions=3");
    let consumer = "kafka-console-consumer --topic=test --from-beginning --group=x \
                    --consumer-property=auto.commit.interval.ms=100";
    let terminal = Terminal::open(&node, consumer);
    produce(&node, "a", 30);
    wait_for("a commit of all records", || {
        // Tolerate a failing `--describe`, because the group does not exist until the consumer has
        // joined.
        let described = tool_reading(&node, DESCRIBE, "").out;
        let committed =
            rows(&described).iter().filter_map(|row| row.get(3)?.parse::<i32>().ok()).sum::<i32>();
        (committed == 30).then_some(())
    });
    assert_eq!(terminal.interrupt().0, Some(130));
}

#[test]
fn a_broker_that_is_down_is_named_and_the_exit_code_shows_failure() {
    let unused = headwater_testkit::unused_address();
    let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
    command.args(["kafka-consumer-groups", "--list", "--timeout=4000"]);
    let output = command.arg(format!("--bootstrap-server={unused}")).output().unwrap();
    let said = String::from_utf8(output.stderr).unwrap();
    assert!(said.starts_with(&format!("WARN no connection to {unused}: ")), "{said}");
    assert_eq!((output.status.code(), said.matches("WARN").count()), (Some(1), 1), "{said}");
}
