//! Checks that programs written for a past release still behave the same.

use std::process::{Command, Output};
use std::time::Duration;

use headwater_runtime::{ListenOptions, RealConfig, RealGround, Runtime};

use crate::mock::{self, Shared};

/// Normalizes a program's output for comparison: sorts the lines, counts duplicates, and replaces
/// record positions with the text `PLACE`.
fn said(output: &str, topic: &str) -> String {
    let mut lines: Vec<String> = output.lines().map(|line| without_places(line, topic)).collect();
    lines.sort();
    let mut counted: Vec<(usize, String)> = Vec::new();
    for line in lines {
        match counted.last_mut().filter(|(_, last)| *last == line) {
            Some((count, _)) => *count += 1,
            None => counted.push((1, line)),
        }
    }
    counted.into_iter().map(|(count, line)| format!("{count} {line}\n")).collect()
}

/// Replaces `TOPIC-PARTITION OFFSET` in an output line with `PLACE`.
fn without_places(line: &str, topic: &str) -> String {
    let is_number = |word: &str| !word.is_empty() && word.chars().all(|c| c.is_ascii_digit());
    let mut words = Vec::new();
    let mut rest = line.split(' ').peekable();
    while let Some(word) = rest.next() {
        let partition = word.strip_prefix(topic).and_then(|rest| rest.strip_prefix('-'));
        if !partition.is_some_and(is_number) {
            words.push(word.to_owned());
            continue;
        }
        let colon = rest.peek().is_some_and(|next| next.ends_with(':'));
        if rest.next_if(|next| is_number(next.trim_end_matches(':'))).is_some() {
            words.push(format!("PLACE{}", if colon { ":" } else { "" }));
        } else {
            words.push("PLACE".to_owned());
        }
    }
    words.join(" ")
}

/// Builds the command that runs the compiled example program `name` against the brokers at
/// `bootstrap`.
pub fn program(name: &str, bootstrap: &str) -> Command {
    let here = std::env::current_exe().expect("a test has a file");
    let folder = here.ancestors().nth(2).expect("deps, and the profile's folder").join("examples");
    let program = folder.join(name);
    assert!(
        program.exists(),
        "{name}: plain `cargo test` builds it, and so does `cargo build --examples`"
    );
    let mut command = Command::new(program);
    command.env("BOOTSTRAP", bootstrap);
    command
}

/// Waits for a program without holding up the runtime.
pub async fn finished(runtime: &Runtime, mut command: Command) -> Output {
    let output = std::thread::spawn(move || command.output().expect("it can be run"));
    while !output.is_finished() {
        runtime.sleep(Duration::from_millis(10)).await;
    }
    output.join().expect("no panic")
}

/// Runs a program of the release and returns its output.
async fn run(runtime: &Runtime, bootstrap: &str, name: &str, arguments: &[&str]) -> String {
    let mut command = program(name, bootstrap);
    command.args(arguments);
    let output = finished(runtime, command).await;
    assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn programs_of_ac9e3a4_print_the_same_output() {
    let ground = RealGround::start(&RealConfig { data_cores: 1 }).expect("threads");
    ground.block_on(|runtime| async move {
        let address = "127.0.0.1:0".parse().expect("an address");
        let listener = runtime.listen(address, ListenOptions::default()).await.expect("a port");
        let bootstrap = listener.local_addr().to_string();

        let broker = Shared::default();
        broker.borrow_mut().creates = Some(2);
        runtime.spawn_detached("mock", mock::serve(runtime.clone(), listener, broker));

        let drops = |before: &str| {
            let mut drops: Vec<String> =
                (0..100).map(|index| format!("1 {before}drop {index}\n")).collect();
            drops.sort();
            drops.concat()
        };
        let all = format!("{}1 PLACE: rivers\n1 PLACE: sea\n", drops("PLACE: "));
        let orders = "1 Some(\"ann\") Some(Order { item: \"milk\", count: 3 })\n\
                      1 Some(\"ann\") Some(Order { item: \"tea\", count: 2 })\n\
                      1 Some(\"bob\") Some(Order { item: \"rice\", count: 1 })\n\
                      1 left out: Error deserializing VALUE for partition PLACE at offset 3: \
                      expected ident at line 1 column 2\n";
        let programs: [(&str, &[&str], &str); 6] = [
            ("first_producer", &["drops"], "1 PLACE\n1 the last one: true\n"),
            ("first_consumer", &["drops"], &all),
            ("at_least_once", &["drops", "least"], "102 PLACE\n"),
            ("at_most_once", &["drops", "most"], "102 PLACE\n"),
            ("typed_topic", &["orders", "typed"], orders),
            ("every_name", &[], "1 every name works\n"),
        ];

        for (name, arguments, expected) in programs {
            let output = run(&runtime, &bootstrap, &format!("ac9e3a4-{name}"), arguments).await;
            let topic = arguments.first().copied().unwrap_or("-");
            assert_eq!(said(&output, topic), expected, "{name}");
        }
    });
}
