//! Comparisons with Kafka Streams: recorded scripts, and random ones that
//! `conformance/oracles/topology/run` plays to a JVM.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use headwater_testkit::script::{Format, check_recording};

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
        let mut interpreter = Interpreter::default();
        let mut ours = Vec::new();
        for line in case.lines() {
            ours.push(line.to_owned());
            ours.extend(interpreter.run(line).iter().map(|output| format!("  {output}")));
        }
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
    let first: u64 =
        std::env::var("HEADWATER_FIRST_SEED").map_or(0, |seed| seed.parse().expect("a number"));
    let seeds = first..first + headwater_testkit::seed_count(200);

    let mut oracle = Oracle::start();
    let mut differing = Vec::new();
    for seed in seeds.clone() {
        if seed > first && seed % 100 == 0 {
            eprintln!("{} compared, {} differ", seed - first, differing.len());
        }
        let mut case = generate::case(seed);
        let Some(transcripts) = oracle.difference(&case) else { continue };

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
    eprintln!("the topologies of seeds {seeds:?} are equal");
}
