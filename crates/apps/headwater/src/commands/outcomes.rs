//! Prints the per-object results of a command that changes several objects, such as deleting
//! several topics.

use std::process::ExitCode;

use serde_json::json;

use crate::failure::Failure;
use crate::terminal::OutputFormat;

/// Prints a line such as `Deleted topic orders` for each success, and fails with all errors if
/// there are any.
pub fn report(
    done: &str,
    noun: &str,
    format: OutputFormat,
    outcomes: impl IntoIterator<Item = (String, Result<(), Failure>)>,
) -> Result<ExitCode, Failure> {
    let mut text = String::new();
    let mut results = Vec::new();
    let mut errors = Vec::new();
    for (name, outcome) in outcomes {
        let error = outcome.err().map(|failure| failure.0);
        results.push(json!({ noun.to_lowercase(): name, "error": error }));
        match error {
            None => text += &format!("{done} {noun} {name}\n"),
            Some(error) => errors.push(error),
        }
    }
    format.print(&text, &results.into())?;
    if errors.is_empty() { Ok(ExitCode::SUCCESS) } else { Err(Failure(errors.join("\n"))) }
}
