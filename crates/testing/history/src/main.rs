//! `headwater-history`: the recording clients and the checker. `conformance/scenarios/history/run`
//! kills the clients and their broker.
#![allow(clippy::print_stdout)]

mod clients;
mod recorder;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use headwater_client::config::properties;
use headwater_history::{ANOMALIES, History, judge};

use clients::Cluster;
use recorder::Recorder;

const USAGE: &str = "\
headwater-history check FILE…                                   judges a history that may lie in several files
headwater-history list                                          what it looks for
headwater-history create BOOTSTRAP TOPIC PARTITIONS
headwater-history write BOOTSTRAP TOPIC PARTITIONS FILE CLIENT ID   transactions of a transactional id, until it is killed or fenced
headwater-history send BOOTSTRAP TOPIC PARTITIONS FILE CLIENT       records without transactions, until it is killed
headwater-history read BOOTSTRAP TOPIC PARTITIONS FILE CLIENT       read_committed, until it is killed
headwater-history finish BOOTSTRAP TOPIC PARTITIONS FILE CLIENT ID… what is there at the end, with the offsets of each id's group
Words KEY=VALUE at the end configure the client. With group.id a reader is a member; pause.ms lies between a producer's operations.";

/// The maximum number of occurrences printed per anomaly.
const SHOWN: usize = 5;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let outcome = match arguments.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["list"] => {
            for anomaly in ANOMALIES {
                println!(
                    "{:<24} {:<8} {}",
                    anomaly.name,
                    if anomaly.is_bad { "" } else { "allowed" },
                    anomaly.says
                );
            }
            Ok(())
        }
        ["check", files @ ..] if !files.is_empty() => check(files),
        [verb, bootstrap, topic, partitions, rest @ ..] => {
            play(verb, bootstrap, topic, partitions, rest)
        }
        _ => Err(USAGE.to_owned()),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            println!("{why}");
            ExitCode::FAILURE
        }
    }
}

/// Checks the history files, and prints the anomalies and a summary line.
fn check(files: &[&str]) -> Result<(), String> {
    if let Some(blind) = headwater_history::anomalies::blind_to() {
        return Err(format!("FAIL history {blind} is not found in its own example"));
    }

    let mut text = String::new();
    for file in files {
        let read = std::fs::read_to_string(file).map_err(|error| format!("{file}: {error}"))?;
        // Drop an incomplete last line, which a killed client may have left.
        text.push_str(&read[..read.rfind('\n').map_or(0, |end| end + 1)]);
    }
    let history = History::parse(&text)?;

    let (mut counts, mut bad): (BTreeMap<&str, usize>, usize) = (BTreeMap::new(), 0);
    for found in judge(&history) {
        let count = counts.entry(found.anomaly).or_default();
        *count += 1;
        bad += usize::from(found.is_bad);
        if found.is_bad && *count <= SHOWN {
            println!("  {}: {}", found.anomaly, found.what);
        }
    }

    let of = |outcome| {
        history.operations.iter().filter(|it| it.transaction && it.outcome == outcome).count()
    };
    use headwater_history::Outcome::{Done, Failed, Unknown};
    let there: usize = history.logs.values().map(Vec::len).sum();
    println!(
        "{} transactions committed, {} aborted, {} unknown; {there} records there; {counts:?}",
        of(Done),
        of(Failed),
        of(Unknown)
    );

    if of(Done) == 0 || history.logs.is_empty() {
        return Err("FAIL history nothing was committed, or nobody looked at the end".to_owned());
    }
    if bad > 0 {
        return Err(format!("FAIL history {bad} anomalies"));
    }

    println!("ok history");
    Ok(())
}

fn play(
    verb: &str,
    bootstrap: &str,
    topic: &str,
    partitions: &str,
    rest: &[&str],
) -> Result<(), String> {
    let partitions = partitions.parse().map_err(|_| USAGE.to_owned())?;
    let bootstrap = bootstrap.to_owned();
    let topic = topic.to_owned();

    let (rest, pairs) = rest.split_at(rest.iter().take_while(|word| !word.contains('=')).count());
    let mut given = properties(pairs.iter().filter_map(|pair| pair.split_once('=')));
    let pause_ms = given.remove("pause.ms").map_or(Ok(0), |text| text.parse());
    let pause = Duration::from_millis(pause_ms.map_err(|_| USAGE.to_owned())?);

    let recorder = match rest {
        [file, client, ..] => {
            let client = client.parse().map_err(|_| USAGE.to_owned())?;
            Some(Recorder::open(file, client).map_err(|error| format!("{file}: {error}"))?)
        }
        _ => None,
    };
    let ids: Vec<String> = rest.iter().skip(2).map(|&id| id.to_owned()).collect();
    let verb = verb.to_owned();

    headwater_client::run(|runtime| async move {
        let cluster = Cluster { runtime, bootstrap, topic, partitions, given, pause };
        match (verb.as_str(), recorder, ids.as_slice()) {
            ("create", None, []) => cluster.create().await,
            ("write", Some(recorder), [id]) => clients::write::write(&cluster, recorder, id).await,
            ("send", Some(recorder), []) => clients::send::send(&cluster, recorder).await,
            ("read", Some(recorder), []) => clients::read::read(&cluster, recorder).await,
            ("finish", Some(recorder), ids) => clients::read::finish(&cluster, recorder, ids).await,
            _ => Err(headwater_client::Error::new(headwater_client::ErrorKind::Config, USAGE)),
        }
    })
    .map_err(|error| format!("{error:#}"))
}
