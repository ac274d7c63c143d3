//! Sends malformed input to a broker and checks that a concurrent healthy client is unaffected.
//!
//!     hostile HOST:PORT --pid BROKER --disk DIR [--frames N] [--p99-ms MS] [--longest-ms MS] [--grown-mib MIB] [--seed N]
//!
//! The frames are mutations of valid requests for every advertised API and version (generated from
//! the specification, or built directly if they carry records), random bytes, wrong length prefixes
//! and truncated frames. A frame counts once the broker has responded or disconnected. Meanwhile
//! some connections stay idle and others send very slowly. Valid requests of maximum size follow. A
//! probe appends and syncs in DIR, on the broker's disk: stalls that it sees while the frames are
//! sent are tolerated in the client's latency. The output ends with `N passed, N failed`.
//!
//! With `--sasl HOST:PORT --tls HOST:PORT --authority PEM [--crowd N] [--linger-s S]`,
//! unauthenticated clients send the malformed requests to the broker's SASL and TLS listeners: see
//! [`strangers`].
//!
//! This tool has no knowledge of broker internals. It observes only responses, latencies and
//! resident memory.

#![allow(clippy::print_stdout)] // the output is the product

mod attack;
mod corpus;
mod crowd;
mod disk;
#[allow(dead_code)]
#[path = "../../../types/protocol/tests/it/generator.rs"]
mod generator;
mod healthy;
mod heavy;
#[path = "../../../types/protocol/tests/it/mutate.rs"]
mod mutate;
#[allow(dead_code)]
#[path = "../../../../xtask/src/notation.rs"]
mod notation;
#[allow(dead_code)]
#[path = "../../../types/protocol/tests/it/random.rs"]
mod random;
mod strangers;
mod wire;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use corpus::Corpus;
use disk::Probe;
use healthy::{ClientStats, Healthy};

/// Threads that send malformed frames.
const ATTACKERS: usize = 6;
/// The number of idle connections that are opened to measure the broker's memory use per
/// connection.
const IDLE: usize = 1_000;
/// Connections that announce a large frame and send it very slowly.
const TRICKLING: usize = 200;
/// The maximum broker memory per idle connection, in KiB.
const IDLE_KIB: u64 = 16;
/// If the healthy client's slowest round exceeds this many milliseconds, the malformed frames sent
/// during it are reported.
const NOTABLE_MS: f64 = 100.0;
/// How long the well-behaved client's baseline latency is measured before any malformed requests
/// are sent.
const QUIET: Duration = Duration::from_secs(2);

struct Options {
    address: String,
    pid: u32,
    disk: PathBuf,
    frames: u64,
    p99_ms: u64,
    longest_ms: u64,
    grown_mib: u64,
    seed: u64,
    secured: strangers::Secured,
}

fn main() {
    let outcome = Options::parse().and_then(|options| {
        if options.secured.tls.is_empty() { run(&options) } else { strangers::run(&options) }
    });
    match outcome {
        Ok(failed) => std::process::exit(i32::from(failed > 0)),
        Err(why) => {
            eprintln!("{why}");
            std::process::exit(2);
        }
    }
}

impl Options {
    fn parse() -> Result<Options, String> {
        let mut words = std::env::args().skip(1);
        let address = words.next().ok_or("hostile HOST:PORT --pid BROKER [--frames N] …")?;
        let (p99_ms, longest_ms) = (250, 1_000);
        let mut options = Options {
            address,
            pid: 0,
            disk: ".".into(),
            frames: 20_000,
            p99_ms,
            longest_ms,
            grown_mib: 64,
            seed: 1,
            secured: strangers::Secured::default(),
        };

        while let Some(name) = words.next() {
            let word = words.next().ok_or_else(|| format!("{name} needs a value"))?;
            let number = word.parse::<u64>().map_err(|_| format!("{name} needs a number"));
            match name.as_str() {
                "--disk" => options.disk = word.into(),
                "--pid" => options.pid = u32::try_from(number?).map_err(|_| "no such process")?,
                "--frames" => options.frames = number?,
                "--p99-ms" => options.p99_ms = number?,
                "--longest-ms" => options.longest_ms = number?,
                "--grown-mib" => options.grown_mib = number?,
                "--seed" => options.seed = number?,
                "--sasl" => options.secured.sasl = word,
                "--tls" => options.secured.tls = word,
                "--authority" => options.secured.authority = word.into(),
                "--crowd" => options.secured.crowd = number?,
                "--linger-s" => options.secured.linger_s = number?,
                other => return Err(format!("unknown option {other}")),
            }
        }

        Ok(options)
    }
}

/// Runs the checks, prints their results and returns the number of failures.
fn run(options: &Options) -> Result<u64, String> {
    let mut report = Report::default();
    let corpus = Arc::new(Corpus::of(&options.address)?);
    println!("  {} APIs, {} versions", corpus.apis(), corpus.versions());
    let healthy = Healthy::start(wire::connect(&options.address)?)?;
    std::thread::sleep(QUIET);
    let quiet = healthy.take();
    println!("  alone:  {quiet}");

    let before = resident_kib(options.pid)?;
    let idle = crowd::idle(&options.address, IDLE)?;
    let with_idle = resident_kib(options.pid)?;
    let each = with_idle.saturating_sub(before) / IDLE as u64;
    report.result(&format!("{IDLE} idle connections cost {each} KiB each"), each <= IDLE_KIB);
    let trickling = crowd::Trickle::start(&options.address, TRICKLING)?;
    healthy.take();

    let probe = Probe::start(&options.disk)?;
    let attacked = Instant::now();
    let attack = attack::run(options, ATTACKERS, &corpus)?;
    let took = attacked.elapsed();
    let beside = healthy.take();
    let syncs = probe.stop()?;
    println!("  beside: {beside}");
    println!("  {attack} in {:.1} s", took.as_secs_f64());
    let kept = trickling.stop();
    report.result(&format!("{} frames were answered or hung up on", attack.reached), true);
    report.result(
        &format!("{kept} of {TRICKLING} trickling connections are still read"),
        kept == TRICKLING,
    );
    report.result("the idle connections are still served", idle.iter().all(wire::is_alive));
    drop(idle);
    judge_healthy(options, &mut report, &quiet, &beside);
    let longest = beside.longest();
    let disk_ms = longest.begun.map_or(0.0, |begun| syncs.held_up_ms(begun, longest.took()));
    judge_longest(options, &mut report, "beside hostile frames", longest.ms(), disk_ms);
    if let Some(begun) = longest.begun.filter(|_| longest.ms() > NOTABLE_MS) {
        println!(
            "  the longest round began {:.1} s after the attack; under way were:",
            (begun - attacked).as_secs_f64()
        );
        attack.at(&corpus, begun).iter().for_each(|slow| println!("    {slow}"));
    }
    // Give the broker time to free queued buffers, and its allocator time to release memory.
    std::thread::sleep(Duration::from_secs(2));
    let after = resident_kib(options.pid)?;
    let grown = after.saturating_sub(before) / 1024;
    let name = format!(
        "resident memory grew by {grown} MiB, from {} to {} MiB",
        before / 1024,
        after / 1024
    );
    report.result(&name, grown <= options.grown_mib);
    let (longest, errors) = heavy::run(&options.address, &healthy)?;
    report.result(
        &format!("the healthy client saw {errors} errors beside heavy requests"),
        errors == 0,
    );
    // During the large requests, count disk stalls against the well-behaved client's latency limit,
    // because the broker itself causes those stalls.
    judge_longest(options, &mut report, "beside heavy requests", longest.ms(), 0.0);
    healthy.finish()?;
    println!("{} passed, {} failed", report.passed, report.failed);
    Ok(report.failed)
}

fn judge_healthy(
    options: &Options,
    report: &mut Report,
    quiet: &ClientStats,
    beside: &ClientStats,
) {
    report.result(&format!("the healthy client saw {} errors", beside.errors), beside.errors == 0);
    report.result(
        &format!("it went on: {} rounds", beside.rounds),
        beside.rounds > 0 && quiet.rounds > 0,
    );
    let p99 = beside.p99_ms();
    report.result(
        &format!("its p99 was {p99:.1} ms, at most {} ms are allowed", options.p99_ms),
        p99 <= options.p99_ms as f64,
    );
}

fn judge_longest(options: &Options, report: &mut Report, when: &str, ms: f64, disk_ms: f64) {
    let allowed = options.longest_ms;
    let name = format!(
        "its longest round {when} took {ms:.0} ms, at most {allowed} ms are allowed, and \
         {disk_ms:.0} ms for the disk"
    );
    report.result(&name, ms - disk_ms <= allowed as f64);
}

#[derive(Default)]
struct Report {
    passed: u64,
    failed: u64,
}

impl Report {
    fn result(&mut self, name: &str, good: bool) {
        println!("{} {name}", if good { "ok" } else { "FAIL" });
        self.passed += u64::from(good);
        self.failed += u64::from(!good);
    }
}

/// The broker's resident memory.
fn resident_kib(pid: u32) -> Result<u64, String> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status"))
        .map_err(|error| format!("the broker (process {pid}) is gone: {error}"))?;
    let line = status.lines().find(|line| line.starts_with("VmRSS:")).ok_or("no VmRSS")?;
    line.split_whitespace().nth(1).and_then(|word| word.parse().ok()).ok_or_else(|| line.to_owned())
}
