//! Passes `--override` values to a background node on its standard input. They may be secrets, and
//! every user of the machine can read the command line of a process.

use std::io::{self, Write as _};
use std::process::{Child, Command, Stdio};

/// The environment variable that tells a child process to read setting overrides from its standard
/// input.
const VARIABLE: &str = "HEADWATER_OVERRIDES_ON_INPUT";
/// The end marker of the list of configuration overrides passed to a node. It ensures that a node
/// never starts with a truncated list.
const END: &str = "end";

/// Starts a process and sends it the `KEY=VALUE` pairs, separated by NUL, which command-line
/// arguments cannot contain.
pub fn spawn(command: &mut Command, pairs: &[String]) -> io::Result<Child> {
    if pairs.is_empty() {
        return command.env_remove(VARIABLE).stdin(Stdio::null()).spawn();
    }
    let mut child = command.env(VARIABLE, "1").stdin(Stdio::piped()).spawn()?;
    if let Some(mut input) = child.stdin.take() {
        // Ignore a write error: it means that the child process has exited, and the child's log has
        // the reason.
        let _ = input.write_all(format!("{}\0{END}", pairs.join("\0")).as_bytes());
    }
    Ok(child)
}

/// Reads the overrides that the parent process sent, if any.
pub fn receive() -> io::Result<Vec<String>> {
    if std::env::var_os(VARIABLE).is_none() {
        return Ok(Vec::new());
    }
    let mut pairs: Vec<String> =
        io::read_to_string(io::stdin())?.split('\0').map(str::to_owned).collect();
    match pairs.pop() {
        Some(last) if last == END => Ok(pairs),
        _ => Err(io::Error::other("the values of --override did not arrive")),
    }
}
