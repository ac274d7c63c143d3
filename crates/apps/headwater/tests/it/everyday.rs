//! Tests of the `headwater topics`, `produce`, `consume` and `groups` commands.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use headwater_testkit::wait_until;

use crate::node::{Node, TestDir};

/// Runs a command with this input. Returns its exit code and the output of both streams.
pub fn run(server: &str, line: &str, input: &str) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
    command
        .args(line.split_whitespace())
        .env("BOOTSTRAP_SERVERS", server)
        .env_remove("HEADWATER_LOG");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let said =
        String::from_utf8(output.stdout).unwrap() + &String::from_utf8(output.stderr).unwrap();
    (output.status.code().unwrap(), said)
}

#[test]
fn short_commands_manage_topics_records_and_groups() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let server = node.address.to_string();
    let run = |line: &str, input: &str| run(&server, line, input);
    assert_eq!(run("topics", ""), (0, "There is no topic.\n".to_owned()));
    assert_eq!(run("groups", ""), (0, "There is no group.\n".to_owned()));
    let created = run("topics create orders:3 more", "");
    assert_eq!(created, (0, "Created topic orders\nCreated topic more\n".to_owned()));
    let (code, said) = run("topics create orders", "");
    assert!(
        code == 1 && said.starts_with("topic orders: ") && !said.contains("org.apache"),
        "{said}"
    );

    assert_eq!(run("produce orders --key-separator =", "a=coffee\nb=tea\n"), (0, String::new()));
    let (code, said) = run("consume orders --keys", "");
    let mut lines: Vec<&str> = said.lines().collect();
    lines.sort_unstable();
    assert_eq!((code, lines), (0, vec!["a\tcoffee", "b\ttea"]));
    assert_eq!(run("consume more", ""), (0, String::new()), "an empty topic ends at once");
    let (_, said) = run("topics", "");
    let row = |name: &str| {
        said.lines()
            .find(|line| line.starts_with(name))
            .unwrap()
            .split_whitespace()
            .collect::<Vec<_>>()
    };
    assert_eq!((row("orders"), row("more")), (vec!["orders", "3", "2"], vec!["more", "1", "0"]));

    let read = "kafka-console-consumer --topic more --group billing --from-beginning \
                --max-messages 1 --bootstrap-server";
    run("produce more", "one\n");
    assert_eq!(run(&format!("{read} {server}"), "").0, 0);
    run("produce more", "two\nthree\n");
    let (code, said) = run("groups billing", "");
    let row: Vec<&str> = said.lines().last().unwrap().split_whitespace().collect();
    assert_eq!((code, row), (0, vec!["more", "0", "1", "3", "2"]), "{said}");
    let (_, said) = run("groups", "");
    assert!(said.lines().last().unwrap().ends_with('2'), "{said}");
    let (code, said) = run("groups nobody", "");
    assert!(code == 1 && said.starts_with("There is no group nobody."), "{said}");

    assert_eq!(run("topics delete more", ""), (0, "Deleted topic more\n".to_owned()));
    let (code, said) = run("consume more", "");
    assert!(code == 1 && said.starts_with("There is no topic more."), "{said}");
    // A command that deletes several topics reports the successful deletions even if another
    // topic's deletion fails.
    assert_eq!(run("topics create last", "").0, 0);
    let (code, said) = run("topics delete more last", "");
    assert!(
        code == 1 && said.contains("Deleted topic last\n") && said.contains("no topic more."),
        "{said}"
    );
}

#[test]
fn a_file_is_written_as_it_is() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let server = node.address.to_string();
    let lines: String = (0..50_000).map(|number| format!("{number}\n")).collect();
    let begun = Instant::now();
    assert_eq!(run(&server, "produce numbers", &format!("\u{feff}{lines}")), (0, String::new()));
    assert!(begun.elapsed() < Duration::from_secs(30), "not line by line");
    assert!(run(&server, "consume numbers", "") == (0, lines), "all of them, in their order");
}

#[test]
fn a_refused_connection_is_named_at_once() {
    let closed = headwater_testkit::unused_address().to_string();
    let begun = Instant::now();
    for line in ["topics", "consume orders", "produce orders", "groups"] {
        let (code, said) = run(&closed, line, "");
        assert!(
            code == 1 && said.contains("Connection refused") && said.contains(&closed),
            "{line}: {said}"
        );
    }
    assert!(begun.elapsed() < Duration::from_secs(60), "a command awaited default.api.timeout.ms");
}

#[test]
fn shells_complete_the_command_line() {
    for shell in ["bash", "zsh", "fish"] {
        let (code, said) = run("", &format!("completion {shell}"), "");
        assert!(
            code == 0 && said.contains("port-file") && said.contains("kafka-topics"),
            "{shell}: {said}"
        );
    }
}

#[test]
fn input_before_ctrl_c_is_produced() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let server = node.address.to_string();
    let mut producer = Command::new(env!("CARGO_BIN_EXE_headwater"));
    producer.args(["kafka-console-producer", "--topic", "typed", "--bootstrap-server", &server]);
    // Set `linger.ms` longer than the test waits, so that records stay buffered in the producer.
    producer.args([
        "--command-property",
        "linger.ms=60000",
        "--command-property",
        "delivery.timeout.ms=120000",
    ]);
    let mut producer = producer.stdin(Stdio::piped()).spawn().unwrap();
    let mut input = producer.stdin.take().unwrap();
    input.write_all(b"typed\n").unwrap();
    let pid = producer.id().to_string();
    wait_until("the line has created its topic", || run(&server, "topics", "").1.contains("typed"));
    wait_until("the producer handles SIGINT", || {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
        let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
        u64::from_str_radix(caught.trim(), 16).unwrap() & 2 != 0
    });
    assert!(headwater_testkit::kill_command().args(["-INT", &pid]).status().unwrap().success());
    assert_eq!(producer.wait().unwrap().code(), Some(130));
    assert_eq!(run(&server, "consume typed", ""), (0, "typed\n".to_owned()));
    drop(input);
}
