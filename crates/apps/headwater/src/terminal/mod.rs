//! What commands print: log lines, and numbers and lists in sentences.

mod log_json;
pub mod logging;
pub mod words;

/// The format of a report on standard output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum OutputFormat {
    /// One screen.
    Text,
    /// One JSON object.
    Json,
}
