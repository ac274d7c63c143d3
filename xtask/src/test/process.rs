//! A ring's process: bash with the ring's line, its output in a file, its time and what it took of the processor.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Clock ticks a second in `/proc/PID/stat`; the same on all Linux platforms that Rust knows.
pub const TICKS_PER_SECOND: u64 = 100;

/// The exit code of a process that was stopped at its time limit.
pub const TIMED_OUT: i32 = 124;

/// A process that runs.
pub struct Running {
    child: Child,
    begun: Instant,
    log: PathBuf,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ended {
    /// Its exit code; 128 and more after a signal.
    pub code: i32,
    /// Time on the clock.
    pub took: Duration,
    /// Processor time of it and of all children that it waited for.
    pub processor: Duration,
}

impl Running {
    /// Starts `line` in `folder`. After `limit` it is told to end, and ended 20 seconds later.
    pub fn start(
        line: &str,
        folder: &Path,
        log: &Path,
        limit: Duration,
        environment: &[(&str, String)],
    ) -> io::Result<Self> {
        let output = File::create(log)?;
        // In the foreground, so that Ctrl-C reaches all; the scripts stop what they started when they are told to end.
        let child = Command::new("timeout")
            .args(["--foreground", "--kill-after=20", &limit.as_secs().to_string(), "bash", "-c", line])
            .current_dir(folder)
            .envs(environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null())
            .stderr(output.try_clone()?)
            .stdout(output)
            .spawn()?;
        Ok(Self { child, begun: Instant::now(), log: log.to_owned() })
    }

    /// Where its output is.
    pub fn log(&self) -> &Path {
        &self.log
    }

    /// How it ended, if it has.
    pub fn ended(&mut self) -> io::Result<Option<Ended>> {
        // A process that has ended keeps its times until it is waited for.
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.child.id()))?;
        let Some((state, processor)) = times(&stat) else { return Ok(None) };
        if state != 'Z' {
            return Ok(None);
        }
        let status = self.child.wait()?;
        let code = status.code().unwrap_or(128);
        Ok(Some(Ended { code, took: self.begun.elapsed(), processor }))
    }
}

/// State and processor time, children included, of a line of `/proc/PID/stat`.
fn times(stat: &str) -> Option<(char, Duration)> {
    // The name of the program stands in parentheses and may contain anything.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace();
    let state = fields.next()?.chars().next()?;
    // Behind the state: 10 others, then utime, stime, cutime, cstime.
    let ticks: u64 = fields.skip(10).take(4).filter_map(|field| field.parse::<u64>().ok()).sum();
    Some((state, Duration::from_millis(ticks * 1000 / TICKS_PER_SECOND)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_found_behind_any_name() {
        let stat = "7 (a) b) Z 1 7 7 0 -1 4228100 500 900 0 0 150 50 1000 300 20 0 1 0 99 0 0";
        assert_eq!(times(stat), Some(('Z', Duration::from_secs(15))));
        assert_eq!(times("nonsense"), None);
    }

    #[test]
    fn a_process_tells_its_code_and_its_output_stays() {
        let log = std::env::temp_dir().join(format!("headwater-xtask-{}.log", std::process::id()));
        let folder = std::env::temp_dir();
        let words = [("WORD", "hello".to_owned())];
        let mut running =
            Running::start("echo $WORD; exit 3", &folder, &log, Duration::from_secs(30), &words)
                .expect("bash is there");
        let ended = loop {
            if let Some(ended) = running.ended().expect("a child of ours") {
                break ended;
            }
            std::thread::sleep(Duration::from_millis(5));
        };
        let said = std::fs::read_to_string(running.log()).expect("the log");
        std::fs::remove_file(&log).expect("the log");
        assert_eq!((ended.code, said.as_str()), (3, "hello\n"));
    }
}
