//! Measures the CPU time used during a benchmark run by the broker, by the load generator, and by
//! other processes, which indicates interference.

use std::fs;
use std::time::Instant;

/// Clock ticks per second of the procfs counters; Linux uses 100 on every machine we know.
const TICKS_PER_S: f64 = 100.0;

/// The CPU time counters of the broker, the load generator and the host at the start of a benchmark
/// run, from which `line` computes the usage.
pub struct Usage {
    pids: Vec<u32>,
    begun: Instant,
    broker: f64,
    own: f64,
    machine: f64,
    steal: f64,
}

impl Usage {
    /// Starts measuring; `pids` are the broker processes.
    pub fn start(pids: Vec<u32>) -> Self {
        let (machine, steal) = machine();
        Self {
            begun: Instant::now(),
            broker: pids.iter().copied().map(process).sum(),
            pids,
            own: process(std::process::id()),
            machine,
            steal,
        }
    }

    /// Seconds since the start.
    pub fn seconds(&self) -> f64 {
        self.begun.elapsed().as_secs_f64()
    }

    /// Formats the elapsed time and CPU usage as `seconds=… broker_cpu_s=… own_cpu_s=…
    /// other_cpu_s=… steal_s=…`.
    pub fn line(&self) -> String {
        let (seconds, (machine, steal)) = (self.seconds(), machine());
        let broker = self.pids.iter().copied().map(process).sum::<f64>() - self.broker;
        let own = process(std::process::id()) - self.own;
        let other = machine - self.machine - broker - own;
        let steal = steal - self.steal;
        format!(
            "seconds={seconds:.3} broker_cpu_s={broker:.2} own_cpu_s={own:.2} \
             other_cpu_s={other:.2} steal_s={steal:.2}"
        )
    }
}

/// CPU seconds of a process so far, all its threads.
fn process(pid: u32) -> f64 {
    let Ok(stat) = fs::read_to_string(format!("/proc/{pid}/stat")) else {
        return 0.0;
    };
    // Split only the part of `/proc/PID/stat` after the parenthesized command name, because that
    // name may contain spaces.
    let fields: Vec<&str> = stat.rsplit(')').next().unwrap_or("").split_whitespace().collect();
    let ticks =
        |index: usize| fields.get(index).and_then(|field| field.parse::<f64>().ok()).unwrap_or(0.0);
    (ticks(11) + ticks(12)) / TICKS_PER_S
}

/// The machine's cumulative busy time and steal time, in CPU seconds.
fn machine() -> (f64, f64) {
    let stat = fs::read_to_string("/proc/stat").unwrap_or_default();
    let ticks: Vec<f64> = stat
        .lines()
        .next()
        .unwrap_or("")
        .split_whitespace()
        .skip(1)
        .filter_map(|field| field.parse().ok())
        .collect();
    let at = |index: usize| ticks.get(index).copied().unwrap_or(0.0);
    ((at(0) + at(1) + at(2) + at(5) + at(6)) / TICKS_PER_S, at(7) / TICKS_PER_S)
}
