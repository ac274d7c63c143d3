//! `headwater logs`: prints a node's log file.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use serde_json::json;

use super::arguments::NodeArgument;
use crate::data_directory::{self, LOG_FILE};
use crate::failure::Failure;
use crate::nodes::{all_running, choose};
use crate::terminal::OutputFormat;

/// Arguments of `logs`.
#[derive(Debug, clap::Args)]
pub struct LogsArguments {
    #[command(flatten)]
    pub node: NodeArgument,
    /// Follow the log until Ctrl-C.
    #[arg(long, short)]
    pub follow: bool,
    /// The output format. JSON has the time, level, target and message of each line.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

/// The poll interval of `--follow`.
const INTERVAL: Duration = Duration::from_millis(100);

pub fn run(arguments: &LogsArguments) -> Result<ExitCode, Failure> {
    let path = file_of(arguments.node.name()?.as_deref())?;
    let mut file =
        BufReader::new(File::open(&path).map_err(|error| Failure::about(path.display(), error))?);
    let mut line = Vec::new();
    loop {
        let copied = match arguments.format {
            OutputFormat::Text => io::copy(&mut file, &mut io::stdout().lock()).map(drop),
            OutputFormat::Json => copy_as_json(&mut file, &mut line),
        };
        match copied {
            // A closed pipe, as with `head`, is not an error.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => break,
            Err(error) => return Err(Failure::about(path.display(), error)),
            Ok(()) if !arguments.follow => break,
            Ok(()) => std::thread::sleep(INTERVAL),
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints all complete lines. `line` buffers a line that the node is still writing.
fn copy_as_json(file: &mut BufReader<File>, line: &mut Vec<u8>) -> io::Result<()> {
    while file.read_until(b'\n', line)? > 0 && line.ends_with(b"\n") {
        writeln!(io::stdout(), "{}", json_line(String::from_utf8_lossy(line).trim_end()))?;
        line.clear();
    }
    Ok(())
}

/// Converts a log line to JSON. A line that is already JSON is unchanged. A line without a log
/// level, such as panic output, becomes an object with only a message.
fn json_line(line: &str) -> String {
    if line.starts_with('{') && serde_json::from_str::<serde_json::Value>(line).is_ok() {
        return line.to_owned();
    }
    let parsed = || {
        let (time, rest) = line.split_once(' ')?;
        let (level, rest) = rest.trim_start().split_once(' ')?;
        let (target, message) = rest.split_once(": ")?;
        ["TRACE", "DEBUG", "INFO", "WARN", "ERROR"]
            .contains(&level)
            .then(|| json!({ "time": time, "level": level, "target": target, "message": message }))
    };
    parsed().unwrap_or_else(|| json!({ "message": line })).to_string()
}

/// The log file of the selected node, which may have exited.
fn file_of(wanted: Option<&str>) -> Result<PathBuf, Failure> {
    let none = match choose(wanted, "logs") {
        Ok(node) => {
            let elsewhere = || {
                let pid = node.pid;
                Failure(format!(
                    "Process {pid} does not log into a file, but to the terminal or service that \
                     started it."
                ))
            };
            return node.log.map(PathBuf::from).ok_or_else(elsewhere);
        }
        Err(failure) => failure,
    };
    let left = data_directory::choose(wanted.map(Path::new))?.join(LOG_FILE);
    let others_run =
        wanted.is_none() && all_running().is_ok_and(|all| all.iter().any(|node| !node.owned));
    if others_run || !left.exists() {
        return Err(none);
    }
    if wanted.is_none() {
        eprintln!("No node runs. This is the log of a stopped one: {}", left.display());
    }
    Ok(left)
}
