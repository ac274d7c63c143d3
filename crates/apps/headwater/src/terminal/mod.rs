//! Command output: log lines, and the format of reports.

mod confirmation;
pub mod logging;
mod reporter;

use std::io::{self, Write as _};

use serde_json::Value;

use crate::failure::Failure;
pub use confirmation::{Confirmation, is_confirmed};
pub use reporter::Reporter;

/// The format of a report on standard output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum OutputFormat {
    /// Text for a terminal.
    #[value(alias = "table")]
    Text,
    /// JSON, one value on each line.
    Json,
}

impl OutputFormat {
    /// Prints a command's result as `text` or as `json`, depending on this output format. `text`
    /// must include its final newline.
    pub fn print(self, text: &str, json: &Value) -> Result<(), Failure> {
        match self {
            Self::Text => print(text),
            Self::Json => print(&format!("{json}\n")),
        }
    }
}

/// Writes to standard output. A broken pipe, as when the output is piped to `head`, is not treated
/// as an error.
pub fn print(text: &str) -> Result<(), Failure> {
    match io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::about("standard output", error))
        }
        _ => Ok(()),
    }
}
