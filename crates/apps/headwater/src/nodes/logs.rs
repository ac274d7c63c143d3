//! `headwater logs`: what a node has logged into a file.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use super::choice::choose;
use crate::cli::LogsArguments;
use crate::data_directory;
use crate::failure::Failure;

/// The log of a node in the background, in its data directory.
pub const LOG_FILE: &str = "headwater.log";
/// What the log was before it began anew.
pub const OLD_LOG_FILE: &str = "headwater.log.old";

/// How often a log that is followed is looked at.
const INTERVAL: Duration = Duration::from_millis(100);

pub fn run(arguments: &LogsArguments) -> Result<ExitCode, Failure> {
    let path = file_of(arguments.node.as_deref())?;
    let mut file = File::open(&path).map_err(|error| Failure::about(path.display(), error))?;
    loop {
        match io::copy(&mut file, &mut io::stdout().lock()) {
            // Whoever pipes into `head` has seen enough.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => break,
            Err(error) => return Err(Failure::about(path.display(), error)),
            Ok(_) if !arguments.follow => break,
            Ok(_) => std::thread::sleep(INTERVAL),
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The log of the node that is meant, or of one that has ended.
fn file_of(wanted: Option<&str>) -> Result<PathBuf, Failure> {
    let none = match choose(wanted, "logs") {
        Ok(node) => {
            let elsewhere = || {
                let pid = node.pid;
                Failure(format!(
                    "Process {pid} does not log into a file, but to the terminal or service that started it."
                ))
            };
            return node.log.map(PathBuf::from).ok_or_else(elsewhere);
        }
        Err(failure) => failure,
    };
    let left = data_directory::choose(wanted.map(Path::new))?.join(LOG_FILE);
    if left.exists() { Ok(left) } else { Err(none) }
}

/// What a log says from a place on, at most 64 KiB of it.
pub fn tail(path: &Path, from: u64) -> String {
    const MOST_BYTES: u64 = 64 << 10;
    let read = || {
        let mut file = File::open(path)?;
        file.seek(SeekFrom::Start(from))?;
        let mut bytes = Vec::new();
        file.take(MOST_BYTES).read_to_end(&mut bytes)?;
        io::Result::Ok(String::from_utf8_lossy(&bytes).into_owned())
    };
    read().unwrap_or_default()
}
