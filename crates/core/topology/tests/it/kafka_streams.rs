//! Comparisons with Kafka Streams: recorded scripts, and random ones that
//! `conformance/oracles/topology/run` plays to a JVM.
//!
//! Every byte must be equal. Where Kafka Streams has a known bug, that bug is planted in this crate
//! for the comparison; the tests in `joins` show that each of them gives a wrong result.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use headwater_testkit::script::{Format, check_recording};
use headwater_topology::KafkaStreamsBug;

use crate::generate::{self, Case};
use crate::script::{Interpreter, Line};

#[test]
fn recorded_scripts_print_what_kafka_streams_printed() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/kafka-streams");
    let files: Vec<_> = std::fs::read_dir(directory)
        .expect("the recordings")
        .map(|file| file.expect("a file").path())
        .collect();
    assert!(!files.is_empty());
    for file in files {
        let mut interpreter = Interpreter::default();
        check_recording(&file, Format::Indented(2), |line| interpreter.run(line));
    }
}

/// Runs a case on this crate, and returns its lines with their output.
fn transcript(case: &Case, bugs: &[KafkaStreamsBug]) -> Vec<String> {
    let start = bugs.iter().fold(case.start.clone(), |line, bug| format!("{line} +{bug:?}"));
    let mut interpreter = Interpreter::default();
    let mut lines = Vec::new();
    for line in case.lines() {
        lines.push(line.to_owned());
        let output = interpreter.run(if line == case.start { &start } else { line });
        lines.extend(output.iter().map(|output| format!("  {output}")));
    }
    lines
}

/// Returns the bugs without which a case's output differs from that of Kafka Streams.
fn needed_bugs(case: &Case) -> Vec<KafkaStreamsBug> {
    let mut needed = KafkaStreamsBug::ALL.to_vec();
    let theirs = transcript(case, &needed);
    if transcript(case, &[]) == theirs {
        return Vec::new();
    }

    for bug in KafkaStreamsBug::ALL {
        let fewer: Vec<_> = needed.iter().copied().filter(|other| other != bug).collect();
        if transcript(case, &fewer) == theirs {
            needed = fewer;
        }
    }
    needed
}

/// Whether a case has what a bug needs. A correction must not change any other case.
fn can_show(case: &Case, bug: KafkaStreamsBug) -> bool {
    use KafkaStreamsBug::*;

    let lines: Vec<_> = case.definitions.iter().map(|text| Line::new(text)).collect();
    let cached = case.start.contains("+cache");
    lines.iter().any(|line| match (bug, line.words[0]) {
        (UnforwardedLookup, "join" | "foreign-key-join") => cached && !line.has("before"),
        (SharedInput, "join") => {
            let [left, right] = [2, 3].map(|side| sources(&lines, line.words[side]));
            !line.has("before") && left.iter().any(|source| right.contains(source))
        }
        (MissingResponse | DroppedDeletion, "foreign-key-join") => !line.has("left"),
        (InitialValueAsOld, "aggregate") => !cached || line.has("uncached") || line.has("history"),
        (SuppressedValueAsOld, "suppress") => true,
        (UnmatchedWithinGrace, "join") => {
            line.has("before") && (line.has("left") || line.has("outer")) && !line.has("eager")
        }
        (EarlyExpiry, "join") => line.has("before"),
        _ => false,
    })
}

/// The source topics of the stream or table that has this name.
fn sources<'a>(definitions: &[Line<'a>], name: &'a str) -> Vec<&'a str> {
    let line = definitions.iter().find(|line| line.words[1] == name).expect("a definition");
    match &line.words[2..] {
        [] => vec![name],
        inputs => inputs.iter().flat_map(|input| sources(definitions, input)).collect(),
    }
}

struct Oracle {
    process: Child,
    output: BufReader<ChildStdout>,
}

impl Oracle {
    fn start() -> Oracle {
        let command = std::env::var("HEADWATER_TOPOLOGY_ORACLE")
            .expect("conformance/oracles/topology/run sets the command");
        let mut shell = Command::new("bash");
        let mut process = shell
            .args(["-c", &command])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("bash");
        Oracle { output: BufReader::new(process.stdout.take().expect("a pipe")), process }
    }

    /// Runs a case on Kafka Streams and on this crate, and returns both outputs if they differ.
    fn difference(&mut self, case: &Case) -> Option<[Vec<String>; 2]> {
        let script: String = case.lines().flat_map(|line| [line, "\n"]).collect();
        self.process
            .stdin
            .as_mut()
            .expect("a pipe")
            .write_all(script.as_bytes())
            .expect("the oracle runs");
        let ours = transcript(case, KafkaStreamsBug::ALL);
        let lines = (&mut self.output).lines().map(|line| line.expect("the oracle runs"));
        let theirs: Vec<String> =
            lines.take_while(|line| line != "end").chain(["end".to_owned()]).collect();
        (theirs != ours).then_some([theirs, ours])
    }

    /// Minimizes a failing case by removing the operators and input that are not needed to
    /// reproduce the difference.
    fn shrink(&mut self, case: &mut Case, [theirs, ours]: &[Vec<String>; 2]) {
        let common = theirs.iter().zip(ours).take_while(|(theirs, ours)| theirs == ours);
        case.input.truncate(
            common.filter(|(line, _)| line.starts_with("send") || line.starts_with("wait")).count(),
        );
        for index in (0..case.definitions.len()).rev() {
            let line = case.definitions.remove(index);
            let words = Line::new(&line).words;
            let named = words[0] != "sink"
                && case.lines().any(|other| Line::new(other).words.contains(&words[1]));
            if named || self.difference(case).is_none() {
                case.definitions.insert(index, line);
            }
        }
        for size in [8, 1] {
            for index in (0..case.input.len()).step_by(size).rev() {
                let removed: Vec<_> =
                    case.input.drain(index..case.input.len().min(index + size)).collect();
                if self.difference(case).is_none() {
                    case.input.splice(index..index, removed);
                }
            }
        }
    }
}

impl Drop for Oracle {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        self.process.wait().expect("a child process");
    }
}

#[test]
#[ignore = "needs Java; conformance/oracles/topology/run runs it"]
fn random_topologies_equal_those_of_kafka_streams() {
    const MAX_REPORTS: usize = 5;
    let seeds = headwater_testkit::seeds(200);
    let first = seeds.start;

    let mut oracle = Oracle::start();
    let mut counts = BTreeMap::<_, usize>::new();
    let mut differing = Vec::new();
    for seed in seeds.clone() {
        if seed > first && seed % 100 == 0 {
            eprintln!("{} compared, {} differ", seed - first, differing.len());
        }
        let mut case = generate::case(seed);
        let Some(transcripts) = oracle.difference(&case) else {
            let bugs = needed_bugs(&case);
            assert!(bugs.iter().all(|bug| can_show(&case, *bug)), "seed {seed} needs {bugs:?}");
            *counts.entry(bugs).or_default() += 1;
            continue;
        };

        differing.push(seed);
        if differing.len() <= MAX_REPORTS {
            oracle.shrink(&mut case, &transcripts);
            let [theirs, ours] = oracle.difference(&case).expect("shrinking keeps the difference");
            let common =
                theirs.iter().zip(&ours).take_while(|(theirs, ours)| theirs == ours).count();
            let script: Vec<_> = case.lines().collect();
            let [theirs, ours] =
                [theirs, ours].map(|lines| lines[common..lines.len().min(common + 8)].join("\n"));
            eprintln!(
                "# seed {seed}\n{}\n# from the first difference on, Kafka Streams:\n{theirs}\n# \
                 ours:\n{ours}\n",
                script.join("\n")
            );
        }
    }

    assert!(differing.is_empty(), "{} seeds differ: {differing:?}", differing.len());
    eprintln!("the topologies of seeds {seeds:?} are equal, by planted bugs: {counts:?}");
}
