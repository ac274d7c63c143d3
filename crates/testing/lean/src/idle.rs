//! Measures the memory and CPU cost of idle connections.

use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::arguments::Arguments;
use crate::usage::Usage;
use crate::wire::Connection;

/// Opens the connections, sends ApiVersions on each as clients do, and measures the broker while
/// they are idle.
pub fn run(given: &Arguments) -> Result<String, String> {
    let (count, seconds) = (given.count("connections", 1000)?, given.count("seconds", 5)?);
    let before = given.pids()?.into_iter().map(resident_kib).sum::<f64>();
    let begun = Instant::now();
    let connections = Connection::open_all(&given.broker, count)?;
    let opened_ms = begun.elapsed().as_secs_f64() * 1000.0;
    let usage = Usage::start(given.pids()?);
    sleep(Duration::from_secs(seconds as u64));
    let cost = usage.line();
    let grown = given.pids()?.into_iter().map(resident_kib).sum::<f64>() - before;
    drop(connections);
    Ok(format!(
        "connections={count} opened_ms={opened_ms:.1} grown_mib={:.2} {cost}",
        grown / 1024.0
    ))
}

/// Resident memory of a process.
fn resident_kib(pid: u32) -> f64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|rest| rest.split_whitespace().next()?.parse().ok()).unwrap_or(0.0)
}
