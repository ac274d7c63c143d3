//! Clients that never authenticate, on a SASL_PLAINTEXT and a SASL_SSL listener. None may be
//! served, each may hold only little memory for a limited time, and a healthy client must be able
//! to authenticate and work meanwhile.

mod frames;
mod half_open;
mod ports;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::corpus::Corpus;
use crate::healthy::Healthy;
use crate::{ATTACKERS, Options, QUIET, Report, judge_healthy, resident_kib};
use half_open::{KINDS, StalledConnections};
use ports::Ports;

/// The command-line options for the secured listeners.
#[derive(Default)]
pub struct Secured {
    /// The listener with SASL_PLAINTEXT.
    pub sasl: String,
    /// The listener with SASL_SSL.
    pub tls: String,
    /// The CA certificate of the SASL_SSL listener.
    pub authority: PathBuf,
    /// The number of half-open connections that the test opens to the secured listeners.
    pub crowd: u64,
    /// The seconds within which the broker must close the half-open connections; 0 skips the check.
    pub linger_s: u64,
}

/// Runs the checks, prints their results and returns the number of failures.
pub fn run(options: &Options) -> Result<u64, String> {
    let mut report = Report::default();
    let corpus = Corpus::of(&options.address)?;
    let ports = Ports::new(&options.secured)?;
    let healthy = Healthy::start(ports.logged_in()?)?;
    report.result("who logs in is seen to be served", frames::is_served_with_password(&ports)?);
    std::thread::sleep(QUIET);
    let quiet = healthy.take();

    let mut crowd = StalledConnections::default();
    let count = options.secured.crowd.div_ceil(KINDS.len() as u64).max(1);
    for kind in KINDS {
        let before = resident_kib(options.pid)?;
        crowd.add(&ports, kind, count)?;
        // Authenticate one more connection, to ensure that the broker has accepted all earlier ones
        // before its memory is measured.
        ports.logged_in()?;
        let each = resident_kib(options.pid)?.saturating_sub(before) / count;
        let name =
            format!("{count} that {} cost {each} KiB each, at most {}", kind.name, kind.most_kib);
        report.result(&name, each <= kind.most_kib);
    }
    let gathered = Instant::now();
    let open = crowd.trickle();
    report.result(&format!("{open} connections are half open"), open == count * KINDS.len() as u64);

    let before = resident_kib(options.pid)?;
    let (served, logins) = std::thread::scope(|scope| {
        let ports = &ports;
        let corpus = &corpus;
        let each = options.frames.div_ceil(ATTACKERS as u64);
        let firsts = (0..ATTACKERS as u64).map(|thread| (options.seed << 40) + (thread << 32));
        let threads: Vec<_> = firsts
            .map(|first| scope.spawn(move || frames::send(ports, corpus, first..first + each)))
            .collect();
        let end = gathered + Duration::from_secs(options.secured.linger_s);
        let mut logins = 0;
        while (crowd.trickle() > 0 && Instant::now() < end)
            || threads.iter().any(|it| !it.is_finished())
        {
            ports.logged_in()?;
            logins += 1;
            std::thread::sleep(Duration::from_millis(500));
        }
        let served = threads
            .into_iter()
            .map(|it| it.join().map_err(|_| "a stranger panicked".to_owned())?);
        served.sum::<Result<u64, String>>().map(|served| (served, logins))
    })?;
    report.result(
        &format!("of {} connections with bad frames {served} were served", options.frames),
        served == 0,
    );
    report.result(&format!("{logins} new clients logged in meanwhile"), logins > 0);
    if options.secured.linger_s > 0 {
        let left = crowd.trickle();
        let seconds = gathered.elapsed().as_secs();
        report.result(&format!("{left} are half open after {seconds} s"), left == 0);
    }
    let grown = resident_kib(options.pid)?.saturating_sub(before) / 1024;
    report.result(&format!("resident memory grew by {grown} MiB"), grown <= options.grown_mib);
    let beside = healthy.take();
    println!("  alone:  {quiet}\n  beside: {beside}");
    judge_healthy(options, &mut report, &quiet, &beside);
    healthy.finish()?;
    println!("{} passed, {} failed", report.passed, report.failed);
    Ok(report.failed)
}
