//! `headwater start --background`: runs the node in a process that is detached from the terminal.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::cluster::waiting::missing_majority;
use crate::data_directory::{self, LOG_FILE, OLD_LOG_FILE};
use crate::failure::Failure;
use crate::launch::{STANDARD_OUTPUT, banner, hidden_overrides};
use crate::nodes::{self, Running};

/// The size above which a background node's log output file is rotated at the next start. One old
/// file is kept.
const MOST_LOG_BYTES: u64 = 10 << 20;

/// The interval between readiness checks of the new process.
pub const INTERVAL: Duration = Duration::from_millis(2);

/// The interval between diagnoses of a node that is not ready yet.
const REPORT_INTERVAL: Duration = Duration::from_secs(3);

/// Starts the process and waits until the node is ready, or reports why it is not.
pub fn start(directory: &Path, port_file: Option<&Path>, quiet: bool) -> Result<Running, Failure> {
    if let Some(node) = nodes::node_on(directory)? {
        let port = node.port().unwrap_or_default();
        let program = banner::program();
        let directory = directory.display();
        return Err(Failure(format!(
            "A node runs on {directory} already. `{program} stop {port}` stops it."
        )));
    }

    let is_new_cluster = !data_directory::is_of_node(directory);
    let mut process = Detached::spawn(
        directory,
        std::env::args_os().skip(1).filter(|word| word != "--background"),
    )?;

    // No timeout: log recovery may take minutes, and Ctrl-C here does not stop the node.
    let mut next_report = Instant::now() + REPORT_INTERVAL;
    let mut reported = None;
    let node = loop {
        // Also wait for the port file, which the node writes after its run file reports readiness.
        if let Some(node) = process.ready()?
            && port_file.is_none_or(|file| file.as_os_str() == STANDARD_OUTPUT || file.exists())
        {
            break node;
        }

        if Instant::now() >= next_report {
            let cause = process.cause_of_wait();
            if let Some(text) = cause.as_ref().filter(|_| cause != reported) {
                eprintln!("{text}");
            }
            (next_report, reported) = (Instant::now() + REPORT_INTERVAL, cause);
        }
        std::thread::sleep(INTERVAL);
    };

    if !quiet {
        let program = banner::program();
        let port = node.port().unwrap_or_default();
        let ending =
            format!("`{program} stop {port}` stops it, `{program} logs {port}` shows its log.");
        let text = banner::text(&node, is_new_cluster, &program, &ending);
        let written = io::stdout().lock().write_all(text.as_bytes());
        written.map_err(|error| Failure::about("standard output", error))?;
    }

    Ok(node)
}

/// Opens the log file, and returns it with the position at which this run's output begins.
fn open_log(directory: &Path) -> io::Result<(File, u64)> {
    let path = directory.join(LOG_FILE);
    if path.metadata().is_ok_and(|found| found.len() > MOST_LOG_BYTES) {
        fs::rename(&path, directory.join(OLD_LOG_FILE))?;
    }
    let log = File::options().create(true).append(true).open(&path)?;
    let begin = log.metadata()?.len();
    Ok((log, begin))
}

/// A node's process, which logs to a file in its data directory.
pub struct Detached {
    pub child: Child,
    pub directory: PathBuf,
    /// The node's log file. It is kept open, because an ephemeral node deletes its directory when
    /// it fails.
    log_reader: File,
    log_begin: u64,
}

impl Detached {
    /// Starts this executable with the arguments `words`.
    pub fn spawn(directory: &Path, words: impl Iterator<Item = OsString>) -> Result<Self, Failure> {
        fs::create_dir_all(directory)
            .map_err(|error| Failure::about(directory.display(), error))?;
        let path = directory.join(LOG_FILE);
        let (log, log_begin) =
            open_log(directory).map_err(|error| Failure::about(path.display(), error))?;
        let log_reader =
            File::open(&path).map_err(|error| Failure::about(path.display(), error))?;
        let mut command = Command::new(headwater_runtime::os::executable());
        let (words, overrides) = split_overrides(words);
        command.arg0(banner::program()).args(words).arg("--detached-in").arg(directory);
        command.stdout(Stdio::null()).stderr(log);
        let child = hidden_overrides::spawn(&mut command, &overrides)
            .map_err(|error| Failure::about("a process of its own", error))?;
        Ok(Self { child, directory: directory.to_owned(), log_reader, log_begin })
    }

    /// Why the node is not ready: voters that are down, or else the first warning in its log.
    fn cause_of_wait(&self) -> Option<String> {
        missing_majority(&self.directory).or_else(|| {
            let log = self.directory.join(LOG_FILE);
            let warnings = reasons(&tail(&self.log_reader, self.log_begin));
            Some(format!(
                "The node is not ready yet. {} says:\n{}",
                log.display(),
                warnings.lines().next()?
            ))
        })
    }

    /// Returns the node once its run file shows that it is ready. Fails if the process has exited.
    pub fn ready(&mut self) -> Result<Option<Running>, Failure> {
        let failed = |error| Failure::about("the node's process", error);
        if self.child.try_wait().map_err(failed)?.is_some() {
            let said = tail(&self.log_reader, self.log_begin);
            return Err(Failure(format!("The node did not start.\n{}", reasons(&said))));
        }
        Ok(nodes::find(&nodes::own_folder().map_err(failed)?, self.child.id())
            .filter(Running::is_ready))
    }
}

/// Splits a command line into the other arguments and the values of `--override`.
fn split_overrides(mut words: impl Iterator<Item = OsString>) -> (Vec<OsString>, Vec<String>) {
    let (mut others, mut overrides) = (Vec::new(), Vec::new());
    while let Some(word) = words.next() {
        if word == "--override" {
            overrides.extend(words.next().map(|pair| pair.to_string_lossy().into_owned()));
        } else if let Some(pair) = word.to_str().and_then(|word| word.strip_prefix("--override=")) {
            overrides.push(pair.to_owned());
        } else {
            others.push(word);
        }
    }
    (others, overrides)
}

/// The output of a node that failed to start, without the INFO and DEBUG lines.
fn reasons(said: &str) -> String {
    let is_story = |line: &str| {
        let level = line.split_whitespace().nth(1);
        level.is_some_and(|level| ["INFO", "DEBUG"].contains(&level))
            || ["INFO", "DEBUG"]
                .iter()
                .any(|level| line.starts_with('{') && line.contains(&format!("\"{level}\"")))
    };
    said.lines().filter(|line| !is_story(line)).collect::<Vec<_>>().join("\n")
}

/// Reads at most 64 KiB of a log file, starting at `from`.
fn tail(mut file: &File, from: u64) -> String {
    const MOST_BYTES: u64 = 64 << 10;
    let mut read = || {
        file.seek(SeekFrom::Start(from))?;
        let mut bytes = Vec::new();
        file.take(MOST_BYTES).read_to_end(&mut bytes)?;
        io::Result::Ok(String::from_utf8_lossy(&bytes).into_owned())
    };
    read().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_start_is_reported_without_info_lines() {
        let said = "2026-01-01T00:00:00Z  INFO headwater: storage is formatted\n\
                    {\"level\":\"INFO\",\"message\":\"x\"}\n\
                    2026-01-01T00:00:00Z  WARN headwater: something\n127.0.0.1:9092: the port is \
                    taken\n";
        assert_eq!(
            reasons(said),
            "2026-01-01T00:00:00Z  WARN headwater: something\n127.0.0.1:9092: the port is taken"
        );
    }
}
