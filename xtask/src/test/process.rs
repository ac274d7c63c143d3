//! Runs a suite's command in bash, logs its output to a file, and measures its elapsed and CPU
//! time.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Clock ticks per second in `/proc/PID/stat`; the same on all Linux platforms that Rust supports.
pub const TICKS_PER_SECOND: u64 = 100;

/// The exit code of a process that was stopped at its time limit.
pub const TIMED_OUT: i32 = 124;

/// A running suite process.
pub struct Running {
    child: Child,
    begun: Instant,
    log: PathBuf,
}

/// The result of a finished process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ended {
    /// The exit code; 128 or more after a signal.
    pub code: i32,
    /// The elapsed time.
    pub took: Duration,
    /// The CPU time of the process and of all children that it waited for.
    pub processor: Duration,
}

impl Running {
    /// Starts `line` in `folder`. The process gets SIGTERM after `limit`, and SIGKILL 20 seconds
    /// later.
    pub fn start(
        line: &str,
        folder: &Path,
        log: &Path,
        limit: Duration,
        environment: &[(&str, String)],
    ) -> io::Result<Self> {
        let output = File::create(log)?;
        // `--foreground` lets Ctrl-C reach all processes. On SIGTERM, the scripts stop their own
        // children.
        let child = Command::new("timeout")
            .args([
                "--foreground",
                "--kill-after=20",
                &limit.as_secs().to_string(),
                "bash",
                "-c",
                line,
            ])
            .current_dir(folder)
            .envs(environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null())
            .stderr(output.try_clone()?)
            .stdout(output)
            .spawn()?;
        Ok(Self { child, begun: Instant::now(), log: log.to_owned() })
    }

    /// The path of the log file.
    pub fn log(&self) -> &Path {
        &self.log
    }

    /// The result, if the process has exited.
    pub fn ended(&mut self) -> io::Result<Option<Ended>> {
        // A zombie's CPU times stay in `/proc` until it is reaped.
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
    // The program name is in parentheses and may contain any character.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace();
    let state = fields.next()?.chars().next()?;
    // After the state come 10 other fields, then utime, stime, cutime, cstime.
    let ticks: u64 = fields.skip(10).take(4).filter_map(|field| field.parse::<u64>().ok()).sum();
    Some((state, Duration::from_millis(ticks * 1000 / TICKS_PER_SECOND)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_parsed_after_any_program_name() {
        let stat = "7 (a) b) Z 1 7 7 0 -1 4228100 500 900 0 0 150 50 1000 300 20 0 1 0 99 0 0";
        assert_eq!(times(stat), Some(('Z', Duration::from_secs(15))));
        assert_eq!(times("nonsense"), None);
    }

    #[test]
    fn a_process_reports_its_exit_code_and_logs_its_output() {
        let directory = headwater_testkit::TempDir::new("xtask");
        let log = directory.join("log");
        let words = [("WORD", "hello".to_owned())];
        let mut running =
            Running::start("echo $WORD; exit 3", &directory, &log, Duration::from_secs(30), &words)
                .expect("bash is there");
        let ended = headwater_testkit::wait_for("the command exits", || {
            running.ended().expect("a child of ours")
        });
        let said = std::fs::read_to_string(running.log()).expect("the log");
        assert_eq!((ended.code, said.as_str()), (3, "hello\n"));
    }
}
