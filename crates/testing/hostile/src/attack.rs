//! Sends malformed frames on many connections until the requested number has reached the broker.

use std::fmt;
use std::io::{self, Write};
use std::net::Shutdown;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use crate::Options;
use crate::corpus::{self, Corpus};
use crate::wire;

/// The number of malformed request frames sent on each test connection.
const FRAMES: u64 = 4;
/// Each thread deletes accidentally created topics after this many connections.
const CLEAN_EVERY: u64 = 2_000;

/// The statistics of a run.
#[derive(Debug, Default)]
pub struct Attack {
    /// Frames that got a response or made the broker close the connection.
    pub reached: u64,
    answers: u64,
    connections: u64,
    created: u64,
    slow: Vec<Slow>,
}

/// A connection whose frames were slow to complete.
#[derive(Clone, Copy, Debug)]
pub struct Slow {
    /// The sequence number of the connection's first generated frame. Together with `--seed`, it
    /// reproduces the frames.
    round: u64,
    begun: Instant,
    took: Duration,
}

/// The time from which the test counts the broker's handling of a frame as slow. It exceeds most
/// wait times that a request can specify.
const SLOW: Duration = Duration::from_millis(300);

impl Attack {
    /// Describes the test's slow requests that were in flight at `moment`, with their types and
    /// durations.
    pub fn at(&self, corpus: &Corpus, moment: Instant) -> Vec<String> {
        let under_way = self
            .slow
            .iter()
            .filter(|slow| slow.begun <= moment && moment <= slow.begun + slow.took);
        let text = |slow: &Slow| {
            let kinds: Vec<String> =
                (slow.round..slow.round + FRAMES).map(|round| corpus.name(round)).collect();
            format!("round {}: {} ms, {}", slow.round, slow.took.as_millis(), kinds.join(", "))
        };
        under_way.map(text).collect()
    }
}

impl fmt::Display for Attack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Attack { reached, answers, connections, created, .. } = self;
        write!(
            f,
            "{reached} frames on {connections} connections, {answers} answers, {created} topics by \
             chance"
        )
    }
}

/// Sends frames until `options.frames` of them have reached the broker.
pub fn run(options: &Options, threads: usize, corpus: &Arc<Corpus>) -> Result<Attack, String> {
    let reached = Arc::new(AtomicU64::new(0));
    let mut running = Vec::new();
    for thread in 0..threads as u64 {
        let corpus = Arc::clone(corpus);
        let reached = Arc::clone(&reached);
        let address = options.address.clone();
        let frames = options.frames;
        let first = (options.seed << 40) + (thread << 32);
        running.push(std::thread::spawn(move || one(&address, frames, &corpus, &reached, first)));
    }
    let mut sum = Attack::default();
    for thread in running {
        let part = thread.join().map_err(|_| "an attacker panicked".to_owned())??;
        sum.reached += part.reached;
        sum.answers += part.answers;
        sum.connections += part.connections;
        sum.created += part.created;
        sum.slow.extend(part.slow);
    }
    Ok(sum)
}

fn one(
    address: &str,
    frames: u64,
    corpus: &Corpus,
    reached: &AtomicU64,
    first: u64,
) -> Result<Attack, String> {
    let mut attack = Attack::default();
    let mut round = first;
    while reached.load(Ordering::Relaxed) < frames {
        let first = round;
        let begun = Instant::now();
        let answers = connection(address, corpus, &mut round)
            .map_err(|why| format!("round {first}: {why}"))?;
        let took = begun.elapsed();
        if took >= SLOW {
            attack.slow.push(Slow { round: first, begun, took });
        }

        // Count the frames that reached the broker: those with a response, plus the one that made
        // it disconnect, if any.
        let here = (answers + 1).min(FRAMES);
        attack.answers += answers;
        attack.reached += here;
        attack.connections += 1;
        reached.fetch_add(here, Ordering::Relaxed);

        if attack.connections % CLEAN_EVERY == 0 {
            let mut stream = wire::connect(address)?;
            attack.created += corpus::clean_up(&mut stream)? as u64;
        }
    }

    let mut stream = wire::connect(address)?;
    attack.created += corpus::clean_up(&mut stream)? as u64;
    Ok(attack)
}

/// Sends a few frames, shuts down the write side and reads to the end. Returns the number of
/// responses.
fn connection(address: &str, corpus: &Corpus, round: &mut u64) -> Result<u64, String> {
    let mut stream = wire::connect(address)?;
    let mut bytes = Vec::new();
    for _ in 0..FRAMES {
        bytes.append(&mut corpus.hostile(*round));
        *round += 1;
    }
    match stream.write_all(&bytes).and_then(|()| stream.shutdown(Shutdown::Write)) {
        Ok(()) => {}
        // Ignore the write error if the broker disconnected before reading all frames.
        Err(error) if is_gone(&error) => {}
        Err(error) => return Err(error.to_string()),
    }
    let mut answers = 0;
    loop {
        match wire::receive(&mut stream) {
            Ok(Some(_)) => answers += 1,
            Ok(None) => return Ok(answers),
            Err(error) => return Err(format!("neither answered nor hung up: {error}")),
        }
    }
}

/// Whether the broker has closed the connection.
pub fn is_gone(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::BrokenPipe | io::ErrorKind::ConnectionReset | io::ErrorKind::NotConnected
    )
}
